// SPDX-License-Identifier: GPL-2.0-only
/*
 * Parser for the join options that the core handles. All other options are passed to the provider,
 * which must reject any unknown option. No locks and no global state.
 */
#include <linux/errno.h>
#include <linux/export.h>
#include <linux/kernel.h>
#include <linux/slab.h>
#include <linux/string.h>
#include <vcs_private.h>
#include <vcs_disk_list.h>

#include "compat.h"
#include "options.h"
#include "registry.h"

#define DEFAULT_FENCE_TIMEOUT_S		60
#define DEFAULT_CALLBACK_TIMEOUT_S	30
#define SECONDS_MAX			86400

static const char * const on_eviction_names[] = {
	[VCS_ON_EVICTION_STOP] = "stop",
	[VCS_ON_EVICTION_REBOOT] = "reboot",
	[VCS_ON_EVICTION_PANIC] = "panic",
};

static const char * const timeout_policy_names[] = {
	[VCS_TIMEOUT_POLICY_REPORT] = "report",
	[VCS_TIMEOUT_POLICY_EVICT] = "evict",
	[VCS_TIMEOUT_POLICY_FENCE] = "fence",
};

static int parse_seconds(const char *value, u32 *ms)
{
	u32 seconds;
	int err = kstrtou32(value, 10, &seconds);

	if (err)
		return err;
	if (!seconds || seconds > SECONDS_MAX)
		return -ERANGE;
	*ms = seconds * MSEC_PER_SEC;
	return 0;
}

static int parse_fence_methods(struct vcs_options *options, const char *value)
{
	char *method;
	size_t len;
	u32 i;

	options->nr_methods = 0;
	do {
		len = strcspn(value, "+");
		if (len > VCS_NAME_MAX ||
		    options->nr_methods == VCS_FENCE_METHODS_MAX)
			return -EINVAL;
		method = options->methods[options->nr_methods];
		strscpy(method, value, len + 1);
		if (!vcs_plugin_name_is_valid(method))
			return -EINVAL;
		for (i = 0; i < options->nr_methods; i++)
			if (!strcmp(options->methods[i], method))
				return -EINVAL;
		options->nr_methods++;
		value += len;
	} while (*value++);
	return 0;
}

static int parse_machine_id(struct vcs_options *options, const char *value)
{
	if (strlen(value) != 2 * VCS_MACHINE_ID_LEN)
		return -EINVAL;
	return hex2bin(options->machine_id, value, VCS_MACHINE_ID_LEN);
}

static int parse_disks_option(struct vcs_options *options, const char *value)
{
	if (!vcs_disk_list_is_valid(value))
		return -EINVAL;
	options->disks = value;
	return 0;
}

static int parse_unfence_agent(struct vcs_options *options, const char *value)
{
	options->unfence_agent = !strcmp(value, "1");
	return options->unfence_agent || !strcmp(value, "0") ? 0 : -EINVAL;
}

static int parse_on_eviction(struct vcs_options *options, const char *value)
{
	int index = match_string(on_eviction_names, ARRAY_SIZE(on_eviction_names), value);

	if (index < 0)
		return index;
	options->on_eviction = index;
	return 0;
}

static int parse_timeout_policy(struct vcs_options *options, const char *value)
{
	int index = match_string(timeout_policy_names, ARRAY_SIZE(timeout_policy_names),
				 value);

	if (index < 0)
		return index;
	options->timeout_policy = index;
	return 0;
}

static int parse_fence_timeout(struct vcs_options *options, const char *value)
{
	return parse_seconds(value, &options->fence_timeout_ms);
}

static int parse_callback_timeout(struct vcs_options *options, const char *value)
{
	return parse_seconds(value, &options->callback_timeout_ms);
}

static const struct option {
	const char *prefix;
	int (*parse)(struct vcs_options *options, const char *value);
} core_options[] = {
	{ "on_eviction=",	parse_on_eviction },
	{ "fence=",		parse_fence_methods },
	{ "fence_timeout=",	parse_fence_timeout },
	{ "disks=",		parse_disks_option },
	{ "unfence_agent=",	parse_unfence_agent },
	{ "callback_timeout=",	parse_callback_timeout },
	{ "timeout_policy=",	parse_timeout_policy },
	{ "machine_id=",	parse_machine_id },
};

static const struct option *find_option(const char *opt)
{
	const struct option *option;

	for (option = core_options; option < core_options + ARRAY_SIZE(core_options); option++)
		if (str_has_prefix(opt, option->prefix))
			return option;
	return NULL;
}

static void options_set_defaults(struct vcs_options *options)
{
	memset(options, 0, sizeof(*options));
	options->on_eviction = VCS_ON_EVICTION_DEFAULT;
	options->fence_timeout_ms = DEFAULT_FENCE_TIMEOUT_S * MSEC_PER_SEC;
	options->callback_timeout_ms = DEFAULT_CALLBACK_TIMEOUT_S * MSEC_PER_SEC;
	strscpy(options->methods[0], "upcall", sizeof(options->methods[0]));
	strscpy(options->methods[1], "manual", sizeof(options->methods[1]));
	options->nr_methods = 2;
}

/* Parses the core's options in @text, and copies all other options to @rest. */
static int parse_options(struct vcs_options *options, char *text, char *rest,
			 char *bad_opt, size_t bad_opt_len)
{
	const struct option *option;
	char *opt, *end = rest;

	while ((opt = strsep(&text, ","))) {
		if (!*opt)
			continue;
		option = find_option(opt);
		if (!option) {
			end += sprintf(end, "%s%s", end == rest ? "" : ",", opt);
		} else if (option->parse(options, opt + strlen(option->prefix))) {
			if (bad_opt)
				strscpy(bad_opt, opt, bad_opt_len);
			return -EINVAL;
		}
	}
	*end++ = '\0';
	/*
	 * The caller frees @text, so copy the disks= value into the @rest buffer, after the
	 * terminating NUL. There is enough space, because the disks= option was not copied to
	 * @rest.
	 */
	if (options->disks)
		options->disks = memcpy(end, options->disks, strlen(options->disks) + 1);
	return 0;
}

int vcs_options_parse(struct vcs_options *options, const char *text,
		      char **rest, char *bad_opt, size_t bad_opt_len)
{
	char *copy, *unparsed;
	int err = -ENOMEM;

	options_set_defaults(options);
	if (bad_opt_len)
		*bad_opt = '\0';
	if (!text)
		text = "";
	if (strlen(text) > VCS_OPTIONS_MAX)
		return -EINVAL;
	copy = kstrdup(text, GFP_KERNEL);
	unparsed = kmalloc(strlen(text) + 1, GFP_KERNEL);
	if (!copy || !unparsed)
		goto err_free;
	err = parse_options(options, copy, unparsed, bad_opt, bad_opt_len);
	if (err)
		goto err_free;
	*rest = unparsed;
	kfree(copy);
	return 0;

err_free:
	kfree(unparsed);
	kfree(copy);
	return err;
}

int vcs_check_options(const char *text, char **rest, char *bad_opt, size_t bad_opt_len)
{
	struct vcs_options options;

	return vcs_options_parse(&options, text, rest, bad_opt, bad_opt_len);
}
EXPORT_SYMBOL_GPL(vcs_check_options);
