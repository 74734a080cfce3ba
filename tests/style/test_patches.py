# SPDX-License-Identifier: GPL-2.0-only
"""The kernel patches in patches/linux apply to Debian's kernels, compile, and pass checkpatch."""

import pathlib
import re
import shutil

import pytest

import support
from lab import patched
from style.files import assert_no_findings, kernel_source, run_checkers
from style.test_compilers import run_script_or_skip

pytestmark = pytest.mark.slow

# Maps each directory in patches/linux to the Debian suite whose kernel it patches.
SUITES = {'6.1': 'bookworm', '6.12': 'trixie', 'mainline': 'newest'}


def patches_in(series):
    """Return the patches of a series in order, without the cover letter (number 0000)."""
    return sorted(path for path in series.glob('*.patch') if not path.name.startswith('0000-'))


def apply_series(series, source, tree):
    names = [*support.run(patched.DLM_BUILD, '-f').split(),
             *(directory for directory, _ in patched.SAN_MODULES.values())]
    for name in names:
        (tree / name).parent.mkdir(parents=True, exist_ok=True)
        (shutil.copytree if (source / name).is_dir() else shutil.copyfile)(source / name,
                                                                           tree / name)
    assert patches_in(series)
    for patch in patches_in(series):
        patched.apply(patch, tree)


def test_every_patch_series_has_a_debian_suite():
    assert {path.name for path in patched.PATCHES.iterdir() if path.is_dir()} == set(SUITES)


@pytest.mark.parametrize('name', SUITES)
def test_series_applies_to_the_newest_source_of_its_suite_and_compiles(name, tmp_path):
    suite = run_script_or_skip('newest-suite') if SUITES[name] == 'newest' else SUITES[name]
    source = pathlib.Path(run_script_or_skip('suite-source', suite))
    apply_series(patched.PATCHES / name, source, tmp_path)
    # vcs.ko is not built here, so its symbols stay undefined.
    support.run(patched.DLM_BUILD, run_script_or_skip('newer-headers', suite), source,
                support.BUILD / f'dlm-style-{name}', 'KCFLAGS=-Werror', 'KBUILD_MODPOST_WARN=1',
                'modules', env=support.ccache_env())


@pytest.mark.release
def test_mainline_series_applies_to_sid(tmp_path):
    """The lab's newest debug kernels are built from sid, which can be behind the backports."""
    source = pathlib.Path(run_script_or_skip('suite-source', 'sid'))
    apply_series(patched.PATCHES / 'mainline', source, tmp_path)


def test_each_fix_that_a_test_names_exists():
    names = {name for path in (support.TOP / 'tests/cluster').glob('test_*.py')
             for name in re.findall(r"\bfix='([^']+)'", path.read_text())}
    assert names
    assert not [name for name in names if not any(patched.PATCHES.glob(f'*/????-*{name}*.patch'))]


def test_patches_pass_checkpatch(tmp_path):
    """Run checkpatch without the checks that do not apply here.

    The submitter adds the sign-off later. Commit IDs cannot be verified, because Debian's source
    has no git history. The new files need no entry in the kernel's MAINTAINERS yet.
    """
    checkpatch = kernel_source() / 'scripts/checkpatch.pl'
    assert_no_findings(run_checkers(tmp_path, *(
        ['perl', checkpatch, '--strict', '--no-tree', '--no-signoff', '--terse', '--no-summary',
         '--show-types', '--quiet', '--ignore=UNKNOWN_COMMIT_ID,FILE_PATH_CHANGES',
         *patches_in(patched.PATCHES / name)] for name in SUITES)))


def test_manager_interface_passes_kernel_doc(tmp_path):
    source = kernel_source()
    apply_series(patched.series_directory(source.name.removeprefix('linux-')), source, tmp_path)
    assert_no_findings(run_checkers(tmp_path, [
        'perl', source / 'scripts/kernel-doc', '-none', '-Werror',
        'include/linux/dlm.h', 'include/linux/dlm_manager.h',
        'fs/dlm/manager.c', 'fs/dlm/lockspace.c']))
