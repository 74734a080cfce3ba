// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests the exchange of configuration digests, over real raw sockets on the loopback interface of a
 * private network namespace. The test is node 1, and forges the replies of node 2.
 */
#include <arpa/inet.h>
#include <endian.h>
#include <fcntl.h>
#include <sched.h>
#include <stdlib.h>
#include <unistd.h>
#include "lib/cluster/exchange.h"
#include "lib/net/icmp.h"
#include "service/responder.h"
#include "test.h"

#define QUERY_TAG	0x7663643f
#define REPLY_TAG	0x76636421
#define GOOD_DIGEST	0x0102030405060708ULL
#define BAD_DIGEST	0xbad

/*
 * A deliberate copy of the wire format, so that the test fails if the format changes while the tags
 * stay the same.
 */
struct reply {
	uint64_t items[6];
	char version[31];
	uint8_t needed_links;
	char cluster[32];
};

static const struct network {
	const char *local, *peer, *unknown;
} ipv4 = { "127.0.0.1", "127.0.0.2", "127.0.0.9" }, ipv6 = { "fd09::1", "fd09::2", "fd09::9" };

struct packet {
	const char *from;
	uint32_t tag;
	size_t len;
	struct reply reply;
};

static const struct network *network;
static char directory[32] = "/tmp/exchange_test.XXXXXX";
static char conf_path[64];
static struct conf conf;
static struct digest_exchange exchange;
/* The packets that arrive after each query, in this order. */
static const struct packet *packets;
static size_t nr_packets;

static struct sockaddr_storage parse_address(const char *text)
{
	struct sockaddr_storage addr = { .ss_family = strchr(text, ':') ? AF_INET6 : AF_INET };

	if (addr.ss_family == AF_INET6)
		inet_pton(AF_INET6, text, &((struct sockaddr_in6 *)&addr)->sin6_addr);
	else
		inet_pton(AF_INET, text, &((struct sockaddr_in *)&addr)->sin_addr);
	return addr;
}

void __real_tagged_ping_send(const struct sockaddr_storage *from, const struct sockaddr_storage *to,
			     uint32_t tag, const void *payload, size_t len);

void __wrap_tagged_ping_send(const struct sockaddr_storage *from, const struct sockaddr_storage *to,
			     uint32_t tag, const void *payload, size_t len)
{
	__real_tagged_ping_send(from, to, tag, payload, len);
	for (size_t i = 0; tag == QUERY_TAG && i < nr_packets; i++) {
		struct sockaddr_storage sender = parse_address(packets[i].from);

		__real_tagged_ping_send(&sender, from, packets[i].tag, &packets[i].reply,
					packets[i].len);
	}
}

static struct packet make_valid_reply(uint64_t digest)
{
	return (struct packet){
		.from = network->peer, .tag = REPLY_TAG, .len = sizeof(struct reply),
		.reply = {
			.items[CONFIG_ITEM_KEY] = htobe64(digest),
			.version = "1.2", .needed_links = 5, .cluster = "alpha",
		},
	};
}

/* Sends a digest query and answers it with @replies. Returns the result for node 2. */
static const struct digest_peer *query_peer(const struct packet *replies, size_t nr)
{
	packets = replies;
	nr_packets = nr;
	digest_exchange_init(&exchange, NULL, &conf, 1);
	assert_int_equal(digest_exchange_query(&exchange), 0);
	return &exchange.peers[1];
}

/*
 * Sends @bad, followed by a valid reply. Only the first acceptable reply is used, so the resulting
 * digest shows whether @bad was ignored.
 */
static void assert_reply_is_ignored(const struct packet *bad)
{
	const struct packet replies[] = { *bad, make_valid_reply(GOOD_DIGEST) };
	const struct digest_peer *peer = query_peer(replies, ARRAY_SIZE(replies));

	assert_true(peer->replied);
	assert_int_equal(peer->digest.items[CONFIG_ITEM_KEY], GOOD_DIGEST);
}

static void only_first_reply_is_used(void **state)
{
	const struct packet replies[] = {
		make_valid_reply(GOOD_DIGEST), make_valid_reply(BAD_DIGEST),
	};
	const struct digest_peer *peer = query_peer(replies, ARRAY_SIZE(replies));

	assert_int_equal(peer->digest.items[CONFIG_ITEM_KEY], GOOD_DIGEST);
	assert_string_equal(peer->digest.version, "1.2");
	assert_int_equal(peer->needed_links, 5);
}

static void truncated_reply_is_ignored(void **state)
{
	struct packet bad = make_valid_reply(BAD_DIGEST);

	for (bad.len = 0; bad.len < sizeof(bad.reply); bad.len += 3)
		assert_reply_is_ignored(&bad);
}

static void reply_with_wrong_sender_tag_or_cluster_is_ignored(void **state)
{
	struct packet bad = make_valid_reply(BAD_DIGEST);

	bad.from = network->unknown;
	assert_reply_is_ignored(&bad);
	bad.from = network->local;
	assert_reply_is_ignored(&bad);
	assert_false(exchange.peers[0].replied);

	bad = make_valid_reply(BAD_DIGEST);
	bad.tag = QUERY_TAG;
	assert_reply_is_ignored(&bad);

	bad = make_valid_reply(BAD_DIGEST);
	strcpy(bad.reply.cluster, "alpha2");
	assert_reply_is_ignored(&bad);
	memset(bad.reply.cluster, 'a', sizeof(bad.reply.cluster));
	assert_reply_is_ignored(&bad);
}

static void control_characters_in_peer_version_are_replaced(void **state)
{
	struct packet packet = make_valid_reply(GOOD_DIGEST);

	memset(packet.reply.version, '\033', sizeof(packet.reply.version));
	assert_string_equal(query_peer(&packet, 1)->digest.version,
			    "??????????????????????????????");
}

/* The digest responder runs until the process exits, so this must be the last test. */
static void responder_sends_its_digest(void **state)
{
	const struct digest_peer *peer;
	struct config_digest expected;
	int attempts = 10;

	responders_start(conf.path, 2);
	do
		peer = query_peer(NULL, 0);
	while (!peer->replied && --attempts);
	assert_true(peer->replied);
	config_digest_compute(&expected, &conf, true);
	assert_int_not_equal(expected.items[CONFIG_ITEM_NODELIST], 0);
	assert_memory_equal(peer->digest.items, expected.items, sizeof(expected.items));
}

static int load_conf(void **state)
{
	FILE *file = fopen(conf_path, "we");

	assert_non_null(file);
	network = *state;
	fprintf(file, "[node 1]\naddress = %s\n[node 2]\naddress = %s\n", network->local,
		network->peer);
	fclose(file);
	conf_free(&conf);
	return !conf_init(&conf, conf_path) || conf_read(&conf);
}

static int enter_namespace(void **state)
{
	uid_t uid = geteuid();
	int fd;

	assert_int_equal(unshare(CLONE_NEWNET | (uid ? CLONE_NEWUSER : 0)), 0);
	if (uid) {
		fd = open("/proc/self/uid_map", O_WRONLY | O_CLOEXEC);
		assert_true(dprintf(fd, "0 %u 1", uid) > 0);
		close(fd);
	}
	assert_non_null(mkdtemp(directory));
	snprintf(conf_path, sizeof(conf_path), "%s/alpha.conf", directory);
	return system("ip link set lo up") ||
	       system("for i in 1 2 9; do ip address add fd09::$i dev lo nodad; done");
}

static int remove_conf(void **state)
{
	return unlink(conf_path) || rmdir(directory);
}

#define TEST_WITH(test, net)	{ #test "_" #net, test, load_conf, NULL, (void *)&(net) }

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST_WITH(only_first_reply_is_used, ipv4),
		TEST_WITH(only_first_reply_is_used, ipv6),
		TEST_WITH(truncated_reply_is_ignored, ipv4),
		TEST_WITH(truncated_reply_is_ignored, ipv6),
		TEST_WITH(reply_with_wrong_sender_tag_or_cluster_is_ignored, ipv4),
		TEST_WITH(reply_with_wrong_sender_tag_or_cluster_is_ignored, ipv6),
		TEST_WITH(control_characters_in_peer_version_are_replaced, ipv4),
		TEST_WITH(responder_sends_its_digest, ipv6),
	};

	return cmocka_run_group_tests(tests, enter_namespace, remove_conf);
}
