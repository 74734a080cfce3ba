# SPDX-License-Identifier: GPL-2.0-only
"""The part of QEMU's machine protocol (QMP) that the lab needs."""

import json
import shlex
import time

from .errors import LabError

WRITE_SECONDS = 60


class Monitor:
    def __init__(self, sock):
        self._stream = sock.makefile('rwb')
        self._negotiated = False
        self._events = []

    def command(self, name, **arguments):
        """Run a command and return its result."""
        if not self._negotiated:
            self._negotiated = True
            self.command('qmp_capabilities')
        try:
            self._stream.write(json.dumps({'execute': name, 'arguments': arguments}).encode())
            self._stream.flush()
        except OSError as error:
            raise LabError('QEMU has exited') from error
        while 'return' not in (message := self._receive()):
            if 'error' in message:
                raise LabError(f'QEMU refused {name}: {message["error"]["desc"]}')
            self._events.append(message)
        return message['return']

    def save(self, path):
        """Stop the machine and write its state to a file."""
        target = shlex.quote(str(path))
        path.unlink(missing_ok=True)
        self.command('migrate-set-parameters', **{'max-bandwidth': 1 << 40})
        self.command('migrate-set-capabilities',
                     capabilities=[{'capability': 'events', 'state': True}])
        # Stop first: under emulation, a live migration can miss writes to the machine's memory.
        self.command('stop')
        self.command('migrate', uri=f'exec:cat >{target}.part && mv {target}.part {target}')
        status = None
        while status not in ('completed', 'failed', 'cancelled'):
            event = self._events.pop(0) if self._events else self._receive()
            if event.get('event') == 'MIGRATION':
                status = event['data']['status']
        # Wait for the file: cat may still be writing it, and would be killed together with QEMU.
        deadline = time.monotonic() + WRITE_SECONDS
        while status == 'completed' and not path.exists() and time.monotonic() < deadline:
            time.sleep(0.01)
        if status != 'completed' or not path.exists():
            raise LabError(f'QEMU cannot save its state to {path}: is the disk full?')

    def _receive(self):
        line = self._stream.readline()
        if not line:
            raise LabError('QEMU has exited')
        return json.loads(line)
