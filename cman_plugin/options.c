// SPDX-License-Identifier: GPL-2.0-only
/*
 * Parser for the join options, which are listed in options.h. Each error message quotes the
 * offending option and states the remedy.
 */
#include <linux/errno.h>
#include <linux/inet.h>
#include <linux/kernel.h>
#include <linux/parser.h>
#include <linux/slab.h>
#include <linux/sort.h>
#include <linux/string.h>
#include <vcs_join_rules.h>
#include <vcs_private.h>

#include "addr.h"
#include "proto/profile.h"
#include "options.h"

enum cman_opt {
	OPT_NODEID,
	OPT_PORT,
	OPT_HEARTBEAT,
	OPT_DEAD_THRESHOLD,
	OPT_FENCE_DELAY,
	OPT_STALL_TIMEOUT,
	OPT_JOIN_WAIT,
	OPT_TWO_NODE,
	OPT_TIE_BREAKER,
	OPT_WAIT_FOR_ALL,
	OPT_REBOOT_FENCES,
	OPT_WITNESS,
	NR_NUMERIC_OPTS,
	OPT_PEERS = NR_NUMERIC_OPTS,
	OPT_BIND,
	OPT_PROFILE,
	OPT_AUTH,
	OPT_UNKNOWN,
};

static const match_table_t cman_tokens = {
	{ OPT_NODEID, "nodeid=%s" },
	{ OPT_PORT, "port=%s" },
	{ OPT_HEARTBEAT, "heartbeat=%s" },
	{ OPT_DEAD_THRESHOLD, "dead_threshold=%s" },
	{ OPT_FENCE_DELAY, "fence_delay=%s" },
	{ OPT_STALL_TIMEOUT, "stall_timeout=%s" },
	{ OPT_JOIN_WAIT, "join_wait=%s" },
	{ OPT_TWO_NODE, "two_node=%s" },
	{ OPT_TIE_BREAKER, "tie_breaker=%s" },
	{ OPT_WAIT_FOR_ALL, "wait_for_all=%s" },
	{ OPT_REBOOT_FENCES, "reboot_fences=%s" },
	{ OPT_WITNESS, "witness=%s" },
	{ OPT_PEERS, "peers=%s" },
	{ OPT_BIND, "bind=%s" },
	{ OPT_PROFILE, "profile=%s" },
	{ OPT_AUTH, "auth=%s" },
	{ OPT_UNKNOWN, NULL },
};

static const size_t cman_number_offsets[NR_NUMERIC_OPTS] = {
	[OPT_NODEID]		= offsetof(struct cman_join_opts, nodeid),
	[OPT_PORT]		= offsetof(struct cman_join_opts, port),
	[OPT_HEARTBEAT]		= offsetof(struct cman_join_opts, heartbeat_ms),
	[OPT_DEAD_THRESHOLD]	= offsetof(struct cman_join_opts, dead_threshold),
	[OPT_FENCE_DELAY]	= offsetof(struct cman_join_opts, fence_delay_ms),
	[OPT_STALL_TIMEOUT]	= offsetof(struct cman_join_opts, stall_ms),
	[OPT_JOIN_WAIT]		= offsetof(struct cman_join_opts, join_wait),
	[OPT_TWO_NODE]		= offsetof(struct cman_join_opts, two_node),
	[OPT_TIE_BREAKER]	= offsetof(struct cman_join_opts, tie_breaker),
	[OPT_WAIT_FOR_ALL]	= offsetof(struct cman_join_opts, wait_for_all),
	[OPT_REBOOT_FENCES]	= offsetof(struct cman_join_opts, reboot_fences),
	[OPT_WITNESS]		= offsetof(struct cman_join_opts, witness),
};

struct cman_parser {
	struct cman_join_opts *opts;
	unsigned long seen;		/* bitmap of the options parsed so far (enum cman_opt) */
	char *reason;
	size_t reason_len;
};

__printf(2, 3)
static int set_parse_error(struct cman_parser *p, const char *fmt, ...)
{
	va_list args;

	va_start(args, fmt);
	vsnprintf(p->reason, p->reason_len, fmt, args);
	va_end(args);
	return -EINVAL;
}

static int parse_number(struct cman_parser *p, enum cman_opt opt, const char *text)
{
	const struct vcs_option_rule *rule = vcs_option_rule(VCS_OWNER_CMAN, text);
	u32 number;

	if (!vcs_option_parse(rule, text, &number))
		return set_parse_error(p, "\"%s\": must be a number from %u to %u",
				       text, rule->min, rule->max);
	*(u32 *)((u8 *)p->opts + cman_number_offsets[opt]) = number;
	return 0;
}

/* Parse ADDRESS or [ADDRESS], and advance *@text past it. */
static int parse_address(const char **text, union cman_addr *addr)
{
	const char *end;

	memset(addr, 0, sizeof(*addr));
	if (**text == '[') {
		if (!in6_pton(*text + 1, -1, (u8 *)&addr->in6.sin6_addr, ']',
			      &end) || *end != ']')
			return -EINVAL;
		addr->in6.sin6_family = AF_INET6;
		*text = end + 1;
		return cman_addr_is_unicast(addr) ? 0 : -EINVAL;
	}
	if (!in4_pton(*text, strcspn(*text, "/:*"),
		      (u8 *)&addr->in.sin_addr, -1, &end))
		return -EINVAL;
	addr->in.sin_family = AF_INET;
	*text = end;
	return cman_addr_is_unicast(addr) ? 0 : -EINVAL;
}

/* Set the port of all links. This works for IPv6 too: sin6_port has the offset of sin_port. */
static void peer_set_port(struct cman_peer_option *peer, u32 port)
{
	u32 link;

	for (link = 0; link < VCS_LINKS_MAX; link++)
		if (peer->addr[link].sa.sa_family)
			peer->addr[link].in.sin_port = htons(port);
}

/* Parse a number that ends at any character in @stop, and advance *@text past the number. */
static int parse_u32_until_delim(const char **text, const char *stop, u32 min, u32 max,
				 u32 *number)
{
	size_t len = strcspn(*text, stop);
	char digits[12];

	if (len >= sizeof(digits))
		return -EINVAL;
	memcpy(digits, *text, len);
	digits[len] = '\0';
	if (kstrtou32(digits, 10, number) || *number < min || *number > max)
		return -EINVAL;
	*text += len;
	return 0;
}

static int parse_peer(struct cman_parser *p, const char *text)
{
	struct cman_join_opts *opts = p->opts;
	struct cman_peer_option *peer = &opts->peers[opts->nr_peers];
	const char *rest = text;
	u32 port = 0, link = 0;

	if (opts->nr_peers == CMAN_NODES_MAX)
		return set_parse_error(p, "\"peers=\": at most %u nodes are supported",
				       CMAN_NODES_MAX);
	memset(peer, 0, sizeof(*peer));
	peer->votes = 1;
	if (parse_u32_until_delim(&rest, "@", 1, U32_MAX, &peer->nodeid) || *rest != '@')
		goto bad;
	if (peer->nodeid > VCS_NODEID_MAX)
		return set_parse_error(p, "peer \"%s\": the node ID must be at most %u", text,
				       VCS_NODEID_MAX);
	do {
		rest++;
		if (link == VCS_LINKS_MAX || parse_address(&rest, &peer->addr[link++]))
			goto bad;
	} while (*rest == '/');
	if (*rest == ':') {
		rest++;
		if (parse_u32_until_delim(&rest, "*", 1, U16_MAX, &port))
			goto bad;
	}
	peer_set_port(peer, port);
	if (*rest == '*') {
		rest++;
		if (parse_u32_until_delim(&rest, "", 0, CMAN_VOTES_MAX, &peer->votes))
			goto bad;
	}
	if (*rest)
		goto bad;
	opts->nr_peers++;
	return 0;

bad:
	return set_parse_error(p,
			       "peer \"%s\": expected ID@ADDRESS[/...][:PORT][*VOTES] with unicast addresses (IPv6: in brackets, not link-local)",
			       text);
}

static int parse_peers(struct cman_parser *p, char *value)
{
	char *text;
	int err;

	while ((text = strsep(&value, "+"))) {
		err = parse_peer(p, text);
		if (err)
			return err;
	}
	return 0;
}

/* Copy the binary nodelist in @args, which a join request may provide instead of peers=. */
static int copy_peers_from_nodelist(struct cman_parser *p, const struct vcs_join_args *args)
{
	const struct vcs_nodelist_entry *node;
	struct cman_peer_option *peer;
	u32 i;

	if (args->nr_nodes && p->seen & BIT(OPT_PEERS))
		return set_parse_error(p,
				       "\"peers=\": conflicts with the nodelist; specify only one of them");
	if (args->nr_nodes > CMAN_NODES_MAX)
		return set_parse_error(p, "the nodelist has %u nodes; at most %u are supported",
				       args->nr_nodes, CMAN_NODES_MAX);
	for (i = 0; i < args->nr_nodes; i++) {
		node = &args->nodes[i];
		peer = &p->opts->peers[i];
		peer->nodeid = node->nodeid;
		peer->votes = node->votes;
		if (!cman_addrs_from_nodelist_entry(peer->addr, node))
			return set_parse_error(p,
					       "node %u: the address must be unicast and not IPv6 link-local",
					       peer->nodeid);
		if (peer->votes > CMAN_VOTES_MAX)
			return set_parse_error(p, "node %u: at most %u votes are allowed",
					       peer->nodeid, CMAN_VOTES_MAX);
		p->opts->nr_peers++;
	}
	return 0;
}

static int parse_profile(struct cman_parser *p, const char *text,
			 const char *value)
{
	const struct cman_profile *profile = cman_profiles;
	const struct cman_profile *end = profile + ARRAY_SIZE(cman_profiles);

	while (profile < end && strcmp(value, profile->name))
		profile++;
	if (!strcmp(value, "default"))
		profile = cman_profiles;
	if (profile == end)
		return set_parse_error(p, "\"%s\": expected profile=real, virtual or fast",
				       text);
	if (!(p->seen & BIT(OPT_HEARTBEAT)))
		p->opts->heartbeat_ms = profile->heartbeat_ms;
	if (!(p->seen & BIT(OPT_DEAD_THRESHOLD)))
		p->opts->dead_threshold = profile->dead;
	return 0;
}

static int parse_auth(struct cman_parser *p, const char *text,
		      const char *value)
{
	p->opts->no_auth = !strcmp(value, "none");
	if (!p->opts->no_auth && strcmp(value, "key"))
		return set_parse_error(p, "\"%s\": expected auth=key or auth=none", text);
	return 0;
}

static int parse_bind(struct cman_parser *p, const char *text,
		      const char *value)
{
	if (parse_address(&value, &p->opts->bind) || *value)
		return set_parse_error(p,
				       "\"%s\": expected bind=ADDRESS; enclose an IPv6 address in brackets",
				       text);
	return 0;
}

static int parse_string_option(struct cman_parser *p, enum cman_opt opt,
			       const char *text, char *value)
{
	switch (opt) {
	case OPT_PEERS:
		return parse_peers(p, value);
	case OPT_BIND:
		return parse_bind(p, text, value);
	case OPT_PROFILE:
		return parse_profile(p, text, value);
	case OPT_AUTH:
		return parse_auth(p, text, value);
	default:
		return -EINVAL;
	}
}

static int parse_option(struct cman_parser *p, char *text)
{
	substring_t args[MAX_OPT_ARGS];
	enum cman_opt opt;
	char *value;

	opt = match_token(text, cman_tokens, args);
	if (opt == OPT_UNKNOWN)
		return set_parse_error(p, "\"%s\": unknown option or missing value", text);
	if (p->seen & BIT(opt))
		return set_parse_error(p, "\"%s\": option is specified twice", text);
	p->seen |= BIT(opt);
	/* The value extends to the end of @text, so it is NUL-terminated. */
	value = args[0].from;
	if (opt < NR_NUMERIC_OPTS)
		return parse_number(p, opt, text);
	return parse_string_option(p, opt, text, value);
}

static int compare_peers(const void *a, const void *b)
{
	const struct cman_peer_option *x = a, *y = b;

	if (x->nodeid == y->nodeid)
		return 0;
	return x->nodeid < y->nodeid ? -1 : 1;
}

static bool address_is_set_and_equal(const union cman_addr *a, const union cman_addr *b)
{
	return a->sa.sa_family && cman_addr_equal(a, b);
}

static int check_duplicate_peers(struct cman_parser *p)
{
	struct cman_join_opts *opts = p->opts;
	struct cman_peer_option *peers = opts->peers;
	u32 i, j;

	for (i = 0; i < opts->nr_peers; i++) {
		for (j = 0; j < i; j++) {
			if (peers[i].nodeid == peers[j].nodeid)
				return set_parse_error(p, "\"peers=\": duplicate node ID %u",
						       peers[i].nodeid);
			if (address_is_set_and_equal(&peers[i].addr[0], &peers[j].addr[0]))
				return set_parse_error(p,
						       "\"peers=\": the peers at positions %u and %u have the same address",
						       j + 1, i + 1);
		}
	}
	return 0;
}

/* With bind=, there is only one socket, so allow only link 0 and that socket's address family. */
static int check_bind_option(struct cman_parser *p)
{
	const struct cman_join_opts *opts = p->opts;
	u32 i;

	for (i = 0; opts->bind.sa.sa_family && i < opts->nr_peers; i++) {
		const union cman_addr *addr = opts->peers[i].addr;

		if (memchr_inv(&addr[1], 0, (VCS_LINKS_MAX - 1) * sizeof(*addr)))
			return set_parse_error(p,
					       "\"bind=\": cannot be used with more than one link");
		if (addr[0].sa.sa_family != opts->bind.sa.sa_family)
			return set_parse_error(p,
					       "\"bind=\": node %u in peers= has a different address family",
					       opts->peers[i].nodeid);
	}
	return 0;
}

/*
 * If peers= omits the local node, add an entry that has no address. If peers= lists the local node,
 * listen on the listed port, because the other nodes send to that port.
 */
static int find_or_add_local_node(struct cman_parser *p)
{
	struct cman_join_opts *opts = p->opts;
	u32 i;

	for (i = 0; i < opts->nr_peers; i++) {
		if (opts->peers[i].nodeid != opts->nodeid)
			continue;
		opts->port = ntohs(opts->peers[i].addr[0].in.sin_port);
		return 0;
	}
	if (opts->nr_peers == CMAN_NODES_MAX)
		return set_parse_error(p, "\"peers=\": at most %u nodes are supported",
				       CMAN_NODES_MAX);
	memset(&opts->peers[i], 0, sizeof(opts->peers[i]));
	opts->peers[i].nodeid = opts->nodeid;
	opts->peers[i].votes = 1;
	opts->nr_peers++;
	return 0;
}

static int check_votes_and_sort_peers(struct cman_parser *p)
{
	struct cman_join_opts *opts = p->opts;
	u32 i, votes = 0;

	for (i = 0; i < opts->nr_peers; i++)
		votes += opts->peers[i].votes;
	if (!votes)
		return set_parse_error(p, "\"peers=\": no node has a vote");
	if (opts->two_node && (opts->nr_peers != 2 || votes != 2))
		return set_parse_error(p,
				       "\"two_node=1\": requires two nodes in peers= with one vote each");
	sort(opts->peers, opts->nr_peers, sizeof(opts->peers[0]),
	     compare_peers, NULL);
	return 0;
}

static int validate_and_complete_options(struct cman_parser *p)
{
	struct cman_join_opts *opts = p->opts;
	u32 i;
	int err;

	if (!opts->nodeid)
		return set_parse_error(p, "\"nodeid=\" is missing: specify the ID of this node");
	if (!opts->nr_peers)
		return set_parse_error(p,
				       "\"peers=\" is missing: list the other nodes as ID@ADDRESS+..., or use a configuration file with vcsctl cluster up");
	for (i = 0; i < opts->nr_peers; i++) {
		if (!opts->peers[i].addr[0].in.sin_port)
			peer_set_port(&opts->peers[i], opts->port);
	}
	err = check_duplicate_peers(p);
	if (!err)
		err = check_bind_option(p);
	if (!err)
		err = find_or_add_local_node(p);
	if (!err)
		err = check_votes_and_sort_peers(p);
	if (!(p->seen & BIT(OPT_WAIT_FOR_ALL)))
		opts->wait_for_all = opts->two_node;
	return err;
}

/**
 * cman_join_opts_parse() - parse and validate the join options
 * @opts: result; completely overwritten
 * @args: comma-separated key=value options, and optionally a nodelist
 * @reason: on -EINVAL, receives the offending option and the remedy
 * @reason_len: size of @reason
 *
 * Context: Process context. May sleep.
 * Return: 0, -EINVAL or -ENOMEM.
 */
int cman_join_opts_parse(struct cman_join_opts *opts, const struct vcs_join_args *args,
			 char *reason, size_t reason_len)
{
	struct cman_parser parser = {
		.opts = opts, .reason = reason, .reason_len = reason_len,
	};
	char *copy, *rest, *opt;
	int err = 0;

	reason[0] = '\0';
	memset(opts, 0, sizeof(*opts));
	opts->port = CMAN_PORT_DEFAULT;
	opts->heartbeat_ms = cman_profiles[0].heartbeat_ms;
	opts->dead_threshold = cman_profiles[0].dead;
	opts->fence_delay_ms = 8000;
	opts->stall_ms = 30000;
	opts->join_wait = 60;
	opts->tie_breaker = 1;
	if (args->blob) {
		opts->blob = args->blob->data;
		opts->blob_len = args->blob->len;
	}

	copy = kstrdup(args->options, GFP_KERNEL);
	if (!copy)
		return -ENOMEM;
	rest = copy;
	while (!err && (opt = strsep(&rest, ","))) {
		if (*opt)
			err = parse_option(&parser, opt);
	}
	if (!err)
		err = copy_peers_from_nodelist(&parser, args);
	if (!err)
		err = validate_and_complete_options(&parser);
	kfree(copy);
	return err;
}
