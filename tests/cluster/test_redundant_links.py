# SPDX-License-Identifier: GPL-2.0-only
"""Two links between the nodes: the loss of one must neither evict a node nor stall GFS2."""

import os
import signal

import pytest

from stack import configuration, gfs2, libvirt, link_faults, nft
from stack.cluster import Cluster

pytestmark = pytest.mark.lab(**gfs2.NEEDS, links=2, providers=['cman'], portable=False)

ROUNDS = int(os.environ.get('ROUNDS') or 40)
BATCH = 100
# A fault lasts much longer than both the failure timeout and the longest acceptable stall.
FAULT_SECONDS = 2.5
STALL_LIMIT = 1
# The routing table does not exist until its first route is added.
SHOW_FAILOVER_STATE = ('ip route show table 21064 2>/dev/null; ip rule | grep 21064; '
                       'ip address show lo | grep 10.77; :')
# Rewrites the addresses of node 3 as a NAT router would. The rules are stateless, so that they also
# apply to the heartbeats of a running cluster.
NAT_RULES = """table ip router {
chain in { type filter hook prerouting priority raw; ip daddr 10.77.0.3 ip daddr set 10.99.0.3; }
chain out { type filter hook postrouting priority raw; ip saddr 10.99.0.3 ip saddr set 10.77.0.3; }
}
"""


def mount_and_write(cluster):
    """Mount GFS2, and have all nodes write to one file so that each write needs DLM messages."""
    gfs2.start_dlmd(cluster)
    filesystem = gfs2.Gfs2(cluster)
    filesystem.mkfs()
    filesystem.mount()
    filesystem.start_shared_writers()
    return filesystem


def start_cluster_and_writers(lab):
    link_faults.add_bridges(lab)
    cluster = Cluster(lab)
    cluster.form()
    return mount_and_write(cluster)


def longest_stall(filesystem, start_time):
    return max(filesystem.longest_stall(f'sharer{nodeid}', start_time)
               for nodeid in filesystem.cluster.nodeids)


def measure_stall(filesystem, fault, nodeid, link):
    """Inject a fault, repair it, and return the longest time between two writes of a node."""
    lab = filesystem.lab
    lab.note(f'{fault.__name__} on link {link} of node {nodeid}')
    start_time, since = lab.now(), lab.cursor()
    with fault(lab, nodeid, link):
        lab.sleep(FAULT_SECONDS)
    stall = longest_stall(filesystem, start_time)
    assert not lab.events.find('"event":"(suspect|view)"', source='monitor', since=since)
    return stall


def link_states(node):
    return {(link['nodeid'], link['link_number']): link['link_state']
            for link in node.query('link list') if not link['local']}


def wait_until_link_works(lab, link):
    """Wait until each host can ping all others over the link, so that ARP has completed."""
    for host in lab.hosts.values():
        host.run(' && '.join(f'until ping -c 1 -W 1 {peer.addresses[link]}; do usleep 100000; done'
                             for peer in lab.hosts.values()))


def check_link_fault_stalls(filesystem, faults):
    """Inject each fault, and verify that no stall exceeds STALL_LIMIT.

    Alternate between the links, so that each fault hits the link that the DLM uses.
    """
    lab, stalls = filesystem.lab, []
    for index, fault in enumerate(faults):
        link = index % 2
        stalls.append((measure_stall(filesystem, fault, lab.rng.choice(lab.nodeids), link),
                       fault.__name__))
        wait_until_link_works(lab, link)
    for name in sorted({name for _, name in stalls}):
        own = sorted(stall for stall, fault in stalls if fault == name)
        print(f'{name}: {len(own)} faults, longest stall {own[-1]:.2f} s, '
              f'median {own[len(own) // 2]:.2f} s')
    filesystem.stop_writers()
    filesystem.verify_synced_writes(1)
    assert lab.meets_time_limit(max(stalls)[0], STALL_LIMIT)


@pytest.mark.lab(providers=['cman', 'userbridge'])
@pytest.mark.also(slow=['userbridge'])
def test_dlm_fails_over_with_strict_rp_filter(lab):
    lab.run_on_all('echo 1 >/proc/sys/net/ipv4/conf/all/rp_filter', lab.nodeids)
    filesystem = start_cluster_and_writers(lab)
    # Allow corosync more time: it loses its token before it notices the link failure, and must
    # resend the token.
    limit = STALL_LIMIT if lab.provider.PROVIDER == 'cman' else 2
    assert lab.meets_time_limit(measure_stall(filesystem, link_faults.silent, 2, 0), limit)
    wait_until_link_works(lab, 0)
    # The reload moves only node 1 back to link 0, so the two directions use different links.
    gfs2.reload_dlmd(filesystem.cluster[1])
    start_time = lab.now()
    lab.sleep(FAULT_SECONDS)
    assert lab.meets_time_limit(longest_stall(filesystem, start_time), STALL_LIMIT)
    assert not lab.hosts[1].run('exec ip route show table 21064')
    assert '10.77.0.1 via 10.88.0.1' in lab.hosts[2].run('exec ip route show table 21064')


@pytest.mark.slow
@pytest.mark.lab(hosts=2, providers=['userbridge'])
def test_check_recommends_the_active_link_mode_of_corosync(lab):
    cluster = Cluster(lab)
    cluster.form()
    node, advice = cluster[1], 'set "link_mode: active"'
    node.host.put(f'/etc/vcs/{cluster.name}.conf', '[cluster]\nprovider = userbridge\n')
    assert advice in node.vcsctl('check')[1]
    for change in 's/^totem {/&\\n link_mode: active/', '/ring1_addr/d':
        node.write_conf()
        node.host.run(f"exec sed -i '{change}' /etc/corosync/corosync.conf")
        assert advice not in node.vcsctl('check')[1]


def route_link_through_host_4(host, link):
    """Give the host a subnet of its own on this link."""
    gateway = host.lab.hosts[4].addresses[link]
    host.run(f'ip address flush dev br{link} && '
             f'ip address add {host.addresses[link]}/32 dev br{link} && '
             f'ip route add {gateway} dev br{link} && '
             f'ip route add {gateway.removesuffix("4")}0/24 via {gateway}')


def add_host_routes_to_router(filesystem):
    for node in filesystem.cluster:
        filesystem.lab.hosts[4].run('exec ip route add {}/32 via {}'.format(*node.host.addresses))


def start_cluster_with_routed_link(lab, link):
    """Start three nodes with writers. Host 4 routes the link, on which each node has a subnet."""
    link_faults.add_bridges(lab)
    cluster, router = Cluster(lab, [1, 2, 3]), lab.hosts[4]
    router.run(f'ip link set br{1 - link} down && cd /proc/sys/net/ipv4 && echo 1 >ip_forward && '
               f'echo 0 | tee conf/all/send_redirects conf/br{link}/send_redirects')
    for node in cluster:
        route_link_through_host_4(node.host, link)
    cluster.form()
    return mount_and_write(cluster)


@pytest.mark.slow
@pytest.mark.lab(hosts=4)
def test_dlm_fails_over_to_a_routed_link(lab):
    filesystem = start_cluster_with_routed_link(lab, 1)
    # While the router lacks the host routes, light packet loss must not move the traffic.
    since = lab.cursor()
    with link_faults.lose_frames(lab, link_faults.pairs_with_node(lab, 2), 0, 0.01):
        lab.sleep(FAULT_SECONDS)
    assert not lab.events.find('has moved', source='dlmd', since=since)

    add_host_routes_to_router(filesystem)
    assert lab.meets_time_limit(measure_stall(filesystem, link_faults.silent, 2, 0), STALL_LIMIT)
    assert '10.77.0.2 via 10.88.0.4' in lab.hosts[1].run('exec ip route show table 21064')
    filesystem.stop_writers()
    filesystem.verify_synced_writes(1)


@pytest.mark.slow
@pytest.mark.lab(hosts=4)
def test_routed_link_is_a_last_resort_although_its_address_appears_late(lab):
    node = start_cluster_with_routed_link(lab, 1).cluster[1]
    node.host.run('exec ip address flush dev br1')
    gfs2.reload_dlmd(node)
    since = lab.cursor()
    lab.sleep(FAULT_SECONDS)
    route_link_through_host_4(node.host, 1)
    lab.sleep(FAULT_SECONDS)
    # Lose two or three pings, which would be enough for a failover to an unrouted link.
    with link_faults.silent(lab, 1, 0):
        lab.sleep(0.06)
    lab.sleep(FAULT_SECONDS)
    assert not lab.events.find('has moved', source='dlmd', since=since)


@pytest.mark.slow
@pytest.mark.lab(hosts=4)
def test_reload_keeps_the_failover_route_to_a_routed_link(lab):
    filesystem = start_cluster_with_routed_link(lab, 1)
    add_host_routes_to_router(filesystem)
    lab.hosts[1].spawn('exec ip monitor route', 'routes')
    with link_faults.switch_failure(lab, None, 0):
        lab.wait_for('via 10.88.0.4 .*table 21064', 1, 'routes', count=2)
        since = lab.cursor()
        gfs2.reload_dlmd(filesystem.cluster[1])
        lab.wait_for('has moved from link 0 to link 1', 1, 'dlmd', since, count=2)
        assert not lab.events.find('Deleted .*table 21064', source='routes', since=since)


@pytest.mark.slow
@pytest.mark.lab(hosts=4)
def test_dlm_fails_over_from_a_routed_link_0(lab):
    filesystem = start_cluster_with_routed_link(lab, 0)
    assert lab.meets_time_limit(measure_stall(filesystem, link_faults.carrier_loss, 2, 0),
                                STALL_LIMIT)


@pytest.mark.slow
def test_no_single_link_fault_stalls_gfs2(lab):
    check_link_fault_stalls(start_cluster_and_writers(lab),
                            [fault for fault in link_faults.FAULTS for _ in range(2)])


@pytest.mark.release
@pytest.mark.lab(disk_log=False)
@pytest.mark.parametrize('batch', range(0, ROUNDS, BATCH))
def test_soak_random_link_faults_do_not_stall_gfs2(lab, batch):
    """Run ROUNDS link faults, with a new cluster for each batch."""
    lab.rng.seed(lab.seed + batch)
    check_link_fault_stalls(start_cluster_and_writers(lab),
                            lab.rng.choices(link_faults.FAULTS, k=min(BATCH, ROUNDS - batch)))


@pytest.mark.slow
def test_flapping_link_causes_one_dlm_failover_and_one_failback(lab):
    filesystem = start_cluster_and_writers(lab)
    since = lab.cursor()
    for _ in range(4):
        measure_stall(filesystem, link_faults.flapping, 3, 0)
    lab.wait_for('traffic to node 3 has moved from link 1 to link 0', 1, 'dlmd', since, 70)
    assert len(lab.events.find('traffic to node 3', 1, 'dlmd', since)) == 2
    assert len(lab.events.find('link 0 from node 3 is', 1, 'kernel', since)) == 2


@pytest.mark.slow
def test_join_reload_and_recovery_work_while_one_link_is_down(lab):
    filesystem = start_cluster_and_writers(lab)
    cluster = filesystem.cluster
    with link_faults.switch_failure(lab, None, 0), link_faults.ifdown(lab, 1, 0):
        gfs2.reload_dlmd(cluster[1])
        filesystem.wait_writes('sharer1', 5)

        since, failure = lab.cursor(), lab.now()
        lab.hosts[3].kill()
        cluster.wait_fenced(3, since)
        filesystem.wait_writes('sharer1', 1)
        assert lab.meets_time_limit(lab.now() - failure, 1.7)
        filesystem.rejoin(3)
        filesystem.write_on_all()
    filesystem.finish(fsck=True)
    for node in cluster:
        node.dlmd.kill(signal.SIGTERM)
        node.dlmd.wait()
        assert not node.host.run(SHOW_FAILOVER_STATE)


@pytest.mark.slow
def test_reload_right_after_a_link_is_removed_leaves_no_route(lab):
    """The old vcs-dlmd exits before it sees the link's removal. The new one never sees the link."""
    cluster = configuration.start_cluster(lab)
    mount_and_write(cluster)
    assert lab.hosts[2].run(SHOW_FAILOVER_STATE)
    lab.hosts[1].run('exec vcsctl link remove 1')
    # Add the route and the routing rule that a failover during the link's removal would leave
    # behind.
    lab.hosts[2].run('ip route add 10.77.0.1 via 10.88.0.1 table 21064 proto static && '
                     'ip rule add priority 21064 to 10.77.0.1 ipproto 6 lookup 21064')
    gfs2.reload_dlmd(cluster[2])
    lab.poll(lambda: not any(lab.run_on_all(SHOW_FAILOVER_STATE).values()),
             what='the routes to be deleted')


@pytest.mark.slow
@pytest.mark.lab(software=nft.SOFTWARE)
def test_links_are_reported_added_and_removed_online(lab):
    first = lab.hosts[1]
    for host in lab.hosts.values():
        host.run('echo 0 >/proc/sys/net/ipv6/conf/eth1/disable_ipv6; '
                 'echo 0 >/proc/sys/net/ipv6/conf/eth1/accept_dad; '
                 f'ip address add fd00::{host.nodeid}/64 dev eth1')
    cluster = configuration.start_cluster(lab)
    filesystem = mount_and_write(cluster)
    assert 'links        2 up' in first.run('exec vcsctl status')
    assert 'node2     2 links are up' in cluster[1].vcsctl('check')[1]

    with link_faults.silent(lab, 2, 0):
        configuration.wait_output(first, 'status', 'link 0 is down from node2')
        print(first.run('vcsctl status; vcsctl link list'), cluster[1].vcsctl('check')[1])
        assert 'link 0 (10.77.0.2) is down, and only one link is left' in \
            cluster[1].vcsctl('check')[1]
        assert 'vcs_link_up{cluster="lab",nodeid="2",link_number="0"} 0' in \
            first.run('exec vcsctl metrics')
        cluster[1].vcsctl_must_fail('link remove 1', 'link 1 is the only working link to node2')
    lab.poll(lambda: set(link_states(cluster[1]).values()) == {'up'}, what='the links to be up')

    # Node 1 still receives everything, but node 2 receives nothing on link 0.
    lab.network.set_loss({(1, 2): 1, (3, 2): 1}, 0)
    cluster[1].vcsctl_must_fail('link remove 1', 'link 1 is the only working link to node2')
    lab.network.heal()

    first.run('exec ip link set eth1 mtu 1300')
    assert 'link 1 (10.88.0.2) does not carry packets of 1500' in cluster[1].vcsctl('check')[1]
    # Link 1 has the larger MTU, but its switch passes only packets that fit link 0.
    first.run('ip link set eth1 mtu 1500 && ip link set eth0 mtu 1300')
    nft.add_firewall(lab.hosts[2], 'input', 'iifname eth1 meta length gt 1300 drop')
    assert 'link 1 (10.88.0.2) does not carry packets of 1500' in cluster[1].vcsctl('check')[1]
    nft.remove_firewall(lab.hosts[2])
    first.run('exec ip link set eth0 mtu 1500')
    nft.add_firewall(lab.hosts[2], 'input', 'iifname eth1 tcp dport 21064 drop')
    assert 'link 1 (10.88.0.2) drops packets to TCP port 21064' in cluster[1].vcsctl('check')[1]
    nft.remove_firewall(lab.hosts[2])
    nft.add_firewall(lab.hosts[2], 'input', 'iifname eth1 ip protocol icmp drop')
    assert 'link 1 (10.88.0.2) delivers heartbeats but no ping' in cluster[1].vcsctl('check')[1]
    nft.remove_firewall(lab.hosts[2])
    cluster[1].vcsctl_must_fail('link add node1=10.89.0.1/24', 'has the address 10.89.0.1;')

    start_time = lab.now()
    cluster[1].vcsctl_must_fail('link add node1=10.88.0.2', 'already used by node2')
    first.run('exec vcsctl link add node1=fd00::1 node2=fd00::2')
    configuration.wait_output(first, 'status', '3 up, but fewer to node3')
    assert 'Added link 2' in first.run('exec vcsctl link add node1=fd00::1 node2=fd00::2 '
                                       'node3=fd00::3')
    assert 'links 1 and 2 both use eth1' in cluster[1].vcsctl('check')[1]
    first.run('exec vcsctl link remove 1')
    assert 'link2 = fd00::3' in lab.hosts[2].read(configuration.CONF)
    assert 'link1' not in lab.hosts[2].read(configuration.CONF)
    lab.sleep(FAULT_SECONDS)
    assert lab.meets_time_limit(longest_stall(filesystem, start_time), STALL_LIMIT)
    # The DLM's IPv4 packets now use an IPv6 gateway.
    assert lab.meets_time_limit(measure_stall(filesystem, link_faults.switch_failure, None, 0),
                                STALL_LIMIT)
    lab.poll(lambda: "the DLM's traffic has failed over to link 2" in cluster[1].vcsctl('check')[1],
             what='the failover to be reported')


@pytest.mark.slow
@pytest.mark.lab(software=nft.SOFTWARE)
def test_link_that_carries_the_dlm_cannot_be_removed(lab):
    """All links are up, but a firewall blocks the DLM from node 3 to node 2 on link 0."""
    cluster = configuration.start_cluster(lab)
    filesystem = mount_and_write(cluster)
    since = lab.cursor()
    nft.add_firewall(lab.hosts[2], 'input', 'iifname eth0 ip saddr 10.77.0.3 tcp dport 21064 drop',
                     'iifname eth0 ip saddr 10.77.0.3 tcp sport 21064 drop')
    lab.wait_for("link 0 does not carry the DLM's traffic to node 2", 3, 'dlmd', since)
    filesystem.write_on_all()
    assert "node2     the DLM's traffic has failed over to link 1" in cluster[3].vcsctl('check')[1]
    assert 'failed over' not in cluster[1].vcsctl('check')[1]
    for nodeid in 1, 3:
        cluster[nodeid].vcsctl_must_fail('link remove 1', 'needs link 1')

    nft.remove_firewall(lab.hosts[2])
    for node in cluster:
        gfs2.reload_dlmd(node)
    lab.poll(lambda: cluster[1].vcsctl('link remove 1')[0] == 0, what='the link to be removed')
    filesystem.write_on_all()


@pytest.mark.slow
def test_failover_route_to_a_dead_node_does_not_block_a_link_removal(lab):
    cluster = configuration.start_cluster(lab)
    gfs2.start_dlmd(cluster)
    since = lab.cursor()
    with link_faults.silent(lab, 3, 0):
        for nodeid in 1, 2:
            lab.wait_for('traffic to node 3 has moved', nodeid, 'dlmd', since)
        lab.hosts[3].kill()
        cluster.wait_members([1, 2])
    assert 'failed over' not in cluster[1].vcsctl('check')[1]
    lab.hosts[1].run('exec vcsctl link remove 1')


@pytest.mark.lab(dlm=False)
def test_check_reports_swapped_cables(lab):
    """Both links stay up, because Linux answers ARP requests for any address on any interface."""
    cluster = configuration.start_cluster(lab)
    assert 'wrong interface' not in cluster[1].vcsctl('check')[1]
    link0, link1 = lab.hosts[3].addresses
    lab.hosts[3].run('ip address flush dev eth0 && ip address flush dev eth1 && '
                     f'ip address add {link0}/24 dev eth1 && ip address add {link1}/24 dev eth0')
    lab.run_on_all('exec ip neighbour flush all')
    lab.sleep(FAULT_SECONDS)
    report = cluster[1].vcsctl('check')[1]
    assert 'link 0 (10.77.0.3) replies on the wrong interface, eth1' in report
    assert 'link 1 (10.88.0.3) replies on the wrong interface, eth0' in report
    assert report.count('wrong interface') == 2
    assert cluster[3].vcsctl('check')[1].count('wrong interface') == 4


@pytest.mark.lab(dlm=False)
def test_only_link_between_two_other_nodes_cannot_be_removed(lab):
    cluster = configuration.start_cluster(lab)
    lab.network.set_loss({(2, 3): 1, (3, 2): 1}, 0)
    lab.poll(lambda: link_states(cluster[2])[3, 0] == 'down', what='link 0 to be down')
    cluster[1].vcsctl_must_fail('link remove 1', 'node2 needs link 1')
    lab.hosts[2].run('exec killall -STOP vcsctl')
    cluster[1].vcsctl_must_fail('link remove 1', 'refused: cannot check whether node2 needs link 1')


@pytest.mark.slow
@pytest.mark.lab(links=1, dlm=False)
def test_link_removal_needs_no_reply_from_a_member_without_that_link(lab):
    configuration.start_cluster(lab)
    lab.run_on_all('exec ip address add 10.89.0.$NODEID/24 dev eth0')
    lab.hosts[1].run('exec vcsctl link add node1=10.89.0.1 node3=10.89.0.3')
    # The members are queried with pings.
    lab.hosts[2].run('exec ip rule add to 10.77.0.1 ipproto 1 blackhole')
    assert 'Removed link 1' in lab.hosts[1].run('exec vcsctl link remove 1')


@pytest.mark.slow
@pytest.mark.lab(software=nft.SOFTWARE)
@pytest.mark.parametrize('dropped', ['iifname eth0', 'iifname eth0 tcp dport 21064'],
                         ids=['everything', 'only-dlm'])
def test_dlm_fails_over_to_a_slow_link(lab, dropped):
    """The round-trip time of link 1 is longer than the interval between two pings."""
    filesystem = mount_and_write(configuration.start_cluster(lab))
    lab.hosts[3].run('exec tc qdisc add dev eth1 root netem delay 60ms')
    since = lab.cursor()
    nft.add_firewall(lab.hosts[3], 'input', f'{dropped} drop')
    lab.wait_for('traffic to node 3 has moved from link 0 to link 1', source='dlmd', since=since,
                 timeout=10)
    filesystem.write_on_all()
    assert not lab.events.find('^off', source='power', since=since)


@pytest.mark.slow
def test_node_without_its_link_0_address_can_mount(lab):
    """Some network managers do not assign an address to an interface without carrier.

    Node 3 could still reach link 0 from its management address, through node 1 as a router.
    """
    lab.run_on_all('ip address add 10.99.0.$NODEID/24 dev eth1')
    lab.hosts[1].run('echo 1 >/proc/sys/net/ipv4/ip_forward')
    lab.hosts[3].run('ip address flush dev eth0 && ip link set eth0 down && '
                     'ip route add default via 10.99.0.1')
    cluster = Cluster(lab)
    cluster.form()
    for node in cluster:
        assert '10.77.0.3 ' in node.vcsctl('node list')[1]
    mount_and_write(cluster).write_on_all()


@pytest.mark.slow
@pytest.mark.lab(hosts=2, dlm=False)
@pytest.mark.parametrize('link0, management, prefix',
                         [('10.78.0.', '10.99.0.', 24), ('fd78::', 'fd99::', 64)],
                         ids=['ipv4', 'ipv6'])
def test_link_0_does_not_move_to_the_management_network(lab, link0, management, prefix):
    """Node 2 loses its link 0 address, but its default route still leads to node 1."""
    for host in lab.hosts.values():
        address = f'{link0}{host.nodeid}'
        host.address = f'[{address}]' if ':' in address else address
        host.run('for i in 0 1; do cd /proc/sys/net/ipv6/conf/eth$i; '
                 'echo 0 >accept_dad; echo 0 >disable_ipv6; done; '
                 f'ip address add {address}/{prefix} dev eth0 && '
                 f'ip address add {management}{host.nodeid}/{prefix} dev eth1')
    cluster = Cluster(lab)
    cluster.form()
    lab.hosts[2].run(f'ip route add default via {management}1 && ip address flush dev eth0')
    # Address discovery would take less time than this, and would bring the link up again.
    lab.sleep(FAULT_SECONDS)
    assert link_states(cluster[1]) == {(2, 0): 'down', (2, 1): 'up'}


@pytest.mark.slow
@pytest.mark.lab(links=1, dlm=False, software=nft.SOFTWARE)
def test_node_behind_nat_keeps_link_0_if_it_may_be_the_only_link(lab):
    """Node 3 lacks its nodelist address, and reaches the other nodes through a gateway."""
    lab.run_on_all('ip address add 10.99.0.$NODEID/24 dev eth0 && '
                   'ip address add 10.89.0.$NODEID/24 dev eth0')
    lab.run_on_all('exec ip route add 10.77.0.3 via 10.99.0.3', [1, 2])
    cluster = configuration.start_cluster(lab)
    host, since = lab.hosts[3], lab.cursor()
    host.put('/tmp/nat.nft', NAT_RULES)
    host.run('nft -f /tmp/nat.nft && ip address del 10.77.0.3/24 dev eth0 && '
             'ip route add 10.77.0.1 via 10.99.0.1 && ip route add 10.77.0.2 via 10.99.0.2')

    # A link that is added after the join might not work.
    lab.hosts[1].run('exec vcsctl link add node1=10.89.0.1 node3=10.89.0.3')
    host.run('exec ip route add blackhole 10.89.0.1')
    lab.poll(lambda: link_states(cluster[1])[3, 1] == 'down', what='link 1 to be down')
    assert not lab.events.find('"event":"suspect"', source='monitor', since=since)

    # Node 3 now joins with two links, but shares only link 0 with node 2.
    host.run('ip route del blackhole 10.89.0.1 && vcsctl cluster down lab')
    configuration.wait_members(lab.hosts[1], [1, 2])
    configuration.start_unit(host)
    configuration.wait_members(lab.hosts[2], [1, 2, 3])


@pytest.mark.slow
@pytest.mark.lab(providers=['userbridge'])
def test_truncated_corosync_conf_does_not_end_a_failover(lab):
    filesystem = start_cluster_and_writers(lab)
    since = lab.cursor()
    with link_faults.silent(lab, 2, 0):
        lab.wait_for('traffic to node 2 has moved', 1, 'dlmd', since)
        # Cut the file off after the section of node 1.
        lab.hosts[1].run("exec sed -i '/^    }/q' /etc/corosync/corosync.conf")
        lab.sleep(FAULT_SECONDS)
        assert '10.77.0.2 via 10.88.0.2' in lab.hosts[1].run(SHOW_FAILOVER_STATE)
        gfs2.reload_dlmd(filesystem.cluster[1])
        lab.sleep(FAULT_SECONDS)
        assert '10.77.0.2 via 10.88.0.2' in lab.hosts[1].run(SHOW_FAILOVER_STATE)
        filesystem.write_on_all()


@pytest.mark.slow
def test_dlmd_does_not_claim_an_address_after_the_host_was_renumbered(lab):
    """Another host may have the old address, and this host would answer ARP requests for it."""
    cluster = Cluster(lab)
    cluster.form()
    host, since = lab.hosts[3], lab.cursor()
    host.run('ip address flush dev eth0 && ip address add 10.77.0.33/24 dev eth0')
    gfs2.start_dlmd(cluster)
    lab.wait_for('traffic to node 1 has moved', 3, 'dlmd', since)
    assert '10.77.0.3/32' not in host.run('exec ip address show lo')


def test_added_links_take_over_in_turn(lab):
    """Links 2 and 3 are added online. The other links then fail, until only link 3 is left."""
    def wait_for_route(via):
        lab.poll(lambda: f'10.77.0.2 via {via} ' in first.run(SHOW_FAILOVER_STATE), 10,
                 f'the route via {via}')
        filesystem.write_on_all()

    def drop_subnet(subnet):
        lab.run_on_all(f'exec ip route add blackhole {subnet}.0/25')

    cluster = configuration.start_cluster(lab)
    filesystem, first = mount_and_write(cluster), lab.hosts[1]
    for subnet in '10.89.0', '10.90.0':
        lab.run_on_all(f'exec ip address add {subnet}.$NODEID/24 dev eth1')
        first.run('exec vcsctl link add ' + ' '.join(f'node{n}={subnet}.{n}' for n in lab.nodeids))
    lab.poll(lambda: all(set(link_states(node).values()) == {'up'} for node in cluster),
             what='the links to be up')
    since = lab.cursor()
    with link_faults.switch_failure(lab, None, 0):
        wait_for_route('10.88.0.2')
        drop_subnet('10.88.0')
        wait_for_route('10.89.0.2')
        drop_subnet('10.89.0')
        wait_for_route('10.90.0.2')
        # A network manager deletes the routes.
        first.run('exec ip route flush table 21064')
        wait_for_route('10.90.0.2')
        assert 'inet 10.77.0.1/32' in first.run('exec ip address show lo')
        lab.poll(lambda: link_states(cluster[1])[2, 2] == 'down', what='link 2 to be down')
        cluster[1].vcsctl_must_fail('link remove 3', 'link 3 is the only working link')
    assert not lab.events.find('"event":"(suspect|view)"', source='monitor', since=since)


@pytest.mark.slow
@pytest.mark.lab(dlm=False)
def test_node_add_reports_a_missing_link(lab):
    configuration.start_cluster(lab)
    assert 'node4 has no address on link 1' in \
        lab.hosts[1].run('exec vcsctl node add lab node4=10.77.0.4', 120)


def block_heartbeats_on_link_0(cluster):
    """Let pings pass, because "vcsctl link remove" needs them to query the members."""
    cluster.lab.run_on_all('exec ip rule add to 10.77.0.0/24 ipproto 17 blackhole')
    cluster.lab.poll(lambda: link_0_is_down(cluster), what='link 0 to be down')


def link_0_is_down(cluster):
    return all(state == 'down' for node in cluster
               for (_, link), state in link_states(node).items() if link == 0)


@pytest.mark.slow
def test_address_of_a_removed_link_does_not_replace_link_0(lab):
    """Late packets arrive on a removed link.

    Link 0 is kept down, because a packet on link 0 would correct a wrongly stored peer address and
    so hide the bug. Packets to a wrongly stored address would make link 0 appear to work.
    """
    cluster = configuration.start_cluster(lab)
    lab.run_on_all('exec ip address add 10.89.0.$NODEID/24 dev eth1')
    lab.hosts[3].run('exec tc qdisc add dev eth1 root netem delay 3ms 2ms')
    block_heartbeats_on_link_0(cluster)
    for _ in range(6):
        for command in 'add node1=10.89.0.1 node2=10.89.0.2 node3=10.89.0.3', 'remove 2':
            lab.hosts[1].run(f'exec vcsctl link {command}')
            lab.sleep(0.6)
        assert link_0_is_down(cluster)


@pytest.mark.slow
@pytest.mark.lab(dlm=False)
def test_concurrent_link_removals_leave_a_working_link(lab):
    """Link 0 is down, so either link 1 or link 2 may be removed, but not both."""
    cluster = configuration.start_cluster(lab)
    lab.run_on_all('exec ip address add 10.89.0.$NODEID/24 dev eth1')
    lab.hosts[1].run('exec vcsctl link add node1=10.89.0.1 node2=10.89.0.2 node3=10.89.0.3')
    block_heartbeats_on_link_0(cluster)
    # Slow down the nodelist change, so that both commands finish their checks before it is made.
    lab.run_on_all('exec tc qdisc add dev eth1 root netem delay 40ms')
    removals = [lab.hosts[n].spawn(f'exec vcsctl link remove {n}', 'remove') for n in (1, 2)]
    refused = [removal.text() for removal in removals if removal.wait()]
    assert len(refused) == 1 and 'is the only working link to node' in refused[0]


@pytest.mark.slow
def test_dlm_link_failover_works_after_a_members_address_is_changed(lab):
    """The DLM keeps the old address until the node rejoins."""
    filesystem = mount_and_write(configuration.start_cluster(lab))
    lab.hosts[1].run('exec vcsctl node set node2 address=10.77.0.42')
    # vcs-dlmd reads the nodelist every two seconds.
    lab.sleep(3)
    assert lab.meets_time_limit(measure_stall(filesystem, link_faults.silent, 2, 0), STALL_LIMIT)


@pytest.mark.slow
@pytest.mark.lab(software=nft.SOFTWARE)
def test_dlm_fails_back_if_a_firewall_blocks_it_on_the_backup_link(lab):
    filesystem = start_cluster_and_writers(lab)
    nft.add_firewall(lab.hosts[2], 'input', 'iifname br1 tcp dport 21064 drop')
    since, start_time = lab.cursor(), lab.now()
    with link_faults.silent(lab, 2, 0):
        lab.sleep(0.2)
    lab.wait_for("link 1 does not carry the DLM's traffic to node 2", 1, 'dlmd', since)
    filesystem.write_on_all()
    assert lab.meets_time_limit(longest_stall(filesystem, start_time), 3)


@pytest.mark.slow
@pytest.mark.lab(software=nft.SOFTWARE)
@pytest.mark.parametrize('rules', [
    ['iifname br0 tcp dport 21064 drop'],
    ['iifname br0 tcp dport 21064 drop', 'iifname br0 tcp sport 21064 drop'],
], ids=['inbound', 'both-ports'])
def test_dlm_fails_over_if_only_the_dlm_port_is_blocked_on_link_0(lab, rules):
    filesystem = start_cluster_and_writers(lab)
    since, start_time = lab.cursor(), lab.now()
    nft.add_firewall(lab.hosts[2], 'input', *rules)
    lab.wait_for("link 0 does not carry the DLM's traffic to node 2", 1, 'dlmd', since)
    filesystem.write_on_all()
    # Wait longer than both the eviction timeout and the failback delay.
    lab.sleep(65)
    assert lab.meets_time_limit(longest_stall(filesystem, start_time), 5)
    assert len(lab.events.find('traffic to node 2 has moved', 1, 'dlmd', since)) == 1


@pytest.mark.slow
@pytest.mark.lab(software=nft.SOFTWARE)
def test_node_that_drops_only_new_connections_is_not_evicted(lab):
    filesystem = start_cluster_and_writers(lab)
    since = lab.cursor()
    # Also drop data at first, because retransmissions make vcs-dlmd probe the port. Let pure ACKs
    # pass. Otherwise, node 2 may reset its stalled connection, which could not be opened again.
    nft.add_firewall(lab.hosts[2], 'input', 'tcp dport 21064 tcp flags syn,psh drop')
    lab.wait_for('waiting for TCP port 21064 of node 2', since=since)
    nft.remove_firewall(lab.hosts[2])
    nft.add_firewall(lab.hosts[2], 'input', 'tcp dport 21064 tcp flags syn drop')
    lab.wait_for('TCP port 21064 of node 2 .* is reachable again', since=since)
    since = lab.cursor()
    # Wait longer than the eviction timeout.
    lab.sleep(45)
    filesystem.write_on_all()
    assert not lab.events.find('^off', source='power')
    # In real time, a slow host causes retransmissions, so vcs-dlmd tests the blocked port again.
    if lab.mode == 'virtual':
        assert not lab.events.find('has moved from link', source='dlmd', since=since)
        assert not any(node.query('status').get('waiting_for') for node in filesystem.cluster)


@pytest.mark.slow
@pytest.mark.lab(hosts=4)
def test_dlm_fails_over_if_another_host_takes_a_nodes_address(lab):
    """Host 4 is not a member. It replies to pings, and accepts connections on the DLM's port."""
    cluster = Cluster(lab, [1, 2, 3])
    cluster.form()
    filesystem = mount_and_write(cluster)
    impostor, address = lab.hosts[4], lab.hosts[2].addresses[0]
    impostor.run(f'exec ip address add {address}/24 dev eth0')
    impostor.start(f"exec nc -ll -p {gfs2.DLM_PORT} -e sh -c 'cat >/dev/null'")
    mac = impostor.read('/sys/class/net/eth0/address').strip()
    since = lab.cursor()
    lab.run_on_all(f'exec ip neighbour replace {address} lladdr {mac} dev eth0', [1, 3])
    lab.wait_for('link 0 does not carry .* to node 2', source='dlmd', since=since, timeout=20)
    filesystem.write_on_all()
    assert not lab.events.find('^off', source='power', since=since)


@pytest.mark.slow
@pytest.mark.lab(providers=['userbridge'])
@pytest.mark.parametrize('problem', ['empty-file', 'late-name', 'hung-resolver'])
def test_dlm_fails_over_despite_a_problem_with_corosync_conf(lab, problem):
    """Corosync is not reloaded, so it keeps using both links."""
    path = '/etc/corosync/corosync.conf'
    add_names = 'for i in 1 2 3; do echo 10.88.0.$i backup$i; done >>/etc/hosts'
    before_start, after_start = {
        'empty-file': (':', f': >{path}'),
        'late-name': (':', add_names),
        'hung-resolver': (add_names,
                          'sed -i /backup/d /etc/hosts; '
                          'echo nameserver 10.77.0.53 >/etc/resolv.conf; '
                          'ip neighbour add 10.77.0.53 lladdr 02:00:00:00:00:01 dev eth0; '
                          f'touch {path}'),
    }[problem]
    cluster = Cluster(lab)
    cluster.form()
    if problem != 'empty-file':
        lab.hosts[2].run(f"sed -i 's/ring1_addr: 10.88.0./ring1_addr: backup/' {path}")
    lab.hosts[2].run(before_start)
    filesystem = mount_and_write(cluster)
    lab.hosts[2].run(after_start)
    # No event shows that vcs-dlmd has read the file again, which it does every two seconds.
    lab.sleep(3)

    # Break only the DLM's path, because corosync in its default link mode might evict the node.
    since = lab.cursor()
    lab.hosts[2].run('exec ip rule add priority 30000 to 10.77.0.0/24 ipproto 1 blackhole')
    lab.wait_for('has moved from link 0 to link 1', 2, 'dlmd', since, STALL_LIMIT)
    filesystem.write_on_all()


@pytest.mark.slow
@pytest.mark.lab(links=1)
def test_dlmd_does_not_evict_a_node_before_the_failure_timeout(lab):
    filesystem = mount_and_write(configuration.start_cluster(lab))
    lab.hosts[1].run('exec vcsctl cluster set failure_timeout=60000')
    since = lab.cursor()
    lab.network.partition([1, 2], [3])
    # Nothing is expected to happen, so there is no event to wait for.
    lab.sleep(45)
    assert not lab.events.find('^off', source='power', since=since)
    lab.network.heal()
    filesystem.write_on_all()


@pytest.mark.slow
@pytest.mark.lab(dlm=False, software=nft.SOFTWARE)
def test_confirm_is_refused_while_the_node_sends_on_link_1(lab):
    cluster = configuration.start_cluster(lab)
    lab.power.set_mode('failing')
    nft.add_firewall(lab.hosts[3], 'output', 'ip daddr != 10.88.0.255 drop')
    lab.hosts[3].start('exec ping -q -i 0.5 10.88.0.255')
    cluster.wait_members([1, 2])
    cluster[1].vcsctl_must_fail('node remove lab node3 --powered-off --yes',
                                '10.88.0.3 is sending packets to this host (from MAC address')


@pytest.mark.slow
@pytest.mark.lab(dlm=False)
def test_conflicting_concurrent_cluster_set_commands_both_finish(lab):
    cluster = configuration.start_cluster(lab)
    # Vary the start of the second command, because the commands can undo each other's change only
    # if their polls interleave.
    for attempt, delay in enumerate((0, 0.02, 0.05, 0.08, 0.12, 0.15, 0.25)):
        start_time, commands = lab.now(), []
        for nodeid in 1, 2:
            commands.append(lab.hosts[nodeid].spawn(
                f'exec vcsctl cluster set failure_timeout={1000 * nodeid + 100 * attempt + 1000}',
                'set'))
            lab.sleep(delay)
        for command in commands:
            command.result()
        assert lab.meets_time_limit(lab.now() - start_time, 3)
        assert len({node.query('status')['failure_timeout_ms'] for node in cluster}) == 1


@pytest.mark.release
@pytest.mark.lab(**libvirt.NEEDS)
def test_guest_migration_uses_the_configured_link(lab):
    def received_bytes():
        return sum(int(lab.hosts[nodeid].read('/sys/class/net/eth1/statistics/rx_bytes'))
                   for nodeid in (2, 3))

    hosts = libvirt.Hypervisors(lab)
    hosts.restart_guestd(1, signal='INT', options='--link 1')
    hosts.add(1, 'web')
    before = received_bytes()
    hosts.run(1, 'vcsctl node drain')
    assert hosts.wait_count('web', [2, 3]).run == 1
    # The migration must have used link 1: heartbeats and pings are only a few kilobytes a second.
    assert received_bytes() - before > 400_000


@pytest.mark.slow
@pytest.mark.lab(links=1, dlm=False, persistent=True)
def test_failure_timeout_can_be_changed_online(lab):
    def time_to_suspect(observer, nodeid):
        since, start_time = lab.cursor(), lab.now()
        lab.hosts[nodeid].kill()
        cluster[observer].wait_event('suspect', since, nodeid=nodeid)
        return lab.now() - start_time

    cluster = configuration.start_cluster(lab)
    cluster[1].vcsctl_must_fail('cluster set failure_timeout=200', 'at least three heartbeat')
    lab.hosts[1].run('exec vcsctl cluster set failure_timeout=4000')
    assert cluster[1].query('status')['failure_timeout_ms'] == 4000
    assert 3.8 < time_to_suspect(1, 3) < 4.3

    lab.boot(3)
    cluster[3].prepare()
    configuration.start_unit(lab.hosts[3])
    configuration.wait_members(lab.hosts[3], [1, 2, 3])
    assert cluster[3].query('status')['failure_timeout_ms'] == 4000
    lab.hosts[3].run('exec vcsctl cluster set failure_timeout=default')
    assert time_to_suspect(3, 2) < 1.3
