// SPDX-License-Identifier: GPL-2.0-only
#include <arpa/inet.h>
#include <netdb.h>
#include <stdio.h>
#include <string.h>
#include "host.h"
#include "vcsctl.h"

/* Store the canonical form of @text in @host. Returns false if @text is not an address. */
static bool host_set_address(struct host *host, const char *text)
{
	int family = strchr(text, ':') ? AF_INET6 : AF_INET;
	struct in6_addr addr;

	return inet_pton(family, text, &addr) == 1 &&
	       inet_ntop(family, &addr, host->address, sizeof(host->address));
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

int host_parse(const char *text, struct host *host)
{
	const char *equals = strchr(text, '=');
	size_t len = equals ? (size_t)(equals - text) : strlen(text);

	memset(host, 0, sizeof(*host));
	if (!len || len >= sizeof(host->name) || strpbrk(text, " \t\n[];#,"))
		return vcsctl_fail(VCSCTL_USAGE,
				   "invalid node \"%s\"; expected HOST, ADDRESS or HOST=ADDRESS",
				   text);
	if (host_set_address(host, text))
		return VCSCTL_OK;
	snprintf(host->name, sizeof(host->name), "%.*s", (int)len, text);
	if (!equals)
		return host_resolve(host);
	if (host_set_address(host, equals + 1))
		return VCSCTL_OK;
	return vcsctl_fail(VCSCTL_USAGE, "\"%s\": \"%s\" is not a valid IP address", text,
			   equals + 1);
}
