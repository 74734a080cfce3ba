/* SPDX-License-Identifier: GPL-2.0-only */
/* The file with the cluster key: 32 raw bytes, or 64 hexadecimal digits. */
#ifndef LIB_KEY_H
#define LIB_KEY_H

#include <linux/vcs.h>

#define KEY_TEXT_SIZE	(2 * VCS_KEY_LEN + 2)

/* Returns NULL, or a message that never quotes the file and is valid until the next call. */
[[nodiscard]] const char *key_file_read(const char *path, unsigned char key[VCS_KEY_LEN]);
/* Write the contents of the file for @key to @text, which the caller wipes. */
void key_file_format(char text[KEY_TEXT_SIZE], const unsigned char key[VCS_KEY_LEN]);

#endif
