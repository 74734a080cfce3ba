# SPDX-License-Identifier: GPL-2.0-only
"""The connection to a host's agent; guest/agent.c describes the protocol."""

import contextlib
import itertools
import re
import signal
import socket

from .errors import CheckFailed, LabError

# A script is one argument of sh, and the kernel limits the size of an argument.
MAX_SCRIPT = 100000
MIN_CLOCK_SAMPLES, MAX_CLOCK_SAMPLES = 5, 200
CLOCK_PRECISION = 0.0004
SO_SNDBUFFORCE = 32
HEADER = re.compile(rb'(ready|out|exit|kmsg|request) (\d+) (\d+) (\d+)\n')

# Job numbers are unique across connections, because a host that is restored from a snapshot still
# runs the jobs of an earlier connection.
_job_numbers = itertools.count(1)


def create_socket_pair():
    """Return connected sockets: one for the lab, and one for the host."""
    pair = socket.socketpair()
    # Use large buffers: in virtual time, the reader does not run while the other side writes.
    for end in pair:
        try:
            end.setsockopt(socket.SOL_SOCKET, SO_SNDBUFFORCE, 16 << 20)
        except PermissionError:
            end.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 16 << 20)
    return pair


class Job:
    """A command in a host. status is None until it has exited."""

    def __init__(self, agent, number, command, source=None):
        self.command = command
        self.source = source
        self.number = number
        self.status = None
        self.exit_ns = None
        self.received = None
        self.output = bytearray()
        self._agent = agent

    @property
    def running(self):
        return self.status is None and self._agent.connected

    def text(self):
        """Return the command's standard output and standard error so far."""
        return self.output.decode(errors='replace').rstrip('\n')

    def wait(self, timeout=60):
        """Wait for the command to exit, and return its exit status."""
        name = self._agent.name
        self._agent.loop.wait_until(
            lambda: not self.running, timeout,
            lambda: f'{name} to finish: {self.command}\n{self.text()[-2000:]}')
        if self.status is None:
            raise CheckFailed(f'{name} went down during: {self.command}')
        return self.status

    def result(self, timeout=60):
        """Wait for the command and return its output. Raises CheckFailed if the command fails."""
        if self.wait(timeout):
            raise CheckFailed(f'{self._agent.name}: exit status {self.status}: '
                              f'{self.command}\n{self.text()[-4000:]}')
        return self.text()

    def kill(self, number=signal.SIGKILL):
        """Send a signal to the command's process group, without waiting."""
        self._agent.send(f'kill {self.number} {int(number)}\n')


class Agent:
    """The connection to one host's agent.

    It calls the host's methods on_kernel_message(), on_output_line(), request() and wake().
    """

    def __init__(self, host, loop, sock):
        self.name = host.name
        self.loop = loop
        self.connected = True
        self.ready = False
        self.clock_offset = None
        self._host = host
        self._socket = sock
        self._input = bytearray()
        self._output = bytearray()
        self._window = host.AGENT_WINDOW
        self._jobs = {}
        self._log_delay_ns = None
        loop.watch(sock, self._receive)

    def drain(self):
        """Process the last messages of a host that was killed."""
        while self.connected:
            self._receive()

    def _close(self):
        self.connected = False
        self.loop.unwatch(self._socket)
        self._socket.close()
        self.loop.notify()

    def send(self, header, body=b''):
        self._output += header.encode() + body
        self._send_queued()

    def _send_queued(self):
        data = self._output[:self._window]
        del self._output[:len(data)]
        self._window -= len(data)
        try:
            self._socket.sendall(data)
        except OSError as error:
            self.drain()
            raise CheckFailed(f'{self.name} is down') from error
        self._host.wake()

    def submit(self, verb, arguments='', body=b'', command=None, source=None):
        job = Job(self, next(_job_numbers), command or f'{verb} {arguments}', source)
        self._jobs[job.number] = job
        self.send(f'{verb} {job.number} {arguments}\n', body)
        return job

    def start(self, command, source=None):
        body = command.encode()
        if len(body) > MAX_SCRIPT:
            raise LabError('the command is too long: put() it into a file')
        return self.submit('run', len(body), body, command, source)

    def calibrate_clock(self, timeout=60):
        """Measure the offset of the host's clock from lab time, to within half a round trip."""
        if self.loop.virtual_clock:
            return
        error = float('inf')
        for sample in range(MAX_CLOCK_SAMPLES):
            if sample >= MIN_CLOCK_SAMPLES and error < CLOCK_PRECISION:
                break
            sent = self.loop.now()
            job = self.submit('now')
            job.wait(timeout)
            if (job.received - sent) / 2 < error:
                error = (job.received - sent) / 2
                self.clock_offset = sent + error - job.exit_ns / 1e9

    def _lab_time(self, host_ns):
        if self.clock_offset is None:
            return self.loop.now()
        return host_ns / 1e9 + self.clock_offset

    def _receive(self):
        try:
            data = self._socket.recv(1 << 20)
        except OSError:
            data = b''
        if not data:
            self._close()
        self._input += data
        # A host that is restored from a snapshot may begin in the middle of a message.
        while header := HEADER.search(self._input):
            kind = header[1].decode()
            number, host_ns, value = map(int, header.groups()[1:])
            total = header.end() + (0 if kind == 'exit' else value)
            if len(self._input) < total:
                break
            body = bytes(self._input[header.end():total])
            del self._input[:total]
            self._dispatch(kind, number, host_ns, value, body)

    def _dispatch(self, kind, number, host_ns, value, body):
        if kind == 'ready':
            self.ready = True
            self._window += number
            if self._output:
                with contextlib.suppress(CheckFailed):
                    self._send_queued()
        elif kind == 'kmsg':
            self._handle_kernel_record(host_ns, body.decode(errors='replace'))
        elif kind == 'request':
            self._host.on_power_request(body.decode(), lambda text: self._reply(number, text))
        elif number not in self._jobs:
            return
        elif kind == 'out':
            self._handle_job_output(self._jobs[number], host_ns, body)
        else:
            job = self._jobs[number]
            job.status, job.exit_ns, job.received = value, host_ns, self.loop.now()

    def _reply(self, number, text):
        with contextlib.suppress(CheckFailed):
            self.send(f'reply {number} {len(text.encode())}\n', text.encode())

    def _handle_kernel_record(self, read_ns, record):
        """Pass a /dev/kmsg record to the host object, with its timestamp converted to lab time.

        The kernel log has its own clock, whose offset from CLOCK_MONOTONIC is unknown. Estimate the
        offset as the smallest delay so far from a record's timestamp to the time it was read.
        """
        prefix, _, text = record.partition(';')
        written_ns = int(prefix.split(',')[2]) * 1000
        if self._log_delay_ns is None or read_ns - written_ns < self._log_delay_ns:
            self._log_delay_ns = read_ns - written_ns
        self._host.on_kernel_message(self._lab_time(written_ns + self._log_delay_ns),
                                     text.split('\n')[0])

    def _handle_job_output(self, job, host_ns, body):
        line_start = job.output.rfind(b'\n') + 1
        job.output += body
        if job.source:
            for line in job.output[line_start:].split(b'\n')[:-1]:
                self._host.on_output_line(self._lab_time(host_ns), job.source,
                                          line.decode(errors='replace'))
