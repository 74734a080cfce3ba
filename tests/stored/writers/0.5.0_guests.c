// SPDX-License-Identifier: GPL-2.0-only
/* Has 0.5.0 write guest files. */
#include "vcs-guestd/job.h"
#include "vcs-guestd/shared.h"
#include "libvirt.h"

void __wrap_shared_list(struct shared *shared, const char *cluster)
{
	*shared = (struct shared){ 1, malloc(sizeof(*shared->all)) };
	*shared->all = (struct filesystem){ gfs2_device(), strdup(GFS2) };
}

int main(void)
{
	struct job_order web = { { JOB_ADD, { .name = "web", .host = 1, .prefer = 2 } } };
	struct job_order uefi = { { JOB_ADD, { .name = "uefi", .host = 1 } } };

	define_guests(GFS2 "/uefi_VARS.fd");
	job_run(&web);
	job_run(&uefi);
	fprintf(stderr, "%s%s", web.job.trouble, uefi.job.trouble);
	return *web.job.trouble || *uefi.job.trouble;
}
