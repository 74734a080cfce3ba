/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * What runs as root must be writable by root alone: the file, each directory on
 * the way to it, and whatever symbolic links lead through. The daemon's own
 * user, in tests, is as good as root.
 */
#ifndef LIB_FENCE_CONF_TRUST_H
#define LIB_FENCE_CONF_TRUST_H

#include <stdbool.h>
#include <stddef.h>
#include "fence_conf.h"

/*
 * False: somebody else could change what @path names; @why has the file and the
 * remedy. A file that is not there is for the one who opens it to find out.
 */
bool trust_file(const char *path, char *why, size_t len);
/* The same of a device's agent, and of each file that its options name. */
bool trust_device(const struct device *device, char *why, size_t len);

#endif
