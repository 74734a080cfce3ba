/* SPDX-License-Identifier: GPL-2.0-only */
/* Who owns a bridge: claim, silence, grace. */
#ifndef _VCS_UB_OWNER_H
#define _VCS_UB_OWNER_H

#include "state.h"

void ub_init(struct ub_state *state, u32 grace_ms);
int ub_claim(struct ub_state *state, u64 owner, u64 cookie, u32 deadline_ms,
	     u64 now, struct ub_refusal *refusal);
int ub_check_owner(struct ub_state *state, u64 owner, u64 cookie, u64 now,
		   struct ub_refusal *refusal);
int ub_check_resumed(const struct ub_state *state, struct ub_refusal *refusal);
/* The owner is gone, whatever way; true: the kernel's view must be frozen. */
bool ub_drop_owner(struct ub_state *state, u64 now);
int ub_check_resume(const struct ub_state *state,
		    const struct vcs_uuid *lifetime, u64 generation,
		    struct ub_refusal *refusal);
void ub_resumed(struct ub_state *state);
unsigned int ub_tick(struct ub_state *state, u64 now);
/* When ub_tick() has something to say next; U64_MAX never. */
u64 ub_next_tick(const struct ub_state *state);
u64 ub_grace_left(const struct ub_state *state, u64 now);
/* Says why, and returns @err; for the files of the state. */
int ub_refuse(struct ub_refusal *refusal, enum vcs_ub_attr attr, int err,
	      const char *text);

#endif /* _VCS_UB_OWNER_H */
