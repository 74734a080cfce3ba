// SPDX-License-Identifier: GPL-2.0-only
/* Netlink requests to the kernel, translation of its errors, and queries of the cluster state. */
#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include "lib/clock.h"
#include "module.h"
#include "vcsctl.h"

#define DUMP_ATTEMPTS 5

static const char *attr_texts[VCS_A_MAX + 1];

void vcsctl_put(struct vcsctl *ctl, enum vcs_attr attr, const char *text)
{
	attr_texts[attr] = text;
	vcs_client_put_string(ctl->client, attr, text);
}

void vcsctl_put_node(struct vcsctl *ctl, uint32_t nodeid)
{
	static char text[16];

	snprintf(text, sizeof(text), "%u", nodeid);
	attr_texts[VCS_A_NODEID] = text;
	vcs_client_put_u32(ctl->client, VCS_A_NODEID, nodeid);
}

const char *vcsctl_attr_text(enum vcs_attr attr)
{
	return attr_texts[attr] ? attr_texts[attr] : "";
}

/* UAPI identifiers that occur in kernel error messages, and the text to display instead. */
static const struct {
	const char *kernel, *cli;
} uapi_names[] = {
	{ "GET_CLUSTER", "vcsctl status" },
	{ "GET_NODELIST", "the cluster configuration file" },
	{ "GET_NODE", "vcsctl node list" },
	{ "GET_FENCE", "vcsctl fence list" },
	{ "FENCE_CONFIRM", "vcsctl fence confirm" },
	{ "FORCE", "--force" },
};

/* Attribute names that may start a kernel error message: "NODEID: ..." becomes "node 3: ...". */
static const struct {
	const char *kernel, *cli;
	enum vcs_attr attr;
} uapi_subjects[] = {
	{ "CLUSTER", "cluster", VCS_A_CLUSTER },
	{ "PROVIDER", "provider", VCS_A_PROVIDER },
	{ "NODEID", "node", VCS_A_NODEID },
	{ "INCARNATION", "node", VCS_A_NODEID },
	{ "REASON", "reason", VCS_A_REASON },
	{ "OPTIONS", "options", VCS_A_OPTIONS },
	{ "KEY", "key", VCS_A_KEY },
};

/* If @text starts with an attribute name, put its translation in @buf. Returns the name length. */
static size_t translate_attr_prefix(const char *text, char *buf, size_t len)
{
	const char *value;
	size_t i, n;

	for (i = 0; i < sizeof(uapi_subjects) / sizeof(*uapi_subjects); i++) {
		n = strlen(uapi_subjects[i].kernel);
		if (strncmp(text, uapi_subjects[i].kernel, n) || (text[n] != ':' && text[n] != ' '))
			continue;
		value = vcsctl_attr_text(uapi_subjects[i].attr);
		snprintf(buf, len, "%s%s%.128s", uapi_subjects[i].cli, *value ? " " : "", value);
		return n;
	}
	*buf = '\0';
	return 0;
}

void vcsctl_translate_error(const char *text, char *buf, size_t len)
{
	size_t at, i;

	text += translate_attr_prefix(text, buf, len);
	at = strlen(buf);
	while (*text && at + 1 < len) {
		for (i = 0; i < sizeof(uapi_names) / sizeof(*uapi_names); i++)
			if (!strncmp(text, uapi_names[i].kernel, strlen(uapi_names[i].kernel)))
				break;
		if (i == sizeof(uapi_names) / sizeof(*uapi_names)) {
			buf[at++] = *text++;
			continue;
		}
		text += strlen(uapi_names[i].kernel);
		at += snprintf(buf + at, len - at, "%s", uapi_names[i].cli);
	}
	buf[at < len ? at : len - 1] = '\0';
}

int vcsctl_fail_error(const struct vcs_error *e)
{
	char text[sizeof(e->text) + 256];

	vcsctl_translate_error(e->text, text, sizeof(text));
	switch (e->err) {
	case ENOENT:
		return vcsctl_fail(VCSCTL_UNKNOWN, "%s", text);
	case EPERM:
	case EACCES:
		return vcsctl_fail(VCSCTL_DENIED, "%s", text);
	case ETIMEDOUT:
		return vcsctl_fail(VCSCTL_TIMEOUT, "%s", text);
	case ENOPROTOOPT:
		return vcsctl_fail(VCSCTL_ERROR,
				   "vcs.ko is not available: %s",
				   module_diagnose());
	default:
		return vcsctl_fail(VCSCTL_ERROR, "%s", text);
	}
}

int vcsctl_connect(struct vcsctl *ctl, struct vcs_error *e)
{
	return ctl->client ? 0 : vcs_client_open(&ctl->client, e);
}

void vcsctl_begin(struct vcsctl *ctl, enum vcs_cmd cmd)
{
	struct vcs_error e;

	if (vcsctl_connect(ctl, &e))
		exit(vcsctl_fail_error(&e));
	vcs_client_begin(ctl->client, cmd);
}

int vcsctl_call(struct vcsctl *ctl)
{
	if (vcs_client_call(ctl->client, NULL, NULL))
		return vcsctl_fail_error(vcs_client_error(ctl->client));
	return VCSCTL_OK;
}

static void append_message(const struct vcs_message *message, void *arg)
{
	json_array_append_new(arg, vcs_json(message));
}

/* Returns a netlink dump as a JSON array, or NULL. @ended selects clusters this node has left. */
static json_t *dump_with_retry(struct vcsctl *ctl, enum vcs_cmd cmd,
			       const char *cluster, bool ended, struct vcs_error *e)
{
	json_t *array;
	int ret, i;

	if (vcsctl_connect(ctl, e))
		return NULL;
	for (i = 0; i < DUMP_ATTEMPTS; i++) {
		array = json_array();
		vcs_client_begin(ctl->client, cmd);
		if (cluster)
			vcsctl_put(ctl, VCS_A_CLUSTER, cluster);
		if (ended)
			vcs_client_put_data(ctl->client, VCS_A_ENDED, NULL, 0);
		ret = vcs_client_dump(ctl->client, append_message, array);
		if (!ret)
			return array;
		json_decref(array);
		if (ret != -EINTR)
			break;
	}
	*e = *vcs_client_error(ctl->client);
	return NULL;
}

json_t *vcsctl_try_dump(struct vcsctl *ctl, enum vcs_cmd cmd,
			const char *cluster, struct vcs_error *e)
{
	return dump_with_retry(ctl, cmd, cluster, false, e);
}

json_t *vcsctl_dump_ended(struct vcsctl *ctl)
{
	struct vcs_error e;
	json_t *array = dump_with_retry(ctl, VCS_CMD_GET_CLUSTER, NULL, true, &e);

	if (!array)
		exit(vcsctl_fail_error(&e));
	return array;
}

json_t *vcsctl_dump(struct vcsctl *ctl, enum vcs_cmd cmd, const char *cluster)
{
	struct vcs_error e;
	json_t *array = vcsctl_try_dump(ctl, cmd, cluster, &e);

	if (!array)
		exit(vcsctl_fail_error(&e));
	return array;
}

json_t *vcsctl_get_cluster(struct vcsctl *ctl, const char *cluster, struct vcs_error *e)
{
	json_t *array = json_array();
	json_t *object = NULL;

	vcsctl_begin(ctl, VCS_CMD_GET_CLUSTER);
	vcsctl_put(ctl, VCS_A_CLUSTER, cluster);
	if (!vcs_client_call(ctl->client, append_message, array))
		object = json_incref(json_array_get(array, 0));
	*e = *vcs_client_error(ctl->client);
	json_decref(array);
	return object;
}

bool vcsctl_is_quorate(struct vcsctl *ctl, const char *name)
{
	struct vcs_error e;
	json_t *cluster = vcsctl_get_cluster(ctl, name, &e);
	bool quorate = cluster && vcs_json_true(cluster, "quorate");

	json_decref(cluster);
	return quorate;
}

#define NO_CLUSTER_ERROR \
	"this node is not in any cluster; join one with \"vcsctl cluster up\" or \"vcsctl cluster join\""

/* Returns the name of the only cluster, or exits. The string is never freed. */
static const char *default_cluster(struct vcsctl *ctl, bool or_ended)
{
	json_t *clusters = vcsctl_dump(ctl, VCS_CMD_GET_CLUSTER, NULL);
	size_t i, nr = json_array_size(clusters);
	char names[400] = "";
	size_t at = 0;

	if (!nr && or_ended) {
		json_decref(clusters);
		clusters = vcsctl_dump_ended(ctl);
		nr = json_array_size(clusters);
	}
	if (nr == 1)
		return vcs_json_str(json_array_get(clusters, 0), "cluster");
	if (!nr)
		exit(vcsctl_fail(VCSCTL_UNKNOWN, NO_CLUSTER_ERROR));
	for (i = 0; i < nr && at < sizeof(names); i++)
		at += snprintf(names + at, sizeof(names) - at, " %s",
			       vcs_json_str(json_array_get(clusters, i),
					    "cluster"));
	exit(vcsctl_fail(VCSCTL_USAGE, "specify a cluster, one of:%s", names));
}

static const char *parse_cluster_arg(struct vcsctl *ctl, int argc, char **argv,
				     int nr_other_args, bool or_ended)
{
	int given = argc - optind;

	if (given > nr_other_args + 1)
		vcsctl_usage(ctl, "unexpected argument \"%s\"", argv[argc - 1]);
	if (given == nr_other_args + 1)
		return argv[optind++];
	if (given < nr_other_args)
		vcsctl_usage(ctl, "missing argument");
	return default_cluster(ctl, or_ended);
}

const char *vcsctl_cluster_arg(struct vcsctl *ctl, int argc, char **argv, int nr_other_args)
{
	return parse_cluster_arg(ctl, argc, argv, nr_other_args, false);
}

const char *vcsctl_cluster_arg_or_ended(struct vcsctl *ctl, int argc, char **argv)
{
	return parse_cluster_arg(ctl, argc, argv, 0, true);
}

json_t *vcsctl_pending_fences(struct vcsctl *ctl, const char *cluster, uint32_t nodeid)
{
	json_t *fences = vcsctl_dump(ctl, VCS_CMD_GET_FENCE, cluster);
	json_t *pending = json_array();
	json_t *fence;
	size_t i;

	json_array_foreach(fences, i, fence)
		if (strcmp(vcs_json_str(fence, "fence_state"), "fenced") &&
		    (!nodeid || vcs_json_int(fence, "nodeid") == nodeid))
			json_array_append(pending, fence);
	json_decref(fences);
	return pending;
}

const json_t *vcsctl_last_fence_attempt(const json_t *log, uint32_t nodeid)
{
	const json_t *entry, *last = NULL;
	const char *code;
	size_t i;

	json_array_foreach(log, i, entry) {
		code = vcs_json_str(entry, "log_code");
		if (vcs_json_int(entry, "nodeid") == nodeid &&
		    (!strcmp(code, "fence-attempt") || !strcmp(code, "fence-success") ||
		     !strcmp(code, "fence-result")))
			last = entry;
	}
	return last;
}

json_t *vcsctl_get_member(struct vcsctl *ctl, const char *cluster, uint32_t nodeid)
{
	json_t *nodes = vcsctl_dump(ctl, VCS_CMD_GET_NODE, cluster);
	json_t *node, *found = NULL;
	size_t i;

	json_array_foreach(nodes, i, node)
		if (vcs_json_int(node, "nodeid") == nodeid)
			found = json_incref(node);
	json_decref(nodes);
	return found;
}

bool vcsctl_is_member(struct vcsctl *ctl, const char *cluster, uint32_t nodeid)
{
	json_t *member = vcsctl_get_member(ctl, cluster, nodeid);
	bool found = member;

	json_decref(member);
	return found;
}

bool vcsctl_is_suspect(struct vcsctl *ctl, const char *cluster, uint32_t nodeid)
{
	json_t *member = vcsctl_get_member(ctl, cluster, nodeid);
	bool suspect = !strcmp(vcs_json_str(member, "node_state"), "suspect");

	json_decref(member);
	return suspect;
}

void vcsctl_put_incarnation(struct vcsctl *ctl, const json_t *object)
{
	const char *incarnation = vcs_json_str(object, "incarnation");

	vcs_client_put_u64(ctl->client, VCS_A_INCARNATION, strtoull(incarnation, NULL, 16));
}

const char *vcsctl_incarnation_text(const json_t *object)
{
	const char *incarnation = vcs_json_str(object, "incarnation");

	return strcmp(incarnation, "0000000000000000") ? incarnation :
							 "all previous";
}

int64_t vcsctl_votes_if_quorum_lost(const json_t *cluster, const json_t *node)
{
	int64_t remaining = vcs_json_int(cluster, "total_votes") -
			    vcs_json_int(node, "votes");

	if (!vcs_json_true(cluster, "quorate") ||
	    vcs_json_int(cluster, "nr_members") < 2 ||
	    remaining >= vcs_json_int(cluster, "quorum"))
		return -1;
	return remaining;
}

/*
 * Waiting for a join or leave to complete
 *
 * Events can be lost, so the cluster state is also polled, both periodically and after a gap in the
 * event sequence numbers.
 */

#define WAIT_POLL_S 2

struct wait_state {
	struct vcsctl *ctl;
	const struct vcsctl_wait_spec *spec;
	int code;		/* exit code; -1 while still waiting */
	int64_t seq;		/* last event_seq; 0 before the first event */
	bool gap;
};

int vcsctl_try_subscribe(struct vcsctl *ctl, struct vcs_error *e)
{
	int ret;

	if (!ctl->client) {
		ret = vcs_client_open(&ctl->client, e);
		if (ret)
			return ret;
	}
	ret = vcs_client_subscribe(ctl->client, VCS_GENL_GROUP_EVENTS);
	if (ret) {
		*e = *vcs_client_error(ctl->client);
		vcs_client_close(ctl->client);
		ctl->client = NULL;
	}
	return ret;
}

void vcsctl_subscribe(struct vcsctl *ctl)
{
	struct vcs_error e;

	if (vcsctl_try_subscribe(ctl, &e))
		exit(vcsctl_fail_error(&e));
}

/*
 * Detect a stale "left" event, which belongs to an earlier incarnation but arrived after the new
 * join request. If @event is stale, pass the current state to check() instead and return true.
 */
static bool wait_skip_stale_leave(struct wait_state *wait, const json_t *event)
{
	struct vcs_error e;
	json_t *cluster;
	bool earlier;

	if (!wait->spec->new_incarnation || strcmp(vcs_json_str(event, "state"), "left"))
		return false;
	cluster = vcsctl_get_cluster(wait->ctl, wait->spec->cluster, &e);
	earlier = cluster && strcmp(vcs_json_str(cluster, "state"), "left");
	if (earlier)
		wait->code = wait->spec->check(cluster, wait->spec->arg);
	json_decref(cluster);
	return earlier;
}

static bool event_is_state_or_quorum(const json_t *event)
{
	const char *kind = vcs_json_str(event, "event");

	return !strcmp(kind, "state") || !strcmp(kind, "quorum");
}

static void wait_handle_event(struct wait_state *wait, const json_t *event)
{
	const struct vcsctl_wait_spec *spec = wait->spec;

	if (event_is_state_or_quorum(event) && !wait_skip_stale_leave(wait, event))
		wait->code = spec->check(event, spec->arg);
	else if (spec->on_log && !strcmp(vcs_json_str(event, "event"), "log"))
		spec->on_log(event);
}

static void wait_on_message(const struct vcs_message *message, void *arg)
{
	struct wait_state *wait = arg;
	json_t *event;
	int64_t seq;

	if (vcs_message_cmd(message) != VCS_CMD_EVENT || wait->code >= 0)
		return;
	event = vcs_json(message);
	seq = vcs_json_int(event, "event_seq");
	if (wait->seq && seq != wait->seq + 1)
		wait->gap = true;
	wait->seq = seq;
	if (!strcmp(vcs_json_str(event, "cluster"), wait->spec->cluster))
		wait_handle_event(wait, event);
	json_decref(event);
}

/* Pass the current cluster state to check(). A nonexistent cluster is reported as "left". */
static void wait_poll_state(struct wait_state *wait)
{
	struct vcs_error e;
	json_t *cluster = vcsctl_get_cluster(wait->ctl, wait->spec->cluster, &e);

	if (!cluster && e.err == ENOENT)
		cluster = json_pack("{s:s}", "state", "left");
	if (cluster)
		wait->code = wait->spec->check(cluster, wait->spec->arg);
	else
		wait->code = vcsctl_fail_error(&e);
	json_decref(cluster);
}

static int wait_fail_timeout(struct wait_state *wait)
{
	const struct vcsctl_wait_spec *spec = wait->spec;
	struct vcs_error e;
	json_t *cluster = vcsctl_get_cluster(wait->ctl, spec->cluster, &e);
	const char *cause = vcs_json_str(cluster, "waiting_for");
	int code;

	code = vcsctl_fail(VCSCTL_TIMEOUT,
			   "%s: still %s after %u s%s%s; the operation continues, see \"vcsctl status %s\"",
			   spec->cluster, spec->activity, spec->seconds,
			   *cause ? ", waiting for " : "", cause, spec->cluster);
	json_decref(cluster);
	return code;
}

/* Sleep until an event arrives or it is time to poll. Returns false on timeout or error. */
static bool wait_sleep(struct wait_state *wait, int64_t end)
{
	const struct vcsctl_wait_spec *spec = wait->spec;
	bool soon = spec->on_wakeup && spec->on_wakeup(wait->ctl, spec->arg);
	int64_t ms = (spec->poll_s && !soon ? spec->poll_s : WAIT_POLL_S) * 1000LL;
	int64_t left = spec->seconds ? end - (int64_t)now_ms() : ms;
	struct pollfd fds[] = {
		{ .fd = vcs_client_fd(wait->ctl->client), .events = POLLIN },
		{ .fd = spec->signals ? spec->signals : -1, .events = POLLIN },
	};
	int ready;

	if (left <= 0)
		return false;
	ready = poll(fds, 2, left < ms ? left : ms);
	if (ready < 0 && errno != EINTR)
		return false;
	if (ready > 0 && fds[1].revents)
		wait->code = VCSCTL_SIGNALLED;
	if (!ready)
		wait->gap = true;
	return true;
}

int vcsctl_wait(struct vcsctl *ctl, const struct vcsctl_wait_spec *spec)
{
	struct wait_state wait = {
		.ctl = ctl, .spec = spec, .code = -1, .gap = spec->check_first,
	};
	int64_t end = now_ms() + spec->seconds * 1000LL;

	do {
		if (vcs_client_dispatch(ctl->client, wait_on_message, &wait) ==
		    -ENOBUFS)
			wait.gap = true;
		if (wait.code < 0 && wait.gap) {
			wait.gap = false;
			wait_poll_state(&wait);
		}
	} while (wait.code < 0 && wait_sleep(&wait, end));
	return wait.code < 0 ? wait_fail_timeout(&wait) : wait.code;
}
