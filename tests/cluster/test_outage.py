# SPDX-License-Identifier: GPL-2.0-only
"""Outages that affect all nodes at once: a network switch, hypervisor or power failure."""

import pytest

from stack import configuration, gfs2
from stack.cluster import Cluster
from stack.namespaces import Namespaces

# Only cman: with userbridge, corosync decides which nodes to wait for, and for how long.
pytestmark = pytest.mark.lab(providers=['cman'])


def assert_no_node_failed(cluster, since):
    for node in cluster:
        assert not node.find_events('node-failed', since)
        assert node.members() == cluster.nodeids
    assert not cluster.lab.events.find(r'off \d', source='power', since=since)


@pytest.mark.lab(**gfs2.NEEDS, providers=['cman', 'userbridge'], portable=False)
def test_node_that_fails_during_a_short_outage_is_recovered_promptly(lab):
    """Node 3 and a switch lose power together. Bonding reconnects the other nodes after 2 s."""
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start()
    filesystem.start_per_node_writers(3)

    since, failure = lab.cursor(), lab.now()
    lab.hosts[3].kill()
    lab.network.partition([1], [2])
    successors = [filesystem.start_writer(nodeid, f'successor{nodeid}', 'own3', count=1)
                  for nodeid in (1, 2)]
    lab.sleep(2)
    lab.network.heal()
    for successor in successors:
        successor.result(120)

    stall = lab.now() - failure
    print(f'writes resumed after {stall:.2f} s')
    # corosync needs several seconds to form its ring again.
    assert lab.meets_time_limit(stall, {'cman': 6, 'userbridge': 15}[lab.provider.PROVIDER])
    assert not lab.events.find('off [12]', source='power', since=since)
    filesystem.verify_synced_writes(1)
    filesystem.finish(1, 2)


@pytest.mark.slow
@pytest.mark.lab(**gfs2.NEEDS)
def test_gfs2_survives_a_switch_restart_with_ports_coming_up_one_by_one(lab):
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start()
    filesystem.write_on_all()

    since = lab.cursor()
    lab.network.partition([1], [2], [3])
    for node in cluster:
        node.wait_event('quorum', since, 60, quorate=False)
    # The worst case: nodes 1 and 2 regain quorum after 90 s, and node 3's switch port comes up 60 s
    # later.
    lab.sleep(90)
    lab.network.set_loss({(1, 2): 0, (2, 1): 0})
    last_port = lab.now() + 60
    gfs2.wait_reported(cluster[1], 'status', r'waiting for +heartbeat:3, for .*grace period', 10)
    lab.sleep(last_port - lab.now())
    lab.network.heal()
    for node in cluster:
        node.wait_event('quorum', since, 60, quorate=True)

    filesystem.write_on_all()
    assert_no_node_failed(cluster, since)
    filesystem.unmount(timeout=10)
    cluster.leave()


@pytest.mark.slow
def test_virtual_profile_tolerates_pauses_by_the_hypervisor(lab):
    cluster = Cluster(lab, detection='virtual').start()

    # All machines are paused, and resume one after the other.
    since = lab.cursor()
    for host in lab.hosts.values():
        host.pause()
    lab.sleep(3)
    for nodeid in 2, 3, 1:
        lab.hosts[nodeid].resume()
        lab.sleep(1.5)

    # One machine is paused for a snapshot.
    lab.hosts[3].pause()
    lab.sleep(2)
    lab.hosts[3].resume()

    # Wait longer than it would take to detect a failure and fence the node.
    lab.sleep(8)
    assert_no_node_failed(cluster, since)
    cluster.wait_commits()
    cluster.finish()


@pytest.mark.lab(hosts=1)
def test_majority_forms_after_a_power_cut_only_if_all_nodes_once_joined(lab):
    def start_units(*nodeids):
        for nodeid in nodeids:
            host.spawn(f'exec ip netns exec n{nodeid} vcsctl cluster up lab --foreground',
                       f'unit {nodeid}')

    def leave_cluster(*nodeids):
        for nodeid in nodeids:
            nodes.vcsctl(nodeid, 'cluster leave lab')

    def assert_join_waits_for_node_3():
        # Wait longer than join_wait.
        lab.sleep(5)
        nodes.wait_status(1, 'all nodes are required, missing: node 3')

    host, marker = lab.hosts[1], '/var/lib/vcs/lab.bootstrapped'
    nodes = Namespaces(host, 3)
    host.put(configuration.CONF,
             '[cluster]\nheartbeat = 100\ndead_threshold = 20\nfence = manual\njoin_wait = 3\n' +
             ''.join(f'[node {nodeid}]\naddress = 10.78.0.{nodeid}\n' for nodeid in (1, 2, 3)))
    host.put(configuration.KEY, bytes(range(32)), 0o600)

    start_units(1, 2)
    assert_join_waits_for_node_3()
    start_units(3)
    nodes.wait_members('lab', [1, 2, 3])
    lab.poll(lambda: host.try_run(f'test -s {marker}')[0] == 0, 60, marker)
    # The new .bootstrapped file does not affect the join options until the next boot.
    assert 'joined' not in nodes.vcsctl(1, 'cluster up lab')[1]
    leave_cluster(1, 2, 3)

    # Simulate a reboot of all nodes by changing the boot ID in the .bootstrapped file.
    host.run(f'sed -i "1s/.*/earlier/" {marker}')
    start_units(1, 2)
    nodes.wait_members('lab', [1, 2])
    leave_cluster(1, 2)

    # The .bootstrapped file is ignored if the nodelist has a node that the file lacks.
    host.run(f'sed -i "/^3 /d" {marker}')
    start_units(1, 2)
    assert_join_waits_for_node_3()
    leave_cluster(1, 2)
