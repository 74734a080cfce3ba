/* SPDX-License-Identifier: GPL-2.0-only */
/* Is a node there now, and at which address. */
#ifndef _CMAN_PEER_H
#define _CMAN_PEER_H

#include "proto/wire.h"
#include "proto/replay.h"
#include "options.h"
#include "transport.h"

struct cman_engine;
struct cman_packet;
struct cman_remote;

/* Where an incarnation of another node has answered. */
struct cman_verified_addr {
	union cman_addr addr;		/* lock; sa_family 0: where peers= has it */
	bool addr_changed;		/* lock; @path is not yet told */
	struct cman_path path;		/* send_lock */
};

/* When something was said last, by a hash of it; see contact.c. */
struct cman_ratelimit {
	u32 at_ms[256];
};

void cman_remote_probe_locked(struct cman_engine *engine,
			      const struct cman_packet *packet);
void cman_remote_set_addr_locked(struct cman_engine *engine, struct cman_remote *remote,
				 const union cman_addr *conf_addr);
const union cman_addr *cman_remote_addr_locked(struct cman_engine *engine,
					       u32 nodeid, u64 incarnation);
void cman_remote_note_rx_locked(struct cman_engine *engine,
				const struct cman_packet *packet);
enum cman_drop cman_remote_recv_link_locked(struct cman_engine *engine,
					    const struct cman_packet *packet);

#endif /* _CMAN_PEER_H */
