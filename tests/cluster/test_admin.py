# SPDX-License-Identifier: GPL-2.0-only
"""What an administrator sees and does: vcsctl, sysfs, modules, namespaces, upgrades."""

import collections
import json
import re
import signal

import pytest

from stack import configuration, debian
from stack.cluster import Cluster
from stack.namespaces import Namespaces
from stack.node import Node
from support import TOP

# For tests of vcs.ko with the template provider, which needs no second host.
single_host = pytest.mark.lab(hosts=1, providers=[])

TRACING = '/sys/kernel/tracing'

# (arguments, exit status that vcsctl(8) documents, part of the output)
VCSCTL_RESULTS = (
    ('cluster join alpha -p template', 1, 'in use in this network namespace'),
    ('cluster join beta -p template -o nodeid=0', 1, 'nodeid=0'),
    ('cluster join beta -p nonesuch', 1, 'vcs-provider-nonesuch'),
    ('cluster join beta -p template -o callback_timeout=x', 1, "'callback_timeout=x'"),
    ('status nonesuch', 3, 'cluster nonesuch: no such cluster in this network namespace'),
    ('node list nonesuch', 3, 'no such cluster in this network namespace'),
    ('fence node alpha 9 --yes', 3, 'node 9 is not a member'),
    ('fence node alpha 7 --yes', 1, 'does not support agreed messages'),
    ('fence node alpha 7', 2, 'requires a terminal'),
    ('fence confirm alpha 9 --yes', 3, 'has no pending fence'),
    ('fence list alpha', 0, 'has no pending fences'),
    ('listener list', 0, 'alpha has no listeners'),
    ('provider list', 0, 'template  vcs_template'),
    ('status', 0, 'alpha: member, quorate'),
    ('metrics', 0, 'vcs_quorate{cluster="alpha"} 1\n'),
    ('metrics', 0, 'vcs_node_suspect{cluster="alpha",nodeid="7"} 0\n'),
    ('log -n 99', 3, 'unknown node 99'),
    ('log -n 7', 0, 'member-joined'),
)
SYSFS_VALUES = {
    'provider': 'template', 'state': 'member', 'generation': '1', 'quorate': '1',
    'votes': '1', 'expected_votes': '1', 'quorum': '1', 'local_node': '7',
    'nodes/7/votes': '1', 'nodes/7/state': 'member', 'nodes/7/joined_generation': '1',
}


def form_single_node_cluster(lab):
    """Form the one-node cluster "alpha" with the template provider, and return its node."""
    lab.hosts[1].run('modprobe vcs && exec vcsctl cluster join alpha -p template -o nodeid=7')
    return Cluster(lab, name='alpha', node_class=Node)[1]


@single_host
def test_invalid_netlink_requests_get_an_errno_and_a_message(lab):
    lab.hosts[1].run('modprobe vcs && nltest && rmmod vcs', timeout=120)


@single_host
def test_cluster_up_passes_nodelist_and_optional_key_to_the_provider(lab):
    def write_conf(provider):
        host.put(configuration.CONF,
                 f'[cluster]\nprovider = {provider}\n[node 7]\naddress = {host.address}\n')

    host = lab.hosts[1]
    node = Cluster(lab, node_class=Node)[1]
    write_conf('template')
    host.run('modprobe vcs && exec vcsctl cluster up lab')
    assert node.members() == [7]
    # A repeated join request is refused if its key differs from that of the first join.
    host.put(configuration.KEY, bytes(range(32)), 0o600)
    node.vcsctl_must_fail('cluster up lab', 'already joined with settings that differ')
    host.run('vcsctl cluster leave lab && vcsctl cluster up lab && vcsctl cluster leave lab')

    host.run(f'exec ln -sf /nonexistent {configuration.KEY}')
    node.vcsctl_must_fail('cluster up lab', configuration.KEY)
    # For userbridge, vcsctl does not read the key file.
    write_conf('userbridge')
    node.vcsctl_must_fail('cluster up lab', 'does not accept a nodelist')


@single_host
def test_sample_provider_and_consumer_run_on_one_host_as_documented(lab):
    provider, = debian.guide('api/provider.rst', 'The template')
    _, join, load, clean_up = debian.guide('api/consumer.rst', 'Trying a consumer on one machine')
    host = lab.hosts[1]
    host.run('mkdir /tmp/template && cp /lib/modules/*/updates/*_template.ko /tmp/template')
    host.run(' && '.join(['cd /tmp/template', *provider]))

    host.run('\n'.join(['set -e', *join]))
    assert host.try_run('exec insmod /tmp/template/consumer_template.ko')[0]
    lab.wait_for('consumer_template: the parameter cluster=NAME is required', source='kernel')
    host.run(' && '.join(['cd /tmp', *load]))
    for text in 'new group: recovering all slots', r'node 1 \(node1\) has slot 0', 'running':
        lab.wait_for(f'consumer_template: {text}', source='kernel')
    # The module is in use until its last callback has returned.
    lab.poll(lambda: host.read('/sys/module/consumer_template/refcnt').strip() == '0')
    host.run(' && '.join(clean_up))


@single_host
def test_join_and_leave_are_monitored_and_traced(lab):
    host = lab.hosts[1]
    host.run('exec modprobe vcs')
    Cluster(lab, node_class=Node)[1].start_monitor(options='')
    assert host.try_run('vcsctl status')[0] == 3
    host.put(f'{TRACING}/events/vcs/enable', '1')
    assert 'alpha: member' in host.run('vcsctl cluster join alpha -p template -o nodeid=7')
    for text in ('state: joining', 'node 7 +joined', 'view: generation 1', 'quorate',
                 'state: member', 'log: member-joined'):
        lab.wait_for(text, source='monitor')
    host.put(f'{TRACING}/events/vcs/enable', '0')
    trace = host.read(f'{TRACING}/trace')
    for text in ('vcs_view: alpha: generation=1 members=1 expected_votes=1 quorum=1',
                 'vcs_member: alpha: node=7 ', 'vcs_quorum: alpha: generation=1 ',
                 'vcs_log_line: alpha: #'):
        assert text in trace

    assert host.try_run('rmmod vcs_template')[0], 'unloaded a provider that is in use'
    assert host.run('vcsctl cluster leave') == 'alpha: left'
    lab.wait_for('state: left', source='monitor')

    for name in 'alpha', 'beta':
        host.run(f'vcsctl cluster join {name} -p template -o nodeid=7')
    output = host.run('vcsctl cluster leave --all')
    assert sorted(output.splitlines()) == ['alpha: left', 'beta: left']
    assert host.run('vcsctl cluster leave --all') == 'this node is not in any cluster'
    assert host.run('ls /sys/cluster') == 'providers'
    host.run('rmmod vcs_template')
    lab.poll(lambda: not host.run('ls /sys/cluster/providers'), 20, 'the provider to unregister')
    host.run('killall vcsctl; rmmod vcs && ! [ -e /sys/cluster ]')


@single_host
def test_vcsctl_and_sysfs_show_the_cluster(lab):
    node = form_single_node_cluster(lab)
    for arguments, expected_status, text in VCSCTL_RESULTS:
        status, output = node.vcsctl(arguments)
        assert status == expected_status and text in output, (arguments, output)
    for command in 'status', 'node list', 'listener list', 'provider list', 'log', 'fence list':
        json.loads(node.host.run(f'exec vcsctl {command} -j'))
    assert [(entry['nodeid'], entry['local'], entry['node_state'])
            for entry in node.query('node list')] == [(7, True, 'member')]

    assert {name: node.sysfs(name) for name in SYSFS_VALUES} == SYSFS_VALUES
    status = node.query('status')
    assert re.fullmatch('[0-9a-f]{32}', node.sysfs('uuid'))
    assert node.sysfs('uuid') == status['uuid']
    assert node.sysfs('incarnation') == node.sysfs('nodes/7/incarnation') == status['incarnation']


@pytest.mark.lab(providers=['cman'])
def test_every_sysfs_file_is_documented_and_has_one_line(lab):
    abi = (TOP / 'Documentation/ABI/testing/sysfs-cluster').read_text()
    entries = {entry: re.sub(r'<\w+>', '[^/]+', entry)
               for entry in re.findall(r'^What:\s+(\S+[^/])$', abi, re.M)}
    cluster, host = Cluster(lab).start(), lab.hosts[1]
    since = lab.cursor()
    lab.hosts[3].kill()
    cluster.wait_recovered(3, since)
    lab.poll(lambda: host.run('ls /sys/cluster/lab/fence'), 20, 'the fence to appear in sysfs')
    host.run('exec vcsctl cluster join alpha -p template -o nodeid=7,fence=manual,disks=a+b')

    paths = host.run('find /sys/cluster -type f').split()
    assert [path for path in paths
            if not any(re.fullmatch(regex, path) for regex in entries.values())] == []
    assert [entry for entry, regex in entries.items()
            if not any(re.fullmatch(regex, path) for path in paths)] == []
    assert [path for path in paths if '\n' in host.read(path).strip()] == []
    host.run('exec vcsctl cluster leave alpha --yes')
    cluster.finish()


@single_host
def test_cluster_names_are_private_to_a_network_namespace(lab):
    node = form_single_node_cluster(lab)
    host, inside, in_use = node.host, 'ip netns exec far', '/sys/cluster/providers/template/in_use'
    assert host.read(in_use) == '1'
    host.run('ip netns add far')
    assert 'alpha' not in host.run(f'{inside} ls /sys/cluster')
    host.run(f'{inside} vcsctl cluster join alpha -p template -o nodeid=8')
    assert node.sysfs('local_node') == '7'
    assert host.run(f'{inside} cat /sys/cluster/alpha/local_node') == '8'
    assert host.run(f'{inside} cat {in_use}') == '2'

    host.run('ip netns del far')
    lab.poll(lambda: host.read(in_use) == '1', 20, 'the cluster to end with its namespace')
    assert node.sysfs('state') == 'member'


# Only cman can run a node in each network namespace; a host has only one corosync.
@pytest.mark.lab(hosts=1, providers=['cman'])
@pytest.mark.slow
def test_sixteen_nodes_in_network_namespaces_form_one_cluster(lab):
    host = lab.hosts[1]
    nodes = Namespaces(host, 16)
    nodes.join('many', 'heartbeat=500,dead_threshold=12,wait_for_all=1')
    nodes.wait_members('many', nodes.nodeids)
    first, last = (nodes.query(nodeid, 'status many') for nodeid in (1, 16))
    assert (first['uuid'], first['generation']) == (last['uuid'], last['generation'])

    status, output = nodes.vcsctl(16, 'cluster leave many')
    assert status == 0, output
    nodes.wait_members('many', nodes.nodeids[:-1])
    # Delete a network namespace while its node is still a member.
    host.run('ip netns del n15')
    nodes.wait_members('many', nodes.nodeids[:-2])

    host.run('ip -all netns del')
    lab.poll(lambda: host.try_run('rmmod vcs_cman')[0] == 0, 60,
             'the last namespace to release vcs_cman')
    host.run('rmmod vcs')


@single_host
def test_monitor_resynchronises_after_lost_events_and_a_module_reload(lab):
    node = form_single_node_cluster(lab)
    host = node.host
    # Shrink the monitor's receive buffer, so that it holds the events of only one or two joins.
    host.put('/proc/sys/net/core/rmem_max', '24576')
    monitor = node.start_monitor()
    host.run('vcsctl cluster join beta -p template -o nodeid=8')
    node.wait_event('state', 0, cluster='beta')
    assert not node.find_events('resync')

    monitor.kill(signal.SIGSTOP)
    host.run('for i in 1 2 3 4 5 6 7 8; do vcsctl cluster leave beta && '
             'vcsctl cluster join beta -p template -o nodeid=8 || exit 1; done')
    # Column 9 of /proc/net/netlink counts the messages that the kernel has dropped.
    host.run("awk '$2 == 16 && $9 > 0 { n++ } END { exit !n }' /proc/net/netlink")
    since = lab.cursor()
    monitor.kill(signal.SIGCONT)
    clusters = node.wait_event('resync', since).match['clusters']
    assert {entry['cluster']: entry['state'] for entry in clusters} == {
        'alpha': 'member', 'beta': 'member'}

    since = lab.cursor()
    host.run('vcsctl cluster leave beta')
    node.wait_event('state', since, state='left')
    # The monitor must have fetched each cluster log entry that it missed, exactly once.
    seen = [event['log_seq'] for event in node.find_events('log', cluster='beta')]
    assert seen == list(range(seen[0], seen[0] + len(seen)))

    since = lab.cursor()
    host.run('vcsctl cluster leave alpha && rmmod vcs_template && rmmod vcs')
    node.wait_event('unloaded', since)
    since = lab.cursor()
    host.run('modprobe vcs')
    assert node.wait_event('resync', since).match['clusters'] == []
    host.run('vcsctl cluster join gamma -p template -o nodeid=9')
    node.wait_event('state', since, cluster='gamma', state='member')
    host.run('vcsctl cluster leave gamma && killall vcsctl && rmmod vcs_template && rmmod vcs')


@pytest.mark.lab(providers=['cman'])
def test_invalid_packets_are_dropped_and_counted_by_reason(lab):
    port, count = 5440, 200
    cluster = Cluster(lab)
    cluster.form()
    # Send the packets to the coordinator, because one of the packets is a join request.
    node = cluster[1]

    def read_packet_counters():
        text = node.host.read('/sys/kernel/debug/vcs/*')
        return {key: int(value) for key, value in re.findall(r'^(.*): (\d+)$', text, re.M)}

    since, before = lab.cursor(), read_packet_counters()
    reasons = node.host.run(f'exec badpackets {port} {count} /etc/vcs/key').split()
    # badpackets must trigger every drop reason except two: no packet can make the kernel run out of
    # memory, and duplicates need a second link.
    assert {f'dropped_{reason}' for reason in [*reasons, 'memory', 'duplicate']} == \
        {key for key in before if key.startswith('dropped_')}
    for reason, kinds in collections.Counter(reasons).items():
        key = f'dropped_{reason}'
        lab.poll(lambda key=key, kinds=kinds:
                 read_packet_counters()[key] >= before[key] + kinds * count,
                 what=f'{key} to rise by {kinds * count}')
    assert len(node.find_kernel_messages('vcs', since)) <= 32, 'the messages are not rate-limited'

    # Heartbeats must still go to the peers, not to the source address of the invalid packets.
    goal = read_packet_counters()['sent'] + 2 * 3 * before['dead_after']
    lab.poll(lambda: read_packet_counters()['sent'] > goal, what='more heartbeats')
    for node in cluster:
        assert not node.find_events('view', since) and not node.find_events('suspect', since)


@pytest.mark.lab(providers=['cman'])
def test_node_joins_by_module_parameter_alone(lab):
    cluster = Cluster(lab)
    cluster.mkfs()
    cluster.prepare(1, 2)
    # A join loads the provider's module on demand.
    lab.hosts[1].run('rmmod vcs_cman')
    for node in cluster.select([1, 2]):
        node.join()

    host, options = lab.hosts[3], cluster[3].join_options()
    valid = f'lab,{options}'
    for invalid, message in (
            ('lab', 'nodeid'),
            (f'{valid},color=red', 'color'),
            (valid.replace('nodeid=3', 'nodeid=x'), 'nodeid'),
            (f'{valid};la/b,{options}', '"la/b" is not a valid cluster name'),
            (f'{valid};providers', '"providers" is not a valid cluster name'),
            (f'{valid},{"x" * 4095}', 'at most 4095'),
            (f'{valid},fence_timeout=1{"," * 500};{valid},dead_threshold=x{"," * 600}',
             'dead_threshold=x')):
        since = lab.cursor()
        assert host.try_run(f"exec modprobe vcs_cman join='{invalid}'")[0], invalid
        cluster[3].wait_kernel_message(message, since, timeout=10)

    host.put('/lib/firmware/vcs/lab.key', cluster.key, 0o600)
    host.run(f"exec modprobe vcs_cman join='{valid}'")
    cluster.wait_members([1, 2, 3], on=[1, 2])
    lab.poll(lambda: cluster[3].sysfs('state') == 'member', what='node 3 to be a member')
    cluster.mount()
    cluster.wait_commits()
    cluster[3].start_monitor()
    cluster[3].start_fenced()
    cluster.finish()


@pytest.mark.lab(hosts=2)
def test_modules_unload_cleanly_only_after_the_node_has_left(lab):
    cluster = Cluster(lab).start()
    for module in cluster[2].MODULE, 'vcs':
        status, output = lab.hosts[2].try_run(f'rmmod {module}')
        assert status and re.search('use|[Tt]empor', output), module
    cluster.wait_commits(2, count=5)

    cluster.finish()
    for node in cluster:
        node.unload_modules()
        assert not node.host.run(
            'ls -d /sys/cluster /sys/module/vcs* /sys/module/minigfs '
            f'{TRACING}/events/vcs 2>/dev/null; '
            'grep -E "vcs|minigfs" /proc/modules /proc/net/udp; true')
    cluster.start().finish()


@pytest.mark.slow
def test_new_message_format_is_used_only_after_all_nodes_are_upgraded(lab):
    cluster = Cluster(lab).start()

    def upgrade_modules(node):
        node.unmount()
        cluster.leave(node.nodeid)
        node.unload_modules()
        node.host.use_patched_modules('tests/cluster/patches/next-message-format.patch')
        node.prepare()
        node.host.put(f'{TRACING}/events/vcs/vcs_msg/enable', '1')
        cluster.join(node.nodeid)
        cluster.mount(node.nodeid)
        cluster.wait_commits()

    def read_sent_message_formats(node):
        """Return the formats of the agreed messages that the node sent since the last call."""
        trace = node.host.run(f'cat {TRACING}/trace; echo >{TRACING}/trace')
        return {re.search(r'format=(\S+)', line)[1] for line in trace.splitlines()
                if ' from=0 ' in line}

    for node in cluster.select([3, 2]):
        upgrade_modules(node)
        assert read_sent_message_formats(node) in ({'2'}, {'3'}, {'2', '3'})

    # Cause a recovery, because it uses every type of agreed message.
    since = lab.cursor()
    lab.hosts[3].kill()
    cluster.wait_recovered(3, since)
    assert read_sent_message_formats(cluster[2]) in ({'2'}, {'2', '3'})

    # Node 3 boots with the old release. Rejoin node 3 before the next upgrade, because an upgrade
    # restarts corosync, which then waits for all nodes.
    cluster.rejoin(3)
    for node in cluster.select([3, 1]):
        upgrade_modules(node)
    assert '4' in read_sent_message_formats(cluster[1])
    cluster.finish()


@pytest.mark.lab(hosts=2, mode='qemu')
@pytest.mark.slow
def test_suspend_and_hibernation_restore_are_refused_only_while_mounted(lab):
    # With pm_test, the host resumes by itself if the suspend is not refused.
    suspend = ('echo 1 >/sys/module/suspend/parameters/pm_test_delay; '
               'echo freezer >/sys/power/pm_test; echo freeze >/sys/power/state')
    # Opening /dev/snapshot for writing is the first step of restoring a hibernation image.
    restore = 'test -c /dev/snapshot && : >/dev/snapshot'
    cluster, host = Cluster(lab), lab.hosts[2]
    cluster.mkfs()
    cluster.form()
    host.run(suspend)
    host.run(restore)

    cluster.mount()
    mounted = lab.cursor()
    for command in suspend, restore:
        since = lab.cursor()
        assert host.try_run(command)[0], command
        cluster[2].wait_kernel_message('lab is in use; refusing to suspend, hibernate or restore',
                                       since)
    cluster.wait_commits()
    assert cluster[1].members() == [1, 2]
    assert not cluster[1].find_events('node-failed', mounted)

    cluster.unmount(2)
    host.run(suspend)
    host.run(restore)
    cluster.finish(1)
    cluster.leave(2)
