/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Framing of protocol packets in the CPG group. CPG delivers every message to all nodes, so the
 * frame lists its recipients. Corosync itself identifies the sender.
 */
#ifndef COROSYNCD_FRAME_H
#define COROSYNCD_FRAME_H

#include "../../cman_plugin/proto/wire.h"

#define FRAME_MAGIC		0x67637376U	/* ASCII "vscg" in little-endian order */
#define FRAME_VERSION		4
#define FRAME_HEADER_LEN	32
#define FRAME_MAX		(FRAME_HEADER_LEN + CMAN_MSG_MAX)

/* Type of the packet that carries the digest of the nodelist in the sender's corosync.conf. */
#define FRAME_TARGET	0x80

/*
 * struct frame - one CPG message
 * @dst: the recipients, as a set of indexes into the sender's nodelist
 * @digest: the sender's frame_digest(), which shows whether the receiver uses the same indexes
 * @incarnation: the incarnation of the sender
 * @data: the packet; points into the decoded buffer
 */
struct frame {
	cman_set dst;
	u64 digest;
	u64 incarnation;
	const u8 *data;
	size_t len;
};

/* Write the header of @frame, FRAME_HEADER_LEN bytes, to @buf. */
void frame_encode_header(const struct frame *frame, u8 *buf);
/* Parse @buf into @frame. Returns false if @buf is malformed or has a different FRAME_VERSION. */
[[nodiscard]] bool frame_decode(struct frame *frame, const u8 *buf, size_t len);
/*
 * Return a digest of @grace_ms and of the cluster's initial nodelist. Nodes with equal digests
 * assign the same index to each node.
 */
u64 frame_digest(const struct cman_config *config, u32 grace_ms);
/*
 * Return true if the sender of @frame has the same initial nodelist (whose digest is @origin) and
 * the same grace period (@grace_ms) as this node.
 */
bool frame_is_compatible(const struct frame *frame, u64 origin, u32 grace_ms);
bool frame_is_for_node(const struct frame *frame, u32 index, bool compatible);

#endif
