// SPDX-License-Identifier: GPL-2.0-only
/* The only file of vcs-guestd that knows earlier releases; see upgrade.h. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>
#include "lib/group_members.h"
#include "lib/log.h"
#include "domain_xml.h"
#include "upgrade.h"
#include "virt.h"

#define DIRECT_IO_GROUP	"direct-io"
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

static void find_direct_io_group(const struct group_member *member, void *found)
{
	*(bool *)found |= !strcmp(member->group, DIRECT_IO_GROUP);
}

/* libvcs requires these callbacks, but the listener is gone before it could call them. */
static void ignore_stop(struct vcs_listener *listener, void *arg)
{
	(void)listener;
	(void)arg;
}

static void ignore_start(struct vcs_listener *listener, const struct vcs_change *change, void *arg)
{
	(void)listener;
	(void)change;
	(void)arg;
}

static void ignore_end(struct vcs_listener *listener, int error, void *arg)
{
	(void)listener;
	(void)error;
	(void)arg;
}

bool upgrade_leave_direct_io_group(const char *cluster)
{
	static const struct vcs_listener_options options = {
		.size = sizeof(options), .level = VCS_LEVEL_USER, .storage_fence_ok = true,
	};
	static const struct vcs_listener_ops ops = {
		.size = sizeof(ops), .stop = ignore_stop, .start = ignore_start,
		.ended = ignore_end,
	};
	struct vcs_listener *listener = NULL;
	bool found = false;
	int err = group_members_walk(cluster, find_direct_io_group, &found);

	if (!err && found)
		err = vcs_register_listener(&listener, cluster, DIRECT_IO_GROUP, &options, &ops,
					    NULL, NULL) ?: vcs_unregister_listener(listener);
	vcs_listener_close(listener);
	/* -EAGAIN: this node is already leaving the group. */
	if (!err || err == -EAGAIN)
		return true;
	log_text(LOG_ERR, "%s: cannot leave the group " DIRECT_IO_GROUP ": %s", cluster,
		 strerror(-err));
	return false;
}
