# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
#
# bash completion for vcsctl. Commands, options and the kinds of arguments are
# parsed from "vcsctl help". Names are never expanded, and are offered only if they mean
# nothing to the shell.

# Print the top-level commands, or the subcommands of $1 (such as "fence").
_vcsctl_commands()
{
	[[ $1 = *[!a-z]* ]] && return
	vcsctl help | sed -n "s/^  ${1:+$1 }\([a-z][a-z]*\) .*/\1/p" | sort -u
}

# Print the configured clusters, and the clusters that this node has joined.
_vcsctl_clusters()
{
	local path name

	for path in /etc/vcs/*.conf /sys/cluster/*; do
		name=${path##*/}
		[[ -e $path && $name != *$'\n'* ]] && printf '%s\n' "${name%.conf}"
	done | grep -vxE 'fence|providers' | sort -u
}

# Print the node names of the cluster named on the command line, or of all clusters.
_vcsctl_nodes()
{
	local word files=(/etc/vcs/*.conf)

	for word in "${COMP_WORDS[@]:2}"; do
		[ "$word" != fence ] && [ -f "/etc/vcs/$word.conf" ] && files=("/etc/vcs/$word.conf")
	done
	# Without its NUL bytes, ASCII text in UTF-16 is ASCII.
	sed 's/\x00//g' "${files[@]}" |
		sed -nE 's/^\s*name\s*[=:]\s*([[:alnum:]._-]+)(\s.*)?$/\1/Ip'
}

_vcsctl_guests()
{
	vcsctl guest list -j | sed -n 's/^ *"guest": "\([[:alnum:]._+-]*\)".*/\1/p'
}

# Print the possible arguments of the vcsctl command $1. $2 is the previous word.
_vcsctl_arguments()
{
	local help args

	help=$(vcsctl help "${1% *}" "${1#* }")
	if [[ $2 = -* ]] && grep -qE -- "^ .* $2(, --[a-z]+)? NODE " <<<"$help"; then
		_vcsctl_nodes
		return
	fi
	args=${help%%$'\n'*}
	case $args in
	*GUEST*) [ "$1" = "guest add" ] || _vcsctl_guests ;;
	*"[CLUSTER] NODE"*) [ "$1" = "node add" ] || _vcsctl_nodes ;;
	esac
	if [[ $args = *CLUSTER* && $2 = "${1#* }" ]]; then
		_vcsctl_clusters
	fi
}

# Print the possible completions. $1 is the word being completed, and $2 the previous word.
_vcsctl_words()
{
	local -a before=("${COMP_WORDS[@]:1:COMP_CWORD-1}")
	local command=${before[0]}

	if [ "$command" = help ]; then
		[ ${#before[@]} -gt 2 ] || _vcsctl_commands "${before[1]}"
		return
	fi
	if [ -z "$command" ] || [ -n "$(_vcsctl_commands "$command")" ]; then
		if [ ${#before[@]} -lt 2 ]; then
			_vcsctl_commands "$command"
			return
		fi
		command+=" ${before[1]}"
	fi
	if [[ $1 = -* ]]; then
		vcsctl help "${command% *}" "${command#* }" |
			sed -n 's/^  \(-., \|    \)\(--[a-z-]*\).*/\2/p'
	else
		_vcsctl_arguments "$command" "$2"
	fi
}

_vcsctl()
{
	local word

	COMPREPLY=()
	while IFS= read -r word; do
		if [[ $word = "$2"* && $word =~ ^[[:alnum:]._+-]+$ ]]; then
			COMPREPLY+=("$word")
		fi
	done < <(_vcsctl_words "$2" "$3" 2>/dev/null)
}

complete -o default -F _vcsctl vcsctl
