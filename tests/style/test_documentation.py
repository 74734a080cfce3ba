# SPDX-License-Identifier: GPL-2.0-only
"""The manual builds, its prose is wrapped, and references to its files are valid."""

import re
import tempfile

import pytest

from style.files import assert_no_findings, read, run_checkers, tracked_files
from style.test_sources import grep
from support import TOP

pytestmark = pytest.mark.slow

COLUMNS = 80

# Files that refer to the Linux kernel's documentation, or have invalid references on purpose.
FOREIGN_REFERENCES = (':!LICENSES', ':!scripts/netlink-generate', ':!tests/kernels',
                      ':!tests/style/test_selftest.py', ':!patches/linux',
                      ':!scripts/dlm-build', ':!scripts/suite-source',
                      ':!tests/style/test_patches.py')


def rst_prose_lines(text):
    """Yield the number and text of each line outside of literal blocks and tables."""
    literal_indent, in_table = None, False
    lines = text.expandtabs().splitlines()
    for number, (line, following) in enumerate(zip(lines, [*lines[1:], '']), 1):
        indent = len(line) - len(line.lstrip())
        if not line.strip() or literal_indent is not None and indent > literal_indent:
            continue
        literal_indent = None
        if re.fullmatch(r' *=+( +=+)+', line):
            in_table = bool(following)
        elif not in_table and not re.match(r' *(\+[-=]|\|.*\|$)', line):
            yield number, line
        if re.match(r' *\.\. (code-block|code|parsed-literal)::', line):
            literal_indent = indent
        elif line.endswith('::') and not line.lstrip().startswith('.. '):
            # In a list item, the text is indented further than the bullet.
            literal_indent = re.match(r' *(([-*]|\d+\.|#\.) +)?', line).end()


def markdown_prose_lines(text):
    """Yield the number and text of each line outside of code and tables, without link targets."""
    in_fence = False
    for number, line in enumerate(text.splitlines(), 1):
        if line.lstrip().startswith('```'):
            in_fence = not in_fence
        elif not in_fence and not line.startswith(('    ', '\t', '|', '![')):
            yield number, re.sub(r'\]\(\S+?\)', ']', line)


def test_manual_builds_without_warnings(tree=TOP):
    with tempfile.TemporaryDirectory() as directory:
        assert_no_findings(run_checkers(tree, ['scripts/htmldocs', f'{directory}/html', '-W',
                                               '--keep-going']))


def test_prose_is_wrapped(tree=TOP):
    """A line that consists of one long word, such as a path, is exempt: it cannot be wrapped."""
    assert_no_findings(f'{name}:{number}: longer than {COLUMNS} columns'
                       for pattern, prose in (('*.rst', rst_prose_lines),
                                              ('*.md', markdown_prose_lines))
                       for name in tracked_files(tree, pattern)
                       for number, line in prose(read(tree, name))
                       if len(line) > COLUMNS and len(line.split()) > 1)


def test_documentation_paths_exist(tree=TOP):
    """A path may be a glob. If a path contains a variable, only its prefix is checked."""
    assert_no_findings(f'{place}: {match[0]} does not exist' for place, match in
                       grep(tree, r'\bDocumentation/[\w./*-]*[\w/*]', *FOREIGN_REFERENCES)
                       if not any(tree.glob(match[0].rstrip('/'))))


def test_mentioned_pages_exist(tree=TOP):
    """A reference to a page may omit some or all of the leading directories."""
    pages = [f'/{name}' for name in tracked_files(tree, '*.rst')]
    assert_no_findings(f'{place}: there is no page {match[0]}' for place, match in
                       grep(tree, r'(?<![\w*%$)}.-])\w[\w./-]*\.rst\b', *FOREIGN_REFERENCES)
                       if not any(page.endswith(f'/{match[0]}') for page in pages))
