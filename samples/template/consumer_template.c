// SPDX-License-Identifier: GPL-2.0-only
/*
 * A minimal consumer that only logs its callbacks. Copy it to start your own. The page "Writing a
 * kernel consumer" of the manual shows and explains this file.
 */
#define pr_fmt(fmt) KBUILD_MODNAME ": " fmt

#include <linux/module.h>
#include <linux/vcs.h>
#include <net/net_namespace.h>

static char *cluster;
module_param(cluster, charp, 0444);
MODULE_PARM_DESC(cluster, "name of the cluster");

static void template_stop(struct vcs_listener *listener)
{
	/* Block new work, and let the work in progress complete. */
	pr_info("stopped\n");
	vcs_listener_stopped(listener);
}

static void template_start(struct vcs_listener *listener,
			   const struct vcs_change *change)
{
	const struct vcs_group_member *m;
	u32 i;

	if (change->first)
		pr_info("new group: recovering all slots\n");
	for (i = 0; i < change->nr_failed; i++) {
		m = &change->failed[i];
		pr_info("recovering slot %u of failed member %s\n", m->slot, m->hostname);
	}
	for (i = 0; i < change->nr_members; i++) {
		m = &change->members[i];
		pr_info("node %u (%s) has slot %u\n",
			m->nodeid, m->hostname, m->slot);
	}
	vcs_listener_done(listener, change->id, 0);
}

static void template_finish(struct vcs_listener *listener)
{
	/* All members have recovered. Allow new work. */
	pr_info("running\n");
}

static void template_cluster_changed(struct vcs_listener *listener,
				     bool quorate)
{
	/* Without quorum, do not report any request as completed to your clients. */
	pr_info("the cluster is %s\n", quorate ? "quorate" : "not quorate");
}

static void template_ended(struct vcs_listener *listener, int error)
{
	/* Stop all I/O and discard cached state before unregistering. */
	pr_warn("listener ended with error %d\n", error);
	vcs_unregister_listener(listener);

	/* After an eviction, register again; the listener waits until this node has rejoined. */
	if (error == -ECONNABORTED && vcs_register_listener(listener))
		pr_err("cannot register the listener again after the eviction\n");
}

static const struct vcs_listener_ops template_ops = {
	.stop = template_stop,
	.start = template_start,
	.finish = template_finish,
	.cluster_changed = template_cluster_changed,
	.ended = template_ended,
};

static struct vcs_listener template_listener = {
	.net = &init_net,
	.name = "template",
	.level = VCS_LEVEL_USER,
	.owner = THIS_MODULE,
	.ops = &template_ops,
};

static int __init template_init(void)
{
	if (!cluster) {
		pr_err("the parameter cluster=NAME is required\n");
		return -EINVAL;
	}
	template_listener.cluster = cluster;
	return vcs_register_listener(&template_listener);
}
module_init(template_init);

static void __exit template_exit(void)
{
	/* Complete all I/O first: after a clean leave, no member recovers this node's work. */
	vcs_unregister_listener(&template_listener);
}
module_exit(template_exit);

MODULE_DESCRIPTION("Virtual Cluster Switch: consumer template");
MODULE_LICENSE("GPL");
