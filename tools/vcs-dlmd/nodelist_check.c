// SPDX-License-Identifier: GPL-2.0-only
/*
 * Compares the kernel's nodelist with the list of nodes that this host has saved on disk (the
 * bootstrap record), and updates that file. The check is in vcs-dlmd because every mount involves
 * this program, whereas a node can join the cluster without any user-space program, through the
 * module parameter join=.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <libvcs.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <syslog.h>
#include <unistd.h>
#include "lib/cluster/bootstrap_record.h"
#include "lib/cluster/state_version.h"
#include "kmsg.h"
#include "nodelist_check.h"

#define RETRY_MS	50

struct kernel_nodelist {
	uint64_t config_version;
	uint32_t nr_members;
	struct bootstrap_nodes current;		/* all nodes except tombstones */
	struct bootstrap_nodes to_check;	/* the nodes to compare with the saved list */
};

/*
 * Add one node to the lists in struct kernel_nodelist. An online change can give a node another
 * address, but never drops the node's ID: a removed node leaves a tombstone (safety.rst, T4). A
 * missing ID therefore shows that a node was deleted from the initial nodelist by hand.
 */
static void parse_nodelist_entry(const struct vcs_message *message, void *arg)
{
	uint32_t nodeid = vcs_message_u32(message, VCS_A_NODEID);
	struct kernel_nodelist *nodelist = arg;
	char address[INET6_ADDRSTRLEN] = "";
	size_t len;
	const void *addr = vcs_message_data(message, VCS_A_ADDRESS, &len);

	if (addr)
		inet_ntop(len == sizeof(struct in6_addr) ? AF_INET6 : AF_INET, addr, address,
			  sizeof(address));
	bootstrap_nodes_add(&nodelist->to_check, nodeid, nodelist->config_version ? "" : address);
	if (vcs_message_u32(message, VCS_A_NODELIST_STATE) != VCS_NODELIST_TOMBSTONE)
		bootstrap_nodes_add(&nodelist->current, nodeid, address);
}

static void parse_nodelist(const struct vcs_message *message, void *arg)
{
	struct kernel_nodelist *nodelist = arg;

	nodelist->config_version = vcs_message_u64(message, VCS_A_CONFIG_VERSION);
	vcs_message_for_each(message, VCS_A_NODE, parse_nodelist_entry, nodelist);
}

static void parse_cluster(const struct vcs_message *message, void *arg)
{
	struct kernel_nodelist *nodelist = arg;

	nodelist->nr_members = vcs_message_u32(message, VCS_A_NR_MEMBERS);
}

static int query_cluster(struct vcs_client *client, enum vcs_cmd cmd, const char *cluster,
			 vcs_message_fn fn, void *arg)
{
	vcs_client_begin(client, cmd);
	vcs_client_put_string(client, VCS_A_CLUSTER, cluster);
	return vcs_client_call(client, fn, arg);
}

static int query_nodelist(const char *cluster, struct kernel_nodelist *nodelist)
{
	struct vcs_client *client;
	struct vcs_error e;
	int err = vcs_client_open(&client, &e);

	if (err)
		return err;
	*nodelist = (struct kernel_nodelist){};
	err = query_cluster(client, VCS_CMD_GET_NODELIST, cluster, parse_nodelist, nodelist) ?:
	      query_cluster(client, VCS_CMD_GET_CLUSTER, cluster, parse_cluster, nodelist);
	vcs_client_close(client);
	return err;
}

int nodelist_count_absent_nodes(const char *cluster)
{
	struct kernel_nodelist nodelist;
	int err = query_nodelist(cluster, &nodelist);

	if (err)
		return err == -EOPNOTSUPP ? 0 : err;
	return nodelist.current.nr - MIN(nodelist.nr_members, nodelist.current.nr);
}

/*
 * The check is skipped if the provider has no nodelist in the kernel. Such a provider, for example
 * vcs-corosyncd, stores the nodelist itself.
 */
int nodelist_verify_and_save(const char *cluster, const char *ls_name)
{
	struct kernel_nodelist nodelist;
	struct bootstrap_node omitted;
	const char *error = state_version_check(STATE_DIR);
	enum bootstrap_result result;
	char stored[PATH_MAX];
	int err;

	if (error) {
		log_kmsg(LOG_ERR, "%s: cannot mount: %s", ls_name, error);
		return -EPERM;
	}
	while ((err = query_nodelist(cluster, &nodelist)) == -EAGAIN || err == -EINTR ||
	       err == -ENOMEM || err == -ENOBUFS)
		poll(NULL, 0, RETRY_MS);
	if (err == -EOPNOTSUPP)
		return 0;
	if (err) {
		log_kmsg(LOG_ERR, "%s: cannot mount: cannot read the nodelist: %s", ls_name,
			 strerror(-err));
		return err == -ENOENT ? -ENOTCONN : err;
	}
	/* A module parameter knows nothing of later changes to the votes or to a node's role. */
	snprintf(stored, sizeof(stored), "/etc/vcs/%s.nodelist", cluster);
	if (!nodelist.config_version && !access(stored, F_OK)) {
		log_kmsg(LOG_ERR,
			 "%s: cannot mount: this node has joined without its stored nodelist, %s; join with \"vcsctl cluster up %s\"",
			 ls_name, stored, cluster);
		return -EPERM;
	}
	result = bootstrap_record_check(cluster, &nodelist.to_check, &omitted);
	if (result == BOOTSTRAP_RECORD_DAMAGED) {
		log_kmsg(LOG_ERR, "%s: cannot mount: " BOOTSTRAP_RECORD_PATH
			 " is damaged or unreadable; copy it from another node", ls_name, cluster);
		return -EPERM;
	}
	if (result == BOOTSTRAP_NODE_OMITTED) {
		log_kmsg(LOG_ERR,
			 "%s: cannot mount: the nodelist omits node %u (%s); see vcs-dlmd(8)",
			 ls_name, omitted.nodeid, omitted.address);
		return -EPERM;
	}
	if (nodelist.nr_members == nodelist.current.nr &&
	    !bootstrap_record_update(cluster, &nodelist.current))
		log_kmsg(LOG_WARNING, "cannot write " BOOTSTRAP_RECORD_PATH ": %m", cluster);
	return 0;
}
