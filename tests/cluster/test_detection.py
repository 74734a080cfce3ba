# SPDX-License-Identifier: GPL-2.0-only
"""How soon a failed node is removed, with and without a death notice."""

import pytest

from lab.host import Host
from stack import filesystems
from stack.cluster import Cluster

pytestmark = pytest.mark.lab(providers=['cman'], portable=False)

TIMEOUT, HEARTBEAT = 1.0, 0.1
ANNOUNCED_LIMIT = 0.05
ENDS = {'panic': 'echo c >/proc/sysrq-trigger', 'sysrq-b': 'echo b >/proc/sysrq-trigger',
        'reboot': 'exec busybox reboot -nf', 'poweroff': 'exec busybox poweroff -nf'}
HOOKS_PATCH = 'tests/cluster/patches/death-hooks.patch'


def pretend(host, what):
    host.put('/sys/module/vcs_cman/parameters/pretend', what)


def form(lab, **parameters):
    """Form a cluster, and wait until its nodes have renewed their frames for a panic."""
    cluster = Cluster(lab, **parameters)
    cluster.form()
    lab.sleep(1 + HEARTBEAT)
    return cluster


def seconds_until_removed(cluster, victim, fail=Host.end_kernel):
    """Call fail(host), and return the time until the last survivor has a view without it."""
    lab = cluster.lab
    since, start = lab.cursor(), lab.now()
    fail(lab.hosts[victim])
    events = {node: node.wait_event('node-failed', since, nodeid=victim)
              for node in cluster if node.nodeid != victim}
    return max(node.host.time_of(event.match['time_ns']) for node, event in events.items()) - start


def test_silent_node_is_removed_at_the_failure_timeout(lab):
    cluster = form(lab)
    # The worst case: the node fails just after a heartbeat.
    sent = lab.network.count(1, 2)
    while lab.network.count(1, 2) == sent:
        lab.sleep(0.002)
    seconds = seconds_until_removed(cluster, 1, Host.kill)
    assert TIMEOUT - HEARTBEAT / 4 < seconds < TIMEOUT + HEARTBEAT / 4


@pytest.mark.lab(**filesystems.needs(1))
@pytest.mark.parametrize('how, victim', [
    ('panic', 1), ('poweroff', 3), pytest.param('panic', 3, marks=pytest.mark.slow),
    pytest.param('sysrq-b', 2, marks=pytest.mark.slow),
    pytest.param('reboot', 1, marks=pytest.mark.slow)])
def test_gfs2_recovers_at_once_after_a_death_notice(lab, how, victim):
    """Node 1 is the coordinator. The survivors write to a file whose lock the victim holds."""
    cluster = Cluster(lab)
    survivors = [nodeid for nodeid in cluster.nodeids if nodeid != victim]
    mounts = filesystems.Filesystems(cluster, 1).mkfs()
    mounts.join()
    mounts.mount()
    mounts.prepare_writers([victim], 1, 3)
    mounts.prepare_writers(survivors, '$NODEID', 1)
    mounts.release_writers(victim)
    mounts.wait_lines([victim], line=3)
    mounts.expect_failure(victim)

    since, start = lab.cursor(), lab.now()
    lab.hosts[victim].end_kernel(ENDS[how])
    lab.sleep(0.002)
    mounts.release_writers(*survivors)
    synced = mounts.wait_lines(survivors, since).values()
    fence = lab.wait_for(f'off {victim} replied ok', source='power', since=since)
    print(f'{how} of node {victim}: recovered after {max(synced) - start:.4f} s')
    assert fence.time < min(synced)
    assert max(synced) - start <= ANNOUNCED_LIMIT
    lab.wait_for('announced a panic or shutdown', survivors[0], 'kernel', since=since)


def test_death_notice_does_not_replace_the_fence(lab):
    cluster = Cluster(lab).start()
    since = lab.cursor()
    lab.power.set_mode('failing', target=3)
    assert seconds_until_removed(cluster, 3) < ANNOUNCED_LIMIT
    lab.sleep(2 * TIMEOUT)
    assert not cluster.find_journal_replays(since)
    lab.power.set_mode('normal')
    cluster.wait_recovered(3, since)
    cluster.finish()


@pytest.mark.slow
@pytest.mark.lab(hosts=2)
def test_second_of_two_nodes_fences_a_dying_peer_without_delay(lab):
    assert seconds_until_removed(form(lab, two_node=True), 1) < ANNOUNCED_LIMIT


@pytest.mark.lab(links=2)
def test_panic_is_announced_through_a_bridge_and_ipv6_on_the_second_link(lab):
    for host in lab.hosts.values():
        host.run(f"""
            ip link add br0 type bridge; ip address flush dev eth1; ip link set eth1 master br0
            echo 0 >/proc/sys/net/ipv6/conf/br0/disable_ipv6
            echo 0 >/proc/sys/net/ipv6/conf/br0/accept_dad
            ip link set br0 up; ip address add fd00::{host.nodeid}/64 dev br0""")
    peers = '+'.join(f'{nodeid}@10.77.0.{nodeid}/[fd00::{nodeid}]' for nodeid in lab.nodeids)
    cluster = form(lab, options=f'peers={peers}')
    lab.network.set_loss({(3, 1): 1, (3, 2): 1}, link=0)
    assert seconds_until_removed(cluster, 3) < ANNOUNCED_LIMIT


@pytest.mark.slow
@pytest.mark.lab(mode='qemu')
def test_panic_is_announced_through_a_vlan_on_a_bond(lab):
    """Only Debian's kernel has these drivers."""
    for host in lab.hosts.values():
        host.run(f"""
            modprobe -a bonding 8021q; ip link add bond type bond mode active-backup
            ip address flush dev eth0; ip link set eth0 down; ip link set eth0 master bond
            ip link set bond up; ip link add vlan link bond type vlan id 7; ip link set vlan up
            ip address add {host.address}/24 dev vlan""")
    cluster = form(lab)
    since = lab.cursor()
    lab.hosts[3].end_kernel()
    cluster[1].wait_kernel_message('node 3: suspected: announced a panic', since)


def test_notice_that_the_coordinator_misses_costs_only_the_timeout(lab):
    cluster = form(lab)
    since = lab.cursor()
    lab.network.cut(2, 1)
    assert TIMEOUT - HEARTBEAT < seconds_until_removed(cluster, 2) < TIMEOUT + HEARTBEAT
    assert cluster[3].find_kernel_messages('announced a panic or shutdown', since)
    cluster.wait_members([1, 3])


@pytest.mark.parametrize('what', ['kdump', 'clone'])
def test_panic_is_not_announced(lab, what):
    lab.hosts[3].use_patched_modules(HOOKS_PATCH)
    cluster = form(lab)
    pretend(lab.hosts[3], what)
    assert seconds_until_removed(cluster, 3) > TIMEOUT - HEARTBEAT, 'announced'


def test_panicked_node_sends_nothing_although_its_timers_run(lab):
    lab.hosts[3].use_patched_modules(HOOKS_PATCH)
    cluster = form(lab)
    assert seconds_until_removed(cluster, 3, lambda host: pretend(host, 'panic')) < (
        TIMEOUT + HEARTBEAT)
