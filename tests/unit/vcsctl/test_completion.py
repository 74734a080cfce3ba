# SPDX-License-Identifier: GPL-2.0-only
"""vcsctl: the completion scripts for bash and zsh."""

import pytest

import support

pytestmark = pytest.mark.quick

# Each driver prints the candidates for the last of its arguments.
DRIVERS = {
    'bash': '''
        . ./completion
        COMP_WORDS=("$@") COMP_CWORD=$(($# - 1))
        _vcsctl vcsctl "${COMP_WORDS[-1]}" "${COMP_WORDS[-2]}"
        echo "${COMPREPLY[@]}"''',
    'zsh': '''
        _describe() { print -r -- ${(M)${${(P)2}%%:*}:#$words[CURRENT]*} }
        _vcsctl() { . ./completion }
        words=("$@") CURRENT=$#
        _vcsctl
        true''',
}

VCSCTL_WITH_GUESTS = '''#!/bin/sh
[ "$*" = "guest list -j" ] || exec {tools}/vcsctl "$@"
printf '      "guest": "%s",\\n' web mail
'''


@pytest.fixture(params=DRIVERS)
def complete(request, shell, write, tools, tmp_path):
    """Return a function that gives the sorted completions of a command line."""
    name = request.param
    for directory in 'etc', 'sys/alpha', 'sys/joined', 'sys/providers':
        (tmp_path / directory).mkdir(parents=True)
    write('etc/alpha.conf', '[node 1]\nname = one\n[node 2]\nname=two\n')
    write('etc/beta.conf', '').write_bytes('[Node 1]\r\n  Name: three # x\r\n'.encode('utf-16'))
    write('etc/fence.conf', '[default]\n')
    write('vcsctl', VCSCTL_WITH_GUESTS.format(tools=tools))
    script = (support.TOP / f'packaging/completion/vcsctl.{name}').read_text()
    write('completion', script.replace('/etc/vcs', 'etc').replace('/sys/cluster', 'sys'))
    write('driver', DRIVERS[name])

    def completions(line):
        words = ' '.join(f"'{word}'" for word in ['vcsctl', *line.split(' ')])
        return sorted(shell(f'{name} driver {words}').split())
    return completions


@pytest.mark.parametrize('line, completions', [
    ('st', 'status'),
    ('c', 'check cluster'),
    ('fence ', 'confirm list node test'),
    ('key ', 'rotate'),
    ('help f', 'fence fs'),
    ('help node d', 'drain'),
    ('help node drain ', ''),
    ('cluster join --w', '--wait'),
    ('log --n', '--node'),
    ('fence test --', '--device --help --json --yes'),
    ('status ', 'alpha beta joined'),
    ('fence node ', 'alpha beta joined one three two'),
    ('fence confirm alpha ', 'one two'),
    ('node add alpha ', ''),
    ('log beta -n ', 'three'),
    ('guest set ', 'mail web'),
    ('guest set web --prefer t', 'three two'),
    ('guest add ', ''),
])
def test_completion_offers_expected_words(complete, line, completions):
    assert complete(line) == completions.split()


def test_odd_names_are_neither_executed_nor_offered(complete, write, tmp_path):
    for name in '$(touch ran)', '`touch ran`', 'a;b', 'my cluster', 'c\nd', '*':
        write(f'etc/{name}.conf', '[node 1]\nname = x$(>ran)\n')
    assert complete('fence node ') == 'alpha beta joined one three two'.split()
    assert not (tmp_path / 'ran').exists()
