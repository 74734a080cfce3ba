# SPDX-License-Identifier: GPL-2.0-only
"""Network faults that affect the DLM's TCP connections, mostly while heartbeats pass."""

import re

import pytest

from stack import gfs2, nft
from stack.bridge import ADD_BRIDGE, PATH_MTU
from stack.cluster import Cluster
from stack.gfs2 import DLM_PORT
from stack.providers import CmanNode

pytestmark = pytest.mark.lab(**gfs2.NEEDS)

CALLBACK_TIMEOUT = 10
PORT_MATCHES = f'tcp sport {DLM_PORT}', f'tcp dport {DLM_PORT}'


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
    lab.wait_for(rf'no connection to node \d; allow TCP port {DLM_PORT}', 3, 'kernel', since)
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
    lab.sleep(CALLBACK_TIMEOUT + 3)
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

    cluster = Cluster(lab, options=f'callback_timeout={CALLBACK_TIMEOUT}')
    filesystem = gfs2.Gfs2(cluster).start()
    check_eviction(reject_input, 3, [1, 2])
    for nodeid in 1, 2:
        nft.remove_firewall(lab.hosts[nodeid])
    filesystem.rejoin(3)
    check_eviction(drop_output, 2, [1, 3])
    filesystem.finish(1, 3)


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
def test_dlm_reconnects_after_an_outage_without_routes(lab):
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start()
    for nodeid in cluster.nodeids:
        filesystem.start_writer(nodeid, f'writer{nodeid}', 'shared')
        filesystem.wait_writes(f'writer{nodeid}', 3)

    since = lab.cursor()
    lab.network.partition([1], [2], [3])
    lab.run_on_all('ip link set eth0 down')
    # Create directories to cause DLM traffic: some of the new locks are mastered on other nodes.
    for nodeid, host in lab.hosts.items():
        host.start(f'for i in $(seq 20); do mkdir {gfs2.MOUNT_POINT}/{nodeid}.$i & done; wait')
    lab.sleep(10)
    lab.run_on_all('ip link set eth0 up')
    lab.network.heal()

    cluster.wait_members(cluster.nodeids)
    filesystem.write_on_all()
    filesystem.verify_synced_writes(1)
    assert not lab.events.find('^off', source='power', since=since)
    filesystem.finish()


def fence_targets(lab):
    return {int(event.match[1]) for event in lab.events.find(r'^off (\d+)', source='power')}


def cut_lock_traffic(lab, nodeid, *peers):
    lab.network.block_port(DLM_PORT, *(pair for peer in peers
                                       for pair in ((nodeid, peer), (peer, nodeid))))


@pytest.mark.lab(providers=['cman'])
def test_every_node_names_the_node_that_is_cut_off_and_only_that_is_evicted(lab):
    """vcs_dlm on node 1 would name one of its peers. Node 3 takes part without its daemon."""
    cluster = Cluster(lab, options=f'callback_timeout={CALLBACK_TIMEOUT}')
    filesystem = gfs2.Gfs2(cluster).start()
    since, start = lab.cursor(), lab.now()
    cut_lock_traffic(lab, 1, 2, 3)
    gfs2.wait_fault_reported(cluster.select(), 'tcp:1', start + 5)
    cluster[3].dlmd.kill()
    cluster.wait_fenced(1, since)
    assert lab.now() - start > CALLBACK_TIMEOUT - 1
    filesystem.write_on_all([2, 3])
    assert fence_targets(lab) == {1}


@pytest.mark.lab(providers=['cman'])
def test_nodes_that_share_no_lockspace_are_not_evicted(lab):
    cluster = Cluster(lab, options=f'callback_timeout={CALLBACK_TIMEOUT}')
    cluster.form()
    gfs2.start_dlmd(cluster)
    first, second = gfs2.make_two_filesystems(cluster)
    first.mount(1, 2)
    second.mount(1, 3)
    cut_lock_traffic(lab, 2, 3)
    lab.sleep(2 * CALLBACK_TIMEOUT)
    first.write_on_all([1, 2])
    second.write_on_all([1, 3])
    assert not fence_targets(lab)


@pytest.mark.slow
@pytest.mark.lab(providers=['cman'])
def test_no_node_is_evicted_while_the_port_is_blocked_everywhere(lab):
    cluster = Cluster(lab, options=f'callback_timeout={CALLBACK_TIMEOUT}')
    filesystem = gfs2.Gfs2(cluster).start()
    since = lab.cursor()
    cut_lock_traffic(lab, 1, 2, 3)
    cut_lock_traffic(lab, 2, 3)
    lab.wait_for('no node can be fenced', 1, 'dlmd', since)
    lab.sleep(CALLBACK_TIMEOUT)
    lab.network.heal()
    filesystem.write_on_all()
    lab.sleep(5)
    assert not fence_targets(lab)


@pytest.mark.lab(links=2, providers=['cman'], software=nft.SOFTWARE)
def test_link_without_tcp_is_a_warning_while_all_is_well(lab):
    cluster = Cluster(lab, options=f'callback_timeout={CALLBACK_TIMEOUT}')
    filesystem, node = gfs2.Gfs2(cluster).start(), cluster[1]
    node.host.put('/tmp/lab.conf', f'[cluster]\n[node 1]\naddress = {node.host.address}\n')
    metric = 'vcs_link_blocked{cluster="lab",nodeid="2",link_number="0"}'
    assert f'{metric} 0\n' in node.vcsctl('metrics')[1]

    nft.add_firewall(lab.hosts[2], 'input', *(f'iifname eth0 {match} drop'
                                              for match in PORT_MATCHES))
    gfs2.wait_reported(node, 'status', 'warning +link 0 to node ?2 carries heartbeats but no '
                       'locks; allow TCP port 21064', 10)
    assert re.search('waiting for +nothing', node.vcsctl('status')[1])
    report = node.vcsctl('check /tmp/lab.conf')[1]
    assert re.search('^WARN .*link 0 to .* carries heartbeats but no locks', report, re.M), report
    assert not re.search('^FAIL .*21064', report, re.M), report
    assert f'{metric} 1\n' in node.vcsctl('metrics')[1]
    assert re.search(r'^ *2 .* 0 .* blocked$', node.vcsctl('link list')[1], re.M)
    lab.sleep(CALLBACK_TIMEOUT)
    filesystem.write_on_all()
    assert not fence_targets(lab)

    nft.remove_firewall(lab.hosts[2])
    lab.poll(lambda: 'warning' not in node.vcsctl('status')[1], 5, 'the warning to end')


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
    cluster.wait_fenced(3, since)
    successor.result()
    filesystem.write_on_all([1, 2])
    filesystem.finish(1, 2)


@pytest.mark.slow
@pytest.mark.lab(providers=['cman'])  # corosync sends large packets too, and loses quorum
def test_recovery_and_mount_complete_after_the_path_mtu_shrinks(lab):
    """Only DLM recovery sends large packets."""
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
    filesystem.mount(2)
    filesystem.write_on_all([1, 2])
    filesystem.finish(1, 2)
