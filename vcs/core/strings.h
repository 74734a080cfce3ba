/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Names of UAPI enum values, and removal of the braces from node references in messages. The _str
 * functions return "unknown" for an invalid value.
 */
#ifndef _VCS_STRINGS_H
#define _VCS_STRINGS_H

#include <linux/vcs.h>

const char *vcs_cluster_state_str(enum vcs_cluster_state state);
const char *vcs_node_state_str(enum vcs_node_state state);
const char *vcs_unfence_state_str(enum vcs_unfence_state state);
const char *vcs_listener_phase_str(enum vcs_phase phase);
const char *vcs_listener_level_str(enum vcs_level level);
const char *vcs_leave_reason_str(enum vcs_leave_reason reason);
/* Returns a description of @reason for log messages. */
const char *vcs_leave_reason_text(enum vcs_leave_reason reason);
const char *vcs_fence_state_str(enum vcs_fence_state state);
const char *vcs_fence_result_str(enum vcs_fence_result result);
/* Returns a verb phrase for @result, such as "power-fenced the node", for use in log messages. */
const char *vcs_fence_result_text(enum vcs_fence_result result);
const char *vcs_log_code_str(enum vcs_log_code code);

/* Turn each node reference in @text, such as "{node 2}", into "node 2". Returns the new length. */
size_t vcs_strip_node_ref_braces(char *text);

#endif /* _VCS_STRINGS_H */
