/* SPDX-License-Identifier: GPL-2.0-only */
/* Carries the messages of the DLM and of the ports to and from all peers. */
#ifndef VCS_DLM_TRANSPORT_H
#define VCS_DLM_TRANSPORT_H

#include <linux/list.h>
#include <linux/vcs.h>

struct seq_file;
struct workqueue_struct;

/* How often to call transport_tick(). A healthy peer is idle for up to twice as long. */
#define TRANSPORT_TICK	(HZ / 4)

struct transport_health {
	u32 idlest;		/* the peer that has been idle for longest, or 0 */
	unsigned int idle_ms;
};

/* Exchanges messages with the ports of the same name on the peers. */
struct transport_port {
	struct list_head node;
	const char *name;
	/* May sleep, but delays all other messages meanwhile. */
	void (*receive)(struct transport_port *port, u32 nodeid, const void *data, size_t len);
};

/* @listener is a handle on the cluster, and must stay registered until transport_stop(). */
int transport_start(const struct vcs_listener *listener, u32 nodeid, u64 session);
void transport_stop(void);
/* A queue that makes progress during memory reclaim, for the caller of transport_tick(). */
struct workqueue_struct *transport_queue(void);
void transport_tick(struct transport_health *health);
void transport_update_links(void);

/*
 * The following two calls discard all messages to and from the peers that they remove, and wait for
 * a delivery that is in progress. The caller serializes them with transport_stop().
 */

/* Add a peer in place of any earlier session of the node. It is dialed from the next tick on. */
void transport_add_peer(u32 nodeid, u64 session);
/* Remove the peers that are not among the members of @change, which may be NULL. */
void transport_remove_departed(const struct vcs_change *change);

/* Return true if the peer has ever been connected. */
bool transport_has_reached(u32 nodeid);
/* See peer_idle_ms(). Returns 0 for a node that is not a peer. */
unsigned int transport_idle_ms(u32 nodeid);

void transport_open_port(struct transport_port *port);
/* Waits for a running receive(). Later messages for the port are dropped. */
void transport_close_port(struct transport_port *port);
/* May sleep. Messages arrive once and in order, unless one of the two nodes departs. */
void transport_port_send(struct transport_port *port, u32 nodeid, const void *data, size_t len);

/* Operations of struct dlm_manager_ops */
void *transport_new_msg(int nodeid, size_t len, gfp_t gfp);
void transport_send_msg(void *data);

int transport_show(struct seq_file *seq, void *unused);

#endif
