/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Edits hand-written configuration files, and preserves their comments and layout. Each @text is a
 * string from malloc(), which is replaced.
 */
#ifndef LIB_CONF_EDIT_H
#define LIB_CONF_EDIT_H

#include <stddef.h>

/*
 * Read a regular file and NUL-terminate it. Returns NULL and sets errno on failure. If @len is
 * NULL, the file must be text, and is decoded with text_decode().
 */
[[nodiscard]] char *read_regular_file(const char *path, size_t *len);

/* Returns a copy of the "key = value" lines of a section, or NULL if it does not exist. */
[[nodiscard]] char *edit_get_section(const char *text, const char *section);
/* Replace the entries of a section with @body, or delete the section if @body is NULL. */
void edit_set_section(char **text, const char *section, const char *body);
/* Whether inserting the untrusted @body cannot add or damage a section header. */
bool edit_body_is_safe(const char *body);
/* Set @key, or delete it if @value is NULL. Creates the section if necessary. */
void edit_set_key(char **text, const char *section, const char *key, const char *value);
/* Set the "disk =" line of @wwid to @wwid plus @suffix, or delete the line if @suffix is NULL. */
void edit_set_disk(char **text, const char *wwid, const char *suffix);

#endif
