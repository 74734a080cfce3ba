# SPDX-License-Identifier: GPL-2.0-only
"""Random node failures under a mix of direct and buffered I/O, verified by fio.

GFS2 holds the lock of a file in the DLM's mode PR for buffered reads, and in CW
for direct I/O, and a conversion between these modes must survive the failure of the lock's master.
A victim also syncs one write after another, so that it fails in the middle of a commit.
"""

import os

import pytest

from lab.errors import CheckFailed
from stack import fio, gfs2
from stack.cluster import Cluster

pytestmark = [pytest.mark.lab(**gfs2.NEEDS, hosts=4, providers=['cman']),
              pytest.mark.lab(software=[fio.add_fio])]

ROUNDS = int(os.environ.get('ROUNDS') or 20)
BATCH = 10

# Give node 1 an extra vote, so that quorum survives the failure of any two other nodes.
VOTES = {1: 2}
SECOND_FAILURE_PROBABILITY = 0.4
# After the fence, the recovery of the DLM and the replay of the journal take about this long.
RECOVERY_SECONDS = 0.03
# In real time, the duration of a recovery is unknown, so measure its progress by counting kernel
# messages. Three survivors log at least RECOVERY_MESSAGES such messages.
RECOVERY_MESSAGE, RECOVERY_MESSAGES = r'^(dlm: gfs|gfs2): ', 36
REALTIME_PATIENCE = 5

COMMON_FILES, OWN_FILES = 6, 2
# The range of the delay before the first failure. The load phase outlasts the longest delay.
FAILURE_DELAY_SECONDS = 0.1, 0.5
READ_LOOPS, READ_PAUSE_MS, WRITE_PAUSE_MS = 2, 25, 150
# The victim syncs only just before it fails, because each sync costs CPU time.
SYNC_SECONDS, SYNC_LINES = 0.05, 64


class Round:
    """One or two node failures, with new files whose locks are mastered by the victims.

    During the failures, all nodes read the common files. Each node also overwrites its own files,
    which the other nodes have cached.
    """

    PHASES = 'create', 'cache', 'load', 'verify', 'rewrite', 'verify again'

    def __init__(self, filesystem, victims, previous):
        self.filesystem = filesystem
        self.lab = filesystem.lab
        self.rng = self.lab.rng
        self.victims = victims
        self.previous = previous
        nodeids = self.lab.nodeids
        self.survivors = [nodeid for nodeid in nodeids if nodeid not in self.victims]
        self.rewriter = self.rng.choice(self.survivors)
        # Generation numbers, which identify the data that each phase writes.
        self.created = previous.final + 1 if previous else 1
        self.overwritten, self.final = self.created + 1, self.created + 2
        prefix = f'{gfs2.MOUNT_POINT}/{self.created}'
        self.common = [f'{prefix}c{i}' for i in range(COMMON_FILES)]
        self.own = {nodeid: [f'{prefix}n{nodeid}.{i}' for i in range(OWN_FILES)]
                    for nodeid in nodeids}
        self.files = sum(self.own.values(), self.common)

    def job(self, rw, paths, generation, direct=None, **options):
        direct = self.rng.random() < 0.5 if direct is None else direct
        return fio.Job(rw, self.rng.sample(paths, len(paths)), generation, direct, **options)

    def read_back_steps(self, *expected):
        """Return steps that verify each (paths, generation) with buffered and with direct reads."""
        return [[self.job('read', paths, generation, direct) for paths, generation in expected]
                for direct in self.rng.sample((False, True), 2)]

    def fio_steps_by_phase(self, nodeid):
        """Return a node's fio steps for each of PHASES. For a victim, "load" is the last phase."""
        # The node that first locks a file becomes the master of its lock.
        create = [[self.job('write', self.files[index::len(self.victims)], self.created)]
                  for index, victim in enumerate(self.victims) if victim == nodeid]
        cache = [[self.job('read', self.files, self.created, direct=False)]]
        if self.previous and nodeid in self.previous.victims:
            cache[0].append(self.job('read', self.previous.files, self.previous.final))
        load = [[self.job('write', self.own[nodeid], self.overwritten, pause_ms=WRITE_PAUSE_MS),
                 *(self.job('read', self.common, self.created, direct, loops=READ_LOOPS,
                            pause_ms=READ_PAUSE_MS) for direct in (False, True))]]
        if nodeid in self.victims:
            return create, cache, load
        written = [path for survivor in self.survivors for path in self.own[survivor]]
        verify = self.read_back_steps((self.common, self.created), (written, self.overwritten))
        rewrite = [[self.job('write', self.files, self.final)]] if nodeid == self.rewriter else []
        return create, cache, load, verify, rewrite, self.read_back_steps((self.files, self.final))

    def wait_random_point_in_recovery(self, since):
        if self.lab.mode == 'virtual':
            self.lab.sleep(self.rng.uniform(0, RECOVERY_SECONDS))
        else:
            self.lab.wait_for(RECOVERY_MESSAGE, None, 'kernel', since,
                              count=self.rng.randint(1, RECOVERY_MESSAGES))

    def fail_victims(self):
        since = self.lab.cursor()
        first, *second = self.victims
        self.lab.sleep(self.rng.uniform(*FAILURE_DELAY_SECONDS))
        for direct in False, True:
            name = f'{self.created}{"direct" if direct else "buffered"}'
            self.filesystem.start_writer(first, name, pause_ms=0, count=SYNC_LINES, direct=direct)
            self.filesystem.wait_writes(name, 1, since)
        self.lab.sleep(self.rng.uniform(0, SYNC_SECONDS))
        self.lab.hosts[first].kill()
        self.filesystem.cluster.wait_fenced(first, since)
        for victim in second:
            self.wait_random_point_in_recovery(since)
            self.lab.hosts[victim].kill()
            self.filesystem.cluster.wait_fenced(victim, since)
        assert self.filesystem.verify_synced_writes(self.rewriter, since) >= 2

    def execute(self, processes):
        """Run all phases, and remove the victims from `processes` ({node ID: Fio object})."""
        print(self.lab.events.add(0, 'lab', f'generation {self.created}: victims {self.victims}'))
        for phase in self.PHASES:
            self.lab.note(f'phase: {phase}')
            for process in processes.values():
                process.release()
            if phase == 'load':
                self.fail_victims()
                for victim in self.victims:
                    del processes[victim]
            for process in processes.values():
                process.wait()


def fio_phases_until_node_fails(nodeid, rounds):
    """Yield the fio steps of a node for each phase, until the round in which the node fails.

    If the node never fails, the last step verifies the files against a data generation that was
    never written. That step must fail, which proves that fio detects wrong data.
    """
    for this_round in rounds:
        yield from this_round.fio_steps_by_phase(nodeid)
        if nodeid in this_round.victims:
            return
    yield [[this_round.job('read', this_round.common, this_round.final + 1)]]


def create_cluster(lab):
    lab.power.set_mode('unexpected')
    if lab.mode == 'virtual':
        return Cluster(lab, votes=VOTES)
    # A busy build machine can starve a healthy host for seconds.
    lab.loop.patience *= REALTIME_PATIENCE
    return Cluster(lab, votes=VOTES, detection='slow', options='stall_timeout=600000',
                   agent_timeout=120)


def run_rounds(lab, victims_by_round):
    filesystem = gfs2.Gfs2(create_cluster(lab)).start(journals=len(lab.nodeids))
    rounds, processes = [], {}
    for victims in victims_by_round:
        rounds.append(Round(filesystem, victims, rounds[-1] if rounds else None))

    starting = lab.nodeids
    for index, this_round in enumerate(rounds):
        for nodeid in starting:
            if index:
                filesystem.rejoin(nodeid)
            processes[nodeid] = fio.Fio(lab.hosts[nodeid],
                                        fio_phases_until_node_fails(nodeid, rounds[index:]))
        for nodeid in starting:
            processes[nodeid].wait()
        this_round.execute(processes)
        starting = this_round.victims

    # The last phase verifies against data that was never written. Its failure shows that fio would
    # have reported a stale read.
    for process in processes.values():
        process.release()
        with pytest.raises(CheckFailed, match='bad pattern block offset'):
            process.wait()
    filesystem.unmount(*processes)


def pick_random_victims(lab, failures):
    """Yield the victims of each round."""
    while failures:
        if failures > 1 and lab.rng.random() < SECOND_FAILURE_PROBABILITY:
            victims = lab.rng.sample([nodeid for nodeid in lab.nodeids if nodeid not in VOTES], 2)
        else:
            victims = [lab.rng.choice(lab.nodeids)]
        failures -= len(victims)
        yield victims


@pytest.mark.slow
def test_three_failures_cause_no_stale_read(lab):
    run_rounds(lab, [[1], [4, 2]])


@pytest.mark.release
@pytest.mark.also(release=['trixie', 'newest'])
@pytest.mark.parametrize('batch', range(0, ROUNDS, BATCH))
def test_soak_causes_no_stale_read_and_loses_no_write(lab, batch):
    """Run ROUNDS node failures, with a new filesystem for each batch."""
    lab.rng.seed(lab.seed + batch)
    run_rounds(lab, pick_random_victims(lab, min(BATCH, ROUNDS - batch)))
