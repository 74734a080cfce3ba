/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * User-space listeners. Within its group, a user-space listener behaves like a kernel listener. The
 * listener's callbacks are queued until the client (a process) fetches and completes them, one at a
 * time.
 *
 * A listener outlives its client, because the client's state may persist in the kernel or on a
 * network interface. A client with persistent state is called dirty. If a dirty client exits and is
 * not replaced within the timeout, this node leaves the cluster and is fenced. The same happens if
 * a dirty client does not respond to a pending callback in time. If the client is not dirty, its
 * listener is unregistered and the node stays a member.
 *
 * Call these functions in process context, with no lock held.
 */
#ifndef _VCS_LISTENER_USER_H
#define _VCS_LISTENER_USER_H

#include "core/cluster.h"

struct sock;

struct vcs_user_options {
	enum vcs_level level;
	bool storage_fence_ok;		/* storage fencing of a failed member is sufficient */
	bool self_fence;		/* reboot this node if it is evicted */
	bool notify_changes;		/* the client has enabled cluster_changed callbacks */
	/* If the client exits after it has fetched a start callback, its state needs recovery. */
	bool dirty;
	u32 timeout_ms;			/* time allowed for the client to respond or be replaced */
};

/* A callback as passed to the client. */
struct vcs_user_call {
	enum vcs_listener_cb call;
	u64 number;
	const struct vcs_change *change;	/* set for START callbacks */
	u32 nodeid;				/* for MESSAGE callbacks: the sender */
	const void *data;
	size_t len;
	bool quorate;				/* for CLUSTER_CHANGED callbacks */
	int error;				/* for ENDED callbacks */
};

/* The group membership that the listener's client received in its most recent start callback. */
struct vcs_user_last_start {
	/* Sequence number of that recovery, or 0 if no client has fetched a start callback. */
	u64 recovery_seq;
	u32 nr;
	struct vcs_departed members[VCS_GROUP_MEMBERS_MAX];	/* the reason field is unused */
};

/*
 * Register a listener for the client on socket @sk with netlink port ID @port, or take over an
 * existing listener that has no client. Sets *@last_start, and sets *@cookie, which identifies the
 * client in later calls. Returns -EBUSY if another client is attached, -EINVAL if the existing
 * listener has a different level, storage_fence_ok or self_fence, -ENOSPC if this node has too many
 * listeners, or an error from vcs_listener_register_and_attach().
 */
int vcs_user_attach_to_listener(struct vcs_cluster *cluster, const char *name,
				const struct vcs_user_options *options, struct sock *sk,
				u32 port, u64 *cookie, struct vcs_user_last_start *last_start);
/*
 * Acknowledge callback number @received and pass the next callback to @fill, which runs under a
 * mutex. If @received shows that the client missed the previous callback, repeat that callback.
 * This function and the following ones return -ESTALE if @cookie does not belong to a current
 * client.
 */
int vcs_user_next_callback(u64 cookie, u64 received,
			   int (*fill)(const struct vcs_user_call *call, void *arg),
			   void *arg);
/* Notify the client again, because the fetched callback could not be sent. */
void vcs_user_schedule_notify_retry(u64 cookie);
int vcs_user_complete_stop(u64 cookie);
int vcs_user_complete_start(u64 cookie, u64 seq, int error);
int vcs_user_send(u64 cookie, u64 seq, const void *data, size_t len);
/*
 * Set whether the client has state that needs recovery. If it has none, this node is not fenced
 * when the client exits.
 */
int vcs_user_set_dirty(u64 cookie, bool dirty);
/*
 * Set the status text that shows what the client is waiting for. An empty @cause clears the text.
 */
int vcs_user_set_waiting_for(u64 cookie, const char *cause);
int vcs_user_withdraw(u64 cookie);
int vcs_user_leave(u64 cookie);
/* Detach all clients whose sockets have been closed. */
void vcs_users_detach_closed_clients(void);
/*
 * Unregister the listeners that have no client, and return their number. Call this only once the
 * other members are certain to treat this node as failed.
 */
u32 vcs_unregister_clientless_listeners(struct vcs_cluster *cluster);

#endif /* _VCS_LISTENER_USER_H */
