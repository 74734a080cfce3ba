// SPDX-License-Identifier: GPL-2.0-only
/* See job.h. Each job has its own connection: libvirtd serves only five calls of one at a time. */
#include <glob.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <syslog.h>
#include "../common/log.h"
#include "disks.h"
#include "job.h"
#include "store.h"
#include "virt.h"

#define URI_SIZE	256
#define KEPT_FOR_HOST	10	/* one part in so many of its memory */

struct work {
	const struct job_order *order;
	struct job *job;
	struct guest *guest;
	char *trouble;
	struct shared shared;
	virConnectPtr libvirt;
	virDomainPtr domain;	/* NULL: libvirt has none */
};

/* A guest of the same name with another UUID is not ours. */
static bool find_domain(struct work *w)
{
	char uuid[VIR_UUID_STRING_BUFLEN] = "";

	w->domain = virDomainLookupByName(w->libvirt, w->guest->name);
	if (!w->domain)
		return virGetLastErrorCode() == VIR_ERR_NO_DOMAIN || virt_fail(w->trouble);
	virDomainGetUUIDString(w->domain, uuid);
	if (w->job->kind == JOB_ADD) {
		strcpy(w->guest->uuid, uuid);
	} else if (strcmp(w->guest->uuid, uuid)) {
		virDomainFree(w->domain);
		w->domain = NULL;
	}
	return true;
}

static bool is_between(int state, int reason)
{
	if (state == VIR_DOMAIN_RUNNING)
		return reason == VIR_DOMAIN_RUNNING_POSTCOPY ||
		       reason == VIR_DOMAIN_RUNNING_POSTCOPY_FAILED;
	return state == VIR_DOMAIN_PAUSED &&
	       (reason == VIR_DOMAIN_PAUSED_STARTING_UP || reason == VIR_DOMAIN_PAUSED_MIGRATION ||
		reason == VIR_DOMAIN_PAUSED_POSTCOPY ||
		reason == VIR_DOMAIN_PAUSED_POSTCOPY_FAILED);
}

static enum sight sight_of(int state, int reason)
{
	if (is_between(state, reason))
		return SIGHT_BETWEEN;
	if (state != VIR_DOMAIN_SHUTOFF)
		return SIGHT_RUNNING;
	switch (reason) {
	case VIR_DOMAIN_SHUTOFF_SHUTDOWN:
	case VIR_DOMAIN_SHUTOFF_DESTROYED:
	case VIR_DOMAIN_SHUTOFF_SAVED:
	case VIR_DOMAIN_SHUTOFF_FROM_SNAPSHOT:
		return SIGHT_SHUT_DOWN;
	case VIR_DOMAIN_SHUTOFF_MIGRATED:
		return SIGHT_MIGRATED;
	default:
		return SIGHT_CRASHED;
	}
}

static uint32_t memory_of(virDomainPtr domain)
{
	return howmany(virDomainGetMaxMemory(domain), 1024);
}

static bool look(struct work *w)
{
	int state, reason;

	w->job->look.sight = SIGHT_ABSENT;
	if (!w->domain)
		return true;
	if (virDomainGetState(w->domain, &state, &reason, 0))
		return virGetLastErrorCode() == VIR_ERR_NO_DOMAIN || virt_fail(w->trouble);
	w->job->look = (struct look){ sight_of(state, reason), memory_of(w->domain) };
	return true;
}

static char *definition_of(virDomainPtr domain)
{
	return virDomainGetXMLDesc(domain, VIR_DOMAIN_XML_INACTIVE | VIR_DOMAIN_XML_SECURE);
}

/* A guest with a local disk is saved all the same: its old definition would start on old disks. */
static bool save(struct work *w)
{
	char *xml = definition_of(w->domain);
	bool is_new = w->job->kind == JOB_ADD, is_shared;
	const char *root;

	if (!xml)
		return virt_fail(w->trouble);
	w->guest->memory_mib = memory_of(w->domain);
	is_shared = disks_are_shared(&w->shared, xml, &root, w->trouble);
	if (!is_new || (is_shared && disks_are_cached(xml, w->trouble)))
		w->guest->unsaved = store_write(&w->shared, root, w->guest, xml, is_new,
						w->trouble) ? 0 : disks_fingerprint(xml);
	free(xml);
	return !*w->trouble;
}

static bool add(struct work *w)
{
	if (!w->domain)
		return fail(w->trouble,
			    "libvirt of this host has no such guest: type this where \"virsh list --all\" shows it");
	if (virDomainHasManagedSaveImage(w->domain, 0) == 1)
		return fail(w->trouble, "its memory is saved on this host: start it first");
	w->guest->wanted = virDomainIsActive(w->domain) == 1;
	if (!save(w))
		return false;
	virDomainSetAutostart(w->domain, 0);
	return true;
}

static bool define(struct work *w, const char *xml)
{
	if (w->domain)
		virDomainFree(w->domain);
	w->domain = virDomainDefineXML(w->libvirt, xml);
	if (!w->domain)
		return virt_fail(w->trouble);
	store_sync_libvirt();
	return true;
}

/* Its QEMU knows which disks it writes. The file may be older, and so may libvirt's definition. */
static bool take_running(struct work *w, const char *xml)
{
	char *live =
		virDomainGetXMLDesc(w->domain, VIR_DOMAIN_XML_MIGRATABLE | VIR_DOMAIN_XML_SECURE);
	bool done;

	*w->trouble = '\0';
	if (!live)
		return virt_fail(w->trouble);
	done = define(w, xml && !disks_differ(xml, live) ? xml : live);
	free(live);
	return done;
}

static bool take_stopped(struct work *w, const char *xml, const struct guest *head, bool is_last)
{
	if (!xml)
		return fail(w->trouble,
			    "its file names old disks, and its last host has the new ones: bring that host back, or see \"Old disks\" in guests.rst");
	if (!is_last && !define(w, xml))
		return false;
	if (is_last && !head->wanted)
		return true;
	/* Memory that was saved during an earlier stay no longer fits the disks. */
	if (virDomainHasManagedSaveImage(w->domain, 0)) {
		log_text(LOG_WARNING, "%s: its saved memory is old, and is discarded",
			 w->guest->name);
		if (virDomainManagedSaveRemove(w->domain, 0))
			return virt_fail(w->trouble);
	}
	/* The last host may have such memory. The file has to tell it that the guest was here. */
	return head->wanted || store_write(&w->shared, NULL, w->guest, xml, false, w->trouble);
}

static bool has_its_disks(const struct guest *guest, const char *xml)
{
	return xml && (!guest->unsaved || disks_fingerprint(xml) == guest->unsaved);
}

/* For a host that was not the last one. Only a migration may have brought @own. */
static const char *choose(const struct guest *guest, const char *file, const char *own, bool runs)
{
	if (has_its_disks(guest, file))
		return file;
	return runs && has_its_disks(guest, own) ? own : NULL;
}

/* No host defines a guest with old disks. So the definition of its host can always be saved. */
static bool take(struct work *w)
{
	struct guest head = { 0 };
	char *file = store_read(&w->shared, w->guest->name, &head, w->trouble);
	char *own = w->domain ? definition_of(w->domain) : NULL;
	/* No other host has had it since, so this libvirt has all that the file has. */
	bool is_last = own && (w->guest->keeper ?: head.host) == w->guest->host;
	bool runs = own && virDomainIsActive(w->domain);
	const char *xml = is_last ? own : choose(w->guest, file, own, runs);
	bool done;

	if (w->domain && !own)
		done = virt_fail(w->trouble);
	else if (runs)
		done = take_running(w, xml);
	else
		done = file && take_stopped(w, xml, &head, is_last);
	free(file);
	free(own);
	return done;
}

/* A local file of the same name may be another disk. */
static bool start(struct work *w)
{
	char *xml = definition_of(w->domain);
	const char *root;

	if (!xml ||
	    (disks_are_shared(&w->shared, xml, &root, w->trouble) && virDomainCreate(w->domain)))
		virt_fail(w->trouble);
	free(xml);
	return !*w->trouble;
}

static void write_uri(const struct job_order *order, char *uri)
{
	snprintf(uri, URI_SIZE, "%s://%s/system", order->scheme, order->address);
}

static bool reach(struct work *w)
{
	char uri[URI_SIZE];

	write_uri(w->order, uri);
	w->libvirt = virConnectOpen(uri);
	return w->libvirt ||
	       fail(w->trouble, "guests cannot migrate to %s, and --force would shut them down: %s",
		    uri, virGetLastErrorMessage());
}

static bool migrate(struct work *w)
{
	const struct job_order *order = w->order;
	virTypedParameter data = { VIR_MIGRATE_PARAM_URI, VIR_TYPED_PARAM_STRING, { 0 } };
	char uri[URI_SIZE], tcp[URI_SIZE];

	write_uri(order, uri);
	/* Else libvirt would go by the name of that host. */
	snprintf(tcp, sizeof(tcp), "tcp://%s", order->address);
	data.value.s = tcp;
	return !virDomainMigrateToURI3(w->domain, uri, &data, 1,
				       VIR_MIGRATE_LIVE | VIR_MIGRATE_PEER2PEER |
				       VIR_MIGRATE_PERSIST_DEST | VIR_MIGRATE_AUTO_CONVERGE) ||
	       fail(w->trouble, "no migration to node %u: %s", w->job->target,
		    virGetLastErrorMessage());
}

static bool has_file(const struct survey *survey, const char *name)
{
	size_t i;

	for (i = 0; i < survey->nr_files; i++)
		if (!strcmp(survey->files[i].name, name))
			return true;
	return false;
}

/* What is left when the host itself and the guests that are not listed have theirs. */
static bool measure_room(struct work *w)
{
	struct survey *survey = &w->job->survey;
	virDomainPtr *domains;
	virNodeInfo info;
	int64_t mib;
	int nr;

	if (virNodeGetInfo(w->libvirt, &info))
		return virt_fail(w->trouble);
	nr = virConnectListAllDomains(w->libvirt, &domains, VIR_CONNECT_LIST_DOMAINS_ACTIVE);
	if (nr < 0)
		return virt_fail(w->trouble);
	mib = (info.memory - info.memory / KEPT_FOR_HOST) / 1024;
	while (nr--) {
		if (!has_file(survey, virDomainGetName(domains[nr])))
			mib -= memory_of(domains[nr]);
		virDomainFree(domains[nr]);
	}
	free(domains);
	survey->room_mib = MAX(mib, 0);
	return true;
}

static uint32_t count_members(const char *cluster)
{
	char pattern[PATH_MAX];
	glob_t nodes = { 0 };
	uint32_t nr;

	snprintf(pattern, sizeof(pattern), "/sys/cluster/%s/nodes/*", cluster);
	glob(pattern, 0, NULL, &nodes);
	nr = nodes.gl_pathc;
	globfree(&nodes);
	return nr;
}

static bool with_domain(struct work *w)
{
	/* libvirt keeps a guest that has snapshots. The hook does not let it start. */
	const unsigned int keep = VIR_DOMAIN_UNDEFINE_MANAGED_SAVE |
				  VIR_DOMAIN_UNDEFINE_KEEP_NVRAM | VIR_DOMAIN_UNDEFINE_KEEP_TPM;

	if (!w->domain)
		return true;
	switch (w->job->kind) {
	case JOB_SAVE:
		return save(w);
	case JOB_MIGRATE:
		return migrate(w);
	case JOB_UNDEFINE:
		return !virDomainUndefineFlags(w->domain, keep) || virt_fail(w->trouble);
	case JOB_START:
		return start(w);
	case JOB_SHUT_DOWN:
		return !virDomainShutdown(w->domain) || virt_fail(w->trouble);
	default:
		return !virDomainDestroy(w->domain) || virt_fail(w->trouble);
	}
}

static bool with_libvirt(struct work *w)
{
	w->libvirt = virConnectOpen(VIRT_URI);
	if (!w->libvirt)
		return virt_fail(w->trouble);
	switch (w->job->kind) {
	case JOB_SURVEY:
		return measure_room(w);
	case JOB_TAKE:
		return find_domain(w) && take(w);
	case JOB_LOOK:
		return find_domain(w) && look(w);
	case JOB_ADD:
		return find_domain(w) && add(w);
	default:
		return find_domain(w) && with_domain(w);
	}
}

void job_run(struct job_order *order)
{
	struct job *job = &order->job;
	struct work w = {
		.order = order, .job = job, .guest = &job->guest, .trouble = job->trouble
	};

	if (job->kind != JOB_LOOK)
		shared_list(&w.shared, order->cluster);
	if (job->kind == JOB_SURVEY) {
		job->survey.nr_members = count_members(order->cluster);
		store_scan(&w.shared, &job->survey, job->trouble);
	}
	if (job->kind == JOB_ERASE)
		store_erase(&w.shared, job->guest.name, job->trouble);
	else if (job->kind == JOB_REACH)
		reach(&w);
	else
		with_libvirt(&w);
	if (w.domain)
		virDomainFree(w.domain);
	if (w.libvirt)
		virConnectClose(w.libvirt);
	shared_free(&w.shared);
}
