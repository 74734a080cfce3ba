# SPDX-License-Identifier: GPL-2.0-only
"""The scripts of vcs-dlmd put vcs-gfs2-guard in place of the programs of gfs2-utils, and back."""

import re

import pytest

import support

pytestmark = pytest.mark.quick

PROGRAMS = re.findall(r'^\t\{ "([\w.]+)",',
                      (support.TOP / 'tools/vcs-gfs2-guard/programs.c').read_text(), re.MULTILINE)
INSTALL_UTILS = 'dpkg --root=$PWD/root --force-not-root --log=/dev/null -i utils.deb'


def script(name, arguments):
    return f'DPKG_ROOT=$PWD/root sh {support.TOP}/debian/vcs-dlmd.{name} {arguments}'


@pytest.mark.parametrize('removal', ['remove', 'upgrade 1.0.0~rc1'])
@pytest.mark.parametrize('utils_first', [True, False], ids=['utils-first', 'utils-last'])
def test_programs_are_guarded_until_the_package_goes(shell, write, tmp_path, utils_first, removal):
    shell('umask 022; mkdir -p utils/DEBIAN {utils,root}/usr/sbin root/var/lib/dpkg')
    write('utils/DEBIAN/control', 'Package: gfs2-utils\nVersion: 1\nArchitecture: all\n'
                                  'Maintainer: nobody\nDescription: stand-in\n')
    write('udevadm', '#!/bin/sh\n')
    for program in PROGRAMS:
        write(f'utils/usr/sbin/{program}', program)
    shell('dpkg-deb --root-owner-group -b utils utils.deb')

    def installed():
        return {path.name: str(path.readlink()) if path.is_symlink() else path.read_text()
                for path in (tmp_path / 'root/usr/sbin').iterdir()}

    guarded = {name: 'vcs-gfs2-guard' for name in PROGRAMS}
    guarded |= {f'{name}.distrib': name for name in PROGRAMS}
    if utils_first:
        shell(INSTALL_UTILS)
    shell(script('postinst', 'configure'))
    for command in INSTALL_UTILS, script('postrm', 'upgrade 9'), script('postinst', 'configure'):
        shell(command)
        assert installed() == guarded
    shell(script('postrm', removal))
    assert PROGRAMS and installed() == {name: name for name in PROGRAMS}
