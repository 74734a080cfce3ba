// SPDX-License-Identifier: LGPL-2.1-or-later
/* Names and types of the netlink attributes, for error messages and generic output. */
#include <linux/vcs.h>

#include "../../include/vcs_names.h"
#include "socket.h"

static const char *const cluster_state_names[] = { VCS_STATE_NAMES };
static const char *const node_state_names[] = { VCS_NODE_STATE_NAMES };
static const char *const nodelist_state_names[] = { VCS_NODELIST_STATE_NAMES };
static const char *const level_names[] = { VCS_LEVEL_NAMES };
static const char *const phase_names[] = { VCS_PHASE_NAMES };
static const char *const group_phase_names[] = { VCS_GROUP_PHASE_NAMES };
static const char *const fence_state_names[] = { VCS_FENCE_STATE_NAMES };
static const char *const fence_result_names[] = { VCS_FENCE_RESULT_NAMES };
static const char *const unfence_state_names[] = { VCS_UNFENCE_STATE_NAMES };
static const char *const event_names[] = { VCS_EVENT_NAMES };
static const char *const log_code_names[] = { VCS_LOG_CODE_NAMES };
static const char *const feature_names[] = { VCS_FEATURE_NAMES };

#define ATTR(_name, _key, _kind) \
	[VCS_A_##_name] = { #_name, _key, VCS_KIND_##_kind, NULL, 0 }
#define ATTR_ENUM(_name, _key, _kind, _names) \
	[VCS_A_##_name] = { #_name, _key, VCS_KIND_##_kind, (_names), \
			    sizeof(_names) / sizeof(*(_names)) }

static const struct vcs_attr_info core_attrs[] = {
	/* scripts/netlink-generate: the set "vcs" of vcs.yaml */
	ATTR(PAD, NULL, NONE),
	ATTR(CLUSTER, "cluster", STRING),
	ATTR(PROVIDER, "provider", STRING),
	ATTR(OPTIONS, "options", STRING),
	ATTR(KEY, NULL, NONE),
	ATTR(FORCE, "force", BOOL),
	ATTR_ENUM(FEATURES, "features", FLAGS, feature_names),
	ATTR(OWNER, "owner", STRING),
	ATTR(IN_USE, "in_use", U32),
	ATTR_ENUM(STATE, "state", ENUM, cluster_state_names),
	ATTR(UUID, "uuid", BYTES),
	ATTR(GENERATION, "generation", U64),
	ATTR(QUORATE, "quorate", BOOL),
	ATTR(REASON, "reason", STRING),
	ATTR(VOTES, "votes", U32),
	ATTR(EXPECTED_VOTES, "expected_votes", U32),
	ATTR(QUORUM, "quorum", U32),
	ATTR(LOCAL_NODE, "local_node", U32),
	ATTR(NODEID, "nodeid", U32),
	ATTR(INCARNATION, "incarnation", HEX64),
	ATTR(JOINED_GENERATION, "joined_generation", U64),
	ATTR(NR_MEMBERS, "nr_members", U32),
	ATTR_ENUM(NODE_STATE, "node_state", ENUM, node_state_names),
	ATTR(ERROR, "error", S32),
	ATTR(WAITING_FOR, "waiting_for", STRING),
	ATTR(LISTENER, "listener", STRING),
	ATTR_ENUM(LEVEL, "level", ENUM, level_names),
	ATTR_ENUM(PHASE, "phase", ENUM, phase_names),
	ATTR(SINCE_MS, "since_ms", U64),
	ATTR_ENUM(FENCE_STATE, "fence_state", ENUM, fence_state_names),
	ATTR(ACTOR, "actor", U32),
	ATTR(METHOD, "method", STRING),
	ATTR(ATTEMPTS, "attempts", U32),
	ATTR(REQUEST, "request", U64),
	ATTR(COOKIE, NULL, NONE),
	ATTR_ENUM(RESULT, "result", ENUM, fence_result_names),
	ATTR(TIMEOUT_MS, "timeout_ms", U32),
	ATTR(TEXT, "text", STRING),
	ATTR(LOG_SEQ, "log_seq", U64),
	ATTR_ENUM(LOG_CODE, "log_code", ENUM, log_code_names),
	ATTR(TIME_NS, "time_ns", U64),
	ATTR(EVENT_SEQ, "event_seq", U64),
	ATTR_ENUM(EVENT, "event", ENUM, event_names),
	ATTR(GRACE_LEFT_MS, "grace_left_ms", U64),
	ATTR(NODE, NULL, NONE),
	ATTR(ADDRESS, "address", ADDRESS),
	ATTR(PORT, NULL, NONE),
	ATTR(DELAY_MS, "delay_ms", U32),
	ATTR_ENUM(GROUP_PHASE, "group_phase", ENUM, group_phase_names),
	ATTR(RECOVERY_SEQ, "recovery_seq", U64),
	ATTR(MEMBER, NULL, NONE),
	ATTR(CALLBACK, NULL, NONE),
	ATTR(OP, NULL, NONE),
	ATTR(FIRST, NULL, NONE),
	ATTR(DATA, NULL, NONE),
	ATTR(SELF_FENCE, NULL, NONE),
	ATTR(CALLBACK_TIMEOUT_MS, "callback_timeout_ms", U32),
	ATTR(CONFIG_VERSION, "config_version", U64),
	ATTR(STORED_VERSION, "stored_version", U64),
	ATTR_ENUM(NODELIST_STATE, "nodelist_state", ENUM, nodelist_state_names),
	ATTR(HAS_STORED, "has_stored", BOOL),
	ATTR(TWO_NODE, "two_node", BOOL),
	ATTR(NR_KEYS, "nr_keys", U32),
	ATTR(USER_DATA, NULL, NONE),
	ATTR(NODELIST_BLOB, NULL, NONE),
	ATTR(POWER_FENCE_REQUIRED, "power_fence_required", BOOL),
	ATTR(STORAGE_FENCE_OK, NULL, NONE),
	ATTR(DIRTY, NULL, NONE),
	ATTR(CALLBACK_SEQ, NULL, NONE),
	ATTR(CLIENT_TIMEOUT_MS, NULL, NONE),
	ATTR(TIME_LEFT_MS, "time_left_ms", U32),
	ATTR(ENDED, "ended", BOOL),
	ATTR_ENUM(UNFENCE_STATE, "unfence_state", ENUM, unfence_state_names),
	ATTR(PRIORITY, "priority", U32),
	ATTR(REGISTERED, "registered", BOOL),
	ATTR(AGENT_UNFENCE_PENDING, "agent_unfence_pending", BOOL),
	ATTR(OVERRIDE_QUORUM, "override_quorum", BOOL),
	ATTR(TOTAL_VOTES, "total_votes", U32),
	ATTR(QUORUM_REASON, "quorum_reason", STRING),
};

const struct vcs_attr_info *vcs_attr_info(unsigned int type)
{
	if (type >= sizeof(core_attrs) / sizeof(*core_attrs) || !core_attrs[type].name)
		return NULL;
	return &core_attrs[type];
}

static const char *core_attr_name(unsigned int type)
{
	const struct vcs_attr_info *info = vcs_attr_info(type);

	return info ? info->name : NULL;
}

const char *vcs_enum_name(unsigned int type, uint32_t value)
{
	const struct vcs_attr_info *info = vcs_attr_info(type);

	if (!info || value >= info->nr_enum_names || !info->enum_names[value])
		return "unknown";
	return info->enum_names[value];
}

const struct vcsi_names vcsi_core_names = {
	.family = VCS_GENL_NAME,
	.missing_text = "the vcs module is not loaded; run modprobe vcs",
	.attr = core_attr_name,
	.nested = core_attr_name,
};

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
