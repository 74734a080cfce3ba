# SPDX-License-Identifier: GPL-2.0-only
"""Modules of the kernel itself, rebuilt with the patches in patches/linux."""

import functools
import hashlib
import os
import shutil

import support

from . import initramfs
from .errors import LabError
from .kernel import read_stripped_modules

PATCHES = support.TOP / 'patches/linux'
TEST_PATCHES = support.TOP / 'tests/cluster/patches/linux'
DLM_BUILD = support.SCRIPTS / 'dlm-build'

# For each module of a SAN: its directory in the kernel source, and the prefix of its patches.
SAN_MODULES = {
    'dm-mod': ('drivers/md', 'dm'),
    'target_core_mod': ('drivers/target', 'scsi-target'),
}


def series_directory(release):
    """Return the directory with the patches for a kernel release, as DLM_BUILD does."""
    major, minor, *_ = release.split('.')
    return PATCHES / ('mainline' if int(major) >= 7 else f'{major}.{minor}')


def find_fix(release, name):
    """Return the patch whose file name contains name, or None if this series does not need it."""
    return next(series_directory(release).glob(f'????-*{name}*.patch'), None)


def find_test_patch(kernel, name):
    """Return the path of a test patch. NAME-6.12.patch replaces NAME.patch from Linux 6.12 on."""
    newer = TEST_PATCHES / f'{name}-6.12.patch'
    if series_directory(kernel.release).name != '6.1' and newer.exists():
        return newer
    return TEST_PATCHES / f'{name}.patch'


def apply(patch, tree):
    support.run('patch', '-d', tree, '-p1', '--force', '--fuzz=0', '--input', patch)


def installed_path(kernel, name):
    """Return the path, on a host, of the stock module that the patched module replaces."""
    return f'/lib/modules/{kernel.release}/{_stock_path(kernel, name)}'


def stock_module(kernel, name):
    return (kernel.module_directory() / _stock_path(kernel, name)).read_bytes()


def _stock_path(kernel, name):
    directory = kernel.module_directory()
    for path in directory.rglob(f'{name}.ko'):
        return path.relative_to(directory)
    raise LabError(f'{name} is not a module in the kernel {kernel.flavour}')


@functools.cache
def dlm_modules(kernel, reverted=None, test_patch=None):
    """Build the DLM, GFS2 and vcs_dlm as the package does; return {file name: stripped contents}.

    reverted is a name for find_fix(), and test_patch one for find_test_patch().
    """
    options = ['-v', kernel.symbol_versions()]
    if reverted:
        options += ['-r', find_fix(kernel.release, reverted)]
    if test_patch:
        options += ['-p', find_test_patch(kernel, test_patch)]
    out = support.BUILD / '+'.join(filter(None, (f'dlm-{kernel.flavour}', reverted, test_patch)))
    support.run(DLM_BUILD, *options, kernel.tree, kernel.source(), out, env=support.ccache_env())
    return read_stripped_modules(out)


@functools.cache
def dlm_software(kernel, reverted):
    """Return a function for software= that replaces the DLM and GFS2, and adds vcs_dlm."""
    modules = dlm_modules(kernel, reverted)
    directory = f'lib/modules/{kernel.release}'
    dependencies = initramfs.module_files(kernel)[f'{directory}/modules.dep'] + (
        f'updates/vcs_dlm.ko: updates/vcs.ko {_stock_path(kernel, "dlm")}\n'.encode())

    def add_modules(archive):
        for name in 'dlm', 'gfs2':
            archive.add_file(installed_path(kernel, name), modules[f'{name}.ko'])
        archive.add_file(f'{directory}/updates/vcs_dlm.ko', modules['vcs_dlm.ko'])
        archive.add_file(f'{directory}/modules.dep', dependencies)
    return add_modules


@functools.cache
def san_module(kernel, name):
    """Build one of SAN_MODULES with its patches, and return its contents."""
    installed_path(kernel, name)
    source, (directory, prefix) = kernel.source(), SAN_MODULES[name]
    patches = sorted(series_directory(kernel.release).glob(f'????-{prefix}-*.patch'))
    key = hashlib.sha256(f'{kernel.tree} {source}'.encode())
    for path in patches:
        key.update(path.read_bytes())
    cache = support.cache_dir() / f'patched-{kernel.flavour}'
    module, work = cache / f'{name}-{key.hexdigest()[:12]}.ko', cache / name
    with support.locked(cache / f'{name}.lock'):
        if not module.exists():
            shutil.rmtree(work, ignore_errors=True)
            shutil.copytree(source / directory, work / directory)
            for patch in patches:
                apply(patch, work)
            support.run('make', '-C', kernel.tree, f'M={work / directory}', f'-j{os.cpu_count()}',
                        f'{name}.ko')
            support.run('strip', '-g', work / directory / f'{name}.ko')
            (work / directory / f'{name}.ko').rename(module)
            shutil.rmtree(work)
    return module.read_bytes()
