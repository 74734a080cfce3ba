// SPDX-License-Identifier: GPL-2.0-only
/*
 * The heartbeat timer, which is shared by all clusters and keeps packet reception running under
 * real-time load. This file also contains the stall detector, which detects a node that still
 * handles interrupts but no longer runs tasks.
 *
 * Once ksoftirqd is awake, it handles all softirqs, including NET_RX. A real-time task that starves
 * ksoftirqd therefore blocks packet reception. However, if a high-priority tasklet is pending on a
 * CPU, all softirqs of that CPU run on return from the interrupt. Any CPU may handle network
 * interrupts, so every CPU has a pinned timer that fires in hard interrupt context and schedules a
 * high-priority tasklet. When a ticker (a periodic callback) expires, the first tasklet to notice
 * runs the callback.
 *
 * While a real-time task blocks reception, the receive queue is drained only when the timer fires.
 * NIC queues are short, so the affected CPU temporarily fires its timer every millisecond.
 *
 * The timers run while at least one ticker is registered, and follow CPU hotplug.
 *
 * Locking: tickers_lock protects the ticker list and the hotplug state. The tasklets read the list
 * under RCU. Per-CPU fields are accessed only by their own CPU.
 */
#include <kunit/visibility.h>
#include <linux/atomic.h>
#include <linux/cpuhotplug.h>
#include <linux/hrtimer.h>
#include <linux/interrupt.h>
#include <linux/ktime.h>
#include <linux/math64.h>
#include <linux/mutex.h>
#include <linux/percpu.h>
#include <linux/rculist.h>
#include <linux/sched.h>
#include <linux/sched/prio.h>
#include <linux/workqueue.h>

#include "compat.h"
#include "timer.h"

/* Maximum timer period. A new ticker's period takes effect within this time. */
#define TIMER_SLOW_NS		(100 * NSEC_PER_MSEC)
#define TIMER_FAST_NS		NSEC_PER_MSEC
#define TIMER_FAST_DURATION_NS	(250 * NSEC_PER_MSEC)
/*
 * The tasklet normally runs in the context of the task that the timer interrupted. After this many
 * runs in a different task, assume that interrupts are threaded.
 */
#define TIMER_DEFERRED_MAX	4

struct cman_cpu_timer {
	struct hrtimer timer;
	struct tasklet_struct tasklet;
	u64 fast_until_ns;
	/* The task that the timer interrupted. The pointer is only compared, never dereferenced. */
	struct task_struct *interrupted;
	/* Number of times that the tasklet has run in a task other than @interrupted. */
	u32 deferred;
};

struct workqueue_struct *cman_wq;

static DEFINE_PER_CPU(struct cman_cpu_timer, cpu_timers);
static DEFINE_MUTEX(tickers_lock);
static LIST_HEAD(tickers);			/* written under tickers_lock, read under RCU */
static u64 timer_period_ns;			/* period of the per-CPU timers */
static bool softirqs_deferred;			/* set permanently once threadirqs is detected */
static enum cpuhp_state timer_cpuhp_state;	/* protected by tickers_lock */

/* Called in hard interrupt context. Returns true if a real-time task delays NET_RX on this CPU. */
static bool rt_task_blocks_rx(void)
{
	/* Test the priority directly: rt_task() does not cover deadline tasks in all kernels. */
	return (local_softirq_pending() & BIT(NET_RX_SOFTIRQ)) &&
	       !softirq_count() && current->prio < MAX_RT_PRIO;
}

static enum hrtimer_restart cman_timer_schedule_tasklet(struct hrtimer *timer)
{
	struct cman_cpu_timer *ct = container_of(timer, struct cman_cpu_timer, timer);
	u64 now = ktime_get_ns(), period = READ_ONCE(timer_period_ns);

	ct->interrupted = softirq_count() ? NULL : current;
	if (rt_task_blocks_rx())
		ct->fast_until_ns = now + TIMER_FAST_DURATION_NS;
	if (now < ct->fast_until_ns)
		period = min_t(u64, period, TIMER_FAST_NS);
	tasklet_hi_schedule(&ct->tasklet);
	hrtimer_forward_now(timer, ns_to_ktime(period));
	return HRTIMER_RESTART;
}

/*
 * Detect the threadirqs boot option, which a module cannot read directly. With threadirqs, the
 * tasklet runs in ksoftirqd. Without threadirqs, the tasklet runs in the context of the task that
 * the timer interrupted. ct->interrupted is NULL, and the test is skipped, if the interrupted task
 * had softirqs disabled.
 */
static void detect_threadirqs(struct cman_cpu_timer *ct)
{
	if (ct->interrupted && ct->interrupted != current &&
	    ++ct->deferred == TIMER_DEFERRED_MAX)
		WRITE_ONCE(softirqs_deferred, true);
}

/*
 * Record the time of this tick, and return how late the tick is, in ms. The result is 0 if another
 * CPU has meanwhile run a later tick, because that tick has already reported the delay.
 */
static u32 ticker_record_tick(struct cman_ticker *ticker, u64 now)
{
	s64 gap = now - (u64)atomic64_xchg(&ticker->last_ns, now);
	s64 late = gap - (s64)ticker->period_ns;

	return late > 0 ? min_t(u64, div_u64(late, NSEC_PER_MSEC), U32_MAX) : 0;
}

VISIBLE_IF_KUNIT void cman_ticker_run_if_due(struct cman_ticker *ticker, u64 now)
{
	s64 due = atomic64_read(&ticker->due_ns);
	u64 next;

	if ((s64)now < due)
		return;
	/* Schedule relative to the previous expiry, to avoid drift, but skip missed ticks. */
	next = due + ticker->period_ns;
	if (next <= now)
		next = now + ticker->period_ns;
	if (!atomic64_try_cmpxchg(&ticker->due_ns, &due, next))
		return;
	ticker->tick(ticker, ticker_record_tick(ticker, now));
}

static void cman_timer_run_due_tickers(struct tasklet_struct *tasklet)
{
	struct cman_cpu_timer *ct = from_tasklet(ct, tasklet, tasklet);
	struct cman_ticker *ticker;
	u64 now = ktime_get_ns();

	detect_threadirqs(ct);
	rcu_read_lock();
	list_for_each_entry_rcu(ticker, &tickers, node)
		cman_ticker_run_if_due(ticker, now);
	rcu_read_unlock();
}

static int cman_timer_cpu_online(unsigned int cpu)
{
	struct cman_cpu_timer *ct = per_cpu_ptr(&cpu_timers, cpu);

	memset(ct, 0, sizeof(*ct));
	tasklet_setup(&ct->tasklet, cman_timer_run_due_tickers);
	cman_hrtimer_setup(&ct->timer, cman_timer_schedule_tasklet, CLOCK_MONOTONIC,
			   HRTIMER_MODE_ABS_PINNED_HARD);
	hrtimer_start(&ct->timer,
		      ktime_add_ns(ktime_get(), READ_ONCE(timer_period_ns)),
		      HRTIMER_MODE_ABS_PINNED_HARD);
	return 0;
}

static int cman_timer_cpu_offline(unsigned int cpu)
{
	struct cman_cpu_timer *ct = per_cpu_ptr(&cpu_timers, cpu);

	hrtimer_cancel(&ct->timer);
	tasklet_kill(&ct->tasklet);
	return 0;
}

static void update_timer_period_locked(void)
{
	struct cman_ticker *ticker;
	u64 period = TIMER_SLOW_NS;

	lockdep_assert_held(&tickers_lock);
	/* Choose a timer period that divides the ticker's period, so that no tick is delayed. */
	list_for_each_entry(ticker, &tickers, node)
		period = min_t(u64, period,
			       div64_u64(ticker->period_ns,
					 DIV_ROUND_UP_ULL(ticker->period_ns,
							  TIMER_SLOW_NS)));
	WRITE_ONCE(timer_period_ns, period);
}

int cman_ticker_add(struct cman_ticker *ticker)
{
	bool first;
	int err = 0;
	u64 now;

	mutex_lock(&tickers_lock);
	first = list_empty(&tickers);
	now = ktime_get_ns();
	atomic64_set(&ticker->last_ns, now);
	atomic64_set(&ticker->due_ns, now + ticker->period_ns);
	list_add_rcu(&ticker->node, &tickers);
	update_timer_period_locked();
	if (first) {
		err = cpuhp_setup_state(CPUHP_AP_ONLINE_DYN, "cluster/cman:timer",
					cman_timer_cpu_online, cman_timer_cpu_offline);
		if (err >= 0) {
			timer_cpuhp_state = err;
			err = 0;
		} else {
			list_del_rcu(&ticker->node);
			synchronize_rcu();
		}
	}
	mutex_unlock(&tickers_lock);
	return err;
}

void cman_ticker_del(struct cman_ticker *ticker)
{
	mutex_lock(&tickers_lock);
	list_del_rcu(&ticker->node);
	if (list_empty(&tickers))
		cpuhp_remove_state(timer_cpuhp_state);
	else
		update_timer_period_locked();
	mutex_unlock(&tickers_lock);
	synchronize_rcu();
}

const char *cman_timer_degraded_reason(void)
{
	if (IS_ENABLED(CONFIG_PREEMPT_RT))
		return "PREEMPT_RT";
	if (READ_ONCE(softirqs_deferred))
		return "threaded interrupts (threadirqs)";
	return NULL;
}

/*
 * Time of progress_work's last run, for stall detection. Heartbeats are sent from interrupt
 * context, so they do not prove that the node can run processes. Each tick therefore queues
 * progress_work, on the same kind of workqueue that recovery uses. Every heartbeat includes this
 * timestamp's age.
 */
static atomic64_t progress_ns;

void cman_stall_detector_touch(void)
{
	atomic64_set(&progress_ns, ktime_get_ns());
}

static void stall_detector_workfn(struct work_struct *work)
{
	cman_stall_detector_touch();
}

static DECLARE_WORK(progress_work, stall_detector_workfn);

u32 cman_stall_detector_poll(void)
{
	s64 age = ktime_get_ns() - atomic64_read(&progress_ns);

	queue_work(cman_wq, &progress_work);
	return age > 0 ? min_t(u64, div_u64(age, NSEC_PER_MSEC), U32_MAX) : 0;
}

/* Cancel the stall detector's work item. Call this after the last ticker has been removed. */
void cman_stall_detector_stop(void)
{
	cancel_work_sync(&progress_work);
}
