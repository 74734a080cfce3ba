// SPDX-License-Identifier: GPL-2.0-only
/*
 * The netlink commands GET_NODELIST, SET_NODELIST and NODELIST_STORED. The provider owns the
 * nodelist. The core only adds a check for pending fences, because the provider has no access to
 * the fence list.
 *
 * Locking: the provider is called under cluster.lock, and only while provider_calls_closed is
 * false. Teardown sets that flag under the same lock before it calls leave(), so these calls cannot
 * race with leave().
 */
#include <linux/mm.h>
#include <linux/nospec.h>
#include <vcs_disk_list.h>

#include "fence/fence.h"
#include "fence/unfence.h"
#include "netlink.h"
#include "vcs_address.h"

/* Size of a GET_NODELIST reply. The attributes of one node take less than 256 bytes. */
#define REPLY_SIZE	(GENLMSG_DEFAULT_SIZE + VCS_NODELIST_MAX_NODES * 256 + VCS_USER_DATA_MAX + \
			 VCS_NODELIST_BLOB_MAX)

static const struct {
	int err;
	const char *text;
} nodelist_errors[] = {
	{ -EOPNOTSUPP,
	  "CLUSTER: the provider has its own nodelist; change it in the provider's configuration" },
	{ -ENOTCONN,
	  "CLUSTER: this node is not a quorate member; run the command on a quorate node" },
	{ -ESTALE, "CONFIG_VERSION: the nodelist has changed in the meantime; see GET_NODELIST" },
	{ -EBUSY,
	  "another nodelist change is in progress, or the cluster has just formed; try again" },
	{ -EAGAIN, "cannot remove a node while its fence is pending; see GET_FENCE" },
	{ -EINVAL,
	  "invalid nodelist change; check that the addresses are unique and that a node has a vote"
	},
	{ -E2BIG, "the nodelist is too large; start the nodes that are down and try again" },
	{ -EAFNOSUPPORT,
	  "ADDRESS: must be unicast and, on link 0, in the same family as the other nodes" },
	{ -ERANGE, "FAILURE_TIMEOUT_MS: must be at least three heartbeat intervals" },
	{ -ENOKEY, "CLUSTER: has no cluster key, because this node joined with auth=none" },
	{ -EPROTONOSUPPORT,
	  "a member cannot save this nodelist to disk; start the VCS systemd unit on that node"
	},
	{ -EHOSTDOWN,
	  "cannot add a node until the nodes that were missing when quorum was forced have rejoined"
	},
	{ -ENOLINK, "too few nodes of the new nodelist are online; start the missing nodes first" },
	{ -EISCONN,
	  "forced change refused: a majority of the nodes is online; make the change without forcing it"
	},
	{ -EADDRINUSE,
	  "forced change refused: a node that should be powered off is still reachable; power it off"
	},
	{ -EIDRM, "this node was removed from the cluster; run the command on a remaining node" },
};

static int set_nodelist_error_extack(struct genl_info *info, int err)
{
	size_t i;

	for (i = 0; i < ARRAY_SIZE(nodelist_errors); i++)
		if (nodelist_errors[i].err == err)
			vcs_nl_error(info->extack, NULL, err, nodelist_errors[i].text);
	return err;
}

static int parse_link(const struct nlattr *nest, struct vcs_nodelist_entry *node, u16 port,
		      struct netlink_ext_ack *extack)
{
	const struct nlattr *number = nla_find_nested(nest, VCS_A_LINK_NUMBER);
	const struct nlattr *address = nla_find_nested(nest, VCS_A_ADDRESS);
	struct sockaddr_storage *addr;

	if (!number || !address)
		return vcs_nl_error(extack, nest, -EINVAL, "LINK: needs LINK_NUMBER and ADDRESS");
	/* The netlink policy has checked the attribute lengths and the range of LINK_NUMBER. */
	addr = &node->addr[array_index_nospec(nla_get_u32(number), VCS_LINKS_MAX)];
	if (addr->ss_family)
		return vcs_nl_error(extack, number, -EINVAL,
				    "LINK_NUMBER: must be nonzero, and unique within a node");
	vcs_address_from_attr(addr, address, port);
	return 0;
}

static int parse_node(const struct nlattr *nest, struct vcs_nodelist_entry *node,
		      struct netlink_ext_ack *extack)
{
	struct nlattr *attrs[VCS_A_MAX + 1];
	const struct nlattr *attr;
	int err, rem;
	u16 port;

	err = nla_parse_nested(attrs, VCS_A_MAX, nest, vcs_nodelist_entry_nl_policy, extack);
	if (!err && attrs[VCS_A_HAS_STORED])
		err = vcs_nl_error(extack, attrs[VCS_A_HAS_STORED], -EINVAL,
				   "HAS_STORED is valid only in a reply");
	if (!err)
		err = vcs_nl_require_attr(attrs, extack, VCS_A_NODEID);
	if (!err)
		err = vcs_nl_require_attr(attrs, extack, VCS_A_ADDRESS);
	if (err)
		return err;
	node->nodeid = nla_get_u32(attrs[VCS_A_NODEID]);
	node->votes = attrs[VCS_A_VOTES] ? nla_get_u32(attrs[VCS_A_VOTES]) : 1;
	if (attrs[VCS_A_NODELIST_STATE])
		node->state = nla_get_u32(attrs[VCS_A_NODELIST_STATE]);
	if (node->nodeid > VCS_NODEID_MAX)
		return vcs_nl_error(extack, attrs[VCS_A_NODEID], -EINVAL,
				    "NODEID: above 2147483647, which the DLM cannot use; choose a lower ID");
	port = attrs[VCS_A_PORT] ? nla_get_u16(attrs[VCS_A_PORT]) : 0;
	vcs_address_from_attr(&node->addr[0], attrs[VCS_A_ADDRESS], port);
	nla_for_each_nested(attr, nest, rem) {
		err = nla_type(attr) == VCS_A_LINK ? parse_link(attr, node, port, extack) : 0;
		if (err)
			return err;
	}
	return 0;
}

int vcs_nl_parse_nodes(struct genl_info *info, struct vcs_nodelist_entry *nodes, u32 max)
{
	const struct nlattr *attr;
	int count = 0, rem, err;

	nlmsg_for_each_attr(attr, info->nlhdr, GENL_HDRLEN, rem) {
		if (nla_type(attr) != VCS_A_NODE)
			continue;
		if (count == max)
			return vcs_nl_error(info->extack, NULL, -EINVAL,
					    "NODE: too many nodes; the limit is 1024 for a join and 64 for a change");
		err = nodes ? parse_node(attr, &nodes[count], info->extack) : 0;
		if (err)
			return err;
		count++;
	}
	return count;
}

/*
 * Looks up the cluster named in the request, takes a reference and takes cluster.lock. Returns an
 * ERR_PTR() and sets the extack if the lookup fails, or if the provider is inactive or has no
 * nodelist ops.
 */
static struct vcs_cluster *cluster_get_and_lock(struct genl_info *info)
{
	struct vcs_cluster *cluster;
	int err;

	cluster = vcs_nl_cluster_get(genl_info_net(info), info->attrs, info->extack);
	if (IS_ERR(cluster))
		return cluster;
	mutex_lock(&cluster->lock);
	if (!cluster->provider_joined || cluster->provider_calls_closed)
		err = -ENOTCONN;
	else if (!cluster->provider->nodelist_ops)
		err = -EOPNOTSUPP;
	else
		return cluster;
	mutex_unlock(&cluster->lock);
	vcs_cluster_put(cluster);
	return ERR_PTR(set_nodelist_error_extack(info, err));
}

static void cluster_unlock_and_put(struct vcs_cluster *cluster)
{
	mutex_unlock(&cluster->lock);
	vcs_cluster_put(cluster);
}

static bool put_link(struct sk_buff *skb, const struct vcs_nodelist_entry *node, u32 link)
{
	struct nlattr *nest = nla_nest_start(skb, VCS_A_LINK);

	if (!nest || nla_put_u32(skb, VCS_A_LINK_NUMBER, link) ||
	    vcs_address_put_attr(skb, VCS_A_ADDRESS, &node->addr[link]) ||
	    nla_put_u32(skb, VCS_A_LINK_STATE, node->link_state[link]))
		return false;
	nla_nest_end(skb, nest);
	return true;
}

static bool put_node(struct sk_buff *skb, const struct vcs_nodelist_entry *node)
{
	u16 port = ntohs(((const struct sockaddr_in *)&node->addr[0])->sin_port);
	struct nlattr *nest = nla_nest_start(skb, VCS_A_NODE);
	u32 link;

	if (!nest || nla_put_u32(skb, VCS_A_NODEID, node->nodeid) ||
	    vcs_address_put_attr(skb, VCS_A_ADDRESS, &node->addr[0]) ||
	    (port && nla_put_u16(skb, VCS_A_PORT, port)) ||
	    nla_put_u32(skb, VCS_A_VOTES, node->votes) ||
	    nla_put_u32(skb, VCS_A_NODELIST_STATE, node->state) ||
	    (node->has_stored && nla_put_flag(skb, VCS_A_HAS_STORED)) ||
	    (node->outdated && nla_put_flag(skb, VCS_A_OUTDATED)))
		return false;
	for (link = 0; link < VCS_LINKS_MAX; link++)
		if (node->addr[link].ss_family && !put_link(skb, node, link))
			return false;
	nla_nest_end(skb, nest);
	return true;
}

static bool put_nodelist(struct sk_buff *skb, const struct vcs_nodelist *nodelist)
{
	u64 stored = nodelist->local.stored;
	u32 i;

	if (vcs_nl_put_u64(skb, VCS_A_CONFIG_VERSION, nodelist->config_version) ||
	    (stored && vcs_nl_put_u64(skb, VCS_A_STORED_VERSION, stored - 1)) ||
	    nla_put_u32(skb, VCS_A_LOCAL_NODE, nodelist->local.nodeid) ||
	    (nodelist->two_node && nla_put_flag(skb, VCS_A_TWO_NODE)) ||
	    nla_put_u32(skb, VCS_A_DELAY_MS, nodelist->fence_delay_ms) ||
	    nla_put_u32(skb, VCS_A_FAILURE_TIMEOUT_MS, nodelist->failure_timeout_ms) ||
	    nla_put_u32(skb, VCS_A_NR_KEYS, nodelist->nr_keys) ||
	    (nodelist->local.has_key &&
	     nla_put(skb, VCS_A_KEY, VCS_KEY_LEN, nodelist->local.key)) ||
	    nla_put(skb, VCS_A_USER_DATA, nodelist->user_data_len, nodelist->user_data) ||
	    (nodelist->local.blob_len &&
	     nla_put(skb, VCS_A_NODELIST_BLOB, nodelist->local.blob_len, nodelist->local.blob)))
		return false;
	for (i = 0; i < nodelist->nr_nodes; i++)
		if (!put_node(skb, &nodelist->nodes[i]))
			return false;
	return true;
}

static int nodelist_send_reply(struct genl_info *info, const struct vcs_nodelist *nodelist)
{
	struct sk_buff *skb = genlmsg_new(REPLY_SIZE, GFP_KERNEL);
	void *hdr;

	if (!skb)
		return -ENOMEM;
	hdr = genlmsg_put_reply(skb, info, &vcs_genl_family, 0, VCS_CMD_GET_NODELIST);
	if (!hdr || !put_nodelist(skb, nodelist)) {
		nlmsg_free(skb);
		return -EMSGSIZE;
	}
	genlmsg_end(skb, hdr);
	return genlmsg_reply(skb, info);
}

static int nodelist_get_and_reply(struct genl_info *info, struct vcs_nodelist *nodelist)
{
	struct vcs_cluster *cluster = cluster_get_and_lock(info);

	if (IS_ERR(cluster))
		return PTR_ERR(cluster);
	cluster->provider->nodelist_ops->get(cluster, nodelist);
	cluster_unlock_and_put(cluster);
	return nodelist_send_reply(info, nodelist);
}

static int nodelist_parse_attrs(struct genl_info *info, struct vcs_nodelist *nodelist)
{
	struct nlattr **attrs = info->attrs;
	int ret;

	ret = vcs_nl_require_attr(attrs, info->extack, VCS_A_CONFIG_VERSION) ?:
	      vcs_nl_require_attr(attrs, info->extack, VCS_A_NR_KEYS) ?:
	      vcs_nl_parse_nodes(info, nodelist->nodes, ARRAY_SIZE(nodelist->nodes));
	if (ret < 0)
		return ret;
	nodelist->nr_nodes = ret;
	nodelist->config_version = nla_get_u64(attrs[VCS_A_CONFIG_VERSION]);
	nodelist->two_node = nla_get_flag(attrs[VCS_A_TWO_NODE]);
	nodelist->nr_keys = nla_get_u32(attrs[VCS_A_NR_KEYS]);
	if (attrs[VCS_A_DELAY_MS])
		nodelist->fence_delay_ms = nla_get_u32(attrs[VCS_A_DELAY_MS]);
	if (attrs[VCS_A_FAILURE_TIMEOUT_MS])
		nodelist->failure_timeout_ms = nla_get_u32(attrs[VCS_A_FAILURE_TIMEOUT_MS]);
	if (attrs[VCS_A_USER_DATA])
		nodelist->user_data_len = nla_memcpy(nodelist->user_data, attrs[VCS_A_USER_DATA],
						     sizeof(nodelist->user_data));
	return 0;
}

/*
 * Returns true if @nodelist marks a node as a tombstone (permanently removed) while that node's
 * fence is pending. Startup fencing skips tombstones, so after a cluster restart that node would
 * never be fenced (safety.rst, T3).
 */
static bool removes_node_awaiting_fence_locked(struct vcs_cluster *cluster,
					       const struct vcs_nodelist *nodelist)
{
	const struct vcs_nodelist_entry *node;

	for (node = nodelist->nodes; node < nodelist->nodes + nodelist->nr_nodes; node++)
		if (node->state == VCS_NODELIST_TOMBSTONE &&
		    vcs_fence_blocks_join_locked(cluster, node->nodeid))
			return true;
	return false;
}

static int nodelist_set(struct genl_info *info, struct vcs_nodelist *nodelist)
{
	bool force = nla_get_flag(info->attrs[VCS_A_OVERRIDE_QUORUM]);
	struct vcs_cluster *cluster;
	int err;

	err = nodelist_parse_attrs(info, nodelist);
	if (err)
		return err;
	cluster = cluster_get_and_lock(info);
	if (IS_ERR(cluster))
		return PTR_ERR(cluster);
	if (!force && removes_node_awaiting_fence_locked(cluster, nodelist))
		err = -EAGAIN;
	else
		err = cluster->provider->nodelist_ops->set(cluster, nodelist, force);
	if (force && !err)
		vcs_log(cluster, VCS_LOG_QUORUM, 0, 0,
			"forced nodelist change: an administrator confirmed that the missing nodes are powered off");
	cluster_unlock_and_put(cluster);
	return set_nodelist_error_extack(info, err);
}

/* Calls @fn with a temporary, zeroed nodelist. Wipes the nodelist afterwards, as it holds keys. */
static int call_with_temp_nodelist(struct genl_info *info,
				   int (*fn)(struct genl_info *, struct vcs_nodelist *))
{
	struct vcs_nodelist *nodelist = kvzalloc(sizeof(*nodelist), GFP_KERNEL);
	int err;

	if (!nodelist)
		return -ENOMEM;
	err = fn(info, nodelist);
	kvfree_sensitive(nodelist, sizeof(*nodelist));
	return err;
}

int vcs_nl_get_nodelist_doit(struct sk_buff *skb, struct genl_info *info)
{
	return call_with_temp_nodelist(info, nodelist_get_and_reply);
}

int vcs_nl_set_nodelist_doit(struct sk_buff *skb, struct genl_info *info)
{
	return call_with_temp_nodelist(info, nodelist_set);
}

/* Returns a copy of the request's disk list, NULL if the request has none, or an ERR_PTR(). */
static char *copy_disk_list(struct genl_info *info)
{
	const struct nlattr *attr = info->attrs[VCS_A_DISKS];
	char *disks;

	if (!attr)
		return NULL;
	disks = nla_strdup(attr, GFP_KERNEL);
	if (!disks)
		return ERR_PTR(-ENOMEM);
	if (!*disks || vcs_disk_list_is_valid(disks))
		return disks;
	kfree(disks);
	return ERR_PTR(vcs_nl_error(info->extack, attr, -EINVAL,
				    "DISKS: has an invalid or duplicate disk, or no active disk"));
}

static int nodelist_mark_stored(struct genl_info *info, char **disks)
{
	u64 version = nla_get_u64(info->attrs[VCS_A_CONFIG_VERSION]);
	struct vcs_cluster *cluster = cluster_get_and_lock(info);
	int err;

	if (IS_ERR(cluster))
		return PTR_ERR(cluster);
	err = cluster->provider->nodelist_ops->stored(cluster, version);
	if (!err && *disks) {
		vcs_disk_list_set_pending_locked(cluster, version, *disks);
		*disks = NULL;
	}
	cluster_unlock_and_put(cluster);
	return set_nodelist_error_extack(info, err);
}

int vcs_nl_nodelist_stored_doit(struct sk_buff *skb, struct genl_info *info)
{
	char *disks;
	int err;

	err = vcs_nl_require_attr(info->attrs, info->extack, VCS_A_CONFIG_VERSION);
	if (err)
		return err;
	disks = copy_disk_list(info);
	if (IS_ERR(disks))
		return PTR_ERR(disks);
	err = nodelist_mark_stored(info, &disks);
	kfree(disks);
	return err;
}
