# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
#
# bash completion for vcsctl. Commands and options are parsed from --help.

_vcsctl_words()
{
	local command=${COMP_WORDS[1]}

	if [ "$COMP_CWORD" = 1 ]; then
		vcsctl --help | sed -n 's/^  \([a-z][a-z]*\)  *.*/\1/p'
		return
	fi
	case $2 in
	-*)
		vcsctl "$command" --help | grep -o -- '^  .*' |
			sed -n 's/^ *\(-., \)\{0,1\}\(--[a-z-]*\).*/\2/p'
		;;
	*)
		# Configured clusters, and clusters that this node has joined.
		(cd /etc/vcs 2>/dev/null && ls -- *.conf 2>/dev/null) | sed 's/\.conf$//; /^fence$/d'
		(cd /sys/cluster 2>/dev/null && ls) | sed '/^providers$/d'
		;;
	esac
}

_vcsctl()
{
	mapfile -t COMPREPLY < <(compgen -W "$(_vcsctl_words "$@" 2>/dev/null)" -- "$2")
}

complete -o default -F _vcsctl vcsctl
