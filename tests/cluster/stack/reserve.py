# SPDX-License-Identifier: GPL-2.0-only
"""A cluster on a SAN that fences with vcs_reserve and has no power switch.

The hosts run udev and multipathd. QEMU hosts have an emulated watchdog, and
User-mode Linux hosts use softdog. The target's log shows which writes reached
the disks. Every argument named "start" is a lab time.
"""

import re

from lab import initramfs, process
from lab.errors import CheckFailed, TimedOut

from . import gfs2, multipath, san
from .cluster import Cluster
from .filesystems import Filesystems

# The watchdog timeout, in seconds.
WATCHDOG = 7
# The watchdog resets a hung host within this many seconds.
RESET = 8.5
OFF_AFTER_FENCE = 10
WRITES_AFTER_VIEW = 1
# The iSCSI initiator marks an unresponsive path as failed within this many seconds.
PATH_TIMEOUT = 16

PRELOAD = '/usr/lib/lab/hardware_watchdog.so'
METHOD = '/sys/cluster/lab/fence_methods/reserve'
UNFENCE_DETAIL = f'{METHOD}/unfence_detail'
DAEMONS = initramfs.project_programs('vcs-pathd', 'vcs-watchdogd')


def add_watchdog_preload(archive):
    archive.copy(PRELOAD, process.BUILD / 'hardware_watchdog.so')


# Arguments for the lab marker. These tests use "vcsctl cluster up", which supports only cman.
NEEDS = {**san.needs(disks=2), 'providers': ['cman'], 'portable': False, 'dlm': True,
         'software': (san.INITIATOR, multipath.add_software, DAEMONS, add_watchdog_preload)}


def start_watchdogd(host, watchdog=True):
    """Start vcs-watchdogd.

    If watchdog is false, omit the driver (QEMU) or the preload library (User-mode Linux), so that
    the daemon finds no suitable watchdog.
    """
    prefix = ''
    if watchdog:
        in_qemu = host.lab.mode == 'qemu'
        prefix = 'modprobe i6300esb;' if in_qemu else f'export LD_PRELOAD={PRELOAD};'
    return host.spawn(f'{prefix} exec vcs-watchdogd -f', 'watchdogd')


def start_pathd(host, trust_lio=True):
    return host.spawn(f'exec vcs-pathd -f {"--trust-lio" if trust_lio else ""}', 'pathd')


def kill_and_wait(job):
    job.kill()
    job.wait()


def wait_unfence(hosts, pattern, timeout=30):
    """Wait until pattern matches "UNFENCE_STATE: UNFENCE_DETAIL"."""
    def read(host, path):
        # Tolerate a missing file, because the file does not exist before the join.
        job = host.agent.submit('get', path)
        job.wait()
        return job.text().strip()

    def read_unfence_status(host):
        return f'{read(host, f"{METHOD}/unfence_state")}: {read(host, UNFENCE_DETAIL)}'

    for host in hosts:
        try:
            host.lab.poll(lambda host=host: re.search(pattern, read_unfence_status(host)), timeout,
                          max_interval=0.1)
        except TimedOut as error:
            raise CheckFailed(f'{host.name} reports "{read_unfence_status(host)}", '
                              f'not /{pattern}/') from error


def storage_fenced_log_pattern(nodeid):
    return f'fence-complete {nodeid} storage-fenced'


def powered_off_log_pattern(nodeid):
    return f'fence-complete {nodeid} fenced'


class ReserveCluster(Filesystems):
    """A cluster on a SAN, with a GFS2 filesystem on each of the first `filesystems` disks.

    The filesystems leave the last MiB of each disk free, for scribble(). pathd and watchdogd map
    node IDs to the jobs of those daemons.
    """

    def __init__(self, lab, filesystems=1, target='lio'):
        self.san = san.San(lab, kind=target)
        self.pathd, self.watchdogd = {}, {}
        self.nodeids = self.san.nodeids
        super().__init__(Cluster(lab, self.nodeids), filesystems)
        self.size = san.DISK_MIB
        self.device = '/dev/mapper/disk'
        if lab.needs.dlm:
            self.mkfs(unused=1)

    # Starting

    def connect(self, *nodeids, paths=san.PATHS, watchdog=True, trust_lio=True, initiator=''):
        """Boot these nodes if necessary, log in to the target, and write the default lab.conf."""
        nodeids = nodeids or self.nodeids
        self.boot(*nodeids)
        self.san.connect(*nodeids, paths=paths, initiator=initiator)
        multipath.start(self.san, nodeids)
        multipath.wait_paths_added(self.san, nodeids, len(paths) * len(self.san.disks))
        self.lab.run_on_all('exec modprobe -a vcs vcs_cman vcs_reserve', nodeids)
        for nodeid in nodeids:
            self.watchdogd[nodeid] = start_watchdogd(self.lab.hosts[nodeid], watchdog)
            self.pathd[nodeid] = start_pathd(self.lab.hosts[nodeid], trust_lio)
        self.configure(nodeids)

    def configure(self, nodeids, options='', disks=None):
        lines = ['[cluster]', 'profile = real', options,
                 *(f'disk = {self.san.wwid(disk)}' for disk in disks or self.san.disks),
                 *(f'[node {node.nodeid}]\naddress = {node.host.address}' for node in self.cluster)]
        for node in self.cluster.select(nodeids):
            node.host.put('/etc/vcs/lab.conf', '\n'.join(lines) + '\n')
            node.host.put('/etc/vcs/lab.key', self.cluster.key, 0o600)

    def up(self, *nodeids):
        self.lab.run_on_all('exec vcsctl cluster up lab', nodeids or self.nodeids, 120)

    def down(self, *nodeids):
        self.lab.run_on_all('exec vcsctl cluster down lab', nodeids or self.nodeids, 120)

    def start_dlmd(self, *nodeids):
        gfs2.start_dlmd(self.cluster, *nodeids)

    def join(self, *nodeids, options='', watchdog=True):
        self.connect(*nodeids, watchdog=watchdog)
        if options:
            self.configure(nodeids, options)
        self.up(*nodeids)
        self.start_dlmd(*nodeids)

    def start(self, **arguments):
        """Join all nodes and wait until they are unfenced on all paths. Returns self."""
        self.join(**arguments)
        self.wait_unfence(
            self.nodeids,
            f'^(complete|degraded|no-storage).* through {2 * len(self.san.disks)} paths')
        return self

    def wait_unfence(self, nodeids, pattern, timeout=30):
        wait_unfence([self.lab.hosts[nodeid] for nodeid in nodeids], pattern, timeout)

    def wait_all_paths(self, *nodeids):
        """Wait until multipathd uses all paths again."""
        multipath.wait_paths(self.san, nodeids or self.nodeids, 2 * len(self.san.disks))

    def keys_of(self, nodeid, disk=1):
        return [key for key in self.san.keys(disk) if key >> 32 & 0xffff == nodeid]

    def write(self, *nodeids):
        self.mount(*nodeids)
        self.start_writers(*nodeids, lines=2000)

    def scribble(self, nodeid):
        """Start a job that keeps writing to the last block of each disk without taking any lock."""
        devices = ' '.join(f'{self.device}{number}' for number in self.san.disks)
        self.lab.hosts[nodeid].start(f'exec scribble {devices}')

    # Fencing

    def isolate(self, nodeid, *paths):
        """Disconnect a node from the cluster and from these paths. Return the time of the fault."""
        self.expect_failure(nodeid)
        self.lab.network.disconnect(nodeid, san.CLUSTER_NETWORK, *paths)
        return self.lab.now()

    def find_log_time(self, nodeid, pattern, start):
        """Return the time of the first matching entry in a node's cluster log, or None.

        pattern is matched against "CODE NODEID TEXT". Entries before start are ignored.
        """
        for entry in self.cluster[nodeid].query('log'):
            time = self.lab.hosts[nodeid].time_of(entry['time_ns'])
            if time >= start and re.match(
                    pattern, f'{entry["log_code"]} {entry.get("nodeid", 0)} {entry["text"]}'):
                return time
        return None

    def wait_logged(self, nodeid, pattern, start):
        for _ in range(30):
            if time := self.find_log_time(nodeid, pattern, start):
                return time
            self.lab.sleep(1)
        raise CheckFailed(f'node {nodeid} has not logged "{pattern}" within 30 s')

    def check_fenced(self, victim, start):
        """Verify that the victim was declared storage-fenced only after its last preemption.

        Also verify that no write of the victim reached a disk after that preemption. Returns the
        time at which the victim was declared storage-fenced.
        """
        preemptions = self.san.preemption_times(victim, start)
        assert len(preemptions) == len(self.san.disks), \
            f'expected one preemption per disk, found them at the times {preemptions}'
        survivor = next(node.nodeid for node in self.cluster
                        if node.nodeid != victim and node.host.state == 'up')
        fenced = self.find_log_time(survivor, storage_fenced_log_pattern(victim), start)
        assert fenced and fenced >= max(preemptions), \
            f'declared fenced at time {fenced}, but preempted at the times {preemptions}'
        late = self.san.write_times(victim, max(preemptions))
        assert not late, f'{len(late)} writes of node {victim} reached a disk after its fence'
        return fenced

    def check_declared_off(self, survivor, victim, start):
        """Like check_fenced(); also verify that the victim is declared off when its lease expires.

        Returns the times at which the victim was declared storage-fenced and off.
        """
        off = self.wait_logged(survivor, powered_off_log_pattern(victim), start)
        fenced = self.check_fenced(victim, start)
        assert off - fenced > RESET and self.lab.meets_time_limit(off - fenced, OFF_AFTER_FENCE), \
            f'node {victim} was declared off {off - fenced:.2f} s after its storage fence'
        return fenced, off
