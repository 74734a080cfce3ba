// SPDX-License-Identifier: GPL-2.0-only
/* Converts addresses, and finds the cause if a text is not one. */
#include <arpa/inet.h>
#include <string.h>
#include "lib/sys/text.h"
#include "address.h"

#define INVALID "is not a valid IP address; "

bool link_addr_parse(struct link_addr *addr, const char *text)
{
	*addr = (struct link_addr){ .family = strchr(text, ':') ? AF_INET6 : AF_INET };
	if (inet_pton(addr->family, text, &addr->addr) != 1)
		addr->family = 0;
	return addr->family;
}

static bool is_network_address(const struct link_addr *addr, uint32_t prefix, uint32_t bits)
{
	for (uint32_t bit = prefix; bit < bits; bit++)
		if (addr->addr.s6_addr[bit / 8] & 0x80 >> bit % 8)
			return false;
	/* A point-to-point link uses both of its addresses. */
	return prefix < bits - 1;
}

static const char *find_cause(const char *text)
{
	const char *colon = strchr(text, ':');

	if (strpbrk(text, " ,"))
		return INVALID "give one address for each link";
	if (strchr(text, '%'))
		return INVALID "an address must not depend on an interface";
	if (colon && (strstr(text, "]:") || colon == strrchr(text, ':')))
		return INVALID "set a port with \"port =\"";
	if (colon)
		return INVALID "expected an IPv6 address such as 2001:db8::1";
	if (!text[strspn(text, "0123456789.")])
		return INVALID "expected four numbers from 0 to 255, without leading zeros";
	return INVALID
	       "host names are not accepted, so look up the address with \"getent hosts NAME\"";
}

const char *link_addr_parse_typed(struct link_addr *addr, const char *text)
{
	char *prefix_text = strndupa(text, 256), *ip = strsep(&prefix_text, "/");
	uint32_t prefix, bits;

	if (*ip == '[' && strchr(ip, ']') == ip + strlen(ip) - 1)
		*strchr(ip++, ']') = '\0';
	if (!link_addr_parse(addr, ip))
		return find_cause(ip);
	if (!prefix_text)
		return NULL;
	bits = addr->family == AF_INET ? 32 : 128;
	if (!text_parse_u32(prefix_text, 1, bits, &prefix))
		return "has an invalid prefix length; give only the address";
	return is_network_address(addr, prefix, bits) ?
	       "is a network; give the node's own address in that network" : NULL;
}

const char *link_addr_text(const struct link_addr *addr, char text[INET6_ADDRSTRLEN])
{
	if (!addr->family || !inet_ntop(addr->family, &addr->addr, text, INET6_ADDRSTRLEN))
		*text = '\0';
	return text;
}

struct address_text link_addr_format(const struct link_addr *addr)
{
	struct address_text address;

	link_addr_text(addr, address.text);
	return address;
}

struct link_addr link_addr_from_sockaddr(const void *sockaddr)
{
	const struct sockaddr_in6 *in6 = sockaddr;
	const struct sockaddr_in *in = sockaddr;

	if (in && in->sin_family == AF_INET)
		return (struct link_addr){ AF_INET, .addr.s6_addr32 = { in->sin_addr.s_addr } };
	if (in && in->sin_family == AF_INET6)
		return (struct link_addr){ AF_INET6, in6->sin6_addr };
	return (struct link_addr){};
}

struct sockaddr_storage link_addr_to_sockaddr(const struct link_addr *addr)
{
	struct sockaddr_in6 in6 = { .sin6_family = AF_INET6, .sin6_addr = addr->addr };
	struct sockaddr_in in = { .sin_family = addr->family };
	struct sockaddr_storage storage = { 0 };

	memcpy(&in.sin_addr, &addr->addr, sizeof(in.sin_addr));
	if (addr->family == AF_INET6)
		memcpy(&storage, &in6, sizeof(in6));
	else
		memcpy(&storage, &in, sizeof(in));
	return storage;
}

bool link_addr_equal(const struct link_addr *a, const struct link_addr *b)
{
	return !memcmp(a, b, sizeof(*a));
}

bool link_addr_identifies_host(const struct link_addr *addr)
{
	if (addr->family == AF_INET)
		return addr->addr.s6_addr[0] != IN_LOOPBACKNET;
	return addr->family && !IN6_IS_ADDR_LOOPBACK(&addr->addr) &&
	       !IN6_IS_ADDR_LINKLOCAL(&addr->addr);
}
