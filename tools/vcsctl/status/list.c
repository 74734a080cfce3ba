// SPDX-License-Identifier: GPL-2.0-only
/* vcsctl listener list and vcsctl provider list: print kernel dumps as tables or JSON. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include "vcsctl/node_name.h"
#include "status.h"

static json_t *group_member_to_json(const json_t *member)
{
	return json_pack("{s:O, s:O*, s:O, s:O}",
			 "nodeid", json_object_get(member, "nodeid"),
			 "name", json_object_get(member, "name"),
			 "incarnation", json_object_get(member, "incarnation"),
			 "group_phase", json_object_get(member, "group_phase"));
}

/* Add a "members" array to each listener, except to observers, which have no group. */
static void listeners_add_members(json_t *listeners, const json_t *groups)
{
	json_t *listener, *member, *members;
	size_t i, k;

	json_array_foreach(listeners, i, listener) {
		if (!strcmp(vcs_json_str(listener, "level"), "observer"))
			continue;
		members = json_array();
		json_array_foreach(groups, k, member) {
			if (strcmp(vcs_json_str(member, "listener"),
				   vcs_json_str(listener, "listener")))
				continue;
			json_array_append_new(members, group_member_to_json(member));
		}
		json_object_set_new(listener, "members", members);
	}
}

/* Format a listener's members, such as "node1, node3 (failed)". The caller frees the result. */
static char *listener_format_members(struct vcsctl *ctl, const char *cluster,
				     const json_t *listener)
{
	const json_t *member;
	const char *phase;
	char *text = NULL;
	size_t i, size;
	FILE *out = open_memstream(&text, &size);

	if (!out)
		exit(vcsctl_fail(VCSCTL_ERROR, "out of memory"));
	json_array_foreach(json_object_get(listener, "members"), i, member) {
		phase = vcs_json_str(member, "group_phase");
		if (!strcmp(phase, "left"))
			continue;
		fprintf(out, "%s%s", ftell(out) ? ", " : "",
			node_label(ctl, cluster, vcs_json_int(member, "nodeid")));
		if (!strcmp(phase, "joining") || !strcmp(phase, "failed") ||
		    !strcmp(phase, "withdrawn"))
			fprintf(out, " (%s)", phase);
	}
	if (!ftell(out))
		fputc('-', out);
	fclose(out);
	return text;
}

static void listeners_print(struct vcsctl *ctl, const char *cluster, const json_t *listeners)
{
	static const char *const titles[] = {
		"LISTENER", "LEVEL", "PHASE", ">TIME", "WAITING FOR", ">RECOVERY", "MEMBERS", NULL
	};
	struct table *table = table_new(titles);
	char age[32], recovery[24], text[STALL_TEXT_MAX], *members;
	const char *cause;
	uint64_t seq;
	const json_t *l;
	size_t i;

	json_array_foreach(listeners, i, l) {
		cause = format_stall_cause(ctl, cluster, vcs_json_str(l, "waiting_for"), text);
		age_text(vcs_json_int(l, "since_ms"), age, sizeof(age));
		members = listener_format_members(ctl, cluster, l);
		seq = vcs_json_int(l, "recovery_seq");
		snprintf(recovery, sizeof(recovery), seq ? "%" PRIu64 ".%" PRIu32 :
			 "-", seq >> 32, (uint32_t)seq);
		table_add_row(table, (const char *[]) {
			vcs_json_str(l, "listener"), vcs_json_str(l, "level"),
			vcs_json_str(l, "phase"), age, *cause ? cause : "-",
			recovery, members,
		});
		free(members);
	}
	table_print(table, stdout);
	table_free(table);
}

static json_t *get_listeners_with_members(struct vcsctl *ctl, const char *name)
{
	json_t *listeners = vcsctl_dump(ctl, VCS_CMD_GET_LISTENER, name);
	json_t *groups = vcsctl_dump(ctl, VCS_CMD_GET_GROUP, name);

	vcsctl_sort_by_nodeid(groups);
	add_node_names_to_json(ctl, name, groups, "nodeid", "name");
	listeners_add_members(listeners, groups);
	json_decref(groups);
	return listeners;
}

/* True if the kernel has the cluster @name, or any cluster if @name is NULL. */
static bool kernel_has_cluster(struct vcsctl *ctl, const char *name)
{
	struct vcs_error e;
	json_t *found = name ? vcsctl_get_cluster(ctl, name, &e) :
			       vcsctl_dump(ctl, VCS_CMD_GET_CLUSTER, NULL);
	bool exists = json_is_object(found) || json_array_size(found);

	json_decref(found);
	return exists;
}

/*
 * Always include the listeners that are waiting for a cluster that does not exist, even if the user
 * named another cluster, because those listeners may have been configured with the wrong cluster
 * name.
 */
static int listener_list_main(struct vcsctl *ctl, int argc, char **argv)
{
	json_t *listeners, *waiting;
	const char *name = "";
	struct vcs_error e;

	vcsctl_getopt(ctl, argc, argv, "", NULL);
	vcsctl_reject_extra_args(ctl, argc, argv, 1);
	waiting = vcsctl_try_dump(ctl, VCS_CMD_GET_LISTENER, NULL, &e);
	if (json_array_size(waiting) && !kernel_has_cluster(ctl, argv[optind])) {
		listeners = json_array();
	} else {
		name = vcsctl_cluster_arg(ctl, argc, argv, 0);
		listeners = get_listeners_with_members(ctl, name);
	}
	json_array_extend(listeners, waiting);
	if (ctl->json)
		vcsctl_print_json(listeners);
	else if (json_array_size(listeners))
		listeners_print(ctl, name, listeners);
	else
		printf("%s has no listeners on this node: no local service uses the cluster\n",
		       name);
	json_decref(waiting);
	json_decref(listeners);
	return VCSCTL_OK;
}

const struct vcsctl_cmd cmd_listener_list = {
	.name = "listener list",
	.args = "[CLUSTER]",
	.summary = "list the services using the cluster and their wait causes",
	.run = listener_list_main,
};

static const char *format_string_list(const json_t *array, char *buf, size_t len)
{
	size_t i, at = 0;

	snprintf(buf, len, "-");
	for (i = 0; i < json_array_size(array) && at < len; i++)
		at += snprintf(buf + at, len - at, "%s%s", i ? ", " : "",
			       json_string_value(json_array_get(array, i)));
	return buf;
}

static void providers_print(const json_t *providers)
{
	static const char *const titles[] = {
		"PROVIDER", "MODULE", ">CLUSTERS", "FEATURES", NULL
	};
	struct table *table = table_new(titles);
	char in_use[16], features[80];
	const json_t *p;
	size_t i;

	json_array_foreach(providers, i, p) {
		snprintf(in_use, sizeof(in_use), "%d", (int)vcs_json_int(p, "in_use"));
		table_add_row(table, (const char *[]) {
			vcs_json_str(p, "provider"), vcs_json_str(p, "owner"),
			in_use,
			format_string_list(json_object_get(p, "features"), features,
					   sizeof(features)),
		});
	}
	table_print(table, stdout);
	table_free(table);
}

static int provider_list_main(struct vcsctl *ctl, int argc, char **argv)
{
	json_t *providers;

	vcsctl_getopt(ctl, argc, argv, "", NULL);
	vcsctl_reject_extra_args(ctl, argc, argv, 0);
	providers = vcsctl_dump(ctl, VCS_CMD_GET_PROVIDER, NULL);
	if (ctl->json)
		vcsctl_print_json(providers);
	else if (json_array_size(providers))
		providers_print(providers);
	else
		puts("no provider is loaded; \"vcsctl cluster join\" loads one on demand");
	json_decref(providers);
	return VCSCTL_OK;
}

const struct vcsctl_cmd cmd_provider_list = {
	.name = "provider list",
	.args = "",
	.summary = "list the loaded membership providers",
	.run = provider_list_main,
};
