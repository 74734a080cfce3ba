/* SPDX-License-Identifier: GPL-2.0-only */
#ifndef _CMAN_PLUGIN_PROTO_SM_H
#define _CMAN_PLUGIN_PROTO_SM_H

#include "state.h"
#include "types.h"

/*
 * The state machine of one node of one cluster, as the shell, the simulator
 * and the unit tests call it. Documentation/protocol.rst says what it does and
 * why that is safe.
 *
 * Locking: none here; the caller gives one event at a time.
 */

/**
 * cman_sm_init() - begin an incarnation
 * @sm: hundreds of KiB; need not be zeroed
 * @config: checked; copied
 * @incarnation: random, not 0
 * @join_info: what the node states about itself; copied
 * @uuid: random, used when this node forms the cluster
 * @now_ms: as in events
 *
 * The first TICK makes it talk.
 */
void cman_sm_init(struct cman_sm *sm, const struct cman_config *config,
		  u64 incarnation, const struct vcs_join_info *join_info,
		  const struct vcs_uuid *uuid, u64 now_ms);

/**
 * cman_sm_step() - take one event
 * @sm: the state
 * @event: what happened
 * @actions: filled with what to do; cleared first
 */
void cman_sm_step(struct cman_sm *sm, const struct cman_event *event,
		  struct cman_actions *actions);

/*
 * struct cman_status - for show() and the simulator
 */
struct cman_status {
	enum cman_role role;
	bool quorate;
	bool leading;		/* its proposals are promised */
	bool leaving;
	u32 coordinator;	/* nodeid it takes for the coordinator; 0 none */
	struct vcs_uuid uuid;
	u64 generation;
	u64 slot;		/* last decided */
	cman_set members;
	cman_set unreachable;
	cman_set live;		/* any incarnation of theirs, lately */
	cman_set joining;	/* verified joiners */
};

void cman_sm_status(const struct cman_sm *sm, struct cman_status *status);

/* NULL: the configuration is usable. Else what is wrong, as "option: why". */
const char *cman_config_check(const struct cman_config *config);

#endif
