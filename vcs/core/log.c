// SPDX-License-Identifier: GPL-2.0-only
/*
 * Writing to the cluster log, which records each decision with its cause and time. An entry goes to
 * the cluster's ring and the vcs_log_line tracepoint. The notify work later copies the entry to the
 * netlink group "events" and to the kernel log.
 *
 * Locking: none here. The ring has its own spinlock, and the generation is read under RCU.
 */
#include <linux/export.h>
#include <linux/ktime.h>

#include "event.h"
#include "trace.h"

static u64 current_generation(struct vcs_cluster *cluster)
{
	const struct vcs_view *view;
	u64 generation;

	rcu_read_lock();
	view = rcu_dereference(cluster->view);
	generation = view ? view->generation : 0;
	rcu_read_unlock();
	return generation;
}

void vcs_log(struct vcs_cluster *cluster, enum vcs_log_code code, u32 nodeid,
	     u64 incarnation, const char *fmt, ...)
{
	struct vcs_log_entry entry = {
		.time_ns = ktime_get_real_ns(),
		.incarnation = incarnation,
		.generation = current_generation(cluster),
		.nodeid = nodeid,
		.code = code,
	};
	va_list args;

	va_start(args, fmt);
	vscnprintf(entry.text, sizeof(entry.text), fmt, args);
	va_end(args);

	vcs_log_add(cluster, &entry);
	trace_vcs_log_line(cluster->name, &entry);
	vcs_schedule_log_notify(cluster);
}
EXPORT_SYMBOL_GPL(vcs_log);

int vcs_log_rejected_call(struct vcs_cluster *cluster, const char *call,
			  const char *reason, int err)
{
	vcs_log(cluster, VCS_LOG_REFUSED, 0, 0, "%s: %s (%d)", call, reason, err);
	return err;
}

void vcs_log_rejected_void_call(struct vcs_cluster *cluster, const char *func,
				const char *reason, int err)
{
	vcs_log(cluster, VCS_LOG_REFUSED, 0, 0, "%s(): %s (%d)", func, reason, err);
}
