/* SPDX-License-Identifier: GPL-2.0-only */
/* Helpers for IP addresses in netlink attributes: 4 or 16 bytes, in network byte order. */
#ifndef _VCS_ADDRESS_H
#define _VCS_ADDRESS_H

#include <linux/in.h>
#include <linux/in6.h>
#include <net/netlink.h>

static inline int vcs_address_check(const struct nlattr *attr,
				    struct netlink_ext_ack *extack)
{
	if (nla_len(attr) == sizeof(struct in_addr) ||
	    nla_len(attr) == sizeof(struct in6_addr))
		return 0;
	NL_SET_ERR_MSG_ATTR(extack, attr,
			    "ADDRESS must be 4 or 16 bytes, in network order");
	return -EINVAL;
}

/* Fills the zeroed @addr from @attr and @port. @attr must have passed vcs_address_check(). */
static inline void vcs_address_from_attr(struct sockaddr_storage *addr,
					 const struct nlattr *attr, u16 port)
{
	struct sockaddr_in6 *in6 = (struct sockaddr_in6 *)addr;
	struct sockaddr_in *in = (struct sockaddr_in *)addr;

	if (nla_len(attr) == sizeof(in6->sin6_addr)) {
		in6->sin6_family = AF_INET6;
		in6->sin6_port = htons(port);
		in6->sin6_addr = nla_get_in6_addr(attr);
	} else {
		in->sin_family = AF_INET;
		in->sin_port = htons(port);
		in->sin_addr.s_addr = nla_get_in_addr(attr);
	}
}

/* Adds @addr as an attribute of @type. Adds nothing if the address is unknown. */
static inline int vcs_address_put_attr(struct sk_buff *skb, int type,
				       const struct sockaddr_storage *addr)
{
	switch (addr->ss_family) {
	case AF_INET:
		return nla_put_in_addr(skb, type,
				       ((struct sockaddr_in *)addr)->sin_addr.s_addr);
	case AF_INET6:
		return nla_put_in6_addr(skb, type,
					&((struct sockaddr_in6 *)addr)->sin6_addr);
	default:
		return 0;
	}
}

#endif /* _VCS_ADDRESS_H */
