/* SPDX-License-Identifier: GPL-2.0-only */
/* What fencing needs once for the whole module, with the methods that are part of it. */
#ifndef _VCS_FENCE_METHODS_H
#define _VCS_FENCE_METHODS_H

int vcs_fence_methods_init(void);	/* 0 or a negative errno */
void vcs_fence_methods_exit(void);	/* after all clusters */

#endif /* _VCS_FENCE_METHODS_H */
