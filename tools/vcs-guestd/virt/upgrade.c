// SPDX-License-Identifier: GPL-2.0-only
/* The only file of vcs-guestd that knows earlier releases; see upgrade.h. */
#include "domain_xml.h"
#include "upgrade.h"

#define OLD_HEADER_FIELDS "<!-- vcs-guestd: uuid=%*s wanted=%*s host=%*u prefer=%*u memory_mib=%*u"

bool upgrade_guest_file(char **text)
{
	int fields_end = 0, end = 0;

	if (sscanf(*text, OLD_HEADER_FIELDS "%n -->%n", &fields_end, &end) == EOF || !end)
		return false;

	autofree char *old = *text;

	*text = format("%.*s unsaved=0%s", fields_end, old, old + fields_end);
	return true;
}

char *upgrade_nvram_path(const char *xml, const char *old_path)
{
	DEFINE_XML(doc, xml);
	xmlNode *node = xml_find(doc, "/domain/os/nvram/source/@file") ?:
			xml_find(doc, "/domain/os/nvram");
	autofree char *uuid = xml_query(doc, "/domain/uuid");
	const char *extension = strrchr(strrchr(old_path, '/') ?: old_path, '.');

	if (!node || !uuid)
		return NULL;
	/*
	 * Avoid libvirt's default name, NAME_VARS.fd. That file may still have the variables from
	 * before the administrator moved them to GFS2.
	 */
	autofree char *path = format(VIRT_NVRAM_DIR "/%s_VARS%s", uuid, extension ?: "");
	xmlChar *escaped = or_abort(xmlEncodeSpecialChars(doc, BAD_CAST path));

	xmlNodeSetContent(node, escaped);
	xmlFree(escaped);
	return xml_serialize(doc);
}
