// SPDX-License-Identifier: GPL-2.0-only
/*
 * The POSIX locks that show which images a guest was using when its host failed. QEMU locks the
 * images of a running guest, and this daemon adds its own locks while a guest is paused. After a
 * host failure, vcs_dlm reports the locks that the failed host held on the three bytes below, which
 * vcs_dlm/plock_image.c lists too.
 */
#include <fcntl.h>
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

void lock_paused_guest_images(uint32_t slot, const char *live)
{
	struct flock lock = { .l_type = F_RDLCK, .l_start = PAUSE_BYTE, .l_len = 1 };
	struct pause_locks locks = {};
	DEFINE_XML(doc, live);

	for_each_node(disk, doc, WRITABLE_DISKS) {
		autofree char *path = xml_query(disk, "source/@file");
		autoclose int fd = path ? open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK) : -1;

		/* A traditional POSIX lock would end when another thread closes the same image. */
		if (fd >= 0 && !fcntl(fd, F_OFD_SETLK, &lock))
			*array_add(locks.fds, locks.nr) = take_fd(fd);
	}
	/* Release the previous locks last, so that an image is never unlocked in between. */
	unlock_paused_guest_images(slot);
	pause_locks[slot] = locks;
}

void unlock_paused_guest_images(uint32_t slot)
{
	struct pause_locks *locks = &pause_locks[slot];

	while (locks->nr)
		close(locks->fds[--locks->nr]);
	free(take_ptr(locks->fds));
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
	auto_release(fclose) FILE *file =
		stat(path, &image) ? NULL : shared_fs_open_failed_locks(image.st_dev);
	char line[256];

	if (!file)
		return IMAGE_LOCK_UNKNOWN;
	/* An unmount can cut off the last line in the middle of a number. */
	while (!locks.is_complete && fgets(line, sizeof(line), file) && strchr(line, '\n'))
		parse_lock_line(line, &image, host, &locks);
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
