/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * What fence.conf says about a node travels to the other nodes with the table, as JSON: the lines
 * of its own section, of [default], and of the devices that fence it. Each takes the place of
 * the section that a node has. Without "node" its section goes.
 *
 *	{ "node": "pdu.plug = 4\n", "default": "", "device pdu": "option.ip = 192.0.2.9\n" }
 */
#ifndef VCSCTL_FENCE_FILE_H
#define VCSCTL_FENCE_FILE_H

#include "conf.h"

/*
 * @part: NULL if the file is not there, or has no section for any node. An exit code, and said
 * what is wrong.
 */
int fence_file_get(const struct conf *conf, uint32_t nodeid, json_t **part);
/* 0, or -1 with @error. */
int fence_file_put(const struct conf *conf, uint32_t nodeid, json_t *part,
		   char error[INI_FILE_ERROR_MAX]);

#endif
