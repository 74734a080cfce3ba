// SPDX-License-Identifier: GPL-2.0-only
/* Follows the kernel log for the DLM's report of a deadlock between queued lock conversions. */
#include <pthread.h>
#include <string.h>
#include <syslog.h>
#include "lib/log.h"
#include "kmsg.h"
#include "lock_deadlock.h"

/* grant_pending_convert() in fs/dlm/lock.c logs this text in Linux 6.1 to 7.2. */
#define DEADLOCK_MESSAGE	"dlm: WARN: pending deadlock "

/* Protects @seen, and the read position of @kmsg_fd. */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static int kmsg_fd = -1;
static struct {
	/* Sequence number of the next kernel log record to parse. A reload preserves this value. */
	uint64_t next_seq;
	bool deadlock;
} seen;

void lock_deadlock_init(void)
{
	kmsg_fd = kmsg_open();
	if (kmsg_fd < 0)
		log_text(LOG_WARNING, "cannot read /dev/kmsg: %m; %s",
			 "\"vcsctl status\" will not report deadlocked DLM locks");
}

static void check_message_for_deadlock(uint64_t seq, const char *message, void *arg)
{
	(void)arg;
	if (seq < seen.next_seq)
		return;
	seen.next_seq = seq + 1;
	seen.deadlock |= !strncmp(message, DEADLOCK_MESSAGE, strlen(DEADLOCK_MESSAGE));
}

void lock_deadlock_reset(void)
{
	pthread_mutex_lock(&lock);
	kmsg_read(kmsg_fd, check_message_for_deadlock, NULL);
	seen.deadlock = false;
	pthread_mutex_unlock(&lock);
}

bool lock_deadlock_was_logged(void)
{
	bool logged;

	pthread_mutex_lock(&lock);
	kmsg_read(kmsg_fd, check_message_for_deadlock, NULL);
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
