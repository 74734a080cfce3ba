# SPDX-License-Identifier: GPL-2.0-only
"""fsfreeze or a hung disk overlaps the journal recovery after a node failure."""

import pytest

from lab import nbdlog
from stack import gfs2
from stack.cluster import Cluster

# These tests check timing, and must hit race windows of about a millisecond.
pytestmark = pytest.mark.lab(**gfs2.NEEDS, providers=['cman'], portable=False)

BLOCK_BYTES = 4096
# The disk heartbeats are in front of the filesystem.
SUPERBLOCK_OFFSET = 64 << 10
CALLBACK_TIMEOUT = 10
REPORT_SECONDS = 5
RECOVERY_SECONDS = 3
FREEZE = f'exec fsfreeze --freeze {gfs2.MOUNT_POINT}'
THAW = f'exec fsfreeze --unfreeze {gfs2.MOUNT_POINT}'


def create_cluster(lab, votes=None):
    return Cluster(lab, votes=votes, options=f'callback_timeout={CALLBACK_TIMEOUT}')


def start_and_mount_gfs2(lab, *nodeids, votes=None):
    return gfs2.Gfs2(create_cluster(lab, votes)).start(*nodeids)


def fence_targets(lab):
    return {int(event.match[1]) for event in lab.events.find(r'^off (\d+)', source='power')}


def fail_node_3(filesystem, survivors=(1, 2)):
    """Kill node 3 while its journal is dirty.

    The survivors first cache the mount point's lock, so that fsfreeze can open the mount point
    before the recovery.
    """
    filesystem.create_file_only_in_journal(3)
    filesystem.lab.run_on_all(f'ls {gfs2.MOUNT_POINT}', survivors)
    filesystem.lab.hosts[3].kill()


def wait_for_replaying_node(lab, since):
    return lab.wait_for('Looking at journal', None, 'kernel', since).nodeid


def check_freeze_completes(filesystem, freeze, freezer, survivors):
    """Verify that the frozen filesystem is not written to, and that it works after the thaw."""
    lab = filesystem.lab
    freeze.result(RECOVERY_SECONDS)
    frozen = len(lab.disk.records())
    lab.sleep(2)
    assert not [record for record in lab.disk.records()[frozen:]
                if record.type == nbdlog.WRITE and record.offset >= SUPERBLOCK_OFFSET]
    lab.hosts[freezer].run(THAW)
    for nodeid in survivors:
        filesystem.wait_writes(f'sharer{nodeid}', 3)
    filesystem.verify_synced_writes(1)
    assert fence_targets(lab) == {3}
    filesystem.stop_writers(*survivors)
    filesystem.unmount(*survivors)
    filesystem.fsck()


@pytest.mark.slow
@pytest.mark.parametrize('survivors', [[1], [1, 2]], ids=['one-survivor', 'two-survivors'])
def test_freeze_between_node_failure_and_recovery_completes(lab, survivors):
    filesystem = start_and_mount_gfs2(lab, *survivors, 3)
    filesystem.start_shared_writers(*survivors, 3)
    fail_node_3(filesystem, survivors)
    lab.sleep(0.5)
    check_freeze_completes(filesystem, lab.hosts[1].start(FREEZE), 1, survivors)


@pytest.mark.lab(fix='while-a-freeze-is-waiting')
def test_freeze_on_the_replaying_node_completes(lab):
    filesystem = start_and_mount_gfs2(lab)
    filesystem.start_shared_writers()
    since = lab.cursor()
    fail_node_3(filesystem)
    replayer = wait_for_replaying_node(lab, since)
    check_freeze_completes(filesystem, lab.hosts[replayer].start(FREEZE), replayer, [1, 2])


@pytest.mark.slow
@pytest.mark.lab(fix='freeze-glock-twice')
def test_freeze_that_finds_a_dirty_journal_tries_again(lab):
    """Node 1 has cached the glocks of the journals, so it examines them during the replay."""
    filesystem, host = gfs2.Gfs2(create_cluster(lab)), lab.hosts[1]
    filesystem.cluster.form()
    gfs2.start_dlmd(filesystem.cluster)
    filesystem.mkfs()
    journal = gfs2.find_journals(lab.disk)[1]
    filesystem.mount(1, 3)
    host.forbid_message('original: ')
    host.run(FREEZE)
    host.run(THAW)

    since = lab.cursor()
    fail_node_3(filesystem, [1])
    lab.disk.hold(1, journal, gfs2.JOURNAL_BYTES)
    freeze = host.start(FREEZE)
    lab.wait_for('waiting for recovery before freeze', 1, 'kernel', since)
    lab.disk.release(1)
    freeze.result(RECOVERY_SECONDS)
    host.run(THAW)
    filesystem.write_on_all([1])
    filesystem.verify_synced_writes(1)
    assert fence_targets(lab) == {3}


@pytest.mark.slow
def test_filesystem_frozen_before_a_failure_is_reported_and_stays_frozen(lab):
    filesystem = start_and_mount_gfs2(lab)
    cluster = filesystem.cluster
    filesystem.start_shared_writers()
    lab.hosts[1].run(FREEZE)
    gfs2.wait_fault_reported(cluster.select(), 'frozen:1', lab.now() + REPORT_SECONDS)

    since = lab.cursor()
    lab.hosts[3].kill()
    lab.sleep(2 * CALLBACK_TIMEOUT)
    gfs2.wait_fault_reported(cluster.select([1, 2]), 'frozen:1', lab.now() + 1)
    assert not lab.events.find('^synced ', since=since)
    lab.hosts[1].run(THAW)
    for nodeid in 1, 2:
        filesystem.wait_writes(f'sharer{nodeid}', 3)
        gfs2.wait_reported(cluster[nodeid], 'status', 'waiting for +nothing', REPORT_SECONDS)
    assert fence_targets(lab) == {3}
    filesystem.finish(1, 2)


@pytest.mark.slow
@pytest.mark.lab(hosts=4)
def test_replay_on_a_hung_disk_is_reported_and_causes_no_eviction(lab):
    """The disk might be hung for all nodes, so evicting the replaying node might not help."""
    filesystem = start_and_mount_gfs2(lab, 1, 2, 3, votes={4: 3})
    since = lab.cursor()
    fail_node_3(filesystem)
    for nodeid in 1, 2:
        lab.disk.hold(nodeid)
    replayer = wait_for_replaying_node(lab, since)
    gfs2.wait_fault_reported(filesystem.cluster.select([1, 2]), f'disk:{replayer}',
                             lab.now() + REPORT_SECONDS)
    lab.sleep(2 * CALLBACK_TIMEOUT)
    for nodeid in 1, 2:
        lab.disk.release(nodeid)
    filesystem.write_on_all([1, 2])
    filesystem.verify_synced_writes(1)
    assert fence_targets(lab) == {3}


@pytest.mark.slow
@pytest.mark.lab(hosts=5)
def test_further_failures_during_a_replay_on_a_hung_disk_cause_no_eviction(lab):
    filesystem = gfs2.Gfs2(create_cluster(lab, votes={1: 4, 2: 4}))
    filesystem.start(1, 2, 3, journals=5)
    # Nodes 4 and 5 mount read-only, so they cannot replay the journal.
    for nodeid in 4, 5:
        filesystem.start_mount(nodeid, 'ro').result(120)
    since = lab.cursor()
    fail_node_3(filesystem)
    for nodeid in 1, 2:
        lab.disk.hold(nodeid)
    lab.wait_for('Replaying journal', None, 'kernel', since)
    lab.hosts[4].kill()
    lab.wait_for('remove member 4', None, 'kernel', since)
    lab.hosts[5].kill()

    lab.sleep(3 * CALLBACK_TIMEOUT)
    gfs2.wait_reported(filesystem.cluster[1], 'status', r'disk:[12]')
    for nodeid in 1, 2:
        lab.disk.release(nodeid)
    filesystem.write_on_all([1, 2])
    filesystem.verify_synced_writes(1)
    assert fence_targets(lab) == {3, 4, 5}


def statfs_offset(filesystem):
    """Return the disk offset of the statfs inode, which GFS2 writes near the end of a replay."""
    return BLOCK_BYTES * int(filesystem.lab.hosts[1].run(
        f'set -e; mkdir /tmp/meta; mount -t gfs2meta {filesystem.mount_point} /tmp/meta; '
        'stat -c %i /tmp/meta/statfs; umount /tmp/meta'))


@pytest.mark.slow
@pytest.mark.lab(hosts=4)
def test_locks_stay_blocked_if_a_second_recovery_overtakes_a_replay(lab):
    """If GFS2 lost track of the dirty journal, a later replay would overwrite newer changes."""
    filesystem = gfs2.Gfs2(Cluster(lab, votes={1: 2, 2: 2})).start(1, 2, 3, journals=4)
    # Node 4 mounts read-only, so it cannot replay the journal.
    filesystem.start_mount(4, 'ro').result(120)
    statfs = statfs_offset(filesystem)
    since = lab.cursor()
    fail_node_3(filesystem)
    for nodeid in 1, 2:
        lab.disk.hold(nodeid, statfs, BLOCK_BYTES)
    replayer = lab.wait_for('Replaying journal', None, 'kernel', since).nodeid
    lab.poll(lambda: lab.disk.held_writes(replayer), what='GFS2 to write the statfs inode')

    since = lab.cursor()
    lab.hosts[4].kill()
    lab.disk.release(3 - replayer)
    writer = filesystem.start_writer(3 - replayer, 'later', 'of3/later', count=20)
    lab.wait_for(r'dlm_recover \d+ generation \d+ done', replayer, 'kernel', since)
    gfs2.wait_fault_reported(filesystem.cluster.select([3 - replayer, replayer]),
                             f'disk:{replayer}', lab.now() + REPORT_SECONDS)
    lab.sleep(2)
    assert not filesystem.synced_writes('later')

    lab.disk.release(replayer)
    writer.result()
    gfs2.wait_reported(filesystem.cluster[3 - replayer], 'status', 'waiting for +nothing')
    # The first mount replays every journal that is still dirty.
    filesystem.unmount(1, 2)
    filesystem.mount(1)
    assert filesystem.verify_synced_writes(1) == 21
    assert fence_targets(lab) == {3, 4}


@pytest.mark.slow
@pytest.mark.lab(hosts=4)
def test_freeze_does_not_wait_for_a_slow_replay_of_another_filesystem(lab):
    cluster = create_cluster(lab, votes={2: 5})
    frozen, slow = gfs2.start_with_two_filesystems(cluster)
    frozen.mount(*lab.nodeids)
    slow.mount(1, 3)
    statfs = lab.disk.size // 2 + statfs_offset(slow)
    slow.create_file_only_in_journal(3)

    since = lab.cursor()
    fail_node_3(frozen)
    lab.disk.hold(1, statfs, BLOCK_BYTES)
    cluster[1].wait_kernel_message('gfs: remove member 3', since)
    cluster.kill_and_wait_fenced(4)
    lab.hosts[1].start(FREEZE).result(RECOVERY_SECONDS)
    lab.sleep(CALLBACK_TIMEOUT + 2 * REPORT_SECONDS)
    assert lab.disk.held_writes(1)

    lab.disk.release(1)
    lab.hosts[1].run(THAW)
    assert frozen.verify_synced_writes(2) == slow.verify_synced_writes(1) == 1
    assert fence_targets(lab) == {3, 4}
