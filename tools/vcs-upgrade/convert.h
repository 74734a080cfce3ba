/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Converts the contents of earlier files, which are those of 0.5.0 unless noted. The caller
 * frees a returned text. The functions exit if memory runs out.
 */
#ifndef UPGRADE_CONVERT_H
#define UPGRADE_CONVERT_H

#include <stddef.h>

[[nodiscard]] char *convert_cluster_conf(const char *text);
[[nodiscard]] char *convert_fence_conf(const char *text);
/* Turns NAME.table into NAME.nodelist, in place. */
void convert_nodelist(char *blob, size_t len);
/* Turns NAME.complete into NAME.bootstrapped. Returns NULL if @text lacks a node of @conf. */
[[nodiscard]] char *convert_bootstrap_record(const char *text, const char *conf);

#endif
