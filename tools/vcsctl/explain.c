// SPDX-License-Identifier: GPL-2.0-only
#include <stdio.h>
#include <string.h>
#include "joining.h"

/* Likely reasons why a join times out without a view. */
static const struct {
	const char *provider;
	const char *causes;
} no_view[] = {
	{ "cman",
"  - fewer nodes are there than are needed: more than half of the votes, with\n"
"    wait_for_all=1 and two_node=1 every node\n"
"  - the key is not the same on every node\n"
"  - another machine has the same id\n"
"  - the table of nodes or port= differ between the nodes, or the addresses are wrong\n"
"  - a firewall keeps UDP from the nodes' port, 5440 if nothing else was said\n"
"  - the members hold this node: a fence of it is pending, or a link to one of them\n"
"    is broken; vcsctl log on a member says so\n" },
	{ "userbridge",
"  - no daemon runs that decides on membership: systemctl status vcs-corosyncd\n"
"  - it serves a cluster of another name: vcs-corosyncd the one that corosync has,\n"
"    which corosync-cmapctl totem.cluster_name prints\n"
"  - fewer nodes have joined than are needed: more than half of the votes, with\n"
"    wait_for_all and two_node every node\n"
"  - corosync's nodelist, or grace=, differs between the nodes\n"
"  - the members hold this node, for a fence of it is pending\n"
"The daemon has a log as well, here and on the members: journalctl -u vcs-corosyncd\n" },
};

#define LINES_MAX 8

/* Print the latest provider messages of this join. Returns true if one of them is a refusal. */
static bool print_heard(struct vcsctl *ctl, const char *cluster)
{
	struct vcs_error e;
	json_t *log = vcsctl_try_dump(ctl, VCS_CMD_GET_LOG, cluster, &e);
	json_t *lines = json_array(), *entry;
	bool refused = false;
	size_t i, nr;

	json_array_foreach(log, i, entry) {
		/* Skip the entries of earlier joins. */
		if (!strcmp(vcs_json_str(entry, "log_code"), "join"))
			json_array_clear(lines);
		if (!strcmp(vcs_json_str(entry, "log_code"), "refused"))
			refused = true;
		else if (strcmp(vcs_json_str(entry, "log_code"), "provider"))
			continue;
		json_array_append(lines, entry);
	}
	nr = json_array_size(lines);
	if (nr)
		fprintf(stderr, "What this node says:\n");
	json_array_foreach(lines, i, entry)
		if (i + LINES_MAX >= nr)
			fprintf(stderr, "  - %s\n", vcs_json_str(entry, "text"));
	json_decref(lines);
	json_decref(log);
	return refused;
}

static void print_causes(const char *provider)
{
	size_t i;

	for (i = 0; i < sizeof(no_view) / sizeof(*no_view); i++)
		if (!strcmp(provider, no_view[i].provider))
			fprintf(stderr,
				"Likely causes, on this node or another:\n%s",
				no_view[i].causes);
}

void explain_no_view(struct vcsctl *ctl, const struct joining *joining)
{
	struct vcs_error e;
	json_t *cluster = vcsctl_get_cluster(ctl, joining->cluster, &e);

	if (!strcmp(vcs_json_str(cluster, "waiting_for"), "view")) {
		fprintf(stderr, "No view has come yet.\n");
		if (!print_heard(ctl, joining->cluster))
			print_causes(joining->provider);
		fprintf(stderr, "\"vcsctl log %s\" tells what was heard and refused.\n",
			joining->cluster);
	}
	json_decref(cluster);
}
