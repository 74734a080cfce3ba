// SPDX-License-Identifier: GPL-2.0-only
/*
 * A minimal provider: a single-node cluster. Copy it to start your own.
 *
 * The provider publishes one quorate view that contains only the local node. It does not implement
 * agreed messages, so it supports only observers. Any other listener can register, but the core
 * then rejects it by calling its ended() with -EOPNOTSUPP.
 *
 * Rules for every provider:
 *
 * - join() sets the local node ID, starts joining and returns. The provider calls into the core
 *   from its own context, here a work item, and may do so before join() has returned.
 * - The join is complete with the first published view that contains the local node. If the join
 *   fails, call vcs_join_failed() once.
 * - Publish a view before reporting its quorum state. vcs_set_quorate() fails unless the UUID and
 *   generation that it is given match the current view.
 * - leave() is called once for each successful join(), at any time. leave() must stop all further
 *   calls into the core and wait for those in progress.
 * - The cluster pointer is valid from join() until leave() returns. The core holds a reference on
 *   the module while the cluster exists.
 *
 * No locking is needed: join() initializes struct template before it queues the work item, and
 * leave() waits for the work item with cancel_work_sync() before it frees the structure.
 */
#include <linux/module.h>
#include <linux/random.h>
#include <linux/slab.h>
#include <linux/workqueue.h>
#include <linux/vcs_provider.h>

struct template {
	struct vcs_cluster *cluster;
	struct work_struct publish;
	u32 nodeid;
};

static void template_publish_view(struct work_struct *work)
{
	struct template *t = container_of(work, struct template, publish);
	struct vcs_member self = {
		.incarnation = vcs_cluster_incarnation(t->cluster),
		.joined_generation = 1,
		.nodeid = t->nodeid,
		.votes = 1,
	};
	struct vcs_view_update update = {
		.generation = 1,
		.expected_votes = 1,
		.quorum = 1,
		.members = &self,
		.nr_members = 1,
	};
	int err;

	/* A cluster that forms from scratch gets a new random UUID. */
	get_random_bytes(&update.uuid, sizeof(update.uuid));
	err = vcs_publish_view(t->cluster, &update, NULL);
	if (err) {
		vcs_join_failed(t->cluster, err, "the VCS core rejected the first view");
		return;
	}
	vcs_set_quorate(t->cluster, &update.uuid, update.generation, true, "single-node cluster");
}

/* Parse the only option, nodeid=N, which defaults to 1. */
static int template_parse_options(struct vcs_cluster *cluster, const char *options, u32 *nodeid)
{
	char reason[VCS_REASON_MAX + 1];

	*nodeid = 1;
	if (!*options)
		return 0;
	if (strncmp(options, "nodeid=", 7) || kstrtou32(options + 7, 10, nodeid) || !*nodeid) {
		snprintf(reason, sizeof(reason),
			 "expected nodeid=N with N > 0, not \"%s\"", options);
		vcs_join_failed(cluster, -EINVAL, reason);
		return -EINVAL;
	}
	return 0;
}

static int template_join(struct vcs_cluster *cluster, const struct vcs_join_args *args)
{
	struct template *t;
	u32 nodeid;
	int err;

	if (args->nr_nodes > 1) {
		vcs_join_failed(cluster, -EINVAL, "the template supports only one node");
		return -EINVAL;
	}
	err = template_parse_options(cluster, args->options, &nodeid);
	if (err)
		return err;
	err = vcs_set_local_node(cluster, nodeid);
	if (err) {
		vcs_join_failed(cluster, err,
				"this node is still using the cluster in another network namespace");
		return err;
	}
	t = kzalloc(sizeof(*t), GFP_KERNEL);
	if (!t)
		return -ENOMEM;
	t->cluster = cluster;
	t->nodeid = nodeid;
	INIT_WORK(&t->publish, template_publish_view);
	vcs_set_provider_data(cluster, t);
	schedule_work(&t->publish);
	return 0;
}

/* Ignore @how: with a single node, a clean leave and a failure need the same handling. */
static void template_leave(struct vcs_cluster *cluster, enum vcs_leave_how how)
{
	struct template *t = vcs_provider_data(cluster);

	cancel_work_sync(&t->publish);
	vcs_set_provider_data(cluster, NULL);
	kfree(t);
}

static const struct vcs_provider_ops template_ops = {
	.join = template_join,
	.leave = template_leave,
};

static struct vcs_provider template_provider = {
	.name = "template",
	.owner = THIS_MODULE,
	.features = VCS_FEATURE_NODELIST,
	.ops = &template_ops,
};

static int __init template_init(void)
{
	/* Register the provider last, because the core may call join() immediately. */
	return vcs_register_provider(&template_provider);
}
module_init(template_init);

static void __exit template_exit(void)
{
	/* No cluster uses the provider any more: each cluster holds a reference on this module. */
	vcs_unregister_provider(&template_provider);
}
module_exit(template_exit);

MODULE_DESCRIPTION("Virtual Cluster Switch: provider template");
MODULE_LICENSE("GPL");
MODULE_ALIAS_VCS_PROVIDER("template");
