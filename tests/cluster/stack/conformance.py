# SPDX-License-Identifier: GPL-2.0-only
"""Scenarios that check a membership provider against Documentation/api/provider.rst.

They use only vcsctl, a group of user-space clients and GFS2, and assume nothing about how the
provider communicates.
"""

import contextlib
import errno
import itertools
import json
import re

from lab.errors import CheckFailed, TimedOut

from .cluster import Cluster
from .gfs2 import Gfs2
from .groups import Member, form_group
from .node import event_matcher

FLOOD = 100
# A provider must detect a failure within this many seconds. The limit is generous, because waiting
# is cheap in virtual time.
PATIENCE = 30
# A majority must form a cluster without an absent node within this time.
FORMATION_SECONDS = 4 * PATIENCE
LEAVE_SECONDS = 2
# The seconds that vcsctl and the core may add to the duration of the provider's leave().
LEAVE_OVERHEAD = 0.5

VIEW_FIELDS = 'uuid', 'generation', 'expected_votes', 'quorum'
MEMBER_FIELDS = 'nodeid', 'incarnation', 'joined_generation', 'votes'

# Patterns for log messages of vcs.ko. test_broken_provider_fails detects a pattern that no longer
# matches its message.
ORDER_VIOLATION = r'evicted.*: provider \S+ (delivered|lost) '
REJECTED_CALL = r'vcs: \S+: refused: .* \(-\d+\)'
NO_QUORUM_REASON = 'no reason given by the provider'


def require(condition, requirement):
    if not condition:
        raise CheckFailed(f'the provider must {requirement}')


@contextlib.contextmanager
def must(requirement):
    """Turn a timeout in this block into a failure that names the provider requirement."""
    try:
        yield
    except TimedOut as timeout:
        raise CheckFailed(f'the provider must {requirement}: {timeout}') from None


def wait_join_result(node, since, timeout):
    """Wait until the join succeeds or fails, and return the fields of its "state" event."""
    def is_join_result(text):
        event = event_matcher('state', {})(text)
        return event and event['state'] in ('member', 'left', 'evicted') and event

    return node.lab.events.wait(is_join_result, 'the result of the join', node.nodeid, 'monitor',
                                since, timeout).match


def wait_member(node, since, timeout):
    result = wait_join_result(node, since, timeout)
    require(result['state'] == 'member', 'accept a valid join request, but the join of node '
                                         f'{node.nodeid} ended: {result["reason"]}')


class CheckedCluster(Cluster):
    """A cluster whose error messages name the requirement that the provider has violated."""

    def join(self, *nodeids, timeout=2 * PATIENCE):
        since = self.lab.cursor()
        self.parallel(lambda node: node.join(), nodeids)
        with must('complete a join by publishing a view that contains the node'):
            self.parallel(lambda node: wait_member(node, since, timeout), nodeids)

    def join_and_keep_waiting(self, nodeids, seconds, requirement):
        """Start joins, and verify that they stay pending and report what they are waiting for."""
        def check_join_stays_pending(node):
            with contextlib.suppress(TimedOut):
                wait_member(node, since, seconds)
                require(False, requirement)
            _, status = node.vcsctl(f'status -j {self.name}')
            require(json.loads(status)['reason'],
                    'report what a join waits for, with vcs_report_waiting()')

        since = self.lab.cursor()
        self.parallel(lambda node: node.join(), nodeids)
        self.parallel(check_join_stays_pending, nodeids)

    def leave(self, *nodeids):
        requirement = f'return from leave() within {LEAVE_SECONDS} s'
        for node in self.select(nodeids):
            started = self.lab.now()
            with must(requirement):
                super().leave(node.nodeid)
            seconds = self.lab.now() - started
            # Check the duration of the leave only in virtual time. Real time depends on the build
            # machine's load.
            require(self.lab.mode != 'virtual' or seconds <= LEAVE_SECONDS + LEAVE_OVERHEAD,
                    f'{requirement}, but node {node.nodeid} took {seconds:.1f} s')

    def wait_members(self, members, on=None, timeout=2 * PATIENCE):
        with must('publish a view when a node joins, leaves or fails, and remove no other node'):
            super().wait_members(members, on, timeout)

    def wait_fenced(self, nodeid, since, timeout=2 * PATIENCE):
        with must('report a failed node as departed and deliver messages, so that it is fenced'):
            return super().wait_fenced(nodeid, since, timeout)


def forbid_provider_violations(lab):
    """Fail the test as soon as the core logs a message order violation or a rejected call."""
    for host in lab.hosts.values():
        host.forbid_message(ORDER_VIOLATION)
        host.forbid_message(REJECTED_CALL)


def is_quorate(node):
    return node.sysfs('quorate') == '1'


def wait_for_identical_views(cluster, nodeids):
    """Wait until these nodes are the members, and have identical views."""
    def view(node):
        return ([node.sysfs(name) for name in VIEW_FIELDS],
                [[member.get('address'), *(member[name] for name in MEMBER_FIELDS)]
                 for member in node.view()])

    def views_are_identical():
        first, *others = map(view, cluster.select(nodeids))
        return all(other == first for other in others)

    cluster.wait_members(nodeids)
    with must('call vcs_set_quorate() after publishing each view'):
        for node in cluster.select(nodeids):
            cluster.lab.poll(lambda node=node: is_quorate(node), PATIENCE,
                             f'node {node.nodeid} to be quorate')
    with must('publish the same view on all members'):
        cluster.lab.poll(views_are_identical, PATIENCE, 'identical views')


def left_cleanly(observer, nodeid, since):
    """Wait until the observer reports a node's departure. Return True for a clean leave."""
    def find_departure():
        return (observer.find_events('node-left', since, nodeid=nodeid) or
                observer.find_events('node-failed', since, nodeid=nodeid))
    with must('list each member that is missing from a view as departed'):
        event, *_ = observer.lab.wait_until(find_departure, PATIENCE, f'node {nodeid} to depart')
    return event['event'] == 'node-left'


def form_cluster(lab):
    forbid_provider_violations(lab)
    cluster = CheckedCluster(lab)
    cluster.form()
    wait_for_identical_views(cluster, lab.nodeids)
    return cluster


def start_group(cluster):
    with must('set VCS_FEATURE_AGREED_MSGS and deliver messages, so that a group can start'):
        return form_group(cluster)


def wait_recovery(members, pattern, since):
    with must('deliver messages after a view change, so that a group can recover'):
        for member in members.values():
            member.wait_recovery(pattern, since)


def start_message_flood(members):
    for member in members.values():
        member.command(f'flood {FLOOD}')


def verify_message_flood(members, since):
    """Verify that every member receives the messages of all members, in the same order."""
    with must('deliver every message to every member'):
        for member, sender in itertools.product(members.values(), members):
            member.wait_for(f'from {sender}: flood 1$', since, 10 * PATIENCE)
    first, *others = (member.find('^message', since) for member in members.values())
    require(all(other == first for other in others), 'deliver messages in one order')
    for sender in members:
        numbers = re.findall(rf'from {sender}: flood (\d+)', '\n'.join(first))
        require(numbers == [str(left) for left in range(FLOOD, 0, -1)],
                f'deliver each message of node {sender} once, and in order: {numbers}')


def messages_before_recovery(member, since):
    """Return the messages that a member received before its next start() callback.

    Later messages are ignored, because the core resubmits undelivered messages in the new view.
    """
    return list(itertools.takewhile(lambda line: line.startswith('message'),
                                    member.find('^(message|start) ', since)))


def require_second_incarnation_fails(node):
    """Verify that a second join with the same node ID fails while the node has a listener.

    The second join comes from another network namespace on the same host.
    """
    node.host.run('ip netns add second && ip -n second link set lo up && '
                  f'exec ip -n second address add {node.host.address}/24 dev lo')
    _, output = node.host.try_run(f'exec ip netns exec second {node.join_command()} --wait 5')
    require('join failed' in output,
            f'call vcs_set_local_node() in join(), and fail if that fails: {output}')


def cluster_forms_with_all_nodes_and_a_new_uuid(lab):
    forbid_provider_violations(lab)
    cluster = CheckedCluster(lab)
    cluster.prepare()
    since = lab.cursor()
    cluster.join_and_keep_waiting([1, 2], FORMATION_SECONDS,
                                  'not form a cluster without all nodes if wait_for_all=1')
    cluster.join(3)
    with must('admit all nodes that are waiting when the cluster forms'):
        cluster.parallel(lambda node: wait_member(node, since, PATIENCE))
    wait_for_identical_views(cluster, lab.nodeids)
    uuid = cluster[1].sysfs('uuid')
    cluster.leave()
    cluster.join()
    wait_for_identical_views(cluster, lab.nodeids)
    require(cluster[1].sysfs('uuid') != uuid, 'generate a random UUID whenever a cluster forms')


def nodes_have_addresses_and_one_incarnation(lab):
    cluster = form_cluster(lab)
    addresses = ','.join(node.host.address for node in cluster)
    for member in start_group(cluster).values():
        require(member.find(f'^start .* members 1,2,3 .* at {addresses}$'),
                f'report the address of each member: {member.find("^start")}')
    require_second_incarnation_fails(cluster[1])


def messages_have_one_order(lab):
    members = start_group(form_cluster(lab))
    since = lab.cursor()
    start_message_flood(members)
    verify_message_flood(members, since)
    members[2].command('largest')
    with must('deliver a large message unmodified'):
        for member in members.values():
            member.wait_for('from 2: x{900}$', since)


def messages_survive_packet_loss(lab):
    members = start_group(form_cluster(lab))
    since = lab.cursor()
    lab.network.set_loss({(sender, receiver): 0.03 for sender in members for receiver in members
                          if sender != receiver})
    start_message_flood(members)
    verify_message_flood(members, since)


def node_leaves_cleanly_and_unloads_the_module(lab):
    cluster = form_cluster(lab)
    for leaver in cluster:
        since = lab.cursor()
        others = [node.nodeid for node in cluster if node is not leaver]
        cluster.leave(leaver.nodeid)
        wait_for_identical_views(cluster, others)
        require(left_cleanly(cluster[others[0]], leaver.nodeid, since),
                'report a clean leave with VCS_LEAVE_CLEAN')
        cluster.join(leaver.nodeid)
        wait_for_identical_views(cluster, lab.nodeids)
    cluster.leave()
    for node in cluster:
        node.stop_provider()
        node.host.run(f'exec rmmod {node.MODULE}')


def any_node_may_fail_while_messages_are_sent(lab):
    cluster = form_cluster(lab)
    members = start_group(cluster)
    for victim in lab.nodeids:
        since = lab.cursor()
        start_message_flood(members)
        failed = members.pop(victim)
        with must('deliver every message to every member'):
            failed.wait_for('^message', since)
        # Drop the victim's outgoing packets, so that the victim can deliver messages locally that
        # the other nodes have not received. Make fencing fail until the next view: if the victim
        # were fenced earlier, the provider would not have to deliver those messages on the other
        # nodes.
        lab.power.set_mode('failing')
        lab.network.set_loss({(victim, receiver): 1 for receiver in members})
        lab.sleep(0.2)
        lab.hosts[victim].kill()
        lab.network.heal()
        wait_for_identical_views(cluster, list(members))
        lab.power.set_mode('normal')
        require(not left_cleanly(cluster[min(members)], victim, since),
                'not report a failure as a clean leave')
        cluster.wait_fenced(victim, since)
        wait_recovery(members, f'failed {victim}', since)
        delivered = messages_before_recovery(failed, since)
        for nodeid, member in members.items():
            missing = set(delivered) - set(messages_before_recovery(member, since))
            require(not missing, 'deliver on the remaining members what a failed node has '
                                 f'delivered, but node {nodeid} lacks these messages of the '
                                 f'{len(delivered)} on node {victim}: {sorted(missing)}')
        verify_message_flood(members, since)

        since = lab.cursor()
        cluster.rejoin(victim, mount=False)
        wait_for_identical_views(cluster, lab.nodeids)
        members[victim] = Member(cluster[victim])
        wait_recovery(members, f'joined {victim}', since)


def isolated_node_loses_quorum_and_is_evicted(lab):
    """Cut node 1 off from the network and the disk, while fencing is made to fail."""
    cluster = form_cluster(lab)
    members = start_group(cluster)
    generation, since = cluster[1].sysfs('generation'), lab.cursor()
    lab.power.set_mode('failing')
    lab.hosts[1].allow('I/O error')
    lab.network.partition([1], [2, 3])
    lab.disk.block(1)
    wait_for_identical_views(cluster, [2, 3])

    def is_evicted():
        return members[1].find('^evicted', since)

    with must('report the loss of quorum on an isolated node'):
        lab.poll(lambda: is_evicted() or not is_quorate(cluster[1]), PATIENCE,
                 'node 1 to be inquorate')
    lab.sleep(PATIENCE)
    require(not cluster[1].find_events('quorum', since, quorum_reason=NO_QUORUM_REASON),
            'give a reason with each loss of quorum')
    require(is_evicted() or cluster[1].find_events('suspect', since),
            'report a silent member with vcs_report_suspect()')
    require(is_evicted() or cluster[1].sysfs('generation') == generation,
            'not publish a view in a minority')
    require(not lab.events.find('^off ', 1, 'power', since), 'not let a minority fence')
    lab.network.heal()
    lab.disk.unblock(1)
    with must('call vcs_report_evicted() on a node that the others have removed'):
        lab.wait_until(is_evicted, PATIENCE, 'the eviction of node 1')
    wait_for_identical_views(cluster, [2, 3])


def node_is_not_admitted_while_its_fence_is_pending(lab):
    cluster = form_cluster(lab)
    start_group(cluster)
    since = lab.cursor()
    lab.power.set_mode('failing')
    lab.hosts[3].kill()
    with must('report a member that stops responding with VCS_LEAVE_FAILED'):
        lab.wait_for('off 3 replied error', source='power', since=since, timeout=2 * PATIENCE)
    lab.boot(3)
    cluster.prepare(3)
    cluster[3].join()
    lab.sleep(PATIENCE)
    require(not cluster[1].find_events('node-joined', since),
            'not admit a node while vcs_may_join() refuses it')

    lab.power.set_mode('normal')
    cluster.wait_fenced(3, since)
    cluster.rejoin(3, mount=False)
    wait_for_identical_views(cluster, lab.nodeids)


def majority_forms_and_fences_the_absent_node(lab):
    forbid_provider_violations(lab)
    cluster = CheckedCluster(lab, wait_for_all=False)
    cluster.prepare(1, 2)
    cluster.join_and_keep_waiting([1], 2 * PATIENCE, 'not form a cluster from a minority')
    cluster.leave(1)

    cluster.join(1, 2, timeout=FORMATION_SECONDS)
    wait_for_identical_views(cluster, [1, 2])
    with must('deliver messages, so that the absent node is fenced and a group can start'):
        Member(cluster[1]).wait_for('^start', 0, 2 * PATIENCE)
    require(lab.events.find('off 3 replied ok', source='power'),
            'list an absent node as departed with VCS_LEAVE_ABSENT')


def unknown_option_is_rejected(lab):
    node = Cluster(lab, options='no_such_option=1')[1]
    node.prepare()
    since = lab.cursor()
    node.join()
    with must('reject an unknown option'):
        result = wait_join_result(node, since, PATIENCE)
    require(result['error'] == -errno.EINVAL and 'no_such_option' in result['reason'],
            f'reject an unknown option with -EINVAL and a text that quotes it: {result}')


def gfs2_survives_a_failure(lab):
    forbid_provider_violations(lab)
    with must('meet the requirements in "What GFS2 needs"'):
        fs = Gfs2(CheckedCluster(lab)).start()
        fs.start_per_node_writers()
        since = lab.cursor()
        lab.hosts[1].kill()
        fs.cluster.wait_fenced(1, since)
        fs.write_on_all([2, 3])
        fs.verify_synced_writes(2)
        fs.rejoin(1)
        fs.write_on_all()
        fs.finish()


# The scenarios that need no GFS2.
SCENARIOS = (
    cluster_forms_with_all_nodes_and_a_new_uuid,
    nodes_have_addresses_and_one_incarnation,
    messages_have_one_order,
    messages_survive_packet_loss,
    node_leaves_cleanly_and_unloads_the_module,
    any_node_may_fail_while_messages_are_sent,
    isolated_node_loses_quorum_and_is_evicted,
    node_is_not_admitted_while_its_fence_is_pending,
    majority_forms_and_fences_the_absent_node,
    unknown_option_is_rejected,
)
