// SPDX-License-Identifier: GPL-2.0-only
/* One table for each kind of record says which attribute fills which field, and which JSON key. */
#include <inttypes.h>
#include "lib/sys/array.h"
#include "lib/sys/strbuf.h"
#include "lib/sys/text.h"
#include "kernel.h"
#include "record.h"

#define DUMP_ATTEMPTS 5

#define FIELD(type, attr, name) \
	[VCS_A_##attr] = { offsetof(struct type, name), sizeof(((struct type *)0)->name) }

const struct record_type cluster_type = { VCS_CMD_GET_CLUSTER, sizeof(struct cluster_info), {
	FIELD(cluster_info, CLUSTER, name),
	FIELD(cluster_info, PROVIDER, provider),
	FIELD(cluster_info, STATE, state),
	FIELD(cluster_info, TIME_NS, time_ns),
	FIELD(cluster_info, ERROR, error),
	FIELD(cluster_info, REASON, reason),
	FIELD(cluster_info, QUORUM_REASON, quorum_reason),
	FIELD(cluster_info, QUORATE, quorate),
	FIELD(cluster_info, AGENT_UNFENCE_PENDING, agent_unfence_pending),
	FIELD(cluster_info, LOCAL_NODE, local_node),
	FIELD(cluster_info, INCARNATION, incarnation),
	FIELD(cluster_info, WAITING_FOR, wait),
	FIELD(cluster_info, CALLBACK_TIMEOUT_MS, callback_timeout_ms),
	FIELD(cluster_info, FAILURE_TIMEOUT_MS, failure_timeout_ms),
	FIELD(cluster_info, GRACE_LEFT_MS, grace_left_ms),
	FIELD(cluster_info, UUID, uuid),
	FIELD(cluster_info, GENERATION, generation),
	FIELD(cluster_info, NR_MEMBERS, nr_members),
	FIELD(cluster_info, TOTAL_VOTES, total_votes),
	FIELD(cluster_info, EXPECTED_VOTES, expected_votes),
	FIELD(cluster_info, QUORUM, quorum),
	FIELD(cluster_info, TIE_BREAKER, tie_breaker),
} };

const struct record_type member_type = { VCS_CMD_GET_NODE, sizeof(struct member_info), {
	FIELD(member_info, NODEID, nodeid),
	FIELD(member_info, VOTES, votes),
	FIELD(member_info, INCARNATION, incarnation),
	FIELD(member_info, JOINED_GENERATION, joined_generation),
	FIELD(member_info, NODE_STATE, state),
	FIELD(member_info, ADDRESS, address),
} };

const struct record_type fence_type = { VCS_CMD_GET_FENCE, sizeof(struct fence_info), {
	FIELD(fence_info, NODEID, nodeid),
	FIELD(fence_info, INCARNATION, incarnation),
	FIELD(fence_info, FENCE_STATE, state),
	FIELD(fence_info, ACTOR, actor),
	FIELD(fence_info, ATTEMPTS, attempts),
	FIELD(fence_info, TIME_LEFT_MS, time_left_ms),
	FIELD(fence_info, SINCE_MS, since_ms),
	FIELD(fence_info, REQUEST, request),
	FIELD(fence_info, PREQUORUM, prequorum),
	FIELD(fence_info, METHOD, method),
	FIELD(fence_info, REASON, reason),
} };

const struct record_type method_type = { VCS_CMD_GET_FENCE_METHOD, sizeof(struct method_info), {
	FIELD(method_info, METHOD, name),
	FIELD(method_info, PRIORITY, priority),
	FIELD(method_info, REGISTERED, registered),
	FIELD(method_info, UNFENCE_STATE, unfence_state),
	FIELD(method_info, TEXT, text),
} };

const struct record_type listener_type = { VCS_CMD_GET_LISTENER, sizeof(struct listener_info), {
	FIELD(listener_info, LISTENER, name),
	FIELD(listener_info, LEVEL, level),
	FIELD(listener_info, PHASE, phase),
	FIELD(listener_info, WAITING_FOR, wait),
	FIELD(listener_info, SINCE_MS, since_ms),
	FIELD(listener_info, RECOVERY_SEQ, recovery_seq),
} };

const struct record_type group_type = { VCS_CMD_GET_GROUP, sizeof(struct group_info), {
	FIELD(group_info, LISTENER, name),
	FIELD(group_info, NODEID, nodeid),
	FIELD(group_info, INCARNATION, incarnation),
	FIELD(group_info, RECOVERY_SEQ, recovery_seq),
	FIELD(group_info, LEVEL, level),
	FIELD(group_info, GROUP_PHASE, phase),
} };

const struct record_type log_type = { VCS_CMD_GET_LOG, sizeof(struct log_entry), {
	FIELD(log_entry, LOG_SEQ, seq),
	FIELD(log_entry, TIME_NS, time_ns),
	FIELD(log_entry, INCARNATION, incarnation),
	FIELD(log_entry, GENERATION, generation),
	FIELD(log_entry, LOG_CODE, code),
	FIELD(log_entry, NODEID, nodeid),
	FIELD(log_entry, TEXT, text),
} };

const struct record_type provider_type = { VCS_CMD_GET_PROVIDER, sizeof(struct provider_info), {
	FIELD(provider_info, PROVIDER, name),
	FIELD(provider_info, OWNER, owner),
	FIELD(provider_info, FEATURES, features),
	FIELD(provider_info, IN_USE, in_use),
} };

/* Fetching this type yields the cluster log, whose entries are like log events. */
const struct record_type event_type = { VCS_CMD_GET_LOG, sizeof(struct event_info), {
	FIELD(event_info, EVENT, kind),
	FIELD(event_info, EVENT_SEQ, seq),
	FIELD(event_info, TIME_NS, time_ns),
	FIELD(event_info, CLUSTER, cluster),
	FIELD(event_info, LISTENER, listener),
	FIELD(event_info, REASON, reason),
	FIELD(event_info, QUORUM_REASON, quorum_reason),
	FIELD(event_info, TEXT, text),
	FIELD(event_info, STATE, state),
	FIELD(event_info, ERROR, error),
	FIELD(event_info, QUORATE, quorate),
	FIELD(event_info, UUID, uuid),
	FIELD(event_info, NR_MEMBERS, nr_members),
	FIELD(event_info, NODEID, nodeid),
	FIELD(event_info, ACTOR, actor),
	FIELD(event_info, GENERATION, generation),
	FIELD(event_info, INCARNATION, incarnation),
	FIELD(event_info, RECOVERY_SEQ, recovery_seq),
	FIELD(event_info, LOG_SEQ, log_seq),
	FIELD(event_info, NODE_STATE, node_state),
	FIELD(event_info, FENCE_STATE, fence_state),
	FIELD(event_info, LEVEL, level),
	FIELD(event_info, PHASE, phase),
	FIELD(event_info, LOG_CODE, log_code),
	FIELD(event_info, WAITING_FOR, wait),
} };

/* Returns false if the attribute is missing, or has an invalid length. */
static bool field_parse(void *field, size_t size, const struct vcs_message *message, int attr)
{
	enum vcs_kind kind = vcs_attr_info(attr)->kind;
	size_t len;
	const void *data = vcs_message_data(message, attr, &len);

	if (!vcs_message_has(message, attr))
		return false;
	if (attr == VCS_A_WAITING_FOR) {
		wait_cause_parse(field, vcs_message_string(message, attr));
	} else if (kind == VCS_KIND_STRING) {
		snprintf(field, size, "%s", vcs_message_string(message, attr));
		text_sanitize(field);
	} else if (kind == VCS_KIND_BOOL) {
		*(bool *)field = vcs_message_bool(message, attr);
	} else if (kind == VCS_KIND_ADDRESS) {
		struct link_addr *address = field;

		address->family = vcs_message_address(message, attr).ss_family;
		if (!address->family)
			return false;
		memcpy(&address->addr, data, len);
	} else if (len == size) {
		memcpy(field, data, len);
	} else {
		return false;
	}
	return true;
}

void record_parse(const struct record_type *type, void *record, const struct vcs_message *message)
{
	bool *has = memset(record, 0, type->size);

	for (int attr = 0; attr <= VCS_A_MAX; attr++)
		if (type->fields[attr].size)
			has[attr] = field_parse(record + type->fields[attr].offset,
						type->fields[attr].size, message, attr);
}

struct fetch {
	const struct record_type *type;
	void *records;
	size_t nr;
};

static void fetch_add(const struct vcs_message *message, void *arg)
{
	struct fetch *fetch = arg;

	fetch->records = or_abort(reallocarray(fetch->records, fetch->nr + 1, fetch->type->size));
	record_parse(fetch->type, fetch->records + fetch->nr++ * fetch->type->size, message);
}

void *record_fetch(struct vcsctl *ctl, const struct record_type *type, const char *cluster,
		   bool ended, size_t *nr, struct vcs_error *e)
{
	auto send = type == &cluster_type && cluster ? vcs_client_call : vcs_client_dump;
	struct fetch fetch = { .type = type };
	int ret = -EINTR;

	*nr = 0;
	if (vcsctl_connect(ctl, e))
		return NULL;
	for (int i = 0; ret == -EINTR && i < DUMP_ATTEMPTS; i++) {
		fetch.nr = 0;
		vcs_client_begin(ctl->client, type->cmd);
		if (cluster)
			vcsctl_put_string(ctl, VCS_A_CLUSTER, cluster);
		if (ended)
			vcs_client_put_data(ctl->client, VCS_A_ENDED, NULL, 0);
		ret = send(ctl->client, fetch_add, &fetch);
	}
	*e = *vcs_client_error(ctl->client);
	if (ret || !fetch.nr) {
		free(fetch.records);
		return NULL;
	}
	*nr = fetch.nr;
	return fetch.records;
}

/* Opaque 64-bit IDs become strings, because JSON numbers may lose precision. */
static json_t *field_to_json(const void *field, size_t size, int attr)
{
	const struct vcs_attr_info *info = vcs_attr_info(attr);
	char address[INET6_ADDRSTRLEN];
	DEFINE_STRBUF(hex);
	json_t *flags;

	if (attr == VCS_A_WAITING_FOR)
		return json_string(((const struct wait_cause *)field)->text);
	switch (info->kind) {
	case VCS_KIND_STRING:
		return json_string(field);
	case VCS_KIND_BOOL:
		return json_boolean(*(const bool *)field);
	case VCS_KIND_ADDRESS:
		return json_string(link_addr_text(field, address));
	case VCS_KIND_S32:
		return json_integer(*(const int32_t *)field);
	case VCS_KIND_U64:
		return json_integer(*(const uint64_t *)field);
	case VCS_KIND_HEX64:
		return json_sprintf("%016" PRIx64, *(const uint64_t *)field);
	case VCS_KIND_ENUM:
		return json_string(vcs_enum_name(attr, *(const uint32_t *)field));
	case VCS_KIND_BYTES:
		for_each_in(byte, (const uint8_t *)field, size)
			strbuf_add(&hex, "%02x", *byte);
		return json_string(hex.text);
	case VCS_KIND_FLAGS:
		flags = json_array();
		for (size_t bit = 0; bit < info->nr_enum_names; bit++)
			if (*(const uint32_t *)field & 1U << bit)
				json_array_append_new(flags, json_string(info->enum_names[bit]));
		return flags;
	default:
		return json_integer(*(const uint32_t *)field);
	}
}

json_t *record_to_json(const struct record_type *type, const void *record)
{
	json_t *object = json_object();
	const bool *has = record;

	for (int attr = 0; attr <= VCS_A_MAX; attr++)
		if (has[attr])
			json_object_set_new(object, vcs_attr_info(attr)->key,
					    field_to_json(record + type->fields[attr].offset,
							  type->fields[attr].size, attr));
	return object;
}
