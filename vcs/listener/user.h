/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Listeners in user space. For its group such a listener is like any other. Its callbacks wait
 * here until a program fetches them, one after the other, and it answers when it is done.
 *
 * A listener outlives its program: the state that others would have to recover may be in the
 * kernel, or on an interface. When the program has gone, another one has a few seconds to take
 * its place; else this node gives itself up. A program that stands still counts as one that has
 * gone: while something is due for it, it has as long for its next word.
 *
 * No lock held; process context.
 */
#ifndef _VCS_USER_H
#define _VCS_USER_H

#include "core/cluster.h"

struct sock;

/* What a program says when it takes part. */
struct vcs_user_options {
	enum vcs_level level;
	bool storage_fence_ok;		/* see struct vcs_listener */
	bool self_fence;		/* likewise */
	bool dirty;			/* from its first start() on; or it says when */
	u32 timeout_ms;			/* for its next word, or that of another one */
};

/* What a program is told, and what belongs to it. */
struct vcs_user_call {
	enum vcs_listener_cb call;
	u64 number;
	u64 recovery_seq;			/* START, FINISH */
	const struct vcs_change *change;	/* START */
	u32 nodeid;				/* MESSAGE: who sent it */
	const void *data;
	size_t len;
};

/* The membership that the program before was told to start last. */
struct vcs_user_last_start {
	u64 recovery_seq;			/* 0: none */
	u32 nr;
	struct vcs_departed members[VCS_GROUP_MEMBERS_MAX];	/* without a reason */
};

/*
 * The program behind the socket @sk, with the port id @port, takes part in a group; if its
 * listener is there and has no program, it takes its place. @cookie is its proof, @last_start of the
 * program before. -EBUSY a program has that place; -EINVAL it has another level, @storage_fence_ok
 * or @self_fence; -ENOSPC this node has too many; and what vcs_register_listener() returns.
 */
int vcs_user_listen(struct vcs_cluster *cluster, const char *name,
		    const struct vcs_user_options *options, struct sock *sk,
		    u32 port, u64 *cookie, struct vcs_user_last_start *last_start);
/*
 * Gives the next call to @fill, under a lock. The program has received the one with the number
 * @received; if that is not the last one that it was given, it gets that again. -ESTALE not, or no
 * longer, the program of a listener; so with all below.
 */
int vcs_user_next(u64 cookie, u64 received,
		  int (*fill)(const struct vcs_user_call *call, void *arg),
		  void *arg);
/* What it was given did not reach it: it is told again that something is due. */
void vcs_user_renotify(u64 cookie);
int vcs_user_stopped(u64 cookie);
int vcs_user_done(u64 cookie, u64 seq);
int vcs_user_send(u64 cookie, u64 seq, const void *data, size_t len);
/* It holds something that others may want, or nothing: then it may go at any time. */
int vcs_user_set_dirty(u64 cookie, bool dirty);
/* For people, as long as it has this program: @wait_cond it waits for; "": nothing. */
int vcs_user_set_wait(u64 cookie, const char *wait_cond);
int vcs_user_withdraw(u64 cookie);
int vcs_user_leave(u64 cookie);
/* A socket was closed: it may have been that of a program. */
void vcs_users_reap_closed(void);
/*
 * Nobody will take the place of the programs that have gone. Only once the others see this node
 * fail. Returns how many listeners have let go for it.
 */
u32 vcs_users_release_orphans(struct vcs_cluster *cluster);

#endif /* _VCS_USER_H */
