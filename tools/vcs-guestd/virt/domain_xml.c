// SPDX-License-Identifier: GPL-2.0-only
/* XPath queries on libvirt domain XML, and the validation, comparison and merging of its disks. */
#include <libxml/parser.h>
#include "../../../include/vcs_fnv.h"
#include "domain_xml.h"

DEFINE_RELEASE(xmlBuffer *, xmlBufferFree)
DEFINE_RELEASE(xmlXPathContext *, xmlXPathFreeContext)
DEFINE_RELEASE(xmlXPathObject *, xmlXPathFreeObject)

xmlDoc *xml_parse(const char *text)
{
	return xmlReadMemory(text, strlen(text), NULL, "UTF-8",
			     XML_PARSE_NONET | XML_PARSE_NOERROR | XML_PARSE_NOWARNING);
}

char *xml_serialize(xmlDoc *doc)
{
	auto_release(xmlBufferFree) xmlBuffer *buffer = or_abort(xmlBufferCreate());

	if (xmlNodeDump(buffer, doc, xmlDocGetRootElement(doc), 0, 0) <= 0)
		return NULL;
	return format("%s\n", xmlBufferContent(buffer));
}

static xmlXPathObject *evaluate(xmlNode *node, const char *xpath)
{
	if (!node)
		return NULL;

	auto_release(xmlXPathFreeContext) xmlXPathContext *context = xmlXPathNewContext(node->doc);

	return xmlXPathNodeEval(node, BAD_CAST xpath, or_abort(context));
}

xmlNode **xml_find_all(void *parent, const char *xpath)
{
	auto_release(xmlXPathFreeObject) xmlXPathObject *result = evaluate(parent, xpath);
	int nr = result ? xmlXPathNodeSetGetLength(result->nodesetval) : 0;
	xmlNode **nodes = or_abort(calloc(nr + 1, sizeof(*nodes)));

	for (int i = 0; i < nr; i++)
		nodes[i] = result->nodesetval->nodeTab[i];
	return nodes;
}

xmlNode *xml_find(void *parent, const char *xpath)
{
	autofree xmlNode **nodes = xml_find_all(parent, xpath);

	return *nodes;
}

char *xml_query(void *parent, const char *xpath)
{
	auto_release(xmlXPathFreeObject) xmlXPathObject *result = evaluate(parent, xpath);
	xmlChar *value = result ? xmlXPathCastToString(result) : NULL;
	char *text = value && *value ? copy_string((char *)value) : NULL;

	xmlFree(value);
	return text;
}

char *xml_parse_and_query(const char *text, const char *xpath)
{
	DEFINE_XML(doc, text);

	return xml_query(doc, xpath);
}

/* All storage sources, including backing files and block job targets. */
#define SOURCES		"/domain/devices/disk//source" \
			"[@file or @dev or @dir or @volume or @protocol or @type]" \
			"| /domain/devices/filesystem/source[@dir]" \
			"| /domain/os/nvram/source[not(@file)]"
#define SOURCE_PATH	"@file | self::*[parent::filesystem]/@dir"
#define SOURCE_NAME	"@dev | @dir | @volume | @name | @type"
#define HOST_TPM	"/domain/devices/tpm/backend[@type != 'emulator']/@type"
#define UNLOCKED	"/domain[" WRITABLE_DISKS " and not(" WRITABLE_DISKS "[not(shareable)])]"
#define CHAIN		"source | .//backingStore[not(ancestor::mirror)]/source"
#define IMAGE_NAME	"concat(@file, @dev, @dir, @volume, @name)"
#define IDENTITY	"concat(target/@dev, ' ', source/@file, ' ', mirror/source/@file)"

bool disks_check_can_fail_over(const struct shared_mounts *shared, const char *xml,
			       const char **root, char *error)
{
	DEFINE_XML(doc, xml);
	autofree char *tpm = xml_query(doc, HOST_TPM);
	bool all_shared = true;

	*root = NULL;
	for_each_node(source, doc, SOURCES) {
		autofree char *path = xml_query(source, SOURCE_PATH);
		autofree char *name = xml_query(source, SOURCE_NAME);
		const char *own_root = path ? shared_mount_point_of(shared, path) : NULL;

		*root = *root ?: own_root;
		if (!path)
			all_shared = set_error(error,
					       "disk %s is not a file: use type='file' with a file on GFS2",
					       name ?: "on the network");
		else if (!own_root)
			all_shared = set_error(error,
					       "%s is not on a GFS2 filesystem of the cluster: move it there, or remove it from the guest",
					       path);
	}
	if (!all_shared)
		return false;
	if (!*root)
		return set_error(error, "the guest has no disk: add a disk image on GFS2");
	if (tpm)
		return set_error(error,
				 "the state of a %s TPM cannot move to another host: use type='emulator'",
				 tpm);
	if (xml_find(doc, UNLOCKED))
		return set_error(error,
				 "QEMU locks none of the guest's disks, so the guest could run twice: remove <shareable/> from one disk");
	return true;
}

bool disks_use_failed_fs(const struct shared_mounts *shared, const char *xml)
{
	DEFINE_XML(doc, xml);

	for_each_node(source, doc, WRITABLE_DISKS "//source") {
		autofree char *path = xml_query(source, "@file");

		if (path && path_is_on_failed_fs(shared, path))
			return true;
	}
	return false;
}

static bool values_match(xmlNode *a, xmlNode *b, const char *xpath)
{
	autofree char *first = xml_query(a, xpath);
	autofree char *second = xml_query(b, xpath);

	return !strcmp(first ?: "", second ?: "");
}

static xmlNode *find_disk_by_image(xmlDoc *doc, xmlNode *source)
{
	for_each_node(disk, doc, WRITABLE_DISKS)
		if (values_match(xml_find(disk, "source"), source, IMAGE_NAME))
			return disk;
	return NULL;
}

static xmlNode *find_disk_by_target_dev(xmlDoc *doc, xmlNode *live_disk)
{
	for_each_node(disk, doc, ALL_DISKS)
		if (values_match(disk, live_disk, "target/@dev"))
			return disk;
	return NULL;
}

/*
 * Returns the disk in @doc that corresponds to @live_disk, or NULL. The target name may differ
 * after an edit, and the image may differ after a snapshot. The search therefore tries the image,
 * then the target name, then the backing files of @live_disk.
 */
static xmlNode *find_matching_disk(xmlDoc *doc, xmlNode *live_disk)
{
	xmlNode *same_target = find_disk_by_target_dev(doc, live_disk);

	for_each_node(source, live_disk, CHAIN) {
		xmlNode *disk = find_disk_by_image(doc, source) ?: same_target;

		if (disk)
			return disk;
	}
	return same_target;
}

/* It does not count as a difference if @disk lists only the first images of @live_disk's chain. */
static bool backing_chain_differs(xmlNode *disk, xmlNode *live_disk)
{
	autofree xmlNode **live_sources = xml_find_all(live_disk, CHAIN);
	xmlNode **live = live_sources;

	for_each_node(source, disk, CHAIN)
		if (!values_match(source, *live ? *live++ : NULL, IMAGE_NAME))
			return true;
	return false;
}

bool disks_use_different_images(const char *xml, const char *live)
{
	DEFINE_XML(doc, xml);
	DEFINE_XML(live_doc, live);

	for_each_node(live_disk, live_doc, WRITABLE_DISKS)
		if (backing_chain_differs(find_matching_disk(doc, live_disk), live_disk))
			return true;
	return !doc || !live_doc;
}

/* Replaces the children of @to that @xpath selects with copies of those of @from, if any. */
static void replace_nodes(xmlNode *to, xmlNode *from, const char *xpath)
{
	for_each_node(node, to, xpath) {
		xmlUnlinkNode(node);
		xmlFreeNode(node);
	}
	for_each_node(node, from, xpath)
		or_abort(xmlAddChild(to, xmlDocCopyNode(node, to->doc, 1)));
}

static bool merge_disk(xmlDoc *doc, xmlNode *live_disk, bool for_failover)
{
	xmlNode *disk = find_matching_disk(doc, live_disk), *driver = xml_find(disk, "driver");

	if (backing_chain_differs(disk, live_disk)) {
		replace_nodes(disk, live_disk, "@type | source | backingStore");
		if (driver)
			replace_nodes(driver, xml_find(live_disk, "driver"), "@type");
		else
			replace_nodes(disk, live_disk, "driver");
	}
	if (!for_failover)
		return true;
	if (disk) {
		replace_nodes(disk, live_disk, "mirror");
	} else {
		disk = xmlAddChild(xml_find(doc, "/domain/devices"),
				   xmlDocCopyNode(live_disk, doc, 1));
		/* These may conflict with another device. */
		replace_nodes(disk, NULL, "address | alias | boot");
	}
	return disk && (!xml_find(live_disk, "/domain/@id") ||
			xmlSetProp(disk, BAD_CAST OPEN_MARK, BAD_CAST "yes"));
}

char *disks_merge_from_live_xml(const char *xml, const char *live, bool for_failover)
{
	DEFINE_XML(doc, xml);
	DEFINE_XML(live_doc, live);

	if (!doc || !live_doc)
		return NULL;
	for_each_node(live_disk, live_doc, WRITABLE_DISKS)
		if (!merge_disk(doc, live_disk, for_failover))
			return NULL;
	return xml_serialize(doc);
}

bool disks_check_no_block_job(const char *xml, char *error)
{
	autofree char *target = xml_parse_and_query(xml, WRITABLE_DISKS "/mirror/source/@file");

	return !target ||
	       set_error(error,
			 "a block job may have switched the guest to %s before its host failed: see \"Stale disks\" in guests.rst",
			 target);
}

uint32_t disks_fingerprint(const char *xml)
{
	DEFINE_XML(doc, xml);
	uint32_t hash = FNV32_BASIS;

	for_each_node(disk, doc, WRITABLE_DISKS) {
		autofree char *text = xml_query(disk, IDENTITY);

		if (text)
			hash = fnv1a_32(hash, text, strlen(text));
	}
	return hash ?: 1;
}
