// SPDX-License-Identifier: GPL-2.0-only
/* Translation of the kernel's errors into the terms and exit codes of vcsctl. */
#include <errno.h>
#include <string.h>
#include "module.h"
#include "vcsctl.h"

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

static const char *attr_texts[VCS_A_MAX + 1];

void vcsctl_save_attr_text(enum vcs_attr attr, const char *text)
{
	attr_texts[attr] = text;
}

const char *vcsctl_saved_attr_text(enum vcs_attr attr)
{
	return attr_texts[attr] ?: "";
}

/*
 * If the error message @text starts with an attribute name, write the name's replacement to @buf.
 * Returns the length of the name, or 0 if there is none.
 */
static size_t translate_attr_prefix(const char *text, char *buf, size_t len)
{
	const char *value;
	size_t i, n;

	for (i = 0; i < sizeof(uapi_subjects) / sizeof(*uapi_subjects); i++) {
		n = strlen(uapi_subjects[i].kernel);
		if (strncmp(text, uapi_subjects[i].kernel, n) || (text[n] != ':' && text[n] != ' '))
			continue;
		value = vcsctl_saved_attr_text(uapi_subjects[i].attr);
		if (*value && uapi_subjects[i].attr == VCS_A_NODEID)
			snprintf(buf, len, "%.128s", value);
		else
			snprintf(buf, len, "%s%s%.128s", uapi_subjects[i].cli, *value ? " " : "",
				 value);
		return n;
	}
	*buf = '\0';
	return 0;
}

void vcsctl_translate_error(const char *text, char *buf, size_t len)
{
	size_t at, i;

	text += translate_attr_prefix(text, buf, len);
	at = strlen(buf);
	while (*text && at + 1 < len) {
		for (i = 0; i < sizeof(uapi_names) / sizeof(*uapi_names); i++)
			if (!strncmp(text, uapi_names[i].kernel, strlen(uapi_names[i].kernel)))
				break;
		if (i == sizeof(uapi_names) / sizeof(*uapi_names)) {
			buf[at++] = *text++;
			continue;
		}
		text += strlen(uapi_names[i].kernel);
		at += snprintf(buf + at, len - at, "%s", uapi_names[i].cli);
	}
	buf[at < len ? at : len - 1] = '\0';
}

int vcsctl_fail_error(const struct vcs_error *e)
{
	char text[sizeof(e->text) + 256];

	vcsctl_translate_error(e->text, text, sizeof(text));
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
