// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests the attributes that each netlink command accepts or rejects, and the extack messages. The
 * attributes pass through the kernel's strict parser.
 */
#include <linux/netlink.h>

#include "vcs/admin/netlink.h"
#include "suite.h"

#define LONG31	"abcdefghijklmnopqrstuvwxyz01234"

static const char *looked_up;	/* the last name passed to vcs_cluster_get() */

struct vcs_cluster *vcs_cluster_get(struct net *net, const char *name)
{
	looked_up = name;
	return NULL;
}

static struct sk_buff *skb;
static struct nlattr *attrs[VCS_A_MAX + 1];
static struct netlink_ext_ack extack;

static int parse_attrs(const struct nla_policy *policy)
{
	memset(&extack, 0, sizeof(extack));
	return nla_parse(attrs, VCS_A_MAX, (struct nlattr *)skb->data,
			 skb->len, policy, &extack);
}

/* Parses a message that consists of one attribute. */
static int parse_one_attr(const struct nla_policy *policy, enum vcs_attr type,
			  const void *data, size_t len)
{
	skb_trim(skb, 0);
	if (nla_put(skb, type, len, data))
		return -ENOSPC;
	return parse_attrs(policy);
}

struct string_case {
	const struct nla_policy *policy;
	enum vcs_attr type;
	const char *text;
	const char *error;	/* NULL: accepted */
};

#define CLUSTER_LENGTH	"CLUSTER must be 1 to 31 characters"
#define CLUSTER_CHARS	"CLUSTER: use letters, digits, '.', '_' and '-' only"
#define RESERVED \
	"CLUSTER: '.', '..' and 'providers' are reserved; choose another name"
#define PROVIDER_LENGTH	"PROVIDER must be 1 to 31 characters"
#define PROVIDER_CHARS	"PROVIDER: use a-z, 0-9, '_' and '-' only"

static const struct string_case string_cases[] = {
	{ vcs_join_nl_policy, VCS_A_CLUSTER, "a", NULL },
	{ vcs_join_nl_policy, VCS_A_CLUSTER, "A.b_c-9", NULL },
	{ vcs_join_nl_policy, VCS_A_CLUSTER, LONG31, NULL },
	{ vcs_join_nl_policy, VCS_A_CLUSTER, LONG31 "5", CLUSTER_LENGTH },
	{ vcs_join_nl_policy, VCS_A_CLUSTER, "", CLUSTER_LENGTH },
	{ vcs_join_nl_policy, VCS_A_CLUSTER, "a/b", CLUSTER_CHARS },
	{ vcs_join_nl_policy, VCS_A_CLUSTER, "a b", CLUSTER_CHARS },
	{ vcs_join_nl_policy, VCS_A_CLUSTER, "\xc3\xa9", CLUSTER_CHARS },
	{ vcs_join_nl_policy, VCS_A_CLUSTER, ".", RESERVED },
	{ vcs_join_nl_policy, VCS_A_CLUSTER, "..", RESERVED },
	{ vcs_join_nl_policy, VCS_A_CLUSTER, "...", NULL },
	{ vcs_join_nl_policy, VCS_A_CLUSTER, "providers", RESERVED },
	{ vcs_leave_nl_policy, VCS_A_CLUSTER, "a/b", CLUSTER_CHARS },
	{ vcs_get_node_nl_policy, VCS_A_CLUSTER, "a/b", CLUSTER_CHARS },
	{ vcs_fence_nl_policy, VCS_A_CLUSTER, "a/b", CLUSTER_CHARS },
	{ vcs_fence_confirm_nl_policy, VCS_A_CLUSTER, "a/b", CLUSTER_CHARS },
	{ vcs_fence_accept_nl_policy, VCS_A_CLUSTER, "a/b", CLUSTER_CHARS },
	{ vcs_fence_done_nl_policy, VCS_A_CLUSTER, "a/b", CLUSTER_CHARS },
	{ vcs_join_nl_policy, VCS_A_PROVIDER, "cman", NULL },
	{ vcs_join_nl_policy, VCS_A_PROVIDER, "", PROVIDER_LENGTH },
	{ vcs_join_nl_policy, VCS_A_PROVIDER, LONG31 "5", PROVIDER_LENGTH },
	{ vcs_join_nl_policy, VCS_A_PROVIDER, "Cman", PROVIDER_CHARS },
	{ vcs_join_nl_policy, VCS_A_PROVIDER, "c.man", PROVIDER_CHARS },
	{ vcs_join_nl_policy, VCS_A_OPTIONS, "", NULL },
	{ vcs_join_nl_policy, VCS_A_OPTIONS, "a=\xc3\xa9,b", NULL },
	{ vcs_join_nl_policy, VCS_A_OPTIONS, "a\nb",
	  "OPTIONS: control characters are not allowed" },
	{ vcs_fence_nl_policy, VCS_A_REASON, "because", NULL },
	{ vcs_fence_nl_policy, VCS_A_REASON, "\x7f",
	  "REASON: control characters are not allowed" },
	{ vcs_fence_done_nl_policy, VCS_A_TEXT, "agent said so", NULL },
	{ vcs_fence_done_nl_policy, VCS_A_TEXT, "\x1b[31m",
	  "TEXT: control characters are not allowed" },
};

static void invalid_string_attr_is_rejected_test(struct kunit *test)
{
	const struct string_case *t;
	int err;

	for (t = string_cases; t < string_cases + ARRAY_SIZE(string_cases); t++) {
		err = parse_one_attr(t->policy, t->type, t->text, strlen(t->text) + 1);
		KUNIT_EXPECT_EQ_MSG(test, err, t->error ? -EINVAL : 0,
				    "'%s'", t->text);
		if (t->error) {
			KUNIT_EXPECT_STREQ(test, extack._msg ?: "",
					   t->error);
			KUNIT_EXPECT_PTR_EQ(test, (void *)extack.bad_attr,
					    (void *)skb->data);
		}
	}
}

/* Strings without a NUL, with two NULs, and one character too long. */
static void unterminated_or_long_string_is_rejected_test(struct kunit *test)
{
	static const struct {
		enum vcs_attr type;
		const struct nla_policy *policy;
		size_t max;
	} longest[] = {
		{ VCS_A_CLUSTER, vcs_join_nl_policy, VCS_NAME_MAX },
		{ VCS_A_PROVIDER, vcs_join_nl_policy, VCS_NAME_MAX },
		{ VCS_A_OPTIONS, vcs_join_nl_policy, VCS_OPTIONS_MAX },
		{ VCS_A_REASON, vcs_fence_nl_policy, VCS_REASON_MAX },
		{ VCS_A_TEXT, vcs_fence_done_nl_policy, VCS_TEXT_MAX },
	};
	char *text = test_alloc(test, VCS_OPTIONS_MAX + 3);
	size_t max;
	int i;

	for (i = 0; i < ARRAY_SIZE(longest); i++) {
		const struct nla_policy *policy = longest[i].policy;
		enum vcs_attr type = longest[i].type;

		max = longest[i].max;
		memset(text, 'a', VCS_OPTIONS_MAX + 2);
		KUNIT_EXPECT_EQ(test, -EINVAL, parse_one_attr(policy, type, text, 1));
		KUNIT_EXPECT_EQ(test, -EINVAL, parse_one_attr(policy, type, text, max));
		text[max + 1] = '\0';
		KUNIT_EXPECT_EQ(test, -EINVAL,
				parse_one_attr(policy, type, text, max + 2));
		text[max] = '\0';
		KUNIT_EXPECT_EQ(test, 0, parse_one_attr(policy, type, text, max + 1));
		KUNIT_EXPECT_EQ(test, -EINVAL,
				parse_one_attr(policy, type, text, max + 2));
		KUNIT_EXPECT_NE(test, 0, parse_one_attr(policy, type, text, 0));
	}
}

static void wrong_key_length_is_rejected_test(struct kunit *test)
{
	static const u8 key[VCS_KEY_LEN + 1];
	int len;

	for (len = 0; len <= VCS_KEY_LEN + 1; len++)
		KUNIT_EXPECT_EQ_MSG(test, len == VCS_KEY_LEN ? 0 : -ERANGE,
				    parse_one_attr(vcs_join_nl_policy, VCS_A_KEY, key, len),
				    "%d bytes", len);
	KUNIT_EXPECT_STREQ(test, extack._msg ?: "", "binary attribute size out of range");
}

static void address_must_be_4_or_16_bytes_test(struct kunit *test)
{
	static const u8 address[17];
	int len;

	for (len = 0; len <= sizeof(address); len++)
		KUNIT_EXPECT_EQ_MSG(test, len == 4 || len == 16 ? 0 : -EINVAL,
				    parse_one_attr(vcs_nodelist_entry_nl_policy, VCS_A_ADDRESS,
						   address, len), "%d bytes", len);
}

/* The policy of JOIN also validates the nested nodelist entries. */
static void nested_node_attrs_are_validated_test(struct kunit *test)
{
	struct nlattr *nest;
	u16 port;

	for (port = 0; port < 2; port++) {
		skb_trim(skb, 0);
		nest = nla_nest_start(skb, VCS_A_NODE);
		KUNIT_ASSERT_NOT_NULL(test, nest);
		KUNIT_ASSERT_EQ(test, 0, nla_put_u16(skb, VCS_A_PORT, port));
		nla_nest_end(skb, nest);
		KUNIT_EXPECT_EQ(test, port ? 0 : -ERANGE,
				parse_attrs(vcs_join_nl_policy));
	}
}

static int parse_u32(const struct nla_policy *policy, enum vcs_attr type, u32 value)
{
	return parse_one_attr(policy, type, &value, sizeof(value));
}

static void out_of_range_integer_is_rejected_test(struct kunit *test)
{
	static const struct attr_range {
		const struct nla_policy *policy;
		enum vcs_attr type;
		u32 min, max;
	} ranges[] = {
		{ vcs_fence_nl_policy, VCS_A_NODEID, 1, U32_MAX },
		{ vcs_fence_confirm_nl_policy, VCS_A_NODEID, 1, U32_MAX },
		{ vcs_fence_done_nl_policy, VCS_A_RESULT, 0, VCS_FENCE_STORAGE },
		{ vcs_fence_accept_nl_policy, VCS_A_TIMEOUT_MS, 0, VCS_FENCE_TIMEOUT_MAX_MS },
		{ vcs_listen_nl_policy, VCS_A_LEVEL, 0, VCS_LEVEL_USER },
		{ vcs_listen_nl_policy, VCS_A_CLIENT_TIMEOUT_MS, 1000, VCS_FENCE_TIMEOUT_MAX_MS },
		{ vcs_set_nodelist_nl_policy, VCS_A_NR_KEYS, 1, 2 },
	};
	const struct nla_policy *accept = vcs_fence_accept_nl_policy;
	const struct attr_range *r;
	u64 id = 1;
	u8 dirty;

	for (r = ranges; r < ranges + ARRAY_SIZE(ranges); r++) {
		KUNIT_EXPECT_EQ(test, 0, parse_u32(r->policy, r->type, r->min));
		KUNIT_EXPECT_EQ(test, 0, parse_u32(r->policy, r->type, r->max));
		if (r->min)
			KUNIT_EXPECT_EQ(test, -ERANGE, parse_u32(r->policy, r->type, r->min - 1));
		if (r->max < U32_MAX)
			KUNIT_EXPECT_EQ(test, -ERANGE, parse_u32(r->policy, r->type, r->max + 1));
		KUNIT_EXPECT_NE(test, 0,
				parse_one_attr(r->policy, r->type, &r->max, sizeof(u32) - 1));
	}
	KUNIT_EXPECT_EQ(test, 0, parse_one_attr(accept, VCS_A_REQUEST, &id, sizeof(id)));
	KUNIT_EXPECT_NE(test, 0, parse_one_attr(accept, VCS_A_REQUEST, &id, sizeof(u32)));
	for (dirty = 0; dirty <= 2; dirty++)
		KUNIT_EXPECT_EQ(test, dirty <= 1 ? 0 : -ERANGE,
				parse_one_attr(vcs_listen_nl_policy, VCS_A_DIRTY, &dirty, 1));
	KUNIT_EXPECT_EQ(test, 0, parse_one_attr(vcs_leave_nl_policy, VCS_A_FORCE, NULL, 0));
	KUNIT_EXPECT_NE(test, 0, parse_one_attr(vcs_leave_nl_policy, VCS_A_FORCE, &id, 1));
}

#define A(name) VCS_A_##name

/* A command accepts only the attributes that are listed for it. */
static void unlisted_attr_is_rejected_test(struct kunit *test)
{
	static const struct {
		const struct nla_policy *policy;
		u8 accepted[10];	/* terminated by 0 */
	} table[] = {
		{ vcs_join_nl_policy,
		  { A(CLUSTER), A(PROVIDER), A(OPTIONS), A(KEY), A(NODE), A(NODELIST_BLOB) } },
		{ vcs_nodelist_entry_nl_policy,
		  { A(NODEID), A(ADDRESS), A(PORT), A(VOTES), A(NODELIST_STATE), A(HAS_STORED),
		    A(LINK), A(OUTDATED) } },
		{ vcs_nodelist_link_nl_policy, { A(LINK_NUMBER), A(ADDRESS), A(LINK_STATE) } },
		{ vcs_set_nodelist_nl_policy,
		  { A(CLUSTER), A(CONFIG_VERSION), A(TWO_NODE), A(NR_KEYS), A(USER_DATA),
		    A(NODE), A(OVERRIDE_QUORUM), A(DELAY_MS), A(FAILURE_TIMEOUT_MS) } },
		{ vcs_nodelist_stored_nl_policy, { A(CLUSTER), A(CONFIG_VERSION), A(DISKS) } },
		{ vcs_unfence_done_nl_policy, { A(CLUSTER), A(INCARNATION) } },
		{ vcs_leave_nl_policy, { A(CLUSTER), A(FORCE) } },
		{ vcs_get_node_nl_policy, { A(CLUSTER) } },
		{ vcs_fence_nl_policy, { A(CLUSTER), A(NODEID), A(INCARNATION), A(REASON) } },
		{ vcs_fence_confirm_nl_policy, { A(CLUSTER), A(NODEID), A(INCARNATION) } },
		{ vcs_fence_accept_nl_policy, { A(CLUSTER), A(REQUEST), A(TIMEOUT_MS) } },
		{ vcs_fence_done_nl_policy,
		  { A(CLUSTER), A(REQUEST), A(COOKIE), A(RESULT), A(TEXT) } },
	};
	int i, type;
	bool listed;

	for (i = 0; i < ARRAY_SIZE(table); i++) {
		for (type = 1; type <= VCS_A_MAX; type++) {
			listed = table[i].policy[type].type != NLA_UNSPEC;
			KUNIT_EXPECT_EQ_MSG(test, listed,
					    !!memchr(table[i].accepted, type,
						     sizeof(table[i].accepted)),
					    "policy %d, attribute %d", i, type);
			if (!listed)
				KUNIT_EXPECT_EQ(test, -EINVAL,
						parse_one_attr(table[i].policy, type,
							       "a", 2));
		}
		KUNIT_EXPECT_EQ(test, -EINVAL, parse_one_attr(table[i].policy,
							      VCS_A_MAX + 1, "a", 2));
	}
}

static void missing_attr_is_named_in_extack_test(struct kunit *test)
{
	static const struct {
		enum vcs_attr type;
		const char *error;
	} table[] = {
		{ VCS_A_CLUSTER, "CLUSTER is missing" },
		{ VCS_A_PROVIDER, "PROVIDER is missing" },
		{ VCS_A_NODEID, "NODEID is missing" },
		{ VCS_A_REQUEST, "REQUEST is missing" },
		{ VCS_A_COOKIE, "COOKIE is missing" },
		{ VCS_A_RESULT, "RESULT is missing" },
	};
	int i;

	for (i = 0; i < ARRAY_SIZE(table); i++) {
		memset(&extack, 0, sizeof(extack));
		KUNIT_EXPECT_EQ(test, -EINVAL,
				vcs_nl_require_attr(attrs, &extack, table[i].type));
		KUNIT_EXPECT_NOT_NULL(test, strstr(extack._msg ?: "",
						   table[i].error));
	}
	/* A dump without attributes has no attribute array. */
	KUNIT_EXPECT_EQ(test, -EINVAL,
			vcs_nl_require_attr(NULL, &extack, VCS_A_CLUSTER));
}

static void failed_cluster_lookup_sets_extack_test(struct kunit *test)
{
	looked_up = NULL;
	KUNIT_EXPECT_EQ(test, -EINVAL,
			PTR_ERR(vcs_nl_cluster_get(&init_net, attrs, &extack)));
	KUNIT_EXPECT_NULL(test, looked_up);
	KUNIT_ASSERT_EQ(test, 0, parse_one_attr(vcs_get_node_nl_policy, VCS_A_CLUSTER, "a",
						2));
	KUNIT_EXPECT_EQ(test, -ENOENT,
			PTR_ERR(vcs_nl_cluster_get(&init_net, attrs, &extack)));
	KUNIT_EXPECT_STREQ(test, looked_up, "a");
	KUNIT_EXPECT_PTR_EQ(test, (void *)extack.bad_attr,
			    (void *)attrs[VCS_A_CLUSTER]);
	KUNIT_EXPECT_NOT_NULL(test, strstr(extack._msg ?: "", "GET_CLUSTER"));
}

static int test_init(struct kunit *test)
{
	memset(attrs, 0, sizeof(attrs));
	skb = alloc_skb(2 * VCS_OPTIONS_MAX, GFP_KERNEL);
	return skb ? 0 : -ENOMEM;
}

static void test_exit(struct kunit *test)
{
	kfree_skb(skb);
}

static struct kunit_case cases[] = {
	KUNIT_CASE(invalid_string_attr_is_rejected_test),
	KUNIT_CASE(unterminated_or_long_string_is_rejected_test),
	KUNIT_CASE(wrong_key_length_is_rejected_test),
	KUNIT_CASE(address_must_be_4_or_16_bytes_test),
	KUNIT_CASE(nested_node_attrs_are_validated_test),
	KUNIT_CASE(out_of_range_integer_is_rejected_test),
	KUNIT_CASE(unlisted_attr_is_rejected_test),
	KUNIT_CASE(missing_attr_is_named_in_extack_test),
	KUNIT_CASE(failed_cluster_lookup_sets_extack_test),
	{}
};

VCS_TEST_SUITE(netlink_policy, cases, .init = test_init, .exit = test_exit);
