# SPDX-License-Identifier: GPL-2.0-only
"""What small journals cost in daily use. In virtual time, so only waits for the disk and for other
nodes count: a journal that is full makes a program wait."""

from filesystems import Filesystems
from lab import Lab

SIZES = 8, 16, 32, 64, 128	# MiB
NODES = 3
DISK = 2400			# MiB

SMALL = 'mkdir -p /mnt/1/$NODE; cd /mnt/1/$NODE; head -c {}k /dev/zero | split -a 4 -b 4k; sync'
# While one node has it mounted: the locks of other nodes would hide the journal.
USES = (
    ('make 20,000 small files', SMALL.format(4 * 20000)),
    ('remove them', 'rm -r /mnt/1/$NODE; sync'),
    ('write a file of 1 GiB', 'dd if=/dev/zero of=/mnt/1/large bs=1M count=1024 conv=fsync'),
)
SYNCED = 'make 2,000 files, each with fsync()', 2000
TOGETHER = ('three hosts make 2,000 small files each, and touch them 10 times',
            SMALL.format(4 * 2000) + '; for i in $(seq 10); do touch *; sync; done')


def _time(lab, numbers, command):
    begin = lab.now()
    lab.run(numbers, f'set -e; {command}', 600)
    return lab.now() - begin


def measure(journal):
    """Seconds of each use."""
    seconds = {}
    with Lab(NODES, 700, virtual=True) as lab:
        filesystems = Filesystems(lab, 1, journal, room=DISK - 2 * NODES * journal)
        filesystems.join(*lab.numbers)
        filesystems.mount(1)
        for name, command in USES:
            seconds[name] = _time(lab, [1], command)
        name, lines = SYNCED
        filesystems.prepare_writers([1], 11, lines)
        since, begin = len(lab.said), lab.now()
        filesystems.go(1)
        lab.collect([True], lambda said: said.words[::2] == ['safe', str(10 + lines)], since, name)
        seconds[name] = lab.now() - begin
        filesystems.mount(*lab.numbers[1:])
        name, command = TOGETHER
        seconds[name] = _time(lab, lab.numbers, command)
        lab.check()
    return {'journal': journal, 'seconds': seconds}
