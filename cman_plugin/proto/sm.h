/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Entry points of the protocol state machine, for one node in one cluster. The caller serializes
 * all calls. Documentation/internals/protocol.rst describes the protocol and why it is safe.
 */
#ifndef _CMAN_PROTO_SM_H
#define _CMAN_PROTO_SM_H

#include "state.h"

/**
 * cman_sm_init() - start a new incarnation
 * @sm: state to initialize (several hundred KiB); need not be zeroed
 * @config: a configuration that passed cman_config_check(); copied
 * @incarnation: a nonzero random number
 * @join_info: this node's join information; copied
 * @uuid: a random UUID, used if this node forms the cluster
 * @now_ms: current time, on the clock used for events
 *
 * The node sends nothing until the first CMAN_EV_TICK.
 */
void cman_sm_init(struct cman_sm *sm, const struct cman_config *config,
		  u64 incarnation, const struct vcs_join_info *join_info,
		  const struct vcs_uuid *uuid, u64 now_ms);

/* Process one event, and replace the contents of @actions with the resulting actions. */
void cman_sm_step(struct cman_sm *sm, const struct cman_event *event, struct cman_actions *actions);

/* A summary of the state, for status output and the simulator. */
struct cman_status {
	enum cman_role role;
	bool quorate;
	bool leading;		/* this node is the established Paxos leader */
	bool leaving;
	/* The coordinator's node ID, or 0 if there is no coordinator. */
	u32 coordinator;
	struct vcs_uuid uuid;
	u64 generation;
	u64 slot;		/* last decided slot */
	cman_set members;
	cman_set unreachable;
	cman_set live;		/* nodes with a recent heartbeat */
	cman_set joining;	/* joining nodes that have answered a join challenge */
};

void cman_sm_status(const struct cman_sm *sm, struct cman_status *status);

/* Return NULL if the configuration is valid, otherwise an error in the form "option: problem". */
const char *cman_config_check(const struct cman_config *config);

#endif /* _CMAN_PROTO_SM_H */
