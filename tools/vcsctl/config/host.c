// SPDX-License-Identifier: GPL-2.0-only
/*
 * Mapping hosts to nodes, and parsing host arguments.
 *
 * The local node is the node whose address is configured on this host. If no node or several nodes
 * match, the host name decides. It is an error if the address and the host name match different
 * nodes, because a wrong node ID would cause the wrong host to be fenced.
 */
#include <ifaddrs.h>
#include <netdb.h>
#include <sys/stat.h>
#include "../../../include/vcs_join_rules.h"
#include "lib/sys/file.h"
#include "lib/sys/record_dirs.h"
#include "conf.h"

#define LISTED_MAX	8	/* addresses or nodes in an error message */

/* Compare host names. "node1.example.org" matches "node1", but not "node1.example.com". */
static bool host_names_match(const char *a, const char *b)
{
	size_t len = strcspn(a, ".");

	if (a[len] && b[strcspn(b, ".")])
		return !strcasecmp(a, b);
	return len && len == strcspn(b, ".") && !strncasecmp(a, b, len);
}

static bool has_address_of(const struct link_addr *addrs, size_t nr,
			   const struct cluster_node *node)
{
	for_each_in(addr, addrs, nr)
		if (link_addr_equal(addr, node->links))
			return true;
	return false;
}

static void describe_unknown_host(const struct conf *conf, const char *name,
				  const struct link_addr *addrs, size_t nr, bool is_ambiguous,
				  struct strbuf *error)
{
	strbuf_add(error, "%s: cannot identify the local node. Host name: %s, addresses:",
		   conf->path, name);
	for (size_t i = 0; i < nr && i < LISTED_MAX; i++)
		strbuf_add(error, " %s", link_addr_format(&addrs[i]).text);
	strbuf_add(error, "%s; %s one of these addresses:", nr ? "" : " none", is_ambiguous ?
		   "several of the configured nodes have" : "none of the configured nodes has");
	for (size_t i = 0; i < conf->nr_nodes && i < LISTED_MAX; i++)
		strbuf_add(error, "%s %u = %s %s", i ? "," : "", conf->nodes[i].nodeid,
			   link_addr_format(conf->nodes[i].links).text, conf->nodes[i].name);
	strbuf_add(error,
		   "%s. Correct the address, or add \"name = %s\" to this host's [node N] section",
		   conf->nr_nodes > LISTED_MAX ? ", ..." : "", name);
}

const struct cluster_node *conf_find_host(const struct conf *conf, const char *name,
					  const struct link_addr *addrs, size_t nr,
					  struct strbuf *error)
{
	const struct cluster_node *by_address = NULL, *by_name = NULL;
	int nr_by_address = 0, nr_by_name = 0;

	conf_for_each_node(node, conf) {
		if (has_address_of(addrs, nr, node)) {
			by_address = node;
			nr_by_address++;
		}
	}
	conf_for_each_node(node, conf) {
		if (host_names_match(node->name, name) &&
		    (nr_by_address < 2 || has_address_of(addrs, nr, node))) {
			by_name = by_name ?: node;
			nr_by_name++;
		}
	}
	if (nr_by_address != 1 && nr_by_name == 1)
		return by_name;
	if (nr_by_address == 1 && (!by_name || host_names_match(by_address->name, name)))
		return by_address;
	if (nr_by_address != 1)
		describe_unknown_host(conf, name, addrs, nr, nr_by_address, error);
	else
		strbuf_add(error,
			   "%s: this host has the name of %s but the address %s of %s, so the wrong host could be fenced. Correct this host's address or host name, or run \"vcsctl node set NODE address=ADDRESS\" on a member",
			   conf->path, node_section(by_name).text,
			   link_addr_format(by_address->links).text, node_section(by_address).text);
	return NULL;
}

static const char *local_host_name(void)
{
	static char name[NODE_NAME_SIZE];

	gethostname(name, sizeof(name) - 1);
	return name;
}

const struct cluster_node *conf_local_node(const struct conf *conf)
{
	autofree struct link_addr *addrs = NULL;
	struct ifaddrs *list;
	DEFINE_STRBUF(error);
	size_t nr = 0;

	if (getifaddrs(&list)) {
		vcsctl_fail(VCSCTL_ERROR, "cannot list the local addresses: %m");
		return NULL;
	}
	for (const struct ifaddrs *entry = list; entry; entry = entry->ifa_next) {
		struct link_addr addr = link_addr_from_sockaddr(entry->ifa_addr);

		if (link_addr_identifies_host(&addr))
			*array_add(addrs, nr) = addr;
	}
	freeifaddrs(list);
	const struct cluster_node *node =
		conf_find_host(conf, local_host_name(), addrs, nr, &error);

	if (!node)
		vcsctl_fail(VCSCTL_ERROR, "%s", error.text);
	else if (!has_address_of(addrs, nr, node))
		fprintf(stderr,
			"vcsctl: the host name matches %s in %s, but that node's address is not configured on this host. This is expected with NAT; otherwise, correct the address in that file on every node\n",
			node_section(node).text, conf->path);
	return node;
}

/* Other network namespaces may run other nodes on this host. In doubt, this is the initial one. */
static bool is_in_init_netns(void)
{
	struct stat own, init;

	return stat("/proc/self/ns/net", &own) || stat("/proc/1/ns/net", &init) ||
	       own.st_ino == init.st_ino;
}

int check_and_save_nodeid(const struct conf *conf, const struct cluster_node *self)
{
	autofree char *path = format(STATE_DIR "/%s.nodeid", conf->cluster);
	autofree char *text = format("%u\n", self->nodeid);
	uint32_t last = file_read_number(0, "%s", path);

	if (last == self->nodeid || host_names_match(self->name, local_host_name()) ||
	    !is_in_init_netns())
		return VCSCTL_OK;
	if (conf_node(conf, last))
		return vcsctl_fail(VCSCTL_ERROR,
				   "%s: this host last joined as %s, but now has the address of %s, so the wrong host could be fenced. Correct this host's address, or run \"vcsctl node set NODE address=ADDRESS\" on a member. If this host has replaced that node, check fence.conf and delete %s",
				   conf->path, conf_format_node_section(conf, last).text,
				   node_section(self).text, path);
	mkdir(STATE_DIR, 0755);
	if (file_replace(path, text, strlen(text)))
		fprintf(stderr, "vcsctl: cannot record the node ID in %s: %m\n", path);
	return VCSCTL_OK;
}

static int host_resolve(const char *name, struct link_addr *addr)
{
	const struct addrinfo hints = { .ai_socktype = SOCK_DGRAM };
	struct addrinfo *list;
	int err = getaddrinfo(name, NULL, &hints, &list);

	if (err)
		return vcsctl_fail(VCSCTL_ERROR, "%s: %s; use %s=ADDRESS", name, gai_strerror(err),
				   name);
	for (struct addrinfo *ai = list; ai && !link_addr_identifies_host(addr); ai = ai->ai_next)
		*addr = link_addr_from_sockaddr(ai->ai_addr);
	freeaddrinfo(list);
	if (link_addr_identifies_host(addr))
		return VCSCTL_OK;
	return vcsctl_fail(VCSCTL_ERROR,
			   "%s resolves only to loopback or link-local addresses; use %s=ADDRESS",
			   name, name);
}

int host_parse_address(const char *text, struct link_addr *addr)
{
	const char *cause = link_addr_parse_typed(addr, text);

	return cause ? vcsctl_fail(VCSCTL_USAGE, "\"%s\" %s", text, cause) : VCSCTL_OK;
}

/* Names appear in the commands that vcsctl suggests, so they must mean nothing to a shell. */
static int host_parse_link0(const char *text, struct cluster_node *node)
{
	size_t len = strspn(text, VCS_NAME_CHARS);

	if (!strchr(text, '=') && (strpbrk(text, ":/") || !text[strspn(text, "0123456789.")]))
		return host_parse_address(text, node->links);
	if (!len || len >= sizeof(node->name) || *text == '-' || (text[len] && text[len] != '='))
		return vcsctl_fail(VCSCTL_USAGE,
				   "invalid node \"%s\"; expected HOST, ADDRESS or HOST=ADDRESS, where HOST has only letters, digits, dots, hyphens and underscores",
				   text);
	memcpy(node->name, text, len);
	return text[len] ? host_parse_address(text + len + 1, node->links) :
			   host_resolve(node->name, node->links);
}

int host_parse(const char *text, struct cluster_node *node)
{
	char *rest = strdupa(text);
	int ret = host_parse_link0(strsep(&rest, ","), node);

	for (unsigned int link = 1; rest && !ret; link++) {
		if (link == VCS_LINKS_MAX)
			return vcsctl_fail(VCSCTL_USAGE,
					   "invalid node \"%s\"; expected at most %d additional link addresses, separated by commas",
					   text, VCS_LINKS_MAX - 1);
		ret = host_parse_address(strsep(&rest, ","), &node->links[link]);
	}
	return ret;
}
