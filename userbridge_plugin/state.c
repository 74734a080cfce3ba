// SPDX-License-Identifier: GPL-2.0-only
/*
 * Views and records, as far as the bridge itself has to know them: the core
 * checks the rest. Pure; see state.h.
 *
 * A record submitted while a view is put to the core may be for either view.
 * It counts for the new one, for what the core wants sent in the new view must
 * not be forgotten with the old; if the core refuses the view, for the old.
 */
#include <linux/errno.h>
#include <linux/limits.h>
#include <linux/minmax.h>
#include <linux/string.h>

#include "state.h"

void ub_init(struct ub_state *state, u32 grace_ms)
{
	memset(state, 0, sizeof(*state));
	state->grace_ms = grace_ms;
}

static int ub_refuse(struct ub_refusal *refusal, enum vcs_ub_attr attr, int err, const char *text)
{
	refusal->attr = attr;
	refusal->text = text;
	return err;
}

int ub_claim(struct ub_state *state, u64 owner, u64 cookie, u32 deadline_ms,
	     u64 now, struct ub_refusal *refusal)
{
	if (state->owner)
		return ub_refuse(refusal, VCS_UB_A_CLUSTER, -EBUSY,
				 "CLUSTER: a daemon owns it; wait until its socket is closed");
	state->owner = owner;
	state->cookie = cookie;
	state->deadline_ms = deadline_ms;
	state->heard_ms = now;
	return 0;
}

int ub_check_owner(struct ub_state *state, u64 owner, u64 cookie, u64 now,
		   struct ub_refusal *refusal)
{
	if (!state->owner || state->owner != owner)
		return ub_refuse(refusal, VCS_UB_A_CLUSTER, -EPERM,
				 "CLUSTER: this socket does not own it, or was silent too long; CLAIM it");
	if (state->cookie != cookie)
		return ub_refuse(refusal, VCS_UB_A_COOKIE, -EPERM,
				 "COOKIE: send the one that the last CLAIM returned");
	state->heard_ms = now;
	return 0;
}

int ub_check_resumed(const struct ub_state *state, struct ub_refusal *refusal)
{
	if (state->leaving)
		return ub_refuse(refusal, VCS_UB_A_CLUSTER, -ESHUTDOWN,
				 "CLUSTER: it is being left; answer LEAVE");
	if (!state->frozen)
		return 0;
	return ub_refuse(refusal, VCS_UB_A_CLUSTER, -EAGAIN,
			 "CLUSTER: frozen since its daemon was lost; RESUME first");
}

static u64 silence_ends(const struct ub_state *state)
{
	return state->owner ? state->heard_ms + state->deadline_ms : U64_MAX;
}

bool ub_drop_owner(struct ub_state *state, u64 now)
{
	/* The others count from the last word, whenever it is noticed here. */
	u64 lost = min(now, silence_ends(state));
	u32 i;

	state->owner = 0;
	state->cookie = 0;
	for (i = 0; i < UB_REQUESTS_MAX; i++)
		state->requests[i].sent = false;
	if (!state->generation || state->frozen)
		return false;
	state->frozen = true;
	state->frozen_ms = lost;
	return true;
}

int ub_check_resume(const struct ub_state *state,
		    const struct vcs_uuid *lifetime, u64 generation,
		    struct ub_refusal *refusal)
{
	if (!state->frozen)
		return ub_refuse(refusal, VCS_UB_A_CLUSTER, -EINVAL,
				 "CLUSTER: not frozen; go on with VIEW or QUORATE");
	if (memcmp(&state->uuid, lifetime, sizeof(*lifetime)))
		return ub_refuse(refusal, VCS_UB_A_UUID, -ESTALE,
				 "UUID: the kernel is in another; if it is over, say EVICTED");
	if (state->generation != generation)
		return ub_refuse(refusal, VCS_UB_A_GENERATION, -ESTALE,
				 "GENERATION: resume with the one that CLAIM returned, then send each VIEW after it");
	return 0;
}

void ub_resumed(struct ub_state *state)
{
	state->frozen = false;
	state->expired = false;
}

static u64 grace_ends(const struct ub_state *state)
{
	return state->frozen && !state->expired ?
		state->frozen_ms + state->grace_ms : U64_MAX;
}

unsigned int ub_tick(struct ub_state *state, u64 now)
{
	unsigned int what = 0;

	if (now >= silence_ends(state))
		what |= UB_STALLED;
	if (now >= grace_ends(state)) {
		what |= UB_GRACE_OVER;
		state->expired = true;
	}
	return what;
}

u64 ub_next_tick(const struct ub_state *state)
{
	return min(silence_ends(state), grace_ends(state));
}

u64 ub_grace_left(const struct ub_state *state, u64 now)
{
	u64 end = state->frozen_ms + state->grace_ms;

	return state->frozen && !state->expired && now < end ? end - now : 0;
}

/* By its number; 0 finds a free place. */
static struct ub_request *ub_find(const struct ub_state *state, u64 seq)
{
	u32 i;

	for (i = 0; i < UB_REQUESTS_MAX; i++)
		if (state->requests[i].seq == seq)
			return (struct ub_request *)&state->requests[i];
	return NULL;
}

static u32 count(const struct ub_state *state, enum vcs_ub_cmd cmd)
{
	u32 i, nr = 0;

	for (i = 0; i < UB_REQUESTS_MAX; i++)
		if (state->requests[i].seq && state->requests[i].cmd == cmd)
			nr++;
	return nr;
}

static struct ub_request *add(struct ub_state *state, enum vcs_ub_cmd cmd)
{
	struct ub_request *request = ub_find(state, 0);

	if (!request)
		return NULL;
	request->seq = ++state->last_seq;
	request->cmd = cmd;
	request->sent = false;
	request->ready = cmd != VCS_UB_CMD_FENCED;
	request->len = 0;
	return request;
}

static struct ub_request *ub_oldest(const struct ub_state *state, enum vcs_ub_cmd cmd)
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

static void ub_forget(struct ub_state *state, enum vcs_ub_cmd cmd)
{
	struct ub_request *request;

	while ((request = ub_oldest(state, cmd)))
		request->seq = 0;
}

int ub_ask(struct ub_state *state, enum vcs_ub_cmd cmd, u32 value)
{
	struct ub_request *request;

	if (count(state, cmd))
		return -EALREADY;
	request = add(state, cmd);
	if (!request)
		return -EAGAIN;
	request->value = value;
	return 0;
}

void ub_leave(struct ub_state *state, u32 how)
{
	ub_forget(state, VCS_UB_CMD_JOIN);
	ub_forget(state, VCS_UB_CMD_SUBMIT);
	state->leaving = true;
	ub_ask(state, VCS_UB_CMD_LEAVE, how);
}

bool ub_leave_waits(const struct ub_state *state)
{
	return ub_oldest(state, VCS_UB_CMD_LEAVE);
}

int ub_submit(struct ub_state *state, const void *data, size_t len)
{
	struct ub_request *request;

	if (!len || len > VCS_USERBRIDGE_DATA_MAX)
		return -EMSGSIZE;
	if (!state->generation && !state->proposed)
		return -ENOTCONN;
	if (count(state, VCS_UB_CMD_SUBMIT) == UB_SUBMITS_MAX) {
		state->starved = true;
		return -EAGAIN;
	}
	request = add(state, VCS_UB_CMD_SUBMIT);
	if (!request)
		return -EAGAIN;
	request->generation = state->proposed ? state->proposed :
						state->generation;
	request->len = len;
	memcpy(request->data, data, len);
	return 0;
}

bool ub_has_room(struct ub_state *state)
{
	if (!state->starved ||
	    count(state, VCS_UB_CMD_SUBMIT) > UB_SUBMITS_MAX / 2)
		return false;
	state->starved = false;
	return true;
}

static struct ub_request *find_fence(const struct ub_state *state,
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

int ub_fence_begin(struct ub_state *state, u32 nodeid, u64 incarnation,
		   u64 fence_cookie, struct ub_refusal *refusal)
{
	struct ub_request *request;

	if (find_fence(state, fence_cookie))
		return ub_refuse(refusal, VCS_UB_A_FENCE_COOKIE, -EALREADY,
				 "FENCE_COOKIE: is under way; wait for FENCED and answer it");
	if (count(state, VCS_UB_CMD_FENCED) == UB_FENCES_MAX)
		return ub_refuse(refusal, VCS_UB_A_FENCE_COOKIE, -EAGAIN,
				 "FENCE_COOKIE: too many are under way; answer each FENCED with RESULT");
	request = add(state, VCS_UB_CMD_FENCED);
	if (!request)
		return -EAGAIN;
	request->nodeid = nodeid;
	request->incarnation = incarnation;
	request->fence_cookie = fence_cookie;
	return 0;
}

void ub_fence_undo(struct ub_state *state, u64 fence_cookie)
{
	struct ub_request *request = find_fence(state, fence_cookie);

	if (request)
		request->seq = 0;
}

bool ub_fence_result(struct ub_state *state, u64 fence_cookie, u32 result)
{
	struct ub_request *request = find_fence(state, fence_cookie);

	if (!request || request->ready)
		return false;
	request->ready = true;
	request->value = result;
	return true;
}

int ub_answer(struct ub_state *state, u64 seq, enum vcs_ub_cmd *cmd,
	      struct ub_refusal *refusal)
{
	struct ub_request *request = seq ? ub_find(state, seq) : NULL;

	if (seq > state->last_seq || !seq || (request && !request->sent))
		return ub_refuse(refusal, VCS_UB_A_SEQ, -ENOENT,
				 "SEQ: never asked of this owner");
	if (!request)
		return ub_refuse(refusal, VCS_UB_A_SEQ, -ESTALE,
				 "SEQ: was answered before, or is void");
	if (request->cmd == VCS_UB_CMD_JOIN)
		return ub_refuse(refusal, VCS_UB_A_SEQ, -EINVAL,
				 "SEQ: of a JOIN; answer it with VIEW or JOIN_FAILED");
	if (request->cmd == VCS_UB_CMD_SUBMIT)
		return ub_refuse(refusal, VCS_UB_A_SEQ, -EINVAL,
				 "SEQ: of a SUBMIT; answer it with DELIVER");
	*cmd = request->cmd;
	request->seq = 0;
	return 0;
}

struct ub_request *ub_next_unsent(struct ub_state *state)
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

u32 ub_pending(const struct ub_state *state)
{
	u32 i, nr = 0;

	for (i = 0; i < UB_REQUESTS_MAX; i++)
		nr += state->requests[i].seq != 0;
	return nr;
}

void ub_view_begin(struct ub_state *state, u64 generation)
{
	state->proposed = generation;
}

static void adopt_or_forget(struct ub_state *state, bool accepted)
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

void ub_view_end(struct ub_state *state, const struct vcs_uuid *lifetime,
		 bool accepted)
{
	adopt_or_forget(state, accepted);
	if (accepted) {
		state->uuid = *lifetime;
		state->generation = state->proposed;
		state->position = 0;
		ub_forget(state, VCS_UB_CMD_JOIN);
	}
	state->proposed = 0;
}

int ub_check_record(const struct ub_state *state, u64 generation, u64 position,
		    struct ub_refusal *refusal)
{
	if (!state->generation || generation != state->generation)
		return ub_refuse(refusal, VCS_UB_A_GENERATION, -ESTALE,
				 "GENERATION: not the current one; records of others are void");
	if (position <= state->position)
		return ub_refuse(refusal, VCS_UB_A_POSITION, -EALREADY,
				 "POSITION: was delivered; go on with the next");
	if (position != state->position + 1)
		return ub_refuse(refusal, VCS_UB_A_POSITION, -EPROTO,
				 "POSITION: one was left out; GET says which was last");
	return 0;
}

int ub_check_own(const struct ub_state *state, u64 seq, const void *data,
		 u32 len, struct ub_refusal *refusal)
{
	const struct ub_request *request = seq ? ub_find(state, seq) : NULL;

	if (!request && (!seq || seq > state->last_seq))
		return ub_refuse(refusal, VCS_UB_A_SEQ, -ENOENT,
				 "SEQ: never asked for; send the number of the SUBMIT");
	if (!request)
		return ub_refuse(refusal, VCS_UB_A_SEQ, -ESTALE,
				 "SEQ: was answered, or is void since a later view");
	if (request->cmd != VCS_UB_CMD_SUBMIT)
		return ub_refuse(refusal, VCS_UB_A_SEQ, -EINVAL,
				 "SEQ: not of a SUBMIT; DELIVER answers nothing else");
	if (request != ub_oldest(state, VCS_UB_CMD_SUBMIT))
		return ub_refuse(refusal, VCS_UB_A_SEQ, -EPROTO,
				 "SEQ: an earlier SUBMIT comes first; keep their order");
	if (request->len != len || memcmp(request->data, data, len))
		return ub_refuse(refusal, VCS_UB_A_DATA, -EPROTO,
				 "DATA: not what was submitted under this SEQ");
	return 0;
}

void ub_record_taken(struct ub_state *state, u64 seq)
{
	struct ub_request *request = seq ? ub_find(state, seq) : NULL;

	state->position++;
	if (request)
		request->seq = 0;
}
