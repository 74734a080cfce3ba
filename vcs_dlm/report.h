/* SPDX-License-Identifier: GPL-2.0-only */
/* Carries the reports of vcs-dlmd between the nodes. */
#ifndef VCS_DLM_REPORT_H
#define VCS_DLM_REPORT_H

#include <linux/vcs.h>

struct proc_dir_entry;

bool report_create_files(struct proc_dir_entry *directory);
/* Call this after the files have been removed. */
void report_exit(void);

/* Use the listener @group to send reports. The calls below are valid until report_detach(). */
void report_attach(struct vcs_listener *group, u32 nodeid);
void report_detach(void);
void report_update_members(const struct vcs_change *change);
void report_receive(u32 nodeid, const void *data, size_t len);
/* Show this peer, unless it is 0, as the wait cause while the daemon has no verdict. */
void report_set_stalled_peer(u32 nodeid);

#endif
