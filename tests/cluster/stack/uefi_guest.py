# SPDX-License-Identifier: GPL-2.0-only
"""A guest that is created by virt-install, uses OVMF and swtpm, and boots Debian's kernel.

Its process 1 is guest/libvirt/uefi-init. virt-install runs from the root filesystem of the build
machine, against the libvirtd of a host.
"""

import lzma
import re

import support
from lab import initramfs, process
from lab.cpio import Archive

from . import libvirt

# In seconds. The guest is slow: its CPU is emulated by QEMU, which runs inside User-mode Linux.
BOOT_TIMEOUT = 1200
# The guest's kernel modules, in dependency order. Some kernels have some of them built in.
MODULES = ('virtio_ring', 'virtio', 'virtio_pci_legacy_dev', 'virtio_pci_modern_dev',
           'virtio_pci', 'virtio_blk', 'efivarfs')
FILES = ('/usr/share/qemu/firmware/60-edk2-x86_64.json', '/usr/share/OVMF/OVMF_CODE_4M.fd',
         '/usr/share/OVMF/OVMF_VARS_4M.fd', '/usr/share/qemu/linuxboot_dma.bin',
         '/etc/swtpm_setup.conf', '/etc/swtpm-localca.conf', '/etc/swtpm-localca.options')
PROGRAMS = 'swtpm', 'swtpm_setup', 'swtpm_ioctl', 'swtpm_localca', 'swtpm_cert', 'certtool'


def add_software(archive):
    for path in FILES:
        archive.copy(path, path)
    for program in PROGRAMS:
        archive.add_program(process.which(program), f'usr/bin/{program}')
    # Add libvirt's storage driver, because virt-install turns a disk's directory into a storage
    # pool.
    root = initramfs.package_root('libvirt')
    for name in 'libvirt_driver_storage.so', 'libvirt_storage_backend_fs.so':
        for path in root.rglob(name):
            archive.add_program(path, path.relative_to(root), root)


# Arguments for the lab marker.
NEEDS = {**libvirt.NEEDS, 'memory': 1400, 'software': (libvirt.add_libvirt, add_software)}


def _build_initramfs(kernel_root):
    archive = Archive()
    for name in 'dev', 'sys':
        archive.add_directory(name)
    archive.add_device('dev/console', 5, 1)
    archive.add_program(process.which('busybox'), 'usr/bin/sh')
    for applet in 'cut', 'dd', 'find', 'insmod', 'mount', 'wc', 'xxd':
        archive.add_link(f'usr/bin/{applet}', 'sh')
    archive.copy('init', process.SOURCE / 'guest/libvirt/uefi-init')
    for position, name in enumerate(MODULES):
        for path in kernel_root.rglob(f'{name}.ko*'):
            data = path.read_bytes()
            archive.add_file(f'modules/{position}-{name}.ko',
                             lzma.decompress(data) if path.suffix == '.xz' else data)
    return archive.to_bytes()


class UefiGuest:
    """A UEFI guest. The constructor installs and starts it on one of the libvirt.Hypervisors."""

    def __init__(self, hosts, nodeid, name):
        self.lab, self.name = hosts.lab, name
        self._lines_read = 0
        directory, root = self.lab.directory, initramfs.package_root('vmlinuz')
        kernel = next(path for path in root.rglob('vmlinuz*') if not path.is_symlink())
        (directory / 'kernel.img').write_bytes(kernel.read_bytes())
        (directory / 'initrd.img').write_bytes(_build_initramfs(root))
        support.run('qemu-img', 'create', '-q', '-f', 'qcow2', directory / 'empty.img', '16M')
        disk = f'{libvirt.SHARED}/images/{name}.qcow2'
        self.lab.hosts[nodeid].run(f'''set -e
            mkdir -p {libvirt.SHARED}/images
            cp /host/empty.img {disk}
            mkdir /build
            mount -t hostfs -o / build /build
            for directory in dev proc run tmp mnt; do
                mount -o rbind /$directory /build/$directory
            done
            mount -t tmpfs home /build/root
            PYTHONDONTWRITEBYTECODE=1 chroot /build /usr/bin/virt-install \\
                --connect qemu:///system --name {name} --osinfo debian11 --memory 192 --vcpus 1 \\
                --import --disk {disk},format=qcow2 --tpm emulator \\
                --boot uefi,kernel=/host/kernel.img,initrd=/host/initrd.img,\\
kernel_args="console=ttyS0 quiet no_timer_check" \\
                --network none --graphics none --controller usb,model=none --noautoconsole \\
                --serial pty,log.file=/run/serial/{name}.log,log.append=on
            umount -l /build''', BOOT_TIMEOUT)

    def _read_counter_lines(self):
        logs = sorted(self.lab.directory.glob(f'serial*/{self.name}.log'),
                      key=lambda path: path.stat().st_mtime_ns)
        return [line for path in logs for line in re.findall(
            r'(?:boot|step): disk=\d+ uefi=\d+ tpm=\d+(?=\s)',
            path.read_text(errors='replace'))]

    def wait_next_counter_line(self):
        """Wait for the next line in which the guest prints its counters, and return that line.

        This reads the hosts' logs in order, so the guest must not move back to an earlier host.
        """
        line = self.lab.poll(lambda: self._read_counter_lines()[self._lines_read:], BOOT_TIMEOUT,
                             f'{self.name} to print its counters')[0]
        self._lines_read += 1
        return line

    def increment(self, nodeid):
        """Make the guest increment its counters, and return the line with their new values.

        Keep the guest's console pty open until that line appears, or QEMU would not read the input.
        """
        # Discard the output: while cat splices into the agent's pipe, it blocks the agent's reads.
        job = self.lab.hosts[nodeid].start(
            f'exec 3<>$(virsh -q ttyconsole {self.name}) && echo >&3 && exec cat <&3 >/dev/null')
        report = self.wait_next_counter_line()
        job.kill()
        job.wait()
        return report
