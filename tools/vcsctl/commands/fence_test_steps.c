// SPDX-License-Identifier: GPL-2.0-only
/* The steps of "vcsctl fence test" that do not depend on how the node is fenced. */
#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/pidfd.h>
#include <sys/wait.h>
#include "lib/fence/distrust.h"
#include "fence_test.h"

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

int remote_run(const struct fence_test *test, const struct cluster_node *node, const char *fmt, ...)
{
	struct address_text address = link_addr_format(&node->links[0]);
	/* The name is untrusted, and ssh could take it for user@host or a URI. */
	const char *host = *node->name && !strpbrk(node->name, "@:/") ? node->name : address.text;
	DEFINE_STRBUF(script);
	va_list args;

	/* DNS may be wrong, so the script first checks that it runs on the right host. */
	if (node != test->self)
		strbuf_add(&script,
			   "ip -o address | grep -q ' %s[/ ]' || { echo \"$(uname -n) has no address %s\" >&2; exit %d; }; ",
			   address.text, address.text, REMOTE_UNKNOWN);
	va_start(args);
	strbuf_vadd(&script, fmt, args);
	va_end(args);
	if (node == test->self)
		return spawn_and_wait((const char *[]){ "sh", "-c", script.text, NULL });
	return spawn_and_wait((const char *[]){ SSH, "--", host, script.text, NULL });
}

int confirm_and_lock_test(const struct fence_test *test)
{
	uint32_t nodeid = test->node->nodeid;

	if (vcsctl_confirm_node(test->ctl, nodeid, node_name(test->ctl, test->cluster, nodeid),
				"test it", "tested"))
		return VCSCTL_ERROR;

	int fd = open(FENCE_TEST_LOCK, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);

	if (fd < 0)
		return vcsctl_fail(VCSCTL_ERROR, FENCE_TEST_LOCK ": %s", strerror(errno));
	if (lockf(fd, F_TLOCK, 0))
		return vcsctl_fail(VCSCTL_ERROR,
				   "another fence test is running on this node; wait for it to finish");
	return VCSCTL_OK;
}

int check_quorum_without_target(const struct fence_test *test)
{
	autofree struct member_list members = query_members(test->ctl, test->cluster, NULL);
	struct cluster_info cluster = query_cluster(test->ctl, test->cluster, NULL);
	const struct member_info *member = find_member(members, test->node->nodeid);

	if (cluster.quorate && !(member && cluster_needs_member(&cluster, members, member)))
		return VCSCTL_OK;
	return vcsctl_fail(VCSCTL_ERROR,
			   "%s would not be quorate without %s; start the other nodes first",
			   test->cluster, test->label);
}

int unmount_on_target(const struct fence_test *test)
{
	printf("running on %s, using ssh: " UNMOUNT "\n", test->label);
	if (!remote_run(test, test->node, UNMOUNT))
		return VCSCTL_OK;
	return vcsctl_fail(VCSCTL_ERROR,
			   "%s cannot unmount its filesystems, or ssh to it failed. On that node, run \"systemctl stop vcs-guestd@%s\" to move its guests away, then stop the other processes that use GFS2",
			   test->label, test->cluster);
}

int record_passed_test(const struct fence_test *test, uint64_t digest)
{
	if (fence_record_write(test->cluster, test->node->nodeid, digest, time(NULL), 0))
		return VCSCTL_OK;
	return vcsctl_fail(VCSCTL_ERROR, "cannot record the test result in %s: %s",
			   FENCE_RECORD_DIR, strerror(errno));
}
