/* SPDX-License-Identifier: GPL-2.0-only */
/* A subset of linux/bitmap.h. The bit operations support at most 64 bits. */
#ifndef _SIM_BITMAP_H
#define _SIM_BITMAP_H

#include <linux/string.h>
#include <linux/vcs_provider.h>

#define DECLARE_BITMAP(name, bits) u64 name[((bits) + 63) / 64]
#define bitmap_copy(to, from, bits)					\
	memcpy(to, from, ((bits) + 63) / 64 * sizeof(u64))
#define test_bit(n, set) (!!((set)[0] & BIT_ULL(n)))
#define __set_bit(n, set) ((set)[0] |= BIT_ULL(n))
#define __assign_bit(n, set, value)					\
	((set)[0] = ((set)[0] & ~BIT_ULL(n)) | ((u64)!!(value) << (n)))

#endif /* _SIM_BITMAP_H */
