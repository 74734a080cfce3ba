/* SPDX-License-Identifier: GPL-2.0-only */
/* Ethernet frames that are prepared in advance, and sent without the network stack. */
#ifndef _CMAN_FRAME_H
#define _CMAN_FRAME_H

#include "transport.h"

/*
 * Turn @skb, a UDP payload from cman_transport_alloc_skb(), into a frame for @path. Returns false
 * if the path has no usable network card or next hop. Locking is as for cman_transport_send().
 */
bool cman_frame_build(struct cman_transport *transport, struct cman_path *path,
		      struct sk_buff *skb);

/*
 * Hand a frame to its network card, unless that would need a wait. Call under RCU with interrupts
 * disabled. A frame that is not sent is leaked, so this is only for a kernel that is about to end.
 */
void cman_frame_send_atomic(struct net *net, struct sk_buff *skb);

#endif /* _CMAN_FRAME_H */
