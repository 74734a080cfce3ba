// SPDX-License-Identifier: GPL-2.0-only
/* System call wrappers for glibc 2.34 and 2.35. */
#include <sys/random.h>
#include <sys/syscall.h>
#include <unistd.h>
#include "libc_compat.h"

#if !LIBC_IS_RECENT
int pidfd_open(pid_t pid, unsigned int flags)
{
	return syscall(SYS_pidfd_open, pid, flags);
}

int pidfd_send_signal(int pidfd, int signal, siginfo_t *info, unsigned int flags)
{
	return syscall(SYS_pidfd_send_signal, pidfd, signal, info, flags);
}

int fsopen(const char *type, unsigned int flags)
{
	return syscall(SYS_fsopen, type, flags);
}

int fsconfig(int fd, unsigned int cmd, const char *key, const void *value, int aux)
{
	return syscall(SYS_fsconfig, fd, cmd, key, value, aux);
}

int fsmount(int fd, unsigned int flags, unsigned int attributes)
{
	return syscall(SYS_fsmount, fd, flags, attributes);
}

int open_tree(int dirfd, const char *path, unsigned int flags)
{
	return syscall(SYS_open_tree, dirfd, path, flags);
}

int move_mount(int from_fd, const char *from, int to_fd, const char *to, unsigned int flags)
{
	return syscall(SYS_move_mount, from_fd, from, to_fd, to, flags);
}

uint32_t arc4random(void)
{
	uint32_t value;

	/* Abort on failure, as glibc does, because arc4random() cannot return an error. */
	if (getentropy(&value, sizeof(value)))
		abort();
	return value;
}
#endif
