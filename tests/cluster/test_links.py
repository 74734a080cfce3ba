# SPDX-License-Identifier: GPL-2.0-only
"""The links of vcs_cman: late links, new addresses, a small MTU and replayed packets."""

import pytest

from stack.cluster import Cluster
from stack.namespaces import Namespaces

pytestmark = pytest.mark.lab(providers=['cman'])

# Gives the attacker an address on the bridge, and a direct link to node 3.
ATTACKER_NETWORK = '''
set -e
ip address add 10.78.0.99/24 dev br0
ip link add a0 type veth peer name eth1 netns n3
ip address add 10.79.0.99/24 dev a0
ip link set a0 up
ip -n n3 address add 10.79.0.3/24 dev eth1
ip -n n3 link set eth1 up
'''


@pytest.mark.slow
def test_link_that_comes_up_late_causes_no_fence(lab):
    cluster = Cluster(lab)
    cluster.mkfs()
    cluster.prepare()
    since = lab.cursor()
    lab.network.partition([1], [2])
    cluster.parallel(lambda node: node.join())
    cluster[3].wait_kernel_message('node 1,2 cannot all reach each other', since, 30)
    lab.network.heal()
    cluster.wait_members([1, 2, 3])
    cluster.mount()
    cluster.wait_commits()
    assert not lab.events.find('off', source='power', since=since)
    cluster.finish()


@pytest.mark.slow
def test_member_keeps_its_address_in_later_views(lab):
    """The heartbeats follow a new address, but the DLM keeps using the first one."""
    cluster = Cluster(lab).start()
    since = lab.cursor()
    lab.hosts[3].run('ip address del 10.77.0.3/24 dev eth0 && '
                     'ip address add 10.77.0.33/24 dev eth0')
    cluster.wait_commits()
    lab.hosts[2].kill()
    cluster.wait_recovered(2, since)
    assert '10.77.0.3 ' in cluster[1].vcsctl('node list')[1]


@pytest.mark.slow
def test_node_rejoins_from_a_new_address(lab):
    """The other nodes still have the node's old address in their nodelists."""
    cluster = Cluster(lab).start()
    since = lab.cursor()
    host = lab.hosts[3]
    host.kill()
    cluster.wait_recovered(3, since)

    lab.boot(3)
    host.run('ip address del 10.77.0.3/24 dev eth0 && ip address add 10.77.0.33/24 dev eth0')
    host.address = '10.77.0.33'
    cluster.rejoin(3)
    cluster.wait_members([1, 2, 3])
    for node in cluster:
        assert '10.77.0.33 ' in node.vcsctl('node list')[1]
    cluster.wait_commits()
    cluster.finish()


@pytest.mark.slow
@pytest.mark.lab(hosts=1, memory=640)
def test_large_view_is_sent_over_a_small_mtu_without_ip_fragmentation(lab):
    """The nodes use jumbo frames, but the switch silently drops what exceeds its MTU."""
    host = lab.hosts[1]
    nodes = Namespaces(host, 24, mtu=9000)
    nodes.join('many',
               'heartbeat=1000,dead_threshold=12,stall_timeout=100000,wait_for_all=1,fence=manual')
    nodes.wait_members('many', nodes.nodeids, on=[1])

    host.run('for i in $(seq 24); do echo link set v$i mtu 576; done | ip -batch -')
    host.run('ip -n n24 link set eth0 down')
    nodes.wait_members('many', nodes.nodeids[:-1], on=[2])
    for nodeid in nodes.nodeids[:-1]:
        names, values = host.run(f'exec ip netns exec n{nodeid} grep ^Ip: /proc/net/snmp') \
            .splitlines()
        counters = dict(zip(names.split(), values.split()))
        assert counters['FragCreates'] == counters['ReasmReqds'] == '0', nodeid


@pytest.mark.lab(hosts=1)
def test_replayed_packets_do_not_evict_a_healthy_node(lab):
    """The attacker has no key, and sees the packets to and from node 2."""
    def start_recorder(arguments):
        since = lab.cursor()
        job = host.spawn(f'exec recorder {arguments}', 'recorder')
        lab.wait_for('ready', 1, 'recorder', since)
        return job

    def wait_packets(sender, count):
        lab.wait_for(f'from 10.78.0.{sender}$', 1, 'recorder', lab.cursor(), count=count)

    def nodeids_with_log_code(nodeid, code):
        return [entry['nodeid'] for entry in nodes.query(nodeid, 'log alpha')
                if entry['log_code'] == code]

    host = lab.hosts[1]
    nodes = Namespaces(host, 3)
    host.run(ATTACKER_NETWORK)
    nodes.join('alpha', 'profile=real,wait_for_all=1,fence=manual')
    nodes.wait_members('alpha', [1, 2, 3])

    # Each packet from node 1 reaches node 3 from the attacker's address first. If node 3 replied to
    # that address, node 1 would stop receiving node 3's heartbeats.
    host.run('tc qdisc add dev v3 root netem delay 30ms')
    recorder = start_recorder('pass v2 5440 10.78.0.1 10.79.0.3 10.79.0.99')
    wait_packets(1, count=40)
    recorder.kill()
    recorder.wait()
    host.run('tc qdisc del dev v3 root')
    assert not nodeids_with_log_code(1, 'suspect')
    assert nodes.members(1, 'alpha') == [1, 2, 3]

    # Record heartbeats from node 2 for a later replay. Disconnect node 1 for five heartbeats, which
    # is too short for node 1 to suspect node 2. Reconnect node 1, and disconnect it again during
    # node 2's last five heartbeats. Each heartbeat is two packets, one to each peer.
    recorder = start_recorder('record v2 5440 /tmp/packets')
    for command in ('ip link set v1 nomaster', 'ip link set v1 master br0',
                    'ip link set v1 nomaster'):
        host.run(command)
        wait_packets(2, count=10)
    host.run('ip -n n2 link set eth0 down; ip link set v1 master br0')
    recorder.kill()
    recorder.wait()
    # Node 2 is down. If node 1 accepted the replayed heartbeats, only node 1 would consider node 2
    # alive.
    host.run('exec recorder play /tmp/packets 5440 10.78.0.2 10.78.0.1 10.78.0.99 100')
    nodes.wait_members('alpha', [1, 3])
    for nodeid in 1, 3:
        assert nodeids_with_log_code(nodeid, 'member-failed') == [2]
