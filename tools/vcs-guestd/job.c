// SPDX-License-Identifier: GPL-2.0-only
/*
 * The blocking operations on libvirt and GFS2, which run in worker threads. Each job opens its own
 * connection, because libvirtd serves only five concurrent calls per connection.
 */
#include <errno.h>
#include <glob.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <syslog.h>
#include "lib/cluster/guestd_client.h"
#include "lib/sys/log.h"
#include "domain_xml.h"
#include "guestd.h"
#include "upgrade.h"
#include "virt.h"

#define URI_SIZE		256
#define HOST_RESERVE_DIVISOR	10	/* 1/10 of the memory is reserved for the host */
#define DRY_RUN_SCHEME		"vcs-dry-run"
/* Number of times to try a migration dry run if migration_error_may_be_masked(). */
#define DRY_RUN_ATTEMPTS	8

struct worker {
	const struct job_context *ctx;
	struct job *job;
	struct guest *guest;
	char *error;
	struct shared_mounts shared;
	virConnectPtr libvirt;
	virDomainPtr domain;	/* NULL if the domain is not defined */
};

/* Sets @w->domain to the guest's domain, or to NULL if no domain has the guest's name and UUID. */
static bool find_domain(struct worker *w)
{
	char uuid[VIR_UUID_STRING_BUFLEN] = "";

	w->domain = virDomainLookupByName(w->libvirt, w->guest->name);
	if (!w->domain)
		return virGetLastErrorCode() == VIR_ERR_NO_DOMAIN || set_virt_error(w->error);
	virDomainGetUUIDString(w->domain, uuid);
	if (w->job->kind == JOB_ADD) {
		strcpy(w->guest->uuid, uuid);
	} else if (strcmp(w->guest->uuid, uuid)) {
		virDomainFree(w->domain);
		w->domain = NULL;
	}
	return true;
}

static bool domain_is_in_transition(int state, int reason)
{
	if (state == VIR_DOMAIN_RUNNING)
		return reason == VIR_DOMAIN_RUNNING_POSTCOPY ||
		       reason == VIR_DOMAIN_RUNNING_POSTCOPY_FAILED;
	return state == VIR_DOMAIN_PAUSED &&
	       (reason == VIR_DOMAIN_PAUSED_STARTING_UP || reason == VIR_DOMAIN_PAUSED_MIGRATION ||
		reason == VIR_DOMAIN_PAUSED_POSTCOPY ||
		reason == VIR_DOMAIN_PAUSED_POSTCOPY_FAILED);
}

static enum domain_state to_domain_state(int state, int reason)
{
	if (domain_is_in_transition(state, reason))
		return DOMAIN_TRANSITION;
	if (state != VIR_DOMAIN_SHUTOFF)
		return DOMAIN_RUNNING;
	switch (reason) {
	case VIR_DOMAIN_SHUTOFF_SHUTDOWN:
	case VIR_DOMAIN_SHUTOFF_DESTROYED:
	case VIR_DOMAIN_SHUTOFF_SAVED:
	case VIR_DOMAIN_SHUTOFF_FROM_SNAPSHOT:
		return DOMAIN_SHUT_DOWN;
	case VIR_DOMAIN_SHUTOFF_MIGRATED:
		return DOMAIN_MIGRATED;
	default:
		return DOMAIN_CRASHED;
	}
}

static uint32_t domain_memory_mib(virDomainPtr domain)
{
	return howmany(virDomainGetMaxMemory(domain), 1024);
}

static bool disks_are_on_failed_fs(struct worker *w, const char *xml)
{
	char ignored[TEXT_SIZE];

	return w->job->storage_failed && !shared_mounts_probe(&w->shared, ignored) &&
	       disks_use_failed_fs(&w->shared, xml);
}

/*
 * Returns true if the domain is paused for any reason, or has crashed. libvirt's reason code is
 * ignored, as the code remains VIR_DOMAIN_PAUSED_USER when a paused guest is migrated or dumped.
 */
static bool domain_is_paused(virDomainPtr domain)
{
	int state;

	return domain && !virDomainGetState(domain, &state, &(int){ 0 }, 0) &&
	       (state == VIR_DOMAIN_PAUSED || state == VIR_DOMAIN_CRASHED);
}

static bool job_query_domain(struct worker *w)
{
	int state, reason;
	char *xml;

	w->job->info.state = DOMAIN_ABSENT;
	if (!w->domain)
		return true;
	xml = virDomainGetState(w->domain, &state, &reason, 0) ? NULL :
	      virDomainGetXMLDesc(w->domain, 0);
	if (!xml)
		return virGetLastErrorCode() == VIR_ERR_NO_DOMAIN || set_virt_error(w->error);
	w->job->info = (struct domain_info){
		.state = to_domain_state(state, reason),
		.memory_mib = domain_memory_mib(w->domain),
		.disks_lost = disks_are_on_failed_fs(w, xml),
	};
	free(xml);
	return true;
}

static char *get_persistent_xml(virDomainPtr domain)
{
	return virDomainGetXMLDesc(domain, VIR_DOMAIN_XML_INACTIVE | VIR_DOMAIN_XML_SECURE);
}

static bool define_domain(struct worker *w, const char *xml)
{
	virDomainPtr domain = xml ? virDomainDefineXML(w->libvirt, xml) : NULL;

	if (!domain)
		return xml ? set_virt_error(w->error) : set_error(w->error, "out of memory");
	if (w->domain)
		virDomainFree(w->domain);
	w->domain = domain;
	store_fsync_libvirt_dir();
	return true;
}

static bool define_domain_with_live_images(struct worker *w, const char *xml, const char *live)
{
	char *merged = disks_merge_from_live_xml(xml, live, false);
	bool done = define_domain(w, merged);

	free(merged);
	return done;
}

/* The persistent and live XML definitions of a guest. */
struct definitions {
	char *persistent;
	/* The XML of the running domain, or the same text as @persistent if @running is false. */
	char *live;
	bool running;
	struct timespec time;	/* coarse wall-clock time just before @live was read */
};

static bool read_domain_definitions(struct worker *w, struct definitions *xml)
{
	char *id;

	xml->persistent = get_persistent_xml(w->domain);
	clock_gettime(CLOCK_REALTIME_COARSE, &xml->time);
	xml->live = xml->persistent ? virDomainGetXMLDesc(w->domain, VIR_DOMAIN_XML_SECURE) : NULL;
	if (!xml->live)
		return set_virt_error(w->error);
	id = xml_parse_and_query(xml->live, "/domain/@id");
	xml->running = id;
	free(id);
	if (!xml->running) {
		free(xml->persistent);
		xml->persistent = strdup(xml->live);
	}
	return xml->persistent || set_error(w->error, "out of memory");
}

/*
 * Checks that the guest can fail over safely, both with its live XML and with @next, the XML that
 * will be written to its guest file.
 */
static bool check_can_fail_over(struct worker *w, const struct definitions *xml, const char *next,
				const char **root)
{
	if (!xml->running)
		return disks_check_can_fail_over(&w->shared, next, root, w->error) &&
		       firmware_check_not_on_gfs2(&w->shared, next, w->error) &&
		       images_check_on_gfs2(&w->shared, next, w->error);
	return disks_check_can_fail_over(&w->shared, xml->live, root, w->error) &&
	       disks_check_can_fail_over(&w->shared, next, root, w->error) &&
	       firmware_check_not_on_gfs2(&w->shared, xml->live, w->error) &&
	       firmware_check_not_on_gfs2(&w->shared, next, w->error);
}

/* Copies the live image paths to the persistent XML, so that a restart does not undo a snapshot. */
static bool update_persistent_disks(struct worker *w, const struct definitions *xml)
{
	if (!disks_use_different_images(xml->persistent, xml->live))
		return true;
	if (w->job->kind == JOB_ADD)
		return set_error(w->error,
				 "the running guest's disks differ from its persistent definition: compare \"virsh domblklist\" with and without --inactive");
	log_text(LOG_WARNING,
		 "%s: updated the persistent definition to match the disk images in use; to change an image, shut down the guest first",
		 w->guest->name);
	return define_domain_with_live_images(w, xml->persistent, xml->live);
}

/*
 * Returns a value for guest.unsaved that differs from the fingerprint of @xml. The value marks the
 * guest file as stale even though the file lists the same disks as @xml.
 */
static uint32_t make_mismatching_fingerprint(const char *xml)
{
	return ~disks_fingerprint(xml) ?: 1;
}

/*
 * Writes the guest file and the firmware state to GFS2. On failure, sets guest->unsaved, which
 * keeps other hosts from starting the guest with stale files. guest->unsaved is also written to the
 * header of the guest file, because the guest list is lost if all daemons restart.
 */
static void write_guest_files(struct worker *w, const struct definitions *xml, const char *next,
			      const char *root)
{
	uint32_t fingerprint = disks_fingerprint(next);
	bool is_new = w->job->kind == JOB_ADD, changed;
	struct guest *guest = w->guest;
	char directory[PATH_MAX];

	guest->unsaved = fingerprint;
	if (!store_get_directory(&w->shared, root, guest->name, is_new, directory, w->error))
		return;
	guest->unsaved = 0;
	if (!firmware_save(&w->shared, directory, guest, xml->live, w->error)) {
		/*
		 * The firmware copy on GFS2 is stale. To block a failover, set guest->unsaved to a
		 * fingerprint that matches no definition. If the error is EIO, allow the failover:
		 * the guest's disks have failed too, so they are no newer than the firmware copy.
		 */
		if (errno != EIO)
			guest->unsaved = make_mismatching_fingerprint(next);
		if (is_new)
			return;
	}
	changed = !store_guest_file_is_current(directory, guest, next);
	/*
	 * Set the image mtimes first, so that the fsync in store_write_guest_file() commits the
	 * mtimes too.
	 */
	if (xml->running)
		images_update_mtimes(xml->live, &xml->time, changed);
	if (!changed || store_write_guest_file(directory, guest, next, is_new, w->error) || is_new)
		return;
	guest->unsaved = guest->unsaved ?: fingerprint;
	store_update_header(&w->shared, guest);
}

/*
 * Writes the guest's XML definition to its guest file. For a guest that is already managed, the
 * file is written even if the safety checks fail, so that a failover uses the current disk list.
 */
static void save_domain_definitions(struct worker *w, const struct definitions *xml)
{
	char *next = disks_merge_from_live_xml(xml->persistent, xml->live, true);
	bool is_managed = w->job->kind != JOB_ADD, is_safe;
	const char *root;

	if (!next) {
		set_error(w->error, "out of memory");
		return;
	}
	if (is_managed && domain_is_paused(w->domain))
		lock_paused_guest_images(w->job->slot, xml->live);
	is_safe = check_can_fail_over(w, xml, next, &root);
	if (is_managed) {
		events_watch_firmware(&w->shared, w->job->slot, w->guest->name, xml->live);
		write_guest_files(w, xml, next, root);
		update_persistent_disks(w, xml);
	} else if (is_safe && images_check_exclusive(&w->shared, w->guest->name, next, w->error) &&
		   update_persistent_disks(w, xml)) {
		write_guest_files(w, xml, next, root);
	}
	free(next);
}

static bool job_save_definition(struct worker *w)
{
	struct definitions xml = { 0 };

	if (read_domain_definitions(w, &xml)) {
		w->guest->memory_mib = domain_memory_mib(w->domain);
		save_domain_definitions(w, &xml);
	}
	free(xml.persistent);
	free(xml.live);
	return !*w->error;
}

static bool job_add_guest(struct worker *w)
{
	if (!w->domain)
		return set_error(w->error,
				 "no such domain on this host: run this command where \"virsh list --all\" shows the guest");
	if (virDomainHasManagedSaveImage(w->domain, 0) == 1)
		return set_error(w->error,
				 "the guest has a managed save image on this host: start the guest first");
	w->guest->want_running = virDomainIsActive(w->domain) == 1;
	if (!job_save_definition(w))
		return false;
	virDomainSetAutostart(w->domain, 0);
	return true;
}

/*
 * Restores a firmware file from GFS2. The domain XML is read again, because libvirt may have filled
 * in the file's local path when the domain was defined.
 */
static bool restore_firmware(struct worker *w, enum firmware_kind kind, bool overwrite)
{
	char directory[PATH_MAX], *xml = virDomainGetXMLDesc(w->domain, 0);
	bool done;

	if (!xml)
		return set_virt_error(w->error);
	done = store_get_directory(&w->shared, NULL, w->guest->name, false, directory, w->error) &&
	       firmware_restore(&w->shared, directory, w->guest, xml, kind, overwrite, w->error);
	free(xml);
	return done;
}

/*
 * Restores the UEFI variables from GFS2 if the guest is paused. After a migration, QEMU writes the
 * variables to the local file only when the guest resumes.
 */
static bool restore_nvram_if_paused(struct worker *w)
{
	int state;

	if (virDomainGetState(w->domain, &state, &(int){ 0 }, 0))
		return set_virt_error(w->error);
	return state != VIR_DOMAIN_PAUSED || restore_firmware(w, FIRMWARE_NVRAM, true);
}

/* Defines a running guest in libvirt from @xml, but with the disk images that QEMU is using. */
static bool define_running_guest(struct worker *w, const char *xml)
{
	char *live =
		virDomainGetXMLDesc(w->domain, VIR_DOMAIN_XML_MIGRATABLE | VIR_DOMAIN_XML_SECURE);
	bool done;

	*w->error = '\0';
	if (!live)
		return set_virt_error(w->error);
	done = define_domain_with_live_images(w, xml ?: live, live);
	free(live);
	return done;
}

static bool matches_disk_fingerprint(const struct guest *guest, const char *xml)
{
	return !guest->unsaved || disks_fingerprint(xml) == guest->unsaved;
}

static bool reject_stale_guest_file(struct worker *w, const char *file, const struct guest *header)
{
	struct guest last = *w->guest;

	/* Mark the guest file as stale in its header, if the guest's last host could not do so. */
	last.host = last.last_host ?: header->host;
	if (!matches_disk_fingerprint(&last, file))
		store_update_header(&w->shared, &last);
	return set_error(w->error,
			 "the guest's previous host did not save its current disk configuration or firmware state: bring that host back, or see \"Stale disks\" in guests.rst");
}

static bool define_stopped_guest(struct worker *w, const char *xml, const char *file,
				 const struct guest *header, bool is_last)
{
	char directory[PATH_MAX];

	if (!xml)
		return reject_stale_guest_file(w, file, header);
	/* Fail if @file records a block job and @xml still has the images from before that job. */
	if (!disks_use_different_images(xml, file) && !disks_check_no_block_job(file, w->error))
		return false;
	if ((!is_last && !define_domain(w, xml)) ||
	    !restore_firmware(w, FIRMWARE_NVRAM, !is_last) ||
	    !restore_firmware(w, FIRMWARE_TPM, !is_last))
		return false;
	if (is_last && !header->want_running)
		return true;
	/* Discard a managed save image from an earlier run, which no longer matches the disks. */
	if (virDomainHasManagedSaveImage(w->domain, 0)) {
		log_text(LOG_WARNING, "%s: discarding its outdated managed save image",
			 w->guest->name);
		if (virDomainManagedSaveRemove(w->domain, 0))
			return set_virt_error(w->error);
	}
	/*
	 * Record this host in the guest file, so that the guest's previous host discards its
	 * outdated managed save image if the guest moves back there.
	 */
	return header->want_running ||
	       (store_get_directory(&w->shared, NULL, w->guest->name, false, directory, w->error) &&
		store_write_guest_file(directory, w->guest, xml, false, w->error));
}

/*
 * Returns true if the disks of @xml match the fingerprints in @guest->unsaved and @header->unsaved.
 * A fingerprint of 0 matches any disks.
 */
static bool xml_has_current_disks(const struct guest *guest, const struct guest *header,
				  const char *xml)
{
	return xml && matches_disk_fingerprint(guest, xml) && matches_disk_fingerprint(header, xml);
}

/*
 * Chooses the XML from which a new host defines the guest. The XML must list the current disks. The
 * guest file @file is preferred. The local libvirt definition @own is the fallback, but only if the
 * guest is @running on this host. Returns NULL if neither qualifies.
 */
static const char *choose_domain_xml(const struct guest *guest, const struct guest *header,
				     const char *file, const char *own, bool running)
{
	if (xml_has_current_disks(guest, header, file))
		return file;
	return running && xml_has_current_disks(guest, header, own) ? own : NULL;
}

/*
 * Returns true if the guest's last host switched the guest to another image, and then failed before
 * updating the guest file.
 */
static bool last_host_switched_images(struct worker *w, const char *file,
				      const struct guest *header)
{
	const struct guest *guest = w->guest;

	return guest->interrupted && header->host == guest->last_host &&
	       xml_has_current_disks(guest, header, file) &&
	       images_were_replaced(&w->shared, guest->name, file, guest->last_host);
}

/*
 * libvirt writes a definition to NAME.xml.new and renames that file, but does not sync the rename.
 * After a host failure, the definition with the latest snapshot may thus be left in NAME.xml.new.
 * Defines the guest from that file if the file is complete, and updates *@own.
 */
static bool recover_libvirt_temp_definition(struct worker *w, char **own)
{
	char path[PATH_MAX], *xml, *uuid;
	bool done = true;

	snprintf(path, sizeof(path), VIRT_CONFIG_DIR "/%s.xml.new", w->guest->name);
	xml = store_read_file(path, &(struct stat){ 0 });
	uuid = xml ? xml_parse_and_query(xml, "/domain/uuid") : NULL;
	if (uuid && !strcmp(uuid, w->guest->uuid)) {
		log_text(LOG_WARNING, "%s: recovering its latest definition from %s",
			 w->guest->name, path);
		done = define_domain(w, xml);
		free(*own);
		*own = xml;
	} else {
		free(xml);
	}
	free(uuid);
	return done;
}

/*
 * If *@xml, the definition of a stopped guest of 0.5.0, has UEFI variables on GFS2, imports them
 * and replaces *@xml. The variables are then restored as in a failover. Their old file is kept.
 * @is_defined: *@xml is libvirt's definition, which must change too
 */
static bool upgrade_uefi_guest(struct worker *w, char **xml, bool is_defined)
{
	char nvram[PATH_MAX], directory[PATH_MAX];

	if (firmware_find_local_file(&w->shared, *xml, FIRMWARE_NVRAM, nvram) || !*nvram ||
	    shared_mount_point_of(&w->shared, VIRT_NVRAM_DIR))
		return true;
	if (!store_get_directory(&w->shared, NULL, w->guest->name, false, directory, w->error) ||
	    !firmware_import_nvram(nvram, directory, w->guest, w->error))
		return false;
	char *upgraded = upgrade_nvram_path(*xml, nvram);

	if (!upgraded)
		return set_error(w->error, "out of memory");
	log_text(LOG_NOTICE, "%s: copying its UEFI variables from %s to local storage",
		 w->guest->name, nvram);
	free(*xml);
	*xml = upgraded;
	return !is_defined || define_domain(w, upgraded);
}

/* Defines the guest in the local libvirt. Fails if the only definition has stale disks. */
static bool job_define_guest(struct worker *w)
{
	struct guest header = { 0 };
	bool is_old = false;
	char *file = store_read_guest_file(&w->shared, w->guest->name, &header, &is_old, w->error);
	char *own = w->domain ? get_persistent_xml(w->domain) : NULL;
	/* On the guest's last host, libvirt's definition is at least as new as the guest file. */
	bool is_last = own && (w->guest->last_host ?: header.host) == w->guest->host;
	bool running = own && virDomainIsActive(w->domain);
	const char *xml;
	bool done;

	if (is_old && !is_last && !running && !upgrade_uefi_guest(w, &file, false)) {
		free(file);
		file = NULL;
	}
	if (!is_last && !running && last_host_switched_images(w, file, &header))
		w->guest->unsaved = make_mismatching_fingerprint(file);
	xml = is_last ? own : choose_domain_xml(w->guest, &header, file, own, running);
	if (w->domain && !own)
		done = set_virt_error(w->error);
	else if (running)
		done = define_running_guest(w, xml) && (is_last || restore_nvram_if_paused(w));
	else if (is_last)
		done = file && recover_libvirt_temp_definition(w, &own) &&
		       (!is_old || upgrade_uefi_guest(w, &own, true)) &&
		       define_stopped_guest(w, own, file, &header, true);
	else
		done = file && define_stopped_guest(w, xml, file, &header, false);
	free(file);
	free(own);
	return done;
}

/*
 * Starts the guest. The libvirt hook will run the pre-boot checks too, but libvirt truncates the
 * hook's error message, so run the checks here first.
 */
static bool job_start_guest(struct worker *w)
{
	char *xml = get_persistent_xml(w->domain);

	if (!xml || (images_check_before_boot(&w->shared, w->guest->name, xml, w->error) &&
		     virDomainCreate(w->domain)))
		set_virt_error(w->error);
	free(xml);
	return !*w->error;
}

/* Live-migrates the guest. @scheme is the URI scheme of the migration data stream. */
static bool migrate_domain(struct worker *w, const char *scheme)
{
	const struct job_context *ctx = w->ctx;
	virTypedParameter data = { VIR_MIGRATE_PARAM_URI, VIR_TYPED_PARAM_STRING, { 0 } };
	char uri[URI_SIZE], data_uri[URI_SIZE];

	snprintf(uri, sizeof(uri), "%s://%s/system", ctx->scheme, ctx->address);
	/* Pass the address explicitly; otherwise libvirt would connect to the target's hostname. */
	snprintf(data_uri, sizeof(data_uri), "%s://%s", scheme, ctx->data_address);
	data.value.s = data_uri;
	return !virDomainMigrateToURI3(w->domain, uri, &data, 1,
				       VIR_MIGRATE_LIVE | VIR_MIGRATE_PEER2PEER |
				       VIR_MIGRATE_PERSIST_DEST | VIR_MIGRATE_AUTO_CONVERGE) ||
	       set_error(w->error, "cannot migrate to " GUESTD_NODE ": %s", w->job->target,
			 virGetLastErrorMessage());
}

/*
 * Returns true if libvirt's last error may be hiding the real cause of a failed migration.
 *
 * After a failed migration, libvirtd closes its connection to the target. In libvirt 9.0, an end of
 * file during that close replaces the original error. On a busy host, this affected 3 of 14 failed
 * migrations over ssh.
 */
static bool migration_error_may_be_masked(void)
{
	const virError *error = virGetLastError();

	return error && error->code == VIR_ERR_SYSTEM_ERROR && error->domain == VIR_FROM_RPC &&
	       error->int1 == EIO;
}

/*
 * Tests whether the guest can migrate. libvirt has no dry run, so request a migration with an
 * unknown URI scheme. libvirt rejects the scheme only after all other checks have passed.
 */
static bool job_check_migration(struct worker *w)
{
	if (virDomainIsActive(w->domain) != 1)
		return virDomainHasManagedSaveImage(w->domain, 0) != 1 ||
		       set_error(w->error,
				 "its managed save image cannot migrate and would be discarded: start the guest first");
	for (unsigned int i = 0; i < DRY_RUN_ATTEMPTS; i++)
		if (migrate_domain(w, DRY_RUN_SCHEME) || !migration_error_may_be_masked())
			break;
	if (virGetLastErrorCode() == VIR_ERR_ARGUMENT_UNSUPPORTED)
		*w->error = '\0';
	return !*w->error;
}

static bool host_scan_has_guest(const struct host_scan *scan, const char *name)
{
	size_t i;

	for (i = 0; i < scan->nr_files; i++)
		if (!strcmp(scan->files[i].name, name))
			return true;
	return false;
}

/* If the unmanaged @domain has a disk on GFS2, appends its name to the list scan.unmanaged. */
static void record_unmanaged_guest(struct worker *w, virDomainPtr domain)
{
	char *xml = virDomainGetXMLDesc(domain, 0), *names = w->job->scan.unmanaged;
	char ignored[TEXT_SIZE];
	const char *root = NULL;
	size_t len = strlen(names);

	if (xml)
		disks_check_can_fail_over(&w->shared, xml, &root, ignored);
	if (root)
		snprintf(names + len, TEXT_SIZE - len, "%s%s", len ? ", " : "",
			 virDomainGetName(domain));
	free(xml);
}

/*
 * Sets scan.capacity_mib to the total memory, minus the memory that is reserved for the host or
 * used by running unmanaged guests.
 */
static bool measure_memory_capacity(struct worker *w)
{
	struct host_scan *scan = &w->job->scan;
	virDomainPtr *domains;
	virNodeInfo info;
	int64_t mib;
	int nr;

	if (virNodeGetInfo(w->libvirt, &info))
		return set_virt_error(w->error);
	nr = virConnectListAllDomains(w->libvirt, &domains, VIR_CONNECT_LIST_DOMAINS_ACTIVE);
	if (nr < 0)
		return set_virt_error(w->error);
	mib = (info.memory - info.memory / HOST_RESERVE_DIVISOR) / 1024;
	while (nr--) {
		if (!host_scan_has_guest(scan, virDomainGetName(domains[nr]))) {
			mib -= domain_memory_mib(domains[nr]);
			scan->has_unknown_qemu = true;
			/* After a scan error, do not access GFS2, which may hang. */
			if (!*w->error)
				record_unmanaged_guest(w, domains[nr]);
		}
		virDomainFree(domains[nr]);
	}
	free(domains);
	scan->capacity_mib = MAX(mib, 0);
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

static bool run_domain_job(struct worker *w)
{
	/*
	 * Keep the firmware state when undefining. Undefining fails if the domain has snapshots.
	 * That failure is harmless, because the hook prevents the leftover domain from starting.
	 */
	const unsigned int keep = VIR_DOMAIN_UNDEFINE_MANAGED_SAVE |
				  VIR_DOMAIN_UNDEFINE_KEEP_NVRAM | VIR_DOMAIN_UNDEFINE_KEEP_TPM;

	if (!w->domain)
		return true;
	switch (w->job->kind) {
	case JOB_SAVE:
		return job_save_definition(w);
	case JOB_MIGRATE:
		return migrate_domain(w, "tcp");
	case JOB_CHECK_MIGRATION:
		return job_check_migration(w);
	case JOB_UNDEFINE:
		return !virDomainUndefineFlags(w->domain, keep) || set_virt_error(w->error);
	case JOB_START:
		return job_start_guest(w);
	case JOB_SHUT_DOWN:
		return !virDomainShutdown(w->domain) || set_virt_error(w->error);
	default:
		return !virDomainDestroy(w->domain) || set_virt_error(w->error);
	}
}

static bool run_libvirt_job(struct worker *w)
{
	w->libvirt = virConnectOpen(VIRT_URI);
	if (!w->libvirt)
		return set_virt_error(w->error);
	switch (w->job->kind) {
	case JOB_SCAN:
		return measure_memory_capacity(w);
	case JOB_DEFINE:
		return find_domain(w) && job_define_guest(w);
	case JOB_QUERY:
		return find_domain(w) && job_query_domain(w);
	case JOB_ADD:
		return find_domain(w) && job_add_guest(w);
	default:
		return find_domain(w) && run_domain_job(w);
	}
}

static void job_scan_host(struct worker *w)
{
	struct host_scan *scan = &w->job->scan;

	scan->nr_members = count_members(w->ctx->cluster);
	scan->storage_failed = !shared_mounts_probe(&w->shared, w->error);
	/* Skip the scan for guest files if a filesystem has failed, because the scan may hang. */
	if (!scan->storage_failed)
		store_scan_guest_files(&w->shared, scan, w->error);
	/*
	 * If libvirt does not reply, assume that a guest is running here, so that a host drain does
	 * not end too early.
	 */
	if (!run_libvirt_job(w))
		scan->has_unknown_qemu = true;
}

void job_run(struct job_context *ctx)
{
	struct job *job = &ctx->job;
	struct worker w = {
		.ctx = ctx, .job = job, .guest = &job->guest, .error = job->error
	};

	if (job->kind != JOB_QUERY || job->storage_failed)
		shared_mounts_find(&w.shared, ctx->cluster);
	if (job->kind == JOB_SCAN)
		job_scan_host(&w);
	else if (job->kind == JOB_ERASE)
		store_mark_guest_removed(&w.shared, job->guest.name, job->error);
	else
		run_libvirt_job(&w);
	/*
	 * Release the pause locks if the guest was removed or is no longer paused. Every change of
	 * the domain is followed by a JOB_QUERY, so no other job needs this check.
	 */
	if (job->kind == JOB_ERASE || (job->kind == JOB_QUERY && !domain_is_paused(w.domain)))
		unlock_paused_guest_images(job->slot);
	if (w.domain)
		virDomainFree(w.domain);
	if (w.libvirt)
		virConnectClose(w.libvirt);
	shared_mounts_free(&w.shared);
}
