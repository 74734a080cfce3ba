// SPDX-License-Identifier: GPL-2.0-only
/*
 * The POSIX locks that show which images a guest was using when its host failed. QEMU locks the
 * images of a running guest, and this daemon adds its own locks while a guest is paused. After a
 * host failure, vcs_dlm reports the locks that the failed host held on the three bytes below, which
 * vcs_dlm/plock_image.c lists too.
 */
#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "domain_xml.h"

/*
 * The bytes of an image that QEMU locks. The offsets are stable, because different versions of QEMU
 * rely on these offsets to exclude each other.
 */
#define QEMU_WRITE_BYTE		101	/* QEMU may write to the image */
/* No other process may write to the image. QEMU locks this byte in backing files too. */
#define QEMU_DENY_WRITE_BYTE	201
/* Neither QEMU nor libvirt uses this offset. */
#define PAUSE_BYTE		1000

/*
 * Indexed by guest list slot. No lock is needed, because the jobs that access one entry never run
 * concurrently.
 */
static struct pause_locks {
	size_t nr;
	int *fds;
} pause_locks[GUESTS_MAX];

/* Locks PAUSE_BYTE in the image of @disk. Returns a descriptor that holds the lock, or -1. */
static int lock_image_of_paused_guest(xmlNode *disk)
{
	struct flock lock = { .l_type = F_RDLCK, .l_start = PAUSE_BYTE, .l_len = 1 };
	char *path = xml_query(disk, "source/@file");
	int fd = path ? open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK) : -1;

	free(path);
	/*
	 * Use an OFD lock, because a traditional POSIX lock would be released as soon as another
	 * thread closes a descriptor for the same image.
	 */
	if (fd < 0 || !fcntl(fd, F_OFD_SETLK, &lock))
		return fd;
	close(fd);
	return -1;
}

void lock_paused_guest_images(uint32_t slot, const char *live)
{
	struct pause_locks locks = { 0 };
	xmlDoc *doc = xml_parse(live);
	xmlNode *disk;

	for (int i = 0; (disk = xml_find_node(doc, WRITABLE_DISKS, i)); i++) {
		int *fds = reallocarray(locks.fds, locks.nr + 1, sizeof(*fds));

		if (!fds)
			break;
		locks.fds = fds;
		fds[locks.nr] = lock_image_of_paused_guest(disk);
		locks.nr += fds[locks.nr] >= 0;
	}
	xmlFreeDoc(doc);
	/* Release the previous locks last, so that an image is never unlocked in between. */
	unlock_paused_guest_images(slot);
	pause_locks[slot] = locks;
}

void unlock_paused_guest_images(uint32_t slot)
{
	struct pause_locks *locks = &pause_locks[slot];

	while (locks->nr)
		close(locks->fds[--locks->nr]);
	free(locks->fds);
	locks->fds = NULL;
}

/* The locks that a failed host held on one image. */
struct failed_locks {
	bool write, deny_write, pause;
	bool is_complete;
};

/* The rows are "NODE INODE START END", and "NODE end" once all locks of a node are listed. */
static void parse_lock_line(const char *line, const struct stat *image, uint32_t host,
			    struct failed_locks *locks)
{
	unsigned long long inode, start, end;
	unsigned int nodeid;
	int len;

	if (sscanf(line, "%u %n", &nodeid, &len) != 1 || nodeid != host)
		return;
	locks->is_complete = !strcmp(line + len, "end\n");
	if (sscanf(line + len, "%llu %llu %llu", &inode, &start, &end) != 3 ||
	    inode != image->st_ino)
		return;
	locks->write |= start <= QEMU_WRITE_BYTE && end >= QEMU_WRITE_BYTE;
	locks->deny_write |= start <= QEMU_DENY_WRITE_BYTE && end >= QEMU_DENY_WRITE_BYTE;
	locks->pause |= start <= PAUSE_BYTE && end >= PAUSE_BYTE;
}

enum image_lock image_lock_state_of_failed_host(const char *path, uint32_t host)
{
	struct failed_locks locks = { 0 };
	struct stat image;
	FILE *file = stat(path, &image) ? NULL : shared_fs_open_failed_locks(image.st_dev);
	char line[256];

	if (!file)
		return IMAGE_LOCK_UNKNOWN;
	/* An unmount can cut off the last line in the middle of a number. */
	while (!locks.is_complete && fgets(line, sizeof(line), file) && strchr(line, '\n'))
		parse_lock_line(line, &image, host, &locks);
	fclose(file);
	if (locks.write)
		return IMAGE_LOCKED;
	if (!locks.is_complete)
		return IMAGE_LOCK_UNKNOWN;
	/*
	 * QEMU held no write lock, so the image was in use only if the guest was paused. A pause
	 * lock alone does not prove that the guest was paused, because the daemon releases that
	 * lock only some time after the guest has resumed. If QEMU_DENY_WRITE_BYTE was locked too,
	 * the guest had already resumed on an overlay, with this image as the backing file.
	 */
	return locks.pause && !locks.deny_write ? IMAGE_LOCKED : IMAGE_UNLOCKED;
}
