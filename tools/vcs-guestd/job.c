// SPDX-License-Identifier: GPL-2.0-only
/* See job.h. Each job has its own connection: libvirtd serves only five calls of one at a time. */
#include <errno.h>
#include <glob.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <syslog.h>
#include "lib/log.h"
#include "domain_xml.h"
#include "firmware.h"
#include "images.h"
#include "job.h"
#include "store.h"
#include "virt.h"
#include "events.h"

#define URI_SIZE	256
#define KEPT_FOR_HOST	10	/* one part in so many of its memory */
#define DRY_RUN_SCHEME	"vcs-dry-run"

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

static bool has_lost_disks(struct work *w)
{
	char ignored[TEXT_SIZE], *xml;
	bool lost;

	if (!w->job->storage_failed || shared_probe(&w->shared, ignored))
		return false;
	xml = virDomainGetXMLDesc(w->domain, 0);
	lost = xml && disks_are_lost(&w->shared, xml);
	free(xml);
	return lost;
}

static bool look(struct work *w)
{
	int state, reason;

	w->job->look.sight = SIGHT_ABSENT;
	if (!w->domain)
		return true;
	if (virDomainGetState(w->domain, &state, &reason, 0))
		return virGetLastErrorCode() == VIR_ERR_NO_DOMAIN || virt_fail(w->trouble);
	w->job->look = (struct look){
		sight_of(state, reason), memory_of(w->domain), has_lost_disks(w)
	};
	return true;
}

static char *definition_of(virDomainPtr domain)
{
	return virDomainGetXMLDesc(domain, VIR_DOMAIN_XML_INACTIVE | VIR_DOMAIN_XML_SECURE);
}

static bool define(struct work *w, const char *xml)
{
	virDomainPtr domain = xml ? virDomainDefineXML(w->libvirt, xml) : NULL;

	if (!domain)
		return xml ? virt_fail(w->trouble) : fail(w->trouble, "out of memory");
	if (w->domain)
		virDomainFree(w->domain);
	w->domain = domain;
	store_sync_libvirt();
	return true;
}

static bool define_with_live_images(struct work *w, const char *xml, const char *live)
{
	char *merged = disks_merge(xml, live, false);
	bool done = define(w, merged);

	free(merged);
	return done;
}

/* The two definitions of a guest. */
struct definitions {
	char *persistent;
	char *live;		/* equal to @persistent unless @running */
	bool running;
	struct timespec time;	/* @live is no older than this, by the clock of the filesystems */
};

static bool read_definitions(struct work *w, struct definitions *xml)
{
	char *id;

	xml->persistent = definition_of(w->domain);
	clock_gettime(CLOCK_REALTIME_COARSE, &xml->time);
	xml->live = xml->persistent ? virDomainGetXMLDesc(w->domain, VIR_DOMAIN_XML_SECURE) : NULL;
	if (!xml->live)
		return virt_fail(w->trouble);
	id = xml_query(xml->live, "/domain/@id");
	xml->running = id;
	free(id);
	if (!xml->running) {
		free(xml->persistent);
		xml->persistent = strdup(xml->live);
	}
	return xml->persistent || fail(w->trouble, "out of memory");
}

/* Checks what QEMU has open, and what the next start would use. */
static bool check_definitions(struct work *w, const struct definitions *xml, const char *next,
			      const char **root)
{
	if (!xml->running)
		return disks_check(&w->shared, next, root, w->trouble) &&
		       firmware_check(&w->shared, next, w->trouble) &&
		       images_are_shared(&w->shared, next, w->trouble);
	return disks_check(&w->shared, xml->live, root, w->trouble) &&
	       disks_check(&w->shared, next, root, w->trouble) &&
	       firmware_check(&w->shared, xml->live, w->trouble) &&
	       firmware_check(&w->shared, next, w->trouble);
}

/* The next start on this host must not go back to the images from before a snapshot. */
static bool correct_persistent(struct work *w, const struct definitions *xml)
{
	if (!disks_differ(xml->persistent, xml->live))
		return true;
	if (w->job->kind == JOB_ADD)
		return fail(w->trouble,
			    "it runs on other images than its definition names: compare \"virsh domblklist\" with and without --inactive");
	log_text(LOG_WARNING,
		 "%s: its definition named other images than the running guest uses, and is corrected; shut it down to change an image",
		 w->guest->name);
	return define_with_live_images(w, xml->persistent, xml->live);
}

/*
 * Sets guest->unsaved, which keeps other hosts from starting the guest with stale files. It is
 * also recorded in the file, because the table does not survive a restart of all daemons.
 */
static void write_files(struct work *w, const struct definitions *xml, const char *next,
			const char *root)
{
	uint32_t fingerprint = disks_fingerprint(next);
	bool is_new = w->job->kind == JOB_ADD, changed;
	struct guest *guest = w->guest;
	char directory[PATH_MAX];

	guest->unsaved = fingerprint;
	if (!store_locate(&w->shared, root, guest->name, is_new, directory, w->trouble))
		return;
	guest->unsaved = 0;
	if (!firmware_save(&w->shared, directory, guest, xml->live, w->trouble)) {
		/*
		 * No definition has this fingerprint. After an I/O error the disks are lost too,
		 * and the last copy matches them.
		 */
		if (errno != EIO)
			guest->unsaved = ~fingerprint ?: 1;
		if (is_new)
			return;
	}
	changed = !store_is_current(directory, guest, next);
	/* First, so that the write commits the new times with the journal. */
	if (xml->running)
		images_mark_current(xml->live, &xml->time, changed);
	if (!changed || store_write(directory, guest, next, is_new, w->trouble) || is_new)
		return;
	guest->unsaved = guest->unsaved ?: fingerprint;
	store_update_head(&w->shared, guest);
}

/* A listed guest is saved even if it is unsafe: its old definition would start on stale disks. */
static void save_definitions(struct work *w, const struct definitions *xml)
{
	char *next = disks_merge(xml->persistent, xml->live, true);
	bool is_listed = w->job->kind != JOB_ADD, is_safe;
	const char *root;

	if (!next) {
		fail(w->trouble, "out of memory");
		return;
	}
	is_safe = check_definitions(w, xml, next, &root);
	if (is_listed) {
		watch_firmware(&w->shared, w->job->place, w->guest->name, xml->live);
		write_files(w, xml, next, root);
		correct_persistent(w, xml);
	} else if (is_safe && correct_persistent(w, xml)) {
		write_files(w, xml, next, root);
	}
	free(next);
}

static bool save(struct work *w)
{
	struct definitions xml = { 0 };

	if (read_definitions(w, &xml)) {
		w->guest->memory_mib = memory_of(w->domain);
		save_definitions(w, &xml);
	}
	free(xml.persistent);
	free(xml.live);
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

/* Asks libvirt for the definition again, which it may have completed with the path. */
static bool restore_firmware(struct work *w, enum firmware_kind kind, bool overwrite)
{
	char directory[PATH_MAX], *xml = virDomainGetXMLDesc(w->domain, 0);
	bool done;

	if (!xml)
		return virt_fail(w->trouble);
	done = store_locate(&w->shared, NULL, w->guest->name, false, directory, w->trouble) &&
	       firmware_restore(&w->shared, directory, w->guest, xml, kind, overwrite, w->trouble);
	free(xml);
	return done;
}

/* After a migration, QEMU writes the UEFI variables to the local file only when it resumes. */
static bool restore_nvram_if_paused(struct work *w)
{
	int state;

	if (virDomainGetState(w->domain, &state, &(int){ 0 }, 0))
		return virt_fail(w->trouble);
	return state != VIR_DOMAIN_PAUSED || restore_firmware(w, FIRMWARE_NVRAM, true);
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
	done = define_with_live_images(w, xml ?: live, live);
	free(live);
	return done;
}

static bool matches_unsaved(const struct guest *guest, const char *xml)
{
	return !guest->unsaved || disks_fingerprint(xml) == guest->unsaved;
}

static bool refuse_stale_file(struct work *w, const char *file, const struct guest *head)
{
	struct guest last = *w->guest;

	/* A host that has lost its storage can report a failed save only to the table. */
	last.host = last.keeper ?: head->host;
	if (!matches_unsaved(&last, file))
		store_update_head(&w->shared, &last);
	return fail(w->trouble,
		    "its last host could not save its current disks or firmware state: bring that host back, or see \"Stale disks\" in guests.rst");
}

static bool take_stopped(struct work *w, const char *xml, const char *file,
			 const struct guest *head, bool is_last)
{
	char directory[PATH_MAX];

	if (!xml)
		return refuse_stale_file(w, file, head);
	/* If they differ, libvirt on this host has recorded the end of the job. */
	if (!disks_differ(xml, file) && !disks_check_block_jobs(file, w->trouble))
		return false;
	if ((!is_last && !define(w, xml)) || !restore_firmware(w, FIRMWARE_NVRAM, !is_last) ||
	    !restore_firmware(w, FIRMWARE_TPM, !is_last))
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
	return head->wanted ||
	       (store_locate(&w->shared, NULL, w->guest->name, false, directory, w->trouble) &&
		store_write(directory, w->guest, xml, false, w->trouble));
}

/* Either the table or the file may have missed a failed save. */
static bool has_its_disks(const struct guest *guest, const struct guest *head, const char *xml)
{
	return xml && matches_unsaved(guest, xml) && matches_unsaved(head, xml);
}

/* For a host that was not the last one. Only a migration may have brought @own. */
static const char *choose(const struct guest *guest, const struct guest *head, const char *file,
			  const char *own, bool runs)
{
	if (has_its_disks(guest, head, file))
		return file;
	return runs && has_its_disks(guest, head, own) ? own : NULL;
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
	const char *xml = is_last ? own : choose(w->guest, &head, file, own, runs);
	bool done;

	if (w->domain && !own)
		done = virt_fail(w->trouble);
	else if (runs)
		done = take_running(w, xml) && (is_last || restore_nvram_if_paused(w));
	else
		done = file && take_stopped(w, xml, file, &head, is_last);
	free(file);
	free(own);
	return done;
}

/* The hook makes the same checks, but libvirt's prefix would crowd its message out of the table. */
static bool start(struct work *w)
{
	char *xml = definition_of(w->domain);

	if (!xml || (images_check_boot(&w->shared, w->guest->name, xml, w->trouble) &&
		     virDomainCreate(w->domain)))
		virt_fail(w->trouble);
	free(xml);
	return !*w->trouble;
}

/* @scheme is that of the connection which carries the memory. Leaves libvirt's error set. */
static bool migrate_by(struct work *w, const char *scheme)
{
	const struct job_order *order = w->order;
	virTypedParameter data = { VIR_MIGRATE_PARAM_URI, VIR_TYPED_PARAM_STRING, { 0 } };
	char uri[URI_SIZE], data_uri[URI_SIZE];

	snprintf(uri, sizeof(uri), "%s://%s/system", order->scheme, order->address);
	/* Else libvirt would go by the name of that host. */
	snprintf(data_uri, sizeof(data_uri), "%s://%s", scheme, order->address);
	data.value.s = data_uri;
	return !virDomainMigrateToURI3(w->domain, uri, &data, 1,
				       VIR_MIGRATE_LIVE | VIR_MIGRATE_PEER2PEER |
				       VIR_MIGRATE_PERSIST_DEST | VIR_MIGRATE_AUTO_CONVERGE) ||
	       fail(w->trouble, "cannot migrate to node %u: %s", w->job->target,
		    virGetLastErrorMessage());
}

/*
 * libvirt has no dry run. But it checks the guest for all migration blockers and connects to the
 * target before the target rejects an unknown scheme, and by then nothing has changed.
 */
static bool check_migration(struct work *w)
{
	if (virDomainIsActive(w->domain) != 1)
		return virDomainHasManagedSaveImage(w->domain, 0) != 1 ||
		       fail(w->trouble,
			    "its saved memory cannot move, and would be discarded: start it first");
	migrate_by(w, DRY_RUN_SCHEME);
	if (virGetLastErrorCode() == VIR_ERR_ARGUMENT_UNSUPPORTED)
		*w->trouble = '\0';
	return !*w->trouble;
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
		if (!has_file(survey, virDomainGetName(domains[nr]))) {
			mib -= memory_of(domains[nr]);
			survey->has_unknown_qemu = true;
		}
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
		return migrate_by(w, "tcp");
	case JOB_CHECK_MIGRATION:
		return check_migration(w);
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

static void survey_host(struct work *w)
{
	struct survey *survey = &w->job->survey;

	survey->nr_members = count_members(w->order->cluster);
	survey->storage_failed = !shared_probe(&w->shared, w->trouble);
	/* Access to a failed filesystem may hang. */
	if (!survey->storage_failed)
		store_scan(&w->shared, survey, w->trouble);
	/* Without an answer from libvirt, a guest may run. */
	if (!with_libvirt(w))
		survey->has_unknown_qemu = true;
}

void job_run(struct job_order *order)
{
	struct job *job = &order->job;
	struct work w = {
		.order = order, .job = job, .guest = &job->guest, .trouble = job->trouble
	};

	if (job->kind != JOB_LOOK || job->storage_failed)
		shared_list(&w.shared, order->cluster);
	if (job->kind == JOB_SURVEY)
		survey_host(&w);
	else if (job->kind == JOB_ERASE)
		store_erase(&w.shared, job->guest.name, job->trouble);
	else
		with_libvirt(&w);
	if (w.domain)
		virDomainFree(w.domain);
	if (w.libvirt)
		virConnectClose(w.libvirt);
	shared_free(&w.shared);
}
