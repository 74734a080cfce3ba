/* SPDX-License-Identifier: GPL-2.0-only */
/* SipHash-2-4, a keyed hash function for short inputs (Aumasson and Bernstein, 2012). */
#ifndef LIB_SIPHASH_H
#define LIB_SIPHASH_H

#include <stddef.h>
#include <stdint.h>

#define SIPHASH_KEY_LEN	16

uint64_t siphash(const unsigned char key[SIPHASH_KEY_LEN], const void *data, size_t len);

#endif
