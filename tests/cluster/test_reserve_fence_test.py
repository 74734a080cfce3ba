# SPDX-License-Identifier: GPL-2.0-only
""""vcsctl fence test" with reservations and a watchdog. Times are in seconds."""

import re

import pytest

from stack import configuration, reserve
from stack.reserve import WATCHDOG, ReserveCluster
from stack.san import DISK_MIB

pytestmark = pytest.mark.lab(**reserve.NEEDS | {'dlm': False, 'disk_size': DISK_MIB})

TOO_SLOW = '/var/lib/vcs/watchdog-too-slow'
PASSED = 'the fence test passed and was recorded'


def simulate_slow_watchdog(cluster, nodeid, factor):
    """Simulate a watchdog that fires after factor times its timeout. Call this before the join."""
    reserve.kill_and_wait(cluster.watchdogd[nodeid])
    cluster.lab.hosts[nodeid].spawn(
        f'WATCHDOG_FACTOR={factor} LD_PRELOAD={reserve.PRELOAD} exec vcs-watchdogd -f', 'watchdogd')


def join_cluster_and_set_up_ssh(cluster):
    cluster.up()
    cluster.wait_unfence(cluster.nodeids, '^(complete|degraded)')
    cluster.lab.hosts[1].put('/usr/bin/ssh', configuration.SSH, 0o755)
    for node in cluster.cluster:
        node.host.start(configuration.SSHD)


def start_fence_test(cluster, nodeid, options=''):
    cluster.expect_failure(nodeid)
    return cluster.lab.hosts[1].spawn(f'exec vcsctl fence test lab {nodeid} --yes {options}',
                                      'fence-test')


def assert_fence_test_passes(cluster, nodeid, options=''):
    lab, start, since = cluster.lab, cluster.lab.now(), cluster.lab.cursor()
    job = start_fence_test(cluster, nodeid, options)
    last_ping = lab.wait_for('waiting for the watchdog', nodeid, 'watchdogd', since).time
    assert ' gfs2 ' not in lab.hosts[nodeid].read('/proc/mounts')
    reset = lab.hosts[nodeid].wait_exit()
    assert b'softdog: Initiating' in lab.hosts[nodeid].console.read_bytes()
    lab.wait_for('to respond to ping again', 1, 'fence-test', since)
    cluster.boot(nodeid)
    lab.hosts[nodeid].start(configuration.SSHD)
    output = job.result(120)
    print(output)
    assert PASSED in output
    measured = float(re.search(r'the watchdog reset .* after (\S+) s', output)[1])
    assert measured == pytest.approx(reset - last_ping, abs=0.35)
    assert cluster.check_declared_off(1, nodeid, start)[0] > reset


def assert_fence_test_fails(job, pattern):
    assert job.wait(120) == 1, job.text()
    assert re.search(f'FAILED: {pattern}', job.text()), job.text()
    assert PASSED not in job.text()


def has_passed_fence_test(lab, nodeid):
    report = lab.hosts[1].try_run('exec vcsctl check lab', 120)[1]
    return re.search(rf'^(OK|WARN) +node ?{nodeid} +reservations: ', report, re.M)[1] == 'OK'


@pytest.mark.slow
def test_fence_test_fails_if_the_watchdog_takes_twice_its_timeout(lab):
    """The fence test detects a watchdog that resets the node too late (reserve.rst, R6)."""
    cluster, host = ReserveCluster(lab), lab.hosts[3]
    cluster.connect()
    join_cluster_and_set_up_ssh(cluster)
    assert not has_passed_fence_test(lab, 3)
    assert_fence_test_passes(cluster, 3)
    assert has_passed_fence_test(lab, 3)

    cluster.connect(3)
    simulate_slow_watchdog(cluster, 3, factor=2)
    cluster.up(3)
    cluster.wait_unfence([3], '^complete')
    job = start_fence_test(cluster, 3)
    lab.wait_for('the watchdog is too slow', 3, 'watchdogd')
    host.run(f'test -e {TOO_SLOW}')
    assert_fence_test_fails(
        job, rf'the watchdog reset .* after {2 * WATCHDOG}\.\d s.* delete {TOO_SLOW}')
    assert not has_passed_fence_test(lab, 3)


@pytest.mark.release
def test_fence_test_fails_if_the_node_itself_found_its_watchdog_too_slow(lab):
    cluster = ReserveCluster(lab)
    cluster.connect()
    join_cluster_and_set_up_ssh(cluster)
    job = start_fence_test(cluster, 3)
    lab.wait_for('to respond to ping again', 1, 'fence-test', timeout=60)
    cluster.boot(3)
    lab.hosts[3].run(f'mkdir -p /var/lib/vcs; touch {TOO_SLOW}')
    lab.hosts[3].start(configuration.SSHD)
    assert_fence_test_fails(job, '.* found that its watchdog is too slow')


@pytest.mark.release
def test_node_with_a_dead_watchdog_reboots_and_rejoins_without_it(lab):
    """A watchdog that has failed a fence test is not used after the next join (reserve.rst, R6)."""
    cluster, host = ReserveCluster(lab), lab.hosts[3]
    cluster.connect()
    simulate_slow_watchdog(cluster, 3, factor=100)
    join_cluster_and_set_up_ssh(cluster)
    start, job = lab.now(), start_fence_test(cluster, 3)
    lab.wait_for('the watchdog is too slow', 3, 'watchdogd')
    host.run(f'test -e {TOO_SLOW}')
    assert_fence_test_fails(job, 'the watchdog did not reset')
    cluster.check_declared_off(1, 3, start)

    # The lab's hosts lose their files when they reboot, so recreate the TOO_SLOW file.
    cluster.connect(3)
    host.run(f'mkdir -p /var/lib/vcs; touch {TOO_SLOW}')
    cluster.up(3)
    cluster.wait_unfence([3], '^degraded.*without a watchdog.*failed a fence test')


@pytest.mark.release
def test_node_without_a_watchdog_is_only_storage_fenced(lab):
    cluster = ReserveCluster(lab)
    cluster.connect(watchdog=False)
    join_cluster_and_set_up_ssh(cluster)
    start = lab.now()
    output = start_fence_test(cluster, 3).result(120)
    assert 'has no watchdog' in output and PASSED in output and 'fence confirm' in output
    cluster.check_fenced(3, start)
    lab.hosts[3].wait_exit()
    lab.hosts[1].run('vcsctl fence confirm lab 3 --yes')
    cluster.connect(3, watchdog=False)
    cluster.up(3)
    cluster.wait_unfence([3], '^degraded')


@pytest.mark.release
@pytest.mark.lab(hosts=3, dlm=True)
def test_fence_test_passes_on_two_nodes_with_gfs2_and_power_fence_devices(lab):
    cluster = ReserveCluster(lab)
    cluster.connect()
    cluster.configure(cluster.nodeids, 'two_node = 1')
    join_cluster_and_set_up_ssh(cluster)
    cluster.start_dlmd()
    cluster.mount()
    cluster.start_writers(1, lines=2000)
    lab.hosts[1].put(configuration.FENCE_CONF, configuration.fence_conf(1, 2), 0o600)
    assert_fence_test_passes(cluster, 2, '--device reserve')
    cluster.wait_lines([1])


@pytest.mark.release
def test_fence_test_fails_if_a_fallback_method_fences_the_node(lab):
    cluster = ReserveCluster(lab)
    cluster.connect()
    join_cluster_and_set_up_ssh(cluster)
    for node in cluster.cluster.select([1, 2]):
        node.start_fenced()
    job = start_fence_test(cluster, 3, '-d reserve')
    lab.wait_for('waiting for the watchdog', 3, 'watchdogd')
    lab.sleep(WATCHDOG - 1)
    cluster.san.target.pause(keep_frames=True)
    assert_fence_test_fails(job, 'node ?3 was fenced by "upcall"')


@pytest.mark.release
def test_fence_test_fails_on_an_early_reset_or_the_loss_of_another_node(lab):
    cluster = ReserveCluster(lab)
    cluster.connect()
    join_cluster_and_set_up_ssh(cluster)
    job = start_fence_test(cluster, 3)
    lab.wait_for('waiting for the watchdog', 3, 'watchdogd')
    lab.sleep(2)
    lab.hosts[3].kill()
    lab.wait_for('considers node ?3 powered off', 1, 'fence-test')
    cluster.down(2)
    assert_fence_test_fails(job, 'node ?3 went down after 2')
    assert_fence_test_fails(job, 'node ?2 dropped out')
