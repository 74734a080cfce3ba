// SPDX-License-Identifier: GPL-2.0-only
/*
 * VCS_CMD_JOIN: from the attributes to the core. It only starts work: a
 * provider's module may register a netlink family itself, which waits for all
 * handlers to return.
 */
#include <linux/capability.h>
#include <linux/mm.h>
#include <linux/netlink.h>
#include "cluster/join.h"
#include "netlink.h"

/*
 * In 6.1 an extended ack can only carry a text that outlives the handler. The
 * few that quote the request are written here, in turn, padded to one length:
 * should another request overtake, the text is garbled, its length is not.
 */
#define QUOTE_SLOTS	16
#define QUOTE_LEN	120

static char quotes[QUOTE_SLOTS][QUOTE_LEN];
static atomic_t next_quote;

static const char *quote(const char *before, const char *word,
			 const char *after)
{
	unsigned int slot = atomic_inc_return(&next_quote);
	char *to = quotes[slot % QUOTE_SLOTS];
	char text[QUOTE_LEN];

	snprintf(text, sizeof(text), "%s'%.48s'%s", before, word, after);
	snprintf(to, QUOTE_LEN, "%-*s", QUOTE_LEN - 1, text);
	return to;
}

/* @bad: the word among the options that the core refused, or "" */
static int join_errno(struct genl_info *info, int err, const char *bad)
{
	struct nlattr *cluster = info->attrs[VCS_A_CLUSTER];

	switch (err) {
	case -EEXIST:
		return vcs_nl_refuse(info->extack, cluster, err,
				     "CLUSTER: this name is in use in this network namespace; leave it first");
	case -EALREADY:
		return vcs_nl_refuse(info->extack, cluster, err,
				     "CLUSTER: this node has joined it by the same words already");
	case -EBUSY:
		return vcs_nl_refuse(info->extack, cluster, err,
				     "CLUSTER: stateful listeners of an earlier incarnation have not let go; unmount or stop them");
	case -EINVAL:
		return vcs_nl_refuse(info->extack,
				     info->attrs[VCS_A_OPTIONS], err,
				     quote("OPTIONS: ", bad,
					   " is refused; see vcsctl(8)"));
	case -ESHUTDOWN:
		return vcs_nl_refuse(info->extack, cluster, err,
				     "CLUSTER: the network namespace is going away; join from another");
	default:
		return err;
	}
}

/* request->nodes is to be freed with kvfree(). */
static int parse_nodes(struct genl_info *info, struct vcs_join_request *request)
{
	int count = vcs_nl_nodes(info, NULL, VCS_MEMBERS_MAX);
	struct vcs_nodelist_entry *nodes;

	if (count <= 0)
		return count;
	nodes = kvcalloc(count, sizeof(*nodes), GFP_KERNEL);
	if (!nodes)
		return -ENOMEM;
	request->nodes = nodes;
	request->nr_nodes = count;
	count = vcs_nl_nodes(info, nodes, count);
	return count < 0 ? count : 0;
}

static int join_parsed(struct sk_buff *skb, struct genl_info *info)
{
	struct vcs_join_request request = { 0 };
	struct nlattr **attrs = info->attrs;
	char bad[48];
	int err;

	err = vcs_nl_need(attrs, info->extack, VCS_A_CLUSTER);
	if (!err)
		err = vcs_nl_need(attrs, info->extack, VCS_A_PROVIDER);
	if (err)
		return err;
	request.name = nla_data(attrs[VCS_A_CLUSTER]);
	request.provider = nla_data(attrs[VCS_A_PROVIDER]);
	if (attrs[VCS_A_OPTIONS])
		request.options = nla_data(attrs[VCS_A_OPTIONS]);
	if (attrs[VCS_A_KEY])
		request.key = nla_data(attrs[VCS_A_KEY]);
	if (attrs[VCS_A_NODELIST_BLOB]) {
		request.image = nla_data(attrs[VCS_A_NODELIST_BLOB]);
		request.image_len = nla_len(attrs[VCS_A_NODELIST_BLOB]);
	}
	/* Of the opener too: a program with more rights may have been handed the socket. */
	request.sys_boot = netlink_capable(skb, CAP_SYS_BOOT);

	err = parse_nodes(info, &request);
	if (!err) {
		err = vcs_cluster_join(genl_info_net(info), &request, bad, sizeof(bad));
		err = join_errno(info, err, bad);
	}
	kvfree(request.nodes);
	return err;
}

/*
 * The request must not leave the secret behind in freed memory, nor in the
 * refusal, which quotes it. That includes a malformed request, where nobody
 * can say what is the key: so it is parsed here, and wiped as a whole.
 * What genetlink refuses by itself (no capability, a dump) does not get here.
 */
int vcs_nl_join_doit(struct sk_buff *skb, struct genl_info *info)
{
	int err;

	if (info->genlhdr->reserved)
		err = vcs_nl_refuse(info->extack, NULL, -EINVAL,
				    "the reserved field of the header must be 0");
	else
		err = genlmsg_parse(info->nlhdr, &vcs_genl_family,
				    info->attrs, VCS_A_MAX, vcs_join_nl_policy,
				    info->extack);
	if (!err)
		err = join_parsed(skb, info);
	memzero_explicit(genlmsg_data(info->genlhdr),
			 nlmsg_len(info->nlhdr) - GENL_HDRLEN);
	return err;
}
