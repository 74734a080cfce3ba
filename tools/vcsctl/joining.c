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
#define JOIN_ATTEMPTS	3

void join_add_options(const struct vcsctl *ctl, struct join_request *join,
		      const char *options)
{
	size_t at = strlen(join->options);
	int len = snprintf(join->options + at,
			   sizeof(join->options) - at, "%s%s",
			   at ? "," : "", options);

	if (len < 0 || at + len > VCS_OPTIONS_MAX)
		vcsctl_usage(ctl, "the options exceed %d characters",
			     VCS_OPTIONS_MAX);
}

bool join_has_option(const struct join_request *join, const char *key)
{
	const char *at = join->options;
	size_t len = strlen(key);

	while (at) {
		if (!strncmp(at, key, len) && at[len] == '=')
			return true;
		at = strchr(at, ',');
		if (at)
			at++;
	}
	return false;
}

/* The machine ID lets the other nodes recognize this host after a reboot. It is optional. */
static void join_add_machine_id(const struct vcsctl *ctl, struct join_request *join)
{
	char id[40], option[64];

	if (join_has_option(join, "machine_id"))
		return;
	file_read_line(id, sizeof(id), MACHINE_ID);
	if (strlen(id) == 32 && strspn(id, "0123456789abcdef") == 32) {
		snprintf(option, sizeof(option), "machine_id=%s", id);
		join_add_options(ctl, join, option);
	}
}

/*
 * Returns "FILE:LINE: " if the kernel error @text is about an option from the configuration file,
 * and "" otherwise. Such errors exit with VCSCTL_USAGE, so that vcs@.service does not retry.
 */
static const char *join_error_location(const struct join_request *join, const char *text)
{
	int line = join->conf ? conf_error_line(join->conf, text) : 0;
	static char where[256];

	if (!line)
		return "";
	snprintf(where, sizeof(where), "%.200s:%d: ", join->conf->path, line);
	return where;
}

static int join_check_result(const json_t *update, const void *arg)
{
	const char *reason = vcs_json_str(update, "reason");
	const char *state = vcs_json_str(update, "state");
	int error = vcs_json_int(update, "error");
	const char *where = join_error_location(arg, reason);
	int code = error == -EPERM ? VCSCTL_DENIED :
		   *where ? VCSCTL_USAGE : VCSCTL_ERROR;

	if (vcs_json_true(update, "quorate"))
		return VCSCTL_OK;
	if (strcmp(state, "left") && strcmp(state, "evicted"))
		return -1;
	if (error == -ENOENT)
		return vcsctl_fail(code,
				   "join failed: %s: %s; see \"vcsctl providers\", or load it with \"modprobe vcs-provider-%s\"",
				   reason, vcsctl_attr_text(VCS_A_PROVIDER),
				   vcsctl_attr_text(VCS_A_PROVIDER));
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

static void join_put_node(struct vcs_client *client, const struct conf_node *node)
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

static int join_report_error(const struct join_request *join, const struct vcs_error *e)
{
	const char *where = join_error_location(join, e->text);

	/* The files legitimately differ from the original join after a nodelist change. */
	if (e->err == EEXIST && join->conf &&
	    (join->adopt_existing || !access(join->conf->nodelist_path, F_OK))) {
		fprintf(stderr,
			"vcsctl: %s was joined with options that differ from the current %s\n",
			join->cluster, join->conf->path);
		return VCSCTL_OK;
	}
	if (e->err == EEXIST && join->conf)
		return vcsctl_fail(VCSCTL_ERROR,
				   "%s is already joined with settings that differ from %s or its key file; restore the files, or run \"vcsctl down %s\" on every node and then \"vcsctl up %s\" on every node",
				   join->cluster, join->conf->path,
				   join->cluster, join->cluster);
	return *where ? vcsctl_fail(VCSCTL_USAGE, "%s%s", where, e->text) :
			vcsctl_fail_error(e);
}

static int join_send(struct vcsctl *ctl, const struct join_request *join,
		     bool *already_joined)
{
	const struct conf *conf = join->conf;
	const struct vcs_error *e;
	unsigned char key[VCS_KEY_LEN];
	int ret = VCSCTL_OK;
	size_t i;

	if (join->key_file)
		ret = vcsctl_read_key(join->key_file, key);
	if (ret)
		return ret;
	vcsctl_begin(ctl, VCS_CMD_JOIN);
	vcsctl_put(ctl, VCS_A_CLUSTER, join->cluster);
	vcsctl_put(ctl, VCS_A_PROVIDER, join->provider);
	if (join->options[0])
		vcs_client_put_string(ctl->client, VCS_A_OPTIONS,
				      join->options);
	if (join->key_file)
		vcs_client_put_data(ctl->client, VCS_A_KEY, key, sizeof(key));
	explicit_bzero(key, sizeof(key));
	for (i = 0; conf && i < conf->nr_nodes; i++)
		join_put_node(ctl->client, &conf->nodes[i]);
	if (conf && conf->nr_nodes)
		ret = store_put_blob(ctl, conf, join->on_wakeup);
	if (ret)
		return ret;
	if (!vcs_client_call(ctl->client, NULL, NULL))
		return VCSCTL_OK;
	e = vcs_client_error(ctl->client);
	*already_joined = e->err == EALREADY || e->err == EEXIST;
	return e->err == EALREADY ? VCSCTL_OK : join_report_error(join, e);
}

static int join_print_status(struct vcsctl *ctl, const char *name)
{
	struct vcs_error e;
	json_t *cluster = vcsctl_get_cluster(ctl, name, &e);

	if (!cluster)
		return vcsctl_fail_error(&e);
	if (ctl->json)
		vcsctl_print_json(cluster);
	else
		vcsctl_print_status(cluster, -1);
	json_decref(cluster);
	return VCSCTL_OK;
}

static int join_once(struct vcsctl *ctl, const struct join_request *join)
{
	struct vcsctl_wait_spec spec = {
		.cluster = join->cluster,
		.activity = "joining",
		.check = join_check_result,
		.arg = join,
		.on_log = join->on_log,
		.on_wakeup = join->on_wakeup,
		.seconds = join->seconds,
		.signals = join->signals,
		.new_incarnation = true,
	};
	int ret;

	ret = join_send(ctl, join, &spec.check_first);
	return join->wait && !ret ? vcsctl_wait(ctl, &spec) : ret;
}

/* Report refusals immediately instead of after the timeout. */
static void join_print_refusal(const json_t *event)
{
	if (!strcmp(vcs_json_str(event, "log_code"), "refused"))
		fprintf(stderr, "%s: %s\n", vcs_json_str(event, "cluster"),
			vcs_json_str(event, "text"));
}

static bool join_is_single_node(const struct join_request *join)
{
	const char *peers = strstr(join->options, "peers=");

	if (join->conf)
		return join->conf->nr_nodes == 1;
	return peers && peers[strcspn(peers, "+,")] != '+';
}

int join_run(struct vcsctl *ctl, struct join_request *join)
{
	int ret, attempts = 0;

	if (join_is_single_node(join) && override_verify_alone(join->cluster))
		return VCSCTL_ERROR;
	if (!join->on_log)
		join->on_log = join_print_refusal;
	join_add_machine_id(ctl, join);
	join_choose_profile(ctl, join);
	unfence_prepare(ctl, join);
	if (join->wait)
		vcsctl_subscribe(ctl);
	do
		ret = join_once(ctl, join);
	while (ret == JOIN_AGAIN && ++attempts < JOIN_ATTEMPTS);
	if (ret == JOIN_AGAIN)
		ret = vcsctl_fail(VCSCTL_ERROR,
				  "join failed: the cluster changed during each of %d attempts; try again when it is quorate",
				  attempts);
	if (ret == VCSCTL_TIMEOUT)
		join_explain_timeout(ctl, join);
	if (!ret && join->wait)
		ret = unfence_run_agents(ctl, join);
	return ret ? ret : join_print_status(ctl, join->cluster);
}
