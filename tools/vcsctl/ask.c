// SPDX-License-Identifier: GPL-2.0-only
#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "vcsctl.h"

void vcsctl_need_terminal(const struct vcsctl *ctl)
{
	if (!isatty(STDIN_FILENO))
		vcsctl_usage(ctl, "confirmation requires a terminal; use --yes to skip it");
}

static char *strip_whitespace(char *line)
{
	size_t len;

	while (isspace((unsigned char)*line))
		line++;
	len = strlen(line);
	while (len && isspace((unsigned char)line[len - 1]))
		line[--len] = '\0';
	return line;
}

/* The prompt goes to stderr, because stdout may carry JSON. */
const char *vcsctl_prompt(const char *prompt, char *line, int len)
{
	fprintf(stderr, "%s", prompt);
	if (!fgets(line, len, stdin)) {
		fputc('\n', stderr);
		return NULL;
	}
	return strip_whitespace(line);
}

int vcsctl_prompt_nodeid(const char *verb, const char *done, uint32_t nodeid)
{
	char line[64], prompt[64], expected[16];
	const char *input;

	snprintf(expected, sizeof(expected), "%u", nodeid);
	snprintf(prompt, sizeof(prompt), "\nType the node ID to %s: ", verb);
	input = vcsctl_prompt(prompt, line, sizeof(line));
	if (!input)
		return vcsctl_fail(VCSCTL_ERROR, "not %s: no input",
				   done);
	if (strcmp(input, expected))
		return vcsctl_fail(VCSCTL_ERROR, "not %s: got \"%s\", expected %s",
				   done, input, expected);
	return VCSCTL_OK;
}

json_t *vcsctl_pending_fences(struct vcsctl *ctl, const char *cluster,
			      uint32_t nodeid)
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

void vcsctl_put_incarnation(struct vcsctl *ctl, const json_t *object)
{
	const char *incarnation = vcs_json_str(object, "incarnation");

	vcs_client_put_u64(ctl->client, VCS_A_INCARNATION,
			   strtoull(incarnation, NULL, 16));
}

const char *vcsctl_incarnation_text(const json_t *object)
{
	const char *incarnation = vcs_json_str(object, "incarnation");

	return strcmp(incarnation, "0000000000000000") ? incarnation :
							 "all previous";
}

int64_t vcsctl_inquorate_votes(const json_t *cluster, const json_t *node)
{
	int64_t remaining = vcs_json_int(cluster, "votes") -
			    vcs_json_int(node, "votes");

	if (!vcs_json_true(cluster, "quorate") ||
	    vcs_json_int(cluster, "nr_members") < 2 ||
	    remaining >= vcs_json_int(cluster, "quorum"))
		return -1;
	return remaining;
}
