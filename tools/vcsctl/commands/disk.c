// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcsctl disk list, disk add and disk remove: the disks that reservation fencing covers.
 *
 * A node may write to a disk only while every other node would include that disk in a fence
 * (reserve.rst, R3). A disk therefore passes through several states, with one nodelist change for
 * each transition. The disk advances only after all members have applied its current state:
 *
 *	add:	unlisted --> registering --> activating --> active
 *	remove:	active --> removing --> unregistering --> unlisted
 *
 * The first transition of a rollback does not wait for the members, because no member can have
 * advanced beyond the current state.
 */
#include <sys/stat.h>
#include "lib/cluster/disk_list.h"
#include "lib/cluster/exchange.h"
#include "lib/disk/in_use.h"
#include "lib/disk/paths.h"
#include "lib/sys/file.h"
#include "lib/sys/table.h"
#include "change.h"
#include "commands.h"

/* Bytes reserved in the join option string for the options that "vcsctl cluster up" adds itself. */
#define ADDED_OPTIONS_LEN	256

struct disk_change {
	char wwid[VCS_DISK_NAME_MAX + 1];
	bool add;
};

static int wait_for_member(struct change *change, uint32_t nodeid, const char *wwid)
{
	const char *node = change_label(change, nodeid);
	int state = conf_disk_state(&change->conf, wwid);

	if (state == VCS_DISK_STATE_REGISTERING || state == VCS_DISK_STATE_ACTIVATING)
		return change_retry(change,
				    "%s has not registered its reservation key on %s; see \"vcsctl log\" on that node",
				    node, wwid);
	if (state == VCS_DISK_STATE_REMOVING)
		return change_retry(change,
				    "%s is still using %s, or has not been unfenced yet; unmount the disk and deactivate its logical volumes on that node",
				    node, wwid);
	return change_retry(change,
			    "%s has different [cluster] options, or has not applied its disk list yet; see \"vcsctl check\" and \"vcsctl disk list\"",
			    node);
}

static int check_members_applied_disks(struct change *change, const char *wwid)
{
	struct digest_exchange exchange;
	struct config_digest own;
	size_t nr = 0;

	config_digest_compute(&own, &change->conf, true);
	if (!own.disks_are_applied)
		return wait_for_member(change, change->nodelist.self, wwid);
	digest_exchange_init(&exchange, change->ctl->client, &change->conf, change->nodelist.self);
	for_each_in(peer, exchange.peers, exchange.nr)
		if (peer->nodeid != exchange.local && node_is_in_view(change, peer->nodeid))
			exchange.peers[nr++] = *peer;
	exchange.nr = nr;
	/*
	 * Until a failed node is fenced, it could still be running with an old disk list. Look only
	 * after building the peer list, so that a member that fails later is a peer without reply.
	 */
	autofree struct fence_list fences = query_fences(change->ctl, change->cluster, NULL);

	for_each(fence, fences)
		if (fence->state != VCS_FENCE_FENCED)
			return change_retry(change,
					    "%s is not known to be powered off; if fencing fails, power it off and run \"vcsctl fence confirm\"",
					    change_label(change, fence->nodeid));
	int err = digest_exchange_query(&exchange);

	if (err)
		return vcsctl_fail(VCSCTL_ERROR, "cannot query the members: %s", strerror(-err));
	for_each_in(peer, exchange.peers, exchange.nr) {
		if (!peer->replied)
			return change_retry(change,
					    "%s does not respond to the configuration query, which uses ICMP echo; check that the firewalls allow ping, and see \"systemctl status vcs@%s\" on that node",
					    change_label(change, peer->nodeid), change->cluster);
		if (peer->digest.items[CONFIG_ITEM_OPTIONS] != own.items[CONFIG_ITEM_OPTIONS])
			return wait_for_member(change, peer->nodeid, wwid);
	}
	return VCSCTL_OK;
}

static bool disk_change_is_unfinished(int state, bool add)
{
	return add ? state == VCS_DISK_STATE_REGISTERING || state == VCS_DISK_STATE_ACTIVATING :
		     state == VCS_DISK_STATE_REMOVING || state == VCS_DISK_STATE_UNREGISTERING;
}

static int disk_next_state(int state, bool add)
{
	switch (state) {
	case VCS_DISK_STATE_REGISTERING:
		return add ? VCS_DISK_STATE_ACTIVATING : DISK_UNLISTED;
	case VCS_DISK_STATE_ACTIVATING:
	case VCS_DISK_STATE_REMOVING:
		return add ? VCS_DISK_STATE_ACTIVE : VCS_DISK_STATE_UNREGISTERING;
	case VCS_DISK_STATE_ACTIVE:
		return add ? VCS_DISK_STATE_ACTIVE : VCS_DISK_STATE_REMOVING;
	default:
		return add ? VCS_DISK_STATE_REGISTERING : DISK_UNLISTED;
	}
}

/*
 * Fail if adding @disk would overflow the disk list, or if removing it would leave no active disk.
 */
static int check_disk_list_limits(const struct conf *conf, const struct disk_change *disk,
				  int state)
{
	size_t len = ADDED_OPTIONS_LEN + strlen(conf->disks) + strlen(disk->wwid);
	unsigned int nr = 0, nr_active = 0;
	struct vcs_disk listed;

	conf_for_each_option(option, conf)
		len += strlen(option->text) + 1;
	vcs_for_each_disk(&listed, conf->disks) {
		nr++;
		nr_active += listed.state == VCS_DISK_STATE_ACTIVE;
	}
	if (disk->add && state == DISK_UNLISTED && (nr == VCS_DISKS_MAX || len > VCS_OPTIONS_MAX))
		return vcsctl_fail(VCSCTL_ERROR, "the disk list of %s is full; remove a disk first",
				   conf->cluster);
	if (!disk->add && state == VCS_DISK_STATE_ACTIVE && nr_active == 1)
		return vcsctl_fail(VCSCTL_ERROR,
				   "%s is the only active disk of %s; add another disk first",
				   disk->wwid, conf->cluster);
	return VCSCTL_OK;
}

static int advance_disk_state(struct change *change, struct nodelist *nodelist, void *arg)
{
	const struct disk_change *disk = arg;
	struct conf *conf = &change->conf;

	/* Until then, the disk list in NAME.conf may be outdated. */
	if (!nodelist_is_stored(nodelist))
		return change_retry(change,
				    "this node has not stored the new nodelist; see \"systemctl status vcs@%s\"",
				    change->cluster);
	if (conf_load(conf))
		return VCSCTL_USAGE;
	if (!conf->disks)
		return vcsctl_fail(VCSCTL_ERROR,
				   "%s does not use reservations; to enable them, see admin/reservations.rst",
				   change->cluster);
	int state = conf_disk_state(conf, disk->wwid), next = disk_next_state(state, disk->add);
	/* There is no match if all members were restarted with hand-edited "disk =" lines. */
	bool matches = disk_digest_matches(nodelist, conf);
	int ret = VCSCTL_OK;

	if (!matches || !disk_change_is_unfinished(state, !disk->add))
		ret = check_disk_list_limits(conf, disk, state) ?:
		      check_members_applied_disks(change, disk->wwid);
	if (!ret && (next != state || !matches))
		nodelist_set_disk_state(nodelist, conf, disk->wwid, next);
	return ret;
}

/* @name is a block device, which may be a multipath device. @wwid is left alone if it has none. */
static void find_wwid_of_device(const char *name, char *wwid)
{
	char map[PATH_NAME_SIZE];
	struct path_list all;
	struct stat st;
	dev_t device;

	if (stat(name, &st) || !S_ISBLK(st.st_mode) || !path_list_read(&all))
		return;
	for_each_in(path, all.paths, all.nr) {
		autofree char *map_dev = path_find_multipath_map(path, map) ?
					 format("/sys/block/%s/dev", map) : NULL;

		if (path->device == st.st_rdev ||
		    (map_dev && file_read_devno(&device, map_dev) && device == st.st_rdev))
			strcpy(wwid, path->wwid);
	}
	free(all.paths);
}

/* List this host's paths to a disk in @text, and in the array @json unless that is NULL. */
static void list_paths(const char *wwid, struct strbuf *text, json_t *json)
{
	struct path_list all = {};

	path_list_read(&all);
	struct path_list paths = path_list_filter_by_wwid(&all, wwid);

	for_each_in(path, paths.paths, paths.nr) {
		strbuf_join(text, ", ", "%s", path->name);
		json_array_append_new(json, json_string(path->name));
	}
	free(all.paths);
}

static int check_disk_present_and_unused(const struct conf *conf, const struct disk_change *disk)
{
	int state = conf_disk_state(conf, disk->wwid);
	DEFINE_STRBUF(paths);

	if (!conf->disks || state != (disk->add ? DISK_UNLISTED : VCS_DISK_STATE_ACTIVE))
		return VCSCTL_OK;
	list_paths(disk->wwid, &paths, NULL);
	if (disk->add && !paths.len)
		return vcsctl_fail(VCSCTL_UNKNOWN,
				   "this host has no disk %s; check the WWID, and that this host is logged in to the storage target",
				   disk->wwid);
	if (disk_is_in_use(disk->wwid))
		return vcsctl_fail(VCSCTL_ERROR,
				   "%s is in use on this node; unmount it and deactivate its logical volumes on all nodes",
				   disk->wwid);
	return VCSCTL_OK;
}

static int disk_change_main(struct vcsctl *ctl)
{
	struct disk_change disk = { .add = ctl->cmd == &cmd_disk_add };
	const char *name = *ctl->args;
	struct change change;

	if (is_valid_wwid(name))
		strcpy(disk.wwid, name);
	else
		find_wwid_of_device(name, disk.wwid);
	if (!is_valid_wwid(disk.wwid))
		return vcsctl_fail(VCSCTL_USAGE,
				   "\"%s\" is neither a WWID nor a whole SCSI, NVMe or multipath disk",
				   name);
	change_begin(&change, ctl);
	int ret = check_disk_present_and_unused(&change.conf, &disk) ?:
		  change_apply(&change, advance_disk_state, &disk);
	int state = conf_disk_state(&change.conf, disk.wwid);

	if (!ret) {
		vcsctl_say(ctl, "%s %s %s.\n", change.cluster,
			   disk.add ? "now uses reservation fencing on" : "no longer uses",
			   disk.wwid);
		change_report_offline_nodes(&change, 0);
	} else if (ret == VCSCTL_TIMEOUT && disk_change_is_unfinished(state, disk.add) &&
		   state != VCS_DISK_STATE_UNREGISTERING) {
		disk.add = !disk.add;
		if (!change_apply(&change, advance_disk_state, &disk))
			vcsctl_say(ctl, "The disk list is unchanged.\n");
	}
	return change_end(&change, ret);
}

#define DISK_CHANGE_ROW									\
	.args = "[CLUSTER] DISK", .cluster = CLUSTER_OPTIONAL,				\
	.min_args = 1, .max_args = 1, .hint = "specify a disk by its WWID or its block device", \
	.main = disk_change_main

const struct vcsctl_cmd cmd_disk_add = {
	.name = "disk add",
	.summary = "extend reservation fencing to another disk",
	.about =
"DISK is a WWID or a block device. All members must see the disk, and none may\n"
"use it until this command has succeeded.\n",
	DISK_CHANGE_ROW,
};

const struct vcsctl_cmd cmd_disk_remove = {
	.name = "disk remove",
	.summary = "remove an unused disk from reservation fencing",
	.about = "DISK is a WWID or a block device. The disk does not need to respond.\n",
	DISK_CHANGE_ROW,
};

static int disk_list_main(struct vcsctl *ctl)
{
	DEFINE_TABLE(table, "DISK", "STATE", "PATHS");
	json_auto_t *disks = json_array();
	struct vcs_disk disk;
	DEFINE_CONF(conf);

	conf_locate(&conf, ctl->cluster);
	int ret = conf_load(&conf);

	if (ret)
		return ret;
	vcs_for_each_disk(&disk, conf.disks) {
		const char *state = disk.state == VCS_DISK_STATE_ACTIVE ? "active" :
				    vcs_disk_state_suffix(disk.state) + 1;
		json_t *paths = json_array();
		DEFINE_STRBUF(text);

		list_paths(disk.name, &text, paths);
		table_add(table, disk.name, state, text.text ?: "-");
		json_array_append_new(disks, json_pack("{ss ss so}", "wwid", disk.name,
						       "disk_state", state, "paths", paths));
	}
	if (ctl->json)
		vcsctl_print_json(disks);
	else if (conf.disks)
		table_print(table, stdout);
	else
		printf("%s does not use reservations\n", conf.cluster);
	return VCSCTL_OK;
}

const struct vcsctl_cmd cmd_disk_list = {
	.name = "disk list",
	.args = "[CLUSTER]",
	.summary = "list the disks that reservation fencing covers",
	.cluster = CLUSTER_OPTIONAL,
	.main = disk_list_main,
};
