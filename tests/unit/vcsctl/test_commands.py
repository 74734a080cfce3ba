# SPDX-License-Identifier: GPL-2.0-only
"""vcsctl: the command tree, its help, and the commands that the project's files mention."""

import re

import pytest

import support

pytestmark = pytest.mark.quick

# These tests run invalid commands on purpose.
INVALID_ON_PURPOSE = 'tests/unit/vcsctl/test_commands.py', 'tests/unit/vcsctl/test_usage.py'

# Matches a mention of a command, which may continue on the next line of a paragraph or comment.
# Also matches the command lines that the cluster tests pass to their helper functions.
MENTION = re.compile(r'''
    (?: (?P<code> `|\\"|\.B[IR]?\ "?(?=vcsctl\ )|exec\ |&&\ |\$\ |@/ )?
        (?<![\w.-]) vcsctl (?:\ |\n(?:\t+\ \*)?[ *#]*)
      | (?P<helper> \.vcsctl|vcsctl_must_fail|\.query|wait_reported ) \( (?:[a-z\d\[\]]+,\ )? f?' )
    (?P<first>[a-z]+) (?![\w-])
    (?: (?:\ |\n[ \t*#]*(?=[a-z]+[`"])) (?P<second>[a-z0-9]+)\b )?
    (?P<rest> (?:\ [\w{}%=./-]+)* ) (?P<quote>["'])?''', re.VERBOSE)


@pytest.fixture
def commands(shell):
    """Return {command: its help text}."""
    names = re.findall(r'^  ([a-z]+(?: [a-z]+)?)  ', shell('vcsctl help'), re.MULTILINE)
    assert {'status', 'fence confirm'} < set(names)
    return {name: shell(f'vcsctl help {name}') for name in names}


def command_groups(commands):
    return {name.split()[0] for name in commands if ' ' in name}


def test_every_command_has_help(shell, commands):
    for name, text in commands.items():
        assert text.startswith(f'usage: vcsctl {name}')
        assert shell(f'vcsctl {name} -h') == text
        assert f'usage: vcsctl {name}' in shell(f'vcsctl {name} --frob', status=2)
    for noun in command_groups(commands):
        assert shell(f'vcsctl {noun} --help') == shell(f'vcsctl help {noun}')
    assert max(map(len, shell('vcsctl help').splitlines())) <= 80


def test_command_group_without_a_verb_lists_or_prints_help(shell, commands):
    """A noun without a verb runs its "list" command, or prints its help if it has none."""
    for noun in command_groups(commands):
        if f'{noun} list' in commands:
            assert f'usage: vcsctl {noun} list' in shell(f'vcsctl {noun} --frob', status=2)
            assert shell(f'vcsctl {noun}', None) == shell(f'vcsctl {noun} list', None)
        else:
            for options in '', '--force', '--all --yes':
                output = shell(f'vcsctl {noun} {options}', status=2)
                assert output.endswith(shell(f'vcsctl help {noun}'))


@pytest.mark.parametrize('arguments, hint', [
    ('stauts', 'did you mean "status"?'),
    ('mon', 'did you mean "monitor"?'),
    ('confirm 3', 'did you mean "fence confirm"?'),
    ('up', 'did you mean "cluster up"?'),
    ('add x', 'did you mean "node add", "link add", "disk add" or "guest add"?'),
    ('nodes', 'did you mean "node list"?'),
    ('locks alpha', 'did you mean "lock list"?'),
    ('nodes remove x', 'did you mean "node remove"?'),
    ('fence tset 1', '"fence tset"; did you mean "fence test"?'),
    ('fence 1', 'did you mean "fence list", "fence node", "fence test" or "fence confirm"?'),
    ('key alpha', 'did you mean "key rotate"?'),
    ('help drain', 'did you mean "node drain"?'),
    ('frob', 'see "vcsctl help"'),
    ('""', 'see "vcsctl help"'),
])
def test_unknown_command_gets_a_suggestion(shell, arguments, hint):
    assert shell(f'vcsctl {arguments}', status=2).endswith(f'{hint}\n')


def mention_is_valid(mention, commands):
    first, second = mention['first'], mention['second']
    name = first
    if first in command_groups(commands):
        name = f'{first} {second or "list"}'
        if not second and name not in commands:
            return True
    if name in commands:
        options = re.findall(r' (--?[a-z][a-z-]*)', f'{mention["rest"]} '.split(' -- ')[0])
        return all(re.search(rf' {option}\b', commands[name]) for option in options)
    # An unknown word may be prose, as in "vcsctl reads the file".
    words = {word for name in commands for word in name.split()}
    return not (first in words or first.removesuffix('s') in command_groups(commands) or
                mention['code'] or mention['helper'] or
                mention['rest'].startswith(' -') or (mention['quote'] and not second))


def find_invalid_mentions(text, commands):
    text = text.replace('\\-', '-')
    return [(text.count('\n', 0, mention.start()) + 1, mention[0])
            for mention in MENTION.finditer(text) if not mention_is_valid(mention, commands)]


@pytest.mark.parametrize('text', [
    'then run vcsctl confirm alpha 3', 'see vcsctl listeners', '``vcsctl\n  frob``',
    'vcsctl fence 3', 'vcsctl fence \\-l', 'vcsctl fence node lab 3 --test', 'vcsctl key lab',
    'see \\"vcsctl frob x\\"', "nodes.vcsctl(1, 'up lab')",
])
def test_mention_of_a_nonexistent_command_is_detected(commands, text):
    assert find_invalid_mentions(text, commands)


def test_commands_mentioned_in_the_tree_exist(commands):
    names = support.run('git', 'grep', '-lIE', 'vcsctl|query|wait_reported', ':!tests/stored',
                        cwd=support.TOP)
    findings = [f'{name}:{line}: {text}'
                for name in names.splitlines() if name not in INVALID_ON_PURPOSE
                for line, text in find_invalid_mentions((support.TOP / name).read_text(), commands)]
    assert not findings, '\n'.join(findings)
