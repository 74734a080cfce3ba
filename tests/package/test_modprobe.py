# SPDX-License-Identifier: GPL-2.0-only
"""Debian's modprobe loads GFS2 only if it is the fixed module."""

import os
import subprocess

import pytest

import support
from lab import kernel, patched, process

pytestmark = pytest.mark.slow


@pytest.mark.parametrize('fixed', [True, False], ids=['fixed', 'stock'])
def test_only_the_fixed_gfs2_is_loaded(fixed, tmp_path):
    """The rule finds stand-ins in the PATH, so nothing is loaded into this machine's kernel."""
    uml = kernel.get('uml-plain')
    module = tmp_path / f'lib/modules/{uml.release}/gfs2.ko'
    module.parent.mkdir(parents=True)
    module.write_bytes(patched.dlm_modules(uml)['gfs2.ko'] if fixed else
                       patched.stock_module(uml, 'gfs2'))
    support.run(process.which('depmod'), '-b', tmp_path, uml.release)
    for name, script in (('modinfo', f'exec {process.which("modinfo")} -b {tmp_path} '
                                     f'-k {uml.release} "$@"'),
                         ('modprobe', 'echo loading "$@"'), ('logger', 'echo "$@"')):
        (tmp_path / name).write_text(f'#!/bin/sh\n{script}\n')
        (tmp_path / name).chmod(0o755)

    # A mount asks for the module by its alias.
    result = subprocess.run([process.which('modprobe'), '-d', tmp_path, '-S', uml.release, '-C',
                             support.TOP / 'packaging/modprobe', 'fs-gfs2'], check=False,
                            env={'PATH': f'{tmp_path}:{os.defpath}'}, capture_output=True, text=True)
    assert (result.returncode == 0) == fixed, result.stderr
    assert ('loading --ignore-install gfs2' if fixed else 'lacks the fixed gfs2') in result.stdout
