// SPDX-License-Identifier: GPL-2.0-only
/*
 * scripted CLUSTER FILE: plays a timeline of user bridge daemons (timeline.h), and reports the
 * first step with an unexpected result.
 *
 * Verbs in addition to those of verbs.c and malformed.c:
 *
 *	join OPTIONS		run "vcsctl cluster join"; wait until the cluster can be claimed
 *	await REQUEST [how=N] [gen=N] [cookie=N] [is=N]	wait for a kernel request
 *	no_request REQUEST	no such request may be pending
 *	deliver_all		deliver SUBMITs until none is pending
 *	info [owner=NAME|nobody] [suspended|active] [gen=N] [pending=N] [left=MAX]
 *	close			close the socket, as if the daemon had died
 *	same_port		reopen until the socket has the closed one's port ID
 *	state STATE		wait for this state of the cluster
 *	quorum 0|1		wait until quorum is lost or gained
 *	shows PATTERN VALUE	wait for a value in a sysfs file of the cluster
 *	snapshot		save the output of vcsctl
 *	unchanged		compare with that snapshot, ignoring the owner
 *	sh COMMAND...		run a command, which must succeed
 *	serving COMMAND...	the same, and deliver SUBMITs while it runs
 *	flood VERB N ARGUMENT...	repeat a step N times
 */
#include <err.h>
#include <errno.h>
#include <glob.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>
#include "snapshot.h"

#define TIMEOUT_MS	20000
#define POLL_MS		20

static const char *cluster;
static unsigned int passed, failed;
static struct snapshot saved;

static int step_fail(const struct step *step, const char *what)
{
	printf("FAIL line %d: %s: %s\n", step->line, step->verb, what);
	failed++;
	return -1;
}

static int step_await_request(struct sim_daemon *sim, const struct step *step)
{
	int cmd = parse_request_name(step->args[0]);
	const struct kernel_request *request = &sim->request[cmd];

	if (!sim_daemon_await(sim, cmd, TIMEOUT_MS))
		return step_fail(step, "timed out waiting for the kernel's request");
	if (step_number(step, "how", request->value) != request->value ||
	    step_number(step, "is", request->value) != request->value ||
	    step_number(step, "gen", request->generation) != request->generation ||
	    step_number(step, "cookie", request->fence_cookie) !=
	    request->fence_cookie)
		return step_fail(step, "the request has unexpected values");
	return 0;
}

static int step_expect_no_request(struct sim_daemon *sim, const struct step *step)
{
	return sim_daemon_await(sim, parse_request_name(step->args[0]), 0) ?
	       step_fail(step, "unexpected request") : 0;
}

static int step_deliver_all(struct sim_daemon *sim, const struct step *step)
{
	const struct step plain = { .line = step->line };
	struct vcs_bridge_info info;
	int ret = 0;

	do {
		while (!ret && sim_daemon_await(sim, VCS_UB_CMD_SUBMIT, POLL_MS))
			ret = verb_find("deliver")(sim, &plain);
		if (!ret)
			ret = vcs_bridge_info(sim->bridge, &info);
	} while (!ret && info.pending);
	return ret ? step_fail(step, vcs_bridge_error(sim->bridge)->text) : 0;
}

static int step_check_bridge_info(struct sim_daemon *sim, const struct step *step)
{
	const char *owner = step_arg(step, "owner");
	struct vcs_bridge_info info;

	if (vcs_bridge_info(sim->bridge, &info))
		return step_fail(step, vcs_bridge_error(sim->bridge)->text);
	if (owner && info.owner != (strcmp(owner, "nobody") ?
				    sim_daemon_get(owner, cluster)->port : 0))
		return step_fail(step, "the cluster has the wrong owner");
	if ((step_arg(step, "suspended") && !info.suspended) ||
	    (step_arg(step, "active") && info.suspended))
		return step_fail(step, "wrong suspension state");
	if (step_number(step, "gen", info.generation) != info.generation)
		return step_fail(step, "wrong generation");
	if (step_number(step, "pending", info.pending) != info.pending)
		return step_fail(step, "wrong number of pending requests");
	if (info.grace_left_ms > step_number(step, "left", UINT64_MAX))
		return step_fail(step, "too much of the grace period is left");
	return 0;
}

static int step_close_socket(struct sim_daemon *sim, const struct step *step)
{
	(void)step;
	sim->dead_port = sim->port;
	sim_daemon_close(sim);
	return 0;
}

/* Reopens the socket until it gets its old port ID. libnl picks one of about 1000 at random. */
static int step_reuse_port_id(struct sim_daemon *sim, const struct step *step)
{
	int attempts;

	for (attempts = 0; attempts < 10000; attempts++) {
		if (sim->port == sim->dead_port)
			return 0;
		sim_daemon_close(sim);
		sim_daemon_get(sim->name, cluster);
	}
	return step_fail(step, "the port ID was not reused");
}

static int step_join_cluster(struct sim_daemon *sim, const struct step *step)
{
	struct vcs_bridge_info info;
	char command[256];
	int ms, ret = -ENOENT;

	snprintf(command, sizeof(command),
		 "vcsctl cluster join %s --no-wait -p userbridge -o %s >/dev/null",
		 cluster, step->args[0]);
	if (system(command))
		return step_fail(step, command);
	for (ms = 0; ms < TIMEOUT_MS && ret == -ENOENT; ms += POLL_MS) {
		ret = vcs_bridge_info(sim->bridge, &info);
		usleep(POLL_MS * 1000);
	}
	return ret ? step_fail(step, vcs_bridge_error(sim->bridge)->text) : 0;
}

/* Reads a sysfs file of the cluster. Returns false if the file does not exist. */
static bool read_sysfs(const char *file, char *value, size_t len)
{
	char path[128];
	FILE *f = NULL;
	glob_t found;

	snprintf(path, sizeof(path), "/sys/cluster/%s/%s", cluster, file);
	if (!glob(path, 0, NULL, &found)) {
		f = fopen(found.gl_pathv[0], "r");
		globfree(&found);
	}
	if (!f)
		return false;
	value[0] = '\0';
	if (fgets(value, len, f))
		value[strcspn(value, "\n")] = '\0';
	fclose(f);
	return true;
}

/* Waits until a sysfs file contains @wanted. A missing file is treated as containing "gone". */
static int await_sysfs(const struct step *step, const char *file, const char *wanted)
{
	char value[64] = "";
	int ms;

	for (ms = 0; ms < TIMEOUT_MS; ms += POLL_MS) {
		if (!read_sysfs(file, value, sizeof(value)))
			strcpy(value, "gone");
		if (!strcmp(value, wanted))
			return 0;
		usleep(POLL_MS * 1000);
	}
	return step_fail(step, value);
}

static int step_await_state(struct sim_daemon *sim, const struct step *step)
{
	(void)sim;
	return await_sysfs(step, "state", step->args[0]);
}

static int step_await_quorum(struct sim_daemon *sim, const struct step *step)
{
	(void)sim;
	return await_sysfs(step, "quorate", step->args[0]);
}

static int step_await_sysfs_value(struct sim_daemon *sim, const struct step *step)
{
	(void)sim;
	return await_sysfs(step, step->args[0], step->args[1]);
}

static const char *build_shell_command(const struct step *step)
{
	static char command[1024];
	int i;

	command[0] = '\0';
	for (i = 0; step->args[i]; i++) {
		strcat(command, step->args[i]);
		strcat(command, " ");
	}
	fflush(stdout);
	return command;
}

static int step_run_shell(struct sim_daemon *sim, const struct step *step)
{
	const char *command = build_shell_command(step);

	(void)sim;
	return system(command) ? step_fail(step, command) : 0;
}

static int step_run_shell_and_deliver(struct sim_daemon *sim, const struct step *step)
{
	const struct step plain = { .line = step->line };
	const char *command = build_shell_command(step);
	pid_t child = fork();
	int status = 0;

	if (!child) {
		execl("/bin/sh", "sh", "-c", command, NULL);
		_exit(127);
	}
	while (child > 0 && !waitpid(child, &status, WNOHANG))
		if (sim_daemon_await(sim, VCS_UB_CMD_SUBMIT, POLL_MS) &&
		    verb_find("deliver")(sim, &plain))
			return step_fail(step, vcs_bridge_error(sim->bridge)->text);
	return child < 0 || status ? step_fail(step, command) : 0;
}

static int step_take_snapshot(struct sim_daemon *sim, const struct step *step)
{
	(void)step;
	snapshot_take(&saved, sim, cluster);
	return 0;
}

static int step_compare_snapshot(struct sim_daemon *sim, const struct step *step)
{
	static struct snapshot now;

	snapshot_take(&now, sim, cluster);
	return snapshot_cluster_equal(&saved, &now) ? 0 :
	       step_fail(step, "the state differs from the snapshot");
}

static const char *check_reply(const struct step *step, int ret, const struct vcs_error *e)
{
	static char text[512];

	snprintf(text, sizeof(text), "errno %d, \"%s\"", -ret, e->text);
	if (-ret != step->err)
		return text;
	if (!ret)
		return NULL;
	/* Without an extack message, libvcs uses the description of the errno. */
	if (!strcmp(step->message, "-"))
		return strcmp(e->text, strerror(-ret)) &&
		       !strstr(e->text, "CAP_NET_ADMIN") ? text : NULL;
	return !strcmp(e->text, strerror(-ret)) ||
	       !strstr(e->text, step->message) ? text : NULL;
}

static int send_and_check_reply(struct sim_daemon *sim, const struct step *step, verb_fn fn,
				unsigned int times)
{
	static const struct sim_daemon *after_sim;
	static struct snapshot before, after;
	static int after_line;
	const char *wrong = NULL;
	bool compare = step->err && !step->changes;

	/* Snapshots are slow, so reuse the one taken after the previous refused step. */
	if (sim == after_sim && step->line == after_line + 1 && !step->wait_ms)
		before = after;
	else if (compare)
		snapshot_take(&before, sim, cluster);
	for (; times && !wrong; times--)
		wrong = check_reply(step, fn(sim, step), vcs_bridge_error(sim->bridge));
	if (wrong)
		return step_fail(step, wrong);
	if (!compare)
		return 0;
	snapshot_take(&after, sim, cluster);
	after_sim = sim;
	after_line = step->line;
	return snapshot_equal(&before, &after) ? 0 :
	       step_fail(step, "the refused request has changed the state");
}

static int step_flood(struct sim_daemon *sim, struct step *step)
{
	unsigned int times;
	int i;

	if (!step->args[0] || !step->args[1])
		errx(2, "line %d: flood needs a verb and a count", step->line);
	step->verb = step->args[0];
	times = atoi(step->args[1]);
	for (i = 0; step->args[i + 2]; i++)
		step->args[i] = step->args[i + 2];
	step->args[i] = NULL;
	return send_and_check_reply(sim, step, verb_find(step->verb), times);
}

static int play_step(struct step *step)
{
	static const struct {
		const char *name;
		verb_fn act;
	} verbs[] = {
		{ "join", step_join_cluster },
		{ "await", step_await_request },
		{ "no_request", step_expect_no_request },
		{ "deliver_all", step_deliver_all },
		{ "info", step_check_bridge_info },
		{ "close", step_close_socket },
		{ "same_port", step_reuse_port_id },
		{ "state", step_await_state },
		{ "quorum", step_await_quorum },
		{ "shows", step_await_sysfs_value },
		{ "snapshot", step_take_snapshot },
		{ "unchanged", step_compare_snapshot },
		{ "sh", step_run_shell },
		{ "serving", step_run_shell_and_deliver },
	};
	verb_fn fn = verb_find(step->verb);
	struct sim_daemon *sim;
	size_t i;

	usleep(step->wait_ms * 1000);
	sim = sim_daemon_get(step->daemon_name, cluster);
	if (fn)
		return send_and_check_reply(sim, step, fn, 1);
	if (!strcmp(step->verb, "flood"))
		return step_flood(sim, step);
	for (i = 0; i < sizeof(verbs) / sizeof(*verbs); i++)
		if (!strcmp(verbs[i].name, step->verb))
			return verbs[i].act(sim, step);
	errx(2, "line %d: unknown verb \"%s\"", step->line, step->verb);
}

int main(int argc, char **argv)
{
	struct step step = { 0 };
	FILE *file;

	if (argc != 3)
		errx(2, "usage: scripted CLUSTER FILE");
	cluster = argv[1];
	file = fopen(argv[2], "r");
	if (!file)
		err(2, "%s", argv[2]);
	/* Stop at the first failure, since later steps depend on earlier ones. */
	while (timeline_next(file, &step) && !play_step(&step))
		passed++;
	fclose(file);
	printf("scripted: %u passed, %u failed\n", passed, failed);
	return failed != 0;
}
