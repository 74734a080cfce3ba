# SPDX-License-Identifier: GPL-2.0-only
"""Nodelist changes that a failure or a power cut interrupts, or that half of the nodes miss."""

import signal

import pytest

from stack import configuration, gfs2
from stack.cluster import Cluster
from test_even_splits import boot_and_start_unit

pytestmark = [pytest.mark.lab(providers=['cman'], portable=False, persistent=True),
              pytest.mark.slow]

CHANGE = 'cluster set lab failure_timeout=1500'


def wait_until_start_is_recorded(lab):
    lab.run_on_all('until [ -s /var/lib/vcs/lab.bootstrapped ]; do sleep 1; done; sync')


def cut_power_during_change(lab, command):
    """Only the last member stores the joint nodelist. Then all members lose power."""
    cluster = Cluster(lab)
    files = configuration.create(lab, setting='profile = real\\njoin_wait = 3')
    for host in lab.hosts.values():
        configuration.install(host, files)
    cluster.prepare()
    units = [configuration.start_unit(host) for host in lab.hosts.values()]
    wait_until_start_is_recorded(lab)
    for unit in units[:-1]:
        unit.kill(signal.SIGSTOP)
    lab.hosts[lab.nodeids[-1]].start(f'exec vcsctl {command}')
    lab.sleep(2)
    for host in lab.hosts.values():
        host.kill()
    return cluster


def keep_nodelist_from_being_stored(host):
    host.run('mount --bind /etc/vcs /etc/vcs && mount -o remount,ro,bind /etc/vcs')


def wait_until_change_is_finished(cluster, on):
    configuration.wait_output(cluster[on].host, 'status', 'member, quorate')
    cluster[on].host.run(f'exec vcsctl {CHANGE}', 120)


@pytest.mark.lab(**gfs2.NEEDS, hosts=5)
@pytest.mark.parametrize('booted', [[4, 5], [5, 3], [5]], ids=['4-5', '5-3', '5'])
def test_members_without_quorum_finish_a_change_that_a_booting_node_has_stored(lab, booted):
    """The lab fails this test if node 1 or node 2 goes down."""
    cluster = cut_power_during_change(lab, CHANGE)
    boot_and_start_unit(cluster, 1, 2, 3)
    configuration.wait_members(lab.hosts[1], [1, 2, 3])
    gfs2.start_dlmd(cluster, 1, 2, 3)
    filesystem = gfs2.Gfs2(cluster)
    filesystem.mkfs()
    filesystem.mount(1, 2, 3)
    lab.hosts[3].kill()
    lab.sleep(3)
    since = lab.cursor()
    boot_and_start_unit(cluster, *booted)
    if 3 in booted:
        # Node 3 had GFS2 mounted, so its reboot does not spare it the fence.
        cluster.wait_fenced(3, since)
    configuration.wait_output(lab.hosts[1], 'status -v', 'timeout      1500 ms')
    wait_until_change_is_finished(cluster, 1)
    filesystem.write_on_all([1, 2])


def test_node_whose_change_lacks_votes_names_the_missing_node(lab):
    """The change gives node 2 three of five votes, so it cannot finish without it."""
    cluster = cut_power_during_change(lab, 'node set lab node2 votes=3')
    boot_and_start_unit(cluster, 1, 2)
    configuration.wait_members(lab.hosts[1], [1, 2])
    lab.hosts[2].kill()
    boot_and_start_unit(cluster, 3)
    configuration.wait_output(lab.hosts[3], 'status', 'interrupted nodelist change; start node2')
    assert 'UDP port' not in cluster[1].vcsctl('status')[1] + cluster[3].vcsctl('status')[1]
    since = lab.cursor()
    boot_and_start_unit(cluster, 2)
    cluster.wait_fenced(2, since)
    boot_and_start_unit(cluster, 2)
    configuration.wait_members(lab.hosts[1], [1, 2, 3])
    configuration.wait_output(lab.hosts[1], 'status', '5 of 5 votes present')


@pytest.mark.lab(hosts=2)
@pytest.mark.parametrize('command', [CHANGE, 'node set lab node2 votes=2'], ids=['set', 'votes'])
def test_change_just_after_the_peer_has_failed_is_refused(lab, command):
    cluster = configuration.start_cluster(lab)
    lab.hosts[2].kill()
    lab.sleep(0.3)
    cluster[1].vcsctl_must_fail(command, message='both nodes of lab are needed')
    configuration.wait_output(lab.hosts[1], 'status', 'member, quorate', 15)


@pytest.mark.lab(hosts=2)
def test_one_of_two_nodes_continues_if_its_peer_fails_during_a_change(lab):
    cluster = configuration.start_cluster(lab)
    wait_until_start_is_recorded(lab)
    keep_nodelist_from_being_stored(lab.hosts[2])
    cluster[1].vcsctl_must_fail(CHANGE, 'node2 has not stored the new nodelist')
    lab.hosts[2].kill()
    configuration.wait_members(lab.hosts[1], [1])
    configuration.wait_output(lab.hosts[1], 'status', 'member, quorate')
    boot_and_start_unit(cluster, 2)
    configuration.wait_members(lab.hosts[1], [1, 2])
    wait_until_change_is_finished(cluster, 2)


@pytest.mark.lab(hosts=2)
def test_status_explains_a_change_that_needs_both_nodes(lab):
    """The new nodelist does not use two_node, so a fence cannot restore quorum."""
    cluster = configuration.start_cluster(lab)
    keep_nodelist_from_being_stored(lab.hosts[2])
    cluster[1].vcsctl_must_fail('node set lab node2 votes=2', 'node2 has not stored')
    lab.hosts[2].kill()
    configuration.wait_output(lab.hosts[1], 'status',
                              'start node2, so that the members can finish the nodelist change')
    assert 'quorum force' not in cluster[1].vcsctl('status')[1]
    lab.poll(lambda: not cluster[1].vcsctl('node remove lab node2 --powered-off --yes', 120)[0],
             what='the removal to be accepted')
    configuration.wait_output(lab.hosts[1], 'status', 'member, quorate')


def test_node_that_forced_quorum_is_told_how_to_join_the_old_majority(lab):
    """Nodes 1 and 2 return behind a partition and fence node 3. Then the network is repaired."""
    cluster = configuration.start_cluster(lab, 'join_wait = 3')
    third = lab.hosts[3]
    wait_until_start_is_recorded(lab)
    for nodeid in 1, 2:
        lab.hosts[nodeid].kill()
    configuration.wait_output(third, 'status', 'vcsctl quorum force -h')
    for nodeid in 1, 2:
        cluster[3].wait_kernel_message(f'node {nodeid}: suspected')
    third.run('exec vcsctl quorum force lab node1 node2 --yes', 120)
    since = lab.cursor()
    lab.network.partition([1, 2], [3])
    boot_and_start_unit(cluster, 1, 2)
    cluster.wait_fenced(3, since)
    lab.network.heal()
    lab.boot(3)
    cluster[3].prepare()
    unit = configuration.start_unit(third)
    configuration.wait_output(third, 'status',
                              'a cluster with the earlier nodelist is running on node1, node2')
    assert 'delete /etc/vcs/lab.*, copy these files' in cluster[3].vcsctl('status')[1]

    unit.kill(signal.SIGTERM)
    unit.wait()
    third.run('rm /etc/vcs/lab.*')
    paths = lab.hosts[1].run(f'ls /etc/vcs/lab.* {configuration.FENCE_CONF}').split()
    configuration.install(third, {path: lab.hosts[1].read_bytes(path) for path in paths})
    configuration.start_unit(third)
    configuration.wait_members(third, [1, 2, 3])
