// SPDX-License-Identifier: GPL-2.0-only
/*
 * Human-readable names and descriptions of UAPI enum values, and removal of the braces from node
 * references such as "{node 2}".
 */
#include <linux/kernel.h>
#include <linux/string.h>
#include <vcs_names.h>

#include "strings.h"

static const char *enum_value_name(const char *const *names, size_t nr, u32 value)
{
	return value < nr && names[value] ? names[value] : "unknown";
}

#define ENUM_NAME(names, value) enum_value_name(names, ARRAY_SIZE(names), value)

const char *vcs_cluster_state_str(enum vcs_cluster_state state)
{
	static const char *const names[] = { VCS_STATE_NAMES };

	return ENUM_NAME(names, state);
}

const char *vcs_node_state_str(enum vcs_node_state state)
{
	static const char *const names[] = { VCS_NODE_STATE_NAMES };

	return ENUM_NAME(names, state);
}

const char *vcs_unfence_state_str(enum vcs_unfence_state state)
{
	static const char *const names[] = { VCS_UNFENCE_STATE_NAMES };

	return ENUM_NAME(names, state);
}

const char *vcs_listener_phase_str(enum vcs_phase phase)
{
	static const char *const names[] = { VCS_PHASE_NAMES };

	return ENUM_NAME(names, phase);
}

const char *vcs_listener_level_str(enum vcs_level level)
{
	static const char *const names[] = { VCS_LEVEL_NAMES };

	return ENUM_NAME(names, level);
}

const char *vcs_leave_reason_str(enum vcs_leave_reason reason)
{
	static const char *const names[] = { VCS_LEAVE_REASON_NAMES };

	return ENUM_NAME(names, reason);
}

const char *vcs_leave_reason_text(enum vcs_leave_reason reason)
{
	switch (reason) {
	case VCS_LEAVE_CLEAN:
		return "left cleanly";
	case VCS_LEAVE_FAILED:
		return "unresponsive, stalled or left uncleanly";
	case VCS_LEAVE_REMOVED:
		return "removed after a link failure or nodelist change";
	case VCS_LEAVE_INCONSISTENT:
		return "inconsistent: state differs from the other members";
	case VCS_LEAVE_ABSENT:
		return "absent: configured, but missing when the cluster formed";
	case VCS_LEAVE_POWERED_OFF:
		return "powered off: confirmed by an administrator before the cluster formed";
	}
	return vcs_leave_reason_str(reason);
}

const char *vcs_fence_state_str(enum vcs_fence_state state)
{
	static const char *const names[] = { VCS_FENCE_STATE_NAMES };

	return ENUM_NAME(names, state);
}

const char *vcs_fence_result_str(enum vcs_fence_result result)
{
	static const char *const names[] = { VCS_FENCE_RESULT_NAMES };

	return ENUM_NAME(names, result);
}

const char *vcs_fence_result_text(enum vcs_fence_result result)
{
	switch (result) {
	case VCS_FENCE_SUCCESS:
		return "power-fenced the node";
	case VCS_FENCE_STORAGE:
		return "storage-fenced the node";
	case VCS_FENCE_FAILED:
		return "failed to fence the node";
	default:
		return "reported an unknown fence result";
	}
}

const char *vcs_log_code_str(enum vcs_log_code code)
{
	static const char *const names[] = { VCS_LOG_CODE_NAMES };

	return ENUM_NAME(names, code);
}

size_t vcs_strip_node_ref_braces(char *text)
{
	bool in_reference = false;
	const char *from;
	char *to = text;

	for (from = text; *from; from++) {
		if (!strncmp(from, "{node ", strlen("{node ")))
			in_reference = true;
		else if (in_reference && *from == '}')
			in_reference = false;
		else
			*to++ = *from;
	}
	*to = '\0';
	return to - text;
}
