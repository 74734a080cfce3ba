# SPDX-License-Identifier: GPL-2.0-only
"""Recovery never begins before a fence has succeeded, even if fence attempts fail or hang."""

import signal

import pytest

from stack import configuration, gfs2
from stack.cluster import Cluster

AGENT = '/usr/sbin/fence_lab'
FENCE_CONF = '/etc/vcs/fence.conf'

OTHER_AGENT = f'''#!/bin/sh
echo "the other agent runs" >/dev/kmsg
exec {AGENT}
'''
# This agent fails once. On the retry, it hangs before it contacts the power switch.
HANGING_AGENT = '''#!/bin/sh
input=$(cat)
case $input in
*action=status*) exit 1 ;;
*action=off*) ;;
*) echo "$input" | /usr/sbin/fence_real; exit ;;
esac
mkdir /run/tried 2>/dev/null && exit 1
echo "fence_lab: hangs" >/dev/kmsg
until [ -e /run/continue ]; do
    sleep 0.5
done
echo "$input" | /usr/sbin/fence_real
'''


def wait_fence_error(lab, target, since, requester=None):
    lab.wait_for(f'off {target} replied error', requester, 'power', since)


def boot_and_request_join(node):
    node.lab.boot(node.nodeid)
    node.prepare()
    node.join()


def test_partitioned_node_is_fenced_and_rejoins(lab):
    cluster = Cluster(lab).start()

    since = lab.cursor()
    lab.network.partition([3], [1, 2])
    assert cluster.wait_recovered(3, since) == 1
    assert lab.hosts[3].state == 'off'
    cluster.wait_commits(1, 2)
    lab.network.heal()
    cluster.rejoin(3)
    cluster.finish()


@pytest.mark.also(slow=['userbridge'])
def test_no_recovery_while_a_partitioned_node_still_writes(lab):
    cluster = Cluster(lab).start()

    since = lab.cursor()
    lab.power.set_mode('failing', target=3)
    lab.network.partition([3], [1, 2])
    cluster[3].wait_event('quorum', since, quorate=False)
    cluster.wait_members([1, 2])
    wait_fence_error(lab, 3, since)
    cluster.wait_commits(3)
    assert cluster[1].waiting_for() == cluster[2].waiting_for() == 'fence:3'
    assert not cluster.find_journal_replays(since)

    lab.power.set_mode('normal')
    assert cluster.wait_recovered(3, since) == 1
    cluster.wait_commits(1, 2)
    cluster.finish(1, 2)


@pytest.mark.lab(hosts=2)
def test_exactly_one_of_two_partitioned_nodes_survives(lab):
    cluster = Cluster(lab, two_node=True, options='fence_delay=500').start()

    def partition_with_failing_fences():
        since = lab.cursor()
        lab.power.set_mode('failing')
        lab.network.partition([1], [2])
        for nodeid in 1, 2:
            wait_fence_error(lab, 3 - nodeid, since, nodeid)
        return since

    # A network switch restarts, which also cuts off the fence devices. No node may be fenced after
    # the network has recovered.
    since = partition_with_failing_fences()
    healed = lab.cursor()
    lab.network.heal()
    for nodeid in 1, 2:
        lab.wait_for('no longer needs to be fenced', nodeid, 'fenced', healed, timeout=60)
        # Send a status query to flush the power switch's queue. After the reply, no request of the
        # killed fence agent is pending, so the switch can safely be repaired.
        lab.hosts[nodeid].run(f"printf 'action=status\\nplug={3 - nodeid}\\n' | fence_lab")
    lab.power.set_mode('normal')
    cluster.wait_commits()
    assert not lab.events.find(r'off \d replied ok', source='power', since=since)

    # As long as neither node can fence the other, neither installs a new view or replays a journal.
    since = partition_with_failing_fences()
    assert cluster[1].members() == cluster[2].members() == [1, 2]
    assert not cluster.find_journal_replays(since)

    lab.power.set_mode('normal')
    victim = int(lab.wait_for(r'off (\d) replied ok', source='power', since=since).match[1])
    survivor = 3 - victim
    assert cluster.wait_recovered(victim, since) == survivor
    assert lab.running_hosts() == [lab.hosts[survivor]]
    assert cluster[survivor].members() == [survivor]
    cluster.wait_commits(survivor)

    lab.network.heal()
    cluster.rejoin(victim)
    cluster.wait_commits()
    cluster.finish()


def test_broken_fence_agent_never_completes_a_fence(lab):
    cluster = Cluster(lab, agent_timeout=2, agent_retries=0).start()

    since = lab.cursor()
    lab.power.set_mode('failing', target=3)
    lab.hosts[3].kill()
    cluster.wait_members([1, 2])
    for mode, effect in (('failing', 'replied error'), ('hanging', 'requested'),
                         ('crash', 'replied crash'), ('garbage', 'replied garbage')):
        lab.power.set_mode(mode, target=3)
        lab.wait_for(f'off 3 {effect}', source='power', since=lab.cursor())
        # Wait for the next fence attempt, which shows that this attempt's result was processed.
        lab.wait_for('off 3 requested', source='power', since=lab.cursor())
        assert cluster[1].waiting_for() == cluster[2].waiting_for() == 'fence:3', mode
    assert not cluster.find_journal_replays(since)
    attempts = [entry['text'] for entry in cluster[1].query('log') + cluster[2].query('log')
                if entry['log_code'] in ('fence-attempt', 'fence-failure', 'fence-success')]
    assert len(attempts) >= 4 and not any('success' in text for text in attempts), attempts

    lab.power.set_mode('normal')
    assert cluster.wait_recovered(3, since) == 1
    cluster.wait_commits(1, 2)
    cluster.finish()


@pytest.mark.also(release=['userbridge'])
@pytest.mark.lab(hosts=5)
def test_fence_is_taken_over_when_the_fencing_node_fails(lab):
    cluster = Cluster(lab).start(rate=10)

    since = lab.cursor()
    lab.power.set_mode('hanging', target=5)
    lab.hosts[5].kill()
    fencer = lab.wait_for('off 5 requested', source='power', since=since).nodeid
    lab.hosts[fencer].kill()
    lab.power.set_mode('normal')
    assert cluster.wait_fenced(5, since, timeout=90).nodeid != fencer
    cluster.wait_recovered(5, since)
    cluster.wait_recovered(fencer, since)
    survivors = sorted({1, 2, 3, 4} - {fencer})
    cluster.wait_members(survivors)
    cluster.wait_commits(*survivors)
    cluster.finish()


@pytest.mark.slow
@pytest.mark.lab(portable=False)
@pytest.mark.parametrize('hung', ['agent', 'daemon'])
def test_next_member_fences_if_the_agent_cannot_run(lab, hung):
    cluster = Cluster(lab, agent_timeout=60).start()
    if hung == 'agent':
        lab.hosts[1].put(AGENT, '#!/bin/sh\nexec sleep 1000\n', 0o700)
    else:
        cluster[1].fenced.kill(signal.SIGSTOP)

    since, start = lab.cursor(), lab.now()
    lab.hosts[3].kill()
    assert cluster.wait_fenced(3, since, timeout=90).nodeid == 2
    assert lab.meets_time_limit(lab.now() - start, 15)
    cluster.wait_recovered(3, since)
    cluster[1].fenced.kill(signal.SIGCONT)
    cluster.finish()


def test_fence_daemon_uses_its_current_configuration(lab):
    """Node 1's fence.conf is made invalid. Node 2 must fence, with its newly configured agent."""
    cluster = Cluster(lab).start()
    conf = lab.hosts[1].read(FENCE_CONF) + '\n'
    assert AGENT in conf
    lab.hosts[1].put(FENCE_CONF, conf.replace('agent =', 'agnet ='), 0o600)
    assert 'vcs_fence_test_failed 1' in lab.hosts[1].run('vcsctl metrics')
    lab.hosts[2].put('/usr/sbin/fence_other', OTHER_AGENT, 0o700)
    lab.hosts[2].put(FENCE_CONF, conf.replace(AGENT, '/usr/sbin/fence_other'), 0o600)

    since = lab.cursor()
    lab.hosts[3].kill()
    assert cluster.wait_recovered(3, since) == 1
    lab.wait_for('agnet.*this node cannot fence', 1, 'fenced', since)
    cluster[2].wait_kernel_message('the other agent runs', since)
    cluster.wait_commits(1, 2)
    cluster.finish()


def test_hung_agent_does_not_fence_a_node_that_rejoined_after_fence_confirm(lab):
    cluster = Cluster(lab, agent_timeout=60).start()
    for node in cluster.select([1, 2]):
        node.host.run(f'mv {AGENT} /usr/sbin/fence_real')
        node.host.put(AGENT, HANGING_AGENT, 0o700)

    def running_fence_agent_pids(node):
        return node.host.try_run('exec pidof fence_lab fence_real')[1].split()

    since = lab.cursor()
    lab.hosts[3].kill()
    fencer = cluster[lab.wait_for('fence_lab: hangs', source='kernel', since=since).nodeid]
    assert running_fence_agent_pids(fencer)
    assert fencer.waiting_for() == 'fence:3'
    # Tell the checker that node 3 is off, to match the "fence confirm" below.
    lab.disk.mark(f'off 3 by {fencer.nodeid}')
    configuration.make_fence_device_unreachable(fencer.host)
    fencer.host.run('vcsctl fence confirm lab 3 --yes')
    cluster.wait_replay(3, since)
    cluster.rejoin(3)

    # Let the agents continue. Any agent that the confirmation failed to kill would now power off
    # node 3.
    for node in cluster.select([1, 2]):
        node.host.put('/run/continue', '')
        lab.poll(lambda node=node: not running_fence_agent_pids(node), what='the agents to exit')
    assert not lab.events.find('off 3 requested', source='power', since=since)
    cluster.wait_commits()
    cluster.finish()


@pytest.mark.also(release=['userbridge'])
def test_lost_majority_requires_fencing_a_node_that_left_earlier(lab):
    # With wait_for_all, corosync would wait for node 3 after node 1 restarts.
    cluster = Cluster(lab, wait_for_all=False).start()
    since = lab.cursor()
    lab.hosts[3].kill()
    cluster.wait_recovered(3, since)
    cluster.wait_members([1, 2])
    cluster.wait_commits(1, 2)

    # Node 1 reboots, so only one of the two members remains. The new incarnation of node 1 cannot
    # prove that the old incarnation has stopped, so node 1 is fenced and has to boot once more.
    since = lab.cursor()
    lab.power.set_mode('failing', target=3)
    lab.hosts[1].kill()
    boot_and_request_join(cluster[1])
    cluster.wait_fenced(1, since)
    boot_and_request_join(cluster[1])

    # Node 3 must be fenced too: the old incarnation of node 1 might have readmitted node 3 to the
    # cluster.
    wait_fence_error(lab, 3, since, requester=2)
    assert cluster[2].members() == [1, 2]
    assert cluster[2].sysfs('quorate') == '0'
    assert not cluster.find_journal_replays(since)

    lab.power.set_mode('normal')
    cluster.wait_fenced(3, since)
    cluster[1].wait_event('state', since, 60, state='member')
    cluster.wait_members([1, 2])
    cluster.wait_replay(1, since)
    cluster.mount(1)
    cluster.wait_commits(1, 2)
    cluster.rejoin(3)
    cluster.finish()


@pytest.mark.slow
@pytest.mark.parametrize('nodeid', [2, 3], ids=['suspect', 'pending'])
def test_node_is_fenced_only_once_when_it_returns_without_quorum(lab, nodeid):
    """Node 3 fails, and then node 2, before node 3 could be fenced."""
    cluster = Cluster(lab, wait_for_all=False).start()
    since = lab.cursor()
    lab.power.set_mode('failing')
    lab.hosts[3].kill()
    wait_fence_error(lab, 3, since, requester=1)
    lab.hosts[2].kill()
    gfs2.wait_reported(cluster[1], 'status', r'node ?2 \(suspect\)')
    lab.power.set_mode('normal')

    booted = lab.cursor()
    boot_and_request_join(cluster[nodeid])
    cluster.wait_fenced(nodeid, booted)
    assert not cluster.find_journal_replays(since)

    lab.power.set_mode('unexpected', target=nodeid)
    cluster.rejoin(nodeid, mount=False)
    for failed in 2, 3:
        cluster.wait_replay(failed, since)
    cluster.mount(nodeid)
    cluster.wait_commits(1, nodeid)
    cluster.finish(1, nodeid)


@pytest.mark.slow
@pytest.mark.lab(hosts=4, providers=['cman'], portable=False)
def test_node_is_fenced_despite_an_earlier_confirmation(lab):
    """Node 2 is confirmed as off in the minority partition, but then rejoins the majority.

    A clone of node 2 joins the minority.
    """
    cluster = Cluster(lab, [1, 2, 3], wait_for_all=False)
    cluster.mkfs()
    cluster.form()
    cluster.mount(2, 3)
    lab.network.partition([1, 4], [2, 3])
    cluster.wait_members([2, 3])
    cluster.unmount(2)
    cluster.leave(2)
    minority, original, _, clone = lab.hosts.values()
    original.kill()
    configuration.wait_output(minority, 'status', 'node 2 (suspect)')
    minority.try_run('vcsctl fence confirm lab 2 --yes')
    cluster.rejoin(2)

    clone.run(f'ip address flush dev eth0 && ip address add {original.address}/24 dev eth0')
    clone.put('/etc/machine-id', original.read_bytes('/etc/machine-id'))
    clone.put('/etc/vcs/key', cluster.key, 0o600)
    clone.run('exec modprobe -a vcs vcs_cman')
    minority.try_run('ip neigh flush all')
    clone.run(f'exec vcsctl cluster join lab --wait 30 {cluster[2].join_arguments()}')
    assert original.state == 'off', 'node 2 was not fenced although it had minigfs mounted'


@pytest.mark.slow
@pytest.mark.lab(hosts=5)
def test_lost_majority_requires_fencing_every_incarnation(lab):
    """Of five nodes, 1 and 2 survive and 3 reboots.

    Node 4 is partitioned, and keeps rebooting. Node 5 is stalled, and cannot be fenced at first.
    """
    rebooted, isolated, stalled = 3, 4, 5
    # With wait_for_all, corosync would wait for all nodes after a restart.
    cluster = Cluster(lab, wait_for_all=False, options='reboot_fences=1').start(rate=10)

    def assert_no_progress():
        for node in cluster.select([1, 2]):
            assert node.members() == cluster.nodeids
            assert node.sysfs('quorate') == '0'
        assert not cluster[rebooted].find_events('state', since, state='member')
        assert not cluster.find_journal_replays(since)

    since = lab.cursor()
    lab.network.partition([1, 2, rebooted, stalled], [isolated])
    lab.power.set_mode('failing', target=stalled)
    lab.hosts[stalled].pause(clock_runs=True)
    lab.hosts[isolated].kill()
    lab.hosts[rebooted].kill()
    boot_and_request_join(cluster[rebooted])

    # Of the five members, two respond and one has rebooted. Nodes 4 and 5 must be fenced.
    cluster.wait_fenced(isolated, since)
    boot_and_request_join(cluster[isolated])
    assert_no_progress()
    second = lab.cursor()
    lab.power.set_mode('normal')
    cluster.wait_fenced(stalled, second)
    lab.power.set_mode('failing', target=stalled)

    # All old incarnations have stopped. Nodes 4 and 5 are now fenced a second time, to stop any new
    # incarnations that the old members may have admitted.
    cluster.wait_fenced(isolated, second)
    assert lab.hosts[isolated].state == 'off'
    wait_fence_error(lab, stalled, second)
    assert_no_progress()

    # Another reboot of node 3 invalidates the second round of fences, so the nodes are fenced once
    # more.
    boot_and_request_join(cluster[isolated])
    lab.hosts[rebooted].kill()
    lab.power.set_mode('normal')
    third = lab.cursor()
    boot_and_request_join(cluster[rebooted])
    cluster[rebooted].wait_event('state', third, 60, state='member')
    assert lab.hosts[isolated].state == 'off'
    cluster.wait_members([1, 2, rebooted])
    for nodeid in rebooted, isolated, stalled:
        cluster.wait_replay(nodeid, third)
    cluster.mount(rebooted)
    cluster.wait_commits(1, 2, rebooted, count=5)
    verdict = cluster.finish(1, 2, rebooted)
    assert sorted(nodeid for nodeid, _ in verdict.recovered) == [3, 4, 5], verdict.report()


def test_checker_detects_a_write_after_a_false_fence_report(lab):
    """A write of node 3 is delayed in the storage network until node 3 has been recovered."""
    cluster = Cluster(lab).start()
    lab.power.set_mode('lying', target=3)
    lab.disk.hold(3)
    lab.poll(lambda: lab.disk.held_writes(3), what='a write in flight')

    since = lab.cursor()
    lab.network.partition([3], [1, 2])
    cluster.wait_recovered(3, since)
    cluster.wait_commits(1, 2)
    assert cluster.check_disk_log().passed, cluster.check_disk_log().report()
    lab.disk.release(3)
    lab.poll(lambda: cluster.check_disk_log().violates('fenced'),
             what='the checker to see the write')
    assert 'verdict: FAIL' in cluster.check_disk_log().report()


@pytest.mark.slow
def test_checker_detects_recovery_before_the_fence(lab):
    for host in lab.hosts.values():
        host.use_patched_modules('tests/cluster/patches/recover-before-fence.patch')
    cluster = Cluster(lab).start()
    lab.power.set_mode('hanging', target=3)

    since = lab.cursor()
    lab.hosts[3].kill()
    cluster.wait_slots_adopted(3, since)
    verdict = cluster.check_disk_log()
    assert verdict.violates('early') and 'verdict: FAIL' in verdict.report(), verdict.report()
