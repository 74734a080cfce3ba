/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * A node's fence configuration is distributed with the nodelist, as JSON. It consists of the node's
 * own section of fence.conf, [default], and the devices that fence the node. Each replaces the
 * corresponding section on the receiver. If "node" is missing, the node's section is deleted.
 *
 * 	{ "node": "pdu.plug = 4\n", "default": "", "device pdu": "option.ip = 192.0.2.9\n" }
 */
#ifndef VCSCTL_FENCE_FILE_H
#define VCSCTL_FENCE_FILE_H

#include "conf.h"

/* Sets @sections to NULL if fence.conf is missing or has no node sections. Returns an exit code. */
int fence_sections_export(const struct conf *conf, uint32_t nodeid, json_t **sections);
/* Returns 0, or -1 with @error filled in. */
int fence_sections_import(const struct conf *conf, uint32_t nodeid, json_t *sections,
			  char error[INI_FILE_ERROR_MAX]);

#endif
