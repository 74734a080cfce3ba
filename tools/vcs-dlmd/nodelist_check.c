// SPDX-License-Identifier: GPL-2.0-only
/*
 * Compares the kernel's nodelist with the list of nodes that this host has saved on disk (the
 * bootstrap record), and updates that file. The check is in vcs-dlmd because every mount involves
 * this program, whereas a node can join the cluster without any user-space program, through the
 * module parameter join=.
 */
#include <poll.h>
#include <sys/param.h>
#include "lib/cluster/bootstrap_record.h"
#include "lib/cluster/conf.h"
#include "lib/cluster/nodelist.h"
#include "lib/cluster/state_version.h"
#include "lib/sys/strbuf.h"
#include "kmsg.h"
#include "nodelist_check.h"

#define RETRY_MS	50

static void parse_nr_members(const struct vcs_message *message, void *nr)
{
	*(uint32_t *)nr = vcs_message_u32(message, VCS_A_NR_MEMBERS);
}

static int query(const char *cluster, struct nodelist *nodelist, uint32_t *nr_members)
{
	struct vcs_client *client;
	int err = vcs_client_open(&client, NULL);

	if (err)
		return err;
	err = nodelist_read(nodelist, client, cluster);
	if (!err) {
		vcs_client_begin(client, VCS_CMD_GET_CLUSTER);
		vcs_client_put_string(client, VCS_A_CLUSTER, cluster);
		err = vcs_client_call(client, parse_nr_members, nr_members);
	}
	vcs_client_close(client);
	return err;
}

int nodelist_count_absent_nodes(const char *cluster)
{
	DEFINE_NODELIST(nodelist);
	uint32_t nr_members = 0;
	int err = query(cluster, &nodelist, &nr_members);

	if (err)
		return err == -EOPNOTSUPP ? 0 : err;
	nodelist_drop_tombstones(&nodelist);
	return nodelist.nr - MIN(nr_members, nodelist.nr);
}

/*
 * An online change can give a node another address, but never drops the node's ID: a removed node
 * leaves a tombstone (safety.rst, T4). A missing ID therefore shows that a node was deleted from
 * the initial nodelist by hand.
 */
static int check_record(const char *cluster, const char *ls_name, struct nodelist copy)
{
	struct cluster_node omitted;

	nodelist_for_each(node, &copy)
		if (copy.config_version)
			node->links[0] = (struct link_addr){};
	enum bootstrap_result result =
		bootstrap_record_check(cluster, copy.nodes, copy.nr, &omitted);

	explicit_bzero(&copy, sizeof(copy));
	if (result == BOOTSTRAP_RECORD_DAMAGED)
		return refuse_mount(EPERM, ls_name, BOOTSTRAP_RECORD_PATH
				    " is damaged or unreadable; copy it from another node",
				    cluster);
	if (result == BOOTSTRAP_NODE_OMITTED)
		return refuse_mount(EPERM, ls_name,
				    "the nodelist omits node %u (%s); see vcs-dlmd(8)",
				    omitted.nodeid, link_addr_format(omitted.links).text);
	return 0;
}

int nodelist_verify_and_save(const char *cluster, const char *ls_name)
{
	const char *error = state_version_check(STATE_DIR);
	DEFINE_NODELIST(nodelist);
	uint32_t nr_members = 0;
	autofree char *stored = format(CONF_DIR "/%s.nodelist", cluster);
	int err;

	if (error)
		return refuse_mount(EPERM, ls_name, "%s", error);
	while ((err = query(cluster, &nodelist, &nr_members)) == -EAGAIN || err == -EINTR ||
	       err == -ENOMEM || err == -ENOBUFS)
		poll(NULL, 0, RETRY_MS);
	/* A provider without a nodelist in the kernel, such as vcs-corosyncd, stores it itself. */
	if (err == -EOPNOTSUPP)
		return 0;
	if (err)
		return refuse_mount(err == -ENOENT ? ENOTCONN : -err, ls_name,
				    "cannot read the nodelist: %s", strerror(-err));
	/* A module parameter knows nothing of later changes to the votes or to a node's role. */
	if (!nodelist.config_version && !access(stored, F_OK))
		return refuse_mount(EPERM, ls_name,
				    "this node has joined without its stored nodelist, %s; join with \"vcsctl cluster up %s\"",
				    stored, cluster);
	err = check_record(cluster, ls_name, nodelist);
	nodelist_drop_tombstones(&nodelist);
	if (!err && nr_members == nodelist.nr &&
	    !bootstrap_record_update(cluster, nodelist.nodes, nodelist.nr))
		log_kmsg(LOG_WARNING, "cannot write " BOOTSTRAP_RECORD_PATH ": %m", cluster);
	return err;
}
