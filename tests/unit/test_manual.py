# SPDX-License-Identifier: GPL-2.0-only
"""The reference pages cover every command and option that the code has."""

import re

import pytest

import support

pytestmark = pytest.mark.quick

# Each entry has a glob of source files, a regular expression that extracts option names from them,
# and the page that must have an entry for each of these options.
OPTIONS = [
    ('vcs/core/options.c', r'\(opt, "(\w+)="', 'man/vcs-cluster.conf.5'),
    ('cman_plugin/options.c', r'"(\w+)=%s" \}', 'man/vcs-cluster.conf.5'),
    ('userbridge_plugin/*.c', r'strncmp\(opt, "(\w+)="', 'man/vcs-corosyncd.8'),
    ('tools/vcs-corosyncd/*.c', r'_option\(opt, "(\w+)="', 'man/vcs-corosyncd.8'),
    # Skip the keys that the parser matches only to reject them.
    ('tools/lib/cluster/conf.c', r'strcmp\(key, "(?!peers|disks|nodeid|machine_id|bind)(\w+)"',
     'man/vcs-cluster.conf.5'),
    ('tools/lib/fence/conf_parse.c', r'strn?cmp\(key, "(\w+)', 'man/vcs-fence.conf.5'),
    ('*_plugin/*.c', r'\nmodule_param\w*\((\w+)', 'reference/options'),
]


def read_page(name):
    return (support.TOP / f'Documentation/{name}.rst').read_text()


def read_sections(name):
    """Return {heading: the text up to the next heading}."""
    parts = re.split(r'^(.+)\n(?:===+|---+)$', read_page(name), flags=re.MULTILINE)
    return dict(zip(parts[1::2], parts[2::2]))


def find_names(files, pattern):
    return {name for path in support.TOP.glob(files)
            for name in re.findall(pattern, path.read_text())}


def documented_names(page):
    """Return the words in the terms of the page's definition lists."""
    terms = re.findall(r'^(``.*)\n +\S', read_page(page), re.MULTILINE)
    return {word for term in terms for word in re.findall(r'\w[\w-]*', term)}


@pytest.mark.parametrize('files, pattern, page', OPTIONS, ids=[option[0] for option in OPTIONS])
def test_every_option_is_documented(files, pattern, page):
    names = find_names(files, pattern)
    assert names, f'the pattern no longer matches {files}'
    assert names <= documented_names(page)


def test_every_daemon_option_is_documented():
    pattern = r'\{ "([\w-]+)", (?:\'\w\', )?\.(?:flag|value) '
    options = {path.name: find_names(f'tools/{path.name}/main.c', pattern)
               for path in support.TOP.glob('tools/vcs-*d')}
    assert 'trust-lio' in options['vcs-pathd']
    for daemon, names in options.items():
        assert names <= documented_names(f'man/{daemon}.8'), daemon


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
