/* SPDX-License-Identifier: GPL-2.0-only */
/* The join options that the core handles. */
#ifndef _VCS_OPTIONS_H
#define _VCS_OPTIONS_H

#include <linux/vcs_provider.h>
#include <vcs_join_rules.h>

/* What this host does if it is evicted while a stateful listener, such as GFS2, is registered. */
enum vcs_on_eviction {
	VCS_ON_EVICTION_STOP,
	VCS_ON_EVICTION_REBOOT,
	VCS_ON_EVICTION_PANIC,
	/* Reboot if a listener has self_fence set. Otherwise, act like VCS_ON_EVICTION_STOP. */
	VCS_ON_EVICTION_DEFAULT,
};

/* What happens when a listener callback times out. The timeout is always reported. */
enum vcs_timeout_policy {
	VCS_TIMEOUT_POLICY_REPORT,
	/* This node also evicts itself if one of its listeners blocks its group. */
	VCS_TIMEOUT_POLICY_EVICT,
	/*
	 * Like VCS_TIMEOUT_POLICY_EVICT. In addition, a quorate node fences other members that do
	 * not stop in time.
	 */
	VCS_TIMEOUT_POLICY_FENCE,
};

struct vcs_options {
	enum vcs_on_eviction on_eviction;
	u32 fence_timeout_ms;
	u32 callback_timeout_ms;
	enum vcs_timeout_policy timeout_policy;
	u8 machine_id[VCS_MACHINE_ID_LEN];
	/*
	 * This node does not join any group until user space reports that fence agents have
	 * unfenced it.
	 */
	bool unfence_agent;
	/*
	 * The initial disk list, or NULL if none was given. The string is stored in the @rest
	 * buffer that vcs_options_parse() returns.
	 */
	const char *disks;
	u32 nr_methods;
	char methods[VCS_FENCE_METHODS_MAX][VCS_NAME_MAX + 1];
};

/*
 * Parses @text, which may be NULL, into @options. The provider's options are returned in *@rest,
 * which the caller must kfree(). Returns 0, -ENOMEM, or -EINVAL with the offending option in
 * @bad_opt.
 */
int vcs_options_parse(struct vcs_options *options, const char *text,
		      char **rest, char *bad_opt, size_t bad_opt_len);

#endif /* _VCS_OPTIONS_H */
