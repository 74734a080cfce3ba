// SPDX-License-Identifier: LGPL-2.1-or-later
/* struct vcs_message: the attributes of a message from the kernel, of any netlink family. */
#include <linux/genetlink.h>
#include <netinet/in.h>
#include <string.h>
#include "message.h"

static_assert((int)VCS_UB_A_MAX <= (int)VCS_A_MAX && (int)CTRL_ATTR_MAX <= (int)VCS_A_MAX);

bool vcsi_message_parse(struct vcs_message *message, int cmd, struct nlattr *payload, int len)
{
	message->cmd = cmd;
	message->payload = payload;
	message->len = len;
	return !nla_parse(message->attrs, VCS_A_MAX, payload, len, NULL);
}

static const struct nlattr *get_attr(const struct vcs_message *message, unsigned int attr)
{
	return attr <= VCS_A_MAX ? message->attrs[attr] : NULL;
}

bool vcsi_get(const struct vcs_message *message, unsigned int attr, void *to, size_t size)
{
	const struct nlattr *value = get_attr(message, attr);

	if (!value || nla_len(value) != (int)size)
		return false;
	memcpy(to, nla_data(value), size);
	return true;
}

int vcs_message_cmd(const struct vcs_message *message)
{
	return message->cmd;
}

bool vcs_message_has(const struct vcs_message *message, enum vcs_attr attr)
{
	return get_attr(message, attr);
}

const char *vcs_message_string(const struct vcs_message *message, enum vcs_attr attr)
{
	const struct nlattr *value = get_attr(message, attr);
	int len = value ? nla_len(value) : 0;

	if (!len || ((char *)nla_data(value))[len - 1])
		return "";
	return nla_data(value);
}

uint32_t vcs_message_u32(const struct vcs_message *message, enum vcs_attr attr)
{
	uint32_t value;

	return vcsi_get(message, attr, &value, sizeof(value)) ? value : 0;
}

uint64_t vcs_message_u64(const struct vcs_message *message, enum vcs_attr attr)
{
	uint64_t value;

	return vcsi_get(message, attr, &value, sizeof(value)) ? value : 0;
}

bool vcs_message_bool(const struct vcs_message *message, enum vcs_attr attr)
{
	const struct nlattr *value = get_attr(message, attr);

	return value && (!nla_len(value) || nla_get_u8(value));
}

const void *vcs_message_data(const struct vcs_message *message, enum vcs_attr attr, size_t *len)
{
	const struct nlattr *value = get_attr(message, attr);

	*len = value ? nla_len(value) : 0;
	return value ? nla_data(value) : NULL;
}

struct sockaddr_storage vcs_message_address(const struct vcs_message *message, enum vcs_attr attr)
{
	struct sockaddr_storage addr = {};
	struct sockaddr_in6 *in6 = (struct sockaddr_in6 *)&addr;
	struct sockaddr_in *in = (struct sockaddr_in *)&addr;

	if (vcsi_get(message, attr, &in->sin_addr, sizeof(in->sin_addr)))
		addr.ss_family = AF_INET;
	else if (vcsi_get(message, attr, &in6->sin6_addr, sizeof(in6->sin6_addr)))
		addr.ss_family = AF_INET6;
	return addr;
}

void vcs_message_for_each(const struct vcs_message *message, enum vcs_attr attr, vcs_message_fn fn,
			  void *arg)
{
	struct vcs_message nested;
	struct nlattr *nest;
	int rem;

	nla_for_each_attr(nest, message->payload, message->len, rem)
		if (nla_type(nest) == (int)attr &&
		    vcsi_message_parse(&nested, message->cmd, nla_data(nest), nla_len(nest)))
			fn(&nested, arg);
}
