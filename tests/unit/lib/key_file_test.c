// SPDX-License-Identifier: GPL-2.0-only
/* Tests how the cluster key file is read. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "lib/cluster/key.h"
#include "test.h"

#define HEX "000102030405060708090a0b0c0d0e0f101112131415161718191A1B1C1D1E1F"

static int read_key_file(const void *data, size_t len, mode_t mode, unsigned char *key)
{
	char path[] = "/tmp/key_test.XXXXXX";
	int fd = mkstemp(path), ret;

	assert_true(fd >= 0);
	assert_int_equal(write(fd, data, len), len);
	fchmod(fd, mode);
	ret = !!key_file_read(path, key);
	close(fd);
	unlink(path);
	return ret;
}

static void binary_and_hex_keys_are_accepted(void **state)
{
	unsigned char raw[VCS_KEY_LEN], key[VCS_KEY_LEN];
	size_t i;

	(void)state;
	for (i = 0; i < sizeof(raw); i++)
		raw[i] = i;
	assert_int_equal(read_key_file(raw, sizeof(raw), 0600, key), 0);
	assert_memory_equal(key, raw, sizeof(raw));
	memset(key, 0, sizeof(key));
	assert_int_equal(read_key_file(HEX, 64, 0400, key), 0);
	assert_memory_equal(key, raw, sizeof(raw));
	memset(key, 0, sizeof(key));
	assert_int_equal(read_key_file(HEX "\n", 65, 0600, key), 0);
	assert_memory_equal(key, raw, sizeof(raw));
}

static void invalid_key_is_refused(void **state)
{
	static const char zeros[32];
	unsigned char key[VCS_KEY_LEN];

	(void)state;
	assert_int_not_equal(read_key_file("", 0, 0600, key), 0);
	assert_int_not_equal(read_key_file(HEX, 31, 0600, key), 0);
	assert_int_not_equal(read_key_file(HEX, 33, 0600, key), 0);
	assert_int_not_equal(read_key_file(HEX "0", 65, 0600, key), 0);
	assert_int_not_equal(read_key_file(HEX "\n0", 66, 0600, key), 0);
	assert_int_not_equal(read_key_file(HEX HEX, 128, 0600, key), 0);
	assert_int_not_equal(read_key_file("g" HEX, 64, 0600, key), 0);
	assert_int_not_equal(read_key_file("@" HEX, 64, 0600, key), 0);
	assert_int_not_equal(read_key_file("\x10" HEX, 64, 0600, key), 0);
	assert_int_not_equal(read_key_file(zeros, 32, 0600, key), 0);
}

static void key_file_accessible_by_other_users_is_refused(void **state)
{
	unsigned char key[VCS_KEY_LEN];

	(void)state;
	assert_int_not_equal(read_key_file(HEX, 64, 0604, key), 0);
	assert_int_not_equal(read_key_file(HEX, 64, 0640, key), 0);
	assert_int_not_equal(read_key_file(HEX, 64, 0602, key), 0);
}

static void non_regular_file_is_refused(void **state)
{
	unsigned char key[VCS_KEY_LEN];

	(void)state;
	assert_int_not_equal(!!key_file_read("/nonexistent/key", key), 0);
	assert_int_not_equal(!!key_file_read("/dev/zero", key), 0);
	assert_int_not_equal(!!key_file_read("/", key), 0);
}

/* A FIFO without a writer must not block the read. */
static void fifo_is_refused_without_blocking(void **state)
{
	char dir[] = "/tmp/key_test.XXXXXX", path[64];
	unsigned char key[VCS_KEY_LEN];

	(void)state;
	assert_non_null(mkdtemp(dir));
	snprintf(path, sizeof(path), "%s/key", dir);
	assert_int_equal(mkfifo(path, 0600), 0);
	alarm(10);
	assert_int_not_equal(!!key_file_read(path, key), 0);
	alarm(0);
	unlink(path);
	rmdir(dir);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(binary_and_hex_keys_are_accepted),
		cmocka_unit_test(invalid_key_is_refused),
		cmocka_unit_test(key_file_accessible_by_other_users_is_refused),
		cmocka_unit_test(non_regular_file_is_refused),
		cmocka_unit_test(fifo_is_refused_without_blocking),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
