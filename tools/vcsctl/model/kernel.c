// SPDX-License-Identifier: GPL-2.0-only
/* Netlink requests to the kernel, and its errors in the terms of vcsctl. */
#include "lib/sys/array.h"
#include "lib/sys/strbuf.h"
#include "vcsctl/module.h"
#include "kernel.h"

/* UAPI identifiers that occur in kernel error messages, and the text to display instead. */
static const struct {
	const char *kernel, *cli;
} uapi_names[] = {
	{ "GET_CLUSTER", "vcsctl status" },
	{ "GET_NODELIST", "the cluster configuration file" },
	{ "GET_NODE", "vcsctl node list" },
	{ "GET_FENCE", "vcsctl fence list" },
	{ "FENCE_CONFIRM", "vcsctl fence confirm" },
	{ "FORCE", "--force" },
};

/* Attribute names that may start a kernel error message: "NODEID: ..." becomes "node3: ...". */
static const struct {
	const char *kernel, *cli;
	enum vcs_attr attr;
} uapi_subjects[] = {
	{ "CLUSTER", "cluster", VCS_A_CLUSTER },
	{ "PROVIDER", "provider", VCS_A_PROVIDER },
	{ "NODEID", "node", VCS_A_NODEID },
	{ "INCARNATION", "node", VCS_A_NODEID },
	{ "REASON", "reason", VCS_A_REASON },
	{ "OPTIONS", "options", VCS_A_OPTIONS },
	{ "KEY", "key", VCS_A_KEY },
};

static char attr_texts[VCS_A_MAX + 1][129];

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

void vcsctl_save_attr_text(enum vcs_attr attr, const char *text)
{
	snprintf(attr_texts[attr], sizeof(*attr_texts), "%s", text ?: "");
}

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

int vcsctl_send_request(struct vcsctl *ctl)
{
	if (vcs_client_call(ctl->client, NULL, NULL))
		return vcsctl_fail_error(vcs_client_error(ctl->client));
	return VCSCTL_OK;
}

/* Translate the identifier or the character at the start of @text, and return its length. */
static size_t translate_next(struct strbuf *out, const char *text)
{
	for_each_of(name, uapi_names)
		if (!strncmp(text, name->kernel, strlen(name->kernel))) {
			strbuf_add(out, "%s", name->cli);
			return strlen(name->kernel);
		}
	strbuf_add(out, "%c", *text);
	return 1;
}

char *kernel_error_text(const char *text)
{
	size_t len = strcspn(text, ": ");
	struct strbuf out = {};

	for_each_of(subject, uapi_subjects) {
		const char *value = attr_texts[subject->attr];

		if (!text[len] || strlen(subject->kernel) != len ||
		    strncmp(text, subject->kernel, len))
			continue;
		if (!*value || subject->attr != VCS_A_NODEID)
			strbuf_add(&out, "%s", subject->cli);
		if (*value)
			strbuf_join(&out, " ", "%s", value);
		text += len;
		break;
	}
	while (*text)
		text += translate_next(&out, text);
	return strbuf_take(&out);
}

int vcsctl_fail_error(const struct vcs_error *e)
{
	autofree char *text = kernel_error_text(e->text);

	switch (e->err) {
	case ENOENT:
		return vcsctl_fail(VCSCTL_UNKNOWN, "%s", text);
	case EPERM:
	case EACCES:
		return vcsctl_fail(VCSCTL_DENIED, "%s", text);
	case ETIMEDOUT:
		return vcsctl_fail(VCSCTL_TIMEOUT, "%s", text);
	case ENOPROTOOPT:
		return vcsctl_fail(VCSCTL_ERROR,
				   "vcs.ko is not available: %s",
				   module_retry_load_and_diagnose());
	default:
		return vcsctl_fail(VCSCTL_ERROR, "%s", text);
	}
}
