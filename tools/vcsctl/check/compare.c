// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcsctl check: compare the configuration between the nodes. Each file is compared with the copy
 * that most nodes have, not with the local copy, so the result is the same on every node.
 */
#include <errno.h>
#include <stdlib.h>
#include "check.h"
#include "lib/cluster/exchange.h"

struct digest_query {
	struct background task;
	struct digest_exchange exchange;
	int err;
};

/* The nodes whose configuration digests are available for comparison, including the local node. */
struct compared_nodes {
	size_t nr;
	uint32_t nodeids[DIGEST_NODES_MAX];
	struct config_digest digests[DIGEST_NODES_MAX];
};

static const char *const item_descriptions[NR_CONFIG_ITEMS] = {
	[CONFIG_ITEM_OPTIONS] = "different [cluster] options",
	[CONFIG_ITEM_NODELIST] = "different [node] sections",
	[CONFIG_ITEM_KEY] = "a different key",
	[CONFIG_ITEM_DEVICES] = "different fence devices or settings",
	[CONFIG_ITEM_PASSWORDS] = "different passwords",
};

static const char *config_item_file_path(const struct conf *conf, enum config_item item)
{
	if (item == CONFIG_ITEM_KEY)
		return conf->key_path;
	return item == CONFIG_ITEM_DEVICES || item == CONFIG_ITEM_PASSWORDS ? conf->fence_path :
									      conf->path;
}

/* Report that @item differs between the node with index @i and the nodes named in @others. */
static void report_config_difference(struct check *check, const struct compared_nodes *nodes,
				     enum config_item item, const struct digest_comparison *result,
				     size_t i, const char *others)
{
	/* Different passwords are only a warning, since hosts may use separate device accounts. */
	enum check_status status = item == CONFIG_ITEM_PASSWORDS ? CHECK_WARN : CHECK_FAIL;
	const char *source = node_label_for_report(check, nodes->nodeids[result->reference]);
	const char *name = node_label_for_report(check, nodes->nodeids[i]);
	const char *path = config_item_file_path(check->conf, item);
	const char *next = item == CONFIG_ITEM_KEY ?
			   "; fence.conf cannot be compared until the cluster keys match" : "";

	if (item == CONFIG_ITEM_VERSION)
		check_report(check, CHECK_WARN, name,
			     "runs VCS %s, but the version on %s is %s; finish the upgrade, one node at a time",
			     nodes->digests[i].version, others,
			     nodes->digests[result->reference].version);
	else if (result->matches[i] == DIGEST_MISSING)
		check_report(check, status, name,
			     "%s is missing or invalid; copy it from %s to %s%s", path, source,
			     name, next);
	else if (result->tie)
		check_report(check, status, name,
			     "%s has %s than the copy on %s; decide which file is correct and copy it to the other nodes%s",
			     path, item_descriptions[item], others, next);
	else
		check_report(check, status, name,
			     "%s has %s than the copy on %s; copy it from %s to %s. If the file on %s is the correct one, copy that file to all other nodes instead%s",
			     path, item_descriptions[item], others, source, name, name, next);
}

/* Report each node whose @item differs from the most common value. Returns true if all match. */
static bool compare_config_item(struct check *check, const struct compared_nodes *nodes,
				enum config_item item)
{
	struct digest_comparison result;
	char others[NODE_NAMES_SIZE] = "";
	bool same = true;
	size_t i;

	config_digest_compare(nodes->digests, nodes->nr, item, &result);
	for (i = 0; i < nodes->nr; i++)
		if (result.matches[i] == DIGEST_SAME)
			append_node_label(check, others, nodes->nodeids[i]);
	for (i = 0; i < nodes->nr; i++) {
		if (result.matches[i] == DIGEST_SAME || result.matches[i] == DIGEST_SKIPPED)
			continue;
		report_config_difference(check, nodes, item, &result, i, others);
		same = false;
	}
	return same;
}

static void compare_node_configs(struct check *check, const struct compared_nodes *nodes)
{
	const struct config_digest *first = nodes->digests;
	char names[NODE_NAMES_SIZE] = "";
	enum config_item item;
	bool same = true;
	size_t i;

	for (item = 0; item < NR_CONFIG_ITEMS; item++)
		same &= compare_config_item(check, nodes, item);
	if (!same || nodes->nr < 2)
		return;
	for (i = 0; i < nodes->nr; i++)
		append_node_label(check, names, nodes->nodeids[i]);
	check_report(check, CHECK_OK, "config", "same configuration and VCS version on %s%s", names,
		     first->items[CONFIG_ITEM_DEVICES] && !first->items[CONFIG_ITEM_KEY] ?
		     "; without a cluster key, fence passwords are not compared" : "");
}

static void *query_digests(void *arg)
{
	struct digest_query *query = arg;

	query->err = digest_exchange_query(&query->exchange);
	return NULL;
}

void start_digest_query(struct check *check)
{
	if (!check->cluster && !check->self)
		return;
	struct digest_query *query = check_alloc(1, sizeof(*query));

	digest_exchange_init(&query->exchange, check->cluster ? check->ctl->client : NULL,
			     check->conf, check->self ? check->self->nodeid : 0);
	check->digests = query;
	background_start(&query->task, query_digests, query);
}

static void compare_digests(struct check *check, struct digest_exchange *exchange)
{
	struct compared_nodes nodes = { 0 };
	char silent[NODE_NAMES_SIZE] = "";
	struct digest_peer *peer;

	for (peer = exchange->peers; peer < exchange->peers + exchange->nr; peer++) {
		if (peer->nodeid == exchange->local) {
			config_digest_compute(&peer->digest, check->conf, true);
		} else if (!peer->replied) {
			append_node_label(check, silent, peer->nodeid);
			continue;
		}
		nodes.nodeids[nodes.nr] = peer->nodeid;
		nodes.digests[nodes.nr++] = peer->digest;
	}
	compare_node_configs(check, &nodes);
	if (*silent)
		check_report(check, CHECK_WARN, "config",
			     "could not compare with %s: no reply. Check that vcs@%s is running there, and that the firewalls allow ping in both directions",
			     silent, check->conf->cluster);
}

void check_config_consistency(struct check *check)
{
	struct digest_query *query = check->digests;

	if (!query) {
		check_report(check, CHECK_WARN, "config",
			     "not compared with the other nodes, because they are unknown until this node has joined; run this command again after joining");
		return;
	}
	background_wait(&query->task);
	if (query->err)
		check_report(check, CHECK_WARN, "config", "not compared with the other nodes: %s%s",
			     strerror(-query->err), query->err == -EPERM ? "; run as root" : "");
	else
		compare_digests(check, &query->exchange);
	free(query);
}
