/* SPDX-License-Identifier: GPL-2.0-only */
/* Module-wide setup of fencing: the workqueue and the built-in fence methods. */
#ifndef _VCS_FENCE_METHODS_H
#define _VCS_FENCE_METHODS_H

extern struct vcs_fence_method vcs_fence_manual;

int vcs_fence_methods_init(void);
void vcs_fence_methods_exit(void);	/* call after this node has left all clusters */

#endif /* _VCS_FENCE_METHODS_H */
