// SPDX-License-Identifier: GPL-2.0-only
/* Tests the jobs of vcs-guestd, with libvirt's test driver and a directory in place of GFS2. */
#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <ftw.h>
#include <glob.h>
#include <limits.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>
#include "vcs-guestd/virt/storage.h"
#include "fixture.h"

#define UUID	"11111111-1111-1111-1111-111111111111"
#define DOMAIN	"<domain type='test'><name>web</name><uuid>" UUID "</uuid><memory>8192</memory>" \
		"<os><type>hvm</type>%s</os><devices>%s</devices></domain>"
#define DISK(file, drive) \
	"<disk type='file'><source file='/proc/self/cwd/" file "'/><target dev='" drive "'/></disk>"
#define BASE	DISK("base", "vda")
#define OVERLAY	DISK("overlay", "vda")
#define MORE	DISK("more", "vdb")
#define MARKED(file, mark) \
	"<disk type='file'><source file='/proc/self/cwd/" file "'/><target dev='vdb'/>" mark \
	"</disk>"
#define LOCAL	"<disk type='file'><source file='/proc/version'/><target dev='vdb'/></disk>"
#define BLOCK	"<disk type='block'><source dev='/dev/sdb'/><target dev='vdb'/></disk>"
#define BACKED	"<disk type='file'><source file='/proc/self/cwd/more'/><target dev='vdb'/>" \
		"<backingStore type='file'><format type='raw'/><source file='/proc/version'/>" \
		"</backingStore></disk>"
#define QCOW2(file, rest) \
	"<disk type='file'><driver type='qcow2'/><source file='/proc/self/cwd/" file "'/>" \
	"<target dev='vda'/>" rest "</disk>"
#define ON_BASE	"<backingStore type='file'><format type='raw'/>" \
		"<source file='/proc/self/cwd/base'/></backingStore>"
#define MIRROR	"<mirror type='file' job='copy'><source file='/proc/self/cwd/copy'/></mirror>"
#define TPM(version, source) \
	"<devices><tpm><backend type='emulator' version='" version "'>" source "</backend></tpm>" \
	"</devices>"
#define TPM_IN_FILE(path) \
	"<tpm><backend type='emulator'><source type='file' path='" path "'/></backend></tpm>"

typeof(virDomainGetXMLDesc) __real_virDomainGetXMLDesc;
typeof(virGetLastErrorCode) __real_virGetLastErrorCode;
typeof(glob) __real_glob;
typeof(shared_mounts_find) __real_shared_mounts_find;
typeof(shared_fs_open_failed_locks) __real_shared_fs_open_failed_locks;
typeof(store_read_file) __real_store_read_file;

static char shared_dir[32];
static char local_dir[32];	/* a directory on another filesystem */
static char firmware[256];	/* elements of <os> */
static const char *live_disks;	/* the disks that QEMU has open; NULL: use the test driver's */
static bool withdrawn, local_locks;
static char failed_locks[256];
static int sync_error, migration_error;
/* The first @nr_masked_errors migrations fail with an end of file, in place of @migration_error. */
static unsigned int nr_migrations, nr_masked_errors;
static virConnectPtr libvirt;
static virDomainPtr domain;
static struct job_context ctx;
static struct guest guest;
static mode_t failing_sync;	/* the type of file on which fsync() fails */
static size_t nr_filesystems;
static struct state {
	int state, reason;
} domain_status;

virConnectPtr __wrap_virConnectOpen(const char *uri)
{
	virConnectRef(libvirt);
	return libvirt;
}

int __wrap_virDomainGetState(virDomainPtr domain, int *state, int *reason, unsigned int flags)
{
	*state = domain_status.state;
	*reason = domain_status.reason;
	return domain_status.state < 0 ? virDomainIsActive(NULL) : 0;
}

char *__wrap_virDomainGetXMLDesc(virDomainPtr domain, unsigned int flags)
{
	char *xml;

	if (!live_disks || flags & VIR_DOMAIN_XML_INACTIVE)
		return __real_virDomainGetXMLDesc(domain, flags);
	assert_true(asprintf(&xml, "<domain id='1'><devices>%s</devices></domain>",
			     live_disks) > 0);
	return xml;
}

int __wrap_virDomainMigrateToURI3(virDomainPtr domain, const char *uri,
				  virTypedParameterPtr data, unsigned int nr, unsigned int flags)
{
	assert_null(strstr(data->value.s, "tcp:"));
	nr_migrations++;
	return -1;
}

virErrorPtr __wrap_virGetLastError(void)
{
	static virError error;

	if (nr_migrations && nr_migrations <= nr_masked_errors)
		error = (virError){
			.code = VIR_ERR_SYSTEM_ERROR, .domain = VIR_FROM_RPC, .int1 = EIO,
		};
	else
		error = (virError){ .code = migration_error ?: __real_virGetLastErrorCode() };
	return &error;
}

int __wrap_virGetLastErrorCode(void)
{
	return __wrap_virGetLastError()->code;
}

void events_watch_firmware(const struct shared_mounts *shared, uint32_t slot, const char *name,
			   const char *xml)
{
}

void __wrap_shared_mounts_find(struct shared_mounts *shared, const char *cluster)
{
	struct stat status;

	assert_false(stat(shared_dir, &status));
	*shared = (struct shared_mounts){
		nr_filesystems, calloc(nr_filesystems, sizeof(*shared->all)), local_locks
	};
	for (size_t i = 0; i < nr_filesystems; i++)
		shared->all[i] = (struct filesystem){
			.dev = status.st_dev, .root = strdup(shared_dir), .withdrawn = withdrawn,
		};
}

FILE *__wrap_shared_fs_open_failed_locks(dev_t dev)
{
	return *failed_locks ? fmemopen(failed_locks, strlen(failed_locks), "r") : NULL;
}

/* Redirects reads from libvirt's directory of domain definitions to the current directory. */
char *__wrap_store_read_file(const char *path, struct stat *status)
{
	if (!strncmp(path, VIRT_CONFIG_DIR "/", sizeof(VIRT_CONFIG_DIR)))
		path += sizeof(VIRT_CONFIG_DIR);
	return __real_store_read_file(path, status);
}

int __wrap_fsync(int fd)
{
	struct stat status;

	if (!fstat(fd, &status) && (status.st_mode & S_IFMT) != failing_sync)
		return 0;
	errno = sync_error;
	return -1;
}

/*
 * The only entry in the simulated mountinfo. sysfs shows a single GFS2 filesystem: device 8:1 in
 * cluster alpha.
 */
static const struct mount {
	const char *cluster, *mountinfo, *protocol;
} *mounted;

FILE *__wrap_fopen(const char *path, const char *mode)
{
	static char opened[PATH_MAX];
	const char *text = strstr(path, "mountinfo") ? mounted->mountinfo :
			   strstr(path, "proto_name") ? mounted->protocol :
			   strstr(path, "/proc/fs/") ? strcpy(opened, path) : "8:1\n";

	return fmemopen((char *)text, strlen(text), mode);
}

int __wrap_glob(const char *pattern, int flags, void *on_error, glob_t *found)
{
	if (fnmatch(pattern, "/sys/fs/gfs2/alpha:data", 0))
		return GLOB_NOMATCH;
	return __real_glob("/sys/fs/gfs2/alpha:data", flags | GLOB_NOCHECK, on_error, found);
}

static void define_domain(const char *disks)
{
	char xml[2048];

	snprintf(xml, sizeof(xml), DOMAIN, firmware, disks);
	if (domain)
		virDomainFree(domain);
	domain = virDomainDefineXML(libvirt, xml);
	assert_non_null(domain);
}

static bool domain_xml_contains(const char *text)
{
	char *xml = virDomainGetXMLDesc(domain, VIR_DOMAIN_XML_INACTIVE);
	bool has = strstr(xml, text);

	free(xml);
	return has;
}

static const struct job *run_job(enum job_kind kind)
{
	ctx.job = (struct job){ .kind = kind, .guest = guest };
	job_run(&ctx);
	free(ctx.job.scan.files);
	return &ctx.job;
}

/*
 * Node 1 saves the definition of a guest with one disk. The test must run as root, because the
 * daemon reads only files that root owns.
 */
static void define_and_save_guest(void)
{
	if (getuid())
		skip();
	guest = (struct guest){ .name = "web", .uuid = UUID, .host = 1, .want_running = true };
	define_domain(BASE);
	assert_string_equal(run_job(JOB_SAVE)->error, "");
}

/* Defines the guest with @disks, makes the save fail, and records the failure in the guest list. */
static void simulate_failed_save(const char *disks)
{
	define_domain(disks);
	failing_sync = S_IFREG;
	guest.prefer++;
	guest.unsaved = run_job(JOB_SAVE)->guest.unsaved;
	assert_true(guest.unsaved);
	failing_sync = 0;
}

static void failed_save_blocks_failover_only_if_disks_changed(void **state)
{
	const char *const others[] = { OVERLAY, BASE MORE };
	size_t i;

	define_and_save_guest();
	simulate_failed_save(BASE);
	guest.host = 2;
	assert_string_equal(run_job(JOB_DEFINE)->error, "");
	for (i = 0; i < 2; i++) {
		guest.host = 1;
		simulate_failed_save(others[i]);
		guest.host = 2;
		/*
		 * Even if the guest's definition on this host happens to list the same disks, the
		 * rest of that definition may be stale.
		 */
		assert_non_null(strstr(run_job(JOB_DEFINE)->error, "Stale disks"));
	}
	failing_sync = S_IFDIR;
	assert_true(run_job(JOB_SAVE)->guest.unsaved);
	failing_sync = 0;
	assert_false(run_job(JOB_SAVE)->guest.unsaved);
}

/*
 * All daemons have restarted, so the guest list no longer records the failed save or the guest's
 * last host.
 */
static void failed_save_blocks_failover_after_all_daemons_restart(void **state)
{
	define_and_save_guest();
	assert_false(virDomainCreate(domain));
	/* The guest has migrated to node 2, where a disk was added. */
	guest.host = 2;
	simulate_failed_save(BASE MORE);
	assert_false(virDomainDestroy(domain));
	guest.unsaved = 0;
	for (guest.host = 1; guest.host <= 3; guest.host += 2)
		assert_non_null(strstr(run_job(JOB_DEFINE)->error, "Stale disks"));
	guest.host = 2;
	assert_string_equal(run_job(JOB_DEFINE)->error, "");
	assert_string_equal(run_job(JOB_SAVE)->error, "");
	guest.host = 3;
	assert_string_equal(run_job(JOB_DEFINE)->error, "");
	assert_true(domain_xml_contains("more"));
}

/* Node 1 has lost access to GFS2, so only the guest list records that its save failed. */
static void next_host_records_failed_save_of_previous_host(void **state)
{
	define_and_save_guest();
	guest.host = 2;
	guest.last_host = 1;
	guest.unsaved = 1;
	assert_non_null(strstr(run_job(JOB_DEFINE)->error, "Stale disks"));
	guest.last_host = 0;
	guest.unsaved = 0;
	assert_non_null(strstr(run_job(JOB_DEFINE)->error, "Stale disks"));
	guest.host = 1;
	assert_string_equal(run_job(JOB_DEFINE)->error, "");
}

static void saving_a_definition_keeps_the_old_inode_linked(void **state)
{
	struct stat status;
	int old;

	define_and_save_guest();
	old = open("vcs-guests/web.xml", O_RDONLY);
	guest.host = 2;
	assert_string_equal(run_job(JOB_SAVE)->error, "");
	assert_false(fstat(old, &status));
	assert_int_equal(status.st_nlink, 1);
	close(old);
}

static void scan_reports_world_writable_definition(void **state)
{
	define_and_save_guest();
	assert_false(chmod("vcs-guests/web.xml", 0666));
	assert_non_null(strstr(run_job(JOB_SCAN)->scan.load_error, "web.xml"));
}

static void definition_on_two_filesystems_is_neither_saved_nor_used(void **state)
{
	define_and_save_guest();
	nr_filesystems = 2;
	assert_true(run_job(JOB_SAVE)->guest.unsaved);
	assert_non_null(strstr(run_job(JOB_DEFINE)->error, "keep only the correct copy"));
}

static void removing_a_guest_keeps_a_backup_of_its_definition(void **state)
{
	define_and_save_guest();
	assert_string_equal(run_job(JOB_ERASE)->error, "");
	assert_int_equal(run_job(JOB_SCAN)->scan.nr_files, 0);
	assert_false(unlink("vcs-guests/web.xml.removed"));
}

static void redefining_keeps_disk_added_to_running_guest(void **state)
{
	define_and_save_guest();
	define_domain(BASE MORE);
	assert_false(virDomainCreate(domain));
	assert_string_equal(run_job(JOB_DEFINE)->error, "");
	assert_true(domain_xml_contains("more"));
	/*
	 * The guest migrated away, gained the disk "more" and migrated back, and its definition was
	 * never saved.
	 */
	simulate_failed_save(BASE MORE);
	guest.last_host = 2;
	define_domain(BASE);
	assert_string_equal(run_job(JOB_DEFINE)->error, "");
	assert_true(domain_xml_contains("more"));
	/* The running guest's disks take precedence, even if no failed save is recorded. */
	assert_false(virDomainDestroy(domain));
	define_domain(OVERLAY);
	assert_false(virDomainCreate(domain));
	guest.unsaved = 0;
	assert_string_equal(run_job(JOB_DEFINE)->error, "");
	assert_true(domain_xml_contains("overlay"));
}

static void migration_target_keeps_the_unsaved_definition(void **state)
{
	define_and_save_guest();
	assert_false(virDomainCreate(domain));
	simulate_failed_save(BASE MORE);
	guest.host = 2;
	assert_string_equal(run_job(JOB_DEFINE)->error, "");
	assert_true(domain_xml_contains("more"));
}

static void the_last_host_keeps_its_unsaved_definition(void **state)
{
	define_and_save_guest();
	guest.host = 2;
	guest.last_host = 2;
	simulate_failed_save(BASE MORE);
	/* The guest list has no record of this second change to the definition. */
	define_domain(OVERLAY);
	assert_string_equal(run_job(JOB_DEFINE)->error, "");
	assert_true(domain_xml_contains("overlay"));
}

static void guest_in_post_copy_migration_is_not_reported_as_running(void **state)
{
	define_and_save_guest();
	domain_status = (struct state){ VIR_DOMAIN_PAUSED, VIR_DOMAIN_PAUSED_USER };
	assert_int_equal(run_job(JOB_QUERY)->info.state, DOMAIN_RUNNING);
	domain_status.reason = VIR_DOMAIN_PAUSED_POSTCOPY_FAILED;
	assert_int_equal(run_job(JOB_QUERY)->info.state, DOMAIN_TRANSITION);
	/* During post-copy, the guest still needs its source host, which could be off already. */
	domain_status = (struct state){ VIR_DOMAIN_RUNNING, VIR_DOMAIN_RUNNING_POSTCOPY };
	assert_int_equal(run_job(JOB_QUERY)->info.state, DOMAIN_TRANSITION);
}

static void only_disks_on_gfs2_are_accepted(void **state)
{
	define_and_save_guest();
	assert_false(unlink("vcs-guests/web.xml"));
	define_domain(BASE LOCAL);
	assert_non_null(strstr(run_job(JOB_ADD)->error, "not on a GFS2"));
	assert_non_null(strstr(run_job(JOB_START)->error, "not on a GFS2"));
	assert_false(virDomainIsActive(domain));
	define_domain(BASE BACKED);
	assert_non_null(strstr(run_job(JOB_ADD)->error, "not on a GFS2"));
	define_domain(BASE BLOCK);
	assert_non_null(strstr(run_job(JOB_ADD)->error, "is not a file"));
	assert_int_equal(run_job(JOB_SCAN)->scan.nr_files, 0);
}

static void only_root_mount_of_cluster_gfs2_is_shared_storage(void **state)
{
	static const struct mount mounts[] = {
		{ "alpha", "2 1 8:1 / /mnt rw - gfs2 /dev/sda1 rw\n", "lock_dlm\n" },
		{ "alpha", "2 1 8:1 / /mnt rw - gfs2 /dev/sda1 rw\n", "lock_nolock\n" },
		{ "alph", "2 1 8:1 / /mnt rw - gfs2 /dev/sda1 rw\n", "lock_dlm\n" },
		{ "alpha", "2 1 8:2 / /mnt rw - gfs2 /dev/sda2 rw\n", "lock_dlm\n" },
		{ "alpha", "2 1 8:1 /a /mnt rw - gfs2 /dev/sda1 rw\n", "lock_dlm\n" },
	};
	struct shared_mounts shared;

	for (mounted = mounts; mounted < mounts + ARRAY_SIZE(mounts); mounted++) {
		__real_shared_mounts_find(&shared, mounted->cluster);
		assert_int_equal(shared.nr, mounted == mounts);
		shared_mounts_free(&shared);
	}
}

static void localflocks_mount_option_is_detected(void **state)
{
	static const struct mount mounts[] = {
		{ "alpha", "2 1 8:1 / /mnt rw - gfs2 /dev/sda1 rw,localflocks\n", "lock_dlm\n" },
		{ "alpha", "2 1 8:1 / /mnt rw - gfs2 /dev/sda1 rw,acl\n", "lock_dlm\n" },
	};
	struct shared_mounts shared;

	for (mounted = mounts; mounted < mounts + ARRAY_SIZE(mounts); mounted++) {
		__real_shared_mounts_find(&shared, mounted->cluster);
		assert_int_equal(shared.has_local_locks, mounted == mounts);
		shared_mounts_free(&shared);
	}
}

static void adding_a_guest_disables_its_autostart(void **state)
{
	int autostart;

	define_and_save_guest();
	assert_false(unlink("vcs-guests/web.xml"));
	assert_false(virDomainSetAutostart(domain, 1));
	assert_string_equal(run_job(JOB_ADD)->error, "");
	assert_false(virDomainGetAutostart(domain, &autostart) || autostart);
}

static void managed_save_is_discarded_if_guest_ran_on_another_host(void **state)
{
	define_and_save_guest();
	assert_false(virDomainCreate(domain) || virDomainManagedSave(domain, 0));
	guest.last_host = 2;
	assert_string_equal(run_job(JOB_DEFINE)->error, "");
	assert_false(virDomainHasManagedSaveImage(domain, 0));
}

/* If the guest list does not name the guest's last host, the saved definition names that host. */
static void former_host_replaces_local_definition_with_saved_one(void **state)
{
	define_and_save_guest();
	guest.want_running = false;
	assert_string_equal(run_job(JOB_SAVE)->error, "");
	for (guest.host = 2; guest.host; guest.host--) {
		define_domain(OVERLAY);
		assert_string_equal(run_job(JOB_DEFINE)->error, "");
		assert_true(domain_xml_contains("base"));
	}
}

static void qemu_is_assumed_running_unless_domain_is_shut_off(void **state)
{
	define_and_save_guest();
	for (domain_status.state = 0; domain_status.state <= VIR_DOMAIN_PMSUSPENDED;
	     domain_status.state++)
		assert_int_equal(run_job(JOB_QUERY)->info.state >= DOMAIN_TRANSITION,
				 domain_status.state != VIR_DOMAIN_SHUTOFF);
	domain_status.state = -1;
	assert_string_not_equal(run_job(JOB_QUERY)->error, "");
}

static void shutoff_reason_distinguishes_shutdown_from_crash(void **state)
{
	static const enum domain_state expected[] = {
		[VIR_DOMAIN_SHUTOFF_UNKNOWN] = DOMAIN_CRASHED,
		[VIR_DOMAIN_SHUTOFF_SHUTDOWN] = DOMAIN_SHUT_DOWN,
		[VIR_DOMAIN_SHUTOFF_DESTROYED] = DOMAIN_SHUT_DOWN,
		[VIR_DOMAIN_SHUTOFF_CRASHED] = DOMAIN_CRASHED,
		[VIR_DOMAIN_SHUTOFF_MIGRATED] = DOMAIN_MIGRATED,
		[VIR_DOMAIN_SHUTOFF_SAVED] = DOMAIN_SHUT_DOWN,
		[VIR_DOMAIN_SHUTOFF_FAILED] = DOMAIN_CRASHED,
	};

	define_and_save_guest();
	for (size_t reason = 0; reason < ARRAY_SIZE(expected); reason++) {
		domain_status = (struct state){ VIR_DOMAIN_SHUTOFF, reason };
		assert_int_equal(run_job(JOB_QUERY)->info.state, expected[reason]);
	}
	/* A domain with the same name but another UUID is not the managed guest. */
	*guest.uuid = '2';
	assert_int_equal(run_job(JOB_QUERY)->info.state, DOMAIN_ABSENT);
}

static void write_file(const char *path, const char *text)
{
	int fd = creat(path, 0600);

	assert_int_equal(write(fd, text, strlen(text)), strlen(text));
	close(fd);
}

static bool file_contains(const char *path, const char *text)
{
	int fd = open(path, O_RDONLY);
	char contents[4096] = "";

	if (fd < 0)
		return false;
	assert_true(read(fd, contents, sizeof(contents) - 1) >= 0);
	close(fd);
	return strstr(contents, text);
}

/* Creates a qcow2 image that has only a header, with the given backing file and mtime. */
static void write_qcow2_image(const char *path, const char *backing, time_t mtime)
{
	const struct {
		char magic[8];
		uint64_t offset;
		uint32_t size, unused;
	} header = {
		"QFI\xfb", htobe64(*backing ? sizeof(header) : 0), htobe32(strlen(backing)), 0
	};
	const struct timespec times[] = { { .tv_sec = mtime }, { .tv_sec = mtime } };
	int fd = creat(path, 0600);

	assert_int_equal(write(fd, &header, sizeof(header)), sizeof(header));
	assert_int_equal(write(fd, backing, strlen(backing)), strlen(backing));
	assert_false(futimens(fd, times));
	close(fd);
}

static void saving_updates_definition_from_live_disks(void **state)
{
	define_and_save_guest();
	live_disks = QCOW2("overlay", ON_BASE);
	assert_string_equal(run_job(JOB_SAVE)->error, "");
	assert_true(file_contains("vcs-guests/web.xml", "overlay"));
	assert_true(domain_xml_contains("overlay") && domain_xml_contains("qcow2"));
	/* A block pull changes the backing chain, although the top image stays the same. */
	live_disks = QCOW2("overlay", "<backingStore/>");
	assert_string_equal(run_job(JOB_SAVE)->error, "");
	assert_false(domain_xml_contains("cwd/base"));
	/* Other changes that are pending for the next start are preserved. */
	define_domain(QCOW2("overlay", "") MORE);
	assert_string_equal(run_job(JOB_SAVE)->error, "");
	assert_true(domain_xml_contains("more") && file_contains("vcs-guests/web.xml", "more"));
}

static void hot_plugged_disk_is_kept_after_failover(void **state)
{
	define_and_save_guest();
	live_disks = BASE MORE;
	assert_string_equal(run_job(JOB_SAVE)->error, "");
	assert_false(domain_xml_contains("more"));
	live_disks = NULL;
	guest.host = 2;
	assert_string_equal(run_job(JOB_DEFINE)->error, "");
	assert_true(domain_xml_contains("more"));
}

static void disk_moved_to_another_bus_is_not_duplicated(void **state)
{
	static const char *const live[] = { BASE, QCOW2("overlay", ON_BASE) };

	define_and_save_guest();
	for (size_t i = 0; i < ARRAY_SIZE(live); i++) {
		live_disks = live[i];
		define_domain(DISK("base", "sda"));
		assert_string_equal(run_job(JOB_SAVE)->error, "");
		assert_true(file_contains("vcs-guests/web.xml", "sda"));
		assert_false(file_contains("vcs-guests/web.xml", "vda"));
	}
	assert_true(domain_xml_contains("overlay"));
}

static void unsafe_devices_of_running_guest_are_refused(void **state)
{
	static const struct {
		const char *disks, *error;
	} cases[] = {
		{ BASE LOCAL, "not on a GFS2" },
		{ BASE BACKED, "not on a GFS2" },
		{ BASE BLOCK, "is not a file" },
		{ QCOW2("base", "<shareable/>"), "locks none" },
		{ BASE "<filesystem><source dir='/proc'/></filesystem>", "not on a GFS2" },
		{ BASE "<tpm><backend type='passthrough'/></tpm>", "cannot move to another host" },
	};

	define_and_save_guest();
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		live_disks = cases[i].disks;
		assert_non_null(strstr(run_job(JOB_SAVE)->error, cases[i].error));
		assert_false(unlink("vcs-guests/web.xml"));
		assert_non_null(strstr(run_job(JOB_ADD)->error, cases[i].error));
	}
	live_disks = OVERLAY;
	assert_non_null(strstr(run_job(JOB_ADD)->error, "disks differ from its persistent"));
	assert_true(domain_xml_contains("base") && access("vcs-guests/web.xml", F_OK));
}

static void unsafe_disks_of_stopped_guest_block_the_start(void **state)
{
	define_and_save_guest();
	define_domain(BASE BLOCK);
	assert_non_null(strstr(run_job(JOB_SAVE)->error, "is not a file"));
	assert_non_null(strstr(run_job(JOB_START)->error, "is not a file"));
	write_qcow2_image("overlay", "middle", 2);
	write_qcow2_image("middle", "/proc/version", 1);
	define_domain(QCOW2("overlay", ""));
	assert_non_null(strstr(run_job(JOB_START)->error, "/proc/version is not on a GFS2"));
	/*
	 * The header of a raw image is ignored, because the guest itself could have written that
	 * header.
	 */
	define_domain(OVERLAY);
	assert_string_equal(run_job(JOB_START)->error, "");
}

static void an_unrecorded_snapshot_blocks_the_start(void **state)
{
	define_and_save_guest();
	write_qcow2_image("base", "", 2);
	write_qcow2_image("overlay", "base", 3);
	assert_non_null(strstr(run_job(JOB_START)->error, "overlay is a newer overlay"));
	/*
	 * The guest has written to the base image after the snapshot, so the overlay is obsolete.
	 */
	write_qcow2_image("base", "", 4);
	assert_string_equal(run_job(JOB_START)->error, "");
}

static void an_overlay_is_found_in_any_directory(void **state)
{
	define_and_save_guest();
	assert_false(mkdir("backup", 0700) || mkdir("backup/web", 0700));
	assert_false(symlink("..", "backup/loop"));
	write_qcow2_image("base", "", 2);
	write_qcow2_image("backup/web/overlay", "../../base", 3);
	assert_non_null(strstr(run_job(JOB_START)->error, "backup/web/overlay is a newer overlay"));
	write_qcow2_image("base", "", 4);
	assert_string_equal(run_job(JOB_START)->error, "");
}

static void overlay_search_visits_shallow_directories_first(void **state)
{
	char path[32];

	define_and_save_guest();
	write_qcow2_image("base", "", 2);
	assert_false(mkdir("a", 0700) || mkdir("a/large", 0700) || mkdir("a/large/end", 0700));
	assert_false(mkdir("b", 0700) || mkdir("c", 0700));
	for (int i = 0; i < IMAGES_SEARCH_MAX; i++) {
		snprintf(path, sizeof(path), "a/large/%d", i);
		assert_false(link("base", path));
	}
	write_qcow2_image("b/overlay", "../base", 3);
	assert_non_null(strstr(run_job(JOB_START)->error, "b/overlay is a newer overlay"));
	/* The search for overlay images is bounded. */
	assert_false(unlink("b/overlay"));
	write_qcow2_image("a/large/end/overlay", "../../../base", 3);
	assert_string_equal(run_job(JOB_START)->error, "");
}

static void unrecorded_block_commit_blocks_the_start(void **state)
{
	define_and_save_guest();
	define_domain(QCOW2("overlay", ""));
	write_qcow2_image("overlay", "base", 2);
	write_qcow2_image("base", "", 3);
	assert_non_null(strstr(run_job(JOB_START)->error, "older than its backing file"));
}

static void recorded_snapshot_or_commit_does_not_block_the_start(void **state)
{
	define_and_save_guest();
	/* A snapshot flushes the base image last, so the base can be newer than the overlay. */
	write_qcow2_image("overlay", "base", 2);
	write_qcow2_image("base", "", 3);
	live_disks = QCOW2("overlay", ON_BASE);
	assert_string_equal(run_job(JOB_SAVE)->error, "");
	assert_string_equal(run_job(JOB_START)->error, "");
	assert_false(virDomainDestroy(domain));
	/* A block commit leaves the unused overlay file behind. */
	write_qcow2_image("overlay", "base", 4);
	live_disks = BASE;
	assert_string_equal(run_job(JOB_SAVE)->error, "");
	assert_string_equal(run_job(JOB_START)->error, "");
}

static void an_unfinished_block_job_blocks_the_failover(void **state)
{
	define_and_save_guest();
	live_disks = QCOW2("base", MIRROR);
	assert_string_equal(run_job(JOB_SAVE)->error, "");
	live_disks = NULL;
	for (guest.host = 2; guest.host; guest.host--)
		assert_non_null(strstr(run_job(JOB_DEFINE)->error, "block job"));
	/* On the guest's last host, libvirt has recorded the pivot to the copy. */
	guest.host = 1;
	define_domain(DISK("copy", "vda"));
	assert_string_equal(run_job(JOB_DEFINE)->error, "");
}

/*
 * Node 1 saves the guest's definition while QEMU has @disks open, and then fails while holding a
 * POSIX lock on bytes 100 to @end of @image. QEMU locks byte 101 only if it may write to the image.
 */
static void fail_host_holding_lock(const char *disks, const char *image, unsigned long long end)
{
	struct stat status;

	write_qcow2_image("base", "", 2);
	write_qcow2_image("more", "", 2);
	guest.host = 1;
	live_disks = disks;
	assert_string_equal(run_job(JOB_SAVE)->error, "");
	live_disks = NULL;
	assert_false(stat(image, &status));
	snprintf(failed_locks, sizeof(failed_locks), "1 %ju 100 %llu\n1 end\n",
		 (uintmax_t)status.st_ino, end);
	guest.host = 2;
	guest.last_host = 1;
	guest.interrupted = true;
}

static bool failover_is_refused(void)
{
	if (*run_job(JOB_DEFINE)->error)
		assert_non_null(strstr(ctx.job.error, "did not save"));
	return *ctx.job.error;
}

static void image_not_write_locked_by_failed_host_blocks_failover(void **state)
{
	define_and_save_guest();
	/* After a snapshot, QEMU has the base image open read-only. */
	fail_host_holding_lock(BASE, "base", 100);
	assert_true(failover_is_refused());
	/* After a block copy, QEMU has closed the original image. */
	fail_host_holding_lock(BASE, "more", 101);
	assert_true(failover_is_refused());
	fail_host_holding_lock(BASE MORE, "base", 101);
	assert_true(failover_is_refused());
	fail_host_holding_lock(BASE MORE, "more", 101);
	assert_true(failover_is_refused());
	/*
	 * The failover is still refused after the failed node's locks and the guest list have been
	 * lost.
	 */
	*failed_locks = '\0';
	guest.interrupted = false;
	guest.last_host = 0;
	assert_true(failover_is_refused());
	guest.host = 1;
	assert_false(failover_is_refused());
}

static void only_locks_of_the_failed_host_count(void **state)
{
	struct stat status;

	define_and_save_guest();
	fail_host_holding_lock(BASE, "base", 101);
	/* Nothing is known about node 1. */
	strcpy(failed_locks, "3 end\n");
	assert_false(failover_is_refused());
	fail_host_holding_lock(BASE, "base", 101);
	assert_false(stat("base", &status));
	sprintf(failed_locks, "3 %ju 100 101\n3 end\n1 end\n", (uintmax_t)status.st_ino);
	assert_true(failover_is_refused());
}

/* The simulated file in /proc contains its own path. */
static void failed_locks_are_read_from_the_lockspace_of_the_device(void **state)
{
	char path[64];

	mounted = &(const struct mount){ .protocol = "lock_dlm\n" };
	assert_null(__real_shared_fs_open_failed_locks(makedev(8, 2)));
	FILE *file = __real_shared_fs_open_failed_locks(makedev(8, 1));

	assert_string_equal(fgets(path, sizeof(path), file), "/proc/fs/vcs_dlm/data.failed");
	fclose(file);
}

static void harmless_image_locks_do_not_block_failover(void **state)
{
	define_and_save_guest();
	/* The second disk is attached only at the next start. */
	define_domain(BASE MORE);
	fail_host_holding_lock(BASE, "base", 101);
	assert_false(failover_is_refused());
	/* The guest had not started yet. */
	fail_host_holding_lock(NULL, "base", 100);
	assert_false(failover_is_refused());
	/* The guest was migrating when its host failed. */
	fail_host_holding_lock(BASE, "base", 100);
	guest.interrupted = false;
	assert_false(failover_is_refused());
	/* The list of the failed node's locks is truncated, so the list is not used. */
	fail_host_holding_lock(BASE, "base", 100);
	failed_locks[strlen(failed_locks) - 1] = '\0';
	assert_false(failover_is_refused());
	fail_host_holding_lock(BASE, "base", 100);
	local_locks = true;
	assert_false(failover_is_refused());
}

/* Returns the offset of the byte that the daemon has locked in @image, or 0. */
static unsigned long long find_locked_byte(const char *image)
{
	struct flock lock = { .l_type = F_WRLCK };
	int fd = open(image, O_RDWR);

	assert_false(fcntl(fd, F_OFD_GETLK, &lock));
	close(fd);
	return lock.l_type == F_UNLCK ? 0 : lock.l_start;
}

static void save_paused_guest(const char *disks)
{
	domain_status = (struct state){ VIR_DOMAIN_PAUSED, VIR_DOMAIN_PAUSED_USER };
	live_disks = disks;
	assert_string_equal(run_job(JOB_SAVE)->error, "");
}

static void daemon_locks_images_only_while_guest_is_paused(void **state)
{
	define_and_save_guest();
	write_qcow2_image("base", "", 2);
	write_qcow2_image("more", "", 2);
	save_paused_guest(BASE MORE);
	run_job(JOB_QUERY);
	assert_true(find_locked_byte("base") && find_locked_byte("more"));
	save_paused_guest(BASE);
	assert_true(find_locked_byte("base") && !find_locked_byte("more"));
	domain_status.state = VIR_DOMAIN_RUNNING;
	run_job(JOB_QUERY);
	run_job(JOB_SAVE);
	assert_false(find_locked_byte("base"));
	/* The image is also unlocked if the domain's state is unknown. */
	save_paused_guest(BASE);
	domain_status.state = -1;
	run_job(JOB_QUERY);
	assert_false(find_locked_byte("base"));
	save_paused_guest(BASE);
	run_job(JOB_ERASE);
	assert_false(find_locked_byte("base"));
}

/* Adds a lock on one byte of the image "base" to the locks of the failed node 1. */
static void add_lock_of_failed_node(unsigned long long byte)
{
	char rest[sizeof(failed_locks)];
	struct stat status;

	assert_false(stat("base", &status));
	strcpy(rest, failed_locks);
	sprintf(failed_locks, "1 %ju %llu %llu\n", (uintmax_t)status.st_ino, byte, byte);
	strcat(failed_locks, rest);
}

static void a_paused_guest_fails_over_unless_it_has_an_overlay(void **state)
{
	define_and_save_guest();
	domain_status.state = VIR_DOMAIN_PAUSED;
	fail_host_holding_lock(BASE, "base", 100);
	add_lock_of_failed_node(find_locked_byte("base"));
	assert_false(failover_is_refused());
	/* The guest has resumed after a snapshot, and the daemon has not noticed yet. */
	add_lock_of_failed_node(201);
	assert_true(failover_is_refused());
}

static void error_names_new_image_if_old_image_is_unlocked(void **state)
{
	define_and_save_guest();
	fail_host_holding_lock(QCOW2("base", MIRROR), "more", 101);
	assert_non_null(strstr(run_job(JOB_DEFINE)->error, "switched the guest to"));
	fail_host_holding_lock(BASE, "base", 100);
	write_qcow2_image("overlay", "base", time(NULL) + 60);
	assert_false(failover_is_refused());
	assert_non_null(strstr(run_job(JOB_START)->error, "overlay is a newer overlay"));
}

static void last_host_recovers_definition_from_libvirt_temp_file(void **state)
{
	char xml[1024];

	define_and_save_guest();
	snprintf(xml, sizeof(xml), DOMAIN, "", OVERLAY);
	write_file("web.xml.new", xml);
	assert_false(truncate("web.xml.new", strlen(xml) - 2));
	assert_string_equal(run_job(JOB_DEFINE)->error, "");
	assert_true(domain_xml_contains("base"));
	write_file("web.xml.new", xml);
	assert_string_equal(run_job(JOB_DEFINE)->error, "");
	assert_true(domain_xml_contains("overlay"));
	/* web.xml.new is obsolete if the guest has run on another host in the meantime. */
	guest.last_host = 2;
	assert_string_equal(run_job(JOB_DEFINE)->error, "");
	assert_true(domain_xml_contains("base"));
}

/* Saves the definition of a UEFI guest, and returns the path of its local variable store. */
static const char *save_uefi_guest(void)
{
	static char nvram[64];

	snprintf(nvram, sizeof(nvram), "%s/vars", local_dir);
	snprintf(firmware, sizeof(firmware),
		 "<loader readonly='yes' type='pflash'>/code</loader><nvram>%s</nvram>", nvram);
	write_file(nvram, "first");
	define_and_save_guest();
	return nvram;
}

static void uefi_variables_are_restored_on_failover(void **state)
{
	const char *nvram = save_uefi_guest();

	write_file(nvram, "second");
	assert_string_equal(run_job(JOB_SAVE)->error, "");
	/* On the guest's last host, the local NVRAM file may be newer than the saved copy. */
	write_file(nvram, "third");
	assert_string_equal(run_job(JOB_DEFINE)->error, "");
	assert_true(file_contains(nvram, "third"));
	write_file(nvram, "");
	assert_string_equal(run_job(JOB_DEFINE)->error, "");
	assert_true(file_contains(nvram, "second"));
	guest.host = 2;
	write_file(nvram, "from an earlier stay");
	assert_string_equal(run_job(JOB_DEFINE)->error, "");
	assert_true(file_contains(nvram, "second") && !file_contains(nvram, "stay"));
}

static void tpm_state_is_restored_on_failover(void **state)
{
	char path[64], devices[256];

	snprintf(path, sizeof(path), "%s/tpm", local_dir);
	snprintf(devices, sizeof(devices), BASE TPM_IN_FILE("%s"), path);
	live_disks = devices;
	write_file(path, "first");
	define_and_save_guest();
	/* On the guest's last host, the local TPM state may be newer than the saved copy. */
	write_file(path, "second");
	assert_string_equal(run_job(JOB_DEFINE)->error, "");
	assert_true(file_contains(path, "second"));
	guest.host = 2;
	write_file(path, "from an earlier stay");
	assert_string_equal(run_job(JOB_DEFINE)->error, "");
	assert_true(file_contains(path, "first") && !file_contains(path, "stay"));
}

static void firmware_state_on_gfs2_is_refused(void **state)
{
	define_and_save_guest();
	live_disks = BASE TPM_IN_FILE("/proc/self/cwd/tpm");
	assert_non_null(strstr(run_job(JOB_SAVE)->error, "cwd/tpm is on GFS2"));
	live_disks = NULL;
	strcpy(firmware, "<loader type='pflash'>/code</loader><nvram>/proc/self/cwd/vars</nvram>");
	define_domain(BASE);
	assert_non_null(strstr(run_job(JOB_START)->error, "cwd/vars is on GFS2"));
	assert_false(unlink("vcs-guests/web.xml"));
	assert_non_null(strstr(run_job(JOB_ADD)->error, "cwd/vars is on GFS2"));
}

static void uefi_variables_are_restored_when_paused_guest_migrates(void **state)
{
	const char *nvram = save_uefi_guest();

	assert_false(virDomainCreate(domain));
	guest.host = 2;
	write_file(nvram, "from QEMU");
	domain_status.state = VIR_DOMAIN_RUNNING;
	assert_string_equal(run_job(JOB_DEFINE)->error, "");
	assert_true(file_contains(nvram, "from QEMU"));
	write_file(nvram, "template");
	domain_status.state = VIR_DOMAIN_PAUSED;
	assert_string_equal(run_job(JOB_DEFINE)->error, "");
	assert_true(file_contains(nvram, "first"));
}

static void unsaved_firmware_state_blocks_the_failover(void **state)
{
	write_file(save_uefi_guest(), "second");
	failing_sync = S_IFREG;
	sync_error = EIO;
	assert_false(run_job(JOB_SAVE)->guest.unsaved);
	sync_error = ENOSPC;
	guest.unsaved = run_job(JOB_SAVE)->guest.unsaved;
	failing_sync = 0;
	guest.host = 2;
	assert_non_null(strstr(run_job(JOB_DEFINE)->error, "firmware state"));
	/* The failover is still refused after all daemons have restarted. */
	guest.unsaved = 0;
	assert_non_null(strstr(run_job(JOB_DEFINE)->error, "firmware state"));
	guest.host = 1;
	assert_string_equal(run_job(JOB_SAVE)->error, "");
	guest.host = 2;
	assert_string_equal(run_job(JOB_DEFINE)->error, "");
}

static void firmware_state_is_found_where_libvirt_keeps_it(void **state)
{
	static const struct {
		enum firmware_kind kind;
		const char *elements, *path;
	} cases[] = {
		{ FIRMWARE_NVRAM, "<os/>", "" },
		{ FIRMWARE_NVRAM, "<os firmware='efi'/>",
		  "/var/lib/libvirt/qemu/nvram/web_VARS.fd" },
		{ FIRMWARE_NVRAM, "<os firmware='efi'><nvram>/a</nvram></os>", "/a" },
		{ FIRMWARE_NVRAM, "<os><nvram> <source file='/a'/> </nvram></os>", "/a" },
		{ FIRMWARE_TPM, "<devices/>", "" },
		{ FIRMWARE_TPM, TPM("2.0", ""), "/var/lib/libvirt/swtpm/U/tpm2/tpm2-00.permall" },
		{ FIRMWARE_TPM, TPM("1.2", ""), "/var/lib/libvirt/swtpm/U/tpm1.2/tpm-00.permall" },
		{ FIRMWARE_TPM, TPM("2.0", "<source type='dir' path='/a'/>"),
		  "/a/tpm2-00.permall" },
		{ FIRMWARE_TPM, TPM("2.0", "<source type='file' path='/a'/>"), "/a" },
	};
	char xml[512];

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		snprintf(xml, sizeof(xml), "<domain><name>web</name><uuid>U</uuid>%s</domain>",
			 cases[i].elements);

		autofree char *path = firmware_path(xml, cases[i].kind);

		assert_string_equal(path ?: "", cases[i].path);
	}
}

static void gfs2_withdrawal_affects_only_guests_with_disks_on_it(void **state)
{
	define_and_save_guest();
	write_file("base", "");
	assert_false(run_job(JOB_SCAN)->scan.storage_failed);
	withdrawn = true;
	assert_true(run_job(JOB_SCAN)->scan.storage_failed);
	assert_non_null(strstr(ctx.job.error, "has withdrawn"));
	for (int is_lost = 0; is_lost < 2; is_lost++) {
		live_disks = is_lost ? LOCAL BASE : LOCAL;
		ctx.job = (struct job){ .kind = JOB_QUERY, .guest = guest };
		ctx.job.storage_failed = true;
		job_run(&ctx);
		assert_int_equal(ctx.job.info.disks_lost, is_lost);
	}
}

static void migration_check_detects_unmigratable_guest(void **state)
{
	define_and_save_guest();
	assert_false(virDomainCreate(domain));
	migration_error = VIR_ERR_OPERATION_INVALID;
	assert_non_null(strstr(run_job(JOB_CHECK_MIGRATION)->error, "cannot migrate"));
	migration_error = VIR_ERR_ARGUMENT_UNSUPPORTED;
	assert_string_equal(run_job(JOB_CHECK_MIGRATION)->error, "");
	assert_false(virDomainManagedSave(domain, 0));
	assert_non_null(strstr(run_job(JOB_CHECK_MIGRATION)->error, "managed save image"));
}

static void migration_check_is_repeated_if_libvirt_loses_the_result(void **state)
{
	define_and_save_guest();
	assert_false(virDomainCreate(domain));
	migration_error = VIR_ERR_ARGUMENT_UNSUPPORTED;
	nr_masked_errors = 2;
	assert_string_equal(run_job(JOB_CHECK_MIGRATION)->error, "");
	assert_int_equal(nr_migrations, 3);
	nr_masked_errors = UINT_MAX;
	assert_non_null(strstr(run_job(JOB_CHECK_MIGRATION)->error, "cannot migrate"));
}

/* Creates a second managed guest with @disks, by saving "web" and renaming its guest file. */
static void add_other_guest(const char *disks)
{
	define_domain(disks);
	assert_string_equal(run_job(JOB_SAVE)->error, "");
	assert_false(rename("vcs-guests/web.xml", "vcs-guests/other.xml"));
}

static bool disk_conflict_is_reported(const char *disks)
{
	define_domain(disks);
	if (strstr(run_job(JOB_ADD)->error, "also uses the writable disk"))
		return true;
	assert_false(unlink("vcs-guests/web.xml"));
	return false;
}

static void guest_sharing_a_writable_image_is_refused(void **state)
{
	define_and_save_guest();
	close(creat("base", 0600));
	assert_false(symlink("base", "link"));
	add_other_guest(BASE MARKED("more", "<shareable/>"));
	assert_true(disk_conflict_is_reported(BASE));
	assert_true(disk_conflict_is_reported(DISK("link", "vda")));
	assert_true(disk_conflict_is_reported(QCOW2("overlay", ON_BASE)));
	assert_true(disk_conflict_is_reported(OVERLAY MORE));
	assert_true(disk_conflict_is_reported(OVERLAY MARKED("base", "<shareable/>")));
	assert_false(disk_conflict_is_reported(OVERLAY MARKED("more", "<shareable/>")));

	add_other_guest(OVERLAY MARKED("base", "<readonly/>"));
	assert_true(disk_conflict_is_reported(BASE));
	assert_false(disk_conflict_is_reported(DISK("more", "vda") MARKED("base", "<readonly/>")));
}

static void overlay_search_skips_the_disks_of_other_guests(void **state)
{
	char root[PATH_MAX];

	define_and_save_guest();
	int other = creat("vcs-guests/other.xml", 0600);

	/* The disk's directory and the root of the filesystem are two names for one directory. */
	dprintf(other, "<a file=\"/proc/self/cwd/overlay\"/><a file=\"%s/overlay\"/>",
		getcwd(root, sizeof(root)));
	close(other);
	write_qcow2_image("base", "", 2);
	write_qcow2_image("overlay", "base", 3);
	assert_string_equal(run_job(JOB_START)->error, "");
	write_qcow2_image("over", "base", 3);
	assert_non_null(strstr(run_job(JOB_START)->error, "over is a newer overlay"));
}

/* libvirt's test driver also runs a domain "test", which has no disk on GFS2. */
static void unmanaged_guest_on_gfs2_is_reported(void **state)
{
	define_and_save_guest();
	assert_false(virDomainCreate(domain));
	assert_string_equal(run_job(JOB_SCAN)->scan.unmanaged, "");
	assert_string_equal(run_job(JOB_ERASE)->error, "");
	assert_string_equal(run_job(JOB_SCAN)->scan.unmanaged, "web");
}

/* The files of earlier releases, in tests/stored */

#define UEFI_UUID	"22222222-2222-2222-2222-222222222222"
#define UEFI_COPY	"vcs-guests/" UEFI_UUID ".nvram"
#define UEFI_LOCAL	VIRT_NVRAM_DIR "/" UEFI_UUID "_VARS.fd"

/* Runs a shell command, in which $1 is the directory of @release. Returns true on success. */
static bool shell(const char *release, const char *command)
{
	char line[3 * PATH_MAX];

	snprintf(line, sizeof(line), "set -- '%s'; %s", fixture_path(release), command);
	return !system(line);
}

/* Gives the host an empty /var/lib and /run, and GFS2 the files of @release. */
static void install_release(const char *release)
{
	if (getuid() || unshare(CLONE_NEWNS) || mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL))
		skip();
	assert_false(mount("none", "/var/lib", "tmpfs", 0, NULL));
	assert_false(mount("none", "/run", "tmpfs", 0, NULL));
	assert_true(shell(release, "cp -r \"$1\"/gfs2/. . && chmod -R go= ."));
}

static void discover_guest(const char *name)
{
	ctx.job = (struct job){ .kind = JOB_SCAN };
	job_run(&ctx);
	assert_string_equal(ctx.job.scan.load_error, "");
	assert_int_equal(ctx.job.scan.nr_files, 2);
	guest = ctx.job.scan.files[!!strcmp(ctx.job.scan.files->name, name)];
	free(ctx.job.scan.files);
}

static void define_guest_on(uint32_t host)
{
	guest.host = host;
	assert_string_equal(run_job(JOB_DEFINE)->error, "");
	if (domain)
		virDomainFree(domain);
	domain = virDomainLookupByName(libvirt, guest.name);
}

static void guest_of_0_5_0_starts_and_only_its_host_converts_the_file(void **state)
{
	install_release("0.5.0");
	discover_guest("web");
	assert_string_equal(guest.uuid, UUID);
	assert_true(guest.want_running && guest.host == 1 && guest.prefer == 2);
	assert_true(guest.memory_mib == 8 && !guest.unsaved);
	define_guest_on(2);
	assert_string_equal(run_job(JOB_START)->error, "");
	assert_true(shell("0.5.0", "diff -r \"$1\"/gfs2 ."));

	/* Save twice, because the second save reuses the inode of the original. */
	for (guest.prefer = 3; guest.prefer < 5; guest.prefer++)
		assert_string_equal(run_job(JOB_SAVE)->error, "");
	assert_true(file_contains("vcs-guests/web.xml", "prefer=4 memory_mib=8 unsaved=0 -->"));
	assert_true(shell("0.5.0", "cmp \"$1\"/gfs2/vcs-guests/web.xml vcs-guests/web.xml.orig"));
	discover_guest("web");
}

static void assert_uefi_guest_is_converted(const char *variables)
{
	assert_true(domain_xml_contains("<nvram>" UEFI_LOCAL "</nvram>"));
	assert_true(file_contains(UEFI_LOCAL, variables));
	assert_string_equal(run_job(JOB_START)->error, "");
	assert_string_equal(run_job(JOB_SAVE)->error, "");
	assert_true(file_contains("vcs-guests/uefi.xml", UEFI_LOCAL));
	assert_true(file_contains(UEFI_COPY, variables));
	assert_true(shell("0.5.0", "cmp \"$1\"/gfs2/uefi_VARS.fd uefi_VARS.fd"));
}

static void uefi_guest_of_0_5_0_keeps_its_variables_on_its_last_host(void **state)
{
	char xml[1024] = "";

	install_release("0.5.0");
	fixture_read("0.5.0/gfs2/vcs-guests/uefi.xml", xml, sizeof(xml) - 1, 0);
	domain = virDomainDefineXML(libvirt, xml);
	assert_true(shell("", "mkdir -p " VIRT_NVRAM_DIR));
	write_file(VIRT_NVRAM_DIR "/uefi_VARS.fd", "from before the move to GFS2");
	discover_guest("uefi");
	define_guest_on(1);
	assert_uefi_guest_is_converted("boot order");
}

static void uefi_guest_of_0_5_0_keeps_its_variables_on_another_host(void **state)
{
	install_release("0.5.0");
	discover_guest("uefi");
	define_guest_on(2);
	assert_uefi_guest_is_converted("boot order");
}

/* The first host has run the guest and saved its variables, but not yet the guest file. */
static void second_conversion_keeps_newer_uefi_variables(void **state)
{
	install_release("0.5.0");
	write_file(UEFI_COPY, "changed");
	discover_guest("uefi");
	define_guest_on(3);
	assert_uefi_guest_is_converted("changed");
}

/* During a rolling upgrade, 1.0.0-rc1 must be able to read what this release writes. */
static void guest_files_of_rc1_are_read_and_written_unchanged(void **state)
{
	install_release("1.0.0-rc1");
	discover_guest("uefi");
	define_guest_on(1);
	assert_true(file_contains("/run/uefi_VARS.fd", "boot order"));
	assert_string_equal(run_job(JOB_SAVE)->error, "");
	discover_guest("web");
	define_guest_on(1);
	assert_string_equal(run_job(JOB_START)->error, "");
	assert_string_equal(run_job(JOB_SAVE)->error, "");
	assert_true(shell("1.0.0-rc1", "diff -r -x '.*' \"$1\"/gfs2 ."));
}

static void guest_file_of_later_version_is_neither_used_nor_written(void **state)
{
	const char *nvram = save_uefi_guest();
	struct shared_mounts shared;

	assert_true(shell("", "sed -i -E '1s/(uuid=.*) {10}$/version=2 \\1/' vcs-guests/web.xml"));
	assert_true(shell("", "cp -r vcs-guests before"));
	write_file(nvram, "second");
	assert_non_null(strstr(run_job(JOB_SCAN)->scan.load_error, "has format version 2"));
	assert_int_equal(ctx.job.scan.nr_files, 0);
	assert_non_null(strstr(run_job(JOB_SAVE)->error, "has format version 2"));
	guest.host = 2;
	guest.want_running = true;
	virDomainUndefineFlags(domain, 0);
	assert_non_null(strstr(run_job(JOB_DEFINE)->error, "has format version 2"));
	assert_null(virDomainLookupByName(libvirt, "web"));
	__wrap_shared_mounts_find(&shared, "");
	store_update_header(&shared, &guest);
	shared_mounts_free(&shared);
	assert_true(shell("", "diff -r before vcs-guests"));
}

static int set_up(void **state)
{
	ctx.cluster = "none";
	ctx.scheme = "qemu+ssh";
	failing_sync = 0;
	sync_error = ENOSPC;
	migration_error = 0;
	nr_migrations = 0;
	nr_masked_errors = 0;
	nr_filesystems = 1;
	withdrawn = false;
	local_locks = false;
	*failed_locks = '\0';
	live_disks = NULL;
	domain_status = (struct state){ 0 };
	*firmware = '\0';
	libvirt = virConnectOpenAuth("test:///default", NULL, 0);
	/* The brackets would hide the guest files from glob(). */
	return !libvirt || !mkdtemp(strcpy(local_dir, "/dev/shm/vcs-job.XXXXXX")) ||
	       !mkdtemp(strcpy(shared_dir, "/tmp/vcs-job.[1]XXXXXX")) || chdir(shared_dir);
}

static int remove_entry(const char *path, const struct stat *status, int type, struct FTW *walk)
{
	return remove(path);
}

static int tear_down(void **state)
{
	if (domain)
		virDomainFree(domain);
	domain = NULL;
	return virConnectClose(libvirt) ||
	       nftw(shared_dir, remove_entry, 4, FTW_DEPTH | FTW_PHYS) ||
	       nftw(local_dir, remove_entry, 4, FTW_DEPTH | FTW_PHYS);
}

#define TEST(name)	cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(failed_save_blocks_failover_only_if_disks_changed),
		TEST(failed_save_blocks_failover_after_all_daemons_restart),
		TEST(next_host_records_failed_save_of_previous_host),
		TEST(saving_a_definition_keeps_the_old_inode_linked),
		TEST(scan_reports_world_writable_definition),
		TEST(definition_on_two_filesystems_is_neither_saved_nor_used),
		TEST(removing_a_guest_keeps_a_backup_of_its_definition),
		TEST(redefining_keeps_disk_added_to_running_guest),
		TEST(migration_target_keeps_the_unsaved_definition),
		TEST(the_last_host_keeps_its_unsaved_definition),
		TEST(guest_in_post_copy_migration_is_not_reported_as_running),
		TEST(only_disks_on_gfs2_are_accepted),
		TEST(only_root_mount_of_cluster_gfs2_is_shared_storage),
		TEST(localflocks_mount_option_is_detected),
		TEST(adding_a_guest_disables_its_autostart),
		TEST(managed_save_is_discarded_if_guest_ran_on_another_host),
		TEST(former_host_replaces_local_definition_with_saved_one),
		TEST(qemu_is_assumed_running_unless_domain_is_shut_off),
		TEST(shutoff_reason_distinguishes_shutdown_from_crash),
		TEST(saving_updates_definition_from_live_disks),
		TEST(hot_plugged_disk_is_kept_after_failover),
		TEST(disk_moved_to_another_bus_is_not_duplicated),
		TEST(unsafe_devices_of_running_guest_are_refused),
		TEST(unsafe_disks_of_stopped_guest_block_the_start),
		TEST(an_unrecorded_snapshot_blocks_the_start),
		TEST(an_overlay_is_found_in_any_directory),
		TEST(overlay_search_visits_shallow_directories_first),
		TEST(unrecorded_block_commit_blocks_the_start),
		TEST(recorded_snapshot_or_commit_does_not_block_the_start),
		TEST(an_unfinished_block_job_blocks_the_failover),
		TEST(image_not_write_locked_by_failed_host_blocks_failover),
		TEST(only_locks_of_the_failed_host_count),
		TEST(failed_locks_are_read_from_the_lockspace_of_the_device),
		TEST(harmless_image_locks_do_not_block_failover),
		TEST(daemon_locks_images_only_while_guest_is_paused),
		TEST(a_paused_guest_fails_over_unless_it_has_an_overlay),
		TEST(error_names_new_image_if_old_image_is_unlocked),
		TEST(last_host_recovers_definition_from_libvirt_temp_file),
		TEST(uefi_variables_are_restored_on_failover),
		TEST(tpm_state_is_restored_on_failover),
		TEST(firmware_state_on_gfs2_is_refused),
		TEST(uefi_variables_are_restored_when_paused_guest_migrates),
		TEST(unsaved_firmware_state_blocks_the_failover),
		TEST(firmware_state_is_found_where_libvirt_keeps_it),
		TEST(gfs2_withdrawal_affects_only_guests_with_disks_on_it),
		TEST(migration_check_detects_unmigratable_guest),
		TEST(migration_check_is_repeated_if_libvirt_loses_the_result),
		TEST(guest_sharing_a_writable_image_is_refused),
		TEST(overlay_search_skips_the_disks_of_other_guests),
		TEST(unmanaged_guest_on_gfs2_is_reported),
		TEST(guest_of_0_5_0_starts_and_only_its_host_converts_the_file),
		TEST(uefi_guest_of_0_5_0_keeps_its_variables_on_its_last_host),
		TEST(uefi_guest_of_0_5_0_keeps_its_variables_on_another_host),
		TEST(second_conversion_keeps_newer_uefi_variables),
		TEST(guest_files_of_rc1_are_read_and_written_unchanged),
		TEST(guest_file_of_later_version_is_neither_used_nor_written),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
