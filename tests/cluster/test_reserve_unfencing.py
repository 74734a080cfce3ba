# SPDX-License-Identifier: GPL-2.0-only
"""How vcs_reserve registers its key: at the join, and as paths come and go.

On a host, sda and sdb are the two disks on the first path, and sdc and sdd on the second.
"""

import re

import pytest

from stack import multipath, reserve
from stack.reserve import PATH_TIMEOUT, ReserveCluster, storage_fenced_log_pattern
from stack.san import CLUSTER_NETWORK, DISK_MIB, FIRST_DISK, PATHS

pytestmark = pytest.mark.lab(**reserve.NEEDS)

one_disk = pytest.mark.lab(disk_size=DISK_MIB)

SET_OFFLINE = 'for path in /sys/class/scsi_disk/{}; do echo offline >$path/device/state; done'


def join_with_one_path(lab, watchdog=True, target='lio'):
    """Start a cluster in which node 3 has only the first path."""
    cluster = ReserveCluster(lab, target=target)
    cluster.connect(1, 2, watchdog=watchdog)
    cluster.connect(3, paths=PATHS[:1], watchdog=watchdog)
    cluster.up()
    cluster.start_dlmd()
    cluster.wait_unfence(cluster.nodeids, '^(complete|degraded)')
    return cluster


def join_with_an_unresponsive_path(lab):
    """Disconnect the second path of node 3, and then start the cluster."""
    cluster = ReserveCluster(lab)
    cluster.connect()
    lab.sleep(reserve.WATCHDOG)
    lab.network.disconnect(3, PATHS[1])
    cluster.up()
    cluster.wait_unfence([3], '^pending.*path sd. does not respond')
    return cluster


# The join


@pytest.mark.release
def test_disk_with_a_foreign_key_is_refused(lab):
    """A foreign key keeps the node from registering or joining a group (reserve.rst, R1 and R7)."""
    register = ('sg_persist -n -o -I -S {:x} '
                '/dev/$(ls /sys/class/scsi_disk/*:1/device/block | grep ^sd | head -n 1)')
    cluster = ReserveCluster(lab).start()
    own = max(cluster.keys_of(3))
    cluster.down()
    assert not cluster.san.keys()
    for key, reason in ((0xa1, 'another cluster has registered key 0xa1'),
                        (own ^ 0x1000, 'duplicate node ID: another host is also node 3 of lab'),
                        (own ^ 4 << 32, 'node ID 7 of another cluster that is also named lab')):
        lab.hosts[1].run(register.format(key))
        lab.run_on_all('vcsctl cluster join lab -K /etc/vcs/lab.key --no-wait -o nodeid=$NODEID,'
                       'profile=real,peers=1@10.77.0.1+2@10.77.0.2+3@10.77.0.3,wait_for_all=1',
                       [1, 2])
        cluster.up(3)
        cluster.wait_unfence([3], f'^pending: {cluster.san.wwid(2)}: {reason}')
        report = lab.hosts[3].run('! vcsctl check lab')
        assert re.search(f'^FAIL.*{cluster.san.wwid(2)}: {reason}', report, re.M), report
        lab.hosts[3].run('timeout 3 vcsctl run --group g -- touch /run/ran; [ ! -e /run/ran ]')
        lab.hosts[1].run(register.format(0))
        # Nodes 1 and 2 are members without keys. They do not block node 3's unfencing, because they
        # did not join before node 3.
        cluster.wait_unfence([3], '^(complete|degraded|no-storage)')
        cluster.down()


@pytest.mark.slow
@pytest.mark.lab(dlm=False)
def test_node_without_quorum_registers_no_key(lab):
    """A node without quorum may have been fenced, so it must not register (reserve.rst, R5)."""
    cluster = ReserveCluster(lab)
    cluster.connect(1, 2)
    cluster.connect(3, paths=())
    cluster.up()
    cluster.wait_unfence([3], f'{cluster.san.wwid(1)}: disk not found on this host')
    lab.network.disconnect(3, CLUSTER_NETWORK)
    lab.sleep(2)
    cluster.san.log_in([3], *PATHS)
    cluster.wait_unfence([3], 'waiting for quorum')
    assert len(cluster.san.keys()) == 4


@pytest.mark.release
def test_disks_are_not_reserved_while_a_member_has_no_key(lab):
    cluster = ReserveCluster(lab).start()
    cluster.down(1, 2)
    lab.hosts[1].run('sed -i /^disk/d /etc/vcs/lab.conf; vcsctl cluster up lab')
    lab.hosts[1].run('! mount -t gfs2 /dev/mapper/disk1 /mnt')
    lab.wait_for('configuration lists no disks', 1, 'kernel')
    cluster.down(3)
    cluster.up(2)
    cluster.wait_unfence([2], '^pending.*node 1 has no reservation key')
    lab.hosts[1].run('dd if=/dev/zero of=/dev/mapper/disk1 bs=4k count=2 oflag=direct')


@pytest.mark.slow
def test_disk_list_survives_a_nodelist_change_and_keys_persist(lab):
    cluster = ReserveCluster(lab)
    cluster.connect()
    for node in cluster.cluster:
        node.host.start('exec vcsctl cluster up --foreground lab')
    cluster.wait_unfence(cluster.nodeids, '^(complete|degraded|no-storage)')
    lab.hosts[1].run('vcsctl node set lab 3 votes=0')
    assert len(re.findall('^disk', lab.hosts[1].read('/etc/vcs/lab.conf'), re.M)) == 2
    assert 'Activated' in cluster.san.target.read(f'{FIRST_DISK}/pr/res_aptpl_active')


@pytest.mark.slow
@one_disk
def test_lease_applies_as_soon_as_a_key_is_registered(lab):
    """The lease applies although the node's unfencing is still pending (reserve.rst, R6)."""
    start = join_with_an_unresponsive_path(lab).isolate(3, *PATHS)
    assert lab.hosts[3].wait_exit(10) - start <= reserve.RESET


@pytest.mark.slow
def test_node_is_unfenced_when_an_unresponsive_path_goes_offline(lab):
    cluster = join_with_an_unresponsive_path(lab)
    lab.hosts[3].run(SET_OFFLINE.format('1:*'))
    cluster.wait_unfence([3], '^degraded.* through 2 paths; but path sd. is not used')
    assert len(multipath.active_paths(lab.hosts[3])) == 2


# Paths of a member


@pytest.mark.slow
def test_paths_added_after_the_join_are_registered_before_use(lab):
    cluster = ReserveCluster(lab, filesystems=2)
    cluster.connect(1, 2)
    cluster.connect(3, paths=PATHS[:1])
    lab.network.disconnect(2, PATHS[0])
    lab.sleep(PATH_TIMEOUT)
    cluster.up()
    cluster.start_dlmd()
    cluster.wait_unfence([2], '^(complete|degraded).* through 2 paths')
    cluster.write()
    # Add the paths while the writers run. A write on a path without the key would fail, and GFS2
    # would withdraw.
    cluster.san.log_in([3], PATHS[1])
    lab.network.heal()
    cluster.wait_all_paths()
    cluster.wait_unfence(cluster.nodeids, '^(complete|degraded|no-storage).* through 4 paths$')
    lab.network.disconnect(2, PATHS[1])
    lab.network.disconnect(3, PATHS[0])
    lab.sleep(PATH_TIMEOUT)
    cluster.wait_lines(cluster.nodeids)


@pytest.mark.slow
@one_disk
def test_new_path_is_used_when_it_is_the_only_one(lab):
    cluster = join_with_one_path(lab)
    cluster.write()
    lab.network.disconnect(3, PATHS[0])
    lab.sleep(PATH_TIMEOUT)
    cluster.san.log_in([3], PATHS[1])
    cluster.wait_lines(cluster.nodeids)


@pytest.mark.slow
def test_node_that_loses_one_of_two_disks_is_fenced(lab):
    cluster = ReserveCluster(lab, filesystems=2).start()
    cluster.write()
    start = lab.now()
    cluster.expect_failure(3)
    lab.hosts[3].run(SET_OFFLINE.format('*:1'))
    cluster.wait_unfence([3], f'^no-storage.*but {cluster.san.wwid(2)} does not respond')
    lab.hosts[3].run('vcsctl check lab | grep "^FAIL.*cannot fence other nodes"')
    lab.hosts[3].wait_exit(40)
    cluster.wait_lines([1, 2])
    cluster.check_fenced(3, start)


@pytest.mark.slow
def test_path_without_a_key_stays_out_of_multipath(lab):
    """A path to an unavailable ALUA port cannot be registered, so multipath must not use it."""
    cluster = ReserveCluster(lab)
    cluster.san.separate_alua_group()
    cluster.connect()
    cluster.san.set_alua_state('unavailable')
    cluster.up()
    cluster.start_dlmd()
    cluster.wait_unfence([3], '^degraded.* through 3 paths; but path sdc is not used')
    assert not lab.hosts[3].run('ls /sys/block/sdc/holders')
    cluster.write()
    cluster.san.set_alua_state('active')
    cluster.wait_unfence(cluster.nodeids, '^complete.*through 4 paths$')
    cluster.wait_all_paths()
    cluster.wait_lines(cluster.nodeids)


@pytest.mark.slow
def test_path_that_loses_its_key_is_registered_again(lab):
    """The target forgets the keys of one port. The nodes must not mistake that for a fence."""
    cluster = ReserveCluster(lab, filesystems=2).start()
    cluster.write()
    cluster.san.set_lun_mapped(PATHS[1], False)
    lab.sleep(5)
    assert len(cluster.san.keys(2)) == 3
    cluster.wait_lines(cluster.nodeids)
    cluster.san.set_lun_mapped(PATHS[1], True)
    cluster.wait_unfence(cluster.nodeids, '^complete.*through 4 paths$')
    cluster.wait_all_paths()
    for nodeid in cluster.nodeids:
        lab.network.disconnect(nodeid, PATHS[0])
    lab.sleep(PATH_TIMEOUT)
    cluster.wait_lines(cluster.nodeids)


@pytest.mark.slow
@pytest.mark.lab(dlm=False)
def test_path_that_lost_its_key_is_not_registered_while_multipath_uses_it(lab):
    """Without vcs-pathd, a path that has lost its key stays in multipath (reserve.rst, R5).

    The node reports the path, and its unfencing becomes pending again.
    """
    cluster, host = ReserveCluster(lab), lab.hosts[3]
    cluster.connect()
    cluster.up()
    cluster.wait_unfence([3], '^complete.*through 4 paths$')
    reserve.kill_and_wait(cluster.pathd[3])
    key = max(cluster.keys_of(3))
    host.run(f'sg_persist -n -o -G -K {key:x} /dev/sdc')
    cluster.wait_unfence([3], '^pending.*path sdc is in use without a key')
    lab.sleep(5)
    assert cluster.san.keys().count(key) == 1
    reserve.start_pathd(host)
    cluster.wait_unfence([3], '^complete.*through 4 paths$')
    cluster.wait_all_paths(3)


@pytest.mark.slow
@one_disk
def test_node_with_only_a_standby_path_is_fenced(lab):
    cluster = ReserveCluster(lab)
    cluster.san.separate_alua_group()
    cluster.start().write()
    cluster.san.set_alua_state('standby')
    lab.sleep(5)
    cluster.wait_unfence(cluster.nodeids, '^complete')
    cluster.expect_failure(3)
    start = lab.now()
    lab.network.disconnect(3, PATHS[0])
    cluster.wait_unfence([3], '^no-storage.*does not respond on an active path', 5)
    lab.hosts[3].wait_exit(40)
    cluster.wait_lines([1, 2])
    cluster.check_fenced(3, start)


# Paths of a fenced node (reserve.rst, R5)


def test_fenced_node_cannot_write_on_a_new_path(lab):
    """Node 3 is fenced while its only path is unresponsive, and then gets a second path."""
    cluster, host = join_with_one_path(lab), lab.hosts[3]
    cluster.mount()
    start = cluster.isolate(3, PATHS[0])
    cluster.wait_logged(1, storage_fenced_log_pattern(3), start)
    host.start('exec scribble /dev/sdc /dev/sdd')
    host.start(cluster.san.login_command(PATHS[1]))
    host.wait_exit(reserve.RESET)
    cluster.check_fenced(3, start)


def preempt_key_undetectably(lab):
    """Remove node 3's key in a way that node 3 cannot detect by reading the keys.

    Node 2 leaves, preempts node 3's key, and then registers the same key value from its own host.
    Returns the cluster, the key and the start time.
    """
    cluster = join_with_one_path(lab, watchdog=False)
    key = max(cluster.keys_of(3))
    lab.hosts[2].run('killall vcs-dlmd; vcsctl cluster down lab')
    start = cluster.isolate(3, PATHS[0])
    lab.hosts[2].run(f'''set -e
        for disk in /dev/sda /dev/sdb; do
            for action in '-I -S 1' '-A -T 7 -K 1 -S {key:x}' '-I -S {key:x}'; do
                sg_persist -n -o $action $disk
            done
        done''')
    return cluster, key, start


@pytest.mark.slow
def test_key_registered_after_the_fence_is_not_used(lab):
    (cluster, key, start), host = preempt_key_undetectably(lab), lab.hosts[3]
    cluster.scribble(3)
    # Stop vcs-pathd, so that only the kernel protects the disks.
    reserve.kill_and_wait(cluster.pathd[3])
    host.run(cluster.san.login_command(PATHS[1]))
    lab.sleep(PATH_TIMEOUT)
    assert cluster.san.keys().count(key) == 2, 'the new path has not registered'
    host.try_run('multipathd add path sdc')
    # The old path returns. The key on that path was preempted, so node 3 cannot use the old path to
    # verify the registration on the new path.
    lab.network.disconnect(3, CLUSTER_NETWORK)
    cluster.wait_unfence([3], '^pending.*path sd[ab] is in use without a key', 60)
    lab.sleep(5)
    assert not cluster.san.write_times(3, start)
    # Rescan the new path, which now has the key, while udev is stopped and cannot report the path.
    host.start('''killall systemd-udevd
        for path in /sys/class/scsi_disk/1:*; do echo 1 >$path/device/delete; done
        echo - - - >/sys/class/scsi_host/host1/scan
        until set -- /dev/sd[c-z]; [ $# = 2 ]; do usleep 10000; done; exec scribble $*''')
    lab.sleep(5)
    assert not cluster.san.write_times(3, start)
    assert host.state == 'off'


@pytest.mark.slow
def test_new_path_is_not_registered_if_paths_share_one_registration(lab):
    """With one portal group, a REGISTER on the new path would also re-enable the old path."""
    cluster, host = join_with_one_path(lab, target='lio-one-group'), lab.hosts[3]
    cluster.wait_unfence([1, 2], '^complete.*through 4 paths$')
    cluster.write()
    key = max(cluster.keys_of(3))
    cluster.san.log_in([3], PATHS[1])
    cluster.wait_unfence([3], '^degraded.* 2 paths; but path sd. is not used: it might share its')
    lab.sleep(10)
    assert cluster.san.keys().count(key) == 1
    assert len(multipath.active_paths(host)) == 2
    cluster.scribble(3)
    start = cluster.isolate(3)
    cluster.check_declared_off(1, 3, start)
