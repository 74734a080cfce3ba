// SPDX-License-Identifier: GPL-2.0-only
/*
 * seeds DIRECTORY: write the fuzzer's initial inputs. These are a batch, a view, and a well-formed
 * message of each type for each target. wire_fuzz.c describes the header bytes of an input. The
 * UUID, the generation and the slot match those of the cluster member that wire_fuzz.c simulates.
 */
#include <err.h>
#include <stdio.h>
#include <unistd.h>
#include "value.h"
#include "wire.h"

#define NODE2	2	/* value of the sender byte for node 2, incarnation 1 */
#define MS	10

static void save_seed(const char *name, int type, u8 target, bool framed, const u8 *data,
		      size_t len)
{
	const u8 head[] = { target, NODE2, MS, (u8)len };
	char path[32];
	FILE *file;

	if (framed && len > 255)
		errx(1, "seed-%s-%d is longer than a frame (255 bytes)", name, type);
	snprintf(path, sizeof(path), "seed-%s-%d", name, type);
	file = fopen(path, "w");
	if (!file || !fwrite(head, framed ? sizeof(head) : 1, 1, file) ||
	    !fwrite(data, len, 1, file) || fclose(file))
		err(1, "%s", path);
}

static size_t encode_batch(u8 *buf, size_t max)
{
	const struct cman_agreed_msg agreed = {
		.nodeid = 2, .seq = 1, .data = (const u8 *)"seed", .len = 4,
	};
	size_t len = cman_batch_start(buf);

	if (!cman_batch_add(buf, &len, max, &agreed))
		errx(1, "the buffer is too small for a batch of one message");
	return len;
}

static size_t encode_view(u8 *buf, size_t max)
{
	static const struct cman_state state = {
		.uuid = { .id = { 1 } }, .generation = 2, .nr_members = 2,
		.members = {
			{ .nodeid = 1, .incarnation = 1, .joined_generation = 1 },
			{ .nodeid = 2, .incarnation = 1, .joined_generation = 2 },
		},
	};

	return cman_view_encode(&state, buf, max);
}

/* Encodes a joint nodelist that adds node 4 to the three nodes of wire_fuzz.c. */
static size_t encode_nodelist(u8 *buf, size_t max)
{
	static const struct cman_nodelist nodes = {
		.version = 1, .nr = 4,
		.node = {
			{ .nodeid = 1, .votes = 3, .old_votes = 3 },
			{ .nodeid = 2, .votes = 1, .old_votes = 1 },
			{ .nodeid = 3, .votes = 1, .old_votes = 1 },
			{ .nodeid = 4, .votes = 1, .old_state = CMAN_NODE_TOMBSTONE },
		},
	};
	struct cman_writer w = { .p = buf, .max = max };

	cman_nodelist_encode(&w, &nodes);
	return w.len;
}

int main(int argc, char **argv)
{
	static u8 value[CMAN_VALUE_MAX], buf[CMAN_MSG_MAX];
	struct cman_msg msg = {
		.role = CMAN_ROLE_MEMBER, .code = 1, .uuid = { .id = { 1 } },
		.generation = 2, .slot = 3, .ballot = 9ULL << 32 | 2,
		.ballot_incarnation = 1, .accepted = 8ULL << 32 | 1, .accepted_incarnation = 1,
		.incarnation = 1, .nonce = 1, .join_info = { .load_id = 2 },
		.value = value,
	};
	size_t len;

	if (argc != 2 || chdir(argv[1]))
		err(2, "usage: seeds DIRECTORY");
	save_seed("view", 0, 1, false, value, encode_view(value, sizeof(value)));
	msg.value_len = encode_batch(value, sizeof(value));
	save_seed("batch", 0, 1, false, value, msg.value_len);
	save_seed("chunk", 0, 0, false, buf,
		  cman_chunk_build(value, msg.value_len, 1, false, 0, buf));
	for (msg.type = 1; msg.type < CMAN_MSG_END; msg.type++) {
		if (msg.type == CMAN_MSG_NODELIST)
			msg.value_len = encode_nodelist(value, sizeof(value));
		len = cman_msg_encode(&msg, buf, sizeof(buf));
		save_seed("message", msg.type, 0, false, buf, len);
		save_seed("discovering", msg.type, 2, true, buf, len);
		save_seed("member", msg.type, 3, true, buf, len);
	}
	return 0;
}
