// SPDX-License-Identifier: GPL-2.0-only
/*
 * Keeps one connection to a peer on each link, and moves the frames of stream.c over them.
 *
 * The node with the lower ID dials and sends a hello, and the other node replies with its own. A
 * hello is a hash that is keyed with both session numbers. Only members know these, and they change
 * whenever a DLM starts. So only a member can connect, two sessions are never mixed up, and a hello
 * that reaches the wrong program is of no use to it (safety.rst, K6).
 *
 * One work does all I/O of a peer. The DLM may block while it processes a message, so delivery has
 * a work of its own, which does not hold peer.lock meanwhile.
 */
#define pr_fmt(fmt) KBUILD_MODNAME ": " fmt

#include <linux/sched/mm.h>
#include <linux/seq_file.h>
#include <linux/siphash.h>
#include <linux/slab.h>

#include "peer.h"

/* Give up a SYN before TCP would repeat it, so that a repaired link is in use sooner. */
#define DIAL_TIMEOUT	(HZ * 2 / 5)
/* The hello is answered by a work, which a busy peer may delay. */
#define HELLO_TIMEOUT	(5 * HZ)
#define WARN_AFTER	(5 * HZ)

/* Bit in peer.flags: peer_tick() has been called since the last run. */
#define PEER_TICK	0

/* A hello fills a segment, so a link is up only if it carries everything. */
#define HELLO_SIZE	CONN_SEGMENT_SIZE

static_assert(sizeof(struct stream_frame) + STREAM_MESSAGE_MAX <= CONN_BUFFER_SIZE);

static bool peer_is_dialed(const struct peer *peer)
{
	return peer->context->nodeid < peer->nodeid;
}

static bool link_is_configured(const struct peer_link *link)
{
	return link->local.ss_family != AF_UNSPEC &&
	       link->local.ss_family == link->remote.addr.ss_family;
}

static void link_disconnect(struct peer_link *link)
{
	if (link->conn)
		link->errors += conn_retransmissions(link->conn) + 1;
	if (link->is_up)
		link->since = jiffies;
	link->is_up = false;
	conn_close(&link->conn);
}

static __le64 hello_token(u64 from_session, u64 to_session, u32 link)
{
	const siphash_key_t key = { { from_session, to_session } };

	return cpu_to_le64(siphash_1u32(link, &key));
}

static void link_write_hello(const struct peer *peer, struct peer_link *link, struct conn *conn)
{
	const __le64 token = hello_token(peer->context->session, peer->session, link - peer->links);

	memset(conn->out, 0, HELLO_SIZE);
	memcpy(conn->out, &token, sizeof(token));
	conn->out_len = HELLO_SIZE;
}

static void link_dial(struct peer *peer, struct peer_link *link)
{
	struct conn *conn;

	if (!peer_is_dialed(peer) || !link_is_configured(link) || link->conn || link->candidate)
		return;
	conn = conn_dial(&link->local, &link->remote.addr, &peer->waker);
	if (IS_ERR(conn))
		return;
	link_write_hello(peer, link, conn);
	link->candidate = conn;
	/* The connection may already be established. */
	queue_work(peer->waker.queue, &peer->waker.work);
}

/* Returns 0 once the candidate has sent the peer's hello, and -EAGAIN until then. */
static int link_await_hello(const struct peer *peer, struct peer_link *link)
{
	const __le64 token = hello_token(peer->session, peer->context->session, link - peer->links);
	struct conn *conn = link->candidate;
	int err;

	if (conn_is_dialing(conn))
		return time_after(jiffies, conn->created + DIAL_TIMEOUT) ? -ETIMEDOUT : -EAGAIN;
	err = conn_flush(conn);
	if (err >= 0)
		err = conn_fill(conn);
	if (err < 0)
		return err;
	if (conn->in_len < HELLO_SIZE)
		return time_after(jiffies, conn->created + HELLO_TIMEOUT) ? -ETIMEDOUT : -EAGAIN;
	return memcmp(conn->in, &token, sizeof(token)) ? -EACCES : 0;
}

/* Returns true if the candidate has become the link's connection. */
static bool link_check_candidate(struct peer *peer, struct peer_link *link)
{
	int err = link->candidate ? link_await_hello(peer, link) : -EAGAIN;

	if (err && err != -EAGAIN)
		conn_close(&link->candidate);
	if (err)
		return false;
	link_disconnect(link);
	swap(link->conn, link->candidate);
	conn_consume(link->conn, HELLO_SIZE);
	if (!peer_is_dialed(peer))
		link_write_hello(peer, link, link->conn);
	stream_rewind(&peer->stream, link - peer->links);
	return true;
}

static void link_set_up(struct peer *peer, struct peer_link *link)
{
	if (link->has_warned)
		pr_info("link %td to node %u carries locks again\n", link - peer->links,
			peer->nodeid);
	link->has_warned = false;
	link->is_up = true;
	link->since = jiffies;
	WRITE_ONCE(peer->is_reached, true);
}

/* Returns a positive value if more may be waiting, or a negative errno. */
static int link_receive(struct peer *peer, struct peer_link *link)
{
	struct conn *conn = link->conn;
	int filled = conn_fill(conn), done;
	bool progress = false;

	done = stream_read(&peer->stream, conn->in, conn->in_len, &progress);
	if (done < 0)
		return done;
	conn_consume(conn, done);
	if (done && !link->is_up)
		link_set_up(peer, link);
	if (progress)
		WRITE_ONCE(peer->progress, jiffies);
	/* A read that has not filled the buffer has emptied the socket. */
	return filled < 0 ? filled : done && conn->in_len + done == CONN_BUFFER_SIZE;
}

/* Returns a positive value if more may be waiting, or a negative errno. */
static int link_send(struct peer *peer, struct peer_link *link, bool ping)
{
	const unsigned int number = link - peer->links;
	struct conn *conn = link->conn;
	int sent;

	conn->out_len += stream_write(&peer->stream, number, conn->out + conn->out_len,
				      CONN_BUFFER_SIZE - conn->out_len, ping && !conn->out_len);
	sent = conn_flush(conn);
	return sent <= 0 ? sent : conn->out_len || stream_has_unwritten(&peer->stream, number);
}

/* The provider reports a link that has failed altogether. */
static void link_warn_if_blocked(struct peer *peer, struct peer_link *link)
{
	if (link->is_up || link->has_warned || !link_is_configured(link) ||
	    link->remote.state != VCS_LINK_UP || time_before(jiffies, link->since + WARN_AFTER))
		return;
	pr_warn("link %td to node %u (%pISc) carries heartbeats but no locks: allow TCP port %u in the firewalls\n",
		link - peer->links, peer->nodeid, &link->remote.addr, CONN_PORT);
	link->has_warned = true;
}

/* Returns true if the link has more to do. */
static bool link_run(struct peer *peer, struct peer_link *link, bool tick)
{
	bool is_new = link_check_candidate(peer, link), was_up = link->is_up;
	int received = 0, sent = 0;

	if (link->conn) {
		sent = link_send(peer, link, tick || is_new);
		received = link_receive(peer, link);
	}
	if (received < 0 || sent < 0)
		link_disconnect(link);
	if (tick || was_up)
		link_dial(peer, link);
	if (tick)
		link_warn_if_blocked(peer, link);
	return received > 0 || sent > 0;
}

static void peer_take_submitted_locked(struct peer *peer)
{
	struct stream_msg *msg, *next;
	LIST_HEAD(batch);

	spin_lock_bh(&peer->submit_lock);
	list_splice_init(&peer->submitted, &batch);
	spin_unlock_bh(&peer->submit_lock);
	list_for_each_entry_safe(msg, next, &batch, node)
		stream_queue(&peer->stream, msg);
}

static void peer_run(struct work_struct *work)
{
	struct peer *peer = container_of(work, struct peer, waker.work);
	bool tick = test_and_clear_bit(PEER_TICK, &peer->flags), more = false;
	unsigned int noio = memalloc_noio_save(), i;

	mutex_lock(&peer->lock);
	peer_take_submitted_locked(peer);
	for (i = 0; i < VCS_LINKS_MAX; i++)
		more |= link_run(peer, &peer->links[i], tick);
	if (!list_empty(&peer->stream.undelivered))
		queue_work(peer->context->delivery_queue, &peer->delivery);
	mutex_unlock(&peer->lock);
	memalloc_noio_restore(noio);
	if (more)
		queue_work(peer->waker.queue, work);
}

static void peer_deliver(struct work_struct *work)
{
	struct peer *peer = container_of(work, struct peer, delivery);
	struct stream_msg *msg, *next;
	LIST_HEAD(batch);

	mutex_lock(&peer->lock);
	list_splice_init(&peer->stream.undelivered, &batch);
	mutex_unlock(&peer->lock);

	list_for_each_entry_safe(msg, next, &batch, node) {
		peer->context->deliver(peer->nodeid, msg);
		WRITE_ONCE(peer->stream.delivered, msg->seq);
		kfree(msg);
		cond_resched();
	}
}

void peer_send(struct peer *peer, struct stream_msg *msg)
{
	spin_lock_bh(&peer->submit_lock);
	list_add_tail(&msg->node, &peer->submitted);
	spin_unlock_bh(&peer->submit_lock);
	queue_work(peer->waker.queue, &peer->waker.work);
}

void peer_tick(struct peer *peer)
{
	set_bit(PEER_TICK, &peer->flags);
	queue_work(peer->waker.queue, &peer->waker.work);
}

unsigned int peer_idle_ms(const struct peer *peer)
{
	unsigned long progress = READ_ONCE(peer->progress);

	return jiffies_to_msecs(max(0L, (long)(jiffies - progress)));
}

bool peer_adopt(struct peer *peer, unsigned int number, const struct sockaddr_storage *from,
		struct conn *conn)
{
	struct peer_link *link = &peer->links[number];
	bool adopt;

	mutex_lock(&peer->lock);
	adopt = !peer_is_dialed(peer) && conn_same_address(from, &link->remote.addr);
	if (adopt) {
		conn_close(&link->candidate);
		link->candidate = conn;
		conn_set_waker(conn, &peer->waker);
		queue_work(peer->waker.queue, &peer->waker.work);
	}
	mutex_unlock(&peer->lock);
	return adopt;
}

void peer_set_links(struct peer *peer, const struct vcs_node *local, const struct vcs_node *remote)
{
	struct peer_link *link;
	unsigned int i;
	bool moved;

	mutex_lock(&peer->lock);
	for (i = 0; i < VCS_LINKS_MAX; i++) {
		link = &peer->links[i];
		moved = !conn_same_address(&link->local, &local->links[i].addr) ||
			!conn_same_address(&link->remote.addr, &remote->links[i].addr);
		if (moved) {
			conn_close(&link->candidate);
			link_disconnect(link);
		}
		if (!link->is_up && (moved || link->remote.state != remote->links[i].state))
			link->since = jiffies;
		link->local = local->links[i].addr;
		link->remote = remote->links[i];
	}
	mutex_unlock(&peer->lock);
}

void peer_show(struct peer *peer, struct seq_file *seq)
{
	const struct peer_link *link;

	mutex_lock(&peer->lock);
	for (link = peer->links; link < peer->links + VCS_LINKS_MAX; link++)
		if (link_is_configured(link) || link == peer->links)
			seq_printf(seq, "%u %u %td %s %u %u\n", peer->nodeid, peer_idle_ms(peer),
				   link - peer->links,
				   link->is_up ? "up" : link->has_warned &&
				   link->remote.state == VCS_LINK_UP ? "blocked" : "down",
				   jiffies_to_msecs(jiffies - link->since),
				   link->errors +
				   (link->conn ? conn_retransmissions(link->conn) : 0));
	mutex_unlock(&peer->lock);
}

struct peer *peer_create(const struct peer_context *context, u32 nodeid, u64 session)
{
	struct peer *peer = kzalloc(sizeof(*peer), GFP_NOIO | __GFP_NOFAIL);

	peer->context = context;
	peer->nodeid = nodeid;
	peer->session = session;
	peer->waker.queue = context->io_queue;
	peer->progress = jiffies;
	INIT_WORK(&peer->waker.work, peer_run);
	INIT_WORK(&peer->delivery, peer_deliver);
	spin_lock_init(&peer->submit_lock);
	INIT_LIST_HEAD(&peer->submitted);
	mutex_init(&peer->lock);
	stream_init(&peer->stream);
	return peer;
}

/* The caller has made sure that nothing else uses @peer. */
void peer_destroy(struct peer *peer)
{
	static const struct vcs_node without_links;

	peer_set_links(peer, &without_links, &without_links);
	cancel_work_sync(&peer->waker.work);
	cancel_work_sync(&peer->delivery);
	peer_take_submitted_locked(peer);
	stream_destroy(&peer->stream);
	mutex_destroy(&peer->lock);
	kfree(peer);
}
