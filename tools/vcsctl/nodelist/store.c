// SPDX-License-Identifier: GPL-2.0-only
/*
 * Storing the nodelist and the files that are derived from it. The user data comes from other
 * hosts, and is validated like any untrusted input.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include "lib/sys/file.h"
#include "vcsctl/config/edit.h"
#include "disk_record.h"
#include "store.h"

static const char conf_banner[] =
	"# The node sections are managed by the cluster: use vcsctl node add, set and remove.\n";

static char last_error[INI_FILE_ERROR_MAX];

const char *get_last_store_error(void)
{
	return last_error;
}

static int set_store_error_from_errno(const char *path)
{
	snprintf(last_error, sizeof(last_error), "%.200s: %s", path, strerror(errno));
	return -1;
}

int put_stored_nodelist_attr(struct vcsctl *ctl, const struct conf *conf, bool will_store)
{
	size_t len = 0;
	char *blob = read_regular_file(conf->nodelist_path, &len);
	int ret = VCSCTL_OK;
	struct stat st;

	if (blob ? !len || len > VCS_NODELIST_BLOB_MAX : errno != ENOENT)
		ret = vcsctl_fail(VCSCTL_USAGE, "%s: %s; copy /etc/vcs from another node",
				  conf->nodelist_path,
				  blob ? "not a valid nodelist" : strerror(errno));
	else if (blob && !stat(conf->nodelist_path, &st) && st.st_mode & 077)
		ret = vcsctl_fail(VCSCTL_USAGE,
				  "%s is accessible by other users; chmod it to 600, and change the key if it may have leaked",
				  conf->nodelist_path);
	else if (blob && file_sync_with_dir(conf->nodelist_path))
		ret = vcsctl_fail(VCSCTL_ERROR, "%s: %s", conf->nodelist_path, strerror(errno));
	else if (blob || will_store)
		vcs_client_put_data(ctl->client, VCS_A_NODELIST_BLOB, blob ?: "", len);
	if (blob)
		explicit_bzero(blob, len);
	free(blob);
	return ret;
}

static bool file_has_contents(const char *path, const void *data, size_t len)
{
	size_t old_len = 0;
	char *old = read_regular_file(path, &old_len);
	bool same = old && old_len == len && !memcmp(old, data, len);

	if (old)
		explicit_bzero(old, old_len);
	free(old);
	return same;
}

/*
 * Write and sync a file. If the contents are unchanged, skip the write, so that the call succeeds
 * even on a full disk.
 */
static int file_write_if_changed(const char *path, const void *data, size_t len)
{
	if (file_has_contents(path, data, len) ? file_sync_with_dir(path) :
						 file_replace(path, data, len))
		return set_store_error_from_errno(path);
	return 0;
}

static int64_t fence_sections_version(const struct nodelist *nodelist,
				      const struct nodelist_entry *node)
{
	return json_integer_value(nodelist_user_data_get(nodelist, node->nodeid, "at"));
}

/* Returns the lowest config_version above @version that has a fence.conf update, or 0. */
static int64_t next_fence_update_version(const struct nodelist *nodelist, int64_t version)
{
	const struct nodelist_entry *node;
	int64_t next = 0;

	nodelist_for_each(node, nodelist)
		if (fence_sections_version(nodelist, node) > version &&
		    (!next || fence_sections_version(nodelist, node) < next))
			next = fence_sections_version(nodelist, node);
	return next;
}

static int store_fence_sections_of_version(const struct conf *conf, const struct nodelist *nodelist,
					   int64_t version)
{
	const struct nodelist_entry *node;
	json_t *sections;

	nodelist_for_each(node, nodelist) {
		sections = nodelist_user_data_get(nodelist, node->nodeid, "fence");
		if (!json_is_object(sections) || fence_sections_version(nodelist, node) != version)
			continue;
		/*
		 * Do not delete a removed node's fence.conf section until the nodelist change is
		 * complete, because the node may still have to be fenced.
		 */
		if (nodelist_change_in_progress(nodelist) && !json_object_size(sections))
			continue;
		if (fence_sections_import(conf, node->nodeid, sections, last_error))
			return -1;
	}
	return 0;
}

/* Apply the new fence.conf updates oldest first, because several can affect the same device. */
static int store_fence_sections(const struct conf *conf, const struct nodelist *nodelist)
{
	int64_t version = nodelist->stored_version > 0 ? nodelist->stored_version : 0;

	/* Without a cluster key, ignore updates: a forged update could run any agent as root. */
	while (!conf->no_key && (version = next_fence_update_version(nodelist, version)))
		if (store_fence_sections_of_version(conf, nodelist, version))
			return -1;
	return 0;
}

static int store_cluster_key(const struct conf *conf, const struct nodelist *nodelist)
{
	char text[2 * VCS_KEY_LEN + 2];
	int i, ret;

	for (i = 0; i < VCS_KEY_LEN; i++)
		sprintf(text + 2 * i, "%02x", nodelist->key[i]);
	strcat(text, "\n");
	ret = file_write_if_changed(conf->key_path, text, strlen(text));
	explicit_bzero(text, sizeof(text));
	return ret;
}

static void edit_set_numeric_key(char **text, const char *section, const char *key, uint32_t value,
				 uint32_t default_value)
{
	char digits[16];

	snprintf(digits, sizeof(digits), "%u", value);
	edit_set_key(text, section, key, value == default_value ? NULL : digits);
}

static void edit_node_section(char **text, const struct conf *conf, const struct nodelist *nodelist,
			      const struct nodelist_entry *node)
{
	const char *name =
		json_string_value(nodelist_user_data_get(nodelist, node->nodeid, "name"));
	char section[32], key[16], address[INET6_ADDRSTRLEN];

	snprintf(section, sizeof(section), "node %u", node->nodeid);
	if (name && *name && strlen(name) < sizeof(conf->nodes->name) &&
	    !strpbrk(name, " \t\r\n[];#,"))
		edit_set_key(text, section, "name", name);
	edit_set_key(text, section, "address",
		     conf_format_address(node->family, &node->addr, address, sizeof(address)));
	for (unsigned int link = 1; link < VCS_LINKS_MAX; link++) {
		snprintf(key, sizeof(key), "link%u", link);
		link_addr_text(&node->links.addr[link], address);
		edit_set_key(text, section, key, *address ? address : NULL);
	}
	edit_set_numeric_key(text, section, "port", node->port, conf_port(conf));
	edit_set_numeric_key(text, section, "votes", node->votes, 1);
}

static void edit_conf_from_nodelist(char **text, const struct conf *conf, struct nodelist *nodelist)
{
	const struct nodelist_entry *node;
	char section[32];
	size_t i;

	for (i = 0; i < conf->nr_nodes; i++) {
		node = nodelist_find(nodelist, conf->nodes[i].nodeid);
		snprintf(section, sizeof(section), "node %u", conf->nodes[i].nodeid);
		if (!node || node->state == VCS_NODELIST_TOMBSTONE)
			edit_set_section(text, section, NULL);
	}
	nodelist_for_each(node, nodelist)
		if (node->state != VCS_NODELIST_TOMBSTONE)
			edit_node_section(text, conf, nodelist, node);
	edit_set_numeric_key(text, "cluster", "two_node", nodelist->two_node, 0);
}

/* Replace @conf with the result of parsing @text. On failure, @conf is unchanged. */
static int conf_reload_from_text(struct conf *conf, char *text)
{
	FILE *file = fmemopen(text, strlen(text), "r");
	struct conf new = *conf;
	int ret;

	if (!file)
		return set_store_error_from_errno(conf->path);
	new.options = NULL;
	new.disks = NULL;
	new.nodes = NULL;
	conf_free(&new);
	ret = conf_parse(&new, file, last_error, sizeof(last_error));
	fclose(file);
	conf_free(ret ? &new : conf);
	if (!ret)
		*conf = new;
	return ret;
}

/*
 * Apply the disk changes in @nodelist to the "disk =" lines in @text. If the result does not match
 * the digest in @nodelist, the local lines were edited by hand, so leave @text unchanged.
 */
static void edit_disk_lines(char **text, struct conf *conf, const struct nodelist *nodelist)
{
	char *edited;

	if (!conf->disks || disk_digest_matches(nodelist->user_data, conf))
		return;
	edited = strdup(*text);
	if (!edited)
		exit(vcsctl_fail(VCSCTL_ERROR, "out of memory"));
	user_data_apply_disk_changes(nodelist->user_data, &edited);
	if (conf_reload_from_text(conf, edited) ||
	    !disk_digest_matches(nodelist->user_data, conf)) {
		free(edited);
		return;
	}
	free(*text);
	*text = edited;
}

static int store_conf_file(struct conf *conf, struct nodelist *nodelist)
{
	char *text = read_regular_file(conf->path, NULL), *full_text = NULL;
	int ret = text ? conf_reload_from_text(conf, text) : set_store_error_from_errno(conf->path);

	if (!ret) {
		edit_disk_lines(&text, conf, nodelist);
		edit_conf_from_nodelist(&text, conf, nodelist);
		if (asprintf(&full_text, "%s%s", strstr(text, conf_banner) ? "" : conf_banner,
			     text) < 0)
			exit(vcsctl_fail(VCSCTL_ERROR, "out of memory"));
		ret = conf_reload_from_text(conf, full_text) ?:
			      file_write_if_changed(conf->path, full_text, strlen(full_text));
	}
	free(full_text);
	free(text);
	return ret;
}

static bool local_node_is_removed(struct nodelist *nodelist)
{
	return !nodelist_change_in_progress(nodelist) &&
	       nodelist_find(nodelist, nodelist->self)->state != VCS_NODELIST_ACTIVE;
}

/*
 * Returns true if this node has missed a fence.conf update, for example because it was restored
 * from a backup. A missed update is ignored in two cases:
 *
 * - The nodelist file is already up to date.
 * - This node has been completely removed from the cluster. It will never fence again, and it must
 *   be able to record its own removal (safety.rst, T3).
 *
 * If the result is true, the caller must not store the nodelist. As long as the nodelist is not
 * stored, vcs-fenced refuses to fence, so the outdated fence.conf cannot power off the wrong host.
 */
static bool set_error_if_fence_conf_is_stale(const struct conf *conf, struct nodelist *nodelist)
{
	if (!nodelist_missed_fence_conf_update(nodelist) ||
	    nodelist_find(nodelist, nodelist->self)->state == VCS_NODELIST_TOMBSTONE ||
	    file_has_contents(conf->nodelist_path, nodelist->blob, nodelist->blob_len))
		return false;
	snprintf(last_error, sizeof(last_error),
		 "the configuration files on this host are outdated; copy fence.conf, and then %s.nodelist, from another member",
		 conf->cluster);
	return true;
}

int store_nodelist_files(struct conf *conf, struct nodelist *nodelist)
{
	if (set_error_if_fence_conf_is_stale(conf, nodelist) ||
	    store_fence_sections(conf, nodelist))
		return -1;
	if (file_write_if_changed(conf->nodelist_path, nodelist->blob, nodelist->blob_len) ||
	    (nodelist->has_key && store_cluster_key(conf, nodelist)))
		return -1;
	/*
	 * Do not rewrite NAME.conf while a nodelist change is in progress, or on a removed node,
	 * which still needs its own [node] section.
	 */
	return nodelist_change_in_progress(nodelist) || local_node_is_removed(nodelist) ?
		       0 :
		       store_conf_file(conf, nodelist);
}

/*
 * Pass the disk list to the kernel, but only if the list matches the digest in the nodelist.
 * If the kernel gets no list, a joining node does not get access to the disks, and a member keeps
 * its old list.
 */
static void put_disk_list_if_digest_matches(struct vcsctl *ctl, const struct conf *conf,
					    const struct nodelist *nodelist)
{
	if (!conf->disks || nodelist_change_in_progress(nodelist))
		return;
	if (disk_digest_matches(nodelist->user_data, conf))
		vcsctl_put_string(ctl, VCS_A_DISKS,
				  user_data_has_disk_digest(nodelist->user_data) ?
				  conf->disks : "");
	else
		fprintf(stderr,
			"%s: the disk lines in %s differ from the cluster's disk list; copy them from another node, and restart vcs@%s\n",
			conf->cluster, conf->path, conf->cluster);
}

static enum store_result store_nodelist_and_notify_kernel(struct vcsctl *ctl, struct conf *conf,
							  struct nodelist *nodelist)
{
	static char logged_error[sizeof(last_error)];
	int err;

	if (nodelist->config_version && store_nodelist_files(conf, nodelist)) {
		if (strcmp(logged_error, last_error))
			fprintf(stderr, "%s: cannot store the nodelist: %s\n", conf->cluster,
				last_error);
		strcpy(logged_error, last_error);
		return STORE_FAILED;
	}
	*logged_error = '\0';
	vcsctl_begin_request(ctl, VCS_CMD_NODELIST_STORED);
	vcsctl_put_string(ctl, VCS_A_CLUSTER, conf->cluster);
	vcs_client_put_u64(ctl->client, VCS_A_CONFIG_VERSION, nodelist->config_version);
	put_disk_list_if_digest_matches(ctl, conf, nodelist);
	/* Ignore the errors that mean the nodelist has changed again or this node has left. */
	err = vcs_client_call(ctl->client, NULL, NULL);
	if (!err || err == -ESTALE || err == -ENOTCONN || err == -ENOENT)
		return STORE_DONE;
	snprintf(last_error, sizeof(last_error), "%s", vcs_client_error(ctl->client)->text);
	return STORE_FAILED;
}

enum store_result store_nodelist_if_new(struct vcsctl *ctl, struct conf *conf)
{
	/*
	 * Until this flag is set, the files are written even if the nodelist is not new. This
	 * regenerates NAME.key and NAME.conf at startup.
	 */
	static bool stored_once;
	enum store_result result = STORE_DONE;
	struct nodelist nodelist;
	json_t *member = NULL;

	if (!nodelist_get(ctl, conf->cluster, &nodelist) &&
	    (nodelist.blob_len || !nodelist.config_version)) {
		if (!stored_once || nodelist.stored_version < (int64_t)nodelist.config_version)
			result = store_nodelist_and_notify_kernel(ctl, conf, &nodelist);
		stored_once |= result == STORE_DONE;
		if (result == STORE_DONE && local_node_is_removed(&nodelist))
			member = vcsctl_get_member(ctl, conf->cluster, nodelist.self);
	}
	nodelist_free(&nodelist);
	json_decref(member);
	return member ? STORE_REMOVED : result;
}
