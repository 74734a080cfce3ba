# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=sh disable=SC2154 # the caller sets the variables
#
# Functions that build modules with DKMS, and record each failure in a file that vcsctl shows. Set
# these variables before sourcing this file:
#
# name     the name in DKMS; the Debian package is NAME-dkms
# modules  the names of the kernel modules
# state    the directory for failure records and build logs

notes=$state/not-built
logs=$state/log
version=$(dpkg-query -W -f '${Version}' "$name-dkms")

# record_failure RELEASE REASON: record and print why the kernel RELEASE has no modules.
record_failure()
{
	mkdir -p "$notes"
	echo "$2" >"$notes/$1"
	echo "$name-dkms: no modules for $1: $2" >&2
}

# clear_failure RELEASE: delete the kernel's failure record and saved build log.
clear_failure()
{
	rm -f "$notes/$1" "$logs/$1"
}

clear_failures_of_removed_kernels()
{
	local record

	for record in "$notes"/* "$logs"/*; do
		[ -d "/lib/modules/${record##*/}" ] || rm -f "$record"
	done
}

# record_missing_headers RELEASE
record_missing_headers()
{
	record_failure "$1" "the kernel headers are not installed: run apt-get install linux-headers-$1; if that package no longer exists, install linux-image-${1##*[0-9]-} and linux-headers-${1##*[0-9]-}, then reboot"
}

# dkms_has_installed_modules RELEASE
dkms_has_installed_modules()
{
	# DKMS 3.0 prints harmless warnings here, for example from readelf with Linux 6.12.
	dkms status -m "$name" -v "$version" -k "$1" 2>/dev/null | grep -q installed
}

# remove_modules RELEASE: remove the modules, including the modified modules and partial builds that
# "dkms remove" leaves behind.
remove_modules()
{
	local module

	dkms remove -m "$name" -v "$version" -k "$1" >/dev/null 2>&1
	rm -rf "/var/lib/dkms/$name/$version/$1"
	for module in $modules; do
		rm -f "/lib/modules/$1/updates/dkms/$module".ko*
	done
}

# install_modules RELEASE: build and install the modules, or record the failure and return 1.
install_modules()
{
	local output

	echo "$name-dkms: building modules for $1"
	# Do not rely on the exit status: without --force, DKMS 3.2 also rebuilds dependent modules
	# here, and fails if a dependent module fails to build.
	output=$(dkms install --force-version-override -m "$name" -v "$version" -k "$1" 2>&1) ||
		echo "$output" | tail -n 5 >&2
	if dkms_has_installed_modules "$1"; then
		clear_failure "$1"
		sync -f "/lib/modules/$1"
		return 0
	fi
	# Save the build log: DKMS uses one log for all kernels, and deletes the log after a
	# successful build.
	mkdir -p "$logs"
	{ echo "$output"; cat "/var/lib/dkms/$name/$version/build/make.log"; } >"$logs/$1" 2>/dev/null
	record_failure "$1" "the build failed; see $logs/$1. Install a newer $name-dkms, or boot another kernel"
	return 1
}
