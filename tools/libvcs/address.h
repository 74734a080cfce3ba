/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* An address as an attribute: 4 or 16 bytes, in network order. Inside the library alone. */
#ifndef LIBVCS_ADDRESS_H
#define LIBVCS_ADDRESS_H

#include "socket.h"

/* Adds nothing if the address family is not set. */
void vcsi_put_address(struct vcsi_socket *s, int type,
		      const struct sockaddr_storage *addr);
/* Returns a zeroed address if @attr is missing or is neither 4 nor 16 bytes long. */
struct sockaddr_storage vcsi_get_address(const struct nlattr *attr);

#endif
