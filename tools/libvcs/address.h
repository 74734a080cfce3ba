/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* An address as an attribute: 4 or 16 bytes, in network order. Inside the library alone. */
#ifndef LIBVCS_ADDRESS_H
#define LIBVCS_ADDRESS_H

#include "socket.h"

/* One whose family is not set is left out. */
void vcsi_put_address(struct vcsi_socket *s, int type,
		      const struct sockaddr_storage *addr);
/* All zero for what is not there, or of another length. */
struct sockaddr_storage vcsi_get_address(const struct nlattr *attr);

#endif
