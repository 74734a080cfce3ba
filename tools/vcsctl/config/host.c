// SPDX-License-Identifier: GPL-2.0-only
/*
 * Mapping hosts to nodes, and parsing host arguments.
 *
 * The local node is the node whose address is configured on this host. If no node or several nodes
 * match, the host name decides. It is an error if the address and the host name match different
 * nodes, because a wrong node ID would cause the wrong host to be fenced.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <ifaddrs.h>
#include <netdb.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "../../../include/vcs_join_rules.h"
#include "lib/sys/file.h"
#include "lib/cluster/record_dirs.h"
#include "vcsctl/vcsctl.h"
#include "address.h"
#include "conf.h"

/* Maximum number of addresses or nodes listed in an error message. */
#define LISTED_MAX	8

/* Compare host names. "node1.example.org" matches "node1", but not "node1.example.com". */
static bool host_names_match(const char *a, const char *b)
{
	size_t len = strcspn(a, ".");

	if (a[len] && b[strcspn(b, ".")])
		return !strcasecmp(a, b);
	return len && len == strcspn(b, ".") && !strncasecmp(a, b, len);
}

static bool host_has_node_address(const struct conf_host *host, const struct conf_node *node)
{
	size_t len = node->family == AF_INET ? 4 : 16;
	size_t i;

	for (i = 0; i < host->nr_addrs; i++)
		if (node->family && host->addrs[i].family == node->family &&
		    !memcmp(&host->addrs[i].addr, &node->addr, len))
			return true;
	return false;
}

__attribute__((format(printf, 3, 4)))
static void text_append(char *text, size_t len, const char *fmt, ...)
{
	size_t at = strlen(text);
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text + at, len - at, fmt, ap);
	va_end(ap);
}

static void append_node_list(const struct conf *conf, char *text, size_t len)
{
	char address[INET6_ADDRSTRLEN];
	const struct conf_node *node;

	for (node = conf->nodes; node < conf->nodes + conf->nr_nodes; node++) {
		if (node == conf->nodes + LISTED_MAX) {
			text_append(text, len, ", ...");
			return;
		}
		text_append(text, len, "%s %u = %s %s",
			    node == conf->nodes ? "" : ",", node->nodeid,
			    conf_format_address(node->family, &node->addr, address,
						sizeof(address)),
			    node->name);
	}
}

static void describe_unidentified_local_node(const struct conf *conf, const struct conf_host *host,
					     int nr_by_address, char *error, size_t len)
{
	char address[INET6_ADDRSTRLEN];
	size_t i;

	snprintf(error, len,
		 "%s: cannot identify the local node. Host name: %s, addresses:",
		 conf->path, host->name);
	for (i = 0; i < host->nr_addrs && i < LISTED_MAX; i++)
		text_append(error, len, " %s",
			    conf_format_address(host->addrs[i].family,
						&host->addrs[i].addr, address,
						sizeof(address)));
	text_append(error, len, "%s; %s:", i ? "" : " none",
		    nr_by_address ? "several of the configured nodes have one of these addresses" :
				    "none of the configured nodes has one of these addresses");
	append_node_list(conf, error, len);
	text_append(error, len,
		    ". Correct the address, or add \"name = %s\" to this host's [node N] section",
		    host->name);
}

/* Returns @node, or NULL with @error filled in if host name @name belongs to a different node. */
static const struct conf_node *check_host_name_conflict(const struct conf *conf, const char *name,
							const struct conf_node *node,
							char *error, size_t len)
{
	char address[INET6_ADDRSTRLEN];
	const struct conf_node *other;

	if (host_names_match(node->name, name))
		return node;
	for (other = conf->nodes; other < conf->nodes + conf->nr_nodes; other++) {
		if (!host_names_match(other->name, name))
			continue;
		snprintf(error, len,
			 "%s: this host has the name of %s but the address %s of %s, so the wrong host could be fenced. Correct this host's address or host name, or run \"vcsctl node set NODE address=ADDRESS\" on a member",
			 conf->path, format_node_section(other->nodeid, other->name).text,
			 conf_format_address(node->family, &node->addr, address, sizeof(address)),
			 format_node_section(node->nodeid, node->name).text);
		return NULL;
	}
	return node;
}

const struct conf_node *conf_find_node_for_host(const struct conf *conf,
						const struct conf_host *host,
						char *error, size_t len)
{
	const struct conf_node *end = conf->nodes + conf->nr_nodes;
	const struct conf_node *node, *by_address = NULL, *by_name = NULL;
	int nr_by_address = 0, nr_by_name = 0;

	for (node = conf->nodes; node < end; node++) {
		if (!host_has_node_address(host, node))
			continue;
		by_address = node;
		nr_by_address++;
	}
	if (nr_by_address == 1)
		return check_host_name_conflict(conf, host->name, by_address, error, len);
	for (node = conf->nodes; node < end; node++) {
		if (!host_names_match(node->name, host->name) ||
		    (nr_by_address && !host_has_node_address(host, node)))
			continue;
		by_name = node;
		nr_by_name++;
	}
	if (nr_by_name == 1)
		return by_name;
	describe_unidentified_local_node(conf, host, nr_by_address, error, len);
	return NULL;
}

/* Returns false for loopback and link-local addresses, which are not unique to a host. */
static bool address_identifies_host(const struct conf_addr *addr)
{
	if (addr->family == AF_INET)
		return addr->addr.s6_addr[0] != 127;
	return !IN6_IS_ADDR_LOOPBACK(&addr->addr) &&
	       !IN6_IS_ADDR_LINKLOCAL(&addr->addr);
}

static void host_add_address(struct conf_host *host, const struct sockaddr *sa)
{
	struct conf_addr addr = { .family = sa->sa_family };

	if (sa->sa_family == AF_INET)
		memcpy(&addr.addr, &((const struct sockaddr_in *)sa)->sin_addr,
		       sizeof(struct in_addr));
	else if (sa->sa_family == AF_INET6)
		addr.addr = ((const struct sockaddr_in6 *)sa)->sin6_addr;
	else
		return;
	if (address_identifies_host(&addr) && host->nr_addrs <
	    sizeof(host->addrs) / sizeof(*host->addrs))
		host->addrs[host->nr_addrs++] = addr;
}

static bool node_has_local_host_name(const struct conf_node *node)
{
	char name[256] = "";

	gethostname(name, sizeof(name) - 1);
	return host_names_match(node->name, name);
}

const struct conf_node *conf_local_node(const struct conf *conf)
{
	struct conf_host host = { 0 };
	struct ifaddrs *list, *ifa;
	const struct conf_node *node;
	char name[256] = "", error[1024];

	gethostname(name, sizeof(name) - 1);
	host.name = name;
	if (getifaddrs(&list)) {
		vcsctl_fail(VCSCTL_ERROR, "cannot list the local addresses: %s", strerror(errno));
		return NULL;
	}
	for (ifa = list; ifa; ifa = ifa->ifa_next)
		if (ifa->ifa_addr)
			host_add_address(&host, ifa->ifa_addr);
	freeifaddrs(list);
	node = conf_find_node_for_host(conf, &host, error, sizeof(error));
	if (!node)
		vcsctl_fail(VCSCTL_ERROR, "%s", error);
	else if (node->family && !host_has_node_address(&host, node))
		fprintf(stderr,
			"vcsctl: the host name matches %s in %s, but that node's address is not configured on this host. This is expected with NAT; otherwise, correct the address in that file on every node\n",
			format_node_section(node->nodeid, node->name).text, conf->path);
	return node;
}

/*
 * Returns true if this process is in the initial network namespace, or if that cannot be
 * determined. The node ID saved on disk applies only to the initial namespace, because other
 * namespaces may run other nodes on this host.
 */
static bool is_in_init_netns(void)
{
	struct stat own, init;

	return stat("/proc/self/ns/net", &own) || stat("/proc/1/ns/net", &init) ||
	       own.st_ino == init.st_ino;
}

int check_and_save_nodeid(const struct conf *conf, const struct conf_node *self)
{
	char path[sizeof(STATE_DIR) + VCS_NAME_MAX + 16], text[16];
	uint32_t last;

	if (node_has_local_host_name(self) || !is_in_init_netns())
		return VCSCTL_OK;
	snprintf(path, sizeof(path), STATE_DIR "/%s.nodeid", conf->cluster);
	file_read_line(text, sizeof(text), "%s", path);
	last = strtoul(text, NULL, 10);
	if (last == self->nodeid)
		return VCSCTL_OK;
	if (conf_node(conf, last))
		return vcsctl_fail(VCSCTL_ERROR,
				   "%s: this host last joined as %s, but now has the address of %s, so the wrong host could be fenced. Correct this host's address, or run \"vcsctl node set NODE address=ADDRESS\" on a member. If this host has replaced that node, check fence.conf and delete %s",
				   conf->path, conf_format_node_section(conf, last).text,
				   format_node_section(self->nodeid, self->name).text, path);
	snprintf(text, sizeof(text), "%u\n", self->nodeid);
	mkdir(STATE_DIR, 0755);
	if (file_replace(path, text, strlen(text)))
		fprintf(stderr, "vcsctl: cannot record the node ID in %s: %s\n", path,
			strerror(errno));
	return VCSCTL_OK;
}

static bool address_is_routable(const struct sockaddr *sa)
{
	const struct in6_addr *in6 = &((const struct sockaddr_in6 *)sa)->sin6_addr;
	const struct in_addr *in = &((const struct sockaddr_in *)sa)->sin_addr;

	if (sa->sa_family == AF_INET)
		return ntohl(in->s_addr) >> 24 != 127;
	return sa->sa_family == AF_INET6 && !IN6_IS_ADDR_LOOPBACK(in6) &&
	       !IN6_IS_ADDR_LINKLOCAL(in6);
}

static int host_resolve(struct host *host)
{
	const struct addrinfo hints = { .ai_socktype = SOCK_DGRAM };
	struct addrinfo *list, *ai;
	int err = getaddrinfo(host->name, NULL, &hints, &list);

	if (err)
		return vcsctl_fail(VCSCTL_ERROR, "%s: %s; use %s=ADDRESS",
				   host->name, gai_strerror(err), host->name);
	for (ai = list; ai && !address_is_routable(ai->ai_addr); ai = ai->ai_next)
		;
	if (ai)
		getnameinfo(ai->ai_addr, ai->ai_addrlen, host->address,
			    sizeof(host->address), NULL, 0, NI_NUMERICHOST);
	freeaddrinfo(list);
	if (*host->address)
		return VCSCTL_OK;
	return vcsctl_fail(VCSCTL_ERROR,
			   "%s resolves only to loopback or link-local addresses; use %s=ADDRESS",
			   host->name, host->name);
}

static int host_parse_address(struct link_addr *addr, const char *text)
{
	const char *cause = node_address_parse(addr, text);

	return cause ? vcsctl_fail(VCSCTL_USAGE, "\"%s\" %s", text, cause) : VCSCTL_OK;
}

/* Names appear in the commands that vcsctl suggests, so they must mean nothing to a shell. */
static int host_parse_link0(const char *text, struct host *host)
{
	size_t len = strspn(text, VCS_NAME_CHARS);

	if (!strchr(text, '=') && (strpbrk(text, ":/") || !text[strspn(text, "0123456789.")]))
		return host_parse_address(&host->links[0], text);
	if (!len || len >= sizeof(host->name) || *text == '-' || (text[len] && text[len] != '='))
		return vcsctl_fail(VCSCTL_USAGE,
				   "invalid node \"%s\"; expected HOST, ADDRESS or HOST=ADDRESS, where HOST has only letters, digits, dots, hyphens and underscores",
				   text);
	memcpy(host->name, text, len);
	if (text[len])
		return host_parse_address(&host->links[0], text + len + 1);
	return host_resolve(host) ?: host_parse_address(&host->links[0], host->address);
}

int host_parse(const char *text, struct host *host)
{
	char *rest = strdupa(text);
	int ret;

	memset(host, 0, sizeof(*host));
	ret = host_parse_link0(strsep(&rest, ","), host);
	link_addr_text(&host->links[0], host->address);
	for (unsigned int link = 1; rest && !ret; link++) {
		if (link == VCS_LINKS_MAX)
			return vcsctl_fail(VCSCTL_USAGE,
					   "invalid node \"%s\"; expected at most %d additional link addresses, separated by commas",
					   text, VCS_LINKS_MAX - 1);
		ret = host_parse_address(&host->links[link], strsep(&rest, ","));
	}
	return ret;
}
