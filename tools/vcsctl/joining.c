// SPDX-License-Identifier: GPL-2.0-only
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include "lib/file.h"
#include "arm.h"
#include "conf.h"
#include "joining.h"
#include "override.h"
#include "store.h"

#define MACHINE_ID	"/etc/machine-id"
/* Not an exit code: the cluster lost quorum while admitting this node. */
#define JOIN_AGAIN	256
#define JOINS_MAX	3

void joining_add(const struct vcsctl *ctl, struct joining *joining,
		 const char *words)
{
	size_t at = strlen(joining->options);
	int len = snprintf(joining->options + at,
			   sizeof(joining->options) - at, "%s%s",
			   at ? "," : "", words);

	if (len < 0 || at + len > VCS_OPTIONS_MAX)
		vcsctl_usage(ctl, "the options exceed %d characters",
			     VCS_OPTIONS_MAX);
}

bool joining_has(const struct joining *joining, const char *word)
{
	const char *at = joining->options;
	size_t len = strlen(word);

	while (at) {
		if (!strncmp(at, word, len) && at[len] == '=')
			return true;
		at = strchr(at, ',');
		if (at)
			at++;
	}
	return false;
}

/* The machine ID lets the other nodes recognize this host after a reboot. It is optional. */
static void add_machine_id(const struct vcsctl *ctl, struct joining *joining)
{
	char id[40], word[64];

	if (joining_has(joining, "machine_id"))
		return;
	file_read_line(id, sizeof(id), MACHINE_ID);
	if (strlen(id) == 32 && strspn(id, "0123456789abcdef") == 32) {
		snprintf(word, sizeof(word), "machine_id=%s", id);
		joining_add(ctl, joining, word);
	}
}

/*
 * Returns "FILE:LINE: " if the kernel error @text is about an option from the configuration file,
 * and "" otherwise. Such errors exit with VCSCTL_USAGE, so that vcs@.service does not retry.
 */
static const char *line_of(const struct joining *joining, const char *text)
{
	int line = joining->conf ? conf_line_of(joining->conf, text) : 0;
	static char where[256];

	if (!line)
		return "";
	snprintf(where, sizeof(where), "%.200s:%d: ", joining->conf->path, line);
	return where;
}

static int joined(const json_t *news, const void *arg)
{
	const char *reason = vcs_json_str(news, "reason");
	const char *state = vcs_json_str(news, "state");
	int error = vcs_json_int(news, "error");
	const char *where = line_of(arg, reason);
	int code = error == -EPERM ? VCSCTL_DENIED :
		   *where ? VCSCTL_USAGE : VCSCTL_ERROR;

	if (vcs_json_true(news, "quorate"))
		return VCSCTL_OK;
	if (strcmp(state, "left") && strcmp(state, "evicted"))
		return -1;
	if (error == -ENOENT)
		return vcsctl_fail(code,
				   "join failed: %s: %s; see \"vcsctl providers\", or load it with \"modprobe vcs-provider-%s\"",
				   reason, vcsctl_typed(VCS_A_PROVIDER),
				   vcsctl_typed(VCS_A_PROVIDER));
	if (error == -ESTALE)
		return JOIN_AGAIN;
	if (*reason && error)
		return vcsctl_fail(code, "%sjoin failed: %s (%s)",
				   where, reason,
				   strerror(-error));
	if (!*reason)
		reason = error ? strerror(-error) : "this node left the cluster";
	return vcsctl_fail(code, "join failed: %s", reason);
}

static void put_node(struct vcs_client *client, const struct conf_node *node)
{
	vcs_client_nest(client, VCS_A_NODE);
	vcs_client_put_u32(client, VCS_A_NODEID, node->nodeid);
	vcs_client_put_data(client, VCS_A_ADDRESS, &node->addr,
			    node->family == AF_INET ? 4 : 16);
	if (node->port)
		vcs_client_put_data(client, VCS_A_PORT, &node->port,
				    sizeof(node->port));
	vcs_client_put_u32(client, VCS_A_VOTES, node->votes);
	vcs_client_nest_end(client);
}

static int refused(const struct joining *joining, const struct vcs_error *e)
{
	const char *where = line_of(joining, e->text);

	/* The files legitimately differ from the original join after a nodelist change. */
	if (e->err == EEXIST && joining->conf &&
	    (joining->keep || !access(joining->conf->table_path, F_OK))) {
		fprintf(stderr,
			"vcsctl: %s was joined with options that differ from the current %s\n",
			joining->cluster, joining->conf->path);
		return VCSCTL_OK;
	}
	if (e->err == EEXIST && joining->conf)
		return vcsctl_fail(VCSCTL_ERROR,
				   "%s is already joined with settings that differ from %s or its key file; restore the files, or run \"vcsctl down %s\" on every node and then \"vcsctl up %s\" on every node",
				   joining->cluster, joining->conf->path,
				   joining->cluster, joining->cluster);
	return *where ? vcsctl_fail(VCSCTL_USAGE, "%s%s", where, e->text) :
			vcsctl_report(e);
}

static int request(struct vcsctl *ctl, const struct joining *joining,
		   bool *there)
{
	const struct conf *conf = joining->conf;
	const struct vcs_error *e;
	unsigned char key[VCS_KEY_LEN];
	int ret = VCSCTL_OK;
	size_t i;

	if (joining->key_file)
		ret = vcsctl_read_key(joining->key_file, key);
	if (ret)
		return ret;
	vcsctl_begin(ctl, VCS_CMD_JOIN);
	vcsctl_put(ctl, VCS_A_CLUSTER, joining->cluster);
	vcsctl_put(ctl, VCS_A_PROVIDER, joining->provider);
	if (joining->options[0])
		vcs_client_put_string(ctl->client, VCS_A_OPTIONS,
				      joining->options);
	if (joining->key_file)
		vcs_client_put_data(ctl->client, VCS_A_KEY, key, sizeof(key));
	explicit_bzero(key, sizeof(key));
	for (i = 0; conf && i < conf->nr_nodes; i++)
		put_node(ctl->client, &conf->nodes[i]);
	if (conf && conf->nr_nodes)
		ret = store_put_image(ctl, conf, joining->woken);
	if (ret)
		return ret;
	if (!vcs_client_call(ctl->client, NULL, NULL))
		return VCSCTL_OK;
	e = vcs_client_error(ctl->client);
	*there = e->err == EALREADY || e->err == EEXIST;
	return e->err == EALREADY ? VCSCTL_OK : refused(joining, e);
}

static int show(struct vcsctl *ctl, const char *name)
{
	struct vcs_error e;
	json_t *cluster = vcsctl_get_cluster(ctl, name, &e);

	if (!cluster)
		return vcsctl_report(&e);
	if (ctl->json)
		vcsctl_print_json(cluster);
	else
		vcsctl_print_status(cluster, -1);
	json_decref(cluster);
	return VCSCTL_OK;
}

static int join_once(struct vcsctl *ctl, const struct joining *joining)
{
	struct vcsctl_goal goal = {
		.cluster = joining->cluster,
		.doing = "joining",
		.reached = joined,
		.arg = joining,
		.logged = joining->logged,
		.woken = joining->woken,
		.seconds = joining->seconds,
		.signals = joining->signals,
		.begins = true,
	};
	int ret;

	ret = request(ctl, joining, &goal.there);
	return joining->wait && !ret ? vcsctl_wait(ctl, &goal) : ret;
}

/* Report refusals immediately instead of after the timeout. */
static void say_refused(const json_t *event)
{
	if (!strcmp(vcs_json_str(event, "log_code"), "refused"))
		fprintf(stderr, "%s: %s\n", vcs_json_str(event, "cluster"),
			vcs_json_str(event, "text"));
}

static bool is_only_node(const struct joining *joining)
{
	const char *peers = strstr(joining->options, "peers=");

	if (joining->conf)
		return joining->conf->nr_nodes == 1;
	return peers && peers[strcspn(peers, "+,")] != '+';
}

int joining_run(struct vcsctl *ctl, struct joining *joining)
{
	int ret, joins = 0;

	if (is_only_node(joining) && override_verify_alone(joining->cluster))
		return VCSCTL_ERROR;
	if (!joining->logged)
		joining->logged = say_refused;
	add_machine_id(ctl, joining);
	joining_choose_profile(ctl, joining);
	arm_prepare(ctl, joining);
	if (joining->wait)
		vcsctl_watch(ctl);
	do
		ret = join_once(ctl, joining);
	while (ret == JOIN_AGAIN && ++joins < JOINS_MAX);
	if (ret == JOIN_AGAIN)
		ret = vcsctl_fail(VCSCTL_ERROR,
				  "join failed: the cluster changed during each of %d attempts; try again when it is quorate",
				  joins);
	if (ret == VCSCTL_TIMEOUT)
		explain_no_view(ctl, joining);
	if (!ret && joining->wait)
		ret = arm_agents(ctl, joining);
	return ret ? ret : show(ctl, joining->cluster);
}
