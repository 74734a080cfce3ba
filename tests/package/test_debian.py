# SPDX-License-Identifier: GPL-2.0-only
"""The Debian packages pass lintian, and can be installed, upgraded and purged."""

import os
import re

import pytest

import support
from package.overlay import (APT, add_apt_repository, add_dkms_module, install_dkms,
                             stock_kernel_release, vcsctl_check_output)
from stack.debian import guide

# Run on one worker, so that the first test compiles the modules and the others hit ccache.
pytestmark = [pytest.mark.slow, pytest.mark.xdist_group('packages')]

IMAGE_HOOKS = 'run-parts --exit-on-error --regex dkms /etc/kernel/postinst.d --arg'
HEADER_HOOKS = 'run-parts --exit-on-error /etc/kernel/header_postinst.d --arg'

BUILDING = 'api/building.rst'

CONSUMER = '''#include <linux/module.h>
#include <linux/vcs.h>

static int __init my_init(void)
{
	vcs_view_put(NULL);
	return 0;
}
module_init(my_init);
MODULE_DESCRIPTION("Uses a symbol of the cluster API");
MODULE_LICENSE("GPL");
'''


def test_packages_pass_lintian():
    support.run('lintian', '--allow-root', '--fail-on', 'error,warning',
                *support.debian_packages().glob('*.changes'))


def check_missing_headers_advice(machine):
    """Verify that vcsctl advises installing the running kernel's headers if they are missing."""
    running = os.uname().release
    machine.run(f'mkdir -p /lib/modules/{running}/kernel; {HEADER_HOOKS} {running}')
    assert f'apt-get install linux-headers-{running}' in machine.run('! vcsctl status')
    machine.run(f'rm -r /lib/modules/{running}')


def check_secure_boot_advice(machine, release):
    """Verify that vcsctl explains key enrollment if modprobe rejects the module's signature."""
    # vcsctl looks for the modules of the running kernel.
    link = f'/lib/modules/{os.uname().release}'
    machine.run(f'[ -e {link} ] || ln -s {release} {link}')
    machine.write('tmp/kmod', '#!/bin/sh\necho "Key was rejected by service"\nexit 1\n')
    machine.run('chmod 755 /tmp/kmod; mount --bind /tmp/kmod /usr/bin/kmod')
    assert 'mokutil --import /var/lib/dkms/mok.pub' in machine.run('! vcsctl status')
    machine.run(f'umount /usr/bin/kmod; [ ! -L {link} ] || rm {link}')
    assert 'Enroll MOK' in machine.run('cd /usr/share/doc/vcs-dkms; cat secure-boot.rst')


def check_report_has_no_secrets(machine):
    machine.write('etc/vcs/fence.conf', '[default]\nagent = /bin/true\n'
                  'option.password = correcthorse\noption.ip = 192.0.2.9\n')
    machine.write('var/lib/vcs/not-built/1.2.3', 'login correcthorse refused\n')
    machine.run('vcsctl cluster create alpha 192.0.2.1 192.0.2.2')
    report = machine.run('vcsctl report')
    for text in 'agent = /bin/true', 'address = 192.0.2.1', 'login *** refused':
        assert text in report
    assert 'correcthorse' not in report
    assert machine.run('cat /etc/vcs/alpha.key') not in report


def check_failed_module_build_is_not_fatal(machine, release):
    """Verify that the hook and dpkg-reconfigure report a failed module build, but succeed.

    Truncate vcs.ko, as a power failure might, to force a rebuild. Break the sources so that the
    rebuild fails.
    """
    machine.run("echo '$(error broken)' >>$(echo /usr/src/vcs-[0-9]*/Kbuild); "
                f': >$(modinfo -k {release} -n vcs)')
    assert 'the build failed' in machine.run(f'{HEADER_HOOKS} {release}')
    assert 'the build failed' in machine.run('dpkg-reconfigure vcs-dkms')


def test_install_upgrade_and_purge(machine):
    """Install, upgrade and purge in one test, so that DKMS compiles the modules only once."""
    release = stock_kernel_release()
    packages = machine.run("sed -n 's/^Package: //p' /mnt/Packages | xargs")
    add_apt_repository(machine)
    # DKMS 3.2 runs depmod only for a kernel that already has a module index, so create one.
    machine.run(f'depmod {release}')
    # Install the dependencies before recording the file list, because the purge does not remove
    # dependencies.
    machine.run(f'{APT} install corosync dkms')
    before = machine.list_new_files()

    machine.run(f'{APT} install {packages}')
    machine.run(f'modinfo -k {release} vcs vcs_cman vcs_userbridge vcs_reserve; vcsctl --version')
    assert 'panic_on_oops = 1' in machine.run('cat /usr/lib/sysctl.d/60-vcs.conf')
    # The manual's scripts and fonts are links to the files of other packages.
    assert not machine.run('cd /usr/share/doc/vcs-doc/html; test -s index.html; find -xtype l')
    if os.uname().release != release:
        check_missing_headers_advice(machine)
    check_secure_boot_advice(machine, release)
    check_report_has_no_secrets(machine)
    # Skip vcs-dkms, whose upgrade would only compile the modules again.
    machine.run(f'{APT} install --reinstall vcs-tools vcs-dlmd vcs-guestd vcs-corosyncd libvcs6')
    check_failed_module_build_is_not_fatal(machine, release)

    machine.run(f'{APT} purge {packages}')
    assert machine.list_new_files() == before


def prepare_external_module(machine, release):
    """Create /tmp/my as the manual describes, and return the command that builds it."""
    kbuild, (command,) = guide(BUILDING, 'Building a module')
    machine.write('tmp/my/Kbuild', '\n'.join([*kbuild, '']))
    machine.write('tmp/my/my.c', CONSUMER)
    return f'(cd /tmp/my; {command.replace("$(uname -r)", release)})'


def check_out_of_tree_builds(machine, release):
    build = prepare_external_module(machine, release)
    machine.run('cp -r /tmp/my /tmp/nested; echo obj-m += sub/ >>/tmp/nested/Kbuild')
    machine.write('tmp/nested/sub/Kbuild', 'obj-m += inner.o\n')
    machine.write('tmp/nested/sub/inner.c', CONSUMER)
    machine.run(build)
    machine.run('cp -r /usr/src/vcs/samples/* /tmp')
    for directory in 'nested', 'template', 'gfslike':
        machine.run(build.replace('/tmp/my', f'/tmp/{directory}'))
    for module in 'my/my', 'nested/sub/inner', 'template/consumer_template', 'gfslike/minigfs':
        assert 'vcs' in machine.run(f'modinfo -F depends /tmp/{module}.ko').split(',')
    machine.run('cd /tmp/gfslike; cc -o mkfs.minigfs mkfs.c -lz')
    for program in 'group/address.c', 'bridge/lone.c':
        machine.run(f'cd /tmp; cc {program} $(pkg-config --cflags --libs libvcs)')


@pytest.mark.parametrize('suite', [
    pytest.param(None, id='own'),
    *(pytest.param(suite, marks=pytest.mark.release) for suite in ('bookworm', 'trixie'))])
def test_new_kernel_gets_modules_despite_broken_dkms_module(machine, suite):
    """A new kernel gets the VCS modules although an unrelated DKMS module fails to build.

    A third DKMS module depends on VCS, as building.rst describes, and must be built as well.
    """
    release = stock_kernel_release()
    modules = f'/lib/modules/{release}'
    add_apt_repository(machine)
    install_dkms(machine, suite)
    machine.run(f'mv {modules} /tmp/modules')
    machine.run(f'{APT} install vcs-dkms vcs-tools libvcs-dev')
    machine.run('vcsctl cluster create alpha 192.0.2.1')
    (copy_sample, _), = guide(BUILDING, 'Building with DKMS')
    machine.run(f'{copy_sample}; dkms add vcs-template/1.0')
    add_dkms_module(machine, 'broken', {
        'Kbuild': '$(error broken)\n',
        'dkms.conf': 'PACKAGE_NAME=broken\nPACKAGE_VERSION=1.0\nAUTOINSTALL=yes\n'
                     'BUILT_MODULE_NAME[0]=broken\nDEST_MODULE_LOCATION[0]=/updates/dkms\n'})

    # Simulate a kernel installation that was interrupted after unpacking, before any hook ran.
    machine.run(f'mv /tmp/modules {modules}; mkdir -p {modules}/kernel; depmod {release}')
    report = vcsctl_check_output(machine, 'module', release)
    assert 'VCS is not built for Linux' in machine.run(
        f'! {prepare_external_module(machine, release)}')

    assert 'broken' in machine.run(f'! {HEADER_HOOKS} {release}')
    machine.run(f'modinfo -k {release} vcs vcs_cman vcs_userbridge vcs_reserve')
    for module in 'vcs_template', 'consumer_template':
        assert machine.run(f'modinfo -k {release} -F depends {module}') == 'vcs'
    assert re.match('FAIL .*/usr/lib/vcs/dkms-build', report)
    assert not vcsctl_check_output(machine, 'module', release)

    check_out_of_tree_builds(machine, release)

    # The VCS hook for a kernel image also runs before the DKMS hook, and reports a failed build.
    machine.run("echo '$(error broken)' >>$(echo /usr/src/vcs-[0-9]*/Kbuild); "
                f': >$(modinfo -k {release} -n vcs)')
    assert 'the build failed' in machine.run(f'! {IMAGE_HOOKS} {release}')
    assert re.match('FAIL .*the build failed', vcsctl_check_output(machine, 'module', release))
