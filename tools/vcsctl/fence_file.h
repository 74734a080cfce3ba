/* SPDX-License-Identifier: GPL-2.0-only */
/* A node's section of fence.conf, which travels to the other nodes with the table. */
#ifndef VCSCTL_FENCE_FILE_H
#define VCSCTL_FENCE_FILE_H

#include "conf.h"

/*
 * @body: its lines here, to be freed; NULL: the file has no section for any node, or is not there.
 * An exit code, and said what is wrong.
 */
int fence_file_get(const struct conf *conf, uint32_t nodeid, char **body);
/* @body NULL: the section goes. Has vcs-fenced read the file again. 0, or -1 with @error. */
int fence_file_put(const struct conf *conf, uint32_t nodeid, const char *body,
		   char error[INI_FILE_ERROR_MAX]);
/* To each vcs-fenced; false: none runs. */
bool fence_file_signal(int sig);

#endif
