# SPDX-License-Identifier: GPL-2.0-only
"""Clusters of one and two nodes, in which no majority remains after a node failure."""

import pytest

from stack import configuration, debian
from stack.cluster import Cluster

pytestmark = pytest.mark.lab(hosts=2)

# An agent that crashes with exit status 2, as Perl does if a module is missing. In reply to
# "status", a fence agent uses the same exit status for "off".
BROKEN_AGENT = '''\
#!/bin/sh
echo "cannot find my module" >&2
exit 2
'''
TWO_SUPPLIES = '''\
[daemon]
clusters = lab
[device left]
agent = /usr/sbin/fence_left
[device right]
agent = /usr/sbin/fence_right
[default]
action = reboot
level = left right
'''
SUPPLY_AGENT = '''\
#!/bin/sh
action=$(sed -n s/^action=//p)
echo "<6>{name}: $action" >/dev/kmsg
[ $action = off ] && sleep {seconds}
exit 0
'''


@pytest.mark.lab(hosts=1)
def test_single_node_keeps_quorum(lab):
    cluster = Cluster(lab, join_wait=0).start()
    since = lab.cursor()
    # Wait long enough that a node with peers would consider itself cut off.
    lab.sleep(10)
    cluster.wait_commits()
    assert not cluster[1].find_events('quorum', since)
    cluster.finish()


def test_either_node_recovers_the_other(lab):
    cluster = Cluster(lab, two_node=True).start()
    for failed, survivor in (2, 1), (1, 2):
        since = lab.cursor()
        lab.hosts[failed].kill()
        assert cluster.wait_recovered(failed, since) == survivor
        cluster.wait_commits(survivor)
        cluster.rejoin(failed)
        cluster.wait_commits()
    cluster.finish()


# Only cman: with userbridge, corosync decides which nodes to wait for.
@pytest.mark.lab(providers=['cman'])
def test_node_starts_alone_once_its_peer_is_confirmed_off(lab):
    cluster = Cluster(lab, two_node=True).start()
    for host in lab.hosts.values():
        host.kill()
    node = cluster[2]
    lab.boot(2)
    node.prepare()
    node.join()
    configuration.wait_output(node.host, 'status lab', 'nodes are required, missing: node 1', 30)

    since = lab.cursor()
    lab.disk.mark('off 1 by 2')
    node.host.run('exec vcsctl fence confirm lab 1 --yes')
    node.wait_event('state', since, state='member')
    node.mount()
    cluster.wait_commits(2)

    cluster.rejoin(1)
    cluster.wait_members([1, 2])
    cluster.finish()


def test_agent_exit_status_2_does_not_complete_a_fence(lab):
    cluster = Cluster(lab, two_node=True).start()
    for host in lab.hosts.values():
        host.put('/usr/sbin/fence_lab', BROKEN_AGENT, 0o755)
    since = lab.cursor()
    lab.network.partition([1], [2])
    for nodeid in 1, 2:
        lab.wait_for('attempt 1: off exit 2: cannot find my module', nodeid, 'fenced', since)
    assert not lab.events.find('replayed the journal', source='kernel', since=since)
    lab.network.heal()
    cluster.wait_commits()
    cluster.finish()


@pytest.mark.slow
def test_fence_cancelled_between_two_power_supplies_is_reported(lab):
    """Only node 1 runs its fence agents, because node 2 is still in its fence delay."""
    cluster = Cluster(lab, two_node=True).start()
    for host in lab.hosts.values():
        for name, seconds in ('left', 0), ('right', 60):
            host.put(f'/usr/sbin/fence_{name}', SUPPLY_AGENT.format(name=name, seconds=seconds),
                     0o755)
        host.put(configuration.FENCE_CONF, TWO_SUPPLIES, 0o600)
    since = lab.cursor()
    lab.network.partition([1], [2])
    cluster[1].wait_kernel_message('right: off', since, 30)
    lab.network.heal()
    lab.wait_for('cancelled while in progress', 1, 'fenced', since)
    cluster.wait_commits()
    cluster.finish()


@pytest.mark.lab(providers=['cman'], persistent=True)
def test_device_that_powers_off_the_host_running_the_fence_test_is_distrusted(lab):
    def run_diagnostic_command():
        return debian.enter(first, f'{diagnose} || true')

    (diagnose,), = debian.guide('troubleshooting/symptoms.rst',
                                'A fence test powered off the wrong host')
    first, second = lab.hosts.values()
    files = configuration.create(lab)
    files[configuration.FENCE_CONF] = configuration.fence_conf(2, 1)
    for host in first, second:
        configuration.install(host, files)
        host.run('exec modprobe vcs')
        configuration.start_unit(host)
    configuration.wait_output(second, 'status lab', 'member, quorate', 90)
    second.run('exec vcsctl cluster down lab')

    lab.power.set_mode('failing')
    status, output = first.try_run('exec vcsctl fence test lab node2 --yes', 300)
    assert status and 'off failed' in output
    assert 'failed a fence test' not in run_diagnostic_command()

    lab.power.set_mode('normal')
    first.expect_exit()
    first.start('exec vcsctl fence test lab node2 --yes')
    first.wait_exit()
    lab.boot(1)
    configuration.install(first, files)
    assert 'FAIL  node2     fence device: WRONG: not used, because it failed' in \
        run_diagnostic_command()

    first.put(configuration.FENCE_CONF, configuration.fence_conf(1, 2), 0o600)
    assert 'WARN  node2     fence device: ok, the node is on; never tested' in \
        run_diagnostic_command()


# Only cman: with userbridge, the nodelist belongs to corosync.
@pytest.mark.lab(providers=['cman'])
def test_fence_test_shortens_the_fence_delay(lab):
    def prepare_host(host):
        configuration.install(host, files)
        host.run('exec modprobe vcs')
        host.spawn('exec vcs-fenced -f', 'fenced')

    first, second = lab.hosts.values()
    # The configured delay is longer than this test waits for the fence.
    files = configuration.create(lab, setting='fence_delay = 60000')
    files[configuration.FENCE_CONF] = configuration.fence_conf(1, 2)
    for host in first, second:
        prepare_host(host)
        configuration.start_unit(host)
    configuration.wait_output(second, 'status lab', 'member, quorate', 90)
    second.run('exec vcsctl cluster down lab')
    fence_test = first.spawn('exec vcsctl fence test lab node2 --yes', 'fence-test')
    lab.wait_for('waiting for node2 to rejoin', 1, 'fence-test', timeout=300)
    second.wait_up()
    prepare_host(second)
    # Join node 2 without vcs@lab, so that it is a member but cannot store a nodelist yet. The fence
    # test must wait until node 2 can store the nodelist.
    second.run('exec vcsctl cluster up lab', 90)
    lab.wait_for('^waiting up to .* cannot save this nodelist', 1, 'fence-test')
    unit = configuration.start_unit(second)
    fence_test.result(90)
    lab.wait_for(r'node2 now has a fence delay of \d s', 1, 'fence-test')

    # There is no quorum until a new member's first heartbeat arrives. A nodelist change, here a key
    # rotation, must wait for quorum instead of failing.
    second.run('exec vcsctl cluster down lab')
    unit.wait()
    configuration.wait_members(first, [1])
    since = lab.cursor()
    configuration.start_unit(second)
    lab.wait_for('member-joined, node 2', 1, 'kernel', since)
    first.run('exec vcsctl key rotate lab', 90)

    since = lab.cursor()
    first.pause()
    lab.wait_for('suspect, node 1', 2, 'kernel', since)
    lab.wait_for('^off 1 replied ok', 2, 'power', since)
