# SPDX-License-Identifier: GPL-2.0-only
"""Mutation tests: inject bugs into a copy of the tree and require that the tests detect them.

Each NAME.patch in this directory removes one guard of a safety rule. It is a
unified diff that applies with "patch -p1", after a header of one-line fields:

    # SPDX-License-Identifier: GPL-2.0-only
    Rule: the label of the safety rule (S2), or the document that states it
    Bug: one sentence that describes what the patched code does wrong
    Test: the pytest node id of a quick or check test that must fail
    Expect: a regular expression that the message of that failure must match

Test and Expect may be repeated, in pairs. To create a patch, add the bug,
append the output of "git diff -U1" to the header, and revert the change. Then
verify it with "tests/run tests/mutants -k NAME".
"""

import pathlib
import re
import shutil
import subprocess
from xml.etree import ElementTree

import pytest

import support

PATCHES = sorted(pathlib.Path(__file__).parent.glob('*.patch'))
HEADER = re.compile(r'# SPDX-.*\nRule: .+\nBug: .+\n(Test: .+\nExpect: .+\n)+')
SCRATCH = support.BUILD / 'mutants'


def expected_failures(patch):
    """Return the (node id, regular expression) pairs of a patch."""
    header = HEADER.match(patch.read_text())
    assert header, f'{patch.name}: invalid header'
    return re.findall(r'^Test: (.+)\nExpect: (.+)', header[0], re.MULTILINE)


def apply_patch(patch, tree, *options):
    support.run('patch', '-p1', '--force', '--fuzz=0', '--no-backup-if-mismatch',
                '--input', patch, *options, cwd=tree)


def source_files(tree):
    """Return the relative paths of a tree's files, without generated ones."""
    return set(support.run(
        'find', '(', '-name', '.git', '-o', '-name', '__pycache__', '-o',
        '-path', './build', ')', '-prune', '-o', '!', '-type', 'd', '-print',
        cwd=tree).splitlines())


@pytest.fixture
def scratch():
    """Provide an unpatched copy of the tree that keeps its earlier build results.

    Only files that differ are written, so make rebuilds only what they affect.
    """
    with support.locked(support.BUILD / 'locks' / 'mutants'):
        SCRATCH.mkdir(exist_ok=True)
        sources = source_files(support.TOP)
        for name in source_files(SCRATCH) - sources:
            (SCRATCH / name).unlink()
        for name in sources:
            source, copy = support.TOP / name, SCRATCH / name
            copy.parent.mkdir(parents=True, exist_ok=True)
            if source.is_symlink():
                copy.unlink(missing_ok=True)
            elif copy.exists() and copy.read_bytes() == source.read_bytes():
                continue
            shutil.copy(source, copy, follow_symlinks=False)
        yield SCRATCH


@pytest.mark.quick
def test_patches_apply():
    """The mutants apply, and so do the patches with which cluster tests build their modules."""
    for patch in [*PATCHES, *support.TOP.glob('tests/cluster/patches/*.patch')]:
        apply_patch(patch, support.TOP, '--dry-run')
    assert all(expected_failures(patch) for patch in PATCHES)


@pytest.mark.release
@pytest.mark.parametrize('name', [patch.stem for patch in PATCHES])
def test_bug_is_detected(name, scratch, tmp_path, fresh_seed):
    patch = pathlib.Path(__file__).with_name(f'{name}.patch')
    apply_patch(patch, scratch)
    for nodeid, expected in expected_failures(patch):
        report = tmp_path / 'report.xml'
        # With --tier=check, a test that "make check" does not run is deselected.
        result = subprocess.run(
            [scratch / 'tests/run', '--tier=check', f'--seed={fresh_seed}',
             f'--junitxml={report}', f'--basetemp={tmp_path / "run"}', nodeid],
            capture_output=True, text=True, errors='replace', check=False)
        assert result.returncode == pytest.ExitCode.TESTS_FAILED, \
            f'{nodeid} did not fail:\n{result.stdout}{result.stderr}'
        # Search the messages only: a traceback also quotes the test's source.
        messages = '\n'.join(failure.get('message') for failure in
                             ElementTree.parse(report).iter('failure'))
        assert re.search(expected, messages), \
            f'{nodeid} failed for another reason:\n{result.stdout}'
