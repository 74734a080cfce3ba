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
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include "../../../include/vcs_disk_list.h"
#include "lib/disk/paths.h"
#include "vcsctl/check/exchange.h"
#include "vcsctl/nodelist/disk_record.h"
#include "vcsctl/nodelist/nodelist.h"
#include "local.h"

/* Bytes reserved in the join option string for the options that "vcsctl cluster up" adds itself. */
#define ADDED_OPTIONS_LEN	256

struct disk_change {
	char wwid[VCS_DISK_NAME_MAX + 1];
	bool add;
};

static const char *disk_state_name(enum vcs_disk_state state)
{
	return state == VCS_DISK_STATE_ACTIVE ? "active" : vcs_disk_state_suffix(state) + 1;
}

static int set_member_wait_reason(struct change *change, uint32_t nodeid, const char *wwid,
				  bool replied)
{
	const char *node = get_node_label(change, nodeid);
	int state = conf_disk_state(&change->conf, wwid);
	size_t size = sizeof(change->wait_reason);
	char *reason = change->wait_reason;

	if (!replied)
		snprintf(reason, size,
			 "%s does not respond to the configuration query, which uses ICMP echo; check that the firewalls allow ping, and see \"systemctl status vcs@%s\" on that node",
			 node, change->conf.cluster);
	else if (state == VCS_DISK_STATE_REGISTERING || state == VCS_DISK_STATE_ACTIVATING)
		snprintf(reason, size,
			 "%s has not registered its reservation key on %s; see \"vcsctl log\" on that node",
			 node, wwid);
	else if (state == VCS_DISK_STATE_REMOVING)
		snprintf(reason, size,
			 "%s is still using %s, or has not been unfenced yet; unmount the disk and deactivate its logical volumes on that node",
			 node, wwid);
	else
		snprintf(reason, size,
			 "%s has different [cluster] options, or has not applied its disk list yet; see \"vcsctl check\" and \"vcsctl disk list\"",
			 node);
	return CHANGE_RETRY;
}

/*
 * Returns CHANGE_RETRY while any fence is pending. Until a failed node is fenced, it could still be
 * running with an old disk list.
 */
static int check_no_fence_is_pending(struct change *change)
{
	json_t *fences = vcsctl_incomplete_fences(change->ctl, change->conf.cluster, 0);
	uint32_t nodeid = vcs_json_int(json_array_get(fences, 0), "nodeid");

	json_decref(fences);
	if (!nodeid)
		return VCSCTL_OK;
	snprintf(change->wait_reason, sizeof(change->wait_reason),
		 "%s is not known to be powered off; if fencing fails, power it off and run \"vcsctl fence confirm\"",
		 get_node_label(change, nodeid));
	return CHANGE_RETRY;
}

/* Returns 0 if all members have applied this node's disk list, otherwise CHANGE_RETRY. */
static int check_members_applied_disks(struct change *change, const char *wwid)
{
	static struct digest_exchange exchange;
	const struct digest_peer *peer;
	struct config_digest own;
	size_t nr = 0;
	int err;

	config_digest_compute(&own, &change->conf, true);
	if (!own.disks_are_applied)
		return set_member_wait_reason(change, change->nodelist.self, wwid, true);
	digest_exchange_init(&exchange, change->ctl->client, &change->conf, change->nodelist.self);
	for (size_t i = 0; i < exchange.nr; i++)
		if (exchange.peers[i].nodeid != exchange.local &&
		    node_is_in_view(change, exchange.peers[i].nodeid))
			exchange.peers[nr++] = exchange.peers[i];
	exchange.nr = nr;
	/*
	 * Check for pending fences only after building the peer list. If a member fails after the
	 * check, it is still in the list, so its missing reply causes a retry.
	 */
	if (check_no_fence_is_pending(change))
		return CHANGE_RETRY;
	err = digest_exchange_query(&exchange);
	if (err)
		return vcsctl_fail(VCSCTL_ERROR, "cannot query the members: %s", strerror(-err));
	for (peer = exchange.peers; peer < exchange.peers + exchange.nr; peer++)
		if (!peer->replied ||
		    peer->digest.items[CONFIG_ITEM_OPTIONS] != own.items[CONFIG_ITEM_OPTIONS])
			return set_member_wait_reason(change, peer->nodeid, wwid,
						      peer->replied);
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

	for (size_t i = 0; i < conf->nr_options; i++)
		len += strlen(conf->options[i].text) + 1;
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

/*
 * Reload NAME.conf. Returns CHANGE_RETRY if this node has not yet written the current nodelist to
 * disk, because the disk list in NAME.conf may then be outdated.
 */
static int reload_conf_if_nodelist_stored(struct change *change)
{
	if (change->nodelist.stored_version < (int64_t)change->nodelist.config_version) {
		snprintf(change->wait_reason, sizeof(change->wait_reason),
			 "this node has not stored the new nodelist; see \"systemctl status vcs@%s\"",
			 change->conf.cluster);
		return CHANGE_RETRY;
	}
	conf_free(&change->conf);
	if (conf_load(&change->conf))
		return VCSCTL_USAGE;
	return change->conf.disks ? VCSCTL_OK :
	       vcsctl_fail(VCSCTL_ERROR,
			   "%s does not use reservations; to enable them, see admin/reservations.rst",
			   change->conf.cluster);
}

static int advance_disk_state_in_nodelist(struct change *change, struct nodelist *nodelist,
					  void *arg)
{
	const struct conf *conf = &change->conf;
	const struct disk_change *disk = arg;
	int state, next, ret = reload_conf_if_nodelist_stored(change);
	bool matches;

	if (ret)
		return ret;
	state = conf_disk_state(conf, disk->wwid);
	next = disk_next_state(state, disk->add);
	matches = disk_digest_matches(change->nodelist.user_data, conf);
	if (matches && disk_change_is_unfinished(state, !disk->add))
		ret = VCSCTL_OK;
	else
		ret = check_disk_list_limits(conf, disk, state) ?:
		      check_members_applied_disks(change, disk->wwid);
	/*
	 * Write the disk's next state to the nodelist. Do so even for an unchanged state if the
	 * digest in the nodelist does not match NAME.conf. Such a mismatch occurs if all members
	 * were restarted with hand-edited "disk =" lines.
	 */
	if (!ret && (next != state || !matches))
		user_data_set_disk_state(nodelist->user_data, conf, disk->wwid, next);
	return ret;
}

/* Find the WWID of the block device @name, which may be a multipath device. */
static bool device_find_wwid(const char *name, char *wwid)
{
	char link[64], directory[PATH_MAX], map[PATH_NAME_SIZE];
	const struct path *path;
	struct path_list all;
	struct stat st;

	*wwid = '\0';
	if (stat(name, &st) || !S_ISBLK(st.st_mode))
		return false;
	snprintf(link, sizeof(link), "/sys/dev/block/%u:%u", major(st.st_rdev), minor(st.st_rdev));
	if (!realpath(link, directory) || !path_list_read(&all))
		return false;
	for_each_path(path, &all)
		if (path->device == st.st_rdev ||
		    (path_find_multipath_map(path, map) && !strcmp(map, basename(directory))))
			strcpy(wwid, path->wwid);
	free(all.paths);
	return *wwid;
}

/* Returns the names of this host's paths to a disk. */
static json_t *paths_to_json(const char *wwid)
{
	struct path_list all = { 0 }, paths;
	json_t *names = json_array();
	const struct path *path;

	path_list_read(&all);
	paths = path_list_filter_by_wwid(&all, wwid);
	for_each_path(path, &paths)
		json_array_append_new(names, json_string(path->name));
	free(all.paths);
	return names;
}

/* Before changing the nodelist, fail if the disk is missing or in use on this node. */
static int check_disk_present_and_unused(const struct conf *conf, const struct disk_change *disk)
{
	int state = conf_disk_state(conf, disk->wwid);
	json_t *paths;
	size_t nr_paths;

	if (!conf->disks || state != (disk->add ? DISK_UNLISTED : VCS_DISK_STATE_ACTIVE))
		return VCSCTL_OK;
	paths = paths_to_json(disk->wwid);
	nr_paths = json_array_size(paths);
	json_decref(paths);
	if (disk->add && !nr_paths)
		return vcsctl_fail(VCSCTL_UNKNOWN,
				   "this host has no disk %s; check the WWID, and that this host is logged in to the storage target",
				   disk->wwid);
	if (!disk_is_in_use(disk->wwid))
		return VCSCTL_OK;
	return vcsctl_fail(VCSCTL_ERROR,
			   "%s is in use on this node; unmount it and deactivate its logical volumes on all nodes",
			   disk->wwid);
}

static int disk_change_apply(struct change *change, struct disk_change *disk)
{
	int ret = check_disk_present_and_unused(&change->conf, disk) ?:
		  nodelist_change_apply(change, advance_disk_state_in_nodelist, disk);
	int state;

	if (!ret) {
		change_printf(change, "%s %s %s.\n", change->conf.cluster,
			      disk->add ? "now uses reservation fencing on" : "no longer uses",
			      disk->wwid);
		report_offline_nodes(change, 0);
	}
	state = conf_disk_state(&change->conf, disk->wwid);
	if (ret != VCSCTL_TIMEOUT || !disk_change_is_unfinished(state, disk->add) ||
	    state == VCS_DISK_STATE_UNREGISTERING)
		return ret;
	disk->add = !disk->add;
	if (!nodelist_change_apply(change, advance_disk_state_in_nodelist, disk))
		change_printf(change, "The disk list is unchanged.\n");
	return ret;
}

static int disk_change_main(struct vcsctl *ctl, int argc, char **argv, bool add)
{
	struct disk_change disk = { .add = add };
	struct change change;
	const char *name;

	vcsctl_getopt(ctl, argc, argv, "", NULL);
	vcsctl_reject_extra_args(ctl, argc, argv, 2);
	if (optind == argc)
		vcsctl_usage(ctl, "specify a disk by its WWID or its block device");
	name = argv[argc - 1];
	if (is_valid_wwid(name))
		strcpy(disk.wwid, name);
	else if (!device_find_wwid(name, disk.wwid) || !is_valid_wwid(disk.wwid))
		return vcsctl_fail(VCSCTL_USAGE,
				   "\"%s\" is neither a WWID nor a whole SCSI, NVMe or multipath disk",
				   name);
	argv[argc - 1] = NULL;
	nodelist_change_begin(&change, ctl, argv);
	if (argv[optind])
		return nodelist_change_end(&change, vcsctl_fail(VCSCTL_UNKNOWN,
								"cluster \"%s\" not found in %s",
								argv[optind], CONF_DIR));
	return nodelist_change_end(&change, disk_change_apply(&change, &disk));
}

static int disk_add_main(struct vcsctl *ctl, int argc, char **argv)
{
	return disk_change_main(ctl, argc, argv, true);
}

const struct vcsctl_cmd cmd_disk_add = {
	.name = "disk add",
	.args = "[CLUSTER] DISK",
	.summary = "extend reservation fencing to another disk",
	.options =
"DISK is a WWID or a block device. All members must see the disk, and none may\n"
"use it until this command has succeeded.\n"
"\n",
	.run = disk_add_main,
};

static int disk_remove_main(struct vcsctl *ctl, int argc, char **argv)
{
	return disk_change_main(ctl, argc, argv, false);
}

const struct vcsctl_cmd cmd_disk_remove = {
	.name = "disk remove",
	.args = "[CLUSTER] DISK",
	.summary = "remove an unused disk from reservation fencing",
	.options =
"DISK is a WWID or a block device. The disk does not need to respond.\n"
"\n",
	.run = disk_remove_main,
};

static void disks_print(const json_t *disks)
{
	static const char *const titles[] = { "DISK", "STATE", "PATHS", NULL };
	struct table *table = table_new(titles);
	const json_t *disk, *name;
	char paths[256];
	size_t i, k, len;

	json_array_foreach(disks, i, disk) {
		strcpy(paths, "-");
		len = 0;
		json_array_foreach(json_object_get(disk, "paths"), k, name)
			if (len < sizeof(paths))
				len += snprintf(paths + len, sizeof(paths) - len, "%s%s",
						k ? ", " : "", json_string_value(name));
		table_add_row(table, (const char *[]) {
			vcs_json_str(disk, "wwid"), vcs_json_str(disk, "disk_state"), paths
		});
	}
	table_print(table, stdout);
	table_free(table);
}

static int disk_list_main(struct vcsctl *ctl, int argc, char **argv)
{
	struct vcs_disk disk;
	struct conf conf;
	json_t *disks;
	int ret;

	vcsctl_getopt(ctl, argc, argv, "", NULL);
	vcsctl_reject_extra_args(ctl, argc, argv, 1);
	conf_locate(&conf, argv[optind]);
	ret = conf_load(&conf);
	if (ret) {
		conf_free(&conf);
		return ret;
	}
	disks = json_array();
	vcs_for_each_disk(&disk, conf.disks)
		json_array_append_new(disks, json_pack("{ss ss so}", "wwid", disk.name,
						       "disk_state", disk_state_name(disk.state),
						       "paths", paths_to_json(disk.name)));
	if (ctl->json)
		vcsctl_print_json(disks);
	else if (conf.disks)
		disks_print(disks);
	else
		printf("%s does not use reservations\n", conf.cluster);
	json_decref(disks);
	conf_free(&conf);
	return VCSCTL_OK;
}

const struct vcsctl_cmd cmd_disk_list = {
	.name = "disk list",
	.args = "[CLUSTER]",
	.summary = "list the disks that reservation fencing covers",
	.run = disk_list_main,
};
