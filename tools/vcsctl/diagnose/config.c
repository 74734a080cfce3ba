// SPDX-License-Identifier: GPL-2.0-only
/*
 * Rules about the configuration files. Each file is compared with the copy that most nodes have,
 * not with the local copy, so the result is the same on every node.
 */
#include "rules.h"

void rule_files(struct diagnosis *d, const struct snapshot *s)
{
	const struct inspection *in = s->inspection;

	if (in->self)
		report(d, OK, 0, "%s: %zu node%s, this host is %s", s->conf.path, s->conf.nr_nodes,
		       s->conf.nr_nodes == 1 ? "" : "s",
		       node_label_with_id(s->ctl, s->conf.path, in->self->nodeid));
	else
		report(d, OK, 0, "%s", s->conf.path);
	for_each(error, in->join_errors)
		report(d, FAIL, 0, "%s", *error);
	for_each(path, in->modified_files) {
		report(d, WARN, 0,
		       "%s was modified after this node joined, and the change is not in effect",
		       *path);
		advise(d, "see vcs-cluster.conf(5) for how to apply it");
	}
	if (in->key_error)
		report(d, FAIL, 0, "%s", in->key_error)->subject = "key";
}

/* @ids are the nodes that have @digests. */
static void compare_item(struct diagnosis *d, const struct snapshot *s, struct id_list ids,
			 const struct config_digest *digests, enum config_item item)
{
	const struct {
		const char *path, *difference;
	} items[] = {
		[CONFIG_ITEM_OPTIONS] = { s->conf.path, "different [cluster] options" },
		[CONFIG_ITEM_NODELIST] = { s->conf.path, "different [node] sections" },
		[CONFIG_ITEM_KEY] = { s->conf.key_path, "a different key" },
		[CONFIG_ITEM_DEVICES] = { s->conf.fence_path,
					  "different fence devices or settings" },
		[CONFIG_ITEM_PASSWORDS] = { s->conf.fence_path, "different passwords" },
	};
	/* Hosts may use separate accounts on a device. */
	enum severity severity = item == CONFIG_ITEM_PASSWORDS ? WARN : FAIL;
	const char *also = item != CONFIG_ITEM_KEY ? "" :
			   "; fence.conf cannot be compared until the cluster keys match";
	struct digest_comparison result;
	struct id_list same = {};

	config_digest_compare(digests, ids.nr, item, &result);
	for (size_t i = 0; i < ids.nr; i++)
		if (result.matches[i] == DIGEST_SAME)
			*list_add(same) = ids.at[i];
	for (size_t i = 0; i < ids.nr; i++) {
		if (result.matches[i] == DIGEST_SAME || result.matches[i] == DIGEST_SKIPPED)
			continue;
		const char *source = label_of(s, ids.at[result.reference]);
		const char *name = label_of(s, ids.at[i]);

		if (item == CONFIG_ITEM_VERSION) {
			report(d, WARN, ids.at[i], "runs VCS %s, but the version on %s is %s",
			       digests[i].version, labels_of(s, same),
			       digests[result.reference].version);
			advise(d, "finish the upgrade, one node at a time");
			continue;
		}
		if (result.matches[i] == DIGEST_MISSING) {
			report(d, severity, ids.at[i], "%s is missing or invalid",
			       items[item].path);
			advise(d, "copy it from %s to %s%s", source, name, also);
			continue;
		}
		report(d, severity, ids.at[i], "%s has %s than the copy on %s", items[item].path,
		       items[item].difference, labels_of(s, same));
		if (result.tie)
			advise(d, "decide which file is correct and copy it to the other nodes%s",
			       also);
		else
			advise(d,
			       "copy it from %s to %s. If the file on %s is the correct one, copy that file to all other nodes instead%s",
			       source, name, name, also);
	}
}

void rule_config_differs(struct diagnosis *d, const struct snapshot *s)
{
	const struct inspection *in = s->inspection;
	struct config_digest digests[DIGEST_NODES_MAX] = {};
	struct id_list compared = {}, silent = {};
	size_t nr_before = d->findings.nr;

	if (!in->has_digests) {
		report(d, WARN, 0,
		       "not compared with the other nodes, because they are unknown until this node has joined");
		advise(d, "run this command again after joining");
		return;
	}
	if (in->digest_error) {
		report(d, WARN, 0, "not compared with the other nodes: %s",
		       strerror(-in->digest_error));
		advise(d, "%s", in->digest_error == -EPERM ? "run as root" : "");
		return;
	}
	for_each_in(peer, in->exchange.peers, in->exchange.nr) {
		struct id_list *list = peer->replied ? &compared : &silent;

		if (peer->replied)
			digests[compared.nr] = peer->digest;
		*list_add(*list) = peer->nodeid;
	}
	for (enum config_item item = 0; item < NR_CONFIG_ITEMS; item++)
		compare_item(d, s, compared, digests, item);
	if (d->findings.nr == nr_before && compared.nr > 1)
		report(d, OK, 0, "same configuration and VCS version on %s%s",
		       labels_of(s, compared),
		       digests->items[CONFIG_ITEM_DEVICES] && !digests->items[CONFIG_ITEM_KEY] ?
		       "; without a cluster key, fence passwords are not compared" : "");
	if (silent.nr) {
		report(d, WARN, 0, "could not compare with %s: no reply", labels_of(s, silent));
		advise(d,
		       "Check that vcs@%s is running there, and that the firewalls allow ping in both directions",
		       s->name);
	}
}
