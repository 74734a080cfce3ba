# SPDX-License-Identifier: GPL-2.0-only
"""Several links between the nodes: their states and changes. test_dlm_links.py covers the locks."""

import re

import pytest

from stack import configuration, gfs2, libvirt, link_faults, nft
from stack.cluster import Cluster
from stack.link_faults import (FAULT_SECONDS, STALL_LIMIT, lock_links, longest_stall,
                               measure_stall, mount_and_write)

pytestmark = pytest.mark.lab(**gfs2.NEEDS, links=2, providers=['cman'], portable=False)

# Rewrites the addresses of node 3 as a NAT router would. The rules are stateless, so that they also
# apply to the heartbeats of a running cluster.
NAT_RULES = """table ip router {
chain in { type filter hook prerouting priority raw; ip daddr 10.77.0.3 ip daddr set 10.99.0.3; }
chain out { type filter hook postrouting priority raw; ip saddr 10.99.0.3 ip saddr set 10.77.0.3; }
}
"""


def link_states(node):
    return {(link['nodeid'], link['link_number']): link['link_state']
            for link in node.query('link list') if not link['local']}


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


@pytest.mark.slow
def test_flapping_link_is_logged_once_and_stalls_nothing(lab):
    filesystem = mount_and_write(configuration.start_cluster(lab))
    since = lab.cursor()
    for _ in range(4):
        assert lab.meets_time_limit(measure_stall(filesystem, link_faults.flapping, 3, 0),
                                    STALL_LIMIT)
    lab.wait_for('link 0 from node 3 is up', 1, 'kernel', since)
    assert len(lab.events.find('link 0 from node 3 is', 1, 'kernel', since)) == 2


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

    nft.add_firewall(lab.hosts[2], 'input', 'iifname eth1 tcp dport 21064 drop')
    assert re.search(r'WARN +node2 +link 1 .*TCP port 21064', cluster[1].vcsctl('check')[1])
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
    assert lab.meets_time_limit(measure_stall(filesystem, link_faults.switch_failure, None, 0),
                                STALL_LIMIT)


@pytest.mark.slow
@pytest.mark.lab(software=nft.SOFTWARE)
def test_link_that_carries_the_dlm_cannot_be_removed(lab):
    """All links are up, but a firewall blocks the DLM from node 3 to node 2 on link 0."""
    cluster = configuration.start_cluster(lab)
    filesystem = mount_and_write(cluster)
    since = lab.cursor()
    nft.add_firewall(lab.hosts[2], 'input', 'iifname eth0 ip saddr 10.77.0.3 tcp dport 21064 drop',
                     'iifname eth0 ip saddr 10.77.0.3 tcp sport 21064 drop')
    lab.wait_for('link 0 to node 2 .* carries heartbeats but no locks', 3, 'kernel', since)
    filesystem.write_on_all()
    for nodeid in 1, 3:
        cluster[nodeid].vcsctl_must_fail('link remove 1', 'needs link 1')

    nft.remove_firewall(lab.hosts[2])
    lab.poll(lambda: cluster[1].vcsctl('link remove 1')[0] == 0, what='the link to be removed')
    filesystem.write_on_all()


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
@pytest.mark.lab(software=nft.SOFTWARE)
def test_node_that_drops_only_new_connections_is_not_evicted(lab):
    filesystem = mount_and_write(configuration.start_cluster(lab))
    nft.add_firewall(lab.hosts[2], 'input', 'tcp dport 21064 tcp flags syn drop')
    filesystem.stop_writers()
    # Wait longer than the eviction timeout.
    lab.sleep(45)
    filesystem.write_on_all()
    assert set(lock_links(filesystem.cluster[2]).values()) == {'up'}
    assert not any(node.query('status').get('waiting_for') for node in filesystem.cluster)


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
