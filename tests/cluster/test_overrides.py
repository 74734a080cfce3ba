# SPDX-License-Identifier: GPL-2.0-only
"""Overrides of quorum or fencing are refused if there is evidence that a node is running."""

import re

import pytest

from stack import configuration, gfs2, san
from stack.cluster import Cluster

# Only cman: with userbridge, the nodelist belongs to corosync.
pytestmark = pytest.mark.lab(providers=['cman'])

REMOVE_OTHERS = 'node remove lab node2 node3 --powered-off --yes'
REBOOTING_FENCE_CONF = '[default]\nagent = /usr/sbin/fence_lab\nretries = 0\naction = reboot\n'
MEMBERSHIP_PORT = {'cman': 5440, 'userbridge': 5405}


def inject_fault_while_fencing_fails(lab, nodeid, fault):
    """Inject a fault while the power switch is broken, and wait until the fence has failed."""
    lab.power.set_mode('failing')
    since = lab.cursor()
    fault()
    lab.wait_for(f'off {nodeid} replied error', source='power', since=since)


def join_dummy_group(host):
    """Make the node join a group. A group member cannot leave, and is fenced when it fails."""
    since = host.lab.cursor()
    host.spawn('exec vcsctl run --group spare lab -- sleep 1000', 'spare')
    host.lab.wait_for('running on this node', host.nodeid, 'spare', since)


def kill_unfenceable_node(lab, nodeid):
    inject_fault_while_fencing_fails(lab, nodeid, lab.hosts[nodeid].kill)


def cut_off_unfenceable_node(lab):
    """Partition node 3 from the others, and make its fence fail.

    Node 3 keeps running, and node 1 cannot even query its power state.
    """
    inject_fault_while_fencing_fails(lab, 3, lambda: lab.network.partition([1, 2], [3]))
    configuration.make_fence_device_unreachable(lab.hosts[1])


def read_disk_heartbeats(lab):
    return lab.disk.read(56 * 1024, 4096)


def prevent_disk_heartbeats(host):
    """Write foreign data to the disk heartbeat block, so that no node writes heartbeats there.

    A test can then reach the safety checks that come after the disk heartbeat check.
    """
    host.run('echo boot loader | dd of=/dev/shared bs=1k seek=56 conv=fsync')


def has_disk_open(host):
    return not host.try_run('ls -l /proc/[0-9]*/fd | grep -q "$(readlink -f /dev/shared)$"')[0]


def start_cluster_and_isolate_node_1(lab):
    """Start three nodes, mount GFS2 on nodes 2 and 3, and partition node 1 from them.

    Fencing is made to fail, so node 1 stays up.
    """
    cluster = configuration.start_cluster(lab)
    gfs2.start_dlmd(cluster, 2, 3)
    filesystem = gfs2.Gfs2(cluster)
    filesystem.mkfs()
    prevent_disk_heartbeats(lab.hosts[1])
    filesystem.mount(2, 3)
    lab.power.set_mode('failing')
    lab.network.partition([1], [2, 3])
    configuration.wait_output(lab.hosts[1], 'status', 'NOT quorate')
    cluster.wait_members([2, 3])
    lab.poll(lambda: [node['node_state'] for node in cluster[1].view()] ==
             ['member', 'suspect', 'suspect'], what='node 1 to suspect the others')
    return cluster, filesystem


@pytest.mark.lab(**gfs2.NEEDS)
def test_isolated_node_cannot_remove_a_running_majority(lab):
    cluster, filesystem = start_cluster_and_isolate_node_1(lab)
    isolated = cluster[1]

    # The forced removal must not power off nodes 2 and 3, whether they are idle or writing.
    for nodeid in 2, 3:
        lab.power.set_mode('unexpected', nodeid)
    isolated.vcsctl_must_fail(REMOVE_OTHERS, 'is not quorate and the missing nodes might have')
    filesystem.start_writer(2, 'majority', pause_ms=500)
    isolated.vcsctl_must_fail(REMOVE_OTHERS, 'is writing to GFS2 filesystem lab:gfs')
    isolated.vcsctl_must_fail('status', 'NOT quorate')

    # With node 3 off, node 2 cannot have quorum alone, so the forced removal may fence node 2.
    filesystem.stop_writers(2)
    lab.power.set_mode('failing')
    lab.hosts[3].kill()
    lab.hosts[2].pause(clock_runs=True)
    isolated.vcsctl_must_fail(REMOVE_OTHERS, '(/usr/sbin/fence_lab, plug 2) reports "on"')
    lab.power.set_mode('normal')
    isolated.host.put(configuration.FENCE_CONF, REBOOTING_FENCE_CONF, 0o600)
    isolated.host.run(f'vcsctl {REMOVE_OTHERS}')
    gfs2.start_dlmd(cluster, 1)
    filesystem.mount(1)
    assert filesystem.verify_synced_writes(1)
    assert lab.hosts[2].state == lab.hosts[3].state == 'off'


@pytest.mark.slow
@pytest.mark.lab(**gfs2.NEEDS, portable=False)
def test_shortened_nodelist_cannot_form_a_cluster_while_omitted_nodes_are_running(lab):
    cluster = configuration.start_cluster(lab)
    first, state = cluster[1], '/var/lib/vcs/lab.bootstrapped'
    gfs2.start_dlmd(cluster, 2, 3)
    filesystem = gfs2.Gfs2(cluster)
    filesystem.mkfs()
    prevent_disk_heartbeats(first.host)
    filesystem.mount(2, 3)
    filesystem.start_writer(2, 'idle', count=3).result()
    lab.poll(lambda: not first.host.try_run(f'test -s {state}')[0], what='the bootstrap record')
    first.host.run('vcsctl cluster down lab')
    lab.network.partition([1], [2, 3])

    first.host.run(f"sed -i '/node 3/,$d' {configuration.CONF}")
    first.vcsctl_must_fail('cluster up lab --no-wait', 'omits the node with ID 3 (10.77.0.3)')
    first.host.run(f"sed -i '/node 2/,$d' {configuration.CONF}")
    first.vcsctl_must_fail('cluster up lab --no-wait', 'omits the node with ID 2 (10.77.0.2)')

    # Without the .bootstrapped file, only the fence devices and the journals show that the other
    # nodes are running.
    first.host.run(f'rm {state}')
    first.host.put(configuration.FENCE_CONF, configuration.fence_conf(1, 2, 3), 0o600)

    def is_refused_because_node_2_is_on():
        output = first.vcsctl_must_fail('cluster up lab --no-wait', 'refused: ')
        return '[node 2] in /etc/vcs/fence.conf is powered on' in output

    # Retry: while GFS2 is still flushing its journal, the refusal gives a different reason.
    lab.poll(is_refused_because_node_2_is_on, what='the journals to become idle')

    # If the other hosts are off, a single node is allowed to start although journals are dirty.
    lab.power.set_mode('failing')
    for nodeid in 2, 3:
        lab.hosts[nodeid].kill()
    first.host.run('vcsctl cluster up lab --no-wait')


def isolate_former_member(lab):
    """Mount GFS2 on three nodes, make node 1 leave, and partition node 1 from nodes 2 and 3."""
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start()
    filesystem.finish(1)
    lab.network.partition([1], [2, 3])
    lab.power.set_mode('unexpected')
    return cluster[1], filesystem


@pytest.mark.lab(**gfs2.NEEDS, portable=False)
def test_peers_option_that_omits_a_known_node_is_refused(lab):
    first, _ = isolate_former_member(lab)
    join = 'cluster join lab --no-wait -K /etc/vcs/key -o nodeid=1,peers=1@10.77.0.1'
    first.vcsctl_must_fail(f'{join},join_wait=0', 'peers= omits the node with ID 2 (10.77.0.2)')
    first.vcsctl_must_fail(f'{join}+2@10.77.0.2:5440*0',
                           'peers= omits the node with ID 3 (10.77.0.3)')
    first.join()


def assert_second_cluster_cannot_mount(lab, refusal):
    """Form a second cluster on node 1, and verify that its mount is refused.

    The join succeeds because it uses a module parameter, which bypasses vcsctl's nodelist check.
    """
    first, filesystem = isolate_former_member(lab)
    first.host.run('rmmod vcs_cman && modprobe vcs_cman '
                   'join=lab,nodeid=1,peers=1@10.77.0.1,auth=none,join_wait=0')
    configuration.wait_output(first.host, 'status', 'member, quorate')
    since = lab.cursor()
    assert filesystem.start_mount(1).wait(), 'the second cluster has mounted the filesystem'
    first.wait_kernel_message(refusal, since)
    return first


@pytest.mark.lab(**gfs2.NEEDS, portable=False)
def test_mount_is_refused_if_the_join_module_parameter_omits_a_node(lab):
    first = assert_second_cluster_cannot_mount(
        lab, r'cannot mount: the nodelist omits node 2 \(10.77.0.2\)')
    first.host.put(configuration.CONF, '[node 1]\naddress = 10.77.0.1\n')
    first.vcsctl_must_fail('node add lab node4=10.77.0.4', 'nodelist omits the node with ID 2')


@pytest.mark.slow
@pytest.mark.lab(**gfs2.NEEDS, providers=['userbridge'], portable=False)
def test_corosync_conf_that_omits_known_nodes_cannot_form_a_cluster(lab):
    first, _ = isolate_former_member(lab)
    first.stop_provider()
    first.nodelist = [1]
    first.start_corosync()
    first.start_daemon()
    since = lab.cursor()
    first.join()
    lab.wait_for('starting with nodelist version 0', 1, 'corosyncd', since)
    # Wait longer than join_wait.
    lab.sleep(70)
    assert not first.find_events('state', since, state='member')


@pytest.mark.slow
@pytest.mark.lab(portable=False)
def test_fence_does_not_power_on_a_removed_node(lab):
    """Only the nodelist tells vcs-fenced on the other members that node 3 was removed."""
    cluster = configuration.start_cluster(lab)
    for node in cluster.select([1, 2]):
        node.host.put(configuration.FENCE_CONF, REBOOTING_FENCE_CONF, 0o600)
    join_dummy_group(lab.hosts[3])
    since = lab.cursor()
    removal = lab.hosts[2].spawn('exec vcsctl node remove lab node3 --yes', 'remove')
    lab.wait_for('has lost its vote', 2, 'remove', since)
    removal.kill()
    lab.hosts[3].kill()
    lab.wait_for('node 3 stays powered off: it was removed', source='fenced', since=since)
    assert lab.hosts[3].state == 'off'


@pytest.mark.slow
@pytest.mark.lab(portable=False)
def test_fence_does_not_power_on_a_node_that_was_confirmed_off(lab):
    cluster = Cluster(lab, wait_for_all=False, join_wait=3).start()
    first, record = cluster[1], '/var/lib/vcs/lab.3.off'
    first.host.put(configuration.FENCE_CONF, REBOOTING_FENCE_CONF, 0o600)
    cluster[2].fenced.kill()
    cluster[2].fenced.wait()
    since = lab.cursor()
    kill_unfenceable_node(lab, 3)
    first.host.run('vcsctl fence confirm lab 3 --yes')
    cluster.wait_replay(3, since)

    # When the cluster forms again, it fences the absent node 3, but must not power node 3 on.
    cluster.unmount(1, 2)
    cluster.leave(1, 2)
    lab.power.set_mode('normal')
    cluster.join(1, 2)
    lab.wait_for('node 3 stays powered off', 1, 'fenced', since)
    assert lab.hosts[3].state == 'off'

    first.host.run(f'test -e {record}')
    cluster.rejoin(3, mount=False)
    lab.poll(lambda: first.host.try_run(f'test -e {record}')[0], what='the record to be removed')


@pytest.mark.lab(providers=['cman', 'userbridge'])
def test_confirm_is_refused_while_the_node_is_on_the_network(lab):
    configuration.create(lab)
    cluster = Cluster(lab).start()
    first, third = cluster[1], lab.hosts[3]
    lab.power.set_mode('failing')
    since = lab.cursor()
    lab.network.block_port(MEMBERSHIP_PORT[first.PROVIDER], (1, 3), (2, 3), (3, 1), (3, 2))
    lab.wait_for('off 3 replied error', source='power', since=since)
    configuration.make_fence_device_unreachable(first.host)

    first.vcsctl_must_fail('fence confirm lab node3 --yes', '10.77.0.3 replies to ping')
    lab.network.cut(1, 3)
    third.start('exec ping -q -i 0.5 10.77.0.255')
    first.vcsctl_must_fail('fence confirm lab node3 --yes', '10.77.0.3 is sending')
    assert not lab.events.find('replayed the journal', source='kernel')

    third.kill()
    first.host.run('vcsctl fence confirm lab node3 --yes')
    cluster.wait_replay(3, since)


@pytest.mark.lab(**gfs2.NEEDS, hosts=2, providers=['cman', 'userbridge'], portable=False)
def test_confirm_is_refused_while_an_idle_peer_has_gfs2_mounted(lab):
    """Node 2 is partitioned, idle and cannot be fenced. Only its disk heartbeats show it is up."""
    cluster = Cluster(lab, two_node=True)
    filesystem = gfs2.Gfs2(cluster).start(journals=2)
    first, confirm = cluster[1], 'fence confirm lab 2 --yes'
    evidence = '2 is still running: it has GFS2 filesystem lab:gfs mounted'
    lab.sleep(5)
    assert not any(read_disk_heartbeats(lab)), 'disk heartbeats were written in a healthy cluster'

    inject_fault_while_fencing_fails(lab, 2, lambda: lab.network.partition([1], [2]))
    configuration.make_fence_device_unreachable(first.host)
    first.vcsctl_must_fail(confirm, evidence)

    # The disk heartbeats continue after a reload of vcs-dlmd, which a hung disk does not delay.
    lab.disk.hold(2)
    lab.poll(lambda: lab.disk.held_writes(2), what='a heartbeat in flight')
    gfs2.reload_dlmd(cluster[2])
    lab.sleep(5)
    lab.disk.release(2)
    first.vcsctl_must_fail(confirm, evidence)

    # Failed heartbeat writes, as after a storage fence, are logged once and do not disturb GFS2.
    since = lab.cursor()
    lab.disk.block(2)
    lab.hosts[2].allow('I/O error|Other side returned error')
    lab.sleep(25)
    assert len(lab.events.find('cannot write the disk heartbeat', 2, 'dlmd', since)) == 1

    assert has_disk_open(first.host)
    lab.hosts[2].kill()
    first.host.run(f'vcsctl {confirm}', 120)
    filesystem.start_writer(1, 'alone', count=3).result()
    filesystem.unmount(1)
    lab.poll(lambda: not has_disk_open(first.host), what='vcs-dlmd to close the disk')
    filesystem.mount(1)
    filesystem.finish(1, fsck=True)


@pytest.mark.lab(**gfs2.NEEDS, hosts=2, portable=False)
def test_fenced_node_cannot_confirm_its_idle_running_peer_as_off(lab):
    """Node 2 boots without a network. Node 1 is quorate and idle, with no fence pending."""
    cluster = Cluster(lab, two_node=True)
    filesystem = gfs2.Gfs2(cluster).start(journals=2)
    since = lab.cursor()
    lab.hosts[2].kill()
    cluster.wait_fenced(2, since)
    lab.network.partition([1], [2])
    lab.boot(2)
    cluster[2].prepare()
    cluster[2].join()
    configuration.make_fence_device_unreachable(lab.hosts[2])
    configuration.wait_output(lab.hosts[2], 'status lab', 'nodes are required')
    cluster[2].vcsctl_must_fail('fence confirm lab 1 --yes', 'writes heartbeats to its disk')

    # The disk heartbeats end when no node is missing.
    lab.network.heal()
    cluster.wait_members([1, 2])
    lab.poll(lambda: not has_disk_open(lab.hosts[1]), what='vcs-dlmd to close the disk')
    filesystem.finish(1)


@pytest.mark.slow
@pytest.mark.lab(**gfs2.NEEDS, portable=False)
def test_quorate_nodes_that_wait_for_a_fence_are_not_removed(lab):
    cluster = configuration.start_cluster(lab)
    gfs2.start_dlmd(cluster)
    filesystem = gfs2.Gfs2(cluster)
    filesystem.mkfs()
    filesystem.mount()
    inject_fault_while_fencing_fails(lab, 1, lambda: lab.network.partition([1], [2, 3]))
    configuration.make_fence_device_unreachable(lab.hosts[1])
    lab.poll(lambda: [node['node_state'] for node in cluster[1].view()] ==
             ['member', 'suspect', 'suspect'], what='node 1 to suspect the others')
    cluster[1].vcsctl_must_fail(REMOVE_OTHERS, 'writes heartbeats to its disk')


@pytest.mark.lab(**gfs2.NEEDS, providers=['cman'])
def test_spectator_writes_no_disk_heartbeat(lab):
    filesystem = gfs2.Gfs2(Cluster(lab)).start(1)
    filesystem.start_mount(2, 'spectator').result()
    lab.hosts[3].kill()
    lab.poll(lambda: any(read_disk_heartbeats(lab)), 10, 'a disk heartbeat')
    lab.sleep(3)
    assert re.findall(b'vcsh...(.)', read_disk_heartbeats(lab)) == [b'\1']


@pytest.mark.slow
@pytest.mark.lab(**gfs2.NEEDS, providers=['cman'], portable=False)
def test_confirm_warns_that_a_node_without_the_daemon_writes_no_heartbeats(lab):
    cluster = Cluster(lab)
    gfs2.Gfs2(cluster).start()
    cluster[3].dlmd.kill()
    gfs2.wait_reported(cluster[1], 'status', 'vcs-dlmd is NOT running on')
    kill_unfenceable_node(lab, 3)
    configuration.make_fence_device_unreachable(lab.hosts[1])
    assert 'node 3 was not running vcs-dlmd' in lab.hosts[1].run(
        'exec vcsctl fence confirm lab 3 --yes', 120)


@pytest.mark.lab(**gfs2.NEEDS)
def test_confirm_succeeds_while_live_members_write_to_their_journals(lab):
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start(1, 2)
    join_dummy_group(lab.hosts[3])
    for nodeid in 1, 2:
        filesystem.start_writer(nodeid, f'own{nodeid}', pause_ms=200)
    kill_unfenceable_node(lab, 3)
    cluster[1].host.run('vcsctl fence confirm lab 3 --yes')


@pytest.mark.slow
@pytest.mark.lab(**gfs2.NEEDS, portable=False)
def test_confirm_detects_a_writing_node_although_a_peer_is_blocked(lab):
    """Node 3 is cut off but keeps writing. Node 2 is blocked on a lock that node 3 holds."""
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start()
    filesystem.start_writer(3, 'absent', pause_ms=500)
    filesystem.wait_writes('absent', 2)
    cut_off_unfenceable_node(lab)
    blocked = filesystem.start_takeover_writer(2, 'absent')
    cluster[1].vcsctl_must_fail('fence confirm lab 3 --yes',
                                'is writing to GFS2 filesystem lab:gfs')
    assert blocked.running


@pytest.mark.slow
@pytest.mark.lab(**gfs2.NEEDS, portable=False)
def test_confirm_detects_a_writing_node_although_a_local_mount_is_pending(lab):
    """Node 3 uses journal 0. On node 1, sysfs shows jid 0 too, for a mount without a journal."""
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start(3)
    filesystem.start_writer(3, 'absent', pause_ms=500)
    filesystem.wait_writes('absent', 2)
    cut_off_unfenceable_node(lab)
    filesystem.start_mount(1)
    lab.poll(lambda: not lab.hosts[1].try_run('test -e /sys/fs/gfs2/lab:gfs/lock_module/jid')[0],
             what='the mount to begin')
    cluster[1].vcsctl_must_fail('fence confirm lab 3 --yes', 'journal 0 is active')


@pytest.mark.slow
@pytest.mark.lab(**gfs2.NEEDS, hosts=4, portable=False)
def test_confirm_of_a_dead_node_succeeds_while_its_peers_write(lab):
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start(2, 3, 4)
    for nodeid in 2, 3, 4:
        filesystem.start_writer(nodeid, f'own{nodeid}', pause_ms=500)
        filesystem.wait_writes(f'own{nodeid}', 3)
    kill_unfenceable_node(lab, 4)

    # Without a mount, node 1 does not know which journals the others use.
    cluster[1].vcsctl_must_fail('fence confirm lab 4 --yes', 'Run this command on node 2')

    # The kernel keeps the journal IDs, so they outlast the daemons while the groups are blocked.
    for nodeid in 2, 3:
        cluster[nodeid].dlmd.kill()
    lab.sleep(6)
    configuration.make_fence_device_unreachable(lab.hosts[3])
    confirm = lab.hosts[3].start('exec vcsctl fence confirm lab 4 --yes')
    filesystem.wait_writes('own2', 10)
    assert confirm.running
    assert 'writes no disk heartbeats' not in confirm.result(120)
    filesystem.start_takeover_writer(2, 'own4').result()
    filesystem.verify_synced_writes(3)


@pytest.mark.slow
@pytest.mark.lab(software=[san.INITIATOR])
def test_confirm_is_refused_while_a_disk_cannot_be_read(lab):
    first = Cluster(lab).start()[1]
    kill_unfenceable_node(lab, 3)

    def dmsetup(arguments):
        first.host.run(f'dmsetup --noudevsync {arguments}')

    first.host.run('truncate -s 1M /tmp/data && losetup /dev/loop0 /tmp/data')
    dmsetup('create path --table "0 4096 error"')
    first.vcsctl_must_fail('fence confirm lab 3 --yes', 'cannot read the block device dm-0')
    # Build a second device on top of the failed one. Suspend the new device, so that reads hang.
    first.host.put('/tmp/table', '0 2048 linear /dev/loop0 0\n2048 2048 linear /dev/dm-0 0\n')
    dmsetup('create disk /tmp/table')
    dmsetup('suspend disk')
    first.vcsctl_must_fail('fence confirm lab 3 --yes', 'cannot read the block device dm-1')
    dmsetup('resume disk')
    assert 'sees no GFS2 filesystem' in first.host.run('vcsctl fence confirm lab 3 --yes')


@pytest.mark.slow
@pytest.mark.lab(**{**gfs2.NEEDS, 'software': [*gfs2.NEEDS['software'], san.INITIATOR]},
                 portable=False)
def test_confirm_is_refused_while_a_volume_with_gfs2_is_inactive(lab):
    """Node 1 has not activated the volume. Node 3 is cut off, and keeps writing."""
    def activate_volume(host):
        host.run('dmsetup --noudevsync create data --table "0 409600 linear /dev/shared 2048"')

    cluster = Cluster(lab)
    first = cluster[1]
    cluster.form()
    gfs2.start_dlmd(cluster, 2, 3)
    for nodeid in 2, 3:
        activate_volume(lab.hosts[nodeid])
    lab.hosts[3].run('mkfs.gfs2 -O -p lock_dlm -j 3 -J 8 -t lab:gfs /dev/dm-0')
    filesystem = gfs2.Gfs2(cluster, device='/dev/dm-0')
    filesystem.mount(3, 2)
    filesystem.start_writer(3, 'absent', pause_ms=500)
    filesystem.wait_writes('absent', 2)
    cut_off_unfenceable_node(lab)

    first.vcsctl_must_fail('fence confirm lab 3 --yes',
                           'node 3 has mounted GFS2 filesystem lab:gfs, whose disk is not')
    for source in '/dev/shared', 'LABEL=lab:gfs':
        first.host.put('/etc/fstab', f'{source} /srv gfs2 noatime 0 0\n'
                       '/dev/backup /mnt gfs2 noauto,lockproto=lock_nolock 0 0\n')
        first.vcsctl_must_fail('fence confirm lab 3 --yes',
                               f'/etc/fstab lists a GFS2 filesystem on {source},')

    activate_volume(first.host)
    first.host.run('mkdir -p /dev/disk/by-label && ln -s /dev/dm-0 /dev/disk/by-label/lab:gfs')
    first.vcsctl_must_fail('fence confirm lab 3 --yes',
                           'of GFS2 filesystem lab:gfs is being written')
    lab.hosts[3].kill()
    first.host.run('vcsctl fence confirm lab 3 --yes', 120)


@pytest.mark.lab(hosts=2)
def test_single_node_with_an_inactive_volume_starts_only_if_the_others_are_off(lab):
    first = Cluster(lab)[1]
    configuration.create(lab, [1])
    first.host.put('/etc/fstab', '/dev/pool/data /srv gfs2 noatime 0 0\n')
    first.host.put(configuration.FENCE_CONF, configuration.fence_conf(1, 2), 0o600)
    first.vcsctl_must_fail('cluster up lab --no-wait', '/dev/pool/data cannot be checked')
    lab.hosts[2].kill()
    first.host.run('vcsctl cluster up lab --no-wait')


def test_healthy_member_named_by_mistake_is_neither_fenced_nor_removed(lab):
    first = configuration.start_cluster(lab)[1]
    lab.power.set_mode('unexpected')
    first.vcsctl_must_fail('node remove lab node3 --powered-off --yes',
                           'it is a member and is sending heartbeats')
    first.vcsctl_must_fail('fence confirm lab 3 --yes', 'there is nothing to confirm')
    first.vcsctl_must_fail('node remove lab node3', 'node3 (ID 3) is an active member')
    assert [node['votes'] for node in first.view()] == [1, 1, 1]


def test_confirm_does_not_use_a_plug_that_two_nodes_share(lab):
    Cluster(lab).start()
    lab.power.set_mode('failing', target=3)
    lab.power.set_mode('unexpected', target=2)
    since = lab.cursor()
    lab.hosts[3].kill()
    lab.wait_for('off 3 replied error', source='power', since=since)
    lab.hosts[1].put(configuration.FENCE_CONF, configuration.fence_conf(1, 2, 2), 0o600)
    output = lab.hosts[1].run('vcsctl fence confirm lab 3 --yes')
    assert 'another node has the same device' in output


def test_confirm_accepts_a_storage_fenced_node_that_has_rebooted(lab):
    cluster = Cluster(lab).start()
    for node in cluster.select([1, 2]):
        node.host.run(f'echo "type = storage" >>{configuration.FENCE_CONF}')
    lab.power.set_mode('storage')
    since = lab.cursor()
    lab.hosts[3].kill()
    cluster.wait_recovered(3, since)
    lab.boot(3)
    cluster[1].host.run('vcsctl fence confirm lab 3 --yes')
    assert lab.hosts[3].state == 'up'


def test_host_with_the_address_of_another_node_does_not_join(lab):
    host = lab.hosts[2]
    configuration.install(host, configuration.create(lab))
    lab.hosts[3].kill()
    host.run('ip address flush dev eth0; ip address add 10.77.0.3/24 dev eth0')
    status, output = host.try_run('vcsctl cluster up lab')
    assert status and '[node 2] (node2) but the address 10.77.0.3 of [node 3] (node3)' in output


@pytest.mark.lab(**gfs2.NEEDS)
def test_drain_and_check_report_the_loss_of_redundancy(lab):
    cluster = configuration.start_cluster(lab)
    first = cluster[1]
    gfs2.start_dlmd(cluster, 1)
    filesystem = gfs2.Gfs2(cluster)
    filesystem.mkfs()
    filesystem.mount(1)
    first.host.run('vcsctl node set lab node2 votes=0 && vcsctl node set lab node3 votes=0')
    first.vcsctl_must_fail('check lab', 'has no vote, and the cluster loses quorum if node1')
    first.vcsctl_must_fail('node drain', 'would have 0 of the 1 votes')
    assert gfs2.MOUNT_POINT in first.host.read('/proc/mounts'), 'the drain was refused too late'
    assert first.members() == [1, 2, 3]
    cluster[3].host.run('vcsctl node drain')


@pytest.mark.slow
def test_concurrent_drains_keep_quorum(lab):
    """Only one of two drains succeeds. The drained node then returns with a mistyped address."""
    first = configuration.start_cluster(lab)[1]
    lab.run_on_all('mkdir -p /lib/modules/99/kernel')
    drains = {nodeid: lab.hosts[nodeid].start('exec vcsctl node drain') for nodeid in (2, 3)}
    drained, = (nodeid for nodeid, job in drains.items() if job.wait() == 0)
    assert 'CANNOT REJOIN after a reboot' in drains[drained].text()
    configuration.wait_members(first.host, [1, 5 - drained])
    status, output = lab.hosts[5 - drained].try_run('exec vcsctl node drain')
    assert status and 'would have 1 of the 2 votes' in output

    host = lab.hosts[drained]
    assert 'FAIL  state     this node has left' in host.try_run('exec vcsctl check lab')[1]
    first.vcsctl_must_fail(f'node remove lab node{drained}', 'might just be rebooting')

    configuration.start_unit(host)
    configuration.wait_members(first.host, [1, 2, 3])
    host.run(f'vcsctl node set lab {drained} address=10.77.0.33 && vcsctl node drain')
    configuration.start_unit(host)
    configuration.wait_output(host, 'status', 'member, quorate')
    assert 'FAIL  GFS2      filesystems cannot be mounted' in host.try_run(
        'modprobe dlm; exec vcsctl check lab')[1]


@pytest.mark.slow
@pytest.mark.parametrize('nodes', ['10.77.0.1 10.77.0.2 10.77.0.3',
                                   'a=10.77.0.1 b=10.77.0.2 c=10.77.0.3'],
                         ids=['addresses', 'aliases'])
def test_host_cannot_take_another_node_id_by_changing_its_address(lab, nodes):
    host = lab.hosts[2]
    lab.hosts[3].kill()
    host.run(f'vcsctl cluster create lab {nodes} && vcsctl cluster up lab --no-wait && '
             'vcsctl cluster down lab')
    host.run('ip address flush dev eth0; ip address add 10.77.0.3/24 dev eth0')
    status, output = host.try_run('vcsctl cluster up lab --no-wait')
    old, new = (' (b)', ' (c)') if '=' in nodes else ('', '')
    assert status and f'as [node 2]{old}, but now has the address of [node 3]{new}' in output

    # A host that is removed and added again gets a new node ID.
    host.run("sed -i 's/node 2/node 4/' /etc/vcs/lab.conf && vcsctl cluster up lab --no-wait")

    # A read-only /var/lib/vcs does not prevent the join.
    host.run('vcsctl cluster down lab && mount -t tmpfs -o ro none /var/lib/vcs')
    assert 'cannot record the node ID' in host.run('vcsctl cluster up lab --no-wait')


@pytest.mark.slow
@pytest.mark.lab(**gfs2.NEEDS, portable=False)
def test_forced_removal_detects_a_node_that_writes_without_syncing(lab):
    """GFS2 commits the writer's changes to the journal only every 30 seconds."""
    cluster, filesystem = start_cluster_and_isolate_node_1(lab)
    configuration.make_fence_device_unreachable(lab.hosts[1])
    filesystem.start_writer(2, 'first', count=1).result()
    lab.hosts[2].start(f'while sleep 1; do touch {gfs2.MOUNT_POINT}/first; done')
    output = cluster[1].vcsctl_must_fail(REMOVE_OTHERS, 'is writing to GFS2 filesystem lab:gfs')
    assert 'watching the GFS2 journals for 35 s' in output


@pytest.mark.slow
@pytest.mark.lab(**gfs2.NEEDS)
def test_overrides_detect_a_writing_node_although_no_peer_has_a_mount(lab):
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start(3)
    filesystem.start_writer(3, 'absent', pause_ms=500)
    cut_off_unfenceable_node(lab)
    cluster[1].vcsctl_must_fail('fence confirm lab 3 --yes',
                                'is writing to GFS2 filesystem lab:gfs')

    # Joining with a nodelist that omits the other nodes would bypass quorum, and is refused too.
    cluster[2].dlmd.kill()
    cluster[2].dlmd.wait()
    lab.hosts[2].run('vcsctl cluster leave lab')
    cluster[2].vcsctl_must_fail('cluster join lab --no-wait '
                                '-o nodeid=2,peers=2@10.77.0.2,auth=none',
                                'is writing to GFS2 filesystem lab:gfs')
    lab.hosts[2].put(configuration.CONF, '[cluster]\nauth = none\n[node 2]\naddress = 10.77.0.2\n')
    cluster[2].vcsctl_must_fail('cluster up lab --no-wait',
                                'is writing to GFS2 filesystem lab:gfs')


@pytest.mark.release
@pytest.mark.lab(providers=['userbridge'])
def test_expected_votes_of_corosync_do_not_override_the_quorum(lab):
    cluster = Cluster(lab, wait_for_all=False).start()
    lab.power.set_mode('failing')
    for nodeid in 2, 3:
        lab.power.set_mode('unexpected', nodeid)
    since = lab.cursor()
    lab.network.partition([1], [2, 3])
    host = lab.hosts[1]
    lab.poll(lambda: 'Activity blocked' in host.try_run('corosync-quorumtool')[1],
             what='corosync to lose quorum')
    host.try_run('corosync-quorumtool -e 1')
    assert 'Activity blocked' not in host.try_run('corosync-quorumtool')[1]
    lab.sleep(10)
    assert cluster[1].sysfs('quorate') == '0'
    assert not cluster[1].find_events('quorum', since, quorate=True)
    assert not cluster.find_journal_replays(since)
