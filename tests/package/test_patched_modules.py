# SPDX-License-Identifier: GPL-2.0-only
"""The packages vcs-dlm-dkms and vcs-gfs2-dkms.

Each builds its module from a kernel's exact source, or leaves the stock module in use.
"""

import lzma
import re

import pytest

import support
from package import secure_boot
from package.overlay import (APT, add_apt_repository, add_dkms_module, install_dkms,
                             stock_kernel_release, vcsctl_check_output)

pytestmark = pytest.mark.xdist_group('packages')

INSTALL = f'INITRD=No {APT} --allow-downgrades --allow-change-held-packages install'
SIGNATURE_MARK = b'~Module signature appended~\n'
# The size of struct module_signature, whose last field is the length of the signature.
SIGNATURE_INFO_BYTES = 12
MODULE_VERSIONS = {'dlm': 'vcs2', 'gfs2': 'vcs1'}


class Kernel:
    """The kernel whose headers are installed. __init__() purges the kernel's image and source."""

    def __init__(self, machine, dkms_suite=None):
        self.machine = machine
        self.release = stock_kernel_release()
        self.image = f'linux-image-{self.release}'
        self.source = 'linux-source-' + re.match(r'\d+\.\d+', self.release)[0]
        self.version = machine.run(f"dpkg-query -Wf '${{Version}}' linux-headers-{self.release}")
        add_apt_repository(machine)
        install_dkms(machine, dkms_suite)
        machine.run(f'dpkg --purge --force-all linux-source {self.source} linux-image-amd64 '
                    f'{self.image}; depmod {self.release}')
        machine.run(f'{APT} install vcs-dkms vcs-tools; vcsctl cluster create alpha 192.0.2.1')

    def modinfo(self, field, module):
        return self.machine.run(f'modinfo -k {self.release} -F {field} {module}')

    def vcsctl_check(self, module):
        return vcsctl_check_output(self.machine, module.upper(), self.release)

    def assert_patched(self, module):
        assert '/updates/dkms/' in self.modinfo('filename', module)
        assert self.modinfo('version', module) == MODULE_VERSIONS[module]
        assert not self.vcsctl_check(module)

    def assert_stock(self, module, cause=None):
        assert f'/kernel/fs/{module}/' in self.modinfo('filename', module)
        assert not self.modinfo('version', module)
        expected = f'WARN .*{re.escape(cause)}.*' if cause else ''
        assert re.fullmatch(expected, self.vcsctl_check(module))

    def build_package(self, name, version, commands):
        """Build a package from the files that the commands create, and return its path."""
        self.machine.write(f'tmp/{name}_{version}/DEBIAN/control',
                           f'Package: {name}\nVersion: {version}\nArchitecture: all\n'
                           'Maintainer: nobody\nDescription: stand-in\n')
        self.machine.run(f'cd /tmp/{name}_{version}; {commands}; '
                         'find [a-z]* -type f | xargs md5sum >DEBIAN/md5sums; '
                         f'dpkg-deb -Znone --build . /tmp/{name}_{version}.deb')
        return f'/tmp/{name}_{version}.deb'

    def build_stub_image(self, version, release=None):
        """Build a stub kernel image package.

        The package has only a dlm.ko and a gfs2.ko, whose description is the package version.
        """
        release = release or self.release
        self.machine.write('tmp/stub.c', '__attribute__((section(".modinfo"))) '
                           f'const char info[] = "description={version}";\n')
        return self.build_package(
            f'linux-image-{release}', version,
            f'for module in dlm gfs2; do directory=lib/modules/{release}/kernel/fs/$module; '
            'mkdir -p $directory; gcc -c -o $directory/$module.ko /tmp/stub.c; done; '
            f'printf "#!/bin/sh\\ndepmod {release}\\n" >DEBIAN/postinst; chmod 755 DEBIAN/postinst')

    def build_stub_source(self, version):
        """Build a stub kernel source package with only the build machine's DLM and GFS2."""
        tarball = f'tmp/{self.source}.tar.xz'
        support.run('tar', '-cJf', self.machine.root / tarball, f'--transform=s,^,{self.source}/,',
                    '-C', support.run(support.SCRIPTS / 'kernel-source'),
                    'fs/dlm', 'fs/gfs2', 'include/trace/events/dlm.h')
        return self.build_package(self.source, version, f'mkdir -p usr/src; mv /{tarball} usr/src')


def check_module_signature(kernel, module):
    """Verify the module against the certificate that the administrator enrolls for Secure Boot."""
    machine, path = kernel.machine, kernel.modinfo('filename', module)
    machine.run(f'cp {path} /tmp/module')
    data = (machine.root / 'tmp/module').read_bytes()
    if path.endswith('.xz'):
        data = lzma.decompress(data)
    assert data.endswith(SIGNATURE_MARK)
    data = data.removesuffix(SIGNATURE_MARK)
    length, data = int.from_bytes(data[-4:], 'big'), data[:-SIGNATURE_INFO_BYTES]
    (machine.root / 'tmp/module').write_bytes(data[:-length])
    (machine.root / 'tmp/signature').write_bytes(data[-length:])
    machine.run('cd /tmp; openssl x509 -inform DER -in /var/lib/dkms/mok.pub -out mok.pem; '
                'openssl cms -verify -binary -inform DER -in signature -content module '
                '-nointern -certfile mok.pem -noverify -out /dev/null')
    assert kernel.modinfo('sig_key', module) == kernel.modinfo('sig_key', 'vcs')


def symbol_versions(kernel, option, module):
    output = kernel.machine.run(f'modprobe {option} {kernel.modinfo("filename", module)}')
    return {name: int(crc, 16) for crc, name in re.findall(r'^(0x\w+)\s+(dlm_\w+)', output, re.M)}


def check_gfs2_links_to_dlm(kernel):
    """Verify that the installed DLM exports the symbol versions that the installed gfs2.ko needs."""
    needed = symbol_versions(kernel, '--show-modversions', 'gfs2')
    assert 'dlm_lock' in needed
    assert needed.items() <= symbol_versions(kernel, '--show-exports', 'dlm').items()
    assert kernel.modinfo('filename', 'dlm') in kernel.machine.run(
        f'modprobe -S {kernel.release} --show-depends gfs2')


def check_secure_boot(machine, release, directory):
    with secure_boot.boot(machine, release, directory) as node:
        def assert_locked_down():
            assert node.run('mokutil --sb-state') == 'SecureBoot enabled'
            assert '[integrity]' in node.run('cat /sys/kernel/security/lockdown')

        # modprobe does not fall back to a stock module, although the kernel would accept it.
        assert_locked_down()
        for module in 'vcs', 'dlm', 'gfs2':
            assert 'Key was rejected by service' in node.run(f'! /sbin/modprobe {module}')
        report = node.run('! vcsctl check')
        for subject in 'module', 'DLM', 'GFS2':
            assert re.search(f'^FAIL +{subject} .*mokutil --import', report, re.M), report
        node.run('/sbin/modprobe configfs; '
                 f'/sbin/insmod /lib/modules/{release}/kernel/fs/dlm/dlm.ko*; '
                 'test -d /sys/module/dlm -a ! -e /sys/module/dlm/version')

        node.enroll_key()
        assert_locked_down()
        node.run('/sbin/modprobe -a vcs gfs2; rmmod gfs2; '
                 f'/sbin/insmod /lib/modules/{release}/kernel/fs/gfs2/gfs2.ko*; '
                 'grep -w gfs2 /proc/filesystems')
        assert node.run('cat /sys/module/dlm/version; ls /sys/module/dlm/holders') == 'vcs2\ngfs2'
        # The taint flag "O" marks an out-of-tree module. An unsigned module would also have "E".
        assert node.run('cat /sys/module/dlm/taint /sys/module/gfs2/taint') == 'O'
        report = node.run('vcsctl check || true')
        assert re.search('^OK +DLM +patched module vcs2 is loaded', report, re.M)
        assert re.search('^WARN +GFS2 .* the stock module is still loaded', report, re.M)

        report = node.run('rmmod gfs2; vcsctl check || true')
        assert re.search('^OK +GFS2 +patched module vcs1 is loaded', report, re.M)
        assert node.run('cat /sys/module/gfs2/taint') == 'O'


@pytest.mark.release
def test_patched_modules_load_with_secure_boot(machine, tmp_path):
    """Use Debian's real kernel image and source, and an initramfs that loads the DLM."""
    kernel = Kernel(machine)
    machine.run(f'{INSTALL} {kernel.image} vcs-dlm-dkms')
    kernel.assert_stock('dlm', f'apt-get install {kernel.source}={kernel.version}')
    machine.write('etc/initramfs-tools/conf.d/small', 'MODULES=list\nCOMPRESS=gzip\n')
    machine.write('etc/initramfs-tools/modules', 'dlm\n')
    machine.run(f'update-initramfs -c -k {kernel.release}')
    in_initramfs = f'lsinitramfs /boot/initrd.img-{kernel.release} | grep /dlm.ko'

    machine.run(f'{INSTALL} {kernel.source}={kernel.version}')
    kernel.assert_patched('dlm')
    kernel.assert_stock('gfs2')
    check_module_signature(kernel, 'dlm')
    check_gfs2_links_to_dlm(kernel)
    assert '/updates/dkms/' in machine.run(in_initramfs)

    machine.run(f'{INSTALL} vcs-gfs2-dkms')
    kernel.assert_patched('gfs2')
    check_module_signature(kernel, 'gfs2')
    check_gfs2_links_to_dlm(kernel)
    check_secure_boot(machine, kernel.release, tmp_path)

    machine.run(f'{APT} remove vcs-dlm-dkms')
    kernel.assert_stock('dlm')
    kernel.assert_patched('gfs2')
    check_gfs2_links_to_dlm(kernel)
    machine.run(f'{APT} remove vcs-gfs2-dkms')
    kernel.assert_stock('gfs2')
    assert '/updates/dkms/' not in machine.run(in_initramfs)
    assert not machine.run(f'dpkg --verify {kernel.image}')


@pytest.mark.parametrize('module, dkms_suite', [
    pytest.param('dlm', None, id='dlm-own', marks=pytest.mark.slow),
    pytest.param('dlm', 'trixie', marks=pytest.mark.release),
    pytest.param('gfs2', 'trixie', marks=pytest.mark.release)])
def test_module_is_patched_only_if_kernel_package_versions_match(machine, module, dkms_suite):
    package = f'vcs-{module}-dkms'
    building = f'{package}: building'
    kernel = Kernel(machine, dkms_suite)
    version, newer = kernel.version, f'{kernel.version}+1'
    image, source = kernel.build_stub_image(version), kernel.build_stub_source(version)
    newer_image, newer_source = kernel.build_stub_image(newer), kernel.build_stub_source(newer)
    machine.run(f'{INSTALL} {newer_image} {newer_source}')
    before = machine.list_new_files()

    machine.run(f'{INSTALL} {image} {package}')
    kernel.assert_stock(module, f'apt-get install {kernel.source}={version}')

    assert building in machine.run(f'{INSTALL} {source}')
    kernel.assert_patched(module)
    check_module_signature(kernel, module)

    assert building not in machine.run(f'{INSTALL} {newer_source}')
    kernel.assert_patched(module)

    # Upgrade the image without changing the kernel release. The stock module must then be that
    # of the new image, not the copy that DKMS saved from the old image.
    machine.run(f'{INSTALL} {newer_image}')
    kernel.assert_stock(module, 'the kernel headers do not have')
    assert kernel.modinfo('description', module) == newer

    machine.run(f'{APT} purge {package}')
    assert machine.list_new_files() == before
    machine.run(f'! ls -d /var/lib/vcs/{module} && ! ls -d /var/lib/dkms/vcs-{module}')


@pytest.mark.release
def test_build_failure_keeps_stock_dlm(machine):
    kernel = Kernel(machine)
    build = '/usr/lib/vcs/dlm-dkms-build'
    source = kernel.build_stub_source(kernel.version)
    machine.run(f'{INSTALL} {source} vcs-dlm-dkms '
                f'{kernel.build_stub_image("6.5.1-1", "6.5.0-1-amd64")}')
    assert 'no patches for Linux 6.5' in vcsctl_check_output(machine, 'DLM', '6.5.0-1-amd64')
    machine.run(f'{APT} purge linux-image-6.5.0-1-amd64; rm -rf /lib/modules/6.5.0-1-amd64')

    machine.run(f'echo >>/usr/src/{kernel.source}.tar.xz')
    machine.run(f'{INSTALL} {kernel.build_stub_image(kernel.version)}')
    kernel.assert_stock('dlm', 'cannot unpack')

    machine.run('for series in /usr/src/vcs-dlm-*/patches/linux/*; do '
                'echo broken >$series/9999-dlm-broken.patch; done')
    machine.run(f'{INSTALL} --reinstall {source}')
    kernel.assert_stock('dlm', 'the build failed')
    assert 'does not apply' in machine.run(f'cat /var/lib/vcs/dlm/log/{kernel.release}')
    assert not machine.run('dpkg --audit')
    assert vcsctl_check_output(machine, 'module', kernel.release) == ''

    # The build works even after the source package of an installed kernel has been purged. The
    # build also works if another DKMS module fails and thereby aborts the installation of the
    # headers.
    machine.run(f'{APT} purge {kernel.source}; rm /usr/src/vcs-dlm-*/patches/linux/*/9999-*')
    add_dkms_module(machine, 'broken', {
        'Kbuild': '$(error broken)\n',
        'dkms.conf': 'PACKAGE_NAME=broken\nPACKAGE_VERSION=1.0\nAUTOINSTALL=yes\n'
                     'BUILT_MODULE_NAME[0]=broken\nDEST_MODULE_LOCATION[0]=/updates/dkms\n'})
    machine.run(f'! {INSTALL} --reinstall linux-headers-{kernel.release}')
    kernel.assert_patched('dlm')
    machine.run('dkms remove broken/1.0 --all; dpkg --configure --pending')

    # Simulate a power failure that has left the module file empty.
    machine.run(f': >{kernel.modinfo("filename", "dlm")}')
    assert build in kernel.vcsctl_check('dlm')
    machine.run(build)
    kernel.assert_patched('dlm')

    machine.run(f'{APT} purge {kernel.image}')
    assert not machine.run('find /var/lib/vcs/dlm ! -type d')
