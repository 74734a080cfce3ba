# SPDX-License-Identifier: GPL-2.0-only
"""A cluster on a SAN that fences with vcs_reserve and has no power switch.

It runs in User-mode Linux, with softdog as its watchdog. The target's log is
the evidence for what reached the disks. Arguments named start are lab times.
"""

import re

from lab import process
from lab.errors import CheckFailed

from . import gfs2, san
from .cluster import Cluster
from .filesystems import Filesystems

# Seconds.
WATCHDOG = 7
# A host that hangs has been reset by then.
RESET = 8.5
OFF_AFTER_FENCE = 10
# iSCSI has abandoned a silent path by then.
PATH_TIMEOUT = 16

PRELOAD = '/usr/lib/lab/hardware_watchdog.so'
UP = f'LD_PRELOAD={PRELOAD} vcsctl cluster up lab'
METHOD = '/sys/cluster/lab/fence_methods/reserve'
UNFENCE_DETAIL = f'{METHOD}/unfence_detail'
TRUST_LIO = 'echo {} >/sys/module/vcs_reserve/parameters/trust_lio'


def add_preload(archive):
    archive.copy(PRELOAD, process.BUILD / 'hardware_watchdog.so')


# For the lab marker. "vcsctl cluster up" configures only cman.
NEEDS = {**san.needs(disks=2), 'software': (san.INITIATOR, add_preload), 'providers': ['cman'],
         'portable': False, 'dlm': True}


def fenced_entry(nodeid):
    return f'fence-complete {nodeid} storage-fenced'


def off_entry(nodeid):
    return f'fence-complete {nodeid} fenced'


class ReserveCluster(Filesystems):
    """The first disks have a filesystem each, which leaves their last MiB free."""

    def __init__(self, lab, filesystems=1):
        self.san = san.San(lab)
        self.nodeids = self.san.nodeids
        super().__init__(Cluster(lab, self.nodeids), filesystems)
        self.size = san.DISK_MIB
        self.device = '/dev/mapper/disk'
        self.mkfs(unused=1)

    # Starting

    def connect(self, *nodeids, paths=san.PATHS):
        """Boot if necessary, log in, and write the default configuration."""
        nodeids = nodeids or self.nodeids
        self.boot(*nodeids)
        self.lab.run_on_all(f'modprobe -a vcs vcs_cman vcs_reserve && {TRUST_LIO.format(1)}',
                            nodeids)
        self.san.connect(*nodeids, paths=paths)
        self.configure(nodeids)

    def configure(self, nodeids, options='', disks=None):
        lines = ['[cluster]', 'profile = real', options,
                 *(f'disk = {san.wwid(disk)}' for disk in disks or self.san.disks),
                 *(f'[node {node.nodeid}]\naddress = {node.host.address}' for node in self.cluster)]
        for node in self.cluster.select(nodeids):
            node.host.put('/etc/vcs/lab.conf', '\n'.join(lines) + '\n')
            node.host.put('/etc/vcs/lab.key', self.cluster.key, 0o600)

    def up(self, *nodeids, watchdog=True):
        self.lab.run_on_all(UP if watchdog else 'vcsctl cluster up lab',
                            nodeids or self.nodeids, 120)

    def down(self, *nodeids):
        self.lab.run_on_all('exec vcsctl cluster down lab', nodeids or self.nodeids, 120)

    def start_dlmd(self, *nodeids):
        gfs2.start_dlmd(self.cluster, *nodeids)

    def join(self, *nodeids, options='', watchdog=True):
        self.connect(*nodeids)
        if options:
            self.configure(nodeids, options)
        self.up(*nodeids, watchdog=watchdog)
        self.start_dlmd(*nodeids)

    def start(self, **arguments):
        """Join all nodes and wait until they are unfenced on all paths. Returns self."""
        self.join(**arguments)
        self.wait_unfence(
            self.nodeids,
            f'^(complete|degraded|no-storage).* through {2 * len(self.san.disks)} paths')
        return self

    def wait_unfence(self, nodeids, pattern):
        """Wait until pattern matches "UNFENCE_STATE: UNFENCE_DETAIL"."""
        def read(host, path):
            # The file does not exist before the join.
            job = host.agent.submit('get', path)
            job.wait()
            return job.text().strip()

        def matches(host):
            state = read(host, f'{METHOD}/unfence_state')
            return re.search(pattern, f'{state}: {read(host, UNFENCE_DETAIL)}')

        for node in self.cluster.select(nodeids):
            self.lab.poll(lambda node=node: matches(node.host), 30,
                          f'/{pattern}/ in {METHOD} on {node.host.name}', max_interval=0.1)

    def write(self, *nodeids):
        self.mount(*nodeids)
        self.start_writers(*nodeids, lines=2000)

    def scribble(self, nodeid):
        """Write to the free end of the disks, without any lock."""
        devices = ' '.join(f'{self.device}{number}' for number in self.san.disks)
        self.lab.hosts[nodeid].start(f'exec scribble {devices}')

    # Fencing

    def isolate(self, nodeid, *paths):
        """Disconnect a node from the cluster and from these paths; return the time."""
        self.expect_failure(nodeid)
        self.lab.network.disconnect(nodeid, san.CLUSTER_NETWORK, *paths)
        return self.lab.now()

    def decided(self, nodeid, pattern, start):
        """Return when a node first logged "CODE NODEID TEXT", or None."""
        for entry in self.cluster[nodeid].query('log'):
            time = self.lab.time_of(entry['time_ns'])
            if time >= start and re.match(
                    pattern, f'{entry["log_code"]} {entry.get("nodeid", 0)} {entry["text"]}'):
                return time
        return None

    def wait_decided(self, nodeid, pattern, start):
        for _ in range(30):
            if time := self.decided(nodeid, pattern, start):
                return time
            self.lab.sleep(1)
        raise CheckFailed(f'node {nodeid} has not logged "{pattern}" within 30 s')

    def check_fenced(self, victim, start):
        """It was declared storage-fenced after the last preemption, and wrote nothing later.

        Returns when it was declared storage-fenced.
        """
        preemptions = self.san.preemptions(victim, start)
        assert len(preemptions) == len(self.san.disks), f'preempted at {preemptions}'
        survivor = next(node.nodeid for node in self.cluster
                        if node.nodeid != victim and node.host.state == 'up')
        fenced = self.decided(survivor, fenced_entry(victim), start)
        assert fenced and fenced >= max(preemptions), f'fenced {fenced}, preempted {preemptions}'
        late = self.san.writes(victim, max(preemptions))
        assert not late, f'{len(late)} writes of node {victim} reached a disk after its fence'
        return fenced

    def check_off(self, survivor, victim, start):
        """Like check_fenced(), and it is declared off when its lease has expired.

        Returns both times.
        """
        off = self.wait_decided(survivor, off_entry(victim), start)
        fenced = self.check_fenced(victim, start)
        assert RESET < off - fenced <= OFF_AFTER_FENCE, f'off {off - fenced:.2f} s after the fence'
        return fenced, off
