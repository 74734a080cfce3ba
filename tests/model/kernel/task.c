// SPDX-License-Identifier: GPL-2.0-only
/*
 * The scheduler of the cooperative tasks, the virtual clock and the random
 * numbers. This file is compiled without sanitizers, but notifies the sanitizers of each stack
 * switch.
 */
#include <errno.h>
#include <sanitizer/asan_interface.h>
#include <sanitizer/tsan_interface.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <ucontext.h>

#include "task.h"

/*
 * The sanitizer functions are weak symbols, because a program links AddressSanitizer,
 * ThreadSanitizer or neither.
 */
#pragma weak __asan_unpoison_memory_region
#pragma weak __sanitizer_start_switch_fiber
#pragma weak __sanitizer_finish_switch_fiber
#pragma weak __tsan_acquire
#pragma weak __tsan_release
#pragma weak __tsan_create_fiber
#pragma weak __tsan_destroy_fiber
#pragma weak __tsan_get_current_fiber
#pragma weak __tsan_switch_to_fiber

#define TASKS_MAX	512
#define STACK_SIZE	(1024 * 1024)
#define PREEMPT_ONE_IN	4
#define CHANNEL_BUCKETS	251

struct task {
	const char *name;
	bool is_kernel;
	struct task_group *group;
	void (*run)(void *arg);
	void *arg, *data;

	enum task_signal signal;
	bool waiting;
	uint64_t deadline;
	const void *channel;		/* the channel passed to task_wait() */
	struct task *next_waiter;	/* next task in the same hash bucket */
	bool (*ready)(const void *arg);	/* task_await() condition; NULL once it is true */
	const void *ready_arg;

	void *context[5];		/* buffer for __builtin_setjmp() */
	char *stack, *stack_pointer;	/* NULL until the task has run */
	size_t stack_size;
	void *fiber;			/* ThreadSanitizer's handle for the task */
};

uint64_t (*task_latency_ns)(void);

static struct task main_task = { .name = "main" };
static struct task *tasks[TASKS_MAX] = { &main_task }, *runnable[TASKS_MAX] = { &main_task };
static int nr_tasks = 1, nr_runnable = 1;
static struct task *current = &main_task, *previous, *exited, *in_kernel;
static struct task *waiters[CHANNEL_BUCKETS];
static void *free_stacks[TASKS_MAX];
static int nr_free_stacks;
static uint64_t now, random_state = 1;

/*
 * Disable three checks of AddressSanitizer. Leak detection is off because tasks do not free their
 * memory when a run ends. Use-after-return detection is off because the fake stacks that it needs
 * are slow. ODR checks are off because process.c loads each daemon many times.
 */
const char *__asan_default_options(void)
{
	return "detect_leaks=0:detect_stack_use_after_return=0:detect_odr_violation=0";
}

void task_seed_random(uint64_t seed)
{
	random_state = seed * 0x9e3779b97f4a7c15 + 1;
}

uint64_t task_random(void)
{
	random_state ^= random_state << 13;
	random_state ^= random_state >> 7;
	random_state ^= random_state << 17;
	return random_state * 0x2545f4914f6cdd1d;
}

uint64_t random_below(uint64_t limit)
{
	return (__uint128_t)task_random() * limit >> 64;
}

bool random_chance(uint32_t per_mille)
{
	return random_below(1000) < per_mille;
}

uint64_t task_now(void)
{
	return now;
}

struct task *task_current(void)
{
	return current;
}

struct task_group *task_current_group(void)
{
	return current->group;
}

void **task_local_storage(void)
{
	return &current->data;
}

void task_tsan_release(const void *object)
{
	if (__tsan_release)
		__tsan_release((void *)object);
}

void task_tsan_acquire(const void *object)
{
	if (__tsan_acquire)
		__tsan_acquire((void *)object);
}

/* Switching */

static void free_task(struct task *task)
{
	if (task->stack_pointer && __asan_unpoison_memory_region)
		__asan_unpoison_memory_region(task->stack_pointer,
					      task->stack + STACK_SIZE - task->stack_pointer);
	if (task->fiber) {
		/* Do not reuse the stack: ThreadSanitizer would report false races on it. */
		__tsan_destroy_fiber(task->fiber);
		task_tsan_acquire(task);
		munmap(task->stack, STACK_SIZE);
	} else {
		free_stacks[nr_free_stacks++] = task->stack;
	}
	free(task);
}

static void finish_task_switch(void)
{
	if (__sanitizer_finish_switch_fiber)
		__sanitizer_finish_switch_fiber(NULL, (const void **)&previous->stack,
						&previous->stack_size);
	if (exited)
		free_task(exited);
	exited = NULL;
}

static void task_entry(void);

/* Use __builtin_longjmp() where possible: unlike swapcontext(), it makes no system call. */
static __attribute__((noinline)) void resume_current(void)
{
	static ucontext_t entry;

	if (current->stack_pointer)
		__builtin_longjmp(current->context, 1);
	getcontext(&entry);
	entry.uc_stack = (stack_t){ .ss_sp = current->stack, .ss_size = STACK_SIZE };
	makecontext(&entry, task_entry, 0);
	setcontext(&entry);
}

static void switch_to(struct task *next)
{
	previous = current;
	previous->stack_pointer = __builtin_frame_address(0);
	current = next;
	if (__sanitizer_start_switch_fiber)
		__sanitizer_start_switch_fiber(NULL, next->stack, next->stack_size);
	if (__tsan_switch_to_fiber) {
		if (!previous->fiber)
			previous->fiber = __tsan_get_current_fiber();
		__tsan_switch_to_fiber(next->fiber, __tsan_switch_to_fiber_no_sync);
	}
	if (!__builtin_setjmp(previous->context))
		resume_current();
	finish_task_switch();
}

/* Scheduling */

static void task_array_remove(struct task **array, int *nr, const struct task *task)
{
	int i;

	for (i = 0; i < *nr; i++)
		if (array[i] == task)
			array[i] = array[--*nr];
}

static void make_runnable(struct task *task)
{
	task->waiting = false;
	runnable[nr_runnable++] = task;
}

static _Noreturn void report_deadlock(void)
{
	int i;

	fprintf(stderr, "deadlock: all tasks wait without a timeout:\n");
	for (i = 0; i < nr_tasks; i++)
		fprintf(stderr, "  %s\n", tasks[i]->name);
	abort();
}

static void advance_time(void)
{
	uint64_t next = FOREVER;
	int i;

	for (i = 0; i < nr_tasks; i++) {
		struct task *task = tasks[i];

		if (!task->waiting)
			continue;
		if (task->ready && task->ready(task->ready_arg)) {
			task->ready = NULL;
			task->deadline = now + (task_latency_ns ? task_latency_ns() : 0);
		}
		if (task->deadline < next)
			next = task->deadline;
	}
	if (next == FOREVER)
		report_deadlock();
	now = next;
	for (i = 0; i < nr_tasks; i++)
		if (tasks[i]->waiting && tasks[i]->deadline == now)
			make_runnable(tasks[i]);
}

static void schedule(void)
{
	static struct task *eligible[TASKS_MAX];
	int nr = 0, i, saved_errno = errno;
	struct task *next;

	for (;;) {
		for (i = 0; i < nr_runnable; i++)
			if (!in_kernel || runnable[i]->is_kernel || runnable[i] == in_kernel)
				eligible[nr++] = runnable[i];
		if (nr)
			break;
		advance_time();
	}
	next = eligible[random_below(nr)];
	if (next != current)
		switch_to(next);
	errno = saved_errno;
}

static void block_current(uint64_t timeout_ns)
{
	current->deadline = timeout_ns == FOREVER ? FOREVER : now + timeout_ns;
	current->waiting = true;
	task_array_remove(runnable, &nr_runnable, current);
	schedule();
}

void task_enter_kernel(void)
{
	in_kernel = current;
}

void task_leave_kernel(void)
{
	in_kernel = NULL;
}

void task_maybe_preempt(void)
{
	if (nr_runnable > 1 && !random_below(PREEMPT_ONE_IN))
		schedule();
}

void task_sleep(uint64_t ns)
{
	block_current(ns ?: 1);
}

void task_random_delay(void)
{
	if (task_latency_ns)
		block_current(task_latency_ns());
}

void task_wait(const void *channel, uint64_t ns)
{
	struct task **link = &waiters[(uintptr_t)channel % CHANNEL_BUCKETS];

	current->channel = channel;
	current->next_waiter = *link;
	*link = current;
	block_current(ns ?: FOREVER);
	while (*link != current)
		link = &(*link)->next_waiter;
	*link = current->next_waiter;
	current->channel = NULL;
}

void task_send_signal(struct task *task, enum task_signal signal)
{
	task->signal = signal;
	if (task->waiting && task->channel)
		make_runnable(task);
}

enum task_signal task_pending_signal(void)
{
	return current->signal;
}

bool task_wake_one(const void *channel)
{
	struct task *task = waiters[(uintptr_t)channel % CHANNEL_BUCKETS];

	while (task && !(task->waiting && task->channel == channel))
		task = task->next_waiter;
	if (task)
		make_runnable(task);
	return task;
}

void task_wake(const void *channel)
{
	while (task_wake_one(channel))
		;
}

bool task_await(bool (*ready)(const void *arg), const void *arg, uint64_t timeout_ns)
{
	bool timed_out;

	current->ready = ready;
	current->ready_arg = arg;
	block_current(timeout_ns);
	timed_out = current->ready;
	current->ready = NULL;
	return !timed_out;
}

/* Creation and exit */

/* Frees @task. A task cannot free its own stack, so finish_task_switch() frees the current task. */
static void destroy_task(struct task *task)
{
	task_array_remove(tasks, &nr_tasks, task);
	task_array_remove(runnable, &nr_runnable, task);
	if (task == current)
		exited = task;
	else
		free_task(task);
}

static void task_entry(void)
{
	finish_task_switch();
	task_tsan_acquire(current);
	current->run(current->arg);
	destroy_task(current);
	schedule();
}

static struct task *create_task(const char *name, void (*run)(void *arg), void *arg)
{
	struct task *task = malloc(sizeof(*task));

	*task = (struct task){ .name = name, .run = run, .arg = arg, .stack_size = STACK_SIZE };
	task->stack = nr_free_stacks ? free_stacks[--nr_free_stacks] :
		      mmap(NULL, STACK_SIZE, PROT_READ | PROT_WRITE,
			   MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
	if (nr_tasks == TASKS_MAX || task->stack == MAP_FAILED) {
		fprintf(stderr, "cannot create more than %d tasks\n", nr_tasks);
		abort();
	}
	if (__tsan_create_fiber)
		task->fiber = __tsan_create_fiber(0);
	tasks[nr_tasks++] = task;
	make_runnable(task);
	task_tsan_release(task);
	return task;
}

void task_spawn_kernel(const char *name, void (*run)(void *arg), void *arg)
{
	create_task(name, run, arg)->is_kernel = true;
}

void task_spawn(struct task_group *group, void (*run)(void *arg), void *arg)
{
	create_task("user task", run, arg)->group = group;
}

void task_group_kill(struct task_group *group)
{
	const struct task_group *ancestor;
	int i;

	for (i = nr_tasks - 1; i >= 0; i--) {
		for (ancestor = tasks[i]->group; ancestor && ancestor != group;)
			ancestor = ancestor->parent;
		if (ancestor)
			destroy_task(tasks[i]);
	}
	if (exited)
		schedule();
}
