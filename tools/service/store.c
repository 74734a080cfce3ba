// SPDX-License-Identifier: GPL-2.0-only
/*
 * Storing the nodelist and the files that are derived from it. The user data comes from other
 * hosts, and is validated like any untrusted input.
 */
#include <sys/param.h>
#include <sys/stat.h>
#include "lib/cluster/conf_edit.h"
#include "lib/cluster/conf_fence.h"
#include "lib/cluster/disk_list.h"
#include "lib/cluster/key.h"
#include "lib/sys/file.h"
#include "lib/sys/strbuf.h"
#include "store.h"

static const char conf_banner[] =
	"# The node sections are managed by the cluster: use vcsctl node add, set and remove.\n";

int store_put_nodelist(struct conf *conf, struct vcs_client *client, bool will_store)
{
	const char *path = conf->nodelist_path;
	size_t len = 0;
	autofree char *blob = read_regular_file(path, &len);
	struct stat st;
	int err = 0;

	if (blob ? !len || len > VCS_NODELIST_BLOB_MAX : errno != ENOENT)
		err = conf_fail(conf, EINVAL, "%s: %s; copy /etc/vcs from another node", path,
				blob ? "not a valid nodelist" : strerror(errno));
	else if (blob && !stat(path, &st) && st.st_mode & 077)
		err = conf_fail(conf, EINVAL,
				"%s is accessible by other users; chmod it to 600, and change the key if it may have leaked",
				path);
	else if (blob && file_sync_with_dir(path))
		err = conf_fail(conf, EIO, "%s: %m", path);
	else if (blob || will_store)
		vcs_client_put_data(client, VCS_A_NODELIST_BLOB, blob ?: "", len);
	if (blob)
		explicit_bzero(blob, len);
	return err;
}

static bool file_has_contents(const char *path, const void *data, size_t len)
{
	size_t old_len = 0;
	autofree char *old = read_regular_file(path, &old_len);
	bool same = old && old_len == len && !memcmp(old, data, len);

	if (old)
		explicit_bzero(old, old_len);
	return same;
}

/* An unchanged file is only synced, so that the call succeeds even on a full disk. */
static int write_if_changed(struct conf *conf, const char *path, const void *data, size_t len)
{
	if (file_has_contents(path, data, len) ? file_sync_with_dir(path) :
						 file_replace(path, data, len))
		return conf_fail(conf, EIO, "%.200s: %m", path);
	return 0;
}

/* Returns the lowest config_version above @after that has a fence.conf update, or 0. */
static int64_t next_fence_update(const struct nodelist *nodelist, int64_t after)
{
	int64_t next = 0, version;

	nodelist_for_each(node, nodelist) {
		nodelist_fence_sections(nodelist, node->nodeid, &version);
		if (version > after && (!next || version < next))
			next = version;
	}
	return next;
}

/* Apply the new fence.conf updates oldest first, because several can affect the same device. */
static int store_fence_sections(struct conf *conf, const struct nodelist *nodelist)
{
	int64_t update = MAX(nodelist->stored_version, 0), version;

	/* Without a cluster key, ignore updates: a forged update could run any agent as root. */
	while (!conf->no_key && (update = next_fence_update(nodelist, update))) {
		nodelist_for_each(node, nodelist) {
			json_t *new = nodelist_fence_sections(nodelist, node->nodeid, &version);

			if (!json_is_object(new) || version != update)
				continue;
			/* Until its removal is complete, a node may still have to be fenced. */
			if (nodelist_change_in_progress(nodelist) && !json_object_size(new))
				continue;
			int err = fence_sections_import(conf, node->nodeid, new);

			if (err)
				return err;
		}
	}
	return 0;
}

static int store_cluster_key(struct conf *conf, const struct nodelist *nodelist)
{
	char text[KEY_TEXT_SIZE];

	if (!nodelist->has_key)
		return 0;
	key_file_format(text, nodelist->key);
	int err = write_if_changed(conf, conf->key_path, text, strlen(text));

	explicit_bzero(text, sizeof(text));
	return err;
}

static void edit_set_number(char **text, const char *section, const char *key, uint32_t value,
			    uint32_t default_value)
{
	autofree char *digits = value == default_value ? NULL : format("%u", value);

	edit_set_key(text, section, key, digits);
}

static void edit_node_section(char **text, const struct conf *conf, const struct cluster_node *node)
{
	autofree char *section = format("node %u", node->nodeid);

	if (node->state == VCS_NODELIST_TOMBSTONE) {
		edit_set_section(text, section, NULL);
		return;
	}
	if (*node->name && !strpbrk(node->name, " \t\r\n[];#,"))
		edit_set_key(text, section, "name", node->name);
	for (unsigned int link = 0; link < VCS_LINKS_MAX; link++) {
		struct address_text address = link_addr_format(&node->links[link]);
		autofree char *key = link ? format("link%u", link) : format("address");

		edit_set_key(text, section, key, *address.text ? address.text : NULL);
	}
	edit_set_number(text, section, "port", node->port, conf_port(conf));
	edit_set_number(text, section, "votes", node->votes, 1);
}

/* If the result does not match the digest, the lines were edited by hand, and are left alone. */
static void edit_disk_lines(char **text, struct conf *conf, const struct nodelist *nodelist)
{
	if (!conf->disks || disk_digest_matches(nodelist, conf))
		return;
	autofree char *edited = copy_string(*text);

	nodelist_apply_disk_changes(nodelist, &edited);
	if (conf_parse(conf, edited) || !disk_digest_matches(nodelist, conf))
		return;
	free(*text);
	*text = take_ptr(edited);
}

static int store_conf_file(struct conf *conf, const struct nodelist *nodelist)
{
	autofree char *text = read_regular_file(conf->path, NULL);

	if (!text)
		return conf_fail(conf, EIO, "%.200s: %m", conf->path);
	int err = conf_parse(conf, text);

	if (err)
		return err;
	edit_disk_lines(&text, conf, nodelist);
	conf_for_each_node(node, conf) {
		autofree char *section = format("node %u", node->nodeid);

		if (!nodelist_find(nodelist, node->nodeid))
			edit_set_section(&text, section, NULL);
	}
	nodelist_for_each(node, nodelist)
		edit_node_section(&text, conf, node);
	edit_set_number(&text, "cluster", "two_node", nodelist->two_node, 0);
	autofree char *all = format("%s%s", strstr(text, conf_banner) ? "" : conf_banner, text);

	return conf_parse(conf, all) ?: write_if_changed(conf, conf->path, all, strlen(all));
}

bool local_node_is_removed(const struct nodelist *nodelist)
{
	return !nodelist_change_in_progress(nodelist) &&
	       nodelist_find(nodelist, nodelist->self)->state != VCS_NODELIST_ACTIVE;
}

/*
 * Fail if this node has missed a fence.conf update, for example because it was restored from a
 * backup. As long as the nodelist is not stored, vcs-fenced refuses to fence, so the outdated
 * fence.conf cannot power off the wrong host. A missed update is ignored in two cases:
 *
 * - The nodelist file is already up to date.
 * - This node has been completely removed from the cluster. It will never fence again, and it must
 *   be able to record its own removal (safety.rst, T3).
 */
static int check_fence_conf_is_current(struct conf *conf, const struct nodelist *nodelist)
{
	if (!nodelist_missed_fence_conf_update(nodelist) ||
	    nodelist_find(nodelist, nodelist->self)->state == VCS_NODELIST_TOMBSTONE ||
	    file_has_contents(conf->nodelist_path, nodelist->blob, nodelist->blob_len))
		return 0;
	return conf_fail(conf, EINVAL,
			 "the configuration files on this host are outdated; copy fence.conf, and then %s.nodelist, from another member",
			 conf->cluster);
}

int store_nodelist_files(struct conf *conf, const struct nodelist *nodelist)
{
	int err = check_fence_conf_is_current(conf, nodelist) ?:
		  store_fence_sections(conf, nodelist) ?:
		  write_if_changed(conf, conf->nodelist_path, nodelist->blob, nodelist->blob_len) ?:
		  store_cluster_key(conf, nodelist);

	/* A removed node still needs its own [node] section. */
	if (err || nodelist_change_in_progress(nodelist) || local_node_is_removed(nodelist))
		return err;
	return store_conf_file(conf, nodelist);
}

int store_notify_kernel(struct conf *conf, const struct nodelist *nodelist,
			struct vcs_client *client)
{
	vcs_client_begin(client, VCS_CMD_NODELIST_STORED);
	vcs_client_put_string(client, VCS_A_CLUSTER, conf->cluster);
	vcs_client_put_u64(client, VCS_A_CONFIG_VERSION, nodelist->config_version);
	/* Without a disk list, a joining node gets no access, and a member keeps its old list. */
	if (conf->disks && !nodelist_change_in_progress(nodelist)) {
		const char *disks = nodelist_has_disk_digest(nodelist) ? conf->disks : "";

		if (disk_digest_matches(nodelist, conf))
			vcs_client_put_string(client, VCS_A_DISKS, disks);
		else
			fprintf(stderr,
				"%s: the disk lines in %s differ from the cluster's disk list; copy them from another node, and restart vcs@%s\n",
				conf->cluster, conf->path, conf->cluster);
	}
	int err = -vcs_client_call(client, NULL, NULL);

	/* The nodelist has changed again, or this node has left. */
	if (!err || err == ESTALE || err == ENOTCONN || err == ENOENT)
		return 0;
	return conf_fail(conf, err, "%s", vcs_client_error(client)->text);
}
