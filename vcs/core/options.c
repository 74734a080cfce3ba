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

#include "compat.h"
#include "options.h"

#define DEFAULT_FENCE_TIMEOUT_S		60
#define DEFAULT_CALLBACK_TIMEOUT_S	30

/* Returns 0, -EINVAL, or -ENOENT if @opt belongs to the provider. */
static int parse_option(struct vcs_options *options, const char *opt)
{
	const struct vcs_option_rule *rule = vcs_option_rule(VCS_OWNER_CORE, opt);
	const char *value = strchrnul(opt, '=') + 1;
	bool valid = true;
	u32 number = 0;

	if (rule && !vcs_option_parse(rule, opt, &number))
		return -EINVAL;
	if (str_has_prefix(opt, "on_eviction=")) {
		options->on_eviction = number;
	} else if (str_has_prefix(opt, "timeout_policy=")) {
		options->timeout_policy = number;
	} else if (str_has_prefix(opt, "unfence_agent=")) {
		options->unfence_agent = number;
	} else if (str_has_prefix(opt, "fence_timeout=")) {
		options->fence_timeout_ms = number * MSEC_PER_SEC;
	} else if (str_has_prefix(opt, "callback_timeout=")) {
		options->callback_timeout_ms = number * MSEC_PER_SEC;
	} else if (str_has_prefix(opt, "fence=")) {
		options->nr_methods = vcs_fence_methods_parse(options->methods, value);
		valid = options->nr_methods;
	} else if (str_has_prefix(opt, "disks=")) {
		options->disks = value;
		valid = vcs_disk_list_is_valid(value);
	} else if (str_has_prefix(opt, "machine_id=")) {
		valid = strlen(value) == 2 * VCS_MACHINE_ID_LEN &&
			!hex2bin(options->machine_id, value, VCS_MACHINE_ID_LEN);
	} else {
		return -ENOENT;
	}
	return valid ? 0 : -EINVAL;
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
	char *opt, *end = rest;
	int err;

	while ((opt = strsep(&text, ","))) {
		if (!*opt)
			continue;
		err = parse_option(options, opt);
		if (err == -ENOENT) {
			end += sprintf(end, "%s%s", end == rest ? "" : ",", opt);
		} else if (err) {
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
