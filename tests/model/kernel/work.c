// SPDX-License-Identifier: GPL-2.0-only
/*
 * Workqueues of the kernel shim. A work item never runs concurrently with itself. Work items can
 * wait for each other, so the pool always keeps an idle worker to avoid a deadlock.
 */
#include "kernel.h"

struct worker {
	struct list_head node;
	struct work_struct *work;	/* the running item, which may already have freed itself */
};

char dummy_workqueue;

static LIST_HEAD(queue);		/* sorted by expiry time */
static LIST_HEAD(workers);		/* the workers that are running an item */
static int nr_idle;

static bool work_is_running(const struct work_struct *work)
{
	const struct worker *worker;

	list_for_each_entry(worker, &workers, node)
		if (worker->work == work)
			return true;
	return false;
}

static struct work_struct *dequeue_ready_work(void)
{
	struct work_struct *work;

	list_for_each_entry(work, &queue, node) {
		if (work->expires > task_now())
			break;
		if (work_is_running(work))
			continue;
		list_del(&work->node);
		work->pending = false;
		return work;
	}
	return NULL;
}

/* Returns the time until the next delayed work item is due, or 0 if no item is delayed. */
static u64 ns_until_next_expiry(void)
{
	const struct work_struct *work;

	list_for_each_entry(work, &queue, node)
		if (work->expires > task_now())
			return work->expires - task_now();
	return 0;
}

static void run_worker(void *unused)
{
	struct worker self;

	for (nr_idle++;;) {
		while (!(self.work = dequeue_ready_work()))
			task_wait(&queue, ns_until_next_expiry());
		/* This worker is now busy, so wake an idle worker to watch the queue. */
		task_wake_one(&queue);
		list_add(&self.node, &workers);
		if (!--nr_idle)
			task_spawn_kernel("worker", run_worker, unused);
		task_tsan_acquire(self.work);
		*task_local_storage() = self.work;
		self.work->func(self.work);
		*task_local_storage() = NULL;
		task_tsan_release(self.work);
		nr_idle++;
		list_del(&self.node);
		task_wake(self.work);
		task_wake(&workers);
	}
}

static void enqueue_work(struct work_struct *work, unsigned long delay)
{
	struct work_struct *later;

	work->expires = task_now() + delay * NSEC_PER_MSEC;
	work->pending = true;
	list_for_each_entry(later, &queue, node)
		if (later->expires > work->expires)
			break;
	list_add_tail(&work->node, &later->node);
	task_wake_one(&queue);
}

static bool dequeue_work(struct work_struct *work)
{
	if (!work->pending)
		return false;
	list_del(&work->node);
	work->pending = false;
	task_wake(&workers);
	return true;
}

bool work_submit(struct work_struct *work, unsigned long delay, bool modify)
{
	static bool started;
	bool was_pending;

	if (!started)
		task_spawn_kernel("worker", run_worker, NULL);
	started = true;
	task_tsan_release(work);
	was_pending = modify && dequeue_work(work);
	if (!work->pending)
		enqueue_work(work, delay);
	else
		was_pending = true;
	task_maybe_preempt();
	return modify ? was_pending : !was_pending;
}

bool work_cancel(struct work_struct *work, bool sync)
{
	bool was_pending = dequeue_work(work);

	while (sync && work_is_running(work) && current_work() != work) {
		task_wait(work, 0);
		was_pending |= dequeue_work(work);
	}
	task_tsan_acquire(work);
	return was_pending;
}

bool flush_work(struct work_struct *work)
{
	bool waited = false;

	while (work->pending || work_is_running(work)) {
		BUG_ON(current_work() == work);
		task_wait(work, 0);
		waited = true;
	}
	task_tsan_acquire(work);
	return waited;
}

bool flush_delayed_work(struct delayed_work *work)
{
	if (dequeue_work(&work->work))
		enqueue_work(&work->work, 0);
	return flush_work(&work->work);
}

void work_flush_all(void)
{
	while (!list_empty(&workers) ||
	       (!list_empty(&queue) &&
		list_first_entry(&queue, struct work_struct, node)->expires <=
		task_now()))
		task_wait(&workers, 0);
}

struct work_struct *current_work(void)
{
	return *task_local_storage();
}
