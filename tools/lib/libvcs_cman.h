/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * libvcs and the cman protocol each have a struct vcs_member. Code that uses both is compiled with
 * "-include" of this file, which leaves that name to the protocol.
 */
#ifndef LIB_LIBVCS_CMAN_H
#define LIB_LIBVCS_CMAN_H

#define vcs_member libvcs_member
#include <libvcs.h>
#undef vcs_member

#endif
