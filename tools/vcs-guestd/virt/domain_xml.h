/* SPDX-License-Identifier: GPL-2.0-only */
/* Queries on libvirt domain XML. A NULL document matches nothing. */
#ifndef GUESTD_DOMAIN_XML_H
#define GUESTD_DOMAIN_XML_H

#include <libxml/xpath.h>
#include "storage.h"

/* Returns NULL if @text is not well-formed. */
[[nodiscard]] xmlDoc *xml_parse(const char *text);
DEFINE_RELEASE(xmlDoc *, xmlFreeDoc)
#define DEFINE_XML(doc, text) \
	xmlDocPtr doc __attribute__((cleanup(release_by_xmlFreeDoc))) = xml_parse(text)
/* Returns the text of @doc, or NULL. */
[[nodiscard]] char *xml_serialize(xmlDoc *doc);

/* @parent is an xmlNode or an xmlDoc. The array of all matches ends with NULL. */
[[nodiscard]] xmlNode **xml_find_all(void *parent, const char *xpath);
#define for_each_node(node, parent, xpath)						\
	for (xmlNode **_nodes autofree = xml_find_all(parent, xpath), **_at = _nodes, *(node);	\
	     ((node) = *_at); _at++)
xmlNode *xml_find(void *parent, const char *xpath);
/* Return the string value of @xpath, or NULL if that is empty. */
[[nodiscard]] char *xml_query(void *parent, const char *xpath);
[[nodiscard]] char *xml_parse_and_query(const char *text, const char *xpath);

/*
 * Below, @live is the XML of the running domain, which describes the images that QEMU has open. The
 * persistent definition may differ from @live.
 */

#define ALL_DISKS	"/domain/devices/disk"
/* Transient disks are omitted, because libvirt discards their changes. */
#define WRITABLE_DISKS	ALL_DISKS "[not(readonly | transient)][source]"
/* Name of the XML attribute that marks, in a guest file, each writable disk that QEMU had open. */
#define OPEN_MARK	"vcs-open"

/*
 * Checks that another host can safely run the domain @xml. Sets @root, even on failure, to the
 * mount point of the first disk that is on shared storage, or to NULL if there is no such disk.
 */
bool disks_check_can_fail_over(const struct shared_mounts *shared, const char *xml,
			       const char **root, char *error);
/* Returns true if a writable disk is on a filesystem that has failed on this host. */
bool disks_use_failed_fs(const struct shared_mounts *shared, const char *xml);

/*
 * Returns true if a writable disk of @live has a different image or backing chain in @xml, or if
 * either XML is invalid.
 */
bool disks_use_different_images(const char *xml, const char *live);
/*
 * Returns a copy of @xml whose disks use the images of @live, or NULL if either is invalid.
 *
 * @for_failover: if true, also include hot-plugged disks, the targets of running block jobs and, if
 * the domain is running, each disk's OPEN_MARK.
 */
[[nodiscard]] char *disks_merge_from_live_xml(const char *xml, const char *live, bool for_failover);
/* Fails if @xml records a running block job, which may have switched the guest to a new image. */
[[nodiscard]] bool disks_check_no_block_job(const char *xml, char *error);
/* Returns a nonzero hash of the writable disks, their images and their block jobs. */
uint32_t disks_fingerprint(const char *xml);

#endif
