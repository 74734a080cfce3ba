#compdef vcsctl
# SPDX-License-Identifier: GPL-2.0-only
#
# zsh completion for vcsctl. Commands, options and the kinds of arguments are
# parsed from "vcsctl help". Names are offered only if they mean nothing to the shell.

local -a before command found files
local previous=$words[CURRENT-1] overview="$(vcsctl help)" help usage word

before=(${words[2,CURRENT-1]})
[[ $before[1] == help ]] && shift before
command=($before[1])
if (( ! $#before )); then
	# A command group, such as "fence", has no description of its own.
	found=(${(uf)"$(sed -n 's/^  \([a-z]*\)   */\1:/p; s/^  \([a-z][a-z]*\) [a-z].*/\1/p' \
		<<<$overview)"})
	_describe command found
	return
elif [[ $overview == *$'\n'"  $command "[a-z]* ]]; then
	if (( $#before == 1 )); then
		found=(${(f)"$(sed -n "s/^  $command \([a-z]*\)  */\1:/p" <<<$overview)"})
		_describe subcommand found
		return
	fi
	command+=($before[2])
fi
[[ $words[2] == help ]] && return 1

help="$(vcsctl help $command 2>/dev/null)"
usage=${help%%$'\n'*}
if [[ $words[CURRENT] == -* ]]; then
	found=(${(f)"$(sed -n 's/^  \(-., \|    \)\(--[a-z-]*\)[ A-Z]*  *\(.*\)/\2:\3/p' <<<$help)"})
	_describe option found
	return
fi

if { [[ $previous == -* ]] && grep -qE -- "^ .* $previous(, --[a-z]+)? NODE " <<<$help } ||
   [[ $usage == *'[CLUSTER] NODE'* && "$command" != 'node add' ]]; then
	# The node names of the cluster on the command line, or of all clusters.
	files=(/etc/vcs/*.conf(N))
	for word in ${before:#fence}; do
		[[ -f /etc/vcs/$word.conf ]] && files=(/etc/vcs/$word.conf)
	done
	# Without its NUL bytes, ASCII text in UTF-16 is ASCII.
	found=(${(f)"$(sed 's/\x00//g' $files /dev/null 2>/dev/null |
		sed -nE 's/^\s*name\s*[=:]\s*([[:alnum:]._-]+)(\s.*)?$/\1/Ip')"})
elif [[ $usage == *GUEST* && "$command" != 'guest add' ]]; then
	found=(${(f)"$(vcsctl guest list -j 2>/dev/null |
		sed -n 's/^ *"guest": "\([[:alnum:]._+-]*\)".*/\1/p')"})
fi
if [[ $usage == *CLUSTER* && $previous == $command[-1] ]]; then
	# Configured clusters, and clusters that this node has joined.
	files=(/etc/vcs/*.conf(N:t:r) /sys/cluster/*(N:t))
	found+=(${(u)files:#(fence|providers)})
fi
found=(${found:#*[^[:alnum:]._+-]*})
_describe argument found || _files
