/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Edit hand-written configuration files while preserving their comments and layout. Each @text is a
 * string from malloc(). The editing functions exit if memory runs out.
 */
#ifndef VCSCTL_EDIT_H
#define VCSCTL_EDIT_H

#include <stdbool.h>
#include <sys/types.h>
#include "conf.h"

/*
 * Read a regular file and NUL-terminate it. Returns NULL and sets errno on failure. If @len is
 * NULL, the file must be text, and is decoded with text_decode().
 */
char *read_regular_file(const char *path, size_t *len);

/* Replace the entries of a section with @body, or delete the section if @body is NULL. */
void edit_set_section(char **text, const char *section, const char *body);
/* Set @key, or delete it if @value is NULL. Creates the section if necessary. */
void edit_set_key(char **text, const char *section, const char *key, const char *value);
/* Set the "disk =" line of @wwid to @wwid plus @suffix, or delete the line if @suffix is NULL. */
void edit_set_disk(char **text, const char *wwid, const char *suffix);

/*
 * A node's fence configuration is distributed with the nodelist, as a JSON object that holds
 * sections of fence.conf: the node's own section, [default], and the node's fence devices. The
 * receiver replaces its copy of each section, and deletes the node's section if "node" is absent.
 *
 *	{ "node": "pdu.plug = 4\n", "default": "", "device pdu": "option.ip = 192.0.2.9\n" }
 */

/* Set *@sections to the node's fence.conf sections, or to NULL if none. Returns an exit code. */
int fence_sections_export(const struct conf *conf, uint32_t nodeid, json_t **sections);
/* Apply received @sections to the local fence.conf. Returns 0, or -1 with @error filled in. */
int fence_sections_import(const struct conf *conf, uint32_t nodeid, json_t *sections,
			  char error[INI_FILE_ERROR_MAX]);

#endif
