# SPDX-License-Identifier: GPL-2.0-only
"""Any link that carries heartbeats carries locks: the fault of another one stalls nothing.

ROUNDS is the number of faults on each kind of network in the long test.
"""

import contextlib
import os

import pytest

from stack import configuration, gfs2, link_faults, nft
from stack.cluster import Cluster
from stack.link_faults import (FAULT_SECONDS, STALL_LIMIT, lock_links, longest_stall,
                               measure_stall, mount_and_write, wait_all_links_carry_locks)

pytestmark = pytest.mark.lab(**gfs2.NEEDS, links=2, providers=['cman'], portable=False)

ROUNDS = int(os.environ.get('ROUNDS') or len(link_faults.FAULTS))
NODES = [1, 2, 3]
ROUTER = 4
SOURCE_PORT_RULES = """flush ruleset
table ip nat { chain out { type nat hook postrouting priority srcnat;
tcp dport 21064 tcp sport > 1023 snat to %s:%d; }; }
"""


# Each of these sets up one link of a host. It is called again after an ifdown.

def flat(host, link):
    host.run('echo 1 >/proc/sys/net/ipv4/conf/all/rp_filter')


def routed(host, link):
    """Give the host a subnet of its own. The router knows no address of another link."""
    gateway = host.lab.hosts[ROUTER].addresses[link]
    host.run(f'ip address flush dev br{link} && '
             f'ip address add {host.addresses[link]}/32 dev br{link} && '
             f'ip route replace {gateway} dev br{link} && '
             f'ip route replace {gateway.removesuffix("4")}0/24 via {gateway}')


def policy_routed(host, link):
    """Tie each address to its interface."""
    address = host.addresses[link]
    host.run(f'ip route replace {address.rsplit(".", 1)[0]}.0/24 dev br{link} table 10{link}; '
             f'ip rule add priority 10{link} from {address} lookup 10{link}; '
             f'ip rule add priority 20{link} from {address} unreachable; :')


def without_icmp(host, link):
    nft.add_firewall(host, 'input', 'ip protocol icmp drop')


NETWORKS = [flat, routed, policy_routed, without_icmp]


def start(lab, network=flat):
    link_faults.add_bridges(lab)
    if network is routed:
        lab.hosts[ROUTER].run('cd /proc/sys/net/ipv4 && echo 1 >ip_forward && '
                              'echo 0 | tee conf/*/send_redirects')
    for nodeid in NODES:
        for link in 0, 1:
            network(lab.hosts[nodeid], link)
    cluster = Cluster(lab, NODES)
    cluster.form()
    return mount_and_write(cluster)


def check_faults(lab, network, faults):
    """Inject each fault on a random node, on the two links in turn."""
    filesystem, stalls = start(lab, network), []
    for index, fault in enumerate(faults):
        link, nodeid = index % 2, lab.rng.choice(NODES)
        wait_all_links_carry_locks(filesystem.cluster)
        stalls.append((measure_stall(filesystem, fault, nodeid, link), fault.__name__))
        if fault is link_faults.ifdown:
            network(lab.hosts[nodeid], link)
    print(f'{network.__name__}: {len(stalls)} faults, longest stall %.2f s (%s)' % max(stalls))
    filesystem.stop_writers()
    filesystem.verify_synced_writes(1)
    assert lab.meets_time_limit(max(stalls)[0], STALL_LIMIT)


@pytest.mark.lab(providers=['cman', 'userbridge'])
@pytest.mark.also(slow=['userbridge'])
def test_failure_of_either_link_stalls_nothing(lab):
    check_faults(lab, flat, [link_faults.silent] * 2)


@pytest.mark.slow
@pytest.mark.lab(hosts=4, disk_log=False, software=nft.SOFTWARE)
@pytest.mark.parametrize('network', NETWORKS, ids=lambda network: network.__name__)
def test_no_single_link_fault_stalls_gfs2(lab, network):
    faults = (link_faults.FAULTS * ROUNDS)[:ROUNDS]
    lab.rng.shuffle(faults)
    check_faults(lab, network, faults)


@pytest.mark.parametrize('seconds', [pytest.param(3, marks=pytest.mark.slow), 30])
def test_writers_resume_soon_after_an_outage_of_all_links(lab, seconds):
    filesystem = start(lab)
    lab.network.partition(*([nodeid] for nodeid in NODES))
    lab.sleep(seconds + lab.rng.random())
    since, repaired = lab.cursor(), lab.now()
    lab.network.heal()
    resumed = max(filesystem.wait_writes(f'sharer{nodeid}', 1, since).time for nodeid in NODES)
    print(f'resumed after {resumed - repaired:.2f} s')
    assert lab.meets_time_limit(resumed - repaired, 2)
    assert not lab.events.find('^off', source='power')


@pytest.mark.slow
def test_join_and_recovery_work_while_link_0_is_down(lab):
    filesystem = start(lab)
    with link_faults.switch_failure(lab, None, 0), link_faults.ifdown(lab, 1, 0):
        since, failure = lab.cursor(), lab.now()
        lab.hosts[3].kill()
        filesystem.cluster.wait_fenced(3, since)
        filesystem.wait_writes('sharer1', 1)
        assert lab.meets_time_limit(lab.now() - failure, 1.5)
        filesystem.rejoin(3)
        filesystem.write_on_all()
    filesystem.finish(fsck=True)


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
    mount_and_write(cluster).write_on_all()
    lab.hosts[3].run('ip address add 10.77.0.3/24 dev eth0 && ip link set eth0 up')
    wait_all_links_carry_locks(cluster)


@pytest.mark.lab(software=nft.SOFTWARE)
def test_link_without_tcp_is_reported_while_all_is_well(lab):
    cluster = configuration.start_cluster(lab)
    filesystem = mount_and_write(cluster)
    since, start_time = lab.cursor(), lab.now()
    nft.add_firewall(lab.hosts[3], 'input', 'iifname eth1 tcp dport 21064 drop')
    for nodeid, peer in (1, 3), (3, 1):
        lab.wait_for(f'link 1 to node {peer} .* carries heartbeats but no locks', nodeid, 'kernel',
                     since, timeout=8)
        assert lock_links(cluster[nodeid])[peer, 1] == 'blocked'
    assert lab.meets_time_limit(longest_stall(filesystem, start_time), STALL_LIMIT)
    nft.remove_firewall(lab.hosts[3])
    lab.wait_for('link 1 to node 3 carries locks again', 1, 'kernel', since, timeout=2)


@contextlib.contextmanager
def small_mtu(lab, nodeid, link):
    nft.add_firewall(lab.hosts[nodeid], 'input', 'meta length gt 1280 meta l4proto tcp drop')
    yield


@contextlib.contextmanager
def delay(lab, nodeid, link):
    lab.hosts[nodeid].run(f'exec tc qdisc add dev eth{link} root netem delay 300ms')
    yield


@contextlib.contextmanager
def impostor(lab, nodeid, link):
    """A host that is no member takes the node's address, and accepts connections."""
    host, address = lab.hosts[4], lab.hosts[nodeid].addresses[link]
    host.run(f'exec ip address add {address}/24 dev eth{link}')
    host.start(f'exec nc -ll -p {gfs2.DLM_PORT} -e cat')
    mac = host.read(f'/sys/class/net/eth{link}/address').strip()
    lab.run_on_all(f'exec ip neighbour replace {address} lladdr {mac} dev br{link}', [1])
    yield


@pytest.mark.slow
@pytest.mark.lab(hosts=4, software=nft.SOFTWARE)
@pytest.mark.parametrize('fault', [small_mtu, delay, impostor], ids=lambda fault: fault.__name__)
def test_faults_that_heartbeats_survive_stall_nothing(lab, fault):
    filesystem = start(lab)
    # With many locks, a mount makes the DLMs exchange their largest messages.
    lab.hosts[2].run(f'cd {gfs2.MOUNT_POINT} && touch $(seq 200)')
    filesystem.stop_writers(3)
    filesystem.unmount(3)
    start_time = lab.now()
    with fault(lab, 2, 0):
        filesystem.mount(3)
        lab.sleep(FAULT_SECONDS)
    assert lab.meets_time_limit(filesystem.longest_stall('sharer1', start_time), STALL_LIMIT)
    assert (lock_links(filesystem.cluster[1])[2, 0] == 'up') == (fault is not impostor)
    assert not lab.events.find('^off', source='power')


def test_links_that_are_added_online_take_over_in_turn(lab):
    """Link 2 is of another family than link 0."""
    def drop(subnet):
        lab.run_on_all(f'exec ip route add blackhole {subnet}')
        lab.sleep(FAULT_SECONDS)

    cluster = configuration.start_cluster(lab)
    filesystem, start_time, since = mount_and_write(cluster), lab.now(), lab.cursor()
    lab.run_on_all('cd /proc/sys/net/ipv6/conf/eth1; echo 0 | tee accept_dad disable_ipv6; '
                   'ip address add fd00::$NODEID/64 dev eth1; '
                   'ip address add 10.90.0.$NODEID/24 dev eth1')
    for prefix in 'fd00::', '10.90.0.':
        lab.hosts[1].run('exec vcsctl link add ' + ' '.join(f'node{n}={prefix}{n}' for n in NODES))
    wait_all_links_carry_locks(cluster, 4)
    lab.poll(lambda: all(link['local'] or link['link_state'] == 'up' for node in cluster
                         for link in node.query('link list')), what='the links to be up')
    lab.hosts[1].run('exec vcsctl link remove 1')
    wait_all_links_carry_locks(cluster, 3)
    drop('10.77.0.0/25')
    drop('10.90.0.0/25')
    lab.run_on_all('exec ip route del blackhole 10.90.0.0/25')
    lab.poll(lambda: all(state == 'up' for node in cluster
                         for (_, link), state in lock_links(node).items() if link == 3),
             what='link 3 to carry locks')
    drop('fd00::/65')
    assert lab.meets_time_limit(longest_stall(filesystem, start_time), STALL_LIMIT)
    assert not lab.events.find('"event":"suspect"', source='monitor', since=since)


@pytest.mark.slow
@pytest.mark.lab(links=1)
def test_member_keeps_its_address_until_it_rejoins(lab):
    filesystem = mount_and_write(configuration.start_cluster(lab))
    lab.hosts[1].run('exec vcsctl node set node2 address=10.77.0.42')
    heal = gfs2.stall_recovery(filesystem.cluster[2])
    lab.sleep(FAULT_SECONDS)
    heal()
    filesystem.write_on_all()


@pytest.mark.lab(hosts=4, software=nft.SOFTWARE)
def test_non_members_cannot_join_the_lock_traffic(lab):
    """Each impostor sends a hello to node 3, which answers only if it takes it for node 1's."""
    def answer(nodeid, port):
        host = lab.hosts[nodeid]
        host.put('/tmp/nat.nft', SOURCE_PORT_RULES % (host.addresses[0], port))
        host.run('exec nft -f /tmp/nat.nft')
        return int(host.run('(head -c 1024 /dev/zero; sleep 1) | '
                            f'nc 10.77.0.3 {gfs2.DLM_PORT} 2>/dev/null | wc -c'))

    filesystem, since = start(lab), lab.cursor()
    for nodeid, port in (1, 2000), (4, 600):
        assert answer(nodeid, port) == 0
        lab.wait_for(f'refused a connection from 10.77.0.{nodeid}:{port}', 3, 'kernel', since)
    # A guest behind NAT can use its host's address and any port, but lacks the session number.
    assert answer(1, 600) == 0
    assert not lab.events.find('refused a connection from 10.77.0.1:600')
    filesystem.write_on_all()
