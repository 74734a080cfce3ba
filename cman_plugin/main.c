// SPDX-License-Identifier: GPL-2.0-only
/*
 * The in-kernel provider "cman": its ops, and the module. No lock.
 */
#include <linux/module.h>
#include <linux/random.h>
#include <linux/slab.h>
#include <vcs_version.h>

#include "autojoin.h"
#include "engine.h"
#include "instance.h"
#include "keyfile.h"
#include "liveness.h"
#include "shell.h"
#include "show.h"
#include "table.h"

#define LEAVE_TIMEOUT_MS	1800

struct workqueue_struct *cman_wq;

/* Says why, where the administrator looks for it. */
__printf(3, 4)
static int refuse_join(struct vcs_cluster *cluster, int err, const char *fmt, ...)
{
	char why[VCS_REASON_MAX + 1];
	va_list args;

	va_start(args, fmt);
	vscnprintf(why, sizeof(why), fmt, args);
	va_end(args);
	vcs_join_failed(cluster, err, why);
	return err;
}

static int load_key(struct vcs_cluster *cluster, struct cman_key *key)
{
	const char *name = vcs_cluster_name(cluster);
	const char *why;
	int err = cman_key_load(name, key, &why);

	if (!err)
		return 0;
	if (why)
		return refuse_join(cluster, err, "/lib/firmware/vcs/%s.key %s",
				   name, why);
	if (err != -ENOENT)
		return refuse_join(cluster, err, "cannot read /lib/firmware/vcs/%s.key",
				   name);
	return refuse_join(cluster, -ENOKEY,
			   "no key: vcsctl join -K FILE, or a file /lib/firmware/vcs/%s.key, or auth=none",
			   name);
}

static int get_key(struct vcs_cluster *cluster, const struct cman_join *join,
		   const struct vcs_join_args *args, struct cman_key *key)
{
	if (join->no_auth) {
		*key = cman_no_key;
		vcs_log(cluster, VCS_LOG_PROVIDER, 0, 0,
			"auth=none: whoever can send packets can pose as a node");
		return 0;
	}
	if (!args->key)
		return load_key(cluster, key);
	memcpy(key->bytes, args->key, sizeof(key->bytes));
	if (cman_key_is_usable(key))
		return 0;
	return refuse_join(cluster, -EINVAL, "the key has only zeros: make one with vcsctl create");
}

static int refuse_start(struct vcs_cluster *cluster,
			const struct cman_join *join, int err)
{
	switch (err) {
	case -EADDRINUSE:
		return refuse_join(cluster, err,
				   "UDP port %u is in use: choose another by port=, or in peers=",
				   join->port);
	case -EBUSY:
		return refuse_join(cluster, err,
				   "node %u still does I/O on this machine, in another network namespace: unmount there",
				   join->nodeid);
	case -EADDRNOTAVAIL:
		return refuse_join(cluster, err,
				   "bind= is no address of this machine: write one that is, or leave it out");
	case -EAFNOSUPPORT:
	case -EPFNOSUPPORT:
		return refuse_join(cluster, err,
				   "this kernel has no IPv6, or no IPv4, of which there is an address in peers= or bind=");
	default:
		return refuse_join(cluster, err, "cannot start on UDP port %u",
				   join->port);
	}
}

static int start_engine(struct vcs_cluster *cluster,
			const struct cman_join *join,
			const struct vcs_join_args *args)
{
	struct cman_engine *engine;
	struct cman_key key;
	const char *why = NULL;
	int err;

	err = get_key(cluster, join, args, &key);
	if (err)
		return err;
	engine = cman_engine_new(cluster, join, &key, &why);
	cman_key_wipe(&key);
	if (IS_ERR(engine))
		return refuse_join(cluster, PTR_ERR(engine), "%s",
				   why ?: "no memory");
	vcs_set_provider_data(cluster, engine);
	err = cman_engine_start(engine, join);
	if (err) {
		cman_engine_stop(engine);
		vcs_set_provider_data(cluster, NULL);
		cman_engine_free(engine);
		return refuse_start(cluster, join, err);
	}
	return 0;
}

static int cman_join(struct vcs_cluster *cluster,
		     const struct vcs_join_args *args)
{
	char why[VCS_TEXT_MAX + 1];
	struct cman_join *join;
	int err;

	join = kzalloc(sizeof(*join), GFP_KERNEL);
	if (!join)
		return -ENOMEM;
	err = cman_join_parse(join, args, why, sizeof(why));
	if (err == -EINVAL)
		refuse_join(cluster, err, "%s", why);
	/* Nonces must never meet again, not even those of an early boot. */
	if (!err)
		err = wait_for_random_bytes();
	if (!err)
		err = start_engine(cluster, join, args);
	kfree(join);
	return err;
}

static void cman_leave(struct vcs_cluster *cluster, enum vcs_leave_how how)
{
	struct cman_engine *engine = vcs_provider_data(cluster);

	if (how == VCS_LEAVE_HOW_CLEAN &&
	    !cman_engine_leave(engine, LEAVE_TIMEOUT_MS))
		vcs_leave_unacked(cluster);
	cman_engine_stop(engine);
	cman_engine_free(engine);
}

static int cman_submit(struct vcs_cluster *cluster, const void *data,
		       size_t len)
{
	return cman_engine_submit(vcs_provider_data(cluster), data, len);
}

static void cman_fenced(struct vcs_cluster *cluster, u64 cookie,
			enum vcs_fence_result result)
{
	cman_engine_fenced(vcs_provider_data(cluster), cookie,
			   result == VCS_FENCE_SUCCESS);
}

static int cman_state_off(struct vcs_cluster *cluster, u32 nodeid)
{
	return cman_engine_off(vcs_provider_data(cluster), nodeid);
}

static void cman_get_table(struct vcs_cluster *cluster, struct vcs_nodelist *table)
{
	cman_table_get(vcs_provider_data(cluster), table);
}

static int cman_set_table(struct vcs_cluster *cluster, const struct vcs_nodelist *table, bool force)
{
	return cman_engine_change(vcs_provider_data(cluster), table, force);
}

static int cman_table_stored(struct vcs_cluster *cluster, u64 number)
{
	return cman_engine_stored(vcs_provider_data(cluster), number);
}

static void cman_show(struct vcs_cluster *cluster, struct seq_file *seq)
{
	cman_engine_show(vcs_provider_data(cluster), seq);
}

static const struct vcs_provider_ops cman_ops = {
	.join = cman_join,
	.leave = cman_leave,
	.submit = cman_submit,
	.fenced = cman_fenced,
	.confirm_off = cman_state_off,
	.get_nodelist = cman_get_table,
	.set_nodelist = cman_set_table,
	.nodelist_stored = cman_table_stored,
	.show = cman_show,
};

static struct vcs_provider cman_provider = {
	.name = "cman",
	.owner = THIS_MODULE,
	.api = VCS_PROVIDER_API,
	.size = sizeof(cman_ops),
	.features = VCS_FEATURE_AGREED_MSGS | VCS_FEATURE_PREQUORUM_FENCE |
		    VCS_FEATURE_NODELIST,
	.ops = &cman_ops,
};

static int __init cman_init(void)
{
	int err;

	err = cman_autojoin_check();
	if (err)
		return err;
	cman_wq = alloc_workqueue("cman", WQ_UNBOUND | WQ_MEM_RECLAIM |
				  WQ_HIGHPRI, 0);
	if (!cman_wq)
		return -ENOMEM;
	cman_liveness_start(cman_wq);
	err = cman_transport_start();
	if (err)
		goto destroy_wq;
	err = vcs_register_provider(&cman_provider);
	if (err)
		goto stop_transport;
	cman_autojoin_start();
	return 0;

stop_transport:
	cman_transport_stop();
destroy_wq:
	destroy_workqueue(cman_wq);
	return err;
}

static void __exit cman_exit(void)
{
	cman_autojoin_stop();
	vcs_unregister_provider(&cman_provider);
	cman_liveness_stop();
	cman_transport_stop();
	destroy_workqueue(cman_wq);
}

module_init(cman_init);
module_exit(cman_exit);
MODULE_DESCRIPTION("Virtual Cluster Switch: the in-kernel provider");
MODULE_LICENSE("GPL");
MODULE_VERSION(VCS_VERSION);
MODULE_ALIAS_VCS_PROVIDER("cman");
