/* SPDX-License-Identifier: GPL-2.0-only */
#ifndef _VCS_REPORT_H
#define _VCS_REPORT_H

#include "core/cluster.h"

/* Send any outstanding joins, leaves, progress reports and messages of the local listeners. */
void vcs_listeners_report_locked(struct vcs_cluster *cluster);

#endif /* _VCS_REPORT_H */
