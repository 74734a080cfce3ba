// SPDX-License-Identifier: GPL-2.0-only
/*
 * The advisory daemon. Once a second it examines this node, reads the reports of the others, and
 * writes its own. vcs_dlm distributes the reports and keeps them, so the daemon is in no group, and
 * has no state that a successor would need (safety.rst, D1).
 */
#include <errno.h>
#include <fcntl.h>
#include <linux/netlink.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <sys/signalfd.h>
#include <syslog.h>
#include <systemd/sd-daemon.h>
#include <unistd.h>
#include "lib/sys/clock.h"
#include "lib/sys/daemon.h"
#include "lib/cluster/dlm_state.h"
#include "lib/sys/file.h"
#include "lib/sys/log.h"
#include "lib/sys/loop.h"
#include "lib/net/tcp_probe.h"
#include "daemon.h"
#include "fs_health.h"
#include "heartbeat.h"
#include "partition.h"
#include "peers.h"
#include "verdict.h"

#define TICK_MS		1000
#define REPORT_FILE	DLM_PROC "/report"
#define CLUSTER_FILE	"/sys/module/vcs_dlm/parameters/cluster"

static const char *cluster;
static char program[4096];
static struct loop *loop;
static int report_fd;
static bool is_ready;
/* A node that has left the cluster may still have GFS2 mounted, so this is the last known ID. */
static uint32_t local_nodeid;
static struct filesystems filesystems;
static struct report own;
static char cause[VERDICT_MAX];

static struct survey survey;
/* According to the reports as the group has delivered them: */
static bool own_proposal_is_known, other_node_proposes;

static void survey_add(uint32_t nodeid, const char *text, void *)
{
	size_t i = survey.nr;
	struct report report;

	if (!nodeid || i == GROUP_NODES_MAX)
		return;
	report_parse(&report, nodeid, text);
	if (nodeid == local_nodeid) {
		own_proposal_is_known = report.wants_eviction;
		report = own;
		report.nodeid = nodeid;
	} else {
		other_node_proposes |= report.wants_eviction;
	}
	for (; i && survey.reports[i - 1].nodeid > nodeid; i--)
		survey.reports[i] = survey.reports[i - 1];
	survey.reports[i] = report;
	survey.nr++;
}

/* The survey is empty unless this node has a lockspace. */
static void survey_read(void)
{
	survey.nr = 0;
	own_proposal_is_known = false;
	other_node_proposes = false;

	bool ok = dlm_reports_walk(survey_add, NULL);

	for (survey.local = 0; survey.local < survey.nr; survey.local++)
		if (ok && survey.reports[survey.local].nodeid == local_nodeid)
			return;
	survey.nr = 0;
	survey.local = 0;
}

static bool survey_has_expired_cut(void)
{
	for (size_t i = 0; i < survey.nr; i++)
		for (size_t j = 0; j < survey.reports[i].nr_cuts; j++)
			if (survey.reports[i].cuts[j].is_expired)
				return true;
	return false;
}

/*
 * A node first proposes the eviction in its report, and acts only once the group has delivered that
 * and no other proposal. So two nodes with different information never fence each other.
 */
static void consider_eviction(void)
{
	static uint64_t next_log_ms;
	bool has_proposed = own.wants_eviction;
	struct members members;
	char reason[VCS_REASON_MAX + 1];

	own.wants_eviction = false;
	if (!survey_has_expired_cut())
		return;
	members_query(&members, cluster);
	/* A node whose first report is still on its way must not be overlooked. */
	for (size_t i = 0; i < members.nr; i++) {
		bool has_report = false;

		for (size_t j = 0; j < survey.nr; j++)
			has_report |= survey.reports[j].nodeid == members.nodes[i].nodeid;
		members.is_settled &= has_report == members.nodes[i].runs_dlm;
	}

	uint64_t victims = verdict_choose_victims(&survey, &members);

	if (!victims && members.is_settled && now_ms() >= next_log_ms) {
		next_log_ms = now_ms() + members.eviction_ms;
		log_text(LOG_ERR,
			 "connections to TCP port %d are stalled, but no node can be fenced: the remaining nodes would lose quorum, or are not known to be connected",
			 REACH_PORT);
	}
	own.wants_eviction = verdict_falls_to_local_node(&survey, victims);
	if (!own.wants_eviction || !has_proposed || !own_proposal_is_known || other_node_proposes)
		return;
	snprintf(reason, sizeof(reason), "its DLM connections on TCP port %d are stalled",
		 REACH_PORT);
	for (size_t i = 0; i < survey.nr; i++)
		if (victims & BIT(i))
			members_request_fence(cluster, members_find(&members,
								    survey.reports[i].nodeid),
					      reason);
}

/* Execute the installed program, which may be newer. Returns only if that has failed. */
static void reload(void)
{
	heartbeat_stop_all();
	log_text(LOG_NOTICE, "%s: reloading", cluster);
	execl(program, program, "-f", "--", cluster, NULL);
	log_text(LOG_ERR, "cannot execute %s: %m", program);
}

static void publish_report(void)
{
	struct report_text out;

	report_format(&out, &own, cause);
	filesystems_for_each(fs, &filesystems)
		if (fs->has_journal)
			report_append(&out, DLM_JOURNAL_KEY "%d", dlm_journal_key(fs->name),
				      fs->journal);
	/* The file fails with EIO once vcs_dlm has been unloaded. */
	if (write(report_fd, out.text, strlen(out.text)) < 0 && errno == EIO &&
	    !access(REPORT_FILE, F_OK))
		reload();
}

static void follow_cluster_and_mounts(void)
{
	char text[16];

	file_read_line(text, sizeof(text), "/sys/cluster/%s/local_node", cluster);
	local_nodeid = strtoul(text, NULL, 10) ?: local_nodeid;
	filesystems_read(&filesystems, cluster);
	heartbeat_update(cluster, local_nodeid, &filesystems);
	if (is_ready || !local_nodeid)
		return;
	publish_report();
	log_text(LOG_NOTICE, "%s: filesystems can be mounted", cluster);
	sd_notify(0, "READY=1");
	is_ready = true;
}

static void on_tick(struct watch *timer)
{
	loop_start_timer(loop, timer, TICK_MS, on_tick);
	follow_cluster_and_mounts();
	own = (struct report){
		.stall = fs_health_sample(cluster, &filesystems),
		.wants_eviction = own.wants_eviction,
		.is_complete = true,
	};
	if (peers_sample()) {
		struct members members;

		members_query(&members, cluster);
		peers_diagnose(cluster, &members, &own);
	}
	survey_read();
	verdict_find_cause(&survey, cause);
	consider_eviction();
	publish_report();
	notify_systemd_watchdog(now_ms());
}

/* The uevents only save the wait for the next tick. */
static void on_uevent(struct watch *watch)
{
	bool matters = false;
	char event[512] = "";

	while (recv(watch->fd, event, sizeof(event) - 1, 0) > 0)
		matters |= strstr(event, "/gfs2/") || strstr(event, "/cluster/");
	if (!matters)
		return;
	follow_cluster_and_mounts();
	publish_report();
}

static void on_signal(struct watch *watch)
{
	struct signalfd_siginfo info;

	if (read(watch->fd, &info, sizeof(info)) != sizeof(info))
		return;
	if (info.ssi_signo == SIGHUP)
		reload();
	else
		loop_stop(loop);
}

/* The lock is a POSIX lock, which the writers of the disk heartbeats do not inherit. */
static bool attach_to_kernel(void)
{
	struct flock lock = { .l_type = F_WRLCK };

	report_fd = open(REPORT_FILE, O_WRONLY | O_CLOEXEC);
	if (report_fd < 0) {
		log_text(LOG_ERR, "cannot open %s: %m; %s", REPORT_FILE, errno == ENOENT ?
			 "run \"modprobe vcs_dlm\", and \"vcsctl check\" if that fails" :
			 "run as root");
		return false;
	}
	if (fcntl(report_fd, F_SETLK, &lock)) {
		log_text(LOG_ERR, "vcs-dlmd is already running");
		return false;
	}

	int fd = open(CLUSTER_FILE, O_WRONLY | O_CLOEXEC);
	bool ok = fd >= 0 && write(fd, cluster, strlen(cluster)) > 0;

	if (!ok)
		log_text(LOG_ERR, "cannot assign the DLM to the cluster %s: %s", cluster,
			 errno == EBUSY ? "it serves another cluster; unmount its filesystems" :
			 errno == EINVAL ? "the name is invalid" : strerror(errno));
	if (fd >= 0)
		close(fd);
	return ok;
}

int dlmd_run(const char *name, bool foreground)
{
	const struct sockaddr_nl kernel = { .nl_family = AF_NETLINK, .nl_groups = 1 };
	struct watch signals = {}, uevents = {}, timer = {};

	cluster = name;
	/* After an upgrade, /proc/self/exe would name the deleted file. */
	if (!realpath((const char *)getauxval(AT_EXECFN), program))
		strcpy(program, "/proc/self/exe");
	daemon_init("vcs-dlmd", foreground);
	loop = loop_new();
	loop_watch(loop, &signals, daemon_open_signalfd(true), on_signal);
	if (!attach_to_kernel())
		return EXIT_FAILURE;
	daemon_protect_from_starvation();

	int fd = socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK,
			NETLINK_KOBJECT_UEVENT);

	if (fd >= 0 && !bind(fd, (const struct sockaddr *)&kernel, sizeof(kernel)))
		loop_watch(loop, &uevents, fd, on_uevent);
	on_tick(&timer);
	loop_run(loop);
	heartbeat_stop_all();
	return EXIT_SUCCESS;
}
