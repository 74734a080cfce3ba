/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The state that the bridge keeps for one cluster: the owner, the current view, and the unanswered
 * requests. The caller serializes all calls and passes the time in ms as @now. A call that fails
 * leaves the state unchanged.
 */
#ifndef _VCS_UB_STATE_H
#define _VCS_UB_STATE_H

#include <linux/types.h>
#include <linux/vcs_provider.h>
#include <uapi/linux/vcs_userbridge.h>

#define UB_SUBMITS_MAX	32
#define UB_FENCES_MAX	16
/* Total number of request slots, including one each for JOIN and LEAVE. */
#define UB_REQUESTS_MAX	(UB_SUBMITS_MAX + UB_FENCES_MAX + 2)

/* Error details for the extended ack. @text is a string constant. */
struct ub_error {
	enum vcs_ub_attr attr;
	const char *text;
};

struct ub_request {
	/* Sequence number of the request, or 0 if this slot is free. */
	u64 seq;
	enum vcs_ub_cmd cmd;
	/* The request may be sent. For FENCED, this is false until the fence result is known. */
	bool ready;
	bool sent;		/* the request has been sent to the current owner */
	u64 generation;		/* SUBMIT: generation of the view in which to deliver the message */
	u64 incarnation;	/* FENCED: incarnation of the fence target */
	u64 fence_cookie;
	u32 nodeid;
	/* The fence result in a FENCED request, or an enum vcs_ub_how in a LEAVE request. */
	u32 value;
	u32 len;		/* SUBMIT: length of @data */
	u8 data[VCS_USERBRIDGE_DATA_MAX];
};

struct ub_state {
	/*
	 * The owner: the daemon that has sent CLAIM. These fields are valid if @owner is nonzero.
	 */
	u64 owner;		/* identifies the daemon's socket */
	u64 cookie;
	u64 last_rx_ms;
	u32 deadline_ms;

	/* When the owner is lost, the cluster is suspended until a new owner sends RESUME. */
	bool suspended;
	bool grace_expired;
	u64 suspended_ms;
	u32 grace_ms;

	/* Cluster UUID in the latest view that the core has accepted from the daemon. */
	struct vcs_uuid uuid;
	/* Generation of that view, or 0 if there is no view yet. */
	u64 generation;
	u64 position;		/* number of messages delivered in this view */
	u64 proposed;		/* generation of the view being published, or 0 */

	u64 last_seq;
	bool submit_blocked;	/* the core is waiting for free SUBMIT slots */
	/* A LEAVE request has been queued, so most of the daemon's commands are rejected. */
	bool leaving;
	struct ub_request requests[UB_REQUESTS_MAX];
};

/*
 * Flags that ub_expire_deadlines() returns. UB_STALLED means that the daemon has timed out, and
 * UB_GRACE_OVER means that the grace period has expired.
 */
#define UB_STALLED	(1U << 0)
#define UB_GRACE_OVER	(1U << 1)

void ub_state_init(struct ub_state *state, u32 grace_ms);
int ub_claim_ownership(struct ub_state *state, u64 owner, u64 cookie, u32 deadline_ms,
		       u64 now, struct ub_error *error);
/* Check that a command comes from the owning daemon and, if so, reset that daemon's timeout. */
int ub_check_and_touch_owner(struct ub_state *state, u64 owner, u64 cookie, u64 now,
			     struct ub_error *error);
int ub_check_not_leaving_or_suspended(const struct ub_state *state, struct ub_error *error);
/* Revoke the daemon's ownership. Returns true if the cluster becomes suspended as a result. */
bool ub_drop_owner(struct ub_state *state, u64 now);
int ub_validate_resume_cmd(const struct ub_state *state,
			   const struct vcs_uuid *uuid, u64 generation,
			   struct ub_error *error);
void ub_clear_suspended(struct ub_state *state);
/*
 * Check the daemon's timeout and the grace period. Returns a mask of UB_STALLED and UB_GRACE_OVER
 * for those that have expired. UB_GRACE_OVER is returned only once per suspension.
 */
unsigned int ub_expire_deadlines(struct ub_state *state, u64 now);
/*
 * Return the time at which ub_expire_deadlines() must next be called, or U64_MAX if there is no
 * deadline.
 */
u64 ub_next_deadline(const struct ub_state *state);
u64 ub_grace_left_ms(const struct ub_state *state, u64 now);

int ub_queue_request(struct ub_state *state, enum vcs_ub_cmd cmd, u32 value);
/* Discard pending JOIN and SUBMIT requests and queue a LEAVE. @how is an enum vcs_ub_how. */
void ub_queue_leave(struct ub_state *state, u32 how);
bool ub_leave_is_pending(const struct ub_state *state);
int ub_queue_submit_request(struct ub_state *state, const void *data, size_t len);
/*
 * Clear @submit_blocked once at least half the SUBMIT slots are free. Returns true if this call
 * cleared the flag; the caller must then call vcs_submit_ready().
 */
bool ub_try_unblock_submit(struct ub_state *state);
int ub_alloc_fence_result_request(struct ub_state *state, u32 nodeid, u64 incarnation,
				  u64 fence_cookie, struct ub_error *error);
/* Undo ub_alloc_fence_result_request() after the core has rejected the fence. */
void ub_free_fence_result_request(struct ub_state *state, u64 fence_cookie);
bool ub_queue_fence_result(struct ub_state *state, u64 fence_cookie, u32 result);
/* Handle a RESULT command. Sets *@cmd to the type of the request that was acknowledged. */
int ub_request_complete(struct ub_state *state, u64 seq, enum vcs_ub_cmd *cmd,
			struct ub_error *error);
struct ub_request *ub_request_find(const struct ub_state *state, u64 seq);
struct ub_request *ub_next_unsent_request(struct ub_state *state);
u32 ub_nr_pending_requests(const struct ub_state *state);

/*
 * Mark the start and the end of publishing a view to the core. Requests to the daemon are held back
 * in between.
 */
void ub_view_publish_begin(struct ub_state *state, u64 generation);
void ub_view_publish_end(struct ub_state *state, const struct vcs_uuid *uuid,
			 bool accepted);
int ub_check_delivery_order(const struct ub_state *state, u64 generation, u64 position,
			    struct ub_error *error);
/* Check that a delivered message from this node matches the oldest pending SUBMIT request. */
int ub_check_msg_matches_submit(const struct ub_state *state, u64 seq, const void *data,
				u32 len, struct ub_error *error);
/* Count a delivered message. If this node sent it (@seq != 0), free its SUBMIT request. */
void ub_record_delivery(struct ub_state *state, u64 seq);

#endif /* _VCS_UB_STATE_H */
