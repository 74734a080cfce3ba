// SPDX-License-Identifier: GPL-2.0-only
/* The only file of vcs-guestd that knows earlier releases; see upgrade.h. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "domain_xml.h"
#include "upgrade.h"
#include "virt.h"

#define OLD_HEADER_FIELDS "<!-- vcs-guestd: uuid=%*s wanted=%*s host=%*u prefer=%*u memory_mib=%*u"

bool upgrade_guest_file(char **text)
{
	int fields_end = 0, end = 0;
	char *converted;

	if (sscanf(*text, OLD_HEADER_FIELDS "%n -->%n", &fields_end, &end) == EOF || !end ||
	    asprintf(&converted, "%.*s unsaved=0%s", fields_end, *text, *text + fields_end) < 0)
		return false;
	free(*text);
	*text = converted;
	return true;
}

char *upgrade_nvram_path(const char *xml, const char *old_path)
{
	xmlDoc *doc = xml_parse(xml);
	xmlNode *node = xml_find_node(doc, "/domain/os/nvram/source/@file", 0) ?:
			xml_find_node(doc, "/domain/os/nvram", 0);
	char *uuid = xml_query(doc, "/domain/uuid"), *path, *converted = NULL;
	const char *extension = strrchr(basename(old_path), '.');

	/*
	 * Avoid libvirt's default name, NAME_VARS.fd. That file may still have the variables from
	 * before the administrator moved them to GFS2.
	 */
	if (node && uuid &&
	    asprintf(&path, VIRT_NVRAM_DIR "/%s_VARS%s", uuid, extension ?: "") > 0) {
		xmlChar *escaped = xmlEncodeSpecialChars(doc, BAD_CAST path);

		if (escaped) {
			xmlNodeSetContent(node, escaped);
			converted = xml_serialize(doc);
		}
		xmlFree(escaped);
		free(path);
	}
	free(uuid);
	xmlFreeDoc(doc);
	return converted;
}
