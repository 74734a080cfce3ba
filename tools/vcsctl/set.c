// SPDX-License-Identifier: GPL-2.0-only
#include <string.h>
#include "lib/fence_conf.h"
#include "change.h"

struct set_args {
	uint32_t nodeid;
	bool has_votes;
	uint32_t votes;
	const char *address;	/* NULL to keep the address */
	bool has_fence;
	json_t *fence;
};

static int set_edit(struct change *change, struct nodelist *nodelist, void *arg)
{
	const struct set_args *args = arg;
	struct nodelist_entry *node = nodelist_find(nodelist, args->nodeid);

	if (!node || node->state != VCS_NODELIST_ACTIVE)
		return vcsctl_fail(VCSCTL_UNKNOWN, "%s was removed",
				   change_node_name(change, args->nodeid));
	if (args->has_votes)
		node->votes = args->votes;
	if (args->has_fence) {
		change_attach_fence_sections(change, nodelist, node->nodeid, args->fence);
		/* The measured delay no longer applies: the new device may be slower. */
		nodelist->fence_delay_ms = 0;
	}
	return args->address ? change_set_address(change, nodelist, node, args->address) :
			       VCSCTL_OK;
}

static void set_parse_arg(const struct vcsctl *ctl, struct set_args *args, const char *str)
{
	if (!strncmp(str, "votes=", strlen("votes="))) {
		args->has_votes = true;
		args->votes = vcsctl_parse_number(ctl, "number of votes", strchr(str, '=') + 1,
						  0, 1000);
	} else if (!strncmp(str, "address=", strlen("address="))) {
		args->address = strchr(str, '=') + 1;
	} else if (!strcmp(str, "fence")) {
		args->has_fence = true;
	} else {
		vcsctl_usage(ctl,
			     "invalid setting \"%s\"; expected votes=N, address=ADDRESS or fence",
			     str);
	}
}

static int set_load_fence_sections(const struct change *change, struct set_args *args)
{
	int ret = change_get_fence_sections(change, args->nodeid, &args->fence);
	const struct conf *conf = &change->conf;

	if (!ret && conf->no_key)
		return vcsctl_fail(VCSCTL_ERROR,
				   "fence.conf is not distributed without a cluster key; copy it to each node");
	if (!ret && !args->fence)
		return vcsctl_fail(VCSCTL_USAGE, "%s has no node sections", conf->fence_path);
	return ret;
}

/* Show what was distributed: running the command on the wrong host reverts a correction. */
static void set_print_fence_devices(struct change *change, uint32_t nodeid)
{
	char error[CONFIG_ERROR_MAX];
	struct config *config = config_load(change->conf.fence_path, error);
	struct target *target = config ? config_target(config, change->conf.cluster, nodeid) : NULL;
	size_t i, j;

	change_printf(change, "All members now fence %s with the settings from this node:\n",
		      change_node_name(change, nodeid));
	for (i = 0; target && i < target->nr_devices; i++) {
		const struct device *device = &target->devices[i];

		change_printf(change, "  %s plug=%s", device->agent, device->plug);
		for (j = 0; j < device->nr_options; j++)
			if (!device->options[j].secret)
				change_printf(change, " %s=%s", device->options[j].name,
					      device->options[j].value);
		change_printf(change, "\n");
	}
	target_free(target);
	config_free(config);
}

static void set_print_result(struct change *change, const struct set_args *args)
{
	const char *name = change_node_name(change, args->nodeid);

	if (args->has_votes)
		change_printf(change, "%s has %u vote%s.\n", name, args->votes,
			      args->votes == 1 ? "" : "s");
	if (args->has_fence)
		set_print_fence_devices(change, args->nodeid);
	if (args->address)
		change_printf(change, "%s will use address %s from its next join.\n", name,
			      args->address);
	if (args->address && change_is_member(change, args->nodeid))
		change_printf(change,
			      "On that node: unmount, stop vcs@%s, change the address, and start it again.\n",
			      change->conf.cluster);
	change_print_offline(change, 0);
}

static int set_main(struct vcsctl *ctl, int argc, char **argv)
{
	static const char usage[] = "specify a node and at least one setting";
	struct set_args args = { 0 };
	struct change change;
	int ret = VCSCTL_OK;

	vcsctl_getopt(ctl, argc, argv, "", NULL);
	if (argc - optind < 2)
		vcsctl_usage(ctl, usage);
	change_open(&change, ctl, argv);
	if (argc - optind < 2)
		vcsctl_usage(ctl, usage);
	args.nodeid = change_find_node(&change, argv[optind]);
	while (++optind < argc)
		set_parse_arg(ctl, &args, argv[optind]);
	if (args.has_fence)
		ret = set_load_fence_sections(&change, &args);
	ret = ret ?: change_apply(&change, set_edit, &args);
	if (!ret)
		set_print_result(&change, &args);
	json_decref(args.fence);
	return change_close(&change, ret);
}

const struct vcsctl_cmd cmd_set = {
	.name = "set",
	.args = "[CLUSTER] NODE [votes=N] [address=ADDRESS] [fence]",
	.summary = "change a node's votes, address or fence device",
	.options =
"NODE is a name, an address or a node ID. \"fence\" distributes the node's section of\n"
"fence.conf, its devices and [default] from this host to all other nodes.\n"
"\n",
	.run = set_main,
};
