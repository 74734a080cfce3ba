# SPDX-License-Identifier: GPL-2.0-only
"""GFS2 under random faults, and under the load of standard programs."""

import os
import random

import pytest

from lab import initramfs, process
from stack import gfs2
from stack.cluster import Cluster
from stack.gfs2 import MOUNT_POINT

pytestmark = pytest.mark.lab(**gfs2.NEEDS, any_manager=True)

# A DLM connection that is blocked for at most this long must not cause a fence.
SHORT_BLOCK_SECONDS = 5
FULL_RUN_PROBABILITY = 0.25
FILL_RUN = '''
mount -o remount,size=$(($(du -sk /run | cut -f1) + 16))k run /run
cat /dev/zero >/run/full 2>/dev/null
! echo >/run/more
'''
EMPTY_RUN = 'rm -f /run/full /run/more; mount -o remount,size=50% run /run'


class Round:
    """One fault while all nodes write. The seed selects the fault and the nodes."""

    def __init__(self, filesystem, seed, faults):
        self.filesystem = filesystem
        self.cluster = filesystem.cluster
        self.lab = filesystem.lab
        self.seed = seed
        self.rng = random.Random(seed)
        self.fault = self.rng.choice(faults)
        self.full_run = self.rng.random() < FULL_RUN_PROBABILITY
        self.victim, self.other, self.third = self.rng.sample(self.cluster.nodeids, 3)
        self.host = self.lab.hosts[self.victim]
        self.since = self.lab.cursor()
        self.expected_fences = set()

    def __str__(self):
        return (f'seed {self.seed}: {self.fault.__name__}, victim {self.victim}, '
                f'other node {self.other}{", /run is full" if self.full_run else ""}')

    def execute(self):
        for nodeid in self.cluster.nodeids:
            self.filesystem.start_writer(nodeid, self.own_file(nodeid), pause_ms=200)
        for nodeid in self.cluster.nodeids:
            self.filesystem.wait_writes(self.own_file(nodeid), since=self.since)
        if self.full_run:
            self.lab.run_on_all(FILL_RUN)
        self.fault(self)
        self.filesystem.write_on_all()
        if self.full_run:
            self.lab.run_on_all(EMPTY_RUN)
        self.filesystem.verify_synced_writes(self.rng.choice(self.cluster.nodeids), self.since)
        self.filesystem.stop_writers()
        assert self.nodes_fenced_this_round() <= self.expected_fences, 'a healthy node was fenced'

    def own_file(self, nodeid):
        return f'{self.seed}.{nodeid}'

    def nodes_fenced_this_round(self):
        return {int(event.match[1]) for event in self.lab.events.find(
            r'^off (\d+) replied ok', source='power', since=self.since)}

    def sleep_random_time(self, limit=2):
        self.lab.sleep(self.rng.uniform(0, limit))

    def recover_victim(self):
        """Have a survivor write to the victim's file. After the fence, rejoin the victim."""
        self.expected_fences.add(self.victim)
        successor = self.filesystem.start_takeover_writer(self.third, self.own_file(self.victim))
        self.cluster.wait_fenced(self.victim, self.since)
        successor.result()
        self.lab.network.heal()
        self.filesystem.rejoin(self.victim)

    def block_connection(self):
        """Block one DLM connection in one direction or in both. Heartbeats still pass."""
        directions = (self.victim, self.other), (self.other, self.victim)
        self.lab.network.block_port(gfs2.DLM_PORT, *directions[:self.rng.randint(1, 2)])

    # Faults

    def power_failure(self):
        self.host.kill()
        self.recover_victim()

    def isolation(self):
        self.lab.network.partition([self.victim], [self.other, self.third])
        self.recover_victim()

    def killed_daemon(self):
        self.host.expect_exit()
        self.cluster[self.victim].dlmd.kill()
        self.recover_victim()

    def daemon_reload(self):
        gfs2.reload_dlmd(self.cluster[self.victim])

    def remount(self):
        self.filesystem.stop_writers(self.victim)
        self.filesystem.unmount(self.victim)
        self.filesystem.write_on_all([self.other, self.third])
        self.filesystem.mount(self.victim)

    def failure_during_unmount(self):
        self.filesystem.stop_writers(self.other)
        unmount = self.filesystem.start_unmount(self.other)
        self.sleep_random_time()
        self.power_failure()
        unmount.result(200)
        self.filesystem.mount(self.other)

    def failure_during_mount(self):
        self.filesystem.stop_writers(self.other)
        self.filesystem.unmount(self.other)
        mount = self.filesystem.start_mount(self.other)
        self.sleep_random_time()
        self.host.kill()
        mount.result(120)
        self.recover_victim()

    def reload_during_failure(self):
        self.host.kill()
        self.sleep_random_time()
        gfs2.reload_dlmd(self.cluster[self.other])
        self.recover_victim()

    def briefly_blocked_connection(self):
        self.block_connection()
        self.sleep_random_time(SHORT_BLOCK_SECONDS)
        self.lab.network.heal()

    def blocked_connection(self):
        """Block a DLM connection until either node is fenced or both write despite the block."""
        self.block_connection()
        names = {nodeid: f'{self.seed}.shared{nodeid}' for nodeid in (self.victim, self.other)}
        for nodeid, name in names.items():
            self.filesystem.start_writer(nodeid, name, 'shared', pause_ms=200)
        # The DLM may not use the connection for a while, and the fence follows 30 s after the first
        # use. Therefore, only writes that succeed after 60 s prove that neither node needs the
        # connection.
        settled = self.lab.now() + 60

        def both_nodes_are_writing():
            return all(sum(event.time > settled for event in
                           self.filesystem.synced_writes(name, self.since)) >= 10
                       for name in names.values())

        self.lab.poll(lambda: self.nodes_fenced_this_round() or both_nodes_are_writing(), 150,
                      'a fence, or writes on both nodes')
        if self.nodes_fenced_this_round() == {self.other}:
            self.victim, self.other = self.other, self.victim
        if self.nodes_fenced_this_round():
            self.recover_victim()
        self.lab.network.heal()

    def network_outage(self):
        self.lab.network.partition(*([nodeid] for nodeid in self.cluster.nodeids))
        self.lab.sleep(20)
        self.lab.network.heal()


SIMPLE_FAULTS = (Round.power_failure, Round.isolation, Round.killed_daemon, Round.daemon_reload,
                 Round.remount, Round.reload_during_failure)
# Some timings and sequences of these faults may hit the DLM's known bugs (see kernel-bugs.rst) or
# the grace period after an outage. Only the release tier therefore picks these faults at random.
COMPLEX_FAULTS = (Round.failure_during_unmount, Round.failure_during_mount,
                  Round.briefly_blocked_connection, Round.blocked_connection,
                  Round.network_outage)
# Skipped with vcs_dlm, which has no daemon and does not fence a node for a blocked connection.
DAEMON_FAULTS = (Round.killed_daemon, Round.daemon_reload, Round.reload_during_failure,
                 Round.blocked_connection)


def run_rounds(lab, seed, choices):
    """Run one round per entry of choices. Each entry lists the faults that the round may pick."""
    filesystem = gfs2.Gfs2(Cluster(lab)).start()
    if lab.needs.kernel_dlm:
        choices = [possible for faults in choices
                   if (possible := [fault for fault in faults if fault not in DAEMON_FAULTS])]
    for number, faults in enumerate(choices):
        this_round = Round(filesystem, seed + number, faults)
        print(lab.events.add(0, 'lab', f'round {number + 1} of {len(choices)}, {this_round}'))
        this_round.execute()
    filesystem.verify_synced_writes(1)
    filesystem.finish(fsck=True)


@pytest.mark.slow
def test_random_simple_faults_lose_no_synced_write(lab, seed):
    run_rounds(lab, seed, [SIMPLE_FAULTS] * 6)


@pytest.mark.slow
def test_each_complex_fault_loses_no_synced_write(lab):
    run_rounds(lab, 1, [[fault] for fault in COMPLEX_FAULTS])


@pytest.mark.release
def test_soak_random_faults_lose_no_synced_write(lab, seed):
    """Run $ROUNDS rounds. To begin with a round that failed, pass its seed as --seed."""
    run_rounds(lab, seed, [SIMPLE_FAULTS + COMPLEX_FAULTS] * int(os.environ.get('ROUNDS', 100)))


FIO = ('fio --name=check --bs=4k --size=1m --rw=write --verify=crc32c --fsync=32 '
       f'--filename={MOUNT_POINT}/fio')
# The command for one pass of each program. The flock and sqlite3 commands each print a counter, and
# no value may appear twice.
PROGRAMS = {
    'fio': f'{FIO}$NODEID',
    'dbench': f'dbench -t 2 -c /usr/share/dbench/client.txt -D {MOUNT_POINT}/$NODEID 1',
    # Set --cache-level, or stress-ng would allocate memory to match the build machine's L3 cache.
    'stress-ng': f'stress-ng --temp-path {MOUNT_POINT}/$NODEID --verify --timeout 2 --dir 1 '
                 '--hdd 1 --hdd-bytes 1m --link 1 --rename 1 --seek 1 --seek-size 1m '
                 '--cache-level 1',
    'flock': f'cd {MOUNT_POINT} && flock lock sh -c '
             '"echo $NODEID >>lines && sync lines && wc -l <lines"',
    'sqlite3': f'sqlite3 -bail -cmd ".timeout 60000" {MOUNT_POINT}/db '
               '"BEGIN IMMEDIATE; UPDATE t SET n = n + 1; SELECT n FROM t; COMMIT"',
}
REPEAT = '''
NODEID={nodeid}
until [ -e /tmp/stop ]; do
    output=$({command} 2>&1) || {{ echo "$output"; exit 1; }}
    echo "passed $(echo "$output" | tail -n 1)"
done
'''


def add_workload_programs(archive):
    initramfs.packaged_programs('programs', 'fio', 'dbench', 'stress-ng', 'sqlite3')(archive)
    archive.copy_tree('usr/share/dbench', initramfs.package_root('programs') / 'usr/share/dbench')
    archive.add_program(process.which('flock'))


def wait_for_program_runs(lab, jobs, count):
    """Wait until each job has run its program count more times. Fail if a job exits."""
    goals = {job: job.text().count('passed') + count for job in jobs}

    def all_runs_completed():
        for job in jobs:
            assert job.running, f'{job.source} failed: {job.text()}'
        return all(job.text().count('passed') >= goal for job, goal in goals.items())
    lab.wait_until(all_runs_completed, 600, f'{count} passes of each program')


@pytest.mark.release
# dbench and stress-ng keep the CPU busy until a deadline, so this test cannot use virtual time.
# The initramfs takes 160 MiB, and must fit into memory twice while the kernel unpacks it.
@pytest.mark.lab(mode='realtime', memory=640, software=[add_workload_programs])
def test_standard_programs_survive_a_node_failure(lab):
    filesystem = gfs2.Gfs2(Cluster(lab)).start()
    lab.hosts[1].run(f'cd {MOUNT_POINT} && mkdir 1 2 3 && '
                     'sqlite3 db "CREATE TABLE t (n); INSERT INTO t VALUES (0)"')
    jobs = {nodeid: [host.spawn(REPEAT.format(nodeid=nodeid, command=command), name)
                     for name, command in PROGRAMS.items()] for nodeid, host in lab.hosts.items()}
    survivors = jobs[1] + jobs[2]
    wait_for_program_runs(lab, survivors + jobs[3], 1)

    lab.hosts[3].kill()
    # Wait for two passes, so that at least one has begun after the failure.
    wait_for_program_runs(lab, survivors, 2)
    lab.run_on_all('touch /tmp/stop')
    for job in survivors:
        job.result(300)

    for name in 'flock', 'sqlite3':
        values = [event.text for event in lab.events.find(r'^passed \d+$', source=name)]
        assert len(set(values)) == len(values), f'{name}: two nodes held the lock at once'
    for reader, writer in (1, 2), (2, 1):
        lab.hosts[reader].run(f'{FIO}{writer} --verify_only')
    assert lab.hosts[2].run(f'sqlite3 {MOUNT_POINT}/db "PRAGMA integrity_check"') == 'ok'
    filesystem.finish(1, 2)
