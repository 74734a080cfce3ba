// SPDX-License-Identifier: GPL-2.0-only
/*
 * dlmuser LOCKSPACE [RESOURCE]: create the lockspace with libdlm, and print "joined". Lock the
 * resource exclusively, and print "locked". On SIGTERM, release the lockspace.
 *
 * dlmuser -c LOCKSPACE FIFO: likewise, but obey the commands "lock PREFIX MODE", "unlock PREFIX"
 * and "release" from the FIFO. Each applies to twelve resources, and prints "granted NAME" later.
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
#include <poll.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#define RESOURCES	12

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

struct resource {
	struct dlm_lksb lksb;
	char name[16];
};

static void print_completion(void *arg)
{
	struct resource *resource = arg;

	printf("%s %s\n", resource->lksb.sb_status ? "ended" : "granted", resource->name);
}

static void obey_commands(void *lockspace, const char *path)
{
	int (*request)(void *, uint32_t, struct dlm_lksb *, uint32_t, const void *, unsigned int,
		       uint32_t, void (*)(void *), void *, void *, void *) = libdlm("dlm_ls_lock");
	int (*unlock)(void *, uint32_t, uint32_t, void *, void *) = libdlm("dlm_ls_unlock");
	int (*get_fd)(void *) = libdlm("dlm_ls_get_fd");
	int (*dispatch)(int) = libdlm("dlm_dispatch");
	static struct resource resources[26][RESOURCES];
	struct pollfd fds[] = {
		{ open(path, O_RDWR), POLLIN, 0 }, { get_fd(lockspace), POLLIN, 0 },
	};

	while (poll(fds, 2, -1) > 0) {
		char line[64] = "", word[16], prefix;
		int mode = 0;

		if (fds[1].revents)
			dispatch(fds[1].fd);
		if (!fds[0].revents || read(fds[0].fd, line, sizeof(line) - 1) <= 0)
			continue;
		if (sscanf(line, "%15s %c %d", word, &prefix, &mode) < 2)
			return;
		for (int i = 0; i < RESOURCES; i++) {
			struct resource *r = &resources[prefix - 'a'][i];

			snprintf(r->name, sizeof(r->name), "%c%d", prefix, i);
			if (strcmp(word, "lock") ?
			    unlock(lockspace, r->lksb.sb_lkid, 0, &r->lksb, r) :
			    request(lockspace, mode, &r->lksb, 0, r->name, strlen(r->name), 0,
				    print_completion, r, NULL, NULL))
				err(1, "%s %s", word, r->name);
		}
	}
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

	bool commands = argc == 4 && !strcmp(argv[1], "-c");

	if (commands)
		mkfifo((++argv)[2], 0600);
	else if (argc != 2 && argc != 3)
		errx(2, "usage: dlmuser LOCKSPACE [RESOURCE] | -c LOCKSPACE FIFO | -r DIR DEVICE");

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
	if (commands)
		obey_commands(lockspace, argv[2]);
	else
		sigwaitinfo(&signals, NULL);
	return !!release(argv[1], lockspace, 1);
}
