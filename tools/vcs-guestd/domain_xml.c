// SPDX-License-Identifier: GPL-2.0-only
/* XPath queries on libvirt domain XML, and the validation, comparison and merging of its disks. */
#include <libxml/parser.h>
#include <string.h>
#include "../../include/vcs_fnv.h"
#include "domain_xml.h"
#include "virt.h"

xmlDocPtr xml_parse(const char *text)
{
	return xmlReadMemory(text, strlen(text), NULL, "UTF-8",
			     XML_PARSE_NONET | XML_PARSE_NOERROR | XML_PARSE_NOWARNING);
}

char *xml_serialize(xmlDoc *doc)
{
	xmlBuffer *buffer = xmlBufferCreate();
	char *text = NULL;

	if (buffer && xmlNodeDump(buffer, doc, xmlDocGetRootElement(doc), 0, 0) > 0 &&
	    !xmlBufferCCat(buffer, "\n"))
		text = strdup((const char *)xmlBufferContent(buffer));
	xmlBufferFree(buffer);
	return text;
}

static xmlXPathObject *xpath_evaluate(xmlNode *node, const char *xpath)
{
	xmlXPathContext *context = node ? xmlXPathNewContext(node->doc) : NULL;
	xmlXPathObject *result = context ? xmlXPathNodeEval(node, BAD_CAST xpath, context) : NULL;

	xmlXPathFreeContext(context);
	return result;
}

xmlNode *xml_find_node(void *node, const char *xpath, int index)
{
	xmlXPathObject *result = xpath_evaluate(node, xpath);
	xmlNode *match = result ? xmlXPathNodeSetItem(result->nodesetval, index) : NULL;

	xmlXPathFreeObject(result);
	return match;
}

char *xml_query(void *node, const char *xpath)
{
	xmlXPathObject *result = xpath_evaluate(node, xpath);
	xmlChar *value = result ? xmlXPathCastToString(result) : NULL;
	char *text = value && *value ? strdup((char *)value) : NULL;

	xmlFree(value);
	xmlXPathFreeObject(result);
	return text;
}

char *xml_parse_and_query(const char *text, const char *xpath)
{
	xmlDoc *doc = xml_parse(text);
	char *value = xml_query(doc, xpath);

	xmlFreeDoc(doc);
	return value;
}

/* Disks */

/* XPath for all storage sources, including backing files and block job targets. */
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

static const char *find_disk_gfs2_mount_point(const struct shared_mounts *shared, xmlNode *source,
					      char *error)
{
	char *path = xml_query(source, SOURCE_PATH), *name = xml_query(source, SOURCE_NAME);
	const char *root = path ? shared_mount_point_of(shared, path) : NULL;

	if (!path)
		set_error(error, "disk %s is not a file: use type='file' with a file on GFS2",
			  name ?: "on the network");
	else if (!root)
		set_error(error,
			  "%s is not on a GFS2 filesystem of the cluster: move it there, or remove it from the guest",
			  path);
	free(path);
	free(name);
	return root;
}

static bool check_disk_sources(const struct shared_mounts *shared, xmlDoc *doc, const char **root,
			       char *error)
{
	bool all_shared = true;
	xmlNode *source;
	int i;

	*root = NULL;
	for (i = 0; (source = xml_find_node(doc, SOURCES, i)); i++) {
		const char *own_root = find_disk_gfs2_mount_point(shared, source, error);

		*root = *root ?: own_root;
		all_shared &= !!own_root;
	}
	return i ? all_shared : set_error(error, "the guest has no disk: add a disk image on GFS2");
}

/* Rejects a guest if it uses the host's TPM, or if all its writable disks are shareable. */
static bool check_devices_can_fail_over(xmlDoc *doc, char *error)
{
	char *tpm = xml_query(doc, HOST_TPM);
	bool unlocked = xml_find_node(doc, UNLOCKED, 0), safe = !tpm && !unlocked;

	if (tpm)
		set_error(error,
			  "the state of a %s TPM cannot move to another host: use type='emulator'",
			  tpm);
	else if (unlocked)
		set_error(error,
			  "QEMU locks none of the guest's disks, so the guest could run twice: remove <shareable/> from one disk");
	free(tpm);
	return safe;
}

bool disks_check_can_fail_over(const struct shared_mounts *shared, const char *xml,
			       const char **root, char *error)
{
	xmlDoc *doc = xml_parse(xml);
	bool safe = check_disk_sources(shared, doc, root, error) &&
		    check_devices_can_fail_over(doc, error);

	xmlFreeDoc(doc);
	return safe;
}

bool disks_use_failed_fs(const struct shared_mounts *shared, const char *xml)
{
	xmlDoc *doc = xml_parse(xml);
	bool lost = false;
	xmlNode *source;

	for (int i = 0; !lost && (source = xml_find_node(doc, WRITABLE_DISKS "//source", i)); i++) {
		char *path = xml_query(source, "@file");

		lost = path && path_is_on_failed_fs(shared, path);
		free(path);
	}
	xmlFreeDoc(doc);
	return lost;
}

static bool xpath_values_match(xmlNode *a, xmlNode *b, const char *xpath)
{
	char *first = xml_query(a, xpath), *second = xml_query(b, xpath);
	bool match = !strcmp(first ?: "", second ?: "");

	free(first);
	free(second);
	return match;
}

static xmlNode *find_disk_by_image(xmlDoc *doc, xmlNode *source)
{
	xmlNode *disk;

	for (int i = 0; (disk = xml_find_node(doc, WRITABLE_DISKS, i)); i++)
		if (xpath_values_match(xml_find_node(disk, "source", 0), source, IMAGE_NAME))
			break;
	return disk;
}

static xmlNode *find_disk_by_target_dev(xmlDoc *doc, xmlNode *live_disk)
{
	xmlNode *disk;

	for (int i = 0; (disk = xml_find_node(doc, "/domain/devices/disk", i)); i++)
		if (xpath_values_match(disk, live_disk, "target/@dev"))
			break;
	return disk;
}

/*
 * Returns the disk in @doc that corresponds to @live_disk, or NULL. The target name may differ
 * after an edit, and the image may differ after a snapshot. The search therefore tries the image,
 * then the target name, then the backing files of @live_disk.
 */
static xmlNode *find_matching_disk(xmlDoc *doc, xmlNode *live_disk)
{
	xmlNode *source, *disk = NULL;

	for (int i = 0; !disk && (source = xml_find_node(live_disk, CHAIN, i)); i++)
		disk = find_disk_by_image(doc, source) ?: find_disk_by_target_dev(doc, live_disk);
	return disk ?: find_disk_by_target_dev(doc, live_disk);
}

/*
 * Returns true if the backing chains of the two disks differ. It does not count as a difference if
 * @disk lists only the first images of @live_disk's chain.
 */
static bool backing_chain_differs(xmlNode *disk, xmlNode *live_disk)
{
	xmlNode *source;

	for (int i = 0; (source = xml_find_node(disk, CHAIN, i)); i++)
		if (!xpath_values_match(source, xml_find_node(live_disk, CHAIN, i), IMAGE_NAME))
			return true;
	return false;
}

bool disks_use_different_images(const char *xml, const char *live)
{
	xmlDoc *doc = xml_parse(xml), *live_doc = xml_parse(live);
	bool differ = !doc || !live_doc;
	xmlNode *live_disk;

	for (int i = 0; !differ && (live_disk = xml_find_node(live_doc, WRITABLE_DISKS, i)); i++)
		differ = backing_chain_differs(find_matching_disk(doc, live_disk), live_disk);
	xmlFreeDoc(doc);
	xmlFreeDoc(live_doc);
	return differ;
}

static void remove_xml_nodes(xmlNode *parent, const char *xpath)
{
	xmlNode *node;

	while ((node = xml_find_node(parent, xpath, 0))) {
		xmlUnlinkNode(node);
		xmlFreeNode(node);
	}
}

/* Replaces the nodes that @xpath selects in @to with copies of the matching nodes in @from. */
static bool replace_xml_nodes(xmlNode *to, xmlNode *from, const char *xpath)
{
	xmlNode *node;

	remove_xml_nodes(to, xpath);
	for (int i = 0; (node = xml_find_node(from, xpath, i)); i++)
		if (!xmlAddChild(to, xmlDocCopyNode(node, to->doc, 1)))
			return false;
	return true;
}

static bool replace_disk_image(xmlNode *disk, xmlNode *live_disk)
{
	xmlNode *driver = xml_find_node(disk, "driver", 0);

	return replace_xml_nodes(disk, live_disk, "@type | source | backingStore") &&
	       (driver ? replace_xml_nodes(driver, xml_find_node(live_disk, "driver", 0), "@type") :
			 replace_xml_nodes(disk, live_disk, "driver"));
}

static xmlNode *add_disk(xmlDoc *doc, xmlNode *live_disk)
{
	xmlNode *disk = xmlAddChild(xml_find_node(doc, "/domain/devices", 0),
				    xmlDocCopyNode(live_disk, doc, 1));

	/* Drop the address, alias and boot order, which may conflict with another device. */
	remove_xml_nodes(disk, "address | alias | boot");
	return disk;
}

static bool mark_disk_if_open(xmlNode *disk, xmlNode *live_disk)
{
	return disk && (!xml_find_node(live_disk, "/domain/@id", 0) ||
			xmlSetProp(disk, BAD_CAST OPEN_MARK, BAD_CAST "yes"));
}

static bool merge_disk(xmlDoc *doc, xmlNode *live_disk, bool for_failover)
{
	xmlNode *disk = find_matching_disk(doc, live_disk);

	if (!disk)
		return !for_failover || mark_disk_if_open(add_disk(doc, live_disk), live_disk);
	if (backing_chain_differs(disk, live_disk) && !replace_disk_image(disk, live_disk))
		return false;
	return !for_failover ||
	       (replace_xml_nodes(disk, live_disk, "mirror") && mark_disk_if_open(disk, live_disk));
}

char *disks_merge_from_live_xml(const char *xml, const char *live, bool for_failover)
{
	xmlDoc *doc = xml_parse(xml), *live_doc = xml_parse(live);
	bool merged = doc && live_doc;
	xmlNode *live_disk;
	char *text;

	for (int i = 0; merged && (live_disk = xml_find_node(live_doc, WRITABLE_DISKS, i)); i++)
		merged = merge_disk(doc, live_disk, for_failover);
	text = merged ? xml_serialize(doc) : NULL;
	xmlFreeDoc(doc);
	xmlFreeDoc(live_doc);
	return text;
}

bool disks_check_no_block_job(const char *xml, char *error)
{
	char *target = xml_parse_and_query(xml, WRITABLE_DISKS "/mirror/source/@file");

	if (!target)
		return true;
	set_error(error,
		  "a block job may have switched the guest to %s before its host failed: see \"Stale disks\" in guests.rst",
		  target);
	free(target);
	return false;
}

uint32_t disks_fingerprint(const char *xml)
{
	xmlDoc *doc = xml_parse(xml);
	uint32_t hash = FNV32_BASIS;
	xmlNode *disk;

	for (int i = 0; (disk = xml_find_node(doc, WRITABLE_DISKS, i)); i++) {
		char *text = xml_query(disk, IDENTITY);

		if (text)
			hash = fnv1a_32(hash, text, strlen(text));
		free(text);
	}
	xmlFreeDoc(doc);
	return hash ?: 1;
}
