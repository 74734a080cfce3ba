// SPDX-License-Identifier: GPL-2.0-only
/* Encoding and decoding of the frame header. */
#include "../../cman_plugin/proto/cursor.h"
#include "frame.h"

void frame_encode_header(const struct frame *frame, u8 *buf)
{
	struct cman_writer w = { .p = buf, .max = FRAME_HEADER_LEN };

	cman_put_u32(&w, FRAME_MAGIC);
	cman_put_u8(&w, FRAME_VERSION);
	cman_put_u8(&w, 0);
	cman_put_u16(&w, 0);
	cman_put_u64(&w, cman_set_to_u64(frame->dst));
	cman_put_u64(&w, frame->digest);
	cman_put_u64(&w, frame->incarnation);
}

bool frame_decode(struct frame *frame, const u8 *buf, size_t len)
{
	struct cman_reader r = { .p = buf, .len = len };
	bool good;

	good = cman_get_u32(&r) == FRAME_MAGIC;
	good &= cman_get_u8(&r) == FRAME_VERSION;
	good &= !cman_get_u8(&r);
	good &= !cman_get_u16(&r);
	frame->dst = cman_set_from_u64(cman_get_u64(&r));
	frame->digest = cman_get_u64(&r);
	frame->incarnation = cman_get_u64(&r);
	frame->data = r.p;
	frame->len = r.len;
	return good && !r.error && r.len && r.len <= CMAN_MSG_MAX && frame->incarnation;
}

/*
 * The digest must include @grace_ms exactly once. At config_version 0, nodelist_digest already
 * includes it.
 */
u64 frame_digest(const struct cman_config *config, u32 grace_ms)
{
	return config->nodes.version ? config->nodes.origin + grace_ms : config->nodelist_digest;
}

bool frame_is_compatible(const struct frame *frame, u64 origin, u32 grace_ms)
{
	return frame->digest == origin || frame->digest == origin + grace_ms;
}

/*
 * Return true if the node with nodelist index @index should process @frame. HELLO and nodelist
 * packets are for all nodes. Any other frame must be addressed to the node, and must have passed
 * frame_is_compatible() (@compatible).
 */
bool frame_is_for_node(const struct frame *frame, u32 index, bool compatible)
{
	if (frame->data[0] == CMAN_MSG_HELLO || frame->data[0] == CMAN_MSG_NODELIST)
		return true;
	return compatible && (frame->dst & cman_bit(index));
}
