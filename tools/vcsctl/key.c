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

static char reason[400];

static int refuse(const char *path, const char *why)
{
	snprintf(reason, sizeof(reason), "key file %.200s: %s", path, why);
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

static int from_hex(const char *text, unsigned char *key)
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

static int decode(const char *buf, ssize_t len, unsigned char *key)
{
	if (len == VCS_KEY_LEN) {
		memcpy(key, buf, VCS_KEY_LEN);
		return 0;
	}
	if (len == HEX_LEN + 1 && buf[HEX_LEN] == '\n')
		len--;
	return len == HEX_LEN ? from_hex(buf, key) : -1;
}

static int check_file(int fd, const char *path)
{
	struct stat st;

	if (fstat(fd, &st))
		return refuse(path, strerror(errno));
	if (!S_ISREG(st.st_mode))
		return refuse(path, "not a regular file");
	if (st.st_mode & 077)
		return refuse(path,
			      "accessible by other users; chmod it to 600, and change the key if it may have leaked");
	if (st.st_uid && st.st_uid != geteuid())
		return refuse(path, "owned by another user; chown it to root");
	return 0;
}

const char *vcsctl_try_key(const char *path, unsigned char *key)
{
	static const unsigned char zeros[VCS_KEY_LEN];
	char buf[HEX_LEN + 2];
	ssize_t len;
	int fd, ret;

	/* O_NONBLOCK, so that opening a FIFO does not hang. */
	fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
	if (fd < 0) {
		refuse(path, errno != ENOENT ? strerror(errno) :
		       "No such file; copy it from another node, or create one with \"vcsctl create\"");
		return reason;
	}
	ret = check_file(fd, path);
	if (!ret) {
		len = read(fd, buf, sizeof(buf));
		if (len < 0)
			ret = refuse(path, strerror(errno));
		else if (decode(buf, len, key))
			ret = refuse(path,
				     "must contain 32 bytes or 64 hexadecimal digits; copy it from another node");
		else if (!memcmp(key, zeros, VCS_KEY_LEN))
			ret = refuse(path,
				     "contains only zeros; copy it from another node");
		explicit_bzero(buf, sizeof(buf));
	}
	close(fd);
	return ret ? reason : NULL;
}

int vcsctl_read_key(const char *path, unsigned char *key)
{
	const char *why = vcsctl_try_key(path, key);

	return why ? vcsctl_fail(VCSCTL_USAGE, "%s", why) : VCSCTL_OK;
}
