/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Changes a file that a person has written, and leaves the rest of it as it is. A text is a
 * string from malloc(); without memory the program ends.
 */
#ifndef VCSCTL_EDIT_H
#define VCSCTL_EDIT_H

#include <stdbool.h>
#include <sys/types.h>

/* All of a regular file, and a zero behind it; NULL with errno. @len may be NULL. */
char *edit_read(const char *path, size_t *len);
/*
 * Puts this in the place of the file, whole or not at all, and on the disk when it returns.
 * A file that is there keeps its mode; a new one is root's alone. 0, or -1 with errno.
 */
int edit_write(const char *path, const void *data, size_t len);
/* A file that is there gets on the disk, with its name. 0, or -1 with errno. */
int edit_sync(const char *path);

/* The lines "key = value" of a section, as a new text; NULL: there is no such section. */
char *edit_body(const char *text, const char *title);
/* The section gets these lines in the place of its own; NULL: it goes. */
void edit_section(char **text, const char *title, const char *body);
/* NULL: the word goes. The section is made if need be. */
void edit_word(char **text, const char *title, const char *key, const char *value);

#endif
