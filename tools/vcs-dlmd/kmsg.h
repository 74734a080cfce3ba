/* SPDX-License-Identifier: GPL-2.0-only */
/* Reads the kernel log, which is the only place where the DLM reports some conditions. */
#ifndef DLMD_KMSG_H
#define DLMD_KMSG_H

#include <stdint.h>

/* Open the log at its oldest record. Returns the file descriptor, or -1 with errno set. */
int kmsg_open(void);
/* Call @handle for each unread kernel message. Messages from user space are skipped. */
void kmsg_read(int fd, void (*handle)(uint64_t seq, const char *message, void *arg), void *arg);

#endif
