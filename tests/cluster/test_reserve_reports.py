# SPDX-License-Identifier: GPL-2.0-only
"""Incidents reported for fence_scsi, multipath, open-iscsi and SBD, replayed with vcs_reserve.

Each test links to the public bug report that it reproduces. Times are in seconds.
"""

import re

import pytest

from stack import multipath, reserve, san
from stack.reserve import (PATH_TIMEOUT, RESET, WATCHDOG, ReserveCluster, powered_off_log_pattern,
                           storage_fenced_log_pattern)
from stack.san import CONFIGFS, DISK_MIB, FIRST_DISK, IQN, PATHS

pytestmark = [pytest.mark.release, pytest.mark.lab(**{**reserve.NEEDS, 'disk_size': DISK_MIB})]

two_nodes = pytest.mark.lab(hosts=3)
two_disks = pytest.mark.lab(disk_size=2 * DISK_MIB)
without_dlm = pytest.mark.lab(dlm=False)

ALUA_ACTIVE, ALUA_TRANSITIONING = 0, 15
# Within this many seconds, vcs-pathd and multipathd have checked each path again.
PATH_CHECKS = 25


def join_without_dlm(lab):
    cluster = ReserveCluster(lab)
    cluster.connect()
    cluster.up()
    cluster.wait_unfence(cluster.nodeids, '^complete')
    return cluster


def restart_multipathd(host):
    host.run('killall multipathd; while killall -0 multipathd; do usleep 100000; done')
    host.spawn('exec multipathd -d -s', 'multipathd')


def read_start_of_disk(host, disk):
    """Return the text at the start of a disk, as read through the first portal."""
    return host.run(f'cd /sys/class/scsi_disk/0:0:0:{disk - 1}/device/block; '
                    r"dd if=/dev/$(echo sd*) bs=64k count=1 iflag=direct | tr -d '\0'")


def remap_luns(cluster, path, disks):
    """Unmap LUNs on one portal, and map them to other disks. disks is {LUN: disk}."""
    enter = f'set -e; cd {CONFIGFS}/iscsi/{IQN}:disks/tpgt_{path}\n'
    cluster.san.target.run(enter + '\n'.join(f'rm acls/*/lun_{lun}/disk' for lun in disks))
    cluster.lab.sleep(5)
    cluster.san.target.run(enter + '\n'.join(
        f'for acl in acls/*; do ln -s $PWD/lun/lun_{disk - 1} $acl/lun_{lun}/disk; done'
        for lun, disk in disks.items()))


# Keys and the reservation


@pytest.mark.parametrize('cause', ['login-order', 'earlier-login'])
def test_nodes_replace_their_keys_after_a_power_failure_changes_their_isids(lab, cause):
    """All nodes lose power. After the reboot, their ISIDs differ from those they registered with.

    The ISIDs differ because the nodes log in to the portals in the opposite order, or because they
    had repeated a login before the failure. Each node must replace its old keys, write, and be able
    to fence.

    https://github.com/ClusterLabs/fence-agents/issues/517
    https://github.com/ClusterLabs/fence-agents/pull/558
    """
    cluster = ReserveCluster(lab).start()
    if cause == 'earlier-login':
        for nodeid in cluster.nodeids:
            cluster.san.log_out(nodeid, PATHS[0])
        cluster.san.log_in(cluster.nodeids, PATHS[0])
        cluster.wait_all_paths()
    old = set(cluster.san.keys())
    for nodeid in cluster.nodeids:
        lab.hosts[nodeid].kill()
    cluster.connect(paths=PATHS[::-1] if cause == 'login-order' else PATHS)
    cluster.up()
    cluster.start_dlmd()
    cluster.wait_unfence(cluster.nodeids, '^complete.*through 2 paths$')
    keys = cluster.san.keys()
    assert len(keys) == 6 and not old & set(keys)
    cluster.write()
    cluster.scribble(3)
    start = cluster.isolate(3)
    cluster.check_declared_off(1, 3, start)
    cluster.wait_lines([1, 2])


@two_nodes
@two_disks
def test_fence_race_has_the_same_winner_on_all_disks(lab):
    """Two nodes list their disks in opposite orders, and lose contact (reserve.rst, R4).

    With fence_scsi, each node won the race on some of the disks.

    https://github.com/ClusterLabs/fence-agents/issues/278
    """
    cluster = ReserveCluster(lab)
    cluster.connect()
    cluster.configure([1], 'two_node = 1', disks=[1, 2])
    cluster.configure([2], 'two_node = 1', disks=[2, 1])
    cluster.up()
    cluster.start_dlmd()
    cluster.mount()
    # Stall the target for longer than the fence delay, so that both nodes fence at the same time.
    cluster.san.target.pause(clock_runs=True, keep_frames=True)
    cluster.expect_failure(1)
    start = cluster.isolate(2)
    lab.sleep(1.8)
    cluster.san.target.resume()
    lab.wait_until(lambda: 'off' in (lab.hosts[1].state, lab.hosts[2].state), RESET, 'a reboot')
    winner, loser = (1, 2) if lab.hosts[1].state == 'up' else (2, 1)
    cluster.wait_logged(winner, powered_off_log_pattern(loser), start)
    for disk in cluster.san.disks:
        assert len(cluster.keys_of(winner, disk)) == 2 and not cluster.keys_of(loser, disk)


@pytest.mark.lab(disk_size=4 * DISK_MIB)
def test_fence_blocks_writes_to_a_disk_whose_reservation_was_released(lab):
    """A node fails while the disks have all keys but no reservation (reserve.rst, R2).

    Removing a key from such a disk does not block any writes. Here, a script has released the
    reservations.

    https://github.com/ClusterLabs/fence-agents/issues/576
    """
    cluster = ReserveCluster(lab).start()
    cluster.mount()
    cluster.scribble(3)
    start = cluster.isolate(3)
    lab.hosts[2].run(f'''set -e; for disk in /dev/sd[a-d]; do
        sg_persist -n -o -L -T 7 -K {cluster.keys_of(2)[0]:x} $disk; done''')
    assert not cluster.san.preemption_times(3, start), 'node 3 was preempted before the release'
    fenced = cluster.wait_logged(1, storage_fenced_log_pattern(3), start)
    lab.hosts[3].wait_exit(RESET)
    late = cluster.san.write_times(3, fenced)
    assert not late, (f'{len(late)} writes of node 3 reached a disk after its fence, '
                      f'the last one {max(late) - fenced:.2f} s after it')


@without_dlm
def test_node_that_leaves_with_a_failed_path_blocks_no_other_node(lab):
    """A node leaves while one of its paths is down, and is then removed from the cluster.

    The node's key stays registered on the failed path, and must not be mistaken for a foreign key.

    https://github.com/opensvc/multipath-tools/pull/122
    """
    cluster = ReserveCluster(lab)
    cluster.connect()
    for node in cluster.cluster:
        node.host.start('exec vcsctl cluster up --foreground lab')
    cluster.wait_unfence(cluster.nodeids, '^complete')
    lab.network.disconnect(3, PATHS[1])
    lab.sleep(PATH_TIMEOUT)
    cluster.down(3)
    lab.hosts[1].run('exec vcsctl node remove lab 3 --yes')
    cluster.down(2)
    lab.hosts[2].start('exec vcsctl cluster up --foreground lab')
    cluster.wait_unfence([2], '^complete', 10)
    assert cluster.keys_of(3)


@without_dlm
def test_probes_cause_no_udev_events(lab):
    """An idle node probes its key for more than a minute, which must cause no uevent.

    The periodic check of fence_scsi made udev reread the partitions, which made mounts fail.

    https://github.com/ClusterLabs/fence-agents/issues/284
    """
    join_without_dlm(lab)
    lab.sleep(5)
    before = lab.hosts[1].read('/sys/kernel/uevent_seqnum')
    lab.sleep(70)
    assert lab.hosts[1].read('/sys/kernel/uevent_seqnum') == before


# The array


@pytest.mark.lab(disk_size=3 * DISK_MIB)
@without_dlm
def test_path_that_now_leads_to_another_disk_is_not_used(lab):
    """Two disks are unmapped from a portal, and mapped again with their LUNs exchanged.

    The hosts keep their SCSI devices and the old WWIDs. A path now leads to the other disk, which
    has the node's key too. That path must not be used: writes or fence commands could reach the
    wrong disk.

    https://github.com/kubernetes/kubernetes/issues/59946
    """
    cluster, host = join_without_dlm(lab), lab.hosts[1]
    remap_luns(cluster, PATHS[1], {1: 3, 2: 2})
    lab.sleep(PATH_CHECKS)
    # Consecutive writes alternate between the paths.
    host.put('/run/blocks', 'meant for disk 2'.ljust(4096, '\0') * 8)
    host.run('exec dd if=/run/blocks of=/dev/mapper/disk2 bs=4k oflag=direct')
    detail = host.read(reserve.UNFENCE_DETAIL)
    found = [read_start_of_disk(host, disk).count('meant') for disk in (2, 3)]
    assert found == [8, 0], f'disks 2 and 3 have {found} writes; the node reports "{detail}"'
    assert re.search('path sd[ef] is not used: .*different disk', detail), detail


@pytest.mark.lab(disk_size=3 * DISK_MIB)
@without_dlm
def test_node_does_not_join_through_a_path_to_another_disk(lab):
    """The LUNs of two disks are exchanged on one portal after the login, and before the join.

    https://github.com/Seagate/seagate-exos-x-csi/pull/138
    """
    cluster = ReserveCluster(lab)
    cluster.connect()
    remap_luns(cluster, PATHS[1], {1: 3, 2: 2})
    lab.sleep(PATH_CHECKS)
    cluster.up()
    cluster.wait_unfence(cluster.nodeids, 'path sd[ef] is not used: .*different disk', 10)


def test_no_node_is_fenced_while_all_alua_ports_are_transitioning(lab):
    """Both ports report the ALUA state "transitioning" for longer than the lease.

    https://github.com/opensvc/multipath-tools/pull/60
    """
    cluster = ReserveCluster(lab).start()
    cluster.write()
    start, state = lab.now(), f'{FIRST_DISK}/alua/default_tg_pt_gp/alua_access_state'
    cluster.san.target.run(f'echo {ALUA_TRANSITIONING} >{state}')
    cluster.wait_unfence(cluster.nodeids, '^no-storage')
    lab.sleep(2 * WATCHDOG)
    cluster.san.target.run(f'echo {ALUA_ACTIVE} >{state}')
    cluster.wait_unfence(cluster.nodeids, '^complete.*through 2 paths$')
    cluster.wait_lines(cluster.nodeids)
    assert not cluster.find_log_time(1, 'fence-request', start)


@two_nodes
def test_last_of_two_nodes_survives_a_restart_of_the_iscsi_portals(lab):
    """One of two nodes loses power. Later, the portal groups are disabled and enabled again.

    In the SBD bug report, the survivor rebooted. In the LIO bug report, the disks did not work
    afterwards.

    https://github.com/ClusterLabs/sbd/pull/76
    https://github.com/open-iscsi/targetcli-fb/issues/116
    """
    enable = f'for group in {CONFIGFS}/iscsi/{IQN}:disks/tpgt_*; do echo {{}} >$group/enable; done'
    cluster = ReserveCluster(lab).start(options='two_node = 1')
    cluster.write()
    start = lab.now()
    lab.hosts[2].kill()
    cluster.wait_logged(1, powered_off_log_pattern(2), start)
    cluster.wait_lines([1])
    cluster.san.target.run(enable.format(0))
    cluster.wait_unfence([1], '^no-storage')
    lab.sleep(2 * WATCHDOG)
    cluster.san.target.run(enable.format(1))
    cluster.wait_unfence([1], '^complete.*through 2 paths$')
    cluster.wait_lines([1])
    cluster.verify_synced_writes(1)


def test_cluster_restarts_after_the_target_has_lost_all_keys(lab):
    """The target reboots and does not restore the reservations, although it accepted APTPL.

    All nodes reboot, as the manual says. They must then start unattended, and have lost no data.

    https://github.com/open-iscsi/rtslib-fb/issues/15
    """
    cluster = ReserveCluster(lab).start()
    cluster.write()
    for nodeid in cluster.nodeids:
        cluster.expect_failure(nodeid)
    cluster.san.target.kill()
    lab.boot(cluster.san.target.nodeid)
    cluster.san = san.San(lab)
    for nodeid in cluster.nodeids:
        lab.hosts[nodeid].wait_exit()
    cluster.start().write()
    cluster.verify_synced_writes(1)


# The daemons of the initiator


def test_multipathd_restart_during_a_san_outage_fails_no_write(lab):
    """multipathd is restarted while no path works, as by an upgrade or an administrator.

    By default, multipathd turns queueing off when it exits, which fails the writes that are
    waiting.

    https://github.com/opensvc/multipath-tools/issues/65
    """
    cluster = ReserveCluster(lab).start()
    cluster.write()
    lab.network.disconnect(cluster.san.target.nodeid, *PATHS)
    multipath.wait_paths(cluster.san, cluster.nodeids, 0)
    for nodeid in cluster.nodeids:
        restart_multipathd(lab.hosts[nodeid])
    lab.sleep(5)
    lab.network.heal()
    cluster.wait_lines(cluster.nodeids)


def test_path_without_a_key_returns_after_multipathd_is_reconfigured(lab):
    """multipathd is reconfigured while the path to an unavailable port is kept out of use.

    In the XenServer bug report, multipathd then forgot the path. With vcs_reserve, multipathd finds
    the path but cannot open it.

    https://github.com/xapi-project/sm/pull/274
    """
    cluster, host = ReserveCluster(lab), lab.hosts[3]
    cluster.san.separate_alua_group()
    cluster.connect()
    cluster.san.set_alua_state('unavailable')
    cluster.up()
    cluster.start_dlmd()
    cluster.wait_unfence([3], '^degraded.*path sdb is not used')
    cluster.write()
    host.run('exec multipathd reconfigure')
    # The remaining path fails briefly. Only multipathd can reinstate that path.
    lab.network.disconnect(3, PATHS[0])
    multipath.wait_paths(cluster.san, [3], 0)
    lab.network.heal()
    cluster.wait_lines(cluster.nodeids, timeout=60)
    cluster.san.set_alua_state('active')
    cluster.wait_unfence([3], '^complete.*through 2 paths$')
    cluster.wait_all_paths(3)


def test_writes_continue_if_a_path_fails_while_iscsid_is_dead(lab):
    """iscsid has died on one node, and one of that node's paths fails.

    In the bug report, commands on such a path hung. All nodes must write again without iscsid, and
    the path must recover when iscsid is restarted.

    https://github.com/open-iscsi/open-iscsi/issues/195
    """
    cluster, host = ReserveCluster(lab).start(), lab.hosts[3]
    cluster.write()
    host.run('killall -9 iscsid')
    lab.network.disconnect(3, PATHS[1])
    multipath.wait_paths(cluster.san, [3], 1)
    cluster.wait_lines(cluster.nodeids, timeout=PATH_TIMEOUT)
    lab.network.heal()
    host.start('exec iscsid -f')
    cluster.wait_all_paths(3)
    cluster.wait_unfence([3], '^complete.*through 2 paths$')
    cluster.wait_lines(cluster.nodeids)
