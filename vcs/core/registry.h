/* SPDX-License-Identifier: GPL-2.0-only */
/* Lookup of providers and fence methods by name. */
#ifndef _VCS_REGISTRY_H
#define _VCS_REGISTRY_H

#include <linux/vcs_fence.h>
#include <linux/vcs_provider.h>
#include <vcs_join_rules.h>

/*
 * The get functions look up a provider or fence method by name and pin its module. They return NULL
 * if the name is unknown.
 * @load: call request_module() if necessary. Set @load only in a work item, because loading a
 *	module from a netlink handler can deadlock.
 */
struct vcs_provider *vcs_provider_get(const char *name, bool load);
void vcs_provider_put(struct vcs_provider *provider);
struct vcs_fence_method *vcs_fence_method_get(const char *name, bool load);
void vcs_fence_method_put(struct vcs_fence_method *method);

/* Calls @fn for each provider, under the registry lock, until @fn returns nonzero. */
int vcs_provider_for_each(int (*fn)(const struct vcs_provider *provider,
				    u32 in_use, void *data), void *data);

#endif /* _VCS_REGISTRY_H */
