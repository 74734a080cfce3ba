// SPDX-License-Identifier: GPL-2.0-only
/* A snapshot as JSON. Scripts rely on the keys, so they never change. */
#include "json.h"

#define set(object, key, value)	json_object_set_new(object, key, value)

/* An array of @value for each @item of @list. */
#define ARRAY(item, list, value) ({						\
	json_t *_array = json_array();						\
	for_each(item, list)							\
		json_array_append_new(_array, value);				\
	_array;									\
})

json_t *with_name(const struct snapshot *s, uint32_t nodeid, json_t *object)
{
	if (name_of(s, nodeid))
		set(object, "name", json_string(name_of(s, nodeid)));
	return object;
}

json_t *link_json(const struct node_status *node, int number)
{
	const char *state = vcs_enum_name(VCS_A_LINK_STATE, node->listed.link_states[number]);

	return json_pack("{s:i, s:s, s:s}", "link_number", number,
			 "address", link_addr_format(&node->listed.links[number]).text,
			 "link_state", state);
}

static json_t *node_json(const struct snapshot *s, const struct node_status *node)
{
	json_t *out = node->member ? record_json(node->member) : json_object();
	json_auto_t *links = json_array();

	set(out, "nodeid", json_integer(node->nodeid));
	if (node->has_votes)
		set(out, "votes", json_integer(node->votes));
	if (node->address.family)
		set(out, "address", json_string(link_addr_format(&node->address).text));
	for (int link = 0; link < VCS_LINKS_MAX; link++)
		if (node->listed.links[link].family)
			json_array_append_new(links, link_json(node, link));
	if (node->listed.nodeid)
		json_object_set(out, "links", links);
	if (node->listed.outdated)
		set(out, "outdated", json_true());
	with_name(s, node->nodeid, out);
	set(out, "in_view", json_boolean(node->member));
	set(out, "local", json_boolean(node->is_local));
	if (!node->member)
		set(out, "node_state", json_string(node_state_names[node->state]));
	if (node->absence) {
		set(out, "reason", json_string(node->absence->text));
		set(out, "log_code",
		    json_string(vcs_enum_name(VCS_A_LOG_CODE, node->absence->code)));
		set(out, "time_ns", json_integer(node->absence->time_ns));
	}
	if (node->is_witness)
		set(out, "witness", json_true());
	if (node->ping)
		set(out, "responds_to_ping", json_boolean(node->ping == PING_REPLIED));
	return out;
}

json_t *nodes_json(const struct snapshot *s)
{
	return ARRAY(node, s->nodes, node_json(s, node));
}

static json_t *filesystem_json(const struct filesystem *fs)
{
	static const char *const types[] = {
		[FS_GFS2] = "gfs2", [FS_LOCKSPACE] = "lockspace", [FS_LISTENER] = "listener",
	};

	return json_pack("{s:s, s:s, s:s, s:o, s:s*}", "name", fs->name, "type", types[fs->type],
			 "state", filesystem_state_names[fs->state],
			 "members", ARRAY(id, fs->members, json_integer(*id)),
			 "mount_point", fs->mount_point);
}

static json_t *dlm_link_json(const struct dlm_link *link)
{
	static const char *const states[] = {
		[DLM_LINK_UP] = "up", [DLM_LINK_DOWN] = "down", [DLM_LINK_BLOCKED] = "blocked",
	};

	return json_pack("{s:I, s:i, s:s}", "nodeid", (json_int_t)link->nodeid,
			 "link_number", link->number, "tcp_state", states[link->state]);
}

static json_t *guests_json(const struct snapshot *s)
{
	json_t *out = json_array();

	for (size_t i = 0; s->guests && i < s->guests->nr_guests; i++) {
		const struct guestd_guest *guest = &s->guests->guests[i];
		json_t *one = json_pack("{s:s, s:s, s:s, s:I, s:s*, s:s}", "guest", guest->name,
					"target_state", guest->want_running ? "running" : "stopped",
					"state", guestd_state_names[guest->state],
					"host", (json_int_t)guest->host,
					"host_name", name_of(s, guest->host),
					"message", guest->message);

		json_array_append_new(out, one);
	}
	return out;
}

json_t *snapshot_json(const struct snapshot *s)
{
	json_t *out = with_name(s, s->cluster.local_node, record_json(&s->cluster));
	bool is_safe = !s->stock_modules.nr;

	if (s->cluster.state == VCS_CLUSTER_MEMBER)
		set(out, "present_votes", json_integer(s->present_votes));
	set(out, "filesystems", ARRAY(fs, s->filesystems, filesystem_json(fs)));
	set(out, "unfixed_modules", ARRAY(name, s->stock_modules, json_string(*name)));
	set(out, "direct_io",
	    json_pack("{s:b, s:b, s:o}", "safe", is_safe, "claimed", false, "nodes_without_fix",
		      is_safe ? json_array() :
		      json_pack("[I]", (json_int_t)s->cluster.local_node)));
	set(out, "dlm_links", ARRAY(link, s->dlm_links, dlm_link_json(link)));
	set(out, "nodes_without_dlmd", ARRAY(id, s->nodes_without_dlmd, json_integer(*id)));
	set(out, "nodes", nodes_json(s));
	set(out, "fence_methods", ARRAY(method, s->methods, record_json(method)));
	set(out, "fences",
	    ARRAY(fence, s->fences, with_name(s, fence->nodeid, record_json(fence))));
	set(out, "guests", guests_json(s));
	return out;
}
