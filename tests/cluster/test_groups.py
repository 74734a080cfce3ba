# SPDX-License-Identifier: GPL-2.0-only
"""Groups: recoveries, messages, and services built on them."""

import errno
import pathlib
import re
import signal

import pytest

import baseline
import support
from lab import initramfs, kernel
from stack import configuration
from stack.cluster import CLOCK_SKEW, Cluster
from stack.groups import Member, form_group
from stack.node import FENCE_CONF

ADDRESS = '10.99.99.1'
HOLD_ADDRESS = f'exec address lab {ADDRESS}/32 lo'
with_address = pytest.mark.lab(software=[initramfs.project_programs('address')])


def wait_until_listener_blocked(node, reason):
    """Wait until a listener on the node reports this wait cause, such as "stop:3"."""
    node.lab.poll(lambda: reason in node.vcsctl('listener list')[1],
                  what=f'node {node.nodeid} to wait for {reason}')


def wait_joined(members, nodeid, since):
    for member in members.values():
        member.wait_recovery(rf'joined [\d,]*{nodeid}\b', since)


def restart_client(members, nodeid, previous):
    """Kill and restart a client.

    Verify that the new client receives the member list `previous`, and then a stop() callback.
    """
    node = members[nodeid].node
    members[nodeid].kill()
    assert ' client' in node.vcsctl('listener list')[1]
    since = node.lab.cursor()
    members[nodeid] = Member(node)
    assert members[nodeid].previous.endswith(f'members {previous}')
    members[nodeid].wait_for('^stop', since)


def restart_client_while_running(lab, members):
    since = lab.cursor()
    restart_client(members, 1, '1,2,3')
    wait_joined(members, 1, since)


def restart_client_while_stopping(lab, members):
    """Restart a client that has not acknowledged stop(), and verify that the recovery continues."""
    members[2].command('hand')
    since = lab.cursor()
    members[1].command('withdraw')
    members[2].wait_for('^stop', since)
    wait_until_listener_blocked(members[3].node, 'stop:2')
    restart_client(members, 2, '1,2,3')
    members[3].wait_for('start .* joined 2 left - failed 1', since)
    members[1].wait_for('^ended 0', since)
    members[1].command('leave')
    members[1] = Member(members[1].node)
    wait_joined(members, 1, since)


def restart_client_while_starting(lab, members):
    members[3].command('hand')
    since = lab.cursor()
    members[2].command('leave')
    members[3].wait_for('^stop', since)
    members[3].command('stopped')
    members[3].wait_for('start .* left 2', since)
    since = lab.cursor()
    restart_client(members, 3, '1,3')
    members[1].wait_for('start .* joined 3 left 2', since)
    members[2] = Member(members[2].node)
    wait_joined(members, 2, since)


def read_view(member):
    """Return the incarnations of the members by node ID."""
    since = member.node.lab.cursor()
    member.command('view')
    line, = member.find('^view of', since)
    assert line.startswith(f'view of node {member.node.nodeid}, quorate, quorum 2 of 3,'), line
    return {int(nodeid): value for nodeid, value in re.findall(r' (\d+):(\w+)', line)}


def request_fence(member, nodeid, incarnation):
    """Return the result of vcs_fence_node()."""
    since = member.node.lab.cursor()
    member.command(f'fence {nodeid} {incarnation}')
    line, = member.find('^fence result', since)
    return int(line.split()[-1])


def test_client_reads_the_view_and_requests_a_fence(lab):
    cluster = Cluster(lab)
    cluster.form()
    members = form_group(cluster)
    view = read_view(members[1])
    assert list(view) == [1, 2, 3] and read_view(members[2]) == view
    assert request_fence(members[1], 3, view[2]) == -errno.ESTALE
    assert request_fence(members[1], 1, view[1]) == -errno.EINVAL

    since = lab.cursor()
    assert request_fence(members[1], 3, view[3]) == 0
    cluster[2].wait_kernel_message('fence requested by node 1: on command', since)
    cluster.wait_fenced(3, since)
    for nodeid in 1, 2:
        members[nodeid].wait_recovery('members 1,2 .* failed 3', since)
    cluster.wait_members([1, 2])
    assert read_view(members[1]) == {1: view[1], 2: view[2]}
    assert request_fence(members[1], 3, view[3]) == -errno.ESTALE
    for nodeid in 1, 2:
        members[nodeid].command('leave')
    cluster.leave(1, 2)


def test_killed_client_is_replaced_and_stalled_one_is_fenced(lab):
    cluster = Cluster(lab)
    cluster.form()
    members = form_group(cluster)
    wait_joined(members, 3, 0)
    addresses = ','.join(node.host.address for node in cluster)
    members[1].wait_for(f'start .* members 1,2,3 .* at {addresses}$', 0)
    bystanders = {nodeid: Member(cluster[nodeid], 'other') for nodeid in (1, 2)}
    wait_joined(bystanders, 2, 0)

    since = lab.cursor()
    status, output = lab.hosts[1].try_run('member lab g </dev/null')
    assert status == 1 and 'in use by another client' in output, output
    restart_client_while_running(lab, members)
    restart_client_while_stopping(lab, members)
    restart_client_while_starting(lab, members)
    assert not bystanders[1].find(since=since)

    since = lab.cursor()
    members[3].job.kill(signal.SIGSTOP)
    members[1].command('send hello')
    cluster[3].wait_kernel_message('listener g: client stalled', since, 30)
    cluster[3].wait_event('state', since, state='evicted')
    cluster.wait_fenced(3, since)
    for nodeid in 1, 2:
        members[nodeid].wait_recovery('failed 3', since)
    for member in members[1], members[2], *bystanders.values():
        member.command('leave')
    cluster.leave(1, 2)


def received_messages(member, since):
    """Return a member's received messages, keyed by their number in the group's order."""
    lines = member.find('^message', since)
    messages = dict(re.match(r'message (\d+) (.*)', line).groups() for line in lines)
    assert len(messages) == len(lines), 'a sequence number was used twice'
    return {int(number): text for number, text in messages.items()}


@pytest.mark.also(release=['userbridge'])
def test_members_receive_messages_in_the_same_order_across_recoveries(lab):
    """A joining member receives the message count, so that it numbers later messages correctly."""
    count = 200
    cluster = Cluster(lab)
    cluster.form()
    members = {nodeid: Member(cluster[nodeid]) for nodeid in (1, 2)}
    wait_joined(members, 2, 0)

    since = lab.cursor()
    for member in members.values():
        member.command(f'flood {count}')
    third = Member(cluster[3])
    third.wait_for('^finish', since)
    third.command(f'flood {count}')
    third.wait_for(f'from 3: flood {count // 2}$', since)
    third.kill()
    restarted = lab.cursor()
    members[3] = Member(cluster[3])
    members[3].wait_for('^finish', restarted)
    for nodeid in 1, 2:
        members[nodeid].wait_for(f'from {nodeid}: flood 1$', since, 60)
    members[3].command('send last')
    for member in members.values():
        member.wait_for('from 3: last', since)

    one, two, three = (received_messages(member, since) for member in members.values())
    assert one == two and min(one) == 1
    assert len(three) > count // 4 and three.items() <= one.items()
    for nodeid in 1, 2:
        prefix = f'from {nodeid}: flood'
        assert [text for text in one.values() if text.startswith(prefix)] == \
            [f'{prefix} {left}' for left in range(count, 0, -1)]
    for member in members.values():
        member.command('leave')
    cluster.leave()


@pytest.mark.lab(hosts=4)
def test_slow_client_receives_no_message_from_an_aborted_recovery(lab):
    cluster = Cluster(lab)
    cluster.form()
    members = form_group(cluster, manual=[2, 3])

    since = lab.cursor()
    members[4].command('leave')
    for nodeid in 2, 3:
        members[nodeid].wait_for('^stop', since)
    members[2].command('stopped')
    wait_until_listener_blocked(cluster[1], 'stop:3')
    members[2].job.kill(signal.SIGSTOP)
    members[3].command('stopped')
    # In each recovery, node 1 sends the group's message count.
    members[3].wait_for('^count ', since)
    members[3].command('leave')
    members[1].wait_for('^start .* members 1,2 .* left 3,4', since)
    members[2].job.kill(signal.SIGCONT)

    members[2].wait_for('^start .* members 1,2 ', since)
    members[2].command('done')
    members[2].wait_for('^finish ', since)
    assert len(members[2].find('^count ', since)) == 1, members[2].find('', since)
    for nodeid in 1, 2:
        members[nodeid].command('leave')
    cluster.leave()


def start_blocked_recovery(cluster, manual):
    """Form a group, and make node 2 leave it. The node `manual` does not acknowledge stop()."""
    members = form_group(cluster, [manual])
    since = cluster.lab.cursor()
    members[2].command('leave')
    members[3].wait_for('^stop', since)
    return members, since


@pytest.mark.also(release=['userbridge'])
def test_member_that_blocks_a_recovery_is_fenced(lab):
    """The member that blocks the recovery is partitioned in round 1, and times out in round 2."""
    cluster = Cluster(lab, options='callback_timeout=6,timeout_policy=fence').start()
    members, _ = start_blocked_recovery(cluster, manual=3)
    wait_until_listener_blocked(cluster[1], 'stop:3')
    # minigfs uses a different group, so minigfs must keep writing.
    cluster.wait_commits()
    since = lab.cursor()
    lab.network.partition([1, 2], [3])
    cluster.wait_fenced(3, since)
    members[1].wait_recovery('members 1 .* left 2 failed 3', since)
    lab.network.heal()
    members[1].command('leave')

    # Raise callback_timeout for node 3, which would otherwise evict itself before it is fenced.
    cluster.options = 'callback_timeout=600'
    cluster.rejoin(3)
    members, since = start_blocked_recovery(cluster, manual=3)
    wait_until_listener_blocked(cluster[1], 'stop:3')
    cluster.wait_fenced(3, since)
    members[1].wait_recovery('members 1 .* left 2 failed 3', since)
    cluster[1].wait_kernel_message(
        'fence requested by node 1: the target is blocking the recovery of group g', since)
    members[1].command('leave')
    cluster.wait_commits(1, 2)
    cluster.finish(1, 2)


def test_failed_node_in_no_group_is_not_fenced(lab):
    cluster = Cluster(lab).start()
    cluster.unmount(3)
    cluster.wait_commits(1, 2)
    cluster.mount(3)
    cluster.wait_commits()
    cluster.unmount(3)

    since = lab.cursor()
    lab.hosts[3].kill()
    cluster.wait_members([1, 2])
    cluster.wait_commits(1, 2)
    cluster.rejoin(3, mount=False)
    assert not lab.events.find('^off 3', source='power', since=since)
    cluster.finish(1, 2)


@pytest.mark.slow
def test_recovery_restarts_only_after_a_failed_member_is_fenced(lab):
    """Three cases: a member fails before or after it acknowledges stop(), or during start()."""
    def kill_node_3(survivor, since):
        lab.hosts[3].kill()
        fence = cluster.wait_fenced(3, since)
        survivor.command('stopped')
        start = survivor.wait_for(r'start (\w+) members 1 .* left 2 failed 3', since)
        assert start.time > fence.time - CLOCK_SKEW
        survivor.command('done')
        survivor.wait_for(f'finish {start.match[1]}', since)
        survivor.command('leave')
        cluster.rejoin(3, mount=False)

    cluster = Cluster(lab).start()
    cluster.unmount(3)
    members, since = start_blocked_recovery(cluster, manual=3)
    kill_node_3(members[1], since)

    members, since = start_blocked_recovery(cluster, manual=1)
    wait_until_listener_blocked(cluster[3], 'stop:1')
    kill_node_3(members[1], since)

    members, since = start_blocked_recovery(cluster, manual=3)
    members[3].command('stopped')
    members[3].wait_for('start .* left 2', since)
    kill_node_3(members[1], since)
    cluster.finish(1, 2)


def nodes_with_floating_address(lab):
    return [nodeid for nodeid, output in lab.run_on_all('exec ip address show lo').items()
            if ADDRESS in output]


def start_service_on_nodes_in_order(lab, nodeids, command, source):
    """Start an exclusive service on each node in turn, so that the first node runs the service."""
    jobs = {}
    for nodeid in nodeids:
        since = lab.cursor()
        jobs[nodeid] = lab.hosts[nodeid].spawn(command, source)
        lab.wait_for('running on|acquired|released', nodeid, source, since)
    return jobs


@with_address
def test_exclusive_service_moves_after_release_or_fence(lab):
    """Tests two services: a command under "vcsctl run", and a floating IP address."""
    cluster = Cluster(lab)
    cluster.form()
    jobs = start_service_on_nodes_in_order(lab, lab.nodeids, 'exec vcsctl run --group job lab -- '
                                           'sh -c "echo begins; sleep 1000 & wait"', 'job')
    addresses = start_service_on_nodes_in_order(lab, lab.nodeids, HOLD_ADDRESS, 'address')
    lab.wait_for('begins', 1, 'job')
    assert [event.nodeid for event in lab.events.find('begins', source='job')] == [1]
    assert nodes_with_floating_address(lab) == [1]

    # When vcsctl is killed, all processes of its command must be killed too.
    since = lab.cursor()
    jobs[1].kill()
    lab.wait_for('begins', 2, 'job', since)
    assert not lab.hosts[1].try_run('pidof sleep')[1]

    # Killing the program that holds the IP address leaves the address configured, so the address
    # must not move to another node.
    addresses[1].kill()
    cluster[1].wait_kernel_message('listener address:.*: client exited', since)
    lab.sleep(1)
    assert nodes_with_floating_address(lab) == [1]
    addresses[1] = lab.hosts[1].spawn(HOLD_ADDRESS, 'address')
    lab.wait_for('acquired', 1, 'address', since)
    since = lab.cursor()
    addresses[1].kill(signal.SIGTERM)
    lab.wait_for('acquired', 2, 'address', since)
    assert nodes_with_floating_address(lab) == [2]

    since = lab.cursor()
    lab.hosts[2].kill()
    fence = cluster.wait_fenced(2, since)
    for source, message in ('job', 'begins'), ('address', 'acquired'):
        assert lab.wait_for(message, 3, source, since).time > fence.time - CLOCK_SKEW
    since = lab.cursor()
    jobs[3].kill(signal.SIGTERM)
    addresses[3].kill(signal.SIGTERM)
    lab.wait_for('released', 3, 'address', since)
    assert jobs[3].wait() == 128 + signal.SIGTERM
    addresses[3].wait()
    cluster.leave(1, 3)


def test_detached_process_of_a_command_ends_when_its_subreaper_is_killed(lab):
    Cluster(lab).form()
    start_service_on_nodes_in_order(lab, [1, 2], 'exec vcsctl run --group job lab -- '
                                    'sh -c "setsid sleep 1000 & wait"', 'job')
    first, second = lab.hosts[1], lab.hosts[2]
    lab.poll(lambda: first.try_run('pidof sleep')[1], what='the command to start')
    first.run('kill -9 $(grep -lx vcs-subreaper /proc/[0-9]*/comm | cut -d/ -f3)')
    lab.poll(lambda: second.try_run('pidof sleep')[1], what='the command to move')
    assert not first.try_run('pidof sleep')[1]


# A service whose cleanup takes longer than the kernel waits for a listener that does not respond.
SLOW_CLEANUP = """#!/bin/sh
trap 'sleep 20; echo cleaned up; exit' TERM
echo begins
sleep 1000 &
wait
"""
STOPS = {
    'vcsctl-killed': 'kill -9 $(cut -d" " -f4 /proc/$supervisor/stat)',
    'supervisor-killed': 'kill -9 $supervisor',
    'terminated': 'kill $(cut -d" " -f4 /proc/$supervisor/stat)',
    'wrapper-killed': 'kill -9 $(cat /run/wrapper)',
}
FIND_SUPERVISOR = 'supervisor=$(grep -lx vcs-subreaper /proc/[0-9]*/comm | cut -d/ -f3)'


def start_wrapped_service(lab, script, nodeids):
    for host in lab.hosts.values():
        host.put('/usr/bin/service', script, 0o755)
    jobs = start_service_on_nodes_in_order(
        lab, nodeids, "exec vcsctl run --group job lab -- "
        "sh -c 'echo $$ >/run/wrapper; service; exit'", 'job')
    lab.wait_for('begins', 1, 'job')
    return jobs


@pytest.mark.lab(providers=['cman'])
@pytest.mark.parametrize('stop', [
    name if name == 'vcsctl-killed' else pytest.param(name, marks=pytest.mark.slow)
    for name in STOPS])
def test_command_cleans_up_before_the_next_node_starts(lab, stop):
    cluster = Cluster(lab)
    cluster.form()
    start_wrapped_service(lab, SLOW_CLEANUP, [1, 2])
    lab.hosts[1].run(f'{FIND_SUPERVISOR}; {STOPS[stop]}')
    # A change of the group during the cleanup needs the responses of node 1.
    start = lab.now()
    start_service_on_nodes_in_order(lab, [3], 'exec vcsctl run --group job lab -- true', 'job')
    assert lab.meets_time_limit(lab.now() - start, 5)
    lab.wait_for('begins', 2, 'job')
    assert lab.events.find('cleaned up', 1, 'job'), 'node 2 started before the cleanup'
    assert cluster[2].members() == [1, 2, 3]


@pytest.mark.slow
@pytest.mark.lab(providers=['cman'])
def test_command_cleans_up_before_its_evicted_node_leaves(lab):
    cluster = Cluster(lab)
    cluster.form()
    jobs = start_wrapped_service(lab, SLOW_CLEANUP, [1, 2])
    lab.power.set_mode('failing')
    cluster[1].leave(force=True)
    lab.sleep(10)
    assert cluster[1].sysfs('state') == 'evicted'
    assert jobs[1].wait() == 1
    assert lab.events.find('cleaned up', 1, 'job')


@pytest.mark.slow
@pytest.mark.lab(providers=['cman'])
def test_command_that_ignores_sigterm_is_killed_after_its_cleanup_time(lab):
    Cluster(lab).form()
    jobs = start_wrapped_service(lab, "#!/bin/sh\ntrap '' TERM; echo begins; sleep 1000\n", [1, 2])
    jobs[1].kill()
    lab.wait_for('has not stopped within 30 s', 1, 'job', timeout=35)
    lab.wait_for('begins', 2, 'job')
    assert not lab.hosts[1].try_run('pidof sleep')[1]


@pytest.mark.slow
@pytest.mark.lab(providers=['cman'])
def test_node_is_fenced_if_nothing_supervises_its_command(lab):
    cluster = Cluster(lab)
    cluster.form()
    start_wrapped_service(lab, SLOW_CLEANUP, [1, 2])
    since = lab.cursor()
    lab.hosts[1].run(f'{FIND_SUPERVISOR}; both="$supervisor $(pidof vcsctl)"; '
                     'kill -STOP $both; kill -9 $both')
    lab.sleep(1)
    assert not lab.hosts[1].try_run('pidof sleep')[1]
    fence = cluster.wait_fenced(1, since)
    assert lab.wait_for('begins', 2, 'job').time > fence.time - CLOCK_SKEW


@with_address
def test_storage_fence_allows_recovery_but_not_ip_failover(lab):
    def configure_fencing(extra=''):
        for nodeid in 1, 2:
            lab.hosts[nodeid].put('/etc/vcs/fence.conf', FENCE_CONF.format(
                name=cluster.name, timeout=5, retries=0) + extra, 0o600)

    cluster = Cluster(lab).start()
    addresses = start_service_on_nodes_in_order(lab, [3, 1], HOLD_ADDRESS, 'address')
    configure_fencing('type = storage\n')

    since = lab.cursor()
    lab.power.set_mode('storage', target=3)
    lab.hosts[3].allow('I/O error')
    cluster[1].vcsctl('fence node lab 3 --yes')
    cluster.wait_recovered(3, since)
    cluster.wait_commits(1, 2)
    cluster[3].wait_event('state', since, state='evicted')
    cluster.wait_members([1, 2])
    cluster[1].wait_kernel_message('the node must be powered off', since)
    wait_until_listener_blocked(cluster[1], 'fence:3')
    assert 1 not in nodes_with_floating_address(lab)

    lab.power.set_mode('normal')
    configure_fencing()
    lab.wait_for('acquired', 1, 'address', since)
    lab.disk.unblock(3)
    cluster.rejoin(3)
    cluster.wait_commits()
    addresses[1].kill(signal.SIGTERM)
    addresses[1].wait()
    cluster.finish()


def wait_for_template_consumer_message(cluster, message, since):
    """Wait until samples/template/consumer_template.c logs the message on all nodes."""
    for node in cluster:
        node.wait_kernel_message(f'consumer_template: {message}', since)


def wait_for_template_consumer_slots(cluster, since):
    """Wait for a recovery with all nodes. Verify that they agree on slots and node names."""
    def recovered_slots(node):
        lines = [event.text for event in node.find_kernel_messages('consumer_template: ', since)]
        last_start = '\n'.join(lines).rpartition('stopped')[2]
        slots = re.findall(r'node (\d+) \((.*)\) has slot (\d+)', last_start)
        return 'running' in last_start and len(slots) == len(cluster.nodeids) and slots

    first, *others = (cluster.lab.wait_until(lambda node=node: recovered_slots(node), 60,
                                             f'node {node.nodeid} to run with all members')
                      for node in cluster)
    assert all(slots == first for slots in others), (first, others)
    assert [name for _, name, _ in first] == [node.host.name for node in cluster]
    assert sorted(int(slot) for _, _, slot in first) == list(range(len(first)))


# Only cman keeps its view during a partition; corosync installs a new one at once.
@pytest.mark.lab(providers=['cman'])
def test_kernel_consumer_waits_for_the_join_and_is_notified_of_quorum_changes(lab):
    def lose_quorum():
        since = lab.cursor()
        lab.network.partition([1], [2], [3])
        wait_for_template_consumer_message(cluster, 'the cluster is not quorate', since)

    cluster = Cluster(lab)
    cluster.prepare()
    lab.run_on_all(f'exec modprobe consumer_template cluster={cluster.name}')
    cluster[1].wait_kernel_message('listener template is waiting for this node to join cluster lab')
    for command in 'vcsctl listener list', 'vcsctl listener list lab':
        assert re.search('template .* blocked .* cluster:lab ', cluster[1].host.run(command))
    cluster.join()
    wait_for_template_consumer_slots(cluster, 0)
    assert 'cluster:' not in cluster[1].host.run('vcsctl listener list')

    running = lab.cursor()
    lose_quorum()
    since = lab.cursor()
    lab.network.heal()
    wait_for_template_consumer_message(cluster, 'the cluster is quorate', since)
    assert not lab.events.find('consumer_template: stopped', source='kernel', since=running)

    # The cluster has no quorum, so these forced leaves cause no fence. The consumers must register
    # again when a new cluster forms.
    lose_quorum()
    since = lab.cursor()
    for node in cluster:
        node.leave(force=True)
        node.wait_event('state', since, state='left')
    wait_for_template_consumer_message(cluster, f'listener ended with error -{errno.ECONNABORTED}',
                                       since)
    lab.network.heal()
    cluster.join()
    lab.wait_for('consumer_template: new group', source='kernel', since=since)
    wait_for_template_consumer_slots(cluster, since)

    for node in cluster:
        node.host.unload('consumer_template')
    cluster.leave()


@pytest.mark.release
@pytest.mark.lab(providers=['cman'])
def test_group_with_a_version_excludes_other_versions_and_older_cores(lab):
    """Node 1 has a consumer with version 7, node 2 one with version 0, node 3 the last release."""
    lab.hosts[1].use_patched_modules('tests/cluster/patches/consumer-version.patch')
    old = lab.hosts[3]
    built = support.run(baseline.tree() / 'scripts/module-build', old.kernel.flavour,
                        old.kernel.tree)
    old.install_modules(kernel.read_stripped_modules(pathlib.Path(built)))
    cluster = Cluster(lab).start()
    load = f'exec modprobe consumer_template cluster={cluster.name}'

    cluster[1].host.run(load)
    wait_until_listener_blocked(cluster[1], 'upgrade:3')
    cluster.wait_commits()
    assert not cluster[1].find_kernel_messages('consumer_template: running')
    cluster.unmount(3)
    cluster.leave(3)
    cluster[1].wait_kernel_message('consumer_template: running')

    since = lab.cursor()
    cluster[2].host.run(load)
    cluster[2].wait_kernel_message(f'consumer_template: listener ended with error -{errno.EPROTO}')
    assert 'it has version 0, but its group has version 7' in cluster[2].vcsctl('log')[1]

    old.run(load)
    cluster[3].join()
    cluster[3].wait_kernel_message('needs a newer release; upgrade this node', since)
    cluster.wait_members([1, 2], on=[1, 2])
    assert not cluster[3].find_kernel_messages('consumer_template: .*slot')
    assert not cluster[1].find_kernel_messages('consumer_template: stopped', since)
    cluster.wait_commits(1, 2)


def wait_for_link(node, peer, link, text, since):
    """Wait until samples/peer/fence_peer.c logs this address and state."""
    node.wait_kernel_message(f'fence_peer: node {peer} link {link}: {re.escape(text)}$', since)


@pytest.mark.also(check=['userbridge'])
@pytest.mark.lab(links=2)
def test_observer_follows_the_links_and_learns_that_its_peer_is_fenced(lab):
    cluster = Cluster(lab)
    cluster.form()
    node, addresses = cluster[1], lab.hosts[2].addresses
    node.host.run(f'exec modprobe fence_peer cluster={cluster.name} peer=2')
    for link in 0, 1:
        wait_for_link(node, 1, link, f'{node.host.addresses[link]} unknown', 0)
        wait_for_link(node, 2, link, f'{addresses[link]} up', 0)

    for link in 0, 1:
        since = lab.cursor()
        lab.network.set_loss({(1, 2): 1, (2, 1): 1}, link)
        wait_for_link(node, 2, link, f'{addresses[link]} down', since)
        since = lab.cursor()
        lab.network.heal()
        wait_for_link(node, 2, link, f'{addresses[link]} up', since)

    # Node 2 is in no group, so nothing but the sample has it fenced.
    since = lab.cursor()
    lab.hosts[2].kill()
    node.wait_kernel_message('fence_peer: writes are suspended until node 2 is fenced', since)
    cluster.wait_fenced(2, since)
    node.wait_kernel_message('fence_peer: node 2 is fenced', since)
    wait_for_link(node, 2, 1, f'{addresses[1]} unknown', since)
    node.host.unload('fence_peer')


@pytest.mark.slow
@pytest.mark.lab(links=2, providers=['cman'])
def test_observer_sees_a_link_that_is_removed_and_added(lab):
    node = configuration.start_cluster(lab)[1]
    node.host.run(f'exec modprobe fence_peer cluster={node.cluster.name} peer=2')
    wait_for_link(node, 2, 1, f'{lab.hosts[2].addresses[1]} up', 0)

    node.host.run('exec vcsctl link remove 1')
    lab.sleep(1)
    lines = '\n'.join(event.text for event in node.find_kernel_messages('fence_peer: '))
    last_list = lines.rpartition('node 1 is configured')[2]
    assert 'node 2 link 0' in last_list and 'link 1' not in last_list

    since = lab.cursor()
    node.host.run('exec vcsctl link add ' +
                  ' '.join(f'{host.name}={host.addresses[1]}' for host in lab.hosts.values()))
    wait_for_link(node, 2, 1, f'{lab.hosts[2].addresses[1]} up', since)
