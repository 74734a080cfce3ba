// SPDX-License-Identifier: GPL-2.0-only
/* Decides whether this host may fence a node, and whether it may power the node on again. */
#include "lib/cluster/declared_off.h"
#include "fenced.h"

#define REASON_SAME_DEVICE \
	"fence.conf gives the target and another node the same device: see vcs-fenced -t"
#define REASON_NO_NODELIST \
	"cannot read the nodelist; if the node is still in the cluster, power it on manually"

struct vcs_client *cluster_request(struct fenced *f, enum vcs_cmd cmd, const char *cluster)
{
	vcs_client_begin(f->client, cmd);
	vcs_client_put_string(f->client, VCS_A_CLUSTER, cluster);
	return f->client;
}

bool is_transient_error(int err)
{
	return err == -ENOBUFS || err == -EAGAIN || err == -ENOMEM;
}

/*
 * fence.conf may be outdated if vcsctl has not stored the current nodelist yet, and the nodelist's
 * user data either has newer sections of fence.conf or cannot be parsed.
 */
static void note_if_fence_conf_outdated(const struct vcs_message *message, void *outdated)
{
	uint64_t stored = vcs_message_u64(message, VCS_A_STORED_VERSION);
	size_t len = 0;
	const char *text = vcs_message_data(message, VCS_A_USER_DATA, &len);

	if (!len || stored >= vcs_message_u64(message, VCS_A_CONFIG_VERSION))
		return;

	json_auto_t *user_data = json_loadb(text, len, 0, NULL);

	*(bool *)outdated = !json_is_object(user_data) ||
			    fence_conf_changed_since_version(user_data, stored);
}

const char *load_config_for_cluster(struct fenced *f, const char *cluster)
{
	bool outdated = false;
	/*
	 * An outdated fence.conf could power off the wrong host. vcsctl writes the file before it
	 * marks the nodelist as stored, so asking first never loads an old file.
	 */
	int err = vcs_client_call(cluster_request(f, VCS_CMD_GET_NODELIST, cluster),
				  note_if_fence_conf_outdated, &outdated);

	if (is_transient_error(err) || outdated)
		return "fence.conf may be outdated (nodelist not saved yet): see vcsctl check";
	if (!fenced_load_config(f))
		return "fence.conf is invalid: see vcs-fenced -t";
	/*
	 * With two_node, one vote is enough for quorum, and the nodes race to fence each other. A
	 * witness cannot be fenced, so it would always win the race, and would power off the only
	 * node that has storage.
	 */
	if (cluster_attr_read_u32(cluster, "quorum") == 1 && local_node_is_witness(f, cluster))
		return "a witness must not fence in a two-node cluster: see vcsctl check";
	return NULL;
}

static void count_message(const struct vcs_message *, void *count)
{
	++*(unsigned int *)count;
}

/*
 * A node ID can mean a different machine in each cluster. Unless clusters= is set, the [node N]
 * sections without a cluster name therefore apply to a single cluster. That cluster is chosen at
 * the first fence request that arrives while this node is in exactly one cluster.
 */
static bool unnamed_sections_apply_to(struct fenced *f, const char *cluster)
{
	unsigned int joined = 0;

	if (!*f->cluster) {
		vcs_client_begin(f->client, VCS_CMD_GET_CLUSTER);
		if (!vcs_client_dump(f->client, count_message, &joined) && joined == 1)
			snprintf(f->cluster, sizeof(f->cluster), "%s", cluster);
	}
	return !strcmp(f->cluster, cluster);
}

const char *reason_cannot_fence(struct fenced *f, const char *cluster, uint32_t nodeid,
				const struct target *target)
{
	if (config_is_witness(f->config, cluster, nodeid))
		return "a witness cannot be fenced: power it off and run \"vcsctl fence confirm\"";
	if (!target)
		return "no agent is configured for the target in fence.conf";
	if (target->duplicate_nodeid)
		return REASON_SAME_DEVICE;
	if (!target->cluster && !f->config->nr_clusters && !unnamed_sections_apply_to(f, cluster))
		return "fence.conf does not name the cluster: use [node CLUSTER/N] or clusters=";
	return NULL;
}

struct nodelist_search {
	uint32_t nodeid;
	const char *reason;
};

/* A removed or outdated node has an old nodelist, with which it could form a second cluster. */
static void note_if_node_has_old_nodelist(const struct vcs_message *node, void *arg)
{
	struct nodelist_search *search = arg;

	if (vcs_message_u32(node, VCS_A_NODEID) != search->nodeid)
		return;
	if (vcs_message_u32(node, VCS_A_NODELIST_STATE) != VCS_NODELIST_ACTIVE)
		search->reason = "it was removed from the cluster";
	else if (vcs_message_bool(node, VCS_A_OUTDATED))
		search->reason = "it was missing when quorum was forced";
}

static void search_nodelist(const struct vcs_message *message, void *arg)
{
	vcs_message_for_each(message, VCS_A_NODE, note_if_node_has_old_nodelist, arg);
}

const char *reason_to_keep_node_off(struct fenced *f, const char *cluster, uint32_t nodeid)
{
	struct nodelist_search search = { .nodeid = nodeid };

	if (declared_off_is_recorded(cluster, nodeid))
		return "an administrator has declared it powered off";
	if (is_transient_error(vcs_client_call(cluster_request(f, VCS_CMD_GET_NODELIST, cluster),
					       search_nodelist, &search)))
		return REASON_NO_NODELIST;
	return search.reason;
}
