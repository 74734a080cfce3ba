/* SPDX-License-Identifier: GPL-2.0-only */
/* The core's own words in the options of a join. */
#ifndef _VCS_OPTIONS_H
#define _VCS_OPTIONS_H

#include <linux/vcs_provider.h>

#define VCS_FENCE_METHODS_MAX 4

/* What to do with the machine when the others have removed this node. */
enum vcs_on_eviction {
	VCS_ON_EVICTION_STOP,
	VCS_ON_EVICTION_REBOOT,
	VCS_ON_EVICTION_PANIC,
	VCS_ON_EVICTION_DEFAULT,	/* nothing was said; see cluster/leave.c */
};

/* What becomes of it, beside being shown. */
enum vcs_timeout_policy {
	VCS_TIMEOUT_POLICY_REPORT,
	VCS_TIMEOUT_POLICY_EVICT,	/* the node gives itself up, if others wait for it */
	VCS_TIMEOUT_POLICY_FENCE,	/* the others have it fenced, if they keep their quorum */
};

struct vcs_options {
	enum vcs_on_eviction on_eviction;
	u32 fence_timeout_ms;
	u32 callback_timeout_ms;	/* a callback older than this is shown */
	enum vcs_timeout_policy timeout_policy;
	u8 machine_id[VCS_MACHINE_ID_LEN];
	bool unfence_agent;	/* a program has to say that the agents are armed */
	const char *disks;	/* "A+B", in the memory of the provider's words; NULL: none */
	u32 nr_methods;
	char methods[VCS_FENCE_METHODS_MAX][VCS_NAME_MAX + 1];
};

/*
 * Fills @options from @text (may be NULL). The words that are not the core's
 * go to *@rest, to be freed with kfree(). -EINVAL: *@bad_opt says which word;
 * -ENOMEM.
 */
int vcs_options_parse(struct vcs_options *options, const char *text,
		      char **rest, char *bad_opt, size_t bad_opt_len);

#endif /* _VCS_OPTIONS_H */
