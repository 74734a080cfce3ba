# SPDX-License-Identifier: GPL-2.0-only
"""Network faults that affect the DLM's TCP connections, mostly while heartbeats pass."""

import signal

import pytest

from stack import gfs2, nft
from stack.bridge import ADD_BRIDGE, PATH_MTU
from stack.cluster import Cluster
from stack.gfs2 import DLM_PORT
from stack.providers import CmanNode

pytestmark = pytest.mark.lab(**gfs2.NEEDS)

CALLBACK_TIMEOUT = 10
PORT_MATCHES = f'tcp sport {DLM_PORT}', f'tcp dport {DLM_PORT}'

# A network namespace simulates a guest, and the host routes its traffic. MASQUERADE adds NAT.
ADD_GUEST = '''
set -e
ip netns add guest
ip link add tap type veth peer name eth0 netns guest
ip address add 10.99.0.1/24 dev tap
ip link set tap up
ip -n guest address add 10.99.0.2/24 dev eth0
ip -n guest link set eth0 up
ip -n guest route add default via 10.99.0.1
echo 1 >/proc/sys/net/ipv4/ip_forward
'''
MASQUERADE = '''
set -e
nft add table ip hypervisor
nft 'add chain ip hypervisor out { type nat hook postrouting priority srcnat; }'
nft add rule ip hypervisor out ip saddr 10.99.0.0/24 oifname eth0 masquerade
'''


def drop_outgoing_tcp(host, selector):
    host.run(f'ip rule add pref 5 ipproto 6 {selector} blackhole && ip route flush cache')


def stop_dropping_outgoing_tcp(host):
    host.run('while ip rule del pref 5 2>/dev/null; do :; done; ip route flush cache')


def list_dlm_connections(host):
    """Return (local port, remote port) for each TCP connection of the DLM."""
    ports = ([int(end.split(':')[1], 16) for end in line.split()[1:3]]
             for line in host.read('/proc/net/tcp').splitlines()[1:])
    return [(local, remote) for local, remote in ports if remote and DLM_PORT in (local, remote)]


def test_blocked_dlm_port_fails_a_new_mount_and_evicts_a_mounted_node(lab):
    cluster, host = Cluster(lab, options=f'callback_timeout={CALLBACK_TIMEOUT}'), lab.hosts[3]
    filesystem = gfs2.Gfs2(cluster).start(1, 2)

    # The DLM port of node 3 is unreachable when that node mounts.
    drop_outgoing_tcp(host, f'sport {DLM_PORT}')
    since = lab.cursor()
    mount = filesystem.start_mount(3)
    assert mount.wait() and 'No route to host' in mount.text()
    for source in 'dlmd', 'kernel':
        lab.wait_for(rf'node \d cannot connect to TCP port {DLM_PORT} of 10\.77\.0\.3',
                     3, source, since)
    filesystem.write_on_all([1, 2])
    stop_dropping_outgoing_tcp(host)
    filesystem.mount(3)
    filesystem.write_on_all()

    # A stateful firewall loses the state of the open connections. No node may be fenced for that.
    since = lab.cursor()
    connections = list_dlm_connections(host)
    assert connections
    for local, remote in connections:
        drop_outgoing_tcp(host, f'sport {local} dport {remote}')
    filesystem.write_on_all()
    lab.wait_for('the connection has stalled; reconnecting', source='dlmd', since=since)
    filesystem.write_on_all()
    assert not lab.events.find('^off', source='power', since=since)
    stop_dropping_outgoing_tcp(host)

    # All DLM traffic from node 3 to the other nodes is dropped.
    since = lab.cursor()
    lab.network.block_port(DLM_PORT, (3, 1), (3, 2))
    successor = filesystem.start_takeover_writer(1, 'shared')
    lab.poll(lambda: any('tcp:' in node.vcsctl('status')[1] for node in cluster), CALLBACK_TIMEOUT,
             '"vcsctl status" to name the port')
    cluster.wait_fenced(3, since)
    successor.result()
    filesystem.write_on_all([1, 2])
    assert f'TCP port {DLM_PORT}' in cluster[1].vcsctl('fence list -a')[1]
    filesystem.finish(1, 2)


@pytest.mark.slow
@pytest.mark.lab(software=nft.SOFTWARE)
def test_node_is_evicted_if_a_firewall_resets_or_locally_drops_dlm_traffic(lab):
    """TCP resets and locally dropped packets stall the DLM, but cause no TCP retransmissions."""
    def reject_input(victim):
        for nodeid, host in lab.hosts.items():
            peer = '' if nodeid == victim else f'ip saddr {lab.hosts[victim].address}'
            nft.add_firewall(host, 'input', 'tcp flags & rst == rst accept',
                             *(f'{peer} {match} reject with tcp reset' for match in PORT_MATCHES))

    def drop_output(victim):
        nft.add_firewall(lab.hosts[victim], 'output', *(f'{match} drop' for match in PORT_MATCHES))

    def check_eviction(block, victim, survivors):
        filesystem.write_on_all([victim, *survivors])
        since = lab.cursor()
        block(victim)
        filesystem.start_writer(victim, f'victim{victim}', 'shared')
        lab.wait_for(f'are waiting for TCP port {DLM_PORT}', None, 'dlmd', since, timeout=60)
        cluster.wait_fenced(victim, since)
        filesystem.write_on_all(survivors)
        assert f'TCP port {DLM_PORT}' in cluster[1].vcsctl('fence list -a')[1]

    nft.load_dlm_rules(lab)
    cluster = Cluster(lab, options=f'callback_timeout={CALLBACK_TIMEOUT}')
    filesystem = gfs2.Gfs2(cluster).start()
    check_eviction(reject_input, 3, [1, 2])
    for nodeid in 1, 2:
        nft.remove_firewall(lab.hosts[nodeid])
    filesystem.rejoin(3)
    check_eviction(drop_output, 2, [1, 3])
    filesystem.finish(1, 3)


@pytest.mark.lab(software=nft.SOFTWARE)
def test_users_guests_and_non_members_cannot_reach_the_dlm_port(lab):
    """The DLM identifies peers by address, so it would trust a user or guest on a member's host.

    Connections from non-members would fill the DLM's queue.
    """
    connect = f'nc -w 5 10.77.0.1:{DLM_PORT} -e true'
    # Load the rules twice, to test that they can be reloaded.
    for _ in range(2):
        nft.load_dlm_rules(lab)
    filesystem, host = gfs2.Gfs2(Cluster(lab)).start(1), lab.hosts[3]
    host.run(connect)
    assert host.try_run(f"su -s /bin/sh nobody -c '{connect}'")[0]

    host.run(ADD_GUEST)
    lab.hosts[1].run('ip route add 10.99.0.0/24 via 10.77.0.3')
    assert 'refused' in host.try_run(f'ip netns exec guest {connect}')[1]
    host.run(MASQUERADE)
    host.run('ip netns exec guest ping -c 1 -w 5 10.77.0.1')
    assert host.try_run(f'ip netns exec guest {connect}')[0], 'a guest has reached the DLM'

    filesystem.mount(2, 3)
    filesystem.write_on_all()
    filesystem.unmount(3)
    filesystem.mount(3)
    filesystem.write_on_all()
    filesystem.finish()


@pytest.mark.slow
@pytest.mark.lab(software=nft.SOFTWARE, providers=['cman'])
def test_stalled_user_connection_to_the_dlm_port_causes_no_eviction(lab):
    """An unprivileged user connects to node 3's DLM port, and the SYN is never answered."""
    filesystem, host = gfs2.Gfs2(Cluster(lab)).start(), lab.hosts[1]
    nft.add_firewall(host, 'output', 'meta skuid 65534 drop')
    since = lab.cursor()
    connect = host.start(f"exec su -s /bin/sh nobody -c 'nc 10.77.0.3:{DLM_PORT} -e true'")
    lab.sleep(45)
    assert connect.running
    assert not lab.events.find('^off', source='power', since=since)
    filesystem.write_on_all()


@pytest.mark.slow
# This test does not depend on the provider.
@pytest.mark.lab(providers=['cman'])
@pytest.mark.parametrize('peer', ['running', 'reloading'])
def test_node_can_remount_after_its_dlm_shutdown_messages_were_dropped(lab, peer):
    """The unmount of node 3 waits three minutes for DLM connections that cannot close."""
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start()
    filesystem.write_on_all()
    lab.hosts[3].allow(r'INFO: task umount:\d+ blocked for more than')

    # Stop vcs-dlmd, so that the unmount pauses after releasing its last lock and before the DLM
    # closes its connections.
    since = lab.cursor()
    cluster[3].dlmd.kill(signal.SIGSTOP)
    unmount = filesystem.start_unmount(3)
    cluster[3].wait_kernel_message('leaving the lockspace group', since)
    lab.network.block_port(DLM_PORT, (3, 1), (1, 3))
    cluster[3].dlmd.kill(signal.SIGCONT)
    filesystem.write_on_all([1, 2])
    unmount.result(240)
    cluster[3].wait_kernel_message(f'the other nodes on TCP port {DLM_PORT}', since, timeout=30)

    lab.network.heal()
    if peer == 'reloading':
        # Node 1 must reset its DLM sequence numbers, although vcs-dlmd is down during the mount.
        gfs2.start_slow_reload(cluster[1])
    filesystem.mount(3)
    filesystem.write_on_all()
    filesystem.finish()


@pytest.mark.slow
# Without a route, the DLM of Linux 6.1 spins, which would stop virtual time.
@pytest.mark.lab(mode='realtime')
def test_dlm_reconnects_after_an_outage_without_routes(lab):
    """If TCP timed out during the outage, the DLM of Linux 6.1 would never reconnect."""
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start()
    # Make TCP connections time out after seconds, not after a quarter of an hour.
    lab.run_on_all('echo 4 >/proc/sys/net/ipv4/tcp_retries2')
    for nodeid in cluster.nodeids:
        filesystem.start_writer(nodeid, f'writer{nodeid}', 'shared')
        filesystem.wait_writes(f'writer{nodeid}', 3)

    since = lab.cursor()
    lab.network.partition([1], [2], [3])
    lab.run_on_all('ip link set eth0 down')
    # Create directories to cause DLM traffic: some of the new locks are mastered on other nodes.
    for nodeid, host in lab.hosts.items():
        host.start(f'for i in $(seq 20); do mkdir {gfs2.MOUNT_POINT}/{nodeid}.$i & done; wait')
    for node in cluster:
        node.wait_kernel_message('socket error sending to node', since, timeout=90)
    lab.run_on_all('ip link set eth0 up')
    lab.network.heal()

    cluster.wait_members(cluster.nodeids)
    filesystem.write_on_all()
    filesystem.verify_synced_writes(1)
    assert not lab.events.find('^off', source='power', since=since)
    filesystem.finish()


class SecondAddressNode(CmanNode):
    """The cluster uses 10.77.0.10N, a secondary address of each host."""

    def start_provider(self):
        super().start_provider()
        self.host.run(f'ip address add 10.77.0.10{self.nodeid}/24 dev eth0')

    def join_options(self):
        return super().join_options().replace('@10.77.0.', '@10.77.0.10')


@pytest.mark.slow
# Only cman: with userbridge, the addresses belong to corosync.
@pytest.mark.lab(providers=['cman'])
def test_node_that_loses_its_dlm_address_is_evicted(lab):
    """The DLM cannot switch to the host's other address."""
    cluster = Cluster(lab, node_class=SecondAddressNode,
                      options=f'callback_timeout={CALLBACK_TIMEOUT}')
    filesystem = gfs2.Gfs2(cluster).start()
    filesystem.write_on_all()

    since = lab.cursor()
    lab.hosts[3].run('ip address del 10.77.0.103/24 dev eth0')
    successor = filesystem.start_takeover_writer(1, 'shared')
    lab.wait_for('this node no longer has the address that its DLM uses', 3, 'dlmd', since)
    cluster.wait_fenced(3, since)
    successor.result()
    filesystem.write_on_all([1, 2])
    filesystem.finish(1, 2)


@pytest.mark.slow
@pytest.mark.lab(providers=['cman'])  # corosync sends large packets too, and loses quorum
def test_recovery_completes_after_the_path_mtu_shrinks(lab):
    """Only DLM recovery sends large packets. New mounts are refused until the MTU is corrected."""
    lab.run_on_all(ADD_BRIDGE)
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start()
    filesystem.write_on_all()

    lab.run_on_all(f'ip link set eth0 mtu {PATH_MTU}')
    since = lab.cursor()
    lab.hosts[3].kill()
    cluster.wait_fenced(3, since)
    filesystem.write_on_all([1, 2])

    filesystem.unmount(2)
    assert filesystem.start_mount(2).wait()
    for source in 'dlmd', 'kernel':
        lab.wait_for(f'cannot mount: TCP port {DLM_PORT} of node 1 .*: '
                     'full-size packets are lost', 2, source, since)
    lab.run_on_all(f'ip link set v0 mtu {PATH_MTU}')
    filesystem.mount(2)
    filesystem.write_on_all([1, 2])
    filesystem.finish(1, 2)
