// SPDX-License-Identifier: GPL-2.0-only
#include <errno.h>
#include <ifaddrs.h>
#include <stdarg.h>
#include <string.h>
#include <unistd.h>
#include "conf.h"

/* Maximum number of addresses or nodes listed in an error message. */
#define LISTED_MAX	8

/* "node1" matches "node1.example.org", but "node1.example.com" does not. */
static bool is_same_host(const char *a, const char *b)
{
	size_t len = strcspn(a, ".");

	if (a[len] && b[strcspn(b, ".")])
		return !strcasecmp(a, b);
	return len && len == strcspn(b, ".") && !strncasecmp(a, b, len);
}

static bool is_here(const struct conf_machine *machine,
		    const struct conf_node *node)
{
	size_t len = node->family == AF_INET ? 4 : 16;
	size_t i;

	for (i = 0; i < machine->nr_addrs; i++)
		if (node->family && machine->addrs[i].family == node->family &&
		    !memcmp(&machine->addrs[i].addr, &node->addr, len))
			return true;
	return false;
}

__attribute__((format(printf, 3, 4)))
static void append(char *text, size_t len, const char *fmt, ...)
{
	size_t at = strlen(text);
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text + at, len - at, fmt, ap);
	va_end(ap);
}

static void list_nodes(const struct conf *conf, char *text, size_t len)
{
	char address[INET6_ADDRSTRLEN];
	const struct conf_node *node;

	for (node = conf->nodes; node < conf->nodes + conf->nr_nodes; node++) {
		if (node == conf->nodes + LISTED_MAX) {
			append(text, len, ", ...");
			return;
		}
		append(text, len, "%s %u = %s %s",
		       node == conf->nodes ? "" : ",", node->nodeid,
		       conf_address(node->family, &node->addr, address,
				    sizeof(address)),
		       node->name);
	}
}

static void explain(const struct conf *conf, const struct conf_machine *machine,
		    int here, char *error, size_t len)
{
	char address[INET6_ADDRSTRLEN];
	size_t i;

	snprintf(error, len,
		 "%s: cannot identify the local node. Host name: %s, addresses:",
		 conf->path, machine->name);
	for (i = 0; i < machine->nr_addrs && i < LISTED_MAX; i++)
		append(error, len, " %s",
		       conf_address(machine->addrs[i].family,
				    &machine->addrs[i].addr, address,
				    sizeof(address)));
	append(error, len, "%s; %s of the configured nodes ha%s such an address:",
	       i ? "" : " none", here ? "several" : "none", here ? "ve" : "s");
	list_nodes(conf, error, len);
	append(error, len,
	       ". Correct the address, or add \"name = %s\" to this host's [node N] section",
	       machine->name);
}

/* Returns @node, or NULL if the host name belongs to another node. */
static const struct conf_node *check_host_name(const struct conf *conf, const char *name,
					       const struct conf_node *node,
					       char *error, size_t len)
{
	char address[INET6_ADDRSTRLEN];
	const struct conf_node *other;

	if (is_same_host(node->name, name))
		return node;
	for (other = conf->nodes; other < conf->nodes + conf->nr_nodes; other++) {
		if (!is_same_host(other->name, name))
			continue;
		snprintf(error, len,
			 "%s: this host has the name of node %u (%s) but the address of node %u (%s), so the wrong host could be fenced. Correct its address or host name, or run \"vcsctl set NODE address=ADDRESS\" on a member",
			 conf->path, other->nodeid, name, node->nodeid,
			 conf_address(node->family, &node->addr, address, sizeof(address)));
		return NULL;
	}
	return node;
}

const struct conf_node *conf_find(const struct conf *conf,
				  const struct conf_machine *machine,
				  char *error, size_t len)
{
	const struct conf_node *end = conf->nodes + conf->nr_nodes;
	const struct conf_node *node, *by_address = NULL, *by_name = NULL;
	int here = 0, named = 0;

	for (node = conf->nodes; node < end; node++) {
		if (!is_here(machine, node))
			continue;
		by_address = node;
		here++;
	}
	if (here == 1)
		return check_host_name(conf, machine->name, by_address, error, len);
	for (node = conf->nodes; node < end; node++) {
		if (!is_same_host(node->name, machine->name) ||
		    (here && !is_here(machine, node)))
			continue;
		by_name = node;
		named++;
	}
	if (named == 1)
		return by_name;
	explain(conf, machine, here, error, len);
	return NULL;
}

/* Loopback and link-local addresses are not unique to a host. */
static bool tells(const struct conf_addr *addr)
{
	if (addr->family == AF_INET)
		return addr->addr.s6_addr[0] != 127;
	return !IN6_IS_ADDR_LOOPBACK(&addr->addr) &&
	       !IN6_IS_ADDR_LINKLOCAL(&addr->addr);
}

static void add_address(struct conf_machine *machine, const struct sockaddr *sa)
{
	struct conf_addr addr = { .family = sa->sa_family };

	if (sa->sa_family == AF_INET)
		memcpy(&addr.addr, &((const struct sockaddr_in *)sa)->sin_addr,
		       sizeof(struct in_addr));
	else if (sa->sa_family == AF_INET6)
		addr.addr = ((const struct sockaddr_in6 *)sa)->sin6_addr;
	else
		return;
	if (tells(&addr) && machine->nr_addrs <
	    sizeof(machine->addrs) / sizeof(*machine->addrs))
		machine->addrs[machine->nr_addrs++] = addr;
}

bool conf_has_host_name(const struct conf_node *node)
{
	char name[256] = "";

	gethostname(name, sizeof(name) - 1);
	return is_same_host(node->name, name);
}

const struct conf_node *conf_self(const struct conf *conf)
{
	struct conf_machine machine = { 0 };
	struct ifaddrs *list, *one;
	const struct conf_node *node;
	char name[256] = "", error[1024];

	gethostname(name, sizeof(name) - 1);
	machine.name = name;
	if (getifaddrs(&list)) {
		vcsctl_fail(VCSCTL_ERROR, "cannot list the local addresses: %s",
			    strerror(errno));
		return NULL;
	}
	for (one = list; one; one = one->ifa_next)
		if (one->ifa_addr)
			add_address(&machine, one->ifa_addr);
	freeifaddrs(list);
	node = conf_find(conf, &machine, error, sizeof(error));
	if (!node)
		vcsctl_fail(VCSCTL_ERROR, "%s", error);
	else if (node->family && !is_here(&machine, node))
		fprintf(stderr,
			"vcsctl: the host name matches node %u of %s, but that node's address is not configured on this host; unless NAT is in use, correct the address on every node\n",
			node->nodeid, conf->path);
	return node;
}
