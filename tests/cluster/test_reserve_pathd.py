# SPDX-License-Identifier: GPL-2.0-only
"""vcs-pathd stalls or dies at a step of unfencing, and something else fails meanwhile.

Times are in seconds.
"""

import signal

import pytest

from lab import process
from stack import reserve
from stack import reserve_soak as soak
from stack.reserve import ReserveCluster, powered_off_log_pattern, storage_fenced_log_pattern
from stack.san import CLUSTER_NETWORK, DISK_MIB, PATHS

PRELOAD = '/usr/lib/lab/stop_pathd.so'
STEPS = 'begin', 'register', 'preempt', 'reserve', 'end'


def add_stop_pathd_preload(archive):
    archive.copy(PRELOAD, process.BUILD / 'stop_pathd.so')


pytestmark = pytest.mark.lab(**{**reserve.NEEDS,
                                'software': (*reserve.NEEDS['software'], add_stop_pathd_preload)})

one_disk = pytest.mark.lab(disk_size=DISK_MIB)


def start_pathd_with_breakpoint(host, step, skip):
    return host.spawn(f'export LD_PRELOAD={PRELOAD} STOP_BEFORE={step} STOP_SKIP={skip}; '
                      'exec vcs-pathd -f --trust-lio', 'pathd')


def replace_pathd(cluster, nodeid, step='none', skip=0):
    """Kill vcs-pathd, and start a new one that stops before the step. Return an event cursor."""
    reserve.kill_and_wait(cluster.pathd[nodeid])
    since = cluster.lab.cursor()
    cluster.pathd[nodeid] = start_pathd_with_breakpoint(cluster.lab.hosts[nodeid], step, skip)
    return since


def wait_until_pathd_stopped(cluster, nodeid, since):
    cluster.lab.wait_for('^stopped before', nodeid, 'pathd', since)
    cluster.lab.sleep(0.1)


def join_with_pathd_breakpoint(cluster, nodeid, step, skip=0):
    """Join all nodes, with vcs-pathd on `nodeid` stopping before `step`. The other nodes write."""
    since = replace_pathd(cluster, nodeid, step, skip)
    cluster.up()
    wait_until_pathd_stopped(cluster, nodeid, since)
    others = [other for other in cluster.nodeids if other != nodeid]
    cluster.wait_unfence(others, '^(complete|degraded)')
    cluster.start_dlmd(*others)
    cluster.write(*others)


def isolate_and_fence(cluster, nodeid, *paths):
    """Isolate a node and request its fence. Returns the start time.

    A node that is in no group is fenced only on request.
    """
    start = cluster.isolate(nodeid, *paths)
    cluster.lab.hosts[1].start(f'exec vcsctl fence node lab {nodeid} --yes')
    return start


@pytest.mark.release
def test_unfencing_completes_after_pathd_is_killed_at_any_step(lab):
    """vcs-pathd is killed at each step of unfencing the second disk (reserve.rst, R1).

    Afterwards, the node can still be fenced normally.
    """
    cluster = ReserveCluster(lab, filesystems=2).start()
    cluster.write(1, 2)
    for step in STEPS:
        lab.hosts[3].run('killall vcs-dlmd; vcsctl cluster down lab')
        assert not cluster.keys_of(3, 1) + cluster.keys_of(3, 2)
        since = replace_pathd(cluster, 3, step, skip=1)
        cluster.up(3)
        wait_until_pathd_stopped(cluster, 3, since)
        cluster.wait_unfence([3], '^pending: .*waiting for vcs-pathd')
        replace_pathd(cluster, 3)
        cluster.wait_unfence([3], '^complete.*through 4 paths$')
    cluster.start_dlmd(3)
    cluster.write(3)
    cluster.scribble(3)
    cluster.check_declared_off(1, 3, cluster.isolate(3))
    cluster.wait_lines([1, 2])
    cluster.verify_synced_writes(1)


@pytest.mark.release
@one_disk
@pytest.mark.parametrize('step', ['begin', 'register', 'reserve', 'end'])
def test_node_that_is_fenced_while_pathd_stalls_cannot_write(lab, step):
    """An earlier vcs-pathd process has already registered the node's key (reserve.rst, R5)."""
    cluster = ReserveCluster(lab)
    cluster.connect()
    join_with_pathd_breakpoint(cluster, 3, 'end')
    wait_until_pathd_stopped(cluster, 3, replace_pathd(cluster, 3, step))
    start = isolate_and_fence(cluster, 3)
    off = cluster.wait_logged(1, powered_off_log_pattern(3), start)
    assert not cluster.keys_of(3)
    cluster.scribble(3)
    cluster.pathd[3].kill(signal.SIGCONT)
    lab.sleep(12)
    cluster.wait_lines([1, 2])
    cluster.verify_synced_writes(1)
    late = cluster.san.write_times(3, off)
    assert not late, f'{len(late)} writes of node 3 landed after it was declared off'


@pytest.mark.release
@pytest.mark.lab(hosts=3, disk_size=DISK_MIB)
def test_late_register_does_not_let_the_fenced_node_fence_the_survivor(lab):
    """Node 2 sends a delayed REGISTER after it has lost the fence race (reserve.rst, R4 and R5)."""
    cluster = ReserveCluster(lab)
    cluster.connect()
    cluster.configure(cluster.nodeids, 'two_node = 1')
    since = replace_pathd(cluster, 2, 'end')
    cluster.up()
    wait_until_pathd_stopped(cluster, 2, since)
    cluster.wait_unfence([1], '^complete')
    wait_until_pathd_stopped(cluster, 2, replace_pathd(cluster, 2, 'register'))
    start = cluster.isolate(2)
    fenced = cluster.wait_logged(1, 'fence-result 2 .*storage-fenced', start)
    lab.sleep(reserve.OFF_AFTER_FENCE)
    cluster.start_dlmd(1)
    cluster.write(1)
    for nodeid in 1, 2:
        lab.hosts[nodeid].spawn(
            'exec vcsctl run --group g -- sh -c "while echo runs; do usleep 100000; done"', 'run')
    lab.wait_for('^runs$', 1, 'run')
    cluster.expect_failure(1)
    cluster.pathd[2].kill(signal.SIGCONT)
    lab.sleep(25)
    assert not list(lab.events.find('^runs$', 2, 'run'))
    assert not cluster.san.preemption_times(1, fenced), 'the fenced node has fenced the winner'


@pytest.mark.release
@pytest.mark.lab(hosts=3, disk_size=DISK_MIB)
def test_node_that_registers_again_after_a_pre_quorum_fence_is_fenced_again(lab):
    """The link recovers while a joining node's key is still being preempted (reserve.rst, R5).

    The view therefore does not change.
    """
    cluster = ReserveCluster(lab)
    cluster.connect()
    cluster.configure(cluster.nodeids, 'two_node = 1')
    since = replace_pathd(cluster, 2, 'end')
    cluster.up()
    wait_until_pathd_stopped(cluster, 2, since)
    cluster.wait_unfence([1], '^complete')
    cluster.start_dlmd(1)
    cluster.mount(1)
    cluster.start_writers(1, lines=2000, pause_ms=100, shared=False)
    # Delay a write of node 2, only so that the preempt cannot complete yet.
    start = lab.now()
    cluster.san.hold(2)
    lab.hosts[2].start('exec dd if=/dev/zero of=/dev/sda bs=4k count=1 oflag=direct '
                       f'seek={DISK_MIB * 256 - 1}')
    cluster.san.wait_held_write(2, start)
    # The link goes down twice. The first fence is cancelled when the link recovers, but the second
    # fence is not.
    for seconds_up in 6, 1:
        cluster.isolate(2)
        lab.sleep(1.5)
        lab.network.heal()
        lab.sleep(seconds_up)
    since = lab.cursor()
    cluster.san.hold(0)
    lab.wait_for('fence-result, node 2.*storage-fenced', 1, 'kernel', since)
    replace_pathd(cluster, 2)
    cluster.wait_unfence([2], '^complete')
    cluster.start_dlmd(2)
    cluster.mount(2)
    cluster.start_writers(2, lines=2000, pause_ms=20, shared=False)
    cluster.wait_lines([2])

    start = cluster.isolate(2)
    fenced = cluster.wait_logged(1, 'fence-result 2 .*-fenced', start)
    assert cluster.san.preemption_times(2, start), 'the earlier fence was reused'
    cluster.wait_lines([1])
    cluster.verify_synced_writes(1)
    assert not cluster.san.write_times(2, fenced)


@pytest.mark.release
@one_disk
def test_fence_does_not_complete_while_a_path_has_the_nodes_previous_key(lab):
    """Node 3 rejoins, and replaces its earlier key on only one of two paths (reserve.rst, R3)."""
    cluster = ReserveCluster(lab).start()
    cluster.write(1, 2)
    cluster.scribble(3)
    # The leave is not acknowledged, so the key of node 3 stays registered.
    lab.network.disconnect(3, CLUSTER_NETWORK)
    lab.hosts[3].run('killall vcs-dlmd; vcsctl cluster down lab', 120)
    cluster.wait_lines([1, 2])
    lab.network.heal()
    since = replace_pathd(cluster, 3, 'preempt')
    cluster.up(3)
    wait_until_pathd_stopped(cluster, 3, since)
    assert len(set(cluster.keys_of(3))) == 2
    start = isolate_and_fence(cluster, 3)
    cluster.wait_logged(1, '.* 3 .*(two different keys|storage-fenced)', start)
    assert not cluster.find_log_time(1, storage_fenced_log_pattern(3), start)
    cluster.wait_lines([1, 2])
    cluster.verify_synced_writes(1)


@pytest.mark.slow
@pytest.mark.lab(hosts=3, disk_size=DISK_MIB, dlm=False)
def test_node_that_is_paused_during_unfencing_stays_fenced(lab):
    """A paused VM resumes and assumes that it still has quorum (reserve.rst, R4 and R5)."""
    cluster, host = ReserveCluster(lab), lab.hosts[2]
    cluster.connect(watchdog=False)
    cluster.configure(cluster.nodeids, 'two_node = 1')
    since = replace_pathd(cluster, 2, 'reserve')
    cluster.up()
    wait_until_pathd_stopped(cluster, 2, since)
    cluster.wait_unfence([1], '^degraded')
    start = cluster.isolate(2)
    host.pause()
    fenced = cluster.wait_logged(1, 'fence-result 2 .*storage-fenced', start)
    cluster.expect_failure(1)
    host.resume()
    cluster.pathd[2].kill(signal.SIGCONT)
    lab.sleep(15)
    assert not cluster.san.preemption_times(1, fenced), 'the fenced node has fenced the winner'


@pytest.mark.release
@one_disk
@pytest.mark.lab(dlm=False)
def test_leave_during_unfencing_keeps_the_reservation(lab):
    """Node 3 is storage-fenced but still running.

    Nodes 1 and 2 rejoin, and leave again before their unfencing has finished.
    """
    cluster = ReserveCluster(lab)
    cluster.connect(watchdog=False)
    cluster.configure(cluster.nodeids, 'wait_for_all = 0')
    cluster.up()
    cluster.wait_unfence(cluster.nodeids, '^degraded.*through 2 paths')
    # Like a host without multipath, node 3 writes as soon as a path is back.
    lab.hosts[3].start('exec scribble /dev/sda /dev/sdb')
    lab.sleep(0.1)
    start = isolate_and_fence(cluster, 3, *PATHS)
    fenced = cluster.wait_logged(1, 'fence-result 3 .*the node has no watchdog', start)
    cluster.down(1, 2)
    assert len(cluster.san.keys()) == 4
    cursors = {nodeid: replace_pathd(cluster, nodeid, 'end') for nodeid in (1, 2)}
    cluster.up(1, 2)
    for nodeid, since in cursors.items():
        wait_until_pathd_stopped(cluster, nodeid, since)
    lab.sleep(1)
    cluster.down(1, 2)
    for nodeid in 1, 2:
        cluster.pathd[nodeid].kill(signal.SIGCONT)
    lab.sleep(1)
    lab.network.disconnect(3, CLUSTER_NETWORK)
    lab.sleep(20)
    late = cluster.san.write_times(3, fenced)
    assert not late, f'{len(late)} writes of node 3 landed after its fence'
    assert cluster.san.keys()


@pytest.mark.release
def test_node_that_fails_during_unfencing_blocks_no_other_node(lab):
    """Node 3 has a key on one disk only. It is in no group, so needs no fence (reserve.rst, R1)."""
    cluster = ReserveCluster(lab, filesystems=2)
    cluster.connect()
    join_with_pathd_breakpoint(cluster, 3, 'register', skip=1)
    lab.hosts[3].kill()
    lab.sleep(3)
    cluster.wait_lines([1, 2], timeout=5)
    cluster.join(3)
    cluster.wait_unfence([3], '^complete.*through 4 paths$')
    assert len(set(cluster.keys_of(3, 1) + cluster.keys_of(3, 2))) == 1
    cluster.write(3)
    cluster.verify_synced_writes(1)


@pytest.mark.release
def test_disk_add_does_not_complete_if_a_fenced_node_registers_on_the_new_disk(lab):
    """Node 3 sends a late REGISTER to a disk that is being added (reserve.rst, R3 and R5).

    The REGISTER succeeds, because the fence of node 3 did not include that disk.
    """
    cluster, host = ReserveCluster(lab), lab.hosts[1]
    cluster.connect(watchdog=False)
    cluster.configure(cluster.nodeids, disks=[1])
    for node in cluster.cluster:
        node.host.spawn('exec vcsctl cluster up --foreground lab', 'vcs')
    cluster.wait_unfence(cluster.nodeids, '^degraded.*through 2 paths')
    cluster.start_dlmd()
    cluster.write()
    since = replace_pathd(cluster, 3, 'register')
    job = host.start('exec vcsctl disk add /dev/mapper/disk2 2>&1')
    wait_until_pathd_stopped(cluster, 3, since)
    # Take the first disk's paths offline, so that node 3 cannot detect that it has been fenced.
    lab.hosts[3].run('for path in sda sdc; do echo offline >/sys/block/$path/device/state; done')
    start = cluster.isolate(3)
    fenced = cluster.wait_logged(1, storage_fenced_log_pattern(3), start)
    cluster.pathd[3].kill(signal.SIGCONT)
    lab.sleep(1)
    status = job.wait(120)
    assert status and host.run('exec vcsctl disk list').count(' active ') == 1
    assert not cluster.san.write_times(3, fenced)
    lab.hosts[3].kill()
    cluster.wait_lines([1, 2])
    cluster.verify_synced_writes(1)


class DaemonKiller:
    """Kills and restarts the daemons of each running node at random times."""

    def __init__(self, cluster):
        self.cluster, self.lab = cluster, cluster.lab
        self.kills = {'pathd': 0, 'watchdogd': 0, 'at a step': 0}
        self.running = True
        for nodeid in cluster.nodeids:
            self.lab.loop.spawn(lambda nodeid=nodeid: self._kill_repeatedly(nodeid, 'pathd'))
            self.lab.loop.spawn(lambda nodeid=nodeid: self._kill_repeatedly(nodeid, 'watchdogd'))

    def _kill_repeatedly(self, nodeid, name):
        lab, host, jobs = self.lab, self.lab.hosts[nodeid], getattr(self.cluster, name)
        while self.running:
            lab.sleep(lab.rng.uniform(0.3, 6))
            job, agent = jobs.get(nodeid), host.agent
            if not job or host.state != 'up' or not job.running:
                continue
            self.kills['at a step'] += 'stopped before' in job.text()
            job.kill()
            self.kills[name] += 1
            lab.sleep(lab.rng.uniform(0.05, 1.5))
            lab.wait_until(lambda job=job: not job.running and host.state != 'paused' or
                           host.state == 'off', 600, f'{name} to end')
            if host.state != 'up' or not agent.connected or jobs[nodeid] is not job:
                continue
            jobs[nodeid] = (reserve.start_watchdogd(host) if name == 'watchdogd' else
                            start_pathd_with_breakpoint(
                                host, lab.rng.choice((*STEPS, 'none', 'none')),
                                lab.rng.randrange(2)))


class DaemonSoak(soak.IscsiSoak):
    def rejoin(self, nodeid):
        """Leave and rejoin. If vcs-pathd stops at a random step, DaemonKiller later kills it."""
        cluster = self.cluster
        cluster.stop_writers(nodeid)
        self.observer.forget(nodeid)
        cluster.unmount(nodeid)
        cluster.down(nodeid)
        cluster.up(nodeid)
        cluster.wait_unfence([nodeid], '^(complete|degraded)', 120)
        self._mount_and_write(nodeid)


@pytest.mark.release
def test_fencing_works_while_daemons_are_killed_at_random(lab):
    """Run five rounds of test_reserve_soak.py while daemons are killed at random."""
    run, rng = DaemonSoak(lab, 'lio'), lab.rng
    killer = DaemonKiller(run.cluster)
    for _ in range(5):
        nodeid = rng.choice(soak.NODEIDS)
        print(f'{lab.now():.1f} s: node {nodeid} rejoins')
        run.rejoin(nodeid)
        run.victim = None
        run.rejoin_victim_and_wait_for_paths()
        failure = rng.choice((soak.partition, soak.total_disconnection, soak.hang))
        run.run_round(soak.Round(rng.choice(soak.SCSI_PATH_FAULTS), rng.uniform(0.5, 6),
                                 rng.choice(soak.NODEIDS), rng.choice(PATHS), failure,
                                 rng.choice(soak.NODEIDS), rng.uniform(-1, 2)))
        run.rejoin_victim_and_wait_for_paths()
        print(killer.kills)
    killer.running = False
    run.victim = None
    run.finish()
