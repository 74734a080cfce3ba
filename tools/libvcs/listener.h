/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The library's internal access to the request socket of a listener. */
#ifndef LIBVCS_LISTENER_H
#define LIBVCS_LISTENER_H

#include "socket.h"

/* Start a request that names the listener's cluster, and return the socket that holds it. */
struct vcsi_socket *vcsi_listener_begin_cluster_msg(struct vcs_listener *listener, int cmd);

#endif
