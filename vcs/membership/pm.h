/* SPDX-License-Identifier: GPL-2.0-only */
/* Notifiers for reboot, suspend, and VM restore or cloning. */
#ifndef _VCS_PM_H
#define _VCS_PM_H

#include "core/cluster.h"

int vcs_pm_init(void);
void vcs_pm_exit(void);

#if IS_ENABLED(CONFIG_KUNIT)
extern struct notifier_block vcs_reboot_notifier;
extern struct notifier_block vcs_suspend_notifier;
extern struct notifier_block vcs_vmfork_notifier;
#endif

#endif /* _VCS_PM_H */
