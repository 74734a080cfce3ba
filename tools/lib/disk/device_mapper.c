// SPDX-License-Identifier: GPL-2.0-only
/* The status ioctl of the device mapper. */
#include <fcntl.h>
#include <sys/ioctl.h>
#include "lib/sys/cleanup.h"
#include "device_mapper.h"

int dm_query_target(const char *name, enum dm_query query, struct dm_target *target)
{
	struct {
		struct dm_ioctl head;
		struct dm_target target;
	} request = { .head = {
		.version = { DM_VERSION_MAJOR },
		.data_size = sizeof(request) - 1,
		.data_start = sizeof(request.head),
		.flags = DM_NOFLUSH_FLAG | (query == DM_QUERY_TABLE ? DM_STATUS_TABLE_FLAG : 0),
	} };
	autoclose int fd = open("/dev/" DM_DIR "/" DM_CONTROL_NODE, O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		return -errno;
	snprintf(request.head.name, sizeof(request.head.name), "%s", name);
	if (ioctl(fd, DM_TABLE_STATUS, &request))
		return -errno;
	*target = request.target;
	return request.head.flags & DM_BUFFER_FULL_FLAG ? -ENOBUFS : 0;
}
