// SPDX-License-Identifier: GPL-2.0-only
/* Parsing a node's address, and finding the cause if it is not one. */
#include <string.h>
#include "lib/sys/text.h"
#include "address.h"

#define INVALID "is not a valid IP address; "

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

const char *node_address_parse(struct link_addr *addr, const char *text)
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
