// SPDX-License-Identifier: GPL-2.0-only
/* Probes of this host: its kernel modules, daemons, disks, clock and configuration files. */
#include <libgen.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/sysinfo.h>
#include <sys/timex.h>
#include <sys/utsname.h>
#include "lib/cluster/join_check.h"
#include "lib/cluster/key.h"
#include "lib/cluster/patch_level.h"
#include "lib/sys/file.h"
#include "vcsctl/module.h"
#include "inspect.h"

#define MIN_FREE_BYTES	(1 << 20)
/* The longest time from storing NAME.nodelist to writing the other files of the same change. */
#define STORE_SLACK_S	10

void inspect_modules(const struct snapshot *s)
{
	static const char *const names[] = { "vcs", "vcs_cman", "vcs_userbridge", "vcs_reserve" };
	struct inspection *in = s->inspection;
	struct utsname running;
	struct vcs_error e;

	uname(&running);
	in->running_kernel = copy_string(running.release);
	in->grub_kernel = copy_string(grub_default_kernel());
	/* Connecting autoloads the module. */
	if (vcsctl_connect(s->ctl, &e))
		in->vcs.error = copy_string(module_retry_load_and_diagnose());
	in->vcs.loaded = copy_string(module_loaded_version());
	in->vcs.installed = copy_string(module_installed_version());
	if (!*in->vcs.installed)
		in->running_lacks_vcs = copy_string(module_not_installed_text(running.release));
	for_each_of(name, names)
		if (!in->vcs.replaced && module_differs_from_installed_file(*name))
			in->vcs.replaced = *name;
	for_each_file(path, "/lib/modules/*/kernel") {
		struct kernel_probe *kernel = list_add(in->kernels);

		kernel->release = basename(dirname(copy_string(path)));
		if (strcmp(kernel->release, running.release) &&
		    !modules_are_installed(kernel->release))
			kernel->lacks_vcs = copy_string(module_not_installed_text(kernel->release));
	}
}

/* With Secure Boot, the kernel can reject a module that is installed, so try to load it. */
static struct module_probe probe_fixed_module(const struct snapshot *s, const char *name)
{
	struct module_probe module = {
		.installed = copy_string(patched_installed_version(name,
								   s->inspection->running_kernel)),
	};

	if (!patched_loaded_version(name) && s->is_root)
		module.error = copy_string(module_try_load(name));
	module.loaded = copy_string(patched_loaded_version(name));
	if (module.loaded && module_differs_from_installed_file(name))
		module.replaced = name;
	return module;
}

/* Needs the kernels from inspect_modules(). */
void inspect_fixed_modules(const struct snapshot *s)
{
	struct inspection *in = s->inspection;

	in->has_dlm_package = patched_package_is_installed();
	for_each_in(kernel, in->kernels.at, in->has_dlm_package ? in->kernels.nr : 0) {
		const char *release = kernel->release;

		if (!patched_modules_are_installed(release)) {
			kernel->lacks_dlm = copy_string(patched_not_installed_text(release));
			continue;
		}
		if (*patched_build_error(release))
			kernel->build_error = copy_string(patched_build_error(release));
		if (!strcmp(release, in->running_kernel)) {
			in->dlm_module = probe_fixed_module(s, "dlm");
			in->gfs2_module = probe_fixed_module(s, "gfs2");
		}
	}
	if (s->is_root && module_version_has_fixes(patched_loaded_version("dlm") ?: "") &&
	    !patched_loaded_version("vcs_dlm"))
		in->manager_error = copy_string(module_try_load("vcs_dlm"));
}

/*
 * Whether the @process, a directory in /proc, runs the program @name, and that file has since been
 * replaced. Reinstalling the same build also deletes the old file, so compare the contents.
 */
static bool program_was_replaced(const char *process, const char *name)
{
	autofree char *exe = format("%s/exe", process), *suffix = format("/%s (deleted)", name);
	char target[PATH_MAX] = "";
	struct stat st;

	/* Skip other users' processes: their owner could replace the file with a blocking FIFO. */
	if (readlink(exe, target, sizeof(target) - 1) < 0 ||
	    strcmp(strrchr(target, '/') ?: "", suffix) || lstat(exe, &st) || st.st_uid != geteuid())
		return false;
	*strrchr(target, ' ') = '\0';
	autofree char *path = format("%s/root%s", process, target);
	auto_release(fclose) FILE *running = fopen(exe, "re"), *installed = fopen(path, "re");

	for (int byte = 0; running && installed && byte != EOF;) {
		byte = getc_unlocked(running);
		if (byte != getc_unlocked(installed))
			return true;
	}
	return false;
}

static void find_stale_daemons(struct inspection *in)
{
	static const struct stale_daemon daemons[] = {
		{ "vcs-fenced", .remedy = "run \"systemctl restart vcs-fenced\"" },
		{ "vcs-dlmd", .remedy = "run \"systemctl reload 'vcs-dlmd@*'\"" },
		{ "vcs-guestd", .remedy = "run \"systemctl restart 'vcs-guestd@*'\"" },
		{ "vcs-pathd", .remedy = "run \"systemctl restart vcs-pathd\"" },
		{ "vcs-watchdogd", .remedy = "run \"vcsctl node drain\" and reboot" },
		{ "vcs-corosyncd", .remedy = "run \"systemctl restart vcs-corosyncd\"" },
		{ "vcsctl", .remedy =
		  "if that PID belongs to vcs@.service, run \"vcsctl node drain\" and reboot; otherwise, restart that process"
		},
	};
	autofree const char **processes = file_glob("/proc/[0-9]*");

	for_each_of(daemon, daemons) {
		const char **at = processes;

		while (*at && !program_was_replaced(*at, daemon->name))
			at++;
		if (*at)
			*list_add(in->stale_daemons) = (struct stale_daemon){
				daemon->name, daemon->remedy, atoi(*at + strlen("/proc/"))
			};
	}
}

/* GFS2 is left out, because statfs() can block on a cluster lock. */
static void find_full_disks(struct inspection *in)
{
	static const char *const paths[] = { "/", "/var", "/var/log", "/run", "/tmp" };
	struct statvfs disk;
	struct stat st;

	for_each_of(path, paths) {
		/* f_blocks is 0 for a memory-backed filesystem without a size limit. */
		if (statvfs(*path, &disk) || stat(*path, &st) || !disk.f_blocks ||
		    disk.f_flag & ST_RDONLY)
			continue;
		struct full_disk full = { *path, st.st_dev, disk.f_files && !disk.f_favail };
		bool is_new = full.lacks_inodes || disk.f_bavail * disk.f_frsize < MIN_FREE_BYTES;

		for_each(other, in->full_disks)
			is_new &= other->device != full.device;
		if (is_new)
			*list_add(in->full_disks) = full;
	}
}

void inspect_host(const struct snapshot *s)
{
	struct inspection *in = s->inspection;
	struct timex clock = {};

	in->ignores_oops = !file_read_number(1, "/proc/sys/kernel/panic_on_oops");
	in->stays_after_panic = !file_read_number(1, "/proc/sys/kernel/panic");
	in->clock_is_synchronized = adjtimex(&clock) != TIME_ERROR && !(clock.status & STA_UNSYNC);
	find_stale_daemons(in);
	find_full_disks(in);
}

static void find_modified_files(const struct snapshot *s)
{
	const char *const paths[] = { s->conf.path, s->conf.key_path };
	time_t joined = INT64_MAX, now = time(NULL);
	struct sysinfo system;
	struct stat st;

	for_each(entry, s->log)
		if (entry->code == VCS_LOG_JOIN)
			joined = entry->time_ns / 1000000000;
	if (!stat(s->conf.nodelist_path, &st) && st.st_mtime >= joined)
		joined = st.st_mtime + STORE_SLACK_S;
	/* A time in the future or before the boot only shows that the clock was wrong. */
	for_each_of(path, paths)
		if (!stat(*path, &st) && st.st_mtime > joined && st.st_mtime <= now + 1 &&
		    (sysinfo(&system) || st.st_mtime > now - system.uptime))
			*list_add(s->inspection->modified_files) = *path;
}

static void add_join_error(void *arg, const char *message)
{
	struct inspection *in = arg;

	*list_add(in->join_errors) = copy_string(message);
}

void inspect_files(const struct snapshot *s)
{
	unsigned char key[VCS_KEY_LEN];

	conf_find_join_errors(&s->conf, add_join_error, s->inspection);
	if (s->cluster.state != VCS_CLUSTER_LEFT)
		find_modified_files(s);
	if (!s->conf.no_key)
		s->inspection->key_error = copy_string(key_file_read(s->conf.key_path, key));
	explicit_bzero(key, sizeof(key));
}
