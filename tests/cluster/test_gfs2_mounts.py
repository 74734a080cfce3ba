# SPDX-License-Identifier: GPL-2.0-only
"""Mounts and unmounts of GFS2 that are refused, or that overlap a fault of another node."""

import pytest

from stack import gfs2
from stack.cluster import Cluster

pytestmark = pytest.mark.lab(**gfs2.NEEDS)


def assert_unmounts_within(filesystem, nodeid, seconds):
    lab, start = filesystem.lab, filesystem.lab.now()
    filesystem.unmount(nodeid, timeout=30)
    assert lab.meets_time_limit(lab.now() - start, seconds)


def test_mount_is_refused_if_the_eviction_policy_forbids_a_reboot(lab):
    cluster = Cluster(lab, options='on_eviction=stop')
    filesystem = gfs2.Gfs2(cluster)
    cluster.form()
    gfs2.load_modules(lab.hosts[1])
    filesystem.mkfs()
    filesystem.assert_mount_fails(1, 'must be able to reboot itself; join .* without on_eviction')
    cluster.leave()


@pytest.mark.release
@pytest.mark.lab(providers=['cman'])
def test_node_with_another_address_family_is_refused_and_the_members_continue(lab):
    cluster = Cluster(lab, options=f'peers=1@{lab.hosts[1].address}+2@{lab.hosts[2].address}'
                                   '+3@[fd77::3]')
    for node in cluster:
        node.host.run('echo 0 >/proc/sys/net/ipv6/conf/all/disable_ipv6 && '
                      f'ip address add fd77::{node.nodeid}/64 dev eth0 nodad')
    filesystem = gfs2.Gfs2(cluster).start(1, 2)
    filesystem.assert_mount_fails(3, 'no connection to node [12]')
    filesystem.write_on_all([1, 2])
    filesystem.unmount(1, 2)
    cluster.leave()


@pytest.mark.slow
@pytest.mark.lab(hosts=4)
@pytest.mark.parametrize('has_lockspace', [False, True], ids=['first-mount', 'second-mount'])
def test_waiting_mount_is_reported_and_can_be_killed(lab, has_lockspace):
    cluster = Cluster(lab, agent_timeout=2)
    filesystem, other = gfs2.start_with_two_filesystems(cluster)
    filesystem.mount(1, 2)
    if has_lockspace:
        other.mount(3)

    def kill_waiting_mount(cause):
        mount = filesystem.start_mount(3)
        gfs2.wait_reported(cluster[3], 'listener list', cause, timeout=5)
        assert mount.running
        mount.kill()
        assert mount.wait(2)

    resume = gfs2.stall_recovery(cluster[3])
    kill_waiting_mount('dlm:gfs .*start' if has_lockspace else 'dlm .*tcp:')
    resume()
    filesystem.write_on_all([1, 2])

    # The mount waits for a fence.
    lab.power.set_mode('failing', target=2)
    lab.hosts[2].kill()
    gfs2.wait_reported(cluster[1], 'status', 'fence:2')
    kill_waiting_mount(f'{"dlm:gfs" if has_lockspace else "dlm"} .*recovery')
    lab.power.set_mode('normal')
    filesystem.mount(3)
    filesystem.write_on_all([1, 3])
    filesystem.unmount(1, 3)
    assert not lab.events.find('^off [134]', source='power')


@pytest.mark.slow
def test_node_that_is_evicted_while_it_waits_for_the_disk_marker_does_not_mount(lab):
    """Node 3 is storage-fenced. It has already joined the lockspace, so it reboots."""
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start(1)
    since = lab.cursor()
    lab.disk.hold(1)
    filesystem.start_mount(3)
    lab.poll(lambda: lab.disk.held_writes(1), what='the marker to reach the disk array')

    lab.power.set_mode('storage', 3)
    lab.hosts[3].expect_exit()
    lab.hosts[1].run('vcsctl fence node 3 --yes')
    lab.hosts[3].wait_exit(10)
    assert not cluster[3].find_kernel_messages('Now mounting FS', since)

    lab.disk.release(1)
    lab.disk.unblock(3)
    filesystem.rejoin(3)
    filesystem.write_on_all([1, 3])


@pytest.mark.lab(portable=False)
def test_node_mounts_again_at_once_after_its_last_unmount_was_cut_off(lab):
    """Node 3 mounts and writes first. It is thus the master of the locks that its unmount releases."""
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start(3)
    filesystem.write_on_all([3])
    filesystem.mount(1, 2)
    filesystem.write_on_all([1, 2])
    lab.hosts[3].run(f'mount -o remount,ro {gfs2.MOUNT_POINT}')

    resume = gfs2.stall_recovery(cluster[3])
    assert_unmounts_within(filesystem, 3, 1)
    filesystem.write_on_all([1, 2])

    resume()
    start = lab.now()
    filesystem.mount(3)
    assert lab.meets_time_limit(lab.now() - start, 2)
    filesystem.write_on_all()
    filesystem.verify_synced_writes(3)
    filesystem.finish()
    assert not lab.events.find('^off', source='power')


@pytest.mark.slow
@pytest.mark.lab(providers=['cman'], portable=False)
@pytest.mark.parametrize('fault', ['kill', 'pause'])
def test_unmount_waits_for_a_failed_member_only_until_its_fence(lab, fault):
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start()
    filesystem.write_on_all()
    getattr(lab.hosts[3], fault)()
    assert_unmounts_within(filesystem, 1, 3)
    filesystem.write_on_all([2])
    filesystem.verify_synced_writes(2)


@pytest.mark.slow
@pytest.mark.lab(portable=False)
@pytest.mark.parametrize('fault', ['dead', 'stalled'])
def test_unmount_does_not_wait_for_a_peer_that_has_mounted_another_filesystem(lab, fault):
    cluster = Cluster(lab, agent_timeout=2)
    filesystem = gfs2.start_with_peer(cluster, 1, 2, peer=3)
    filesystem.write_on_all([1, 2])
    if fault == 'dead':
        lab.power.set_mode('failing', target=3)
        lab.hosts[3].kill()
    else:
        gfs2.stall_recovery(cluster[3])
    gfs2.wait_reported(cluster[1], 'listener list', 'fence:3' if fault == 'dead' else 'tcp:3')

    assert_unmounts_within(filesystem, 1, 1)
    lab.power.set_mode('normal')
    lab.network.heal()
    filesystem.write_on_all([2])
    filesystem.verify_synced_writes(2)
    assert_unmounts_within(filesystem, 2, 1)
