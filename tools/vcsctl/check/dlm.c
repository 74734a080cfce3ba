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
#include <stdlib.h>
#include <unistd.h>
#include "lib/sys/file.h"
#include "vcsctl/probe.h"
#include "vcsctl/status/status.h"
#include "check.h"

#define DLM_PROBE_MS	2000	/* probe timeout; allows for a briefly stalled peer */

struct dlm_port_check {
	struct background outbound, inbound;
	struct dlm_probe probe;
	int err;		/* of the outbound probe */
};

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

/* The probes use link 0, whose loss is only a warning while another link carries the locks. */
static bool locks_bypass_link_0(const struct check *check, uint32_t nodeid)
{
	for (unsigned int link = 1; link < VCS_LINKS_MAX; link++)
		if (dlm_link_is_in_state(check->cluster, nodeid, link, "up"))
			return !dlm_link_is_in_state(check->cluster, nodeid, 0, "up");
	return false;
}

static void report_dlm_port_reachability(struct check *check, const struct dlm_probe *probe)
{
	size_t nr_open = 0, i;
	const char *subject;

	for (i = 0; i < probe->nr; i++) {
		subject = node_label_for_report(check, probe->nodeids[i]);
		if (locks_bypass_link_0(check, probe->nodeids[i]))
			continue;
		if (!probe->nodes[i].responds)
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

static void check_dlm_state(struct check *check)
{
	const json_t *item;
	size_t i;

	json_array_foreach(json_object_get(check->cluster, "nodes_without_dlmd"), i, item)
		check_report(check, CHECK_WARN,
			     node_label_for_report(check, json_integer_value(item)),
			     "vcs-dlmd is NOT running, so " DLMD_MISSING_TEXT "; "
			     DLMD_MISSING_REMEDY " on that node", check->conf->cluster);
	json_array_foreach(json_object_get(check->cluster, "dlm_links"), i, item)
		if (dlm_link_is_blocked(item))
			check_report(check, CHECK_WARN,
				     node_label_for_report(check, vcs_json_int(item, "nodeid")),
				     "link %d " BLOCKED_LINK_TEXT "; " BLOCKED_LINK_REMEDY,
				     (int)vcs_json_int(item, "link_number"));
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

static void *probe_outbound(void *arg)
{
	struct dlm_port_check *port = arg;

	port->err = tcp_probe_reachability(&port->probe.local_addr, port->probe.nodes,
					   port->probe.nr, DLM_PROBE_MS);
	return NULL;
}

static void *probe_inbound(void *probe)
{
	dlm_probe_test_inbound(probe, DLM_PROBE_MS);
	return NULL;
}

void start_dlm_port_probes(struct check *check)
{
	/* Skip the port test unless the DLM is loaded or built in. */
	if (!check->cluster || access("/sys/kernel/dlm", F_OK))
		return;
	struct dlm_port_check *port = check_alloc(1, sizeof(*port));

	if (!dlm_probe_init(&port->probe, check->ctl->client, check->conf->cluster)) {
		free(port);
		return;
	}
	check->dlm_port = port;
	background_start(&port->outbound, probe_outbound, port);
	background_start(&port->inbound, probe_inbound, &port->probe);
}

void check_dlm(struct check *check)
{
	struct dlm_port_check *port = check->dlm_port;

	if (!check->cluster)
		return;
	check_dlm_state(check);
	check_filesystem_disks(check);
	if (!port)
		return;
	background_wait(&port->outbound);
	background_wait(&port->inbound);
	if (port->err == -EADDRNOTAVAIL)
		check_report(check, CHECK_FAIL, "GFS2",
			     "filesystems cannot be mounted, because this node's address in \"vcsctl node list\" is not configured on this host. Add the address to an interface, or run \"vcsctl node set %s %s address=ADDRESS\" and rejoin",
			     check->conf->cluster, node_name_or_id(check, port->probe.local));
	else if (port->err)
		check_report(check, CHECK_WARN, "GFS2", "TCP port %d was not tested: %s%s",
			     REACH_PORT, strerror(-port->err),
			     port->err == -EPERM ? "; run as root" : "");
	else
		report_dlm_port_reachability(check, &port->probe);
	free(port);
}
