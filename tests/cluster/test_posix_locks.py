# SPDX-License-Identifier: GPL-2.0-only
"""POSIX locks and flock() on GFS2, and what "vcsctl lock list" reports about them."""

import json
import signal

import pytest

from stack import filesystems, gfs2, ping_pong
from stack.cluster import Cluster
from stack.filesystems import Filesystems
from stack.gfs2 import MOUNT_POINT

pytestmark = pytest.mark.lab(**gfs2.NEEDS)

FILE = f'{MOUNT_POINT}/held'
IMAGES = 150


def find_lock(node, kind, **process):
    """Return a lock with a holder or waiter that matches all fields of `process`, or None."""
    return next((lock for lock in json.loads(node.host.run('exec vcsctl lock list -j'))
                 if lock['lock'] == kind and any(process.items() <= entry.items()
                                                 for entry in lock['waiters'] + lock['holders'])),
                None)


def wait_lock_listed(node, kind, **process):
    lock = node.lab.poll(lambda: find_lock(node, kind, **process), 60,
                         f'"vcsctl lock list" on {node.host.name} to list {process}')
    node.lab.note(node.host.run('exec vcsctl lock list'))
    return lock


def wait_output(lab, job, text):
    lab.wait_until(lambda: text in job.text(), 120, f'"{text}" from {job.command}')


def spawn_until(host, command, text):
    job = host.spawn(f'exec {command}', 'locks')
    wait_output(host.lab, job, text)
    return job


def start_lock_holder(node, kind):
    return spawn_until(node.host, f'holder {kind} {FILE}', 'locked')


def start_lock_waiter(node, kind):
    """Start the program "holder" on a lock that is already taken, and return the waiting job."""
    waiter = node.host.spawn(f'exec holder {kind} {FILE}', 'holder')
    # vcsctl finds flock() waiters through /proc/PID/syscall, which User-mode Linux lacks.
    named = kind == 'posix' or node.lab.mode == 'qemu'
    wait_lock_listed(node, kind, nodeid=node.nodeid, **({'command': 'holder'} if named else {}))
    return waiter


def kill_jobs(*jobs):
    for job in jobs:
        job.kill()
        job.wait()


def check_waiters_after_close_and_kill(lab, cluster):
    """Verify that a lock wait survives a close() in another thread of the process.

    Also verify that a killed waiter leaves no lock behind.
    """
    holder = start_lock_holder(cluster[1], 'posix')
    closer, killed = start_lock_waiter(cluster[2], 'posix'), start_lock_waiter(cluster[3], 'posix')
    lock = wait_lock_listed(cluster[1], 'posix', nodeid=1, command='holder')
    assert (lock['filesystem'], lock['path'], lock['start'], lock['end']) == ('gfs', FILE, 0, 0)
    assert [waiter['nodeid'] for waiter in lock['waiters']] == [2, 3]
    assert 'seconds' not in lock
    lab.sleep(3)
    assert 3 <= find_lock(cluster[2], 'posix', nodeid=2)['seconds'] < 10

    closer.kill(signal.SIGUSR1)
    wait_output(lab, closer, 'closed')
    kill_jobs(killed, holder)
    wait_output(lab, closer, 'locked')
    kill_jobs(closer)
    kill_jobs(start_lock_holder(cluster[3], 'posix'))


def check_killed_waiter_thread_keeps_other_lock(lab, cluster):
    """Verify that a process keeps its other lock if only its waiting thread is killed."""
    def second_byte_is_free():
        return lab.hosts[3].try_run(f'exec holder second {FILE}')[0] == 0

    holder = start_lock_holder(cluster[1], 'posix')
    waiter = start_lock_waiter(cluster[2], 'posix')
    waiter.kill(signal.SIGUSR2)
    wait_output(lab, waiter, 'replaced')
    lab.poll(lambda: not find_lock(cluster[3], 'posix', nodeid=2), 30, 'the wait to end')
    kill_jobs(holder)
    kill_jobs(start_lock_holder(cluster[3], 'posix'))
    assert not second_byte_is_free()
    kill_jobs(waiter)
    lab.poll(second_byte_is_free, 30, 'the second byte to be unlocked')


def check_flock_is_listed(cluster):
    holder = start_lock_holder(cluster[1], 'flock')
    waiter = start_lock_waiter(cluster[2], 'flock')
    assert wait_lock_listed(cluster[1], 'flock', nodeid=1, command='holder')['path'] == FILE
    kill_jobs(holder, waiter)


def check_inode_lock_wait_is_listed(lab, filesystem):
    """Delay node 1's writeback of a file that node 2 reads, and verify that the wait is listed."""
    filesystem.start_per_node_writers(1)
    lab.disk.hold(1)
    reader = lab.hosts[2].start(f'exec cat {MOUNT_POINT}/own1')
    wait_lock_listed(filesystem.cluster[2], 'inode', nodeid=2, command='cat')
    wait_lock_listed(filesystem.cluster[1], 'inode')
    lab.disk.release(1)
    reader.result()
    filesystem.stop_writers()


def test_holders_and_waiters_are_tracked_and_listed(lab):
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start()
    cluster[1].dlmd.kill(signal.SIGSTOP)
    check_waiters_after_close_and_kill(lab, cluster)
    check_killed_waiter_thread_keeps_other_lock(lab, cluster)
    check_flock_is_listed(cluster)
    check_inode_lock_wait_is_listed(lab, filesystem)
    assert 'No process is waiting' in lab.hosts[1].run('exec vcsctl lock list')
    cluster[1].dlmd.kill(signal.SIGCONT)
    filesystem.finish()


def test_posix_lock_stays_exclusive_through_a_failure(lab):
    def wait_increments():
        lab.wait_for(r'^\d+$', None, 'counter', lab.cursor(), timeout=90, count=30)

    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start()
    counters = [host.spawn(f'exec counter {MOUNT_POINT}/count', 'counter')
                for host in lab.hosts.values()]
    for nodeid in cluster.nodeids:
        lab.wait_for(r'^\d+$', nodeid, 'counter')
    wait_increments()
    cluster.kill_and_wait_fenced(3)
    wait_increments()

    values = [event.text for event in lab.events.find(r'^\d+$', source='counter')]
    assert len(set(values)) == len(values), 'two nodes held the lock at once'
    kill_jobs(*counters[:2])
    filesystem.finish(1, 2)


def test_posix_locks_work_across_mounts_and_failures(lab):
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start(1, 3)
    first, second, third = lab.hosts.values()
    first.run(f'exec plocks compare {MOUNT_POINT}/random /tmp/random 500')

    holders = [spawn_until(first, f'plocks hold {MOUNT_POINT}/many 200', 'holds 200'),
               spawn_until(third, f'plocks hold {FILE} 1', 'holds 1')]
    # These need several messages for a new member, and more than a page in /proc.
    spawn_until(third, f'plocks qemu {MOUNT_POINT}/image {IMAGES}', 'locked')
    filesystem.mount(2)
    pid = first.run('pidof plocks')
    assert first.run(f'exec plocks count {MOUNT_POINT}/many 201') == f'200 {pid}'
    assert second.run(f'exec plocks count {MOUNT_POINT}/many 201') == f'200 -{pid}'

    # An interrupted waiter must not be granted the lock later. Others wait through a recovery.
    interrupted = spawn_until(first, f'plocks alarm {FILE}', 'Interrupted system call')
    waiter = start_lock_waiter(cluster[2], 'posix')
    cluster.kill_and_wait_fenced(3)
    wait_output(lab, waiter, 'locked')

    kill_jobs(waiter, holders[0])
    assert second.run(f'exec plocks count {MOUNT_POINT}/many 200') == '0 0'
    kill_jobs(spawn_until(second, f'plocks hold {FILE} 1', 'holds 1'), interrupted)

    # vcs-guestd can learn what node 3 held, also after another recovery, until node 3 is back.
    paths = ' '.join(f'image.{i}' for i in range(IMAGES))
    inodes = first.run(f'cd {MOUNT_POINT} && stat -c %i {paths}').split()
    rows = [f'3 {inode} {byte} {byte}' for inode in inodes for byte in (101, 201)]
    expected, failed = ['node inode start end', *rows[1:], '3 end'], '/proc/fs/vcs_dlm/gfs.failed'
    assert second.run(f'cat {failed}').splitlines() == expected
    filesystem.unmount(2)
    for block_size in 100, 65536:
        assert first.run(f'dd if={failed} bs={block_size} 2>/dev/null').splitlines() == expected
    assert first.run('stat -c %a /proc/fs/vcs_dlm/gfs.*').split() == ['400', '400']
    assert not second.glob('/proc/fs/vcs_dlm/gfs.*')
    filesystem.rejoin(3)
    assert first.run(f'cat {failed}') == third.run(f'cat {failed}') == 'node inode start end'
    filesystem.finish(1, 3)


def test_sole_user_of_a_file_gets_no_posix_lock_without_quorum(lab):
    gfs2.Gfs2(Cluster(lab)).start()
    kill_jobs(spawn_until(lab.hosts[1], f'holder posix {FILE}', 'locked'))
    since = lab.cursor()
    lab.network.partition([1], [2], [3])
    lab.wait_for('"quorate":false', 1, 'monitor', since)
    holder = lab.hosts[1].spawn(f'exec holder posix {FILE}', 'holder')
    lab.sleep(0.3)
    assert not holder.text(), 'granted without quorum'
    lab.network.heal()
    wait_output(lab, holder, 'locked')


def count_frames(lab):
    return sum(lab.network.count(a, b)[0] for a in lab.nodeids for b in lab.nodeids if a != b)


def lockbench(lab, arguments, nodeids):
    """Return the longest time per call in microseconds, and the number of frames meanwhile."""
    before = count_frames(lab)
    outputs = lab.run_on_all(f'exec lockbench {arguments}', nodeids, 300)
    result = (max(json.loads(text)['us_per_call'] for text in outputs.values()),
              count_frames(lab) - before)
    print(f'lockbench {arguments} on {nodeids}: {result[0]} us per call, {result[1]} frames')
    return result


@pytest.mark.lab(portable=False)
def test_posix_locks_take_no_message_alone_and_one_hop_in_contention(lab):
    filesystem = gfs2.Gfs2(Cluster(lab)).start()
    virtual = lab.mode == 'virtual'
    lab.hosts[2].run(f'touch {FILE}')

    # The file has had another user. The frames are those of the first lock, and heartbeats.
    lockbench(lab, f'pairs {FILE} 1', [1])
    for arguments in f'pairs {FILE} 500', f'sqlite {FILE} 100', f'held {FILE} 100 10000':
        time, frames = lockbench(lab, arguments, [2])
        assert not virtual or (time < 1 and frames < 40), (arguments, time, frames)

    for mode, nodeids in ('ping_pong', [1, 2, 3]), ('ping_pong', [1, 2]), ('mutex', [1, 2, 3]):
        time, _ = lockbench(lab, f'{mode} {FILE} 60 $NODEID {len(nodeids)}', nodeids)
        assert not virtual or 90 < time <= 135, (mode, nodeids, time)
    filesystem.finish()


@pytest.mark.slow
def test_lock_list_names_a_node_that_does_not_answer(lab):
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start()
    jobs = start_lock_holder(cluster[1], 'posix'), start_lock_waiter(cluster[2], 'posix')
    lab.network.block_port(gfs2.DLM_PORT, (3, 1), (1, 3))
    text = lab.hosts[1].run('exec vcsctl lock list 2>&1')
    lab.network.heal()
    assert 'gfs: node 3 does not answer' in text and 'node 2 (' in text, text
    kill_jobs(*jobs)
    filesystem.finish()


@pytest.mark.release
def test_killed_lock_waiter_exits_at_once_and_its_process_keeps_other_locks(lab):
    cluster = Cluster(lab, agent_timeout=2)
    filesystem = gfs2.Gfs2(cluster).start()
    first, _, third = lab.hosts.values()
    holder = spawn_until(first, f'plocks hold {FILE} 1', 'holds 1')
    waiter = start_lock_waiter(cluster[2], 'posix')

    # execve() kills the waiting thread, which must not wait for the other nodes.
    lab.network.partition([1], [2], [3])
    waiter.kill(signal.SIGUSR2)
    lab.wait_until(lambda: 'replaced' in waiter.text(), 0.5, 'the waiting thread to exit')
    lab.network.heal()
    kill_jobs(holder)
    kill_jobs(start_lock_holder(cluster[3], 'posix'))
    assert third.try_run(f'exec holder second {FILE}')[0], 'the owner has lost its other lock'

    kill_jobs(waiter)
    lab.poll(lambda: not third.try_run(f'exec holder second {FILE}')[0], what='the unlock')
    filesystem.finish()


@pytest.mark.release
@pytest.mark.lab(hosts=2, portable=False)
def test_number_of_posix_locks_is_limited_for_each_user(lab):
    filesystem = gfs2.Gfs2(Cluster(lab)).start()
    first, second = lab.hosts.values()
    # The VFS scans the locks of a file, so spread them over many files.
    holders = [spawn_until(first, f'plocks hold {FILE}{number} 950', 'holds')
               for number in range(11)]
    assert holders[-1].text() == 'holds 500: No locks available'
    assert first.run('dmesg').count('gfs: POSIX lock limit reached for user 0') == 1
    first.run(f'chmod 777 {MOUNT_POINT}')
    kill_jobs(spawn_until(first, f"su -s /bin/sh nobody -c 'exec plocks hold {FILE}.other 10'",
                          'holds 10: Success'),
              spawn_until(second, f'plocks hold {FILE} 10', 'holds 10: Success'), *holders)
    kill_jobs(spawn_until(first, f'plocks hold {FILE}0 10', 'holds 10: Success'))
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
