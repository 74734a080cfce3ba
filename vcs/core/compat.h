/* SPDX-License-Identifier: GPL-2.0-only */
/* Compatibility wrappers for the supported kernels; see include/Makefile.compat. */
#ifndef _VCS_COMPAT_H
#define _VCS_COMPAT_H

#include <linux/kobject.h>
#include <net/genetlink.h>
#include <net/net_namespace.h>

/* In newer kernels, linux/kernel.h no longer includes linux/hex.h. */
#ifdef VCS_HAVE_HEX_H
#include <linux/hex.h>
#endif

/* Since 6.2 the namespace callbacks of a kobj_type take a const kobject. */
#ifndef VCS_HAVE_CONST_KOBJECT
#define vcs_kobj_const
#else
#define vcs_kobj_const const
#endif

/* Type of a kobject's namespace tag: void * in older kernels, struct ns_common * in newer ones. */
#define vcs_kobj_ns_ptr typeof(((const struct kobj_type *)NULL)->namespace(NULL))

static inline vcs_kobj_ns_ptr vcs_net_to_kobj_ns(struct net *net)
{
	return __builtin_choose_expr(__same_type(vcs_kobj_ns_ptr,
						 const struct ns_common *),
				     net ? &net->ns : NULL, net);
}

/* Since 6.6 the attributes of a dump are in an embedded struct genl_info. */
static inline struct nlattr **vcs_genl_dump_attrs(struct netlink_callback *cb)
{
#ifndef VCS_HAVE_GENL_INFO_DUMP
	return genl_dumpit_info(cb)->attrs;
#else
	return genl_dumpit_info(cb)->info.attrs;
#endif
}

/* Since 6.2 pre_doit() and post_doit() take a struct genl_split_ops. */
#ifndef VCS_HAVE_GENL_SPLIT_OPS
#define vcs_genl_op genl_ops
#else
#define vcs_genl_op genl_split_ops
#endif

/* Since 6.10 __assign_str() takes only the field name; __string() records the source. */
#ifndef VCS_HAVE_SHORT_ASSIGN_STR
#define vcs_trace_assign(dst, src) __assign_str(dst, src)
#else
#define vcs_trace_assign(dst, src) __assign_str(dst)
#endif

#endif /* _VCS_COMPAT_H */
