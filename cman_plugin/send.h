/* SPDX-License-Identifier: GPL-2.0-only */
/* The transmit queue. The *_locked functions queue packets, and cman_tx_flush() sends them. */
#ifndef _CMAN_SEND_H
#define _CMAN_SEND_H

#include "engine.h"

void cman_tx_queue_message_locked(struct cman_engine *engine,
				  const struct cman_action *action);
void cman_tx_queue_ctl_to_addr_locked(struct cman_engine *engine, const union cman_addr *addr,
				      const struct cman_ctl *ctl);
void cman_tx_queue_ctl_to_node_locked(struct cman_engine *engine, u32 index,
				      const struct cman_ctl *ctl);
void cman_tx_prepare_death_notice_locked(struct cman_engine *engine);
void cman_tx_send_death_notice(struct cman_engine *engine);
void cman_tx_queue_hello_reply_locked(struct cman_engine *engine,
				      const struct cman_packet *packet);
void cman_tx_requeue_hello_locked(struct cman_engine *engine, cman_set nodes);
void cman_tx_queue_removal_notices_locked(struct cman_engine *engine);
void cman_tx_flush(struct cman_engine *engine);

#endif /* _CMAN_SEND_H */
