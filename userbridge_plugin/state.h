/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * What the bridge knows of one cluster: who owns it, what the kernel believes,
 * which requests have no answer yet. Pure: no clock, lock, memory or I/O; @now
 * is in ms and comes from the caller, who also sees to it that calls do not
 * overlap. What is refused changes nothing.
 */
#ifndef _VCS_UB_STATE_H
#define _VCS_UB_STATE_H

#include <linux/types.h>
#include <linux/vcs_provider.h>
#include <uapi/linux/vcs_userbridge.h>

#define UB_SUBMITS_MAX	32
#define UB_FENCES_MAX	16
/* A JOIN and a LEAVE may wait beside these. */
#define UB_REQUESTS_MAX	(UB_SUBMITS_MAX + UB_FENCES_MAX + 2)

/* Why, for the extended ack; the text stays valid. */
struct ub_refusal {
	enum vcs_ub_attr attr;
	const char *text;
};

struct ub_request {
	u64 seq;		/* 0: this place is free */
	enum vcs_ub_cmd cmd;
	bool ready;		/* FENCED only: the result is known */
	bool sent;		/* to the present owner */
	u64 generation;		/* SUBMIT: the view that it belongs to */
	u64 incarnation;	/* FENCED, and the next three */
	u64 fence_cookie;
	u32 nodeid;
	u32 value;		/* FENCED: the result. LEAVE: enum vcs_ub_how */
	u32 len;		/* SUBMIT */
	u8 data[VCS_USERBRIDGE_DATA_MAX];
};

struct ub_state {
	/* The owner; all of it void while @owner is 0. */
	u64 owner;		/* stands for a socket */
	u64 cookie;
	u64 heard_ms;
	u32 deadline_ms;

	/* Without an owner, or with one that has not resumed yet. */
	bool frozen;
	bool expired;		/* the grace period is over */
	u64 frozen_ms;
	u32 grace_ms;

	/* What the kernel believes. */
	struct vcs_uuid uuid;
	u64 generation;		/* 0: no view yet */
	u64 position;		/* of the last record in it */
	u64 proposed;		/* a view being put to the core; 0 none */

	u64 last_seq;
	bool starved;		/* a submit was turned away */
	bool leaving;		/* LEAVE was asked for: nothing else is taken */
	struct ub_request requests[UB_REQUESTS_MAX];
};

/* What the passing of time has brought; see ub_tick(). */
#define UB_STALLED	(1U << 0)
#define UB_GRACE_OVER	(1U << 1)

/* state.c: views and records. Between begin and end nothing is to be sent. */
void ub_view_begin(struct ub_state *state, u64 generation);
void ub_view_end(struct ub_state *state, const struct vcs_uuid *lifetime,
		 bool accepted);
int ub_check_record(const struct ub_state *state, u64 generation, u64 position,
		    struct ub_refusal *refusal);
/* One of this node's own: is it the one whose turn it is? */
int ub_check_own(const struct ub_state *state, u64 seq, const void *data,
		 u32 len, struct ub_refusal *refusal);
/* @seq: of the own record; 0 it is another node's */
void ub_record_taken(struct ub_state *state, u64 seq);

#endif /* _VCS_UB_STATE_H */
