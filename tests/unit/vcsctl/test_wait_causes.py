# SPDX-License-Identifier: GPL-2.0-only
"""vcsctl's table has exactly the wait causes that the modules and the daemons report."""

import re
import runpy

import pytest

import support

pytestmark = pytest.mark.quick

TABLE = support.TOP / 'tools/vcsctl/model/wait_cause.c'
SOURCES = 'vcs', 'vcs_dlm', '*_plugin', 'tools/vcs-*'

# The code that spells out a cause. The buffers have these names wherever they hold one.
REPORTS = re.compile(r'''
    (?:strscpy|snprintf)\( (?:text,[^;]*WAITING_LEN | wait_cond, | [\w>-]*waiting_for, | cause,)
        [^;]*
  | snprintf\((?P<buffer>\w+), [^;]*;\s* vcs_listener_set_waiting_for\(\w+,\ (?P=buffer)\)
  | vcs_listener_set_waiting_for\( [^;]*
  | phase_to_wait_reason\(enum (?s:.*?) \n\}''', re.VERBOSE)


def reported_causes():
    for path in (path for pattern in SOURCES for path in support.TOP.glob(f'{pattern}/**/*.c')):
        text = path.read_text()
        for code in REPORTS.finditer(text):
            for keyword, argument in re.findall(r'"([a-z]+)(:[^"]*)?"', code[0]):
                yield keyword + {'': '', ':%u': ':N'}.get(argument, ':NAME')
        # vcs-dlmd takes the keyword from a table.
        yield from (f'{name}:N' for name in re.findall(r'\[STALL_\w+\] = "([a-z]+)"', text))


@pytest.fixture
def rows():
    """The rows as the manual gets them."""
    rows = list(runpy.run_path(support.TOP / 'Documentation/sphinx/wait_causes.py')
                ['read_rows'](TABLE))
    assert len(rows) == TABLE.read_text().count('\n\t{ "')
    return rows


def test_every_cause_has_a_row_and_every_row_a_cause(rows):
    assert {pattern for _, pattern, *_ in rows} == {*reported_causes(), 'fence:0'}


def test_rows_have_a_meaning_and_name_a_node_only_if_the_cause_has_one(rows):
    for _, pattern, _, meaning, remedy in rows:
        assert ('{node}' in meaning) == pattern.endswith(':N') and meaning, pattern
        allowed = {'{node}', '{arg}'} if pattern.endswith(':N') else set()
        assert set(re.findall('{[^}]*}?', meaning + remedy)) <= allowed, pattern
