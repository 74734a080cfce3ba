# SPDX-License-Identifier: GPL-2.0-only
"""Hosts that run in QEMU, with KVM where it is available.

microvm has almost no devices to probe, and an uncompressed kernel with a PVH
entry point skips the decompression. Even so an emulated boot takes ten seconds,
so hosts are restored from a template: a snapshot of a host that has booted.
"""

import functools
import hashlib
import os
import pathlib
import shlex
import socket
import time

import support

from . import agent, initramfs, process
from .errors import LabError, TimedOut
from .host import BOOT_TIMEOUT, Host
from .qmp import Monitor

TEMPLATE_ATTEMPTS = 5

KERNEL_ARGUMENTS = (
    'console=ttyS0 reboot=t mitigations=off random.trust_cpu=on audit=0 net.ifnames=0',
    # Disable address randomization: QEMU would translate the same code again at each new address.
    'nokaslr norandmaps',
    # Before Linux commit 0d0eff39ceb3, a shutdown can spin in virtnet_poll_cleantx().
    'virtio_net.napi_tx=0',
    # Clearing a huge page that contained code can stall QEMU for a minute.
    'transparent_hugepage=never',
)


@functools.cache
def has_kvm():
    """Return whether KVM is available with hardware virtualization.

    Software-only KVM, such as PVM, runs Debian's kernel more slowly than TCG does.
    """
    cpu_flags = pathlib.Path('/proc/cpuinfo').read_text().split()
    return os.access('/dev/kvm', os.R_OK | os.W_OK) and not {'vmx', 'svm'}.isdisjoint(cpu_flags)


@functools.cache
def accelerator_arguments():
    """Return (QEMU's arguments, the kernel's arguments)."""
    if has_kvm():
        return ['-accel', 'kvm', '-cpu', 'host'], []
    # Disable erms and fsrm, or programs would copy with "rep movsb", which is emulated bytewise.
    # Disable cx16, because QEMU 7.2 can corrupt EFLAGS in the slab allocator's "cmpxchg16b".
    return (['-accel', 'tcg,thread=multi', '-cpu', 'max,-erms,-fsrm,-cx16'],
            ['tsc=reliable', f'tsc_early_khz={int(_tsc_khz())}'])


def _tsc_khz():
    """Return the TSC frequency, which an emulated kernel cannot calibrate on a busy machine.

    The value is cached until the build machine reboots. The frequency is part of the kernel's
    command line, so each new measurement would need a new template snapshot.
    """
    boot_id = pathlib.Path('/proc/sys/kernel/random/boot_id').read_text().strip()
    path = process.BUILD / f'tsckhz-{boot_id}'
    with support.locked(process.BUILD / 'tsckhz.lock'):
        if not path.exists():
            path.write_text(support.run(process.BUILD / 'tsckhz'))
    return path.read_text()


class QemuHost(Host):
    """A host in QEMU. Set its attribute kernel to use a different kernel at the next boot."""

    LOCAL_DISK = '/dev/vdb'
    TERMINAL = '/dev/hvc0'

    def __init__(self, lab, nodeid):
        super().__init__(lab, nodeid)
        self._monitor = None
        self._template = None
        self._disk_backend = (f'driver=nbd,export={self.name},server.type=unix,'
                              f'server.path={lab.disk.socket_path}')

    def save(self, path):
        """Write a snapshot, as "virsh managedsave" does. The caller must then kill() the host."""
        self._require_state('up')
        self._monitor.save(path)
        self._log('saved')

    def use_template(self):
        """Make later boots restore a template, a snapshot of a booted host. Create it if needed."""
        key = hashlib.sha256(repr([self._machine_arguments(), self.lab.disk.size,
                                   self.kernel.image.stat().st_mtime_ns,
                                   process.which('qemu-system-x86_64').stat().st_mtime_ns]
                                  ).encode())
        path = process.BUILD / f'template-{key.hexdigest()[:16]}.state'
        with support.locked(process.BUILD / 'template.lock'):
            if not path.exists():
                initramfs.remove_unused('template-*.state')
                self._create_template(path)
            os.utime(path)
        self._template = path

    def _create_template(self, path):
        """Boot a host and save it as a template.

        On a busy machine, a kernel may come up without a working timer. Boot again if that happens.
        """
        backend = self._disk_backend
        self._disk_backend = f'driver=null-co,read-zeroes=on,size={self.lab.disk.size}'
        for _ in range(TEMPLATE_ATTEMPTS):
            self._launch(None)
            try:
                self.agent.submit('now').wait(BOOT_TIMEOUT)
                self.run('usleep 20000', timeout=20)
                self._monitor.save(path)
                break
            except TimedOut:
                continue
            finally:
                self.stop_machine()
        else:
            raise LabError(f'every boot came up without a working timer:\n{self.console_tail()}')
        self._disk_backend = backend
        self.state = 'off'

    def _machine_arguments(self):
        """Return the QEMU arguments that must be the same when a template is saved and restored."""
        lab = self.lab
        cpu, clock = accelerator_arguments()
        # Use q35 for a VM generation ID, because microvm's ACPI tables have none.
        machine = (['q35', '-device', 'vmgenid,guid=auto'] if lab.needs.vmgenid else
                   ['microvm,rtc=on,acpi=on,pcie=on'])
        cmdline = [*KERNEL_ARGUMENTS, *clock, *lab.kernel_arguments,
                   *(['LAB_DEBIAN=1'] if lab.needs.debian else [])]
        return [*cpu, '-machine', *machine, '-nodefaults', '-no-user-config',
                '-m', lab.memory, '-smp', lab.needs.cpus, '-display', 'none', '-no-reboot',
                '-kernel', self.kernel.image, '-append', ' '.join(cmdline),
                '-initrd', initramfs.build(self.kernel, lab.software),
                '-serial', 'file:/dev/stdout', '-device', 'i6300esb',
                '-device', 'virtio-serial-pci',
                '-device', 'virtserialport,chardev=agent,name=agent',
                '-device', 'virtconsole,chardev=terminal']

    def _local_disk_arguments(self):
        if self.lab.needs.debian:
            path, driver = self.lab.directory / f'{self.name}.img', 'qcow2'
            if not path.exists():
                support.run(process.which('qemu-img'), 'create', '-q', '-f', driver,
                            '-F', 'raw', '-b', self.lab.debian_image, path)
        elif self.lab.needs.persistent:
            path, driver = self._local_disk_path(), 'raw'
        else:
            return []
        # Flushes are unnecessary: the build machine's page cache survives a host's power failure.
        return ['-blockdev', f'driver={driver},node-name=local,cache.no-flush=on,'
                             f'file.driver=file,file.filename={path}',
                '-device', 'virtio-blk-pci,drive=local']

    def _start_machine(self, agent_fd, terminal_fd, snapshot):
        wires = self.lab.network.connect(self.nodeid, socket.SOCK_STREAM)
        monitor, monitor_end = agent.create_socket_pair()
        self._monitor = Monitor(monitor)
        state = snapshot or self._template
        args = [process.which('qemu-system-x86_64'),
                '-chardev', f'socket,id=agent,fd={agent_fd}',
                '-chardev', f'socket,id=terminal,fd={terminal_fd}',
                '-chardev', f'socket,id=qmp,fd={monitor_end.fileno()}',
                '-mon', 'chardev=qmp,mode=control', *self._machine_arguments(),
                *(argument for link, wire in enumerate(wires) for argument in (
                    '-netdev', f'socket,id=net{link},fd={wire.fileno()}',
                    '-device', f'virtio-net-pci,netdev=net{link},mac={self.mac},romfile=')),
                '-blockdev', f'{self._disk_backend},node-name=shared,discard=unmap',
                '-device', 'virtio-blk-pci,drive=shared,share-rw=on,werror=report,rerror=report',
                *self._local_disk_arguments(),
                # A template is saved from a stopped machine. Do not save that run state, or
                # restored hosts would be stopped too.
                *(['-incoming', f'exec:cat {shlex.quote(str(state))}'] if state else
                  ['-global', 'migration.store-global-state=off'])]
        return self._start_process(args, [*wires, monitor_end], [agent_fd, terminal_fd])

    def _wait_for_agent(self, snapshot):
        connection = self.agent
        if snapshot:
            self.lab.poll(lambda: self._monitor.command('query-status')['status'] != 'inmigrate',
                          BOOT_TIMEOUT, f'{self.name} to load its snapshot')
            # The restored host may reboot immediately, so this must be the last QMP command.
            self._monitor.command('cont')
        connection.submit('now').wait(BOOT_TIMEOUT)
        if not snapshot:
            connection.start(f'exec date -u -s @{int(time.time())}').result(BOOT_TIMEOUT)

    def _set_running(self, running):
        if self._clock_runs:
            super()._set_running(running)
        else:
            self._monitor.command('cont' if running else 'stop')
