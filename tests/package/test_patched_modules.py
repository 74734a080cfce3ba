# SPDX-License-Identifier: GPL-2.0-only
"""The package vcs-dlm-dkms, which builds the fixed DLM and GFS2, and vcs_dlm."""

import lzma
import pathlib
import re
import shutil
import tempfile

import pytest

import support
from package import secure_boot
from package.overlay import (APT, ONLY_VCS, add_apt_repository, add_dkms_module, install_dkms,
                             stock_kernel_release, vcsctl_check_output)
from style.test_compilers import run_script_or_skip

pytestmark = pytest.mark.xdist_group('packages')

INSTALL = f'INITRD=No {APT} --allow-downgrades --allow-change-held-packages install'
BUILD = '/usr/lib/vcs/dlm-dkms-build'
SIGNATURE_MARK = b'~Module signature appended~\n'
# The size of struct module_signature, whose last field is the length of the signature.
SIGNATURE_INFO_BYTES = 12
PATCH_LEVEL = 'vcs4'
# The last version in which vcs-gfs2-dkms has a module.
RC1_COMMIT = '7275805d'

# stub-modules VERSION PATH...: create modules without code, which saves their compilation.
STUB_MODULES = '''version=$1; shift
for path; do
    mkdir -p "$(dirname "$path")"
    echo "__attribute__((section(\\".modinfo\\"))) const char info[] = \\"$version\\";" |
        gcc -x c -c -o "$path.ko" -
done
'''


class Kernel:
    """A kernel with headers. __init__() purges the build machine's kernel image and source."""

    def __init__(self, machine, dkms_suite=None):
        self.machine = machine
        self.release = stock_kernel_release()
        self.image = f'linux-image-{self.release}'
        self.source = 'linux-source-' + re.match(r'\d+\.\d+', self.release)[0]
        self.version = machine.run(f"dpkg-query -Wf '${{Version}}' linux-headers-{self.release}")
        add_apt_repository(machine)
        install_dkms(machine, dkms_suite)
        machine.write('tmp/stub-modules', STUB_MODULES)
        machine.run(f'dpkg --purge --force-all linux-source {self.source} linux-image-amd64 '
                    f'{self.image}; depmod {self.release}; {APT} install nftables')

    def install(self, packages):
        output = self.machine.run(f'{INSTALL} {packages}')
        self.machine.run('[ -e /etc/vcs/alpha.conf ] || vcsctl cluster create alpha 192.0.2.1')
        return output

    def modinfo(self, field, module):
        return self.machine.run(f'modinfo -k {self.release} -F {field} {module}')

    def vcsctl_check(self):
        return vcsctl_check_output(self.machine, 'DLM', self.release)

    def assert_fixed(self, finding=''):
        for module in 'dlm', 'gfs2':
            assert self.modinfo('version', module) == PATCH_LEVEL
        assert set(self.modinfo('depends', 'vcs_dlm').split(',')) >= {'dlm', 'vcs'}
        assert re.fullmatch(finding, self.vcsctl_check())

    def assert_stock(self):
        for module in 'dlm', 'gfs2':
            assert f'/kernel/fs/{module}/' in self.modinfo('filename', module)
        self.machine.run(f'! modinfo -k {self.release} vcs_dlm')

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
        """Build a kernel image package that has only an empty vmlinuz, dlm.ko and gfs2.ko.

        The description of the modules is the package version.
        """
        release = release or self.release
        directory = f'lib/modules/{release}/kernel/fs'
        return self.build_package(
            f'linux-image-{release}', version,
            f'sh /tmp/stub-modules description={version} {directory}/dlm/dlm '
            f'{directory}/gfs2/gfs2; mkdir -p boot; : >boot/vmlinuz-{release}; '
            f'printf "#!/bin/sh\\ndepmod {release}\\n" >DEBIAN/postinst; chmod 755 DEBIAN/postinst')

    def build_stub_source(self, version, change=':'):
        """Build a kernel source package with only the build machine's DLM and GFS2."""
        files = ' '.join(support.run(support.SCRIPTS / 'dlm-build', '-f').split())
        return self.build_package(
            self.source, version,
            f'mkdir -p usr/src/{self.source}; (cd usr/src/{self.source}; '
            f'tar -C {support.run(support.SCRIPTS / "kernel-source")} -c {files} | tar -x; '
            f'{change}; cd ..; '
            f'XZ_OPT=-0 tar --remove-files -cJf {self.source}.tar.xz {self.source})')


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
    if 'modversions' in kernel.modinfo('vermagic', 'gfs2'):
        needed = symbol_versions(kernel, '--show-modversions', 'gfs2')
    else:
        undefined = kernel.machine.run(f'nm -u {kernel.modinfo("filename", "gfs2")}')
        needed = dict.fromkeys(re.findall(r'\bdlm_\w+', undefined), 0)
    assert 'dlm_lock' in needed
    assert needed.items() <= symbol_versions(kernel, '--show-exports', 'dlm').items()
    assert kernel.modinfo('filename', 'dlm') in kernel.machine.run(
        f'modprobe -S {kernel.release} --show-depends gfs2')


def install_grub(machine):
    """Install GRUB's configuration generator, with a stand-in for the program that reads disks."""
    machine.run(f'{APT} install grub2-common; mkdir -p /boot/grub; rm -f /boot/vmlinuz-*; '
                'find /etc/grub.d -type f ! -name 00_header ! -name 10_linux -delete')
    machine.write('usr/sbin/grub-probe', '#!/bin/sh\necho stand-in\n')
    machine.write('etc/default/grub', 'GRUB_DEFAULT=0\nGRUB_TERMINAL=console\n')
    machine.run('update-grub')


def grub_default_release(machine):
    """Follow the default in grub.cfg to its menu entry, and return the release of that kernel."""
    menu = machine.run('cat /boot/grub/grub.cfg')
    default, = re.findall(r'^ *set default="([^$].*?|0)"$', menu, re.M)
    for entry in default.split('>') if default != '0' else ():
        menu = menu[menu.index(f"$menuentry_id_option '{entry}' {{"):]
    return re.search(r'^\s*linux\s+\S*vmlinuz-(\S+)', menu, re.M)[1]


def check_kernel_without_a_series(kernel):
    machine, newer = kernel.machine, '6.99.0-1-amd64'
    output = kernel.install(kernel.build_stub_image('6.99.1-1', newer))
    assert f'CANNOT MOUNT GFS2 with kernel {newer}' in output
    assert grub_default_release(machine) == kernel.release
    assert re.match(f'WARN .*GRUB boots kernel {re.escape(kernel.release)}, .*no patches for',
                    vcsctl_check_output(machine, 'DLM', newer))

    # The administrator's choice takes precedence.
    machine.run('echo GRUB_DEFAULT=1 >/etc/default/grub.d/1.cfg; update-grub')
    assert re.match('FAIL .*no patches for', vcsctl_check_output(machine, 'DLM', newer))
    machine.run(f'rm /etc/default/grub.d/1.cfg; update-grub; {APT} purge linux-image-{newer}; '
                f'rm -rf /lib/modules/{newer}')
    assert 'set default="0"' in machine.run('cat /boot/grub/grub.cfg')


def check_failed_upgrade_keeps_the_modules(kernel):
    machine = kernel.machine
    machine.write('etc/dkms/vcs-dlm.conf', 'MAKE[0]=false\n')
    assert 'vcs-dlm-dkms: keeping the previous' in kernel.install('--reinstall vcs-dlm-dkms')
    kernel.assert_fixed('WARN .* an earlier build .*the build failed.*')
    # DKMS builds the modules, and then refuses to install them.
    machine.write('etc/dkms/vcs-dlm.conf', 'PRE_INSTALL=../../../bin/false\n')
    assert 'vcs-dlm-dkms: keeping the previous' in machine.run(BUILD)
    kernel.assert_fixed('WARN .* an earlier build .*the build failed.*')
    machine.write('etc/dkms/vcs.conf', 'MAKE[0]=false\n')
    assert 'vcs-dkms: keeping the previous' in kernel.install('--reinstall vcs-dkms')
    assert kernel.modinfo('version', 'vcs')
    machine.run('rm /etc/dkms/vcs.conf /etc/dkms/vcs-dlm.conf')


@pytest.mark.parametrize('dkms_suite', [pytest.param(None, id='own', marks=pytest.mark.slow),
                                        pytest.param('trixie', marks=pytest.mark.release)])
def test_every_kernel_that_boots_by_default_has_the_fixed_modules(machine, dkms_suite):
    kernel = Kernel(machine, dkms_suite)
    install_grub(machine)
    machine.run(f'{INSTALL} {kernel.build_stub_image(kernel.version)}')
    before = machine.list_new_files()

    source = kernel.build_stub_source(kernel.version, ': >fs/gfs2/lock_dlm.c')
    output = kernel.install(f'vcs-dlmd {source}')
    assert re.findall(r'from the (\w+) source', output) == ['exact', 'bundled']
    kernel.assert_fixed()
    check_module_signature(kernel, 'gfs2')
    check_gfs2_links_to_dlm(kernel)
    assert not machine.run(BUILD)

    check_kernel_without_a_series(kernel)
    check_failed_upgrade_keeps_the_modules(kernel)

    machine.run(f'{APT} purge vcs-dlmd vcs-tools vcs-dlm-dkms vcs-dkms {kernel.source}')
    kernel.assert_stock()
    assert machine.list_new_files() == before
    assert not machine.run('find /var/lib/dkms /var/lib -maxdepth 1 -name "vcs*"')


def rc1_packages():
    """Return a directory with the packages of RC1_COMMIT, except the manual."""
    directory = support.cache_dir() / f'deb-{RC1_COMMIT}'
    with support.locked(directory.with_suffix('.lock')):
        if not directory.exists():
            with tempfile.TemporaryDirectory() as temp:
                support.run('git', 'archive', '-o', f'{temp}/rc1.tar', RC1_COMMIT)
                support.run('sh', '-ec', 'tar -xf rc1.tar; rm rc1.tar; '
                            'ln -sf /bin/true scripts/htmldocs; DH_OPTIONS=-Nvcs-doc '
                            'DEB_CFLAGS_SET="-O0 -w" scripts/deb', cwd=temp)
                shutil.move(f'{temp}/build/deb', directory.with_suffix('.part'))
            directory.with_suffix('.part').rename(directory)
    return directory


def check_upgrade_is_refused_with_a_lockspace(kernel):
    def describe_installation():
        return (machine.run("dpkg-query -Wf '${Package} ${Version} ${db:Status-Status}\\n' 'vcs-*' |"
                            " grep -v not-installed"),
                [kernel.modinfo('version', module) for module in ('vcs', 'dlm', 'gfs2')])

    machine = kernel.machine
    before = describe_installation()
    machine.run('mount -t tmpfs tmpfs /sys; '
                'mkdir -p /sys/kernel/dlm/data /sys/cluster/alpha/listeners/dlm:data')
    assert 'in use: data' in machine.run(f'! {APT} {ONLY_VCS} dist-upgrade')
    machine.run('umount /sys')
    assert describe_installation() == before


@pytest.mark.slow
@pytest.mark.parametrize('optional', ['', 'vcs-dlm-dkms vcs-gfs2-dkms'], ids=['stock', 'patched'])
def test_upgrade_from_rc1_installs_the_fixed_modules(machine, optional):
    kernel = Kernel(machine)
    for name, arguments in (('vcs', 'version=rc1 vcs/vcs cman_plugin/vcs_cman '
                             'userbridge_plugin/vcs_userbridge reserve_plugin/vcs_reserve'),
                            ('vcs-dlm', 'version=rc1 out/dlm'),
                            ('vcs-gfs2', 'version=rc1 out/gfs2')):
        machine.write(f'etc/dkms/{name}-1.0.0~rc1.conf',
                      f'MAKE[0]="touch Module.symvers; sh /tmp/stub-modules {arguments}"\n')
    add_apt_repository(machine, rc1_packages())
    kernel.install(f'vcs-dlmd vcs-dkms {kernel.build_stub_image(kernel.version)} ' +
                   (optional and f'{optional} {kernel.build_stub_source(kernel.version)}'))
    assert kernel.modinfo('version', 'vcs') == 'rc1'
    assert kernel.modinfo('version', 'gfs2') == ('rc1' if optional else '')

    add_apt_repository(machine)
    check_upgrade_is_refused_with_a_lockspace(kernel)
    output = machine.run(f'{APT} {ONLY_VCS} dist-upgrade')
    assert re.findall(r'from the (\w+) source', output) == ['exact' if optional else 'bundled']
    assert machine.run('vcsctl --version').split()[1] == kernel.modinfo('version', 'vcs')
    machine.run('test -x /usr/sbin/vcs-dlmd -a ! -e /usr/lib/vcs/gfs2-dkms-build; '
                'dpkg --purge vcs-gfs2-dkms')
    kernel.assert_fixed()
    assert not machine.run('dpkg --audit; find /var/lib/dkms -name "*rc1" -o -name vcs-gfs2')


@pytest.mark.release
@pytest.mark.parametrize('suite', ['trixie', 'newest', 'bookworm-backports'])
def test_bundled_source_gives_modules_for_a_newer_kernel(machine, suite):
    """The backports have an older Linux 6.12 than the bundled source, which is from trixie."""
    headers = pathlib.Path(run_script_or_skip(
        'newer-headers', run_script_or_skip('newest-suite') if suite == 'newest' else suite))
    kernel = Kernel(machine, None if suite.startswith('bookworm') else 'trixie')
    machine.run(f'rm -r /lib/modules/{kernel.release}')
    kernel.release = headers.name.removeprefix('linux-headers-')
    machine.run(f'{INSTALL} {kernel.build_stub_image("1")}; '
                f'ln -s {headers} /lib/modules/{kernel.release}/build')
    assert 'from the bundled source' in kernel.install('vcs-dlmd')
    kernel.assert_fixed()
    assert kernel.modinfo('vermagic', 'gfs2').split()[0] == kernel.release
    check_gfs2_links_to_dlm(kernel)


@pytest.mark.release
def test_modules_follow_the_kernel_packages_and_are_repaired(machine):
    kernel = Kernel(machine)
    version, newer = kernel.version, f'{kernel.version}+1'
    source = kernel.build_stub_source(version)
    machine.run(f'{INSTALL} {source}; echo >>/usr/src/{kernel.source}.tar.xz')
    output = kernel.install(f'vcs-dlmd {kernel.build_stub_image(version)}')
    assert 'cannot unpack' in output and 'from the bundled source' in output
    assert 'from the exact source' in kernel.install(f'--reinstall {source}')
    assert 'building' not in kernel.install(kernel.build_stub_source(newer))

    # Upgrade the image without changing the kernel release, while another DKMS module fails and
    # thereby aborts the installation of the headers.
    add_dkms_module(machine, 'broken', {
        'Kbuild': '$(error broken)\n',
        'dkms.conf': 'PACKAGE_NAME=broken\nPACKAGE_VERSION=1.0\nAUTOINSTALL=yes\n'
                     'BUILT_MODULE_NAME[0]=broken\nDEST_MODULE_LOCATION[0]=/updates/dkms\n'})
    assert 'from the exact source' in machine.run(
        f'! {INSTALL} --reinstall linux-headers-{kernel.release} {kernel.build_stub_image(newer)}')
    kernel.assert_fixed()
    machine.run('dkms remove broken/1.0 --all; dpkg --configure --pending')

    # A power failure has left one module empty. If the rebuild fails, the others are removed.
    machine.run(f': >{kernel.modinfo("filename", "dlm")}')
    assert BUILD in kernel.vcsctl_check()
    machine.write('etc/dkms/vcs-dlm.conf', 'MAKE[0]=false\n')
    assert 'CANNOT MOUNT' in machine.run(BUILD)
    kernel.assert_stock()
    assert kernel.modinfo('description', 'dlm') == newer
    assert re.match('FAIL .*the build failed', kernel.vcsctl_check())
    machine.run(f'rm /etc/dkms/vcs-dlm.conf; {BUILD}')
    kernel.assert_fixed()

    machine.run(f'{APT} purge {kernel.image}')
    assert not machine.run('find /var/lib/vcs/dlm ! -type d')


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
        report = node.run('vcsctl check || true')
        for subject in 'DLM', 'GFS2':
            assert re.search(f'^OK +{subject} +fixed module {PATCH_LEVEL} is loaded', report, re.M)
        # The taint flag "O" marks an out-of-tree module. An unsigned module would also have "E".
        assert node.run('cat /sys/module/dlm/taint /sys/module/gfs2/taint') == 'O\nO'


@pytest.mark.release
def test_fixed_modules_load_with_secure_boot(machine, tmp_path):
    """Use Debian's real kernel image and source, and an initramfs that loads the DLM."""
    kernel = Kernel(machine)
    machine.run(f'{INSTALL} {kernel.image} {kernel.source}={kernel.version}')
    machine.write('etc/initramfs-tools/conf.d/small', 'MODULES=list\nCOMPRESS=gzip\n')
    machine.write('etc/initramfs-tools/modules', 'dlm\n')
    machine.run(f'update-initramfs -c -k {kernel.release}')
    in_initramfs = f'lsinitramfs /boot/initrd.img-{kernel.release} | grep /dlm.ko'

    assert 'from the exact source' in kernel.install('vcs-dlm-dkms vcs-tools')
    kernel.assert_fixed()
    assert '/updates/dkms/' in machine.run(in_initramfs)
    check_secure_boot(machine, kernel.release, tmp_path)

    machine.run(f'{APT} remove vcs-dlm-dkms')
    kernel.assert_stock()
    assert '/updates/dkms/' not in machine.run(in_initramfs)
    assert not machine.run(f'dpkg --verify {kernel.image}')
