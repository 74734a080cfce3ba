// SPDX-License-Identifier: GPL-2.0-only
/* Asks vcs-dlmd whether a failed host had a disk image open for writing. */
#include <stdint.h>
#include <string.h>
#include "lib/dlmd_socket.h"
#include "storage.h"

/*
 * QEMU locks this byte of each image that it may write to. Different versions of QEMU rely on the
 * offset to exclude each other.
 */
#define QEMU_WRITE_LOCK_BYTE	101

static enum image_lock parse_lock_line(const char *line, const struct stat *image, uint32_t host)
{
	unsigned long long inode, start, end;
	unsigned int nodeid;
	uintmax_t dev;

	if (sscanf(line, DLMD_FAILED_END, &dev, &nodeid) == 2 && dev == image->st_dev &&
	    nodeid == host)
		return IMAGE_UNLOCKED;
	if (sscanf(line, DLMD_FAILED_LOCK, &dev, &nodeid, &inode, &start, &end) == 5 &&
	    dev == image->st_dev && nodeid == host && inode == image->st_ino &&
	    start <= QEMU_WRITE_LOCK_BYTE && end >= QEMU_WRITE_LOCK_BYTE)
		return IMAGE_LOCKED;
	return IMAGE_LOCK_UNKNOWN;
}

enum image_lock image_lock_at_failure(const char *path, uint32_t host)
{
	enum image_lock lock = IMAGE_LOCK_UNKNOWN;
	struct stat image;
	FILE *reply = stat(path, &image) ? NULL : dlmd_socket_open();
	char line[256];

	if (!reply)
		return lock;
	/* Ignore an incomplete last line: a truncated reply may end in the middle of a number. */
	while (lock == IMAGE_LOCK_UNKNOWN && fgets(line, sizeof(line), reply) && strchr(line, '\n'))
		lock = parse_lock_line(line, &image, host);
	fclose(reply);
	return lock;
}
