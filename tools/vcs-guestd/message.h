/* SPDX-License-Identifier: GPL-2.0-only */
/* The encoding of the messages between the daemons. This code performs no I/O. */
#ifndef GUESTD_MESSAGE_H
#define GUESTD_MESSAGE_H

#include "guest_list.h"

/* Increment this if the encoding changes, or the way in which a message changes the guest list. */
#define GMSG_VERSION	1
#define GMSG_SIZE	536

void guest_msg_encode(const struct guest_msg *msg, uint8_t data[GMSG_SIZE]);
/* Returns false unless @data is a valid message of version GMSG_VERSION. */
[[nodiscard]] bool guest_msg_decode(struct guest_msg *msg, const void *data, size_t len);
/* Returns the version of an encoded message, or 0 if @data is not a message. */
unsigned int guest_msg_version(const void *data, size_t len);

#endif
