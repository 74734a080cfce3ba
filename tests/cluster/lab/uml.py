# SPDX-License-Identifier: GPL-2.0-only
"""Hosts that run User-mode Linux, in real or in virtual time."""

import os
import re
import socket
import tempfile

from . import initramfs, process
from .host import BOOT_TIMEOUT, Host
from .network import EPOCH_NS

# Larger files are copied through hostfs, because the serial port needs a system call per byte.
MAX_SERIAL_PUT = 4096


class UmlHost(Host):
    """A host in User-mode Linux. It has the lab's directory mounted on /host."""

    LOCAL_DISK = '/dev/ubdb'
    TERMINAL = '/dev/ttyS1'
    # A tty throttles its driver just below 4096 unread bytes, and the serial driver of User-mode
    # Linux never recovers from that. Keep the unacknowledged input below this limit.
    AGENT_WINDOW = 3072
    # The host's CLOCK_REALTIME at lab time 0.
    _epoch_ns = EPOCH_NS

    def time_of(self, realtime_ns):
        return (realtime_ns - self._epoch_ns) / 1e9

    def _calibrate_clocks(self, connection):
        """In real-time mode, also calibrate CLOCK_REALTIME, which loses a few ticks during boot."""
        super()._calibrate_clocks(connection)
        if self.lab.mode == 'virtual':
            return
        timers = connection.submit('get', '/proc/timer_list').result(BOOT_TIMEOUT)
        boot_ns = int(re.search(r'clock 1:.*?\.offset: +(\d+)', timers, re.S)[1])
        self._epoch_ns = boot_ns - round(connection.clock_offset * 1e9)

    def put(self, path, data, mode=0o644):
        if len(data) <= MAX_SERIAL_PUT:
            super().put(path, data, mode)
            return
        with tempfile.NamedTemporaryFile(dir=self.lab.directory) as file:
            file.write(data.encode() if isinstance(data, str) else data)
            file.flush()
            self.run(f'cp /host/{os.path.basename(file.name)} {path} && chmod {mode:o} {path}')

    def _start_machine(self, agent_fd, terminal_fd, snapshot):
        lab = self.lab
        wires = lab.network.connect(self.nodeid, socket.SOCK_SEQPACKET)
        disk = lab.disk.connect(self.nodeid)
        environment = {'TMPDIR': '/dev/shm'}
        environment |= zip(('LAB_WIRE', 'LAB_WIRE2'), (str(wire.fileno()) for wire in wires))
        if disk:
            environment |= {'LAB_NBD': str(disk.fileno()), 'LAB_DISK': str(lab.disk.path)}
        # With LAB_HOLD, uml_preload.c returns EAGAIN for writes that the disk server is holding.
        # The ubd driver retries such a write only in virtual time or with several CPUs.
        if disk and (lab.mode == 'virtual' or lab.needs.cpus > 1):
            environment['LAB_HOLD'] = str(lab.disk.hold_file_path(self.nodeid))
        if disk and lab.mode == 'virtual' and lab.needs.reorder:
            environment['LAB_REORDER'] = str((lab.seed + self.nodeid) % (1 << 31))

        # Pin a host with one CPU: each of its system calls switches between processes of the build
        # machine, which is faster on a single CPU.
        cpus = sorted(os.sched_getaffinity(0))
        if lab.needs.cpus == 1:
            cpus = [cpus[self.nodeid % len(cpus)]]
        # setarch -R disables address randomization, which could make the heap overlap the host's
        # memory. exec -a sets argv[0] to a nonexistent path. User-mode Linux reboots by executing
        # argv[0], so the process exits instead of rebooting.
        args = ['taskset', '-c', ','.join(map(str, cpus)), 'setarch', '-R', 'bash', '-c',
                f'ulimit -c 0; LD_PRELOAD={process.BUILD}/uml_preload.so exec -a /reboot "$@"',
                'bash', self.kernel.image, f'mem={lab.memory}M',
                f'initrd={initramfs.build(self.kernel, lab.software)}',
                f'uml_dir={tempfile.mkdtemp(dir=lab.directory)}',
                f'ubdacd={lab.disk.path}', 'con=null', 'con0=null,fd:1',
                f'ssl0=fd:{agent_fd}', f'ssl1=fd:{terminal_fd}',
                *(f'vec{link}:transport=fd,fd={wire.fileno()},mac={self.mac}'
                  for link, wire in enumerate(wires)),
                'lpj=1000000', *lab.kernel_arguments, f'LAB_DIR={lab.directory}']
        if lab.needs.persistent:
            args.append(f'ubdbcdt={self._local_disk_path()}')
        if lab.needs.cpus > 1:
            args += [f'ncpus={lab.needs.cpus}', 'seccomp=on']
        if lab.mode == 'virtual':
            args.append(f'time-travel=ext:{lab.directory}/clock{self.nodeid}')
        return self._start_process(args, [*wires, disk], [agent_fd, terminal_fd],
                                   env={'PATH': os.defpath, **environment})

    def _wait_for_agent(self, snapshot):
        """Wait for the agent's "ready". The serial port would echo anything sent before that."""
        connection = self.agent
        self.lab.wait_until(lambda: connection.ready or not connection.connected,
                            BOOT_TIMEOUT, f'the agent of {self.name}')
        connection.submit('now').wait()
