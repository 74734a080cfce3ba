// SPDX-License-Identifier: GPL-2.0-only
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include "lib/fence_conf.h"
#include "edit.h"
#include "fence_file.h"

/* With several clusters, an unqualified [node 4] may refer to another host. */
static const char *title_of(const struct conf *conf, const char *text, uint32_t nodeid)
{
	static char title[VCS_NAME_MAX + 20];
	char *body;

	snprintf(title, sizeof(title), "node %s/%u", conf->cluster, nodeid);
	body = edit_body(text, title);
	if (!body && !conf_is_of_several(conf))
		snprintf(title, sizeof(title), "node %u", nodeid);
	free(body);
	return title;
}

/* Returns NULL and fills in @error if vcs-fenced would reject @text. */
static struct config *parse(const struct conf *conf, char *text, char *error)
{
	FILE *file = fmemopen(text, strlen(text), "r");
	struct config *config = file ? config_parse(file, conf->fence_path, error) : NULL;

	if (file)
		fclose(file);
	else
		snprintf(error, CONFIG_ERROR_MAX, "out of memory");
	return config;
}

/*
 * Returns a node that has no fence device, or 0. Once any node has an explicit plug, nodes without
 * one cannot be fenced.
 */
static uint32_t find_unfenced(const struct conf *conf, const struct config *config)
{
	struct target *target;
	size_t i;

	for (i = 0; i < conf->nr_nodes; i++) {
		target = config_target(config, conf->cluster, conf->nodes[i].nodeid);
		if (!target)
			return conf->nodes[i].nodeid;
		target_free(target);
	}
	return 0;
}

/*
 * Without node sections, the plug is the node ID. After a removal, the ID of a new node no longer
 * matches its position, so that default cannot be trusted.
 */
static bool needs_section(const struct conf *conf, const struct config *config, uint32_t nodeid)
{
	return config->nr_nodes || (!conf_node(conf, nodeid) && nodeid != conf->nr_nodes + 1);
}

/* @target is NULL if the node has no agent. Returns NULL if the text is not valid UTF-8. */
static json_t *pack(const struct target *target, const char *text, const char *body)
{
	char title[64], *lines = edit_body(text, "default");
	json_t *part = json_pack("{ss ss}", "node", body, "default", lines ?: "");
	size_t i;

	free(lines);
	for (i = 0; part && target && i < target->nr_devices && target->devices[i].name; i++) {
		snprintf(title, sizeof(title), "device %s", target->devices[i].name);
		lines = edit_body(text, title);
		if (lines && json_object_set_new(part, title, json_string(lines))) {
			json_decref(part);
			part = NULL;
		}
		free(lines);
	}
	return part;
}

int fence_file_get(const struct conf *conf, uint32_t nodeid, json_t **part)
{
	char *text = edit_read(conf->fence_path, NULL), *body, error[CONFIG_ERROR_MAX];
	struct config *config;
	int ret = VCSCTL_OK;
	uint32_t twin = 0;

	*part = NULL;
	if (!text)
		return errno == ENOENT ? VCSCTL_OK :
		       vcsctl_fail(VCSCTL_ERROR, "%s: %s", conf->fence_path, strerror(errno));
	config = parse(conf, text, error);
	body = edit_body(text, title_of(conf, text, nodeid));
	if (config && body) {
		struct target *target = config_target(config, conf->cluster, nodeid);

		*part = pack(target, text, body);
		twin = target ? target->duplicate_nodeid : 0;
		target_free(target);
	}
	if (!config)
		ret = vcsctl_fail(VCSCTL_USAGE, "%s", error);
	else if (twin)
		ret = vcsctl_fail(VCSCTL_USAGE, "%s, node %u: " CONFIG_MSG_DUPLICATE,
				  conf->fence_path, nodeid, twin);
	else if (body && !*part)
		ret = vcsctl_fail(VCSCTL_USAGE, "%s is not valid UTF-8", conf->fence_path);
	else if (body && find_unfenced(conf, config))
		ret = vcsctl_fail(VCSCTL_USAGE,
				  "%s cannot fence node %u; add a section for each node, on every host, and verify with \"vcs-fenced -t\"",
				  conf->fence_path, find_unfenced(conf, config));
	else if (!body && needs_section(conf, config, nodeid))
		ret = vcsctl_fail(VCSCTL_USAGE,
				  "no fence device is configured for the node; add a section [%s] to %s on this host, and it will be distributed",
				  title_of(conf, text, nodeid), conf->fence_path);
	config_free(config);
	free(body);
	free(text);
	return ret;
}

static int failed(const struct conf *conf, char *error)
{
	snprintf(error, CONFIG_ERROR_MAX, "%.200s: %s", conf->fence_path, strerror(errno));
	return -1;
}

/* @body comes from another host, and must not be able to start a new section. */
static bool are_words(const char *body)
{
	return body && *body != '[' && !strstr(body, "\n[") &&
	       (!*body || strchr(body, '\0')[-1] == '\n');
}

static bool may_travel(const char *title)
{
	return !strcmp(title, "default") ||
	       (!strncmp(title, "device ", strlen("device ")) && !strpbrk(title, "]\n") &&
		strlen(title) <= 64);
}

/* A NULL @body deletes the section. Returns true if @text has changed. */
static bool replace(char **text, const char *title, const char *body)
{
	char *old = edit_body(*text, title);
	bool news = body ? are_words(body) && (!old || strcmp(old, body)) : !!old;

	free(old);
	if (news)
		edit_section(text, title, body);
	return news;
}

/* Returns 1 if @text has changed, 0 if it has not, or -1 with @error filled in. */
static int unpack(const struct conf *conf, char **text, uint32_t nodeid, json_t *part, char *error)
{
	bool news = replace(text, title_of(conf, *text, nodeid),
			    json_string_value(json_object_get(part, "node")));
	const char *title;
	json_t *lines;
	bool had, is_empty;
	char *old;

	json_object_foreach(part, title, lines) {
		if (!may_travel(title) || !json_is_string(lines))
			continue;
		old = edit_body(*text, title);
		had = old || !strcmp(title, "default");
		is_empty = !old && !json_string_length(lines);
		free(old);
		if (is_empty || !replace(text, title, json_string_value(lines)))
			continue;
		news = true;
		if (!had || !conf_is_of_several(conf))
			continue;
		snprintf(error, CONFIG_ERROR_MAX,
			 "%.200s: [%s] may be shared with another cluster; update it manually to match the host that made the change",
			 conf->fence_path, title);
		return -1;
	}
	return news;
}

/* @was_complete: every node could be fenced before. Returns 0, or -1 with @error filled in. */
static int write_checked(const struct conf *conf, char *text, bool was_whole, char *error)
{
	char why[CONFIG_ERROR_MAX];
	struct config *config = parse(conf, text, why);
	uint32_t unfenced = config && was_whole ? find_unfenced(conf, config) : 0;
	bool is_good = config && !unfenced;

	config_free(config);
	if (unfenced)
		snprintf(why, sizeof(why), "node %u could not be fenced", unfenced);
	if (!is_good) {
		snprintf(error, CONFIG_ERROR_MAX,
			 "copy fence.conf from the host that made the change: with the new sections, %.300s",
			 why);
		return -1;
	}
	/* The new sections may contain a password. */
	if (chmod(conf->fence_path, 0600) || edit_write(conf->fence_path, text, strlen(text)))
		return failed(conf, error);
	return 0;
}

int fence_file_put(const struct conf *conf, uint32_t nodeid, json_t *part,
		   char error[INI_FILE_ERROR_MAX])
{
	char *text = edit_read(conf->fence_path, NULL);
	struct config *before;
	bool was_whole;
	int ret;

	/* A node without fence.conf does not fence, and needs no update. */
	if (!text)
		return errno == ENOENT ? 0 : failed(conf, error);
	before = parse(conf, text, error);
	/* Empty @sections remove a node, which @conf still lists. */
	was_whole = before && json_object_size(part) && !find_unfenced(conf, before);
	config_free(before);
	ret = unpack(conf, &text, nodeid, part, error);
	if (ret > 0)
		ret = write_checked(conf, text, was_whole, error);
	free(text);
	return ret;
}
