# SPDX-License-Identifier: GPL-2.0-only
"""Four nodes of which two fail: the tie-breaker, and "vcsctl quorum force"."""

import pytest

from stack import configuration, gfs2
from stack.cluster import Cluster

pytestmark = pytest.mark.lab(hosts=4, providers=['cman'], portable=False)

FORCE = 'quorum force lab node1 node2 --yes'


def test_half_with_the_tie_breaker_keeps_quorum(lab):
    cluster = Cluster(lab).start()
    since = lab.cursor()
    lab.network.partition([1, 4], [2, 3])
    for nodeid in 2, 3:
        cluster.wait_recovered(nodeid, since)
    assert '2 of 4 votes present, 3 needed, or 2 with the tie-breaker' in \
        lab.hosts[4].run('exec vcsctl status')
    cluster.wait_commits(1, 4)
    lab.network.heal()
    for nodeid in 2, 3:
        cluster.rejoin(nodeid)
    cluster.finish()


@pytest.mark.slow
@pytest.mark.lab(hosts=2)
def test_quorum_force_is_refused_in_a_two_node_cluster(lab):
    """With two nodes, the missing node may be running, so only a fence can restore quorum."""
    cluster = configuration.start_cluster(lab)
    lab.power.set_mode('failing')
    since = lab.cursor()
    lab.hosts[2].kill()
    cluster[1].wait_event('quorum', since, quorate=False)
    cluster[1].vcsctl_must_fail('quorum force lab node2 --yes', 'once the other is fenced')


@pytest.mark.slow
def test_quorum_is_lost_in_an_even_split_if_the_tie_breaker_is_disabled(lab):
    cluster = Cluster(lab, options='tie_breaker=0').start()
    since = lab.cursor()
    lab.network.partition([1, 4], [2, 3])
    cluster[1].wait_event('quorum', since, quorate=False)
    lab.sleep(5)
    lab.network.heal()
    cluster.wait_commits()
    assert not lab.events.find('^off', source='power', since=since)


@pytest.mark.slow
@pytest.mark.parametrize('setting', [1, 0])
def test_quorum_force_does_not_fence_the_half_with_the_tie_breaker(lab, setting):
    """Nodes 3 and 4 are partitioned but not fenced, because they are in no group.

    Node 3 must refuse to force quorum whatever its own tie_breaker setting is, because nodes 1 and
    2 may have been restarted with another setting.
    """
    cluster = configuration.start_cluster(lab, f'tie_breaker = {setting}')
    since = lab.cursor()
    lab.network.partition([1, 2], [3, 4])
    cluster[3].wait_event('quorum', since, quorate=False)
    cluster[3].vcsctl_must_fail(FORCE, 'the missing nodes might have quorum')
    assert not lab.events.find('^off', source='power', since=since)


@pytest.mark.slow
def test_no_member_powers_on_the_missing_nodes_after_quorum_is_forced(lab):
    """Only node 4, which runs the command, has a record that nodes 1 and 2 were declared off."""
    cluster = configuration.start_cluster(lab)
    cluster.mkfs()
    cluster.mount()
    for nodeid in 3, 4:
        lab.hosts[nodeid].run(f'echo "action = reboot" >>{configuration.FENCE_CONF}')
    for nodeid in 1, 2:
        lab.hosts[nodeid].kill()
    configuration.wait_output(lab.hosts[4], 'status', 'vcsctl quorum force -h')
    since = lab.cursor()
    command = lab.hosts[4].spawn('exec vcsctl quorum force lab node1 node2 --yes', 'force')
    # End the command before it can confirm the fences, so that node 3 fences the nodes.
    cluster[3].wait_event('quorum', since, 100, quorate=True)
    command.kill()
    lab.wait_for('stays powered off: it was missing when quorum was forced', 3, 'fenced', since)
    assert not lab.events.find('^on ', source='power', since=since)


def boot_and_start_unit(cluster, *nodeids):
    cluster.lab.boot(*nodeids)
    for node in cluster.select(nodeids):
        node.prepare()
        configuration.start_unit(node.host)


@pytest.mark.slow
@pytest.mark.lab(**gfs2.NEEDS, persistent=True)
def test_forced_quorum_lets_the_half_without_the_tie_breaker_continue(lab):
    """Nodes 1 and 2 fail together with their fence devices, and node 3 forces quorum."""
    cluster = configuration.start_cluster(lab)
    gfs2.start_dlmd(cluster)
    filesystem = gfs2.Gfs2(cluster)
    filesystem.mkfs(4)
    filesystem.mount()
    filesystem.start_shared_writers()
    cluster[3].vcsctl_must_fail(FORCE, 'is already quorate')

    lab.power.set_mode('failing')
    for nodeid in 1, 2:
        lab.hosts[nodeid].kill()
    configuration.wait_output(lab.hosts[3], 'status', 'vcsctl quorum force -h')
    cluster[3].vcsctl_must_fail('quorum force lab node1 --yes', 'node2 is also missing')
    # Kill the command before it can confirm the fences. A second run must confirm them.
    since = lab.cursor()
    command = lab.hosts[3].spawn(f'exec vcsctl {FORCE}', 'force')
    cluster[4].wait_event('quorum', since, 120, quorate=True)
    command.kill()
    configuration.wait_output(lab.hosts[3], 'status', 'is NOT fenced yet')
    assert 'vcsctl node set lab node2 votes=1' in lab.hosts[3].run(f'exec vcsctl {FORCE}', 120)
    filesystem.write_on_all([3, 4])
    assert 'has been missing since quorum was forced' in cluster[3].vcsctl('check', 120)[1]
    status = cluster[3].vcsctl('status')[1]
    assert 'quorum was forced without node1, node2' in status
    assert 'boot node1 only when it can reach this node' in status
    for nodeid in 4, 1:
        lab.hosts[3].run(f"printf '[node {nodeid}]\\nretry_delay = 2\\n' "
                         f'>>{configuration.FENCE_CONF}')
        cluster[3].vcsctl_must_fail(f'node set lab node{nodeid} fence', 'until node1 has rejoined')

    lab.power.set_mode('normal')
    boot_and_start_unit(cluster, 1, 2)
    for nodeid in 1, 2:
        configuration.wait_members(lab.hosts[nodeid], [1, 2, 3, 4])
        assert f'members without a vote: node{nodeid}' in cluster[3].vcsctl('status')[1]
        lab.hosts[3].run(f'exec vcsctl node set lab node{nodeid} votes=1')
    assert cluster[1].query('status')['tie_breaker'] == 1
    lab.hosts[3].run('exec vcsctl node set lab node4 fence')
    gfs2.start_dlmd(cluster, 1, 2)
    filesystem.mount(1, 2)
    filesystem.write_on_all()
    filesystem.stop_writers()
    filesystem.verify_synced_writes(1)


@pytest.mark.slow
@pytest.mark.lab(**gfs2.NEEDS, persistent=True)
def test_confirmations_let_a_rebooted_node_rejoin_after_a_forced_quorum(lab):
    """Node 3 writes disk heartbeats, which must not count as evidence against nodes 1 and 2."""
    def boot_node_4_and_confirm_fences():
        boot_and_start_unit(cluster, 4)
        configuration.wait_output(lab.hosts[4], 'status', 'not joining: quorum was forced')
        for nodeid in 1, 2:
            lab.hosts[4].run(f'exec vcsctl fence confirm lab node{nodeid} --yes', 120)

    cluster = configuration.start_cluster(lab)
    gfs2.start_dlmd(cluster)
    filesystem = gfs2.Gfs2(cluster)
    filesystem.mkfs(4)
    filesystem.mount()
    for nodeid in 1, 2:
        lab.hosts[nodeid].kill()
    configuration.wait_output(lab.hosts[3], 'status', 'vcsctl quorum force -h')
    lab.hosts[3].run(f'exec vcsctl {FORCE}', 120)
    filesystem.write_on_all([3, 4])

    lab.hosts[4].run('exec sync')
    lab.hosts[4].kill()
    # Node 3 has lost quorum. Before it admits node 4, it must fence that node's old incarnation.
    since = lab.cursor()
    boot_node_4_and_confirm_fences()
    lab.hosts[4].expect_exit()
    lab.wait_for('^off 4 replied ok', source='power', since=since)
    lab.hosts[4].wait_exit()
    boot_node_4_and_confirm_fences()
    configuration.wait_members(lab.hosts[4], [3, 4])
    filesystem.write_on_all([3])


@pytest.mark.slow
@pytest.mark.lab(**gfs2.NEEDS, hosts=3, persistent=True)
def test_idle_node_with_forced_quorum_cannot_be_confirmed_off(lab):
    """The missing nodes return without a link to node 3, and fail to fence it."""
    cluster = configuration.start_cluster(lab, 'join_wait = 3')
    filesystem = gfs2.Gfs2(cluster)
    filesystem.mkfs()
    lab.run_on_all('exec sync')
    for nodeid in 1, 2:
        lab.hosts[nodeid].kill()
    configuration.wait_output(lab.hosts[3], 'status', 'vcsctl quorum force -h')
    lab.hosts[3].run(f'exec vcsctl {FORCE}', 120)
    gfs2.start_dlmd(cluster, 3)
    filesystem.mount(3)

    lab.network.partition([1, 2], [3])
    lab.power.set_mode('failing')
    boot_and_start_unit(cluster, 1, 2)
    configuration.wait_members(lab.hosts[1], [1, 2])
    configuration.make_fence_device_unreachable(lab.hosts[1])
    cluster[1].vcsctl_must_fail('fence confirm lab node3 --yes', 'writes heartbeats to its disk')


@pytest.mark.slow
@pytest.mark.lab(persistent=True)
def test_forced_quorum_forms_a_cluster_after_a_power_failure(lab):
    cluster = configuration.start_cluster(lab)
    for host in lab.hosts.values():
        host.kill()
    boot_and_start_unit(cluster, 3, 4)
    configuration.wait_output(lab.hosts[3], 'link list', ' up')
    lab.hosts[3].run(f'exec vcsctl {FORCE}', 120)
    configuration.wait_members(lab.hosts[4], [3, 4])


@pytest.mark.slow
@pytest.mark.lab(hosts=6, persistent=True)
def test_fenced_node_does_not_rejoin_a_cluster_with_forced_quorum(lab):
    """Nodes 1 to 3 reboot, are partitioned from nodes 4 to 6, and fence those nodes in turn.

    If each fenced node rejoined before the next fence, both clusters would end up quorate.
    """
    cluster = configuration.start_cluster(lab)
    for nodeid in 1, 2, 3:
        lab.hosts[nodeid].kill()
    configuration.wait_output(lab.hosts[4], 'status', 'vcsctl quorum force -h')
    lab.hosts[4].run('exec vcsctl quorum force lab node1 node2 node3 --yes', 200)

    lab.network.partition([1, 2, 3], [4, 5, 6])
    lab.power.set_mode('failing')
    boot_and_start_unit(cluster, 1, 2, 3)
    configuration.wait_members(lab.hosts[1], [1, 2, 3])
    lab.power.set_mode('normal', 4)
    configuration.wait_members(lab.hosts[5], [5, 6])
    boot_and_start_unit(cluster, 4)
    configuration.wait_output(lab.hosts[4], 'status',
                              'not joining: quorum was forced, and the missing nodes')


@pytest.mark.slow
def test_interrupted_override_does_not_leave_nodes_declared_off(lab):
    """Leftover *.off files would keep vcs-fenced from powering the nodes on after a fence."""
    configuration.start_cluster(lab)
    lab.network.partition([1, 2], [3, 4])
    configuration.wait_output(lab.hosts[3], 'status', 'vcsctl quorum force -h')
    since = lab.cursor()
    command = lab.hosts[3].spawn(f'exec vcsctl {FORCE}', 'force')
    lab.wait_for('checking the network', 3, 'force', since)
    command.kill()
    assert command.wait() != 0
    assert not lab.hosts[3].run('find /run/vcs /var/lib/vcs -name "*.off"; :')
