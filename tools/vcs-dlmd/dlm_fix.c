// SPDX-License-Identifier: GPL-2.0-only
/*
 * Detects whether the loaded DLM has the fix for direct I/O. A node without the fix refuses mounts
 * while any guest in the cluster uses direct I/O.
 */
#include <string.h>
#include "lib/direct_io.h"
#include "dlm_fix.h"
#include "errors.h"
#include "sysfs.h"

#define ERROR_CANNOT_CHECK \
	"%s: cannot mount: cannot check whether guests use direct I/O: %s"
#define ERROR_FIX_MISSING \
	"%s: cannot mount: guests use direct I/O, but this node lacks the DLM fix; %s"

bool dlm_fix_is_loaded(void)
{
	char version[32];

	sysfs_read(version, sizeof(version), "/sys/module/dlm", "version");
	return dlm_version_has_direct_io_fix(version);
}

int refuse_mount_if_direct_io_in_use(const char *cluster, const char *ls_name)
{
	struct direct_io_state state;
	int err = direct_io_query(cluster, &state);

	if (err) {
		if (!is_transient_error(err))
			log_kmsg_error(ERROR_CANNOT_CHECK, ls_name, strerror(-err));
		return err;
	}
	if (!state.claimant) /* no guest needs direct I/O (safety.rst, D5) */
		return 0;
	log_kmsg_error(ERROR_FIX_MISSING,
		       ls_name, "install " DLM_FIX_PACKAGE " and reboot, or stop those guests");
	return -EPERM;
}
