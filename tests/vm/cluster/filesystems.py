# SPDX-License-Identifier: GPL-2.0-only
"""GFS2 filesystems on the shared disk, one a partition: all nodes mount them all."""

import re
import subprocess
import tempfile

from vmlib.errors import TestFailure
from vmlib.image import guest_root
from vmlib.paths import BUILD, TOP

# Sizes are in MiB.
ROOM = 16			# for files

MOUNT = '''
for i in $(seq {count}); do
    mkdir -p /mnt/$i && mount -t gfs2 -o noatime /dev/vda$i /mnt/$i || exit
done
'''


def journal_of_readme():
    return int(re.search(r'mkfs\.gfs2 .*-J (\d+)', (TOP / 'README.md').read_text())[1])


def size_for(nodes=3, journal=8, room=ROOM):
    """mkfs.gfs2 gives the journals half of a disk at most."""
    return room + 2 * nodes * journal


def make(disk, cluster, count, nodes, journal, size, spare=0):
    """On the host, which is faster. Each by itself: the end of a new journal is at a random place.
    @spare: of @size, at its end."""
    mkfs = guest_root('gfs2') / 'usr/sbin/mkfs.gfs2'
    for number in range(count):
        with tempfile.NamedTemporaryFile(dir='/dev/shm') as one:
            one.truncate(size - spare << 20)
            subprocess.run([mkfs, '-qOK', '-p', 'lock_dlm', '-j', str(nodes), '-J', str(journal),
                            '-r', '32', '-t', f'{cluster}:fs{number + 1}', one.name],
                           stdout=subprocess.DEVNULL, check=True)
            subprocess.run(['dd', 'status=none', f'if={one.name}', f'of={disk}', 'bs=1M',
                            f'seek={size * number}', 'conv=notrunc,sparse'], check=True)


class Filesystems:
    def __init__(self, cluster, count, journal=8):
        self.cluster = cluster
        self.lab = cluster.lab
        self.all = range(1, count + 1)
        self.journal = journal
        self.size = size_for(journal=journal)

    def make(self):
        """Before a guest has read the disk."""
        self.lab.disk.reset()
        make(self.lab.disk.path, self.cluster.name, len(self.all), 3, self.journal, self.size)

    def mount(self):
        """One node after the other."""
        for node in self.cluster.nodes.values():
            self.mount_on(node)

    def mount_on(self, node):
        node.guest.run(f'partition /dev/vda {len(self.all)} {self.size}')
        node.guest.put('/run/lines', (BUILD / 'lines').read_bytes(), 0o700)
        node.guest.run(MOUNT.format(count=len(self.all)), 600)

    def write(self, node, pause, count=''):
        """Lines to a file of each filesystem, the same for all nodes."""
        for number in self.all:
            self.cluster[node].guest.spawn(
                f'exec /run/lines /mnt/{number}/file node{node} {pause} {count}',
                f'lines {number}')

    def safe(self, number, node, since=None):
        """Events: a line of this node is on the disk."""
        return self.lab.events.find('^safe ', node, f'lines {number}',
                                    since or self.lab.scenario_start)

    def first(self, number, node, since):
        """When the first line was safe; None: not yet."""
        lines = self.safe(number, node, since)
        return lines[0].time if lines else None

    def check(self, writer, reader):
        """All that was safe of the writer is there. Of nodes that append at the same time, one
        may write over the other's line: GFS2 looks for the end of the file before it locks it."""
        for number in self.all:
            there = self.cluster[reader].guest.run(f'cat /mnt/{number}/file').splitlines()
            missing = {f'node{writer} {event.text.split()[1]}'
                       for event in self.safe(number, writer)}.difference(there)
            if missing:
                raise TestFailure(f'filesystem {number} has lost {missing}')
