// SPDX-License-Identifier: GPL-2.0-only
/* Human-readable names and descriptions of UAPI enum values. */
#include <linux/kernel.h>
#include <vcs_names.h>

#include "strings.h"

static const char *enum_name(const char *const *names, size_t nr, u32 value)
{
	return value < nr && names[value] ? names[value] : "unknown";
}

#define ENUM_NAME(names, value) enum_name(names, ARRAY_SIZE(names), value)

const char *vcs_state_str(enum vcs_cluster_state state)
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

const char *vcs_phase_str(enum vcs_phase phase)
{
	static const char *const names[] = { VCS_PHASE_NAMES };

	return ENUM_NAME(names, phase);
}

const char *vcs_level_str(enum vcs_level level)
{
	static const char *const names[] = { VCS_LEVEL_NAMES };

	return ENUM_NAME(names, level);
}

const char *vcs_leave_str(enum vcs_leave_reason reason)
{
	static const char *const names[] = { VCS_LEAVE_REASON_NAMES };

	return ENUM_NAME(names, reason);
}

const char *vcs_leave_text(enum vcs_leave_reason reason)
{
	switch (reason) {
	case VCS_LEAVE_CLEAN:
		return "left cleanly";
	case VCS_LEAVE_FAILED:
		return "failed: it fell silent, stood still, or left in the middle of its work";
	case VCS_LEAVE_REMOVED:
		return "removed: for a broken link, or from the table of nodes";
	case VCS_LEAVE_INCONSISTENT:
		return "inconsistent: its history is not that of the others";
	case VCS_LEAVE_ABSENT:
		return "absent: configured, and not there at the formation";
	case VCS_LEAVE_POWERED_OFF:
		return "off, as an administrator stated before the formation";
	case VCS_LEAVE_WITHDRAWN:
		return "withdrawn: it has ended its work, and left something behind";
	}
	return vcs_leave_str(reason);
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
		return "has fenced it";
	case VCS_FENCE_STORAGE:
		return "has cut it off from its storage";
	case VCS_FENCE_FAILED:
		return "could not fence it";
	default:
		return "does not know whether it is fenced";
	}
}

const char *vcs_log_code_str(enum vcs_log_code code)
{
	static const char *const names[] = { VCS_LOG_CODE_NAMES };

	return ENUM_NAME(names, code);
}
