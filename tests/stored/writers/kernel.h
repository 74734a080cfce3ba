/* SPDX-License-Identifier: GPL-2.0-only */
/* The release's encoder of the stored nodelist, with what it needs from the kernel. */
#include <stddef.h>
#include <stdint.h>

struct siphash_key {
	unsigned char bytes[16];
};

uint64_t siphash(const unsigned char *key, const void *data, size_t len);

#define siphash_key_t		struct siphash_key
#define siphash(data, len, key)	siphash((key)->bytes, data, len)

#include "kernel_encoder.h"
