// SPDX-License-Identifier: GPL-2.0-only
/* Searches the kernel log for a journal replay that GFS2 has begun and not finished. */
#include <stdio.h>
#include <string.h>
#include <syslog.h>
#include <unistd.h>
#include "lib/log.h"
#include "journal.h"
#include "kmsg.h"
#include "replay_monitor.h"

struct replay_scan {
	char prefix[128];	/* of the filesystem's messages, up to the local journal ID */
	uint64_t jids;		/* bitmap of the journals that are being replayed */
};

/* The messages are those of gfs2_recover_func() and gdlm_recovery_result(). */
static void parse_message(uint64_t seq, const char *message, void *arg)
{
	struct replay_scan *scan = arg;
	size_t len = strlen(scan->prefix);
	unsigned int jid;
	char word[16];

	(void)seq;
	if (strncmp(message, scan->prefix, len))
		return;
	/* The result precedes "Done", and the unlock in between can wait for the DLM. */
	if (sscanf(message + len, "%*u: jid=%u: %15s", &jid, word) != 2 &&
	    sscanf(message + len, "%*u: recover jid %u %15s", &jid, word) != 2)
		return;
	if (!strcmp(word, "Looking"))
		scan->jids |= JOURNAL_BIT(jid);
	else if (!strcmp(word, "result") || !strcmp(word, "Done") || !strcmp(word, "Failed"))
		scan->jids &= ~JOURNAL_BIT(jid);
}

bool replay_monitor_update(struct replay_monitor *monitor, const char *cluster,
			   const char *ls_name)
{
	struct replay_scan scan = { .jids = monitor->jids };

	if (!monitor->is_open)
		monitor->kmsg_fd = kmsg_open();
	monitor->is_open = monitor->kmsg_fd >= 0;
	if (!monitor->is_open)
		return false;
	snprintf(scan.prefix, sizeof(scan.prefix), "gfs2: fsid=%s:%s.", cluster, ls_name);
	kmsg_read(monitor->kmsg_fd, parse_message, &scan);
	monitor->jids = scan.jids;
	return true;
}

bool replay_is_in_progress(struct replay_monitor *monitor, const char *cluster,
			   const char *ls_name)
{
	if (!replay_monitor_update(monitor, cluster, ls_name))
		log_text(LOG_WARNING, "%s: not waiting for a replay by GFS2: /dev/kmsg: %m",
			 ls_name);
	return monitor->jids;
}

void replay_monitor_reset(struct replay_monitor *monitor)
{
	if (monitor->is_open)
		close(monitor->kmsg_fd);
	*monitor = (struct replay_monitor){ 0 };
}
