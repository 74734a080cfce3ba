// SPDX-License-Identifier: GPL-2.0-only
/* See disks.h. */
#include <libxml/parser.h>
#include <libxml/xpathInternals.h>
#include <string.h>
#include "disks.h"
#include "trouble.h"

/* Backing files have a source, too. An empty drive has none. */
#define SOURCES	"/domain/devices/disk//source" \
		"[@file or @dev or @dir or @volume or @protocol or @type]" \
		"| /domain/os/nvram[text() or source]"
#define FILE_OF	"string(@file | source/@file | self::nvram[not(source)])"
#define NAME_OF	"string(@dev | @dir | @volume | @name | @type)"
#define DRIVES	"/domain/devices/disk[not(readonly)][source/@file]"
#define DIRECT	"string(/domain/devices/disk[driver[@cache = 'none' or @cache = 'directsync']]" \
		"/target/@dev)"
#define OTHER	"boolean(" DRIVES "[target/@dev = $drive][source/@file != $file])"
#define DRIVE	"concat(target/@dev, ' ', source/@file)"

/* NULL: it is no XML. */
static xmlXPathContext *parse(const char *xml)
{
	xmlDoc *doc = xmlReadMemory(xml, strlen(xml), NULL, NULL,
				    XML_PARSE_NONET | XML_PARSE_NOERROR | XML_PARSE_NOWARNING);
	xmlXPathContext *context = doc ? xmlXPathNewContext(doc) : NULL;

	if (!context)
		xmlFreeDoc(doc);
	return context;
}

static void forget(xmlXPathContext *context)
{
	xmlDoc *doc = context ? context->doc : NULL;

	xmlXPathFreeContext(context);
	xmlFreeDoc(doc);
}

static char *text_of(xmlXPathContext *context, xmlNode *node, const char *path)
{
	xmlXPathObject *value = xmlXPathNodeEval(node, BAD_CAST path, context);
	char *text = value && *value->stringval ? strdup((char *)value->stringval) : NULL;

	xmlXPathFreeObject(value);
	return text;
}

static const char *root_of(const struct shared *shared, xmlXPathContext *context, xmlNode *source,
			   char *trouble)
{
	char *file = text_of(context, source, FILE_OF), *name = text_of(context, source, NAME_OF);
	const char *root = file ? shared_root_of(shared, file) : NULL;

	if (!file)
		fail(trouble,
		     "its disk %s is not named by the path of a file: write type='file', with a file on GFS2",
		     name ?: "on the network");
	else if (!root)
		fail(trouble,
		     "%s is not on a GFS2 of the cluster: move it there, or take it out of the guest",
		     file);
	free(file);
	free(name);
	return root;
}

bool disks_are_shared(const struct shared *shared, const char *xml, const char **root,
		      char *trouble)
{
	xmlXPathContext *context = parse(xml);
	xmlXPathObject *found = context ? xmlXPathEval(BAD_CAST SOURCES, context) : NULL;
	int i, nr = found ? xmlXPathNodeSetGetLength(found->nodesetval) : 0;
	bool all = nr;

	*root = NULL;
	if (!nr)
		fail(trouble, found ? "it has no disk: give it a file on GFS2" :
		     "its definition is no XML");
	for (i = 0; i < nr; i++) {
		const char *its = root_of(shared, context, found->nodesetval->nodeTab[i], trouble);

		*root = *root ?: its;
		all &= !!its;
	}
	xmlXPathFreeObject(found);
	forget(context);
	return all;
}

bool disks_are_cached(const char *xml, char *trouble)
{
	xmlXPathContext *context = parse(xml);
	char *drive = context ? text_of(context, (xmlNode *)context->doc, DIRECT) : NULL;
	bool cached = !drive ||
		      fail(trouble,
			   "its disk %s bypasses the page cache, and GFS2 may then panic when another host dies: write cache='writeback' and no io='native'",
			   drive);

	free(drive);
	forget(context);
	return cached;
}

static bool has_other(xmlXPathContext *context, xmlXPathContext *truth, xmlNode *drive)
{
	xmlXPathObject *found;
	bool yes;

	xmlXPathRegisterVariable(context, BAD_CAST "drive",
				 xmlXPathNodeEval(drive, BAD_CAST "string(target/@dev)", truth));
	xmlXPathRegisterVariable(context, BAD_CAST "file",
				 xmlXPathNodeEval(drive, BAD_CAST "string(source/@file)", truth));
	found = xmlXPathEval(BAD_CAST OTHER, context);
	yes = !found || found->boolval;
	xmlXPathFreeObject(found);
	return yes;
}

bool disks_differ(const char *xml, const char *truth)
{
	xmlXPathContext *its = parse(xml), *real = parse(truth);
	xmlXPathObject *drives = its && real ? xmlXPathEval(BAD_CAST DRIVES, real) : NULL;
	bool any = !drives;
	int i;

	for (i = 0; !any && i < xmlXPathNodeSetGetLength(drives->nodesetval); i++)
		any = has_other(its, real, drives->nodesetval->nodeTab[i]);
	xmlXPathFreeObject(drives);
	forget(its);
	forget(real);
	return any;
}

/* FNV-1a. All hosts have to agree on it, whatever their libraries are. */
uint32_t disks_fingerprint(const char *xml)
{
	xmlXPathContext *context = parse(xml);
	xmlXPathObject *drives = context ? xmlXPathEval(BAD_CAST DRIVES, context) : NULL;
	uint32_t hash = 2166136261U;
	int i;

	for (i = 0; drives && i < xmlXPathNodeSetGetLength(drives->nodesetval); i++) {
		char *text = text_of(context, drives->nodesetval->nodeTab[i], DRIVE);

		for (const unsigned char *c = (unsigned char *)text; c && *c; c++)
			hash = (hash ^ *c) * 16777619U;
		free(text);
	}
	xmlXPathFreeObject(drives);
	forget(context);
	return hash ?: 1;
}
