/* SPDX-License-Identifier: GPL-2.0-only */
/* The mocks with which monitor_test replaces the kernel and poll(). */
#ifndef VCS_TOOLS_MONITOR_TEST_H
#define VCS_TOOLS_MONITOR_TEST_H

#include <poll.h>
#include "vcsctl/model/kernel.h"

void __wrap_vcsctl_subscribe(struct vcsctl *ctl);
int __wrap_vcsctl_try_subscribe(struct vcsctl *ctl, struct vcs_error *e);
void __wrap_vcs_client_close(struct vcs_client *closed);
int __wrap_vcs_client_fd(const struct vcs_client *of);
int __wrap_vcs_client_dispatch(struct vcs_client *of, vcs_message_fn fn, void *arg);
int __wrap_vcs_watch_open(struct vcs_watch **opened, const char *family, struct vcs_error *e);
int __wrap_vcs_watch_fd(const struct vcs_watch *of);
bool __wrap_vcs_watch_present(const struct vcs_watch *of);
int __wrap_vcs_watch_dispatch(struct vcs_watch *of);
int __wrap_poll(struct pollfd *fds, nfds_t nr, int timeout);

#endif
