// SPDX-License-Identifier: GPL-2.0-only
/*
 * dlmuser LOCKSPACE [RESOURCE]: create the lockspace with libdlm, and print "joined". Lock the
 * resource exclusively, and print "locked". On SIGTERM, release the lockspace.
 *
 * dlmuser -r DIRECTORY DEVICE: read the directory into a mapping of the device. While the device is
 * suspended, this stalls with the directory locked.
 */
#define _GNU_SOURCE
#include <dirent.h>
#include <dlfcn.h>
#include <err.h>
#include <fcntl.h>
#include <linux/dlm.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>

/* The build machine does not need the library. */
static void *libdlm(const char *name)
{
	void *library = dlopen("libdlm_lt.so.3", RTLD_NOW);
	void *function = library ? dlsym(library, name) : NULL;

	if (!function)
		errx(1, "%s", dlerror());
	return function;
}

static void lock(void *lockspace, const char *resource)
{
	int (*lock_wait)(void *, uint32_t, struct dlm_lksb *, uint32_t, const void *, unsigned int,
			 uint32_t, void *, void *, void *) = libdlm("dlm_ls_lock_wait");
	static struct dlm_lksb lksb;

	if (lock_wait(lockspace, DLM_LOCK_EX, &lksb, 0, resource, strlen(resource), 0, NULL, NULL,
		      NULL) || lksb.sb_status)
		err(1, "%s", resource);
	puts("locked");
}

static int read_directory(const char *directory, const char *device)
{
	void *buffer = mmap(NULL, 4096, PROT_WRITE, MAP_PRIVATE, open(device, O_RDONLY), 0);

	if (buffer == MAP_FAILED || getdents64(open(directory, O_RDONLY), buffer, 4096) < 0)
		err(1, "%s", directory);
	return 0;
}

int main(int argc, char **argv)
{
	if (argc == 4 && !strcmp(argv[1], "-r"))
		return read_directory(argv[2], argv[3]);
	if (argc != 2 && argc != 3)
		errx(2, "usage: dlmuser LOCKSPACE [RESOURCE] | -r DIRECTORY DEVICE");

	void *(*create)(const char *, mode_t) = libdlm("dlm_create_lockspace");
	int (*release)(const char *, void *, int) = libdlm("dlm_release_lockspace");
	sigset_t signals;

	setlinebuf(stdout);
	sigemptyset(&signals);
	sigaddset(&signals, SIGTERM);
	sigprocmask(SIG_BLOCK, &signals, NULL);

	void *lockspace = create(argv[1], 0600);

	if (!lockspace)
		err(1, "%s", argv[1]);
	puts("joined");
	if (argc == 3)
		lock(lockspace, argv[2]);
	sigwaitinfo(&signals, NULL);
	return !!release(argv[1], lockspace, 1);
}
