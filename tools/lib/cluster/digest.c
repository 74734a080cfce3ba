// SPDX-License-Identifier: GPL-2.0-only
/*
 * Digests of a node's configuration, and their comparison between nodes.
 *
 * A digest is the sum of the hashes of the parsed settings, so comments, layout and order do not
 * affect it. Digests cross the network unencrypted. The digests of NAME.key and fence.conf are
 * therefore keyed with the cluster key, so that an eavesdropper cannot guess a password from a
 * digest. Without a cluster key, passwords are not hashed.
 */
#include <endian.h>
#include "lib/fence/conf.h"
#include "lib/sys/file.h"
#include "lib/sys/siphash.h"
#include "lib/sys/strbuf.h"
#include "digest.h"
#include "disk_list.h"
#include "key.h"

struct digest_builder {
	struct config_digest *digest;
	bool keyed;
	unsigned char key[SIPHASH_KEY_LEN];	/* all zeros unless @keyed */
};

[[gnu::format(printf, 3, 4)]]
static void digest_add(struct digest_builder *builder, enum config_item item, const char *fmt, ...)
{
	DEFINE_STRBUF(text);
	va_list args;

	va_start(args);
	strbuf_vadd(&text, fmt, args);
	va_end(args);
	builder->digest->items[item] += siphash(builder->key, text.text, text.len);
	explicit_bzero(text.text, text.len);
}

static void digest_add_conf(struct digest_builder *builder, const struct conf *conf)
{
	struct vcs_disk disk;

	digest_add(builder, CONFIG_ITEM_OPTIONS, "provider=%s", conf->provider);
	conf_for_each_option(option, conf)
		digest_add(builder, CONFIG_ITEM_OPTIONS, "%s", option->text);
	vcs_for_each_disk(&disk, conf->disks)
		digest_add(builder, CONFIG_ITEM_OPTIONS, "disk=%s%s", disk.name,
			   vcs_disk_state_suffix(disk.state));
	/*
	 * If this node has not applied the disk list yet, deliberately make its digest differ from
	 * the other nodes'. "vcsctl disk add" and "vcsctl disk remove" then wait for this node,
	 * because they wait until all digests match.
	 */
	builder->digest->disks_are_applied = disk_list_is_applied(conf);
	if (!builder->digest->disks_are_applied)
		digest_add(builder, CONFIG_ITEM_OPTIONS, "disks are not applied");
	digest_add(builder, CONFIG_ITEM_NODELIST, "%zu nodes", conf->nr_nodes);
	conf_for_each_node(node, conf) {
		digest_add(builder, CONFIG_ITEM_NODELIST, "%u %s %s %u %u", node->nodeid,
			   node->name, link_addr_format(node->links).text, node->port, node->votes);
		for (int i = 1; i < VCS_LINKS_MAX; i++)
			if (node->links[i].family)
				digest_add(builder, CONFIG_ITEM_NODELIST, "%u link%d %s",
					   node->nodeid, i, link_addr_format(&node->links[i]).text);
	}
}

/* Derive the key for all subsequent hashes from the cluster key in the file @path. */
static void digest_derive_hash_key(struct digest_builder *builder, const char *path)
{
	unsigned char key[VCS_KEY_LEN + 1];	/* the cluster key, then a counter byte */
	uint64_t word;

	builder->keyed = !key_file_read(path, key);
	for (size_t i = 0; builder->keyed && i < SIPHASH_KEY_LEN; i += sizeof(word)) {
		key[VCS_KEY_LEN] = i;
		word = htole64(siphash(key, key + SIPHASH_KEY_LEN, sizeof(key) - SIPHASH_KEY_LEN));
		memcpy(builder->key + i, &word, sizeof(word));
	}
	explicit_bzero(key, sizeof(key));
	if (builder->keyed)
		digest_add(builder, CONFIG_ITEM_KEY, "key");
}

static void digest_add_device(struct digest_builder *builder, const struct target *target, size_t i)
{
	const struct device *device = &target->devices[i];

	digest_add(builder, CONFIG_ITEM_DEVICES, "%u %zu %u\n%s\n%s\n%s\n%d %d %d %d %d",
		   target->nodeid, i, device->level, device->agent, device->plug, device->action,
		   device->timeout, device->verify, device->storage, target->retries,
		   target->retry_delay);
	for_each_in(option, device->options, device->nr_options) {
		bool is_password = option_is_password(option);

		if (!is_password || builder->keyed)
			digest_add(builder,
				   is_password ? CONFIG_ITEM_PASSWORDS : CONFIG_ITEM_DEVICES,
				   "%u %zu %s=%s", target->nodeid, i, option->name, option->value);
	}
}

static void digest_add_fence_target(struct digest_builder *builder, const struct config *config,
				    const char *cluster, uint32_t nodeid)
{
	auto_release(target_free) struct target *target =
		config_build_target(config, cluster, nodeid);

	if (config_is_witness(config, cluster, nodeid))
		digest_add(builder, CONFIG_ITEM_DEVICES, "%u witness", nodeid);
	for (size_t i = 0; target && i < target->nr_devices; i++)
		digest_add_device(builder, target, i);
}

/* Take the node IDs from fence.conf, because NAME.conf lists no nodes if corosync is used. */
static void digest_add_fence_conf(struct digest_builder *builder, const struct conf *conf)
{
	char error[CONFIG_ERROR_MAX];
	auto_release(config_free) struct config *config = config_load(conf->fence_path, error);

	if (!config)
		return;
	digest_add(builder, CONFIG_ITEM_DEVICES, "serves %d",
		   config_serves_cluster(config, conf->cluster));
	digest_add(builder, CONFIG_ITEM_PASSWORDS, "passwords");
	/* Node ID 0 selects the [default] section. */
	digest_add_fence_target(builder, config, conf->cluster, 0);
	for_each_in(node, config->nodes, config->nr_nodes)
		if (node == (config_find_section(config, conf->cluster, node->nodeid) ?:
			     config_find_section(config, NULL, node->nodeid)))
			digest_add_fence_target(builder, config, conf->cluster, node->nodeid);
}

void config_digest_compute(struct config_digest *digest, const struct conf *conf, bool conf_valid)
{
	struct digest_builder builder = { .digest = digest };

	memset(digest, 0, sizeof(*digest));
	if (file_read_line(digest->version, sizeof(digest->version), "/sys/module/vcs/version"))
		digest_add(&builder, CONFIG_ITEM_VERSION, "%s", digest->version);
	if (conf_valid)
		digest_add_conf(&builder, conf);
	if (!conf->no_key)
		digest_derive_hash_key(&builder, conf->key_path);
	digest_add_fence_conf(&builder, conf);
	explicit_bzero(&builder, sizeof(builder));
}

/*
 * Initialize @result->matches: DIGEST_SKIPPED for each node to leave out of the comparison of
 * @item, DIGEST_SAME for the others.
 */
static void mark_comparable_nodes(const struct config_digest *digests, size_t nr,
				  enum config_item item, struct digest_comparison *result)
{
	size_t i;

	/* The fence.conf digests are keyed, so compare only nodes with the same cluster key. */
	if (item == CONFIG_ITEM_DEVICES)
		config_digest_compare(digests, nr, CONFIG_ITEM_KEY, result);
	else if (item == CONFIG_ITEM_PASSWORDS)
		config_digest_compare(digests, nr, CONFIG_ITEM_DEVICES, result);
	else
		for (i = 0; i < nr; i++)
			result->matches[i] = DIGEST_SAME;
	for (i = 0; i < nr; i++) {
		/*
		 * Skip a node that has no nodelist or version digest. A missing or invalid
		 * NAME.conf is already reported under CONFIG_ITEM_OPTIONS.
		 */
		if (result->matches[i] != DIGEST_SAME ||
		    (!digests[i].items[item] &&
		     (item == CONFIG_ITEM_NODELIST || item == CONFIG_ITEM_VERSION)))
			result->matches[i] = DIGEST_SKIPPED;
	}
}

void config_digest_compare(const struct config_digest *digests, size_t nr, enum config_item item,
			   struct digest_comparison *result)
{
	size_t most = 0, count, i, j;
	uint64_t reference = 0;

	mark_comparable_nodes(digests, nr, item, result);
	result->reference = 0;
	result->tie = false;
	for (i = 0; i < nr; i++) {
		if (result->matches[i] == DIGEST_SKIPPED || !digests[i].items[item])
			continue;
		for (count = 0, j = 0; j < nr; j++)
			count += result->matches[j] != DIGEST_SKIPPED &&
				 digests[j].items[item] == digests[i].items[item];
		if (count > most) {
			most = count;
			reference = digests[i].items[item];
			result->reference = i;
			result->tie = false;
		} else if (count == most && digests[i].items[item] != reference) {
			result->tie = true;
		}
	}
	for (i = 0; i < nr; i++)
		if (result->matches[i] != DIGEST_SKIPPED && digests[i].items[item] != reference)
			result->matches[i] = digests[i].items[item] ? DIGEST_DIFFERENT :
								      DIGEST_MISSING;
}
