# SPDX-License-Identifier: GPL-2.0-only
"""The kernel patches in patches/linux apply to Debian's kernels, and pass checkpatch."""

import pathlib
import shutil

import pytest

import support
from lab import patched
from style.files import diagnostics, expect_none, kernel_source

pytestmark = pytest.mark.slow

# Directory in patches/linux: the Debian suite whose kernel it is for.
SUITES = {'6.1': 'bookworm', '6.12': 'trixie', 'mainline': 'sid'}


def patches_in(series):
    """Number 0 is the cover letter."""
    return sorted(path for path in series.glob('*.patch') if not path.name.startswith('0000-'))


def apply_series(series, source, tree):
    for directory, _ in patched.MODULES.values():
        shutil.copytree(source / directory, tree / directory)
    assert patches_in(series)
    for patch in patches_in(series):
        patched.apply(patch, tree)


def test_every_series_has_a_suite():
    assert {path.name for path in patched.PATCHES.iterdir() if path.is_dir()} == set(SUITES)


def test_patches_apply_to_the_installed_source(tmp_path):
    source = kernel_source()
    apply_series(patched.series(source.name.removeprefix('linux-')), source, tmp_path)


@pytest.mark.release
@pytest.mark.parametrize('name', SUITES)
def test_patches_apply_to_the_source_of_their_suite(name, tmp_path):
    try:
        source = pathlib.Path(support.run(support.SCRIPTS / 'suite-source', SUITES[name]))
    except support.CommandFailed as error:
        if error.status == support.EXIT_UNAVAILABLE:
            pytest.skip(error.output.strip())
        raise
    apply_series(patched.PATCHES / name, source, tmp_path)


def test_patches_pass_checkpatch(tmp_path):
    """The submitter adds the sign-off. Debian's source has no commit history."""
    checkpatch = kernel_source() / 'scripts/checkpatch.pl'
    expect_none(diagnostics(tmp_path, *(
        ['perl', checkpatch, '--strict', '--no-tree', '--no-signoff', '--terse', '--no-summary',
         '--show-types', '--quiet', '--ignore=UNKNOWN_COMMIT_ID',
         *patches_in(patched.PATCHES / name)] for name in SUITES)))
