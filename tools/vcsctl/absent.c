// SPDX-License-Identifier: GPL-2.0-only
#include <string.h>
#include "absent.h"

static bool members_contain(const json_t *members, uint32_t nodeid)
{
	const json_t *member;
	size_t i;

	json_array_foreach(members, i, member)
		if (vcs_json_int(member, "nodeid") == nodeid)
			return true;
	return false;
}

static bool log_entry_explains_absence(const json_t *entry)
{
	const char *code = vcs_json_str(entry, "log_code");

	return !strcmp(code, "refused") ||
	       !strcmp(code, "member-failed") ||
	       !strcmp(code, "member-left");
}

/* Returns "" if the node did not need fencing. */
static const char *fence_state_suffix(const json_t *fences, uint32_t nodeid,
				      const char *incarnation)
{
	const json_t *fence;
	const char *state;
	size_t i;

	json_array_foreach(fences, i, fence) {
		if (vcs_json_int(fence, "nodeid") != nodeid ||
		    strcmp(vcs_json_str(fence, "incarnation"), incarnation))
			continue;
		state = vcs_json_str(fence, "fence_state");
		if (!strcmp(state, "fenced"))
			return "; fenced";
		if (!strcmp(state, "storage-fenced"))
			return "; storage-fenced";
		return "; NOT fenced yet";
	}
	return "";
}

/* Write the reason to @text. Returns the code of the log entry used, or NULL if there is none. */
static const char *absence_explain(const json_t *log, const json_t *fences,
				   uint32_t nodeid, char *text, size_t len)
{
	const json_t *entry, *last = NULL;
	char since[48];
	size_t i;

	json_array_foreach(log, i, entry)
		if (vcs_json_int(entry, "nodeid") == nodeid &&
		    log_entry_explains_absence(entry))
			last = entry;
	if (!last)
		return NULL;
	snprintf(text, len, "%s (%s)%s", vcs_json_str(last, "text"),
		 time_text(vcs_json_int(last, "time_ns"), since, sizeof(since)),
		 fence_state_suffix(fences, nodeid, vcs_json_str(last, "incarnation")));
	return vcs_json_str(last, "log_code");
}

void absent_nodes_report(struct vcsctl *ctl, const json_t *cluster,
			 const struct conf *conf, absent_node_fn report, void *arg)
{
	const char *name = vcs_json_str(cluster, "cluster");
	json_t *log, *members, *fences;
	const struct conf_node *node;
	struct vcs_error e;
	const char *code;
	char reason[512];

	log = vcsctl_try_dump(ctl, VCS_CMD_GET_LOG, name, &e);
	members = vcsctl_try_dump(ctl, VCS_CMD_GET_NODE, name, &e);
	fences = vcsctl_try_dump(ctl, VCS_CMD_GET_FENCE, name, &e);
	for (node = conf->nodes; node < conf->nodes + conf->nr_nodes; node++) {
		if (members_contain(members, node->nodeid) ||
		    node->nodeid == vcs_json_int(cluster, "local_node"))
			continue;
		code = absence_explain(log, fences, node->nodeid, reason, sizeof(reason));
		report(arg, node, code, code ? reason : NULL);
	}
	json_decref(fences);
	json_decref(members);
	json_decref(log);
}
