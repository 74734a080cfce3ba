// SPDX-License-Identifier: GPL-2.0-only
/*
 * A record is a file whose mtime is the time of the test. Its name includes a digest of the
 * settings, so a changed device is untested again. The file is empty on the node that ran the test,
 * and on the others names that node.
 */
#include <fcntl.h>
#include <inttypes.h>
#include <sys/stat.h>
#include "lib/sys/file.h"
#include "lib/sys/strbuf.h"
#include "device.h"
#include "record.h"

#define RECORD_PATH	FENCE_RECORD_DIR "/%s.%u.%016" PRIx64

bool fence_test_applies_to(const struct device *conf)
{
	struct fence_device device;

	fence_device_init(&device, conf, NULL);
	return !device.needs_crash && device.kind != FENCE_KIND_NONE;
}

time_t passed_test_timestamp(const char *cluster, uint32_t nodeid, uint64_t digest)
{
	autofree char *path = format(RECORD_PATH, cluster, nodeid, digest);
	struct stat st;

	return stat(path, &st) ? 0 : st.st_mtime;
}

time_t fence_test_last_pass_time(const char *cluster, uint32_t nodeid, const struct device *device)
{
	return passed_test_timestamp(cluster, nodeid, device_digest(device));
}

time_t reserve_test_last_pass_time(const char *cluster, uint32_t nodeid)
{
	return passed_test_timestamp(cluster, nodeid, RESERVE_DIGEST);
}

void forget_passed_test(const char *cluster, uint32_t nodeid, uint64_t digest)
{
	autofree char *path = format(RECORD_PATH, cluster, nodeid, digest);

	unlink(path);
}

bool fence_record_write(const char *cluster, uint32_t nodeid, uint64_t digest, time_t when,
			uint32_t tester)
{
	const struct timespec times[2] = { { .tv_sec = when }, { .tv_sec = when } };
	autofree char *path = format(RECORD_PATH, cluster, nodeid, digest);
	autofree char *text = format("version 1\ntester %u\n", tester);

	mkdir(STATE_DIR, 0755);
	mkdir(FENCE_RECORD_DIR, 0700);
	return file_write_synced(path, 0600, text, tester ? strlen(text) : 0) &&
	       !utimensat(AT_FDCWD, path, times, 0);
}

void fence_record_walk_own(const char *cluster,
			   void (*fn)(void *arg, uint32_t nodeid, uint64_t digest, time_t when),
			   void *arg)
{
	uint64_t digest;
	uint32_t nodeid;
	struct stat st;

	for_each_file(path, FENCE_RECORD_DIR "/%s.*", cluster)
		if (sscanf(basename(path) + strlen(cluster), ".%u.%" SCNx64, &nodeid,
			   &digest) == 2 && !stat(path, &st) && !st.st_size)
			fn(arg, nodeid, digest, st.st_mtime);
}
