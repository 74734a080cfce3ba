// SPDX-License-Identifier: GPL-2.0-only
/* Messages below the state machine; see link.h. Pure. */
#include "cursor.h"
#include "link.h"

void cman_link_encode(const struct cman_link *link, u8 *buf)
{
	struct cman_put w = { .p = buf, .max = CMAN_LINK_LEN };

	cman_put_u8(&w, link->type);
	cman_put_u8(&w, link->mistake);
	cman_put_u64(&w, link->incarnation);
	cman_put_bytes(&w, link->where.ip, sizeof(link->where.ip));
	cman_put_u16(&w, link->where.port);
	cman_put_u32(&w, link->time_ms);
	cman_put_u64(&w, link->mac);
}

enum cman_drop cman_link_decode(struct cman_link *link, const u8 *buf,
				size_t len)
{
	struct cman_get r = { .p = buf, .len = len };

	link->type = cman_get_u8(&r);
	link->mistake = cman_get_u8(&r);
	link->incarnation = cman_get_u64(&r);
	cman_get_bytes(&r, link->where.ip, sizeof(link->where.ip));
	link->where.port = cman_get_u16(&r);
	link->time_ms = cman_get_u32(&r);
	link->mac = cman_get_u64(&r);
	if (r.bad)
		return CMAN_DROP_SHORT;
	return r.len ? CMAN_DROP_LONG : CMAN_DROP_NONE;
}

void cman_notice_encode(const struct cman_notice *notice, u8 *buf)
{
	struct cman_put w = { .p = buf, .max = CMAN_NOTICE_LEN };

	memset(buf, 0, CMAN_NOTICE_LEN);
	cman_put_u32(&w, CMAN_NOTICE_MAGIC);
	cman_put_u64(&w, notice->number);
	cman_put_u64(&w, notice->proof);
}

bool cman_notice_decode(struct cman_notice *notice, const u8 *buf, size_t len)
{
	struct cman_get r = { .p = buf, .len = len };

	if (len != CMAN_NOTICE_LEN || cman_get_u32(&r) != CMAN_NOTICE_MAGIC)
		return false;
	notice->number = cman_get_u64(&r);
	notice->proof = cman_get_u64(&r);
	return true;
}
