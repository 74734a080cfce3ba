# SPDX-License-Identifier: GPL-2.0-only
"""The output of "vcsctl status", "node list" and "log" in a healthy cluster and in an outage."""

import json
import re
import signal

import pytest

from stack import configuration, gfs2
from stack.cluster import Cluster
from stack.debian import guide

# After this many seconds, the reported age of a wait has two digits. A test can then tell an old
# wait from a new one.
OLD_WAIT_SECONDS = 10


def run_vcsctl(node, arguments, expected_status=0):
    """Return the output of vcsctl on a terminal of 80 columns."""
    status, output = node.host.try_run(f'COLUMNS=80 exec vcsctl {arguments}')
    print(f'{node.host.name}# vcsctl {arguments}\n{output}\n')
    assert status == expected_status, output
    return output


def assert_status(node, *texts, expected_status=0):
    """Assert that the status fits on one screen and contains these texts."""
    output = run_vcsctl(node, 'status', expected_status)
    lines = output.splitlines()
    assert len(lines) < 24 and max(map(len, lines)) <= 80, output
    unwrapped = ' '.join(output.split())
    assert [text for text in texts if text not in unwrapped] == [], output
    return unwrapped


def node_states(node):
    return dict(re.findall(r'^ +\d+  (node\d) +(\S+)', run_vcsctl(node, 'node list'), re.M))


def wait_for_node_states(node, *states):
    node.lab.poll(lambda: tuple(entry['node_state'] for entry in node.query('node list')) == states,
                  what=f'the node states {states}')


@pytest.mark.lab(**gfs2.NEEDS, providers=['cman'])
@pytest.mark.slow
def test_status_reports_each_stage_from_node_failure_to_loss_of_quorum(lab):
    cluster = Cluster(lab)
    configuration.write_node_names_conf(lab)
    gfs2.Gfs2(cluster).start()
    first = cluster[1]
    gfs2.wait_reported(first, 'status', 'waiting for +nothing')
    output = assert_status(first, 'lab: member, quorate this node node1 (ID 1)',
                           '3 of 3 votes present, 2 needed', '3 online: node1, node2, node3',
                           'fence agents (upcall): ready',
                           f'{gfs2.MOUNT_POINT} (gfs): active; mounted on node1, node2, node3')
    assert 'next step' not in output and 'incarnation' not in output
    assert first.sysfs('uuid') in run_vcsctl(first, 'status -v')
    assert first.sysfs('incarnation') in run_vcsctl(first, 'node list -v')
    assert json.loads(run_vcsctl(first, 'status lab -j'))['filesystems'][0]['members'] == [1, 2, 3]

    lab.power.set_mode('failing')
    since = lab.cursor()
    lab.hosts[3].kill()
    lab.wait_for('off 3 replied', None, 'power', since)
    gfs2.wait_reported(first, 'status', 'waiting for +fence:3')
    assert_status(first, '2 of 3 votes present', '2 online: node1, node2 node3 (failed)',
                  'node3 is NOT fenced yet', '(gfs): blocked', 'waiting for fence:node3',
                  'recovery cannot start until node3 is fenced', '"vcsctl fence confirm node3"')
    assert node_states(first) == {'node1': 'online', 'node2': 'online', 'node3': 'failed'}
    assert re.search(r'^ 3  node3 ', run_vcsctl(first, 'fence list'), re.M)
    assert 'node1, node2, node3 (failed)' in run_vcsctl(first, 'listener list')

    # Without quorum, the status still shows the fence agent's error, but must not say that a fence
    # is in progress.
    lab.sleep(OLD_WAIT_SECONDS)
    lab.network.block_port(5440)
    gfs2.wait_reported(first, 'status', 'waiting for +quorum')
    output = assert_status(first, 'fencing is blocked until there is quorum', 'switch is broken',
                           'node2 responds to ping', expected_status=6)
    assert not re.search('is fencing it|fence confirm|node remove', output), output
    assert re.search(r'waiting for quorum, for (\d+ ms|\d s)', output), output
    lab.network.heal()

    lab.power.set_mode('normal')
    wait_for_node_states(first, 'member', 'member', 'fenced')
    gfs2.wait_reported(first, 'status', 'waiting for +nothing')
    assert_status(first, 'node3 (fenced)', '(gfs): active; mounted on node1, node2 ',
                  'next step boot node3')
    assert re.search(r' node3 +fence-complete ', run_vcsctl(first, 'log -n node3'))

    lab.hosts[2].kill()
    wait_for_node_states(first, 'member', 'suspect', 'fenced')
    gfs2.wait_reported(first, 'status', 'NOT quorate')
    assert_status(first, 'lab: member, NOT quorate', '1 of 3 votes present, 2 needed',
                  '1 online: node1 node2 (suspect)', 'bring the missing nodes back',
                  expected_status=6)
    assert node_states(first) == {'node1': 'online', 'node2': 'suspect', 'node3': 'fenced'}


@pytest.mark.lab(providers=['cman'])
def test_status_and_log_report_a_node_leaving_and_rejoining(lab):
    def entries_printed_by_log_follow():
        return [json.loads(event.text) for event in lab.events.find('^{', 1, 'follower')]

    cluster = Cluster(lab)
    first, third = cluster[1], cluster[3]
    configuration.write_node_names_conf(lab)
    for arguments in 'status', 'status lab':
        assert run_vcsctl(third, arguments, 3).startswith('lab: not joined\n')
    assert_status(third, '"systemctl start vcs@lab"', expected_status=3)
    cluster.form()
    follower = first.host.spawn('exec vcsctl log -f -j', 'follower')
    first.host.spawn('exec vcsctl log -f -n node3', 'filtered')
    first.host.spawn('exec vcsctl monitor', 'readable')
    for source, text in ('follower', 'joined'), ('filtered', 'joined'), ('readable', '^--$'):
        lab.wait_for(text, 1, source)

    lab.sleep(10)
    cluster.leave(3)
    lab.wait_for(' node3 +member-left +left cleanly', 1, 'filtered')
    lab.wait_for(' lab  node3 +left', 1, 'readable')
    recent = run_vcsctl(first, 'log --since 9s')
    assert 'member-left' in recent and 'member-joined' not in recent
    assert 'member-joined' in run_vcsctl(first, 'log --since 1970-01-02')
    assert_status(first, '2 of 3 votes present', 'node3 (offline): left cleanly')
    assert node_states(first) == {'node1': 'online', 'node2': 'online', 'node3': 'offline'}
    assert_status(third, 'lab: left', '"systemctl start vcs@lab"', expected_status=3)
    third.host.put('/etc/fstab', '/dev/shared /srv gfs2 noatime 0 0\n')
    blocks = guide('admin/maintenance.rst', 'Returning a drained node to service without a reboot')
    rejoin = [f'"{command.replace("alpha", "lab")}"' for block in blocks for command in block]
    assert re.findall('"[^"]+"', assert_status(third, expected_status=3)) == rejoin
    assert node_states(third) == {'node1': 'unknown', 'node2': 'unknown', 'node3': 'offline'}
    print(*(event.text for event in lab.events.find('', 1, 'readable')), sep='\n')

    # Even if it falls behind, "vcsctl log -f" prints each entry exactly once.
    follower.kill(signal.SIGSTOP)
    cluster.join(3)
    cluster.wait_members([1, 2, 3])
    follower.kill(signal.SIGCONT)
    lab.poll(lambda: entries_printed_by_log_follow() == first.query('log'),
             what='"log -f" to print the whole log')

    first.fenced.kill()
    first.fenced.wait()
    assert_status(first, 'NOT ready: vcs-fenced is not running', '"systemctl start vcs-fenced"')


@pytest.mark.lab(hosts=2, providers=['cman'], portable=False)
def test_status_suggests_fence_confirm_only_for_an_unreachable_node(lab):
    cluster = Cluster(lab, two_node=True)
    first = cluster[1]
    configuration.write_node_names_conf(lab)
    lab.network.block_port(5440)
    cluster.prepare()
    cluster.parallel(lambda node: node.join())
    gfs2.wait_reported(first, 'status', 'missing: node2')
    output = assert_status(first, 'node2 responds to ping', 'closed UDP port', expected_status=6)
    assert 'confirm' not in output

    # Restore the cluster, then block the heartbeats so that each node tries to fence the other.
    lab.network.heal()
    cluster.wait_members([1, 2])
    gfs2.wait_reported(first, 'status', 'member, quorate')
    lab.power.set_mode('failing')
    lab.network.block_port(5440)
    gfs2.wait_reported(first, 'status', 'last attempt')
    output = assert_status(first, 'node2 is still running', 'switch is broken',
                           'last attempt: node1 failed to fence the node: off', expected_status=6)
    assert not re.search('confirm|fencing is blocked', output), output

    lab.hosts[2].kill()
    assert_status(first, '"vcsctl fence confirm node2"', expected_status=6)

    # A confirmation between two fence attempts takes effect only when the next attempt begins.
    first.fenced.kill()
    first.host.run(f'rm {configuration.FENCE_CONF}')
    lab.poll(lambda: first.query('fence list')[0]['fence_state'] == 'claimed', max_interval=0.2,
             what='an attempt to begin')
    lab.poll(lambda: first.query('fence list')[0]['fence_state'] == 'pending', max_interval=0.2,
             what='the attempt to end')
    first.host.run('vcsctl fence confirm node2 --yes')
    assert_status(first, 'confirmation is about to take effect', expected_status=6)
    gfs2.wait_reported(first, 'status', 'member, quorate')


@pytest.mark.lab(hosts=2, providers=['cman'])
def test_vcsctl_run_and_drain_print_the_name_of_the_blocking_node(lab):
    Cluster(lab).form()
    configuration.write_node_names_conf(lab)
    first, second = lab.hosts.values()
    # Simulate a drain in progress: drains exclude each other through the group "drain".
    first.spawn('exec vcsctl run --group drain -- sleep 1000', 'run')
    lab.wait_for('running on this node', 1, 'run')
    assert 'node1 is running "vcsctl node drain"' in second.try_run('exec vcsctl node drain')[1]
    first.spawn('exec vcsctl run --group job -- sleep 1000', 'run')
    lab.wait_for('job: running on this node', 1, 'run')
    second.spawn('exec vcsctl run --group job -- true', 'run')
    lab.wait_for('job: running on node1;', 2, 'run')


# Matches a node ID in place of a name: "node 2", an ID list, "fence:2" or an unexpanded "{...}".
BARE_ID = re.compile(r'(?<!\[)\bnodes? \d+\b(?! online)|(: |from |members |lab )\d+(,\d+|;|"|$)|'
                     r'[a-z]:[1-9]\b|[{}]', re.M)


def assert_output_uses_node_names(node, *refused):
    """Assert that the status commands, and the failing commands in `refused`, print no node IDs."""
    for arguments in ('status -v lab', 'log lab', 'check lab', 'node list lab', 'fence list lab',
                      'listener list lab', *refused):
        status, output = node.vcsctl(arguments, 120)
        print(f'{node.host.name}# vcsctl {arguments}\n{output}\n')
        assert status or arguments not in refused, output
        assert [line for line in output.splitlines() if BARE_ID.search(line)] == []


@pytest.mark.lab(providers=['cman', 'userbridge'])
def test_output_uses_node_names_during_failures(lab):
    cluster = Cluster(lab)
    first = cluster[1]
    if first.PROVIDER == 'cman':
        configuration.write_node_names_conf(lab)
    else:
        first.host.put(configuration.CONF, '[cluster]\nprovider = userbridge\n')
    cluster.start()

    lab.power.set_mode('failing')
    lab.hosts[3].kill()
    gfs2.wait_reported(first, 'status', 'last attempt')
    assert_output_uses_node_names(first, 'fence confirm node2 --yes', 'fence confirm node1 --yes')

    lab.power.set_mode('normal')
    wait_for_node_states(first, 'member', 'member', 'fenced')
    assert_output_uses_node_names(first, 'fence node node3 --yes')

    lab.hosts[2].kill()
    gfs2.wait_reported(first, 'status', 'NOT quorate')
    assert_output_uses_node_names(first, 'fence confirm node2 --yes')
    assert '{' not in first.sysfs('quorum_reason')


@pytest.mark.lab(hosts=2, providers=['cman'])
def test_output_uses_node_names_while_a_node_cannot_join(lab):
    first, second = Cluster(lab)
    files = configuration.create(lab)
    for node in first, second:
        configuration.install(node.host, files)
        node.prepare()
    first.host.run('vcsctl cluster up lab --no-wait')
    gfs2.wait_reported(first, 'status', 'missing: node2')
    assert_output_uses_node_names(first, 'cluster up lab --wait 1')
    first.vcsctl_must_fail('fence confirm node1 --yes', 'node1 is the local host')

    second.host.run(configuration.add_setting_command('heartbeat = 333'))
    second.vcsctl('cluster up lab --wait 3')
    gfs2.wait_reported(first, 'log', 'refused node2')
    assert_output_uses_node_names(first)
    assert_output_uses_node_names(second)
