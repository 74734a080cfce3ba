# SPDX-License-Identifier: GPL-2.0-only
"""On each target and setup, vcs_reserve either works or refuses the join with a reason.

Documentation/admin/reservations.rst has the results as a table.
"""

import re

import pytest

from stack import gfs2, multipath, nvmet, reserve, san
from stack.reserve import ReserveCluster, wait_unfence

pytestmark = pytest.mark.lab(**{**reserve.NEEDS, 'disk_size': san.DISK_MIB})

in_qemu = pytest.mark.lab(mode='qemu', memory=512)
without_dlm = pytest.mark.lab(dlm=False)


def assert_unfence_refused(cluster, nodeid, reason):
    """Verify that the node reports why it cannot be unfenced, and cannot join a group."""
    host = cluster.lab.hosts[nodeid]
    cluster.wait_unfence([nodeid], f'^pending: {cluster.san.wwid(1)}: {reason}')
    report = host.run('! vcsctl check lab')
    assert re.search(f'^FAIL.*{reason}', report, re.M), report
    host.run('timeout 3 vcsctl run --group g -- touch /run/ran; [ ! -e /run/ran ]')


# iSCSI


@pytest.mark.slow
@without_dlm
@pytest.mark.lab(software=[san.TGT])
def test_tgt_is_refused_because_it_lacks_preempt_and_abort(lab):
    cluster = ReserveCluster(lab, target='tgt')
    cluster.connect(1, 2)
    cluster.connect(3, watchdog=False)
    cluster.up()
    assert_unfence_refused(cluster, 1, 'the target does not support PREEMPT AND ABORT')
    assert_unfence_refused(cluster, 3,
                           'the disk loses its reservation on power loss .* no watchdog')
    lab.hosts[2].run('dd if=/dev/zero of=/dev/mapper/disk1 bs=4k count=2 oflag=direct')


@pytest.mark.release
@without_dlm
@in_qemu
@pytest.mark.parametrize('target', ['lio', 'lio-one-group'])
def test_stock_lio_is_refused(lab, target):
    cluster = ReserveCluster(lab, target=target)
    cluster.connect(trust_lio=False)
    cluster.up()
    assert_unfence_refused(cluster, 1, 'LIO targets do not abort')
    assert not cluster.san.keys()


@pytest.mark.slow
@without_dlm
def test_unsafe_settings_are_refused_until_they_are_corrected(lab):
    cluster, host = ReserveCluster(lab), lab.hosts[3]
    cluster.connect(trust_lio=False)
    cluster.up()
    assert_unfence_refused(cluster, 3, 'LIO targets do not abort')
    reserve.kill_and_wait(cluster.pathd[3])
    multipath.configure(cluster.san, 3, 'no_path_retry 12')
    host.run('multipathd reconfigure')
    reserve.start_pathd(host)
    assert_unfence_refused(cluster, 3, 'set "no_path_retry queue"')
    host.run(r"sed -i '/^defaults/a reservation_key 0x1' /etc/multipath.conf; "
             "sed -i 's/no_path_retry 12/no_path_retry queue/' /etc/multipath.conf; "
             'multipathd reconfigure')
    assert_unfence_refused(cluster, 3, 'remove "reservation_key"')
    multipath.configure(cluster.san, 3, f'{multipath.QUEUE}\nflush_on_last_del yes')
    host.run('multipathd reconfigure')
    assert_unfence_refused(cluster, 3, 'set "flush_on_last_del no"')
    multipath.configure(cluster.san, 3)
    host.run('sed -i /queue_without_daemon/d /etc/multipath.conf; multipathd reconfigure')
    assert_unfence_refused(cluster, 3, 'set "queue_without_daemon yes"')
    assert not cluster.san.keys()
    multipath.configure(cluster.san, 3)
    host.run('mkdir -p /etc/udev/rules.d; ln -s /dev/null /etc/udev/rules.d/61-vcs-reserve.rules; '
             'multipathd reconfigure')
    assert_unfence_refused(cluster, 3,
                           'multipath could use a new path before it has a reservation key')
    assert 'another vcs-pathd is running' in host.run('! vcs-pathd -f 2>&1')
    host.run('rm /etc/udev/rules.d/61-vcs-reserve.rules')
    cluster.wait_unfence([3], '^complete')


@pytest.mark.slow
def test_check_warns_if_the_multipath_device_of_a_filesystem_does_not_queue(lab):
    cluster, host = ReserveCluster(lab).start(), lab.hosts[1]
    cluster.mount(1)
    assert 'multipath device' not in host.try_run('exec vcsctl check lab', 120)[1]
    host.run('exec multipathd disablequeueing map disk1')
    report = host.try_run('exec vcsctl check lab', 120)[1]
    assert re.search('^WARN .* disk1, which does not queue .*"no_path_retry queue"',
                     report, re.M), report


@pytest.mark.slow
@without_dlm
def test_node_with_a_duplicate_initiator_name_does_not_replace_the_owners_key(lab):
    """Node 3 uses node 2's initiator name.

    Node 2 is disconnected first, because the target allows only one session for each name.
    """
    cluster = ReserveCluster(lab)
    cluster.connect(1, 2)
    cluster.configure([1, 2], 'wait_for_all = 0')
    cluster.up(1, 2)
    cluster.wait_unfence([1, 2], '^complete')
    keys = cluster.san.keys()
    lab.network.disconnect(2, *san.PATHS)
    cluster.connect(3, initiator=2)
    cluster.configure([3], 'wait_for_all = 0')
    cluster.up(3)
    assert_unfence_refused(cluster, 3, "another node has this host's iSCSI initiator name")
    assert cluster.san.keys() == keys


@pytest.mark.slow
@without_dlm
@pytest.mark.lab(hosts=3)
def test_two_nodes_with_one_path_get_a_warning(lab):
    cluster = ReserveCluster(lab)
    cluster.connect(1)
    cluster.connect(2, paths=san.PATHS[:1])
    cluster.configure([1, 2], 'two_node = 1')
    cluster.up()
    cluster.wait_unfence([1], '^complete')
    cluster.wait_unfence([2], '^degraded.*with two nodes and one path')


def check_panicked_node_is_reset_before_it_is_declared_off(lab, cluster):
    since, victim = lab.cursor(), lab.hosts[3]
    victim.allow('Kernel panic')
    victim.expect_exit()
    victim.start('echo 0 >/proc/sys/kernel/panic; echo c >/proc/sysrq-trigger')
    cluster[1].wait_kernel_message('node 3: fenced .lease.', since)
    assert victim.state == 'off'


@pytest.mark.release
@in_qemu
@pytest.mark.lab(patched=('target_core_mod',), patched_on=(4,), disk_size=2 * san.DISK_MIB)
def test_hardware_watchdog_resets_a_panicked_node_on_patched_lio(lab):
    cluster = ReserveCluster(lab).start()
    cluster.wait_unfence(cluster.nodeids, '^complete')
    cluster.write()
    # Test a failed path here, because only the kernel of the QEMU hosts reports path failures to
    # udev.
    cluster.san.set_lun_mapped(san.PATHS[1], False)
    cluster.wait_unfence(cluster.nodeids, '^degraded.*through 3 paths;')
    cluster.san.set_lun_mapped(san.PATHS[1], True)
    cluster.wait_all_paths()
    cluster.expect_failure(3)
    check_panicked_node_is_reset_before_it_is_declared_off(lab, cluster.cluster)
    cluster.wait_lines([1, 2])
    cluster.verify_synced_writes(2)

    # The last node to leave releases the reservation, and all watchdogs stop.
    cluster.unmount(1, 2)
    cluster.down(1, 2)
    assert not cluster.san.keys()
    lab.run_on_all('until grep -x inactive /sys/class/watchdog/watchdog0/state; do sleep 0.1; done',
                   [1, 2])


# NVMe over TCP

with_nvmet = pytest.mark.lab(**nvmet.NEEDS)


@pytest.mark.release
@with_nvmet
@without_dlm
def test_nvme_lease_is_renewed_over_either_path(lab):
    cluster = nvmet.join(lab)
    # A node may initially use either path, so disconnect different paths on different nodes.
    for nodeid in cluster.nodeids:
        lab.network.disconnect(nodeid, san.CLUSTER_NETWORK, san.PATHS[nodeid % 2])
    lab.sleep(20)
    lab.network.heal()
    wait_unfence([node.host for node in cluster], nvmet.READY)


@pytest.mark.release
@with_nvmet
@without_dlm
def test_nvme_node_that_left_or_was_cloned_has_no_key(lab):
    cluster, host = nvmet.join(lab), lab.hosts[3]
    host.run(nvmet.WRITE)
    cluster.leave(3)
    host.allow('reservation conflict')
    host.run(f'! {nvmet.WRITE}')

    host.kill()
    lab.boot(3)
    nvmet.connect(host, 2)
    host.run(nvmet.ROUND_ROBIN)
    cluster.prepare(3)
    cluster.join(3)
    wait_unfence([host], "^pending.*another node has this host's .* NVMe host ID")
    lab.sleep(2)
    lab.hosts[2].run(nvmet.WRITE)
    wait_unfence([lab.hosts[2]], nvmet.READY)


@pytest.mark.release
@with_nvmet
def test_gfs2_on_nvme_survives_a_panicked_node(lab):
    cluster = nvmet.join(lab)
    lab.run_on_all(f'ln -sf {nvmet.DEVICE} /dev/shared', cluster.nodeids)
    filesystem = gfs2.Gfs2(cluster)
    gfs2.start_dlmd(cluster)
    filesystem.mkfs()
    filesystem.mount()
    filesystem.start_writer(3, 'victim')
    filesystem.wait_writes('victim')
    check_panicked_node_is_reset_before_it_is_declared_off(lab, cluster)
    filesystem.write_on_all([1, 2])
    filesystem.verify_synced_writes(2)
