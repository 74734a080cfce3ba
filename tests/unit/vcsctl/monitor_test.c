// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests that "vcsctl monitor" reports lost events and module reloads, and then prints the current
 * state again. The array @script supplies the result of each receive call except the first, which
 * always returns no events.
 */
#include <errno.h>
#include <getopt.h>
#include <netlink/msg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "libvcs/message.h"
#include "vcsctl/commands/commands.h"
#include "vcsctl/model/query.h"
#include "monitor_test.h"
#include "test.h"

/* Script steps that the next poll() turns into a netlink family notification. */
enum { UNLOADED = -2000, LOADED };

/* A script step for an event about entry @_line of the cluster log. */
#define LINE(_seq, _line)	((_seq) + ((_line) << 8))

/* One step per receive: an event sequence number or an error. -EAGAIN ends a batch. */
static const int *script;
static int dumps, subscriptions;
static bool started;
/* The number of dumps that will fail because the module has just been unloaded. */
static int failing_dumps;
/* The number of entries in the cluster log. If 0, reading the log unloads the module. */
static int log_lines;
/* The number of log entries that were written before the monitor started. */
static int old_lines;
static int notification;
static bool module_present;

/* Only their addresses are used, as opaque handles. */
static char client, watch;

int __wrap_vcsctl_try_subscribe(struct vcsctl *ctl, struct vcs_error *e)
{
	(void)e;
	assert_null(ctl->client);
	subscriptions++;
	ctl->client = (struct vcs_client *)&client;
	return 0;
}

void __wrap_vcsctl_subscribe(struct vcsctl *ctl)
{
	assert_null(ctl->client);
	ctl->client = (struct vcs_client *)&client;
}

void __wrap_vcs_client_close(struct vcs_client *closed)
{
	assert_true(!closed || closed == (struct vcs_client *)&client);
}

int __wrap_vcs_client_fd(const struct vcs_client *handle)
{
	assert_ptr_equal(handle, &client);
	return 0;
}

int __wrap_vcs_watch_open(struct vcs_watch **opened, const char *family, struct vcs_error *e)
{
	(void)e;
	assert_string_equal(family, VCS_GENL_NAME);
	*opened = (struct vcs_watch *)&watch;
	module_present = true;
	return 0;
}

int __wrap_vcs_watch_fd(const struct vcs_watch *handle)
{
	assert_ptr_equal(handle, &watch);
	return 0;
}

bool __wrap_vcs_watch_present(const struct vcs_watch *handle)
{
	assert_ptr_equal(handle, &watch);
	return module_present;
}

int __wrap_vcs_watch_dispatch(struct vcs_watch *handle)
{
	int pending = notification;

	assert_ptr_equal(handle, &watch);
	notification = 0;
	if (pending)
		module_present = pending == LOADED;
	return pending != 0;
}

int __wrap_poll(struct pollfd *fds, nfds_t nr, int timeout)
{
	(void)fds;
	(void)nr;
	(void)timeout;
	if (*script == UNLOADED || *script == LOADED)
		notification = *script++;
	return 1;
}

static void deliver_event(int step, vcs_message_fn fn, void *arg)
{
	int line = step >> 8;
	struct vcs_message message = { .cmd = VCS_CMD_EVENT };
	struct nl_msg *msg = nlmsg_alloc();

	nla_put_u64(msg, VCS_A_EVENT_SEQ, step & 0xff);
	nla_put_u32(msg, VCS_A_EVENT, line ? VCS_EVENT_LOG : VCS_EVENT_QUORUM);
	if (line)
		nla_put_u64(msg, VCS_A_LOG_SEQ, line);
	else
		nla_put_u8(msg, VCS_A_QUORATE, 1);
	nla_put_string(msg, VCS_A_CLUSTER, "alpha");
	nla_parse(message.attrs, VCS_A_MAX, nlmsg_data(nlmsg_hdr(msg)),
		  nlmsg_datalen(nlmsg_hdr(msg)), NULL);
	fn(&message, arg);
	nlmsg_free(msg);
}

int __wrap_vcs_client_dispatch(struct vcs_client *handle, vcs_message_fn fn, void *arg)
{
	int step, ret = 0;

	assert_ptr_equal(handle, &client);
	if (!started) {
		started = true;
		return 0;
	}
	while ((step = *script++) != -EAGAIN) {
		if (step > 0)
			deliver_event(step, fn, arg);
		else
			ret = step;
		if (step < 0 && step != -ENOBUFS)
			return step;
	}
	return ret;
}

static struct event_info *make_log_dump(size_t *nr)
{
	struct event_info *log = calloc(log_lines, sizeof(*log));

	for (int i = 0; i < log_lines; i++) {
		log[i].log_seq = i + 1;
		log[i].time_ns = i >= old_lines ? INT64_MAX : 1;
		sprintf(log[i].text, "line %d", i + 1);
	}
	*nr = log_lines;
	return log;
}

void *__wrap_record_fetch(struct vcsctl *, const struct record_type *type, const char *cluster,
			  bool, size_t *nr, struct vcs_error *e)
{
	bool is_log = type->cmd == VCS_CMD_GET_LOG;

	*e = (struct vcs_error){};
	*nr = 0;
	if (is_log)
		assert_string_equal(cluster, "alpha");
	if (is_log && log_lines)
		return make_log_dump(nr);
	if ((failing_dumps && dumps) || is_log) {
		failing_dumps -= !is_log;
		notification = UNLOADED;
		*e = (struct vcs_error){ ENOPROTOOPT, "", "no such family" };
		return NULL;
	}
	struct cluster_info *alpha = malloc(sizeof(*alpha));

	assert_int_equal(type->cmd, VCS_CMD_GET_CLUSTER);
	*alpha = (struct cluster_info){
		.has = { [VCS_A_CLUSTER] = true, [VCS_A_STATE] = true },
		.name = "alpha", .state = VCS_CLUSTER_MEMBER,
	};
	dumps++;
	*nr = 1;
	return alpha;
}

static const char *string_of(const json_t *object, const char *key)
{
	return json_string_value(json_object_get(object, key));
}

/* Checks that @text begins with the initial cluster state, and removes that part of @text. */
static void strip_initial_state(char *text, bool json)
{
	char *end = strstr(text, json ? "\n" : "--\n");

	assert_non_null(end);
	assert_ptr_equal(strstr(text, json ? "{\"event\":\"begin\"" :
					     "-- monitoring started"), text);
	end += json ? 1 : 3;
	memmove(text, end, strlen(end) + 1);
	dumps--;
}

/* Runs "vcsctl monitor" on the script @steps, which must end with -EIO. Returns the output. */
static char *run_monitor(char *cluster, const int *steps, const char *option)
{
	char name[] = "monitor";
	char *argv[4] = { name, cluster, (char *)option, NULL };
	struct vcsctl ctl = { .cmd = &cmd_monitor };
	int out = dup(1), code;
	char *text = calloc(1, 4096);
	FILE *file = tmpfile();

	assert_non_null(file);
	fflush(stdout);
	dup2(fileno(file), 1);
	script = steps;
	started = false;
	dumps = 0;
	subscriptions = 0;
	optind = 0;
	alarm(20);	/* catches an endless loop */
	code = vcsctl_run(&ctl, option ? 3 : 2, argv);
	alarm(0);
	fflush(stdout);
	dup2(out, 1);
	close(out);
	rewind(file);
	(void)!fread(text, 1, 4095, file);
	fclose(file);
	assert_int_equal(code, VCSCTL_ERROR);
	return text;
}

static char *run_monitor_on_alpha(const int *steps, const char *option)
{
	char cluster[] = "alpha";
	char *text = run_monitor(cluster, steps, option);

	assert_non_null(strstr(text, "alpha"));
	strip_initial_state(text, option);
	return text;
}

static int setup(void **state)
{
	(void)state;
	log_lines = 1;
	old_lines = 1;
	return 0;
}

static void monitor_waits_for_cluster_that_is_not_joined(void **state)
{
	char cluster[] = "nope", *text;

	(void)state;
	text = run_monitor(cluster, (int[]) { 7, -EAGAIN, -EIO }, NULL);
	assert_non_null(strstr(text, "cluster nope is not joined; waiting"));
	assert_null(strstr(text, "alpha"));
	free(text);
}

static void consecutive_events_need_no_resync(void **state)
{
	char *text = run_monitor_on_alpha((int[]) { 7, 8, -EAGAIN, 9, -EAGAIN, -EIO }, NULL);

	(void)state;
	assert_int_equal(dumps, 0);
	assert_null(strstr(text, "lost"));
	free(text);
}

static void socket_overrun_causes_resync(void **state)
{
	char *text = run_monitor_on_alpha((int[]) { 7, -ENOBUFS, -EAGAIN, 8, -EAGAIN, -EIO }, NULL);
	char *lost = strstr(text, "events were lost"), *alpha;

	(void)state;
	assert_int_equal(dumps, 1);
	assert_non_null(lost);
	alpha = strstr(lost, "alpha: member");
	assert_non_null(alpha);
	/* Monitoring continues. */
	assert_non_null(strstr(alpha, "quorate"));
	free(text);
}

static void sequence_gap_causes_resync(void **state)
{
	char *text = run_monitor_on_alpha((int[]) { 7, 9, -EAGAIN, -EIO }, NULL);

	(void)state;
	assert_int_equal(dumps, 1);
	assert_non_null(strstr(text, "events were lost"));
	free(text);
}

/* Returns how often log entry @line occurs in @text. */
static int count_log_entry_occurrences(const char *text, int line)
{
	char needle[] = { 'l', 'i', 'n', 'e', ' ', '0' + line, 0 };
	int nr = 0;

	while ((text = strstr(text, needle))) {
		nr++;
		text++;
	}
	return nr;
}

static void lost_log_entries_are_recovered(void **state)
{
	static const int steps[] = {
		LINE(1, 4), -EAGAIN, 2, LINE(5, 7), -EAGAIN,
		/* Entry 8 was already printed from the log dump. */
		LINE(6, 8), LINE(7, 9), -EAGAIN, -EIO,
	};
	char *text;

	(void)state;
	log_lines = 8;
	old_lines = 0;
	text = run_monitor_on_alpha(steps, NULL);
	assert_int_equal(count_log_entry_occurrences(text, 3), 0);
	assert_int_equal(count_log_entry_occurrences(text, 5), 1);
	assert_int_equal(count_log_entry_occurrences(text, 6), 1);
	assert_int_equal(count_log_entry_occurrences(text, 7), 1);
	assert_int_equal(count_log_entry_occurrences(text, 8), 1);
	assert_true(strstr(text, "line 8") < strstr(text, "current state"));
	assert_non_null(strstr(strstr(text, "current state"), "log: "));
	free(text);
}

/*
 * Log entries from before the monitor's start are never printed, even if no log event has arrived
 * yet or the log's sequence numbers have restarted.
 */
static void old_log_entries_are_not_printed(void **state)
{
	char *text;

	(void)state;
	log_lines = 4;
	old_lines = 2;
	text = run_monitor_on_alpha((int[]) { 1, 3, -EAGAIN, -EIO }, NULL);
	assert_int_equal(count_log_entry_occurrences(text, 2), 0);
	assert_int_equal(count_log_entry_occurrences(text, 3), 1);
	assert_int_equal(count_log_entry_occurrences(text, 4), 1);
	free(text);
	text = run_monitor_on_alpha((int[]) { LINE(1, 9), 3, -EAGAIN, -EIO }, NULL);
	assert_int_equal(count_log_entry_occurrences(text, 2), 0);
	assert_int_equal(count_log_entry_occurrences(text, 3), 1);
	free(text);
}

/* The module is unloaded during the dump of the cluster log. The cluster state is still printed. */
static void monitor_continues_if_module_unloads_during_log_dump(void **state)
{
	static const int steps[] = {
		1, 3, -EAGAIN, -EAGAIN, -EAGAIN, LOADED, -EIO,
	};
	char *text;

	(void)state;
	log_lines = 0;
	text = run_monitor_on_alpha(steps, NULL);
	assert_non_null(strstr(text, "was unloaded"));
	assert_non_null(strstr(text, "was reloaded"));
	assert_int_equal(dumps, 2);
	free(text);
}

static void overrun_is_reported_in_json(void **state)
{
	char *text = run_monitor_on_alpha((int[]) { -ENOBUFS, -EAGAIN, -EIO }, "-j");
	json_t *line = json_loads(text, JSON_DISABLE_EOF_CHECK, NULL);

	(void)state;
	assert_int_equal(dumps, 1);
	assert_string_equal(string_of(line, "event"), "resync");
	assert_int_equal(json_array_size(json_object_get(line, "clusters")), 1);
	json_decref(line);
	free(text);
}

static void module_reload_causes_resync(void **state)
{
	static const int steps[] = {
		7, -EAGAIN, UNLOADED, -EAGAIN, 8, -EAGAIN, LOADED, 1, -EAGAIN, -EIO,
	};
	char *text = run_monitor_on_alpha(steps, NULL);
	char *unloaded = strstr(text, "was unloaded"), *reloaded, *alpha;

	(void)state;
	assert_non_null(unloaded);
	reloaded = strstr(unloaded, "was reloaded");
	assert_non_null(reloaded);
	alpha = strstr(reloaded, "alpha: member");
	assert_non_null(alpha);
	assert_non_null(strstr(alpha, "quorate"));
	/* Sequence numbers restart after a module reload. That is not reported as lost events. */
	assert_null(strstr(text, "lost"));
	assert_int_equal(subscriptions, 1);
	assert_int_equal(dumps, 1);
	free(text);
}

/* The module is unloaded again before the cluster state can be dumped; the monitor continues. */
static void monitor_continues_if_module_unloads_during_resync(void **state)
{
	static const int steps[] = {
		-EAGAIN, UNLOADED, -EAGAIN, -EAGAIN, LOADED, -EAGAIN, LOADED, -EAGAIN,
		-EIO,
	};
	char *text;

	(void)state;
	failing_dumps = 1;
	text = run_monitor_on_alpha(steps, NULL);
	assert_int_equal(subscriptions, 2);
	assert_int_equal(dumps, 1);
	free(text);
}

static void module_reload_is_reported_in_json(void **state)
{
	static const int steps[] = {
		UNLOADED, -EAGAIN, -EAGAIN, LOADED, -EAGAIN, -EIO,
	};
	char *text = run_monitor_on_alpha(steps, "-j");
	json_t *line = json_loads(text, JSON_DISABLE_EOF_CHECK, NULL);

	(void)state;
	assert_string_equal(string_of(line, "event"), "unloaded");
	json_decref(line);
	line = json_loads(strchr(text, '\n'), JSON_DISABLE_EOF_CHECK, NULL);
	assert_string_equal(string_of(line, "event"), "resync");
	assert_string_equal(string_of(line, "text"), "module vcs was reloaded");
	json_decref(line);
	free(text);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(monitor_waits_for_cluster_that_is_not_joined, setup),
		cmocka_unit_test_setup(consecutive_events_need_no_resync, setup),
		cmocka_unit_test_setup(socket_overrun_causes_resync, setup),
		cmocka_unit_test_setup(sequence_gap_causes_resync, setup),
		cmocka_unit_test_setup(lost_log_entries_are_recovered, setup),
		cmocka_unit_test_setup(old_log_entries_are_not_printed, setup),
		cmocka_unit_test_setup(monitor_continues_if_module_unloads_during_log_dump, setup),
		cmocka_unit_test_setup(overrun_is_reported_in_json, setup),
		cmocka_unit_test_setup(module_reload_causes_resync, setup),
		cmocka_unit_test_setup(monitor_continues_if_module_unloads_during_resync, setup),
		cmocka_unit_test_setup(module_reload_is_reported_in_json, setup),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
