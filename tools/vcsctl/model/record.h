/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The kernel's netlink messages as structures. Commands get them from query.h.
 *
 * Each record begins with @has, which says which attributes the kernel sent. The fields of the
 * others are zero. Texts are printable.
 */
#ifndef VCSCTL_RECORD_H
#define VCSCTL_RECORD_H

#include <jansson.h>
#include <libvcs.h>
#include "lib/net/address.h"
#include "wait_cause.h"

#define RECORD_TEXT_SIZE	1024	/* has room for names in place of node IDs */

struct vcsctl;

struct cluster_info {
	bool has[VCS_A_MAX + 1];
	char name[VCS_NAME_MAX + 1], provider[VCS_NAME_MAX + 1];
	enum vcs_cluster_state state;
	uint64_t time_ns;		/* of the last change of @state */
	int32_t error;			/* negative unless this node left on request */
	char reason[RECORD_TEXT_SIZE], quorum_reason[RECORD_TEXT_SIZE];
	bool quorate, agent_unfence_pending;
	uint32_t local_node;		/* 0 before the first view */
	uint64_t incarnation;
	struct wait_cause wait;
	uint32_t callback_timeout_ms, failure_timeout_ms;
	uint64_t grace_left_ms;

	/* The latest view, which is stale unless cluster_has_view(). */
	uint8_t uuid[VCS_UUID_LEN];
	uint64_t generation;
	uint32_t nr_members, total_votes, expected_votes, quorum, tie_breaker;
};

struct member_info {
	bool has[VCS_A_MAX + 1];
	uint32_t nodeid, votes;
	uint64_t incarnation, joined_generation;
	enum vcs_node_state state;
	struct link_addr address;
};

struct fence_info {
	bool has[VCS_A_MAX + 1];
	uint32_t nodeid;
	uint64_t incarnation;		/* 0 for all previous ones */
	enum vcs_fence_state state;
	uint32_t actor, attempts, time_left_ms;
	uint64_t since_ms, request;
	bool prequorum;
	char method[VCS_NAME_MAX + 1], reason[RECORD_TEXT_SIZE];
};

struct method_info {
	bool has[VCS_A_MAX + 1];
	char name[VCS_NAME_MAX + 1];
	uint32_t priority;
	bool registered;
	enum vcs_unfence_state unfence_state;
	char text[RECORD_TEXT_SIZE];
};

struct listener_info {
	bool has[VCS_A_MAX + 1];
	char name[VCS_LISTENER_NAME_MAX + 1];
	enum vcs_level level;
	enum vcs_phase phase;
	struct wait_cause wait;
	uint64_t since_ms, recovery_seq;
};

/* One member of one group. */
struct group_info {
	bool has[VCS_A_MAX + 1];
	char name[VCS_LISTENER_NAME_MAX + 1];
	uint32_t nodeid;
	uint64_t incarnation, recovery_seq;
	enum vcs_level level;
	enum vcs_group_phase phase;
};

struct log_entry {
	bool has[VCS_A_MAX + 1];
	uint64_t seq, time_ns, incarnation, generation;
	enum vcs_log_code code;
	uint32_t nodeid;
	char text[RECORD_TEXT_SIZE];
};

struct provider_info {
	bool has[VCS_A_MAX + 1];
	char name[VCS_NAME_MAX + 1], owner[64];
	uint32_t features, in_use;
};

/* enum vcs_event_kind lists the fields of each kind. */
struct event_info {
	bool has[VCS_A_MAX + 1];
	enum vcs_event_kind kind;
	uint64_t seq, time_ns;
	char cluster[VCS_NAME_MAX + 1], listener[VCS_LISTENER_NAME_MAX + 1];
	char reason[RECORD_TEXT_SIZE], quorum_reason[RECORD_TEXT_SIZE], text[RECORD_TEXT_SIZE];
	enum vcs_cluster_state state;
	int32_t error;
	bool quorate;
	uint8_t uuid[VCS_UUID_LEN];
	uint32_t nr_members, nodeid, actor;
	uint64_t generation, incarnation, recovery_seq, log_seq;
	enum vcs_node_state node_state;
	enum vcs_fence_state fence_state;
	enum vcs_level level;
	enum vcs_phase phase;
	enum vcs_log_code log_code;
	struct wait_cause wait;
};

struct record_type {
	enum vcs_cmd cmd;
	size_t size;
	struct record_field {
		uint16_t offset, size;	/* @size is 0 if the type lacks the attribute */
	} fields[VCS_A_MAX + 1];
};

extern const struct record_type cluster_type, member_type, fence_type, method_type, listener_type,
	group_type, log_type, provider_type, event_type;

void record_parse(const struct record_type *type, void *record, const struct vcs_message *message);
/*
 * Send the request of @type. Returns an array of *@nr records for the caller to free, or NULL with
 * @e set; it is also NULL if there are none. @cluster may be NULL. @ended asks for the clusters
 * that this node has left. References such as "{node 2}" remain in the texts.
 */
[[nodiscard]] void *record_fetch(struct vcsctl *ctl, const struct record_type *type,
				 const char *cluster, bool ended, size_t *nr, struct vcs_error *e);

/* Return a new object with a key for each attribute that the kernel sent. */
#define record_json(record) record_to_json(_Generic(*(record),				\
	struct cluster_info : &cluster_type, struct member_info : &member_type,		\
	struct fence_info : &fence_type, struct method_info : &method_type,		\
	struct listener_info : &listener_type, struct group_info : &group_type,		\
	struct log_entry : &log_type, struct provider_info : &provider_type,		\
	struct event_info : &event_type), record)
[[nodiscard]] json_t *record_to_json(const struct record_type *type, const void *record);

#endif
