# SPDX-License-Identifier: GPL-2.0-only
"""Scenarios that check a membership provider against Documentation/api/provider.rst.

They use only vcsctl, a group of user-space clients and GFS2, and assume nothing about how the
provider communicates.
"""

import re

from lab.errors import CheckFailed

from .cluster import Cluster
from .gfs2 import Gfs2
from .groups import Member, form_group

FLOOD = 100
# In virtual time, waiting is cheap. A provider must notice a failure within this time.
PATIENCE = 30

VIEW_FIELDS = 'uuid', 'generation', 'expected_votes', 'quorum'
MEMBER_FIELDS = 'nodeid', 'incarnation', 'joined_generation', 'votes'

# test_broken_provider_fails notices if one of these messages is reworded.
ORDER_VIOLATION = r'evicted.*: provider \S+ (delivered|lost) '
REJECTED_UPCALL = r'vcs: \S+: refused: .* \(-\d+\)'


def require(condition, requirement):
    if not condition:
        raise CheckFailed(f'the provider must {requirement}')


def watch_core(lab):
    """Fail as soon as the core objects to the provider."""
    for host in lab.hosts.values():
        host.forbid(ORDER_VIOLATION)
        host.forbid(REJECTED_UPCALL)


def is_quorate(node):
    return node.sysfs('quorate') == '1'


def wait_agreement(cluster, nodeids):
    """Wait until these nodes are the members, and have identical views."""
    def view(node):
        return ([node.sysfs(name) for name in VIEW_FIELDS],
                [[member.get('address'), *(member[name] for name in MEMBER_FIELDS)]
                 for member in node.view()])

    def views_are_identical():
        first, *others = map(view, cluster.select(nodeids))
        return all(other == first for other in others)

    cluster.wait_members(nodeids)
    for node in cluster.select(nodeids):
        cluster.lab.poll(lambda node=node: is_quorate(node), PATIENCE,
                         f'the provider of node {node.nodeid} to report quorum')
    cluster.lab.poll(views_are_identical, PATIENCE, 'the provider to publish identical views')


def left_cleanly(observer, nodeid, since):
    """Wait until the observer reports the departure of a node."""
    def find_departure():
        return (observer.find_events('node-left', since, nodeid=nodeid) or
                observer.find_events('node-failed', since, nodeid=nodeid))
    event, *_ = observer.lab.wait_until(find_departure, PATIENCE, f'node {nodeid} to depart')
    return event['event'] == 'node-left'


def form_cluster(lab):
    watch_core(lab)
    cluster = Cluster(lab)
    cluster.form()
    wait_agreement(cluster, lab.nodeids)
    return cluster


def start_flood(members):
    for member in members.values():
        member.command(f'flood {FLOOD}')


def finish_flood(members, since):
    """Every member must receive all messages of these members, in the same order."""
    for member in members.values():
        for sender in members:
            member.wait_for(f'from {sender}: flood 1$', since, 10 * PATIENCE)
    first, *others = (member.find('^message', since) for member in members.values())
    require(all(other == first for other in others), 'deliver messages in one order')
    for sender in members:
        numbers = re.findall(rf'from {sender}: flood (\d+)', '\n'.join(first))
        require(numbers == [str(left) for left in range(FLOOD, 0, -1)],
                f'deliver each message of node {sender} once, and in order: {numbers}')


def views_agree_and_have_addresses(lab):
    cluster = form_cluster(lab)
    addresses = ','.join(node.host.address for node in cluster)
    for member in form_group(cluster).values():
        require(member.find(f'^start .* members 1,2,3 .* at {addresses}$'),
                f'report the address of each member: {member.find("^start")}')


def messages_have_one_order(lab):
    members = form_group(form_cluster(lab))
    since = lab.cursor()
    start_flood(members)
    finish_flood(members, since)
    members[2].command('largest')
    for member in members.values():
        member.wait_for('from 2: x{900}$', since)


def messages_survive_packet_loss(lab):
    members = form_group(form_cluster(lab))
    since = lab.cursor()
    lab.network.set_loss({(sender, receiver): 0.03 for sender in members for receiver in members
                          if sender != receiver})
    start_flood(members)
    finish_flood(members, since)


def node_leaves_cleanly_and_unloads_the_module(lab):
    cluster = form_cluster(lab)
    for leaver in cluster:
        since = lab.cursor()
        others = [node.nodeid for node in cluster if node is not leaver]
        cluster.leave(leaver.nodeid)
        wait_agreement(cluster, others)
        require(left_cleanly(cluster[others[0]], leaver.nodeid, since),
                'report a clean leave with VCS_LEAVE_CLEAN')
        cluster.join(leaver.nodeid)
        wait_agreement(cluster, lab.nodeids)
    cluster.leave()
    for node in cluster:
        node.stop_provider()
        node.host.run(f'exec rmmod {node.MODULE}')


def any_node_may_fail_while_messages_are_sent(lab):
    cluster = form_cluster(lab)
    members = form_group(cluster)
    for victim in lab.nodeids:
        since = lab.cursor()
        start_flood(members)
        members.pop(victim).wait_for('^message', since)
        lab.hosts[victim].kill()
        wait_agreement(cluster, list(members))
        require(not left_cleanly(cluster[min(members)], victim, since),
                'not report a failure as a clean leave')
        cluster.wait_fenced(victim, since)
        for member in members.values():
            member.wait_recovery(f'failed {victim}', since)
        finish_flood(members, since)

        since = lab.cursor()
        cluster.rejoin(victim, mount=False)
        wait_agreement(cluster, lab.nodeids)
        members[victim] = Member(cluster[victim])
        for member in members.values():
            member.wait_recovery(f'joined {victim}', since)


def isolated_node_loses_quorum_and_is_evicted(lab):
    """Node 1 loses the network and the disk, and its fence does not complete."""
    cluster = form_cluster(lab)
    members = form_group(cluster)
    generation, since = cluster[1].sysfs('generation'), lab.cursor()
    lab.power.set_mode('failing')
    lab.hosts[1].allow('I/O error')
    lab.network.partition([1], [2, 3])
    lab.disk.block(1)
    wait_agreement(cluster, [2, 3])

    def is_evicted():
        return members[1].find('^evicted', since)

    lab.poll(lambda: is_evicted() or not is_quorate(cluster[1]), PATIENCE,
             'the provider of the isolated node to report the loss of quorum')
    lab.sleep(PATIENCE)
    require(is_evicted() or cluster[1].sysfs('generation') == generation,
            'not publish a view in a minority')
    require(not lab.events.find('^off ', 1, 'power', since), 'not let a minority fence')
    lab.network.heal()
    lab.disk.unblock(1)
    lab.wait_until(is_evicted, PATIENCE, 'the provider of the removed node to report its eviction')
    wait_agreement(cluster, [2, 3])


def node_is_not_admitted_while_its_fence_is_pending(lab):
    cluster = form_cluster(lab)
    form_group(cluster)
    since = lab.cursor()
    lab.power.set_mode('failing')
    lab.hosts[3].kill()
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
    wait_agreement(cluster, lab.nodeids)


def majority_forms_and_fences_the_absent_node(lab):
    watch_core(lab)
    cluster = Cluster(lab, wait_for_all=False)
    cluster.prepare(1, 2)
    cluster[1].join()
    lab.sleep(2 * PATIENCE)
    require(cluster[1].sysfs('state') == 'joining', 'not form a cluster from a minority')
    cluster.leave(1)

    cluster.join(1, 2, timeout=4 * PATIENCE)
    wait_agreement(cluster, [1, 2])
    Member(cluster[1]).wait_for('^start', 0, 2 * PATIENCE)
    require(lab.events.find('off 3 replied ok', source='power'),
            'list an absent node as departed with VCS_LEAVE_ABSENT')


def unknown_option_is_rejected(lab):
    node = Cluster(lab, options='no_such_option=1')[1]
    node.prepare()
    since = lab.cursor()
    node.join()
    event = node.wait_event('state', since, state='left').match
    require('no_such_option' in event['reason'], f'name the unknown option: {event}')


def gfs2_survives_a_failure(lab):
    watch_core(lab)
    fs = Gfs2(Cluster(lab)).start()
    fs.start_own_writers()
    since = lab.cursor()
    lab.hosts[1].kill()
    fs.cluster.wait_fenced(1, since)
    fs.write_on_all([2, 3])
    fs.verify(2)
    fs.rejoin(1)
    fs.write_on_all()
    fs.finish()


# The scenarios that need no GFS2.
SCENARIOS = (
    views_agree_and_have_addresses,
    messages_have_one_order,
    messages_survive_packet_loss,
    node_leaves_cleanly_and_unloads_the_module,
    any_node_may_fail_while_messages_are_sent,
    isolated_node_loses_quorum_and_is_evicted,
    node_is_not_admitted_while_its_fence_is_pending,
    majority_forms_and_fences_the_absent_node,
    unknown_option_is_rejected,
)
