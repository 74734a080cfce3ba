// SPDX-License-Identifier: GPL-2.0-only
/*
 * The module parameter "join", which makes this host join clusters without any user-space tool. The
 * joins use the initial network namespace. The parameter is validated while the module loads. The
 * joins run in a work item after the provider has been registered, because the core looks up the
 * provider and takes a reference on this module.
 */
#define pr_fmt(fmt) KBUILD_MODNAME ": " fmt

#include <linux/module.h>
#include <linux/moduleparam.h>
#include <linux/slab.h>
#include <linux/string.h>
#include <linux/workqueue.h>
#include <net/net_namespace.h>
#include <vcs_private.h>

#include "autojoin.h"
#include "options.h"
#include "timer.h"

static char *join;

/* Store the value as param_set_charp() does, but without the limit of 1024 characters. */
static int join_param_set(const char *value, const struct kernel_param *kp)
{
	char *copy = kstrdup(value, GFP_KERNEL);

	if (!copy)
		return -ENOMEM;
	kfree(join);
	join = copy;
	return 0;
}

static void join_param_free(void *arg)
{
	kfree(join);
}

static const struct kernel_param_ops join_ops = {
	.set = join_param_set,
	.free = join_param_free,
};

/* The parameter has no sysfs file; /sys/cluster shows the joined clusters. */
module_param_cb(join, &join_ops, NULL, 0);
__MODULE_PARM_TYPE(join, "charp");
MODULE_PARM_DESC(join,
		 "Clusters to join: NAME,nodeid=N,peers=ID@ADDRESS+...[,option=value...][;NAME,...]");

/* Take the next "NAME,OPTIONS" entry from *@rest. Returns false at the end of the list. */
static bool autojoin_parse_next(char **rest, char **name, char **options)
{
	do {
		*options = strsep(rest, ";");
	} while (*options && !**options);
	if (!*options)
		return false;
	*name = strsep(options, ",");
	if (!*options)
		*options = "";
	return true;
}

static int __init autojoin_check_cluster(const char *name, const char *options)
{
	struct vcs_join_args args = { 0 };
	struct cman_join_opts *parsed;
	char reason[VCS_TEXT_MAX + 1];
	char *rest;
	int err;

	err = vcs_check_name(name);
	if (err) {
		pr_err("join=: \"%s\" is not a valid cluster name\n", name);
		return err;
	}
	err = vcs_check_options(options, &rest, reason, sizeof(reason));
	if (err == -EINVAL && !*reason)
		pr_err("join=%s: options are too long (%zu characters, at most %u)\n",
		       name, strlen(options), VCS_OPTIONS_MAX);
	else if (err == -EINVAL)
		pr_err("join=%s: invalid option \"%s\"\n", name, reason);
	if (err)
		return err;
	parsed = kzalloc(sizeof(*parsed), GFP_KERNEL);
	err = -ENOMEM;
	args.options = rest;
	if (parsed)
		err = cman_join_opts_parse(parsed, &args, reason, sizeof(reason));
	if (err == -EINVAL)
		pr_err("join=%s: %s\n", name, reason);
	kfree(parsed);
	kfree(rest);
	return err;
}

typedef int (*join_fn)(const char *name, const char *options);

/* Call @fn for each cluster in the parameter, and stop at the first error. */
static int autojoin_walk_clusters(join_fn fn)
{
	char *copy, *rest, *name, *options;
	int err = 0;

	if (!join)
		return 0;
	copy = kstrdup(join, GFP_KERNEL);
	if (!copy)
		return -ENOMEM;
	rest = copy;
	while (!err && autojoin_parse_next(&rest, &name, &options))
		err = fn(name, options);
	kfree(copy);
	return err;
}

int __init cman_autojoin_validate_param(void)
{
	return autojoin_walk_clusters(autojoin_check_cluster);
}

static int autojoin_join_cluster(const char *name, const char *options)
{
	int err = vcs_join_cluster(&init_net, name, "cman", options, NULL);

	if (err)
		pr_err("cannot join the cluster %s: error %d%s\n", name, err,
		       err == -EEXIST || err == -EALREADY ?
		       ", already joined" :
		       err == -EINVAL ? ", invalid cluster name" : "");
	return 0;
}

static void autojoin_workfn(struct work_struct *work)
{
	autojoin_walk_clusters(autojoin_join_cluster);
}

static DECLARE_WORK(autojoin_work, autojoin_workfn);

void __init cman_autojoin_start(void)
{
	if (join)
		queue_work(cman_wq, &autojoin_work);
}

void cman_autojoin_stop(void)
{
	cancel_work_sync(&autojoin_work);
}
