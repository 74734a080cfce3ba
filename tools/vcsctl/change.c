// SPDX-License-Identifier: GPL-2.0-only
#include <arpa/inet.h>
#include <errno.h>
#include <poll.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "lib/clock.h"
#include "lib/text.h"
#include "change.h"
#include "fence_file.h"

/* The kernel sends no event when a member has stored the nodelist, so poll for it. */
#define CHANGE_POLL_MS		100
#define CHANGE_PROGRESS_MS	3000
#define CHANGE_QUORUM_WAIT_MS	2000	/* a new view may be inquorate until the next heartbeats */

static int change_refresh(struct change *change)
{
	nodelist_free(&change->nodelist);
	if (nodelist_get(change->ctl, change->conf.cluster, &change->nodelist))
		return vcsctl_fail_error(vcs_client_error(change->ctl->client));
	return VCSCTL_OK;
}

static bool arg_is_cluster(const char *arg)
{
	char path[sizeof(CONF_DIR) + VCS_NAME_MAX + 8];

	snprintf(path, sizeof(path), CONF_DIR "/%s.conf", arg);
	return strchr(arg, '/') || !access(path, F_OK);
}

void change_open(struct change *change, struct vcsctl *ctl, char **argv)
{
	const char *cluster = argv[optind] && arg_is_cluster(argv[optind]) ? argv[optind++] : NULL;
	int ret;

	memset(change, 0, sizeof(*change));
	change->ctl = ctl;
	conf_locate(&change->conf, cluster);
	ret = conf_load(&change->conf) ?: change_refresh(change);
	change->base_version = change->nodelist.config_version +
			       change->nodelist.config_version % 2;
	if (!ret && change->nodelist.stored_version < 0)
		ret = vcsctl_fail(VCSCTL_ERROR,
				  "this node cannot store a new nodelist; run \"systemctl start vcs@%s\" on every node",
				  change->conf.cluster);
	if (ret)
		exit(change_close(change, ret));
}

const char *change_node_name(const struct change *change, uint32_t nodeid)
{
	const char *name = json_string_value(
		nodelist_user_data_get(&change->nodelist, nodeid, "name"));
	const struct conf_node *node = conf_node(&change->conf, nodeid);
	static char texts[4][80];
	static unsigned int next;
	char *text = texts[next++ % 4];

	name = name ?: node ? node->name : "";
	if (*name)
		snprintf(text, sizeof(*texts), "%.64s", name);
	else
		snprintf(text, sizeof(*texts), "node %u", nodeid);
	text_clean(text);
	return text;
}

uint32_t change_find_node(struct change *change, const char *name)
{
	char address[INET6_ADDRSTRLEN];
	const struct nodelist_entry *node;
	uint32_t nodeid = 0;

	text_number(name, 1, UINT32_MAX, &nodeid);
	nodelist_for_each(node, &change->nodelist) {
		conf_format_address(node->family, &node->addr, address, sizeof(address));
		if (node->state != VCS_NODELIST_TOMBSTONE &&
		    (node->nodeid == nodeid || !strcmp(name, address) ||
		     !strcasecmp(name, change_node_name(change, node->nodeid))))
			return node->nodeid;
	}
	exit(change_close(change,
			  vcsctl_fail(VCSCTL_UNKNOWN,
				      "%s has no node \"%s\"; it was already removed, or is not a name, address or node ID from %s",
				      change->conf.cluster, name, change->conf.path)));
}

bool change_is_member(struct change *change, uint32_t nodeid)
{
	json_t *member = vcsctl_get_member(change->ctl, change->conf.cluster, nodeid);
	bool found = member;

	json_decref(member);
	return found;
}

int change_get_fence_sections(const struct change *change, uint32_t nodeid, json_t **sections)
{
	if (change->nodelist.stored_version >= (int64_t)change->nodelist.config_version)
		return fence_sections_export(&change->conf, nodeid, sections);
	return vcsctl_fail(VCSCTL_ERROR,
			   "this node has not stored the current nodelist, so its fence.conf may be outdated; see \"systemctl status vcs@%s\"",
			   change->conf.cluster);
}

void change_attach_fence_sections(const struct change *change, struct nodelist *nodelist,
				  uint32_t nodeid, json_t *sections)
{
	uint64_t at = json_integer_value(nodelist_user_data_get(nodelist, nodeid, "at"));

	/* The sections may contain passwords, so they are distributed only with a cluster key. */
	if (change->conf.no_key ||
	    (at > change->base_version &&
	     json_equal(sections, nodelist_user_data_get(nodelist, nodeid, "fence"))))
		return;
	nodelist_user_data_set(nodelist, nodeid, "fence", json_incref(sections));
	/*
	 * Use the final (even) version: after a power failure, two different joint configurations
	 * may have the same version.
	 */
	nodelist_user_data_set(nodelist, nodeid, "at", json_integer(nodelist->config_version + 2));
}

int change_set_address(struct change *change, struct nodelist *nodelist,
		       struct nodelist_entry *node, const char *address)
{
	const struct nodelist_entry *other;

	memset(&node->addr, 0, sizeof(node->addr));
	node->family = strchr(address, ':') ? AF_INET6 : AF_INET;
	if (inet_pton(node->family, address, &node->addr) != 1)
		return vcsctl_fail(VCSCTL_USAGE, "\"%s\" is not a valid IP address", address);
	nodelist_for_each(other, nodelist)
		if (other != node && other->state != VCS_NODELIST_TOMBSTONE &&
		    other->port == node->port &&
		    !memcmp(&other->addr, &node->addr, sizeof(node->addr)))
			return vcsctl_fail(VCSCTL_USAGE, "address %s is already used by %s",
					   address, change_node_name(change, other->nodeid));
	return VCSCTL_OK;
}

void change_printf(const struct change *change, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	if (!change->ctl->json)
		vprintf(fmt, ap);
	va_end(ap);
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

static bool nodelist_stored_by_all(const struct nodelist *nodelist)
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
	       !memcmp(a->nodes, b->nodes, sizeof(a->nodes));
}

static int change_check_stored(struct change *change)
{
	const struct nodelist_entry *node;

	nodelist_for_each(node, &change->nodelist) {
		if (node->has_stored || node->state != VCS_NODELIST_ACTIVE ||
		    !change_is_member(change, node->nodeid))
			continue;
		snprintf(change->wait_reason, sizeof(change->wait_reason),
			 "%s has not stored the new nodelist; see \"systemctl status vcs@%s\" on that node",
			 change_node_name(change, node->nodeid), change->conf.cluster);
		return CHANGE_RETRY;
	}
	return VCSCTL_OK;
}

static int change_submit(struct change *change, struct nodelist *next)
{
	const struct vcs_error *e = vcs_client_error(change->ctl->client);
	const struct nodelist *cur = &change->nodelist;

	/* Enable two_node as "vcsctl create" does, unless it was deliberately left off. */
	next->two_node = nodelist_has_two_voters(next) &&
			 (cur->two_node || !nodelist_has_two_voters(cur));
	switch (-nodelist_set(change->ctl, change->conf.cluster, next, change->force)) {
	case 0:
		change->was_forced |= change->force;
		return CHANGE_RETRY;
	case ESTALE:
		return CHANGE_RETRY;
	case EPROTONOSUPPORT:
		/* A new member announces nodelist support only in a later heartbeat. */
		vcsctl_translate(e->text, change->wait_reason, sizeof(change->wait_reason));
		return CHANGE_RETRY;
	case EBUSY:
	case EAGAIN:
		vcsctl_translate(e->text, change->wait_reason, sizeof(change->wait_reason));
		change_check_stored(change);
		return CHANGE_RETRY;
	case ENOTCONN:
		if (now_ms() - change->start_ms < CHANGE_QUORUM_WAIT_MS)
			return CHANGE_RETRY;
		return vcsctl_fail(VCSCTL_INQUORATE,
				   "%s is not quorate, so the nodelist cannot be changed; start more nodes or, if most are permanently lost, see \"vcsctl remove -h\"",
				   change->conf.cluster);
	case ENOLINK:
		if (!cur->two_node || change->force)
			return vcsctl_fail_error(e);
		return vcsctl_fail(VCSCTL_ERROR,
				   "both nodes of %s are needed for a change; start the other node or, if it is permanently lost, see \"vcsctl remove -h\"",
				   change->conf.cluster);
	default:
		return vcsctl_fail_error(e);
	}
}

static int change_step(struct change *change, change_edit_fn edit, void *arg)
{
	const struct nodelist *cur = &change->nodelist;
	struct nodelist next;
	int ret;

	snprintf(change->wait_reason, sizeof(change->wait_reason),
		 "the members have not agreed on the change; see \"vcsctl status %s\"",
		 change->conf.cluster);
	if (cur->config_version % 2 && !change->force) {
		change_check_stored(change);
		return CHANGE_RETRY;
	}
	next = *cur;
	next.user_data = json_deep_copy(cur->user_data);
	ret = edit(change, &next, arg);
	/* A change that is stuck in its joint configuration must be forced even if it is equal. */
	if (!ret && nodelist_equal(&next, cur) && cur->config_version % 2 == 0) {
		ret = change_check_stored(change);
	} else if (!ret) {
		/* Prune the user data that every node has stored. */
		if (nodelist_stored_by_all(cur)) {
			nodelist_free(&next);
			next = *cur;
			next.user_data = nodelist_user_data_pruned(cur);
			ret = edit(change, &next, arg);
		}
		ret = ret ?: change_submit(change, &next);
	}
	nodelist_free(&next);
	return ret;
}

int change_apply(struct change *change, change_edit_fn edit, void *arg)
{
	bool reported = false;
	int ret;

	change->start_ms = now_ms();
	while ((ret = change_refresh(change) ?: change_step(change, edit, arg)) == CHANGE_RETRY) {
		if (now_ms() - change->start_ms > CHANGE_TIMEOUT_S * 1000)
			return vcsctl_fail(VCSCTL_TIMEOUT, "%s. Then run this command again",
					   change->wait_reason);
		if (!reported && now_ms() - change->start_ms > CHANGE_PROGRESS_MS) {
			fprintf(stderr, "waiting up to %d s: %s\n", CHANGE_TIMEOUT_S,
				change->wait_reason);
			reported = true;
		}
		poll(NULL, 0, CHANGE_POLL_MS);
	}
	return ret;
}

static void change_print_json(const struct change *change)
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

void change_print_offline(const struct change *change, uint32_t except)
{
	const struct nodelist_entry *node;

	nodelist_for_each(node, &change->nodelist)
		if (!node->has_stored && node->state == VCS_NODELIST_ACTIVE &&
		    node->nodeid != except)
			change_printf(change,
				      "%s is offline and will receive the new nodelist when it rejoins.\n",
				      change_node_name(change, node->nodeid));
}

int change_close(struct change *change, int ret)
{
	if (!ret && change->ctl->json)
		change_print_json(change);
	nodelist_free(&change->nodelist);
	conf_free(&change->conf);
	return ret;
}
