#compdef vcsctl
# SPDX-License-Identifier: GPL-2.0-only
#
# zsh completion for vcsctl. Commands and options are parsed from --help.

local -a found
if (( CURRENT == 2 )); then
	found=(${(f)"$(vcsctl --help | sed -n 's/^  \([a-z][a-z]*\)  */\1:/p')"})
	_describe command found
elif [[ $words[CURRENT] == -* ]]; then
	found=(${(f)"$(vcsctl $words[2] --help |
		sed -n 's/^ *\(-., \)\{0,1\}\(--[a-z-]*\)[ A-Z]*  *\(.*\)/\2:\3/p')"})
	_describe option found
else
	# Configured clusters, and clusters that this node has joined.
	found=(/etc/vcs/*.conf(N:t:r) /sys/cluster/*(N:t))
	found=(${(u)found:#(fence|providers)})
	_describe cluster found || _files
fi
