// SPDX-License-Identifier: GPL-2.0-only
/* Reading the kernel's nodelist, and applying changes to it. */
#include <arpa/inet.h>
#include <errno.h>
#include <poll.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "lib/sys/clock.h"
#include "lib/sys/text.h"
#include "vcsctl/config/address.h"
#include "vcsctl/config/edit.h"
#include "vcsctl/membership/join.h"
#include "vcsctl/node_name.h"
#include "disk_record.h"
#include "nodelist.h"

/*
 * Copy the payload of a netlink attribute. Returns the number of bytes copied, which is 0 if the
 * attribute is missing or longer than @max.
 */
static size_t copy_attr_payload(const struct vcs_message *message, enum vcs_attr attr, void *to,
				size_t max)
{
	size_t len;
	const void *data = vcs_message_data(message, attr, &len);

	if (!data || len > max)
		return 0;
	memcpy(to, data, len);
	return len;
}

static void nodelist_parse_entry(const struct vcs_message *message, void *arg)
{
	struct nodelist *nodelist = arg;
	struct nodelist_entry *node;
	size_t len;

	if (nodelist->nr == VCS_NODELIST_MAX_NODES)
		return;
	node = &nodelist->nodes[nodelist->nr++];
	node->nodeid = vcs_message_u32(message, VCS_A_NODEID);
	node->votes = vcs_message_u32(message, VCS_A_VOTES);
	node->state = vcs_message_u32(message, VCS_A_NODELIST_STATE);
	node->has_stored = vcs_message_bool(message, VCS_A_HAS_STORED);
	node->outdated = vcs_message_bool(message, VCS_A_OUTDATED);
	copy_attr_payload(message, VCS_A_PORT, &node->port, sizeof(node->port));
	len = copy_attr_payload(message, VCS_A_ADDRESS, &node->addr, sizeof(node->addr));
	node->family = len == sizeof(node->addr) ? AF_INET6 : AF_INET;
	node_links_parse(&node->links, message);
}

static void nodelist_parse(const struct vcs_message *message, void *arg)
{
	struct nodelist *nodelist = arg;
	const char *user_data;
	size_t len;

	nodelist->config_version = vcs_message_u64(message, VCS_A_CONFIG_VERSION);
	if (vcs_message_has(message, VCS_A_STORED_VERSION))
		nodelist->stored_version = vcs_message_u64(message, VCS_A_STORED_VERSION);
	nodelist->self = vcs_message_u32(message, VCS_A_LOCAL_NODE);
	nodelist->nr_keys = vcs_message_u32(message, VCS_A_NR_KEYS);
	nodelist->two_node = vcs_message_bool(message, VCS_A_TWO_NODE);
	nodelist->fence_delay_ms = vcs_message_u32(message, VCS_A_DELAY_MS);
	nodelist->failure_timeout_ms = vcs_message_u32(message, VCS_A_FAILURE_TIMEOUT_MS);
	nodelist->has_key = copy_attr_payload(message, VCS_A_KEY, nodelist->key,
					      sizeof(nodelist->key));
	nodelist->blob_len = copy_attr_payload(message, VCS_A_NODELIST_BLOB, nodelist->blob,
					       sizeof(nodelist->blob));
	vcs_message_for_each(message, VCS_A_NODE, nodelist_parse_entry, nodelist);
	user_data = vcs_message_data(message, VCS_A_USER_DATA, &len);
	nodelist->user_data = json_loadb(user_data, len, 0, NULL);
}

int nodelist_get(struct vcsctl *ctl, const char *cluster, struct nodelist *nodelist)
{
	int ret;

	memset(nodelist, 0, sizeof(*nodelist));
	nodelist->stored_version = -1;
	vcsctl_begin_request(ctl, VCS_CMD_GET_NODELIST);
	vcsctl_put_string(ctl, VCS_A_CLUSTER, cluster);
	ret = vcs_client_call(ctl->client, nodelist_parse, nodelist);
	if (!json_is_object(nodelist->user_data)) {
		json_decref(nodelist->user_data);
		nodelist->user_data = json_object();
	}
	return ret;
}

void nodelist_put_links(struct vcs_client *client, const struct link_addr *links)
{
	for (unsigned int link = 1; link < VCS_LINKS_MAX; link++) {
		if (!links[link].family)
			continue;
		vcs_client_nest(client, VCS_A_LINK);
		vcs_client_put_u32(client, VCS_A_LINK_NUMBER, link);
		vcs_client_put_data(client, VCS_A_ADDRESS, &links[link].addr,
				    link_addr_len(&links[link]));
		vcs_client_nest_end(client);
	}
}

static void nodelist_put_entry(struct vcs_client *client, const struct nodelist_entry *node)
{
	vcs_client_nest(client, VCS_A_NODE);
	vcs_client_put_u32(client, VCS_A_NODEID, node->nodeid);
	vcs_client_put_data(client, VCS_A_ADDRESS, &node->addr, node->family == AF_INET ? 4 : 16);
	if (node->port)
		vcs_client_put_data(client, VCS_A_PORT, &node->port, sizeof(node->port));
	vcs_client_put_u32(client, VCS_A_VOTES, node->votes);
	vcs_client_put_u32(client, VCS_A_NODELIST_STATE, node->state);
	nodelist_put_links(client, node->links.addr);
	vcs_client_nest_end(client);
}

static int nodelist_send_to_kernel(struct vcsctl *ctl, const char *cluster,
				   const struct nodelist *nodelist, bool force)
{
	const struct nodelist_entry *node;
	char user_data[VCS_USER_DATA_MAX];
	size_t len = json_dumpb(nodelist->user_data, user_data, sizeof(user_data),
				JSON_COMPACT | JSON_SORT_KEYS);

	if (len > sizeof(user_data))
		exit(vcsctl_fail(VCSCTL_ERROR,
				 "the nodelist is too large: its node names, disks and undelivered fence.conf sections need %zu bytes, but the limit is %zu. Start the offline nodes so that the sections can be delivered, or shorten the new sections",
				 len, sizeof(user_data)));
	vcsctl_begin_request(ctl, VCS_CMD_SET_NODELIST);
	vcsctl_put_string(ctl, VCS_A_CLUSTER, cluster);
	vcs_client_put_u64(ctl->client, VCS_A_CONFIG_VERSION, nodelist->config_version);
	vcs_client_put_u32(ctl->client, VCS_A_NR_KEYS, nodelist->nr_keys);
	if (nodelist->two_node) {
		vcs_client_put_data(ctl->client, VCS_A_TWO_NODE, "", 0);
		vcs_client_put_u32(ctl->client, VCS_A_DELAY_MS, nodelist->fence_delay_ms);
	}
	if (nodelist->failure_timeout_ms)
		vcs_client_put_u32(ctl->client, VCS_A_FAILURE_TIMEOUT_MS,
				   nodelist->failure_timeout_ms);
	if (force)
		vcs_client_put_data(ctl->client, VCS_A_OVERRIDE_QUORUM, "", 0);
	if (json_object_size(nodelist->user_data))
		vcs_client_put_data(ctl->client, VCS_A_USER_DATA, user_data, len);
	nodelist_for_each(node, nodelist)
		nodelist_put_entry(ctl->client, node);
	return vcs_client_call(ctl->client, NULL, NULL);
}

void nodelist_free(struct nodelist *nodelist)
{
	json_decref(nodelist->user_data);
	explicit_bzero(nodelist, sizeof(*nodelist));
}

struct nodelist_entry *nodelist_find(struct nodelist *nodelist, uint32_t nodeid)
{
	struct nodelist_entry *node;

	nodelist_for_each(node, nodelist)
		if (node->nodeid == nodeid)
			return node;
	return NULL;
}

json_t *nodelist_user_data_get(const struct nodelist *nodelist, uint32_t nodeid, const char *key)
{
	char id[16];

	snprintf(id, sizeof(id), "%u", nodeid);
	return json_object_get(json_object_get(nodelist->user_data, id), key);
}

void nodelist_user_data_set(struct nodelist *nodelist, uint32_t nodeid, const char *key,
			    json_t *value)
{
	char id[16];

	snprintf(id, sizeof(id), "%u", nodeid);
	if (!json_is_object(json_object_get(nodelist->user_data, id)))
		json_object_set_new(nodelist->user_data, id, json_object());
	json_object_set_new(json_object_get(nodelist->user_data, id), key, value);
}

static json_int_t nodelist_last_pruned_version(const struct nodelist *nodelist)
{
	return json_integer_value(json_object_get(nodelist->user_data, "dropped"));
}

json_t *nodelist_make_pruned_user_data(const struct nodelist *nodelist)
{
	json_int_t last = nodelist_last_pruned_version(nodelist), at;
	const struct nodelist_entry *node;
	json_t *pruned;

	nodelist_for_each(node, nodelist) {
		at = json_integer_value(nodelist_user_data_get(nodelist, node->nodeid, "at"));
		if (at > last)
			last = at;
	}
	pruned = last ? json_pack("{sI}", "dropped", last) : json_object();
	user_data_copy_disk_digest(pruned, nodelist->user_data);
	return pruned;
}

bool nodelist_missed_fence_conf_update(const struct nodelist *nodelist)
{
	return nodelist_last_pruned_version(nodelist) >
	       (nodelist->stored_version > 0 ? nodelist->stored_version : 0);
}

/* Poll for progress, because the kernel sends no event when a member has stored the nodelist. */
#define CHANGE_POLL_MS		100
#define CHANGE_BACKOFF_MS	500
#define CHANGE_PROGRESS_MS	3000
#define CHANGE_QUORUM_WAIT_MS	2000	/* how long to wait for quorum before failing */

static int reload_nodelist(struct change *change)
{
	nodelist_free(&change->nodelist);
	if (nodelist_get(change->ctl, change->conf.cluster, &change->nodelist))
		return vcsctl_fail_error(vcs_client_error(change->ctl->client));
	return VCSCTL_OK;
}

static bool arg_is_cluster_name_or_path(const char *arg)
{
	char path[sizeof(CONF_DIR) + VCS_NAME_MAX + 8];

	snprintf(path, sizeof(path), CONF_DIR "/%s.conf", arg);
	/* An argument such as "node1=192.0.2.1/24" is a mistyped setting, and not a path. */
	return (strchr(arg, '/') && !strchr(arg, '=')) || !access(path, F_OK);
}

/*
 * Check that the initial nodelist omits no former member. vcsctl normally checks this before it
 * joins the cluster, but a join through the module parameter join= bypasses vcsctl. The check must
 * precede the first nodelist change: afterwards, a hand-edited address cannot be distinguished from
 * an address that the cluster has agreed on.
 */
static int check_initial_nodelist_is_complete(const struct change *change)
{
	const struct nodelist_entry *node;
	struct bootstrap_nodes list = { 0 };
	char address[INET6_ADDRSTRLEN];

	if (change->nodelist.config_version)
		return VCSCTL_OK;
	nodelist_for_each(node, &change->nodelist)
		bootstrap_nodes_add(&list, node->nodeid,
				    inet_ntop(node->family, &node->addr, address,
					      sizeof(address)) ?: "");
	return check_no_former_member_is_omitted(change->conf.cluster,
						 "the running cluster's nodelist", &list);
}

void nodelist_change_begin(struct change *change, struct vcsctl *ctl, char **argv)
{
	const char *cluster = argv[optind] && arg_is_cluster_name_or_path(argv[optind]) ?
			      argv[optind++] : NULL;
	int ret;

	memset(change, 0, sizeof(*change));
	change->ctl = ctl;
	conf_locate(&change->conf, cluster);
	ret = conf_load(&change->conf) ?: reload_nodelist(change) ?:
	      check_initial_nodelist_is_complete(change);
	change->base_version = change->nodelist.config_version +
			       nodelist_change_in_progress(&change->nodelist);
	if (!ret && change->nodelist.stored_version < 0)
		ret = vcsctl_fail(VCSCTL_ERROR,
				  "this node cannot store a new nodelist, because its cluster service is not running; run \"systemctl start vcs@%s\" on every node",
				  change->conf.cluster);
	if (ret)
		exit(nodelist_change_end(change, ret));
}

const char *get_node_label(const struct change *change, uint32_t nodeid)
{
	return node_label(change->ctl, change->conf.path, nodeid);
}

uint32_t resolve_node_or_exit(struct change *change, const char *name)
{
	const struct nodelist_entry *node;
	uint32_t nodeid;
	int ret = node_resolve(change->ctl, change->conf.path, name, &nodeid);

	if (ret)
		exit(nodelist_change_end(change, ret));
	node = nodelist_find(&change->nodelist, nodeid);
	if (!node || node->state == VCS_NODELIST_TOMBSTONE)
		exit(nodelist_change_end(change,
					 vcsctl_fail(VCSCTL_UNKNOWN,
						     "%s has no node \"%s\"; it was already removed, or was never added",
						     change->conf.cluster, name)));
	return nodeid;
}

bool node_is_in_view(struct change *change, uint32_t nodeid)
{
	return vcsctl_is_member(change->ctl, change->conf.cluster, nodeid);
}

int get_current_fence_sections(const struct change *change, uint32_t nodeid, json_t **sections)
{
	if (change->nodelist.stored_version >= (int64_t)change->nodelist.config_version)
		return fence_sections_export(&change->conf, nodeid, sections);
	return vcsctl_fail(VCSCTL_ERROR,
			   "fence.conf on this host may be outdated, because the latest cluster configuration has not been written to /etc/vcs; see \"systemctl status vcs@%s\"",
			   change->conf.cluster);
}

void attach_fence_sections(const struct change *change, struct nodelist *nodelist,
			   uint32_t nodeid, json_t *sections)
{
	uint64_t at = json_integer_value(nodelist_user_data_get(nodelist, nodeid, "at"));

	/* The sections may contain passwords, so distribute them only if the cluster has a key. */
	if (change->conf.no_key ||
	    (at > change->base_version &&
	     json_equal(sections, nodelist_user_data_get(nodelist, nodeid, "fence"))))
		return;
	nodelist_user_data_set(nodelist, nodeid, "fence", json_incref(sections));
	/*
	 * Tag the sections with the config_version that the nodelist will have once this change is
	 * complete (an even number). Do not use the odd-numbered, in-progress version, because a
	 * different change may reuse that number after a power failure.
	 */
	nodelist_user_data_set(nodelist, nodeid, "at", json_integer(nodelist->config_version + 2));
}

static struct link_addr nodelist_entry_link_addr(const struct nodelist_entry *node,
						 unsigned int link)
{
	return link ? node->links.addr[link] : (struct link_addr){ node->family, node->addr };
}

/* Fail if link @link of @node has the same address as any other link in @nodelist. */
static int check_address_is_unique(struct change *change, const struct nodelist *nodelist,
				   const struct nodelist_entry *node, unsigned int link)
{
	const struct link_addr addr = nodelist_entry_link_addr(node, link);
	const struct nodelist_entry *other;
	char text[INET6_ADDRSTRLEN];

	nodelist_for_each(other, nodelist) {
		if (other->state == VCS_NODELIST_TOMBSTONE || other->port != node->port)
			continue;
		for (unsigned int i = 0; i < VCS_LINKS_MAX; i++) {
			const struct link_addr used = nodelist_entry_link_addr(other, i);

			if ((other != node || i != link) && link_addr_equal(&used, &addr))
				return vcsctl_fail(VCSCTL_USAGE, "address %s is already used by %s",
						   link_addr_text(&addr, text),
						   get_node_label(change, other->nodeid));
		}
	}
	return VCSCTL_OK;
}

int set_node_address(struct change *change, struct nodelist *nodelist,
		     struct nodelist_entry *node, const char *address)
{
	struct link_addr addr;
	const char *cause = node_address_parse(&addr, address);

	if (cause)
		return vcsctl_fail(VCSCTL_USAGE, "\"%s\" %s", address, cause);
	node->family = addr.family;
	node->addr = addr.addr;
	return check_address_is_unique(change, nodelist, node, 0);
}

int set_link_address(struct change *change, struct nodelist *nodelist, struct nodelist_entry *node,
		     unsigned int link, const struct link_addr *addr)
{
	node->links.addr[link] = *addr;
	return check_address_is_unique(change, nodelist, node, link);
}

int prompt_to_confirm_nodes_off(void)
{
	char line[64];
	const char *input = vcsctl_prompt("\nType \"all others are off\" to continue: ", line,
					  sizeof(line));

	return input && !strcmp(input, "all others are off") ? VCSCTL_OK :
		vcsctl_fail(VCSCTL_ERROR, "cancelled; nothing was changed");
}

void change_printf(const struct change *change, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	if (!change->ctl->json)
		vprintf(fmt, ap);
	va_end(ap);
}

static bool nodelist_has_witness(const struct change *change, const struct nodelist *nodelist)
{
	const struct nodelist_entry *node;

	nodelist_for_each(node, nodelist)
		if (node->state != VCS_NODELIST_TOMBSTONE &&
		    conf_node_is_witness(&change->conf, node->nodeid))
			return true;
	return false;
}

static bool nodelist_has_two_voters(const struct nodelist *nodelist)
{
	const struct nodelist_entry *node;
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

static bool nodelist_is_stored_by_all(const struct nodelist *nodelist)
{
	const struct nodelist_entry *node;

	nodelist_for_each(node, nodelist)
		if (node->state == VCS_NODELIST_ACTIVE && !node->has_stored)
			return false;
	return true;
}

static bool nodelist_equal(const struct nodelist *a, const struct nodelist *b)
{
	return a->nr == b->nr && a->nr_keys == b->nr_keys &&
	       json_equal(a->user_data, b->user_data) && a->fence_delay_ms == b->fence_delay_ms &&
	       a->failure_timeout_ms == b->failure_timeout_ms &&
	       !memcmp(a->nodes, b->nodes, sizeof(a->nodes));
}

static int check_members_stored_nodelist(struct change *change)
{
	const struct nodelist_entry *node;

	nodelist_for_each(node, &change->nodelist) {
		if (node->has_stored || node->state != VCS_NODELIST_ACTIVE ||
		    !node_is_in_view(change, node->nodeid))
			continue;
		snprintf(change->wait_reason, sizeof(change->wait_reason),
			 "%s has not stored the new nodelist; see \"systemctl status vcs@%s\" on that node",
			 get_node_label(change, node->nodeid), change->conf.cluster);
		return CHANGE_RETRY;
	}
	return VCSCTL_OK;
}

static int fail_for_lack_of_peer(const struct change *change, int code)
{
	return vcsctl_fail(code,
			   "both nodes of %s are needed to change the nodelist; start the other node. If that node is permanently lost, see \"vcsctl node remove -h\"",
			   change->conf.cluster);
}

static int submit_nodelist(struct change *change, struct nodelist *next)
{
	const struct vcs_error *e = vcs_client_error(change->ctl->client);
	const struct nodelist *cur = &change->nodelist;

	/*
	 * Set two_node if there will be two voters, but keep it off in a cluster that already runs
	 * two voters without it. Never set two_node if one node is a witness: a witness cannot be
	 * fenced, so the witness would win every fence race against the other node.
	 */
	next->two_node = nodelist_has_two_voters(next) && !nodelist_has_witness(change, next) &&
			 (cur->two_node || !nodelist_has_two_voters(cur));
	switch (-nodelist_send_to_kernel(change->ctl, change->conf.cluster, next, change->force)) {
	case 0:
		change->was_forced |= change->force;
		change->expected_version = cur->config_version + 2;
		return CHANGE_RETRY;
	case ESTALE:
		return CHANGE_RETRY;
	case EPROTONOSUPPORT:
		/* A new member might not have reported a stored nodelist yet. */
		vcsctl_translate_error(e->text, change->wait_reason, sizeof(change->wait_reason));
		return CHANGE_RETRY;
	case EBUSY:
	case EAGAIN:
		vcsctl_translate_error(e->text, change->wait_reason, sizeof(change->wait_reason));
		check_members_stored_nodelist(change);
		return CHANGE_RETRY;
	case ENOTCONN:
		if (now_ms() - change->start_ms < CHANGE_QUORUM_WAIT_MS)
			return CHANGE_RETRY;
		if (cur->two_node)
			return fail_for_lack_of_peer(change, VCSCTL_INQUORATE);
		return vcsctl_fail(VCSCTL_INQUORATE,
				   "%s is not quorate, so the nodelist cannot be changed; start more nodes. If the missing nodes are powered off, see \"vcsctl quorum force -h\". If they are permanently lost, see \"vcsctl node remove -h\"",
				   change->conf.cluster);
	case EHOSTDOWN:
		if (!change->force)
			return vcsctl_fail_error(e);
		return vcsctl_fail(VCSCTL_ERROR,
				   "cannot force quorum while a node is being added, because the missing nodes could form a cluster without fencing the new node. Start the missing nodes, or remove them with \"vcsctl node remove --powered-off\"");
	case ENOLINK:
		if (change->force)
			return vcsctl_fail(VCSCTL_ERROR,
					   "too few of the remaining nodes are online; start the offline nodes. If those are lost too, name all lost nodes in a single \"vcsctl %s\" command",
					   change->ctl->cmd->name);
		return cur->two_node ? fail_for_lack_of_peer(change, VCSCTL_ERROR) :
				       vcsctl_fail_error(e);
	default:
		return vcsctl_fail_error(e);
	}
}

static int nodelist_change_try_apply(struct change *change, change_edit_fn edit, void *arg)
{
	const struct nodelist *cur = &change->nodelist;
	struct nodelist next;
	int ret;

	snprintf(change->wait_reason, sizeof(change->wait_reason),
		 "the members have not agreed on the nodelist change; see \"vcsctl status %s\"",
		 change->conf.cluster);
	if (nodelist_change_in_progress(cur) && !change->force) {
		if (cur->two_node)
			snprintf(change->wait_reason, sizeof(change->wait_reason),
				 "a nodelist change is unfinished until both nodes are members; see \"vcsctl status %s\"",
				 change->conf.cluster);
		check_members_stored_nodelist(change);
		return CHANGE_RETRY;
	}
	next = *cur;
	next.user_data = json_deep_copy(cur->user_data);
	ret = edit(change, &next, arg);
	/*
	 * If the edit changed nothing, just wait for the members to store the nodelist. But if a
	 * change is unfinished, submit even an unchanged nodelist.
	 */
	if (!ret && nodelist_equal(&next, cur) && !nodelist_change_in_progress(cur)) {
		ret = check_members_stored_nodelist(change);
	} else if (!ret && change->expected_version &&
		   cur->config_version > change->expected_version) {
		/*
		 * A concurrent command may have undone this change. Give that command time to see
		 * its own result and exit. Otherwise, the two commands would keep undoing each
		 * other's changes.
		 */
		change->expected_version = 0;
		poll(NULL, 0, CHANGE_BACKOFF_MS);
		ret = CHANGE_RETRY;
	} else if (!ret) {
		/* If all nodes have stored the old user data, prune that data and redo the edit. */
		if (nodelist_is_stored_by_all(cur)) {
			nodelist_free(&next);
			next = *cur;
			next.user_data = nodelist_make_pruned_user_data(cur);
			ret = edit(change, &next, arg);
		}
		ret = ret ?: submit_nodelist(change, &next);
	}
	nodelist_free(&next);
	return ret;
}

/* NAME.conf is not rewritten during a change, so it still describes the old nodelist. */
bool change_suspends_two_node(const struct change *change)
{
	for (size_t i = 0; i < change->conf.nr_options; i++)
		if (!strcmp(change->conf.options[i].text, "two_node=1"))
			return false;
	return change->nodelist.two_node && nodelist_change_in_progress(&change->nodelist);
}

int nodelist_change_apply(struct change *change, change_edit_fn edit, void *arg)
{
	bool reported = false;
	int ret;

	change->start_ms = now_ms();
	while ((ret = reload_nodelist(change) ?: nodelist_change_try_apply(change, edit, arg)) ==
	       CHANGE_RETRY) {
		if (now_ms() - change->start_ms > CHANGE_TIMEOUT_S * 1000)
			return vcsctl_fail(VCSCTL_TIMEOUT,
					   "timed out: %s. Once the cause is resolved, run this command again%s",
					   change->wait_reason,
					   !change_suspends_two_node(change) ? "" :
					   ". Until the change is complete, the cluster stops if either node fails");
		if (!reported && now_ms() - change->start_ms > CHANGE_PROGRESS_MS) {
			fprintf(stderr, "waiting up to %d s: %s\n", CHANGE_TIMEOUT_S,
				change->wait_reason);
			reported = true;
		}
		poll(NULL, 0, CHANGE_POLL_MS);
	}
	return ret;
}

static void print_nodelist_as_json(const struct change *change)
{
	const struct nodelist *nodelist = &change->nodelist;
	json_t *nodes = json_array(), *entry, *all;
	char address[INET6_ADDRSTRLEN];
	const struct nodelist_entry *node;

	nodelist_for_each(node, nodelist) {
		conf_format_address(node->family, &node->addr, address, sizeof(address));
		entry = json_pack("{sI ss si ss sb}", "nodeid", (json_int_t)node->nodeid, "address",
				  address, "votes", (int)node->votes, "nodelist_state",
				  vcs_enum_name(VCS_A_NODELIST_STATE, node->state), "has_stored",
				  node->has_stored);
		json_array_append_new(nodes, entry);
	}
	all = json_pack("{sI sb sI si so}", "config_version", (json_int_t)nodelist->config_version,
			"two_node", nodelist->two_node, "delay_ms",
			(json_int_t)nodelist->fence_delay_ms, "nr_keys", (int)nodelist->nr_keys,
			"nodes", nodes);
	vcsctl_print_json(all);
	json_decref(all);
}

void report_offline_nodes(const struct change *change, uint32_t except)
{
	const struct nodelist_entry *node;

	nodelist_for_each(node, &change->nodelist)
		if (!node->has_stored && node->state == VCS_NODELIST_ACTIVE &&
		    node->nodeid != except)
			change_printf(change,
				      "%s is offline and will receive the new nodelist when it rejoins.\n",
				      get_node_label(change, node->nodeid));
}

int nodelist_change_end(struct change *change, int ret)
{
	if (!ret && change->ctl->json)
		print_nodelist_as_json(change);
	nodelist_free(&change->nodelist);
	conf_free(&change->conf);
	return ret;
}
