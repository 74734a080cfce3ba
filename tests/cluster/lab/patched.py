# SPDX-License-Identifier: GPL-2.0-only
"""Modules of the kernel itself, rebuilt with the patches in patches/linux."""

import functools
import hashlib
import shutil

import support

from .errors import LabError

PATCHES = support.TOP / 'patches/linux'
DLM_BUILD = support.SCRIPTS / 'dlm-build'


def installed_path(kernel, name):
    """Return the path in a host of the module that the patched one replaces."""
    directory = kernel.module_directory()
    for path in directory.rglob(f'{name}.ko'):
        return f'/lib/modules/{kernel.release}/{path.relative_to(directory)}'
    raise LabError(f'{name} is not a module in the kernel {kernel.flavour}')


@functools.cache
def build(kernel, name):
    """Return the contents of the stripped module."""
    installed_path(kernel, name)
    source = kernel.source()
    key = hashlib.sha256(f'{kernel.tree} {source}'.encode())
    for path in DLM_BUILD, *sorted(PATCHES.glob(f'*/????-{name}-*.patch')):
        key.update(path.read_bytes())
    cache = support.cache_dir() / f'patched-{kernel.flavour}'
    module = cache / f'{name}-{key.hexdigest()[:12]}.ko'
    with support.locked(cache / f'{name}.lock'):
        if not module.exists():
            # The same path for every build lets ccache reuse the objects.
            work = cache / name
            support.run(DLM_BUILD, kernel.tree, source, work)
            support.run('strip', '-g', work / f'{name}.ko')
            (work / f'{name}.ko').rename(module)
            shutil.rmtree(work)
    return module.read_bytes()
