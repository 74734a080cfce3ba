// SPDX-License-Identifier: GPL-2.0-only
/*
 * scripted CLUSTER FILE: plays a timeline of user bridge daemons (timeline.h), and
 * reports the first step with an unexpected result.
 *
 * Verbs in addition to those of say.c and lie.c:
 *
 *	join OPTIONS		run "vcsctl join"; wait until the cluster can be claimed
 *	await REQUEST [how=N] [gen=N] [cookie=N] [is=N]	wait for a kernel request
 *	silent REQUEST		no such request may be pending
 *	records			deliver SUBMITs until none is pending
 *	see [owner=NAME|nobody] [frozen] [thawed] [gen=N] [pending=N] [left=MAX]
 *	close			close the socket, as if the daemon had died
 *	same_port		reopen until the socket has the closed one's port ID
 *	state STATE		wait for this state of the cluster
 *	quorum 0|1		wait until quorum is lost or gained
 *	shows PATTERN VALUE	wait for a value in a sysfs file of the cluster
 *	note			take a snapshot of the output of vcsctl
 *	same			compare with that snapshot, ignoring the owner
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
#include "look.h"

#define PATIENCE_MS	20000
#define POLL_MS		20

static const char *cluster;
static unsigned int passed, failed;
static struct look noted;

static int verdict(const struct step *step, const char *what)
{
	printf("FAIL line %d: %s: %s\n", step->line, step->verb, what);
	failed++;
	return -1;
}

static int do_await(struct actor *actor, const struct step *step)
{
	int cmd = find_request(step->words[0]);
	const struct asked *asked = &actor->asked[cmd];

	if (!actor_await(actor, cmd, PATIENCE_MS))
		return verdict(step, "it did not come");
	if (step_number(step, "how", asked->value) != asked->value ||
	    step_number(step, "is", asked->value) != asked->value ||
	    step_number(step, "gen", asked->generation) != asked->generation ||
	    step_number(step, "cookie", asked->fence_cookie) !=
	    asked->fence_cookie)
		return verdict(step, "it is another");
	return 0;
}

static int do_silent(struct actor *actor, const struct step *step)
{
	return actor_await(actor, find_request(step->words[0]), 0) ?
	       verdict(step, "it is there") : 0;
}

static int do_records(struct actor *actor, const struct step *step)
{
	const struct step plain = { .line = step->line };
	struct vcs_bridge_info info;
	int ret = 0;

	do {
		while (!ret && actor_await(actor, VCS_UB_CMD_SUBMIT, POLL_MS))
			ret = say_find("deliver")(actor, &plain);
		if (!ret)
			ret = vcs_bridge_info(actor->bridge, &info);
	} while (!ret && info.pending);
	return ret ? verdict(step, vcs_bridge_error(actor->bridge)->text) : 0;
}

static int do_see(struct actor *actor, const struct step *step)
{
	const char *owner = step_word(step, "owner");
	struct vcs_bridge_info info;

	if (vcs_bridge_info(actor->bridge, &info))
		return verdict(step, vcs_bridge_error(actor->bridge)->text);
	if (owner && info.owner != (strcmp(owner, "nobody") ?
				    actor_find(owner, cluster)->port : 0))
		return verdict(step, "another owner");
	if ((step_word(step, "frozen") && !info.suspended) ||
	    (step_word(step, "thawed") && info.suspended))
		return verdict(step, "frozen, or not");
	if (step_number(step, "gen", info.generation) != info.generation)
		return verdict(step, "another generation");
	if (step_number(step, "pending", info.pending) != info.pending)
		return verdict(step, "other requests under way");
	if (info.grace_left_ms > step_number(step, "left", UINT64_MAX))
		return verdict(step, "more grace is left");
	return 0;
}

static int do_close(struct actor *actor, const struct step *step)
{
	(void)step;
	actor->dead_port = actor->port;
	actor_close(actor);
	return 0;
}

/* The library draws one of about a thousand. */
static int do_same_port(struct actor *actor, const struct step *step)
{
	int tries;

	for (tries = 0; tries < 10000; tries++) {
		if (actor->port == actor->dead_port)
			return 0;
		actor_close(actor);
		actor_find(actor->name, cluster);
	}
	return verdict(step, "it has another");
}

static int do_join(struct actor *actor, const struct step *step)
{
	struct vcs_bridge_info info;
	char command[256];
	int ms, ret = -ENOENT;

	snprintf(command, sizeof(command),
		 "vcsctl join %s --no-wait -p userbridge -o %s >/dev/null",
		 cluster, step->words[0]);
	if (system(command))
		return verdict(step, command);
	for (ms = 0; ms < PATIENCE_MS && ret == -ENOENT; ms += POLL_MS) {
		ret = vcs_bridge_info(actor->bridge, &info);
		usleep(POLL_MS * 1000);
	}
	return ret ? verdict(step, vcs_bridge_error(actor->bridge)->text) : 0;
}

/* The value of a file of the cluster's; false: there is none. */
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

/* A file that is not there counts as "gone". */
static int await_sysfs(const struct step *step, const char *file,
		       const char *wanted)
{
	char value[64] = "";
	int ms;

	for (ms = 0; ms < PATIENCE_MS; ms += POLL_MS) {
		if (!read_sysfs(file, value, sizeof(value)))
			strcpy(value, "gone");
		if (!strcmp(value, wanted))
			return 0;
		usleep(POLL_MS * 1000);
	}
	return verdict(step, value);
}

static int do_state(struct actor *actor, const struct step *step)
{
	(void)actor;
	return await_sysfs(step, "state", step->words[0]);
}

static int do_quorum(struct actor *actor, const struct step *step)
{
	(void)actor;
	return await_sysfs(step, "quorate", step->words[0]);
}

static int do_shows(struct actor *actor, const struct step *step)
{
	(void)actor;
	return await_sysfs(step, step->words[0], step->words[1]);
}

static const char *get_command(const struct step *step)
{
	static char command[1024];
	int i;

	command[0] = '\0';
	for (i = 0; step->words[i]; i++) {
		strcat(command, step->words[i]);
		strcat(command, " ");
	}
	fflush(stdout);
	return command;
}

static int do_sh(struct actor *actor, const struct step *step)
{
	const char *command = get_command(step);

	(void)actor;
	return system(command) ? verdict(step, command) : 0;
}

static int do_serving(struct actor *actor, const struct step *step)
{
	const struct step plain = { .line = step->line };
	const char *command = get_command(step);
	pid_t child = fork();
	int status = 0;

	if (!child) {
		execl("/bin/sh", "sh", "-c", command, NULL);
		_exit(127);
	}
	while (child > 0 && !waitpid(child, &status, WNOHANG))
		if (actor_await(actor, VCS_UB_CMD_SUBMIT, POLL_MS) &&
		    say_find("deliver")(actor, &plain))
			return verdict(step, vcs_bridge_error(actor->bridge)->text);
	return child < 0 || status ? verdict(step, command) : 0;
}

static int do_note(struct actor *actor, const struct step *step)
{
	(void)step;
	look_at(&noted, actor, cluster);
	return 0;
}

static int do_same(struct actor *actor, const struct step *step)
{
	static struct look now;

	look_at(&now, actor, cluster);
	return look_same_cluster(&noted, &now) ? 0 :
	       verdict(step, "it is not as it was noted");
}

static const char *check_answer(const struct step *step, int ret,
				const struct vcs_error *e)
{
	static char text[512];

	snprintf(text, sizeof(text), "errno %d, \"%s\"", -ret, e->text);
	if (-ret != step->err)
		return text;
	if (!ret)
		return NULL;
	/* Without words of the kernel's the library gives those of the errno. */
	if (!strcmp(step->says, "-"))
		return strcmp(e->text, strerror(-ret)) &&
		       !strstr(e->text, "CAP_NET_ADMIN") ? text : NULL;
	return !strcmp(e->text, strerror(-ret)) ||
	       !strstr(e->text, step->says) ? text : NULL;
}

static int do_say(struct actor *actor, const struct step *step, actor_say say,
		  unsigned int times)
{
	static const struct actor *after_actor;
	static struct look before, after;
	static int after_line;
	const char *wrong = NULL;
	bool compare = step->err && !step->changes;

	/* Looks are slow in a guest: two refusals in a row share the look between them. */
	if (actor == after_actor && step->line == after_line + 1 && !step->wait_ms)
		before = after;
	else if (compare)
		look_at(&before, actor, cluster);
	for (; times && !wrong; times--)
		wrong = check_answer(step, say(actor, step),
				     vcs_bridge_error(actor->bridge));
	if (wrong)
		return verdict(step, wrong);
	if (!compare)
		return 0;
	look_at(&after, actor, cluster);
	after_actor = actor;
	after_line = step->line;
	return look_same(&before, &after) ? 0 :
	       verdict(step, "what was refused has changed something");
}

static int do_flood(struct actor *actor, struct step *step)
{
	unsigned int times;
	int i;

	if (!step->words[0] || !step->words[1])
		errx(2, "line %d: flood with what?", step->line);
	step->verb = step->words[0];
	times = atoi(step->words[1]);
	for (i = 0; step->words[i + 2]; i++)
		step->words[i] = step->words[i + 2];
	step->words[i] = NULL;
	return do_say(actor, step, say_find(step->verb), times);
}

static int play(struct step *step)
{
	static const struct {
		const char *name;
		actor_say act;
	} verbs[] = {
		{ "join", do_join }, { "await", do_await }, { "silent", do_silent },
		{ "records", do_records },
		{ "see", do_see }, { "close", do_close },
		{ "same_port", do_same_port }, { "state", do_state },
		{ "quorum", do_quorum }, { "shows", do_shows },
		{ "note", do_note }, { "same", do_same }, { "sh", do_sh },
		{ "serving", do_serving },
	};
	actor_say say = say_find(step->verb);
	struct actor *actor;
	size_t i;

	usleep(step->wait_ms * 1000);
	actor = actor_find(step->actor, cluster);
	if (say)
		return do_say(actor, step, say, 1);
	if (!strcmp(step->verb, "flood"))
		return do_flood(actor, step);
	for (i = 0; i < sizeof(verbs) / sizeof(*verbs); i++)
		if (!strcmp(verbs[i].name, step->verb))
			return verbs[i].act(actor, step);
	errx(2, "line %d: nobody can %s", step->line, step->verb);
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
	/* What follows a step that went wrong stands on it. */
	while (timeline_next(file, &step) && !play(&step))
		passed++;
	fclose(file);
	printf("scripted: %u passed, %u failed\n", passed, failed);
	return failed != 0;
}
