# SPDX-License-Identifier: GPL-2.0-only
"""The README agrees with the tutorial, and the tests find their commands in the manual.

Most tests that run documented commands are in the release tier. These checks run in the quick tier,
and so detect a changed heading or block of commands much earlier.
"""

import ast

import pytest

from stack import debian
from style.files import assert_no_findings, read, tracked_files
from support import TOP

pytestmark = pytest.mark.quick

README_LINES = 150
READERS = {'guide': debian.guide, 'readme': debian.readme}
TUTORIALS = debian.THREE_NODES, debian.TWO_NODES


def test_readme_is_short():
    assert len(read(TOP, 'README.md').splitlines()) <= README_LINES


def test_quick_start_commands_are_in_tutorial():
    tutorial = read(TOP, f'Documentation/{debian.THREE_NODES}').replace('192.0.2.', '10.77.0.')
    commands = [command for block in debian.readme('Quick start') for command in block]
    assert commands
    assert_no_findings(f'README.md: not in the tutorial: {command}'
                       for command in commands if f'\t{command}\n' not in tutorial)


@pytest.mark.parametrize('page', TUTORIALS)
def test_tutorial_has_the_expected_steps(page):
    assert all(vars(debian.tutorial(page)).values())


def called_doc_reader_name(node):
    """Return "guide" or "readme" if the AST node calls that function with constant arguments."""
    if isinstance(node, ast.Call) and all(isinstance(arg, ast.Constant) for arg in node.args):
        name = ast.unparse(node.func).removeprefix('debian.')
        return name if name in READERS else None
    return None


def unpacking_statement(tree, call):
    """Return an assignment that unpacks "blocks" as the test unpacks the result of the call."""
    for node in ast.walk(tree):
        if isinstance(node, ast.Assign) and (
                node.value is call or isinstance(node.value, ast.GeneratorExp) and
                node.value.generators[0].iter is call):
            return f'{ast.unparse(node.targets[0])} = blocks'
    return 'pass'


def test_doc_sections_used_by_tests_exist():
    findings, calls = [], 0
    for name in tracked_files(TOP, 'tests/*.py'):
        text = read(TOP, name)
        if not any(f'{reader}(' in text for reader in READERS):
            continue
        tree = ast.parse(text)
        for call in filter(called_doc_reader_name, ast.walk(tree)):
            calls += 1
            try:
                blocks = READERS[called_doc_reader_name(call)](*(arg.value for arg in call.args))
                if not blocks:
                    raise ValueError('the section has no commands')
                exec(unpacking_statement(tree, call), {'blocks': blocks})
            except (OSError, LookupError, ValueError) as error:
                findings.append(f'{name}:{call.lineno}: {ast.unparse(call)}: {error}')
    assert calls
    assert_no_findings(findings)
