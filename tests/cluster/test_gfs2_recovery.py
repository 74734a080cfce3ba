# SPDX-License-Identifier: GPL-2.0-only
"""GFS2 recovers from node failures during mounts and recoveries, and loses no synced write."""

import re
import signal

import pytest

from lab import initramfs
from stack import gfs2
from stack.cluster import Cluster
from stack.gfs2 import MOUNT_POINT

pytestmark = pytest.mark.lab(**gfs2.NEEDS)

FILE = f'{MOUNT_POINT}/file'


def wait_until_cause_is_reported(node, cause):
    for command in 'listener list', 'status':
        gfs2.wait_reported(node, command, cause)


def test_recovery_waits_for_the_fence_and_reports_why(lab):
    cluster = Cluster(lab, agent_timeout=2)
    filesystem = gfs2.Gfs2(cluster).start()
    filesystem.start_per_node_writers(3)

    # As long as the fence fails, no node may start recovery, and no node may write to a file that
    # node 3 has locked.
    since = lab.cursor()
    lab.power.set_mode('failing', target=3)
    lab.hosts[3].kill()
    successor = filesystem.start_takeover_writer(1, 'own3')
    for nodeid in 1, 2:
        wait_until_cause_is_reported(cluster[nodeid], 'fence:3')
    lab.wait_for('^off 3 replied error', source='power', since=lab.cursor())
    assert not successor.text()
    assert not lab.events.find('remove member 3', source='kernel', since=since)

    lab.power.set_mode('normal')
    successor.result()
    filesystem.write_on_all([1, 2])
    filesystem.verify_synced_writes(2)

    # Node 3 mounts again. It cannot connect to node 2, which then fails.
    filesystem.rejoin(3, mount=False)
    gfs2.stall_recovery(cluster[2])
    mount = filesystem.start_mount(3)
    wait_until_cause_is_reported(cluster[1], 'tcp:2')
    lab.hosts[2].kill()
    mount.result(120)
    filesystem.write_on_all([1, 3])
    filesystem.verify_synced_writes(3)
    filesystem.finish(1, 3)


@pytest.mark.also(release=['uml-smp'])
def test_no_synced_write_is_lost_when_two_of_three_nodes_fail_in_succession(lab):
    cluster = Cluster(lab, wait_for_all=False, options='reboot_fences=1')
    filesystem = gfs2.Gfs2(cluster).start()
    filesystem.start_per_node_writers()
    for nodeid in 2, 3:
        filesystem.create_file_only_in_journal(nodeid)

    cluster.kill_and_wait_fenced(3)
    lab.hosts[2].kill()
    successors = [filesystem.start_takeover_writer(1, file) for file in ('own2', 'own3')]
    cluster.rejoin(2, mount=False)
    for successor in successors:
        successor.result(120)
    # Verify now: a later mount would replay a missed journal, and so hide the bug.
    filesystem.verify_synced_writes(1)

    gfs2.start_dlmd(cluster, 2)
    filesystem.mount(2)
    filesystem.rejoin(3)
    filesystem.write_on_all()
    filesystem.verify_synced_writes(3)
    filesystem.finish(fsck=True)


@pytest.mark.slow
@pytest.mark.lab(hosts=6)
def test_node_failure_during_dlm_recovery_evicts_no_other_node(lab):
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start(journals=6)
    filesystem.start_per_node_writers(1)

    def fail_during_recovery(victim, trigger):
        filesystem.create_file_only_in_journal(victim)
        since = lab.cursor()
        trigger()
        cluster[1].wait_kernel_message(r'dlm: gfs: dlm_recover \d+$', since, timeout=30)
        cluster.kill_and_wait_fenced(victim)

    fail_during_recovery(3, lambda: filesystem.start_unmount(6))
    filesystem.write_on_all([1, 2, 4, 5])
    filesystem.verify_synced_writes(2)

    # The vote of node 3 is needed for quorum.
    cluster.rejoin(3, mount=False)
    fail_during_recovery(4, lab.hosts[5].kill)
    filesystem.write_on_all([1, 2])
    filesystem.verify_synced_writes(1)
    assert len(lab.running_hosts()) == 4
    filesystem.finish(1, 2)
    cluster.leave(3, 6)


@pytest.mark.slow
def test_mount_completes_when_another_node_fails(lab):
    """Node 1 fails twice while node 3 mounts. Node 2 has GFS2 mounted only the first time."""
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start(1, 2)
    for others in [2], []:
        filesystem.write_on_all([1, *others])
        since = lab.cursor()
        mount = filesystem.start_mount(3)
        # Node 1 is the master of most locks that the mount needs.
        cluster[3].wait_kernel_message('Joined cluster. Now mounting FS', since)
        cluster.kill_and_wait_fenced(1)
        mount.result()
        filesystem.write_on_all([3, *others])
        filesystem.verify_synced_writes(3)
        filesystem.rejoin(1, mount=False)
        filesystem.unmount(3, *others)
        filesystem.mount(1)
    filesystem.finish(1, fsck=True)
    cluster.leave(2, 3)


@pytest.mark.slow
@pytest.mark.lab(portable=False)
@pytest.mark.parametrize('bystander, step', [('spectator', 'Now mounting FS'),
                                             ('ro', 'Now mounting FS'),
                                             (None, 'Now mounting FS'),
                                             (None, r'jid=1: Done')],
                         ids=['spectator', 'read-only', 'alone', 'journal-checked'])
def test_mount_completes_when_no_other_member_can_replay(lab, bystander, step):
    """The only writer fails during node 3's mount, which must replay first (safety.rst, S8)."""
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start(1)
    if bystander:
        filesystem.start_mount(2, bystander).result(120)
    filesystem.create_file_only_in_journal(1)
    # Slow down the lock requests, so that the mount cannot complete before node 1 is killed.
    lab.hosts[1].run('exec tc qdisc add dev eth0 root netem delay 20ms')
    since = lab.cursor()
    mount = filesystem.start_mount(3)
    cluster[3].wait_kernel_message(step, since)
    cluster.kill_and_wait_fenced(1)
    mount.result()
    assert cluster[3].find_kernel_messages('jid=0: Journal replayed', since)
    assert filesystem.verify_synced_writes(3) == 1
    filesystem.write_on_all([3])
    filesystem.unmount(3)
    filesystem.fsck(3)


@pytest.mark.slow
def test_read_only_survivor_reports_that_it_cannot_replay(lab):
    """A new read-write mount completes only after node 3, mounted read-only, has failed."""
    cluster = Cluster(lab, votes={3: 3}, options='reboot_fences=1')
    filesystem = gfs2.Gfs2(cluster).start(1, 2)
    filesystem.start_mount(3, 'noatime,ro').result(120)
    filesystem.create_file_only_in_journal(2)

    since = lab.cursor()
    for nodeid in 1, 2:
        lab.hosts[nodeid].kill()
    for nodeid in 1, 2:
        cluster.wait_fenced(nodeid, since)
    reader = lab.hosts[3].start(f'exec cat {MOUNT_POINT}/of2/last')
    for command in 'status', 'lock list':
        gfs2.wait_reported(cluster[3], command, 'journals', timeout=30)
        assert cluster[3].vcsctl(command)[0] == 0

    filesystem.rejoin(1, mount=False)
    mount = filesystem.start_mount(1)
    gfs2.wait_reported(cluster[1], 'status', 'journals', timeout=30)
    assert reader.running and mount.running
    lab.hosts[3].kill()
    cluster.rejoin(3, mount=False)
    mount.result()
    filesystem.verify_synced_writes(1)
    filesystem.finish(1)
    cluster.leave(3)


@pytest.mark.slow
@pytest.mark.lab(software=[initramfs.packaged_programs('dlm', 'dlm_tool')])
def test_journal_that_no_member_can_replay_blocks_only_its_filesystem(lab):
    """The survivors have mounted one of two filesystems read-only."""
    cluster = Cluster(lab)
    blocked, other = gfs2.start_with_two_filesystems(cluster)
    blocked.mount(3)
    for nodeid in 1, 2:
        blocked.start_mount(nodeid, 'ro').result(120)
    other.mount()
    lab.run_on_all('mkdir /dev/misc; ln -s /dev/dlm-control /dev/dlm_lvm_pool /dev/misc; '
                   'dlm_tool join lvm_pool')
    blocked.create_file_only_in_journal(3)
    other.start_per_node_writers(3)

    since = lab.cursor()
    cluster.kill_and_wait_fenced(3)
    other.write_on_all([1, 2])
    other.verify_synced_writes(2)
    cluster[2].wait_kernel_message('node 3: listener dlm:lvm_pool has recovered', since)
    other.rejoin(3, mount=False)
    gfs2.split_disk_in_two(lab, 3)
    other.mount(3)
    other.write_on_all()

    # The mount waits for the read-only nodes, and replays the journal once they have unmounted.
    mount = blocked.start_mount(3)
    lab.sleep(5)
    for node in cluster:
        gfs2.wait_reported(node, 'status', 'waiting for +journals', timeout=1)
    assert mount.running
    blocked.unmount(1, 2, timeout=10)
    mount.result()
    assert blocked.verify_synced_writes(3) == 1
    assert not lab.events.find('^off [12]', source='power')


@pytest.mark.slow
@pytest.mark.also(release=['trixie'])
def test_no_replay_for_a_node_that_never_had_a_journal(lab):
    """The survivors must not wait for their messages to that node either."""
    cluster = Cluster(lab)
    filesystem = gfs2.start_with_peer(cluster, 1, 2, peer=3)
    resume, since = gfs2.stall_recovery(cluster[3]), lab.cursor()
    filesystem.start_mount(3)
    cluster[1].wait_kernel_message('add member 3', since)
    cluster.kill_and_wait_fenced(3)
    cluster[1].wait_kernel_message(r'recover generation \d+ done', since, timeout=10)
    filesystem.write_on_all([1, 2])
    assert not lab.events.find('Looking at journal', source='kernel', since=since)

    resume()
    filesystem.rejoin(3, mount=False)
    gfs2.split_disk_in_two(lab, 3)
    filesystem.mount(3)
    filesystem.write_on_all()
    filesystem.finish()


@pytest.mark.slow
@pytest.mark.lab(fix='report-the-slot')
def test_journal_of_a_node_that_fails_during_a_join_is_replayed(lab):
    """Node 1 fails at the first barrier of a DLM recovery.

    At that point, node 3 has no slot yet, and node 2 has discarded the old slot assignments.
    """
    cluster = Cluster(lab)
    filesystem = gfs2.start_with_peer(cluster, 3, 1, 2, peer=3)
    # Free journal 0. Otherwise the next mount on node 3 would take node 1's journal and replay it.
    filesystem.unmount(3)
    filesystem.create_file_only_in_journal(1)

    lab.network.block_port(gfs2.DLM_PORT, (1, 3), (3, 1))
    since = lab.cursor()
    mount = filesystem.start_mount(3)
    cluster[2].wait_kernel_message('dlm_recover_members 3 nodes', since)
    lab.hosts[1].kill()
    mount.result(120)
    assert filesystem.verify_synced_writes(2) == 1
    filesystem.write_on_all([2, 3])
    filesystem.unmount(2, 3)


@pytest.mark.slow
@pytest.mark.lab(hosts=4)
def test_journal_of_a_node_that_stalls_a_recovery_and_then_fails_is_replayed(lab):
    cluster = Cluster(lab, votes={1: 4})
    filesystem = gfs2.Gfs2(cluster).start(journals=4)
    for nodeid in 3, 4:
        filesystem.create_file_only_in_journal(nodeid)
    since = lab.cursor()
    lab.network.block_port(gfs2.DLM_PORT, (3, 1), (3, 2))
    lab.hosts[4].kill()
    for nodeid in 1, 2:
        cluster[nodeid].wait_kernel_message('remove member 4', since)
    lab.hosts[3].kill()
    assert filesystem.verify_synced_writes(1) == 2
    filesystem.write_on_all([1, 2])
    filesystem.finish(1, 2, fsck=True)


@pytest.mark.slow
@pytest.mark.lab(hosts=4, portable=False)
def test_unmounts_and_mounts_during_a_replay_lose_no_journal(lab):
    """The disk delays the replay, while a spectator and a writer unmount and node 4 returns."""
    cluster = Cluster(lab)
    filesystem, other = gfs2.start_with_two_filesystems(cluster)
    filesystem.mount(1, 3, 4)
    filesystem.start_mount(2, 'spectator').result(120)
    filesystem.create_file_only_in_journal(4)

    since = lab.cursor()
    for nodeid in 1, 3:
        lab.disk.hold(nodeid)
    lab.hosts[4].kill()
    replayer = lab.wait_for('Replaying journal', None, 'kernel', since).nodeid
    writer = 4 - replayer
    lab.disk.release(writer)
    gfs2.wait_reported(cluster[2], 'listener list', 'journals')
    filesystem.unmount(2, timeout=5)
    other.mount(2)
    other.write_on_all([2])

    unmount = filesystem.start_unmount(writer)
    filesystem.rejoin(4, mount=False)
    gfs2.split_disk_in_two(lab, 4)
    mount = filesystem.start_mount(4)
    gfs2.wait_fault_reported(cluster.select([4, writer, replayer]), f'disk:{replayer}',
                             lab.now() + 5)
    assert mount.running

    lab.disk.release(replayer)
    for job in unmount, mount:
        job.result(30)
    assert filesystem.verify_synced_writes(4) == 1
    filesystem.write_on_all([replayer, 4])
    assert not lab.events.find('^off [123]', source='power')


@pytest.mark.slow
def test_survivors_recover_a_journal_that_was_added_after_they_mounted(lab):
    """Node 3 fails twice: as a spectator, and then while using a newly added journal."""
    cluster = Cluster(lab, options='reboot_fences=1')
    filesystem = gfs2.Gfs2(cluster).start(1, 2, journals=2)

    def fail_and_rejoin_node_3(survivors):
        cluster.kill_and_wait_fenced(3)
        filesystem.write_on_all(survivors)
        filesystem.verify_synced_writes(survivors[0])
        filesystem.rejoin(3, mount=False)

    # Remount node 1 after node 2 has unmounted, so that node 1 never sees more members than
    # journals.
    filesystem.start_mount(3, 'spectator').result(120)
    filesystem.unmount(2, 1)
    filesystem.mount(1)
    fail_and_rejoin_node_3([1])

    filesystem.mount(2)
    refused = filesystem.start_mount(3)
    assert refused.wait(120) and 'Too many users' in refused.text()
    lab.hosts[1].run(f'gfs2_jadd -j 1 -J 32 {MOUNT_POINT}', 120)
    filesystem.mount(3)
    filesystem.create_file_only_in_journal(3)
    fail_and_rejoin_node_3([1, 2])
    filesystem.mount(3)
    filesystem.write_on_all()

    # The other nodes must replay the added journal after a disk error on node 3, too.
    lab.hosts[3].run(f'rm -r {MOUNT_POINT}/of3')
    filesystem.create_file_only_in_journal(3)
    gfs2.expect_panic(lab.hosts[3])
    lab.disk.block(3)
    since = lab.cursor()
    lab.hosts[3].start(f'echo more >{MOUNT_POINT}/of3/more; sync')
    lab.hosts[3].wait_exit()
    cluster.wait_fenced(3, since)
    filesystem.verify_synced_writes(1)
    filesystem.write_on_all([1, 2])
    filesystem.unmount(1, 2)
    filesystem.fsck()


@pytest.mark.slow
def test_recovery_does_not_wait_for_a_journal_that_is_being_added(lab):
    """The last step of gfs2_jadd, a rename, locks the journal index and then a resource group.

    gfs2_jadd needs the resource group only if the index grows. This test forces the same locking by
    renaming over an existing file.
    """
    cluster = Cluster(lab, agent_timeout=2)
    filesystem = gfs2.Gfs2(cluster).start(1, journals=1)
    first, second, _ = lab.hosts.values()
    first.run(f'gfs2_jadd -j 1 -J 32 {MOUNT_POINT}', 120)
    filesystem.mount(2)
    filesystem.create_file_only_in_journal(2)
    for host in first, second:
        host.run(f'mkdir /mnt/meta && mount -t gfs2meta {MOUNT_POINT} /mnt/meta')

    # Node 1 caches all locks that the rename needs, except for the resource group.
    first.run('touch /mnt/meta/new_inode')
    second.run('touch /mnt/meta/jindex/spare')
    first.run('cd /mnt/meta; touch . new_inode jindex jindex/spare')

    lab.power.set_mode('failing', target=2)
    since = lab.cursor()
    second.kill()
    cluster[1].wait_kernel_message('member-failed, node 2', since)
    rename = first.start('exec mv /mnt/meta/new_inode /mnt/meta/jindex/spare')
    lab.poll(lambda: re.search(r'H: s:EX .*\[mv\]',
                               first.run('cat /sys/kernel/debug/gfs2/lab:gfs/glocks')),
             what='the rename to take its first lock')
    lab.power.set_mode('normal')

    rename.result()
    assert filesystem.verify_synced_writes(1) == 1
    first.run('umount /mnt/meta')
    filesystem.finish(1)


@pytest.mark.release
@pytest.mark.also(release=['debug'])
def test_node_unmounts_after_replaying_a_journal_that_it_added(lab):
    """The unmount must not free a resource group while the journal's inode still refers to it.

    Only KASAN detects this use after free.
    """
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start(1, journals=1)
    lab.hosts[1].run(f'gfs2_jadd -j 1 -J 32 {MOUNT_POINT}', 120)
    filesystem.mount(2)
    filesystem.create_file_only_in_journal(2)
    cluster.kill_and_wait_fenced(2)
    assert filesystem.verify_synced_writes(1) == 1
    filesystem.finish(1)


@pytest.mark.release
@pytest.mark.lab(providers=['cman'], portable=False)
def test_unmounting_node_does_not_report_an_added_journal_as_replayed(lab):
    """Node 1 must not report a successful replay, or no other node would replay the journal."""
    cluster, host = Cluster(lab), lab.hosts[1]
    host.use_kernel_patch('gfs2', 'emptied-journal-list')
    filesystem = gfs2.Gfs2(cluster).start(1, journals=1)
    host.run(f'gfs2_jadd -j 1 -J 32 {MOUNT_POINT}', 120)
    filesystem.mount(2)
    filesystem.create_file_only_in_journal(2)

    # A read-only filesystem can be unmounted while its locks are blocked.
    host.run(f'mount -o remount,ro {MOUNT_POINT}')
    since = lab.cursor()
    lab.hosts[2].kill()
    cluster[1].wait_kernel_message('waiting for an empty journal list', since)
    filesystem.unmount(1)
    assert not cluster[1].find_kernel_messages('recover jid 1 result success', since)

    filesystem.mount(3)
    assert filesystem.verify_synced_writes(3) == 1
    filesystem.unmount(3)


@pytest.mark.release
@pytest.mark.lab(fix='result-of-a-spectator')
def test_spectator_in_the_first_slot_resumes_after_a_failure(lab):
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start()
    filesystem.unmount(1)
    filesystem.start_mount(1, 'spectator').result(120)
    filesystem.create_file_only_in_journal(3)

    # Delay the replay on node 2, so that the spectator finds the journal still dirty.
    since = lab.cursor()
    lab.disk.hold(2)
    lab.hosts[3].kill()
    cluster[1].wait_kernel_message(r'recover generation \d+ jid 2', since)
    lab.disk.release(2)
    assert filesystem.verify_synced_writes(1) == 1
    filesystem.finish(1, 2)


@pytest.mark.slow
def test_mounting_spectator_lets_a_writer_mount_and_replay(lab):
    """The only writer fails during the spectator's mount, which then waits for the replay."""
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start(1)
    filesystem.create_file_only_in_journal(1)
    since = lab.cursor()
    spectator = filesystem.start_mount(3, 'spectator')
    cluster[3].wait_kernel_message('Joined cluster. Now mounting FS', since)
    cluster.kill_and_wait_fenced(1)
    cluster[3].wait_kernel_message('recover jid 0 result busy', since)
    assert spectator.running

    filesystem.mount(2)
    spectator.result()
    assert filesystem.verify_synced_writes(3) == 1
    filesystem.finish(2, 3)


@pytest.mark.release
@pytest.mark.lab(providers=['cman'], portable=False, mode='qemu', cpus=2)
@pytest.mark.lab(fix='frozen-during-the-thaw')
def test_lock_that_is_granted_during_the_thaw_does_not_stay_frozen(lab):
    cluster, host = Cluster(lab), lab.hosts[1]
    host.use_kernel_patch('gfs2', 'reply-during-thaw')
    filesystem = gfs2.Gfs2(cluster).start(1, 2)
    host.run(f'echo first >{FILE}')
    lab.hosts[2].run(f'echo second >{FILE} && sync {FILE}')

    # The DLM grants the reader's lock before the journal is replayed.
    since = lab.cursor()
    lab.hosts[2].kill()
    reader = host.start(f'exec cat {FILE}')
    cluster[1].wait_kernel_message('delivering a reply during the thaw', since)
    assert reader.result(30) == 'second'
    filesystem.unmount(1)


@pytest.mark.slow
# "vcsctl cluster up" supports only cman.
@pytest.mark.lab(hosts=4, providers=['cman'])
def test_last_nodes_still_write_when_a_whole_site_shuts_down(lab):
    """Nodes that have unmounted stay members, so that the nodes with a mount keep quorum."""
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start(journals=4)
    filesystem.write_on_all()
    conf = '[cluster]\n' + ''.join(f'[node {host.nodeid}]\naddress = {host.address}\n'
                                   for host in lab.hosts.values())
    services = {}
    for nodeid, host in lab.hosts.items():
        host.put('/etc/vcs/lab.conf', conf)
        host.put('/etc/vcs/lab.key', bytes(range(32)), 0o600)
        # Run the same command as vcs@.service.
        services[nodeid] = host.spawn('exec vcsctl cluster up lab --foreground', 'service')
        lab.wait_for('joined with options that differ', nodeid, 'service')

    for nodeid, service in services.items():
        filesystem.unmount(nodeid)
        service.kill(signal.SIGTERM)
        if remaining := cluster.nodeids[nodeid:]:
            filesystem.write_on_all(remaining)
    for service in services.values():
        service.result()
    assert not lab.events.find('^off', source='power')
