# SPDX-License-Identifier: GPL-2.0-only
"""A disposable copy of the build machine, in which the tests install packages."""

import pathlib
import re
import shutil
import subprocess

import support

APT = ('apt-get -qq -y --no-install-recommends '
       '-o APT::Sandbox::User=root -o Dpkg::Use-Pty=0 -o DPkg::Path="$PATH"')
PATH = '/usr/lib/ccache:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'
# Options that make apt see only the packages in /mnt.
ONLY_VCS = '-o Dir::Etc::sourcelist=sources.list.d/vcs.list -o Dir::Etc::sourceparts=-'

# Files to ignore: the databases of apt, dpkg, systemd and depmod, and the signing key of DKMS.
BOOKKEEPING = re.compile(
    r'(var/(cache|log|lib/(apt|dkms/mok.*|dpkg|systemd))|etc/(ld.so.cache|apt)|'
    r'usr/(lib/modules/[^/]*/modules\..*|share/(info|mime))|root)(/|$)')

# This script runs in new namespaces, which last until the script's standard input is closed. The
# first command may fail in a chroot, where / is not a mount point and the mounts are already
# private.
MOUNT_OVERLAY = '''
    mount --make-rprivate / 2>/dev/null || true
    mount -t tmpfs -o size=4g,mode=755 tmpfs "$1"
    cd "$1"
    mkdir upper work root
    mount -t overlay -o "lowerdir=/,upperdir=$1/upper,workdir=$1/work" overlay root
    mount -t proc proc root/proc
    mount -t sysfs -o ro sysfs root/sys
    mount --rbind /dev root/dev
    for directory in run tmp mnt; do mount -t tmpfs tmpfs root/$directory; done
    mount --bind "$2" root/mnt
    mkdir -p "root$3"
    mount --bind "$3" "root$3"
    echo ready
    exec cat
'''


class Overlay:
    """A disposable copy of this machine, with the packages in /mnt. It shares only the cache."""

    def __init__(self, pid, directory):
        self.proc = pathlib.Path(f'/proc/{pid}')
        self.root = self.proc / f'root{directory}/root'

    def run(self, command):
        return support.run(
            'nsenter', f'--mount={self.proc}/ns/mnt', f'--pid={self.proc}/ns/pid_for_children',
            f'--root={self.root}', f'--wd={self.root}', 'sh', '-ec', command,
            env=support.ccache_env() | {'PATH': PATH, 'DEBIAN_FRONTEND': 'noninteractive',
                                        'TMPDIR': '/tmp'},
            stderr=subprocess.STDOUT)

    def write(self, name, text):
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text)

    def list_new_files(self):
        # Skip character devices, which overlayfs uses as whiteouts for removed files.
        names = support.run('find', '!', '-type', 'd', '!', '-type', 'c', '-printf', '%P\n',
                            cwd=self.root.with_name('upper'))
        return {name for name in names.splitlines() if not BOOKKEEPING.match(name)}


def stock_kernel_release():
    return pathlib.Path(support.run(support.SCRIPTS / 'kernel-headers', '-d')).parent.name


def add_apt_repository(machine, directory='/mnt'):
    machine.write('etc/apt/sources.list.d/vcs.list', f'deb [trusted=yes] file:{directory} ./\n')
    machine.run(f'{APT} update {ONLY_VCS} -o APT::Get::List-Cleanup=0')


def install_dkms(machine, suite):
    """Install the build machine's own version of DKMS, or that of another suite."""
    package = 'dkms'
    if suite:
        package = '/tmp/dkms.deb'
        shutil.copy(support.run(support.SCRIPTS / 'suite-package', suite, 'dkms'),
                    machine.root / 'tmp/dkms.deb')
    machine.run(f'{APT} install --allow-downgrades {package}')


def add_dkms_module(machine, name, files):
    for file, text in files.items():
        machine.write(f'usr/src/{name}-1.0/{file}', text)
    machine.run(f'dkms add {name}/1.0')


def vcsctl_check_output(machine, subject, release):
    """Return what "vcsctl check" reports about a kernel that is newer than the running one."""
    output = machine.run("unshare --net sh -c 'ip address add 192.0.2.1 dev lo; "
                         "setarch --uname-2.6 vcsctl check' || true")
    assert ' disk ' in output, output
    return ''.join(re.findall(rf'^\w+ +{subject} .*{re.escape(release)}.*', output, re.M))
