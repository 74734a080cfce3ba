/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Cooperative tasks in virtual time. The seed decides which runnable task runs next, and time
 * advances only when all tasks wait, so a run is reproducible and waiting takes no real time.
 * ThreadSanitizer sees concurrent tasks that are ordered only by their locks.
 */
#ifndef _MODEL_TASK_H
#define _MODEL_TASK_H

#include <stdbool.h>
#include <stdint.h>

/* Virtual time is in nanoseconds. */
#define US	1000ULL
#define MS	(1000 * US)
#define SECOND	(1000 * MS)
#define FOREVER	UINT64_MAX

struct task;

/* Tasks that are killed together: those of a process, or of a node. */
struct task_group {
	struct task_group *parent;
};

/* Starts a kernel task, which is never killed. The task ends when @run returns. */
void task_spawn_kernel(const char *name, void (*run)(void *arg), void *arg);
/* Starts a user task. The main task is also a user task. @group may be NULL. */
void task_spawn(struct task_group *group, void (*run)(void *arg), void *arg);
/*
 * Kills the tasks of @group and of its descendant groups. Does not return if the caller is one of
 * the killed tasks.
 */
void task_group_kill(struct task_group *group);
struct task_group *task_current_group(void);
struct task *task_current(void);
/* Returns the address of a per-task pointer, for use as thread-local storage. */
void **task_local_storage(void);

/*
 * A user task calls these before and after each call into the core. No other user task runs in
 * between, so a user task is never killed while it holds a lock of the core.
 */
void task_enter_kernel(void);
void task_leave_kernel(void);

enum task_signal { SIGNAL_NONE, SIGNAL_CAUGHT, SIGNAL_FATAL };

/* The signal stays pending, and ends a task_wait() that is in progress. */
void task_send_signal(struct task *task, enum task_signal signal);
enum task_signal task_pending_signal(void);

/* May switch to another runnable task. */
void task_maybe_preempt(void);
void task_sleep(uint64_t ns);
/* Waits for task_wake(@channel), with a timeout of @ns. If @ns is 0, there is no timeout. */
void task_wait(const void *channel, uint64_t ns);
void task_wake(const void *channel);
/* Returns false if no task was waiting. */
bool task_wake_one(const void *channel);
/*
 * Waits until @ready returns true, and then sleeps for a further random scheduling latency. @ready
 * is polled whenever no task can run. Returns false on timeout.
 */
bool task_await(bool (*ready)(const void *arg), const void *arg, uint64_t timeout_ns);
/* Sleeps for one scheduling latency. */
void task_random_delay(void);
/* Optional hook that returns a random scheduling latency. Without it, there is no latency. */
extern uint64_t (*task_latency_ns)(void);

uint64_t task_now(void);

/* The seeded random number generator. A model must use no other source of randomness. */
void task_seed_random(uint64_t seed);
uint64_t task_random(void);
uint64_t random_below(uint64_t limit);
bool random_chance(uint32_t per_mille);

/* Tell ThreadSanitizer of a happens-before edge from a release of @object to a later acquire. */
void task_tsan_release(const void *object);
void task_tsan_acquire(const void *object);

#endif /* _MODEL_TASK_H */
