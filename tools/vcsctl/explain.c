// SPDX-License-Identifier: GPL-2.0-only
#include <stdio.h>
#include <string.h>
#include "joining.h"

/* Likely reasons why a join times out without a view. */
static const struct {
	const char *provider;
	const char *causes;
} timeout_causes[] = {
	{ "cman",
"  - too few nodes are up: a majority of the votes is needed, or all nodes with\n"
"    wait_for_all=1 or two_node=1\n"
"  - the key differs between nodes\n"
"  - another host uses the same node ID\n"
"  - the nodelist or port= differs between nodes, or an address is wrong\n"
"  - a firewall blocks the cluster's UDP port (default 5440)\n"
"  - the members refuse this node because its fence is pending, or a link to one\n"
"    of them is down; see \"vcsctl log\" on a member\n" },
	{ "userbridge",
"  - the membership daemon is not running: see \"systemctl status vcs-corosyncd\"\n"
"  - the daemon serves another cluster name: vcs-corosyncd uses the name shown by\n"
"    \"corosync-cmapctl totem.cluster_name\"\n"
"  - too few nodes have joined: a majority of the votes is needed, or all nodes\n"
"    with wait_for_all or two_node\n"
"  - the corosync nodelist or grace= differs between nodes\n"
"  - the members refuse this node because its fence is pending\n"
"Also see \"journalctl -u vcs-corosyncd\", on this node and on the members.\n" },
};

#define TIMEOUT_LOG_LINES 8

/* Print the latest provider messages of this join. Returns true if one of them is a refusal. */
static bool print_provider_log(struct vcsctl *ctl, const char *cluster)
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
		fprintf(stderr, "Recent log entries:\n");
	json_array_foreach(lines, i, entry)
		if (i + TIMEOUT_LOG_LINES >= nr)
			fprintf(stderr, "  - %s\n", vcs_json_str(entry, "text"));
	json_decref(lines);
	json_decref(log);
	return refused;
}

static void print_likely_causes(const char *provider)
{
	size_t i;

	for (i = 0; i < sizeof(timeout_causes) / sizeof(*timeout_causes); i++)
		if (!strcmp(provider, timeout_causes[i].provider))
			fprintf(stderr,
				"Likely causes, on this node or another:\n%s",
				timeout_causes[i].causes);
}

void join_explain_timeout(struct vcsctl *ctl, const struct join_request *join)
{
	struct vcs_error e;
	json_t *cluster = vcsctl_get_cluster(ctl, join->cluster, &e);

	if (!strcmp(vcs_json_str(cluster, "waiting_for"), "view")) {
		fprintf(stderr, "No view has been installed yet.\n");
		if (!print_provider_log(ctl, join->cluster))
			print_likely_causes(join->provider);
		fprintf(stderr, "See \"vcsctl log %s\" for details.\n",
			join->cluster);
	}
	json_decref(cluster);
}
