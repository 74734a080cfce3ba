/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Bounds-checked encoding and decoding of little-endian data. Errors are sticky: after an overrun
 * or an invalid varint, reads return zero and writes are ignored, so callers check @error once at
 * the end.
 */
#ifndef _CMAN_PROTO_CURSOR_H
#define _CMAN_PROTO_CURSOR_H

#include "portability.h"

struct cman_writer {
	u8 *p;
	size_t len;
	size_t max;
	bool error;
};

struct cman_reader {
	const u8 *p;
	size_t len;	/* bytes remaining */
	bool error;
	bool out_of_range;	/* @error was caused by an invalid varint */
};

static inline u8 *cman_writer_reserve(struct cman_writer *w, size_t n)
{
	u8 *p;

	if (w->error || n > w->max - w->len) {
		w->error = true;
		return NULL;
	}
	p = w->p + w->len;
	w->len += n;
	return p;
}

static inline void cman_put_bytes(struct cman_writer *w, const void *data, size_t n)
{
	u8 *p = cman_writer_reserve(w, n);

	if (!w->error && n)
		memcpy(p, data, n);
}

static inline void cman_put_u8(struct cman_writer *w, u8 v)
{
	cman_put_bytes(w, &v, 1);
}

static inline void cman_put_u16(struct cman_writer *w, u16 v)
{
	u8 *p = cman_writer_reserve(w, 2);

	if (!w->error)
		put_unaligned_le16(v, p);
}

static inline void cman_put_u32(struct cman_writer *w, u32 v)
{
	u8 *p = cman_writer_reserve(w, 4);

	if (!w->error)
		put_unaligned_le32(v, p);
}

static inline void cman_put_u64(struct cman_writer *w, u64 v)
{
	u8 *p = cman_writer_reserve(w, 8);

	if (!w->error)
		put_unaligned_le64(v, p);
}

/* Write @v as unsigned LEB128: seven bits per byte, least significant first. */
static inline void cman_put_varint(struct cman_writer *w, u64 v)
{
	for (; v > 0x7f; v >>= 7)
		cman_put_u8(w, (u8)(v | 0x80));
	cman_put_u8(w, (u8)v);
}

static inline const u8 *cman_reader_consume(struct cman_reader *r, size_t n)
{
	const u8 *p = r->p;

	if (r->error || n > r->len) {
		r->error = true;
		return NULL;
	}
	r->p += n;
	r->len -= n;
	return p;
}

static inline void cman_get_bytes(struct cman_reader *r, void *data, size_t n)
{
	const u8 *p = cman_reader_consume(r, n);

	if (r->error)
		memset(data, 0, n);
	else if (n)
		memcpy(data, p, n);
}

static inline u8 cman_get_u8(struct cman_reader *r)
{
	const u8 *p = cman_reader_consume(r, 1);

	return r->error ? 0 : *p;
}

static inline u16 cman_get_u16(struct cman_reader *r)
{
	const u8 *p = cman_reader_consume(r, 2);

	return r->error ? 0 : get_unaligned_le16(p);
}

static inline u32 cman_get_u32(struct cman_reader *r)
{
	const u8 *p = cman_reader_consume(r, 4);

	return r->error ? 0 : get_unaligned_le32(p);
}

static inline u64 cman_get_u64(struct cman_reader *r)
{
	const u8 *p = cman_reader_consume(r, 8);

	return r->error ? 0 : get_unaligned_le64(p);
}

/* Read a varint. Reject values above @max and encodings that are longer than necessary. */
static inline u64 cman_get_varint(struct cman_reader *r, u64 max)
{
	u64 v = 0, bits;
	u32 shift;
	u8 byte;

	for (shift = 0; shift < 64; shift += 7) {
		byte = cman_get_u8(r);
		bits = byte & 0x7f;
		if (bits > (max - v) >> shift || (shift && !byte))
			break;
		v |= bits << shift;
		if (bits == byte)
			return v;
	}
	r->out_of_range = !r->error;
	r->error = true;
	return 0;
}

#endif /* _CMAN_PROTO_CURSOR_H */
