// SPDX-License-Identifier: GPL-2.0-only
/* Follows the kernel log for the DLM's report of a deadlock between queued lock conversions. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>
#include <unistd.h>
#include "lib/log.h"
#include "lock_deadlock.h"

/* grant_pending_convert() in fs/dlm/lock.c logs this, in the same words from Linux 6.1 to 7.2. */
#define DEADLOCK_MESSAGE	"dlm: WARN: pending deadlock "
/* The kernel's limit for a record. A read with a smaller buffer can fail. */
#define RECORD_MAX		8192
/* A flood of messages must not stall the caller. */
#define RECORDS_PER_CALL	10000

static int kmsg_fd = -1;

void lock_deadlock_init(void)
{
	kmsg_fd = open("/dev/kmsg", O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	if (kmsg_fd >= 0)
		lseek(kmsg_fd, 0, SEEK_END);
	else
		log_text(LOG_WARNING, "cannot read /dev/kmsg: %m; %s",
			 "\"vcsctl status\" will not report deadlocked DLM locks");
}

/* A record has the form "PRIORITY,SEQUENCE,TIME,FLAGS;MESSAGE". */
static bool record_reports_deadlock(const char *record)
{
	const char *message = strchr(record, ';');

	return (atoi(record) & LOG_FACMASK) == LOG_KERN && message &&
	       !strncmp(message + 1, DEADLOCK_MESSAGE, strlen(DEADLOCK_MESSAGE));
}

bool lock_deadlock_was_logged(void)
{
	char record[RECORD_MAX + 1];
	bool logged = false;
	ssize_t len;

	for (unsigned int i = 0; i < RECORDS_PER_CALL; i++) {
		len = read(kmsg_fd, record, RECORD_MAX);
		/* Some records were overwritten. The next read returns the oldest remaining one. */
		if (len < 0 && errno == EPIPE)
			continue;
		if (len <= 0)
			break;
		record[len] = '\0';
		logged |= record_reports_deadlock(record);
	}
	return logged;
}
