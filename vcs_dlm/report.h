/* SPDX-License-Identifier: GPL-2.0-only */
/* Carries the reports of vcs-dlmd between the nodes. */
#ifndef VCS_DLM_REPORT_H
#define VCS_DLM_REPORT_H

#include <linux/types.h>

struct proc_dir_entry;

bool report_create_files(struct proc_dir_entry *directory);
/* Call this after the files have been removed. */
void report_exit(void);
/* @cluster must stay valid until report_leave(). */
int report_join(const char *cluster, u32 nodeid);
void report_leave(void);

#endif
