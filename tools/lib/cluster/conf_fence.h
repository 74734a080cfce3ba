/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * A node's fence configuration is distributed with the nodelist, as a JSON object that holds
 * sections of fence.conf: the node's own section, [default], and the node's fence devices. The
 * receiver replaces its copy of each section, and deletes the node's section if "node" is absent.
 *
 *	{ "node": "pdu.plug = 4\n", "default": "", "device pdu": "option.ip = 192.0.2.9\n" }
 */
#ifndef LIB_CONF_FENCE_H
#define LIB_CONF_FENCE_H

#include <jansson.h>
#include "conf.h"

/* Set *@sections to a new object, or to NULL if the node needs none. Fails in @conf. */
[[nodiscard]] int fence_sections_export(struct conf *conf, uint32_t nodeid, json_t **sections);
/* Apply the received @sections to the local fence.conf. Fails in @conf. */
[[nodiscard]] int fence_sections_import(struct conf *conf, uint32_t nodeid, json_t *sections);

#endif
