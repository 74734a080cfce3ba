# SPDX-License-Identifier: GPL-2.0-only
"""A node on which GFS2 finds an error panics and is fenced (safety.rst, D2)."""

import struct

import pytest

from stack import gfs2
from stack.cluster import Cluster
from stack.gfs2 import MOUNT_POINT

pytestmark = pytest.mark.lab(**gfs2.NEEDS)

BLOCK = 4096
# The position of the master directory's block number on the disk, within the superblock.
MASTER_DIRECTORY_FIELD = 65536 + 56


def wait_panicked_and_fenced(cluster, nodeid, since):
    host = cluster[nodeid].host
    host.wait_exit()
    assert gfs2.PANIC in host.console_tail(3000)
    cluster.wait_fenced(nodeid, since)


@pytest.mark.slow
def test_node_is_fenced_and_its_journal_is_replayed(lab):
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start()
    filesystem.start_per_node_writers()
    filesystem.create_file_only_in_journal(3)

    since = lab.cursor()
    gfs2.inject_error(lab.hosts[3])
    wait_panicked_and_fenced(cluster, 3, since)

    filesystem.start_takeover_writer(1, 'own3').result()
    filesystem.write_on_all([1, 2])
    filesystem.verify_synced_writes(2)
    filesystem.finish(1, 2)


@pytest.mark.lab(fix='panic-instead')
def test_disk_error_loses_no_synced_write_whatever_the_mount_options_say(lab):
    """Node 3 loses the disk while all nodes write, both to their own files and to a shared one."""
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster, options='noatime,errors=withdraw').start()
    filesystem.start_per_node_writers()
    filesystem.start_shared_writers()
    gfs2.expect_panic(lab.hosts[3])

    since = lab.cursor()
    lab.disk.block(3)
    wait_panicked_and_fenced(cluster, 3, since)

    filesystem.wait_writes('sharer1', 2)
    filesystem.stop_writers(1, 2)
    filesystem.verify_synced_writes(2)
    filesystem.finish(1, 2, fsck=True)


@pytest.mark.slow
@pytest.mark.parametrize('flags', ['oflag=direct conv=notrunc', 'conv=notrunc,fsync'],
                         ids=['direct', 'buffered'])
def test_delayed_write_cannot_overwrite_the_write_of_another_node(lab, flags):
    """GFS2 finds an error on node 3 while one of its writes is still pending in the disk array."""
    def write(nodeid, text, flags):
        return lab.hosts[nodeid].start(f'yes {text} | head -c {BLOCK} >/tmp/block && '
                                       f'dd if=/tmp/block of={MOUNT_POINT}/f bs={BLOCK} {flags}')

    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start()
    write(3, 'initial', 'conv=fsync && sync').result()
    offset = lab.disk.read(0, lab.disk.size).index(b'initial\n' * (BLOCK // 8))
    lab.disk.hold(3, offset, BLOCK)
    write(3, 'delayed', flags)
    lab.poll(lambda: lab.disk.held_writes(3), 30, 'the write to reach the disk array')

    gfs2.inject_error(lab.hosts[3])
    writer = write(1, 'current', 'conv=notrunc,fsync')
    lab.wait_until(lambda: not writer.running or lab.hosts[3].state != 'up', 60,
                   'node 3 to panic')
    # The fence completes only when no write of the node is in flight.
    lab.disk.release(3)
    writer.result()
    filesystem.unmount(1, 2)
    assert lab.disk.read(offset, 7) == b'current'


@pytest.mark.slow
def test_disk_error_during_an_unmount_loses_no_write(lab):
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start()
    filesystem.create_file_only_in_journal(3)
    lab.hosts[3].run('exec sync')
    gfs2.expect_panic(lab.hosts[3])

    since = lab.cursor()
    lab.disk.block(3)
    filesystem.start_unmount(3)
    wait_panicked_and_fenced(cluster, 3, since)
    assert filesystem.verify_synced_writes(1) == 1
    filesystem.finish(1, 2)


@pytest.mark.slow
@pytest.mark.lab(hosts=4)
def test_error_during_another_nodes_journal_replay_loses_no_write(lab):
    """Node 4 only keeps the cluster quorate."""
    cluster = Cluster(lab, votes={4: 2})
    filesystem = gfs2.Gfs2(cluster).start(1, 2, 3)
    filesystem.start_per_node_writers(1, 2, 3)

    # Make the replay wait for the disk.
    since = lab.cursor()
    for nodeid in 1, 2:
        lab.disk.hold(nodeid)
    lab.hosts[3].kill()
    replayer = lab.wait_for('jid=2: Replaying journal', source='kernel', since=since).nodeid
    other = 3 - replayer
    cluster[other].wait_kernel_message('jid=2: Busy', since)
    lab.disk.release(other)
    gfs2.inject_error(lab.hosts[other])
    wait_panicked_and_fenced(cluster, other, since)
    lab.disk.release(replayer)

    for nodeid in other, 3:
        filesystem.start_takeover_writer(replayer, f'own{nodeid}').result()
    filesystem.wait_writes(f'own{replayer}')
    filesystem.verify_synced_writes(replayer)
    filesystem.stop_writers(replayer)
    filesystem.unmount(replayer)


@pytest.mark.slow
def test_error_during_another_nodes_mount_loses_no_write(lab):
    cluster = Cluster(lab)
    filesystem = gfs2.start_with_peer(cluster, 1, 2, peer=3)
    filesystem.start_per_node_writers(1, 2)

    # Node 2 stops its lockspace for the mount, and waits for node 1.
    resume, since = gfs2.stall_recovery(cluster[1]), lab.cursor()
    mount = filesystem.start_mount(3)
    cluster[2].wait_kernel_message('add member 3', since)
    gfs2.wait_reported(cluster[2], 'listener list', 'tcp:1')
    gfs2.inject_error(lab.hosts[2])
    lab.hosts[2].wait_exit()
    resume()
    wait_panicked_and_fenced(cluster, 2, since)
    mount.result(120)

    filesystem.start_takeover_writer(3, 'own2').result()
    filesystem.wait_writes('own1')
    filesystem.write_on_all([1, 3])
    filesystem.verify_synced_writes(3)
    filesystem.stop_writers(1)
    filesystem.unmount(1, 3)


@pytest.mark.slow
def test_mount_of_a_corrupt_filesystem_fails_without_a_panic(lab):
    """A panic would cause a boot loop if the filesystem is in /etc/fstab."""
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start(1)
    filesystem.unmount(1)
    master, = struct.unpack('>Q', lab.disk.read(MASTER_DIRECTORY_FIELD, 8))
    lab.hosts[1].run(f'dd if=/dev/zero of={filesystem.device} bs={BLOCK} seek={master} count=1 '
                     'oflag=direct')

    since = lab.cursor()
    assert filesystem.start_mount(1).wait()
    cluster[1].wait_kernel_message('invalid metadata block', since)
    lab.poll(lambda: 'dlm:gfs' not in cluster[1].vcsctl('listener list')[1],
             what='the node to leave the lockspace')


def start_vcs(cluster):
    cluster.form()
    gfs2.start_dlmd(cluster)


def restart_with_dirty_journals(cluster):
    """Cut the power while the first and last of five journals are dirty. Return the filesystem.

    The disk array then holds one of the writes with which node 1 replays the first journal.
    """
    lab, filesystem = cluster.lab, gfs2.Gfs2(cluster)
    start_vcs(cluster)
    filesystem.mkfs(5)
    filesystem.mount(*cluster.nodeids)
    filesystem.unmount(2, 3, 4)
    lab.hosts[5].run(f'mkdir {MOUNT_POINT}/of5 && sync')
    filesystem.create_file_only_in_journal(1)
    directory = int(lab.hosts[1].run(f'stat -c %i {MOUNT_POINT}/of1'))
    filesystem.start_writer(5, 'last5', 'of5/last', count=1).result()
    for host in lab.hosts.values():
        host.kill()
    lab.boot()
    start_vcs(cluster)
    lab.disk.hold(1, directory * BLOCK, BLOCK)
    return filesystem


def start_first_mount(filesystem):
    mount = filesystem.start_mount(1)
    filesystem.lab.poll(lambda: filesystem.lab.disk.held_writes(1), 30,
                        'the replay to reach the disk array')
    return mount


def check_disk_error_in_first_mount(filesystem):
    """Node 1 loses the disk during its replay, while node 3 waits to mount."""
    lab = filesystem.lab
    gfs2.expect_panic(lab.hosts[1])
    start_first_mount(filesystem)
    mount = filesystem.start_mount(3)
    # No event shows that node 3 is waiting for the first mount.
    lab.sleep(1.45)
    first_journal = gfs2.find_journals(lab.disk)[0]

    # Fail the write that marks the first journal as clean. GFS2 would reach the last journal
    # within 30 ms, so lab.poll() is too slow.
    lab.disk.release(1)
    lab.disk.hold(1, first_journal, gfs2.JOURNAL_BYTES)
    for _ in range(100):
        lab.sleep(0.0005)
        if lab.disk.held_writes(1):
            break
    lab.disk.block(1)
    lab.disk.release(1)
    mount.result(120)
    assert filesystem.verify_synced_writes(3) == 2


@pytest.mark.slow
@pytest.mark.lab(hosts=5, portable=False)
def test_disk_error_in_the_first_mount_leaves_no_journal_dirty(lab):
    check_disk_error_in_first_mount(restart_with_dirty_journals(Cluster(lab)))


@pytest.mark.slow
@pytest.mark.lab(hosts=5, portable=False)
def test_disk_error_in_the_mount_after_a_spectator_mount_leaves_no_journal_dirty(lab):
    """A spectator joins the lockspace first, but leaves the replay to the next mount."""
    filesystem = restart_with_dirty_journals(Cluster(lab))
    since = lab.cursor()
    spectator = filesystem.start_mount(2, 'spectator')
    filesystem.cluster[2].wait_kernel_message('Waiting for a non-spectator', since)
    check_disk_error_in_first_mount(filesystem)
    spectator.result()
    assert filesystem.verify_synced_writes(2) == 2


@pytest.mark.slow
@pytest.mark.lab(hosts=5, portable=False)
def test_journal_stays_dirty_if_one_write_of_its_replay_fails(lab):
    """The disk would accept the log header that marks the journal as clean."""
    filesystem = restart_with_dirty_journals(Cluster(lab))
    gfs2.expect_panic(lab.hosts[1])
    since = lab.cursor()
    start_first_mount(filesystem)
    lab.disk.block(1)
    lab.disk.release(1)
    while lab.disk.held_writes(1):
        pass
    lab.disk.unblock(1)
    wait_panicked_and_fenced(filesystem.cluster, 1, since)

    filesystem.mount(3)
    assert filesystem.verify_synced_writes(3) == 2


@pytest.mark.slow
@pytest.mark.lab(portable=False)
def test_node_that_becomes_the_first_mounter_and_cannot_write_loses_no_journal(lab):
    """The only mounted node fails while node 3 is in the lockspace but has no journal yet."""
    cluster = Cluster(lab, votes={2: 3})
    lab.hosts[3].use_kernel_patch('gfs2', 'slow-mount')
    filesystem = gfs2.Gfs2(cluster).start(1)
    filesystem.create_file_only_in_journal(1)
    since = lab.cursor()
    filesystem.start_mount(3)
    cluster[3].wait_kernel_message(r'dlm_recover \d+ generation \d+ done', since)
    gfs2.expect_panic(lab.hosts[3])
    lab.disk.block(3)
    lab.hosts[1].kill()
    wait_panicked_and_fenced(cluster, 3, since)

    filesystem.mount(2)
    assert filesystem.verify_synced_writes(2) == 1


@pytest.mark.slow
@pytest.mark.lab(hosts=5, portable=False)
@pytest.mark.parametrize('fault', ['slow-disk', 'panic'])
def test_no_node_mounts_while_the_first_replay_is_in_flight(lab, fault):
    filesystem = restart_with_dirty_journals(Cluster(lab))
    start_first_mount(filesystem)
    mount = filesystem.start_mount(3)
    if fault == 'panic':
        gfs2.inject_error(lab.hosts[1])
    # The mount must not complete, so there is no event to wait for.
    lab.sleep(3)
    assert mount.running

    lab.disk.release(1)
    mount.result(120)
    assert filesystem.verify_synced_writes(3) == 2
