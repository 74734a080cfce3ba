/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The heartbeat timer, which keeps running under heavy CPU load, and the stall detector, which
 * detects a node that still handles interrupts but no longer runs tasks. Both are shared by all
 * clusters.
 */
#ifndef _CMAN_TIMER_H
#define _CMAN_TIMER_H

#include <linux/atomic.h>
#include <linux/kconfig.h>
#include <linux/list.h>
#include <linux/types.h>

/**
 * struct cman_ticker - a periodic callback
 * @tick: called in softirq context on any CPU, and must do its own locking. @late_ms is the amount
 *        by which the interval since the previous call exceeded the period.
 * @period_ns: interval between calls
 * @due_ns: time of the next call; the CPU that advances this value makes the call
 * @last_ns: time of the previous call
 * @node: entry in the list of tickers
 */
struct cman_ticker {
	void (*tick)(struct cman_ticker *ticker, u32 late_ms);
	u64 period_ns;
	atomic64_t due_ns;
	atomic64_t last_ns;
	struct list_head node;
};

/*
 * Both functions may sleep. Set @tick and @period_ns before calling cman_ticker_add(), which can
 * fail with a CPU hotplug error. No callback runs after cman_ticker_del() has returned.
 */
int cman_ticker_add(struct cman_ticker *ticker);
void cman_ticker_del(struct cman_ticker *ticker);

/* Return the name of the kernel feature that lets CPU load delay heartbeats, or NULL if none. */
const char *cman_timer_degraded_reason(void);

/* Reset the stall detector, as if its work item had just run. */
void cman_stall_detector_touch(void);
void cman_stall_detector_stop(void);

/* Requeue the stall detector's work item, and return the time since that work item last ran. */
u32 cman_stall_detector_poll(void);

/* Workqueue for unordered background work that must make progress when memory is low. */
extern struct workqueue_struct *cman_wq;

#if IS_ENABLED(CONFIG_KUNIT)
void cman_ticker_run_if_due(struct cman_ticker *ticker, u64 now);
#endif

#endif /* _CMAN_TIMER_H */
