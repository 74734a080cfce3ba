/* SPDX-License-Identifier: GPL-2.0-only */
/* The DLM's fix for direct I/O: whether this node has it, and what follows; see lib/direct_io.h. */
#ifndef DLMD_DLM_FIX_H
#define DLMD_DLM_FIX_H

#include <stdbool.h>

/* Return true if the loaded DLM has the fix. It cannot be unloaded while the daemon runs. */
bool dlm_fix_is_loaded(void);
/*
 * Check that no guest relies on the fix, which this node lacks. The result stays valid only if the
 * node's join of the lockspace's group has been agreed. Returns 0, a transient error, or the error
 * for the mount, which it logs.
 */
int dlm_fix_check_not_needed(const char *cluster, const char *ls_name);

#endif
