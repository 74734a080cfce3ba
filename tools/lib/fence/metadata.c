// SPDX-License-Identifier: GPL-2.0-only
/* Parses the metadata of fence agents, and keeps it so that a fence need not ask for it. */
#include <expat.h>
#include <sys/stat.h>
#include "metadata.h"

/* An outdated entry is never freed, because a running fence may still use it. */
struct entry {
	struct entry *next;
	char *path;
	struct stat file;
	struct agent_metadata metadata;
};

static struct entry *entries;

const struct agent_parameter *agent_find_parameter(const struct agent_metadata *metadata,
						   const char *name)
{
	const struct agent_parameter *found = NULL;

	for_each_in(parameter, metadata->parameters, metadata->nr_parameters) {
		if (parameter->obsoletes && option_names_match(parameter->obsoletes, name))
			return parameter;
		if (option_names_match(parameter->name, name))
			found = parameter;
	}
	return found;
}

static const char *attribute(const char **attributes, const char *name)
{
	for (; *attributes; attributes += 2)
		if (!strcmp(attributes[0], name))
			return attributes[1];
	return NULL;
}

static void on_element(void *arg, const char *element, const char **attributes)
{
	const char *name = attribute(attributes, "name") ?: "";
	struct agent_metadata *metadata = arg;
	struct agent_parameter *last =
		metadata->nr_parameters ? &metadata->parameters[metadata->nr_parameters - 1] : NULL;

	if (!strcmp(element, "resource-agent") && !metadata->name) {
		metadata->name = copy_string(name);
	} else if (!strcmp(element, "parameter")) {
		*array_add(metadata->parameters, metadata->nr_parameters) =
			(struct agent_parameter){
				.name = copy_string(name),
				.obsoletes = copy_string(attribute(attributes, "obsoletes")),
			};
	} else if (!strcmp(element, "content") && last && !last->fallback) {
		last->fallback = copy_string(attribute(attributes, "default"));
		last->is_boolean = !strcmp(attribute(attributes, "type") ?: "", "boolean");
	} else if (!strcmp(element, "action")) {
		metadata->has_off |= !strcmp(name, "off");
		metadata->has_on |= !strcmp(name, "on");
		metadata->has_status |= !strcmp(name, "status");
		metadata->has_monitor |= !strcmp(name, "monitor");
		metadata->has_list |= !strcmp(name, "list");
		metadata->unfences |= !strcmp(name, "on") &&
				      !strcmp(attribute(attributes, "automatic") ?: "", "1");
	}
}

static bool metadata_parse(struct agent_metadata *metadata, const char *xml)
{
	XML_Parser parser = or_abort(XML_ParserCreate(NULL));
	bool valid;

	XML_SetUserData(parser, metadata);
	XML_SetStartElementHandler(parser, on_element);
	valid = XML_Parse(parser, xml, strlen(xml), true) == XML_STATUS_OK;
	XML_ParserFree(parser);
	if (valid)
		return true;
	for_each_in(parameter, metadata->parameters, metadata->nr_parameters) {
		free(parameter->name);
		free(parameter->obsoletes);
		free(parameter->fallback);
	}
	free(metadata->parameters);
	free(metadata->name);
	return false;
}

const struct agent_metadata *agent_metadata_store(const char *path, const char *xml)
{
	const char *root = strstr(xml, "<resource-agent");
	struct entry entry = { .next = entries };

	if (root && !metadata_parse(&entry.metadata, root))
		return NULL;
	stat(path, &entry.file);
	entry.path = copy_string(path);
	entries = or_abort(malloc(sizeof(entry)));
	*entries = entry;
	return &entries->metadata;
}

const struct agent_metadata *agent_metadata_lookup(const char *path)
{
	struct stat now;

	if (stat(path, &now))
		return NULL;
	for (const struct entry *entry = entries; entry; entry = entry->next)
		if (!strcmp(entry->path, path) && entry->file.st_ino == now.st_ino &&
		    entry->file.st_size == now.st_size &&
		    !memcmp(&entry->file.st_ctim, &now.st_ctim, sizeof(now.st_ctim)))
			return &entry->metadata;
	return NULL;
}
