/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The rule that chooses the link for the TCP traffic to one peer. This file does no I/O.
 *
 * Every link is probed once in each round. Switching links is cheap, whereas staying on a failed
 * link makes TCP double its retransmission timeout with each lost retransmission. So the traffic
 * leaves a link after a single lost probe, provided that another link has been at least as
 * reliable. The traffic returns to a link with a lower number only after that link has lost no
 * probe for FAILBACK_ROUNDS. There is no failback to a link that has failed to carry TCP, because
 * the probes cannot show whether that fault has been repaired.
 */
#ifndef DLMD_FAILOVER_CHOICE_H
#define DLMD_FAILOVER_CHOICE_H

#include <linux/vcs.h>
#include <stdint.h>

#define FAILOVER_ROUND_MS	50
#define FAILBACK_ROUNDS		(60000 / FAILOVER_ROUND_MS)

/* Zero-initialized for a new peer, which starts on link 0. */
struct failover_choice {
	unsigned int link;
	/* Bitmap of the other links that did not carry TCP when last used. */
	unsigned int rejected;
	/* For each link, how many rounds are left until its last loss is forgotten. */
	uint16_t penalty[VCS_LINKS_MAX];
};

/*
 * Record a round of probes, and switch links if necessary. @replied is a bitmap of the links on
 * which the peer has replied.
 */
void failover_choose_link(struct failover_choice *choice, unsigned int replied);
/* Move to one of the links in @others, because the chosen link replies but does not carry TCP. */
void failover_reject_current_link(struct failover_choice *choice, unsigned int others);

#endif
