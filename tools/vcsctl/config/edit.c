// SPDX-License-Identifier: GPL-2.0-only
/* In-place editing of configuration files, and the export and import of fence.conf sections. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "lib/fence/conf.h"
#include "lib/sys/file.h"
#include "lib/sys/text.h"
#include "vcsctl/vcsctl.h"
#include "edit.h"

static char *read_bytes(const char *path, size_t *len)
{
	/* O_NONBLOCK, so that opening a FIFO does not hang. */
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK), err = EINVAL;
	char *text = NULL;
	struct stat st;

	if (fd < 0)
		return NULL;
	if (!fstat(fd, &st) && S_ISREG(st.st_mode) && st.st_size <= INI_FILE_SIZE_MAX) {
		err = EIO;
		text = calloc(1, st.st_size + 1);
	}
	if (text && read(fd, text, st.st_size) != st.st_size) {
		free(text);
		text = NULL;
	}
	close(fd);
	if (text)
		*len = st.st_size;
	errno = err;
	return text;
}

char *read_regular_file(const char *path, size_t *len)
{
	size_t size;
	char *bytes = read_bytes(path, len ?: &size), *text;
	int bad_line;

	if (!bytes || len)
		return bytes;
	text = text_decode(bytes, size, &bad_line);
	free(bytes);
	errno = EILSEQ;
	return text;
}

static const char *next_line(const char *line)
{
	line += strcspn(line, "\n");
	return line + !!*line;
}

static enum ini_line_type line_type(const char *text)
{
	struct ini_line line;

	ini_line_parse(&line, text);
	return line.type;
}

static bool line_has_name(struct ini_line *line, const char *text, enum ini_line_type type,
			  const char *name)
{
	ini_line_parse(line, text);
	return line->type == type && !strcmp(line->name, name);
}

/*
 * Returns the header line of @section, or NULL. Sets *@end to just after the section's last
 * "key = value" line. Any comments that follow are treated as part of the next section.
 */
static const char *section_find(const char *text, const char *section, const char **end)
{
	struct ini_line header;
	const char *line;

	while (*text && !line_has_name(&header, text, INI_LINE_SECTION, section))
		text = next_line(text);
	if (!*text)
		return NULL;
	*end = next_line(text);
	for (line = *end; *line && line_type(line) != INI_LINE_SECTION; line = next_line(line))
		if (line_type(line) == INI_LINE_SETTING)
			*end = next_line(line);
	return text;
}

/* Replace the range [@from, @to) of @text with @lines. */
static void text_splice(char **text, const char *from, const char *to, const char *lines)
{
	const char *gap = from > *text && from[-1] != '\n' ? "\n" : "";
	char *new;

	if (asprintf(&new, "%.*s%s%s%s", (int)(from - *text), *text, gap, lines, to) < 0)
		exit(vcsctl_fail(VCSCTL_ERROR, "out of memory"));
	free(*text);
	*text = new;
}

static const char *section_find_or_add(char **text, const char *section, const char **end)
{
	const char *last = strchr(*text, '\0');
	char head[128];

	snprintf(head, sizeof(head), "\n[%s]\n", section);
	if (!section_find(*text, section, end))
		text_splice(text, last, last, head);
	return section_find(*text, section, end);
}

/* Returns a copy of the "key = value" lines of a section, or NULL if it does not exist. */
static char *edit_get_section(const char *text, const char *section)
{
	const char *end, *line = section_find(text, section, &end);
	char *body = line ? calloc(1, end - line + 2) : NULL, *to = body;

	if (line && !body)
		exit(vcsctl_fail(VCSCTL_ERROR, "out of memory"));
	for (; line && line < end; line = next_line(line))
		if (line_type(line) == INI_LINE_SETTING)
			to += sprintf(to, "%.*s\n", (int)strcspn(line, "\n"), line);
	return body;
}

void edit_set_section(char **text, const char *section, const char *body)
{
	const char *end, *start = body ? section_find_or_add(text, section, &end) :
					 section_find(*text, section, &end);

	if (body)
		text_splice(text, next_line(start), end, body);
	else if (start)
		text_splice(text, start - (start - *text > 1 && start[-2] == '\n'), end, "");
}

/*
 * Replace the setting at @at, keeping its indentation and comment, or add one if @at is the @end of
 * the section. Delete the setting if @value is NULL.
 */
static void setting_replace(char **text, const char *at, const char *end, const char *key,
			    const char *value)
{
	struct ini_line old = { .tail = "" }, new;
	const char *next = at < end ? ini_line_parse(&old, at) : end;
	int indent = at < end ? strspn(at, " \t") : 0;
	char *entry = NULL;

	if (value && asprintf(&entry, "%.*s%s = %s%.*s\n", indent, at, key, value,
			      (int)strcspn(old.tail, "\n"), old.tail) < 0)
		exit(vcsctl_fail(VCSCTL_ERROR, "out of memory"));
	ini_line_parse(&new, entry ?: "");
	if (value && (new.error || strcmp(new.value, value))) {
		free(entry);
		if (asprintf(&entry, "%s " INI_LITERAL " = %s\n", key, value) < 0)
			exit(vcsctl_fail(VCSCTL_ERROR, "out of memory"));
	}
	text_splice(text, at, next, entry ?: "");
	free(entry);
}

void edit_set_key(char **text, const char *section, const char *key, const char *value)
{
	const char *end, *at = section_find_or_add(text, section, &end);
	struct ini_line line;

	while (at < end && !line_has_name(&line, at, INI_LINE_SETTING, key))
		at = next_line(at);
	setting_replace(text, at, end, key, value);
}

static bool line_is_for_disk(const char *text, const char *wwid)
{
	struct ini_line line;

	return line_has_name(&line, text, INI_LINE_SETTING, "disk") &&
	       strcspn(line.value, "@") == strlen(wwid) && !strncmp(line.value, wwid, strlen(wwid));
}

void edit_set_disk(char **text, const char *wwid, const char *suffix)
{
	const char *end, *at = section_find_or_add(text, "cluster", &end);
	char value[256];

	snprintf(value, sizeof(value), "%s%s", wwid, suffix ?: "");
	while (at < end && !line_is_for_disk(at, wwid))
		at = next_line(at);
	setting_replace(text, at, end, "disk", suffix ? value : NULL);
}

/* Returns the name of a node's section in fence.conf: "node N" or "node CLUSTER/N". */
static const char *node_section_name(const struct conf *conf, const char *text, uint32_t nodeid)
{
	static char section[VCS_NAME_MAX + 20];
	char *body;

	snprintf(section, sizeof(section), "node %s/%u", conf->cluster, nodeid);
	body = edit_get_section(text, section);
	if (!body && !conf_has_other_clusters(conf))
		snprintf(section, sizeof(section), "node %u", nodeid);
	free(body);
	return section;
}

/* Parse @text as fence.conf. Returns NULL and fills in @error if vcs-fenced would reject it. */
static struct config *fence_conf_parse_text(const struct conf *conf, char *text, char *error)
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
 * Finds a node that needs a fence device but has none, for example because fence.conf sets "plug"
 * only for other nodes. Returns the node's ID, or 0 if there is no such node.
 */
static uint32_t find_unfenceable_node(const struct conf *conf, const struct config *config)
{
	struct target *target;
	size_t i;

	for (i = 0; i < conf->nr_nodes; i++) {
		target = config_build_target(config, conf->cluster, conf->nodes[i].nodeid);
		if (!target && !config_is_witness(config, conf->cluster, conf->nodes[i].nodeid))
			return conf->nodes[i].nodeid;
		target_free(target);
	}
	return 0;
}

/*
 * Returns true if @nodeid needs its own section in fence.conf. That is always so if the file
 * already has node sections.
 *
 * Without node sections, the plug number defaults to the node ID. That default is unsafe for a node
 * that is added after another node was removed, because the new node gets a new ID but might use
 * the removed node's plug.
 */
static bool node_needs_fence_section(const struct conf *conf, const struct config *config,
				     uint32_t nodeid)
{
	return config->nr_nodes || (!conf_node(conf, nodeid) && nodeid != conf->nr_nodes + 1);
}

/* Returns a node's fence.conf sections as JSON, or NULL on invalid UTF-8. @target may be NULL. */
static json_t *fence_sections_to_json(const struct target *target, const char *text,
				      const char *body)
{
	char section[64], *lines = edit_get_section(text, "default");
	json_t *sections = json_pack("{ss ss}", "node", body, "default", lines ?: "");
	size_t i;

	free(lines);
	for (i = 0; sections && target && i < target->nr_devices && target->devices[i].name; i++) {
		snprintf(section, sizeof(section), "device %s", target->devices[i].name);
		lines = edit_get_section(text, section);
		if (lines && json_object_set_new(sections, section, json_string(lines))) {
			json_decref(sections);
			sections = NULL;
		}
		free(lines);
	}
	return sections;
}

int fence_sections_export(const struct conf *conf, uint32_t nodeid, json_t **sections)
{
	char *text = read_regular_file(conf->fence_path, NULL), *body, error[CONFIG_ERROR_MAX];
	struct config *config;
	int ret = VCSCTL_OK;
	uint32_t duplicate = 0, unfenceable;

	*sections = NULL;
	if (!text)
		return errno == ENOENT ? VCSCTL_OK :
		       vcsctl_fail(VCSCTL_ERROR, "%s: %s", conf->fence_path, strerror(errno));
	config = fence_conf_parse_text(conf, text, error);
	unfenceable = config ? find_unfenceable_node(conf, config) : 0;
	body = edit_get_section(text, node_section_name(conf, text, nodeid));
	if (config && body) {
		struct target *target = config_build_target(config, conf->cluster, nodeid);

		*sections = fence_sections_to_json(target, text, body);
		duplicate = target ? target->duplicate_nodeid : 0;
		target_free(target);
	}
	if (!config)
		ret = vcsctl_fail(VCSCTL_USAGE, "%s", error);
	else if (conf->disks && config_is_witness(config, conf->cluster, nodeid))
		ret = vcsctl_fail(VCSCTL_USAGE,
				  CONFIG_MSG_WITNESS "; use a node that has access to the disks");
	else if (duplicate)
		ret = vcsctl_fail(VCSCTL_USAGE, "%s, %s: " CONFIG_MSG_DUPLICATE, conf->fence_path,
				  conf_format_node_section(conf, nodeid).text,
				  conf_format_node_section(conf, duplicate).text);
	else if (body && !*sections)
		ret = vcsctl_fail(VCSCTL_USAGE, "%s is not valid UTF-8", conf->fence_path);
	else if (body && unfenceable)
		ret = vcsctl_fail(VCSCTL_USAGE,
				  "%s has no section %s; on every host, add a section for each node, then verify with \"vcs-fenced -t\"",
				  conf->fence_path,
				  conf_format_node_section(conf, unfenceable).text);
	else if (!body && node_needs_fence_section(conf, config, nodeid))
		ret = vcsctl_fail(VCSCTL_USAGE,
				  "no fence device is configured for the node; add a section [%s] to %s on this host. vcsctl then copies that section to the other nodes",
				  node_section_name(conf, text, nodeid), conf->fence_path);
	config_free(config);
	free(body);
	free(text);
	return ret;
}

static int fence_conf_set_io_error(const struct conf *conf, char *error)
{
	snprintf(error, CONFIG_ERROR_MAX, "%.200s: %s", conf->fence_path, strerror(errno));
	return -1;
}

/* Returns true if inserting the untrusted @body cannot add or damage a section header. */
static bool section_body_is_safe_to_insert(const char *body)
{
	for (const char *line = body; *line; line = next_line(line))
		if (line_type(line) == INI_LINE_SECTION)
			return false;
	return !*body || strchr(body, '\0')[-1] == '\n';
}

static bool is_shared_fence_section(const char *section)
{
	return !strcmp(section, "default") ||
	       (!strncmp(section, "device ", strlen("device ")) && !strpbrk(section, "]\n") &&
		strlen(section) <= 64);
}

/*
 * Replace a section, or delete it if @body is NULL. Ignores a @body that fails
 * section_body_is_safe_to_insert(). Returns true if @text has changed.
 */
static bool section_replace(char **text, const char *section, const char *body)
{
	char *old = edit_get_section(*text, section);
	bool changed = body ? section_body_is_safe_to_insert(body) && (!old || strcmp(old, body)) :
			      !!old;

	free(old);
	if (changed)
		edit_set_section(text, section, body);
	return changed;
}

/* Apply @sections to @text. Returns 1 if @text changed, 0 if not, or -1 with @error set. */
static int fence_sections_apply(const struct conf *conf, char **text, uint32_t nodeid,
				json_t *sections, char *error)
{
	bool changed = section_replace(text, node_section_name(conf, *text, nodeid),
				       json_string_value(json_object_get(sections, "node")));
	const char *section;
	json_t *lines;
	bool existed, is_empty;
	char *old;

	json_object_foreach(sections, section, lines) {
		if (!is_shared_fence_section(section) || !json_is_string(lines))
			continue;
		old = edit_get_section(*text, section);
		existed = old || !strcmp(section, "default");
		is_empty = !old && !json_string_length(lines);
		free(old);
		if (is_empty || !section_replace(text, section, json_string_value(lines)))
			continue;
		changed = true;
		if (!existed || !conf_has_other_clusters(conf))
			continue;
		snprintf(error, CONFIG_ERROR_MAX,
			 "%.200s: [%s] was not updated, because another cluster might use that section. Edit it to match fence.conf on the host where \"vcsctl node add\" or \"vcsctl node set\" was run",
			 conf->fence_path, section);
		return -1;
	}
	return changed;
}

/*
 * Validate @text and write it to fence.conf. Returns 0, or -1 with @error filled in.
 *
 * If @was_complete is true (every node had a fence device in the old file), reject @text if it
 * leaves a node without one.
 */
static int fence_conf_validate_and_write(const struct conf *conf, char *text, bool was_complete,
					 char *error)
{
	char reason[CONFIG_ERROR_MAX];
	struct config *config = fence_conf_parse_text(conf, text, reason);
	uint32_t unfenceable = config && was_complete ? find_unfenceable_node(conf, config) : 0;
	bool valid = config && !unfenceable;

	config_free(config);
	if (unfenceable)
		snprintf(reason, sizeof(reason), "%s would be missing",
			 conf_format_node_section(conf, unfenceable).text);
	if (!valid) {
		snprintf(error, CONFIG_ERROR_MAX,
			 "the sections received from another node would break fence.conf (%.300s); copy fence.conf from the node that sent them",
			 reason);
		return -1;
	}
	/* Set mode 0600 before writing, because the new sections may contain a password. */
	if (chmod(conf->fence_path, 0600) || file_replace(conf->fence_path, text, strlen(text)))
		return fence_conf_set_io_error(conf, error);
	return 0;
}

int fence_sections_import(const struct conf *conf, uint32_t nodeid, json_t *sections,
			  char error[INI_FILE_ERROR_MAX])
{
	char *text = read_regular_file(conf->fence_path, NULL);
	struct config *before;
	bool was_complete;
	int ret;

	/* A node without fence.conf does not fence, and needs no update. */
	if (!text)
		return errno == ENOENT ? 0 : fence_conf_set_io_error(conf, error);
	before = fence_conf_parse_text(conf, text, error);
	/* If @sections is empty, @nodeid is being removed and no longer needs a fence device. */
	was_complete = before && json_object_size(sections) && !find_unfenceable_node(conf, before);
	config_free(before);
	ret = fence_sections_apply(conf, &text, nodeid, sections, error);
	if (ret > 0)
		ret = fence_conf_validate_and_write(conf, text, was_complete, error);
	free(text);
	return ret;
}
