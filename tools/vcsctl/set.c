// SPDX-License-Identifier: GPL-2.0-only
#include <string.h>
#include "lib/fence_conf.h"
#include "change.h"

struct setting {
	uint32_t nodeid;
	bool has_votes;
	uint32_t votes;
	const char *address;	/* NULL to keep the address */
	bool has_fence;
	json_t *fence;
};

static int edit(struct change *change, struct agreed *table, void *arg)
{
	const struct setting *setting = arg;
	struct agreed_node *node = agreed_node(table, setting->nodeid);

	if (!node || node->standing != VCS_NODELIST_ACTIVE)
		return vcsctl_fail(VCSCTL_UNKNOWN, "%s was removed",
				   change_name(change, setting->nodeid));
	if (setting->has_votes)
		node->votes = setting->votes;
	if (setting->has_fence) {
		change_note_fence(change, table, node->nodeid, setting->fence);
		/* The measured delay no longer applies: the new device may be slower. */
		table->fence_delay_ms = 0;
	}
	return setting->address ? change_address(change, table, node, setting->address) : VCSCTL_OK;
}

static void parse(const struct vcsctl *ctl, struct setting *setting, const char *word)
{
	if (!strncmp(word, "votes=", strlen("votes="))) {
		setting->has_votes = true;
		setting->votes = vcsctl_number(ctl, "number of votes", strchr(word, '=') + 1,
					       0, 1000);
	} else if (!strncmp(word, "address=", strlen("address="))) {
		setting->address = strchr(word, '=') + 1;
	} else if (!strcmp(word, "fence")) {
		setting->has_fence = true;
	} else {
		vcsctl_usage(ctl,
			     "invalid setting \"%s\"; expected votes=N, address=ADDRESS or fence",
			     word);
	}
}

static int get_fence(const struct change *change, struct setting *setting)
{
	int ret = change_get_fence(change, setting->nodeid, &setting->fence);
	const struct conf *conf = &change->conf;

	if (!ret && conf->no_key)
		return vcsctl_fail(VCSCTL_ERROR,
				   "fence.conf is not distributed without a cluster key; copy it to each node");
	if (!ret && !setting->fence)
		return vcsctl_fail(VCSCTL_USAGE, "%s has no node sections", conf->fence_path);
	return ret;
}

/* Show what was distributed: running the command on the wrong host reverts a correction. */
static void print_fence(struct change *change, uint32_t nodeid)
{
	char error[CONFIG_ERROR_MAX];
	struct config *config = config_load(change->conf.fence_path, error);
	struct target *target = config ? config_target(config, change->conf.cluster, nodeid) : NULL;
	size_t i, j;

	change_say(change, "All members now fence %s with the settings from this node:\n",
		   change_name(change, nodeid));
	for (i = 0; target && i < target->nr_devices; i++) {
		const struct device *device = &target->devices[i];

		change_say(change, "  %s plug=%s", device->agent, device->plug);
		for (j = 0; j < device->nr_options; j++)
			if (!device->options[j].secret)
				change_say(change, " %s=%s", device->options[j].name,
					   device->options[j].value);
		change_say(change, "\n");
	}
	target_free(target);
	config_free(config);
}

static void print_next(struct change *change, const struct setting *setting)
{
	const char *name = change_name(change, setting->nodeid);

	if (setting->has_votes)
		change_say(change, "%s has %u vote%s.\n", name, setting->votes,
			   setting->votes == 1 ? "" : "s");
	if (setting->has_fence)
		print_fence(change, setting->nodeid);
	if (setting->address)
		change_say(change, "%s will use address %s from its next join.\n", name,
			   setting->address);
	if (setting->address && change_is_member(change, setting->nodeid))
		change_say(change,
			   "On that node: unmount, stop vcs@%s, change the address, and start it again.\n",
			   change->conf.cluster);
	change_say_absent(change, 0);
}

static int run(struct vcsctl *ctl, int argc, char **argv)
{
	static const char say[] = "specify a node and at least one setting";
	struct setting setting = { 0 };
	struct change change;
	int ret = VCSCTL_OK;

	vcsctl_getopt(ctl, argc, argv, "", NULL);
	if (argc - optind < 2)
		vcsctl_usage(ctl, say);
	change_open(&change, ctl, argv);
	if (argc - optind < 2)
		vcsctl_usage(ctl, say);
	setting.nodeid = change_find(&change, argv[optind]);
	while (++optind < argc)
		parse(ctl, &setting, argv[optind]);
	if (setting.has_fence)
		ret = get_fence(&change, &setting);
	ret = ret ?: change_make(&change, edit, &setting);
	if (!ret)
		print_next(&change, &setting);
	json_decref(setting.fence);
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
	.run = run,
};
