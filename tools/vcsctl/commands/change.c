// SPDX-License-Identifier: GPL-2.0-only
/* Proposes a changed nodelist until the members have agreed on it and stored it. */
#include <poll.h>
#include "change.h"

#define BACKOFF_MS	500
#define QUORUM_WAIT_MS	2000	/* before a change fails for lack of quorum */

static int reload_nodelist(struct change *change)
{
	struct vcsctl *ctl = change->ctl;
	struct vcs_error e;

	vcsctl_save_attr_text(VCS_A_CLUSTER, change->cluster);
	if (vcsctl_connect(ctl, &e))
		return vcsctl_fail_error(&e);
	if (nodelist_read(&change->nodelist, ctl->client, change->cluster))
		return vcsctl_fail_error(vcs_client_error(ctl->client));
	return VCSCTL_OK;
}

void change_begin(struct change *change, struct vcsctl *ctl)
{
	const struct nodelist *nodelist = &change->nodelist;

	*change = (struct change){ .ctl = ctl, .cluster = change->conf.cluster };
	conf_locate(&change->conf, ctl->cluster);
	if (ctl->cluster && !strchr(ctl->cluster, '/') && access(change->conf.path, F_OK) &&
	    errno == ENOENT)
		exit(vcsctl_fail(VCSCTL_UNKNOWN, "cluster \"%s\" not found in " CONF_DIR,
				 ctl->cluster));
	int ret = conf_load(&change->conf) ?: reload_nodelist(change);

	/*
	 * A join through the module parameter join= bypasses this check. After the first change, a
	 * hand-edited address cannot be told from an address that the cluster has agreed on.
	 */
	if (!ret && !nodelist->config_version)
		ret = check_no_former_member_is_omitted(change->cluster,
							"the running cluster's nodelist",
							nodelist->nodes, nodelist->nr);
	if (!ret && nodelist->stored_version < 0)
		ret = vcsctl_fail(VCSCTL_ERROR,
				  "this node cannot store a new nodelist, because its cluster service is not running; run \"systemctl start vcs@%s\" on every node",
				  change->cluster);
	if (ret)
		exit(change_end(change, ret));
	change->base_version = nodelist->config_version + nodelist_change_in_progress(nodelist);
}

static void print_nodelist_as_json(const struct nodelist *nodelist)
{
	json_t *nodes = json_array();

	nodelist_for_each(node, nodelist) {
		const char *state = vcs_enum_name(VCS_A_NODELIST_STATE, node->state);
		json_t *entry = json_pack("{sI ss si ss sb}", "nodeid", (json_int_t)node->nodeid,
					  "address", link_addr_format(node->links).text,
					  "votes", node->votes, "nodelist_state", state,
					  "has_stored", node->has_stored);

		json_array_append_new(nodes, entry);
	}
	json_auto_t *all = json_pack("{sI sb sI si so}",
				     "config_version", (json_int_t)nodelist->config_version,
				     "two_node", nodelist->two_node,
				     "delay_ms", (json_int_t)nodelist->fence_delay_ms,
				     "nr_keys", nodelist->nr_keys, "nodes", nodes);

	vcsctl_print_json(all);
}

int change_end(struct change *change, int ret)
{
	if (!ret && change->ctl->json)
		print_nodelist_as_json(&change->nodelist);
	nodelist_free(&change->nodelist);
	conf_free(&change->conf);
	return ret;
}

int change_retry(struct change *change, const char *fmt, ...)
{
	va_list args;

	va_start(args);
	vsnprintf(change->wait_reason, sizeof(change->wait_reason), fmt, args);
	va_end(args);
	return CHANGE_RETRY;
}

static int check_members_have_stored(struct change *change)
{
	nodelist_for_each(node, &change->nodelist)
		if (!node->has_stored && node->state == VCS_NODELIST_ACTIVE &&
		    node_is_in_view(change, node->nodeid))
			return change_retry(change,
					    "%s has not stored the new nodelist; see \"systemctl status vcs@%s\" on that node",
					    change_label(change, node->nodeid), change->cluster);
	return VCSCTL_OK;
}

static int fail_for_lack_of_peer(const struct change *change, enum vcsctl_exit code)
{
	return vcsctl_fail(code,
			   "both nodes of %s are needed to change the nodelist; start the other node. If that node is permanently lost, see \"vcsctl node remove -h\"",
			   change->cluster);
}

static int handle_rejection(struct change *change, const struct vcs_error *e)
{
	autofree char *text = kernel_error_text(e->text);

	switch (e->err) {
	case ESTALE:
		return CHANGE_RETRY;
	case EPROTONOSUPPORT:	/* a new member might not have reported a stored nodelist yet */
		return change_retry(change, "%s", text);
	case EBUSY:
	case EAGAIN:
		return check_members_have_stored(change) ?: change_retry(change, "%s", text);
	case ENOTCONN:
		if (change->wait.elapsed_ms < QUORUM_WAIT_MS)
			return CHANGE_RETRY;
		if (change->nodelist.two_node)
			return fail_for_lack_of_peer(change, VCSCTL_INQUORATE);
		return vcsctl_fail(VCSCTL_INQUORATE,
				   "%s is not quorate, so the nodelist cannot be changed; start more nodes. If the missing nodes are powered off, see \"vcsctl quorum force -h\". If they are permanently lost, see \"vcsctl node remove -h\"",
				   change->cluster);
	case EHOSTDOWN:
		if (change->force)
			return vcsctl_fail(VCSCTL_ERROR,
					   "cannot force quorum while a node is being added, because the missing nodes could form a cluster without fencing the new node. Start the missing nodes, or remove them with \"vcsctl node remove --powered-off\"");
		break;
	case ENOLINK:
		if (change->force)
			return vcsctl_fail(VCSCTL_ERROR,
					   "too few of the remaining nodes are online; start the offline nodes. If those are lost too, name all lost nodes in a single \"vcsctl %s\" command",
					   change->ctl->cmd->name);
		if (change->nodelist.two_node)
			return fail_for_lack_of_peer(change, VCSCTL_ERROR);
	}
	return vcsctl_fail_error(e);
}

static bool has_two_voters(const struct nodelist *nodelist)
{
	size_t nr = 0;

	nodelist_for_each(node, nodelist) {
		if (node->state == VCS_NODELIST_TOMBSTONE)
			continue;
		if (node->votes != 1)
			return false;
		nr++;
	}
	return nr == 2;
}

static int submit(struct change *change, struct nodelist *next)
{
	const struct nodelist *current = &change->nodelist;
	struct vcs_client *client = change->ctl->client;

	/*
	 * Set two_node if there will be two voters, but keep it off in a cluster that already runs
	 * two voters without it. Never set two_node if one node is a witness: a witness cannot be
	 * fenced, so the witness would win every fence race against the other node.
	 */
	next->two_node = has_two_voters(next) && (current->two_node || !has_two_voters(current));
	nodelist_for_each(node, next)
		if (next->two_node && node->state != VCS_NODELIST_TOMBSTONE &&
		    conf_node_is_witness(&change->conf, node->nodeid))
			next->two_node = false;
	if (nodelist_user_data_size(next) > VCS_USER_DATA_MAX)
		return vcsctl_fail(VCSCTL_ERROR,
				   "the nodelist is too large: its node names, disks and undelivered fence.conf sections need %zu bytes, but the limit is %d. Start the offline nodes so that the sections can be delivered, or shorten the new sections",
				   nodelist_user_data_size(next), VCS_USER_DATA_MAX);
	if (nodelist_propose(next, client, change->cluster, change->force))
		return handle_rejection(change, vcs_client_error(client));
	change->was_forced |= change->force;
	change->expected_version = current->config_version + 2;
	return CHANGE_RETRY;
}

static void nodelist_copy(struct nodelist *to, const struct nodelist *from)
{
	nodelist_free(to);
	memcpy(to, from, sizeof(*to));
	to->user_data = json_deep_copy(from->user_data);
}

static bool nodelist_equal(const struct nodelist *a, const struct nodelist *b)
{
	return a->nr == b->nr && a->nr_keys == b->nr_keys &&
	       json_equal(a->user_data, b->user_data) && a->fence_delay_ms == b->fence_delay_ms &&
	       a->failure_timeout_ms == b->failure_timeout_ms &&
	       !memcmp(a->nodes, b->nodes, sizeof(a->nodes));
}

static bool nodelist_is_stored_by_all(const struct nodelist *nodelist)
{
	nodelist_for_each(node, nodelist)
		if (node->state == VCS_NODELIST_ACTIVE && !node->has_stored)
			return false;
	return true;
}

static int try_apply(struct change *change, change_edit_fn edit, void *arg)
{
	const struct nodelist *current = &change->nodelist;
	bool in_progress = nodelist_change_in_progress(current);
	DEFINE_NODELIST(next);

	change_retry(change, "%s; see \"vcsctl status %s\"",
		     in_progress && !change->force && current->two_node ?
		     "a nodelist change is unfinished until both nodes are members" :
		     "the members have not agreed on the nodelist change", change->cluster);
	if (in_progress && !change->force)
		return check_members_have_stored(change) ?: CHANGE_RETRY;
	nodelist_copy(&next, current);
	int ret = edit(change, &next, arg);

	if (ret)
		return ret;
	/* To finish a change that is in progress, even an unchanged nodelist is submitted. */
	if (nodelist_equal(&next, current) && !in_progress)
		return check_members_have_stored(change);
	/*
	 * A concurrent command may have undone this change. Give that command time to see its own
	 * result and exit. Otherwise, the two commands would keep undoing each other's changes.
	 */
	if (change->expected_version && current->config_version > change->expected_version) {
		change->expected_version = 0;
		poll(NULL, 0, BACKOFF_MS);
		return CHANGE_RETRY;
	}
	if (nodelist_is_stored_by_all(current)) {
		nodelist_copy(&next, current);
		nodelist_prune_user_data(&next);
		ret = edit(change, &next, arg);
	}
	return ret ?: submit(change, &next);
}

/* NAME.conf is not rewritten during a change, so it still describes the old nodelist. */
bool change_suspends_two_node(const struct change *change)
{
	const struct conf_option *option = conf_option(&change->conf, "two_node");

	return (!option || strcmp(option->text, "two_node=1")) && change->nodelist.two_node &&
	       nodelist_change_in_progress(&change->nodelist);
}

int change_apply(struct change *change, change_edit_fn edit, void *arg)
{
	int ret;

	change->wait = (struct wait){
		CHANGE_TIMEOUT_S * 1000, CHANGE_POLL_MS, .reason = change->wait_reason,
	};
	while ((ret = reload_nodelist(change) ?: try_apply(change, edit, arg)) == CHANGE_RETRY)
		if (!wait_more(&change->wait))
			return vcsctl_fail(VCSCTL_TIMEOUT,
					   "timed out: %s. Once the cause is resolved, run this command again%s",
					   change->wait_reason,
					   !change_suspends_two_node(change) ? "" :
					   ". Until the change is complete, the cluster stops if either node fails");
	return ret;
}

static int set_fence_delay(struct change *, struct nodelist *nodelist, void *ms)
{
	if (nodelist->two_node)
		nodelist->fence_delay_ms = *(uint32_t *)ms;
	return VCSCTL_OK;
}

int change_set_fence_delay(struct vcsctl *ctl, const struct conf *conf, uint32_t ms)
{
	struct change change = { .ctl = ctl, .cluster = conf->cluster, .conf = *conf };
	int ret = change_apply(&change, set_fence_delay, &ms);

	nodelist_free(&change.nodelist);
	return ret;
}

uint32_t change_resolve_node(struct change *change, const char *name)
{
	uint32_t nodeid = 0;
	int ret = node_resolve(change->ctl, change->conf.path, name, &nodeid);
	const struct cluster_node *node = nodelist_find(&change->nodelist, nodeid);

	if (!ret && (!node || node->state == VCS_NODELIST_TOMBSTONE))
		ret = vcsctl_fail(VCSCTL_UNKNOWN,
				  "%s has no node \"%s\"; it was already removed, or was never added",
				  change->cluster, name);
	if (ret)
		exit(change_end(change, ret));
	return nodeid;
}

bool node_set_has(const struct node_set *set, uint32_t nodeid)
{
	for_each_in(id, set->nodeids, set->nr)
		if (*id == nodeid)
			return true;
	return false;
}

struct node_set change_resolve_args(struct change *change)
{
	struct node_set set = {};

	for_each_in(arg, change->ctl->args, change->ctl->nr_args) {
		uint32_t nodeid = change_resolve_node(change, *arg);

		if (!node_set_has(&set, nodeid))
			set.nodeids[set.nr++] = nodeid;
	}
	return set;
}

int change_set_address(const struct change *change, struct nodelist *nodelist,
		       struct cluster_node *node, unsigned int link, const struct link_addr *addr)
{
	node->links[link] = (struct link_addr){};
	nodelist_for_each(other, nodelist)
		if (other->state != VCS_NODELIST_TOMBSTONE && other->port == node->port &&
		    node_link_with_address(other, addr) >= 0)
			return vcsctl_fail(VCSCTL_USAGE, "address %s is already used by %s",
					   link_addr_format(addr).text,
					   change_label(change, other->nodeid));
	node->links[link] = *addr;
	return VCSCTL_OK;
}

void change_attach_fence_sections(const struct change *change, struct nodelist *nodelist,
				  uint32_t nodeid, json_t *sections)
{
	int64_t version;
	json_t *attached = nodelist_fence_sections(nodelist, nodeid, &version);

	/* The sections may contain passwords, so distribute them only if the cluster has a key. */
	if (change->conf.no_key ||
	    ((uint64_t)version > change->base_version && json_equal(sections, attached)))
		return;
	/*
	 * Use the even config_version of the complete change. A different change may reuse the odd
	 * one after a power failure.
	 */
	nodelist_set_fence_sections(nodelist, nodeid, sections, nodelist->config_version + 2);
}

void change_report_offline_nodes(const struct change *change, uint32_t except)
{
	nodelist_for_each(node, &change->nodelist)
		if (!node->has_stored && node->state == VCS_NODELIST_ACTIVE &&
		    node->nodeid != except)
			vcsctl_say(change->ctl,
				   "%s is offline and will receive the new nodelist when it rejoins.\n",
				   change_label(change, node->nodeid));
}
