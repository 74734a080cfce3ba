/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Messages that the state machine never sees: a question whether a node is there,
 * the answer, and the report of a mistake. Sealed like every message.
 *
 * The notice of a removal (nodes.h) is a whole packet, and is not sealed. It has a magic number
 * of its own: a machine that has got the address since then sees no cluster in it. Pure.
 */
#ifndef _CMAN_LINK_H
#define _CMAN_LINK_H

#include "wire.h"

#define CMAN_LINK_LEN		40
#define CMAN_NOTICE_LEN		320	/* mostly zeros: the heartbeat that answers is shorter */
#define CMAN_NOTICE_MAGIC	0x656e6f67U	/* "gone" */

/*
 * struct cman_link - one such message
 * @type: ASK, ANSWER or MISTAKE
 * @mistake: MISTAKE: enum cman_mistake; else 0
 * @incarnation: the one that it was made for
 * @where: ASK: where it was sent to; all zero: to the address in the table
 * @time_ms: ASK: when it was sent, by the sender's clock
 * @mac: ASK: of all this, by a key of the sender's; ANSWER repeats it all
 */
struct cman_link {
	u8 type;
	u8 mistake;
	u64 incarnation;
	struct cman_where where;
	u32 time_ms;
	u64 mac;
};

/* CMAN_LINK_LEN bytes. */
void cman_link_encode(const struct cman_link *link, u8 *buf);
enum cman_drop cman_link_decode(struct cman_link *link, const u8 *buf,
				size_t len);
/* CMAN_NOTICE_LEN bytes. False: the packet is something else. */
void cman_notice_encode(const struct cman_notice *notice, u8 *buf);
bool cman_notice_decode(struct cman_notice *notice, const u8 *buf, size_t len);

#endif /* _CMAN_LINK_H */
