/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * libvcs and the core use the same names for different types and functions. A model contains both,
 * so all code that includes libvcs.h includes this file first.
 */
#ifndef _MODEL_LIBVCS_NAMES_H
#define _MODEL_LIBVCS_NAMES_H

#define vcs_change			libvcs_change
#define vcs_fence_request		libvcs_fence_request
#define vcs_group_member		libvcs_group_member
#define vcs_listener			libvcs_listener
#define vcs_listener_ops		libvcs_listener_ops
#define vcs_member			libvcs_member
#define vcs_recovery_id			libvcs_recovery_id
#define vcs_view			libvcs_view

#define vcs_fence_node			libvcs_fence_node
#define vcs_is_quorate			libvcs_is_quorate
#define vcs_listener_done		libvcs_listener_done
#define vcs_listener_send		libvcs_listener_send
#define vcs_listener_set_waiting_for	libvcs_listener_set_waiting_for
#define vcs_listener_stopped		libvcs_listener_stopped
#define vcs_listener_withdraw		libvcs_listener_withdraw
#define vcs_register_listener		libvcs_register_listener
#define vcs_unregister_listener		libvcs_unregister_listener
#define vcs_view_get			libvcs_view_get
#define vcs_view_member			libvcs_view_member
#define vcs_view_put			libvcs_view_put

#endif /* _MODEL_LIBVCS_NAMES_H */
