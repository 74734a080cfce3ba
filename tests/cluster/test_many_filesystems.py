# SPDX-License-Identifier: GPL-2.0-only
"""Recovery with many GFS2 filesystems."""

import re

import pytest

from stack import filesystems, gfs2
from stack.cluster import Cluster
from stack.filesystems import Filesystems

# Run only with cman: the time limits and the failure intervals assume cman's failure timeout.
CMAN_ONLY = {'providers': ['cman'], 'portable': False}


@pytest.mark.slow
@pytest.mark.lab(**filesystems.needs(5), **CMAN_ONLY)
def test_journal_replays_are_spread_over_the_survivors(lab):
    """Node 1 has the lead for filesystems 2, 3 and 5.

    It mounts number 5 read-only, so node 2 must take over once node 1 has found the journal dirty.
    """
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
        found = sorted((int(event.match[1]), event.nodeid) for event in searches)
        # Node 1 keeps trying the journal that it cannot replay, until node 2 has done that.
        tries = max(1, found.count((5, 1)))
        assert found == [(1, 2), (2, 1), (3, 1), (4, 2), *[(5, 1)] * tries, (5, 2)]
    assert lab.meets_time_limit(lab.now() - failure, 1.5), \
        'a survivor waited for GFS2 to retry a busy journal'
    mounts.verify_synced_writes(1)


def dlmd_wakeups_per_second(node):
    def count_wakeups():
        status = node.host.run('for pid in $(pidof vcs-dlmd); do cat /proc/$pid/status; done')
        return sum(map(int, re.findall(r'^voluntary_ctxt_switches:\s+(\d+)', status, re.M)))

    before = count_wakeups()
    node.host.lab.sleep(2)
    return (count_wakeups() - before) / 2


@pytest.mark.slow
@pytest.mark.lab(**filesystems.needs(10) | {'disk_log': True}, **CMAN_ONLY)
def test_blocked_filesystems_do_not_make_dlmd_busy_poll(lab):
    """Busy polling could starve the kernel's recovery."""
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


@pytest.mark.slow
@pytest.mark.lab(**filesystems.needs(10, nodes=5), **CMAN_ONLY)
@pytest.mark.usefixtures('seed')
def test_random_failures_lose_no_synced_write(lab):
    """Kill one or two writing nodes at a time, and bring them back."""
    cluster = Cluster(lab)
    mounts = Filesystems(cluster, 10).mkfs()
    victims, failures = cluster.nodeids, 3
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


@pytest.mark.slow
@pytest.mark.lab(**gfs2.NEEDS, **CMAN_ONLY)
@pytest.mark.parametrize('first', [2, 3])
def test_replay_delay_does_not_block_two_mounts_when_the_only_mounted_node_fails(lab, first):
    """One of the mounting nodes becomes the first mounter. Node 3 has the replay delay."""
    cluster = Cluster(lab)
    for nodeid in 2, 3:
        lab.hosts[nodeid].use_kernel_patch('gfs2', 'slow-mount')
    filesystem, other = gfs2.start_with_two_filesystems(cluster)
    other.mount(2, 3)
    filesystem.mount(1)
    filesystem.create_file_only_in_journal(1)
    since, mounts = lab.cursor(), []
    for nodeid in first, 5 - first:
        mounts.append(filesystem.start_mount(nodeid))
        cluster[nodeid].wait_kernel_message(r'gfs: dlm_recover \d+ generation \d+ done', since)
    lab.hosts[1].kill()
    for mount in mounts:
        mount.result(10)
    assert len(lab.events.find('first mount done', None, 'kernel', since)) == 1
    assert filesystem.verify_synced_writes(3) == 1
    filesystem.write_on_all([2, 3])
