# SPDX-License-Identifier: GPL-2.0-only
"""POSIX locks and flock() on GFS2, and what "vcsctl lock list" reports about them."""

import json
import signal

import pytest

from stack import gfs2
from stack.cluster import Cluster

pytestmark = pytest.mark.lab(**gfs2.NEEDS)

FILE = f'{gfs2.MOUNT_POINT}/held'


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
    lab.wait_until(lambda: text in job.text(), what=f'"{text}" from {job.command}')


def start_lock_holder(node, kind):
    holder = node.host.spawn(f'exec holder {kind} {FILE}', 'holder')
    wait_output(node.lab, holder, 'locked')
    return holder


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
    assert wait_lock_listed(cluster[1], 'posix', nodeid=1, command='holder')['path'] == FILE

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
    reader = lab.hosts[2].start(f'exec cat {gfs2.MOUNT_POINT}/own1')
    wait_lock_listed(filesystem.cluster[2], 'inode', nodeid=2, command='cat')
    wait_lock_listed(filesystem.cluster[1], 'inode')
    lab.disk.release(1)
    reader.result()
    filesystem.stop_writers()


def test_holders_and_waiters_are_tracked_and_listed(lab):
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start()
    check_waiters_after_close_and_kill(lab, cluster)
    check_killed_waiter_thread_keeps_other_lock(lab, cluster)
    check_flock_is_listed(cluster)
    check_inode_lock_wait_is_listed(lab, filesystem)
    assert 'No process is waiting' in lab.hosts[1].run('exec vcsctl lock list')
    cluster[1].dlmd.kill(signal.SIGSTOP)
    assert 'vcs-dlmd is not responding' in lab.hosts[1].run('exec vcsctl lock list')
    cluster[1].dlmd.kill(signal.SIGCONT)
    filesystem.finish()


def test_posix_lock_stays_exclusive_through_reloads_and_a_failure(lab):
    def wait_increments():
        lab.wait_for(r'^\d+$', None, 'counter', lab.cursor(), timeout=90, count=30)

    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start()
    counters = [host.spawn(f'exec counter {gfs2.MOUNT_POINT}/count', 'counter')
                for host in lab.hosts.values()]
    for nodeid in cluster.nodeids:
        lab.wait_for(r'^\d+$', nodeid, 'counter')
    wait_increments()
    for nodeid in () if lab.needs.kernel_dlm else (1, 2):
        gfs2.reload_dlmd(cluster[nodeid])
        wait_increments()
    since = lab.cursor()
    lab.hosts[3].kill()
    cluster.wait_fenced(3, since)
    wait_increments()

    values = [event.text for event in lab.events.find(r'^\d+$', source='counter')]
    assert len(set(values)) == len(values), 'two nodes held the lock at once'
    kill_jobs(*counters[:2])
    filesystem.finish(1, 2)
