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
#define LOOK_MS		100
#define SAY_AFTER_MS	3000
#define SETTLE_MS	2000	/* a new view may be inquorate until the next heartbeats */

static int look(struct change *change)
{
	agreed_free(&change->table);
	if (agreed_get(change->ctl, change->conf.cluster, &change->table))
		return vcsctl_report(vcs_client_error(change->ctl->client));
	return VCSCTL_OK;
}

static bool is_cluster(const char *word)
{
	char path[sizeof(CONF_DIR) + VCS_NAME_MAX + 8];

	snprintf(path, sizeof(path), CONF_DIR "/%s.conf", word);
	return strchr(word, '/') || !access(path, F_OK);
}

void change_open(struct change *change, struct vcsctl *ctl, char **argv)
{
	const char *cluster = argv[optind] && is_cluster(argv[optind]) ? argv[optind++] : NULL;
	int ret;

	memset(change, 0, sizeof(*change));
	change->ctl = ctl;
	conf_locate(&change->conf, cluster);
	ret = conf_load(&change->conf) ?: look(change);
	change->first = change->table.number + change->table.number % 2;
	if (!ret && change->table.stored < 0)
		ret = vcsctl_fail(VCSCTL_ERROR,
				  "this node cannot store a new nodelist; run \"systemctl start vcs@%s\" on every node",
				  change->conf.cluster);
	if (ret)
		exit(change_close(change, ret));
}

const char *change_name(const struct change *change, uint32_t nodeid)
{
	const char *name = json_string_value(agreed_note(&change->table, nodeid, "name"));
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

uint32_t change_find(struct change *change, const char *word)
{
	char address[INET6_ADDRSTRLEN];
	const struct agreed_node *node;
	uint32_t nodeid = 0;

	text_number(word, 1, UINT32_MAX, &nodeid);
	agreed_for_each(node, &change->table) {
		conf_address(node->family, &node->addr, address, sizeof(address));
		if (node->standing != VCS_NODELIST_TOMBSTONE &&
		    (node->nodeid == nodeid || !strcmp(word, address) ||
		     !strcasecmp(word, change_name(change, node->nodeid))))
			return node->nodeid;
	}
	exit(change_close(change,
			  vcsctl_fail(VCSCTL_UNKNOWN,
				      "%s has no node \"%s\"; it was already removed, or is not a name, address or node ID from %s",
				      change->conf.cluster, word, change->conf.path)));
}

bool change_is_member(struct change *change, uint32_t nodeid)
{
	json_t *member = vcsctl_member(change->ctl, change->conf.cluster, nodeid);
	bool is = member;

	json_decref(member);
	return is;
}

int change_get_fence(const struct change *change, uint32_t nodeid, json_t **part)
{
	if (change->table.stored >= (int64_t)change->table.number)
		return fence_file_get(&change->conf, nodeid, part);
	return vcsctl_fail(VCSCTL_ERROR,
			   "this node has not stored the current nodelist, so its fence.conf may be outdated; see \"systemctl status vcs@%s\"",
			   change->conf.cluster);
}

void change_note_fence(const struct change *change, struct agreed *table, uint32_t nodeid,
		       json_t *part)
{
	uint64_t at = json_integer_value(agreed_note(table, nodeid, "at"));

	/* The sections may contain passwords, so they are distributed only with a cluster key. */
	if (change->conf.no_key ||
	    (at > change->first && json_equal(part, agreed_note(table, nodeid, "fence"))))
		return;
	agreed_note_set(table, nodeid, "fence", json_incref(part));
	/*
	 * Use the final (even) version: after a power failure, two different joint configurations
	 * may have the same version.
	 */
	agreed_note_set(table, nodeid, "at", json_integer(table->number + 2));
}

int change_address(struct change *change, struct agreed *table, struct agreed_node *node,
		   const char *address)
{
	const struct agreed_node *other;

	memset(&node->addr, 0, sizeof(node->addr));
	node->family = strchr(address, ':') ? AF_INET6 : AF_INET;
	if (inet_pton(node->family, address, &node->addr) != 1)
		return vcsctl_fail(VCSCTL_USAGE, "\"%s\" is not a valid IP address", address);
	agreed_for_each(other, table)
		if (other != node && other->standing != VCS_NODELIST_TOMBSTONE &&
		    other->port == node->port &&
		    !memcmp(&other->addr, &node->addr, sizeof(node->addr)))
			return vcsctl_fail(VCSCTL_USAGE, "address %s is already used by %s",
					   address, change_name(change, other->nodeid));
	return VCSCTL_OK;
}

void change_say(const struct change *change, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	if (!change->ctl->json)
		vprintf(fmt, ap);
	va_end(ap);
}

static bool are_two(const struct agreed *table)
{
	const struct agreed_node *node;
	size_t nr = 0;

	agreed_for_each(node, table) {
		if (node->standing == VCS_NODELIST_TOMBSTONE)
			continue;
		if (node->votes != 1)
			return false;
		nr++;
	}
	return nr == 2;
}

static bool all_have_stored(const struct agreed *table)
{
	const struct agreed_node *node;

	agreed_for_each(node, table)
		if (node->standing == VCS_NODELIST_ACTIVE && !node->has_stored)
			return false;
	return true;
}

static bool is_same(const struct agreed *a, const struct agreed *b)
{
	return a->nr == b->nr && a->nr_keys == b->nr_keys && json_equal(a->notes, b->notes) &&
	       a->fence_delay_ms == b->fence_delay_ms &&
	       !memcmp(a->nodes, b->nodes, sizeof(a->nodes));
}

static int members_have_stored(struct change *change)
{
	const struct agreed_node *node;

	agreed_for_each(node, &change->table) {
		if (node->has_stored || node->standing != VCS_NODELIST_ACTIVE ||
		    !change_is_member(change, node->nodeid))
			continue;
		snprintf(change->waits, sizeof(change->waits),
			 "%s has not stored the new nodelist; see \"systemctl status vcs@%s\" on that node",
			 change_name(change, node->nodeid), change->conf.cluster);
		return CHANGE_LATER;
	}
	return VCSCTL_OK;
}

static int ask(struct change *change, struct agreed *next)
{
	const struct vcs_error *e = vcs_client_error(change->ctl->client);
	const struct agreed *now = &change->table;

	/* Enable two_node as "vcsctl create" does, unless it was deliberately left off. */
	next->two_node = are_two(next) && (now->two_node || !are_two(now));
	switch (-agreed_set(change->ctl, change->conf.cluster, next, change->force)) {
	case 0:
		change->was_forced |= change->force;
		return CHANGE_LATER;
	case ESTALE:
		return CHANGE_LATER;
	case EPROTONOSUPPORT:
		/* A new member announces nodelist support only in a later heartbeat. */
		vcsctl_translate(e->text, change->waits, sizeof(change->waits));
		return CHANGE_LATER;
	case EBUSY:
	case EAGAIN:
		vcsctl_translate(e->text, change->waits, sizeof(change->waits));
		members_have_stored(change);
		return CHANGE_LATER;
	case ENOTCONN:
		if (now_ms() - change->start_ms < SETTLE_MS)
			return CHANGE_LATER;
		return vcsctl_fail(VCSCTL_INQUORATE,
				   "%s is not quorate, so the nodelist cannot be changed; start more nodes or, if most are permanently lost, see \"vcsctl remove -h\"",
				   change->conf.cluster);
	case ENOLINK:
		if (!now->two_node || change->force)
			return vcsctl_report(e);
		return vcsctl_fail(VCSCTL_ERROR,
				   "both nodes of %s are needed for a change; start the other node or, if it is permanently lost, see \"vcsctl remove -h\"",
				   change->conf.cluster);
	default:
		return vcsctl_report(e);
	}
}

static int step(struct change *change, change_edit edit, void *arg)
{
	const struct agreed *now = &change->table;
	struct agreed next;
	int ret;

	snprintf(change->waits, sizeof(change->waits),
		 "the members have not agreed on the change; see \"vcsctl status %s\"",
		 change->conf.cluster);
	if (now->number % 2 && !change->force) {
		members_have_stored(change);
		return CHANGE_LATER;
	}
	next = *now;
	next.notes = json_deep_copy(now->notes);
	ret = edit(change, &next, arg);
	/* A change that is stuck in its joint configuration must be forced even if it is equal. */
	if (!ret && is_same(&next, now) && now->number % 2 == 0) {
		ret = members_have_stored(change);
	} else if (!ret) {
		/* Prune the user data that every node has stored. */
		if (all_have_stored(now)) {
			agreed_free(&next);
			next = *now;
			next.notes = agreed_drop_notes(now);
			ret = edit(change, &next, arg);
		}
		ret = ret ?: ask(change, &next);
	}
	agreed_free(&next);
	return ret;
}

int change_make(struct change *change, change_edit edit, void *arg)
{
	bool said = false;
	int ret;

	change->start_ms = now_ms();
	while ((ret = look(change) ?: step(change, edit, arg)) == CHANGE_LATER) {
		if (now_ms() - change->start_ms > CHANGE_WAIT_S * 1000)
			return vcsctl_fail(VCSCTL_TIMEOUT, "%s. Then run this command again",
					   change->waits);
		if (!said && now_ms() - change->start_ms > SAY_AFTER_MS) {
			fprintf(stderr, "waiting up to %d s: %s\n", CHANGE_WAIT_S,
				change->waits);
			said = true;
		}
		poll(NULL, 0, LOOK_MS);
	}
	return ret;
}

static void print_json(const struct change *change)
{
	const struct agreed *table = &change->table;
	json_t *nodes = json_array(), *one, *all;
	char address[INET6_ADDRSTRLEN];
	const struct agreed_node *node;

	agreed_for_each(node, table) {
		conf_address(node->family, &node->addr, address, sizeof(address));
		one = json_pack("{sI ss si ss sb}", "nodeid", (json_int_t)node->nodeid, "address",
				address, "votes", (int)node->votes, "nodelist_state",
				vcs_enum_name(VCS_A_NODELIST_STATE, node->standing), "has_stored",
				node->has_stored);
		json_array_append_new(nodes, one);
	}
	all = json_pack("{sI sb sI si so}", "config_version", (json_int_t)table->number,
			"two_node", table->two_node, "delay_ms", (json_int_t)table->fence_delay_ms,
			"nr_keys", (int)table->nr_keys, "nodes", nodes);
	vcsctl_print_json(all);
	json_decref(all);
}

void change_say_absent(const struct change *change, uint32_t but)
{
	const struct agreed_node *node;

	agreed_for_each(node, &change->table)
		if (!node->has_stored && node->standing == VCS_NODELIST_ACTIVE &&
		    node->nodeid != but)
			change_say(change,
				   "%s is offline and will receive the new nodelist when it rejoins.\n",
				   change_name(change, node->nodeid));
}

int change_close(struct change *change, int ret)
{
	if (!ret && change->ctl->json)
		print_json(change);
	agreed_free(&change->table);
	conf_free(&change->conf);
	return ret;
}
