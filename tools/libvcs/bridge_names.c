// SPDX-License-Identifier: LGPL-2.1-or-later
/* What the attributes of the bridge are called, for errors. */
#include "bridge.h"

static const char *const bridge_attr_names[] = {
	/* scripts/netlink-generate: the set "bridge" of vcs_userbridge.yaml */
	[VCS_UB_A_PAD] = "PAD",
	[VCS_UB_A_CLUSTER] = "CLUSTER",
	[VCS_UB_A_COOKIE] = "COOKIE",
	[VCS_UB_A_SEQ] = "SEQ",
	[VCS_UB_A_DEADLINE_MS] = "DEADLINE_MS",
	[VCS_UB_A_UUID] = "UUID",
	[VCS_UB_A_GENERATION] = "GENERATION",
	[VCS_UB_A_EXPECTED_VOTES] = "EXPECTED_VOTES",
	[VCS_UB_A_QUORUM] = "QUORUM",
	[VCS_UB_A_MEMBER] = "MEMBER",
	[VCS_UB_A_DEPARTED] = "DEPARTED",
	[VCS_UB_A_QUORATE] = "QUORATE",
	[VCS_UB_A_REASON] = "REASON",
	[VCS_UB_A_POSITION] = "POSITION",
	[VCS_UB_A_FROM] = "FROM",
	[VCS_UB_A_DATA] = "DATA",
	[VCS_UB_A_NODEID] = "NODEID",
	[VCS_UB_A_INCARNATION] = "INCARNATION",
	[VCS_UB_A_FENCE_COOKIE] = "FENCE_COOKIE",
	[VCS_UB_A_FENCE_RESULT] = "FENCE_RESULT",
	[VCS_UB_A_PREV_FENCED] = "PREV_FENCED",
	[VCS_UB_A_ERROR] = "ERROR",
	[VCS_UB_A_LEAVE_REASON] = "LEAVE_REASON",
	[VCS_UB_A_SUSPECT] = "SUSPECT",
	[VCS_UB_A_STATE] = "STATE",
	[VCS_UB_A_OPTIONS] = "OPTIONS",
	[VCS_UB_A_HOW] = "HOW",
	[VCS_UB_A_OWNER] = "OWNER",
	[VCS_UB_A_SILENT_MS] = "SILENT_MS",
	[VCS_UB_A_GRACE_MS] = "GRACE_MS",
	[VCS_UB_A_SUSPENDED] = "SUSPENDED",
	[VCS_UB_A_GRACE_LEFT_MS] = "GRACE_LEFT_MS",
	[VCS_UB_A_PENDING] = "PENDING",
	[VCS_UB_A_LOAD_ID] = "LOAD_ID",
	[VCS_UB_A_MACHINE_ID] = "MACHINE_ID",
	[VCS_UB_A_DRAINED] = "DRAINED",
	[VCS_UB_A_FENCED] = "FENCED",
	[VCS_UB_A_DELAY_MS] = "DELAY_MS",
	[VCS_UB_A_PREV_INCARNATIONS] = "PREV_INCARNATIONS",
};

static const char *const bridge_node_attr_names[] = {
	/* scripts/netlink-generate: the set "node" of vcs_userbridge.yaml */
	[VCS_UB_NODE_A_PAD] = "PAD",
	[VCS_UB_NODE_A_NODEID] = "NODEID",
	[VCS_UB_NODE_A_INCARNATION] = "INCARNATION",
	[VCS_UB_NODE_A_JOINED_GENERATION] = "JOINED_GENERATION",
	[VCS_UB_NODE_A_VOTES] = "VOTES",
	[VCS_UB_NODE_A_PREV_FENCED] = "PREV_FENCED",
	[VCS_UB_NODE_A_REASON] = "REASON",
	[VCS_UB_NODE_A_ADDRESS] = "ADDRESS",
};

static const char *bridge_attr_name(unsigned int type)
{
	return type < sizeof(bridge_attr_names) / sizeof(*bridge_attr_names) ?
		       bridge_attr_names[type] :
		       NULL;
}

static const char *bridge_node_attr_name(unsigned int type)
{
	return type < sizeof(bridge_node_attr_names) / sizeof(*bridge_node_attr_names) ?
		       bridge_node_attr_names[type] :
		       NULL;
}

const struct vcsi_names vcsi_bridge_names = {
	.family = VCS_UB_GENL_NAME,
	.missing_text = "the vcs_userbridge module is not loaded; run modprobe vcs_userbridge",
	.attr = bridge_attr_name,
	.nested = bridge_node_attr_name,
};
