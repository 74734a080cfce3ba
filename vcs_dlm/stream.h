/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The messages between this node and one peer, which arrive once and in order over any number of
 * connections. This file does no I/O. The caller serializes all access.
 */
#ifndef VCS_DLM_STREAM_H
#define VCS_DLM_STREAM_H

#include <linux/list.h>
#include <linux/types.h>
#include <linux/vcs.h>

#define STREAM_MESSAGE_MAX	4096

/* Tells the receiver whom a message is for. The channels share one order. */
enum stream_channel { STREAM_DLM, STREAM_PORTS };

struct stream_msg {
	struct list_head node;
	union {
		u32 nodeid;	/* the destination, until the message is queued */
		u32 seq;
	};
	u16 len;
	u16 channel;
	u8 data[] __aligned(8);
};

/* Precedes each message on a connection. A frame with @len 0 only acknowledges. */
struct stream_frame {
	__le32 seq;
	__le32 ack;		/* the last message that the frame's sender has delivered */
	__le16 len;
	__le16 channel;
};

struct stream {
	struct list_head unacked;
	/* For each link, the last entry of @unacked that has been written to its connection. */
	struct list_head *written[VCS_LINKS_MAX];
	struct list_head undelivered;
	/* Sequence numbers of the last message in each state: */
	u32 queued;
	u32 received;
	u32 delivered;		/* set by the caller, possibly concurrently */
};

void stream_init(struct stream *stream);
void stream_destroy(struct stream *stream);
struct stream_msg *stream_msg_alloc(size_t len, gfp_t gfp);
void stream_queue(struct stream *stream, struct stream_msg *msg);

static inline bool stream_has_unwritten(const struct stream *stream, unsigned int link)
{
	return stream->written[link]->next != &stream->unacked;
}

/* @link has a new connection, to which all unacknowledged messages must be written. */
void stream_rewind(struct stream *stream, unsigned int link);
/*
 * Write the messages that @link has not had yet to @buf, as far as they fit into @size bytes. If
 * there are none and @ping is true, write an acknowledgment. Returns the length.
 */
size_t stream_write(struct stream *stream, unsigned int link, void *buf, size_t size, bool ping);
/*
 * Process the complete frames in @buf. Returns the number of bytes that are done with, or -EPROTO.
 * Sets *@progress if a frame shows that the peer is keeping up with what is sent to it.
 */
int stream_read(struct stream *stream, const void *buf, size_t len, bool *progress);

#endif
