// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcs-dlmd writes one line to the file "report" every second. Each change is sent to the group of
 * nodes.c, and the file "reports" shows the latest line of every member. The daemon is thus in no
 * group itself, and nothing ever waits for it (safety.rst, D1). A report that is not renewed
 * becomes empty, which tells the other nodes that the daemon has exited or hangs.
 *
 * The first word of the local report is the daemon's verdict, or "-". It is shown as the group's
 * wait cause. The rest has no meaning here.
 */
#include <linux/ctype.h>
#include <linux/module.h>
#include <linux/proc_fs.h>
#include <linux/seq_file.h>
#include <linux/slab.h>

#include "report.h"

#define LIFETIME	(5 * HZ)

struct row {
	struct list_head node;
	u32 nodeid;
	char text[];
};

/* Protects the following. */
static DEFINE_MUTEX(report_lock);
static LIST_HEAD(rows);
static char own[VCS_GROUP_MESSAGE_MAX];
static unsigned long renewed;	/* jiffies */
static struct vcs_listener *listener;	/* NULL while this node is not in the group */
static u32 local_nodeid;
static u32 stalled_peer;
static bool is_unsent;
static bool is_in_flight;	/* only one is, so that none piles up during an outage */

static void report_tick(struct work_struct *work);
static DECLARE_DELAYED_WORK(tick, report_tick);

/* The daemon has compared all nodes, so its verdict goes first. */
static void report_show_cause_locked(void)
{
	char cause[VCS_NAME_MAX + 1];

	strscpy(cause, own, sizeof(cause));
	strreplace(cause, ' ', '\0');
	if (!strcmp(cause, "-"))
		*cause = '\0';
	if (!*cause && stalled_peer)
		snprintf(cause, sizeof(cause), "tcp:%u", stalled_peer);
	vcs_listener_set_waiting_for(listener, cause);
}

void report_set_stalled_peer(u32 nodeid)
{
	mutex_lock(&report_lock);
	if (nodeid != stalled_peer) {
		stalled_peer = nodeid;
		report_show_cause_locked();
	}
	mutex_unlock(&report_lock);
}

static void report_publish_locked(void)
{
	if (!listener || !is_unsent)
		return;
	report_show_cause_locked();
	if (is_in_flight)
		return;
	is_in_flight = !vcs_listener_send(listener, VCS_NO_RECOVERY, own, strlen(own) + 1);
	is_unsent = !is_in_flight;
	if (is_unsent)
		mod_delayed_work(system_long_wq, &tick, HZ);
}

static void report_tick(struct work_struct *work)
{
	mutex_lock(&report_lock);
	if (*own && time_after_eq(jiffies, renewed + LIFETIME)) {
		*own = '\0';
		is_unsent = true;
	} else if (*own) {
		queue_delayed_work(system_long_wq, &tick, renewed + LIFETIME - jiffies);
	}
	report_publish_locked();
	mutex_unlock(&report_lock);
}

static ssize_t report_write(struct file *file, const char __user *buffer, size_t len, loff_t *pos)
{
	char *text;
	size_t i;

	if (!len || len >= sizeof(own))
		return -EINVAL;
	text = memdup_user_nul(buffer, len);
	if (IS_ERR(text))
		return PTR_ERR(text);
	for (i = 0; isascii(text[i]) && isprint(text[i]); i++)
		;
	if (i == len) {
		mutex_lock(&report_lock);
		is_unsent |= strcmp(own, text) != 0;
		strscpy(own, text, sizeof(own));
		renewed = jiffies;
		queue_delayed_work(system_long_wq, &tick, LIFETIME);
		report_publish_locked();
		mutex_unlock(&report_lock);
	}
	kfree(text);
	return i == len ? len : -EINVAL;
}

/* Node 0 stands for the local report, which exists even while this node has no lockspace. */
static int report_show(struct seq_file *seq, void *unused)
{
	const struct row *row;

	mutex_lock(&report_lock);
	seq_printf(seq, "0 %s\n", own);
	list_for_each_entry(row, &rows, node)
		seq_printf(seq, "%u %s\n", row->nodeid, row->text);
	mutex_unlock(&report_lock);
	return 0;
}

static void row_free(struct row *row)
{
	list_del(&row->node);
	kfree(row);
}

void report_receive(u32 nodeid, const void *data, size_t len)
{
	struct row *new = kzalloc(struct_size(new, text, len + 1), GFP_NOIO | __GFP_NOFAIL);
	struct row *row, *next;

	new->nodeid = nodeid;
	memcpy(new->text, data, len);
	mutex_lock(&report_lock);
	list_for_each_entry_safe(row, next, &rows, node)
		if (row->nodeid == nodeid)
			row_free(row);
	list_add_tail(&new->node, &rows);
	is_in_flight &= nodeid != local_nodeid;
	report_publish_locked();
	mutex_unlock(&report_lock);
}

void report_update_members(const struct vcs_change *change)
{
	const struct vcs_group_member *member;
	struct row *row, *next;
	LIST_HEAD(kept);

	mutex_lock(&report_lock);
	for (member = change->members; member < change->members + change->nr_members; member++) {
		is_unsent |= member->joined;
		list_for_each_entry_safe(row, next, &rows, node)
			if (row->nodeid == member->nodeid && !member->joined)
				list_move(&row->node, &kept);
	}
	list_for_each_entry_safe(row, next, &rows, node)
		row_free(row);
	list_splice(&kept, &rows);
	report_publish_locked();
	mutex_unlock(&report_lock);
}

void report_attach(struct vcs_listener *group, u32 nodeid)
{
	mutex_lock(&report_lock);
	listener = group;
	local_nodeid = nodeid;
	stalled_peer = 0;
	is_in_flight = false;
	is_unsent = false;
	mutex_unlock(&report_lock);
}

void report_detach(void)
{
	struct row *row, *next;

	mutex_lock(&report_lock);
	listener = NULL;
	list_for_each_entry_safe(row, next, &rows, node)
		row_free(row);
	mutex_unlock(&report_lock);
}

bool report_create_files(struct proc_dir_entry *directory)
{
	static const struct proc_ops write_ops = {
		.proc_write = report_write,
		.proc_lseek = noop_llseek,
	};

	return proc_create("report", 0200, directory, &write_ops) &&
	       proc_create_single("reports", 0444, directory, report_show);
}

void report_exit(void)
{
	cancel_delayed_work_sync(&tick);
}
