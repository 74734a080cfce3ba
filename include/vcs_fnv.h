/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The FNV-1a hash, used by both the kernel modules and the user-space tools. The results are stored
 * on disk and compared between nodes, so they must not depend on a kernel or library version. Start
 * with FNV*_BASIS; pass a result back in to hash more data.
 */
#ifndef _VCS_FNV_H
#define _VCS_FNV_H

#define FNV32_BASIS	0x811c9dc5U
#define FNV64_BASIS	0xcbf29ce484222325ULL

static inline unsigned int fnv1a_32(unsigned int hash, const void *data, unsigned long len)
{
	const unsigned char *byte = data;

	while (len--)
		hash = (hash ^ *byte++) * 0x01000193U;
	return hash;
}

static inline unsigned long long fnv1a_64(unsigned long long hash, const void *data,
					  unsigned long len)
{
	const unsigned char *byte = data;

	while (len--)
		hash = (hash ^ *byte++) * 0x100000001b3ULL;
	return hash;
}

#endif
