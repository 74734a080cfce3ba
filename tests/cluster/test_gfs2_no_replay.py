# SPDX-License-Identifier: GPL-2.0-only
"""A filesystem is blocked because no vcs-dlmd can replay a journal."""

import pytest

from lab import initramfs
from stack import gfs2
from stack.cluster import Cluster

pytestmark = [pytest.mark.slow,
              pytest.mark.lab(**gfs2.NEEDS, providers=['cman'], portable=False, hosts=4)]

CALLBACK_TIMEOUT = 10
REPORT_SECONDS = 10
DLM_SHUTDOWN_SECONDS = 180  # for each peer


def start_cluster(lab, quorate_alone=1):
    cluster = Cluster(lab, votes={quorate_alone: len(lab.nodeids)},
                      options=f'callback_timeout={CALLBACK_TIMEOUT}')
    cluster.form()
    gfs2.start_dlmd(cluster)
    return cluster


def make_dlm_lose_journal_id(filesystem):
    """Make the DLM lose node 3's journal ID, while no vcs-dlmd can replay that journal.

    Kill node 4, and then kill node 3 during the resulting DLM recovery.
    """
    cluster, lab = filesystem.cluster, filesystem.lab
    filesystem.mount(1, 2, 3, 4)
    filesystem.create_file_only_in_journal(3)
    filesystem.hide_device(1, 2)
    since = lab.cursor()
    lab.network.block_port(gfs2.DLM_PORT, (3, 1), (3, 2))
    lab.hosts[4].kill()
    for nodeid in 1, 2:
        cluster[nodeid].wait_kernel_message('remove member 4', since)
    lab.hosts[3].kill()
    cluster.wait_members(sorted(set(lab.nodeids) - {3, 4}))
    lab.network.heal()
    gfs2.wait_fault_reported(cluster.select([1, 2]), 'no-replay:1', lab.now() + REPORT_SECONDS)


def rejoin_node_3_and_start_mount(filesystem):
    """Rejoin node 3, start a mount there, and return the job.

    The mount waits for as long as the survivors keep node 3's DLM address configured.
    """
    lab = filesystem.lab
    filesystem.rejoin(3, mount=False)
    gfs2.split_disk_in_two(lab, 3)
    mount = filesystem.start_mount(3)
    gfs2.wait_fault_reported([filesystem.cluster[3]], 'no-replay:1', lab.now() + REPORT_SECONDS)
    return mount


def test_survivors_wait_for_a_journal_whose_id_the_dlm_has_lost(lab):
    cluster = start_cluster(lab)
    filesystem = gfs2.Gfs2(cluster)
    filesystem.mkfs(4)
    make_dlm_lose_journal_id(filesystem)

    # Even a sole survivor must wait, and vcs-dlmd must remember the pending replay across a reload.
    lab.hosts[2].expect_exit()
    lab.hosts[1].run('vcsctl fence node 2 --yes')
    gfs2.reload_dlmd(cluster[1])
    lab.sleep(2 * CALLBACK_TIMEOUT)
    gfs2.wait_fault_reported([cluster[1]], 'no-replay:1', lab.now() + REPORT_SECONDS)
    filesystem.restore_device(1)
    assert filesystem.verify_synced_writes(1) == 1
    filesystem.write_on_all([1])


@pytest.mark.lab(software=[*gfs2.NEEDS['software'],
                           initramfs.packaged_programs('dlm', 'dlm_tool')])
def test_blocked_lockspace_does_not_block_recovery_of_other_lockspaces(lab):
    """The blocked lockspace keeps node 3's DLM address configured, even after node 3 reboots."""
    cluster = start_cluster(lab)
    filesystem, other = gfs2.make_two_filesystems(cluster)
    other.mount(1, 2, 3)
    other.create_file_only_in_journal(3)
    lab.run_on_all('mkdir /dev/misc; ln -s /dev/dlm-control /dev/dlm_lvm_pool /dev/misc; '
                   'dlm_tool join lvm_pool', [1, 2, 3])
    since = lab.cursor()
    make_dlm_lose_journal_id(filesystem)
    assert other.verify_synced_writes(2) == 1
    other.write_on_all([1, 2])
    cluster[2].wait_kernel_message('node 3: listener dlm:lvm_pool has recovered', since)

    # Let TCP's retransmission timer back off, so that the connections to node 3 outlast its reboot.
    lab.sleep(9)
    since = lab.cursor()
    mount = rejoin_node_3_and_start_mount(other)
    # Cause a TCP retransmission on one DLM connection, so that vcs-dlmd examines all DLM
    # connections.
    lab.network.block_port(gfs2.DLM_PORT, (1, 2))
    writer = other.start_writer(1, 'delayed', 'shared', count=3)
    lab.sleep(0.7)
    lab.network.heal()
    writer.result()
    gfs2.reload_dlmd(cluster[3])
    gfs2.wait_fault_reported([cluster[3]], 'no-replay:1', lab.now() + REPORT_SECONDS)
    other.write_on_all([1, 2])
    assert not lab.events.find('tcp:3', since=since), 'a TCP fault was wrongly reported for node 3'

    # Node 3's mount must keep waiting while vcs-dlmd is down on node 1, the only node that has the
    # filesystem mounted.
    lab.hosts[2].expect_exit()
    lab.hosts[1].run('vcsctl fence node 2 --yes')
    other.write_on_all([1])
    gfs2.start_slow_reload(cluster[1])
    gfs2.wait_reported(cluster[3], 'status', 'waiting for +daemon:1', REPORT_SECONDS)
    gfs2.wait_fault_reported([cluster[3]], 'no-replay:1', lab.now() + REPORT_SECONDS)
    other.start_writer(1, 'reloaded', 'new', count=3).result()
    assert mount.running
    cluster[3].wait_kernel_message('other: the mount is waiting for the other nodes', since)

    filesystem.restore_device(1)
    mount.result(30)
    assert filesystem.verify_synced_writes(1) == 1
    other.write_on_all([1, 3])


@pytest.mark.lab(hosts=5)
def test_waiting_mount_replays_the_journal_after_all_survivors_fail(lab):
    """Tests the last-resort remedy in wait-causes.rst. Node 5 only provides quorum."""
    cluster = start_cluster(lab, quorate_alone=5)
    filesystem, _ = gfs2.make_two_filesystems(cluster)
    make_dlm_lose_journal_id(filesystem)
    mount = rejoin_node_3_and_start_mount(filesystem)
    for nodeid in 1, 2:
        lab.hosts[nodeid].kill()
    mount.result(60)
    assert filesystem.verify_synced_writes(3) == 1


def evict_mounting_node(cluster, mount):
    """Storage-fence node 3, and verify that its pending mount fails.

    Node 3 is in no lockspace yet, so it keeps running.
    """
    lab = cluster.lab
    since = lab.cursor()
    lab.power.set_mode('storage', 3)
    lab.hosts[3].allow('I/O error')
    lab.hosts[1].run('vcsctl fence node 3 --yes')
    assert mount.wait(30) != 0
    cluster[3].wait_kernel_message('cannot mount: this node has been evicted', since)


def test_mount_that_waits_for_a_recovery_fails_after_an_eviction(lab):
    cluster = start_cluster(lab)
    filesystem, other = gfs2.make_two_filesystems(cluster)
    make_dlm_lose_journal_id(filesystem)
    evict_mounting_node(cluster, rejoin_node_3_and_start_mount(other))


def test_mount_that_waits_for_the_disk_check_fails_after_an_eviction(lab):
    cluster = start_cluster(lab)
    filesystem = gfs2.Gfs2(cluster)
    filesystem.mkfs(4)
    filesystem.mount(1)
    since = lab.cursor()
    lab.disk.hold(1)
    mount = filesystem.start_mount(3)
    cluster[3].wait_kernel_message('waiting for another node to verify the disk', since)
    evict_mounting_node(cluster, mount)

    # The same vcs-dlmd process must be able to serve the next mount.
    lab.disk.release(1)
    lab.disk.unblock(3)
    cluster[3].wait_event('state', since, state='left')
    cluster.join(3)
    filesystem.mount(3)
    filesystem.write_on_all([1, 3])


def test_second_filesystem_is_replayed_once_the_failed_nodes_dlm_address_is_removed(lab):
    """vcs-dlmd cannot open either disk. Replaying the first filesystem unblocks the second."""
    cluster = start_cluster(lab)
    filesystem, other = gfs2.make_two_filesystems(cluster)
    other.mount(1, 2, 3)
    other.create_file_only_in_journal(3)
    other.hide_device(1, 2)
    since = lab.cursor()
    make_dlm_lose_journal_id(filesystem)
    for nodeid in 1, 2:
        lab.wait_for('other: cannot replay the journals', nodeid, 'dlmd', since)
    lab.hosts[1].run('mv /dev/ubda1.hidden /dev/ubda1')
    assert other.verify_synced_writes(2) == 1
    assert filesystem.verify_synced_writes(2) == 1
    other.write_on_all([1, 2])


def unmount_during_replay(filesystem, other):
    """Start an unmount on node 2 during a replay. The unmount might make GFS2 forget the journal.

    Returns the job of the unmount.
    """
    cluster, lab = filesystem.cluster, filesystem.lab
    filesystem.mount(1, 3, 4)
    filesystem.start_mount(2, 'spectator').result(120)
    other.mount(1, 3)
    filesystem.create_file_only_in_journal(4)
    filesystem.hide_device(1, 3)

    since = lab.cursor()
    for nodeid in 1, 3:
        lab.disk.hold(nodeid)
    lab.hosts[4].kill()
    lab.wait_for('Replaying journal', None, 'kernel', since)
    gfs2.wait_reported(cluster[2], 'listener list', 'journals')
    unmount = filesystem.start_unmount(2)
    for nodeid in 1, 3:
        lab.wait_for('cannot replay the journals on this node', nodeid, 'dlmd', since)
    for nodeid in 1, 3:
        lab.disk.release(nodeid)
    return unmount


@pytest.mark.parametrize('reload', [False, True], ids=['running', 'reloading'])
def test_node_mounts_again_after_its_unmount_has_timed_out(lab, reload):
    """Node 2 resets its DLM sequence numbers after the timeout, so its peers must reset theirs."""
    cluster = start_cluster(lab)
    filesystem, other = gfs2.make_two_filesystems(cluster)
    # The filesystem stays blocked for minutes, so a debug kernel reports hung tasks on every node.
    for host in lab.hosts.values():
        host.allow('blocked for more than')
    unmount = unmount_during_replay(filesystem, other)
    # Drop the DLM shutdown handshake of node 2. A peer that received even the handshake's first
    # message would reset the sequence numbers for node 2 without the help of vcs-dlmd.
    lab.network.block_port(gfs2.DLM_PORT, (2, 1), (2, 3))
    unmount.result(2 * DLM_SHUTDOWN_SECONDS + 30)
    lab.network.heal()
    mount = other.start_mount(2)
    gfs2.wait_fault_reported([cluster[2]], 'no-replay:1', lab.now() + REPORT_SECONDS)
    other.write_on_all([1, 3])
    if reload:
        gfs2.start_slow_reload(cluster[2])
    filesystem.restore_device(1)
    if reload:
        # The reload makes node 1 replay at once, so the recovery finishes while node 2's daemon is
        # down.
        gfs2.reload_dlmd(cluster[1])
    mount.result(30)
    other.write_on_all([1, 2, 3])
    assert filesystem.verify_synced_writes(3) == 1


def test_status_reports_why_an_unmount_and_mounts_are_blocked(lab):
    cluster = start_cluster(lab)
    filesystem, other = gfs2.make_two_filesystems(cluster)
    since = lab.cursor()
    unmount = unmount_during_replay(filesystem, other)

    # The DLMs of nodes 1 and 3 are stopped, so they do not reply to node 2's DLM shutdown.
    mount_of_other = other.start_mount(2)
    gfs2.wait_fault_reported(cluster.select([1, 3]), 'no-replay:1', lab.now() + REPORT_SECONDS)
    gfs2.wait_reported(cluster[2], 'status', 'waiting for +unmount:2', REPORT_SECONDS)
    filesystem.rejoin(4, mount=False)
    gfs2.split_disk_in_two(lab, 4)
    mount = filesystem.start_mount(4)
    gfs2.wait_fault_reported([cluster[4]], 'no-replay:1', lab.now() + REPORT_SECONDS)
    other.write_on_all([1, 3])

    assert not lab.events.find('daemon:2', since=since), 'vcs-dlmd on node 2 was reported as down'

    # The unmount and both mounts must complete once the journal is replayed, long before the DLM's
    # shutdown timeout.
    delayed = unmount, mount_of_other, mount
    assert mount.running
    # Newer kernels abandon the DLM's shutdown after five seconds.
    if lab.kernel.release.startswith('6.1.'):
        assert unmount.running and mount_of_other.running
    filesystem.restore_device(1)
    for job in delayed:
        job.result(30)
    gfs2.wait_reported(cluster[2], 'status', 'waiting for +nothing')
    assert filesystem.verify_synced_writes(4) == 1
    other.write_on_all([1, 2, 3])
