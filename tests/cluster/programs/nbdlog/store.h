/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The disk, its log and the write permissions of the guests. Every function takes the store's lock
 * itself.
 */
#ifndef NBDLOG_STORE_H
#define NBDLOG_STORE_H

#include <stdbool.h>
#include <stdint.h>

#include "record.h"

#define STORE_GUESTS	256
#define STORE_REQUEST	(64 << 20)	/* nbdkit's largest request, in bytes */

struct request {
	enum nbdlog_type type;
	uint32_t guest;
	uint32_t conn;
	uint64_t offset;
	uint32_t length;
	bool fua;
	void *data;		/* to write from, or to read into */
};

/* Returns 0 or an errno value, positive as in nbdkit. */
int store_create(const char *disk, uint64_t size, const char *log);
uint64_t store_size(void);

int store_open_connection(uint32_t guest, uint32_t *conn);
void store_close_connection(uint32_t guest, uint32_t conn);
int store_request(const struct request *req);

/* Control socket commands. Those that append a record return its sequence number, or 0 on error. */
uint64_t store_mark(const char *text);
uint64_t store_mark_drained(uint32_t guest, const char *text);
uint64_t store_reset(void);
uint32_t store_count_connections(uint32_t guest);
uint32_t store_count_delayed_writes(uint32_t guest);
/* Delay the guest's writes to a range, or all of its writes. */
void store_hold(uint32_t guest, uint64_t offset, uint64_t length);
void store_hold_all(uint32_t guest);
void store_release(uint32_t guest);
void store_block_writes(uint32_t guest, bool on);

#endif
