// SPDX-License-Identifier: GPL-2.0-only
/* What happens between the command line and a command's function. */
#include "lib/sys/file.h"
#include "vcsctl/config/conf.h"
#include "vcsctl/model/query.h"
#include "commands.h"

/* An argument such as "node1=192.0.2.1/24" is a mistyped setting, and not a path. */
static bool is_cluster_name_or_path(const char *arg)
{
	return (strchr(arg, '/') && !strchr(arg, '=')) || file_exists(CONF_DIR "/%s.conf", arg);
}

int vcsctl_run(struct vcsctl *ctl, int argc, char **argv)
{
	const struct vcsctl_cmd *cmd = ctl->cmd;

	vcsctl_parse(ctl, argc, argv, is_cluster_name_or_path);
	if (cmd->needs_root && geteuid())
		return vcsctl_fail(VCSCTL_DENIED, "permission denied: the %s must be run as root",
				   cmd->name);
	if (!ctl->cluster && cmd->cluster >= CLUSTER_JOINED)
		ctl->cluster = query_default_cluster(ctl, cmd->cluster == CLUSTER_JOINED_OR_LEFT);
	return cmd->main(ctl);
}
