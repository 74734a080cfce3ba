// SPDX-License-Identifier: GPL-2.0-only
/*
 * Locating and parsing the configuration file and the key file of a cluster. Node sections are
 * validated here; the entries of [cluster] are join options; see join_check.c.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "../../../include/vcs_join_rules.h"
#include "lib/fence/agent.h"
#include "lib/fence/conf.h"
#include "lib/sys/text.h"
#include "vcsctl/vcsctl.h"
#include "address.h"
#include "conf.h"

#define SUFFIX		".conf"
#define FENCE_CONF	"fence"		/* fence.conf configures vcs-fenced, not a cluster */

struct conf_parser {
	struct ini_file file;		/* must be first: callbacks cast it to struct conf_parser */
	struct conf *conf;
	/* The node whose section is being parsed, or NULL in the [cluster] section. */
	struct conf_node *node;
	bool in_cluster;
	size_t nr_disks;
	size_t options_len;
};

static void *array_append_zeroed(void *array, size_t nr, size_t size)
{
	array = reallocarray(array, nr + 1, size);
	if (!array)
		exit(vcsctl_fail(VCSCTL_ERROR, "out of memory"));
	memset((char *)array + nr * size, 0, size);
	return array;
}

const char *conf_format_address(int family, const void *addr, char *text, size_t len)
{
	return inet_ntop(family, addr, text, len) ? text : "?";
}

static int parse_section(struct ini_file *file, const char *section)
{
	struct conf_parser *r = (struct conf_parser *)file;
	struct conf *conf = r->conf;
	uint32_t nodeid = ini_file_section_nodeid(section);
	size_t i;

	r->node = NULL;
	if (!strcmp(section, "cluster")) {
		if (r->in_cluster)
			return ini_file_fail(file, "duplicate section [cluster]");
		r->in_cluster = true;
		return 0;
	}
	if (strncmp(section, "node ", 5))
		return ini_file_fail_unknown_section(file, section);
	if (!nodeid || nodeid > VCS_NODEID_MAX)
		return ini_file_fail(file,
				     "[%s]: the node ID must be a number from 1 to %u, as in [node 1]",
				     section, VCS_NODEID_MAX);
	for (i = 0; i < conf->nr_nodes; i++)
		if (conf->nodes[i].nodeid == nodeid)
			return ini_file_fail(file,
					     "duplicate section %s, first defined on line %d; use another node ID",
					     conf_format_node_section(conf, nodeid).text,
					     conf->nodes[i].line);
	if (conf->nr_nodes == CONF_NODES_MAX)
		return ini_file_fail(file, "too many nodes; the limit is %d", CONF_NODES_MAX);
	conf->nodes = array_append_zeroed(conf->nodes, conf->nr_nodes, sizeof(*conf->nodes));
	r->node = &conf->nodes[conf->nr_nodes++];
	r->node->nodeid = nodeid;
	r->node->votes = UINT32_MAX;
	r->node->line = file->line;
	return 0;
}

static int parse_node_address(struct ini_file *file, struct conf_node *node, unsigned int link,
			      const char *key, const char *value)
{
	const char *cause;

	if (node->links[link].family)
		return ini_file_fail_duplicate_key(file, key);
	cause = node_address_parse(&node->links[link], value);
	if (cause)
		return ini_file_fail(file, "%s: \"%.80s\" %s", key, value, cause);
	node->family = node->links[0].family;
	node->addr = node->links[0].addr;
	return 0;
}

static int parse_node_entry(struct ini_file *file, struct conf_node *node,
			    const char *key, const char *value)
{
	uint32_t link, port;

	if (!strcmp(key, "name")) {
		if (*node->name)
			return ini_file_fail_duplicate_key(file, key);
		if (!*value || strlen(value) >= sizeof(node->name) || strpbrk(value, " \t,"))
			return ini_file_fail(file,
					     "name: expected the host name that \"uname -n\" prints on that node");
		strcpy(node->name, value);
		return 0;
	}
	if (!strcmp(key, "address"))
		return parse_node_address(file, node, 0, key, value);
	if (!strncmp(key, "link", 4) && strlen(key) == 5 &&
	    text_parse_u32(key + 4, 1, VCS_LINKS_MAX - 1, &link))
		return parse_node_address(file, node, link, key, value);
	if (!strcmp(key, "votes"))
		return node->votes != UINT32_MAX ? ini_file_fail_duplicate_key(file, key) :
			ini_file_parse_u32(file, key, value, 0, 1000, &node->votes);
	if (!strcmp(key, "port")) {
		if (node->port)
			return ini_file_fail_duplicate_key(file, key);
		if (ini_file_parse_u32(file, key, value, 1, UINT16_MAX, &port))
			return -1;
		node->port = port;
		return 0;
	}
	return ini_file_fail(file,
			     "unknown key \"%s\" in [%s]; valid keys are name, address, link1 to link3, port and votes",
			     file->current->written_name, file->section);
}

bool conf_option_has_key(const struct conf_option *option, const char *key)
{
	size_t len = strlen(key);

	return !strncmp(option->text, key, len) && option->text[len] == '=';
}

bool is_valid_wwid(const char *name)
{
	const char *dot = strrchr(name, '.');

	for (const char *c = name; *c; c++)
		if (*c < ' ' || *c > '~' || strchr("+/,@#;", *c))
			return false;
	return dot && dot[1] && strlen(name) <= VCS_DISK_NAME_MAX;
}

static int parse_disk_entry(struct ini_file *file, struct conf *conf, const char *entry)
{
	const char *rest = entry;
	struct vcs_disk disk, other;
	char *disks;

	vcs_disk_list_next(&rest, &disk);
	if (rest || !is_valid_wwid(disk.name))
		return ini_file_fail(file,
				     "disk: expected the WWID from /sys/block/sdX/device/wwid, such as naa.6001405f3c1a7, or an nvme-eui.* or nvme-uuid.* name from /dev/disk/by-id");
	if (vcs_disk_list_find(conf->disks, disk.name, &other))
		return ini_file_fail(file, "disk: %s is listed twice", disk.name);
	if (++((struct conf_parser *)file)->nr_disks > VCS_DISKS_MAX)
		return ini_file_fail(file, "too many disks; the limit is %d", VCS_DISKS_MAX);
	if (asprintf(&disks, "%s%s%s", conf->disks ?: "", conf->disks ? "+" : "", entry) < 0)
		exit(vcsctl_fail(VCSCTL_ERROR, "out of memory"));
	free(conf->disks);
	conf->disks = disks;
	return 0;
}

static int parse_cluster_entry(struct ini_file *file, struct conf *conf,
			       const char *key, const char *value)
{
	static const char *const per_node_keys[] = {
		"nodeid", "machine_id", "bind",
	};
	struct conf_parser *parser = (struct conf_parser *)file;
	const struct ini_line *line = file->current;
	struct conf_option *option;
	size_t i;

	for (i = 0; i < sizeof(per_node_keys) / sizeof(*per_node_keys); i++)
		if (!strcmp(key, per_node_keys[i]))
			return ini_file_fail(file,
					     "\"%s\" is node-specific, and is not allowed in a file shared by all nodes; delete this line",
					     key);
	if (!strcmp(key, "peers"))
		return ini_file_fail(file,
				     "\"peers\" is not allowed here; add a section [node N] for each node");
	/* Reject secrets: this file is world-readable, and the kernel logs unknown options. */
	if (is_secret_name(key))
		return ini_file_fail(file, "the cluster key belongs in a separate file, %s",
				     conf->key_path);
	if (!*value || strpbrk(value, ","))
		return ini_file_fail(file, "the value of \"%s\" is empty or contains a comma", key);
	if (!strcmp(key, "disk"))
		return parse_disk_entry(file, conf, value);
	if (!strcmp(key, "disks"))
		return ini_file_fail(file,
				     "\"disks\" is not allowed here; use one \"disk =\" line per disk");
	if (!strcmp(key, "provider")) {
		if (*conf->provider)
			return ini_file_fail_duplicate_key(file, key);
		if (!vcs_plugin_name_is_valid(value))
			return ini_file_fail(file,
					     "provider: expected cman, userbridge or another name in lower case, not \"%.40s\"",
					     value);
		strcpy(conf->provider, value);
		return 0;
	}
	parser->options_len += strlen(key) + strlen(value) + strlen("=,");
	if (parser->options_len > VCS_OPTIONS_MAX + 1)
		return ini_file_fail(file, "the options exceed %d characters", VCS_OPTIONS_MAX);
	for (i = 0; i < conf->nr_options; i++)
		if (conf_option_has_key(&conf->options[i], key))
			return ini_file_fail_duplicate_key(file, key);
	conf->options = array_append_zeroed(conf->options, conf->nr_options,
					    sizeof(*conf->options));
	option = &conf->options[conf->nr_options++];
	option->line = file->line;
	option->is_ambiguous = line->had_quotes || line->had_hash_comment;
	strcpy(option->written_key, line->written_name);
	snprintf(option->text, sizeof(option->text), "%s=%s", key, value);
	if (!strcmp(option->text, "auth=none"))
		conf->no_key = true;
	return 0;
}

static int conf_parse_key_value(struct ini_file *file, const char *key, const char *value)
{
	struct conf_parser *r = (struct conf_parser *)file;

	return r->node ? parse_node_entry(file, r->node, key, value) :
			 parse_cluster_entry(file, r->conf, key, value);
}

struct section_label conf_format_node_section(const struct conf *conf, uint32_t nodeid)
{
	const struct conf_node *node = conf_node(conf, nodeid);

	return format_node_section(nodeid, node ? node->name : NULL);
}

/* Returns an address that a link of @node shares with a link of @other, or NULL. */
static const struct link_addr *find_common_address(const struct conf_node *node,
						   const struct conf_node *other)
{
	const struct link_addr *a, *b;

	for (a = node->links; a < node->links + VCS_LINKS_MAX; a++)
		for (b = other->links; a->family && b < other->links + VCS_LINKS_MAX; b++)
			if (a != b && b->family && node->port == other->port &&
			    link_addr_equal(a, b))
				return a;
	return NULL;
}

/* Check that node @i has an address, and that no preceding node has the same address or name. */
static int validate_node(struct ini_file *file, const struct conf *conf, size_t i)
{
	const struct conf_node *node = &conf->nodes[i], *other;
	const struct link_addr *common = find_common_address(node, node);
	char text[INET6_ADDRSTRLEN];

	file->line = node->line;
	if (!node->family)
		return ini_file_fail(file, "%s has no address",
				     format_node_section(node->nodeid, node->name).text);
	if (common)
		return ini_file_fail(file, "%s has the same address on two links: %s",
				     format_node_section(node->nodeid, node->name).text,
				     link_addr_text(common, text));
	for (other = conf->nodes; other < node; other++) {
		common = find_common_address(node, other);
		if (common)
			return ini_file_fail(file, "%s has the same address as %s: %s",
					     format_node_section(node->nodeid, node->name).text,
					     format_node_section(other->nodeid, other->name).text,
					     link_addr_text(common, text));
		if (*node->name && !strcasecmp(other->name, node->name))
			return ini_file_fail(file, "[node %u] has the same name as [node %u]: %s",
					     node->nodeid, other->nodeid,
					     node->name);
	}
	return 0;
}

/*
 * cman needs a cluster key, and userbridge accepts none. Any other provider uses a key if the key
 * file exists.
 */
static bool provider_uses_key(const struct conf *conf)
{
	struct stat st;

	if (!strcmp(conf->provider, "userbridge"))
		return false;
	/*
	 * Count an unusable key file as present, so that the join fails instead of proceeding
	 * without authentication.
	 */
	return !strcmp(conf->provider, "cman") || !lstat(conf->key_path, &st) || errno != ENOENT;
}

/* Only a separately installed provider knows whether case, quotes and # matter in its options. */
static int keep_provider_options_as_written(struct ini_file *file, struct conf *conf)
{
	if (!strcmp(conf->provider, "cman") || !strcmp(conf->provider, "userbridge"))
		return 0;
	for (struct conf_option *o = conf->options; o < conf->options + conf->nr_options; o++) {
		if (vcs_option_rule(VCS_OWNER_CORE, o->text) || conf_option_has_key(o, "fence"))
			continue;
		file->line = o->line;
		if (o->is_ambiguous)
			return ini_file_fail(file,
					     "the value has quotes or a # comment; remove them, or write \"%s (literal) = VALUE\" if they are part of the value",
					     o->written_key);
		memcpy(o->text, o->written_key, strlen(o->written_key));
	}
	return 0;
}

static int conf_set_defaults_and_validate(struct ini_file *file, struct conf *conf)
{
	size_t i;

	if (!*conf->provider)
		strcpy(conf->provider, "cman");
	if (!provider_uses_key(conf))
		conf->no_key = true;
	if (!strcmp(conf->provider, "cman") && !conf->nr_nodes)
		return ini_file_fail(file,
				     "no nodes defined; add a section [node N] with an address for each node");
	for (i = 0; i < conf->nr_nodes; i++) {
		if (validate_node(file, conf, i))
			return -1;
		if (conf->nodes[i].votes == UINT32_MAX)
			conf->nodes[i].votes = 1;
	}
	return keep_provider_options_as_written(file, conf);
}

int conf_parse(struct conf *conf, FILE *stream, char *error, size_t len)
{
	struct conf_parser r = {
		.file = {
			.name = conf->path, .file = stream, .is_public = true,
			.sections = "[cluster] and [node N]",
			.on_section = parse_section, .on_key = conf_parse_key_value,
		},
		.conf = conf,
	};
	int ret = ini_file_read(&r.file);

	if (!ret)
		ret = conf_set_defaults_and_validate(&r.file, conf);
	snprintf(error, len, "%s", r.file.error);
	return ret;
}

int conf_try_load(struct conf *conf, char *error, size_t len)
{
	/* O_NONBLOCK, so that opening a FIFO does not hang. */
	int fd = open(conf->path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
	struct stat st;
	FILE *file;
	int ret;

	if (fd < 0 && errno == ENOENT) {
		snprintf(error, len,
			 "%.200s does not exist; copy it and %.200s from another node, or run \"vcsctl cluster create\" for a new cluster",
			 conf->path, conf->key_path);
		return VCSCTL_USAGE;
	}
	file = fd < 0 || fstat(fd, &st) ? NULL : fdopen(fd, "r");
	if (!file) {
		ret = errno == EACCES ? VCSCTL_DENIED : VCSCTL_ERROR;
		snprintf(error, len, "%.200s: %s", conf->path, strerror(errno));
		if (fd >= 0)
			close(fd);
		return ret;
	}
	if (!S_ISREG(st.st_mode)) {
		ret = -1;
		snprintf(error, len, "%.200s: not a regular file", conf->path);
	} else if (st.st_mode & 022 || (st.st_uid && st.st_uid != geteuid())) {
		ret = -1;
		snprintf(error, len,
			 "%.200s: owned or writable by other users; chown it to root and chmod it to 644",
			 conf->path);
	} else {
		ret = conf_parse(conf, file, error, len);
	}
	fclose(file);
	return ret ? VCSCTL_USAGE : VCSCTL_OK;
}

int conf_load(struct conf *conf)
{
	char error[INI_FILE_ERROR_MAX];
	int ret = conf_try_load(conf, error, sizeof(error));

	return ret ? vcsctl_fail(ret, "%s", error) : VCSCTL_OK;
}

void conf_free(struct conf *conf)
{
	free(conf->options);
	free(conf->nodes);
	free(conf->disks);
	conf->disks = NULL;
	conf->options = NULL;
	conf->nodes = NULL;
	conf->nr_options = 0;
	conf->nr_nodes = 0;
	conf->no_key = false;
	*conf->provider = '\0';
}

bool conf_has_other_clusters(const struct conf *conf)
{
	char pattern[sizeof(conf->path)];
	size_t nr = 0, i;
	glob_t files;

	snprintf(pattern, sizeof(pattern), "%.*s*" SUFFIX,
		 (int)(strlen(conf->fence_path) - strlen(FENCE_CONF SUFFIX)), conf->fence_path);
	if (glob(pattern, 0, NULL, &files))
		return false;
	for (i = 0; i < files.gl_pathc; i++)
		nr += !!strcmp(files.gl_pathv[i], conf->fence_path);
	globfree(&files);
	return nr > 1;
}

bool conf_node_is_witness(const struct conf *conf, uint32_t nodeid)
{
	char error[CONFIG_ERROR_MAX];
	struct config *config = config_load(conf->fence_path, error);
	bool is_witness = config && config_is_witness(config, conf->cluster, nodeid);

	config_free(config);
	return is_witness;
}

uint16_t conf_port(const struct conf *conf)
{
	const struct vcs_option_rule *rule = vcs_option_rule(VCS_OWNER_CMAN, "port=");
	unsigned int port;

	for (size_t i = 0; i < conf->nr_options; i++)
		if (conf_option_has_key(&conf->options[i], "port") &&
		    vcs_option_parse(rule, conf->options[i].text, &port))
			return port;
	return CONF_PORT;
}

const struct conf_node *conf_node(const struct conf *conf, uint32_t nodeid)
{
	size_t i;

	for (i = 0; i < conf->nr_nodes; i++)
		if (conf->nodes[i].nodeid == nodeid)
			return &conf->nodes[i];
	return NULL;
}

int conf_find_line_for_error(const struct conf *conf, const char *text)
{
	const char *at;
	size_t i;

	for (i = 0; i < conf->nr_options; i++) {
		at = strstr(text, conf->options[i].text);
		if (at && at > text && (at[-1] == '"' || at[-1] == '\''))
			return conf->options[i].line;
	}
	return 0;
}

/* Derive the cluster name and the related paths from @path, which must be [DIR/]NAME.conf. */
static int conf_set_paths(struct conf *conf, const char *path)
{
	const char *base = strrchr(path, '/');
	size_t len;

	base = base ? base + 1 : path;
	len = strlen(base);
	if (len <= strlen(SUFFIX) || strcmp(base + len - strlen(SUFFIX), SUFFIX))
		return -1;
	len -= strlen(SUFFIX);
	if (len > VCS_NAME_MAX)
		return -1;
	snprintf(conf->cluster, sizeof(conf->cluster), "%.*s", (int)len, base);
	snprintf(conf->path, sizeof(conf->path), "%s", path);
	snprintf(conf->key_path, sizeof(conf->key_path), "%.*s.key",
		 (int)(strlen(path) - strlen(SUFFIX)), path);
	snprintf(conf->nodelist_path, sizeof(conf->nodelist_path), "%.*s.nodelist",
		 (int)(strlen(path) - strlen(SUFFIX)), path);
	snprintf(conf->fence_path, sizeof(conf->fence_path), "%.*s" FENCE_CONF SUFFIX,
		 (int)(base - path), path);
	return 0;
}

/* Set up @conf for the only cluster in /etc/vcs. Exits unless there is exactly one. */
static void conf_locate_default(struct conf *conf)
{
	char names[400] = "";
	size_t i, at = 0;
	int found = 0;
	glob_t files;

	if (glob(CONF_DIR "/*" SUFFIX, 0, NULL, &files))
		files.gl_pathc = 0;
	for (i = 0; i < files.gl_pathc; i++) {
		struct conf candidate;

		if (conf_set_paths(&candidate, files.gl_pathv[i]) ||
		    !strcmp(candidate.cluster, FENCE_CONF))
			continue;
		if (!found++)
			conf_set_paths(conf, files.gl_pathv[i]);
		if (at < sizeof(names))
			at += snprintf(names + at, sizeof(names) - at, " %s", candidate.cluster);
	}
	if (files.gl_pathc)
		globfree(&files);
	if (!found)
		exit(vcsctl_fail(VCSCTL_USAGE,
				 "no cluster configuration in %s; copy it from another node or, for a new cluster, run \"vcsctl cluster create\" on one host only",
				 CONF_DIR));
	if (found > 1)
		exit(vcsctl_fail(VCSCTL_USAGE, "specify a cluster, one of:%s", names));
}

bool conf_name_is_reserved(const char *name)
{
	return !strcmp(name, FENCE_CONF);
}

void conf_locate(struct conf *conf, const char *name)
{
	char path[sizeof(conf->path)];

	memset(conf, 0, sizeof(*conf));
	if (!name) {
		conf_locate_default(conf);
		return;
	}
	if (conf_name_is_reserved(name))
		exit(vcsctl_fail(VCSCTL_USAGE,
				 "%s/fence.conf is reserved for vcs-fenced; choose another cluster name",
				 CONF_DIR));
	snprintf(path, sizeof(path), strchr(name, '/') ? "%s" :
		 CONF_DIR "/%s" SUFFIX, name);
	if (conf_set_paths(conf, path))
		exit(vcsctl_fail(VCSCTL_USAGE,
				 "\"%s\" is neither a cluster name of up to %d characters nor a path that ends in %s",
				 name, VCS_NAME_MAX, SUFFIX));
}

/*
 * The key file holds 32 raw bytes or 64 hexadecimal digits. Buffers are wiped after use, and error
 * messages never quote the contents.
 */

#define HEX_LEN		(2 * VCS_KEY_LEN)
#define KEY_FILE_MAX	512

static _Thread_local char key_error[400];

static int set_key_file_error(const char *path, const char *reason)
{
	snprintf(key_error, sizeof(key_error), "key file %.200s: %s", path, reason);
	return -1;
}

static int hex_digit_value(char c)
{
	static const char digits[] = "0123456789abcdef";
	const char *at = memchr(digits, c | 0x20, 16);

	if (c >= '0' && c <= '9')
		return c - '0';
	return at && at - digits >= 10 ? at - digits : -1;
}

static int key_from_hex(const char *text, unsigned char *key)
{
	int i, high, low;

	for (i = 0; i < VCS_KEY_LEN; i++) {
		high = hex_digit_value(text[2 * i]);
		low = hex_digit_value(text[2 * i + 1]);
		if (high < 0 || low < 0)
			return -1;
		key[i] = high << 4 | low;
	}
	return 0;
}

static int key_decode(const char *buf, ssize_t len, unsigned char *key)
{
	static const char blanks[] = " \t\r\n";
	int bad_line, ret = -1;
	char *text, *hex;

	if (len == VCS_KEY_LEN) {
		memcpy(key, buf, VCS_KEY_LEN);
		return 0;
	}
	text = len <= KEY_FILE_MAX ? text_decode(buf, len, &bad_line) : NULL;
	if (!text)
		return -1;
	hex = text + strspn(text, blanks);
	if (strcspn(hex, blanks) == HEX_LEN && !hex[HEX_LEN + strspn(hex + HEX_LEN, blanks)])
		ret = key_from_hex(hex, key);
	explicit_bzero(text, strlen(text));
	free(text);
	return ret;
}

static int key_check_permissions(int fd, const char *path)
{
	struct stat st;

	if (fstat(fd, &st))
		return set_key_file_error(path, strerror(errno));
	if (!S_ISREG(st.st_mode))
		return set_key_file_error(path, "not a regular file");
	if (st.st_mode & 077)
		return set_key_file_error(path,
					  "accessible by other users; chmod it to 600, and change the key if it may have leaked");
	if (st.st_uid && st.st_uid != geteuid())
		return set_key_file_error(path, "owned by another user; chown it to root");
	return 0;
}

const char *vcsctl_try_read_key(const char *path, unsigned char *key)
{
	static const unsigned char zeros[VCS_KEY_LEN];
	char buf[KEY_FILE_MAX + 1];
	ssize_t len;
	int fd, ret;

	/* O_NONBLOCK, so that opening a FIFO does not hang. */
	fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
	if (fd < 0) {
		set_key_file_error(path, errno != ENOENT ? strerror(errno) :
				   "No such file; copy it from another node, or create one with \"vcsctl cluster create\"");
		return key_error;
	}
	ret = key_check_permissions(fd, path);
	if (!ret) {
		len = read(fd, buf, sizeof(buf));
		if (len < 0)
			ret = set_key_file_error(path, strerror(errno));
		else if (key_decode(buf, len, key))
			ret = set_key_file_error(path,
						 "must contain 32 bytes or 64 hexadecimal digits; copy it from another node");
		else if (!memcmp(key, zeros, VCS_KEY_LEN))
			ret = set_key_file_error(path,
						 "contains only zeros; copy it from another node");
		explicit_bzero(buf, sizeof(buf));
	}
	close(fd);
	return ret ? key_error : NULL;
}

int vcsctl_read_key(const char *path, unsigned char *key)
{
	const char *reason = vcsctl_try_read_key(path, key);

	return reason ? vcsctl_fail(VCSCTL_USAGE, "%s", reason) : VCSCTL_OK;
}
