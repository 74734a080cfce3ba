/* SPDX-License-Identifier: GPL-2.0-only */
/* Compatibility wrappers for the supported kernel versions. */
#ifndef _VCS_COMPAT_H
#define _VCS_COMPAT_H

#include <linux/kobject.h>
#include <linux/version.h>
#include <net/genetlink.h>
#include <net/net_namespace.h>

/* In newer kernels, linux/kernel.h no longer includes linux/hex.h. */
#if LINUX_VERSION_CODE >= KERNEL_VERSION(6, 12, 0)
#include <linux/hex.h>
#endif

/* Since 6.2 the namespace callbacks of a kobj_type take a const kobject. */
#if LINUX_VERSION_CODE < KERNEL_VERSION(6, 2, 0)
#define vcs_kobj_const
#else
#define vcs_kobj_const const
#endif

/* Type of a kobject's namespace tag: void * in older kernels, struct ns_common * in newer ones. */
#define vcs_kobj_ns_ptr typeof(((const struct kobj_type *)NULL)->namespace(NULL))

static inline vcs_kobj_ns_ptr vcs_kobj_ns(struct net *net)
{
	return __builtin_choose_expr(__same_type(vcs_kobj_ns_ptr,
						 const struct ns_common *),
				     net ? &net->ns : NULL, net);
}

/* Since 6.7 the attributes of a dump are in an embedded struct genl_info. */
static inline struct nlattr **vcs_dump_attrs(struct netlink_callback *cb)
{
#if LINUX_VERSION_CODE < KERNEL_VERSION(6, 7, 0)
	return genl_dumpit_info(cb)->attrs;
#else
	return genl_dumpit_info(cb)->info.attrs;
#endif
}

/* Since 6.2 pre_doit() and post_doit() take a struct genl_split_ops. */
#if LINUX_VERSION_CODE < KERNEL_VERSION(6, 2, 0)
#define vcs_genl_op genl_ops
#else
#define vcs_genl_op genl_split_ops
#endif

/* Since 6.10 __assign_str() takes only the field name; __string() records the source. */
#if LINUX_VERSION_CODE < KERNEL_VERSION(6, 10, 0)
#define vcs_trace_assign(dst, src) __assign_str(dst, src)
#else
#define vcs_trace_assign(dst, src) __assign_str(dst)
#endif

#endif /* _VCS_COMPAT_H */
