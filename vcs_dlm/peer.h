/* SPDX-License-Identifier: GPL-2.0-only */
/* The connections to one other node that uses the DLM. */
#ifndef VCS_DLM_PEER_H
#define VCS_DLM_PEER_H

#include <linux/mutex.h>
#include <linux/spinlock.h>
#include <linux/vcs.h>

#include "conn.h"
#include "stream.h"

struct seq_file;

/* What all peers have in common. It does not change while there are any. */
struct peer_context {
	u32 nodeid;
	u64 session;
	struct workqueue_struct *io_queue;
	struct workqueue_struct *delivery_queue;	/* ordered */
	void (*deliver)(u32 nodeid, struct stream_msg *msg);
};

struct peer_link {
	struct sockaddr_storage local;
	struct vcs_link remote;
	struct conn *candidate;		/* has not proved yet that it leads to the peer */
	struct conn *conn;
	bool is_up;			/* @conn has delivered a frame */
	bool has_warned;		/* the log says that the link is down */
	unsigned long since;		/* last change of @is_up or @remote, in jiffies */
	u32 errors;			/* retransmissions and resets of earlier connections */
};

struct peer {
	struct list_head node;		/* for the owner */
	const struct peer_context *context;
	u32 nodeid;
	u64 session;
	struct conn_waker waker;
	struct work_struct delivery;
	unsigned long flags;

	spinlock_t submit_lock;		/* protects @submitted */
	struct list_head submitted;	/* messages that are not in @stream yet */

	struct mutex lock;		/* protects all fields below */
	struct stream stream;
	struct peer_link links[VCS_LINKS_MAX];
	bool is_reached;		/* a link has been up; also read without @lock */
	unsigned long progress;		/* jiffies; also read without @lock */
};

/* Call these in a memalloc_noio scope. */
struct peer *peer_create(const struct peer_context *context, u32 nodeid, u64 session);
void peer_destroy(struct peer *peer);
void peer_set_links(struct peer *peer, const struct vcs_node *local, const struct vcs_node *remote);
/* Take @conn, which was accepted on @link, if @from is the peer's address there. */
bool peer_adopt(struct peer *peer, unsigned int link, const struct sockaddr_storage *from,
		struct conn *conn);

/* The following calls do not sleep. */

/* Connect the links that are down, and ping the others. */
void peer_tick(struct peer *peer);
void peer_send(struct peer *peer, struct stream_msg *msg);
/* Return how long the peer has neither answered nor processed this node's messages. */
unsigned int peer_idle_ms(const struct peer *peer);

void peer_show(struct peer *peer, struct seq_file *seq);

#endif
