# SPDX-License-Identifier: GPL-2.0-only
"""Tests specific to vcs_dlm. The variant kernel-dlm also runs the general GFS2 tests with it."""

import re
import signal

import pytest

from lab import patched
from stack import filesystems, gfs2, ping_pong
from stack.cluster import Cluster
from stack.filesystems import Filesystems
from stack.gfs2 import MOUNT_POINT
from stack.node import FENCE_CONF

pytestmark = pytest.mark.lab(**gfs2.NEEDS)

FILE = f'{MOUNT_POINT}/held'


def assert_mount_fails(filesystem, nodeid, message, source='kernel'):
    lab, since = filesystem.lab, filesystem.lab.cursor()
    assert filesystem.start_mount(nodeid).wait(10), f'node {nodeid} has mounted'
    lab.wait_for(message, nodeid, source, since)


def kill_and_wait_fenced(cluster, nodeid):
    since = cluster.lab.cursor()
    cluster[nodeid].host.kill()
    cluster.wait_fenced(nodeid, since)


def spawn_and_wait_for_output(host, command, text):
    job = host.spawn(f'exec {command}', 'locks')
    host.lab.wait_until(lambda: text in job.text(), 120, f'"{text}" from {command}')
    return job


def kill_jobs(*jobs):
    for job in jobs:
        job.kill()
        job.wait()


# Mounting

@pytest.mark.slow
def test_mount_without_a_cluster_fails_and_the_module_unloads(lab):
    cluster = Cluster(lab)
    filesystem, host = gfs2.Gfs2(cluster), lab.hosts[1]
    cluster.prepare()
    gfs2.load_vcs_dlm(cluster)
    filesystem.mkfs()
    assert_mount_fails(filesystem, 1, 'not a member of the cluster "lab" named in the lock table')

    cluster.join()
    cluster.wait_members(cluster.nodeids)
    filesystem.mount(1, 2)
    gfs2.wait_reported(cluster[1], 'listener list', 'dlm:gfs +fs +running')
    assert host.try_run('rmmod vcs_dlm')[0], 'vcs_dlm was unloaded while it was in use'
    assert host.try_run('echo 0 >/sys/kernel/dlm/gfs/control')[0], 'sysfs stopped the lockspace'
    filesystem.unmount(1)
    host.run('rmmod vcs_dlm gfs2 dlm')
    gfs2.load_vcs_dlm(cluster, 1)
    filesystem.mount(1)
    filesystem.write_on_all([1, 2])
    filesystem.unmount(1, 2)
    cluster.leave()
    assert_mount_fails(filesystem, 1, 'not a member of the cluster "lab"')
    host.run('rmmod vcs_dlm gfs2 dlm')


def test_mount_is_refused_if_the_eviction_policy_forbids_a_reboot(lab):
    cluster = Cluster(lab, options='on_eviction=stop')
    filesystem = gfs2.Gfs2(cluster)
    cluster.form()
    gfs2.load_vcs_dlm(cluster)
    filesystem.mkfs()
    assert_mount_fails(filesystem, 1, 'must be able to reboot itself; join .* without on_eviction')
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
    assert_mount_fails(filesystem, 3, 'addresses are not all IPv4 or all IPv6')
    filesystem.write_on_all([1, 2])
    filesystem.unmount(1, 2)
    cluster.leave()


@pytest.mark.slow
def test_filesystem_is_never_shared_with_vcs_dlmd(lab):
    """Node 3 runs vcs-dlmd, while the other nodes use vcs_dlm (safety.rst, K1)."""
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster)
    cluster.form()
    gfs2.load_vcs_dlm(cluster, 1, 2)
    gfs2.start_dlmd_process(cluster, 3)
    filesystem.mkfs()

    filesystem.mount(1, 2)
    assert_mount_fails(filesystem, 3, 'gfs: cannot mount')
    filesystem.write_on_all([1, 2])

    # A single node cannot use both vcs_dlm and vcs-dlmd either.
    status, output = lab.hosts[1].try_run(f'exec vcs-dlmd -f {cluster.name}')
    assert status and 'rmmod vcs_dlm' in output
    assert lab.hosts[1].try_run('mkdir /sys/kernel/config/dlm/cluster')[0]
    assert lab.hosts[3].try_run(f'insmod {patched.VCS_DLM}')[0]
    cluster[3].wait_kernel_message('already has a cluster manager: stop vcs-dlmd')

    # vcs_dlm refuses connections from unprivileged ports, so that neither a user nor a DLM managed
    # by a daemon can impersonate a member.
    lab.hosts[2].try_run(f'echo | nc {lab.hosts[1].address} {gfs2.DLM_PORT}')
    cluster[1].wait_kernel_message('connect from unprivileged port')
    filesystem.write_on_all([1, 2])
    filesystem.unmount(1, 2)

    filesystem.mount(3)
    assert_mount_fails(filesystem, 1, 'other nodes use vcs-dlmd for it')
    filesystem.write_on_all([3])
    filesystem.unmount(3)

    mounts = {nodeid: filesystem.start_mount(nodeid) for nodeid in (1, 3)}
    winner, = (nodeid for nodeid, mount in mounts.items() if not mount.wait())
    filesystem.verify_synced_writes(winner)
    filesystem.unmount(winner)
    cluster.leave()


@pytest.mark.release
@pytest.mark.lab(disk_size=64)
@pytest.mark.lab(fix='copy-of-the-disk')
def test_copy_of_the_disk_is_refused(lab):
    """The copy is refused even though it is identical to the original disk (safety.rst, D4)."""
    cluster, message = Cluster(lab), 'loop0 is not the disk that the other nodes have mounted'
    original = gfs2.Gfs2(cluster).start(1, 2)
    copy = gfs2.Gfs2(cluster, device='/dev/loop0')
    lab.hosts[3].run(f'dd if={original.device} of=/tmp/copy bs=1M iflag=direct && '
                     f'losetup {copy.device} /tmp/copy')
    assert_mount_fails(copy, 3, message)
    assert int(lab.hosts[3].read('/sys/block/loop0/stat').split()[4]) == 0, \
        'the refused mount wrote to the copy'
    original.mount(3)
    original.write_on_all()
    original.unmount()

    mounts = {1: original.start_mount(1), 3: copy.start_mount(3)}
    winner, = (nodeid for nodeid, mount in mounts.items() if not mount.wait())
    original.unmount(winner)
    cluster.leave()


@pytest.mark.release
@pytest.mark.lab(hosts=4)
def test_waiting_mount_is_reported_and_can_be_killed(lab):
    cluster = Cluster(lab, agent_timeout=2)
    filesystem = gfs2.Gfs2(cluster).start(1, 2)

    def kill_waiting_mount(cause):
        mount = filesystem.start_mount(3)
        gfs2.wait_reported(cluster[3], 'listener list', f'dlm:gfs .*{cause}')
        mount.kill()
        return mount

    # The mount waits for the DLM of another node.
    resume = gfs2.stall_recovery(cluster[3])
    mount = kill_waiting_mount('start')
    assert mount.wait(10)
    resume()
    filesystem.write_on_all([1, 2])

    # The mount waits for a fence.
    lab.power.set_mode('failing', target=2)
    lab.hosts[2].kill()
    gfs2.wait_reported(cluster[1], 'status', 'fence:2')
    assert kill_waiting_mount('recovery').wait(10)
    lab.power.set_mode('normal')
    filesystem.mount(3)
    filesystem.write_on_all([1, 3])
    filesystem.finish(1, 3)
    cluster.leave(4)


@pytest.mark.release
def test_waiting_unmount_is_reported(lab):
    """Node 1's unmount needs no lock from the stalled node 3, but waits to disconnect from it."""
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start(1, 2)
    filesystem.start_mount(3, 'spectator').result(120)
    resume = gfs2.stall_recovery(cluster[3])
    unmount = filesystem.start_unmount(1)
    gfs2.wait_reported(cluster[1], 'status', 'waiting for +unmount:1')

    # A normal unmount briefly reports the same wait cause. "vcsctl check" must therefore see the
    # wait cause twice before it reports a failure.
    lab.hosts[1].put('/tmp/lab.conf', f'[cluster]\n[node 1]\naddress = {lab.hosts[1].address}\n')
    since = lab.cursor()
    lab.hosts[1].spawn('vcsctl check /tmp/lab.conf', 'check')
    state, stall = (lab.wait_for(line, 1, 'check', since)
                    for line in ('^OK +state', '^FAIL .* waiting for unmount:'))
    assert stall.time - state.time > 0.9
    resume()
    unmount.result(60)
    gfs2.wait_reported(cluster[1], 'status', 'waiting for +nothing')
    filesystem.unmount(3)
    filesystem.finish(2)


# Recovery

def test_journal_is_replayed_only_after_a_power_fence(lab):
    """vcs_dlm does not recover a node that is only storage-fenced (kernel-dlm.rst, K3)."""
    def configure_fencing(extra=''):
        for nodeid in 1, 2:
            lab.hosts[nodeid].put('/etc/vcs/fence.conf', FENCE_CONF.format(
                name=cluster.name, timeout=5, retries=0) + extra, 0o600)

    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start(1, 3)
    filesystem.create_file_only_in_journal(3)
    configure_fencing('type = storage\n')
    lab.power.set_mode('storage', target=3)
    since = lab.cursor()
    lab.hosts[3].kill()
    cluster[1].wait_kernel_message('the node must be powered off', since)
    gfs2.wait_reported(cluster[1], 'listener list', 'dlm:gfs .*fence:3')
    assert not cluster[1].find_kernel_messages('remove member 3', since)

    lab.power.set_mode('normal')
    configure_fencing()
    cluster[1].wait_kernel_message('jid=1: Journal replayed', since)
    assert filesystem.verify_synced_writes(1) == 1
    filesystem.unmount(1)


@pytest.mark.release
def test_journal_of_a_node_that_fails_during_a_recovery_is_replayed(lab):
    """Node 1 fails at the first barrier of a DLM recovery.

    At that point, node 3 has no slot yet, and node 2 has discarded the old slot assignments.
    """
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start(3, 1, 2)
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
    filesystem.finish(2, 3)


@pytest.mark.release
def test_no_replay_for_a_node_that_fails_before_it_has_a_journal(lab):
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start(1, 2)
    resume, since = gfs2.stall_recovery(cluster[3]), lab.cursor()
    filesystem.start_mount(3)
    cluster[1].wait_kernel_message('add member 3', since)
    kill_and_wait_fenced(cluster, 3)
    filesystem.write_on_all([1, 2])
    assert not lab.events.find('Looking at journal', source='kernel', since=since)

    resume()
    filesystem.rejoin(3)
    filesystem.write_on_all()
    filesystem.finish()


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
def test_mounting_node_replays_a_dirty_journal_before_it_uses_a_lock(lab):
    """The mounting node is the only survivor, and the journal is dirty (safety.rst, S8)."""
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start(1)
    filesystem.create_file_only_in_journal(1)
    since = lab.cursor()
    mount = filesystem.start_mount(3)
    cluster[3].wait_kernel_message('Joined cluster. Now mounting FS', since)
    lab.hosts[1].kill()
    mount.result()
    assert cluster[3].find_kernel_messages('jid=0: Journal replayed', since)
    assert filesystem.verify_synced_writes(3) == 1
    filesystem.unmount(3)
    filesystem.fsck(3)


@pytest.mark.slow
def test_mounting_spectator_lets_a_writer_mount_and_replay(lab):
    """The only writer fails during the spectator's mount, which then waits for the replay."""
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start(1)
    filesystem.create_file_only_in_journal(1)
    since = lab.cursor()
    spectator = filesystem.start_mount(3, 'spectator')
    cluster[3].wait_kernel_message('Joined cluster. Now mounting FS', since)
    kill_and_wait_fenced(cluster, 1)
    cluster[3].wait_kernel_message('recover jid 0 result busy', since)
    assert spectator.running

    filesystem.mount(2)
    spectator.result()
    assert filesystem.verify_synced_writes(3) == 1
    filesystem.finish(2, 3)


@pytest.mark.release
def test_node_unmounts_after_replaying_a_journal_that_it_added(lab):
    """The unmount must not free a resource group while the journal's inode still refers to it.

    Only KASAN detects this use after free.
    """
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start(1, journals=1)
    lab.hosts[1].run(f'gfs2_jadd -j 1 -J 32 {MOUNT_POINT}', 120)
    filesystem.mount(2)
    filesystem.create_file_only_in_journal(2)
    kill_and_wait_fenced(cluster, 2)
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
@pytest.mark.also(release=['trixie'])
def test_recovery_does_not_wait_for_a_connection_to_the_failed_node(lab):
    """In kernels newer than 6.1, an unpatched DLM waits for the pending connect() to time out."""
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start(1, 2)
    gfs2.stall_recovery(cluster[3])
    since = lab.cursor()
    filesystem.start_mount(3)
    cluster[1].wait_kernel_message('connecting to 3', since)
    kill_and_wait_fenced(cluster, 3)
    cluster[1].wait_kernel_message(r'recover generation \d+ done', since, timeout=10)
    filesystem.write_on_all([1, 2])
    filesystem.finish(1, 2)


# POSIX locks

@pytest.mark.also(release=['uml-smp', 'trixie'])
def test_posix_locks_work_across_mounts_and_failures(lab):
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start(1, 3)
    first, second, third = lab.hosts.values()
    first.run(f'exec plocks compare {MOUNT_POINT}/random /tmp/random 500')

    # A new member must receive all POSIX locks, even if that takes more messages than may be in
    # flight at one time.
    holders = [spawn_and_wait_for_output(first, f'plocks hold {MOUNT_POINT}/many 200', 'holds 200'),
               spawn_and_wait_for_output(third, f'plocks hold {FILE} 1', 'holds 1')]
    filesystem.mount(2)
    pid = first.run('pidof plocks')
    assert first.run(f'exec plocks count {MOUNT_POINT}/many 201') == f'200 {pid}'
    assert second.run(f'exec plocks count {MOUNT_POINT}/many 201') == f'200 -{pid}'

    # An interrupted waiter must not be granted the lock later. Other waiters keep waiting through a
    # recovery.
    interrupted = spawn_and_wait_for_output(first, f'plocks alarm {FILE}',
                                            'Interrupted system call')
    waiter = start_lock_waiter(second)
    kill_and_wait_fenced(cluster, 3)
    lab.wait_until(lambda: 'locked' in waiter.text(), what="the failed node's lock")

    kill_jobs(waiter, holders[0])
    lab.poll(lambda: second.run(f'exec plocks count {MOUNT_POINT}/many 200') == '0 0',
             what='the release of the locks of a closed file')
    kill_jobs(spawn_and_wait_for_output(second, f'plocks hold {FILE} 1', 'holds 1'), interrupted)
    filesystem.finish(1, 2)


@pytest.mark.slow
def test_posix_locks_are_the_same_everywhere_after_an_aborted_recovery(lab):
    """Node 2 holds one lock and waits for another lock. Node 2 fails while node 3 is joining."""
    def count_locks(host, path, count):
        return int(host.run(f'exec plocks count {path} {count}').split()[0])

    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start(1, 2)
    first, second, third = lab.hosts.values()
    kept = spawn_and_wait_for_output(first, f'plocks hold {MOUNT_POINT}/kept 200', 'holds 200')
    released = spawn_and_wait_for_output(first, f'plocks hold {FILE} 1', 'holds 1')
    spawn_and_wait_for_output(second, f'plocks hold {MOUNT_POINT}/lost 1', 'holds 1')
    start_lock_waiter(second)

    resume, since = gfs2.stall_recovery(cluster[3]), lab.cursor()
    mount = filesystem.start_mount(3)
    cluster[3].wait_kernel_message('add member 3', since)
    # The wait cause must not be "journals", because vcs_dlm has not yet handed the lockspace to
    # GFS2 (kernel-dlm.rst, K2).
    gfs2.wait_reported(cluster[3], 'listener list',
                       f'dlm:gfs .*{gfs2.stall_cause_pattern(cluster[3])}')
    released.kill()
    kill_and_wait_fenced(cluster, 2)
    resume()
    mount.result()
    released.wait()

    for host in first, third:
        assert count_locks(host, f'{MOUNT_POINT}/kept', 201) == 200
        assert count_locks(host, f'{MOUNT_POINT}/lost', 1) == 0
        assert count_locks(host, FILE, 1) == 0
    kill_jobs(kept)
    filesystem.finish(1, 3)


def start_lock_waiter(host):
    """Start a job that locks the second byte of FILE and waits for the first. Return the job."""
    waiter = host.spawn(f'exec holder posix {FILE}', 'holder')
    host.lab.poll(lambda: 'READ' in host.read('/proc/locks'), what='the lock on the second byte')
    host.lab.sleep(0.5)
    assert 'locked' not in waiter.text()
    return waiter


@pytest.mark.release
def test_killed_lock_waiter_exits_at_once_and_its_process_keeps_other_locks(lab):
    cluster = Cluster(lab, agent_timeout=2)
    filesystem = gfs2.Gfs2(cluster).start()
    first, second, third = lab.hosts.values()
    holder = spawn_and_wait_for_output(first, f'plocks hold {FILE} 1', 'holds 1')
    waiter = start_lock_waiter(second)

    # execve() kills the waiting thread. The thread must exit at once, although its cancel request
    # cannot be delivered without quorum.
    lab.network.partition([1], [2], [3])
    waiter.kill(signal.SIGUSR2)
    lab.wait_until(lambda: 'replaced' in waiter.text(), 0.5, 'the waiting thread to exit')
    lab.network.heal()
    kill_jobs(holder)
    kill_jobs(spawn_and_wait_for_output(third, f'holder posix {FILE}', 'locked'))
    assert third.try_run(f'exec holder second {FILE}')[0], 'the owner has lost its other lock'

    kill_jobs(waiter)
    lab.poll(lambda: not third.try_run(f'exec holder second {FILE}')[0], what='the unlock')
    filesystem.finish()


@pytest.mark.release
@pytest.mark.lab(hosts=2, portable=False)
def test_number_of_posix_locks_is_limited_for_each_node(lab):
    filesystem = gfs2.Gfs2(Cluster(lab)).start()
    first, second = lab.hosts.values()
    # Spread the locks over many files, which is faster than taking them all on one.
    holders = [spawn_and_wait_for_output(first, f'plocks hold {FILE}{number} 1000', 'holds')
               for number in range(17)]
    assert holders[-1].text() == 'holds 384: No locks available'
    kill_jobs(spawn_and_wait_for_output(second, f'plocks hold {FILE} 10', 'holds 10'), *holders)
    kill_jobs(spawn_and_wait_for_output(first, f'plocks hold {FILE}0 10', 'holds 10'))
    filesystem.finish()


@pytest.mark.release
@pytest.mark.lab(**filesystems.needs(1), software=[ping_pong.SOFTWARE])
def test_ping_pong_finds_coherent_data(lab):
    cluster = Cluster(lab)
    mounts = Filesystems(cluster, 1).mkfs()
    mounts.join()
    mounts.mount()
    for read_write in False, True:
        print(f'read_write={read_write}: '
              f'{ping_pong.measure_lock_rate(cluster, read_write):.0f} locks/s')
    mounts.unmount()
