# SPDX-License-Identifier: GPL-2.0-only
"""fio on several hosts, in phases that begin when the test releases them.

Starting fio costs more than all of its I/O in a test, so each host runs a
single fio process for all phases, until the host fails.

Each block is filled with its offset and with a generation number, which
identifies the write pass. A reader expects one generation, so it also rejects
intact data that is outdated.
"""

import typing

from lab import initramfs, process
from lab.errors import CheckFailed

PRELOAD = '/usr/lib/lab/slow_clock.so'
BLOCK_BYTES = 4096
BLOCKS_PER_FILE = 2
PHASE_TIMEOUT = 120

# Without invalidate=0, fio would drop the page cache, and so hide stale data. Without
# create_serialize=0, fio would access the files of all phases at startup.
GLOBAL_OPTIONS = f'''\
[global]
thread=1
clocksource=clock_gettime
gtod_reduce=1
disk_util=0
invalidate=0
create_serialize=0
fallocate=none
bs={BLOCK_BYTES}
filesize={BLOCK_BYTES * BLOCKS_PER_FILE}
exitall_on_error=1
exit_what=all
verify_fatal=1
verify_state_save=0
'''
# A job that blocks until release(). The final "true" is needed because fio redirects the output of
# the last command. The commands are joined with "&&" because a semicolon would begin a comment.
GATE = '''\
[gate]
stonewall
ioengine=null
exec_prerun=echo waiting >&3 && read line </tmp/gate && true
'''
START = '''
cd /tmp && rm -f gate && mkfifo gate &&
LD_PRELOAD={preload} exec fio --eta=never --minimal --output=fio.out jobs.fio 3>&1
'''


def add_fio(archive):
    initramfs.packaged_programs('programs', 'fio')(archive)
    archive.copy(PRELOAD, process.BUILD / 'slow_clock.so')


class Job(typing.NamedTuple):
    """Write or verify all blocks of some files; rw is "write" or "read"."""

    rw: str
    paths: list
    generation: int
    direct: bool
    loops: int = 1
    pause_ms: int = 0

    def section(self):
        access = 'do_verify=0\nfsync_on_close=1' if self.rw == 'write' else 'allow_file_create=0'
        return (f'[{"direct" if self.direct else "buffered"}-{self.rw}-{self.generation}]\n'
                f'rw={self.rw}\n{access}\nfilename={":".join(self.paths)}\n'
                f'direct={self.direct:d}\nloops={self.loops}\nthinktime={self.pause_ms}ms\n'
                f'verify=pattern\nverify_pattern="gen{self.generation:05}"%o\n')


class Fio:
    """One process on a host.

    A phase is a list of steps, which run in sequence. A step is a list of Jobs,
    which run concurrently.
    """

    def __init__(self, host, phases):
        self.host = host
        self._released = 0
        text = GLOBAL_OPTIONS + GATE
        for phase in phases:
            for first, *others in phase:
                text += first.section() + 'stonewall\n' + ''.join(job.section() for job in others)
            text += GATE
        host.put('/tmp/jobs.fio', text)
        preload = PRELOAD if host.lab.mode == 'virtual' else ''
        self._job = host.spawn(START.format(preload=preload), 'fio')

    def wait(self):
        """Wait until fio has started, or has finished the phase that release() last began."""
        def is_waiting_for_release():
            return self._job.output.count(b'waiting\n') > self._released

        self.host.lab.wait_until(lambda: is_waiting_for_release() or not self._job.running,
                                 PHASE_TIMEOUT,
                                 f'fio on {self.host.name} to complete phase {self._released}')
        if not is_waiting_for_release() or set(self._job.text().splitlines()) != {'waiting'}:
            raise CheckFailed(f'fio on {self.host.name} failed in phase {self._released}:\n' +
                              self._job.text().replace('waiting\n', '')[:4000])

    def release(self):
        """Begin the next phase."""
        self._released += 1
        self.host.run('echo >/tmp/gate')
