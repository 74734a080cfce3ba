# SPDX-License-Identifier: GPL-2.0-only
"""The disk list of vcs_reserve: it is the same on all nodes, and changes online."""

import json

import pytest

from stack import configuration, reserve
from stack.reserve import ReserveCluster
from stack.san import PATHS

pytestmark = pytest.mark.lab(**reserve.NEEDS)

DISK_2 = '/dev/mapper/disk2'


def start_vcs_services(cluster, *nodeids):
    """Join as vcs@.service does, because only that service stores a changed disk list."""
    for node in cluster.cluster.select(nodeids):
        node.host.spawn('exec vcsctl cluster up --foreground lab', 'vcs')


def start_with_disks(lab, disks, filesystems=1):
    cluster = ReserveCluster(lab, filesystems)
    cluster.connect()
    cluster.configure(cluster.nodeids, disks=disks)
    start_vcs_services(cluster, *cluster.nodeids)
    cluster.wait_unfence(cluster.nodeids, '^complete')
    return cluster


def listed_disks(host):
    disks = json.loads(host.run('exec vcsctl disk list --json'))
    return [(disk['wwid'], disk['disk_state']) for disk in disks]


@pytest.mark.slow
@pytest.mark.lab(dlm=False)
def test_quorum_force_is_refused_with_reservation_fencing(lab):
    """Forced quorum is refused: leases require any two quorums to overlap (reserve.rst, R6)."""
    start_with_disks(lab, [1])
    for nodeid in 2, 3:
        lab.hosts[nodeid].kill()
    configuration.wait_output(lab.hosts[1], 'quorum force lab 2 3 --yes',
                              'fences with reservations, so the missing nodes')


@pytest.mark.slow
@pytest.mark.lab(dlm=False)
def test_failure_timeout_too_long_for_the_lease_is_refused(lab):
    """The survivors of a failure must install a new view before their leases expire."""
    node = start_with_disks(lab, [1]).cluster[1]
    node.vcsctl_must_fail('cluster set failure_timeout=4001', 'specify at most 4000 ms')
    node.host.run('exec vcsctl cluster set failure_timeout=4000')
    assert node.query('status')['failure_timeout_ms'] == 4000


@pytest.mark.slow
def test_added_disk_can_be_mounted_and_is_included_in_fences(lab):
    """Only a disk in the disk list can be mounted, and fences cover it (reserve.rst, R1 and R3)."""
    cluster, host = start_with_disks(lab, [1], filesystems=2), lab.hosts[1]
    cluster.start_dlmd()
    host.run(f'! mount -t gfs2 {DISK_2} /mnt')
    lab.wait_for(f'run "vcsctl disk add lab {cluster.san.wwid(2)}"', 1, 'kernel')
    output = host.run(f'vcsctl disk add {DISK_2} && vcsctl disk list', 40)
    assert f'{cluster.san.wwid(2)}  active  sdb, sdd' in output
    cluster.wait_unfence(cluster.nodeids, '^complete.*on 2 disks through 4 paths$')
    cluster.write()
    cluster.scribble(3)
    start = cluster.isolate(3)
    cluster.check_declared_off(1, 3, start)
    cluster.wait_lines([1, 2])


@pytest.mark.slow
@pytest.mark.lab(dlm=False)
def test_node_is_not_unfenced_with_an_outdated_disk_list(lab):
    """A node that missed a disk list change must register with the new list (reserve.rst, R3)."""
    cluster, host = start_with_disks(lab, [1]), lab.hosts[3]
    cluster.down(3)
    assert 'is offline' in lab.hosts[1].run(f'exec vcsctl disk add {DISK_2}', 40)
    start_vcs_services(cluster, 3)
    # The key encodes the number of disks in the list that the node had when it began to register.
    cluster.wait_unfence([3], '^complete: key 0x....000382.* on 2 disks')

    cluster.down(3)
    host.run(f'sed -i /{cluster.san.wwid(1)}/d /etc/vcs/lab.conf')
    start_vcs_services(cluster, 3)
    lab.wait_for("the disk lines in .* differ from the cluster's", 3, 'vcs')
    cluster.wait_unfence([3], '^pending: waiting for the current disk list')
    lab.sleep(2)
    assert len(cluster.san.keys()) == 4


@pytest.mark.slow
@pytest.mark.lab(dlm=False)
def test_disk_list_change_is_rolled_back_if_a_member_cannot_apply_it(lab):
    """A disk list change is rolled back unless every member can apply it (reserve.rst, R3)."""
    cluster, host = start_with_disks(lab, [1, 2]), lab.hosts[1]
    first, second = ((cluster.san.wwid(disk), 'active') for disk in (1, 2))
    lab.hosts[2].run(f"dmsetup create volume --noudevsync --table '0 8 linear {DISK_2} 0'")
    assert 'is in use on this node' in lab.hosts[2].run(f'! vcsctl disk remove {DISK_2} 2>&1')
    assert '2 is still using' in host.run(f'! vcsctl disk remove {DISK_2} 2>&1', 70)
    assert listed_disks(lab.hosts[3]) == [first, second]
    assert len(cluster.san.keys(2)) == 6

    lab.hosts[2].run('exec dmsetup remove --noudevsync volume')
    host.run(f'exec vcsctl disk remove {DISK_2}', 40)
    cluster.wait_unfence(cluster.nodeids, '^complete.*on 1 disk ')
    lab.poll(lambda: not cluster.san.keys(2), 5)
    assert 'only active disk' in host.run('! vcsctl disk remove /dev/mapper/disk1 2>&1')

    reserve.kill_and_wait(cluster.pathd[3])
    assert '3 has not registered its reservation key' in host.run(
        f'! vcsctl disk add {DISK_2} 2>&1', 70)
    assert 'waiting for vcs-pathd' in lab.hosts[3].run('exec vcsctl log')
    assert listed_disks(lab.hosts[3]) == [first]
    lab.poll(lambda: not cluster.san.keys(2), 5)


@pytest.mark.release
@pytest.mark.lab(dlm=False)
def test_unreachable_disk_can_be_removed(lab):
    cluster = start_with_disks(lab, [1, 2])
    for path in PATHS:
        cluster.san.set_lun_mapped(path, False)
    cluster.wait_unfence(cluster.nodeids, '^no-storage')
    lab.hosts[1].run(f'exec vcsctl disk remove {cluster.san.wwid(2)}', 40)
    cluster.wait_unfence(cluster.nodeids, '^complete.*on 1 disk ')
    start = lab.now()
    cluster.expect_failure(3)
    lab.hosts[1].start('exec vcsctl fence node lab 3 --yes')
    cluster.wait_logged(1, 'fence-result 3 .*preempted on all disks;', start)
    assert len(cluster.san.preemption_times(3, start)) == 1


@pytest.mark.release
def test_mounted_disk_is_not_removed(lab):
    """Node 1 uses the disk through multipath, and node 2 through its only path."""
    cluster = ReserveCluster(lab, filesystems=2)
    cluster.connect(1, 3)
    cluster.connect(2, paths=PATHS[:1])
    lab.hosts[2].run('exec multipathd del path sdb')
    start_vcs_services(cluster, *cluster.nodeids)
    cluster.wait_unfence(cluster.nodeids, '^complete')
    cluster.start_dlmd()
    for nodeid, device in (1, DISK_2), (2, '/dev/sdb'):
        host = lab.hosts[nodeid]
        host.run(f'mount -t gfs2 {device} /mnt')
        assert 'is in use on this node' in host.run(f'! vcsctl disk remove {device} 2>&1')
        host.run('umount /mnt')
    lab.hosts[2].run('exec vcsctl disk remove /dev/sdb', 40)


@pytest.mark.release
@pytest.mark.lab(dlm=False)
def test_node_with_a_shorter_disk_list_is_not_unfenced(lab):
    """A node does not register if other keys encode a different disk count (reserve.rst, R3)."""
    cluster = ReserveCluster(lab)
    cluster.connect()
    cluster.configure([1, 2], 'wait_for_all = 0')
    cluster.configure([3], 'wait_for_all = 0', disks=[1])
    cluster.up(1, 2)
    cluster.wait_unfence([1, 2], '^complete')
    cluster.up(3)
    cluster.wait_unfence([3], '^pending.*lists 2 disks, but this node lists 1')
    assert len(cluster.san.keys()) == 4
