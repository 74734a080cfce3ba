// SPDX-License-Identifier: GPL-2.0-only
/* Parser for /etc/vcs/fence.conf. Unknown keys, duplicates and invalid values are errors. */
#include <fcntl.h>
#include <linux/vcs.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include "lib/sys/text.h"
#include "conf.h"

#define NAME_CHARACTERS	"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-"

struct parser {
	struct ini_file file;		/* must be first: the callbacks cast it to struct parser */
	struct config *config;
	/* The section being parsed. In [daemon], both @section and @device are NULL. */
	struct section *section;	/* [default] or [node N] */
	struct device *device;		/* [device NAME] */
};

#define parse_error(p, ...)	ini_file_fail(&(p)->file, __VA_ARGS__)

static bool is_valid_name(const char *name)
{
	return *name && !name[strspn(name, NAME_CHARACTERS)];
}

static bool is_agent_option(const char *key)
{
	return !strncmp(key, "option.", 7) || !strncmp(key, "secret.", 7);
}

static struct section *section_init(struct section *section, int line)
{
	section->line = line;
	section->retries = CONFIG_UNSET;
	section->retry_delay = CONFIG_UNSET;
	section->witness = CONFIG_UNSET;
	device_init(&section->own, NULL, line);
	return section;
}

static int set_string(struct parser *p, char **to, const char *key, const char *value)
{
	if (*to)
		return ini_file_fail_duplicate_key(&p->file, key);
	if (!*value)
		return parse_error(p, "\"%s\" has no value", key);
	*to = copy_string(value);
	return 0;
}

static int set_number(struct parser *p, int *to, const char *key,
		      const char *value, int min, int max)
{
	uint32_t number;

	if (*to != CONFIG_UNSET)
		return ini_file_fail_duplicate_key(&p->file, key);
	if (ini_file_parse_u32(&p->file, key, value, min, max, &number))
		return -1;
	*to = number;
	return 0;
}

static int set_agent(struct parser *p, struct device *device, const char *value)
{
	if (*value != '/' || strpbrk(value, " \t"))
		return parse_error(p,
				   "agent: expected an absolute path, such as /usr/sbin/fence_ipmilan; put arguments in option.NAME keys");
	if (device->agent && !device->name)
		return parse_error(p,
				   "more than one agent: give each device a [device NAME] section, and list them here as level = NAME NAME");
	return set_string(p, &device->agent, "agent", value);
}

static int set_action(struct parser *p, struct device *device, const char *value)
{
	if (strcmp(value, "off") && strcmp(value, "reboot"))
		return parse_error(p, "action: expected off or reboot");
	return set_string(p, &device->action, "action", value);
}

static int set_device_type(struct parser *p, struct device *device, const char *value)
{
	if (device->storage != CONFIG_UNSET)
		return ini_file_fail_duplicate_key(&p->file, "type");
	if (strcmp(value, "power") && strcmp(value, "storage"))
		return parse_error(p, "type: expected power or storage");
	device->storage = !strcmp(value, "storage");
	return 0;
}

/* @key is "option.NAME" or "secret.NAME". */
static int add_agent_option(struct parser *p, struct device *device, const char *key,
			    const char *value)
{
	static const char *const reserved[] = { "action", "option", "nodename", "plug", "port" };
	const char *name = strchr(key, '.') + 1;

	if (!is_valid_name(name))
		return parse_error(p, "invalid option name \"%s\": use letters, digits, _ and -",
				   ini_file_safe_name(key));
	for_each_of(word, reserved)
		if (!strcmp(name, *word))
			return parse_error(p,
					   "\"%s\" is set by the daemon: use the action and plug keys instead",
					   key);
	if (device_get_option(device, name))
		return ini_file_fail_duplicate_key(&p->file, key);
	if (device->nr_options == CONFIG_OPTIONS_MAX)
		return parse_error(p, "more than %d options", CONFIG_OPTIONS_MAX);
	if (!device->name && !device->nr_options)
		device->line = p->file.line;
	if (!strcmp(name, "method") && !strcmp(value, "cycle")) {
		p->config->cycle_ignored = true;
		return 0;
	}
	device->options[device->nr_options++] = (struct option_pair){
		.name = copy_string(name), .value = copy_string(value),
		.secret = *key == 's' || is_secret_name(name),
	};
	return 0;
}

static int fail_unknown_key(struct parser *p, const char *key)
{
	const char *section_keys = "", *keys =
		"agent, action, type, timeout, verify, trust_lio, option.NAME and secret.NAME";

	if (p->section)
		section_keys = p->section->nodeid ?
			"level, plug, retries, retry_delay, witness, " :
			"level, retries, retry_delay, ";
	else if (!p->device)
		keys = "clusters and parallel";
	return parse_error(p, "unknown key \"%s\" in [%s]: valid keys are %s%s",
			   ini_file_safe_name(key), p->file.section, section_keys, keys);
}

static int parse_device_key(struct parser *p, struct device *device, const char *key,
			    const char *value)
{
	if (is_agent_option(key))
		return add_agent_option(p, device, key, value);
	if (!strcmp(key, "agent"))
		return set_agent(p, device, value);
	if (!strcmp(key, "action"))
		return set_action(p, device, value);
	if (!strcmp(key, "type"))
		return set_device_type(p, device, value);
	if (!strcmp(key, "timeout"))
		return set_number(p, &device->timeout, key, value, 1, 3600);
	if (!strcmp(key, "verify"))
		return set_number(p, &device->verify, key, value, 0, 1);
	if (!strcmp(key, "trust_lio"))
		return set_number(p, &device->trust_lio, key, value, 0, 1);
	/* Several nodes share the other sections. */
	if (!strcmp(key, "plug") && p->section && p->section->nodeid)
		return set_string(p, &device->plug, key, value);
	return fail_unknown_key(p, key);
}

/* Parses NAME.key in [node N], which overrides a device setting for that node. */
static int parse_per_node_device_key(struct parser *p, const char *key, const char *value)
{
	struct section *section = p->section;
	const char *dot = strchr(key, '.'), *name = strndupa(key, dot - key);
	struct device *device = device_find(section->devices, section->nr_devices, name);

	if (!section->nodeid)
		return parse_error(p, "\"%s\": settings for all nodes belong in [device NAME]",
				   ini_file_safe_name(key));
	if (!device && section->nr_devices == TARGET_DEVICES_MAX)
		return parse_error(p, "a node has more than %d devices", TARGET_DEVICES_MAX);
	if (!device)
		device = device_init(array_add(section->devices, section->nr_devices), name,
				     p->file.line);
	return parse_device_key(p, device, dot + 1, value);
}

static int add_level(struct parser *p, const char *value)
{
	struct section *section = p->section;

	if (!value[strspn(value, " ,")])
		return parse_error(p, "\"level\" has no value");
	if (section->nr_levels == TARGET_DEVICES_MAX)
		return parse_error(p, "more than %d levels", TARGET_DEVICES_MAX);
	section->nr_levels++;
	for_each_word(name, value, " ,") {
		struct level_entry entry = { copy_string(name), section->nr_levels, p->file.line };

		*array_add(section->entries, section->nr_entries) = entry;
	}
	return 0;
}

static int parse_node_or_default_key(struct parser *p, const char *key, const char *value)
{
	struct section *section = p->section;

	section->nr_keys++;
	if (!strcmp(key, "witness") && section->nodeid)
		return set_number(p, &section->witness, key, value, 0, 1);
	if (!strcmp(key, "retries"))
		return set_number(p, &section->retries, key, value, 0, 10000);
	if (!strcmp(key, "retry_delay"))
		return set_number(p, &section->retry_delay, key, value, 0, 3600);
	if (!strcmp(key, "level"))
		return add_level(p, value);
	if (strchr(key, '.') && !is_agent_option(key))
		return parse_per_node_device_key(p, key, value);
	return parse_device_key(p, &section->own, key, value);
}

static int fail_cluster_name_too_long(struct parser *p)
{
	return parse_error(p, "cluster name is longer than %d characters", VCS_NAME_MAX);
}

static int parse_daemon_key(struct parser *p, const char *key, const char *value)
{
	struct config *config = p->config;

	if (!strcmp(key, "parallel"))
		return set_number(p, &config->parallel, key, value, 1, 1000);
	if (strcmp(key, "clusters"))
		return fail_unknown_key(p, key);
	if (config->nr_clusters)
		return ini_file_fail_duplicate_key(&p->file, key);
	for_each_word(name, value, " ") {
		if (strlen(name) > VCS_NAME_MAX)
			return fail_cluster_name_too_long(p);
		*array_add(config->clusters, config->nr_clusters) = copy_string(name);
	}
	return config->nr_clusters ? 0 : parse_error(p, "\"clusters\" has no value");
}

/* @text is "N" or "CLUSTER/N". */
static int begin_node_section(struct parser *p, const char *text)
{
	struct config *config = p->config;
	const char *slash = strchr(text, '/');
	const char *cluster = slash ? strndupa(text, slash - text) : NULL;
	uint32_t nodeid;

	if (slash == text || !text_parse_u32(slash ? slash + 1 : text, 1, UINT32_MAX, &nodeid))
		return parse_error(p,
				   "expected a node ID of 1 or more, as in [node 1] or [node CLUSTER/1]");
	if (cluster && strlen(cluster) > VCS_NAME_MAX)
		return fail_cluster_name_too_long(p);
	if (config_find_section(config, cluster, nodeid))
		return parse_error(p, "duplicate section [node %.40s]: merge the two sections",
				   text);
	p->section = section_init(array_add(config->nodes, config->nr_nodes), p->file.line);
	p->section->nodeid = nodeid;
	p->section->cluster = copy_string(cluster);
	return 0;
}

static int begin_device_section(struct parser *p, const char *name)
{
	struct config *config = p->config;

	if (!is_valid_name(name) || strlen(name) > 31 || !strcmp(name, "option") ||
	    !strcmp(name, "secret"))
		return parse_error(p,
				   "invalid device name: use up to 31 letters, digits, _ and -; option and secret are reserved");
	if (device_find(config->devices, config->nr_devices, name))
		return parse_error(p, "duplicate section [device %s]: rename one of them", name);
	p->device = device_init(array_add(config->devices, config->nr_devices), name, p->file.line);
	return 0;
}

static int begin_section(struct ini_file *file, const char *name)
{
	struct parser *p = (struct parser *)file;

	p->section = NULL;
	p->device = NULL;
	if (!strcmp(name, "daemon"))
		return 0;
	if (!strcmp(name, "default")) {
		p->section = &p->config->defaults;
		if (!p->section->line)
			p->section->line = file->line;
		return 0;
	}
	if (p->config->nr_nodes == CONFIG_SECTIONS_MAX ||
	    p->config->nr_devices == CONFIG_SECTIONS_MAX)
		return parse_error(p, "more than %d sections", CONFIG_SECTIONS_MAX);
	if (!strncmp(name, "node ", 5))
		return begin_node_section(p, name + 5);
	if (!strncmp(name, "device ", 7))
		return begin_device_section(p, name + 7);
	return ini_file_fail_unknown_section(file, name);
}

static int parse_key(struct ini_file *file, const char *key, const char *value)
{
	struct parser *p = (struct parser *)file;

	if (p->section)
		return parse_node_or_default_key(p, key, value);
	if (p->device)
		return parse_device_key(p, p->device, key, value);
	return parse_daemon_key(p, key, value);
}

static int check_section(struct parser *p, const struct section *section)
{
	struct build_error error = {};
	auto_release(target_free) struct target *target =
		target_build(p->config, section, section->nodeid, &error);

	if (target)
		return 0;
	p->file.line = error.line;
	if (*error.text)
		return parse_error(p, "%s", error.text);
	/* [default] does not have to define a device. */
	if (!section->nodeid)
		return 0;
	p->file.line = section->line;
	if (section->witness == 1 && section->nr_keys > 1)
		return parse_error(p,
				   "a witness has no fence device: delete either \"witness\" or the other keys of [node %u]",
				   section->nodeid);
	if (section->witness == 1)
		return 0;
	return parse_error(p, "no agent is set in [node %u] or in [default]", section->nodeid);
}

static int check_config(struct parser *p)
{
	struct config *config = p->config;

	if (config->parallel == CONFIG_UNSET)
		config->parallel = 16;
	for_each_in(node, config->nodes, config->nr_nodes)
		if (check_section(p, node))
			return -1;
	if (check_section(p, &config->defaults))
		return -1;
	if (!config->nr_nodes && !config->defaults.own.agent && !config->defaults.nr_levels) {
		p->file.line = 0;
		return parse_error(p,
				   "no agent is configured for any node: set one in [default] or in [node N]");
	}
	return 0;
}

struct config *config_parse(FILE *file, const char *name, char *error)
{
	struct config *config = or_abort(calloc(1, sizeof(*config)));
	struct parser p = {
		.file = {
			.name = name, .file = file, .on_section = begin_section,
			.on_key = parse_key,
			.sections = "[daemon], [default], [device NAME] and [node N]",
		},
		.config = config,
	};

	/* The passwords must not reach a core dump. */
	prctl(PR_SET_DUMPABLE, 0, 0, 0, 0);
	config->parallel = CONFIG_UNSET;
	section_init(&config->defaults, 0);
	if (!ini_file_read(&p.file) && !check_config(&p))
		return config;
	snprintf(error, CONFIG_ERROR_MAX, "%s", p.file.error);
	config_free(config);
	return NULL;
}

struct config *config_load(const char *path, char *error)
{
	/* O_NONBLOCK keeps the daemon from hanging on a FIFO. */
	autoclose int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
	auto_release(fclose) FILE *file = fd < 0 ? NULL : fdopen(fd, "r");
	struct config *config = NULL;
	struct stat st;

	if (!file || fstat(take_fd(fd), &st))
		snprintf(error, CONFIG_ERROR_MAX, "%s: %s", path, strerror(errno));
	else if (!S_ISREG(st.st_mode))
		snprintf(error, CONFIG_ERROR_MAX, "%s: not a regular file", path);
	else if (path_is_writable_only_by_root(path, error, CONFIG_ERROR_MAX))
		config = config_parse(file, path, error);
	if (config)
		config->readable_by_others = st.st_mode & 044;
	return config;
}

static void section_free_contents(struct section *section)
{
	free(section->cluster);
	device_free_contents(&section->own);
	for_each_in(device, section->devices, section->nr_devices)
		device_free_contents(device);
	free(section->devices);
	for_each_in(entry, section->entries, section->nr_entries)
		free(entry->name);
	free(section->entries);
}

void config_free(struct config *config)
{
	if (!config)
		return;
	for_each_in(name, config->clusters, config->nr_clusters)
		free(*name);
	free(config->clusters);
	for_each_in(node, config->nodes, config->nr_nodes)
		section_free_contents(node);
	free(config->nodes);
	for_each_in(device, config->devices, config->nr_devices)
		device_free_contents(device);
	free(config->devices);
	section_free_contents(&config->defaults);
	free(config);
}
