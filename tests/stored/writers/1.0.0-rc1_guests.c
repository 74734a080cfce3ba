// SPDX-License-Identifier: GPL-2.0-only
/* Has 1.0.0-rc1 write guest files, and records two messages, which it sent as raw structures. */
#include "lib/file.h"
#include "vcs-guestd/guestd.h"
#include "libvirt.h"

static const struct guest_msg messages[] = {
	{ GMSG_MAGIC, GMSG_SYNC_GUEST, .tag = 0x0102030405060708, .time = 2, .number = 3, .guest = {
		.name = "web", .uuid = "uuid", .error = "error", .since = 4, .unchecked = 5,
		.failed_on = 6, .seq = 7, .host = 8, .peer = 9, .state = GUEST_MIGRATING,
		.last_host = 10, .unsaved = 11, .reason = MOVE_MIGRATED, .from = 12, .prefer = 13,
		.memory_mib = 14, .crashes = 15, .want_running = 1, .starting = 1, .direct_io = 1,
		.removed = 1,
	} },
	{ GMSG_MAGIC, GMSG_SYNC_HOST, .number = 1, .host = {
		.nodeid = 2, .capacity_mib = 3, .storage_failed = 1, .unavailable = "why",
	} },
};

void __wrap_shared_mounts_find(struct shared_mounts *shared, const char *cluster)
{
	*shared = (struct shared_mounts){ 1, malloc(sizeof(*shared->all)) };
	*shared->all = (struct filesystem){ gfs2_device(), strdup(GFS2) };
}

void events_watch_firmware(const struct shared_mounts *shared, uint32_t slot, const char *name,
			   const char *xml)
{
}

int main(void)
{
	struct job_context web = { { JOB_ADD, { .name = "web", .host = 1, .prefer = 2 } } };
	struct job_context uefi = { { JOB_ADD, { .name = "uefi", .host = 1 } } };

	define_guests("/run/uefi_VARS.fd");
	job_run(&web);
	job_run(&uefi);
	fprintf(stderr, "%s%s", web.job.error, uefi.job.error);
	return *web.job.error || *uefi.job.error ||
	       !file_write_synced("../messages", 0644, messages, sizeof(messages));
}
