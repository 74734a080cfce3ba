/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The definition of struct vcs_message, private to the library and its tests. */
#ifndef LIBVCS_MESSAGE_H
#define LIBVCS_MESSAGE_H

#include <netlink/attr.h>
#include "libvcs.h"

struct vcs_message {
	int cmd;
	struct nlattr *payload;		/* the first attribute */
	int len;			/* length of all attributes */
	struct nlattr *attrs[VCS_A_MAX + 1];
};

[[nodiscard]] bool vcsi_message_parse(struct vcs_message *message, int cmd, struct nlattr *payload,
				      int len);
/* Copy an attribute if it has exactly @size bytes. */
bool vcsi_get(const struct vcs_message *message, unsigned int attr, void *to, size_t size);

/* The accessors of libvcs.h, for the attributes of any family. */
#define vcsi_u32(message, attr)	vcs_message_u32(message, (unsigned int)(attr))
#define vcsi_u64(message, attr)	vcs_message_u64(message, (unsigned int)(attr))
#define vcsi_string(message, attr) vcs_message_string(message, (unsigned int)(attr))
#define vcsi_has(message, attr)	vcs_message_has(message, (unsigned int)(attr))

#endif
