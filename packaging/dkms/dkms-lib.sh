# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=sh disable=SC2154 # the caller sets the variables
#
# Functions that build modules with DKMS, and record each failure in a file that vcsctl shows. Set
# these variables before sourcing this file:
#
# name     the name in DKMS; the Debian package is NAME-dkms
# modules  the names of the kernel modules
# state    the directory for failure records and build logs
#
# A kernel has either all of the modules or none, and keeps them until their successors have been
# built. DKMS can do neither: it deletes the installed files along with a build, and a version whose
# source is gone breaks its commands. So an upgrade or a rebuild deletes only DKMS's records.
#
# During an upgrade from 1.0.0~rc1, the old prerm scripts of vcs-dlm-dkms and vcs-gfs2-dkms may
# source this file. They need $version and remove_modules.

notes=$state/not-built
logs=$state/log
version=$(dpkg-query -W -f '${Version}' "$name-dkms")

# modules_are_intact RELEASE: a power failure or a full disk can leave a module empty.
modules_are_intact()
{
	local module

	for module in $modules; do
		modinfo "/lib/modules/$1/updates/dkms/$module".ko* >/dev/null 2>&1 || return
	done
}

# dkms_has_installed_modules RELEASE
dkms_has_installed_modules()
{
	# DKMS 3.0 prints harmless warnings here, for example from readelf with Linux 6.12.
	dkms status -m "$name" -v "$version" -k "$1" 2>/dev/null | grep -q installed &&
		modules_are_intact "$1"
}

# modules_are_current RELEASE: true if modprobe finds the modules of this version of the package.
modules_are_current()
{
	# shellcheck disable=SC2086 # word splitting is intended
	dkms_has_installed_modules "$1" && modinfo -k "$1" $modules >/dev/null 2>&1
}

# forget_build RELEASE
forget_build()
{
	rm -rf "/var/lib/dkms/$name/$version/$1" "/var/lib/dkms/$name/kernel-$1-$(uname -m)"
}

# delete_module_files RELEASE: return 1 if there were none.
delete_module_files()
{
	local module

	for module in $modules; do
		rm -fv "/lib/modules/$1/updates/dkms/$module".ko*
	done | grep -c . >/dev/null
}

# remove_modules RELEASE: remove the modules, whether or not DKMS has a record of them.
remove_modules()
{
	dkms remove -m "$name" -v "$version" -k "$1" >/dev/null 2>&1
	forget_build "$1"
	# A stale index would hide the kernel's own modules of the same names.
	if delete_module_files "$1" && [ -e "/lib/modules/$1/modules.dep" ]; then
		depmod "$1"
	fi
	rmdir "/lib/modules/$1/updates/dkms" "/lib/modules/$1/updates" "/lib/modules/$1" 2>/dev/null
	return 0
}

# record_failure RELEASE REASON: record and print why the modules were not built for a kernel.
record_failure()
{
	mkdir -p "$notes"
	echo "$2" >"$notes/$1"
	if modules_are_intact "$1"; then
		echo "$name-dkms: keeping the previous modules for $1: $2" >&2
	else
		remove_modules "$1"
		echo "$name-dkms: no modules for $1: $2" >&2
	fi
}

# record_missing_headers RELEASE
record_missing_headers()
{
	record_failure "$1" "the kernel headers are not installed: run apt-get install linux-headers-$1; if that package no longer exists, install linux-image-${1##*[0-9]-} and linux-headers-${1##*[0-9]-}, then reboot"
}

# record_failed_build RELEASE
record_failed_build()
{
	record_failure "$1" "the build failed; see $logs/$1. Install a newer $name-dkms, or boot another kernel"
}

# clear_failure RELEASE: delete the kernel's failure record and saved build log.
clear_failure()
{
	rm -f "$notes/$1" "$logs/$1"
}

# install_build RELEASE: replace the modules by those that DKMS has built. Return 1 on failure.
install_build()
{
	local directory="/lib/modules/$1/updates/dkms" module previous status=0

	previous=$(mktemp -d) || return
	for module in $modules; do
		cp -p "$directory/$module".ko* "$previous" 2>/dev/null
	done
	delete_module_files "$1"
	# Do not rely on the exit status: without --force, DKMS 3.2 also rebuilds dependent
	# modules here, and fails if a dependent module fails to build.
	dkms install --force-version-override -m "$name" -v "$version" -k "$1"
	if ! dkms_has_installed_modules "$1"; then
		forget_build "$1"
		delete_module_files "$1"
		mkdir -p "$directory"
		cp -p "$previous"/* "$directory" 2>/dev/null && depmod "$1"
		status=1
	fi
	rm -r "$previous"
	return $status
}

# build_and_install RELEASE: return 1 on failure, and append the build log to $logs/RELEASE.
build_and_install()
{
	local output

	forget_build "$1"
	if output=$(dkms build -m "$name" -v "$version" -k "$1" 2>&1) &&
	   output=$(install_build "$1" 2>&1); then
		clear_failure "$1"
		sync -f "/lib/modules/$1"
		return 0
	fi
	# DKMS uses one log for all kernels.
	mkdir -p "$logs"
	{ echo "$output"; cat "/var/lib/dkms/$name/$version/build/make.log"; } >>"$logs/$1" 2>/dev/null
	return 1
}

# list_kernels PATH...: print the releases that have one of the paths in /lib/modules/RELEASE.
list_kernels()
{
	local path

	for path; do
		(cd /lib/modules && ls -d -- */"$path") 2>/dev/null
	done | sed 's,/.*,,' | sort -u
}

clean_up_after_removed_kernels()
{
	local release record

	for release in $(list_kernels updates); do
		[ -e "/lib/modules/$release/kernel" ] || [ -e "/lib/modules/$release/build" ] ||
			remove_modules "$release"
	done
	for record in "$notes"/* "$logs"/*; do
		[ -d "/lib/modules/${record##*/}" ] || rm -f "$record"
	done
}
