// SPDX-License-Identifier: GPL-2.0-only
/* Rules about this host: its kernel modules, daemons, disks and clock. */
#include "../../../include/vcs_version.h"
#include "lib/cluster/patch_level.h"
#include "rules.h"

#define DRAIN_AND_REBOOT "run \"vcsctl node drain\" and reboot"
#define APPLY_SYSCTLS \
	"remove whatever overrides 60-vcs.conf in /etc/sysctl.d, and run \"systemctl restart systemd-sysctl\""
#define RELOAD_MODULES \
	"leave the cluster, stop vcs-pathd and vcs-watchdogd if they are running, run \"modprobe -r vcs_cman vcs_userbridge vcs_reserve vcs\", and join again"

/* Missing modules are a failure if their kernel is running, or may boot next. */
static void report_kernel(struct diagnosis *d, const char *release, const char *reason)
{
	const struct inspection *in = d->snapshot->inspection;
	bool is_default = !strcmp(in->grub_kernel, release);
	int age = strverscmp(in->running_kernel, release);

	if (*in->grub_kernel && !is_default && age < 0)
		report(d, WARN, 0, "GRUB boots kernel %s, because %s", in->grub_kernel, reason);
	else
		report(d, age <= 0 || is_default ? FAIL : WARN, 0, "%s", reason);
}

void rule_module(struct diagnosis *d, const struct snapshot *s)
{
	const struct module_probe *vcs = &s->inspection->vcs;

	if (vcs->error) {
		report(d, FAIL, 0, "%s", vcs->error);
	} else if (s->inspection->running_lacks_vcs) {
		report(d, WARN, 0,
		       "version %s is loaded, but will not be available after a reboot: %s",
		       vcs->loaded, s->inspection->running_lacks_vcs);
	} else if (strcmp(vcs->loaded, vcs->installed)) {
		report(d, WARN, 0, "version %s is loaded, but %s is installed", vcs->loaded,
		       vcs->installed);
		advise(d, RELOAD_MODULES);
	} else if (vcs->replaced) {
		report(d, WARN, 0,
		       "the loaded module %s and the installed one are different builds of version %s",
		       vcs->replaced, vcs->loaded);
		advise(d, RELOAD_MODULES);
	} else if (strcmp(vcs->loaded, VCS_VERSION)) {
		report(d, WARN, 0, "module version %s does not match vcsctl version " VCS_VERSION,
		       vcs->loaded);
		advise(d, "install both from the same release");
	} else {
		report(d, OK, 0, VCS_VERSION);
	}
	for_each(kernel, s->inspection->kernels)
		if (kernel->lacks_vcs)
			report_kernel(d, kernel->release, kernel->lacks_vcs);
}

void rule_sysctl(struct diagnosis *d, const struct snapshot *s)
{
	if (s->inspection->ignores_oops) {
		report(d, FAIL, 0,
		       "kernel.panic_on_oops is 0, so an oops on this node can block the cluster");
		advise(d, APPLY_SYSCTLS);
	} else if (s->inspection->stays_after_panic) {
		report(d, WARN, 0, "kernel.panic is 0, so this node does not reboot after a panic");
		advise(d, APPLY_SYSCTLS);
	} else {
		report(d, OK, 0, "the node reboots after an oops");
	}
}

void rule_stale_daemon(struct diagnosis *d, const struct snapshot *s)
{
	for_each(daemon, s->inspection->stale_daemons) {
		report(d, WARN, 0, "the running %s (PID %d) is not the installed build",
		       daemon->name, daemon->pid);
		advise(d, "%s", daemon->remedy);
	}
}

void rule_disk_full(struct diagnosis *d, const struct snapshot *s)
{
	for_each(disk, s->inspection->full_disks) {
		report(d, FAIL, 0, "%s is full", disk->path);
		advise(d, "see \"df -%c %s\" and free some space", disk->lacks_inodes ? 'i' : 'h',
		       disk->path);
	}
	if (!s->inspection->full_disks.nr)
		report(d, OK, 0,
		       "/, /var, /var/log, /run and /tmp have free space (GFS2 is not checked; see \"df -t gfs2\")");
}

void rule_clock(struct diagnosis *d, const struct snapshot *s)
{
	if (s->inspection->clock_is_synchronized) {
		report(d, OK, 0, "synchronized");
		return;
	}
	report(d, WARN, 0,
	       "not synchronized with a time server, so logs cannot be compared between nodes");
	advise(d, "install chrony");
}

static struct finding *judge_fixed_module(struct diagnosis *d, const struct module_probe *module)
{
	struct finding *finding;

	if (module->error)
		return report(d, FAIL, 0,
			      "fixed module %s does not load, so this node cannot mount GFS2: %s",
			      module->installed, module->error);
	if (module->loaded && !module_version_has_fixes(module->loaded))
		finding = report(d, FAIL, 0,
				 "fixed module %s is installed, but %s is still loaded, so new mounts are refused",
				 module->installed,
				 *module->loaded ? module->loaded : "the stock module");
	else if (module->replaced)
		finding = report(d, WARN, 0,
				 "the loaded and the installed module are different builds of %s",
				 module->installed);
	else
		return report(d, OK, 0, "fixed module %s is %s", module->installed,
			      module->loaded ? "loaded" : "installed");
	advise(d, DRAIN_AND_REBOOT);
	return finding;
}

/* If vcs-dlm-dkms cannot build for a kernel, apt still succeeds. */
void rule_fixed_module(struct diagnosis *d, const struct snapshot *s)
{
	const struct inspection *in = s->inspection;

	for_each(kernel, in->kernels) {
		if (kernel->lacks_dlm)
			report_kernel(d, kernel->release, kernel->lacks_dlm);
		if (kernel->build_error)
			report(d, WARN, 0,
			       "kernel %s has an earlier build of the fixed DLM and GFS2: %s",
			       kernel->release, kernel->build_error);
	}
	if (in->dlm_module.installed) {
		judge_fixed_module(d, &in->dlm_module);
		judge_fixed_module(d, &in->gfs2_module)->subject = "GFS2";
	}
	if (in->manager_error) {
		report(d, FAIL, 0, "vcs_dlm does not load, so this node cannot mount GFS2: %s",
		       in->manager_error);
		advise(d, "reinstall " FIXED_MODULES_PACKAGE);
	}
}

/* If "check" has found the package, the rule above has said more. */
void rule_stock_module(struct diagnosis *d, const struct snapshot *s)
{
	if (s->inspection && s->inspection->has_dlm_package)
		return;
	for_each(name, s->stock_modules) {
		report(d, FAIL, 0, "the loaded module can lose data, so new mounts are refused")
			->subject = strcmp(*name, "dlm") ? "GFS2" : "DLM";
		advise(d, FIXED_MODULES_REMEDY);
	}
}
