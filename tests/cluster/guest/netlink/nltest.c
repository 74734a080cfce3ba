// SPDX-License-Identifier: GPL-2.0-only
/*
 * nltest: send every kind of malformed or forbidden request to the netlink family
 * "vcs", and check the errno and the error message of each. Needs root, vcs.ko
 * and no cluster. Prints the failures and the totals.
 */
#include <errno.h>
#include <grp.h>
#include <linux/capability.h>
#include <netlink/genl/genl.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>
#include "nl.h"

#define NOBODY	65534
#define LONG32	"abcdefghijklmnopqrstuvwxyzabcdef"

static struct vcsnl nl;
static int passed, failed;

static void report_result(const char *name, bool good, int err, const char *text)
{
	if (good) {
		passed++;
		return;
	}
	failed++;
	printf("FAIL %s: errno %d (%s), \"%s\"\n", name, err, strerror(err), text);
}

/* One attribute of a request; the last of a list has type 0. */
struct attr {
	int type;
	int len;
	const void *data;
};

#define STR(_type, text)	{ VCS_A_##_type, sizeof(text), (text) }
/* A string attribute without the terminating NUL. */
#define RAW(_type, text)	{ VCS_A_##_type, sizeof(text) - 1, (text) }
#define NUM(_type, ctype, n)	{ VCS_A_##_type, sizeof(ctype), &(ctype) { n } }
#define OK_CLUSTER		STR(CLUSTER, "nltest")
#define OK_NODEID		NUM(NODEID, uint32_t, 3)
#define OK_REQUEST		NUM(REQUEST, uint64_t, 99)
#define OK_COOKIE		NUM(COOKIE, uint64_t, 99)
#define OK_RESULT		NUM(RESULT, uint32_t, 1)
#define OK_LISTENER		STR(LISTENER, "dlm:nltest")

struct test {
	const char *name;
	int cmd;
	int flags;
	int err;
	const char *message;	/* expected in the error message */
	struct attr attrs[6];
};

static struct nl_msg *build_request(const struct test *test)
{
	struct nl_msg *msg = vcsnl_request(&nl, test->cmd, test->flags);
	const struct attr *attr;

	for (attr = test->attrs; attr->type; attr++)
		vcsnl_put_data(msg, attr->type, attr->data, attr->len);
	return msg;
}

static void run_test_case(const struct test *test)
{
	struct vcsnl_error e = { 0 };

	vcsnl_call(&nl, build_request(test), NULL, NULL, &e);
	report_result(test->name, e.err == test->err &&
		      (!test->err || strstr(e.text, test->message)), e.err, e.text);
}

#define JOIN(_name, _err, _message, ...) \
	{ "join: " _name, VCS_CMD_JOIN, 0, _err, _message, { __VA_ARGS__ } }
#define DO(_cmd, _name, _err, _message, ...) \
	{ #_cmd ": " _name, VCS_CMD_##_cmd, 0, _err, _message, { __VA_ARGS__ } }
#define DUMP(_cmd, _name, _err, _message, ...) \
	{ #_cmd " dump: " _name, VCS_CMD_##_cmd, NLM_F_DUMP, _err, _message, \
	  { __VA_ARGS__ } }

static const char long_options[VCS_OPTIONS_MAX + 2] = { [0 ... VCS_OPTIONS_MAX] = 'x' };
static const char text200[200] = { [0 ... 198] = 'x' };
static const char key33[33];

static const struct test malformed[] = {
	JOIN("nothing", EINVAL, "CLUSTER is missing", { 0 }),
	JOIN("no provider", EINVAL, "PROVIDER is missing", OK_CLUSTER),
	JOIN("empty attribute", ERANGE, "CLUSTER", { VCS_A_CLUSTER, 0, NULL }),
	JOIN("empty name", EINVAL, "CLUSTER must be 1 to 31", STR(CLUSTER, ""), STR(PROVIDER, "x")),
	JOIN("long name", EINVAL, "CLUSTER must be 1 to 31", STR(CLUSTER, LONG32),
	     STR(PROVIDER, "x")),
	JOIN("unterminated name", EINVAL, "CLUSTER: string must be NUL-terminated",
	     RAW(CLUSTER, "abc"), STR(PROVIDER, "x")),
	JOIN("name with an embedded NUL", EINVAL, "CLUSTER: string must be NUL-terminated",
	     STR(CLUSTER, "a\0b"), STR(PROVIDER, "x")),
	JOIN("slash", EINVAL, "CLUSTER: use letters", STR(CLUSTER, "a/b"), STR(PROVIDER, "x")),
	JOIN("not ASCII", EINVAL, "CLUSTER: use letters", STR(CLUSTER, "\xc3\xa4"),
	     STR(PROVIDER, "x")),
	JOIN("dots", EINVAL, "CLUSTER: '.'", STR(CLUSTER, ".."), STR(PROVIDER, "x")),
	JOIN("reserved", EINVAL, "reserved", STR(CLUSTER, "providers"), STR(PROVIDER, "x")),
	JOIN("provider in capitals", EINVAL, "PROVIDER: use a-z", OK_CLUSTER,
	     STR(PROVIDER, "Cman")),
	JOIN("empty provider", EINVAL, "PROVIDER must be", OK_CLUSTER, STR(PROVIDER, "")),
	JOIN("long provider", EINVAL, "PROVIDER must be", OK_CLUSTER, STR(PROVIDER, LONG32)),
	JOIN("long options", EINVAL, "OPTIONS must be at most 4095", OK_CLUSTER, STR(PROVIDER, "x"),
	     { VCS_A_OPTIONS, sizeof(long_options), long_options }),
	JOIN("newline in options", EINVAL, "OPTIONS: control", OK_CLUSTER, STR(PROVIDER, "x"),
	     STR(OPTIONS, "a=1\nb=2")),
	JOIN("bad core option", EINVAL, "fence_timeout=soon", OK_CLUSTER, STR(PROVIDER, "x"),
	     STR(OPTIONS, "nodeid=1,fence_timeout=soon")),
	JOIN("short key", ERANGE, "KEY: binary attribute size", OK_CLUSTER, STR(PROVIDER, "x"),
	     { VCS_A_KEY, 31, key33 }),
	JOIN("long key", ERANGE, "KEY: binary attribute size", OK_CLUSTER, STR(PROVIDER, "x"),
	     { VCS_A_KEY, 33, key33 }),
	JOIN("empty key", ERANGE, "KEY", OK_CLUSTER, STR(PROVIDER, "x"), { VCS_A_KEY, 0, key33 }),
	JOIN("foreign attribute", EINVAL, "NODEID", OK_CLUSTER, OK_NODEID),
	JOIN("unknown attribute", EINVAL, "nknown attribute", OK_CLUSTER,
	     { VCS_A_MAX + 1, 4, text200 }),

	DO(LEAVE, "nothing", EINVAL, "CLUSTER is missing", { 0 }),
	DO(LEAVE, "unknown", ENOENT, "CLUSTER: no such cluster", OK_CLUSTER),
	DO(LEAVE, "flag with a value", ERANGE, "FORCE", OK_CLUSTER, NUM(FORCE, uint32_t, 1)),
	DO(GET_CLUSTER, "nothing", EINVAL, "CLUSTER is missing", { 0 }),
	DO(GET_CLUSTER, "unknown", ENOENT, "CLUSTER: no such cluster", OK_CLUSTER),
	DUMP(GET_CLUSTER, "with a name", EINVAL, "CLUSTER: not valid in a dump", OK_CLUSTER),
	DUMP(GET_CLUSTER, "good", 0, "", { 0 }),
	DUMP(GET_PROVIDER, "good", 0, "", { 0 }),
	DUMP(GET_PROVIDER, "with an attribute", EINVAL, "CLUSTER", OK_CLUSTER),
	DUMP(GET_NODE, "nothing", EINVAL, "CLUSTER is missing", { 0 }),
	DUMP(GET_NODE, "unknown", ENOENT, "CLUSTER: no such cluster", OK_CLUSTER),
	DUMP(GET_LISTENER, "nothing", 0, "", { 0 }),
	DUMP(GET_LISTENER, "unknown", ENOENT, "CLUSTER: no", OK_CLUSTER),
	DUMP(GET_GROUP, "nothing", EINVAL, "CLUSTER is missing", { 0 }),
	DUMP(GET_GROUP, "unknown", ENOENT, "CLUSTER: no", OK_CLUSTER),
	DUMP(GET_FENCE, "nothing", EINVAL, "CLUSTER is missing", { 0 }),
	DUMP(GET_FENCE, "unknown", ENOENT, "CLUSTER: no such cluster", OK_CLUSTER),
	DUMP(GET_FENCE_METHOD, "nothing", EINVAL, "CLUSTER is missing", { 0 }),
	DUMP(GET_LOG, "nothing", EINVAL, "CLUSTER is missing", { 0 }),
	DUMP(GET_LOG, "unknown", ENOENT, "CLUSTER: no such cluster", OK_CLUSTER),
	DUMP(GET_LOG, "bad name", EINVAL, "CLUSTER: use", STR(CLUSTER, "*")),
	DUMP(JOIN, "not possible", EOPNOTSUPP, "", OK_CLUSTER),
	DO(GET_NODE, "no dump", EOPNOTSUPP, "", OK_CLUSTER),

	DO(GET_NODELIST, "unknown", ENOENT, "CLUSTER: no", OK_CLUSTER),
	DO(SET_NODELIST, "nothing", EINVAL, "CONFIG_VERSION is missing", OK_CLUSTER),
	DO(SET_NODELIST, "no key count", EINVAL, "NR_KEYS is missing", OK_CLUSTER,
	   NUM(CONFIG_VERSION, uint64_t, 0)),
	DO(SET_NODELIST, "no key", ERANGE, "NR_KEYS", OK_CLUSTER, NUM(NR_KEYS, uint32_t, 0)),
	DO(SET_NODELIST, "three keys", ERANGE, "NR_KEYS", OK_CLUSTER, NUM(NR_KEYS, uint32_t, 3)),
	DO(SET_NODELIST, "empty node", EINVAL, "NODEID is missing",
	   NUM(CONFIG_VERSION, uint64_t, 0), NUM(NR_KEYS, uint32_t, 1),
	   { VCS_A_NODE | NLA_F_NESTED, 0, "" }),
	DO(SET_NODELIST, "reply attribute", EINVAL, "HAS_STORED is valid",
	   NUM(CONFIG_VERSION, uint64_t, 0), NUM(NR_KEYS, uint32_t, 1),
	   { VCS_A_NODE | NLA_F_NESTED, NLA_HDRLEN,
	     &(struct nlattr){ NLA_HDRLEN, VCS_A_HAS_STORED } }),
	DO(SET_NODELIST, "unknown", ENOENT, "CLUSTER: no", OK_CLUSTER,
	   NUM(CONFIG_VERSION, uint64_t, 0), NUM(NR_KEYS, uint32_t, 1)),
	DO(NODELIST_STORED, "incomplete", EINVAL, "CONFIG_VERSION is missing", OK_CLUSTER),
	DO(UNFENCE_DONE, "incomplete", EINVAL, "INCARNATION is missing", OK_CLUSTER),

	DO(FENCE, "nothing", EINVAL, "NODEID is missing", { 0 }),
	DO(FENCE, "no cluster", EINVAL, "CLUSTER is missing", OK_NODEID),
	DO(FENCE, "unknown", ENOENT, "CLUSTER: no", OK_CLUSTER, OK_NODEID),
	DO(FENCE, "short incarnation", EINVAL, "INCARNATION", OK_CLUSTER, OK_NODEID,
	   NUM(INCARNATION, uint32_t, 1)),
	DO(FENCE, "node 0", ERANGE, "NODEID: integer out of range", OK_CLUSTER,
	   NUM(NODEID, uint32_t, 0)),
	DO(FENCE, "short node ID", EINVAL, "NODEID", OK_CLUSTER, NUM(NODEID, uint16_t, 3)),
	DO(FENCE, "long node ID", EINVAL, "NODEID", OK_CLUSTER, NUM(NODEID, uint64_t, 3)),
	DO(FENCE, "long reason", EINVAL, "REASON must be", OK_CLUSTER, OK_NODEID,
	   { VCS_A_REASON, sizeof(text200), text200 }),
	DO(FENCE, "escape in reason", EINVAL, "REASON: control", OK_CLUSTER, OK_NODEID,
	   STR(REASON, "\033[2J")),
	DO(FENCE_CONFIRM, "nothing", EINVAL, "NODEID is missing", { 0 }),
	DO(FENCE_CONFIRM, "unknown", ENOENT, "CLUSTER: no", OK_CLUSTER, OK_NODEID),
	DO(FENCE_CONFIRM, "with a reason", EINVAL, "REASON", OK_CLUSTER, OK_NODEID,
	   STR(REASON, "x")),
	DO(FENCE_ACCEPT, "nothing", EINVAL, "CLUSTER is missing", { 0 }),
	DO(FENCE_ACCEPT, "no request", EINVAL, "REQUEST is missing", OK_CLUSTER),
	DO(FENCE_ACCEPT, "short request", EINVAL, "REQUEST", OK_CLUSTER, NUM(REQUEST, uint32_t, 3)),
	DO(FENCE_ACCEPT, "unknown", ENOENT, "REQUEST: no such fence request", OK_CLUSTER,
	   OK_REQUEST),
	DO(FENCE_DONE, "no cookie", EINVAL, "COOKIE is missing", OK_CLUSTER, OK_REQUEST, OK_RESULT),
	DO(FENCE_DONE, "no result", EINVAL, "RESULT is missing", OK_CLUSTER, OK_REQUEST, OK_COOKIE),
	DO(FENCE_DONE, "no request", EINVAL, "REQUEST is missing", OK_CLUSTER, OK_COOKIE,
	   OK_RESULT),
	DO(FENCE_DONE, "impossible result", ERANGE, "RESULT: integer out of range", OK_CLUSTER,
	   OK_REQUEST, OK_COOKIE, NUM(RESULT, uint32_t, 4)),
	DO(FENCE_DONE, "long text", EINVAL, "TEXT must be", OK_CLUSTER, OK_REQUEST, OK_COOKIE,
	   OK_RESULT, { VCS_A_TEXT, sizeof(text200), text200 }),
	DO(FENCE_DONE, "ended request", ESTALE, "REQUEST: the fence request has already ended",
	   OK_CLUSTER, OK_REQUEST, OK_COOKIE, OK_RESULT),
	DO(FENCE_READY, "from user space", EOPNOTSUPP, "", OK_CLUSTER),
	DO(LISTEN, "nothing", EINVAL, "LISTENER is missing", { 0 }),
	DO(LISTEN, "no cluster", EINVAL, "CLUSTER is missing", OK_LISTENER),
	DO(LISTEN, "unknown", ENOENT, "CLUSTER: no", OK_CLUSTER, OK_LISTENER),
	DO(LISTEN, "empty name", EINVAL, "LISTENER must be", OK_CLUSTER, STR(LISTENER, "")),
	DO(LISTEN, "bad name", EINVAL, "LISTENER: use", OK_CLUSTER, STR(LISTENER, "a/b")),
	DO(LISTEN, "observer", ERANGE, "LEVEL", OK_CLUSTER, OK_LISTENER,
	   NUM(LEVEL, uint32_t, VCS_LEVEL_OBSERVER)),
	DO(LISTEN, "attribute of FENCE_DONE", EINVAL, "RESULT", OK_CLUSTER, OK_LISTENER, OK_RESULT),
	DO(LISTEN, "timeout too short", ERANGE, "CLIENT_TIMEOUT_MS", OK_CLUSTER, OK_LISTENER,
	   NUM(CLIENT_TIMEOUT_MS, uint32_t, 999)),
	DO(LISTENER_NEXT, "no cookie", EINVAL, "COOKIE is missing", { 0 }),
	DO(LISTENER_NEXT, "cookie 0", ESTALE, "COOKIE: unknown client", NUM(COOKIE, uint64_t, 0)),
	DO(LISTENER_NEXT, "guessed cookie", ESTALE, "COOKIE: unknown client", OK_COOKIE),
	DO(LISTENER_OP, "no operation", EINVAL, "OP is missing", OK_COOKIE),
	DO(LISTENER_OP, "unknown operation", ERANGE, "OP", OK_COOKIE,
	   NUM(OP, uint32_t, VCS_LISTENER_OP_SET_WAITING_FOR + 1)),
	DO(LISTENER_OP, "DONE without a sequence number", EINVAL, "RECOVERY_SEQ is missing",
	   OK_COOKIE, NUM(OP, uint32_t, VCS_LISTENER_OP_DONE)),
	DO(LISTENER_OP, "no wait cause", EINVAL, "WAITING_FOR is missing", OK_COOKIE,
	   NUM(OP, uint32_t, VCS_LISTENER_OP_SET_WAITING_FOR)),
	DO(LISTENER_OP, "invalid wait cause", EINVAL, "WAITING_FOR: use", OK_COOKIE,
	   NUM(OP, uint32_t, VCS_LISTENER_OP_SET_WAITING_FOR), STR(WAITING_FOR, "node 2")),
	DO(LISTENER_OP, "empty message", ERANGE, "DATA: binary attribute size", OK_COOKIE,
	   NUM(OP, uint32_t, VCS_LISTENER_OP_SEND), { VCS_A_DATA, 0, "" }),
	DO(LISTENER_OP, "guessed cookie", ESTALE, "COOKIE: unknown client", OK_COOKIE,
	   NUM(OP, uint32_t, VCS_LISTENER_OP_LEAVE)),
	DO(LISTENER_READY, "from user space", EOPNOTSUPP, "", OK_CLUSTER),
	DO(EVENT, "from user space", EOPNOTSUPP, "", OK_CLUSTER),
	{ "unknown command", 200, 0, EOPNOTSUPP, "", { OK_CLUSTER } },
};

/* A FENCE_DONE from a socket that has not accepted any fence request. */
static const struct test not_accepting_daemon =
	DO(FENCE_DONE, "from another socket", EPERM, "COOKIE: does not match",
	   OK_CLUSTER, OK_REQUEST, OK_COOKIE, OK_RESULT);

static const struct test mutating[] = {
	JOIN("good", EPERM, "requires CAP_SYS_ADMIN", OK_CLUSTER, STR(PROVIDER, "x")),
	JOIN("malformed", EPERM, "requires CAP_SYS_ADMIN", { 0 }),
	DO(LEAVE, "good", EPERM, "requires CAP_SYS_ADMIN", OK_CLUSTER),
	DO(FENCE, "good", EPERM, "requires CAP_SYS_ADMIN", OK_CLUSTER, OK_NODEID),
	DO(FENCE_CONFIRM, "good", EPERM, "requires CAP_SYS_ADMIN", OK_CLUSTER,
	   OK_NODEID),
	DO(FENCE_ACCEPT, "good", EPERM, "requires CAP_SYS_ADMIN", OK_CLUSTER,
	   OK_REQUEST),
	DO(FENCE_DONE, "good", EPERM, "requires CAP_SYS_ADMIN", OK_CLUSTER,
	   OK_REQUEST, OK_COOKIE, OK_RESULT),
	DO(LISTEN, "good", EPERM, "requires CAP_SYS_ADMIN", OK_CLUSTER,
	   OK_LISTENER),
	DO(LISTENER_NEXT, "good", EPERM, "requires CAP_SYS_ADMIN", OK_COOKIE),
	DO(LISTENER_OP, "good", EPERM, "requires CAP_SYS_ADMIN", OK_COOKIE,
	   NUM(OP, uint32_t, VCS_LISTENER_OP_LEAVE)),
	DO(GET_NODELIST, "good", EPERM, "requires CAP_SYS_ADMIN", OK_CLUSTER),
	DO(SET_NODELIST, "good", EPERM, "requires CAP_SYS_ADMIN", OK_CLUSTER),
	DO(UNFENCE_DONE, "good", EPERM, "requires CAP_SYS_ADMIN", OK_CLUSTER),
	DO(NODELIST_STORED, "good", EPERM, "requires CAP_SYS_ADMIN", OK_CLUSTER),
};

static const struct test harmless[] = {
	DUMP(GET_CLUSTER, "unprivileged", 0, "", { 0 }),
	DUMP(GET_PROVIDER, "unprivileged", 0, "", { 0 }),
	DUMP(GET_NODE, "unprivileged", ENOENT, "CLUSTER: no", OK_CLUSTER),
	DUMP(GET_LISTENER, "unprivileged", ENOENT, "CLUSTER: no", OK_CLUSTER),
	DUMP(GET_GROUP, "unprivileged", ENOENT, "CLUSTER: no", OK_CLUSTER),
	DUMP(GET_FENCE, "unprivileged", ENOENT, "CLUSTER: no", OK_CLUSTER),
	DUMP(GET_FENCE_METHOD, "unprivileged", ENOENT, "CLUSTER: no", OK_CLUSTER),
	DUMP(GET_LOG, "unprivileged", ENOENT, "CLUSTER: no", OK_CLUSTER),
};

#define SEND_ALL(tests)							\
	do {								\
		size_t i_;						\
		for (i_ = 0; i_ < sizeof(tests) / sizeof(*(tests)); i_++) \
			run_test_case(&(tests)[i_]);			\
	} while (0)

static void reopen_socket(void)
{
	struct vcsnl_error e;

	if (nl.sock)
		vcsnl_close(&nl);
	if (!vcsnl_open(&nl, &e))
		return;
	printf("FAIL cannot open the netlink socket: %s\n", e.text);
	exit(1);
}

static void check_subscribe(const char *name, const char *group, int err)
{
	struct vcsnl_error e = { 0 };
	struct vcsnl other;

	if (!vcsnl_open(&other, &e))
		vcsnl_subscribe(&other, group, &e);
	report_result(name, e.err == err, e.err, e.text);
	vcsnl_close(&other);
}

static int count_messages(struct nl_msg *msg, void *arg)
{
	(void)msg;
	++*(int *)arg;
	return NL_OK;
}

/* The family must support policy dumps. */
static void test_policy_dump(void)
{
	struct nl_msg *msg = nlmsg_alloc();
	struct nl_sock *sock = nl_socket_alloc();
	int nr = 0;

	genl_connect(sock);
	nl_socket_modify_cb(sock, NL_CB_VALID, NL_CB_CUSTOM, count_messages, &nr);
	genlmsg_put(msg, NL_AUTO_PORT, NL_AUTO_SEQ, GENL_ID_CTRL, 0,
		    NLM_F_REQUEST | NLM_F_DUMP, CTRL_CMD_GETPOLICY, 2);
	nla_put_string(msg, CTRL_ATTR_FAMILY_NAME, VCS_GENL_NAME);
	nl_send_auto(sock, msg);
	nl_recvmsgs_default(sock);
	report_result("policies", nr > 20, 0, "too few policies");
	nlmsg_free(msg);
	nl_socket_free(sock);
}

/* Messages with corrupt headers or attribute lengths. */
static void test_corrupt_messages(void)
{
	struct vcsnl_error e = { 0 };
	struct nl_msg *msg;

	msg = vcsnl_request(&nl, VCS_CMD_GET_CLUSTER, 0);
	vcsnl_put_string(msg, VCS_A_CLUSTER, "nltest");
	genlmsg_hdr(nlmsg_hdr(msg))->reserved = 1;
	vcsnl_call(&nl, msg, NULL, NULL, &e);
	report_result("reserved bits", e.err == EINVAL, e.err, e.text);

	msg = vcsnl_request(&nl, VCS_CMD_JOIN, 0);
	genlmsg_hdr(nlmsg_hdr(msg))->reserved = 1;
	vcsnl_call(&nl, msg, NULL, NULL, &e);
	report_result("reserved bits of JOIN", e.err == EINVAL &&
		      strstr(e.text, "reserved"), e.err, e.text);

	msg = vcsnl_request(&nl, VCS_CMD_GET_CLUSTER, 0);
	vcsnl_put_string(msg, VCS_A_CLUSTER, "nltest");
	nlmsg_append(msg, "xyz", 3, 0);
	vcsnl_call(&nl, msg, NULL, NULL, &e);
	report_result("bytes after the attributes", e.err == EINVAL, e.err, e.text);

	msg = vcsnl_request(&nl, VCS_CMD_GET_CLUSTER, 0);
	nlmsg_append(msg, &(struct nlattr){ 400, VCS_A_CLUSTER }, 4, 0);
	vcsnl_call(&nl, msg, NULL, NULL, &e);
	report_result("length beyond the message", e.err == EINVAL, e.err, e.text);

	msg = vcsnl_request(&nl, VCS_CMD_GET_CLUSTER, 0);
	nlmsg_append(msg, &(struct nlattr){ 2, VCS_A_CLUSTER }, 4, 0);
	vcsnl_call(&nl, msg, NULL, NULL, &e);
	report_result("length below its header", e.err == EINVAL, e.err, e.text);
}

#define SECRET "a secret of thirty-two bytes...."

/*
 * Checks that the raw reply to @msg omits the key. Without NETLINK_CAP_ACK, an error reply normally
 * includes a copy of the request.
 */
static void check_key_not_in_reply(const char *name, struct nl_msg *msg)
{
	struct nl_sock *sock = nl_socket_alloc();
	unsigned char *reply = NULL;
	struct sockaddr_nl from;
	int len;

	genl_connect(sock);
	nl_send_auto(sock, msg);
	len = nl_recv(sock, &from, &reply, NULL);
	report_result(name, len > (int)nlmsg_total_size(nlmsg_datalen(nlmsg_hdr(msg))) &&
		      !memmem(reply, len, SECRET, 8), 0,
		      len > 0 ? "the reply echoes the key" : "no reply");
	free(reply);
	nl_socket_free(sock);
	nlmsg_free(msg);
}

static struct nl_msg *build_join_with_key(void)
{
	struct nl_msg *msg = vcsnl_request(&nl, VCS_CMD_JOIN, 0);

	vcsnl_put_data(msg, VCS_A_KEY, SECRET, VCS_KEY_LEN);
	return msg;
}

/* No error reply may echo the key. */
static void test_key_is_not_echoed(void)
{
	struct nl_msg *msg;

	check_key_not_in_reply("key: no cluster", build_join_with_key());

	msg = build_join_with_key();
	vcsnl_put_string(msg, VCS_A_CLUSTER, "*");
	check_key_not_in_reply("key: bad cluster", msg);

	msg = build_join_with_key();
	vcsnl_put_u32(msg, VCS_A_NODEID, 3);
	check_key_not_in_reply("key: foreign attribute", msg);

	msg = build_join_with_key();
	vcsnl_put_data(msg, VCS_A_KEY, SECRET, VCS_KEY_LEN);
	check_key_not_in_reply("key: twice", msg);

	msg = build_join_with_key();
	vcsnl_put_data(msg, VCS_A_KEY, SECRET, VCS_KEY_LEN - 1);
	check_key_not_in_reply("key: twice, the second too short", msg);

	msg = build_join_with_key();
	nlmsg_append(msg, SECRET, 3, 0);
	check_key_not_in_reply("key: bytes after it", msg);
}

#define LISTED(cmd, tests) command_is_listed(cmd, tests, sizeof(tests) / sizeof(*(tests)))

static bool command_is_listed(int cmd, const struct test *tests, size_t nr)
{
	while (nr--)
		if (tests[nr].cmd == cmd)
			return true;
	return false;
}

/*
 * An unprivileged caller must get an error for every command that is not in harmless[]. A new
 * command fails this test until it is added to harmless[] or mutating[].
 */
static void check_commands_are_refused(int flags)
{
	char name[64];
	int cmd;

	for (cmd = 1; cmd <= VCS_CMD_MAX; cmd++) {
		struct test test = { .cmd = cmd, .flags = flags };
		struct vcsnl_error e = { 0 };

		if (LISTED(cmd, harmless))
			continue;
		vcsnl_call(&nl, build_request(&test), NULL, NULL, &e);
		snprintf(name, sizeof(name), "command %d%s%s", cmd,
			 flags ? " as a dump" : "",
			 LISTED(cmd, mutating) ? "" : ", unlisted");
		report_result(name, e.err == EOPNOTSUPP ||
			      (e.err == EPERM && LISTED(cmd, mutating)), e.err,
			      e.text);
	}
}

static void test_unprivileged(void)
{
	reopen_socket();
	check_commands_are_refused(0);
	check_commands_are_refused(NLM_F_DUMP);
	SEND_ALL(mutating);
	SEND_ALL(harmless);
	check_subscribe("unprivileged event subscription", VCS_GENL_GROUP_EVENTS, 0);
}

static void test_as_nobody(void)
{
	if (setgroups(0, NULL) || setresgid(NOBODY, NOBODY, NOBODY) ||
	    setresuid(NOBODY, NOBODY, NOBODY))
		exit(2);
	test_unprivileged();
	check_subscribe("fence requests as nobody", VCS_GENL_GROUP_FENCE, EPERM);
}

static void test_as_root_of_userns(void)
{
	if (unshare(CLONE_NEWUSER))
		exit(2);
	test_unprivileged();
	check_subscribe("fence requests of another namespace", VCS_GENL_GROUP_FENCE, EPERM);
}

/* Root in its own user and network namespace may query that namespace, but change nothing. */
static void test_as_root_of_netns(void)
{
	if (unshare(CLONE_NEWUSER | CLONE_NEWNET))
		exit(2);
	test_unprivileged();
	check_subscribe("fence requests of its own namespace", VCS_GENL_GROUP_FENCE, 0);
}

/* An unprivileged process must gain no privileges from a socket that root has opened. */
static void test_with_inherited_socket(void)
{
	reopen_socket();
	if (setresuid(NOBODY, NOBODY, NOBODY))
		exit(2);
	SEND_ALL(mutating);
}

/* CAP_NET_ADMIN alone is typical of a container that uses the host's network. */
static void test_with_net_admin_alone(void)
{
	struct __user_cap_header_struct header = {
		.version = _LINUX_CAPABILITY_VERSION_3,
	};
	struct __user_cap_data_struct caps[2] = {
		{ .effective = 1u << CAP_NET_ADMIN,
		  .permitted = 1u << CAP_NET_ADMIN },
	};

	if (syscall(SYS_capset, &header, caps))
		exit(2);
	test_unprivileged();
	check_subscribe("fence requests with CAP_NET_ADMIN", VCS_GENL_GROUP_FENCE, EPERM);
}

/* Runs a test in a child process, because dropped privileges cannot be regained. */
static void run_in_child(const char *name, void (*run)(void))
{
	int pipefd[2], counts[2] = { 0, 1 }, status;
	pid_t pid;

	fflush(stdout);
	if (pipe(pipefd))
		exit(1);
	pid = fork();
	if (!pid) {
		passed = 0;
		failed = 0;
		run();
		fflush(stdout);
		counts[0] = passed;
		counts[1] = failed;
		_exit(write(pipefd[1], counts, sizeof(counts)) !=
		      sizeof(counts));
	}
	close(pipefd[1]);
	if (read(pipefd[0], counts, sizeof(counts)) != sizeof(counts) ||
	    waitpid(pid, &status, 0) != pid || status)
		printf("FAIL %s: did not finish\n", name);
	close(pipefd[0]);
	passed += counts[0];
	failed += counts[1];
	if (counts[1])
		printf("FAIL %s: %d checks failed\n", name, counts[1]);
}

int main(void)
{
	reopen_socket();
	SEND_ALL(malformed);
	test_corrupt_messages();
	test_key_is_not_echoed();
	test_policy_dump();
	reopen_socket();
	run_test_case(&not_accepting_daemon);
	check_subscribe("fence requests as root", VCS_GENL_GROUP_FENCE, 0);
	run_in_child("nobody", test_as_nobody);
	run_in_child("root of a user namespace", test_as_root_of_userns);
	run_in_child("root of a network namespace", test_as_root_of_netns);
	run_in_child("socket of root", test_with_inherited_socket);
	run_in_child("CAP_NET_ADMIN alone", test_with_net_admin_alone);
	vcsnl_close(&nl);
	printf("nltest: %d passed, %d failed\n", passed, failed);
	return !!failed;
}
