# SPDX-License-Identifier: GPL-2.0-only
"""The UAPI and libvcs are compatible with the baseline; see compatibility.rst."""

import re

import pytest

import baseline
import support
from style.files import assert_no_findings, read, run_checkers, tracked_files
from support import TOP

pytestmark = pytest.mark.release

UAPI = 'include/uapi/linux/*.h'
# Sentinels such as VCS_A_MAX may grow. They have no trailing comma, so this pattern skips them.
ENUMERATOR = re.compile(r'^\t(VCS_\w+)(?: = \d+)?,', re.M)
# An ioctl number encodes the size of its argument, so comparing numbers detects size changes.
IOCTL = re.compile(r'^#define (VCS_\w+)\s+_IO', re.M)
MACRO = re.compile(r'^#define (VCS_\w+)\s+(?!_IO|.*__VCS)(.+)', re.M)


def uapi_constants(tree, header, directory):
    """Return {name: value as text} for the enumerators and macros of a header."""
    text = read(tree, header)
    prints = ''.join(f'printf("{name} %ld\\n", (long){name});\n'
                     for name in ENUMERATOR.findall(text) + IOCTL.findall(text))
    source, program = directory / 'constants.c', directory / 'constants'
    source.write_text(f'#include <stdio.h>\n#include "{tree / header}"\n'
                      f'int main(void)\n{{\n{prints}}}\n')
    support.run('gcc', '-o', program, source)
    return dict(line.split() for line in support.run(program).splitlines()) | dict(
        MACRO.findall(text))


def test_uapi_constants_keep_their_values(tmp_path):
    old_tree = baseline.tree()
    headers = [str(path.relative_to(old_tree)) for path in old_tree.glob(UAPI)]
    assert headers and set(headers) <= set(tracked_files(TOP, UAPI))
    for header in headers:
        old, new = (uapi_constants(tree, header, tmp_path) for tree in (old_tree, TOP))
        assert old, header
        assert_no_findings(f'{header}: {name} was {value}, and is now {new.get(name, "missing")}'
                           for name, value in old.items() if new.get(name) != value)


def test_libvcs_keeps_its_abi():
    """Types that libvcs.h does not define are opaque, and may change."""
    support.make('tools')
    old, new = (tree / 'build/tools' for tree in (baseline.tree(), TOP))
    assert_no_findings(run_checkers(TOP, [
        'sh', '-c', 'report=$(abidiff "$@") || { echo "$report"; false; }', 'sh',
        '--no-added-syms', '--fail-no-debug-info', '--drop-private-types',
        '--header-file1', old / 'include/libvcs.h', '--header-file2', new / 'include/libvcs.h',
        old / 'lib/libvcs.so', new / 'lib/libvcs.so']))
