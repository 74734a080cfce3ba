/* SPDX-License-Identifier: GPL-2.0-only */
/* Detection of a nodelist that was shortened by hand, before a lockspace is joined. */
#ifndef DLMD_NODELIST_CHECK_H
#define DLMD_NODELIST_CHECK_H

/* Returns 0, a transient error, or the error with which the mount must fail, which is logged. */
int nodelist_check(const char *cluster, const char *ls_name);

#endif
