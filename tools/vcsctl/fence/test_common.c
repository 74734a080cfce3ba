// SPDX-License-Identifier: GPL-2.0-only
/*
 * Helpers that the tests of fence devices and of reservations share: running commands on another
 * node, preparing the target, and recording a passed test.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/pidfd.h>
#include <sys/wait.h>
#include <unistd.h>
#include "lib/fence/distrust.h"
#include "vcsctl/node_name.h"
#include "test_common.h"

/* Remote commands use the administrator's ssh login; the cluster key grants no shell access. */

#define SSH			"ssh", "-n", "-oBatchMode=yes", "-oConnectTimeout=20"
#define UNMOUNT			"umount -a -t gfs2 && sync"
#define REMOTE_TIMEOUT_MS	180000	/* allows for a minute of multipath retries */

static int spawn_and_wait(const char *const *argv)
{
	struct pollfd end = { .events = POLLIN };
	int status = -1;
	pid_t pid;

	if (posix_spawnp(&pid, argv[0], NULL, NULL, (char *const *)argv, environ))
		return REMOTE_UNKNOWN;
	end.fd = pidfd_open(pid, 0);
	if (end.fd >= 0 && poll(&end, 1, REMOTE_TIMEOUT_MS) != 1) {
		fprintf(stderr, "%s timed out after %d s\n", argv[0], REMOTE_TIMEOUT_MS / 1000);
		kill(pid, SIGKILL);
	}
	close(end.fd);
	waitpid(pid, &status, 0);
	return WIFEXITED(status) ? WEXITSTATUS(status) : REMOTE_UNKNOWN;
}

/* Returns false if the untrusted @name is empty, or if ssh could parse it as user@host or a URI. */
static bool is_safe_ssh_host_name(const char *name)
{
	return *name && !strpbrk(name, "@:/");
}

int remote_run(const struct cluster_node *node, bool is_local, const char *command)
{
	char address[INET6_ADDRSTRLEN], *script;
	const char *host = is_safe_ssh_host_name(node->name) ? node->name : address;
	int status;

	if (is_local)
		return spawn_and_wait((const char *[]){ "sh", "-c", command, NULL });
	conf_format_address(node->family, &node->addr, address, sizeof(address));
	/* The script first checks that it runs on the right host, in case DNS is wrong. */
	if (asprintf(&script,
		     "ip -o address | grep -q ' %s[/ ]' || { echo \"$(uname -n) has no address %s\" >&2; exit %d; }; %s",
		     address, address, REMOTE_UNKNOWN, command) < 0)
		return REMOTE_UNKNOWN;
	status = spawn_and_wait((const char *[]){ SSH, "--", host, script, NULL });
	free(script);
	return status;
}

int check_quorum_without_target(struct vcsctl *ctl, const char *cluster, uint32_t nodeid)
{
	json_t *member = vcsctl_get_member(ctl, cluster, nodeid);
	struct vcs_error e;
	json_t *status = vcsctl_get_cluster(ctl, cluster, &e);
	bool quorate = vcs_json_true(status, "quorate") &&
		       (!member || vcsctl_votes_left_if_quorum_lost(ctl, status, member) < 0);

	json_decref(status);
	json_decref(member);
	return quorate ? VCSCTL_OK :
		vcsctl_fail(VCSCTL_ERROR,
			    "%s would not be quorate without %s; start the other nodes first",
			    cluster, node_label(ctl, cluster, nodeid));
}

int target_unmount_gfs2(struct vcsctl *ctl, const char *cluster, const struct cluster_node *node)
{
	const char *label = node_label(ctl, cluster, node->nodeid);

	printf("running on %s, using ssh: " UNMOUNT "\n", label);
	if (!remote_run(node, false, UNMOUNT))
		return VCSCTL_OK;
	return vcsctl_fail(VCSCTL_ERROR,
			   "%s cannot unmount its filesystems, or ssh to it failed. On that node, run \"systemctl stop vcs-guestd@%s\" to move its guests away, then stop the other processes that use GFS2",
			   label, cluster);
}

int fence_test_acquire_lock(void)
{
	int fd = open(FENCE_TEST_LOCK, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);

	if (fd < 0)
		return vcsctl_fail(VCSCTL_ERROR, FENCE_TEST_LOCK ": %s", strerror(errno));
	if (lockf(fd, F_TLOCK, 0))
		return vcsctl_fail(VCSCTL_ERROR,
				   "another fence test is running on this node; wait for it to finish");
	return VCSCTL_OK;
}

int record_passed_test(const char *cluster, uint32_t nodeid, uint64_t digest)
{
	if (fence_record_write(cluster, nodeid, digest, time(NULL), 0))
		return VCSCTL_OK;
	return vcsctl_fail(VCSCTL_ERROR, "cannot record the test result in %s: %s",
			   FENCE_RECORD_DIR, strerror(errno));
}
