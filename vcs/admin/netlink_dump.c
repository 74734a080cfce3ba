// SPDX-License-Identifier: GPL-2.0-only
/*
 * The GET commands. A dump begins by taking a snapshot (listing rows or cluster references), so the
 * dump is consistent and never needs a restart. Only the log is read incrementally, up to the entry
 * that was newest at the start; an entry that is overwritten during the dump leaves a gap in
 * LOG_SEQ.
 *
 * In Linux 6.1 the start callback cannot return an extack message, so errors are saved in the dump
 * context and reported by the first dumpit call.
 *
 * Locking: the dump callbacks take locks only briefly. No lock is held between two dumpit calls.
 */
#include <linux/mm.h>
#include <linux/slab.h>
#include <net/sock.h>
#include "listener/attach.h"
#include "listing.h"
#include "netlink.h"
#include "vcs_address.h"

/* Dump context, stored in cb->args[0]. */
struct dump {
	struct vcs_cluster *cluster;	/* NULL unless the dump is for one cluster */
	struct vcs_cluster **clusters;	/* clusters to dump, each with a reference held */
	const struct vcs_listing *listing;
	void *rows;			/* snapshot of the listing; freed with kvfree() */
	u32 nr;
	u32 next;
	u64 log_next;
	u64 log_end;
	int err;			/* error from the start callback, for dumpit to report */
	const char *errmsg;
};

static struct dump *dump_ctx_from_cb(struct netlink_callback *cb)
{
	return (struct dump *)cb->args[0];
}

static void dump_ctx_free(struct dump *dump)
{
	u32 i;

	if (dump->clusters)
		for (i = 0; i < dump->nr; i++)
			vcs_cluster_put(dump->clusters[i]);
	kvfree(dump->clusters);
	kvfree(dump->rows);
	vcs_cluster_put(dump->cluster);
	kfree(dump);
}

int vcs_nl_dump_done(struct netlink_callback *cb)
{
	if (dump_ctx_from_cb(cb))
		dump_ctx_free(dump_ctx_from_cb(cb));
	cb->args[0] = 0;
	return 0;
}

static enum vcs_cmd dump_get_genl_cmd(const struct netlink_callback *cb)
{
	return ((const struct genlmsghdr *)nlmsg_data(cb->nlh))->cmd;
}

static struct dump *dump_ctx_alloc(struct netlink_callback *cb)
{
	struct dump *dump = kzalloc(sizeof(*dump), GFP_KERNEL);

	cb->args[0] = (long)dump;
	return dump ?: ERR_PTR(-ENOMEM);
}

/* Begins a dump for the cluster named in the request. If the lookup fails, sets dump->err. */
static struct dump *dump_ctx_alloc_for_cluster(struct netlink_callback *cb)
{
	struct netlink_ext_ack extack = {};
	struct dump *dump = dump_ctx_alloc(cb);
	struct vcs_cluster *cluster;

	if (IS_ERR(dump))
		return dump;
	cluster = vcs_nl_cluster_get_active_or_ended(sock_net(cb->skb->sk),
						     vcs_genl_dump_attrs(cb), &extack);
	if (!IS_ERR(cluster)) {
		dump->cluster = cluster;
		return dump;
	}
	dump->err = PTR_ERR(cluster);
	dump->errmsg = extack._msg;
	return dump;
}

static int dump_return_saved_error(struct netlink_callback *cb)
{
	return vcs_nl_error(cb->extack, NULL, dump_ctx_from_cb(cb)->err,
			    dump_ctx_from_cb(cb)->errmsg);
}

/*
 * Finishes a dump's start() callback, freeing the dump context if the snapshot could not be
 * allocated. Returns 0 if @allocated is true, otherwise -ENOMEM. The context must be freed here
 * because netlink does not call done() after a failed start().
 */
static int dump_ctx_free_if_alloc_failed(struct netlink_callback *cb, bool allocated)
{
	if (allocated)
		return 0;
	vcs_nl_dump_done(cb);
	return -ENOMEM;
}

typedef int (*fill_fn)(struct sk_buff *skb, struct dump *dump, u32 index);

static int dump_put_message(struct sk_buff *skb, struct netlink_callback *cb, fill_fn fill,
			    u32 index)
{
	void *hdr;
	int err;

	hdr = genlmsg_put(skb, NETLINK_CB(cb->skb).portid, cb->nlh->nlmsg_seq,
			  &vcs_genl_family, NLM_F_MULTI, dump_get_genl_cmd(cb));
	if (!hdr)
		return -EMSGSIZE;
	err = fill(skb, dump_ctx_from_cb(cb), index);
	if (err)
		genlmsg_cancel(skb, hdr);
	else
		genlmsg_end(skb, hdr);
	return err;
}

static int dump_put_remaining_msgs(struct sk_buff *skb, struct netlink_callback *cb, fill_fn fill)
{
	struct dump *dump = dump_ctx_from_cb(cb);
	int err;

	if (dump->err)
		return dump_return_saved_error(cb);
	for (; dump->next < dump->nr; dump->next++) {
		err = dump_put_message(skb, cb, fill, dump->next);
		if (err)
			return skb->len ? skb->len : err;
	}
	return skb->len;
}

/* Dumps of listings: providers, nodes, listeners, groups, fences and fence methods */

static const struct vcs_listing *const listings[] = {
	[VCS_CMD_GET_PROVIDER] = &vcs_provider_listing,
	[VCS_CMD_GET_NODE] = &vcs_node_listing,
	[VCS_CMD_GET_LISTENER] = &vcs_listener_listing,
	[VCS_CMD_GET_GROUP] = &vcs_group_listing,
	[VCS_CMD_GET_FENCE] = &vcs_fence_listing,
	[VCS_CMD_GET_FENCE_METHOD] = &vcs_fence_method_listing,
};

static bool dump_is_for_unattached_listeners(struct netlink_callback *cb)
{
	struct nlattr **attrs = vcs_genl_dump_attrs(cb);

	return dump_get_genl_cmd(cb) == VCS_CMD_GET_LISTENER && !(attrs && attrs[VCS_A_CLUSTER]);
}

int vcs_nl_listing_dump_start(struct netlink_callback *cb)
{
	bool waiting = dump_is_for_unattached_listeners(cb);
	struct dump *dump = waiting || dump_get_genl_cmd(cb) == VCS_CMD_GET_PROVIDER ?
			    dump_ctx_alloc(cb) : dump_ctx_alloc_for_cluster(cb);

	if (IS_ERR(dump))
		return PTR_ERR(dump);
	if (dump->err)
		return 0;
	dump->listing = listings[dump_get_genl_cmd(cb)];
	if (waiting)
		dump->rows = vcs_listeners_list_unattached(sock_net(cb->skb->sk), &dump->nr);
	else
		dump->rows = vcs_listing_snapshot(dump->listing, dump->cluster, &dump->nr);
	return dump_ctx_free_if_alloc_failed(cb, dump->rows);
}

static int put_column_attr(struct sk_buff *skb, const struct vcs_column *column, const void *row)
{
	const void *value = row + column->offset;

	switch (column->format) {
	case VCS_FORMAT_BOOL:
		return nla_put_u8(skb, column->attr, *(const bool *)value);
	case VCS_FORMAT_U32:
	case VCS_FORMAT_FLAGS:
	case VCS_FORMAT_NODE_STATE:
	case VCS_FORMAT_LEVEL:
	case VCS_FORMAT_PHASE:
	case VCS_FORMAT_FENCE_STATE:
	case VCS_FORMAT_UNFENCE_STATE:
		return nla_put(skb, column->attr, sizeof(u32), value);
	case VCS_FORMAT_U64:
	case VCS_FORMAT_HEX64:
		return nla_put_64bit(skb, column->attr, sizeof(u64), value, VCS_A_PAD);
	case VCS_FORMAT_TEXT:
		return nla_put_string(skb, column->attr, value);
	default:
		return vcs_address_put_attr(skb, column->attr, value);
	}
}

static int fill_listing_row_attrs(struct sk_buff *skb, struct dump *dump, u32 index)
{
	const void *row = dump->rows + index * dump->listing->row_size;
	const struct vcs_column *column;

	for (column = dump->listing->columns; column->attr; column++)
		if (put_column_attr(skb, column, row))
			return -EMSGSIZE;
	return 0;
}

#define LISTING_DUMPIT(op)							\
int vcs_nl_##op##_dumpit(struct sk_buff *skb, struct netlink_callback *cb)	\
{										\
	return dump_put_remaining_msgs(skb, cb, fill_listing_row_attrs);	\
}

LISTING_DUMPIT(get_provider)
LISTING_DUMPIT(get_node)
LISTING_DUMPIT(get_listener)
LISTING_DUMPIT(get_group)
LISTING_DUMPIT(get_fence)
LISTING_DUMPIT(get_fence_method)

/* GET_CLUSTER: the status of one cluster, or a dump of all clusters */

int vcs_nl_get_cluster_doit(struct sk_buff *skb, struct genl_info *info)
{
	struct vcs_cluster *cluster;
	struct sk_buff *reply;
	void *hdr;
	int err;

	cluster = vcs_nl_cluster_get_active_or_ended(genl_info_net(info), info->attrs,
						     info->extack);
	if (IS_ERR(cluster))
		return PTR_ERR(cluster);

	err = -ENOMEM;
	reply = genlmsg_new(GENLMSG_DEFAULT_SIZE, GFP_KERNEL);
	if (!reply)
		goto put_cluster;
	err = -EMSGSIZE;
	hdr = genlmsg_put_reply(reply, info, &vcs_genl_family, 0, VCS_CMD_GET_CLUSTER);
	if (!hdr)
		goto free_reply;
	mutex_lock(&cluster->lock);
	err = vcs_nl_fill_cluster_locked(reply, cluster);
	mutex_unlock(&cluster->lock);
	if (err)
		goto free_reply;
	genlmsg_end(reply, hdr);
	vcs_cluster_put(cluster);
	return genlmsg_reply(reply, info);

free_reply:
	nlmsg_free(reply);
put_cluster:
	vcs_cluster_put(cluster);
	return err;
}

static u32 count_clusters(struct vcs_net *vn, struct list_head *list)
{
	struct vcs_cluster *cluster;
	u32 nr = 0;

	mutex_lock(&vn->lock);
	list_for_each_entry(cluster, list, node)
		nr++;
	mutex_unlock(&vn->lock);
	return nr;
}

int vcs_nl_cluster_dump_start(struct netlink_callback *cb)
{
	struct vcs_net *vn = vcs_net(sock_net(cb->skb->sk));
	struct nlattr **attrs = vcs_genl_dump_attrs(cb);
	struct list_head *list = &vn->clusters;
	struct vcs_cluster *cluster;
	struct dump *dump;
	u32 capacity;

	dump = dump_ctx_alloc(cb);
	if (IS_ERR(dump))
		return PTR_ERR(dump);
	if (attrs && attrs[VCS_A_CLUSTER]) {
		dump->err = -EINVAL;
		dump->errmsg = "CLUSTER: not valid in a dump; omit NLM_F_DUMP to query one cluster";
		return 0;
	}
	if (attrs && attrs[VCS_A_ENDED])
		list = &vn->ended;
	capacity = count_clusters(vn, list);
	dump->clusters = kvcalloc(capacity + 1, sizeof(*dump->clusters), GFP_KERNEL);
	if (!dump->clusters)
		return dump_ctx_free_if_alloc_failed(cb, false);

	mutex_lock(&vn->lock);
	list_for_each_entry(cluster, list, node)
		if (dump->nr <= capacity)
			dump->clusters[dump->nr++] = vcs_cluster_hold(cluster);
	mutex_unlock(&vn->lock);
	return 0;
}

static int fill_cluster(struct sk_buff *skb, struct dump *dump, u32 index)
{
	struct vcs_cluster *cluster = dump->clusters[index];
	int err;

	mutex_lock(&cluster->lock);
	err = vcs_nl_fill_cluster_locked(skb, cluster);
	mutex_unlock(&cluster->lock);
	return err;
}

int vcs_nl_get_cluster_dumpit(struct sk_buff *skb, struct netlink_callback *cb)
{
	return dump_put_remaining_msgs(skb, cb, fill_cluster);
}

/* GET_LOG: a dump of the cluster log */

int vcs_nl_log_dump_start(struct netlink_callback *cb)
{
	struct dump *dump = dump_ctx_alloc_for_cluster(cb);
	struct vcs_log_ring *log;
	unsigned long flags;

	if (IS_ERR(dump))
		return PTR_ERR(dump);
	if (dump->err)
		return 0;
	log = dump->cluster->log;
	spin_lock_irqsave(&log->lock, flags);
	dump->log_end = log->next;
	spin_unlock_irqrestore(&log->lock, flags);
	return 0;
}

int vcs_nl_get_log_dumpit(struct sk_buff *skb, struct netlink_callback *cb)
{
	struct dump *dump = dump_ctx_from_cb(cb);
	struct vcs_log_entry entry;
	void *hdr;

	if (dump->err)
		return dump_return_saved_error(cb);
	while (vcs_log_read(dump->cluster, dump->log_next, &entry) &&
	       entry.seq < dump->log_end) {
		hdr = genlmsg_put(skb, NETLINK_CB(cb->skb).portid,
				  cb->nlh->nlmsg_seq, &vcs_genl_family,
				  NLM_F_MULTI, VCS_CMD_GET_LOG);
		if (!hdr)
			break;
		if (vcs_nl_fill_log_entry(skb, &entry)) {
			genlmsg_cancel(skb, hdr);
			break;
		}
		genlmsg_end(skb, hdr);
		dump->log_next = entry.seq + 1;
	}
	return skb->len;
}
