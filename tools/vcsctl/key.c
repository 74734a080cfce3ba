// SPDX-License-Identifier: GPL-2.0-only
/*
 * The key file holds 32 raw bytes or 64 hexadecimal digits. Buffers are wiped after use, and error
 * messages never quote the contents.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "vcsctl.h"

#define HEX_LEN (2 * VCS_KEY_LEN)

static char key_error[400];

static int key_reject(const char *path, const char *reason)
{
	snprintf(key_error, sizeof(key_error), "key file %.200s: %s", path, reason);
	return -1;
}

static int hex_digit(char c)
{
	static const char digits[] = "0123456789abcdef";
	const char *at = memchr(digits, c | 0x20, 16);

	if (c >= '0' && c <= '9')
		return c - '0';
	return at && at - digits >= 10 ? at - digits : -1;
}

static int key_from_hex(const char *text, unsigned char *key)
{
	int i, high, low;

	for (i = 0; i < VCS_KEY_LEN; i++) {
		high = hex_digit(text[2 * i]);
		low = hex_digit(text[2 * i + 1]);
		if (high < 0 || low < 0)
			return -1;
		key[i] = high << 4 | low;
	}
	return 0;
}

static int key_decode(const char *buf, ssize_t len, unsigned char *key)
{
	if (len == VCS_KEY_LEN) {
		memcpy(key, buf, VCS_KEY_LEN);
		return 0;
	}
	if (len == HEX_LEN + 1 && buf[HEX_LEN] == '\n')
		len--;
	return len == HEX_LEN ? key_from_hex(buf, key) : -1;
}

static int key_check_permissions(int fd, const char *path)
{
	struct stat st;

	if (fstat(fd, &st))
		return key_reject(path, strerror(errno));
	if (!S_ISREG(st.st_mode))
		return key_reject(path, "not a regular file");
	if (st.st_mode & 077)
		return key_reject(path,
				  "accessible by other users; chmod it to 600, and change the key if it may have leaked");
	if (st.st_uid && st.st_uid != geteuid())
		return key_reject(path, "owned by another user; chown it to root");
	return 0;
}

const char *vcsctl_try_read_key(const char *path, unsigned char *key)
{
	static const unsigned char zeros[VCS_KEY_LEN];
	char buf[HEX_LEN + 2];
	ssize_t len;
	int fd, ret;

	/* O_NONBLOCK, so that opening a FIFO does not hang. */
	fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
	if (fd < 0) {
		key_reject(path, errno != ENOENT ? strerror(errno) :
			   "No such file; copy it from another node, or create one with \"vcsctl create\"");
		return key_error;
	}
	ret = key_check_permissions(fd, path);
	if (!ret) {
		len = read(fd, buf, sizeof(buf));
		if (len < 0)
			ret = key_reject(path, strerror(errno));
		else if (key_decode(buf, len, key))
			ret = key_reject(path,
					 "must contain 32 bytes or 64 hexadecimal digits; copy it from another node");
		else if (!memcmp(key, zeros, VCS_KEY_LEN))
			ret = key_reject(path,
					 "contains only zeros; copy it from another node");
		explicit_bzero(buf, sizeof(buf));
	}
	close(fd);
	return ret ? key_error : NULL;
}

int vcsctl_read_key(const char *path, unsigned char *key)
{
	const char *reason = vcsctl_try_read_key(path, key);

	return reason ? vcsctl_fail(VCSCTL_USAGE, "%s", reason) : VCSCTL_OK;
}
