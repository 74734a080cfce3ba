// SPDX-License-Identifier: GPL-2.0-only
/*
 * The clock of all clusters, and the way for their packets to come in.
 *
 * Softirqs, receive among them, wait for ksoftirqd once it is awake, and a
 * real-time task starves ksoftirqd. A pending high-priority tasklet exempts
 * its CPU from that wait: all softirqs run when the interrupt returns. So each
 * CPU, since each may take the network's interrupts, has a pinned timer that
 * fires in hard interrupt context and schedules such a tasklet. That alone
 * lets receive through; and the first tasklet to see that a ticker is due
 * runs it.
 *
 * While a real-time task holds receive back, it is drained once per kick only,
 * and the queue of a network card is short: the CPU kicks every millisecond
 * then, and no longer than it must.
 *
 * The timers run while there is a ticker. Their CPUs come and go through the
 * hotplug state. Locking: tickers_lock for the list and the hotplug state; the
 * tasklets read the list under RCU. Per-CPU fields belong to their CPU.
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

/* A ticker that comes late waits this long for its first kick at most. */
#define TIMER_SLOW_NS		(100 * NSEC_PER_MSEC)
#define TIMER_FAST_NS		NSEC_PER_MSEC
#define TIMER_FAST_DURATION_NS	(250 * NSEC_PER_MSEC)
/* So many tasklets that ran elsewhere than they should are no accident. */
#define TIMER_DEFERRED_MAX	4

struct cman_cpu_timer {
	struct hrtimer timer;
	struct tasklet_struct tasklet;
	u64 fast_until_ns;
	struct task_struct *interrupted;	/* who was interrupted; only compared */
	u32 deferred;				/* see detect_deferred_softirq() */
};

struct workqueue_struct *cman_wq;

static DEFINE_PER_CPU(struct cman_cpu_timer, cpu_timers);
static DEFINE_MUTEX(tickers_lock);
static LIST_HEAD(tickers);			/* written under tickers_lock, RCU */
static u64 timer_period_ns;			/* between two kicks of a CPU */
static bool softirqs_deferred;			/* sticky: see TIMER_DEFERRED_MAX */
static enum cpuhp_state timer_cpuhp_state;	/* tickers_lock */

/* Hard interrupt context: is a real-time task holding receive back here? */
static bool rt_task_blocks_rx(void)
{
	/* rt_task() has not always meant those with a deadline, too. */
	return (local_softirq_pending() & BIT(NET_RX_SOFTIRQ)) &&
	       !softirq_count() && current->prio < MAX_RT_PRIO;
}

static enum hrtimer_restart cman_timer_fire(struct hrtimer *timer)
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
 * With threaded interrupts every softirq goes to ksoftirqd, and there is no
 * way around it. The switch for that cannot be read by a module; what it does
 * can be seen: otherwise a tasklet runs before the interrupt returns, in the
 * task that the timer interrupted, unless that had softirqs disabled.
 */
static void detect_deferred_softirq(struct cman_cpu_timer *ct)
{
	if (ct->interrupted && ct->interrupted != current &&
	    ++ct->deferred == TIMER_DEFERRED_MAX)
		WRITE_ONCE(softirqs_deferred, true);
}

/*
 * Whose call it is may be held up before it says so, and see the time of a
 * later one: that one was the late one, if any.
 */
static u32 ticker_update_lateness(struct cman_ticker *ticker, u64 now)
{
	s64 gap = now - (u64)atomic64_xchg(&ticker->last_ns, now);
	s64 late = gap - (s64)ticker->period_ns;

	return late > 0 ? min_t(u64, div_u64(late, NSEC_PER_MSEC), U32_MAX) : 0;
}

VISIBLE_IF_KUNIT void cman_ticker_run(struct cman_ticker *ticker, u64 now)
{
	s64 due = atomic64_read(&ticker->due_ns);
	u64 next;

	if ((s64)now < due)
		return;
	/* Keep the phase, but do not make up for what was missed. */
	next = due + ticker->period_ns;
	if (next <= now)
		next = now + ticker->period_ns;
	if (!atomic64_try_cmpxchg(&ticker->due_ns, &due, next))
		return;
	ticker->tick(ticker, ticker_update_lateness(ticker, now));
}

static void cman_timer_tasklet(struct tasklet_struct *tasklet)
{
	struct cman_cpu_timer *ct = from_tasklet(ct, tasklet, tasklet);
	struct cman_ticker *ticker;
	u64 now = ktime_get_ns();

	detect_deferred_softirq(ct);
	rcu_read_lock();
	list_for_each_entry_rcu(ticker, &tickers, node)
		cman_ticker_run(ticker, now);
	rcu_read_unlock();
}

static int cman_timer_cpu_online(unsigned int cpu)
{
	struct cman_cpu_timer *ct = per_cpu_ptr(&cpu_timers, cpu);

	memset(ct, 0, sizeof(*ct));
	tasklet_setup(&ct->tasklet, cman_timer_tasklet);
	cman_hrtimer_setup(&ct->timer, cman_timer_fire, CLOCK_MONOTONIC,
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

static void update_period_locked(void)
{
	struct cman_ticker *ticker;
	u64 period = TIMER_SLOW_NS;

	lockdep_assert_held(&tickers_lock);
	/* A kick falls on each tick, be it a whole part of what is between two. */
	list_for_each_entry(ticker, &tickers, node)
		period = min_t(u64, period,
			       div64_u64(ticker->period_ns,
					 DIV_ROUND_UP_ULL(ticker->period_ns,
							  TIMER_SLOW_NS)));
	WRITE_ONCE(timer_period_ns, period);
}

/**
 * cman_ticker_add() - have a ticker called from now on
 * @ticker: its tick and period_ns are set; stays the caller's
 *
 * Context: process context, may sleep.
 * Return: 0, or what the CPU hotplug layer says.
 */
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
	update_period_locked();
	if (first) {
		err = cpuhp_setup_state(CPUHP_AP_ONLINE_DYN, "cluster/cman:kick",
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

/**
 * cman_ticker_del() - no tick of this ticker comes any more
 * @ticker: was added
 *
 * Context: process context, may sleep.
 */
void cman_ticker_del(struct cman_ticker *ticker)
{
	mutex_lock(&tickers_lock);
	list_del_rcu(&ticker->node);
	if (list_empty(&tickers))
		cpuhp_remove_state(timer_cpuhp_state);
	else
		update_period_locked();
	mutex_unlock(&tickers_lock);
	synchronize_rcu();
}

/**
 * cman_timer_degraded() - can a busy machine stop this clock?
 *
 * Context: any.
 * Return: NULL, or what makes it so, for people.
 */
const char *cman_timer_degraded(void)
{
	if (IS_ENABLED(CONFIG_PREEMPT_RT))
		return "PREEMPT_RT";
	if (READ_ONCE(softirqs_deferred))
		return "threaded interrupts (threadirqs)";
	return NULL;
}

/*
 * A heartbeat that comes from interrupts says nothing about the rest of the
 * machine. So each tick asks a worker for a sign, on a workqueue like those
 * that recovery runs on; the age of the last sign travels in every heartbeat.
 *
 * No lock: the stamp is one word, the work item one for all clusters.
 */
static atomic64_t progress_ns;

void cman_progress_touch(void)
{
	atomic64_set(&progress_ns, ktime_get_ns());
}

static void progress_workfn(struct work_struct *work)
{
	cman_progress_touch();
}

static DECLARE_WORK(progress_work, progress_workfn);

u32 cman_progress_age_ms(void)
{
	s64 age = ktime_get_ns() - atomic64_read(&progress_ns);

	queue_work(cman_wq, &progress_work);
	return age > 0 ? min_t(u64, div_u64(age, NSEC_PER_MSEC), U32_MAX) : 0;
}

/* After the last tick. */
void cman_progress_stop(void)
{
	cancel_work_sync(&progress_work);
}
