// SPDX-License-Identifier: GPL-2.0-only
/* The export and import of the fence.conf sections that belong to a node. */
#include <sys/stat.h>
#include "lib/fence/conf.h"
#include "lib/sys/file.h"
#include "lib/sys/strbuf.h"
#include "conf_edit.h"
#include "conf_fence.h"

#define SECTION_NAME_MAX	64

bool conf_node_is_witness(const struct conf *conf, uint32_t nodeid)
{
	char error[CONFIG_ERROR_MAX];
	auto_release(config_free) struct config *config = config_load(conf->fence_path, error);

	return config && config_is_witness(config, conf->cluster, nodeid);
}

/* Returns "node N" or "node CLUSTER/N", for the caller to free. */
static char *node_section_name(const struct conf *conf, const char *text, uint32_t nodeid)
{
	autofree char *qualified = format("node %s/%u", conf->cluster, nodeid);
	autofree char *body = edit_get_section(text, qualified);

	if (body || conf_has_other_clusters(conf))
		return take_ptr(qualified);
	return format("node %u", nodeid);
}

/* Returns NULL and fills in @error if vcs-fenced would reject @text. */
static struct config *parse_text(const struct conf *conf, char *text, char *error)
{
	auto_release(fclose) FILE *file = or_abort(fmemopen(text, strlen(text), "r"));

	return config_parse(file, conf->fence_path, error);
}

/* Finds a node that needs a fence device but has none, as when only other nodes have a "plug". */
static const struct cluster_node *find_unfenceable_node(const struct conf *conf,
							const struct config *config)
{
	conf_for_each_node(node, conf) {
		auto_release(target_free) struct target *target =
			config_build_target(config, conf->cluster, node->nodeid);

		if (!target && !config_is_witness(config, conf->cluster, node->nodeid))
			return node;
	}
	return NULL;
}

/*
 * Without node sections, the plug number defaults to the node ID. That default is unsafe for a node
 * that is added after another node was removed, because the new node gets a new ID but might use
 * the removed node's plug.
 */
static bool node_needs_section(const struct conf *conf, const struct config *config,
			       uint32_t nodeid)
{
	return config->nr_nodes || (!conf_node(conf, nodeid) && nodeid != conf->nr_nodes + 1);
}

/* Returns NULL on invalid UTF-8. @target may be NULL. */
static json_t *sections_to_json(const struct target *target, const char *text, const char *body)
{
	autofree char *defaults = edit_get_section(text, "default");
	json_auto_t *sections = json_pack("{ss ss}", "node", body, "default", defaults ?: "");

	for (size_t i = 0; target && i < target->nr_devices && target->devices[i].name; i++) {
		autofree char *section = format("device %s", target->devices[i].name);
		autofree char *lines = edit_get_section(text, section);

		if (lines && json_object_set_new(sections, section, json_string(lines)))
			return NULL;
	}
	return take_ptr(sections);
}

int fence_sections_export(struct conf *conf, uint32_t nodeid, json_t **sections)
{
	const char *path = conf->fence_path;
	autofree char *text = read_regular_file(path, NULL);
	char error[CONFIG_ERROR_MAX];

	*sections = NULL;
	if (!text)
		return errno == ENOENT ? 0 : conf_fail(conf, EIO, "%s: %m", path);
	auto_release(config_free) struct config *config = parse_text(conf, text, error);
	autofree char *section = node_section_name(conf, text, nodeid);
	autofree char *body = edit_get_section(text, section);

	if (!config)
		return conf_fail(conf, EINVAL, "%s", error);
	if (conf->disks && config_is_witness(config, conf->cluster, nodeid))
		return conf_fail(conf, EINVAL,
				 CONFIG_MSG_WITNESS "; use a node that has access to the disks");
	if (!body && node_needs_section(conf, config, nodeid))
		return conf_fail(conf, EINVAL,
				 "no fence device is configured for the node; add a section [%s] to %s on this host. vcsctl then copies that section to the other nodes",
				 section, path);
	if (!body)
		return 0;
	auto_release(target_free) struct target *target =
		config_build_target(config, conf->cluster, nodeid);
	const struct cluster_node *unfenceable = find_unfenceable_node(conf, config);

	if (target && target->duplicate_nodeid)
		return conf_fail(conf, EINVAL, "%s, %s: " CONFIG_MSG_DUPLICATE, path,
				 conf_format_node_section(conf, nodeid).text,
				 conf_format_node_section(conf, target->duplicate_nodeid).text);
	if (unfenceable)
		return conf_fail(conf, EINVAL,
				 "%s has no section %s; on every host, add a section for each node, then verify with \"vcs-fenced -t\"",
				 path, node_section(unfenceable).text);
	*sections = sections_to_json(target, text, body);
	return *sections ? 0 : conf_fail(conf, EINVAL, "%s is not valid UTF-8", path);
}

static bool is_shared_section(const char *section)
{
	return !strcmp(section, "default") ||
	       (!strncmp(section, "device ", strlen("device ")) && !strpbrk(section, "]\n") &&
		strlen(section) <= SECTION_NAME_MAX);
}

/* Replace a section, or delete it if @body is NULL. Returns true if @text has changed. */
static bool section_replace(char **text, const char *section, const char *body)
{
	autofree char *old = edit_get_section(*text, section);
	bool changes = body ? edit_body_is_safe(body) && (!old || strcmp(old, body)) : !!old;

	if (changes)
		edit_set_section(text, section, body);
	return changes;
}

/* If @was_complete, every node had a fence device before, and must still have one. */
static int validate_and_write(struct conf *conf, char *text, bool was_complete)
{
	char reason[CONFIG_ERROR_MAX];
	auto_release(config_free) struct config *config = parse_text(conf, text, reason);
	const struct cluster_node *unfenceable =
		config && was_complete ? find_unfenceable_node(conf, config) : NULL;

	if (unfenceable)
		sprintf(reason, "%s would be missing", node_section(unfenceable).text);
	if (!config || unfenceable)
		return conf_fail(conf, EINVAL,
				 "the sections received from another node would break fence.conf (%.300s); copy fence.conf from the node that sent them",
				 reason);
	/* Set the mode before writing, because the new sections may contain a password. */
	if (chmod(conf->fence_path, 0600) || file_replace(conf->fence_path, text, strlen(text)))
		return conf_fail(conf, EIO, "%.200s: %m", conf->fence_path);
	return 0;
}

int fence_sections_import(struct conf *conf, uint32_t nodeid, json_t *sections)
{
	autofree char *text = read_regular_file(conf->fence_path, NULL);
	char error[CONFIG_ERROR_MAX];
	const char *section;
	json_t *lines;

	/* A node without fence.conf does not fence, and needs no update. */
	if (!text)
		return errno == ENOENT ? 0 : conf_fail(conf, EIO, "%.200s: %m", conf->fence_path);
	auto_release(config_free) struct config *before = parse_text(conf, text, error);
	autofree char *own = node_section_name(conf, text, nodeid);
	/* If @sections is empty, @nodeid is being removed and no longer needs a fence device. */
	bool was_complete = before && json_object_size(sections) &&
			    !find_unfenceable_node(conf, before);
	bool changed = section_replace(&text, own,
				       json_string_value(json_object_get(sections, "node")));

	json_object_foreach(sections, section, lines) {
		autofree char *old = edit_get_section(text, section);

		if (!is_shared_section(section) || !json_is_string(lines) ||
		    (!old && !json_string_length(lines)) ||
		    !section_replace(&text, section, json_string_value(lines)))
			continue;
		changed = true;
		if ((old || !strcmp(section, "default")) && conf_has_other_clusters(conf))
			return conf_fail(conf, EINVAL,
					 "%.200s: [%s] was not updated, because another cluster might use that section. Edit it to match fence.conf on the host where \"vcsctl node add\" or \"vcsctl node set\" was run",
					 conf->fence_path, section);
	}
	return changed ? validate_and_write(conf, text, was_complete) : 0;
}
