# SPDX-License-Identifier: GPL-2.0-only
"""A filesystem is blocked because no vcs-dlmd can replay a journal."""

import pytest

from stack import gfs2
from stack.cluster import Cluster

pytestmark = [pytest.mark.slow,
              pytest.mark.lab(**gfs2.NEEDS, providers=['cman'], portable=False, hosts=4)]

CALLBACK_TIMEOUT = 10
REPORT_SECONDS = 10
PARTITION_DISK = 'exec partition /dev/shared 2 120'


def start_cluster(lab):
    """Node 1 keeps quorum on its own."""
    cluster = Cluster(lab, votes={1: 4}, options=f'callback_timeout={CALLBACK_TIMEOUT}')
    cluster.form()
    gfs2.start_dlmd(cluster)
    return cluster


def test_survivors_wait_for_a_journal_whose_id_the_dlm_has_lost(lab):
    """Node 3 fails while the DLM is recovering from the failure of node 4."""
    cluster = start_cluster(lab)
    filesystem = gfs2.Gfs2(cluster)
    filesystem.mkfs(4)
    filesystem.mount(1, 2, 3, 4)
    filesystem.leave_entry_in_journal(3)
    filesystem.hide_device(1, 2)
    since = lab.cursor()
    lab.network.block_port(gfs2.DLM_PORT, (3, 1), (3, 2))
    lab.hosts[4].kill()
    for nodeid in 1, 2:
        cluster[nodeid].wait_kernel('remove member 4', since)
    lab.hosts[3].kill()
    cluster.wait_members([1, 2])
    gfs2.wait_fault_reported(cluster.select([1, 2]), 'no-replay:1', lab.now() + REPORT_SECONDS)

    # Even a sole survivor must wait, and the need to replay outlives a reload.
    lab.hosts[2].expect_exit()
    lab.hosts[1].run('vcsctl fence node 2 --yes')
    gfs2.reload_dlmd(cluster[1])
    lab.sleep(2 * CALLBACK_TIMEOUT)
    gfs2.wait_fault_reported([cluster[1]], 'no-replay:1', lab.now() + REPORT_SECONDS)
    filesystem.restore_device(1)
    assert filesystem.verify(1) == 1
    filesystem.write_on_all([1])


def test_delayed_unmount_and_mounts_name_their_cause(lab):
    """A spectator unmounts while GFS2 is replaying, so that GFS2 could forget the journal."""
    cluster = start_cluster(lab)
    lab.run_on_all(PARTITION_DISK, lab.nodeids)
    filesystem = gfs2.Gfs2(cluster, device='/dev/ubda1')
    other = gfs2.Gfs2(cluster, 'other', '/dev/ubda2', '/mnt/other')
    filesystem.mkfs(4, '-r 32')
    other.mkfs(4, '-r 32')
    filesystem.mount(1, 3, 4)
    filesystem.start_mount(2, 'spectator').result(120)
    other.mount(1, 3)
    filesystem.leave_entry_in_journal(4)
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

    # The stopped DLMs of nodes 1 and 3 do not answer the shutdown of the DLM on node 2.
    mount_of_other = other.start_mount(2)
    gfs2.wait_fault_reported(cluster.select([1, 3]), 'no-replay:1', lab.now() + REPORT_SECONDS)
    gfs2.wait_reported(cluster[2], 'status', 'waiting for +unmount:2', REPORT_SECONDS)
    filesystem.rejoin(4, mount=False)
    lab.hosts[4].run(PARTITION_DISK)
    mount = filesystem.start_mount(4)
    gfs2.wait_fault_reported([cluster[4]], 'no-replay:1', lab.now() + REPORT_SECONDS)
    other.write_on_all([1, 3])

    assert not lab.events.find('daemon:2', since=since), 'the daemon on node 2 has not exited'

    # All three end with the wait, long before the DLM would give up.
    delayed = unmount, mount_of_other, mount
    assert all(job.running for job in delayed)
    filesystem.restore_device(1)
    for job in delayed:
        job.result(30)
    gfs2.wait_reported(cluster[2], 'status', 'waiting for +nothing')
    assert filesystem.verify(4) == 1
    other.write_on_all([1, 2, 3])
