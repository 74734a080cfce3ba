/* SPDX-License-Identifier: GPL-2.0-only */
/* Netlink requests to the kernel, and its errors in the terms of vcsctl. */
#ifndef VCSCTL_KERNEL_H
#define VCSCTL_KERNEL_H

#include <libvcs.h>
#include "vcsctl/cli/cli.h"

/* Open ctl->client unless it is open. Returns 0, or a negative errno with @e filled in. */
int vcsctl_connect(struct vcsctl *ctl, struct vcs_error *e);
/* Exits if the module is not available. */
void vcsctl_begin_request(struct vcsctl *ctl, enum vcs_cmd cmd);
/* Remember @text, the user's value for @attr, in case the kernel rejects that attribute. */
void vcsctl_save_attr_text(enum vcs_attr attr, const char *text);
/* These add an attribute to the request, and remember @text or @label. */
void vcsctl_put_string(struct vcsctl *ctl, enum vcs_attr attr, const char *text);
/* Get @label before vcsctl_begin_request(), because node_label() may send its own request. */
void vcsctl_put_nodeid(struct vcsctl *ctl, uint32_t nodeid, const char *label);
/* Returns an exit code. */
int vcsctl_send_request(struct vcsctl *ctl);

/* Replace the UAPI identifiers in the kernel's error @text. The caller frees the result. */
[[nodiscard]] char *kernel_error_text(const char *text);
/* Like vcsctl_fail(), for an error from libvcs. The exit code is derived from the errno. */
int vcsctl_fail_error(const struct vcs_error *e);

#endif
