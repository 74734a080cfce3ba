# SPDX-License-Identifier: GPL-2.0-only
"""The kernel's GFS2 on a cluster, managed by vcs_dlm."""

import re
import signal

from lab import initramfs
from lab.errors import CheckFailed, LabError

# Arguments for the lab marker. The disk has room for three journals of 8 MiB.
NEEDS = {
    'dlm': True,
    'disk_size': 256,
    'memory': 512,
    'software': [initramfs.packaged_programs('gfs2', 'mkfs.gfs2', 'fsck.gfs2', 'gfs2_jadd')],
}

MOUNT_POINT = '/mnt/gfs2'
DLM_PORT = 21064
LOAD_MODULES = '''
modprobe -a configfs dlm gfs2 {manager}
[ -d /sys/kernel/config/dlm ] || mount -t configfs config /sys/kernel/config
'''

JOURNAL_BYTES = 8 << 20
# The start of the log header in the first block of a journal: magic number, block type, and, after
# 32 more bytes, the block's number in the journal.
FIRST_LOG_HEADER = re.compile(rb'\x01\x16\x19\x70\0\0\0\x08.{32}\0{4}', re.DOTALL)

# Linux 6.1 warns once, harmlessly, when the DLM copies a message into too short a field.
HARMLESS_WARNING = r'WARNING: .* dlm_add_requestqueue|field-spanning write'
# The panic with which GFS2 stops a node after an error.
PANIC = 'fatal error on a shared filesystem'

# The output of fsck.gfs2 for a wrong count of free blocks, a known GFS2 bug. A node that replays a
# journal adds the failed node's count to the statfs file without locking the file. The replaying
# node later overwrites the counts that other nodes have added meanwhile.
WRONG_STATFS = re.compile(r'The statfs file is wrong:\n(?:.*\n){,12}?'
                          r'The statfs file was not fixed\.\n?')
# The output of fsck.gfs2 for an inode that a node had allocated, but not yet written, when it
# failed.
UNWRITTEN_INODE = re.compile(r'''^(?:Found invalid inode at block .*
|Block .* was 'inode', should be free\.
The bitmap inconsistency was ignored\.
|Block .* bitmap says 3 \(inode\) but FSCK saw 0 \(free\)
Bitmap at block .* left inconsistent
|RG #.* (?:free|Inode) count inconsistent: .*
|Resource group counts left inconsistent
)''', re.M)


def load_modules(host, manager='vcs_dlm'):
    """Load the DLM and GFS2. Pass manager='' to leave them to dlm_controld."""
    if not host.lab.needs.dlm:
        raise LabError('this test uses the DLM: add dlm=True to its lab marker')
    host.allow(HARMLESS_WARNING)
    host.run(LOAD_MODULES.format(manager=manager))


def find_journals(disk):
    """Return the byte offset of each journal of a filesystem whose journals have not wrapped."""
    return [match.start() for match in FIRST_LOG_HEADER.finditer(disk.read(0, disk.size))]


def start_dlmd(cluster, *nodeids):
    """Load the modules and start vcs-dlmd on these nodes (default: all). Its job is node.dlmd."""
    def start_on_node(node):
        since = cluster.lab.cursor()
        load_modules(node.host)
        node.dlmd = node.host.spawn(f'exec vcs-dlmd -f {cluster.name}', 'dlmd')
        cluster.lab.wait_for('filesystems can be mounted', node.nodeid, 'dlmd', since)
    cluster.parallel(start_on_node, nodeids)


def reload_dlmd(node):
    """Make vcs-dlmd execute the installed program, and wait until that is ready."""
    since = node.lab.cursor()
    node.dlmd.kill(signal.SIGHUP)
    node.lab.wait_for('filesystems can be mounted', node.nodeid, 'dlmd', since)


def stall_recovery(node):
    """Stall the next recovery by blocking a node's DLM traffic. Return a function to end it.

    The first mount of this node would fail without causing a recovery; see start_with_peer().
    """
    lab = node.lab
    lab.network.block_port(DLM_PORT, *(pair for other in lab.nodeids if other != node.nodeid
                                       for pair in ((node.nodeid, other), (other, node.nodeid))))
    return lab.network.heal


def node_names_to_ids(output):
    """Replace node names with IDs in the wait causes that vcsctl prints: "tcp:node2" -> "tcp:2"."""
    return re.sub(r'(?<=[a-z]):node(\d)', r':\1', output)


def wait_reported(node, command, text, timeout=60):
    """Wait until the output of "vcsctl COMMAND" matches a pattern."""
    node.lab.poll(lambda: re.search(text, node_names_to_ids(node.vcsctl(command)[1])), timeout,
                  f'"vcsctl {command}" on {node.host.name} to report /{text}/')


def wait_fault_reported(nodes, fault, deadline):
    """Verify that, before the deadline, "vcsctl status" on each node reports the fault.

    Also verify that "vcsctl check" on the first node fails because of the fault.
    """
    lab = nodes[0].lab
    for node in nodes:
        lab.poll(lambda node=node: f'waiting for  {fault},' in
                 node_names_to_ids(node.vcsctl('status')[1]),
                 deadline - lab.now(), f'{node.host.name} to report {fault}', max_interval=0.2)
    if lab.now() > deadline:
        raise CheckFailed(f'{fault} was reported {lab.now() - deadline:.1f} s late')
    lab.note(f'all nodes report {fault}: {nodes[0].vcsctl("status")[1].splitlines()[-1]}')
    node = nodes[0]
    node.host.put(f'/tmp/{node.cluster.name}.conf',
                  f'[cluster]\n[node {node.nodeid}]\naddress = {node.host.address}\n')
    status, report = node.vcsctl(f'check /tmp/{node.cluster.name}.conf')
    if not status or not re.search(f'^FAIL .* waiting for {fault},',
                                   node_names_to_ids(report), re.M):
        raise CheckFailed(f'"vcsctl check" does not fail on {fault}:\n{report}')


def expect_panic(host):
    """Allow the host to panic because of an error in GFS2."""
    host.allow('I/O error')
    host.expect_exit(ignore_after=PANIC)


def inject_error(host, name='gfs'):
    """Make GFS2 act as if it had found a fatal error, so that the host panics."""
    expect_panic(host)
    host.start(f'echo 1 >/sys/fs/gfs2/lab:{name}/withdraw')


class Gfs2:
    """A GFS2 filesystem on a cluster, with writers whose synced data can be verified."""

    def __init__(self, cluster, name='gfs', device='/dev/shared', mount_point=MOUNT_POINT,
                 options='noatime'):
        self.cluster = cluster
        self.lab = cluster.lab
        self.name = name
        self.device = device
        self.mount_point = mount_point
        self.options = options
        # {writer name: (file path, event cursor at the writer's start)}
        self.writers = {}
        self._jobs = {nodeid: [] for nodeid in self.lab.nodeids}

    def start(self, *nodeids, journals=3):
        """Form the cluster and mount a new filesystem on these nodes. Returns self."""
        self.cluster.form()
        start_dlmd(self.cluster)
        self.mkfs(journals)
        self.mount(*nodeids)
        return self

    def rejoin(self, nodeid, mount=True):
        """Boot a powered-off node, join it, start its vcs-dlmd and, by default, mount."""
        self.cluster.rejoin(nodeid, mount=False)
        start_dlmd(self.cluster, nodeid)
        if mount:
            self.mount(nodeid)

    def finish(self, *nodeids, fsck=False):
        """Stop the writers, unmount and leave on these nodes, or on all."""
        self.stop_writers(*nodeids)
        self.unmount(*nodeids)
        if fsck:
            self.fsck()
        self.cluster.leave(*nodeids)

    def mkfs(self, journals=3, options=''):
        self.cluster.select()[0].host.run(
            f'exec mkfs.gfs2 -O -p lock_dlm -j {journals} -J 8 {options} '
            f'-t {self.cluster.name}:{self.name} {self.device}', 120)

    def start_mount(self, nodeid, options=None):
        """Start a mount and return its job. Its output is logged with the source "mount"."""
        return self.lab.hosts[nodeid].spawn(
            f'mkdir -p {self.mount_point}; exec mount -t gfs2 -o {options or self.options} '
            f'{self.device} {self.mount_point}', 'mount')

    def mount(self, *nodeids):
        for nodeid in nodeids or self.cluster.nodeids:
            self.start_mount(nodeid).result(120)

    def assert_mount_fails(self, nodeid, message, source='kernel'):
        """Verify that a mount fails within ten seconds, with a message that matches a pattern."""
        since = self.lab.cursor()
        if not self.start_mount(nodeid).wait(10):
            raise CheckFailed(f'node {nodeid} has mounted')
        self.lab.wait_for(message, nodeid, source, since)

    def start_unmount(self, nodeid):
        return self.lab.hosts[nodeid].start(f'exec umount {self.mount_point}')

    def unmount(self, *nodeids, timeout=200):
        for nodeid in nodeids or self.cluster.nodeids:
            self.start_unmount(nodeid).result(timeout)

    # Writers

    def start_writer(self, nodeid, name, file=None, pause_ms=20, count='', direct=False):
        """Start a job that appends numbered lines and syncs each one. Return the job.

        By default, the file is named after the writer. If file is given, each write takes a lock,
        so that several writers can share the file. With direct, the job instead overwrites count
        blocks with direct I/O.
        """
        path = f'{self.mount_point}/{file or name}'
        self.writers[name] = path, self.lab.cursor()
        option = '-d' if direct else '-s' if file else ''
        job = self.lab.hosts[nodeid].spawn(f'exec lines {option} {path} {name} {pause_ms} {count}',
                                           f'write {name}')
        self._jobs[nodeid].append(job)
        return job

    def start_per_node_writers(self, *nodeids):
        """Start a writer on each of these nodes for its file "ownN", and wait until it writes."""
        nodeids, since = nodeids or self.cluster.nodeids, self.lab.cursor()
        for nodeid in nodeids:
            self.start_writer(nodeid, f'own{nodeid}')
        for nodeid in nodeids:
            self.wait_writes(f'own{nodeid}', since=since)

    def start_takeover_writer(self, nodeid, file):
        """Start a job that appends 20 synced lines to a file that a failed node was writing."""
        return self.start_writer(nodeid, f'successor{len(self.writers)}', file, count=20)

    def stop_writers(self, *nodeids):
        for nodeid in nodeids or self.cluster.nodeids:
            for job in self._jobs[nodeid]:
                if job.running:
                    job.kill()
                    job.wait()

    def synced_writes(self, name, since=0):
        """Return one event for each line that fsync() has acknowledged."""
        return self.lab.events.find('^synced ', source=f'write {name}', since=since)

    def wait_writes(self, name, count=10, since=None, timeout=60):
        """Wait for more synced lines, by default from now. Return the event of the last line."""
        since = self.lab.cursor() if since is None else since
        return self.lab.wait_for('^synced ', None, f'write {name}', since, timeout, count)

    def start_shared_writers(self, *nodeids):
        """Start a writer "sharerN" on each node, all on one file, and wait until each writes."""
        for nodeid in nodeids or self.cluster.nodeids:
            self.start_writer(nodeid, f'sharer{nodeid}', 'shared', pause_ms=200)
            self.wait_writes(f'sharer{nodeid}', 2)

    def longest_stall(self, name, start):
        """Return the longest time between two synced lines, from start until now."""
        times = [start, *(event.time for event in self.synced_writes(name) if event.time > start),
                 self.lab.now()]
        return max(after - before for before, after in zip(times, times[1:]))

    def create_file_only_in_journal(self, nodeid):
        """Create and sync a file, so that its directory entry is only in this node's journal."""
        self.lab.hosts[nodeid].run(f'mkdir {self.mount_point}/of{nodeid}')
        self.start_writer(nodeid, f'last{nodeid}', f'of{nodeid}/last', count=1).result()

    def write_on_all(self, nodeids=None):
        """Write to the same file from each node.

        The writes move a lock between the nodes, and so detect a broken recovery. Writes to
        separate files would not detect it, because each node has cached its own locks.
        """
        for nodeid in nodeids or self.cluster.nodeids:
            self.start_writer(nodeid, f'probe{len(self.writers)}', 'shared', count=3).result()

    # Verification

    def _acknowledged_lines(self, since):
        for event in self.lab.events.find(r'^synced (\d+)', since=since):
            if (name := event.source.removeprefix('write ')) in self.writers:
                yield f'{name} {event.match[1]}'

    def verify_synced_writes(self, nodeid, since=0):
        """Verify that the node can read every line synced by the writers.

        Only writers started at or after the event cursor `since` count. Return the number of lines.
        """
        acknowledged, found = set(self._acknowledged_lines(since)), set()
        for path in {path for path, start in self.writers.values() if start >= since}:
            found.update(self.lab.hosts[nodeid].run(f'exec cat {path}').splitlines())
        if lost := sorted(acknowledged - found):
            raise CheckFailed(f'node {nodeid} is missing {len(lost)} synced lines: {lost[:20]}')
        return len(acknowledged)

    def fsck(self, *nodeids):
        """Run fsck.gfs2 on the unmounted filesystem. Tolerate only the two known GFS2 bugs."""
        find = self.lab.events.find
        host = self.cluster.select(nodeids)[0].host
        status, output = host.try_run(f'fsck.gfs2 -nq {self.device}', 200)
        replayed = find('Journal replayed', source='kernel')
        unexplained = WRONG_STATFS.sub('', output)
        if 'Found invalid inode' in unexplained and find(r'^off \d', source='power'):
            unexplained = UNWRITTEN_INODE.sub('', unexplained)
        if unexplained.strip() or (status and not (output and replayed)):
            raise CheckFailed(f'fsck.gfs2: exit status {status}:\n{output}')


def split_disk_in_two(lab, *nodeids):
    """Split the disk into two partitions on these hosts (default: all). Return both devices."""
    outputs = lab.run_on_all(f'partition /dev/shared 2 {lab.disk.size // 2 >> 20} && '
                             'readlink -f /dev/shared', nodeids or lab.nodeids)
    disk, = set(outputs.values())
    return f'{disk}1', f'{disk}2'


def make_two_filesystems(cluster):
    """Return a new, unmounted filesystem for each half of the disk."""
    first, second = split_disk_in_two(cluster.lab)
    filesystems = Gfs2(cluster, device=first), Gfs2(cluster, 'other', second, '/mnt/other')
    for filesystem in filesystems:
        filesystem.mkfs(4, '-r 32')
    return filesystems


def start_with_two_filesystems(cluster):
    """Form the cluster, start vcs-dlmd, and return the result of make_two_filesystems()."""
    cluster.form()
    start_dlmd(cluster)
    return make_two_filesystems(cluster)


def start_with_peer(cluster, *nodeids, peer):
    """Mount a new filesystem on these nodes and return it. The node `peer` mounts another one.

    That connects the DLM of the peer to the others. If its connections then stall, its next mount
    still joins the lockspace, and stalls the recovery for ten seconds.
    """
    filesystem, other = start_with_two_filesystems(cluster)
    filesystem.mount(*nodeids)
    other.mount(peer)
    return filesystem
