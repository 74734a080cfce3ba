/* SPDX-License-Identifier: GPL-2.0-only */
/* A snapshot as JSON. Each function returns a new value. */
#ifndef VCSCTL_JSON_H
#define VCSCTL_JSON_H

#include "snapshot.h"

[[nodiscard]] json_t *snapshot_json(const struct snapshot *s);
[[nodiscard]] json_t *nodes_json(const struct snapshot *s);
[[nodiscard]] json_t *link_json(const struct node_status *node, int number);
/* Set "name" in @object, if the node has one. Returns @object. */
json_t *with_name(const struct snapshot *s, uint32_t nodeid, json_t *object);

#endif
