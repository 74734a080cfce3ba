# SPDX-License-Identifier: GPL-2.0-only
"""A cluster in the nodes of a lab, with several GFS2 on its disk: /mnt/1, /mnt/2 and so on."""

import os

from cluster.filesystems import make, size_for


class Filesystems:
    """@journal, @room: MiB."""

    DEVICE = '/dev/ubda$i'

    def __init__(self, lab, count, journal, room=64):
        self.lab = lab
        self.numbers = range(1, count + 1)
        self.size = size_for(len(lab.numbers), journal, room)
        os.truncate(lab.disk, count * self.size << 20)
        make(lab.disk, 'lab', count, len(lab.numbers), journal, self.size)

    def join(self, *numbers):
        """These boot, and come into the cluster."""
        peers = '+'.join(f'{number}@10.77.0.{number}' for number in self.lab.numbers)
        self.lab.boot(*numbers)
        self.lab.run(numbers, f'''set -e
            vcs-fenced -f 2>/tmp/node$NODE.fenced &
            partition /dev/ubda {len(self.numbers)} {self.size}
            vcsctl join lab -K /etc/vcs/key -o nodeid=$NODE,peers={peers},profile=real''')
        self.start_dlmd(numbers)

    def start_dlmd(self, numbers):
        since = len(self.lab.said)
        self.lab.run(numbers, '''
            vcs-dlmd -f lab 2>&1 | while read -r line; do
                echo "$line"
                case $line in *'can be mounted') agent serves; esac
            done >/tmp/node$NODE.dlmd &''')
        self.lab.hear('serves', numbers, since)

    def mount(self, *numbers):
        """All at once, as after a power cut."""
        self.lab.run(numbers, f'''for i in $(seq {len(self.numbers)}); do
                mkdir /mnt/$i; mount -t gfs2 -o noatime {self.DEVICE} /mnt/$i &
            done; wait; [ $(grep -c gfs2 /proc/mounts) = {len(self.numbers)} ]''', 300)

    def prepare_writers(self, numbers, first, lines, pause_ms=0, shared=False):
        """They begin when their node is told "go". @first: a word of the shell."""
        since = len(self.lab.said)
        for number in numbers:
            self.lab.start(number, f'exec writers {len(self.numbers)} $NODE {first} {lines} '
                                   f'{pause_ms} {"shared" * shared}')
        self.lab.hear('ready', numbers, since)

    def go(self, *numbers):
        for number in numbers:
            self.lab.tell(number, 'go')

    def await_lines(self, numbers, since):
        """When each of these nodes first had a safe line, by (node, filesystem)."""
        found = self.lab.collect(
            [(node, number) for node in numbers for number in self.numbers],
            lambda said: said.words[0] == 'safe' and (said.node, int(said.words[1])), since,
            'safe lines of (node, filesystem)')
        return {key: said.time for key, said in found.items()}

    def await_lines_after(self, numbers, time):
        """When the last of these nodes had a safe line on the last filesystem, after @time."""
        since = next((i for i, said in enumerate(self.lab.said) if said.time > time),
                     len(self.lab.said))
        return max(self.await_lines(numbers, since).values())
