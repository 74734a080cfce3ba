// SPDX-License-Identifier: GPL-2.0-only
/*
 * The decision log in the kernel's log. From there the journal keeps it over a
 * restart, without a daemon of our own that could be late, full or dead; and a
 * console or netconsole has the last words of a node that resets itself.
 *
 * Nothing of it is lost in the ring, so what is said again and again is printed
 * less and less often, and each part has a rate of its own.
 *
 * Locking: none. The notify work prints, so nobody who decides waits for a console.
 */
#define pr_fmt(fmt) KBUILD_MODNAME ": " fmt

#include <linux/log2.h>
#include <linux/printk.h>
#include <linux/ratelimit.h>

#include "cluster.h"

#define PERIOD	(10 * HZ)

/* A view of 64 nodes, each of which is fenced, is 200 lines of facts. */
static struct ratelimit_state limits[VCS_LOG_PARTS] = {
	[VCS_LOG_PART_FACTS] = RATELIMIT_STATE_INIT(facts, PERIOD, 300),
	[VCS_LOG_PART_FENCING] = RATELIMIT_STATE_INIT(fencing, PERIOD, 100),
	[VCS_LOG_PART_JOINS] = RATELIMIT_STATE_INIT(joins, PERIOD, 30),
	[VCS_LOG_PART_REFUSED] = RATELIMIT_STATE_INIT(refused, PERIOD, 10),
	[VCS_LOG_PART_REST] = RATELIMIT_STATE_INIT(rest, PERIOD, 100),
};

static bool is_bad(enum vcs_log_code code)
{
	return code == VCS_LOG_MEMBER_FAILED || code == VCS_LOG_EVICTED ||
	       code == VCS_LOG_FENCE_REQUEST || code == VCS_LOG_REFUSED ||
	       code == VCS_LOG_TIMEOUT;
}

void vcs_log_print(const struct vcs_cluster *cluster,
		   const struct vcs_log_entry *entry)
{
	char node[24] = "", times[24] = "";

	if (!is_power_of_2(entry->times) ||
	    !__ratelimit(&limits[vcs_log_part_of(entry->code)]))
		return;
	if (entry->nodeid)
		scnprintf(node, sizeof(node), ", node %u", entry->nodeid);
	if (entry->times > 1)
		scnprintf(times, sizeof(times), " (%u times)", entry->times);
	if (is_bad(entry->code))
		pr_warn("%s: %s%s: %s%s\n", cluster->name,
			vcs_log_code_str(entry->code), node, entry->text,
			times);
	else
		pr_notice("%s: %s%s: %s%s\n", cluster->name,
			  vcs_log_code_str(entry->code), node, entry->text,
			  times);
}
