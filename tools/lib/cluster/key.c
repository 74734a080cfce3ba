// SPDX-License-Identifier: GPL-2.0-only
/* Reads and formats the key file. Buffers are wiped after use. */
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include "lib/sys/cleanup.h"
#include "lib/sys/text.h"
#include "key.h"

#define HEX_LEN		(2 * VCS_KEY_LEN)
#define KEY_FILE_MAX	512
#define BLANKS		" \t\r\n"
#define MISSING \
	"No such file; copy it from another node, or create one with \"vcsctl cluster create\""
#define TOO_OPEN \
	"accessible by other users; chmod it to 600, and change the key if it may have leaked"

static bool decode(const char *bytes, size_t len, unsigned char *key)
{
	int bad_line;

	if (len == VCS_KEY_LEN)
		return memcpy(key, bytes, len);
	autofree char *text = len <= KEY_FILE_MAX ? text_decode(bytes, len, &bad_line) : NULL;

	if (!text)
		return false;
	const char *hex = text + strspn(text, BLANKS);
	bool valid = strspn(hex, "0123456789abcdefABCDEF") == HEX_LEN &&
		     !hex[HEX_LEN + strspn(hex + HEX_LEN, BLANKS)];

	for (int i = 0; valid && i < VCS_KEY_LEN; i++)
		valid = sscanf(hex + 2 * i, "%2hhx", &key[i]) == 1;
	explicit_bzero(text, strlen(text));
	return valid;
}

static const char *read_key(const char *path, unsigned char *key)
{
	static const unsigned char zeros[VCS_KEY_LEN];
	/* O_NONBLOCK, so that opening a FIFO does not hang. */
	autoclose int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
	char bytes[KEY_FILE_MAX + 1];
	struct stat st;

	if (fd < 0 && errno == ENOENT)
		return MISSING;
	if (fd < 0 || fstat(fd, &st))
		return strerror(errno);
	if (!S_ISREG(st.st_mode))
		return "not a regular file";
	if (st.st_mode & 077)
		return TOO_OPEN;
	if (st.st_uid && st.st_uid != geteuid())
		return "owned by another user; chown it to root";
	ssize_t len = read(fd, bytes, sizeof(bytes));

	if (len < 0)
		return strerror(errno);
	bool valid = decode(bytes, len, key);

	explicit_bzero(bytes, sizeof(bytes));
	if (!valid)
		return "must contain 32 bytes or 64 hexadecimal digits; copy it from another node";
	if (!memcmp(key, zeros, VCS_KEY_LEN))
		return "contains only zeros; copy it from another node";
	return NULL;
}

const char *key_file_read(const char *path, unsigned char key[VCS_KEY_LEN])
{
	static thread_local char error[400];
	const char *reason = read_key(path, key);

	if (!reason)
		return NULL;
	snprintf(error, sizeof(error), "key file %.200s: %s", path, reason);
	return error;
}

void key_file_format(char text[KEY_TEXT_SIZE], const unsigned char key[VCS_KEY_LEN])
{
	for (int i = 0; i < VCS_KEY_LEN; i++)
		sprintf(text + 2 * i, "%02x\n", key[i]);
}
