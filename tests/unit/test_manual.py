# SPDX-License-Identifier: GPL-2.0-only
"""The reference pages cover every command and option that the code has."""

import re

import pytest

import support

pytestmark = pytest.mark.quick

# Each entry has a glob of source files, a regular expression that extracts option names from them,
# and the section of reference/options.rst and the manual page that must document these options.
OPTIONS = [
    ('vcs/core/options.c', r'\(opt, "(\w+)="', 'Core', 'vcs-cluster.conf.5'),
    ('cman_plugin/options.c', r'"(\w+)=%s" \}', 'The cman provider', 'vcs-cluster.conf.5'),
    ('userbridge_plugin/*.c', r'strncmp\(opt, "(\w+)="', 'The userbridge provider',
     'vcs-corosyncd.8'),
    ('tools/vcs-corosyncd/*.c', r'_option\(opt, "(\w+)="', 'The userbridge provider',
     'vcs-corosyncd.8'),
    # Skip the keys that the parser matches only to reject them.
    ('tools/lib/cluster/conf.c', r'strcmp\(key, "(?!peers|disks|nodeid|machine_id|bind)(\w+)"',
     'Cluster configuration file', 'vcs-cluster.conf.5'),
    ('tools/lib/fence/conf_parse.c', r'strn?cmp\(key, "(\w+)', 'Fence configuration file',
     'vcs-fence.conf.5'),
    ('*_plugin/*.c', r'\nmodule_param\w*\((\w+)', 'Module parameters', None),
    ('tools/vcs-*d/main.c', r'\{ "(?!help")([\w-]+)", (?:\w+_argument|\'\w\', \.|0, \.)',
     'Daemon options', None),
]


def read_page(name):
    return (support.TOP / f'Documentation/{name}.rst').read_text()


def read_sections(name):
    """Return {heading: the text up to the next heading}."""
    parts = re.split(r'^(.+)\n(?:===+|---+)$', read_page(name), flags=re.MULTILINE)
    return dict(zip(parts[1::2], parts[2::2]))


def read_option_table_rows(heading):
    rows = read_sections('reference/options')[heading].split('\n   * - ')
    return [row.split('\n     - ') for row in rows if row.startswith('``')]


@pytest.mark.parametrize('files, pattern, heading, manual_page', OPTIONS,
                         ids=[option[0] for option in OPTIONS])
def test_every_option_is_documented(files, pattern, heading, manual_page):
    names = {name for path in support.TOP.glob(files)
             for name in re.findall(pattern, path.read_text())}
    assert names, f'the pattern no longer matches {files}'
    assert names <= {word for row in read_option_table_rows(heading)
                     for word in re.findall(r'\w[\w-]*', row[0])}
    if manual_page:
        assert names <= set(re.findall(r'^``(\w+)', read_page(f'man/{manual_page}'), re.MULTILINE))


@pytest.mark.parametrize('heading, manual_page',
                         sorted({option[2:] for option in OPTIONS if option[3]}))
def test_reference_and_man_pages_agree_on_defaults_and_limits(heading, manual_page):
    for name, default, limits, *_ in read_option_table_rows(heading):
        entries = re.findall(rf'^``{name.strip("`")}\b.*\n((?:   .*\n|\n)+)',
                             read_page(f'man/{manual_page}'), re.MULTILINE)
        text = ' '.join(' '.join(entries).split())
        if default.isdigit():
            assert re.search(rf'default (is )?{default}\b', text), name
        if re.fullmatch(r'\d+ to \d+', limits):
            assert re.search(rf'\b{limits}\b', text), name


def test_every_vcsctl_command_and_option_is_documented(shell):
    documented = read_sections('man/vcsctl.8')
    commands = re.findall(r'^  ([a-z]+(?: [a-z]+)?)  ', shell('vcsctl help'), re.MULTILINE)
    assert 'fence confirm' in commands
    for command in commands:
        # The entry of "cluster down" refers to the options of "cluster leave".
        text = documented[command] + documented['COMMON OPTIONS'] + (
            documented['cluster leave'] if command == 'cluster down' else '')
        options = re.findall(r'^  (?:(-\w), |    )(--[a-z-]+)', shell(f'vcsctl help {command}'),
                             re.MULTILINE)
        assert options
        for short, long in options:
            term = f'``{short}``, ``{long}' if short else f'``{long}'
            assert re.search(rf'^{term}[ `]', text, re.MULTILINE), f'{command} {long}'
