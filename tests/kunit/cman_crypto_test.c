// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests packet encryption and key file parsing. Only an unmodified packet from a node that has the
 * cluster key is accepted.
 */
#include <linux/string.h>

#include "cman_plugin/crypto.h"
#include "suite.h"

#define MESSAGE "a message of some length, to be kept as it is"
#define MESSAGE_LEN (sizeof(MESSAGE) - 1)
#define PACKET_LEN (CMAN_OUTER_LEN + MESSAGE_LEN + CMAN_TAG_LEN)

static const struct cman_key key_a = { .bytes = { 1, 2, 3 } };
static const struct cman_key key_b = { .bytes = { 1, 2, 4 } };

static const struct cman_outer sent = {
	.cluster = 0x1122334455667788, .nodeid = 7, .incarnation = 99, .seq = 5,
};

static void seal_packet(const struct cman_key *key, u8 *packet)
{
	struct cman_outer outer = sent;

	memset(packet, 0, PACKET_LEN);
	memcpy(packet + CMAN_OUTER_LEN, MESSAGE, MESSAGE_LEN);
	cman_encrypt_packet(key, &outer, packet, MESSAGE_LEN);
}

static enum cman_drop unseal_packet(const struct cman_key *key, u8 *packet,
				    size_t packet_len, struct cman_outer *outer,
				    size_t *len)
{
	enum cman_drop drop = cman_packet_header_decode(outer, sent.cluster, packet, packet_len);

	return drop ?: cman_decrypt_packet(key, outer, packet, packet_len, len);
}

static void unseal_restores_sealed_packet_test(struct kunit *test)
{
	struct cman_outer outer;
	u8 packet[PACKET_LEN];
	size_t len = 0;

	seal_packet(&key_a, packet);
	KUNIT_EXPECT_NE(test, 0, memcmp(packet + CMAN_OUTER_LEN, MESSAGE, MESSAGE_LEN));
	KUNIT_EXPECT_EQ(test, CMAN_DROP_NONE,
			unseal_packet(&key_a, packet, PACKET_LEN, &outer, &len));
	KUNIT_EXPECT_EQ(test, len, MESSAGE_LEN);
	KUNIT_EXPECT_EQ(test, 0, memcmp(packet + CMAN_OUTER_LEN, MESSAGE, len));
	KUNIT_EXPECT_EQ(test, outer.nodeid, sent.nodeid);
	KUNIT_EXPECT_EQ(test, outer.incarnation, sent.incarnation);
	KUNIT_EXPECT_EQ(test, outer.seq, sent.seq);
}

/* An empty message is rejected, because every message contains at least its type. */
static void empty_message_is_rejected_test(struct kunit *test)
{
	u8 packet[CMAN_OUTER_LEN + CMAN_TAG_LEN] = {};
	struct cman_outer outer = sent;
	size_t len;

	cman_encrypt_packet(&key_a, &outer, packet, 0);
	KUNIT_EXPECT_EQ(test, CMAN_DROP_SHORT,
			unseal_packet(&key_a, packet, sizeof(packet), &outer,
				      &len));
}

/* Flipping any bit of the header, the message or the tag makes the packet invalid. */
static void tampered_packet_is_rejected_test(struct kunit *test)
{
	u8 packet[PACKET_LEN], changed[PACKET_LEN];
	struct cman_outer outer;
	size_t len, i;
	int bit;

	seal_packet(&key_a, packet);
	for (i = 0; i < PACKET_LEN; i++) {
		for (bit = 0; bit < 8; bit++) {
			memcpy(changed, packet, PACKET_LEN);
			changed[i] ^= BIT(bit);
			KUNIT_EXPECT_NE_MSG(test, CMAN_DROP_NONE,
					    unseal_packet(&key_a, changed,
							  PACKET_LEN, &outer,
							  &len),
					    "bit %d of byte %zu", bit, i);
		}
	}
}

static void truncated_packet_is_rejected_test(struct kunit *test)
{
	u8 packet[PACKET_LEN], truncated[PACKET_LEN];
	struct cman_outer outer;
	size_t len, i;

	seal_packet(&key_a, packet);
	for (i = 0; i < PACKET_LEN; i++) {
		memcpy(truncated, packet, PACKET_LEN);
		KUNIT_EXPECT_NE_MSG(test, CMAN_DROP_NONE,
				    unseal_packet(&key_a, truncated, i, &outer, &len),
				    "truncated to %zu of %zu bytes", i, PACKET_LEN);
	}
}

static void wrong_key_fails_authentication_test(struct kunit *test)
{
	struct cman_outer outer;
	u8 packet[PACKET_LEN];
	size_t len;

	seal_packet(&key_a, packet);
	KUNIT_EXPECT_EQ(test, CMAN_DROP_AUTH,
			unseal_packet(&key_b, packet, PACKET_LEN, &outer, &len));
	seal_packet(&cman_no_key, packet);
	KUNIT_EXPECT_EQ(test, CMAN_DROP_AUTH,
			unseal_packet(&key_a, packet, PACKET_LEN, &outer, &len));
	seal_packet(&key_a, packet);
	KUNIT_EXPECT_EQ(test, CMAN_DROP_AUTH,
			unseal_packet(&cman_no_key, packet, PACKET_LEN, &outer,
				      &len));
}

/* Sealing the same message twice yields different nonces and ciphertexts. */
static void each_packet_gets_fresh_nonce_test(struct kunit *test)
{
	u8 one[PACKET_LEN], two[PACKET_LEN];
	struct cman_outer a, b;
	size_t len;

	seal_packet(&key_a, one);
	seal_packet(&key_a, two);
	KUNIT_EXPECT_NE(test, 0, memcmp(one + CMAN_OUTER_LEN, two + CMAN_OUTER_LEN, MESSAGE_LEN));
	KUNIT_ASSERT_EQ(test, CMAN_DROP_NONE, unseal_packet(&key_a, one, PACKET_LEN, &a, &len));
	KUNIT_ASSERT_EQ(test, CMAN_DROP_NONE, unseal_packet(&key_a, two, PACKET_LEN, &b, &len));
	KUNIT_EXPECT_NE(test, 0, memcmp(a.nonce, b.nonce, sizeof(a.nonce)));
}

static void seal_and_get_nonce(const struct cman_outer *outer, const char *message, u8 *nonce)
{
	struct cman_outer copy = *outer;
	u8 packet[PACKET_LEN] = {};

	/* Two virtual machines that resume from one snapshot draw the same random seed. */
	memset(copy.nonce, 0x55, sizeof(copy.nonce));
	memcpy(packet + CMAN_OUTER_LEN, message, MESSAGE_LEN);
	cman_encrypt_with_seed(&key_a, &copy, packet, MESSAGE_LEN);
	memcpy(nonce, copy.nonce, sizeof(copy.nonce));
}

/* Even with the same random seed, packets that differ in any way get different nonces. */
static void nonces_differ_despite_same_seed_test(struct kunit *test)
{
	u8 nonce[CMAN_NONCE_LEN], other[CMAN_NONCE_LEN];
	char message[] = MESSAGE;
	struct cman_outer outer;

	seal_and_get_nonce(&sent, message, nonce);
	seal_and_get_nonce(&sent, message, other);
	KUNIT_EXPECT_EQ(test, 0, memcmp(nonce, other, sizeof(nonce)));

	message[MESSAGE_LEN - 1] ^= 1;
	seal_and_get_nonce(&sent, message, other);
	KUNIT_EXPECT_NE(test, 0, memcmp(nonce, other, sizeof(nonce)));

	outer = sent;
	outer.seq++;
	seal_and_get_nonce(&outer, MESSAGE, other);
	KUNIT_EXPECT_NE(test, 0, memcmp(nonce, other, sizeof(nonce)));
	outer = sent;
	outer.nodeid++;
	seal_and_get_nonce(&outer, MESSAGE, other);
	KUNIT_EXPECT_NE(test, 0, memcmp(nonce, other, sizeof(nonce)));
}

/* The sender's node ID is decoded even if the version or the cluster does not match. */
static void rejected_header_still_yields_nodeid_test(struct kunit *test)
{
	struct cman_outer outer = { };
	u8 packet[PACKET_LEN];

	seal_packet(&key_a, packet);
	KUNIT_EXPECT_EQ(test, CMAN_DROP_CLUSTER,
			cman_packet_header_decode(&outer, sent.cluster + 1, packet,
						  PACKET_LEN));
	KUNIT_EXPECT_EQ(test, outer.nodeid, sent.nodeid);
	outer.nodeid = 0;
	packet[4]++;
	KUNIT_EXPECT_EQ(test, CMAN_DROP_VERSION,
			cman_packet_header_decode(&outer, sent.cluster, packet,
						  PACKET_LEN));
	KUNIT_EXPECT_EQ(test, outer.nodeid, sent.nodeid);
}

static void cluster_digest_depends_on_name_test(struct kunit *test)
{
	/* The digest depends only on the cluster name. */
	KUNIT_EXPECT_EQ(test, cman_cluster_name_digest("alpha"), cman_cluster_name_digest("alpha"));
	KUNIT_EXPECT_NE(test, cman_cluster_name_digest("alpha"), cman_cluster_name_digest("alphb"));
	KUNIT_EXPECT_NE(test, cman_cluster_name_digest("alpha"), cman_cluster_name_digest("alph"));
}

#define HEX_KEY "000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1eFf"

static void raw_and_hex_key_files_are_parsed_test(struct kunit *test)
{
	struct cman_key key, raw;

	KUNIT_EXPECT_NULL(test, cman_key_parse(&key, HEX_KEY, 64));
	KUNIT_EXPECT_EQ(test, key.bytes[1], 1);
	KUNIT_EXPECT_EQ(test, key.bytes[31], 0xff);
	KUNIT_EXPECT_NULL(test, cman_key_parse(&raw, key.bytes, 32));
	KUNIT_EXPECT_EQ(test, 0, memcmp(&raw, &key, sizeof(key)));
	KUNIT_EXPECT_NULL(test, cman_key_parse(&raw, HEX_KEY "\n", 65));
	KUNIT_EXPECT_EQ(test, 0, memcmp(&raw, &key, sizeof(key)));
}

/* The error message must state the specific problem. */
static void expect_key_error(struct kunit *test, const char *data, size_t len, const char *expected)
{
	struct cman_key key;
	const char *error = cman_key_parse(&key, data, len);

	KUNIT_ASSERT_NOT_NULL(test, error);
	KUNIT_EXPECT_NOT_NULL_MSG(test, strstr(error, expected), "%zu bytes: %s", len, error);
	KUNIT_EXPECT_FALSE(test, cman_key_is_usable(&key));
}

static void invalid_key_file_is_rejected_test(struct kunit *test)
{
	static const char zeros[64] = {};

	expect_key_error(test, HEX_KEY, 0, "32 bytes");
	expect_key_error(test, HEX_KEY, 31, "32 bytes");
	expect_key_error(test, HEX_KEY, 33, "32 bytes");
	expect_key_error(test, HEX_KEY, 63, "32 bytes");
	expect_key_error(test, HEX_KEY "0", 65, "32 bytes");
	expect_key_error(test, HEX_KEY "\n\n", 66, "32 bytes");
	expect_key_error(test, "x" HEX_KEY, 64, "32 bytes");
	expect_key_error(test, zeros, 32, "zeros");
}

/* Returns true if @to can decrypt a packet from @from. @to may switch to its next key. */
static bool can_decrypt(struct cman_keys *from, struct cman_keys *to)
{
	struct cman_outer outer = sent;
	u8 packet[PACKET_LEN] = {};
	enum cman_drop drop;
	size_t len;
	bool next;

	local_bh_disable();
	cman_keys_encrypt(from, &outer, packet, MESSAGE_LEN);
	drop = cman_keys_decrypt(to, &outer, packet, PACKET_LEN, &len, &next);
	if (!drop && next)
		cman_keys_switch_tx_key(to);
	local_bh_enable();
	return !drop;
}

static void load_keys(struct kunit *test, struct cman_keys *keys, const struct cman_key *first,
		      const struct cman_key *next)
{
	struct cman_nodelist *nodes = test_alloc(test, sizeof(*nodes));

	memcpy(nodes->keys[nodes->nr_keys++], first->bytes, VCS_KEY_LEN);
	if (next)
		memcpy(nodes->keys[nodes->nr_keys++], next->bytes, VCS_KEY_LEN);
	cman_keys_init(keys, &key_a);
	local_bh_disable();
	cman_keys_update(keys, nodes, 0);
	local_bh_enable();
}

static void key_rotation_accepts_old_and_new_key_test(struct kunit *test)
{
	struct cman_keys old, both, new;

	load_keys(test, &old, &key_a, NULL);
	load_keys(test, &both, &key_a, &key_b);
	load_keys(test, &new, &key_b, NULL);
	KUNIT_EXPECT_TRUE(test, can_decrypt(&old, &both));
	KUNIT_EXPECT_TRUE(test, can_decrypt(&both, &old));
	KUNIT_EXPECT_FALSE(test, can_decrypt(&old, &new));
	KUNIT_EXPECT_FALSE(test, can_decrypt(&both, &new));
	KUNIT_EXPECT_TRUE(test, can_decrypt(&new, &both));
	KUNIT_EXPECT_TRUE(test, can_decrypt(&both, &new));
}

static void removal_notice_needs_valid_mac_test(struct kunit *test)
{
	struct cman_removal_notice notice = { .version = 4,
					      .proof = cman_removal_notice_mac(&key_a, 9, 3, 4) };
	struct cman_keys keys;

	cman_keys_init(&keys, &key_b);
	keys.key[1] = key_a;
	KUNIT_EXPECT_FALSE(test, cman_verify_removal_notice(&keys, 9, 3, &notice));
	keys.nr = 2;
	KUNIT_EXPECT_TRUE(test, cman_verify_removal_notice(&keys, 9, 3, &notice));
	swap(keys.key[0], keys.key[1]);
	KUNIT_EXPECT_TRUE(test, cman_verify_removal_notice(&keys, 9, 3, &notice));
	KUNIT_EXPECT_FALSE(test, cman_verify_removal_notice(&keys, 8, 3, &notice));
	KUNIT_EXPECT_FALSE(test, cman_verify_removal_notice(&keys, 9, 2, &notice));
	notice.version = 6;
	KUNIT_EXPECT_FALSE(test, cman_verify_removal_notice(&keys, 9, 3, &notice));
}

static struct kunit_case cman_crypto_cases[] = {
	KUNIT_CASE(unseal_restores_sealed_packet_test),
	KUNIT_CASE(empty_message_is_rejected_test),
	KUNIT_CASE(tampered_packet_is_rejected_test),
	KUNIT_CASE(truncated_packet_is_rejected_test),
	KUNIT_CASE(wrong_key_fails_authentication_test),
	KUNIT_CASE(each_packet_gets_fresh_nonce_test),
	KUNIT_CASE(nonces_differ_despite_same_seed_test),
	KUNIT_CASE(rejected_header_still_yields_nodeid_test),
	KUNIT_CASE(key_rotation_accepts_old_and_new_key_test),
	KUNIT_CASE(removal_notice_needs_valid_mac_test),
	KUNIT_CASE(cluster_digest_depends_on_name_test),
	KUNIT_CASE(raw_and_hex_key_files_are_parsed_test),
	KUNIT_CASE(invalid_key_file_is_rejected_test),
	{}
};

VCS_TEST_SUITE(cman_crypto, cman_crypto_cases);
