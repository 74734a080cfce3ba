# SPDX-License-Identifier: GPL-2.0-only
"""Modules of the kernel itself, rebuilt with the patches in patches/linux."""

import functools
import hashlib
import os
import pathlib
import shutil

import support

from .errors import LabError
from .kernel import read_stripped_modules

PATCHES = support.TOP / 'patches/linux'
TEST_PATCHES = support.TOP / 'tests/cluster/patches/linux'
MODULE_BUILD = support.SCRIPTS / 'patched-module-build'
DLM_TRACE_HEADER = 'include/trace/events/dlm.h'
# The path of vcs_dlm on a host. It is outside /lib/modules, so load it with insmod.
VCS_DLM = '/usr/lib/vcs_dlm.ko'

# For each module: its directory in the kernel source, and the subject prefix of its patches.
MODULES = {
    'dlm': ('fs/dlm', 'dlm'),
    'gfs2': ('fs/gfs2', 'gfs2'),
    'dm-mod': ('drivers/md', 'dm'),
    'target_core_mod': ('drivers/target', 'scsi-target'),
}


def series_directory(release):
    """Return the directory with the patches for a kernel release, as MODULE_BUILD does."""
    major, minor, *_ = release.split('.')
    return PATCHES / ('mainline' if int(major) >= 7 else f'{major}.{minor}')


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
    directory = kernel.module_directory()
    for path in directory.rglob(f'{name}.ko'):
        return f'/lib/modules/{kernel.release}/{path.relative_to(directory)}'
    raise LabError(f'{name} is not a module in the kernel {kernel.flavour}')


@functools.cache
def build(kernel, name, with_fixes=True, test_patch=None, as_packaged=True):
    """Build a patched kernel module and return its contents.

    With as_packaged, the DLM and GFS2 are built as vcs-dlm-dkms and vcs-gfs2-dkms build them.
    Otherwise, with_fixes selects all of the module's patches, and test_patch is in TEST_PATCHES.
    """
    installed_path(kernel, name)
    source = kernel.source()
    patches = sorted(series_directory(kernel.release).glob(f'????-{MODULES[name][1]}-*.patch'))
    if not patches:
        raise LabError(f'{PATCHES} has no patch for {name} in Linux {kernel.release}')
    patches = [*(patches if with_fixes else []),
               *([find_test_patch(kernel, test_patch)] if test_patch else [])]
    key = hashlib.sha256(f'{kernel.tree} {source} {as_packaged}'.encode())
    for path in MODULE_BUILD, *patches:
        key.update(path.read_bytes())
    cache = support.cache_dir() / f'patched-{kernel.flavour}'
    module = cache / f'{name}-{key.hexdigest()[:12]}.ko'
    with support.locked(cache / f'{name}.lock'):
        if not module.exists():
            # Use the same path for every build, so that ccache can reuse the objects.
            work = cache / name
            shutil.rmtree(work, ignore_errors=True)
            if name in ('dlm', 'gfs2') and as_packaged:
                support.run(MODULE_BUILD, name, kernel.tree, source, work)
                built = work / f'{name}.ko'
            else:
                built = _compile(kernel, name, source, patches, work)
            support.run('strip', '-g', built)
            built.rename(module)
            shutil.rmtree(work)
    return module.read_bytes()


def kernel_dlm_modules(kernel, patch=None):
    """Build vcs_dlm, the DLM and GFS2, and return {file name: stripped contents}.

    patch names an additional patch in TEST_PATCHES.
    """
    options, flavour = [], kernel.flavour
    if patch:
        options, flavour = ['-p', find_test_patch(kernel, patch)], f'{flavour}+{patch}'
    return read_stripped_modules(pathlib.Path(support.run(
        support.SCRIPTS / 'kernel-dlm-build', *options, '-s', kernel.source(),
        '-v', kernel.symbol_versions(), flavour, kernel.tree)))


@functools.cache
def kernel_dlm(kernel):
    """Return a function for software= that adds vcs_dlm, and a DLM and GFS2 with the RFC series."""
    modules = kernel_dlm_modules(kernel)

    def add_modules(archive):
        for name in 'dlm', 'gfs2':
            archive.add_file(installed_path(kernel, name), modules[f'{name}.ko'])
        archive.add_file(VCS_DLM, modules['vcs_dlm.ko'])
    return add_modules


def _compile(kernel, name, source, patches, work):
    """Apply the patches to a copy of the module's source, build it, and return the .ko path."""
    directory = MODULES[name][0]
    shutil.copytree(source / directory, work / directory)
    # The DLM's trace header includes fs/dlm/dlm_internal.h by a relative path. Copy the trace
    # header too, so that it includes the patched file.
    (work / DLM_TRACE_HEADER).parent.mkdir(parents=True)
    shutil.copyfile(source / DLM_TRACE_HEADER, work / DLM_TRACE_HEADER)
    for patch in patches:
        apply(patch, work)
    uml = 'CONFIG_UML=y' in (kernel.tree / '.config').read_text().splitlines()
    support.run('make', '-C', kernel.tree, f'M={work / directory}', f'-j{os.cpu_count()}',
                f'NOSTDINC_FLAGS=-nostdinc -I{work}/include', *(['ARCH=um'] if uml else []),
                f'{name}.ko')
    return work / directory / f'{name}.ko'
