// SPDX-License-Identifier: LGPL-2.1-or-later
/* See address.h. */
#include <netinet/in.h>
#include <string.h>
#include "address.h"

void vcsi_put_address(struct vcsi_socket *s, int type,
		      const struct sockaddr_storage *addr)
{
	const struct sockaddr_in6 *in6 = (const struct sockaddr_in6 *)addr;
	const struct sockaddr_in *in = (const struct sockaddr_in *)addr;

	if (addr->ss_family == AF_INET)
		vcsi_put(s, type, &in->sin_addr, sizeof(in->sin_addr));
	else if (addr->ss_family == AF_INET6)
		vcsi_put(s, type, &in6->sin6_addr, sizeof(in6->sin6_addr));
}

struct sockaddr_storage vcsi_get_address(const struct nlattr *attr)
{
	struct sockaddr_storage addr = { 0 };
	struct sockaddr_in6 *in6 = (struct sockaddr_in6 *)&addr;
	struct sockaddr_in *in = (struct sockaddr_in *)&addr;
	int len = attr ? nla_len(attr) : 0;

	if (len == sizeof(in->sin_addr)) {
		in->sin_family = AF_INET;
		memcpy(&in->sin_addr, nla_data(attr), len);
	} else if (len == sizeof(in6->sin6_addr)) {
		in6->sin6_family = AF_INET6;
		memcpy(&in6->sin6_addr, nla_data(attr), len);
	}
	return addr;
}
