// SPDX-License-Identifier: GPL-2.0-only
/*
 * The blocking operations on libvirt and GFS2, which run in worker threads. Each job opens its own
 * connection, because libvirtd serves only five concurrent calls per connection.
 */
#include <sys/param.h>
#include "domain_xml.h"
#include "upgrade.h"

#define HOST_RESERVE_DIVISOR	10	/* 1/10 of the memory is reserved for the host */
#define DRY_RUN_SCHEME		"vcs-dry-run"
/* Number of times to try a migration dry run if migration_error_may_be_masked(). */
#define DRY_RUN_ATTEMPTS	8
#define INVALID_XML		"the guest's definition is not valid XML"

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
	if (w->job->kind == JOB_ADD)
		strcpy(w->guest->uuid, uuid);
	else if (strcmp(w->guest->uuid, uuid))
		virDomainFree(take_ptr(w->domain));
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
	char ignored[TEXT_SIZE];
	int state, reason;
	autofree char *xml = virDomainGetState(w->domain, &state, &reason, 0) ? NULL :
			     virDomainGetXMLDesc(w->domain, 0);

	if (!xml)
		return virGetLastErrorCode() == VIR_ERR_NO_DOMAIN || set_virt_error(w->error);
	w->job->info = (struct domain_info){
		.state = to_domain_state(state, reason),
		.memory_mib = domain_memory_mib(w->domain),
		.disks_lost = w->job->storage_failed && !shared_mounts_probe(&w->shared, ignored) &&
			      disks_use_failed_fs(&w->shared, xml),
	};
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
		return xml ? set_virt_error(w->error) : set_error(w->error, INVALID_XML);
	if (w->domain)
		virDomainFree(w->domain);
	w->domain = domain;
	/* libvirt does not sync the definition. */
	file_sync(VIRT_CONFIG_DIR);
	return true;
}

static bool define_domain_with_live_images(struct worker *w, const char *xml, const char *live)
{
	autofree char *merged = disks_merge_from_live_xml(xml, live, false);

	return define_domain(w, merged);
}

/* The persistent and live XML definitions of a guest. */
struct definitions {
	const char *persistent;
	/* The XML of the running domain, or the same text as @persistent if @running is false. */
	const char *live;
	bool running;
	struct timespec time;	/* coarse wall-clock time just before @live was read */
};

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
	autofree char *directory = store_get_directory(&w->shared, root, guest->name, is_new,
						       w->error);

	guest->unsaved = directory ? 0 : fingerprint;
	if (!directory)
		return;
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
	/* Set the mtimes first, so that the fsync in store_write_guest_file() commits them. */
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
static bool job_save_definition(struct worker *w)
{
	autofree char *persistent = get_persistent_xml(w->domain);
	bool is_managed = w->job->kind != JOB_ADD;
	struct definitions xml;

	clock_gettime(CLOCK_REALTIME_COARSE, &xml.time);

	autofree char *live = persistent ? virDomainGetXMLDesc(w->domain, VIR_DOMAIN_XML_SECURE) :
					   NULL;

	if (!live)
		return set_virt_error(w->error);

	autofree char *id = xml_parse_and_query(live, "/domain/@id");

	xml.running = id;
	xml.live = live;
	xml.persistent = xml.running ? persistent : live;
	w->guest->memory_mib = domain_memory_mib(w->domain);

	autofree char *next = disks_merge_from_live_xml(xml.persistent, live, true);
	const char *root;

	if (!next)
		return set_error(w->error, INVALID_XML);
	if (is_managed && domain_is_paused(w->domain))
		lock_paused_guest_images(w->job->slot, live);

	bool is_safe = check_can_fail_over(w, &xml, next, &root);

	if (is_managed) {
		events_watch_firmware(&w->shared, w->job->slot, w->guest->name, live);
		write_guest_files(w, &xml, next, root);
		update_persistent_disks(w, &xml);
	} else if (is_safe && images_check_exclusive(&w->shared, w->guest->name, next, w->error) &&
		   update_persistent_disks(w, &xml)) {
		write_guest_files(w, &xml, next, root);
	}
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

static char *get_store_directory(struct worker *w)
{
	return store_get_directory(&w->shared, NULL, w->guest->name, false, w->error);
}

/* The XML is read again, because libvirt may have filled in the path when it defined the domain. */
static bool restore_firmware(struct worker *w, enum firmware_kind kind, bool overwrite)
{
	autofree char *xml = virDomainGetXMLDesc(w->domain, 0);

	if (!xml)
		return set_virt_error(w->error);

	autofree char *directory = get_store_directory(w);

	return directory &&
	       firmware_restore(&w->shared, directory, w->guest, xml, kind, overwrite, w->error);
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
	autofree char *live =
		virDomainGetXMLDesc(w->domain, VIR_DOMAIN_XML_MIGRATABLE | VIR_DOMAIN_XML_SECURE);

	*w->error = '\0';
	return live ? define_domain_with_live_images(w, xml ?: live, live) :
		      set_virt_error(w->error);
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
	if (header->want_running)
		return true;
	/*
	 * Record this host in the guest file, so that the guest's previous host discards its
	 * outdated managed save image if the guest moves back there.
	 */
	autofree char *directory = get_store_directory(w);

	return directory && store_write_guest_file(directory, w->guest, xml, false, w->error);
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

/* Returns the guest file @file if it lists the current disks, or else @fallback if that does. */
static const char *first_current_xml(const struct guest *guest, const struct guest *header,
				     const char *file, const char *fallback)
{
	if (xml_has_current_disks(guest, header, file))
		return file;
	return xml_has_current_disks(guest, header, fallback) ? fallback : NULL;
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
	autofree char *path = format(VIRT_CONFIG_DIR "/%s.xml.new", w->guest->name);
	autofree char *xml = store_read_file(path, &(struct stat){});
	autofree char *uuid = xml ? xml_parse_and_query(xml, "/domain/uuid") : NULL;

	if (!uuid || strcmp(uuid, w->guest->uuid))
		return true;
	log_text(LOG_WARNING, "%s: recovering its latest definition from %s", w->guest->name, path);
	free(*own);
	*own = take_ptr(xml);
	return define_domain(w, *own);
}

/*
 * If *@xml, the definition of a stopped guest of 0.5.0, has UEFI variables on GFS2, imports them
 * and replaces *@xml. The variables are then restored as in a failover. Their old file is kept.
 * @is_defined: *@xml is libvirt's definition, which must change too
 */
static bool upgrade_uefi_guest(struct worker *w, char **xml, bool is_defined)
{
	autofree char *nvram = firmware_path(*xml, FIRMWARE_NVRAM);

	if (!nvram || !shared_mount_point_of(&w->shared, nvram) ||
	    shared_mount_point_of(&w->shared, VIRT_NVRAM_DIR))
		return true;

	autofree char *directory = get_store_directory(w);

	if (!directory || !firmware_import_nvram(nvram, directory, w->guest, w->error))
		return false;

	char *upgraded = upgrade_nvram_path(*xml, nvram);

	if (!upgraded)
		return set_error(w->error, INVALID_XML);
	log_text(LOG_NOTICE, "%s: copying its UEFI variables from %s to local storage",
		 w->guest->name, nvram);
	free(*xml);
	*xml = upgraded;
	return !is_defined || define_domain(w, upgraded);
}

/* Defines the guest in the local libvirt. Fails if the only definition has stale disks. */
static bool job_define_guest(struct worker *w)
{
	struct guest header = {};
	bool is_old = false;
	autofree char *file = store_read_guest_file(&w->shared, w->guest->name, &header, &is_old,
						    w->error);
	autofree char *own = w->domain ? get_persistent_xml(w->domain) : NULL;
	/* On the guest's last host, libvirt's definition is at least as new as the guest file. */
	bool is_last = own && (w->guest->last_host ?: header.host) == w->guest->host;

	if (w->domain && !own)
		return set_virt_error(w->error);
	if (own && virDomainIsActive(w->domain)) {
		if (is_last)
			return define_running_guest(w, own);
		return define_running_guest(w, first_current_xml(w->guest, &header, file, own)) &&
		       restore_nvram_if_paused(w);
	}
	if (!file)
		return false;
	if (is_last)
		return recover_libvirt_temp_definition(w, &own) &&
		       (!is_old || upgrade_uefi_guest(w, &own, true)) &&
		       define_stopped_guest(w, own, file, &header, true);
	if (is_old && !upgrade_uefi_guest(w, &file, false))
		return false;
	if (last_host_switched_images(w, file, &header))
		w->guest->unsaved = make_mismatching_fingerprint(file);
	return define_stopped_guest(w, first_current_xml(w->guest, &header, file, NULL), file,
				    &header, false);
}

/*
 * Starts the guest. The libvirt hook will run the pre-boot checks too, but libvirt truncates the
 * hook's error message, so run the checks here first.
 */
static bool job_start_guest(struct worker *w)
{
	autofree char *xml = get_persistent_xml(w->domain);

	if (!xml || (images_check_before_boot(&w->shared, w->guest->name, xml, w->error) &&
		     virDomainCreate(w->domain)))
		set_virt_error(w->error);
	return !*w->error;
}

/* Live-migrates the guest. @scheme is the URI scheme of the migration data stream. */
static bool migrate_domain(struct worker *w, const char *scheme)
{
	const struct job_context *ctx = w->ctx;
	autofree char *uri = format("%s://%s/system", ctx->scheme, ctx->address);
	/* Pass the address explicitly; otherwise libvirt would connect to the target's hostname. */
	autofree char *data_uri = format("%s://%s", scheme, ctx->data_address);
	virTypedParameter data = {
		VIR_MIGRATE_PARAM_URI, VIR_TYPED_PARAM_STRING, { .s = data_uri },
	};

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
	for_each_in(file, scan->files, scan->nr_files)
		if (!strcmp(file->name, name))
			return true;
	return false;
}

/* If the unmanaged @domain has a disk on GFS2, appends its name to the list scan.unmanaged. */
static void record_unmanaged_guest(struct worker *w, virDomainPtr domain)
{
	autofree char *xml = virDomainGetXMLDesc(domain, 0);
	char *names = w->job->scan.unmanaged, ignored[TEXT_SIZE];
	const char *root = NULL;
	size_t len = strlen(names);

	if (xml)
		disks_check_can_fail_over(&w->shared, xml, &root, ignored);
	if (root)
		snprintf(names + len, TEXT_SIZE - len, "%s%s", len ? ", " : "",
			 virDomainGetName(domain));
}

/*
 * Sets scan.capacity_mib to the total memory, minus the memory that is reserved for the host or
 * used by running unmanaged guests.
 */
static bool measure_memory_capacity(struct worker *w)
{
	struct host_scan *scan = &w->job->scan;
	autofree virDomainPtr *domains = NULL;
	virNodeInfo info;
	int nr = virNodeGetInfo(w->libvirt, &info) ? -1 :
		 virConnectListAllDomains(w->libvirt, &domains, VIR_CONNECT_LIST_DOMAINS_ACTIVE);

	if (nr < 0)
		return set_virt_error(w->error);

	int64_t mib = (info.memory - info.memory / HOST_RESERVE_DIVISOR) / 1024;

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
	scan->capacity_mib = MAX(mib, 0);
	return true;
}

static bool run_libvirt_job(struct worker *w)
{
	/*
	 * Keep the firmware state when undefining. Undefining fails if the domain has snapshots.
	 * That failure is harmless, because the hook prevents the leftover domain from starting.
	 */
	const unsigned int keep = VIR_DOMAIN_UNDEFINE_MANAGED_SAVE |
				  VIR_DOMAIN_UNDEFINE_KEEP_NVRAM | VIR_DOMAIN_UNDEFINE_KEEP_TPM;

	w->libvirt = virConnectOpen(VIRT_URI);
	if (!w->libvirt)
		return set_virt_error(w->error);
	if (w->job->kind == JOB_SCAN)
		return measure_memory_capacity(w);
	if (!find_domain(w))
		return false;
	if (w->job->kind == JOB_DEFINE)
		return job_define_guest(w);
	if (w->job->kind == JOB_ADD)
		return job_add_guest(w);
	if (!w->domain)
		return true;
	switch (w->job->kind) {
	case JOB_QUERY:
		return job_query_domain(w);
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

static void job_scan_host(struct worker *w)
{
	struct host_scan *scan = &w->job->scan;

	for_each_file(node, "/sys/cluster/%s/nodes/*", w->ctx->cluster)
		scan->nr_members++;
	scan->storage_failed = !shared_mounts_probe(&w->shared, w->error);
	/* Skip the scan for guest files if a filesystem has failed, because the scan may hang. */
	if (!scan->storage_failed)
		store_scan_guest_files(&w->shared, scan, w->error);
	/* Without a reply from libvirt, a guest may be running here, so a drain must not end. */
	if (!run_libvirt_job(w))
		scan->has_unknown_qemu = true;
}

void job_run(struct job_context *ctx)
{
	struct job *job = &ctx->job;
	struct worker w = {
		.ctx = ctx, .job = job, .guest = &job->guest, .error = job->error
	};

	job->info.state = DOMAIN_ABSENT;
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
