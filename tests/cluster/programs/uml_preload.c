// SPDX-License-Identifier: GPL-2.0-only
/*
 * Preloaded into User-mode Linux to connect it to the lab. Environment:
 *
 *   LAB_NBD    a connection to the disk server, past the handshake. I/O to the
 *              file LAB_DISK goes there, so that it is logged as QEMU's is.
 *   LAB_HOLD   a file that exists while the server holds this host's writes,
 *              and contains the offset and length of the range. Set it only
 *              if ubd retries a write that fails with EAGAIN.
 *   LAB_REORDER  a seed. One write in four then fails with EBUSY, and ubd
 *              retries it after later ones, unless the host dies first.
 *   LAB_WIRE   the connection to the switch, which must survive "ifdown".
 *   LAB_WIRE2  the same for the second network card, if there is one.
 *
 * The functions run on kernel stacks and in ubd's I/O thread, which shares the
 * main thread's libc state: they use plain system calls and no stdio.
 */
#define _GNU_SOURCE
#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/nbd.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

static int server = -1, wire, wire2;
static const char *hold_path;
static bool reorder;
static unsigned int reorder_seed;
static struct stat disk;

/*
 * The state of the one write that the disk server may be delaying. That write uses NBD handle 1;
 * all other requests use 0.
 */
static enum { HELD_NONE, HELD_SENT, HELD_DONE, HELD_FAILED } held_state;
static off64_t held_offset;

__attribute__((constructor)) static void read_environment(void)
{
	wire = atoi(getenv("LAB_WIRE"));
	wire2 = getenv("LAB_WIRE2") ? atoi(getenv("LAB_WIRE2")) : wire;
	hold_path = getenv("LAB_HOLD");
	reorder = getenv("LAB_REORDER");
	if (reorder)
		reorder_seed = atoi(getenv("LAB_REORDER"));
	if (getenv("LAB_NBD") && !stat(getenv("LAB_DISK"), &disk))
		server = atoi(getenv("LAB_NBD"));
}

static bool is_logged_disk(int fd)
{
	struct stat status;

	return server >= 0 && !syscall(SYS_fstat, fd, &status) &&
	       status.st_dev == disk.st_dev && status.st_ino == disk.st_ino;
}

static bool nbd_transfer_all(long call, const void *data, size_t len)
{
	long done;

	for (; len; data = (const char *)data + done, len -= done) {
		do
			done = syscall(call, server, data, len);
		while (done < 0 && errno == EINTR);
		if (done <= 0)
			return false;
	}
	return true;
}

static bool send_request(int type, bool held, const void *data, size_t len, off64_t offset)
{
	struct nbd_request request = {
		.magic = htobe32(NBD_REQUEST_MAGIC),
		.type = htobe32(type),
		.from = htobe64(offset),
		.len = htobe32(len),
	};

	request.handle[0] = held;
	return nbd_transfer_all(SYS_write, &request, sizeof(request)) &&
	       (type != NBD_CMD_WRITE || nbd_transfer_all(SYS_write, data, len));
}

static bool receive_reply(bool held)
{
	struct nbd_reply reply;

	do {
		if (!nbd_transfer_all(SYS_read, &reply, sizeof(reply)))
			return false;
		if (reply.handle[0])
			held_state = reply.error ? HELD_FAILED : HELD_DONE;
	} while (reply.handle[0] != held);
	return !reply.error;
}

static ssize_t fail_with_errno(int error)
{
	errno = error;
	return -1;
}

static ssize_t run_nbd_request(int type, const void *data, size_t len, off64_t offset)
{
	if (send_request(type, false, data, len, offset) && receive_reply(false) &&
	    (type != NBD_CMD_READ || nbd_transfer_all(SYS_read, data, len)))
		return len;
	return fail_with_errno(EIO);
}

static bool write_is_delayed(uint64_t offset, size_t len)
{
	int fd = hold_path ? syscall(SYS_open, hold_path, O_RDONLY) : -1;
	uint64_t range[2] = { 0 };

	if (fd < 0)
		return false;
	syscall(SYS_read, fd, range, sizeof(range));
	syscall(SYS_close, fd);
	return !range[1] || (offset < range[0] + range[1] && offset + len > range[0]);
}

/*
 * Blocking would stop virtual time, so a delayed write fails with EAGAIN and ubd retries it. The
 * first delayed write is nevertheless sent to the disk server. Like a write in flight in a storage
 * network, that write reaches the disk even if the host dies meanwhile.
 */
static ssize_t write_disk(const void *data, size_t len, off64_t offset)
{
	bool failed;

	if (write_is_delayed(offset, len)) {
		if (held_state == HELD_NONE) {
			held_state = HELD_SENT;
			held_offset = offset;
			send_request(NBD_CMD_WRITE, true, data, len, offset);
		}
		return fail_with_errno(EAGAIN);
	}
	if (held_state == HELD_NONE || offset != held_offset)
		return reorder && rand_r(&reorder_seed) % 4 == 0 ? fail_with_errno(EBUSY) :
			run_nbd_request(NBD_CMD_WRITE, data, len, offset);
	if (held_state == HELD_SENT)
		receive_reply(true);
	failed = held_state != HELD_DONE;
	held_state = HELD_NONE;
	return failed ? fail_with_errno(EIO) : (ssize_t)len;
}

ssize_t pread64(int fd, void *data, size_t len, off64_t offset)
{
	return is_logged_disk(fd) ? run_nbd_request(NBD_CMD_READ, data, len, offset) :
				    syscall(SYS_pread64, fd, data, len, offset);
}

ssize_t pwrite64(int fd, const void *data, size_t len, off64_t offset)
{
	return is_logged_disk(fd) ? write_disk(data, len, offset) :
				    syscall(SYS_pwrite64, fd, data, len, offset);
}

/* ubd discards and zeroes with this call. A hole reads as zeroes, so it serves for both. */
int fallocate64(int fd, int mode, off64_t offset, off64_t len)
{
	if (is_logged_disk(fd))
		return run_nbd_request(NBD_CMD_TRIM, NULL, len, offset) < 0 ? -1 : 0;
	if (mode & FALLOC_FL_ZERO_RANGE)
		mode = FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE;
	return syscall(SYS_fallocate, fd, mode, offset, len);
}

/* Forward flushes of the shared disk to the disk server. Other files need no flush in the lab. */
int fdatasync(int fd)
{
	return is_logged_disk(fd) ? run_nbd_request(NBD_CMD_FLUSH, NULL, 0, 0) : 0;
}

/*
 * Keep the connections to the switch open. The network driver closes its descriptor on "ifdown",
 * but expects to reuse the descriptor on "ifup".
 */
int close(int fd)
{
	return fd == wire || fd == wire2 ? 0 : syscall(SYS_close, fd);
}
