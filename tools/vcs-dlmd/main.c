// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcs-dlmd: the checks that vcs_dlm runs before a mount, and the daemon that diagnoses stalls.
 *
 * Once a second, the daemon examines this node, reads the reports of the others, and writes its
 * own. vcs_dlm distributes the reports and keeps them, so the daemon is in no group, and has no
 * state that a successor would need (safety.rst, D1).
 */
#include <fcntl.h>
#include <limits.h>
#include <linux/netlink.h>
#include <sys/auxv.h>
#include "lib/cluster/dlm_state.h"
#include "lib/net/tcp_probe.h"
#include "lib/sys/array.h"
#include "lib/sys/clock.h"
#include "lib/sys/daemon.h"
#include "lib/sys/file.h"
#include "admit.h"
#include "fs_health.h"
#include "heartbeat.h"
#include "partition.h"
#include "peers.h"
#include "verdict.h"

#define TICK_MS		1000
#define REPORT_FILE	DLM_PROC "/report"
#define CLUSTER_FILE	"/sys/module/vcs_dlm/parameters/cluster"

static const char usage[] = "usage: vcs-dlmd [-f] CLUSTER\n"
"\n"
"Monitor the kernel's DLM and GFS2 for a cluster that this node has joined\n"
"with \"vcsctl cluster join CLUSTER\" or \"vcsctl cluster up CLUSTER\".\n"
"\n"
"  -f, --foreground      run in the foreground and log to the terminal\n"
"  -h, --help            show this help\n";

/* For vcs_dlm, which also passes the name of a lockspace. */
static bool admit, check_disk, record_disk;

static const char *cluster;
static char program[PATH_MAX];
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
	for_each_in(report, survey.reports, survey.nr)
		for_each_in(cut, report->cuts, report->nr_cuts)
			if (cut->is_expired)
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
	for (size_t i = 0; i < survey.nr; i++)
		if (victims & BIT(i))
			members_request_fence(cluster,
					      members_find(&members, survey.reports[i].nodeid),
					      "its DLM connections on TCP port " REACH_PORT_TEXT
					      " are stalled");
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
	local_nodeid = file_read_number(0, "/sys/cluster/%s/local_node", cluster) ?: local_nodeid;
	filesystems_read(&filesystems, cluster);
	heartbeat_update(cluster, local_nodeid, &filesystems);
	if (is_ready || !local_nodeid)
		return;
	publish_report();
	log_text(LOG_NOTICE, "%s: filesystems can be mounted", cluster);
	daemon_ready();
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
	if (file_write_value(cluster, CLUSTER_FILE))
		return true;
	log_text(LOG_ERR, "cannot assign the DLM to the cluster %s: %s", cluster,
		 errno == EBUSY ? "it serves another cluster; unmount its filesystems" :
		 errno == EINVAL ? "the name is invalid" : strerror(errno));
	return false;
}

static const struct daemon dlmd = {
	.name = "vcs-dlmd",
	.usage = usage,
	.options = {
		{ "admit", .flag = &admit },
		{ "check-disk", .flag = &check_disk },
		{ "record-disk", .flag = &record_disk },
	},
	.has_operands = true,
	.reload = reload,
};

int main(int argc, char **argv)
{
	const struct sockaddr_nl kernel = { .nl_family = AF_NETLINK, .nl_groups = 1 };
	char **operands = daemon_parse_args(&dlmd, argc, argv);
	bool is_check = admit || check_disk || record_disk;
	static struct watch uevents, timer;

	cluster = *operands;
	if (argv + argc - operands != 1 + is_check || !*cluster || strlen(cluster) > VCS_NAME_MAX)
		daemon_usage_error("expected one cluster name%s",
				   is_check ? " and one lockspace" : "");
	if (admit)
		return -admit_lockspace(cluster, operands[1]);
	if (check_disk)
		return -admit_unconfirmed_disk(cluster, operands[1]);
	if (record_disk)
		return -admit_confirmed_disk(cluster, operands[1]);

	/* After an upgrade, /proc/self/exe would name the deleted file. */
	if (!realpath((const char *)getauxval(AT_EXECFN), program))
		strcpy(program, "/proc/self/exe");
	loop = daemon_start();
	if (!attach_to_kernel())
		return EXIT_FAILURE;

	int fd = socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK,
			NETLINK_KOBJECT_UEVENT);

	if (fd >= 0 && !bind(fd, (const struct sockaddr *)&kernel, sizeof(kernel)))
		loop_watch(loop, &uevents, fd, on_uevent);
	on_tick(&timer);

	int status = daemon_run();

	heartbeat_stop_all();
	return status;
}
