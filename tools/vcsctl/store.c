// SPDX-License-Identifier: GPL-2.0-only
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include "edit.h"
#include "fence_file.h"
#include "store.h"

static const char heading[] =
	"# The node sections are managed by the cluster: use vcsctl add, set and remove.\n";

static char error[INI_FILE_ERROR_MAX];

const char *store_error(void)
{
	return error;
}

static int failed(const char *path)
{
	snprintf(error, sizeof(error), "%.200s: %s", path, strerror(errno));
	return -1;
}

int store_put_image(struct vcsctl *ctl, const struct conf *conf, bool stays)
{
	size_t len = 0;
	char *image = edit_read(conf->table_path, &len);
	int ret = VCSCTL_OK;
	struct stat st;

	if (image ? !len || len > VCS_NODELIST_BLOB_MAX : errno != ENOENT)
		ret = vcsctl_fail(VCSCTL_USAGE, "%s: %s; copy /etc/vcs from another node",
				  conf->table_path,
				  image ? "not a valid nodelist" : strerror(errno));
	else if (image && !stat(conf->table_path, &st) && st.st_mode & 077)
		ret = vcsctl_fail(VCSCTL_USAGE,
				  "%s is accessible by other users; chmod it to 600, and change the key if it may have leaked",
				  conf->table_path);
	else if (image && edit_sync(conf->table_path))
		ret = vcsctl_fail(VCSCTL_ERROR, "%s: %s", conf->table_path, strerror(errno));
	else if (image || stays)
		vcs_client_put_data(ctl->client, VCS_A_NODELIST_BLOB, image ?: "", len);
	if (image)
		explicit_bzero(image, len);
	free(image);
	return ret;
}

static bool holds(const char *path, const void *data, size_t len)
{
	size_t old_len = 0;
	char *old = edit_read(path, &old_len);
	bool same = old && old_len == len && !memcmp(old, data, len);

	if (old)
		explicit_bzero(old, old_len);
	free(old);
	return same;
}

/* Do not rewrite a file that is already up to date, because the disk may be full. */
static int update(const char *path, const void *data, size_t len)
{
	if (holds(path, data, len) ? edit_sync(path) : edit_write(path, data, len))
		return failed(path);
	return 0;
}

static int64_t written_at(const struct agreed *table, const struct agreed_node *node)
{
	return json_integer_value(agreed_note(table, node->nodeid, "at"));
}

/* The lowest config_version above @version that carries fence.conf sections, or 0. */
static int64_t next_at(const struct agreed *table, int64_t at)
{
	const struct agreed_node *node;
	int64_t next = 0;

	agreed_for_each(node, table)
		if (written_at(table, node) > at && (!next || written_at(table, node) < next))
			next = written_at(table, node);
	return next;
}

static int store_fences_at(const struct conf *conf, const struct agreed *table, int64_t at)
{
	const struct agreed_node *node;
	json_t *part;

	agreed_for_each(node, table) {
		part = agreed_note(table, node->nodeid, "fence");
		if (!json_is_object(part) || written_at(table, node) != at)
			continue;
		/*
		 * During the joint configuration, a node that is being removed must remain
		 * fenceable.
		 */
		if (table->number % 2 && !json_object_size(part))
			continue;
		if (fence_file_put(conf, node->nodeid, part, error))
			return -1;
	}
	return 0;
}

/* Apply the oldest sections first, because several updates may contain the same device. */
static int store_fences(const struct conf *conf, const struct agreed *table)
{
	int64_t at = table->stored > 0 ? table->stored : 0;

	/* Agents run as root, and without a key the user data is not authenticated. */
	while (!conf->no_key && (at = next_at(table, at)))
		if (store_fences_at(conf, table, at))
			return -1;
	return 0;
}

static int store_key(const struct conf *conf, const struct agreed *table)
{
	char text[2 * VCS_KEY_LEN + 2];
	int i, ret;

	for (i = 0; i < VCS_KEY_LEN; i++)
		sprintf(text + 2 * i, "%02x", table->key[i]);
	strcat(text, "\n");
	ret = update(conf->key_path, text, strlen(text));
	explicit_bzero(text, sizeof(text));
	return ret;
}

static void edit_number(char **text, const char *title, const char *key, uint32_t value,
			uint32_t usual)
{
	char digits[16];

	snprintf(digits, sizeof(digits), "%u", value);
	edit_word(text, title, key, value == usual ? NULL : digits);
}

static void edit_node(char **text, const struct conf *conf, const struct agreed *table,
		      const struct agreed_node *node)
{
	const char *name = json_string_value(agreed_note(table, node->nodeid, "name"));
	char title[32], address[INET6_ADDRSTRLEN];

	snprintf(title, sizeof(title), "node %u", node->nodeid);
	if (name && *name && strlen(name) < sizeof(conf->nodes->name) &&
	    !strpbrk(name, " \t\r\n[];#,"))
		edit_word(text, title, "name", name);
	edit_word(text, title, "address",
		  conf_address(node->family, &node->addr, address, sizeof(address)));
	edit_number(text, title, "port", node->port, conf_port(conf));
	edit_number(text, title, "votes", node->votes, 1);
}

static void edit_nodes(char **text, const struct conf *conf, struct agreed *table)
{
	const struct agreed_node *node;
	char title[32];
	size_t i;

	for (i = 0; i < conf->nr_nodes; i++) {
		node = agreed_node(table, conf->nodes[i].nodeid);
		snprintf(title, sizeof(title), "node %u", conf->nodes[i].nodeid);
		if (!node || node->standing == VCS_NODELIST_TOMBSTONE)
			edit_section(text, title, NULL);
	}
	agreed_for_each(node, table)
		if (node->standing != VCS_NODELIST_TOMBSTONE)
			edit_node(text, conf, table, node);
	edit_number(text, "cluster", "two_node", table->two_node, 0);
}

/* Replace @conf with the result of parsing @text. On failure, @conf is unchanged. */
static int reread(struct conf *conf, char *text)
{
	FILE *file = fmemopen(text, strlen(text), "r");
	struct conf new = *conf;
	int ret;

	if (!file)
		return failed(conf->path);
	new.words = NULL;
	new.disks = NULL;
	new.nodes = NULL;
	conf_free(&new);
	ret = conf_parse(&new, file, error, sizeof(error));
	fclose(file);
	conf_free(ret ? &new : conf);
	if (!ret)
		*conf = new;
	return ret;
}

static int store_conf(struct conf *conf, struct agreed *table)
{
	char *text = edit_read(conf->path, NULL), *whole = NULL;
	int ret = text ? reread(conf, text) : failed(conf->path);

	if (!ret) {
		edit_nodes(&text, conf, table);
		if (asprintf(&whole, "%s%s", strstr(text, heading) ? "" : heading, text) < 0)
			exit(vcsctl_fail(VCSCTL_ERROR, "out of memory"));
		ret = reread(conf, whole) ?: update(conf->path, whole, strlen(whole));
	}
	free(whole);
	free(text);
	return ret;
}

static bool is_removed(struct agreed *table)
{
	return table->number % 2 == 0 &&
	       agreed_node(table, table->self)->standing != VCS_NODELIST_ACTIVE;
}

/*
 * Files restored from a backup may name a plug that now powers another host. vcs-fenced refuses to
 * fence until the nodelist is stored. A tombstoned node is exempt (T3): it never fences, and must
 * store its removal.
 */
static bool is_too_old(const struct conf *conf, struct agreed *table)
{
	if (!agreed_has_missed(table) ||
	    agreed_node(table, table->self)->standing == VCS_NODELIST_TOMBSTONE ||
	    holds(conf->table_path, table->image, table->image_len))
		return false;
	snprintf(error, sizeof(error),
		 "the configuration files on this host are outdated; copy fence.conf, and then %s.nodelist, from another member",
		 conf->cluster);
	return true;
}

int store_files(struct conf *conf, struct agreed *table)
{
	if (is_too_old(conf, table) || store_fences(conf, table))
		return -1;
	if (update(conf->table_path, table->image, table->image_len) ||
	    (table->has_key && store_key(conf, table)))
		return -1;
	/* A removed node keeps its NAME.conf, in which it must still be able to identify itself. */
	return table->number % 2 || is_removed(table) ? 0 : store_conf(conf, table);
}

static enum store_result keep_and_tell(struct vcsctl *ctl, struct conf *conf, struct agreed *table)
{
	static char said[sizeof(error)];

	if (table->number && store_files(conf, table)) {
		if (strcmp(said, error))
			fprintf(stderr, "%s: cannot store the nodelist: %s\n", conf->cluster,
				error);
		strcpy(said, error);
		return STORE_FAILED;
	}
	*said = '\0';
	vcsctl_begin(ctl, VCS_CMD_NODELIST_STORED);
	vcsctl_put(ctl, VCS_A_CLUSTER, conf->cluster);
	vcs_client_put_u64(ctl->client, VCS_A_CONFIG_VERSION, table->number);
	vcs_client_call(ctl->client, NULL, NULL);
	return STORE_DONE;
}

enum store_result store_follow(struct vcsctl *ctl, struct conf *conf)
{
	/* Run step 3 at every startup, even if the nodelist is already on disk. */
	static bool once;
	enum store_result result = STORE_DONE;
	struct agreed table;
	json_t *member = NULL;

	if (!agreed_get(ctl, conf->cluster, &table) && (table.image_len || !table.number)) {
		if (!once || table.stored < (int64_t)table.number)
			result = keep_and_tell(ctl, conf, &table);
		once |= result == STORE_DONE;
		if (result == STORE_DONE && is_removed(&table))
			member = vcsctl_member(ctl, conf->cluster, table.self);
	}
	agreed_free(&table);
	json_decref(member);
	return member ? STORE_REMOVED : result;
}
