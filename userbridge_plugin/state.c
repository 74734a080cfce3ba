// SPDX-License-Identifier: GPL-2.0-only
/*
 * The state of a bridge: its owner (the daemon that has sent CLAIM), its pending requests, and the
 * current view. This file uses no clock, locks, allocation or I/O.
 *
 * When the owner is lost, the cluster is suspended immediately and loses quorum at the end of the
 * grace period. Only RESUME cancels the grace period. CLAIM does not, so a daemon that repeatedly
 * sends CLAIM and then crashes cannot extend the period.
 *
 * A request stays queued until it is answered, and is sent once to each owner. JOIN and LEAVE
 * always have a free request slot. The slot for a FENCED request is reserved when the fence starts.
 *
 * A message that is submitted while a new view is being published is assigned to the new view, so
 * that the message is not discarded together with the old view's messages. If the core rejects the
 * new view, the message is reassigned to the old view.
 */
#include <linux/errno.h>
#include <linux/limits.h>
#include <linux/minmax.h>
#include <linux/string.h>

#include "state.h"

void ub_state_init(struct ub_state *state, u32 grace_ms)
{
	memset(state, 0, sizeof(*state));
	state->grace_ms = grace_ms;
}

static int ub_set_error(struct ub_error *error, enum vcs_ub_attr attr, int err, const char *text)
{
	error->attr = attr;
	error->text = text;
	return err;
}

int ub_claim_ownership(struct ub_state *state, u64 owner, u64 cookie, u32 deadline_ms,
		       u64 now, struct ub_error *error)
{
	if (state->owner)
		return ub_set_error(error, VCS_UB_A_CLUSTER, -EBUSY,
				    "CLUSTER: already owned by a daemon; wait until its socket is closed");
	state->owner = owner;
	state->cookie = cookie;
	state->deadline_ms = deadline_ms;
	state->last_rx_ms = now;
	return 0;
}

int ub_check_and_touch_owner(struct ub_state *state, u64 owner, u64 cookie, u64 now,
			     struct ub_error *error)
{
	if (!state->owner || state->owner != owner)
		return ub_set_error(error, VCS_UB_A_CLUSTER, -EPERM,
				    "CLUSTER: this socket does not own the cluster, or has timed out; send CLAIM");
	if (state->cookie != cookie)
		return ub_set_error(error, VCS_UB_A_COOKIE, -EPERM,
				    "COOKIE: does not match the cookie returned by the last CLAIM");
	state->last_rx_ms = now;
	return 0;
}

int ub_check_not_leaving_or_suspended(const struct ub_state *state, struct ub_error *error)
{
	if (state->leaving)
		return ub_set_error(error, VCS_UB_A_CLUSTER, -ESHUTDOWN,
				    "CLUSTER: the node is leaving; acknowledge LEAVE");
	if (!state->suspended)
		return 0;
	return ub_set_error(error, VCS_UB_A_CLUSTER, -EAGAIN,
			    "CLUSTER: suspended because the daemon disconnected or timed out; send RESUME first");
}

static u64 daemon_deadline_ms(const struct ub_state *state)
{
	return state->owner ? state->last_rx_ms + state->deadline_ms : U64_MAX;
}

bool ub_drop_owner(struct ub_state *state, u64 now)
{
	/* If the daemon has already timed out, the grace period starts at the missed deadline. */
	u64 lost_ms = min(now, daemon_deadline_ms(state));
	u32 i;

	state->owner = 0;
	state->cookie = 0;
	for (i = 0; i < UB_REQUESTS_MAX; i++)
		state->requests[i].sent = false;
	if (!state->generation || state->suspended)
		return false;
	state->suspended = true;
	state->suspended_ms = lost_ms;
	return true;
}

int ub_validate_resume_cmd(const struct ub_state *state,
			   const struct vcs_uuid *uuid, u64 generation,
			   struct ub_error *error)
{
	if (!state->suspended)
		return ub_set_error(error, VCS_UB_A_CLUSTER, -EINVAL,
				    "CLUSTER: not suspended, so RESUME is not allowed; continue with VIEW or QUORATE");
	if (memcmp(&state->uuid, uuid, sizeof(*uuid)))
		return ub_set_error(error, VCS_UB_A_UUID, -ESTALE,
				    "UUID: differs from the kernel's cluster UUID; send EVICTED if the old cluster no longer exists");
	if (state->generation != generation)
		return ub_set_error(error, VCS_UB_A_GENERATION, -ESTALE,
				    "GENERATION: differs from the kernel's view; resume with the generation returned by CLAIM, then send any newer views");
	return 0;
}

void ub_clear_suspended(struct ub_state *state)
{
	state->suspended = false;
	state->grace_expired = false;
}

static u64 grace_period_end_ms(const struct ub_state *state)
{
	return state->suspended && !state->grace_expired ?
		state->suspended_ms + state->grace_ms : U64_MAX;
}

unsigned int ub_expire_deadlines(struct ub_state *state, u64 now)
{
	unsigned int events = 0;

	if (now >= daemon_deadline_ms(state))
		events |= UB_STALLED;
	if (now >= grace_period_end_ms(state)) {
		events |= UB_GRACE_OVER;
		state->grace_expired = true;
	}
	return events;
}

u64 ub_next_deadline(const struct ub_state *state)
{
	return min(daemon_deadline_ms(state), grace_period_end_ms(state));
}

u64 ub_grace_left_ms(const struct ub_state *state, u64 now)
{
	u64 end = state->suspended_ms + state->grace_ms;

	return state->suspended && !state->grace_expired && now < end ? end - now : 0;
}

/* Find a request by sequence number. A @seq of 0 finds a free slot. */
struct ub_request *ub_request_find(const struct ub_state *state, u64 seq)
{
	u32 i;

	for (i = 0; i < UB_REQUESTS_MAX; i++)
		if (state->requests[i].seq == seq)
			return (struct ub_request *)&state->requests[i];
	return NULL;
}

static u32 count_requests_of_type(const struct ub_state *state, enum vcs_ub_cmd cmd)
{
	u32 i, nr = 0;

	for (i = 0; i < UB_REQUESTS_MAX; i++)
		if (state->requests[i].seq && state->requests[i].cmd == cmd)
			nr++;
	return nr;
}

static struct ub_request *request_alloc(struct ub_state *state, enum vcs_ub_cmd cmd)
{
	struct ub_request *request = ub_request_find(state, 0);

	if (!request)
		return NULL;
	request->seq = ++state->last_seq;
	request->cmd = cmd;
	request->sent = false;
	request->ready = cmd != VCS_UB_CMD_FENCED;
	request->len = 0;
	return request;
}

static struct ub_request *request_find_oldest(const struct ub_state *state, enum vcs_ub_cmd cmd)
{
	const struct ub_request *request, *oldest = NULL;
	u32 i;

	for (i = 0; i < UB_REQUESTS_MAX; i++) {
		request = &state->requests[i];
		if (request->seq && request->cmd == cmd &&
		    (!oldest || request->seq < oldest->seq))
			oldest = request;
	}
	return (struct ub_request *)oldest;
}

static void drop_requests_of_type(struct ub_state *state, enum vcs_ub_cmd cmd)
{
	struct ub_request *request;

	while ((request = request_find_oldest(state, cmd)))
		request->seq = 0;
}

int ub_queue_request(struct ub_state *state, enum vcs_ub_cmd cmd, u32 value)
{
	struct ub_request *request;

	if (count_requests_of_type(state, cmd))
		return -EALREADY;
	request = request_alloc(state, cmd);
	if (!request)
		return -EAGAIN;
	request->value = value;
	return 0;
}

void ub_queue_leave(struct ub_state *state, u32 how)
{
	drop_requests_of_type(state, VCS_UB_CMD_JOIN);
	drop_requests_of_type(state, VCS_UB_CMD_SUBMIT);
	state->leaving = true;
	ub_queue_request(state, VCS_UB_CMD_LEAVE, how);
}

bool ub_leave_is_pending(const struct ub_state *state)
{
	return request_find_oldest(state, VCS_UB_CMD_LEAVE);
}

int ub_queue_submit_request(struct ub_state *state, const void *data, size_t len)
{
	struct ub_request *request;

	if (!len || len > VCS_USERBRIDGE_DATA_MAX)
		return -EMSGSIZE;
	if (!state->generation && !state->proposed)
		return -ENOTCONN;
	if (count_requests_of_type(state, VCS_UB_CMD_SUBMIT) == UB_SUBMITS_MAX) {
		state->submit_blocked = true;
		return -EAGAIN;
	}
	request = request_alloc(state, VCS_UB_CMD_SUBMIT);
	if (!request)
		return -EAGAIN;
	request->generation = state->proposed ? state->proposed :
						state->generation;
	request->len = len;
	memcpy(request->data, data, len);
	return 0;
}

bool ub_try_unblock_submit(struct ub_state *state)
{
	if (!state->submit_blocked ||
	    count_requests_of_type(state, VCS_UB_CMD_SUBMIT) > UB_SUBMITS_MAX / 2)
		return false;
	state->submit_blocked = false;
	return true;
}

static struct ub_request *find_fence_result_request(const struct ub_state *state,
						    u64 fence_cookie)
{
	const struct ub_request *request;
	u32 i;

	for (i = 0; i < UB_REQUESTS_MAX; i++) {
		request = &state->requests[i];
		if (request->seq && request->cmd == VCS_UB_CMD_FENCED &&
		    request->fence_cookie == fence_cookie)
			return (struct ub_request *)request;
	}
	return NULL;
}

int ub_alloc_fence_result_request(struct ub_state *state, u32 nodeid, u64 incarnation,
				  u64 fence_cookie, struct ub_error *error)
{
	struct ub_request *request;

	if (find_fence_result_request(state, fence_cookie))
		return ub_set_error(error, VCS_UB_A_FENCE_COOKIE, -EALREADY,
				    "FENCE_COOKIE: already in use; wait for FENCED and acknowledge it");
	if (count_requests_of_type(state, VCS_UB_CMD_FENCED) == UB_FENCES_MAX)
		return ub_set_error(error, VCS_UB_A_FENCE_COOKIE, -EAGAIN,
				    "FENCE_COOKIE: too many fences in progress; acknowledge each FENCED with RESULT");
	request = request_alloc(state, VCS_UB_CMD_FENCED);
	if (!request)
		return -EAGAIN;
	request->nodeid = nodeid;
	request->incarnation = incarnation;
	request->fence_cookie = fence_cookie;
	return 0;
}

void ub_free_fence_result_request(struct ub_state *state, u64 fence_cookie)
{
	struct ub_request *request = find_fence_result_request(state, fence_cookie);

	if (request)
		request->seq = 0;
}

bool ub_queue_fence_result(struct ub_state *state, u64 fence_cookie, u32 result)
{
	struct ub_request *request = find_fence_result_request(state, fence_cookie);

	if (!request || request->ready)
		return false;
	request->ready = true;
	request->value = result;
	return true;
}

int ub_request_complete(struct ub_state *state, u64 seq, enum vcs_ub_cmd *cmd,
			struct ub_error *error)
{
	struct ub_request *request = seq ? ub_request_find(state, seq) : NULL;

	if (seq > state->last_seq || !seq || (request && !request->sent))
		return ub_set_error(error, VCS_UB_A_SEQ, -ENOENT,
				    "SEQ: no such request was sent to this daemon");
	if (!request)
		return ub_set_error(error, VCS_UB_A_SEQ, -ESTALE,
				    "SEQ: the request was already answered or has been discarded");
	if (request->cmd == VCS_UB_CMD_JOIN)
		return ub_set_error(error, VCS_UB_A_SEQ, -EINVAL,
				    "SEQ: refers to a JOIN; reply with VIEW or JOIN_FAILED");
	if (request->cmd == VCS_UB_CMD_SUBMIT)
		return ub_set_error(error, VCS_UB_A_SEQ, -EINVAL,
				    "SEQ: refers to a SUBMIT; reply with DELIVER");
	*cmd = request->cmd;
	request->seq = 0;
	return 0;
}

struct ub_request *ub_next_unsent_request(struct ub_state *state)
{
	struct ub_request *request, *next = NULL;
	u32 i;

	if (!state->owner || state->proposed)
		return NULL;
	for (i = 0; i < UB_REQUESTS_MAX; i++) {
		request = &state->requests[i];
		if (request->seq && request->ready && !request->sent &&
		    (!next || request->seq < next->seq))
			next = request;
	}
	return next;
}

u32 ub_nr_pending_requests(const struct ub_state *state)
{
	u32 i, nr = 0;

	for (i = 0; i < UB_REQUESTS_MAX; i++)
		nr += state->requests[i].seq != 0;
	return nr;
}

void ub_view_publish_begin(struct ub_state *state, u64 generation)
{
	state->proposed = generation;
}

static void drop_or_reassign_submit_requests(struct ub_state *state, bool accepted)
{
	struct ub_request *request;
	u32 i;

	for (i = 0; i < UB_REQUESTS_MAX; i++) {
		request = &state->requests[i];
		if (!request->seq || request->cmd != VCS_UB_CMD_SUBMIT)
			continue;
		if (!accepted)
			request->generation = state->generation;
		else if (request->generation != state->proposed)
			request->seq = 0;
	}
}

void ub_view_publish_end(struct ub_state *state, const struct vcs_uuid *uuid,
			 bool accepted)
{
	drop_or_reassign_submit_requests(state, accepted);
	if (accepted) {
		state->uuid = *uuid;
		state->generation = state->proposed;
		state->position = 0;
		drop_requests_of_type(state, VCS_UB_CMD_JOIN);
	}
	state->proposed = 0;
}

int ub_check_delivery_order(const struct ub_state *state, u64 generation, u64 position,
			    struct ub_error *error)
{
	if (!state->generation || generation != state->generation)
		return ub_set_error(error, VCS_UB_A_GENERATION, -ESTALE,
				    "GENERATION: not the current view; messages of other views are discarded");
	if (position <= state->position)
		return ub_set_error(error, VCS_UB_A_POSITION, -EALREADY,
				    "POSITION: already delivered; continue with the next message");
	if (position != state->position + 1)
		return ub_set_error(error, VCS_UB_A_POSITION, -EPROTO,
				    "POSITION: a message was skipped; use GET to query the last position");
	return 0;
}

int ub_check_msg_matches_submit(const struct ub_state *state, u64 seq, const void *data,
				u32 len, struct ub_error *error)
{
	const struct ub_request *request = seq ? ub_request_find(state, seq) : NULL;

	if (!request && (!seq || seq > state->last_seq))
		return ub_set_error(error, VCS_UB_A_SEQ, -ENOENT,
				    "SEQ: no such request; specify the sequence number of the SUBMIT");
	if (!request)
		return ub_set_error(error, VCS_UB_A_SEQ, -ESTALE,
				    "SEQ: already delivered, or discarded by a later view");
	if (request->cmd != VCS_UB_CMD_SUBMIT)
		return ub_set_error(error, VCS_UB_A_SEQ, -EINVAL,
				    "SEQ: not a SUBMIT; DELIVER can only answer a SUBMIT");
	if (request != request_find_oldest(state, VCS_UB_CMD_SUBMIT))
		return ub_set_error(error, VCS_UB_A_SEQ, -EPROTO,
				    "SEQ: an earlier SUBMIT is still pending; deliver messages in order");
	if (request->len != len || memcmp(request->data, data, len))
		return ub_set_error(error, VCS_UB_A_DATA, -EPROTO,
				    "DATA: differs from the message submitted with this SEQ");
	return 0;
}

void ub_record_delivery(struct ub_state *state, u64 seq)
{
	struct ub_request *request = seq ? ub_request_find(state, seq) : NULL;

	state->position++;
	if (request)
		request->seq = 0;
}
