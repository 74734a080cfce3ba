// SPDX-License-Identifier: GPL-2.0-only
/*
 * The lists of peers and ports, and a listening socket on each link. A message for a port begins
 * with the port's name and a zero byte.
 *
 * Lock order: transport_lock, peer.lock, peers_lock. ports_lock comes before the locks that a
 * port's receive() takes.
 */
#define pr_fmt(fmt) KBUILD_MODNAME ": " fmt

#include <linux/dlm_manager.h>
#include <linux/sched/mm.h>
#include <linux/seq_file.h>
#include <linux/slab.h>

#include "peer.h"
#include "transport.h"

static_assert(STREAM_MESSAGE_MAX >= DLM_MANAGER_MSG_MAX);

/* Protects @ports, and is held while a port receives. */
static DEFINE_MUTEX(ports_lock);
static LIST_HEAD(ports);

/* Protects the following. Changes of @peers also take peers_lock, which is for the senders. */
static DEFINE_MUTEX(transport_lock);
static DEFINE_SPINLOCK(peers_lock);
static LIST_HEAD(peers);
static const struct vcs_listener *handle;	/* NULL while the transport is stopped */
static struct peer_context context;
static struct vcs_node local;
static struct conn *sockets[VCS_LINKS_MAX];		/* listening */
static struct conn_waker acceptor;

static struct peer *find_peer(u32 nodeid)
{
	struct peer *peer;

	list_for_each_entry(peer, &peers, node)
		if (peer->nodeid == nodeid)
			return peer;
	return NULL;
}

void *transport_new_msg(int nodeid, size_t len, gfp_t gfp)
{
	struct stream_msg *msg;

	if (WARN_ON_ONCE(!len || len > STREAM_MESSAGE_MAX))
		return NULL;
	/* The DLM cannot repeat a reply, and writeback may be waiting for it. */
	msg = stream_msg_alloc(len, gfp) ?: stream_msg_alloc(len, gfp | __GFP_MEMALLOC);
	if (!msg) {
		pr_err_ratelimited("no memory for a message to node %d; if locks hang, fence this node\n",
				   nodeid);
		return NULL;
	}
	msg->nodeid = nodeid;
	return msg->data;
}

/* A node that is not a peer has left or failed, and the lockspace is about to recover. */
void transport_send_msg(void *data)
{
	struct stream_msg *msg = data - offsetof(struct stream_msg, data);
	struct peer *peer;

	spin_lock_bh(&peers_lock);
	peer = find_peer(msg->nodeid);
	if (peer)
		peer_send(peer, msg);
	else
		kfree(msg);
	spin_unlock_bh(&peers_lock);
}

void transport_port_send(struct transport_port *port, u32 nodeid, const void *data, size_t len)
{
	size_t name_size = strlen(port->name) + 1;
	struct stream_msg *msg = stream_msg_alloc(name_size + len, GFP_NOIO | __GFP_NOFAIL);

	msg->nodeid = nodeid;
	msg->channel = STREAM_PORTS;
	memcpy(msg->data, port->name, name_size);
	memcpy(msg->data + name_size, data, len);
	transport_send_msg(msg->data);
}

static void deliver_message(u32 nodeid, struct stream_msg *msg)
{
	const char *name = (const char *)msg->data;
	struct transport_port *port;
	size_t name_size;

	if (msg->channel == STREAM_DLM) {
		dlm_manager_receive(nodeid, msg->data, msg->len);
		return;
	}
	name_size = strnlen(name, msg->len) + 1;
	mutex_lock(&ports_lock);
	list_for_each_entry(port, &ports, node)
		if (name_size <= msg->len && !strcmp(port->name, name))
			port->receive(port, nodeid, name + name_size, msg->len - name_size);
	mutex_unlock(&ports_lock);
}

void transport_open_port(struct transport_port *port)
{
	mutex_lock(&ports_lock);
	list_add_tail(&port->node, &ports);
	mutex_unlock(&ports_lock);
}

void transport_close_port(struct transport_port *port)
{
	mutex_lock(&ports_lock);
	list_del(&port->node);
	mutex_unlock(&ports_lock);
}

/* Returns false if no connection was waiting. */
static bool accept_one_locked(unsigned int link)
{
	struct sockaddr_storage from;
	struct conn *conn = conn_accept(sockets[link], &from);
	struct peer *peer;

	if (IS_ERR(conn) && PTR_ERR(conn) != -EACCES)
		return PTR_ERR(conn) == -ECONNABORTED;
	if (!IS_ERR(conn)) {
		list_for_each_entry(peer, &peers, node)
			if (peer_adopt(peer, link, &from, conn))
				return true;
		conn_close(&conn);
	}
	pr_notice_ratelimited("refused a connection from %pISpc, which is not a peer's DLM\n",
			      &from);
	return true;
}

static void accept_connections(struct work_struct *work)
{
	unsigned int noio = memalloc_noio_save(), link;

	mutex_lock(&transport_lock);
	for (link = 0; link < VCS_LINKS_MAX; link++)
		if (sockets[link] && accept_one_locked(link))
			queue_work(acceptor.queue, work);
	mutex_unlock(&transport_lock);
	memalloc_noio_restore(noio);
}

/* Returns the last error. */
static int listen_on_all_links_locked(void)
{
	struct conn *conn;
	unsigned int link;
	int err = 0;

	for (link = 0; link < VCS_LINKS_MAX; link++) {
		if (sockets[link] || local.links[link].addr.ss_family == AF_UNSPEC)
			continue;
		conn = conn_listen(&local.links[link].addr, &acceptor);
		if (IS_ERR(conn))
			err = PTR_ERR(conn);
		else
			sockets[link] = conn;
	}
	return err;
}

/* A node that has been removed from the nodelist keeps its addresses while it is a peer. */
static void update_peer_links_locked(struct peer *peer)
{
	struct vcs_node remote;

	if (!vcs_get_node(handle, peer->nodeid, &remote))
		peer_set_links(peer, &local, &remote);
}

static int update_links_locked(void)
{
	struct vcs_node now;
	struct peer *peer;
	unsigned int link;
	int err;

	err = vcs_get_node(handle, context.nodeid, &now);
	if (err)
		return err;
	for (link = 0; link < VCS_LINKS_MAX; link++)
		if (!conn_same_address(&now.links[link].addr, &local.links[link].addr))
			conn_close(&sockets[link]);
	local = now;
	list_for_each_entry(peer, &peers, node)
		update_peer_links_locked(peer);
	err = listen_on_all_links_locked();
	if (err == -EADDRINUSE)
		pr_err("TCP port %u is in use; \"ss -ltp\" shows by what\n", CONN_PORT);
	return err;
}

void transport_update_links(void)
{
	mutex_lock(&transport_lock);
	if (handle)
		update_links_locked();
	mutex_unlock(&transport_lock);
}

struct workqueue_struct *transport_queue(void)
{
	return context.io_queue;
}

void transport_tick(struct transport_health *health)
{
	unsigned int noio = memalloc_noio_save(), idle_ms;
	struct peer *peer;

	*health = (struct transport_health){};
	mutex_lock(&transport_lock);
	/* Repeat what may have failed for lack of memory. */
	listen_on_all_links_locked();
	queue_work(acceptor.queue, &acceptor.work);
	list_for_each_entry(peer, &peers, node) {
		peer_tick(peer);
		idle_ms = peer_idle_ms(peer);
		if (idle_ms > health->idle_ms)
			*health = (struct transport_health){ peer->nodeid, idle_ms };
	}
	mutex_unlock(&transport_lock);
	memalloc_noio_restore(noio);
}

static void remove_peer(struct peer *peer)
{
	mutex_lock(&transport_lock);
	spin_lock_bh(&peers_lock);
	list_del(&peer->node);
	spin_unlock_bh(&peers_lock);
	mutex_unlock(&transport_lock);
	peer_destroy(peer);
}

void transport_add_peer(u32 nodeid, u64 session)
{
	struct peer *peer = find_peer(nodeid);

	if (peer && peer->session == session)
		return;
	if (peer)
		remove_peer(peer);
	peer = peer_create(&context, nodeid, session);
	mutex_lock(&transport_lock);
	update_peer_links_locked(peer);
	spin_lock_bh(&peers_lock);
	list_add_tail(&peer->node, &peers);
	spin_unlock_bh(&peers_lock);
	mutex_unlock(&transport_lock);
}

static bool change_has_member(const struct vcs_change *change, u32 nodeid)
{
	u32 i;

	for (i = 0; change && i < change->nr_members; i++)
		if (change->members[i].nodeid == nodeid)
			return true;
	return false;
}

void transport_remove_departed(const struct vcs_change *change)
{
	struct peer *peer, *next;

	list_for_each_entry_safe(peer, next, &peers, node)
		if (!change_has_member(change, peer->nodeid))
			remove_peer(peer);
}

bool transport_has_reached(u32 nodeid)
{
	struct peer *peer;
	bool reached;

	spin_lock_bh(&peers_lock);
	peer = find_peer(nodeid);
	reached = peer && READ_ONCE(peer->is_reached);
	spin_unlock_bh(&peers_lock);
	return reached;
}

unsigned int transport_idle_ms(u32 nodeid)
{
	struct peer *peer;
	unsigned int ms;

	spin_lock_bh(&peers_lock);
	peer = find_peer(nodeid);
	ms = peer ? peer_idle_ms(peer) : 0;
	spin_unlock_bh(&peers_lock);
	return ms;
}

int transport_show(struct seq_file *seq, void *unused)
{
	struct peer *peer;

	seq_puts(seq, "node idle_ms link state state_ms errors\n");
	mutex_lock(&transport_lock);
	list_for_each_entry(peer, &peers, node)
		peer_show(peer, seq);
	mutex_unlock(&transport_lock);
	return 0;
}

void transport_stop(void)
{
	unsigned int link;

	mutex_lock(&transport_lock);
	handle = NULL;
	local = (struct vcs_node){};
	for (link = 0; link < VCS_LINKS_MAX; link++)
		conn_close(&sockets[link]);
	mutex_unlock(&transport_lock);

	transport_remove_departed(NULL);
	if (context.io_queue)
		destroy_workqueue(context.io_queue);
	if (context.delivery_queue)
		destroy_workqueue(context.delivery_queue);
	context = (struct peer_context){};
}

int transport_start(const struct vcs_listener *listener, u32 nodeid, u64 session)
{
	unsigned int noio;
	int err = -ENOMEM;

	context = (struct peer_context) {
		.nodeid = nodeid,
		.session = session,
		.io_queue = alloc_workqueue("vcs_dlm_io", WQ_MEM_RECLAIM | WQ_HIGHPRI | WQ_UNBOUND,
					    0),
		.delivery_queue = alloc_ordered_workqueue("vcs_dlm_deliver",
							  WQ_MEM_RECLAIM | WQ_HIGHPRI),
		.deliver = deliver_message,
	};
	acceptor.queue = context.io_queue;
	INIT_WORK(&acceptor.work, accept_connections);

	if (context.io_queue && context.delivery_queue) {
		noio = memalloc_noio_save();
		mutex_lock(&transport_lock);
		handle = listener;
		err = update_links_locked();
		mutex_unlock(&transport_lock);
		memalloc_noio_restore(noio);
	}
	if (err)
		transport_stop();
	return err;
}
