// SPDX-License-Identifier: GPL-2.0-only
/*
 * Converts netlink attributes to JSON, using the attribute descriptions of libvcs. Opaque 64-bit
 * IDs become hex strings, because JSON numbers may lose precision. Attributes with an invalid
 * length are omitted.
 */
#include <arpa/inet.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include "json.h"
#include "text.h"

static json_t *flags_to_json(const struct vcs_attr_info *info, uint32_t value)
{
	json_t *array = json_array();
	uint32_t bit;

	for (bit = 0; bit < info->nr_enum_names; bit++)
		if (value & (1u << bit))
			json_array_append_new(array, json_string(info->enum_names[bit]));
	return array;
}

static json_t *bytes_to_json(const unsigned char *data, size_t len)
{
	char text[2 * 64 + 1] = "";
	size_t i;

	for (i = 0; i < len && i < 64; i++)
		snprintf(text + 2 * i, 3, "%02x", data[i]);
	return json_string(text);
}

static json_t *address_to_json(const void *data, size_t len)
{
	char text[INET6_ADDRSTRLEN];

	if (len != sizeof(struct in_addr) && len != sizeof(struct in6_addr))
		return NULL;
	inet_ntop(len == sizeof(struct in_addr) ? AF_INET : AF_INET6, data, text, sizeof(text));
	return json_string(text);
}

/* Converts @string to a JSON string. If it is not valid UTF-8, non-ASCII bytes become '?'. */
static json_t *text_to_json(const char *string)
{
	char text[1100];
	json_t *value;
	size_t i;

	snprintf(text, sizeof(text), "%s", string);
	text_sanitize(text);
	value = json_string(text);
	if (value)
		return value;
	for (i = 0; text[i]; i++)
		if ((unsigned char)text[i] > 0x7e)
			text[i] = '?';
	return json_string(text);
}

static json_t *u32_to_json(const struct vcs_attr_info *info, unsigned int type, uint32_t value)
{
	switch (info->kind) {
	case VCS_KIND_ENUM:
		return json_string(vcs_enum_name(type, value));
	case VCS_KIND_FLAGS:
		return flags_to_json(info, value);
	case VCS_KIND_S32:
		return json_integer((int32_t)value);
	default:
		return json_integer(value);
	}
}

static json_t *u64_to_json(const struct vcs_attr_info *info, uint64_t value)
{
	char text[20];

	if (info->kind == VCS_KIND_U64)
		return json_integer((json_int_t)value);
	snprintf(text, sizeof(text), "%016" PRIx64, value);
	return json_string(text);
}

static json_t *attr_to_json(const struct vcs_message *message, unsigned int type)
{
	const struct vcs_attr_info *info = vcs_attr_info(type);
	const void *data;
	size_t len;

	data = vcs_message_data(message, type, &len);
	switch (info->kind) {
	case VCS_KIND_STRING:
		return text_to_json(vcs_message_string(message, type));
	case VCS_KIND_BYTES:
		return bytes_to_json(data, len);
	case VCS_KIND_ADDRESS:
		return address_to_json(data, len);
	case VCS_KIND_BOOL:
		return json_boolean(vcs_message_bool(message, type));
	case VCS_KIND_U64:
	case VCS_KIND_HEX64:
		if (len != sizeof(uint64_t))
			return NULL;
		return u64_to_json(info, vcs_message_u64(message, type));
	default:
		if (len != sizeof(uint32_t))
			return NULL;
		return u32_to_json(info, type, vcs_message_u32(message, type));
	}
}

json_t *vcs_json(const struct vcs_message *message)
{
	const struct vcs_attr_info *info;
	json_t *object = json_object();
	unsigned int type;
	json_t *value;

	for (type = 0; type <= VCS_A_MAX; type++) {
		info = vcs_attr_info(type);
		if (!info || info->kind == VCS_KIND_NONE || !vcs_message_has(message, type))
			continue;
		value = attr_to_json(message, type);
		if (value)
			json_object_set_new(object, info->key, value);
	}
	return object;
}

const char *vcs_json_str(const json_t *object, const char *key)
{
	const char *text = json_string_value(json_object_get(object, key));

	return text ? text : "";
}

int64_t vcs_json_int(const json_t *object, const char *key)
{
	return json_integer_value(json_object_get(object, key));
}

bool vcs_json_true(const json_t *object, const char *key)
{
	return json_is_true(json_object_get(object, key));
}
