// SPDX-License-Identifier: GPL-2.0-only
/*
 * The disk, its log and the write permissions of the guests.
 *
 * A single mutex orders all requests and marks. Each request is logged and applied in the same
 * critical section, so the log is the exact history of the disk.
 */
#define _GNU_SOURCE
#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <string.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>
#include <zlib.h>

#include "store.h"

struct guest {
	uint32_t conns;
	uint32_t waiting;	/* number of delayed writes */
	bool held;		/* writes are delayed, as in a switch's queue */
	uint64_t held_from;	/* start of the delayed range; all if held_length is 0 */
	uint64_t held_length;
	bool blocked;		/* writes fail */
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t changed = PTHREAD_COND_INITIALIZER;
static struct guest guests[STORE_GUESTS];
static int disk_fd = -1, log_fd = -1;
static uint64_t disk_size, log_end, last_seq;
static uint32_t last_conn;

static uint64_t now_ns(void)
{
	struct timespec ts;

	clock_gettime(CLOCK_MONOTONIC, &ts);
	return ts.tv_sec * 1000000000ULL + ts.tv_nsec;
}

/*
 * Appends one record; the caller holds the lock. If the record is only partially written, removes
 * it again, because a torn record would make all later records unreadable.
 */
static uint64_t log_append(enum nbdlog_type type, unsigned int flags,
			   const struct request *req, const void *payload,
			   uint32_t len)
{
	struct nbdlog_record rec = {
		.magic = htole32(NBDLOG_MAGIC),
		.type = htole16(type),
		.flags = htole16(flags),
		.seq = htole64(last_seq + 1),
		.time = htole64(now_ns()),
		.guest = htole32(req->guest),
		.conn = htole32(req->conn),
		.offset = htole64(req->offset),
		.length = htole64(req->length),
		.payload = htole32(len),
	};
	struct iovec iov[2] = {
		{ .iov_base = &rec, .iov_len = sizeof(rec) },
		{ .iov_base = (void *)payload, .iov_len = len },
	};
	ssize_t want = sizeof(rec) + len;

	if (pwritev(log_fd, iov, len ? 2 : 1, log_end) != want) {
		if (ftruncate(log_fd, log_end))
			return 0;	/* readers stop at the torn record */
		return 0;
	}
	log_end += want;
	return ++last_seq;
}

static int punch_hole(uint64_t offset, uint64_t length)
{
	if (fallocate(disk_fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE,
		      offset, length))
		return errno;
	return 0;
}

static int apply_request(const struct request *req)
{
	ssize_t n;

	switch (req->type) {
	case NBDLOG_WRITE:
		n = pwrite(disk_fd, req->data, req->length, req->offset);
		break;
	case NBDLOG_READ:
		n = pread(disk_fd, req->data, req->length, req->offset);
		break;
	case NBDLOG_ZERO:
	case NBDLOG_TRIM:
		return punch_hole(req->offset, req->length);
	default:
		return 0;	/* flush: a guest's power loss cannot affect the backing file */
	}
	if (n < 0)
		return errno;
	return n == req->length ? 0 : EIO;
}

/* A read is logged after it completes, with checksums instead of the data to save space. */
static int apply_read(const struct request *req)
{
	static uint32_t sums[STORE_REQUEST / NBDLOG_SECTOR];
	uint32_t i, count = req->length / NBDLOG_SECTOR;
	int err = apply_request(req);

	if (err)
		count = 0;
	for (i = 0; i < count; i++)
		sums[i] = htole32(crc32(0, (uint8_t *)req->data + i * NBDLOG_SECTOR,
					NBDLOG_SECTOR));
	if (!log_append(NBDLOG_READ, 0, req, sums, count * sizeof(*sums)))
		err = EIO;
	return err;
}

int store_create(const char *disk, uint64_t size, const char *log)
{
	disk_fd = open(disk, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (disk_fd < 0 || ftruncate(disk_fd, size))
		return errno;
	log_fd = open(log, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	if (log_fd < 0)
		return errno;
	disk_size = size;
	return 0;
}

uint64_t store_size(void)
{
	return disk_size;
}

int store_open_connection(uint32_t guest, uint32_t *conn)
{
	struct request req = { .guest = guest };
	int err = 0;

	pthread_mutex_lock(&lock);
	req.conn = ++last_conn;
	if (log_append(NBDLOG_OPEN, 0, &req, NULL, 0))
		guests[guest].conns++;
	else
		err = EIO;
	pthread_mutex_unlock(&lock);
	*conn = req.conn;
	return err;
}

void store_close_connection(uint32_t guest, uint32_t conn)
{
	struct request req = { .guest = guest, .conn = conn };

	pthread_mutex_lock(&lock);
	log_append(NBDLOG_CLOSE, 0, &req, NULL, 0);
	guests[guest].conns--;
	pthread_cond_broadcast(&changed);
	pthread_mutex_unlock(&lock);
}

/* Never delay a flush, because the writes that it covers may already be on the disk. */
static bool request_is_delayed(const struct guest *guest, const struct request *req)
{
	if (!guest->held || req->type == NBDLOG_READ ||
	    req->type == NBDLOG_FLUSH)
		return false;
	return !guest->held_length ||
	       (req->offset < guest->held_from + guest->held_length &&
		req->offset + req->length > guest->held_from);
}

int store_request(const struct request *req)
{
	struct guest *guest = &guests[req->guest];
	bool read = req->type == NBDLOG_READ;
	uint32_t payload = req->type == NBDLOG_WRITE ? req->length : 0;
	struct request failed = *req;
	int err;

	pthread_mutex_lock(&lock);
	guest->waiting++;
	while (request_is_delayed(guest, req))
		pthread_cond_wait(&changed, &lock);
	guest->waiting--;
	if (guest->blocked && !read) {
		log_append(NBDLOG_REFUSED, req->type, req, NULL, 0);
		err = EIO;
		goto out;
	}
	if (read) {
		err = apply_read(req);
		goto out;
	}
	err = EIO;
	if (!log_append(req->type, req->fua ? NBDLOG_FUA : 0, req, req->data, payload))
		goto out;
	failed.offset = last_seq;
	err = apply_request(req);
	if (err)
		log_append(NBDLOG_FAILED, 0, &failed, NULL, 0);
out:
	pthread_mutex_unlock(&lock);
	return err;
}

static uint64_t log_mark(uint32_t guest, const char *text)
{
	struct request req = { .guest = guest };

	return log_append(NBDLOG_MARK, 0, &req, text, strlen(text));
}

uint64_t store_mark(const char *text)
{
	uint64_t seq;

	pthread_mutex_lock(&lock);
	seq = log_mark(0, text);
	pthread_mutex_unlock(&lock);
	return seq;
}

/* Waits until @guest has no connection left, and logs the mark without dropping the lock. */
uint64_t store_mark_drained(uint32_t guest, const char *text)
{
	uint64_t seq;

	pthread_mutex_lock(&lock);
	while (guests[guest].conns)
		pthread_cond_wait(&changed, &lock);
	seq = log_mark(0, text);
	pthread_mutex_unlock(&lock);
	return seq;
}

uint64_t store_reset(void)
{
	struct request req = { 0 };
	uint64_t seq = 0;

	pthread_mutex_lock(&lock);
	if (!punch_hole(0, disk_size))
		seq = log_append(NBDLOG_RESET, 0, &req, NULL, 0);
	pthread_mutex_unlock(&lock);
	return seq;
}

uint32_t store_count_connections(uint32_t guest)
{
	uint32_t conns;

	pthread_mutex_lock(&lock);
	conns = guests[guest].conns;
	pthread_mutex_unlock(&lock);
	return conns;
}

/*
 * Returns the number of delayed writes. Every request increments @waiting and later decrements it.
 * Only a delayed request drops the lock in between, so other requests are never counted here.
 */
uint32_t store_count_delayed_writes(uint32_t guest)
{
	uint32_t waiting;

	pthread_mutex_lock(&lock);
	waiting = guests[guest].waiting;
	pthread_mutex_unlock(&lock);
	return waiting;
}

static void set_write_delay(uint32_t guest, bool on, uint64_t offset, uint64_t length)
{
	pthread_mutex_lock(&lock);
	guests[guest].held = on;
	guests[guest].held_from = offset;
	guests[guest].held_length = length;
	pthread_cond_broadcast(&changed);
	pthread_mutex_unlock(&lock);
}

void store_hold(uint32_t guest, uint64_t offset, uint64_t length)
{
	set_write_delay(guest, true, offset, length);
}

void store_hold_all(uint32_t guest)
{
	set_write_delay(guest, true, 0, 0);
}

void store_release(uint32_t guest)
{
	set_write_delay(guest, false, 0, 0);
}

void store_block_writes(uint32_t guest, bool on)
{
	pthread_mutex_lock(&lock);
	guests[guest].blocked = on;
	pthread_mutex_unlock(&lock);
}
