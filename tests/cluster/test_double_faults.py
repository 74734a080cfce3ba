# SPDX-License-Identifier: GPL-2.0-only
"""A second fault hits the shortcuts: permits, death notices, wide batches and bisection."""

import pytest

from stack import gfs2
from stack.cluster import Cluster

pytestmark = [pytest.mark.slow, pytest.mark.lab(**gfs2.NEEDS, providers=['cman'], portable=False)]

COUNTER = f'{gfs2.MOUNT_POINT}/count'


def start_counter(host):
    """Increment a synced number under a POSIX lock, and wait for the first increment."""
    job = host.spawn(f'exec counter {COUNTER}', 'counter')
    wait_increments(host.lab, host.nodeid, count=1)
    return job


def wait_increments(lab, *nodeids, count=5):
    since = lab.cursor()
    for nodeid in nodeids:
        lab.wait_for(r'^\d+$', nodeid, 'counter', since, count=count)


def verify_counter(host, *jobs):
    """A number appears twice if two nodes held the lock, or if a synced write was lost."""
    for job in jobs:
        job.kill()
        job.wait()
    values = [int(event.text) for event in host.lab.events.find(r'^\d+$', source='counter')]
    assert len(set(values)) == len(values)
    assert int(host.run(f'cat {COUNTER}')) >= max(values)


def test_promises_do_not_pass_to_a_node_that_takes_the_place_of_another(lab):
    """Node 1 locks without messages, while its only peer changes from node 2 to node 3."""
    filesystem = gfs2.Gfs2(Cluster(lab)).start(1, 2)
    first = start_counter(lab.hosts[1])
    unmount, mount = filesystem.start_unmount(2), filesystem.start_mount(3)
    unmount.result(), mount.result()
    third = start_counter(lab.hosts[3])
    wait_increments(lab, 1, 3, count=20)
    verify_counter(lab.hosts[3], first, third)


def test_permits_that_are_delayed_into_a_recovery_do_not_count(lab):
    cluster = Cluster(lab)
    gfs2.Gfs2(cluster).start()
    jobs = [start_counter(host) for host in lab.hosts.values()]
    lab.network.block_port(gfs2.DLM_PORT, (1, 2), (2, 1))
    lab.sleep(0.05)
    cluster.kill_and_wait_fenced(3)
    lab.sleep(0.1)
    lab.network.heal()
    wait_increments(lab, 1, 2, count=20)
    verify_counter(lab.hosts[1], *jobs[:2])


def test_writes_of_a_panicked_node_land_before_its_lock_is_granted(lab):
    cluster = Cluster(lab, agent_timeout=2)
    gfs2.Gfs2(cluster).start()
    lab.sleep(1.1)
    start_counter(lab.hosts[1])
    lab.disk.hold(1)
    lab.poll(lambda: lab.disk.held_writes(1), what='a write to be delayed')
    lab.power.set_mode('failing', target=1)
    since = lab.cursor()
    jobs = [lab.hosts[nodeid].spawn(f'exec counter {COUNTER}', 'counter') for nodeid in (2, 3)]
    lab.hosts[1].end_kernel()
    cluster[2].wait_kernel_message('announced a panic', since)
    lab.sleep(0.5)
    assert not lab.events.find(r'^\d+$', source='counter', since=since)
    lab.disk.release(1)
    lab.power.set_mode('normal')
    wait_increments(lab, 2, 3)
    verify_counter(lab.hosts[2], *jobs)


def test_leader_panics_during_a_flood_of_wide_batches(lab):
    cluster = Cluster(lab)
    gfs2.Gfs2(cluster).start()
    lab.sleep(1.1)
    lab.network.set_rate(100)
    jobs = [start_counter(host) for host in lab.hosts.values()]
    floods = [lab.hosts[nodeid].spawn('exec flood 2 600 900 64', 'flood') for nodeid in (2, 3)]
    lab.sleep(0.05)
    assert all(job.running for job in floods)
    lab.hosts[1].end_kernel()
    assert len({job.result().split()[2] for job in floods}) == 1, 'the orders differ'
    wait_increments(lab, 2, 3)
    cluster.wait_members([2, 3])
    verify_counter(lab.hosts[2], *jobs[1:])


def test_first_mounter_panics_and_then_the_node_that_replays_its_journal(lab):
    """Node 3 has only the first mounter's word that the journals may be bisected."""
    cluster = Cluster(lab, votes={3: 3})
    filesystem = gfs2.Gfs2(cluster).start()
    lab.sleep(1.1)
    jobs = [start_counter(host) for host in lab.hosts.values()]
    for nodeid in 1, 2:
        filesystem.create_file_only_in_journal(nodeid)
    # Whichever node gets the journal, its replay cannot end.
    for nodeid in 2, 3:
        lab.disk.hold(nodeid)
    since = lab.cursor()
    lab.hosts[1].end_kernel()
    lab.wait_for('jid=0: Looking at journal', None, 'kernel', since)
    lab.hosts[2].end_kernel()
    for nodeid in 2, 3:
        lab.disk.release(nodeid)
    wait_increments(lab, 3)
    assert filesystem.verify_synced_writes(3) == 2
    verify_counter(lab.hosts[3], jobs[2])
