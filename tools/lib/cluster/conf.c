// SPDX-License-Identifier: GPL-2.0-only
/*
 * Locates and parses the configuration file of a cluster. Node sections are validated here; the
 * entries of [cluster] are join options, which join_check.c validates.
 */
#include <fcntl.h>
#include <sys/stat.h>
#include "../../../include/vcs_disk_list.h"
#include "../../../include/vcs_join_rules.h"
#include "lib/fence/agent.h"
#include "lib/sys/file.h"
#include "lib/sys/strbuf.h"
#include "lib/sys/text.h"
#include "conf.h"

#define SUFFIX		".conf"
#define VOTES_UNSET	UINT32_MAX

struct parser {
	struct ini_file file;		/* must be first: callbacks cast it to struct parser */
	struct conf conf;
	struct cluster_node *node;	/* whose section is being parsed; NULL in [cluster] */
	bool has_cluster_section;
	size_t nr_disks, options_len;
};

int conf_fail(struct conf *conf, int err, const char *fmt, ...)
{
	va_list args;

	va_start(args);
	vsnprintf(conf->error, sizeof(conf->error), fmt, args);
	va_end(args);
	return err;
}

static int parse_section(struct ini_file *file, const char *section)
{
	struct parser *parser = (struct parser *)file;
	struct conf *conf = &parser->conf;
	uint32_t nodeid = ini_file_section_nodeid(section);
	const struct cluster_node *first = conf_node(conf, nodeid);

	parser->node = NULL;
	if (!strcmp(section, "cluster")) {
		if (parser->has_cluster_section)
			return ini_file_fail(file, "duplicate section [cluster]");
		parser->has_cluster_section = true;
		return 0;
	}
	if (strncmp(section, "node ", 5))
		return ini_file_fail_unknown_section(file, section);
	if (!nodeid || nodeid > VCS_NODEID_MAX)
		return ini_file_fail(file,
				     "[%s]: the node ID must be a number from 1 to %u, as in [node 1]",
				     section, VCS_NODEID_MAX);
	if (first)
		return ini_file_fail(file,
				     "duplicate section %s, first defined on line %d; use another node ID",
				     node_section(first).text, first->line);
	if (conf->nr_nodes == CONF_NODES_MAX)
		return ini_file_fail(file, "too many nodes; the limit is %d", CONF_NODES_MAX);
	parser->node = array_add(conf->nodes, conf->nr_nodes);
	*parser->node = (struct cluster_node){ nodeid, VOTES_UNSET, .line = file->line };
	return 0;
}

static int parse_node_entry(struct ini_file *file, struct cluster_node *node, const char *key,
			    const char *value)
{
	uint32_t link = 0, port;

	if (!strcmp(key, "name")) {
		if (*node->name)
			return ini_file_fail_duplicate_key(file, key);
		if (!*value || strlen(value) >= sizeof(node->name) || strpbrk(value, " \t,"))
			return ini_file_fail(file,
					     "name: expected the host name that \"uname -n\" prints on that node");
		strcpy(node->name, value);
		return 0;
	}
	if (!strcmp(key, "address") || (!strncmp(key, "link", 4) && strlen(key) == 5 &&
					text_parse_u32(key + 4, 1, VCS_LINKS_MAX - 1, &link))) {
		if (node->links[link].family)
			return ini_file_fail_duplicate_key(file, key);
		const char *cause = link_addr_parse_typed(&node->links[link], value);

		return cause ? ini_file_fail(file, "%s: \"%.80s\" %s", key, value, cause) : 0;
	}
	if (!strcmp(key, "votes"))
		return node->votes != VOTES_UNSET ? ini_file_fail_duplicate_key(file, key) :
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

bool is_valid_wwid(const char *name)
{
	const char *dot = strrchr(name, '.');

	for (const char *c = name; *c; c++)
		if (*c < ' ' || *c > '~' || strchr("+/,@#;", *c))
			return false;
	return dot && dot[1] && strlen(name) <= VCS_DISK_NAME_MAX;
}

static int parse_disk(struct parser *parser, const char *entry)
{
	struct ini_file *file = &parser->file;
	const char *rest = entry;
	struct vcs_disk disk, other;

	vcs_disk_list_next(&rest, &disk);
	if (rest || !is_valid_wwid(disk.name))
		return ini_file_fail(file,
				     "disk: expected the WWID from /sys/block/sdX/device/wwid, such as naa.6001405f3c1a7, or an nvme-eui.* or nvme-uuid.* name from /dev/disk/by-id");
	if (vcs_disk_list_find(parser->conf.disks, disk.name, &other))
		return ini_file_fail(file, "disk: %s is listed twice", disk.name);
	if (++parser->nr_disks > VCS_DISKS_MAX)
		return ini_file_fail(file, "too many disks; the limit is %d", VCS_DISKS_MAX);
	autofree char *earlier = parser->conf.disks;

	parser->conf.disks = format("%s%s%s", earlier ?: "", earlier ? "+" : "", entry);
	return 0;
}

static int parse_cluster_entry(struct parser *parser, const char *key, const char *value)
{
	struct ini_file *file = &parser->file;
	struct conf *conf = &parser->conf;

	if (!strcmp(key, "nodeid") || !strcmp(key, "machine_id") || !strcmp(key, "bind"))
		return ini_file_fail(file,
				     "\"%s\" is node-specific, and is not allowed in a file shared by all nodes; delete this line",
				     key);
	if (!strcmp(key, "peers"))
		return ini_file_fail(file,
				     "\"peers\" is not allowed here; add a section [node N] for each node");
	/* This file is world-readable, and the kernel logs unknown options. */
	if (is_secret_name(key))
		return ini_file_fail(file, "the cluster key belongs in a separate file, %s",
				     conf->key_path);
	if (!*value || strchr(value, ','))
		return ini_file_fail(file, "the value of \"%s\" is empty or contains a comma", key);
	if (!strcmp(key, "disk"))
		return parse_disk(parser, value);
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
	if (conf_option(conf, key))
		return ini_file_fail_duplicate_key(file, key);
	struct conf_option *option = array_add(conf->options, conf->nr_options);

	option->line = file->line;
	option->is_ambiguous = file->current->had_quotes || file->current->had_hash_comment;
	strcpy(option->written_key, file->current->written_name);
	snprintf(option->text, sizeof(option->text), "%s=%s", key, value);
	conf->no_key |= !strcmp(option->text, "auth=none");
	return 0;
}

static int parse_entry(struct ini_file *file, const char *key, const char *value)
{
	struct parser *parser = (struct parser *)file;

	return parser->node ? parse_node_entry(file, parser->node, key, value) :
			      parse_cluster_entry(parser, key, value);
}

/* Check that @node has an address, and that no preceding node has the same address or name. */
static int validate_node(struct ini_file *file, const struct conf *conf,
			 const struct cluster_node *node)
{
	file->line = node->line;
	if (!node->links[0].family)
		return ini_file_fail(file, "%s has no address", node_section(node).text);
	for_each_of(addr, node->links)
		if (addr->family && node_link_with_address(node, addr) != addr - node->links)
			return ini_file_fail(file, "%s has the same address on two links: %s",
					     node_section(node).text, link_addr_format(addr).text);
	for (const struct cluster_node *other = conf->nodes; other < node; other++) {
		for_each_of(addr, node->links)
			if (node->port == other->port && node_link_with_address(other, addr) >= 0)
				return ini_file_fail(file, "%s has the same address as %s: %s",
						     node_section(node).text,
						     node_section(other).text,
						     link_addr_format(addr).text);
		if (*node->name && !strcasecmp(other->name, node->name))
			return ini_file_fail(file, "[node %u] has the same name as [node %u]: %s",
					     node->nodeid, other->nodeid, node->name);
	}
	return 0;
}

/* Only a separately installed provider knows whether case, quotes and # matter in its options. */
static int keep_provider_options_as_written(struct ini_file *file, struct conf *conf)
{
	conf_for_each_option(option, conf) {
		if (vcs_option_rule(VCS_OWNER_CORE, option->text) ||
		    !strncmp(option->text, "fence=", strlen("fence=")))
			continue;
		file->line = option->line;
		if (option->is_ambiguous)
			return ini_file_fail(file,
					     "the value has quotes or a # comment; remove them, or write \"%s (literal) = VALUE\" if they are part of the value",
					     option->written_key);
		memcpy(option->text, option->written_key, strlen(option->written_key));
	}
	return 0;
}

static int set_defaults_and_validate(struct ini_file *file, struct conf *conf)
{
	struct stat st;

	if (!*conf->provider)
		strcpy(conf->provider, "cman");
	conf_for_each_node(node, conf) {
		if (validate_node(file, conf, node))
			return -1;
		if (node->votes == VOTES_UNSET)
			node->votes = 1;
	}
	if (!strcmp(conf->provider, "cman"))
		return conf->nr_nodes ? 0 :
		       ini_file_fail(file,
				     "no nodes defined; add a section [node N] with an address for each node");
	if (!strcmp(conf->provider, "userbridge")) {
		conf->no_key = true;
		return 0;
	}
	/*
	 * Any other provider uses a key if the file exists. An unusable file counts as present, so
	 * that the join fails instead of proceeding without authentication.
	 */
	conf->no_key |= lstat(conf->key_path, &st) && errno == ENOENT;
	return keep_provider_options_as_written(file, conf);
}

static void conf_forget_contents(struct conf *conf)
{
	const size_t start = offsetof(struct conf, provider);

	memset((char *)conf + start, 0, sizeof(*conf) - start);
}

void conf_free(struct conf *conf)
{
	free(conf->options);
	free(conf->nodes);
	free(conf->disks);
	conf_forget_contents(conf);
}

static int parse_stream(struct conf *conf, FILE *stream)
{
	struct parser parser = {
		.file = {
			.name = conf->path, .file = stream, .is_public = true,
			.sections = "[cluster] and [node N]",
			.on_section = parse_section, .on_key = parse_entry,
		},
		.conf = *conf,
	};

	conf_forget_contents(&parser.conf);
	if (ini_file_read(&parser.file) || set_defaults_and_validate(&parser.file, &parser.conf)) {
		conf_free(&parser.conf);
		return conf_fail(conf, EINVAL, "%s", parser.file.error);
	}
	conf_free(conf);
	*conf = parser.conf;
	return 0;
}

int conf_parse(struct conf *conf, const char *text)
{
	auto_release(fclose) FILE *file = or_abort(fmemopen((char *)text, strlen(text), "r"));

	return parse_stream(conf, file);
}

int conf_read(struct conf *conf)
{
	/* O_NONBLOCK, so that opening a FIFO does not hang. */
	autoclose int fd = open(conf->path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
	struct stat st;

	if (fd < 0 && errno == ENOENT)
		return conf_fail(conf, ENOENT,
				 "%.200s does not exist; copy it and %.200s from another node, or run \"vcsctl cluster create\" for a new cluster",
				 conf->path, conf->key_path);
	if (fd < 0 || fstat(fd, &st))
		return conf_fail(conf, errno, "%.200s: %m", conf->path);
	if (!S_ISREG(st.st_mode))
		return conf_fail(conf, EINVAL, "%.200s: not a regular file", conf->path);
	if (st.st_mode & 022 || (st.st_uid && st.st_uid != geteuid()))
		return conf_fail(conf, EINVAL,
				 "%.200s: owned or writable by other users; chown it to root and chmod it to 644",
				 conf->path);
	auto_release(fclose) FILE *file = or_abort(fdopen(take_fd(fd), "r"));

	return parse_stream(conf, file);
}

bool conf_init(struct conf *conf, const char *name)
{
	autofree char *path = format(strchr(name, '/') ? "%s" : CONF_DIR "/%s" SUFFIX, name);
	const char *base = strrchr(path, '/') + 1, *suffix = strrchr(base, '.');
	int stem_len = strlen(path) - strlen(SUFFIX), dir_len = base - path;

	memset(conf, 0, sizeof(*conf));
	if (!strcmp(base, "fence" SUFFIX))
		return !conf_fail(conf, EINVAL,
				  "%.200s is reserved for vcs-fenced; choose another cluster name",
				  path);
	if (!suffix || suffix == base || strcmp(suffix, SUFFIX) || suffix - base > VCS_NAME_MAX ||
	    stem_len + sizeof(".nodelist") + strlen("fence") > PATH_MAX)
		return !conf_fail(conf, EINVAL,
				  "\"%.200s\" is neither a cluster name of up to %d characters nor a path that ends in %s",
				  name, VCS_NAME_MAX, SUFFIX);
	memcpy(conf->cluster, base, suffix - base);
	strcpy(conf->path, path);
	strcpy(mempcpy(conf->key_path, path, stem_len), ".key");
	strcpy(mempcpy(conf->nodelist_path, path, stem_len), ".nodelist");
	strcpy(mempcpy(conf->fence_path, path, dir_len), "fence" SUFFIX);
	return true;
}

bool conf_has_other_clusters(const struct conf *conf)
{
	int dir_len = strlen(conf->fence_path) - strlen("fence" SUFFIX), nr = 0;

	for_each_file(path, "%.*s*" SUFFIX, dir_len, conf->fence_path)
		nr += !!strcmp(path, conf->fence_path);
	return nr > 1;
}

struct section_label conf_format_node_section(const struct conf *conf, uint32_t nodeid)
{
	const struct cluster_node *node = conf_node(conf, nodeid);

	return format_node_section(nodeid, node ? node->name : NULL);
}

const struct conf_option *conf_option(const struct conf *conf, const char *key)
{
	conf_for_each_option(option, conf)
		if (!strncmp(option->text, key, strlen(key)) && option->text[strlen(key)] == '=')
			return option;
	return NULL;
}

uint16_t conf_port(const struct conf *conf)
{
	const struct vcs_option_rule *rule = vcs_option_rule(VCS_OWNER_CMAN, "port=");
	const struct conf_option *option = conf_option(conf, "port");
	unsigned int port;

	return option && vcs_option_parse(rule, option->text, &port) ? port : CONF_PORT;
}
