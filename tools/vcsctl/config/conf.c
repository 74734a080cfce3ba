// SPDX-License-Identifier: GPL-2.0-only
/* Finding and loading the cluster's file, and the checks of its nodes before a join. */
#include "lib/cluster/bootstrap_record.h"
#include "lib/cluster/join_check.h"
#include "lib/sys/file.h"
#include "conf.h"

void conf_locate(struct conf *conf, const char *name)
{
	DEFINE_STRBUF(names);
	int nr = 0;

	if (!name) {
		for_each_file(path, CONF_DIR "/*.conf") {
			if (!conf_init(conf, path))
				continue;
			strbuf_join(&names, " ", "%s", conf->cluster);
			nr++;
		}
		if (!nr)
			exit(vcsctl_fail(VCSCTL_USAGE,
					 "no cluster configuration in %s; copy it from another node or, for a new cluster, run \"vcsctl cluster create\" on one host only",
					 CONF_DIR));
		if (nr > 1)
			exit(vcsctl_fail(VCSCTL_USAGE, "specify a cluster, one of: %s",
					 names.text));
	}
	if (!conf_init(conf, name ?: names.text))
		exit(conf_report(conf, EINVAL));
}

int conf_report(const struct conf *conf, int err)
{
	enum vcsctl_exit code = err == EINVAL || err == ENOENT ? VCSCTL_USAGE :
				err == EACCES ? VCSCTL_DENIED : VCSCTL_ERROR;

	return err ? vcsctl_fail(code, "%s", conf->error) : VCSCTL_OK;
}

int conf_load(struct conf *conf)
{
	return conf_report(conf, conf_read(conf));
}

static void print_first_error(void *ret, const char *message)
{
	if (!*(int *)ret)
		*(int *)ret = vcsctl_fail(VCSCTL_USAGE, "%s", message);
}

int conf_check_joinable(const struct conf *conf)
{
	int ret = VCSCTL_OK;

	conf_find_join_errors(conf, print_first_error, &ret);
	return ret;
}

int check_no_former_member_is_omitted(const char *cluster, const char *source,
				      const struct cluster_node *nodes, size_t nr)
{
	struct cluster_node omitted;
	enum bootstrap_result result = bootstrap_record_check(cluster, nodes, nr, &omitted);

	if (result == BOOTSTRAP_OK)
		return VCSCTL_OK;
	if (result == BOOTSTRAP_RECORD_DAMAGED)
		return vcsctl_fail(VCSCTL_ERROR,
				   "refused: " BOOTSTRAP_RECORD_PATH
				   " is damaged or unreadable, so vcsctl cannot check that %s lists all previous members. Copy the file from another node, or delete it after verifying that all nodes have the same nodelist",
				   cluster, source);
	vcsctl_fail(VCSCTL_USAGE,
		    "refused: %s omits the node with ID %u (%s), which was a member of this cluster and may still be running. Restore the full nodelist, for example by copying /etc/vcs from a member",
		    source, omitted.nodeid, link_addr_format(omitted.links).text);
	fprintf(stderr,
		"After restoring the nodelist, you can:\n"
		"  - remove that node with \"vcsctl node remove\" (add --powered-off without quorum)\n"
		"  - change its address with \"vcsctl node set\"\n"
		"To start a new cluster instead, make sure that every old node has left or is\n"
		"powered off, and then delete " BOOTSTRAP_RECORD_PATH ".\n", cluster);
	return VCSCTL_USAGE;
}
