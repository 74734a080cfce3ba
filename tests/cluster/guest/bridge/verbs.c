// SPDX-License-Identifier: GPL-2.0-only
/*
 * Timeline verbs that call libvcs. Omitted arguments default to what a correct daemon would send,
 * so a step needs to specify only the value that is meant to be wrong.
 *
 *	claim [deadline=MS]		resume|quorate [gen=N] [no] [uuid=TEXT]
 *	view gen=N members=M[,M]... [departed=D[,D]...] [fenced=N] [votes=N]
 *		[quorum=N] [uuid=TEXT]
 *	deliver [gen=N] [at=N] [from=N] [seq=N] [data=TEXT]
 *	result [of=REQUEST] [seq=N]
 *	fence node=N [inc=N] cookie=N	may_join node=N [prev_fenced]
 *	join_failed error=N		evicted		suspect node=N [no]
 *	store state=TEXT		ping
 *
 * M is NODEID:INCARNATION:JOINED[:s], D is NODEID:INCARNATION:REASON. "@" is the local node's
 * incarnation, and ":s" sets prev_fenced.
 */
#include <err.h>
#include <stdlib.h>
#include <string.h>
#include "sim_daemon.h"

static struct vcs_bridge_member members[VCS_BRIDGE_NODES_MAX];
static struct vcs_bridge_departed departed[VCS_BRIDGE_NODES_MAX];

static void get_uuid(uint8_t *uuid, const struct sim_daemon *sim, const struct step *step)
{
	const char *str = step_arg(step, "uuid");

	memcpy(uuid, sim->uuid, VCS_UUID_LEN);
	if (!str && !*uuid)
		str = "scripted";
	if (!str)
		return;
	memset(uuid, 0, VCS_UUID_LEN);
	memcpy(uuid, str, strnlen(str, VCS_UUID_LEN));
}

static int verb_claim(struct sim_daemon *sim, const struct step *step)
{
	/*
	 * Default to the longest deadline. Malformed messages do not restart the deadline timer,
	 * and a series of them may take minutes on a slow host.
	 */
	uint32_t deadline_ms = step_number(step, "deadline", VCS_USERBRIDGE_DEADLINE_MAX_MS);
	struct vcs_bridge_snapshot snapshot;
	int ret;

	ret = vcs_bridge_claim(sim->bridge, deadline_ms, &snapshot);
	if (ret)
		return ret;
	sim->incarnation = snapshot.incarnation;
	sim->generation = snapshot.view.generation;
	sim->position = snapshot.position;
	memcpy(sim->uuid, snapshot.view.uuid, VCS_UUID_LEN);
	return 0;
}

static int send_quorum_state(struct sim_daemon *sim, const struct step *step,
			     typeof(vcs_bridge_resume) *fn)
{
	uint8_t uuid[VCS_UUID_LEN];

	get_uuid(uuid, sim, step);
	return fn(sim->bridge, uuid,
		  step_number(step, "gen", sim->generation),
		  !step_arg(step, "no"), "scripted reason");
}

static int verb_resume(struct sim_daemon *sim, const struct step *step)
{
	return send_quorum_state(sim, step, vcs_bridge_resume);
}

static int verb_quorate(struct sim_daemon *sim, const struct step *step)
{
	return send_quorum_state(sim, step, vcs_bridge_set_quorate);
}

/* Parses NODEID:INCARNATION:NUMBER, and returns the rest of @str. */
static const char *parse_node(const struct sim_daemon *sim, const struct step *step,
			      const char *str, uint32_t *nodeid,
			      uint64_t *incarnation, uint64_t *number)
{
	char *end;

	*nodeid = strtoul(str, &end, 0);
	if (*end != ':')
		errx(2, "line %d: invalid node ID in \"%s\"", step->line, str);
	if (end[1] == '@') {
		*incarnation = sim->incarnation;
		end += 2;
	} else {
		*incarnation = strtoull(end + 1, &end, 0);
	}
	if (*end != ':')
		errx(2, "line %d: invalid incarnation in \"%s\"", step->line, str);
	*number = strtoull(end + 1, &end, 0);
	return end;
}

static size_t parse_members(const struct sim_daemon *sim, const struct step *step)
{
	const char *str = step_arg(step, "members");
	struct vcs_bridge_member *m = members;

	while (str && *str) {
		str = parse_node(sim, step, str, &m->nodeid, &m->incarnation,
				 &m->joined_generation);
		m->votes = 1;
		m->prev_fenced = !strncmp(str, ":s", 2);
		str += m->prev_fenced ? 2 : 0;
		str += *str == ',';
		m++;
	}
	return m - members;
}

static size_t parse_departed(const struct sim_daemon *sim, const struct step *step)
{
	const char *str = step_arg(step, "departed");
	struct vcs_bridge_departed *d = departed;
	uint64_t reason;

	while (str && *str) {
		str = parse_node(sim, step, str, &d->nodeid, &d->incarnation, &reason);
		d->reason = reason;
		str += *str == ',';
		d++;
	}
	return d - departed;
}

static int verb_view(struct sim_daemon *sim, const struct step *step)
{
	uint32_t fenced = step_number(step, "fenced", 0);
	struct vcs_bridge_view view = {
		.generation = step_number(step, "gen", sim->generation + 1),
		.expected_votes = step_number(step, "votes", 3),
		.quorum = step_number(step, "quorum", 1),
		.members = members,
		.nr_members = parse_members(sim, step),
		.departed = departed,
		.nr_departed = parse_departed(sim, step),
		.fenced = &fenced,
		.nr_fenced = !!fenced,
	};
	int ret;

	get_uuid(view.uuid, sim, step);
	ret = vcs_bridge_publish_view(sim->bridge, &view);
	if (ret)
		return ret;
	sim->generation = view.generation;
	sim->position = 0;
	memcpy(sim->uuid, view.uuid, VCS_UUID_LEN);
	return 0;
}

static int verb_deliver(struct sim_daemon *sim, const struct step *step)
{
	struct kernel_request *request = &sim->request[VCS_UB_CMD_SUBMIT];
	const char *data = step_arg(step, "data");
	struct vcs_bridge_msg msg = {
		.generation = step_number(step, "gen", sim->generation),
		.position = step_number(step, "at", sim->position + 1),
		.from = step_number(step, "from", 1),
		.seq = step_number(step, "seq", request->seq),
		.data = data ? (const void *)data : request->data,
		.len = data ? strlen(data) : request->len,
	};
	int ret;

	get_uuid(msg.uuid, sim, step);
	ret = vcs_bridge_deliver(sim->bridge, &msg);
	if (!ret)
		sim->position = msg.position;
	return ret;
}

static int verb_result(struct sim_daemon *sim, const struct step *step)
{
	const char *of = step_arg(step, "of");
	int cmd = of ? parse_request_name(of) : VCS_UB_CMD_LEAVE;

	return vcs_bridge_result(sim->bridge,
				 step_number(step, "seq",
					     sim->request[cmd].seq));
}

static int verb_fence(struct sim_daemon *sim, const struct step *step)
{
	return vcs_bridge_fence(sim->bridge, step_number(step, "node", 0),
				step_number(step, "inc", 0),
				step_number(step, "cookie", 0), 0);
}

static int verb_may_join(struct sim_daemon *sim, const struct step *step)
{
	return vcs_bridge_may_join(sim->bridge, step_number(step, "node", 0),
				   step_arg(step, "prev_fenced"));
}

static int verb_join_failed(struct sim_daemon *sim, const struct step *step)
{
	return vcs_bridge_join_failed(sim->bridge,
				      (int)step_number(step, "error", 0),
				      "scripted reason");
}

static int verb_evicted(struct sim_daemon *sim, const struct step *step)
{
	(void)step;
	return vcs_bridge_evicted(sim->bridge, VCS_LEAVE_REMOVED, NULL);
}

static int verb_suspect(struct sim_daemon *sim, const struct step *step)
{
	return vcs_bridge_suspect(sim->bridge, step_number(step, "node", 0),
				  !step_arg(step, "no"), "scripted reason");
}

static int verb_store(struct sim_daemon *sim, const struct step *step)
{
	const char *state = step_arg(step, "state");

	return vcs_bridge_store(sim->bridge, state, strlen(state));
}

static int verb_ping(struct sim_daemon *sim, const struct step *step)
{
	(void)step;
	return vcs_bridge_ping(sim->bridge);
}

verb_fn verb_find(const char *verb)
{
	static const struct {
		const char *name;
		verb_fn fn;
	} verbs[] = {
		{ "claim", verb_claim }, { "resume", verb_resume },
		{ "view", verb_view }, { "quorate", verb_quorate },
		{ "deliver", verb_deliver }, { "result", verb_result },
		{ "fence", verb_fence }, { "may_join", verb_may_join },
		{ "join_failed", verb_join_failed }, { "evicted", verb_evicted },
		{ "suspect", verb_suspect }, { "store", verb_store },
		{ "ping", verb_ping }, { "malformed", verb_malformed },
	};
	size_t i;

	for (i = 0; i < sizeof(verbs) / sizeof(*verbs); i++)
		if (!strcmp(verbs[i].name, verb))
			return verbs[i].fn;
	return NULL;
}
