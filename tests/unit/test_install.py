# SPDX-License-Identifier: GPL-2.0-only
"""Test that the files from "make install" are usable, and that "make uninstall" removes them."""

import re
import shutil

import pytest

import support

pytestmark = pytest.mark.quick

TOOLS = support.TOP / 'tools'
MAKE = f'make -C {TOOLS} DESTDIR=$PWD/root PREFIX=/usr'
LIBVCS_FLAGS = ('$(PKG_CONFIG_PATH=root/usr/lib/pkgconfig PKG_CONFIG_SYSROOT_DIR=$PWD/root '
                'pkg-config --cflags --libs libvcs)')
CC = 'cc -std=gnu11 -Wall -Wextra -Werror -Wno-unused-parameter'


@pytest.fixture
def root(shell, tmp_path):
    shell(f'{MAKE} install')
    return tmp_path / 'root'


@pytest.mark.skipif(not shutil.which('systemd-analyze'), reason='systemd is not installed')
def test_systemd_accepts_the_units(shell, root):
    output = shell(f'systemd-analyze verify --man=no {root}/lib/systemd/system/*.service',
                   status=None)
    assert [line for line in output.splitlines() if 'is not executable' not in line] == []


def test_every_path_of_the_debian_packages_is_installed(shell, tmp_path):
    shell(f'{MAKE} install LIBDIR=/usr/lib/multiarch UNITDIR=/UNITDIR UDEVDIR=/UDEVDIR '
          'MODPROBEDIR=/MODPROBEDIR')
    patterns = {re.sub(r'\$\{env:(\w+)\}', r'\1', line.split()[0])
                for file in support.TOP.glob('debian/*.install')
                for line in file.read_text().splitlines() if line and not line.startswith('#')}
    # Like dh_install, search the source tree too. The package build adds the last two.
    missing = {pattern for pattern in patterns
               if not any([*(tmp_path / 'root').glob(pattern), *support.TOP.glob(pattern)])}
    assert patterns and missing <= {'packaging/dkms/dkms.conf', 'linux'}


def test_vcs_dlm_is_told_where_its_helper_is(shell, tmp_path):
    shell(f'{MAKE} install PREFIX=/opt/vcs')
    options = (tmp_path / 'root/lib/modprobe.d/vcs-dlm.conf').read_text()
    assert 'options vcs_dlm helper=/opt/vcs/sbin/vcs-dlmd\n' in options
    assert (tmp_path / 'root/opt/vcs/sbin/vcs-dlmd').exists()


@pytest.mark.usefixtures('root')
def test_manual_page_example_compiles(shell, write):
    page = (support.TOP / 'Documentation/man/libvcs.3.rst').read_text()
    example = re.search(r'\nEXAMPLE\n.*?::\n(.*?\n)\n\S', page, re.DOTALL)[1]
    write('example.c', example)
    shell(f'{CC} example.c {LIBVCS_FLAGS}')


def test_manual_pages_format_without_warnings(shell, root):
    pages = list(root.glob('usr/share/man/man?/*'))
    assert len(pages) == len(list(support.TOP.glob('Documentation/man/*.rst')))
    for page in pages:
        assert shell(f'groff -man -ww -z -Tutf8 {page}') == ''


def test_program_runs_with_the_installed_library(shell, root):
    shell(f'{CC} -D_GNU_SOURCE {support.TOP}/samples/bridge/lone.c {LIBVCS_FLAGS}')
    shell(f'LD_LIBRARY_PATH={root}/usr/lib ./a.out nonexistent 1', status=1)


def test_header_is_valid_cxx(shell, root):
    shell('echo "#include <libvcs.h>" | '
          f'clang-22 -x c++ -fsyntax-only -Wall -Werror -I{root}/usr/include/vcs -')


def test_uninstall_leaves_only_the_configuration_directory(shell, root):
    shell(f'{MAKE} uninstall')
    assert shell(f'cd {root} && find . ! -type d -o -name vcs') == './etc/vcs\n'


def test_build_without_corosync_headers_prints_a_notice(shell, write):
    wrapper = write('no-packages', '#!/bin/sh\n[ "$1" != --exists ] && exec pkg-config "$@"\n')
    assert 'skipping vcs-corosyncd' in shell(f'{MAKE} -n PKG_CONFIG={wrapper}')


@pytest.mark.parametrize('release', ['', '.', '..', '../x'])
def test_dkms_build_rejects_an_invalid_kernel_release(shell, write, release):
    # With these stubs, a broken script cannot remove anything.
    for command in 'rm', 'rmdir', 'mkdir', 'dkms', 'dpkg-query', 'update-grub':
        write(command, f'#!/bin/sh\necho "{command} $*"\n')
    assert f'{release}" is not a kernel release' in shell(
        f'{support.TOP}/packaging/dkms/dkms-build "{release}"')


@pytest.mark.slow
def test_modules_are_installed_and_removed(shell, tmp_path):
    support.run('make', '-C', support.TOP, 'modules')
    shell(f'DESTDIR=$PWD {support.SCRIPTS}/install')
    assert {path.name for path in tmp_path.rglob('*.ko*')} >= {'vcs.ko', 'vcs_cman.ko'}
    shell(f'DESTDIR=$PWD {support.SCRIPTS}/install -r')
    assert not list(tmp_path.rglob('*.ko*'))
