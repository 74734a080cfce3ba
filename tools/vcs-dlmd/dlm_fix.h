/* SPDX-License-Identifier: GPL-2.0-only */
/* Checks for the DLM's direct I/O fix before a mount; see lib/direct_io.h. */
#ifndef DLMD_DLM_FIX_H
#define DLMD_DLM_FIX_H

#include <stdbool.h>

/*
 * Return true if the loaded DLM has the fix for direct I/O. The result never changes, because the
 * dlm module cannot be unloaded while the daemon is running.
 */
bool dlm_fix_is_loaded(void);
/*
 * Refuse the mount if a guest in the cluster needs direct I/O. Returns 0, a transient error, or an
 * error (already logged) that must fail the mount.
 *
 * Call this only if the local DLM lacks the direct I/O fix. Call it again after joining the
 * lockspace's group, because such a guest can still be started until then.
 */
int refuse_mount_if_direct_io_in_use(const char *cluster, const char *ls_name);

#endif
