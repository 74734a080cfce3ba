# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
#
# Helpers to download packages from any Debian suite without installing them. Source this file after
# lib.sh, and call open_suite first. apt runs with private package lists, which are fetched from
# this machine's Debian mirror at most once an hour.

keyring=/usr/share/keyrings/debian-archive-keyring.gpg

# exit_unavailable REASON: exit with status 3, which callers may report as a skip.
exit_unavailable()
{
	log_msg "$suite: $*"
	exit 3
}

# find_mirror LABEL: print the address of the archive with this label in apt's package lists.
find_mirror()
{
	# shellcheck disable=SC2016 # apt expands this variable
	apt-get indextargets --format '$(REPO_URI)' 'Created-By: Packages' \
		'Origin: Debian' "Label: $1" 2>/dev/null | head -n 1
}

# open_suite SUITE [ARCH]: update the package lists of the suite, with its security archive or the
# suite that it backports to, and lock them until the script exits.
open_suite()
{
	local mirror

	suite=$1 arch=${2-amd64}
	[ "$(dpkg --print-architecture 2>/dev/null)" = amd64 ] ||
		exit_unavailable "requires Debian amd64"
	[ -e "$keyring" ] || exit_unavailable "the package debian-archive-keyring is missing"
	apt=$(cache_dir)/apt-$suite${2+-$2}
	mkdir -p "$apt/state/lists/partial" "$apt/cache/archives/partial"
	exec 9>"$apt/lock"
	flock 9
	[ -z "$(find "$apt/updated" -mmin -60 2>/dev/null)" ] || return 0

	: >"$apt/log"
	mirror=$(find_mirror Debian)
	[ -n "$mirror" ] ||
		exit_unavailable "no Debian mirror in apt's package lists: run apt-get update"
	echo "deb [signed-by=$keyring] $mirror $suite main" >"$apt/sources.list"
	case $suite in
	sid) ;;
	*-backports)
		echo "deb [signed-by=$keyring] $mirror ${suite%-*} main" >>"$apt/sources.list" ;;
	*)
		mirror=$(find_mirror Debian-Security)
		echo "deb [signed-by=$keyring] ${mirror:-http://security.debian.org/debian-security}" \
			"$suite-security main" >>"$apt/sources.list" ;;
	esac
	if suite_apt apt-get update && ! grep -q '^[EW]:' "$apt/log"; then
		touch "$apt/updated"
	else
		log_msg "$suite: $(grep -m 1 '^[EW]:' "$apt/log" || echo "apt-get update failed")"
	fi
}

# suite_apt COMMAND...: run an apt command against this suite only.
suite_apt()
{
	"$@" -qq -o Dir::Etc::sourcelist="$apt/sources.list" -o Dir::Etc::sourceparts=/dev/null \
		-o Dir::State="$apt/state" -o Dir::State::status=/dev/null \
		-o APT::Architecture="$arch" -o APT::Architectures="$arch" \
		-o APT::Default-Release="/^$suite/" \
		-o Dir::Cache="$apt/cache" -o APT::Sandbox::User=root 2>>"$apt/log" 9>&-
}

# package_field PACKAGE FIELD: print a control field of the suite's version of PACKAGE.
package_field()
{
	suite_apt apt-cache show "$1" | sed -n "s/^$2: //p" | head -n 1
}

# find_dependency PACKAGE PATTERN: print the first dependency that matches PATTERN.
find_dependency()
{
	package_field "$1" Depends | tr ',' '\n' | grep -oE -m 1 "^ *$2" | tr -d ' '
}

# download_from_suite PACKAGE... DIRECTORY
download_from_suite()
{
	(cd "${*: -1}" && suite_apt apt-get download "${@:1:$#-1}") ||
		exit_unavailable "cannot fetch ${*:1:$#-1}: $(tail -n 1 "$apt/log")"
}
