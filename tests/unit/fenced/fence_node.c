// SPDX-License-Identifier: GPL-2.0-only
/* fence_node FILE NODEID: executes a fence request as vcs-fenced does, but without a kernel. */
#include <err.h>
#include <stdlib.h>
#include "lib/sys/log.h"
#include "vcs-fenced/fenced.h"

static struct loop *loop;
static struct target *target;

static bool is_pending(void *, const struct vcs_fence_request *)
{
	return true;
}

static bool must_stay_off(void *, const struct vcs_fence_request *)
{
	return false;
}

static void attempt_failed(void *, const char *)
{
}

static void report(void *, enum vcs_fence_result result, const char *text)
{
	printf("result: %s: %s\n", result == VCS_FENCE_SUCCESS ? "power" :
	       result == VCS_FENCE_STORAGE ? "storage" : "none", text);
	printf("longest attempt: %u s\n", (unsigned int)(target_max_attempt_ms(target) / 1000));
}

static void destroyed(void *)
{
	loop_stop(loop);
}

int main(int argc, char **argv)
{
	static const struct job_ops ops = {
		.is_pending = is_pending, .attempt_failed = attempt_failed, .report = report,
		.must_stay_off = must_stay_off, .destroyed = destroyed,
	};
	struct vcs_fence_request request = { .cluster = "fence-node-test" };
	char error[CONFIG_ERROR_MAX] = "usage: fence_node FILE NODEID";
	struct config *config = argc == 3 ? config_load(argv[1], error) : NULL;

	if (!config)
		errx(1, "%s", error);
	request.nodeid = atoi(argv[2]);
	target = config_build_target(config, request.cluster, request.nodeid);
	if (!target)
		errx(1, "the node has no fence device");
	request.timeout_ms = job_timeout_ms(target);
	log_open("fence_node", LOG_SOCKET, true);
	loop = loop_new();
	job_start(loop, &request, target, &ops, NULL);
	loop_run(loop);
	return 0;
}
