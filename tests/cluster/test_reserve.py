# SPDX-License-Identifier: GPL-2.0-only
"""Fencing with persistent reservations, and the expiry of a fenced node's lease.

Times are in seconds.
"""

import re
import signal

import pytest

from stack import reserve
from stack.reserve import (PATH_TIMEOUT, RESET, WATCHDOG, ReserveCluster, powered_off_log_pattern,
                           storage_fenced_log_pattern)
from stack.san import CLUSTER_NETWORK, DISK_MIB, PATHS

pytestmark = pytest.mark.lab(**reserve.NEEDS)

one_disk = pytest.mark.lab(disk_size=DISK_MIB)

FRAME_DELAY = 0.0001
COMPLETED_COMMANDS = '/sys/block/sd*/device/iodone_cnt'


def fence_node_with_delayed_write(lab, cluster, seconds):
    """Isolate node 3 while the target holds one of its writes. Return the start time."""
    san = cluster.san
    cluster.write()
    cluster.scribble(3)
    start = lab.now()
    san.hold(3)
    san.wait_held_write(3, start)
    cluster.isolate(3)
    lab.sleep(seconds)
    assert san.target_log_times('preempts .*', start)
    assert not cluster.find_log_time(1, 'fence-complete 3', start), \
        'the fence completed before the held write'
    san.hold(0)
    lab.poll(lambda: san.write_times(3, start + seconds), what='the held write to reach the disk')
    return start


@one_disk
def test_fence_waits_for_a_write_pending_in_the_scsi_target(lab):
    """A fence waits for any write of the victim that is pending in the target (reserve.rst, R2)."""
    cluster = ReserveCluster(lab).start()
    # Log in again, as after SAN maintenance, so that the target sees new sessions.
    for path in PATHS:
        cluster.san.log_out(3, path)
        cluster.san.log_in([3], path)
        cluster.wait_unfence([3], '^complete.*through 2 paths$')
        cluster.wait_all_paths(3)
    start = fence_node_with_delayed_write(lab, cluster, 4)
    cluster.wait_lines([1, 2])
    cluster.check_fenced(3, start)


@pytest.mark.release
def test_preemption_without_a_reply_does_not_complete_the_fence(lab):
    """The survivor loses its paths while its preemption waits for a write (reserve.rst, R2)."""
    cluster = ReserveCluster(lab).start()
    since = lab.cursor()

    def interrupt_preemption():
        lab.wait_for(r'^lab \d+: preempts', cluster.san.target.nodeid, 'kernel', since)
        lab.network.disconnect(1, *PATHS)
        lab.sleep(PATH_TIMEOUT)
        lab.network.disconnect(1)

    lab.loop.spawn(interrupt_preemption)
    start = fence_node_with_delayed_write(lab, cluster, 2 * PATH_TIMEOUT)
    cluster.wait_logged(1, 'fence-result 3 .*writes cannot be aborted', start)
    lab.sleep(10)
    assert not cluster.find_log_time(1, 'fence-complete 3', start)
    cluster.wait_all_paths(1, 2)
    lab.hosts[1].run('vcsctl fence confirm lab 3 --yes')
    cluster.wait_lines([1, 2])


@pytest.mark.lab(hosts=3)
def test_exactly_one_of_two_nodes_survives_a_partition(lab):
    """If two nodes fence each other, at most one succeeds (reserve.rst, R4)."""
    cluster = ReserveCluster(lab).start(options='two_node = 1')
    cluster.write()
    # In the second round, the node with the shorter fence delay has lost its disks, but can still
    # reach a power switch.
    for winner, loser, paths in (1, 2, ()), (2, 1, PATHS):
        cluster.cluster[loser].start_fenced()
        cluster.scribble(loser)
        start = cluster.isolate(loser, *paths)
        exited = lab.hosts[loser].wait_exit(10)
        off = cluster.wait_logged(winner, powered_off_log_pattern(loser), start)
        fenced = cluster.check_fenced(loser, start)
        requested = cluster.find_log_time(winner, 'provider .*(fenced|pre-quorum fence)', start)
        written = cluster.wait_lines_after([winner], fenced)
        assert lab.meets_time_limit(written - requested, reserve.WRITES_AFTER_VIEW)
        assert exited < off and lab.meets_time_limit(off - fenced, reserve.OFF_AFTER_FENCE)
        cluster.join(loser, options='two_node = 1')
        cluster.write(loser)


@pytest.mark.slow
@pytest.mark.lab(hosts=3, disk_size=DISK_MIB)
def test_survivor_with_one_path_keeps_its_lease_during_a_slow_preempt(lab):
    """The survivor has no peer left, so only the disk can renew its lease (reserve.rst, R6)."""
    cluster = ReserveCluster(lab)
    cluster.connect(paths=PATHS[:1])
    cluster.configure(cluster.nodeids, 'two_node = 1')
    cluster.up()
    cluster.start_dlmd()
    cluster.write()
    cluster.scribble(2)
    start = lab.now()
    cluster.san.hold(2)
    cluster.san.wait_held_write(2, start)
    lab.hosts[2].kill()
    lab.sleep(12)
    cluster.san.hold(0)
    cluster.wait_lines([1])
    cluster.check_fenced(2, start)
    cluster.verify_synced_writes(1)


@pytest.mark.slow
@one_disk
def test_restarted_nodes_fence_the_absent_node(lab):
    cluster = ReserveCluster(lab).start()
    cluster.write()
    for nodeid in 1, 2:
        lab.hosts[nodeid].kill()
    start = cluster.isolate(3)
    cluster.scribble(3)
    cluster.join(1, 2, options='wait_for_all = 0')
    cluster.write(1, 2)
    cluster.check_fenced(3, start)
    cluster.wait_logged(1, powered_off_log_pattern(3), start)
    assert len(cluster.san.keys()) == 4, 'keys of earlier incarnations are still registered'


def start_with_corosync(lab):
    cluster = ReserveCluster(lab)
    cluster.cluster.options = 'disks=' + '+'.join(map(cluster.san.wwid, cluster.san.disks))
    cluster.connect()
    cluster.cluster.form()
    cluster.wait_unfence(cluster.nodeids, '^degraded.*through 4 paths; but without a watchdog')
    return cluster


@pytest.mark.release
@pytest.mark.lab(providers=['userbridge'], dlm=False)
def test_key_of_an_absent_node_does_not_block_a_join_with_corosync(lab):
    """Without a nodelist, node 3's key could be mistaken for a foreign key (reserve.rst, R7)."""
    cluster = start_with_corosync(lab)
    # Node 3 is in no group, so it is not fenced.
    lab.hosts[3].kill()
    cluster.cluster.wait_members([1, 2])
    cluster.cluster.leave(2)
    assert cluster.keys_of(3) and not cluster.keys_of(2)
    cluster.cluster.join(2)
    cluster.wait_unfence([2], '^degraded.*through 4 paths')


@pytest.mark.release
@pytest.mark.lab(providers=['userbridge'])
def test_node_is_fenced_with_corosync(lab):
    cluster = start_with_corosync(lab)
    cluster.start_dlmd()
    cluster.write(1, 3)
    cluster.scribble(3)
    start = cluster.isolate(3)
    cluster.wait_logged(1, storage_fenced_log_pattern(3), start)
    cluster.check_fenced(3, start)
    cluster.wait_lines([1])
    cluster.verify_synced_writes(1)


def fence_on_fifty_disks(lab):
    """Isolate node 3. Return the cluster, and the time from the new view to the storage fence."""
    cluster = ReserveCluster(lab).start()
    cluster.mount()
    start = cluster.isolate(3)
    after_view = (cluster.wait_logged(1, storage_fenced_log_pattern(3), 0) -
                  cluster.find_log_time(1, 'member-failed 3', 0))
    preemptions = cluster.san.preemption_times(3, 0)
    assert len(preemptions) == 50
    in_target = max(preemptions) - min(cluster.san.target_log_times('preempts .*', start))
    print(f'the preemptions took {in_target * 1000:.1f} ms in the target; '
          f'the fence completed {after_view * 1000:.1f} ms after the new view')
    return cluster, after_view


@pytest.mark.release
@pytest.mark.lab(disk_size=50 * DISK_MIB)
def test_fifty_disks_are_fenced_in_parallel(lab):
    cluster, after_view = fence_on_fifty_disks(lab)
    cluster.check_fenced(3, 0)
    assert lab.meets_time_limit(after_view, 0.2)


@pytest.mark.release
@pytest.mark.lab(disk_size=50 * DISK_MIB, mode='realtime')
def test_fifty_disks_are_fenced_in_real_time(lab):
    """Measure the time from the new view to the fence. Run with --capture=no to see it."""
    fence_on_fifty_disks(lab)


# The lease


@pytest.mark.slow
@one_disk
def test_outage_of_cluster_network_or_san_reboots_no_node(lab):
    cluster = ReserveCluster(lab).start()
    cluster.mount()
    cluster.start_writers(pause_ms=2000)
    start = lab.now()
    for networks in (CLUSTER_NETWORK,), PATHS:
        for nodeid in cluster.nodeids:
            lab.network.disconnect(nodeid, *networks)
        lab.sleep(90)
        lab.network.heal()
        cluster.wait_all_paths()
        lab.sleep(40)
        cluster.wait_lines(cluster.nodeids)
    assert not cluster.find_log_time(1, 'fence-request', start)


@pytest.mark.slow
@one_disk
def test_node_without_a_watchdog_is_never_declared_off(lab):
    """Without a watchdog, a node can only be storage-fenced (reserve.rst, R6)."""
    cluster = ReserveCluster(lab).start(watchdog=False)
    cluster.wait_unfence([3], '^degraded.*without a watchdog')
    cluster.write()
    start = cluster.isolate(3, *PATHS)
    cluster.wait_logged(1, 'fence-result 3 .*the node has no watchdog', start)
    cluster.wait_lines([1, 2])
    lab.sleep(30)
    assert not cluster.find_log_time(1, powered_off_log_pattern(3), start)
    assert lab.hosts[3].state == 'up'

    # Node 3 is still running, so the other nodes must not release the reservation when they leave.
    lab.run_on_all('killall writers; until umount -a -t gfs2; do usleep 100000; done', [1, 2])
    cluster.down(1, 2)
    cluster.scribble(3)
    lab.network.disconnect(3, CLUSTER_NETWORK)
    lab.hosts[3].wait_exit(30)
    assert cluster.san.keys()
    assert not cluster.san.write_times(3, start + 2)


@pytest.mark.slow
@pytest.mark.lab(dlm=False, disk_size=DISK_MIB)
def test_watchdog_is_not_fed_without_the_lease(lab):
    """A node that cannot renew its lease stops feeding its watchdog (reserve.rst, R6).

    The kernel reboots before softdog fires, so check softdog's remaining time instead.
    """
    cluster = ReserveCluster(lab)
    cluster.connect()
    cluster.up()
    cluster.wait_unfence(cluster.nodeids, '^complete.*through 2 paths$')
    lab.sleep(2 * WATCHDOG)
    start = cluster.isolate(3, *PATHS)
    lab.sleep(WATCHDOG - 2)
    # A second vcs-watchdogd must not open the device, because open() would ping the watchdog.
    lab.hosts[3].run('! vcs-watchdogd -f')
    expires = re.search(r'softdog_fire.*\n.*\[in (\d+) to', lab.hosts[3].read('/proc/timer_list'))
    assert lab.now() + int(expires[1]) / 1e9 - start <= RESET
    assert lab.hosts[3].wait_exit(10) - start <= RESET


@pytest.mark.slow
@pytest.mark.lab(dlm=False, disk_size=DISK_MIB)
def test_watchdog_resets_the_node_unless_watchdogd_restarts_in_time(lab):
    """The watchdog resets the node unless vcs-watchdogd is restarted in time (reserve.rst, R6)."""
    cluster, host = ReserveCluster(lab), lab.hosts[3]
    cluster.connect()
    cluster.up()
    cluster.wait_unfence([3], '^complete')
    cluster.watchdogd[3].kill(signal.SIGTERM)
    lab.wait_for('not exiting until this node has left', 3, 'watchdogd')
    lab.sleep(2 * WATCHDOG)
    reserve.kill_and_wait(cluster.watchdogd[3])
    lab.sleep(WATCHDOG / 2)
    successor = reserve.start_watchdogd(host)
    lab.sleep(2 * WATCHDOG)
    cluster.expect_failure(3)
    reserve.kill_and_wait(successor)
    host.wait_exit(RESET)

    # A restarted vcs-watchdogd disarms the watchdog if the node has left in the meantime.
    reserve.kill_and_wait(cluster.watchdogd[2])
    cluster.down(2)
    reserve.start_watchdogd(lab.hosts[2])
    lab.sleep(2 * WATCHDOG)


@pytest.mark.slow
@one_disk
def test_longest_allowed_failure_timeout_does_not_expire_the_survivors_leases(lab):
    """The longest allowed failure timeout must cover a coordinator failure during an array stall.

    A longer failure timeout must be refused.
    """
    cluster = ReserveCluster(lab)
    cluster.connect()
    cluster.configure(cluster.nodeids, 'heartbeat = 1000\ndead_threshold = 8')
    cluster.up()
    cluster.wait_unfence(cluster.nodeids, '^pending: .*: failure detection takes 8000 ms, but')
    assert not cluster.san.keys()
    cluster.down()
    cluster.configure(cluster.nodeids, 'heartbeat = 1000\ndead_threshold = 4')
    cluster.up()
    cluster.start_dlmd()
    cluster.write()
    cluster.san.target.pause(clock_runs=True, keep_frames=True)
    lab.sleep(2 + lab.rng.random())
    lab.hosts[1].kill()
    lab.sleep(13)
    cluster.san.target.resume()
    cluster.wait_lines([2, 3])


@pytest.mark.release
@one_disk
def test_lease_starts_when_the_probe_is_sent_not_when_it_completes(lab):
    """A renewed lease runs from when the probe was sent, not from the reply (reserve.rst, R6).

    The target stalls for 4 s. Node 3 gets the late replies, but can send no new request.
    """
    if lab.mode != 'virtual':
        pytest.skip('FRAME_DELAY needs virtual time')
    cluster = ReserveCluster(lab).start()
    for nodeid in 1, 2:
        lab.network.disconnect(nodeid, CLUSTER_NETWORK)
    start = cluster.isolate(3)
    cluster.san.target.pause(keep_frames=True)
    lab.sleep(4)
    assert 'does not respond' in lab.hosts[3].read(reserve.UNFENCE_DETAIL)
    replies = lab.hosts[3].read(COMPLETED_COMMANDS)
    cluster.san.target.resume()
    lab.sleep(FRAME_DELAY)
    cluster.isolate(3, *PATHS)
    lab.sleep(0.6)
    assert lab.hosts[3].read(COMPLETED_COMMANDS) != replies
    assert lab.hosts[3].wait_exit(10) - start <= RESET + 0.5


@one_disk
def test_exclusive_service_moves_only_when_its_node_is_off(lab):
    """Node 3 does a forced leave, so the others cannot know whether its service has stopped."""
    cluster = ReserveCluster(lab).start()
    for nodeid in 3, 1:
        lab.hosts[nodeid].spawn('exec vcsctl run --group g -- sh -c "echo runs; sleep 1000"', 'run')
        lab.sleep(1)
    start, since = lab.now(), lab.cursor()
    cluster.expect_failure(3)
    lab.hosts[3].start('vcsctl cluster leave lab --force --yes')
    lab.wait_for('^runs$', 1, 'run', since)
    assert lab.hosts[3].state == 'off'
    cluster.check_declared_off(1, 3, start)


@pytest.mark.slow
@one_disk
def test_fence_without_quorum_waits_for_the_lease_to_expire(lab):
    """Nodes 2 and 3 fail, and node 2 returns. Node 3 must be off before a view can exclude it."""
    cluster = ReserveCluster(lab).start()
    start = lab.now()
    for nodeid in 2, 3:
        lab.hosts[nodeid].kill()
    cluster.connect(2)
    lab.hosts[2].start('vcsctl cluster up lab')
    off = cluster.wait_logged(1, 'fence-result 3 node ?1 power-fenced the node', start)
    assert off - max(cluster.san.preemption_times(3, start)) > RESET


@pytest.mark.slow
@pytest.mark.lab(hosts=6, disk_size=DISK_MIB)
def test_victim_is_declared_off_although_the_fencing_node_fails(lab):
    """Node 1 preempts node 3's key, then dies. Node 2 must declare node 3 off (reserve.rst, R6)."""
    cluster = ReserveCluster(lab).start()
    cluster.mount()
    start = cluster.isolate(3)
    cluster.wait_logged(2, 'fence-result 3 node ?1 .*preempted', start)
    lab.hosts[1].kill()
    cluster.check_declared_off(2, 3, start)


@pytest.mark.slow
@one_disk
def test_node_that_has_left_is_not_reset_by_its_watchdog(lab):
    cluster = ReserveCluster(lab).start()
    lab.hosts[3].run('vcsctl cluster down lab && vcsctl cluster up lab')
    cluster.wait_unfence([3], '^complete.*through 2 paths$')
    # Now all nodes leave while the cluster network is down, so no leave is acknowledged.
    for nodeid in cluster.nodeids:
        lab.network.disconnect(nodeid, CLUSTER_NETWORK)
    lab.run_on_all('''vcsctl cluster down lab; killall vcs-pathd vcs-watchdogd
        until rmmod vcs_reserve; do usleep 100000; done''', cluster.nodeids, 120)
    lab.network.disconnect(3, CLUSTER_NETWORK, *PATHS)
    lab.sleep(2 * WATCHDOG)
    assert len(cluster.san.keys()) == 6, 'a node removed the key that is needed to fence it'
