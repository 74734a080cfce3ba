/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The rule that chooses the link for the TCP traffic to one peer. This file does no I/O.
 *
 * Every link is probed once in each round. Switching links is cheap, whereas staying on a failed
 * link makes TCP double its retransmission timeout with each lost retransmission. So the traffic
 * moves off a link after a single lost probe, provided that another link has been at least as
 * reliable. The traffic returns to a link with a lower number only after that link has lost no
 * probe for FAILBACK_ROUNDS. There is no failback to a link that has failed to carry TCP, because
 * the probes cannot show whether that fault has been repaired.
 *
 * A firewall may pass the probes on a link but drop the DLM's packets. TCP is therefore tested
 * after each link switch, and whenever the DLM's connection to the peer is stalled. The traffic
 * moves to another link if two consecutive tests fail.
 *
 * A router may pass the probes but lack the routes for the DLM's packets. Until a routed link has
 * passed a TCP test, it is a last resort, so that light packet loss elsewhere does not select it.
 * Links that have failed a test are not treated like this, because packet loss can fail a test too.
 *
 * A host that has taken over the peer's address on a link passes all these tests. So the traffic
 * also moves if the peer reports in a group message that it cannot reach this node.
 */
#ifndef DLMD_FAILOVER_CHOICE_H
#define DLMD_FAILOVER_CHOICE_H

#include <linux/vcs.h>
#include <stdbool.h>
#include <stdint.h>

/*
 * On a link that loses a quarter of its packets, more than half of the probes still succeed. The
 * rounds must be short enough that a lost probe reveals such a link before TCP has timed out twice.
 */
#define FAILOVER_ROUND_MS	25
#define FAILBACK_ROUNDS		(60000 / FAILOVER_ROUND_MS)
/* Shorter than TCP's minimum retransmission timeout, but too long for light packet loss. */
#define LAST_RESORT_ROUNDS	(150 / FAILOVER_ROUND_MS)
/* Rounds to wait after a link switch before testing TCP, so that the peer has switched too. */
#define TCP_TEST_ROUNDS		(500 / FAILOVER_ROUND_MS)
/* Rounds to wait before repeating a failed test, in case the peer was only paused. */
#define TCP_RETEST_ROUNDS	(200 / FAILOVER_ROUND_MS)

/* Zero-initialized for a new peer, which starts on link 0. */
struct failover_choice {
	unsigned int link;
	/* Bitmap of the links, other than @link, that failed the TCP test when last used. */
	unsigned int rejected;
	/* Bitmap of the backup links that cross a router. The caller sets these bits. */
	unsigned int routed;
	/* Bitmap of the links that have passed a TCP test at least once. */
	unsigned int tcp_passed;
	/* Consecutive rounds in which neither @link nor a verified link has replied. */
	unsigned int unverified_rounds;
	/*
	 * For each link, the number of ping replies that are still needed before the link counts as
	 * reliable. A lost probe resets the number to FAILBACK_ROUNDS.
	 */
	uint16_t penalty[VCS_LINKS_MAX];
	/*
	 * Rounds until the next TCP test, or 0 if none is scheduled. A round counts only if the
	 * peer has replied on a link other than @link.
	 */
	unsigned int tcp_test_in;
	/* The last TCP test has failed, and is to be repeated. */
	bool is_retest_due;
	/* The caller sets this flag if the DLM's connection is stalled. A TCP test clears it. */
	bool is_stalled;
	/* The caller sets this flag if only the peer finds the DLM's connection broken. */
	bool peer_reports_fault;
};

/*
 * Record a round of probes, and switch links if necessary. @replied is a bitmap of the links on
 * which the peer has replied.
 */
void failover_choose_link(struct failover_choice *choice, unsigned int replied);
/*
 * Call this once in each round, before failover_choose_link(). Returns true if a TCP test of the
 * chosen link is due. The caller must then run the test and pass its result to
 * failover_record_tcp_test().
 */
bool failover_count_down_to_tcp_test(struct failover_choice *choice, unsigned int replied);
/* Call this once in each round. Returns true if the peer's fault report has ruled out the link. */
bool failover_handle_peer_report(struct failover_choice *choice, unsigned int replied);
/* Returns true if the chosen link has been rejected and replaced by another link in @replied. */
bool failover_record_tcp_test(struct failover_choice *choice, unsigned int replied, bool passed);

#endif
