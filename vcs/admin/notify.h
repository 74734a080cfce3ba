/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Notification of user space through netlink, uevents and sysfs. Notification is asynchronous and
 * best effort; a failure to notify never makes a state change fail.
 */
#ifndef _VCS_NOTIFY_H
#define _VCS_NOTIFY_H

/* Call vcs_notify_init() before any event can occur, and vcs_notify_exit() after the last one. */
int vcs_notify_init(void);
void vcs_notify_exit(void);

#endif /* _VCS_NOTIFY_H */
