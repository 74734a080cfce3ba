/* SPDX-License-Identifier: GPL-2.0-only */
/* Whether this host is a virtual machine. */
#ifndef LIB_VIRTUAL_HOST_H
#define LIB_VIRTUAL_HOST_H

/*
 * Returns true if systemd-detect-virt reports a virtual machine. Sets @type to the output of that
 * program, or to "" if the program is not installed.
 */
bool host_is_virtual(char *type, int size);

#endif
