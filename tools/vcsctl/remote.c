// SPDX-License-Identifier: GPL-2.0-only
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/pidfd.h>
#include <sys/wait.h>
#include <unistd.h>
#include "remote.h"

#define SSH			"ssh", "-n", "-oBatchMode=yes", "-oConnectTimeout=20"
#define REMOTE_TIMEOUT_MS	180000	/* multipath retries a lost disk for a minute */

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

/* Names come from other members, so reject any that ssh would parse as a user or a port. */
static bool is_host_name(const char *name)
{
	return *name && !strpbrk(name, "@:/");
}

int remote_run(const struct conf_node *node, bool is_local, const char *command)
{
	char address[INET6_ADDRSTRLEN], *script;
	const char *host = is_host_name(node->name) ? node->name : address;
	int status;

	if (is_local)
		return spawn_and_wait((const char *[]){ "sh", "-c", command, NULL });
	conf_format_address(node->family, &node->addr, address, sizeof(address));
	/* Verify the address first, because the name may resolve to another host. */
	if (asprintf(&script,
		     "ip -o address | grep -q ' %s[/ ]' || { echo \"$(uname -n) has no address %s\" >&2; exit %d; }; %s",
		     address, address, REMOTE_UNKNOWN, command) < 0)
		return REMOTE_UNKNOWN;
	status = spawn_and_wait((const char *[]){ SSH, "--", host, script, NULL });
	free(script);
	return status;
}
