/* SPDX-License-Identifier: GPL-2.0-only */
/* Detection of lockspaces that are still recovering from the departure of this node. */
#ifndef DLMD_REJOIN_CHECK_H
#define DLMD_REJOIN_CHECK_H

#include "dlm.h"

/*
 * Returns 0 if this node may join a lockspace, -EBUSY if it must wait for the recovery of the
 * lockspace in @ls_name, or the error of a query.
 */
int rejoin_check(const char *cluster, char ls_name[DLM_NAME_MAX + 1]);
/* Return a member of the lockspace that the last check found, or 0. Any thread may call this. */
uint32_t rejoin_check_get_awaited_node(void);

#endif
