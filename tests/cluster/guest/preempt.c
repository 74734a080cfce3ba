// SPDX-License-Identifier: GPL-2.0-only
/*
 * preempt DEVICE KEY VICTIM: preempt the reservation key VICTIM and abort its commands, through
 * the block layer's reservation interface. The type is "write exclusive, registrants only".
 */
#include <err.h>
#include <fcntl.h>
#include <linux/pr.h>
#include <stdlib.h>
#include <sys/ioctl.h>

int main(int argc, char **argv)
{
	struct pr_preempt request = { .type = PR_WRITE_EXCLUSIVE_REG_ONLY };
	int fd, ret;

	if (argc != 4)
		errx(2, "usage: preempt DEVICE KEY VICTIM");
	request.old_key = strtoull(argv[2], NULL, 16);
	request.new_key = strtoull(argv[3], NULL, 16);
	fd = open(argv[1], O_RDWR);
	if (fd < 0)
		err(1, "%s", argv[1]);
	ret = ioctl(fd, IOC_PR_PREEMPT_ABORT, &request);
	if (ret < 0)
		err(1, "%s", argv[1]);
	if (ret)
		errx(1, "%s: the preempt failed with status %#x", argv[1], ret);
	return 0;
}
