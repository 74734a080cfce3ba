# SPDX-License-Identifier: GPL-2.0-only
"""The kernel patches in patches/linux apply to Debian's kernels, compile, and pass checkpatch."""

import pathlib
import shutil

import pytest

import support
from lab import patched
from style.files import assert_no_findings, kernel_source, run_checkers

pytestmark = pytest.mark.slow

# Maps each directory in patches/linux to the Debian suite whose kernel it patches.
SUITES = {'6.1': 'bookworm', '6.12': 'trixie', 'mainline': 'sid'}
RFC = patched.PATCHES / 'rfc'
# The files that the RFC series changes outside of the modules' directories.
RFC_FILES = ('include/linux/dlm.h', 'Documentation/filesystems/index.rst')


def patches_in(series):
    """Return the patches of a series in order, without the cover letter (number 0000)."""
    return sorted(path for path in series.glob('*.patch') if not path.name.startswith('0000-'))


def apply_series(series, source, tree):
    """Apply the fixes, and then the RFC series for the same kernel."""
    for directory, _ in patched.MODULES.values():
        shutil.copytree(source / directory, tree / directory)
    for name in RFC_FILES:
        (tree / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copyfile(source / name, tree / name)
    for directory in series, RFC / series.name:
        assert patches_in(directory)
        for patch in patches_in(directory):
            patched.apply(patch, tree)


def run_script_or_skip(script, *arguments):
    try:
        return support.run(support.SCRIPTS / script, *arguments)
    except support.CommandFailed as error:
        if error.status == support.EXIT_UNAVAILABLE:
            pytest.skip(error.output.strip())
        raise


def test_every_patch_series_has_a_debian_suite():
    for parent in patched.PATCHES, RFC:
        assert {path.name for path in parent.iterdir()
                if path.is_dir() and path != RFC} == set(SUITES)


def test_patches_apply_to_the_installed_source(tmp_path):
    source = kernel_source()
    apply_series(patched.series_directory(source.name.removeprefix('linux-')), source, tmp_path)


@pytest.mark.release
@pytest.mark.parametrize('name', SUITES)
def test_patches_apply_to_each_debian_kernel(name, tmp_path):
    source = pathlib.Path(run_script_or_skip('suite-source', SUITES[name]))
    apply_series(patched.PATCHES / name, source, tmp_path)


@pytest.mark.release
@pytest.mark.parametrize('suite', ['trixie', 'sid'])
def test_rfc_series_and_vcs_dlm_compile_for_another_debian_kernel(suite):
    """The installed kernel is not listed, because the cluster tests already build for it."""
    source = run_script_or_skip('suite-source', suite)
    kdir = run_script_or_skip('newer-modules', suite)
    support.run(support.SCRIPTS / 'kernel-dlm-build', '-s', source,
                '-v', support.BUILD / f'debian-{suite}/Module.symvers', f'debian-{suite}', kdir,
                'KCFLAGS=-Werror', 'modules')


def test_patches_pass_checkpatch(tmp_path):
    """Run checkpatch without the checks that do not apply here.

    The submitter adds the sign-off later. Commit IDs cannot be verified, because Debian's source
    has no git history. The new files of the RFC series need no entry in the kernel's MAINTAINERS
    yet.
    """
    checkpatch = kernel_source() / 'scripts/checkpatch.pl'
    assert_no_findings(run_checkers(tmp_path, *(
        ['perl', checkpatch, '--strict', '--no-tree', '--no-signoff', '--terse', '--no-summary',
         '--show-types', '--quiet', '--ignore=UNKNOWN_COMMIT_ID,FILE_PATH_CHANGES',
         *patches_in(parent / name)] for parent in (patched.PATCHES, RFC) for name in SUITES)))


def test_rfc_series_passes_kernel_doc(tmp_path):
    source = kernel_source()
    apply_series(patched.series_directory(source.name.removeprefix('linux-')), source, tmp_path)
    assert_no_findings(run_checkers(tmp_path, [
        'perl', source / 'scripts/kernel-doc', '-none', '-Werror',
        'include/linux/dlm.h', 'include/linux/dlm_manager.h',
        'fs/dlm/manager.c', 'fs/dlm/lockspace.c']))
