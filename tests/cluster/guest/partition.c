// SPDX-License-Identifier: GPL-2.0-only
/*
 * partition DEVICE COUNT MIB: register COUNT partitions of MIB MiB each with the kernel, without
 * writing a partition table.
 */
#include <err.h>
#include <fcntl.h>
#include <linux/blkpg.h>
#include <stdlib.h>
#include <sys/ioctl.h>

int main(int argc, char **argv)
{
	struct blkpg_partition part = { 0 };
	struct blkpg_ioctl_arg arg = {
		.op = BLKPG_ADD_PARTITION, .datalen = sizeof(part), .data = &part
	};
	int fd, count;

	if (argc != 4)
		errx(2, "usage: partition DEVICE COUNT MIB");
	fd = open(argv[1], O_RDONLY);
	if (fd < 0)
		err(1, "%s", argv[1]);
	count = atoi(argv[2]);
	part.length = atoll(argv[3]) << 20;
	for (part.pno = 1; part.pno <= count; part.pno++) {
		if (ioctl(fd, BLKPG, &arg))
			err(1, "%s: cannot add partition %d", argv[1], part.pno);
		part.start += part.length;
	}
	return 0;
}
