/* SPDX-License-Identifier: GPL-2.0-only */
/* Version and load diagnostics for kernel modules. Returned strings are in static buffers. */
#ifndef VCSCTL_MODULE_H
#define VCSCTL_MODULE_H

/* Whether all VCS kernel modules are installed for kernel @release. */
bool modules_are_installed(const char *release);
/* Returns the release that GRUB boots instead of the newest kernel, or "". */
const char *grub_default_kernel(void);
/*
 * Returns the release of GRUB's default kernel, or else of the newest kernel, if that kernel lacks
 * the modules of vcs-dkms or vcs-dlm-dkms. Otherwise, returns NULL.
 */
const char *next_kernel_without_modules(void);
/* Return the version of the loaded or the installed vcs.ko, or "" if there is none. */
const char *module_loaded_version(void);
const char *module_installed_version(void);
/* Whether module @name is loaded, and its srcversion differs from that of the installed file. */
bool module_differs_from_installed_file(const char *name);
/* Load module @name. Returns NULL on success, or else the cause of the failure and its remedy. */
const char *module_try_load(const char *name);
/* Returns a message that says why vcs.ko is not loaded, and what to do. May run modprobe. */
const char *module_retry_load_and_diagnose(void);
/* Returns an error message and remedy for a vcs.ko that is not installed for kernel @release. */
const char *module_not_installed_text(const char *release);

/* The package vcs-dlm-dkms, which replaces the kernel's DLM and GFS2 with patched modules. */
bool patched_package_is_installed(void);
bool patched_modules_are_installed(const char *release);
/*
 * Return the version of the loaded module @name, or of the one that modprobe would load on kernel
 * @release. Only the patched module has a version; for the stock module, the result is "".
 * patched_loaded_version() returns NULL if the module is not loaded.
 */
const char *patched_loaded_version(const char *name);
const char *patched_installed_version(const char *name, const char *release);
/* Returns the reason why the latest build for kernel @release failed, or "". */
const char *patched_build_error(const char *release);
/* Returns an error message and remedy for a kernel that lacks the patched modules. */
const char *patched_not_installed_text(const char *release);

#endif
