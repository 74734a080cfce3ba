# SPDX-License-Identifier: GPL-2.0-only
"""Nodes with and without the DLM's fix for direct I/O (safety.rst, D5).

vcs-guestd joins the group "direct-io" before a guest uses direct I/O; that membership is called a
claim. In these tests, a test program joins the group instead. test_guests.py has the tests with
vcs-guestd.
"""

import signal

import pytest

from stack import gfs2
from stack.cluster import Cluster
from stack.groups import Member

pytestmark = pytest.mark.lab(**gfs2.NEEDS, patched=('dlm',), patched_on=(1, 2))

DISK_MARKER_OFFSET = 60 * 1024


def assert_direct_io_status(node, text, unfixed, claimed=False):
    gfs2.wait_reported(node, 'status', f'\n  direct I/O   {text}\n')
    assert node.query('status')['direct_io'] == {
        'safe': not unfixed, 'claimed': claimed, 'nodes_without_fix': unfixed}
    assert f'vcs_direct_io_safe{{cluster="lab"}} {int(not unfixed)}\n' in node.vcsctl('metrics')[1]


def assert_mount_is_refused(filesystem, nodeid, options=None):
    lab, since = filesystem.lab, filesystem.lab.cursor()
    assert filesystem.start_mount(nodeid, options).wait(), 'a node without the fix has mounted'
    lab.wait_for('gfs: cannot mount: guests use direct I/O.*install vcs-dlm-dkms', nodeid,
                 'kernel', since)
    assert not lab.events.find('dlm: gfs: dlm_recover', source='kernel', since=since)


@pytest.mark.also(slow=['userbridge'])
def test_unpatched_node_cannot_mount_while_direct_io_is_in_use(lab):
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start(1, 2)
    assert_direct_io_status(cluster[3], 'safe', [])
    filesystem.mount(3)
    assert_direct_io_status(cluster[1], r'unsafe; needs vcs-dlm-dkms on node ?3', [3])
    filesystem.unmount(3)

    since = lab.cursor()
    claim = Member(cluster[1], 'direct-io')
    claim.wait_recovery('members 1 ', since)
    assert_mount_is_refused(filesystem, 3)
    assert_mount_is_refused(filesystem, 3, 'spectator')
    since = lab.cursor()
    gfs2.reload_dlmd(cluster[2])
    cluster[2].wait_kernel_message(r'gfs: dlm_recover \d+ generation \d+ done', since)
    assert_direct_io_status(cluster[3], 'safe; guests use direct I/O, .*', [], claimed=True)
    filesystem.unmount(2)
    filesystem.mount(2)

    # Node 2 reboots into a kernel for which the patched DLM was not built.
    since = lab.cursor()
    lab.hosts[2].kill()
    cluster.wait_fenced(2, since)
    lab.hosts[2].patched = ()
    filesystem.rejoin(2, mount=False)
    filesystem.write_on_all([1])
    assert_mount_is_refused(filesystem, 2)

    claim.command('leave')
    assert_direct_io_status(cluster[2], 'safe', [])
    filesystem.mount(2)
    assert_direct_io_status(cluster[3], r'unsafe; needs vcs-dlm-dkms on node ?2', [2])
    filesystem.finish(1, 2)


def stall_mount_in_disk_check(filesystem):
    """Start a mount on node 3, and SIGSTOP its vcs-dlmd while node 1 writes the disk marker."""
    lab, cluster = filesystem.lab, filesystem.cluster
    lab.disk.hold(1, DISK_MARKER_OFFSET, 4096)
    mount = filesystem.start_mount(3)
    lab.poll(lambda: lab.disk.held_writes(1), what='the write of the disk marker')
    cluster[3].dlmd.kill(signal.SIGSTOP)
    lab.disk.release(1)
    return mount


@pytest.mark.lab(providers=['cman'], portable=False)
def test_unpatched_mount_fails_if_direct_io_began_while_dlmd_was_stalled(lab):
    """Node 1 joins the group "direct-io" while vcs-dlmd on the unpatched node 3 is stalled.

    vcs.ko has removed the stalled daemon from the group "dlm", so node 1 does not see the unpatched
    node.
    """
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start(1)
    since = lab.cursor()
    mount = stall_mount_in_disk_check(filesystem)
    filesystem.mount(2)
    assert_direct_io_status(cluster[1], 'safe', [])

    claim = Member(cluster[1], 'direct-io')
    claim.wait_recovery('members 1 ', since)
    cluster[3].dlmd.kill(signal.SIGCONT)
    assert mount.wait(), 'a node without the fix has mounted'
    lab.wait_for('gfs: cannot mount: guests use direct I/O', 3, 'kernel', since)
    claim.command('leave')
    # Nodes 1 and 2 opened DLM connections to node 3 before its DLM stopped. Their unmounts must not
    # wait for those connections.
    filesystem.unmount(1, 2, timeout=2)
    cluster.leave(1, 2)


@pytest.mark.lab(providers=['cman'], portable=False)
def test_unpatched_mount_fails_if_direct_io_begins_during_lockspace_join(lab):
    """Node 2 joins "direct-io" after node 3 checks that group but before node 3's DLM starts."""
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start(1)
    since = lab.cursor()
    mount = stall_mount_in_disk_check(filesystem)
    # Node 1 logs nothing when it answers the disk check, so there is no event to wait for.
    lab.sleep(0.5)
    cluster[1].dlmd.kill(signal.SIGSTOP)
    cluster[3].dlmd.kill(signal.SIGCONT)
    lab.wait_for('"waiting_for":"stop:1","listener":"dlm:gfs"', 3, 'monitor', since)

    claim = Member(cluster[2], 'direct-io')
    claim.wait_recovery('members 2 ', since)
    cluster[1].dlmd.kill(signal.SIGCONT)
    assert mount.wait(), 'a node without the fix has mounted'
    lab.wait_for('gfs: cannot mount: guests use direct I/O', 3, 'kernel', since)
    filesystem.write_on_all([1])

    claim.command('leave')
    filesystem.mount(3)
    filesystem.write_on_all([1, 3])
    filesystem.finish(1, 3)
