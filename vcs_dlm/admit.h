/* SPDX-License-Identifier: GPL-2.0-only */
/* The checks that need user space, which vcs-dlmd(8) makes in a process of their own. */
#ifndef VCS_DLM_ADMIT_H
#define VCS_DLM_ADMIT_H

/* Run "vcs-dlmd @check @cluster @lockspace". Returns 0 only if it succeeds. Killable. */
int admit_run(const char *check, const char *cluster, const char *lockspace);

#endif
