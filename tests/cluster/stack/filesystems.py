# SPDX-License-Identifier: GPL-2.0-only
"""Several GFS2 filesystems, one for each partition, mounted on /mnt/1, /mnt/2 ...

Sizes are in MiB. The test fails if a running node panics, has a write error or is fenced, unless
expect_failure() was called for that node.
"""

import re
import signal
import tempfile

import support
from lab.errors import CheckFailed

from . import gfs2, journals

# The space for files in each filesystem, in MiB.
ROOM = 64

# Kernel messages that show that a node was fenced. Warnings after such a message are expected: GFS2
# panics when the disk rejects its writes, and User-mode Linux warns about a reboot from
# interrupt context.
FENCED = 'reservation conflict|critical nexus error|softdog: Initiating'


def partition_size(nodes=3, journal=8, room=ROOM):
    """Return the size of one partition. mkfs.gfs2 limits the journals to half of the device."""
    return room + 2 * nodes * journal


def needs(count, nodes=3, journal=8, room=ROOM):
    """Return the lab.Needs fields for a Filesystems object that has the same arguments."""
    return {'hosts': nodes, 'disk_size': count * partition_size(nodes, journal, room),
            'disk_log': False, 'dlm': True}


def disk_device(lab):
    """Return the shared disk's device path. Append a number to get a partition."""
    return '/dev/vda' if lab.mode == 'qemu' else '/dev/ubda'


class Filesystems:
    """A set of GFS2 filesystems, one per partition.

    numbers is the range of filesystem numbers. Filesystem N is on the block device f'{device}{N}'.
    """

    def __init__(self, cluster, count, journal=8, room=ROOM):
        self.cluster = cluster
        self.lab = cluster.lab
        self.numbers = range(1, count + 1)
        self.journal = journal
        self.size = partition_size(len(cluster.nodeids), journal, room)
        self.device = disk_device(self.lab)
        self._writers = {}
        self._shared = False
        self._rounds = 0
        self._failing = set()
        self.lab.events.listeners.append(self._fail_on_writer_error)

    def expect_failure(self, nodeid):
        """Allow the node to be fenced, get I/O errors and reboot, until its next boot."""
        self._failing.add(nodeid)
        self.lab.hosts[nodeid].expect_exit(ignore_after=FENCED)
        self.lab.power.set_mode('normal', nodeid)

    def _fail_on_writer_error(self, event):
        if (event.source, event.text) == ('lab', 'boot'):
            self._failing.discard(event.nodeid)
        elif (event.source == 'writers' and event.text.startswith('writers: ') and
              event.nodeid not in self._failing):
            self.lab.loop.fail(str(event))

    # Setting up

    def mkfs(self, unused=0):
        """Create the filesystems on the build machine, which is faster. Returns self.

        Run mkfs.gfs2 for each filesystem instead of copying one image, so that each journal head
        has its own random position. unused is the space to leave free at the end of each partition.
        """
        for number in self.numbers:
            with tempfile.NamedTemporaryFile(dir='/dev/shm') as image:
                image.truncate(self.size - unused << 20)
                journals.run_mkfs(image.name, f'{self.cluster.name}:fs{number}',
                                  len(self.cluster.nodeids), self.journal)
                support.run('dd', f'if={image.name}', f'of={self.lab.disk.path}', 'bs=1M',
                            f'seek={self.size * (number - 1)}', 'conv=notrunc,sparse')
        return self

    def mkfs_sparse(self, coarse=()):
        """Like mkfs(), but cheap enough for large journals. Their heads are spread evenly.

        The jids in coarse are cheaper still to create, but take longer to search.
        """
        template = journals.SparseTemplate(self.size, len(self.cluster.nodeids), self.journal)
        for number in self.numbers:
            template.write(self.lab.disk.path, self.size * (number - 1) << 20,
                           f'{self.cluster.name}:fs{number}', (number - 0.5) / len(self.numbers),
                           coarse)
        return self

    def add_partitions(self, *nodeids):
        self.lab.run_on_all(f'exec partition /dev/shared {len(self.numbers)} {self.size}',
                            nodeids or self.cluster.nodeids)

    def boot(self, *nodeids):
        self.lab.boot(*nodeids)
        for nodeid in nodeids:
            self.lab.power.set_mode('unexpected', nodeid)

    def join(self, *nodeids):
        """Prepare these nodes (default: all) for mounting. Boot those that are off."""
        nodeids = nodeids or self.cluster.nodeids
        self.boot(*nodeids)
        self.add_partitions(*nodeids)
        self.cluster.prepare(*nodeids)
        self.cluster.join(*nodeids)
        gfs2.start_dlmd(self.cluster, *nodeids)

    def mount(self, *nodeids):
        """Mount all filesystems on these nodes at once, as after a power failure."""
        count = len(self.numbers)
        self.lab.run_on_all(f'''
            mkdir -p {' '.join(f'/mnt/{number}' for number in self.numbers)}
            for i in $(seq {count}); do mount -t gfs2 -o noatime {self.device}$i /mnt/$i & done
            wait; [ $(grep -c ' gfs2 ' /proc/mounts) = {count} ]''',
                            nodeids or self.cluster.nodeids, 600)

    def unmount(self, *nodeids):
        self.lab.run_on_all('exec umount /mnt/[0-9]*', nodeids or self.cluster.nodeids, 400)

    # Writers; see guest/writers.c

    def prepare_writers(self, nodeids, first, lines, pause_ms=0, shared=False):
        """Start writers that wait for release_writers().

        first is the number of the first line. The shell expands it, so it may contain $NODEID.
        """
        since = self.lab.cursor()
        self._shared |= shared
        for nodeid in nodeids:
            self._writers[nodeid] = self.lab.hosts[nodeid].spawn(
                f'NODEID={nodeid}; exec writers {len(self.numbers)} {nodeid} {first} {lines} '
                f'{pause_ms} {"shared" if shared else ""}', 'writers')
        self.lab.wait_for('^ready', None, 'writers', since, 120, len(nodeids))

    def signal_writers(self, number, *nodeids):
        for nodeid in nodeids:
            self._writers[nodeid].kill(number)

    def release_writers(self, *nodeids):
        self.signal_writers(signal.SIGUSR1, *nodeids)

    def start_writers(self, *nodeids, lines=1000, pause_ms=500, shared=True):
        """Start writers that write new files and, by default, the shared file of each filesystem.

        Wait until they have synced their first lines.
        """
        nodeids = nodeids or self.cluster.nodeids
        first = f'$((({self._rounds * len(self.cluster.nodeids)} + NODEID) * {lines}))'
        self._rounds += 1
        self.prepare_writers(nodeids, first, lines, pause_ms, shared)
        self.release_writers(*nodeids)
        self.wait_lines(nodeids)

    def stop_writers(self, *nodeids):
        for job in map(self._writers.get, nodeids or self._writers):
            if job.running:
                job.kill()
                job.wait()

    def wait_lines(self, nodeids, since=None, line=None, timeout=180):
        """Wait for a synced line from each node on each filesystem, by default from now.

        If line is given, wait for the line with that number. Returns {(node ID, filesystem): time}.
        """
        since = self.lab.cursor() if since is None else since
        missing = {(nodeid, number) for nodeid in nodeids for number in self.numbers}
        times = {}

        def collect_synced_lines():
            nonlocal since
            for event in self.lab.events.find(rf'^synced (\d+) {f"{line}$" if line else ""}',
                                              source='writers', since=since):
                if (key := (event.nodeid, int(event.match[1]))) in missing:
                    missing.remove(key)
                    times[key] = event.time
            since = self.lab.cursor()
            return not missing

        self.lab.wait_until(collect_synced_lines, timeout,
                            lambda: f'lines of (node, filesystem) {sorted(missing)[:20]}')
        return times

    def wait_lines_after(self, nodeids, time):
        """Wait until each of these nodes has synced a line on each filesystem after this time.

        Returns the time at which the last of those lines was synced.
        """
        since = next((index for index, event in enumerate(self.lab.events.events)
                      if event.time > time), None)
        return max(self.wait_lines(nodeids, since).values())

    def verify_synced_writes(self, nodeid):
        """Stop the writers, and verify that the node can read every synced line.

        Return the number of lines.
        """
        self.stop_writers()
        synced = {(event.nodeid, *map(int, event.match.groups()))
                  for event in self.lab.events.find(r'^synced (\d+) (\d+)', source='writers')}
        for files in ['[0-9]*', 'lines'] if self._shared else ['[0-9]*']:
            text = self.lab.hosts[nodeid].run(rf"cat /mnt/*/{files} | tr -d '\0'", 300)
            found = {tuple(map(int, fields))
                     for fields in re.findall(r'(\d+) +(\d+) +(\d+)$', text, re.M)}
            if lost := sorted(synced - found):
                raise CheckFailed(f'node {nodeid} is missing synced lines in "{files}" '
                                  f'(node, filesystem, line): {lost[:20]}')
        return len(synced)
