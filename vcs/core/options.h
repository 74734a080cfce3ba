/* SPDX-License-Identifier: GPL-2.0-only */
/* The core's own words in the options of a join. */
#ifndef _VCS_OPTIONS_H
#define _VCS_OPTIONS_H

#include <linux/vcs_provider.h>

#define VCS_FENCE_METHODS_MAX 4

/* What to do with the machine when the others have removed this node. */
enum vcs_on_eviction {
	VCS_ON_EVICTION_FREEZE,
	VCS_ON_EVICTION_REBOOT,
	VCS_ON_EVICTION_PANIC,
	VCS_ON_EVICTION_DEFAULT,	/* nothing was said; see cluster/leave.c */
};

/* What becomes of it, beside being shown. */
enum vcs_overdue_policy {
	VCS_OVERDUE_REPORT,
	VCS_OVERDUE_EVICT,	/* the node gives itself up, if others wait for it */
	VCS_OVERDUE_FENCE,	/* the others have it fenced, if they keep their quorum */
};

struct vcs_options {
	enum vcs_on_eviction on_eviction;
	u32 fence_timeout_ms;
	u32 overdue_ms;		/* a callback older than this is shown */
	enum vcs_overdue_policy overdue_policy;
	u8 machine_id[VCS_MACHINE_ID_LEN];
	bool arm_agent;		/* a program has to say that the agents are armed */
	const char *disks;	/* "A+B", in the memory of the provider's words; NULL: none */
	u32 nr_methods;
	char methods[VCS_FENCE_METHODS_MAX][VCS_NAME_MAX + 1];
};

/*
 * Fills @options from @text (may be NULL). The words that are not the core's
 * go to *@rest, to be freed with kfree(). -EINVAL: *@bad says which word;
 * -ENOMEM.
 */
int vcs_options_parse(struct vcs_options *options, const char *text,
		      char **rest, char *bad, size_t bad_len);

#endif /* _VCS_OPTIONS_H */
