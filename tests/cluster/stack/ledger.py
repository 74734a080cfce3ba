# SPDX-License-Identifier: GPL-2.0-only
"""The load of guest/ledger.c on GFS2, and the check that no acknowledged write is lost."""

import itertools
import re
import signal

from lab.errors import CheckFailed

from .gfs2 import MOUNT_POINT

COUNTERS = 'posix', 'direct'
KINDS = 'own', 'shared', 'rename', *COUNTERS
NOT_MOUNTED = 3


class Ledger:
    """Records what the writers of all nodes acknowledge. A writer's error fails the test."""

    def __init__(self, lab, pause):
        self.lab = lab
        self.pause = pause
        # The last acknowledged number for each counter, and for each "KIND WRITER".
        self.acknowledged = {}
        self._increments = {}
        self._verified = {}
        self._writers = {}
        self._numbers = itertools.count(1)
        lab.events.listeners.append(self._record)

    def start_writer(self, host):
        """Return the job, with the attributes start_time and last_write, a time for each kind."""
        number = next(self._numbers)
        job = host.spawn(f'exec ledger write {MOUNT_POINT} {number} {self.pause * 1000:.0f}',
                         f'ledger {number}')
        job.start_time = self.lab.now()
        job.last_write = dict.fromkeys(KINDS, job.start_time)
        self._writers[job.source] = job
        return job

    def hurry(self):
        """Make all writers busy for a moment, so that a fault hits requests in flight."""
        for job in self._writers.values():
            if job.running:
                job.kill(signal.SIGURG)

    def _record(self, event):
        if event.source not in self._writers:
            return
        if not (match := re.fullmatch(r'(\w+) (\d+)', event.text)):
            self.lab.loop.fail(f'a writer has failed: {event}')
            return
        kind, number = match[1], int(match[2])
        self._writers[event.source].last_write[kind] = self.lab.now()
        key = kind if kind in COUNTERS else f'{kind} {event.source.split()[1]}'
        self.acknowledged[key] = max(number, self.acknowledged.get(key, 0))
        if (first := self._increments.setdefault((key, number), event)) is not event:
            self.lab.loop.fail(f'lost write: two nodes have raised a counter to the same value:\n'
                               f'{first}\n{event}')

    def verify(self, host, everything=False, timeout=60):
        """Verify on a host what has been acknowledged since the last time, or everything.

        Return False if the host goes down or has unmounted the filesystem.
        """
        verified = {} if everything else self._verified
        expected = {key: number for key, number in self.acknowledged.items()
                    if number > verified.get(key, 0)}
        writers = {writer for key in expected for writer in key.split()[1:]}
        job = host.start(f'exec ledger read {MOUNT_POINT} ' + ' '.join(
            f'{writer}:{verified.get(f"rename {writer}", 0)}' for writer in writers))
        self.lab.wait_until(lambda: not job.running, timeout, f'{host.name} to read the ledger')
        if job.status in (None, NOT_MOUNTED):
            return False
        found = dict(line.rsplit(' ', 1) for line in job.result().splitlines())
        if lost := [f'"{key}" up to {found[key]} instead of {number}'
                    for key, number in expected.items() if int(found[key]) < number]:
            raise CheckFailed(f'lost write: {host.name} reads {", ".join(lost)}')
        self._verified.update(expected)
        return True
