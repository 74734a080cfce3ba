// SPDX-License-Identifier: GPL-2.0-only
/* Follows the kernel log for the DLM's report of a deadlock between queued lock conversions. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <syslog.h>
#include <unistd.h>
#include "lib/log.h"
#include "lock_deadlock.h"

/* grant_pending_convert() in fs/dlm/lock.c logs this, in the same words from Linux 6.1 to 7.2. */
#define DEADLOCK_MESSAGE	"dlm: WARN: pending deadlock "
/* The kernel's limit for a record. A read with a smaller buffer can fail. */
#define RECORD_MAX		8192
/* More than the log usually holds. Without a limit, a flood of messages could stall the caller. */
#define RECORDS_PER_CALL	100000

/* Protects @seen, and the read position of @kmsg_fd. */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static int kmsg_fd = -1;
static struct {
	uint64_t next_seq;	/* after a reload, the log is read from its start again */
	bool deadlock;
} seen;

void lock_deadlock_init(void)
{
	kmsg_fd = open("/dev/kmsg", O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	if (kmsg_fd < 0)
		log_text(LOG_WARNING, "cannot read /dev/kmsg: %m; %s",
			 "\"vcsctl status\" will not report deadlocked DLM locks");
}

/* A record has the form "PRIORITY,SEQUENCE,TIME,FLAGS;MESSAGE". */
static void parse_record(const char *record)
{
	const char *message = strchr(record, ';');
	unsigned int priority;
	uint64_t seq;

	if (!message || sscanf(record, "%u,%" SCNu64, &priority, &seq) != 2 || seq < seen.next_seq)
		return;
	seen.next_seq = seq + 1;
	seen.deadlock |= (priority & LOG_FACMASK) == LOG_KERN &&
			 !strncmp(message + 1, DEADLOCK_MESSAGE, strlen(DEADLOCK_MESSAGE));
}

static void read_new_records(void)
{
	char record[RECORD_MAX + 1];
	ssize_t len;

	for (unsigned int i = 0; i < RECORDS_PER_CALL; i++) {
		len = read(kmsg_fd, record, RECORD_MAX);
		/* Some records were overwritten. The next read returns the oldest remaining one. */
		if (len < 0 && errno == EPIPE)
			continue;
		if (len <= 0)
			return;
		record[len] = '\0';
		parse_record(record);
	}
}

void lock_deadlock_reset(void)
{
	pthread_mutex_lock(&lock);
	read_new_records();
	seen.deadlock = false;
	pthread_mutex_unlock(&lock);
}

bool lock_deadlock_was_logged(void)
{
	bool logged;

	pthread_mutex_lock(&lock);
	read_new_records();
	logged = seen.deadlock;
	pthread_mutex_unlock(&lock);
	return logged;
}

void lock_deadlock_save_or_restore(struct handover *h)
{
	pthread_mutex_lock(&lock);
	SAVE_OR_RESTORE(h, seen);
	pthread_mutex_unlock(&lock);
}
