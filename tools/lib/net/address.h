/* SPDX-License-Identifier: GPL-2.0-only */
/* An IPv4 or IPv6 address, without a port. */
#ifndef LIB_ADDRESS_H
#define LIB_ADDRESS_H

#include <netinet/in.h>

struct link_addr {
	int family;		/* 0 for no address */
	/* An IPv4 address occupies the first 4 bytes, and the other bytes are zero. */
	struct in6_addr addr;
};

/* Returned by value, so that link_addr_format(addr).text can be passed to printf(). */
struct address_text {
	char text[INET6_ADDRSTRLEN];
};

/* Accepts only a numeric address. */
bool link_addr_parse(struct link_addr *addr, const char *text);
/*
 * Parses what people write: ADDRESS, [ADDRESS], or ADDRESS/PREFIX as "ip address" prints it.
 * Returns NULL, or the end of a sentence that starts with @text and says what is wrong with it.
 */
[[nodiscard]] const char *link_addr_parse_typed(struct link_addr *addr, const char *text);
/* The text is empty if there is no address. */
struct address_text link_addr_format(const struct link_addr *addr);
const char *link_addr_text(const struct link_addr *addr, char text[INET6_ADDRSTRLEN]);

/* @sockaddr may be NULL, or of another family. */
struct link_addr link_addr_from_sockaddr(const void *sockaddr);
struct sockaddr_storage link_addr_to_sockaddr(const struct link_addr *addr);

bool link_addr_equal(const struct link_addr *a, const struct link_addr *b);
/* False for loopback and link-local addresses, which many hosts have. */
bool link_addr_identifies_host(const struct link_addr *addr);

static inline size_t link_addr_len(const struct link_addr *addr)
{
	return addr->family == AF_INET ? sizeof(struct in_addr) : sizeof(struct in6_addr);
}

#endif
