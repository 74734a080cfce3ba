// SPDX-License-Identifier: GPL-2.0-only
/* /etc/vcs/fence.conf as a file, and what it says about a cluster and a node. */
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "../../include/vcs_fnv.h"
#include "fence_conf.h"
#include "fence_conf_trust.h"

char *config_path(const char *path)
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
	/* A pipe must not keep the daemon waiting. */
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
	FILE *file = fd < 0 ? NULL : fdopen(fd, "r");
	struct config *config = NULL;
	struct stat st;

	if (!file || fstat(fd, &st))
		snprintf(error, CONFIG_ERROR_MAX, "%s: %s", path,
			 strerror(errno));
	else if (!S_ISREG(st.st_mode))
		snprintf(error, CONFIG_ERROR_MAX, "%s: not a regular file",
			 path);
	else if (trust_file(path, error, CONFIG_ERROR_MAX))
		config = config_parse(file, path, error);
	if (config)
		config->exposed = st.st_mode & 044;
	if (file)
		fclose(file);
	else if (fd >= 0)
		close(fd);
	return config;
}

static void section_clear(struct section *section)
{
	size_t i;

	free(section->cluster);
	device_clear(&section->own);
	for (i = 0; i < section->nr_devices; i++)
		device_clear(&section->devices[i]);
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
		section_clear(&config->nodes[i]);
	free(config->nodes);
	for (i = 0; i < config->nr_devices; i++)
		device_clear(&config->devices[i]);
	free(config->devices);
	section_clear(&config->defaults);
	free(config);
}

bool config_serves(const struct config *config, const char *cluster)
{
	size_t i;

	for (i = 0; i < config->nr_clusters; i++)
		if (!strcmp(config->clusters[i], cluster))
			return true;
	return !config->nr_clusters;
}

static bool is_same(const char *a, const char *b)
{
	return a && b ? !strcmp(a, b) : a == b;
}

const struct section *config_section(const struct config *config,
				     const char *cluster, uint32_t nodeid)
{
	size_t i;

	for (i = 0; i < config->nr_nodes; i++)
		if (config->nodes[i].nodeid == nodeid &&
		    is_same(config->nodes[i].cluster, cluster))
			return &config->nodes[i];
	return NULL;
}

bool option_is_password(const struct option_pair *option)
{
	return option->secret && strcmp(option->name, "key");
}

static const char *value_of(const struct device *device, const char *name)
{
	size_t i;

	for (i = 0; i < device->nr_options; i++)
		if (!strcmp(device->options[i].name, name))
			return device->options[i].value;
	return NULL;
}

static bool has_options_of(const struct device *a, const struct device *b)
{
	const struct option_pair *its;

	for (its = b->options; its < b->options + b->nr_options; its++)
		if (!option_is_password(its) && !is_same(its->value, value_of(a, its->name)))
			return false;
	return true;
}

bool device_is_same(const struct device *a, const struct device *b)
{
	return is_same(a->agent, b->agent) && has_options_of(a, b) && has_options_of(b, a);
}

/* Includes the terminating NUL, which separates the strings. */
static uint64_t digest(uint64_t hash, const char *text)
{
	return fnv1a_64(hash, text, strlen(text) + 1);
}

/* Passwords are left out: a new one is no other device. */
uint64_t device_digest(const struct device *device)
{
	uint64_t hash = digest(digest(FNV64_BASIS, device->agent), device->plug);
	const struct option_pair *option = device->options;

	/* An agent that takes the disks has not shown that it takes the power. */
	if (device->storage)
		hash = digest(hash, "storage");
	for (; option < device->options + device->nr_options; option++)
		if (!option_is_password(option))
			hash += digest(digest(0, option->name), option->value);
	return hash;
}

uint64_t device_address_digest(const struct device *device)
{
	/* The parameters by which the standard fence agents select a machine. */
	static const char *const names[] = {
		"ip", "ipaddr", "ipport", "plug", "port", "switch", "target", "uuid",
	};
	uint64_t hash = digest(digest(FNV64_BASIS, device->agent), device->plug);

	for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++)
		hash = digest(hash, value_of(device, names[i]) ?: "");
	return hash;
}

/* By the words of two sections. Without these words the nodeid tells two nodes apart. */
static bool name_one_machine(const struct device *a, const struct device *b)
{
	return (a->plug || value_of(a, "ip") || value_of(a, "ipaddr") || value_of(a, "key")) &&
	       is_same(a->name, b->name) && is_same(a->plug, b->plug) && device_is_same(a, b);
}

/* Was one copied from the other, and a device forgotten? */
static bool are_twins(const struct section *a, const struct section *b)
{
	size_t i, j;

	for (i = 0; i < a->nr_devices; i++)
		for (j = 0; j < b->nr_devices; j++)
			if (name_one_machine(&a->devices[i], &b->devices[j]))
				return true;
	return name_one_machine(&a->own, &b->own);
}

static const struct section *section_for(const struct config *config, const char *cluster,
					 uint32_t nodeid)
{
	const struct section *section = config_section(config, cluster, nodeid);

	if (!section)
		section = config_section(config, NULL, nodeid);
	return section ? section : &config->defaults;
}

struct target *config_target(const struct config *config, const char *cluster,
			     uint32_t nodeid)
{
	const struct section *section = section_for(config, cluster, nodeid);
	struct build_error error;
	struct target *target;
	size_t i;

	target = target_build(config, section, nodeid, &error);
	for (i = 0; target && section->nodeid && i < config->nr_nodes; i++) {
		const struct section *other = &config->nodes[i];

		if (other != section && other == section_for(config, cluster, other->nodeid) &&
		    are_twins(section, other))
			target->twin = other->nodeid;
	}
	return target;
}
