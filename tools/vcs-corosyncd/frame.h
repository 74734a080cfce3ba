/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * A message of the state machine as it travels in the CPG group, which brings
 * it to everybody: so it says for whom it is. Who sent it, corosync says.
 */
#ifndef COROSYNCD_FRAME_H
#define COROSYNCD_FRAME_H

#include "../../cman_plugin/proto/wire.h"

#define FRAME_MAGIC		0x67637376U	/* "vscg" */
#define FRAME_VERSION		3
#define FRAME_HEADER_LEN	32
#define FRAME_MAX		(FRAME_HEADER_LEN + CMAN_MSG_MAX)

/* A message of the daemon itself: this byte, and the digest of a nodelist that is not the table. */
#define FRAME_TARGET	0x80

/*
 * struct frame - one message
 * @dst: set of indexes into the sender's table of nodes
 * @digest: frame_digest() of the sender, so that sets mean the same here
 * @incarnation: the incarnation of the sender
 * @data: the message, within the bytes that it was decoded from
 */
struct frame {
	cman_set dst;
	u64 digest;
	u64 incarnation;
	const u8 *data;
	size_t len;
};

/* The head alone; the message follows it. FRAME_HEADER_LEN bytes. */
void frame_encode_header(const struct frame *frame, u8 *buf);
/* False: not a frame of this version. */
bool frame_decode(struct frame *frame, const u8 *buf, size_t len);
/* The same for all later tables of one origin, for they have the same indexes. */
u64 frame_digest(const struct cman_config *config, u32 grace_ms);
/* Has its sender the same grace period, and a table of the same origin? */
bool frame_is_compatible(const struct frame *frame, u64 origin, u32 grace_ms);
/* Is it for the node with this index? */
bool frame_is_for(const struct frame *frame, u32 index, bool compatible);

#endif
