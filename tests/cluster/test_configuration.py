# SPDX-License-Identifier: GPL-2.0-only
"""Configuration files and join options, and how errors in them are reported."""

import signal

import pytest

from stack import configuration, namespaces
from stack.configuration import CONF, KEY, add_setting_command
from stack.namespaces import Namespaces

# Only cman: with userbridge, the nodelist and the key belong to corosync.
pytestmark = pytest.mark.lab(providers=['cman'])

OPTIONS = 'heartbeat=100,dead_threshold=20,fence=manual'

# Maps each command that breaks node 3's files to the expected error of "vcsctl cluster up".
REJECTED_SETTINGS = {
    add_setting_command('colour = red'): 'lab.conf:5: unknown option "colour"',
    add_setting_command('fence_timeout = x'): 'lab.conf:5: fence_timeout: expected a number',
    add_setting_command('dead_threshold = 20'): 'dead_threshold=',
}
FILE_ERRORS = {
    **REJECTED_SETTINGS,
    f"sed -i 's/10.77.0.3/10.77.0.9/; s/node3/other/' {CONF}":
        'cannot identify the local node. Host name: node3, addresses: 10.77.0.3',
    f"sed -i 's/10.77.0.2/10.77.0.1/' {CONF}": 'lab.conf:11: [node 2] (node2) has the same address',
    f'rm {CONF}': 'copy it and /etc/vcs/lab.key from another node',
    f'rm {KEY}': 'No such file; copy it from another node',
    f'head -c 32 /dev/zero >{KEY}': 'contains only zeros',
    f'head -c 31 {CONF} >{KEY}': 'must contain 32 bytes',
    f'chmod 644 {KEY}': 'accessible by other users',
}


def test_cluster_up_joins_with_valid_files_and_reports_invalid_ones(lab):
    def must_fail(command, message):
        """Verify that a command fails on node 3, and then restore the node's files."""
        status, output = third.try_run(command)
        assert status and message in output, command
        configuration.install(third, files)
        return status

    def restart_unit_on_node_3():
        units[3] = configuration.start_unit(third)
        configuration.wait_members(first, [1, 2, 3])

    first, _, third = lab.hosts.values()
    files = configuration.create(lab, setting='port = 5441')
    for host in lab.hosts.values():
        configuration.install(host, files)
    for nodeid, output in lab.run_on_all('exec vcsctl check lab').items():
        assert f'this host is node{nodeid} (ID {nodeid})' in output
    units = {nodeid: configuration.start_unit(host) for nodeid, host in lab.hosts.items()}
    for nodeid in lab.nodeids:
        lab.wait_for('lab: member, quorate', nodeid, 'unit', timeout=60)

    # "vcsctl cluster up" can be repeated, but not with --foreground or with different settings.
    assert 'lab: member' in third.run('vcsctl cluster up lab')
    assert must_fail('exec vcsctl cluster up --foreground lab', 'is already running for lab') == 1
    assert must_fail(f'{add_setting_command("stall_timeout = 20000")} && vcsctl cluster up lab',
                     'already joined with settings that differ') == 1
    # Creating a second cluster with the same name is refused, even though the new cluster would use
    # another port.
    recreate = f'rm {CONF} {KEY}; {configuration.create_command(lab)}'
    assert must_fail(recreate, 'would create a second cluster') == 1

    # The unit's process exits when the node stops being a member, whatever the reason.
    assert third.run('vcsctl cluster down lab') == 'lab: left'
    assert units[3].wait() == 0
    assert must_fail(recreate, 'is in a running cluster that lists this host') == 1
    for command, message in FILE_ERRORS.items():
        third.run(command)
        status, output = third.try_run('exec vcsctl cluster up lab')
        assert status and message in output, command
        # Rejected settings must give exit status 2, after which systemd does not restart the unit.
        assert status == 2 or command not in REJECTED_SETTINGS, command
        assert third.run('exec vcsctl cluster down lab') == 'lab: this node is not in the cluster'
        configuration.install(third, files)
    restart_unit_on_node_3()
    units[3].kill(signal.SIGTERM)
    assert units[3].wait() == 0
    configuration.wait_members(first, [1, 2])
    assert 'node3 (offline): left cleanly' in first.run('vcsctl status lab')

    # After an eviction, the unit's process exits with an error.
    restart_unit_on_node_3()
    since = lab.cursor()
    lab.network.partition([1, 2], [3])
    configuration.wait_members(first, [1, 2])
    lab.network.heal()
    lab.wait_for('this node is no longer a member', 3, 'unit', since, timeout=60)
    assert units[3].wait() == 1
    for nodeid in 1, 2:
        units[nodeid].kill(signal.SIGTERM)
        assert units[nodeid].wait() == 0


@pytest.mark.slow
@pytest.mark.lab(hosts=1)
def test_wrong_join_option_is_reported_to_the_joiner_and_logged_once_by_members(lab):
    def join(host, nodeid, wait, cluster='alpha', key=namespaces.KEY, peers=(1, 2, 3)):
        return nodes.vcsctl(host, f'cluster join {cluster} {wait} -K {key} -o nodeid={nodeid},'
                                     f'{nodes.peers(*peers)},{OPTIONS},wait_for_all=1')

    def find_log_entries(message):
        return [entry['text'] for entry in nodes.query(1, 'log alpha') if message in entry['text']]

    def leave(cluster):
        assert nodes.vcsctl(4, f'cluster leave {cluster}')[1] == f'{cluster}: left'

    nodes = Namespaces(lab.hosts[1], 4)
    nodes.host.put('/etc/vcs/other', bytes(range(1, 33)), 0o600)

    # Host 4 tries to join with a duplicate node ID while the cluster still waits for node 3.
    join(1, 1, '--no-wait')
    join(2, 2, '--no-wait')
    status, output = join(4, 2, '--wait 8')
    assert status and "another running host has this node's ID" in output
    duplicates = find_log_entries('has the same node ID as another')
    assert len(duplicates) == 2 and '10.78.0.4' in ''.join(duplicates)
    leave('alpha')

    join(3, 3, '--no-wait')
    nodes.wait_members('alpha', [1, 2, 3], on=[1])
    other_name = 'use a different cluster name'
    for cluster, key, error, message in (
            ('alpha', '/etc/vcs/other', 'use a different key', 'use a different key'),
            ('beta', namespaces.KEY, other_name, other_name),
            ('alpha', namespaces.KEY, 'does not have the local node',
             'is not in the local nodelist')):
        status, output = join(4, 4, '--wait 6', cluster, key, (1, 2, 3, 4))
        assert status and error in output
        # Host 4 can tell from node 1's replies that node 1 is running, but only if both hosts use
        # the same key and cluster name.
        if (cluster, key) == ('alpha', namespaces.KEY):
            status, output = nodes.vcsctl(4, 'fence confirm alpha 1 --yes')
            assert status and 'node 1 is still running' in output
        assert len([line for line in find_log_entries(message) if '10.78.0.4' in line]) == 1
        leave(cluster)


@pytest.mark.lab(hosts=1)
def test_different_nodelists_do_not_form_two_clusters(lab):
    """The nodelist of node 1 contains only node 1. The other nodelists contain all three."""
    def join(nodeid, peers, wait='--no-wait', cluster='alpha'):
        return nodes.vcsctl(nodeid, f'cluster join {cluster} {wait} -K {namespaces.KEY} '
                                    f'-o nodeid={nodeid},'
                                    f'{nodes.peers(*peers)},{OPTIONS},join_wait=3')

    def leave(*nodeids):
        for nodeid in nodeids:
            nodes.vcsctl(nodeid, 'cluster leave --all')

    nodes = Namespaces(lab.hosts[1], 3)
    for nodeid in nodes.nodeids:
        join(nodeid, nodes.nodeids)
    nodes.wait_members('alpha', [1, 2, 3])

    # Node 1 must not form a cluster while the nodes that its nodelist omits are reachable.
    leave(1)
    nodes.wait_members('alpha', [2, 3])
    status, output = join(1, [1], '--wait 10')
    assert status and 'is not in the local nodelist' in output
    nodes.wait_status(1, 'no cluster yet; node ')
    # Node 1 must still not form a cluster when the other nodes become unreachable, because they may
    # still be writing.
    nodes.host.run('ip link set v1 down')
    nodes.wait_status(1, "has this cluster's key but a different nodelist")
    assert not nodes.members(1, 'alpha')

    # If node 1 has had no contact with the others since it began to join, it forms its own cluster.
    # When the two clusters come into contact, the smaller one shuts down.
    leave(1)
    join(1, [1])
    nodes.wait_members('alpha', [1])
    nodes.host.run('ip link set v1 up')
    lab.poll(lambda: nodes.members(1, 'alpha') != [1], 60, 'the smaller cluster to end')
    assert nodes.members(2, 'alpha') == [2, 3]

    # If node 1 forms its cluster first, the others must not form a cluster that would fence node 1.
    leave(1, 2, 3)
    join(1, [1])
    nodes.wait_members('alpha', [1])
    join(2, nodes.nodeids)
    join(3, nodes.nodeids)
    for nodeid in 2, 3:
        nodes.wait_status(nodeid, 'no cluster yet')
    assert nodes.members(1, 'alpha') == [1]
    leave(1)
    join(1, nodes.nodeids)
    nodes.wait_members('alpha', [1, 2, 3])

    # A join with the same key but another cluster name is refused.
    leave(1)
    nodes.wait_members('alpha', [2, 3])
    status, output = join(1, [1], '--wait 10', 'beta')
    assert status and 'use a different cluster name' in output
    leave(1, 2, 3)


@pytest.mark.slow
@pytest.mark.lab(hosts=1)
def test_cluster_forms_from_a_config_file_with_64_ipv6_nodes(lab):
    """Only three nodes run. They are a majority because the other 61 have no votes."""
    address = 'fd00:db8:1234:5678:9abc:def0:1234:10{:02}'
    nodes = Namespaces(lab.hosts[1], 3, address, prefix=64)
    sections = ''.join(f'[node {nodeid}]\naddress = {address.format(nodeid)}\n'
                       f'votes = {int(nodeid in nodes.nodeids)}\n' for nodeid in range(1, 65))
    nodes.host.put('/etc/vcs/many.conf',
                   f'[cluster]\nwait_for_all = 0\njoin_wait = 1\nfence = manual\n{sections}')
    nodes.host.run('vcsctl cluster create many')
    for nodeid in nodes.nodeids:
        status, output = nodes.vcsctl(nodeid, 'cluster up many --no-wait')
        assert status == 0, output
    nodes.wait_members('many', nodes.nodeids)

    # The state of the absent nodes is unknown, so all of them must be fenced.
    for nodeid in nodes.nodeids:
        pending = [fence['nodeid'] for fence in nodes.query(nodeid, 'fence list many')]
        assert sorted(pending) == list(range(4, 65))


@pytest.mark.slow
@pytest.mark.lab(hosts=1)
def test_check_and_the_kernel_accept_the_same_options(lab):
    host = lab.hosts[1]
    host.run('vcsctl cluster create lab node1=10.77.0.1')
    for options, valid in {
            'heartbeat=10,join_wait=+3600,profile=default,on_eviction=panic,fence=manual': True,
            'fence_timeout=86400,timeout_policy=fence,fence_delay=0,auth=key': True,
            'heartbeat=9': False, 'fence_timeout=4294967297': False, 'wait_for_all=yes': False,
            'profile=slow': False, 'on_eviction=sto': False, 'fence=a+a': False, 'grace=1': False,
            'two_node=1': False, 'heartbeat=2000,stall_timeout=1000': False}.items():
        host.put(CONF, '\n'.join(['[cluster]', *options.split(','), '[node 1]',
                                  'address = 10.77.0.1']))
        assert ('FAIL  files' not in host.try_run('exec vcsctl check lab')[1]) == valid, options
        output = host.try_run(f'exec vcsctl cluster join lab --wait 1 -K {KEY} '
                              f'-o nodeid=1,peers=1@10.77.0.1,{options}')[1]
        assert ('join failed' not in output and 'not accepted' not in output) == valid, output
        host.run('exec vcsctl cluster down lab')


@pytest.mark.slow
@pytest.mark.lab(hosts=1)
def test_node_id_that_the_dlm_cannot_use_is_refused(lab):
    host = lab.hosts[1]
    for nodes in ('nodeid=2147483648,peers=1@10.77.0.2',
                  'nodeid=1,peers=1@10.77.0.1+2147483648@10.77.0.2'):
        status, output = host.try_run(f'exec vcsctl cluster join lab --wait 5 -o auth=none,{nodes}')
        assert status and '2147483647' in output
    host.put(CONF, '[cluster]\nauth = none\n[node 2147483647]\naddress = 10.77.0.1\n')
    host.run('exec vcsctl cluster up lab --no-wait')


@pytest.mark.slow
@pytest.mark.lab(hosts=1)
def test_metrics_omit_files_that_cannot_name_a_cluster(lab):
    host = lab.hosts[1]
    host.run(f"mkdir -p /etc/vcs; cd /etc/vcs; touch 'a\nb.conf' {'x' * 32}.conf lab.conf")
    samples = [line for line in host.run('exec vcsctl metrics').splitlines()
               if line.startswith('vcs_member')]
    assert samples == ['vcs_member{cluster="lab"} 0']
