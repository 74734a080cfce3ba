# SPDX-License-Identifier: GPL-2.0-only
"""A host of the lab. uml.py and qemu.py implement the host's virtual machine."""

import fcntl
import os
import re
import signal
import subprocess
import time

from . import agent, patched, process, splat
from .errors import CheckFailed, LabError

BOOT_TIMEOUT = 240
# How many frames the switch queues for a paused host. It drops any further frames.
PAUSED_FRAMES = 64
ALL_FRAMES = 1 << 20


class Host:
    """One host. Its state is off, booting, up, paused or dying.

    A dying host has been killed, but one of its writes may still reach the disk. exit_time is the
    time at which the host's state last changed to off. patched lists the kernel modules that are
    rebuilt with patches/linux for this host; a change of the list takes effect at the next boot.
    """

    # Device names in the host.
    LOCAL_DISK = TERMINAL = None
    # Flow control: the lab sends at most this many bytes before the agent must acknowledge them.
    AGENT_WINDOW = 1 << 62

    def __init__(self, lab, nodeid):
        self.lab = lab
        self.nodeid = nodeid
        self.name = f'node{nodeid}'
        self.address = f'10.77.0.{nodeid}'
        self.mac = f'52:54:00:56:43:{nodeid:02x}'
        self.kernel = lab.kernel
        chosen = lab.needs.patched_on is None or nodeid in lab.needs.patched_on
        self.patched = lab.needs.patched if chosen else ()
        self.state = 'off'
        self.exit_time = None
        self.console = lab.directory / f'{self.name}.console'
        self.agent = None
        self.terminal = None
        self._process = None
        self._pidfd = None
        self._exit_expected = False
        self._allowed = []
        self._forbidden = [splat.PATTERN]
        self._ignore_after = None
        self._ignoring = False
        self._console_checked = 0
        self._clock_runs = True
        self.console.touch()

    @property
    def addresses(self):
        """The host's address on each link."""
        return [self.address, f'10.88.0.{self.nodeid}'][:self.lab.needs.links]

    # Power

    def boot(self, snapshot=None):
        """Power on, without waiting. snapshot is a file from save()."""
        if self.state != 'off':
            raise LabError(f'{self.name} is {self.state} and cannot boot')
        self.state = 'booting'
        self._exit_expected = False
        if self._ignore_after:
            self.check_console()
            self._ignore_after, self._ignoring = None, False
        self.lab.disk.mark(f'boot {self.nodeid}')
        self._log('boot')
        self._launch(snapshot)
        connection = self.agent
        self.lab.loop.spawn(lambda: self._finish_boot(connection, snapshot))

    def wait_up(self, timeout=BOOT_TIMEOUT):
        self.lab.wait_until(lambda: self.state in ('up', 'off'), timeout,
                            f'{self.name} to boot')
        if self.state == 'off':
            raise CheckFailed(f'{self.name} went down while it was booting')

    def kill(self, mark=None):
        """Cut the power. On return, no write of this host can reach the disk."""
        self._power_off(mark or f'kill {self.nodeid}')
        self._log('killed')

    def end_kernel(self, command='echo c >/proc/sysrq-trigger'):
        """Start a command that ends the kernel, by default with a panic. The host stays off."""
        self.allow('Kernel panic|sysrq')
        self.expect_exit()
        self.start(command)

    def expect_exit(self, ignore_after=None):
        """Allow the host to panic or reboot without failing the test. The host then stays off.

        After a kernel message that matches ignore_after, all warnings are ignored until the next
        boot.
        """
        self._ignore_after = ignore_after
        self._exit_expected = True

    def wait_exit(self, timeout=60):
        """Wait until the host is off, and return the time at which it went down."""
        self.lab.wait_until(lambda: self.state == 'off', timeout, f'{self.name} to go down')
        return self.exit_time

    def pause(self, clock_runs=False, keep_frames=False):
        """Pause the host until resume(), as a hypervisor does.

        With clock_runs, simulate a stall instead: the host's clock jumps ahead when it resumes.
        With keep_frames, the switch queues all frames for the host, not only the first
        PAUSED_FRAMES.
        """
        self._require_state('up')
        self._log('pause')
        self.lab.network.command('pause', self.nodeid,
                                 ALL_FRAMES if keep_frames else PAUSED_FRAMES)
        self._clock_runs = clock_runs
        if not self.lab.loop.virtual_clock:
            self._set_running(False)
        self.state = 'paused'

    def resume(self):
        self._require_state('paused')
        self._log('resume')
        self.lab.network.command('resume', self.nodeid, int(self._clock_runs))
        if not self.lab.loop.virtual_clock:
            self._set_running(True)
        self.state = 'up'
        self.agent.clock_offset = None
        self._call_ignoring_host_down(self.agent, self.agent.calibrate_clock)

    def time_of(self, realtime_ns):
        """Convert this host's CLOCK_REALTIME to lab time. Accurate only in User-mode Linux."""
        return realtime_ns / 1e9 - time.time() + self.lab.now()

    def cpu_seconds(self):
        """Return the CPU time that the host has used on the build machine since it booted."""
        return process.cpu_seconds(self._process)

    # Commands

    def start(self, command):
        """Start a shell command and return its agent.Job."""
        return self.agent.start(command)

    def spawn(self, command, source):
        """Like start(), but also log each line of the command's output as an event."""
        return self.agent.start(command, source)

    def run(self, command, timeout=60):
        """Return the output of a shell command that must succeed."""
        return self.start(command).result(timeout)

    def try_run(self, command, timeout=60):
        """Return (exit status, output) of a shell command."""
        job = self.start(command)
        return job.wait(timeout), job.text()

    def read(self, pattern):
        """Return the contents of the files that match a glob pattern.

        This method starts no process and is cheap enough for polling. Call it only for files whose
        reads cannot block; on a cluster filesystem, use run("cat ...") instead.
        """
        return self.agent.submit('get', pattern).result()

    def read_bytes(self, pattern):
        """Like read(), but return the unmodified bytes."""
        job = self.agent.submit('get', pattern)
        job.result()
        return bytes(job.output)

    def glob(self, pattern):
        """Return the paths that match a pattern. Like read(), this starts no process."""
        return self.agent.submit('list', pattern).result().splitlines()

    def put(self, path, data, mode=0o644):
        """Write a file; data is text or bytes."""
        data = data.encode() if isinstance(data, str) else data
        self.agent.submit('put', f'{mode:o} {len(data)} {path}', data).result()

    def unload(self, module):
        """Unload a consumer module. Retry, because rmmod fails while a callback is running."""
        self.run(f'until rmmod {module}; do '
                 f'[ -d /sys/module/{module} ] || exit 1; sleep 0.1; done')

    def install_modules(self, modules):
        """Replace the project's modules with {file name: contents}, until the next boot."""
        for name, data in modules.items():
            self.put(f'/lib/modules/{self.kernel.release}/updates/{name}', data)

    def use_patched_modules(self, patch):
        """Replace the project's modules with ones built with a patch, until the next boot."""
        self.install_modules(self.kernel.project_modules(patch))

    def use_kernel_patch(self, name, patch):
        """Replace "dlm" or "gfs2" with a build that has a patch from tests/cluster/patches/linux.

        Call this before the module is loaded. It lasts until the next boot.
        """
        modules = patched.dlm_modules(self.kernel, self.lab.needs.reverted, patch)
        self.put(patched.installed_path(self.kernel, name), modules[f'{name}.ko'])

    def use_stock_modules(self, *names):
        """Like use_kernel_patch(), but install the kernel's own modules."""
        for name in names:
            self.put(patched.installed_path(self.kernel, name),
                     patched.stock_module(self.kernel, name))

    # Kernel messages

    def allow(self, pattern):
        """Allow kernel warnings that match the pattern. Any other warning fails the test."""
        self._allowed.append(re.compile(pattern))

    def forbid_message(self, pattern):
        """Fail the test if a kernel message matches the pattern."""
        self._forbidden.append(re.compile(pattern))

    def console_tail(self, lines=40):
        # Read the pending console output first. In virtual time, the event loop cannot read it
        # while the host is in a busy loop.
        if self._process and not self._process.stdout.closed:
            self._copy_console()
        return '\n'.join(self.console.read_text(errors='replace').splitlines()[-lines:])

    def check_console(self):
        """Check the console for kernel warnings, which the agent may not have forwarded yet."""
        text = self.console.read_bytes()
        new, self._console_checked = text[self._console_checked:], len(text)
        for line in new.decode(errors='replace').splitlines():
            if self._matches_ignore_after(line):
                break
            self._check_message(line)

    def _matches_ignore_after(self, text):
        return self._ignore_after and re.search(self._ignore_after, text)

    def _check_message(self, text):
        if (not any(p.search(text) for p in self._forbidden) or
                any(p.search(text) for p in self._allowed)):
            return
        self.lab.loop.fail(f'{self.name}: {text}')

    # Called by the agent and the network

    def on_kernel_message(self, time, text):
        self.lab.events.add(self.nodeid, 'kernel', text, time)
        self._ignoring = self._ignoring or self._matches_ignore_after(text)
        if not self._ignoring:
            self._check_message(text)

    def on_output_line(self, time, source, text):
        self.lab.events.add(self.nodeid, source, text, time)

    def on_power_request(self, text, send_reply):
        self.lab.loop.spawn(lambda: self.lab.power.serve(self.nodeid, text, send_reply))

    def wake(self):
        self.lab.network.wake(self.nodeid)

    def on_process_exit(self):
        """Handle an exit of the host's process that the lab did not cause."""
        if not self._process:
            return
        self._process.wait()
        self.stop_machine()
        if not self._exit_expected:
            self.lab.loop.fail(f'{self.name} went down by itself:\n{self.console_tail(30)}')

        def record_exit():
            self._power_off(f'exit {self.nodeid}')
            self._log('exit')
        self.lab.loop.spawn(record_exit)

    # The process that runs the host: QEMU or User-mode Linux

    def _start_machine(self, agent_fd, terminal_fd, snapshot):
        """Start the machine with _start_process(), and return its process."""
        raise NotImplementedError

    def _wait_for_agent(self, snapshot):
        raise NotImplementedError

    def _set_running(self, running):
        if not self._clock_runs:
            raise LabError('in real time, only QEMU can stop the clock of a host')
        self._process.send_signal(signal.SIGCONT if running else signal.SIGSTOP)

    def _local_disk_path(self):
        """Return the image of the disk that holds /etc and /var/lib."""
        path = self.lab.directory / f'{self.name}.img'
        if not path.exists():
            subprocess.run([process.which('mke2fs'), '-q', '-t', 'ext4', '-E',
                            'lazy_itable_init=0', path, '32M'],
                           stdout=subprocess.DEVNULL, check=True)
        return path

    def _start_process(self, args, sockets, fds, **options):
        """Start the machine, which inherits the sockets and descriptors."""
        sockets = [sock for sock in sockets if sock]
        machine = process.start(*args, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                pass_fds=[*fds, *(sock.fileno() for sock in sockets)],
                                **options)
        for sock in sockets:
            sock.close()
        return machine

    def _launch(self, snapshot):
        loop = self.lab.loop
        connection, agent_end = agent.create_socket_pair()
        self.terminal, terminal_end = agent.create_socket_pair()
        with agent_end, terminal_end:
            self._process = self._start_machine(agent_end.fileno(), terminal_end.fileno(),
                                                snapshot)
        fcntl.fcntl(self._process.stdout, fcntl.F_SETPIPE_SZ, 1 << 20)
        os.set_blocking(self._process.stdout.fileno(), False)
        self.lab.network.command('plug', self.nodeid)
        self.agent = agent.Agent(self, loop, connection)
        self._pidfd = os.pidfd_open(self._process.pid)
        loop.watch(self._process.stdout, self._copy_console)
        loop.watch(self._pidfd, self.on_process_exit)

    def _copy_console(self):
        data = self._process.stdout.read()
        if data == b'':
            self.lab.loop.unwatch(self._process.stdout)
        with open(self.console, 'ab') as console:
            console.write(data or b'')

    def _finish_boot(self, connection, snapshot):
        def set_up_host():
            self._wait_for_agent(snapshot)
            if not snapshot:
                connection.submit('seed', 32, os.urandom(32)).result(BOOT_TIMEOUT)
                local = self.LOCAL_DISK if self.lab.needs.persistent else ''
                self.run(f'exec /usr/lib/lab/identity {self.nodeid} '
                         f'{len(self.lab.nodeids)} {local}', BOOT_TIMEOUT)
                for name in self.patched:
                    self.put(patched.installed_path(self.kernel, name),
                             patched.san_module(self.kernel, name))
            self._calibrate_clocks(connection)
            if connection.connected:
                self.state = 'up'
                self._log('up')
        self._call_ignoring_host_down(connection, set_up_host)

    def _calibrate_clocks(self, connection):
        connection.calibrate_clock()

    @staticmethod
    def _call_ignoring_host_down(connection, function):
        """Call function(), and ignore its failure if the host has gone down.

        A host may be fenced, or reboot itself, at any moment.
        """
        try:
            function()
        except CheckFailed:
            if connection.connected:
                raise

    def stop_machine(self):
        if not self._process:
            return
        self.state = 'dying'
        process.kill(self._process)
        self._copy_console()
        self.agent.drain()
        for file in self._process.stdout, self._pidfd, self.terminal:
            self.lab.loop.unwatch(file)
        self._process.stdout.close()
        self.terminal.close()
        os.close(self._pidfd)
        self._process = None
        self.lab.network.command('unplug', self.nodeid)

    def _power_off(self, mark):
        self.stop_machine()
        self.lab.disk.mark_after_last_request(self.nodeid, mark)
        if self.state == 'dying':
            self.state = 'off'
            self.exit_time = self.lab.now()

    def _require_state(self, state):
        if self.state != state:
            raise CheckFailed(f'{self.name} is {self.state}, not {state}')

    def _log(self, text):
        self.lab.events.add(self.nodeid, 'lab', text)
