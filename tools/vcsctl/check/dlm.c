// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcsctl check: vcs-dlmd, the disks of the mounted filesystems, and the DLM's TCP port.
 *
 * GFS2 needs TCP connectivity between the DLMs of all members. A refused connection counts as
 * success: the DLM listens only while a filesystem is mounted, and the TCP reset shows that no
 * firewall drops the packets.
 */
#include <errno.h>
#include <glob.h>
#include <netdb.h>
#include <unistd.h>
#include "lib/file.h"
#include "vcsctl/probe.h"
#include "vcsctl/status/status.h"
#include "check.h"

#define DLM_PROBE_MS	2000	/* probe timeout; allows for a briefly stalled peer */

static void report_blocked_dlm_port(struct check *check, const char *subject,
				    const struct sockaddr_storage *addr, bool inbound)
{
	char host[NI_MAXHOST];

	getnameinfo((const struct sockaddr *)addr, sizeof(*addr), host, sizeof(host), NULL, 0,
		    NI_NUMERICHOST);
	if (inbound)
		check_report(check, CHECK_FAIL, subject,
			     "TCP port %d of %s (this host) is unreachable from %s; GFS2 needs this port, so open it in the firewall of both nodes",
			     REACH_PORT, host, subject);
	else
		check_report(check, CHECK_FAIL, subject,
			     "TCP port %d of %s does not respond; GFS2 needs this port, so open it in the firewall of both nodes",
			     REACH_PORT, host);
}

static void report_dlm_port_reachability(struct check *check, const struct dlm_probe *probe)
{
	size_t nr_open = 0, i;
	const char *subject;

	for (i = 0; i < probe->nr; i++) {
		subject = node_label_for_report(check, probe->nodeids[i]);
		if (probe->nodes[i].reach == REACH_NONE && !probe->nodes[i].refused)
			report_blocked_dlm_port(check, subject, &probe->nodes[i].addr, false);
		else if (probe->inbound[i] == INBOUND_BLOCKED)
			report_blocked_dlm_port(check, subject, &probe->local_addr, true);
		else if (probe->inbound[i] == INBOUND_UNTESTED)
			check_report(check, CHECK_WARN, subject,
				     "TCP port %d is reachable; the reverse direction was not tested, so run \"vcsctl check\" on that node too",
				     REACH_PORT);
		else
			nr_open++;
	}
	if (nr_open == probe->nr)
		check_report(check, CHECK_OK, "GFS2",
			     "TCP port %d is open to and from every member", REACH_PORT);
}

/* Warn if the vcs-dlmd unit was stopped, but the daemon keeps running because GFS2 is mounted. */
static void check_dlmd_stop_is_not_pending(struct check *check)
{
	const char *name = check->conf->cluster;
	char command[100], state[32] = "";
	FILE *pipe;

	snprintf(command, sizeof(command), "systemctl is-active 'vcs-dlmd@%s' 2>/dev/null", name);
	pipe = popen(command, "re");
	if (!pipe)
		return;
	/* The strstr() matches both "activating" and "deactivating". */
	if (fgets(state, sizeof(state), pipe) && cluster_has_lockspace(check->ctl, name) &&
	    (strstr(state, "activating") || !strcmp(state, "failed\n")))
		check_report(check, CHECK_WARN, "GFS2",
			     "vcs-dlmd@%s was stopped while a filesystem was mounted, and keeps running until all filesystems are unmounted; to cancel the pending stop, run \"systemctl start vcs-dlmd@%s\"",
			     name, name);
	pclose(pipe);
}

static void check_filesystem_disks(struct check *check)
{
	char path[256], devno[32];
	glob_t dirs;

	snprintf(path, sizeof(path), "/sys/fs/gfs2/%s:*", check->conf->cluster);
	if (glob(path, 0, NULL, &dirs))
		return;
	for (char **dir = dirs.gl_pathv; *dir; dir++) {
		if (!file_read_line(devno, sizeof(devno), "%s/id", *dir))
			continue;
		snprintf(path, sizeof(path), "/sys/dev/block/%s", devno);
		check_multipath_queueing(check, strchr(*dir, ':') + 1, path);
	}
	globfree(&dirs);
}

void check_dlm(struct check *check)
{
	struct dlm_probe probe;
	int err;

	if (!check->cluster)
		return;
	if (dlmd_is_needed_but_stopped(check->cluster))
		check_report(check, CHECK_FAIL, "GFS2", DLMD_MISSING_TEXT "; " DLMD_MISSING_REMEDY,
			     check->conf->cluster);
	check_dlmd_stop_is_not_pending(check);
	check_filesystem_disks(check);
	/* Skip the port test unless the DLM is loaded or built in. */
	if (access("/sys/kernel/dlm", F_OK))
		return;
	if (!dlm_probe_init(&probe, check->ctl->client, check->conf->cluster))
		return;
	err = tcp_probe_reachability(&probe.local_addr, probe.nodes, probe.nr, DLM_PROBE_MS);
	if (err == -EADDRNOTAVAIL) {
		check_report(check, CHECK_FAIL, "GFS2",
			     "filesystems cannot be mounted, because this node's address in \"vcsctl node list\" is not configured on this host. Add the address to an interface, or run \"vcsctl node set %s %s address=ADDRESS\" and rejoin",
			     check->conf->cluster, node_name_or_id(check, probe.local));
		return;
	}
	if (err) {
		check_report(check, CHECK_WARN, "GFS2", "TCP port %d was not tested: %s%s",
			     REACH_PORT, strerror(-err), err == -EPERM ? "; run as root" : "");
		return;
	}
	dlm_probe_test_inbound(&probe, DLM_PROBE_MS);
	report_dlm_port_reachability(check, &probe);
}
