/* SPDX-License-Identifier: GPL-2.0-only */
/* Probes, which verify that a remote node is alive and reachable at an address. */
#ifndef _CMAN_PEER_H
#define _CMAN_PEER_H

#include "proto/wire.h"
#include "proto/replay.h"
#include "options.h"
#include "transport.h"

struct cman_engine;
struct cman_packet;
struct cman_remote;

/*
 * The address at which one incarnation of a remote node has replied to a probe. @addr and
 * @addr_changed are protected by engine->lock.
 */
struct cman_verified_addr {
	/* The verified address. If sa_family is 0, the address in the nodelist is used instead. */
	union cman_addr addr;
	bool addr_changed;		/* @addr changed, so @path is out of date */
	/* The cached route to @addr. Protected by engine->send_lock. */
	struct cman_path path;
};

/* When each probe or probe reply was last sent, indexed by a hash of the message. */
struct cman_ratelimit {
	u32 at_ms[256];
};

void cman_remote_queue_probes_locked(struct cman_engine *engine,
				     const struct cman_packet *packet);
void cman_remote_set_link0_addr_locked(struct cman_engine *engine, struct cman_remote *remote,
				       const union cman_addr *conf_addr);
const union cman_addr *cman_member_addr_locked(struct cman_engine *engine,
					       u32 nodeid, u64 incarnation);
bool cman_remote_source_is_known_locked(struct cman_engine *engine,
					const struct cman_packet *packet);
void cman_remote_recv_duplicate_locked(struct cman_engine *engine,
				       const struct cman_packet *packet);
void cman_remote_probe_if_new_addr_locked(struct cman_engine *engine,
					  const struct cman_packet *packet);
enum cman_drop cman_remote_recv_probe_locked(struct cman_engine *engine,
					     const struct cman_packet *packet);

#endif /* _CMAN_PEER_H */
