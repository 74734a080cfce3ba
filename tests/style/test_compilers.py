# SPDX-License-Identifier: GPL-2.0-only
"""The code compiles without warnings: gcc, sparse, clang, other kernels and arm64."""

import os
import pathlib
import platform
import re

import pytest

import support
from style.files import assert_no_findings, is_userspace, kernel_source, run_checkers, tracked_files
from support import TOP

pytestmark = pytest.mark.slow

INCLUDES = 'include/uapi include tools tools/libvcs cman_plugin/proto'.split()
SIMULATOR_INCLUDES = '. tests/model/sim tests/model/sim/kernel include vcs cman_plugin/proto'.split()
# Warnings that Kbuild disables even with W=1.
KERNEL_EXEMPTIONS = ['-Wno-unused-parameter', '-Wno-missing-field-initializers']
LIBRARIES = 'libnl-3.0 libnl-genl-3.0 jansson libsystemd mount smartcols cmocka libxml-2.0'.split()


def build_with_checks(tree, *command):
    """Build with W=1 and sparse, and fail on any warning.

    -Werror leaves no object for a file with a warning, so the next run reports the warning again.
    """
    log = run_checkers(tree, [*command, '-k', 'W=1', 'C=2', 'CF=-D__CHECK_ENDIAN__',
                              'KCFLAGS=-Werror'])
    # Ignore the warning about a different compiler: Debian updates gcc after building a kernel.
    assert_no_findings(line for line in log if 'the compiler differs from' not in line and
                       re.search(r'(warning|error|WARNING|ERROR)[: ]|^[\w-]+-build: ', line))
    assert any(line.startswith('  CHECK ') for line in log), 'sparse did not run'


def test_vcs_dlm_passes_gcc_and_sparse():
    """Compile vcs_dlm against the patched headers, but do not link it against the DLM."""
    kdir = support.run(support.SCRIPTS / 'kernel-headers', '-d')
    build_with_checks(TOP, 'scripts/dlm-build', kdir, kernel_source(), support.BUILD / 'dlm-style',
                      'vcs_dlm/')


def test_modules_pass_gcc_and_sparse(tree=TOP):
    kdir = support.run(support.SCRIPTS / 'kernel-headers')
    separate = [os.path.dirname(name) for name in
                tracked_files(tree, 'tests/*Kbuild', ':!tests/kunit')]
    for directory in '.', *separate:
        build_with_checks(tree, 'scripts/module-build', '-m', directory, 'style', kdir)
    modules = list((tree / 'build/style').rglob('*.ko'))
    assert modules
    assert all('GCC:' in support.run('readelf', '-p', '.comment', path) for path in modules)


def test_readme_example_module_builds(tmp_path):
    source, = re.findall(r'^```c\n(.*?)^```', (TOP / 'README.md').read_text(), re.M | re.S)
    (tmp_path / 'my.c').write_text(source)
    (tmp_path / 'Kbuild').write_text(f'obj-m += my.o\nccflags-y += -I{TOP}/include\n')
    kdir = support.run(support.SCRIPTS / 'kernel-headers')
    flags = 'W=1', 'KCFLAGS=-Werror'
    modules = support.run(support.SCRIPTS / 'module-build', 'style', kdir, *flags)
    support.run('make', '-C', kdir, f'M={tmp_path}', *flags,
                f'KBUILD_EXTRA_SYMBOLS={modules}/Module.symvers', 'modules')
    assert b'depends=vcs\0' in (tmp_path / 'my.ko').read_bytes()


def model_compiler_flags():
    """Map the files that tests/model compiles against its kernel shim to their flags."""
    out = support.BUILD / 'style-model'
    support.make('tests/model', f'out={out}', out / 'include/.made')
    commands = support.run('make', '-nB', '-C', 'tests/model', f'out={out}', 'CC=compile')
    kept = '-D', '-I', '-Wno-', '-std='
    return {name: [flag for flag in flags.split() if flag.startswith(kept)]
            for flags, name in re.findall(rf'^compile (.*) -c -o \S+ {TOP}/(tests/\S+)$',
                                          commands, re.MULTILINE)}


def test_userspace_has_no_clang_warnings(tree=TOP):
    """Also check cman's protocol code, which the simulator compiles for user space."""
    default = ['-std=gnu23', '-D_GNU_SOURCE=', *(f'-I{path}' for path in INCLUDES),
               *support.run('pkg-config', '--cflags', *LIBRARIES).split()]
    special = model_compiler_flags()
    for flags in special.values():
        if '-D__KERNEL__' in flags:
            flags += KERNEL_EXEMPTIONS
    for name in tracked_files(tree, 'tests/model/sim/*.c', 'tests/bench/protocol/*.c'):
        special[name] = [*(f'-I{path}' for path in SIMULATOR_INCLUDES), '-D_GNU_SOURCE']
    # Use the same flags as tests/unit/Makefile.
    for name in tracked_files(tree, 'tests/unit/*.c'):
        special[name] = ['-Itests/unit', '-Wno-unused-parameter', *default]
    assert_no_findings(run_checkers(tree, *(
        ['clang-22', '-std=gnu11', '-O1', '-Wall', '-Wextra', '-fsyntax-only', name,
         *special.get(name, [f'-iquote{os.path.dirname(name)}/..', *default])]
        # The programs in tests/stored are compiled against earlier releases.
        for name in tracked_files(tree, '*.c', ':!tests/stored')
        if is_userspace(tree, name) or name.startswith('cman_plugin/proto/'))))


def run_script_or_skip(script, *arguments):
    try:
        return support.run(support.SCRIPTS / script, *arguments)
    except support.CommandFailed as error:
        if error.status == support.EXIT_UNAVAILABLE:
            pytest.skip(error.output.splitlines()[-1])
        raise


@pytest.mark.parametrize('suite', [
    suite for suite in ('bookworm', 'trixie', 'sid')
    if suite != platform.freedesktop_os_release().get('VERSION_CODENAME')])
def test_modules_build_for_other_debian_kernels(suite):
    run_script_or_skip('newer-modules', suite)


def test_modules_and_tools_build_for_arm64():
    modules, tools = map(pathlib.Path, run_script_or_skip('arm64-build').split()[-2:])
    for path in (modules / 'vcs/vcs.ko', modules / 'reserve_plugin/vcs_reserve.ko',
                 tools / 'vcsctl', tools / 'vcs-corosyncd', tools / 'vcs-guestd'):
        assert 'AArch64' in support.run('readelf', '-h', path)
