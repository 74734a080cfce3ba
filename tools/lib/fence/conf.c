// SPDX-License-Identifier: GPL-2.0-only
/*
 * Resolves a parsed fence.conf into the list of devices that fence a node. Each device setting is
 * taken from [node N] first, then from [device NAME], then from [default].
 */
#include <linux/vcs.h>
#include <stdarg.h>
#include "lib/sys/strbuf.h"
#include "agent.h"
#include "conf.h"

struct builder {
	const struct config *config;
	const struct section *section;
	struct target *target;
	struct build_error *error;
};

[[gnu::format(printf, 3, 4)]]
static bool build_fail(struct builder *b, unsigned int line, const char *fmt, ...)
{
	va_list ap;

	b->error->line = line;
	va_start(ap);
	vsnprintf(b->error->text, sizeof(b->error->text), fmt, ap);
	va_end(ap);
	return false;
}

static void inherit_string(char **to, const char *from)
{
	*to = *to ?: copy_string(from);
}

static int number_or(int number, int fallback)
{
	return number == CONFIG_UNSET ? fallback : number;
}

/* These are the settings that do not identify a host. */
static void inherit_common_settings(struct device *to, const struct device *from)
{
	inherit_string(&to->action, from->action);
	to->timeout = number_or(to->timeout, from->timeout);
	to->verify = number_or(to->verify, from->verify);
	to->storage = number_or(to->storage, from->storage);
	to->trust_lio = number_or(to->trust_lio, from->trust_lio);
}

/* Returns false if there are too many options. */
static bool inherit_all_settings(struct device *to, const struct device *from, bool is_own)
{
	inherit_common_settings(to, from);
	inherit_string(&to->agent, from->agent);
	inherit_string(&to->plug, from->plug);
	for_each_option(option, from) {
		if (device_get_option(to, option->name))
			continue;
		if (to->nr_options == CONFIG_OPTIONS_MAX)
			return false;
		to->options[to->nr_options++] = (struct option_pair){
			.name = copy_string(option->name), .value = copy_string(option->value),
			.secret = option->secret, .inherited = !is_own,
			.for_other_agent = from->agent && strcmp(from->agent, to->agent),
		};
	}
	return true;
}

/* Returns @section's settings for device @name. A NULL @name selects the unnamed device. */
static const struct device *section_find_device(const struct section *section, const char *name)
{
	return name ? device_find(section->devices, section->nr_devices, name) : &section->own;
}

/*
 * Returns true if the administrator probably forgot the plug: other nodes have a plug on @device,
 * but this section sets no plug, agent or option (such as a BMC address) for that device.
 */
static bool node_lacks_required_plug(const struct builder *b, const struct device *device)
{
	const struct device *own = section_find_device(b->section, device->name);

	if (device->plug || (b->section->nodeid && own && (own->agent || own->nr_options)))
		return false;
	for_each_in(node, b->config->nodes, b->config->nr_nodes) {
		const struct device *other = section_find_device(node, device->name);

		if (other && other->plug && !other->agent)
			return true;
	}
	return false;
}

static bool add_device(struct builder *b, const struct level_entry *entry)
{
	static const struct device builtin = { .action = "off", .timeout = 60 };
	const struct device *defaults = &b->config->defaults.own;
	const char *name = entry->name;
	const struct device *own = section_find_device(b->section, name);
	const struct device *common =
		name ? device_find(b->config->devices, b->config->nr_devices, name) : defaults;
	struct target *target = b->target;

	if (!common)
		return build_fail(b, entry->line,
				  "level: a listed device has no [device NAME] section");
	if (target->nr_devices == TARGET_DEVICES_MAX)
		return build_fail(b, entry->line, "level: a node has more than %d devices",
				  TARGET_DEVICES_MAX);

	struct device *device = array_add(target->devices, target->nr_devices);

	device_init(device, name, entry->line);
	device->level = entry->level;
	if ((own && !inherit_all_settings(device, own, b->section->nodeid)) ||
	    !inherit_all_settings(device, common, false)) {
		if (!name)
			return build_fail(b, entry->line,
					  "more than %d options, including those in [default]",
					  CONFIG_OPTIONS_MAX);
		return build_fail(b, entry->line,
				  "device %.31s has more than %d options, including those in its [device] section",
				  name, CONFIG_OPTIONS_MAX);
	}
	inherit_common_settings(device, &b->section->own);
	inherit_common_settings(device, defaults);
	if (!device->agent)
		return build_fail(b, entry->line, "[device %s] has no agent", name);
	device->has_timeout = device->timeout != CONFIG_UNSET;
	device->has_plug = device->plug;
	inherit_common_settings(device, &builtin);
	/* Node ID 0 is the [default] section, which never has a plug. */
	if (target->nodeid && node_lacks_required_plug(b, device))
		return build_fail(b, entry->line,
				  "[node %u] has no %s%splug, but other nodes do: set it, or the wrong machine may be powered off",
				  target->nodeid, name ?: "", name ? "." : "");
	device->plug = device->plug ?: format("%u", target->nodeid);
	return true;
}

/* With levels, each agent, plug and option must belong to a named device. */
static bool has_only_named_settings(struct builder *b, const struct section *section)
{
	const struct device *own = &section->own;

	if (own->agent)
		return build_fail(b, own->line,
				  "agent and level cannot be combined: give each device a [device NAME] section");
	if (own->plug || own->nr_options)
		return build_fail(b, own->line,
				  "ambiguous setting: a node with levels must name the device, as in NAME.option.ip or NAME.plug");
	return true;
}

/* A section that has neither an agent nor levels uses those of [default]. */
static bool add_devices(struct builder *b)
{
	const struct section *section = b->section;
	const struct section *from =
		section->nr_levels || section->own.agent ? section : &b->config->defaults;

	if (section->witness == 1)
		return false;
	if (!from->nr_levels)
		return from->own.agent &&
		       add_device(b, &(struct level_entry){ .level = 1, .line = section->line });
	if (!has_only_named_settings(b, from) || !has_only_named_settings(b, section))
		return false;
	for_each_in(entry, from->entries, from->nr_entries)
		if (!add_device(b, entry))
			return false;
	return true;
}

static bool validate_target(struct builder *b)
{
	const struct target *target = b->target;
	uint64_t ms = 0;

	for_each_in(device, b->section->devices, b->section->nr_devices)
		if (!device_find(target->devices, target->nr_devices, device->name))
			return build_fail(b, device->line,
					  "device %.31s is not used in any level of this node",
					  device->name);
	for_each_device(device, target)
		ms += device->timeout * 1000ULL + 2 * AGENT_GRACE_MS;
	if (ms > VCS_FENCE_TIMEOUT_MAX_MS)
		return build_fail(b, target->devices->line,
				  "the device timeouts add up to more than one hour");
	return true;
}

struct target *target_build(const struct config *config, const struct section *section,
			    uint32_t nodeid, struct build_error *error)
{
	auto_release(target_free) struct target *target = or_abort(calloc(1, sizeof(*target)));
	const struct section *defaults = &config->defaults;
	struct builder b = { config, section, target, error };

	*error->text = '\0';
	target->nodeid = nodeid;
	target->cluster = copy_string(section->cluster);
	target->retries = number_or(section->retries, number_or(defaults->retries, 2));
	target->retry_delay = number_or(section->retry_delay, number_or(defaults->retry_delay, 1));
	return add_devices(&b) && validate_target(&b) ? take_ptr(target) : NULL;
}

void target_free(struct target *target)
{
	if (!target)
		return;
	for_each_device(device, target)
		device_free_contents(device);
	free(target->devices);
	free(target->known_keys);
	free(target->cluster);
	free(target);
}

static bool strings_equal(const char *a, const char *b)
{
	return a && b ? !strcmp(a, b) : a == b;
}

const struct section *config_find_section(const struct config *config, const char *cluster,
					  uint32_t nodeid)
{
	for_each_in(node, config->nodes, config->nr_nodes)
		if (node->nodeid == nodeid && strings_equal(node->cluster, cluster))
			return node;
	return NULL;
}

static const struct section *section_for_node(const struct config *config, const char *cluster,
					      uint32_t nodeid)
{
	return config_find_section(config, cluster, nodeid) ?:
	       config_find_section(config, NULL, nodeid) ?: &config->defaults;
}

static bool levels_name_device(const struct section *section, const char *name)
{
	for_each_in(entry, section->entries, section->nr_entries)
		if (!strcmp(entry->name, name))
			return true;
	return false;
}

static bool other_nodes_use_device(const struct config *config, const struct section *section,
				   const char *name)
{
	if (!name || levels_name_device(&config->defaults, name))
		return true;
	for_each_in(node, config->nodes, config->nr_nodes)
		if (node->nodeid != section->nodeid &&
		    strings_equal(node->cluster, section->cluster) &&
		    levels_name_device(node, name))
			return true;
	return false;
}

struct target *config_resolve_node(const struct config *config, const char *cluster,
				   uint32_t nodeid)
{
	const struct section *section = section_for_node(config, cluster, nodeid);
	struct build_error error;
	struct target *target = target_build(config, section, nodeid, &error);

	if (!target)
		return NULL;
	for_each_device(device, target)
		if (other_nodes_use_device(config, section, device->name))
			for_each_option(option, device)
				option->shared = option->inherited;
	return target;
}

static bool targets_switch_same_machine(const struct target *a, const struct target *b)
{
	for_each_device(ours, a)
		for_each_device(theirs, b)
			if (devices_switch_same_machine(ours, theirs))
				return true;
	return false;
}

struct target *config_build_target(const struct config *config, const char *cluster,
				   uint32_t nodeid)
{
	const struct section *section = section_for_node(config, cluster, nodeid);
	struct target *target = config_resolve_node(config, cluster, nodeid);

	if (!target || !section->nodeid)
		return target;
	for_each_in(node, config->nodes, config->nr_nodes) {
		if (node == section || node != section_for_node(config, cluster, node->nodeid))
			continue;

		auto_release(target_free) struct target *other =
			config_resolve_node(config, cluster, node->nodeid);

		if (other && targets_switch_same_machine(target, other))
			target->duplicate_nodeid = node->nodeid;
	}
	return target;
}

bool config_is_witness(const struct config *config, const char *cluster, uint32_t nodeid)
{
	return section_for_node(config, cluster, nodeid)->witness == 1;
}

bool config_serves_cluster(const struct config *config, const char *cluster)
{
	for_each_in(name, config->clusters, config->nr_clusters)
		if (!strcmp(*name, cluster))
			return true;
	return !config->nr_clusters;
}

static bool is_later_version(const json_t *version, int64_t stored_version)
{
	return version && json_integer_value(version) > stored_version;
}

bool fence_conf_changed_since_version(json_t *user_data, int64_t stored_version)
{
	const char *key;
	json_t *entry;

	json_object_foreach(user_data, key, entry)
		if (is_later_version(json_object_get(entry, "at"), stored_version))
			return true;
	return is_later_version(json_object_get(user_data, "dropped"), stored_version);
}
