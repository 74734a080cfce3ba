// SPDX-License-Identifier: GPL-2.0-only
#include <inttypes.h>
#include <string.h>
#include "vcsctl.h"

static json_t *group_member_to_json(const json_t *member)
{
	return json_pack("{s:O, s:O, s:O}",
			 "nodeid", json_object_get(member, "nodeid"),
			 "incarnation", json_object_get(member, "incarnation"),
			 "group_phase", json_object_get(member, "group_phase"));
}

/* Attach the group members to each listener. Observers have no group. */
static void listeners_add_members(json_t *listeners, const json_t *groups)
{
	json_t *listener, *member, *members;
	size_t i, k;

	json_array_foreach(listeners, i, listener) {
		if (!strcmp(vcs_json_str(listener, "level"), "observer"))
			continue;
		members = json_array();
		json_array_foreach(groups, k, member) {
			if (strcmp(vcs_json_str(member, "listener"),
				   vcs_json_str(listener, "listener")))
				continue;
			json_array_append_new(members, group_member_to_json(member));
		}
		json_object_set_new(listener, "members", members);
	}
}

/* In "1,2,+4,!3", node 4 is joining and node 3 has failed. */
static void listener_format_members(const json_t *listener, char *text, size_t size)
{
	const json_t *members = json_object_get(listener, "members"), *m;
	const char *phase, *mark;
	size_t i, used = 0;

	snprintf(text, size, "-");
	json_array_foreach(members, i, m) {
		phase = vcs_json_str(m, "group_phase");
		if (!strcmp(phase, "left"))
			continue;
		mark = !strcmp(phase, "joining") ? "+" :
		       !strcmp(phase, "failed") ? "!" : "";
		used += snprintf(text + used, size - used, "%s%s%" PRId64,
				 used ? "," : "", mark,
				 vcs_json_int(m, "nodeid"));
		if (used >= size)
			break;
	}
}

/* Enough for a full group plus as many departed members, with ten-digit node IDs. */
#define MEMBERS_LEN	(2 * VCS_GROUP_MEMBERS_MAX * 12)

static void listeners_print(const json_t *listeners)
{
	static const char *const titles[] = {
		"LISTENER", "LEVEL", "PHASE", ">TIME", "WAITING FOR", "MEMBERS",
		">RECOVERY", NULL
	};
	struct table *table = table_new(titles);
	char age[32], recovery[24], members[MEMBERS_LEN];
	const char *cause;
	uint64_t seq;
	const json_t *l;
	size_t i;

	json_array_foreach(listeners, i, l) {
		cause = vcs_json_str(l, "waiting_for");
		age_text(vcs_json_int(l, "since_ms"), age, sizeof(age));
		listener_format_members(l, members, sizeof(members));
		seq = vcs_json_int(l, "recovery_seq");
		snprintf(recovery, sizeof(recovery), seq ? "%" PRIu64 ".%" PRIu32 :
			 "-", seq >> 32, (uint32_t)seq);
		table_row(table, (const char *[]) {
			vcs_json_str(l, "listener"), vcs_json_str(l, "level"),
			vcs_json_str(l, "phase"), age, *cause ? cause : "-",
			members, recovery,
		});
	}
	table_print(table, stdout);
	table_free(table);
}

static int listeners_main(struct vcsctl *ctl, int argc, char **argv)
{
	const char *name;
	json_t *listeners, *groups;

	vcsctl_getopt(ctl, argc, argv, "", NULL);
	name = vcsctl_cluster_arg(ctl, argc, argv, 0);
	listeners = vcsctl_dump(ctl, VCS_CMD_GET_LISTENER, name);
	groups = vcsctl_dump(ctl, VCS_CMD_GET_GROUP, name);
	listeners_add_members(listeners, groups);
	if (ctl->json)
		vcsctl_print_json(listeners);
	else if (json_array_size(listeners))
		listeners_print(listeners);
	else
		printf("%s has no listeners on this node\n", name);
	json_decref(groups);
	json_decref(listeners);
	return VCSCTL_OK;
}

const struct vcsctl_cmd cmd_listeners = {
	.name = "listeners",
	.args = "[CLUSTER]",
	.summary = "list the listeners of a cluster and what they are waiting for",
	.run = listeners_main,
};
