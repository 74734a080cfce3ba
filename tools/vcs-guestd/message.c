// SPDX-License-Identifier: GPL-2.0-only
/*
 * A message of any version begins with the byte VERSION_BASE + version, and MAGIC. In version 1,
 * the fields follow in the order of transfer_msg(), and the message is padded to GMSG_SIZE bytes.
 * Integers are little-endian. A string has a fixed size, and ends with a NUL. Bytes without a
 * meaning are sent as zeros, and ignored on receipt.
 */
#include <string.h>
#include "message.h"

#define VERSION_BASE	0x39
#define MAGIC		"ugv"
#define PREFIX_SIZE	4

static_assert(GMSG_SIZE <= VCS_GROUP_MESSAGE_MAX, "must fit into one group message");

/* One list of fields serves for both directions, so that they cannot disagree. */
struct cursor {
	uint8_t *at;
	bool decoding;
	bool invalid;
};

static uint64_t transfer_int(struct cursor *c, uint64_t value, unsigned int size, uint64_t max)
{
	uint64_t decoded = 0;

	for (unsigned int i = 0; i < size; i++, c->at++) {
		if (!c->decoding)
			*c->at = value >> 8 * i;
		decoded |= (uint64_t)*c->at << 8 * i;
	}
	c->invalid |= decoded > max;
	return decoded;
}

#define RANGE(c, field, size, max)	((field) = transfer_int(c, field, size, max))
#define INT(c, field, size)		RANGE(c, field, size, UINT64_MAX)

static void transfer_string(struct cursor *c, char *text, size_t size)
{
	if (c->decoding)
		memcpy(text, c->at, strnlen((char *)c->at, size - 1));
	else
		memcpy(c->at, text, strnlen(text, size));
	c->invalid |= !memchr(c->at, 0, size);
	c->at += size;
}

static void transfer_host(struct cursor *c, struct host *host)
{
	INT(c, host->nodeid, 4);
	INT(c, host->capacity_mib, 4);
	RANGE(c, host->draining, 2, 1);
	RANGE(c, host->storage_failed, 2, 1);
	transfer_string(c, host->unavailable, 320);
}

static void transfer_guest(struct cursor *c, struct guest *guest)
{
	transfer_string(c, guest->name, 64);
	transfer_string(c, guest->uuid, 40);
	transfer_string(c, guest->error, 320);
	INT(c, guest->since, 8);
	INT(c, guest->unchecked, 8);
	INT(c, guest->failed_on, 8);
	INT(c, guest->seq, 4);
	INT(c, guest->host, 4);
	INT(c, guest->peer, 4);
	RANGE(c, guest->state, 4, GUEST_STATES - 1);
	INT(c, guest->last_host, 4);
	INT(c, guest->unsaved, 4);
	RANGE(c, guest->reason, 4, MOVE_REASONS - 1);
	INT(c, guest->from, 4);
	INT(c, guest->prefer, 4);
	INT(c, guest->memory_mib, 4);
	INT(c, guest->crashes, 4);
	RANGE(c, guest->want_running, 1, 1);
	RANGE(c, guest->reserved, 1, 1);
	RANGE(c, guest->starting, 1, 1);
	RANGE(c, guest->interrupted, 1, 1);
	INT(c, guest->opaque, 2);
	RANGE(c, guest->removed, 1, 1);
	c->invalid |= !guest_name_is_valid(guest->name);
}

static_assert(NAME_SIZE == 64 && UUID_SIZE == 40 && TEXT_SIZE == 320, "needs a new GMSG_VERSION");

static uint64_t max_number(enum guest_msg_kind kind)
{
	switch (kind) {
	case GMSG_SYNC_HOST:
		return HOSTS_MAX - 1;
	case GMSG_SYNC_GUEST:
		return GUESTS_MAX - 1;
	case GMSG_EXITED:
		return DOMAIN_RUNNING;
	default:
		return UINT32_MAX;
	}
}

static void transfer_msg(struct cursor *c, struct guest_msg *msg)
{
	RANGE(c, msg->kind, 4, GMSG_KINDS - 1);
	INT(c, msg->tag, 8);
	INT(c, msg->time, 8);
	RANGE(c, msg->number, 8, max_number(msg->kind));
	if (msg->kind == GMSG_SYNC_HOST || msg->kind == GMSG_HOST_STATUS)
		transfer_host(c, &msg->host);
	else if (msg->kind != GMSG_SYNC_END)
		transfer_guest(c, &msg->guest);
}

void guest_msg_encode(const struct guest_msg *msg, uint8_t data[GMSG_SIZE])
{
	struct guest_msg copy = *msg;

	memset(data, 0, GMSG_SIZE);
	data[0] = VERSION_BASE + GMSG_VERSION;
	memcpy(data + 1, MAGIC, PREFIX_SIZE - 1);
	transfer_msg(&(struct cursor){ .at = data + PREFIX_SIZE }, &copy);
}

unsigned int guest_msg_version(const void *data, size_t len)
{
	const uint8_t *bytes = data;

	if (len < PREFIX_SIZE || memcmp(bytes + 1, MAGIC, PREFIX_SIZE - 1) || *bytes < VERSION_BASE)
		return 0;
	return *bytes - VERSION_BASE;
}

bool guest_msg_decode(struct guest_msg *msg, const void *data, size_t len)
{
	if (len != GMSG_SIZE || guest_msg_version(data, len) != GMSG_VERSION)
		return false;
	struct cursor cursor = { .at = (uint8_t *)data + PREFIX_SIZE, .decoding = true };

	memset(msg, 0, sizeof(*msg));
	transfer_msg(&cursor, msg);
	return !cursor.invalid;
}
