/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * People and tools: netlink, uevents, sysfs, debugfs. All best effort, after the
 * fact; nothing here may fail a change.
 */
#ifndef _VCS_NOTIFY_H
#define _VCS_NOTIFY_H

/* From before everything that could tell, until after it. */
int vcs_notify_init(void);
void vcs_notify_exit(void);

#endif /* _VCS_NOTIFY_H */
