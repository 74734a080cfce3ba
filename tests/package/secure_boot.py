# SPDX-License-Identifier: GPL-2.0-only
"""Boots the kernel and the modules of an Overlay in QEMU, with UEFI Secure Boot.

The firmware trusts Microsoft's keys, and starts Debian's signed shim, GRUB and
kernel. The initramfs runs a shell on the serial console.
"""

import contextlib
import os
import re
import select
import shutil
import subprocess

from lab import process, qemu
from package.overlay import APT

FIRMWARE = '/usr/share/OVMF/OVMF_CODE_4M.ms.fd'
VARIABLES = '/usr/share/OVMF/OVMF_VARS_4M.ms.fd'
SILENCE_SECONDS = 600
DOWN, ENTER = '\033[B', '\r'
TERMINAL_CONTROL = re.compile(r'\033\[[\d;=?]*[A-Za-z]|\r')

INIT = '''#!/bin/busybox sh
/bin/busybox --install -s /bin
mount -t devtmpfs dev /dev
mount -t proc proc /proc
mount -t sysfs sysfs /sys
mount -t securityfs security /sys/kernel/security
/sbin/modprobe efivarfs
mount -t efivarfs efivars /sys/firmware/efi/efivars
ip address add 192.0.2.1 dev lo
stty -echo
echo shell is ready
while read -r command; do
    sh -ec "$command" </dev/null
    echo "exit status $?."
done
'''

# Include the module indexes and the stock modules, so that modprobe chooses a module as it would
# on a real node. xz is included because libkmod needs liblzma to read a compressed module.
CREATE_BOOT_DISK = '''
    mkdir -p /tmp/boot/initramfs /tmp/boot/disk/EFI/BOOT /tmp/boot/disk/EFI/debian
    cd /tmp/boot
    {apt} download shim-signed shim-helpers-amd64-signed grub-efi-amd64-signed
    for package in *.deb; do dpkg -x $package .; done
    cp usr/lib/shim/shimx64.efi.signed disk/EFI/BOOT/BOOTX64.EFI
    cp usr/lib/shim/mmx64.efi.signed disk/EFI/BOOT/mmx64.efi
    cp usr/lib/grub/x86_64-efi-signed/grubx64.efi.signed disk/EFI/BOOT/grubx64.efi
    printf '%s\\n' 'linux /vmlinuz {arguments}' 'initrd /initrd' boot >disk/EFI/debian/grub.cfg
    cp /boot/vmlinuz-{release} disk/vmlinuz

    cd initramfs
    install /tmp/init .
    mkdir dev proc sys run tmp
    programs="/bin/busybox /sbin/insmod /sbin/modinfo /sbin/modprobe $(which mokutil vcsctl xz)"
    libraries=$(ldd $programs 2>/dev/null | grep -o '[[:space:]]/[^ ]*')
    cp -RL --parents -t . $programs $libraries \\
        $(modprobe -S {release} --show-depends -a efivarfs gfs2 vcs_dlm | sed -n 's/^insmod //p') \\
        /lib/modules/{release}/modules.*.bin /lib/modules/{release}/modules.softdep \\
        /lib/modules/{release}/kernel/fs/dlm /lib/modules/{release}/kernel/fs/gfs2 \\
        /usr/lib/vcs/*-dkms-build /etc/vcs /var/lib/dkms/mok.pub
    find . | busybox cpio -o -H newc >../disk/initrd
'''


class Console:
    """The serial console of QEMU. All console output is also copied to standard output."""

    def __init__(self, machine):
        self._machine = machine
        self._unread = ''

    def expect(self, pattern):
        """Wait for a pattern and return the match. Group 1 is the text before the pattern."""
        output = self._machine.stdout
        while not (match := re.match(f'(.*?){pattern}', self._unread, re.S)):
            ready = select.select([output], [], [], SILENCE_SECONDS)[0]
            data = ready and os.read(output.fileno(), 1 << 16)
            assert data, f'the console did not print /{pattern}/ after:\n{self._unread}'
            self._unread += data.decode('ascii', 'ignore')
            self._unread = TERMINAL_CONTROL.sub('', self._unread)
        print(match[0])
        self._unread = self._unread[match.end():]
        return match

    def type(self, keys):
        self._machine.stdin.write(keys.encode())

    def wait_for_shell(self):
        self.expect('shell is ready\n')

    def run(self, command):
        """Return the output of a line of shell commands, which must succeed."""
        self.type(command + '\n')
        output, status = self.expect(r'exit status (\d+)\.\n').groups()
        assert status == '0', f'{command}: {output}'
        return output.strip()

    def enroll_key(self):
        """Enroll the key as in installation/secure-boot.rst, without the ten-second MOK timeout."""
        self.run('mokutil --timeout -1; '
                 '(echo secret; echo secret) | mokutil --import /var/lib/dkms/mok.pub')
        self.type('reboot -f\n')
        # Each pattern matches the end of one MokManager screen.
        for pattern, keys in (('Enroll MOK.*Enroll hash from disk', DOWN + ENTER),
                              ('View key 0.*Continue', DOWN + ENTER),
                              (r'Enroll the key\(s\)\?.*Yes', DOWN + ENTER),
                              ('Password:', 'secret' + ENTER),
                              ('Reboot.*Enroll hash from disk', ENTER)):
            self.expect(pattern)
            self.type(keys)
        self.wait_for_shell()


@contextlib.contextmanager
def boot(machine, release, directory):
    """Yield the Console of a node on which no machine owner key is enrolled yet."""
    process.build_programs()
    accelerator, clock = qemu.accelerator_arguments()
    arguments = ' '.join([*qemu.KERNEL_ARGUMENTS, *clock, 'loglevel=1', 'panic=0'])
    machine.write('tmp/init', INIT)
    machine.run(f'{APT} install busybox-static mokutil')
    machine.run(CREATE_BOOT_DISK.format(apt=APT, release=release, arguments=arguments))
    disk = shutil.copytree(machine.root / 'tmp/boot/disk', directory / 'disk')
    variables = shutil.copy(VARIABLES, directory)
    with process.start(
            process.which('qemu-system-x86_64'), *accelerator, '-machine', 'q35,smm=on',
            '-m', 512, '-nodefaults', '-display', 'none', '-serial', 'stdio',
            '-global', 'driver=cfi.pflash01,property=secure,value=on',
            '-drive', f'if=pflash,format=raw,readonly=on,file={FIRMWARE}',
            '-drive', f'if=pflash,format=raw,file={variables}',
            '-drive', f'if=virtio,format=raw,readonly=on,file=fat:{disk}',
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0) as emulator:
        try:
            console = Console(emulator)
            console.wait_for_shell()
            yield console
        finally:
            process.kill(emulator)
