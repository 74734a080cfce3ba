// SPDX-License-Identifier: GPL-2.0-only
/*
 * Resolves a parsed fence.conf into the list of devices that fence a node. Each device setting is
 * taken from [node N] first, then from [device NAME], then from [default].
 */
#include <err.h>
#include <limits.h>
#include <linux/vcs.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "../../../include/vcs_fnv.h"
#include "address.h"
#include "agent.h"
#include "conf.h"

static void section_free_contents(struct section *section)
{
	size_t i;

	free(section->cluster);
	device_free_contents(&section->own);
	for (i = 0; i < section->nr_devices; i++)
		device_free_contents(&section->devices[i]);
	free(section->devices);
	for (i = 0; i < section->nr_levels; i++)
		free(section->levels[i].names);
	free(section->levels);
}

void config_free(struct config *config)
{
	size_t i;

	if (!config)
		return;
	for (i = 0; i < config->nr_clusters; i++)
		free(config->clusters[i]);
	free(config->clusters);
	for (i = 0; i < config->nr_nodes; i++)
		section_free_contents(&config->nodes[i]);
	free(config->nodes);
	for (i = 0; i < config->nr_devices; i++)
		device_free_contents(&config->devices[i]);
	free(config->devices);
	section_free_contents(&config->defaults);
	free(config);
}

bool config_serves_cluster(const struct config *config, const char *cluster)
{
	size_t i;

	for (i = 0; i < config->nr_clusters; i++)
		if (!strcmp(config->clusters[i], cluster))
			return true;
	return !config->nr_clusters;
}

static bool strings_equal(const char *a, const char *b)
{
	return a && b ? !strcmp(a, b) : a == b;
}

const struct section *config_find_section(const struct config *config,
					  const char *cluster, uint32_t nodeid)
{
	size_t i;

	for (i = 0; i < config->nr_nodes; i++)
		if (config->nodes[i].nodeid == nodeid &&
		    strings_equal(config->nodes[i].cluster, cluster))
			return &config->nodes[i];
	return NULL;
}

const char *device_get_option(const struct device *device, const char *name)
{
	size_t i;

	for (i = 0; i < device->nr_options; i++)
		if (!strcmp(device->options[i].name, name))
			return device->options[i].value;
	return NULL;
}

static bool device_has_all_options_of(const struct device *a, const struct device *b)
{
	const struct option_pair *option;

	for (option = b->options; option < b->options + b->nr_options; option++)
		if (!option_is_password(option) &&
		    !strings_equal(option->value, device_get_option(a, option->name)))
			return false;
	return true;
}

bool have_same_agent_and_options(const struct device *a, const struct device *b)
{
	return strings_equal(a->agent, b->agent) && device_has_all_options_of(a, b) &&
	       device_has_all_options_of(b, a);
}

/* Hashes @text including its NUL, so that "ab","c" and "a","bc" hash differently. */
static uint64_t hash_string(uint64_t hash, const char *text)
{
	return fnv1a_64(hash, text, strlen(text) + 1);
}

uint64_t device_digest(const struct device *device)
{
	uint64_t hash = hash_string(hash_string(FNV64_BASIS, device->agent), device->plug);
	const struct option_pair *option = device->options;

	/* Include the device type in the digest, so that a new type requires a new fence test. */
	if (device->storage)
		hash = hash_string(hash, "storage");
	for (; option < device->options + device->nr_options; option++)
		if (!option_is_password(option))
			hash += hash_string(hash_string(0, option->name), option->value);
	return hash;
}

uint64_t device_address_digest(const struct device *device)
{
	/* The parameters that tell the standard fence agents which host to fence. */
	static const char *const names[] = {
		"ip", "ipaddr", "ipport", "plug", "port", "switch", "target", "uuid",
	};
	uint64_t hash = hash_string(hash_string(FNV64_BASIS, device->agent), device->plug);

	for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++)
		hash = hash_string(hash, device_get_option(device, names[i]) ?: "");
	return hash;
}

static const struct section *find_section_for_node(const struct config *config, const char *cluster,
						   uint32_t nodeid)
{
	const struct section *section = config_find_section(config, cluster, nodeid);

	if (!section)
		section = config_find_section(config, NULL, nodeid);
	return section ? section : &config->defaults;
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

bool config_is_witness(const struct config *config, const char *cluster, uint32_t nodeid)
{
	return find_section_for_node(config, cluster, nodeid)->witness == 1;
}

static bool levels_name_device(const struct section *section, const char *name)
{
	for (size_t i = 0; i < section->nr_levels; i++) {
		const char *at = section->levels[i].names;

		for (size_t len; *at; at += len + !!at[len]) {
			len = strcspn(at, " ,");
			if (len == strlen(name) && !strncmp(at, name, len))
				return true;
		}
	}
	return false;
}

/* Marks the options that @device, of the node @section, has in common with other nodes. */
static void mark_shared_options(struct device *device, const struct section *section,
				const struct config *config)
{
	bool shared = !device->name || levels_name_device(&config->defaults, device->name);

	for (size_t i = 0; !shared && i < config->nr_nodes; i++)
		shared = config->nodes[i].nodeid != section->nodeid &&
			 strings_equal(config->nodes[i].cluster, section->cluster) &&
			 levels_name_device(&config->nodes[i], device->name);
	for (size_t i = 0; i < device->nr_options; i++)
		device->options[i].shared = shared && device->options[i].inherited;
}

struct target *config_resolve_node(const struct config *config, const char *cluster,
				   uint32_t nodeid)
{
	const struct section *section = find_section_for_node(config, cluster, nodeid);
	struct build_error error;
	struct target *target = target_build(config, section, nodeid, &error);

	for (size_t i = 0; target && i < target->nr_devices; i++)
		mark_shared_options(&target->devices[i], section, config);
	return target;
}

static bool targets_switch_same_machine(const struct target *a, const struct target *b)
{
	for (size_t i = 0; i < a->nr_devices; i++)
		for (size_t j = 0; j < b->nr_devices; j++)
			if (devices_switch_same_machine(&a->devices[i], &b->devices[j]))
				return true;
	return false;
}

struct target *config_build_target(const struct config *config, const char *cluster,
				   uint32_t nodeid)
{
	const struct section *section = find_section_for_node(config, cluster, nodeid);
	struct target *target = config_resolve_node(config, cluster, nodeid);

	for (size_t i = 0; target && section->nodeid && i < config->nr_nodes; i++) {
		const struct section *node = &config->nodes[i];
		struct target *other;

		if (node == section || node != find_section_for_node(config, cluster, node->nodeid))
			continue;
		other = config_resolve_node(config, cluster, node->nodeid);
		if (other && targets_switch_same_machine(target, other))
			target->duplicate_nodeid = node->nodeid;
		target_free(other);
	}
	return target;
}

/* The functions below build struct target, the resolved fence configuration of one node. */

static char *xstrdup(const char *text)
{
	char *new = text ? strdup(text) : NULL;

	if (text && !new)
		errx(1, "out of memory");
	return new;
}

__attribute__((format(printf, 3, 4)))
static bool set_build_error(struct build_error *error, unsigned int line, const char *fmt, ...)
{
	va_list ap;

	error->line = line;
	va_start(ap, fmt);
	vsnprintf(error->text, sizeof(error->text), fmt, ap);
	va_end(ap);
	return false;
}

static void inherit_string(char **to, const char *from)
{
	if (!*to)
		*to = xstrdup(from);
}

static void inherit_number(int *to, int from)
{
	if (*to == CONFIG_UNSET)
		*to = from;
}

/* Copies the settings that do not identify a host from @from, where they are unset in @to. */
static void inherit_common_settings(struct device *to, const struct device *from)
{
	inherit_string(&to->action, from->action);
	inherit_number(&to->timeout, from->timeout);
	inherit_number(&to->verify, from->verify);
	inherit_number(&to->storage, from->storage);
	inherit_number(&to->trust_lio, from->trust_lio);
}

/* Copies all settings that are unset in @to. Returns false if there are too many options. */
static bool inherit_all_settings(struct device *to, const struct device *from, bool is_own)
{
	size_t i;

	inherit_common_settings(to, from);
	inherit_string(&to->agent, from->agent);
	inherit_string(&to->plug, from->plug);
	for (i = 0; i < from->nr_options; i++) {
		if (device_get_option(to, from->options[i].name))
			continue;
		if (to->nr_options == CONFIG_OPTIONS_MAX)
			return false;
		to->options[to->nr_options++] = (struct option_pair){
			.name = xstrdup(from->options[i].name),
			.value = xstrdup(from->options[i].value),
			.secret = from->options[i].secret, .inherited = !is_own,
			.for_other_agent = from->agent && strcmp(from->agent, to->agent),
		};
	}
	return true;
}

static const struct device *find_device(const struct device *devices, size_t nr, const char *name)
{
	while (nr--)
		if (!strcmp(devices[nr].name, name))
			return &devices[nr];
	return NULL;
}

static struct device *add_device(struct target *target, unsigned int level, unsigned int line)
{
	struct device *devices = reallocarray(target->devices, target->nr_devices + 1,
					      sizeof(*devices));
	struct device *device;

	if (!devices)
		errx(1, "out of memory");
	target->devices = devices;
	device = &devices[target->nr_devices++];
	*device = (struct device){
		.level = level, .line = line, .timeout = CONFIG_UNSET,
		.verify = CONFIG_UNSET, .storage = CONFIG_UNSET, .trust_lio = CONFIG_UNSET,
	};
	return device;
}

/* Returns @section's settings for device @name. A NULL @name selects the unnamed device. */
static const struct device *section_find_device(const struct section *section, const char *name)
{
	return name ? find_device(section->devices, section->nr_devices, name) : &section->own;
}

/*
 * Returns true if the administrator probably forgot the plug in @section: other nodes have a plug
 * on @device, but @section sets no plug, agent or option (such as a BMC address) for that device.
 */
static bool node_lacks_required_plug(const struct device *device,
				     const struct section *section, const struct config *config)
{
	const struct device *own = section_find_device(section, device->name), *other;
	const struct section *node = config->nodes;

	if (device->plug || (section != &config->defaults && own &&
			     (own->agent || own->nr_options)))
		return false;
	for (; node < config->nodes + config->nr_nodes; node++) {
		other = section_find_device(node, device->name);
		if (other && other->plug && !other->agent)
			return true;
	}
	return false;
}

static bool device_apply_defaults_and_check(struct device *device, const struct section *section,
					    const struct config *config, uint32_t nodeid,
					    struct build_error *error)
{
	static const struct device builtin = {
		.action = (char *)"off", .timeout = 60, .verify = 0, .storage = 0,
	};
	char plug[16];

	inherit_common_settings(device, &section->own);
	inherit_common_settings(device, &config->defaults.own);
	if (!device->agent)
		return set_build_error(error, device->line, "[device %s] has no agent",
				       device->name);
	device->has_timeout = device->timeout != CONFIG_UNSET;
	device->has_plug = device->plug;
	inherit_common_settings(device, &builtin);
	/* Node ID 0 is the [default] section, which never has a plug, so do not require one. */
	if (nodeid && node_lacks_required_plug(device, section, config))
		return set_build_error(error, device->line,
				       "[node %u] has no %s%splug, but other nodes do: set it, or the wrong machine may be powered off",
				       nodeid, device->name ?: "", device->name ? "." : "");
	snprintf(plug, sizeof(plug), "%u", nodeid);
	inherit_string(&device->plug, plug);
	return true;
}

static bool add_named_device(struct target *target, unsigned int level,
			     const char *name, unsigned int line, const struct section *section,
			     const struct config *config, struct build_error *error)
{
	const struct device *node_settings = section_find_device(section, name);
	const struct device *shared = find_device(config->devices, config->nr_devices, name);
	struct device *device;

	if (!shared)
		return set_build_error(error, line,
				       "level: a listed device has no [device NAME] section");
	if (target->nr_devices == TARGET_DEVICES_MAX)
		return set_build_error(error, line, "level: a node has more than %d devices",
				       TARGET_DEVICES_MAX);
	device = add_device(target, level, line);
	device->name = xstrdup(name);
	if ((node_settings && !inherit_all_settings(device, node_settings, true)) ||
	    !inherit_all_settings(device, shared, false))
		return set_build_error(error, line,
				       "device %.31s has more than %d options, including those in its [device] section",
				       name, CONFIG_OPTIONS_MAX);
	return device_apply_defaults_and_check(device, section, config, target->nodeid, error);
}

/* Adds the single, unnamed device of a node that has no fence levels. */
static bool add_unnamed_device(struct target *target, const struct section *section,
			       const struct config *config, struct build_error *error)
{
	struct device *device = add_device(target, 1, section->line);

	if (!inherit_all_settings(device, &section->own, section->nodeid) ||
	    !inherit_all_settings(device, &config->defaults.own, false))
		return set_build_error(error, section->line,
				       "more than %d options, including those in [default]",
				       CONFIG_OPTIONS_MAX);
	return device_apply_defaults_and_check(device, section, config, target->nodeid, error);
}

/*
 * If fence levels are used, each agent, plug and option must belong to a named device. Fails if
 * @section has such a setting without a device name.
 */
static bool reject_unnamed_device_settings(const struct section *section, struct build_error *error)
{
	const struct device *own = &section->own;

	if (own->agent)
		return set_build_error(error, own->line,
				       "agent and level cannot be combined: give each device a [device NAME] section");
	if (own->plug || own->nr_options)
		return set_build_error(error, own->line,
				       "ambiguous setting: a node with levels must name the device, as in NAME.option.ip or NAME.plug");
	return true;
}

static bool add_devices_from_levels(struct target *target, const struct section *from,
				    const struct section *section,
				    const struct config *config, struct build_error *error)
{
	char *names, *name, *rest;
	bool ok = true;
	size_t i;

	if (!reject_unnamed_device_settings(from, error) ||
	    !reject_unnamed_device_settings(section, error))
		return false;
	for (i = 0; i < from->nr_levels && ok; i++) {
		names = xstrdup(from->levels[i].names);
		for (name = strtok_r(names, " ,", &rest); name && ok;
		     name = strtok_r(NULL, " ,", &rest))
			ok = add_named_device(target, i + 1, name,
					      from->levels[i].line, section, config, error);
		free(names);
	}
	return ok;
}

/* Adds the devices of @section to @target. If @section has no devices, uses [default]. */
static bool add_devices(struct target *target, const struct section *section,
			const struct config *config, struct build_error *error)
{
	const struct section *defaults = &config->defaults;

	*error->text = '\0';
	if (section->witness == 1)
		return false;
	if (section->nr_levels)
		return add_devices_from_levels(target, section, section, config, error);
	if (!section->own.agent && defaults->nr_levels)
		return add_devices_from_levels(target, defaults, section, config, error);
	if (section->own.agent || defaults->own.agent)
		return add_unnamed_device(target, section, config, error);
	return false;
}

static bool target_uses_device(const struct target *target, const char *name)
{
	size_t i;

	for (i = 0; i < target->nr_devices; i++)
		if (target->devices[i].name && !strcmp(target->devices[i].name, name))
			return true;
	return false;
}

static bool target_validate(const struct target *target, const struct section *section,
			    struct build_error *error)
{
	const struct device *device;
	uint64_t ms = 0;
	size_t i;

	for (i = 0; i < section->nr_devices; i++) {
		device = &section->devices[i];
		if (!target_uses_device(target, device->name))
			return set_build_error(error, device->line,
					       "device %.31s is not used in any level of this node",
					       device->name);
	}

	for (i = 0; i < target->nr_devices; i++)
		ms += target->devices[i].timeout * 1000ULL + 2 * AGENT_GRACE_MS;
	if (ms > VCS_FENCE_TIMEOUT_MAX_MS)
		return set_build_error(error, target->devices->line,
				       "the device timeouts add up to more than one hour");
	return true;
}

struct target *target_build(const struct config *config,
			    const struct section *section, uint32_t nodeid,
			    struct build_error *error)
{
	struct target *target = calloc(1, sizeof(*target));

	if (!target)
		errx(1, "out of memory");
	target->nodeid = nodeid;
	target->cluster = xstrdup(section->cluster);
	target->retries = section->retries;
	inherit_number(&target->retries, config->defaults.retries);
	inherit_number(&target->retries, 2);
	target->retry_delay = section->retry_delay;
	inherit_number(&target->retry_delay, config->defaults.retry_delay);
	inherit_number(&target->retry_delay, 1);
	if (add_devices(target, section, config, error) && target_validate(target, section, error))
		return target;
	target_free(target);
	return NULL;
}

void device_free_contents(struct device *device)
{
	size_t i;

	free(device->name);
	free(device->agent);
	free(device->plug);
	free(device->action);
	for (i = 0; i < device->nr_options; i++) {
		free(device->options[i].name);
		explicit_bzero(device->options[i].value, strlen(device->options[i].value));
		free(device->options[i].value);
	}
}

void target_free(struct target *target)
{
	size_t i;

	if (!target)
		return;
	for (i = 0; i < target->nr_devices; i++)
		device_free_contents(&target->devices[i]);
	free(target->devices);
	free(target->known_keys);
	free(target->cluster);
	free(target);
}

/* Checks that unprivileged users cannot modify a fence agent or the files that it uses */

#define LINKS_MAX	40	/* the kernel's symlink limit */

struct walk {
	char done[PATH_MAX];	/* resolved prefix, free of symlinks */
	char rest[PATH_MAX];	/* remaining components */
	int links;
};

/*
 * Checks that only root or the effective user can modify a file. Returns NULL if so, and otherwise
 * an error message. A directory with the sticky bit set may be writable by other users.
 */
static const char *check_owner_and_mode(const struct stat *st)
{
	if (st->st_uid && st->st_uid != geteuid())
		return "not owned by root; chown it to root";
	if (S_ISLNK(st->st_mode) || !(st->st_mode & 022) ||
	    (S_ISDIR(st->st_mode) && (st->st_mode & S_ISVTX)))
		return NULL;
	return "writable by other users; chmod go-w it";
}

/* Prepends the target of a symlink to the remaining path. */
static bool path_walk_follow_symlink(struct walk *walk, const char *link)
{
	char target[PATH_MAX], rest[PATH_MAX];
	ssize_t len = readlink(link, target, sizeof(target) - 1);

	if (len <= 0 || ++walk->links > LINKS_MAX)
		return false;
	target[len] = '\0';
	if (*target == '/')
		*walk->done = '\0';
	len = snprintf(rest, sizeof(rest), "%s/%s", target, walk->rest);
	if (len >= (ssize_t)sizeof(rest))
		return false;
	strcpy(walk->rest, rest);
	return true;
}

/* Removes the next component from the remaining path. Returns false if there is none. */
static bool path_walk_next_component(struct walk *walk, char *component)
{
	const char *start = walk->rest + strspn(walk->rest, "/");
	size_t len = strcspn(start, "/");

	if (!len)
		return false;
	snprintf(component, NAME_MAX + 1, "%.*s", (int)len, start);
	memmove(walk->rest, start + len, strlen(start + len) + 1);
	return true;
}

/* Appends a component to the resolved path. Returns false if the result is too long. */
static bool path_walk_append_component(struct walk *walk, const char *component)
{
	size_t len = strlen(walk->done);

	if (!strcmp(component, ".."))
		*(strrchr(walk->done, '/') ?: walk->done) = '\0';
	else if (strcmp(component, "."))
		return (size_t)snprintf(walk->done + len, sizeof(walk->done) - len, "/%s",
					component) < sizeof(walk->done) - len;
	return true;
}

bool path_is_writable_only_by_root(const char *path, char *reason, size_t len)
{
	struct walk walk = { .done = "" };
	char component[NAME_MAX + 1] = ".";
	const char *problem;
	struct stat st;

	snprintf(walk.rest, sizeof(walk.rest), "%s", path);
	do {
		if (!path_walk_append_component(&walk, component) ||
		    lstat(*walk.done ? walk.done : "/", &st))
			return true;
		problem = check_owner_and_mode(&st);
		if (problem) {
			snprintf(reason, len, "%.160s: %s", *walk.done ? walk.done : "/", problem);
			return false;
		}
		if (S_ISLNK(st.st_mode)) {
			char link[PATH_MAX];

			strcpy(link, walk.done);
			*strrchr(walk.done, '/') = '\0';
			if (!path_walk_follow_symlink(&walk, link))
				return true;
		}
	} while (path_walk_next_component(&walk, component));
	return true;
}

/*
 * Returns true if an option value begins with the path of a regular file. That path is stored in
 * @path.
 */
static bool extract_file_path_from_option(const char *value, char *path)
{
	struct stat st;

	if (*value != '/')
		return false;
	snprintf(path, PATH_MAX, "%.*s", (int)strcspn(value, " "), value);
	return !stat(path, &st) && S_ISREG(st.st_mode);
}

bool device_files_writable_only_by_root(const struct device *device, char *reason, size_t len)
{
	char path[PATH_MAX];
	size_t i;

	if (!path_is_writable_only_by_root(device->agent, reason, len))
		return false;
	for (i = 0; i < device->nr_options; i++)
		if (extract_file_path_from_option(device->options[i].value, path) &&
		    !path_is_writable_only_by_root(path, reason, len))
			return false;
	return true;
}
