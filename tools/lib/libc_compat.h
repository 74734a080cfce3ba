/* SPDX-License-Identifier: GPL-2.0-only */
/* Functions that glibc provides only since version 2.36. */
#ifndef LIB_LIBC_COMPAT_H
#define LIB_LIBC_COMPAT_H

#include <signal.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mount.h>

#define LIBC_IS_RECENT	__GLIBC_PREREQ(2, 36)

#if LIBC_IS_RECENT
#include <sys/pidfd.h>
#else
#include <linux/mount.h>

int pidfd_open(pid_t pid, unsigned int flags);
int pidfd_send_signal(int pidfd, int signal, siginfo_t *info, unsigned int flags);
int fsopen(const char *type, unsigned int flags);
int fsconfig(int fd, unsigned int cmd, const char *key, const void *value, int aux);
int fsmount(int fd, unsigned int flags, unsigned int attributes);
int open_tree(int dirfd, const char *path, unsigned int flags);
int move_mount(int from_fd, const char *from, int to_fd, const char *to, unsigned int flags);
uint32_t arc4random(void);
#endif

#endif
