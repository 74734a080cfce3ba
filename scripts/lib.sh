# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
#
# Helpers that the shell scripts source. A script prints its result on standard output, and messages
# for the user on standard error with log_msg and die.

me=${0##*/}
# shellcheck disable=SC2034 # for the scripts that source this file
top=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)

log_msg()
{
	echo "$me: $*" >&2
}

die()
{
	log_msg "$*"
	exit 1
}

# Print the cache directory for kernel sources and builds, which is shared between checkouts.
cache_dir()
{
	local dir=${XDG_CACHE_HOME:-${HOME:-/root}/.cache}/vcs

	mkdir -p "$dir" || die "cannot create $dir: set XDG_CACHE_HOME to a writable directory"
	echo "$dir"
}

# use_ccache: compile through ccache from now on, if it is installed.
use_ccache()
{
	command -v ccache >/dev/null || return 0
	CCACHE_DIR=$(cache_dir)/ccache
	export PATH=/usr/lib/ccache:$PATH CCACHE_DIR CCACHE_DEPEND=1 CCACHE_NOHASHDIR=1
	# The default check, the file's timestamp, fails if the compiler is a wrapper script.
	export CCACHE_COMPILERCHECK='%compiler% --version'
}

# hash_patches PATCH...: print a hash of the changes, which ignores the numbers of the patches.
hash_patches()
{
	grep -h '^[-+@]' "$@" | sha256sum | cut -c 1-12
}

# metapackage_target PACKAGE: print the versioned package that an installed metapackage depends on.
metapackage_target()
{
	dpkg-query -W -f '${Depends}' "$1" 2>/dev/null | sed 's/[ ,].*//'
}

# require_command COMMAND SET: exit if COMMAND is missing, and suggest "scripts/deps SET".
require_command()
{
	command -v "$1" >/dev/null || die "$1 is not installed: run scripts/deps $2"
}
