/* SPDX-License-Identifier: GPL-2.0-only */
/* Conversion of netlink messages to JSON objects, and accessors for such objects. */
#ifndef LIB_JSON_H
#define LIB_JSON_H

#include <jansson.h>
#include <libvcs.h>

/* Returns a new object with the attributes of @message, except secret keys and cookies. */
json_t *vcs_json(const struct vcs_message *message);

/* Accessors that return "", 0 or false if @object has no @key. */
const char *vcs_json_str(const json_t *object, const char *key);
int64_t vcs_json_int(const json_t *object, const char *key);
bool vcs_json_true(const json_t *object, const char *key);

#endif
