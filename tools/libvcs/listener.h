/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The library's internal access to the request socket of a listener. */
#ifndef LIBVCS_LISTENER_H
#define LIBVCS_LISTENER_H

#include "socket.h"

/* Start building a request for the listener's cluster. Returns the socket to send it on. */
struct vcsi_socket *vcsi_listener_begin_cluster_msg(struct vcs_listener *listener, int cmd);

#endif
