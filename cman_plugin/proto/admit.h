/* SPDX-License-Identifier: GPL-2.0-only */
#ifndef _CMAN_PLUGIN_PROTO_ADMIT_H
#define _CMAN_PLUGIN_PROTO_ADMIT_H

#include "state.h"

/*
 * What the coordinator knows of nodes that want to become members. admit.c
 * talks to them and writes it down.
 */

/* Sets of nodes that still ask to be let in. Which challenge have they answered? */
cman_set cman_joiners_verified(const struct cman_sm *sm);	/* a challenge */
cman_set cman_joiners_present(const struct cman_sm *sm);	/* the newest one */
cman_set cman_joiners_bound(const struct cman_sm *sm);	/* nobody else's since */
/* Joiners that wait for a fence. Without a quorum nobody else would see to it. */
cman_set cman_joiners_blocked(const struct cman_sm *sm);

/* The last incarnation of a node that was a member and is not; NULL none. */
const struct cman_former_member *cman_find_former_member(const struct cman_sm *sm, u32 nodeid);
/* Does "may join", as the core above said it, still hold? */
bool cman_joiner_is_admitted(const struct cman_sm *sm, u32 index);
/* Does the node state that its earlier incarnations can no longer do I/O? */
bool cman_joiner_asserts_no_io(const struct cman_sm *sm, u32 index);
/* S5: do its earlier incarnations count as fenced? */
bool cman_joiner_prev_fenced(const struct cman_sm *sm, u32 index);

/*
 * The coordinator lets nodes in. It challenges each one that asks, looks at what
 * the node states about itself, asks the core above, and has it ready for the next
 * view. joiners.h answers questions about these nodes.
 */

/*
 * A JOIN. Afterwards admit.strayed has the sender if another node may have let it
 * in since it was here last.
 */
enum cman_drop cman_admit_recv_join(struct cman_sm *sm,
				    const struct cman_from *from,
				    const struct cman_msg *msg);
void cman_admit_tick(struct cman_sm *sm);
/* The core above says whether a node may join. */
void cman_admit_handle_result(struct cman_sm *sm, u64 cookie, bool granted);
/* They must answer a new challenge, to show that they are there now. */
void cman_admit_rechallenge(struct cman_sm *sm, cman_set set);
/* The transport does not reach them. */
void cman_admit_forget_joiners(struct cman_sm *sm, cman_set set);
void cman_admit_view_changed(struct cman_sm *sm);

#endif
