/* SPDX-License-Identifier: GPL-2.0-only */
/* Whether this host is a virtual machine. */
#ifndef LIB_VIRTUAL_HOST_H
#define LIB_VIRTUAL_HOST_H

#include <stdbool.h>

/* Sets @type to the output of systemd-detect-virt, or to "" if that program is missing. */
bool host_is_virtual(char *type, int size);

#endif
