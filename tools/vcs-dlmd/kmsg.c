// SPDX-License-Identifier: GPL-2.0-only
/* Reads the records of /dev/kmsg. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <syslog.h>
#include <unistd.h>
#include "kmsg.h"

/* The kernel's limit for a record. A read with a smaller buffer can fail. */
#define RECORD_MAX		8192
/* Keeps a flood of messages from stalling the caller. The log usually holds fewer records. */
#define RECORDS_PER_CALL	100000

int kmsg_open(void)
{
	return open("/dev/kmsg", O_RDONLY | O_NONBLOCK | O_CLOEXEC);
}

void kmsg_read(int fd, void (*handle)(uint64_t seq, const char *message, void *arg), void *arg)
{
	char record[RECORD_MAX + 1];
	unsigned int priority;
	const char *message;
	uint64_t seq;
	ssize_t len;

	for (unsigned int i = 0; i < RECORDS_PER_CALL; i++) {
		len = read(fd, record, RECORD_MAX);
		/* Some records were overwritten. The next read returns the oldest remaining one. */
		if (len < 0 && errno == EPIPE)
			continue;
		if (len <= 0)
			return;
		record[len] = '\0';
		/* A record has the form "PRIORITY,SEQUENCE,TIME,FLAGS;MESSAGE". */
		message = strchr(record, ';');
		if (message && sscanf(record, "%u,%" SCNu64, &priority, &seq) == 2 &&
		    (priority & LOG_FACMASK) == LOG_KERN)
			handle(seq, message + 1, arg);
	}
}
