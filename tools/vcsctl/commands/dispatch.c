// SPDX-License-Identifier: GPL-2.0-only
/* What happens between the command line and a command's function. */
#include "lib/sys/file.h"
#include "vcsctl/config/conf.h"
#include "commands.h"

const char *vcsctl_default_cluster(struct vcsctl *ctl, bool or_left)
{
	json_t *clusters = vcsctl_dump(ctl, VCS_CMD_GET_CLUSTER, NULL);
	DEFINE_STRBUF(names);

	if (!json_array_size(clusters) && or_left)
		clusters = vcsctl_dump_left_clusters(ctl);
	size_t nr = json_array_size(clusters);

	for (size_t i = 0; i < nr; i++)
		strbuf_join(&names, " ", "%s", vcs_json_str(json_array_get(clusters, i), "cluster"));
	if (!nr)
		exit(vcsctl_fail(VCSCTL_UNKNOWN,
				 "this node is not in any cluster; join one with \"vcsctl cluster up\" or \"vcsctl cluster join\""));
	if (nr > 1)
		exit(vcsctl_fail(VCSCTL_USAGE, "specify a cluster, one of: %s", names.text));
	return strbuf_take(&names);
}

/* An argument such as "node1=192.0.2.1/24" is a mistyped setting, and not a path. */
static bool is_cluster_name_or_path(const char *arg)
{
	return (strchr(arg, '/') && !strchr(arg, '=')) || file_exists(CONF_DIR "/%s.conf", arg);
}

int vcsctl_run(struct vcsctl *ctl, int argc, char **argv)
{
	const struct vcsctl_cmd *cmd = ctl->cmd;

	if (cmd->run)
		return cmd->run(ctl, argc, argv);
	vcsctl_parse(ctl, argc, argv, is_cluster_name_or_path);
	if (cmd->needs_root && geteuid())
		return vcsctl_fail(VCSCTL_DENIED, "permission denied: the %s must be run as root",
				   cmd->name);
	if (!ctl->cluster && cmd->cluster >= CLUSTER_JOINED)
		ctl->cluster = vcsctl_default_cluster(ctl, cmd->cluster == CLUSTER_JOINED_OR_LEFT);
	return cmd->main(ctl);
}
