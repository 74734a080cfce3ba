// SPDX-License-Identifier: GPL-2.0-only
/* Netlink requests to the kernel. */
#include <errno.h>
#include <stdlib.h>
#include "vcsctl.h"

#define DUMP_ATTEMPTS 5

void vcsctl_put_string(struct vcsctl *ctl, enum vcs_attr attr, const char *text)
{
	vcsctl_save_attr_text(attr, text);
	vcs_client_put_string(ctl->client, attr, text);
}

void vcsctl_put_nodeid(struct vcsctl *ctl, uint32_t nodeid, const char *label)
{
	vcsctl_save_attr_text(VCS_A_NODEID, label);
	vcs_client_put_u32(ctl->client, VCS_A_NODEID, nodeid);
}

int vcsctl_connect(struct vcsctl *ctl, struct vcs_error *e)
{
	return ctl->client ? 0 : vcs_client_open(&ctl->client, e);
}

void vcsctl_begin_request(struct vcsctl *ctl, enum vcs_cmd cmd)
{
	struct vcs_error e;

	if (vcsctl_connect(ctl, &e))
		exit(vcsctl_fail_error(&e));
	vcs_client_begin(ctl->client, cmd);
}

int vcsctl_send_request(struct vcsctl *ctl)
{
	if (vcs_client_call(ctl->client, NULL, NULL))
		return vcsctl_fail_error(vcs_client_error(ctl->client));
	return VCSCTL_OK;
}

static void append_message_as_json(const struct vcs_message *message, void *arg)
{
	json_array_append_new(arg, vcs_json(message));
}

json_t *vcsctl_dump_raw(struct vcsctl *ctl, enum vcs_cmd cmd, const char *cluster, bool ended,
			struct vcs_error *e)
{
	json_t *array;
	int ret, i;

	if (vcsctl_connect(ctl, e))
		return NULL;
	for (i = 0; i < DUMP_ATTEMPTS; i++) {
		array = json_array();
		vcs_client_begin(ctl->client, cmd);
		if (cluster)
			vcsctl_put_string(ctl, VCS_A_CLUSTER, cluster);
		if (ended)
			vcs_client_put_data(ctl->client, VCS_A_ENDED, NULL, 0);
		ret = vcs_client_dump(ctl->client, append_message_as_json, array);
		if (!ret)
			return array;
		json_decref(array);
		if (ret != -EINTR)
			break;
	}
	*e = *vcs_client_error(ctl->client);
	return NULL;
}

json_t *vcsctl_get_cluster_raw(struct vcsctl *ctl, const char *cluster, struct vcs_error *e)
{
	json_t *array = json_array();
	json_t *object = NULL;

	vcsctl_begin_request(ctl, VCS_CMD_GET_CLUSTER);
	vcsctl_put_string(ctl, VCS_A_CLUSTER, cluster);
	if (!vcs_client_call(ctl->client, append_message_as_json, array))
		object = json_incref(json_array_get(array, 0));
	*e = *vcs_client_error(ctl->client);
	json_decref(array);
	return object;
}
