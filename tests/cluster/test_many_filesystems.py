# SPDX-License-Identifier: GPL-2.0-only
"""Recovery with many GFS2 filesystems."""

import os
import re
import signal

import pytest

from stack import filesystems, gfs2, recovery_timeline
from stack.cluster import Cluster
from stack.filesystems import Filesystems

JOURNAL = filesystems.recommended_journal_size()
# Run only with cman: the time limits and the failure intervals assume cman's failure timeout.
CMAN_ONLY = {'providers': ['cman'], 'portable': False}
FIVE_NODES = pytest.mark.lab(**filesystems.needs(10, nodes=5), **CMAN_ONLY, any_manager=True)
ROUNDS = int(os.environ.get('ROUNDS') or 20)


@pytest.mark.slow
@pytest.mark.lab(**recovery_timeline.needs(3, 10, JOURNAL), **CMAN_ONLY)
@pytest.mark.lab(any_manager=True)
def test_ten_filesystems_recover_within_the_time_limit(lab):
    """The time limit includes one second for detecting the failure."""
    result = recovery_timeline.measure(lab, 10, JOURNAL)
    assert lab.meets_time_limit(result['all survivors'], 1.6), \
        '\n'.join(recovery_timeline.format_timeline(result))


@pytest.mark.slow
@pytest.mark.lab(**filesystems.needs(5), **CMAN_ONLY)
def test_journal_replays_are_spread_over_the_survivors(lab):
    """Node 1 is the preferred replayer of filesystems 4 and 5, but mounts number 5 read-only."""
    mounts = Filesystems(Cluster(lab), 5).mkfs()
    mounts.join()
    mounts.mount()
    lab.hosts[1].run('exec mount -o remount,ro /mnt/5')
    mounts.start_writers(3, lines=1)

    since, failure = lab.cursor(), lab.now()
    lab.hosts[3].kill()
    mounts.start_writers(2, lines=1)
    searches = lab.events.find(r'fsid=\w+:fs(\d)\.\d+: jid=\d+: Looking at journal',
                               source='kernel', since=since)
    # Check this only in virtual time: the preferred replayer starts only milliseconds earlier, so
    # in real time another node may win.
    if lab.mode == 'virtual':
        assert (sorted((int(event.match[1]), event.nodeid) for event in searches) ==
                [(1, 2), (2, 2), (3, 2), (4, 1), (5, 2)])
    assert lab.meets_time_limit(lab.now() - failure, 1.5), \
        'a survivor waited for GFS2 to retry a busy journal'
    mounts.verify_synced_writes(1)


def dlmd_wakeups_per_second(node):
    def count_wakeups():
        status = node.host.run('cat /proc/$(pidof vcs-dlmd)/task/*/status')
        return sum(map(int, re.findall(r'^voluntary_ctxt_switches:\s+(\d+)', status, re.M)))

    before = count_wakeups()
    node.host.lab.sleep(2)
    return (count_wakeups() - before) / 2


@pytest.mark.slow
@pytest.mark.lab(**filesystems.needs(10) | {'disk_log': True}, **CMAN_ONLY)
def test_blocked_filesystems_do_not_make_dlmd_busy_poll(lab):
    """vcs-dlmd has the highest priority, so busy polling could starve the kernel's recovery."""
    cluster = Cluster(lab)
    mounts = Filesystems(cluster, 10).mkfs()
    mounts.join()
    mounts.mount(1, 3)

    # Delay the other nodes' writes of the disk marker, so that node 2 cannot verify its disks.
    for nodeid in 1, 3:
        lab.disk.hold(nodeid)
    mounting = lab.hosts[2].spawn(f"""
        for i in $(seq 10); do mkdir -p /mnt/$i; mount -t gfs2 {mounts.device}$i /mnt/$i & done
        wait""", 'mount')
    lab.sleep(1)
    assert dlmd_wakeups_per_second(cluster[2]) < 300
    for nodeid in 1, 3:
        lab.disk.release(nodeid)
    mounting.wait()

    mounts.start_writers(3, lines=1)
    for nodeid in 1, 2:
        lab.disk.hold(nodeid)
    lab.hosts[3].kill()
    lab.sleep(15)
    assert max(dlmd_wakeups_per_second(cluster[nodeid]) for nodeid in (1, 2)) < 100
    for nodeid in 1, 2:
        lab.disk.release(nodeid)
    mounts.start_writers(1, 2, lines=1)
    mounts.verify_synced_writes(1)


@pytest.mark.release
@pytest.mark.lab(**filesystems.needs(50, room=16), memory=512)
@pytest.mark.lab(any_manager=True)
def test_fifty_filesystems_are_all_recovered(lab):
    # Use the default failure timeout: in QEMU, starting fifty writers starves corosync for 2 s.
    cluster = Cluster(lab, detection='default')
    mounts = Filesystems(cluster, 50, room=16).mkfs()
    mounts.join()
    mounts.mount()
    mounts.start_writers(3, lines=1)
    lab.hosts[3].kill()
    mounts.start_writers(1, 2, lines=1)
    mounts.verify_synced_writes(1)
    mounts.unmount(1, 2)
    cluster.leave(1, 2)


def kill_random_nodes(lab, failures):
    """Kill one or two writing nodes at a time, and bring them back."""
    cluster = Cluster(lab)
    mounts = Filesystems(cluster, 10).mkfs()
    victims = cluster.nodeids
    while failures > 0:
        mounts.join(*victims)
        mounts.mount(*victims)
        mounts.start_writers(*victims, lines=500, pause_ms=1000)
        victims = lab.rng.sample(cluster.nodeids, lab.rng.choice((1, 2)))
        since = lab.cursor()
        for victim in victims:
            # Time the second failure so that it is detected during or just after the first
            # recovery.
            lab.sleep(lab.rng.uniform(0, 0.5))
            lab.hosts[victim].kill()
        for victim in victims:
            cluster.wait_fenced(victim, since)
        survivors = [host.nodeid for host in lab.running_hosts()]
        mounts.wait_lines(survivors)
        failures -= len(victims)
    mounts.verify_synced_writes(lab.rng.choice(survivors))


@FIVE_NODES
@pytest.mark.slow
@pytest.mark.usefixtures('seed')
def test_random_failures_lose_no_synced_write(lab):
    kill_random_nodes(lab, 3)


@FIVE_NODES
@pytest.mark.release
@pytest.mark.parametrize('batch', range(0, ROUNDS, 20))
def test_soak_node_failures_lose_no_synced_write(lab, batch):
    """Run ROUNDS node failures. Each batch of twenty gets new filesystems."""
    lab.rng.seed(lab.seed + batch)
    kill_random_nodes(lab, 20)


# Faults that follow a node failure: (fault of a second node, number of vcs-dlmd reloads).
SECOND_FAULTS = [('early kill', 0), ('hung disk', 1), ('kill', 2), (None, 4), ('kill', 0),
                 (None, 1)]


def inject_faults_during_recovery(cluster, fault, nr_reloads):
    """Kill a node, and cause further faults during its recovery. Returns the killed nodes."""
    lab, rng = cluster.lab, cluster.lab.rng
    first, second, *others = rng.sample(cluster.nodeids, len(cluster.nodeids))
    victims = [first, second] if fault else [first]
    reloaded = [*others, second][:nr_reloads]
    lab.note(f'node {first} fails; fault of node {second}: {fault}; reloads: {reloaded}')

    since = lab.cursor()
    lab.hosts[first].kill()
    if fault == 'early kill':
        lab.wait_for(r'dlm_recover \d+$', None, 'kernel', since)
        lab.sleep(rng.uniform(0, 0.006))
    else:
        # After this message, the DLM delays the journal replay on all survivors but one.
        lab.wait_for(r'dlm_recover \d+ generation \d+ done', None, 'kernel', since)
        if fault == 'hung disk':
            lab.disk.hold(second)
        lab.sleep(rng.uniform(0, rng.choice((0.01, 0.06))))
    for nodeid in reloaded:
        cluster[nodeid].dlmd.kill(signal.SIGHUP)
    if fault == 'hung disk':
        lab.sleep(rng.uniform(0, 0.3))
        lab.disk.release(second)
    if fault:
        lab.hosts[second].kill()

    for victim in victims:
        cluster.wait_fenced(victim, since)
    for nodeid in reloaded:
        gfs2.wait_dlmd_reloaded(cluster[nodeid], since)
    return victims


@pytest.mark.release
@pytest.mark.lab(**filesystems.needs(3, nodes=5) | {'disk_log': True}, **CMAN_ONLY,
                 software=gfs2.NEEDS['software'])
@pytest.mark.parametrize('batch', range(0, ROUNDS, 20))
def test_soak_faults_during_recovery_lose_no_synced_write(lab, batch):
    """Run ROUNDS recoveries, in batches of twenty."""
    lab.rng.seed(lab.seed + batch)
    cluster = Cluster(lab)
    mounts = Filesystems(cluster, 3).mkfs()
    victims = cluster.nodeids
    for index in range(batch, min(batch + 20, ROUNDS)):
        mounts.join(*victims)
        mounts.mount(*victims)
        mounts.start_writers(lines=100, pause_ms=700)
        victims = inject_faults_during_recovery(cluster, *SECOND_FAULTS[index % len(SECOND_FAULTS)])
        survivors = [host.nodeid for host in lab.running_hosts()]
        mounts.wait_lines(survivors)
        # Verify before the victims mount again. Those mounts would replay any journal that the
        # recovery has missed, and so hide the bug.
        mounts.verify_synced_writes(lab.rng.choice(survivors))
    mounts.unmount(*survivors)
    for number in mounts.numbers:
        gfs2.Gfs2(cluster, device=f'{mounts.device}{number}').fsck(survivors[0])


@pytest.mark.slow
@pytest.mark.lab(**gfs2.NEEDS, **CMAN_ONLY)
def test_first_mount_does_not_wait_for_the_replay_delay(lab):
    """Node 1 fails while node 3 is mounting, so node 3 becomes the first mounter.

    If that mount waited for the replay delay, a recovery that began meanwhile could make the next
    mount hang.
    """
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start(1)
    since = lab.cursor()
    mount = filesystem.start_mount(3)
    cluster[3].wait_kernel_message('dlm: gfs: join complete', since)
    lab.hosts[1].kill()
    mount.result()
    assert lab.events.find('first mount done', 3, 'kernel', since)
    assert not lab.events.find('control_first_done wait', 3, 'kernel', since)
