// SPDX-License-Identifier: GPL-2.0-only
/* Parser for /etc/vcs/fence.conf. Unknown keys, duplicates and invalid values are errors. */
#include <ctype.h>
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/vcs.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "lib/sys/ini_file.h"
#include "lib/sys/text.h"
#include "agent.h"

struct parser {
	struct ini_file file;		/* must be first: the callbacks cast it to struct parser */
	struct config *config;
	/* The section being parsed. In [daemon], both @section and @device are NULL. */
	struct section *section;	/* [default] or [node N] */
	struct device *device;		/* [device NAME] */
};

#define parse_error(p, ...)	ini_file_fail(&(p)->file, __VA_ARGS__)

static void *exit_if_null(void *memory)
{
	if (!memory)
		errx(1, "out of memory");
	return memory;
}

static char *xstrdup(const char *text)
{
	return exit_if_null(strdup(text));
}

/* Appends one zeroed element and returns the reallocated array. */
static void *array_append(void *array, size_t *nr, size_t size)
{
	char *larger = exit_if_null(reallocarray(array, *nr + 1, size));

	memset(larger + *nr * size, 0, size);
	++*nr;
	return larger;
}

static void device_init(struct device *device, int line)
{
	device->line = line;
	device->timeout = CONFIG_UNSET;
	device->verify = CONFIG_UNSET;
	device->storage = CONFIG_UNSET;
	device->trust_lio = CONFIG_UNSET;
}

static void section_init(struct section *section, int line)
{
	section->line = line;
	section->retries = CONFIG_UNSET;
	section->retry_delay = CONFIG_UNSET;
	section->witness = CONFIG_UNSET;
	device_init(&section->own, line);
}

static int set_string(struct parser *p, char **to, const char *key, const char *value)
{
	if (*to)
		return ini_file_fail_duplicate_key(&p->file, key);
	if (!*value)
		return parse_error(p, "\"%s\" has no value", key);
	*to = xstrdup(value);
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

/* Adds an agent option to @device. @key is "option.NAME" or "secret.NAME". */
static int add_agent_option(struct parser *p, struct device *device, const char *key,
			    const char *value)
{
	static const char *const reserved[] = {
		"action", "option", "nodename", "plug", "port",
	};
	const char *name = strchr(key, '.') + 1;
	const char *c;
	size_t i;

	for (c = name; isalnum((unsigned char)*c) || *c == '_' || *c == '-'; c++)
		;
	if (!*name || *c)
		return parse_error(p, "invalid option name \"%s\": use letters, digits, _ and -",
				   ini_file_safe_name(key));
	for (i = 0; i < sizeof(reserved) / sizeof(*reserved); i++)
		if (!strcmp(name, reserved[i]))
			return parse_error(p,
					   "\"%s\" is set by the daemon: use the action and plug keys instead",
					   key);
	for (i = 0; i < device->nr_options; i++)
		if (!strcmp(name, device->options[i].name))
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
		.name = xstrdup(name), .value = xstrdup(value),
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

/*
 * Parses a device setting. @shared is true in the [default] and [device] sections, which several
 * nodes share, and which therefore cannot set "plug".
 */
static int parse_device_key(struct parser *p, struct device *device, const char *key,
			    const char *value, bool shared)
{
	if (!strncmp(key, "option.", 7) || !strncmp(key, "secret.", 7))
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
	if (!strcmp(key, "plug") && !shared)
		return set_string(p, &device->plug, key, value);
	return fail_unknown_key(p, key);
}

static struct device *find_device(struct device *devices, size_t nr, const char *name, size_t len)
{
	while (nr--)
		if (!strncmp(devices[nr].name, name, len) && !devices[nr].name[len])
			return &devices[nr];
	return NULL;
}

/* Parses NAME.key in [node N], which overrides a device setting for that node. */
static int parse_per_node_device_key(struct parser *p, const char *key, const char *value)
{
	struct section *section = p->section;
	size_t len = strchr(key, '.') - key;
	struct device *device = find_device(section->devices, section->nr_devices, key, len);

	if (!section->nodeid)
		return parse_error(p, "\"%s\": settings for all nodes belong in [device NAME]",
				   ini_file_safe_name(key));
	if (!device && section->nr_devices == TARGET_DEVICES_MAX)
		return parse_error(p, "a node has more than %d devices", TARGET_DEVICES_MAX);
	if (!device) {
		section->devices = array_append(section->devices, &section->nr_devices,
						sizeof(*device));
		device = &section->devices[section->nr_devices - 1];
		device_init(device, p->file.line);
		device->name = exit_if_null(strndup(key, len));
	}
	return parse_device_key(p, device, key + len + 1, value, false);
}

static int add_level(struct parser *p, const char *value)
{
	struct section *section = p->section;

	if (!value[strspn(value, " ,")])
		return parse_error(p, "\"level\" has no value");
	if (section->nr_levels == TARGET_DEVICES_MAX)
		return parse_error(p, "more than %d levels", TARGET_DEVICES_MAX);
	section->levels = array_append(section->levels, &section->nr_levels,
				       sizeof(*section->levels));
	section->levels[section->nr_levels - 1] = (struct level){
		.names = xstrdup(value), .line = p->file.line,
	};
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
	if (strchr(key, '.') && strncmp(key, "option.", 7) && strncmp(key, "secret.", 7))
		return parse_per_node_device_key(p, key, value);
	return parse_device_key(p, &section->own, key, value, !section->nodeid);
}

static int fail_cluster_name_too_long(struct parser *p)
{
	return parse_error(p, "cluster name is longer than %d characters", VCS_NAME_MAX);
}

static int add_cluster(struct parser *p, const char *name)
{
	struct config *config = p->config;

	if (strlen(name) > VCS_NAME_MAX)
		return fail_cluster_name_too_long(p);
	config->clusters = array_append(config->clusters, &config->nr_clusters,
					sizeof(*config->clusters));
	config->clusters[config->nr_clusters - 1] = xstrdup(name);
	return 0;
}

static int parse_daemon_key(struct parser *p, const char *key, const char *value)
{
	char *names, *name, *rest;
	int ret = 0;

	if (!strcmp(key, "parallel"))
		return set_number(p, &p->config->parallel, key, value, 1, 1000);
	if (strcmp(key, "clusters"))
		return fail_unknown_key(p, key);
	if (p->config->nr_clusters)
		return ini_file_fail_duplicate_key(&p->file, key);
	names = xstrdup(value);
	for (name = strtok_r(names, " ", &rest); name && !ret; name = strtok_r(NULL, " ", &rest))
		ret = add_cluster(p, name);
	free(names);
	if (!ret && !p->config->nr_clusters)
		return parse_error(p, "\"clusters\" has no value");
	return ret;
}

/* Starts a [node ...] section. @text is "N" or "CLUSTER/N". */
static int begin_node_section(struct parser *p, const char *text)
{
	struct config *config = p->config;
	const char *slash = strchr(text, '/');
	char *cluster = NULL;
	uint32_t nodeid;

	if (slash == text || !text_parse_u32(slash ? slash + 1 : text, 1, UINT32_MAX, &nodeid))
		return parse_error(p,
				   "expected a node ID of 1 or more, as in [node 1] or [node CLUSTER/1]");
	if (slash > text + VCS_NAME_MAX)
		return fail_cluster_name_too_long(p);
	if (slash)
		cluster = exit_if_null(strndup(text, slash - text));
	if (config_find_section(config, cluster, nodeid)) {
		free(cluster);
		return parse_error(p, "duplicate section [node %.40s]: merge the two sections",
				   text);
	}
	config->nodes = array_append(config->nodes, &config->nr_nodes, sizeof(*config->nodes));
	p->section = &config->nodes[config->nr_nodes - 1];
	section_init(p->section, p->file.line);
	p->section->nodeid = nodeid;
	p->section->cluster = cluster;
	return 0;
}

static int begin_device_section(struct parser *p, const char *name)
{
	struct config *config = p->config;
	size_t len = 0;

	while (isalnum((unsigned char)name[len]) || name[len] == '_' || name[len] == '-')
		len++;
	if (!len || name[len] || len > 31 || !strcmp(name, "option") ||
	    !strcmp(name, "secret"))
		return parse_error(p,
				   "invalid device name: use up to 31 letters, digits, _ and -; option and secret are reserved");
	if (find_device(config->devices, config->nr_devices, name, len))
		return parse_error(p, "duplicate section [device %s]: rename one of them", name);
	config->devices = array_append(config->devices, &config->nr_devices,
				       sizeof(*config->devices));
	p->device = &config->devices[config->nr_devices - 1];
	device_init(p->device, p->file.line);
	p->device->name = xstrdup(name);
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
		return parse_device_key(p, p->device, key, value, true);
	return parse_daemon_key(p, key, value);
}

/* Checks that the section resolves to a valid list of devices. */
static int check_section(struct parser *p, const struct section *section)
{
	struct build_error error = { 0 };
	struct target *target = target_build(p->config, section, section->nodeid, &error);

	if (target) {
		target_free(target);
		return 0;
	}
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
	size_t i;

	if (config->parallel == CONFIG_UNSET)
		config->parallel = 16;
	for (i = 0; i < config->nr_nodes; i++)
		if (check_section(p, &config->nodes[i]))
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
	struct config *config = exit_if_null(calloc(1, sizeof(*config)));
	struct parser p = {
		.file = {
			.name = name, .file = file, .on_section = begin_section,
			.on_key = parse_key,
			.sections = "[daemon], [default], [device NAME] and [node N]",
		},
		.config = config,
	};

	config->parallel = CONFIG_UNSET;
	section_init(&config->defaults, 0);
	if (!ini_file_read(&p.file) && !check_config(&p))
		return config;
	snprintf(error, CONFIG_ERROR_MAX, "%s", p.file.error);
	config_free(config);
	return NULL;
}

char *make_absolute_path(const char *path)
{
	char *dir, *absolute;

	if (*path == '/')
		dir = strdup("");
	else
		dir = getcwd(NULL, 0);
	if (!dir || asprintf(&absolute, "%s%s%s", dir, *dir ? "/" : "", path) < 0)
		err(1, "%s", path);
	free(dir);
	return absolute;
}

struct config *config_load(const char *path, char *error)
{
	/* O_NONBLOCK keeps the daemon from hanging on a FIFO. */
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
	FILE *file = fd < 0 ? NULL : fdopen(fd, "r");
	struct config *config = NULL;
	struct stat st;

	if (!file || fstat(fd, &st))
		snprintf(error, CONFIG_ERROR_MAX, "%s: %s", path, strerror(errno));
	else if (!S_ISREG(st.st_mode))
		snprintf(error, CONFIG_ERROR_MAX, "%s: not a regular file", path);
	else if (path_is_writable_only_by_root(path, error, CONFIG_ERROR_MAX))
		config = config_parse(file, path, error);
	if (config)
		config->readable_by_others = st.st_mode & 044;
	if (file)
		fclose(file);
	else if (fd >= 0)
		close(fd);
	return config;
}
