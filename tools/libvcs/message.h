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

#endif
