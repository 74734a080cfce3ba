/* SPDX-License-Identifier: GPL-2.0-only */
/* NVMe namespaces, by their name in /dev/disk/by-id. */
#ifndef RESERVE_NVME_H
#define RESERVE_NVME_H

#include "transport.h"

#define RESERVE_NVME_PREFIX	"nvme-"

/* The one path to @disk, if it is there. -EOPNOTSUPP: not with this kernel. */
int reserve_nvme_find(const char *disk, reserve_found_fn found, void *arg);

#endif
