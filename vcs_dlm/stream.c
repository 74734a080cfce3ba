// SPDX-License-Identifier: GPL-2.0-only
/*
 * Every message is written to the connection of every link, and the receiver keeps the copy that
 * arrives first. So there is no failover: a link that fails, loses packets or is slow delays
 * nothing while another one works, and each link is tested by all the traffic.
 *
 * The sender keeps a message until the peer has delivered it. A connection carries consecutive
 * messages, except that it skips those that have been acknowledged meanwhile. A receiver therefore
 * never sees a gap (safety.rst, K5).
 */
#include <linux/errno.h>
#include <linux/slab.h>
#include <linux/string.h>

#include "stream.h"

static bool seq_after(u32 a, u32 b)
{
	return (s32)(a - b) > 0;
}

struct stream_msg *stream_msg_alloc(size_t len, gfp_t gfp)
{
	struct stream_msg *msg = kzalloc(sizeof(*msg) + len, gfp | __GFP_NOWARN);

	if (msg)
		msg->len = len;
	return msg;
}

void stream_queue(struct stream *stream, struct stream_msg *msg)
{
	msg->seq = ++stream->queued;
	list_add_tail(&msg->node, &stream->unacked);
}

void stream_rewind(struct stream *stream, unsigned int link)
{
	stream->written[link] = &stream->unacked;
}

static size_t write_frame(const struct stream *stream, const struct stream_msg *msg, void *buf,
			  size_t size)
{
	const struct stream_frame frame = {
		.seq = cpu_to_le32(msg->seq),
		.ack = cpu_to_le32(READ_ONCE(stream->delivered)),
		.len = cpu_to_le16(msg->len),
		.channel = cpu_to_le16(msg->channel),
	};

	if (size < sizeof(frame) + msg->len)
		return 0;
	memcpy(buf, &frame, sizeof(frame));
	memcpy(buf + sizeof(frame), msg->data, msg->len);
	return sizeof(frame) + msg->len;
}

size_t stream_write(struct stream *stream, unsigned int link, void *buf, size_t size, bool ping)
{
	static const struct stream_msg empty;
	struct list_head *next;
	size_t total = 0, len;

	while (stream_has_unwritten(stream, link)) {
		next = stream->written[link]->next;
		len = write_frame(stream, list_entry(next, struct stream_msg, node), buf + total,
				  size - total);
		if (!len)
			break;
		total += len;
		stream->written[link] = next;
	}
	return !total && ping ? write_frame(stream, &empty, buf, size) : total;
}

/* Returns true if a message has been acknowledged, or none is waiting for that. */
static bool free_acknowledged(struct stream *stream, u32 ack)
{
	struct stream_msg *msg, *next;
	bool freed = false;
	unsigned int link;

	list_for_each_entry_safe(msg, next, &stream->unacked, node) {
		if (seq_after(msg->seq, ack))
			return freed;
		for (link = 0; link < VCS_LINKS_MAX; link++)
			if (stream->written[link] == &msg->node)
				stream_rewind(stream, link);
		list_del(&msg->node);
		kfree(msg);
		freed = true;
	}
	return true;
}

int stream_read(struct stream *stream, const void *buf, size_t len, bool *progress)
{
	struct stream_frame frame;
	struct stream_msg *msg;
	size_t done = 0;
	u32 seq, size;

	while (len - done >= sizeof(frame)) {
		memcpy(&frame, buf + done, sizeof(frame));
		seq = le32_to_cpu(frame.seq);
		size = le16_to_cpu(frame.len);
		if (size > STREAM_MESSAGE_MAX || (size && seq_after(seq, stream->received + 1)) ||
		    seq_after(le32_to_cpu(frame.ack), stream->queued))
			return -EPROTO;
		if (len - done < sizeof(frame) + size)
			break;
		*progress |= free_acknowledged(stream, le32_to_cpu(frame.ack));
		if (size && seq == stream->received + 1) {
			/* Without memory, leave the frame for the next call. */
			msg = stream_msg_alloc(size, GFP_NOIO);
			if (!msg)
				break;
			memcpy(msg->data, buf + done + sizeof(frame), size);
			msg->channel = le16_to_cpu(frame.channel);
			msg->seq = ++stream->received;
			list_add_tail(&msg->node, &stream->undelivered);
		}
		done += sizeof(frame) + size;
	}
	return done;
}

void stream_init(struct stream *stream)
{
	unsigned int link;

	*stream = (struct stream){};
	INIT_LIST_HEAD(&stream->unacked);
	INIT_LIST_HEAD(&stream->undelivered);
	for (link = 0; link < VCS_LINKS_MAX; link++)
		stream_rewind(stream, link);
}

void stream_destroy(struct stream *stream)
{
	struct stream_msg *msg, *next;

	list_for_each_entry_safe(msg, next, &stream->undelivered, node)
		kfree(msg);
	list_for_each_entry_safe(msg, next, &stream->unacked, node)
		kfree(msg);
}
