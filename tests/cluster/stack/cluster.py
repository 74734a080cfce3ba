# SPDX-License-Identifier: GPL-2.0-only
"""A whole cluster, with the sample consumer minigfs on the shared disk."""

import functools
import hashlib

from checker import check
from lab.errors import CheckFailed

from .node import event_matcher

NAME = 'lab'

# How far the timestamps of two hosts may differ in real time, in seconds.
CLOCK_SKEW = 0.05


class Cluster:
    """cluster[N] is node N. The hosts must be up.

    detection      the failure timeout: "test" (short), "default", "slow" (long enough
                   for a node to reboot) or "virtual" (cman's profile for virtual machines)
    options        further join options, such as "on_eviction=reboot"
    join_wait      seconds that a majority waits for the other nodes before forming a cluster
    node_class     the subclass of Node to use instead of lab.provider
    """

    SLOTS = 32

    def __init__(self, lab, nodeids=None, *, name=NAME, wait_for_all=True, two_node=False,
                 votes=None, detection='test', options='', join_wait=None,
                 agent_timeout=5, agent_retries=1000, node_class=None):
        self.lab = lab
        self.name = name
        self.nodeids = sorted(nodeids or lab.nodeids)
        self.wait_for_all = wait_for_all
        self.two_node = two_node
        self.votes = votes or {}
        self.detection = detection
        self.options = options
        self.join_wait = join_wait
        self.agent_timeout = agent_timeout
        self.agent_retries = agent_retries
        self.key = hashlib.sha256(f'{name} {lab.seed}'.encode()).digest()
        self.nodes = {nodeid: (node_class or lab.provider)(self, nodeid)
                      for nodeid in self.nodeids}

    def __getitem__(self, nodeid):
        return self.nodes[nodeid]

    def __iter__(self):
        return iter(self.select())

    def select(self, nodeids=None):
        """Return the nodes with these IDs, or all nodes if no ID is given."""
        return [self.nodes[nodeid] for nodeid in nodeids or self.nodeids]

    def parallel(self, function, nodeids=None):
        """Call function(node) concurrently for these nodes, and return the results."""
        return self.lab.loop.parallel(functools.partial(function, node)
                                      for node in self.select(nodeids))

    def quorum_options(self):
        if self.two_node:
            return {'two_node': 1}
        return {'wait_for_all': 1} if self.wait_for_all else {}

    def join_options(self, defaults):
        """Return a provider's default options, overridden by the test's."""
        options = dict(defaults)
        if self.join_wait is not None:
            options['join_wait'] = self.join_wait
        options.update(option.partition('=')[::2] for option in self.options.split(',') if option)
        return ','.join(f'{key}={value}' for key, value in options.items())

    # Starting

    def mkfs(self):
        """Format the shared disk with minigfs. The checker verifies all writes after this."""
        self.lab.disk.mark('formatting')
        nodeids = ','.join(map(str, self.nodeids))
        self.select()[0].host.run(f'mkfs.minigfs -n {nodeids} -s {self.SLOTS} /dev/shared')
        self.lab.disk.mark('formatted')

    def prepare(self, *nodeids):
        self.parallel(lambda node: node.prepare(), nodeids)

    def join(self, *nodeids, timeout=60):
        """Join, and wait until each of these nodes is a member."""
        since = self.lab.cursor()
        self.parallel(lambda node: node.join(), nodeids)
        for node in self.select(nodeids):
            node.wait_event('state', since, timeout, state='member')

    def form(self):
        """Join all nodes and wait until they are in one view. Do not mount minigfs."""
        self.prepare()
        self.join()
        self.wait_members(self.nodeids)

    def mount(self, *nodeids, **parameters):
        """Mount minigfs, and wait until each of these nodes writes."""
        since = self.lab.cursor()
        self.parallel(lambda node: node.mount(**parameters), nodeids)
        for node in self.select(nodeids):
            node.wait_kernel_message(f'node {node.nodeid} now owns data slots', since)

    def start(self, **parameters):
        """Form the cluster and have all nodes write to minigfs. Returns self."""
        self.mkfs()
        self.form()
        self.mount(**parameters)
        self.wait_commits()
        return self

    def rejoin(self, nodeid, mount=True):
        """Boot a powered-off node, join it to the cluster and, by default, mount minigfs."""
        self.lab.boot(nodeid)
        self.prepare(nodeid)
        self.join(nodeid)
        if mount:
            self.mount(nodeid)
            self.wait_commits(nodeid, count=10)

    # Waiting

    def wait_event(self, name, since, timeout=60, **fields):
        """Return the first monitor event with these fields on any node."""
        return self.lab.events.wait(event_matcher(name, fields), f'the event {name} {fields}',
                                    None, 'monitor', since, timeout)

    def wait_members(self, members, on=None, timeout=60):
        """Wait until the nodes in "on" (default: members) report exactly these members."""
        members = sorted(members)
        for node in self.select(on or members):
            self.lab.poll(lambda node=node: node.poll_members() == members, timeout,
                          f'node {node.nodeid} to see the members {members}')

    def wait_fenced(self, nodeid, since, timeout=60):
        """Return the event in which the power switch reports the node off."""
        return self.lab.wait_for(f'off {nodeid} replied ok', None, 'power', since, timeout)

    def kill_and_wait_fenced(self, nodeid):
        since = self.lab.cursor()
        self[nodeid].host.kill()
        self.wait_fenced(nodeid, since)

    def wait_replay(self, nodeid, since, timeout=60):
        """Return (event, recovering node, transactions) of a journal replay."""
        event = self.lab.wait_for(
            rf'minigfs: node (\d+) replayed the journal of node {nodeid}: (\d+) transactions',
            None, 'kernel', since, timeout)
        return event, int(event.match[1]), int(event.match[2])

    def find_journal_replays(self, since):
        """Return the events of all journal replays at or after the cursor `since`."""
        return self.lab.events.find('replayed the journal', source='kernel', since=since)

    def wait_slots_adopted(self, nodeid, since, timeout=60):
        return self.lab.wait_for(
            rf'minigfs: node (\d+) has adopted the data slots of node {nodeid}\b',
            None, 'kernel', since, timeout)

    def wait_recovered(self, nodeid, since, timeout=60):
        """Wait until a node is fenced, its journal is replayed and its slots are adopted.

        Fails if the replay precedes the fence. Returns the ID of the node that replayed the
        journal.
        """
        fence = self.wait_fenced(nodeid, since, timeout)
        replay, recoverer, _ = self.wait_replay(nodeid, since, timeout)
        if replay.time < fence.time - (0 if self.lab.mode == 'virtual' else CLOCK_SKEW):
            raise CheckFailed(f'the journal of node {nodeid} was replayed '
                              f'{fence.time - replay.time:.3f} s before its fence completed')
        self.wait_slots_adopted(nodeid, since, timeout)
        return recoverer

    def wait_evicted_but_not_fenced(self, nodeid, since, timeout=120):
        """Wait until a node is evicted.

        Then verify that the node has stopped writing and the survivors still wait for its fence.
        """
        node = self[nodeid]
        self.lab.poll(lambda: node.minigfs_state('phase') == 'evicted', timeout,
                      f'the eviction of node {nodeid}')
        committed = node.minigfs_counter('committed')
        self.lab.sleep(0.5)
        survivors = [other for other in self.nodeids if other != nodeid]
        for other in self.select(survivors):
            state = other.members(), other.waiting_for()
            if state != (survivors, f'fence:{nodeid}'):
                raise CheckFailed(f'node {other.nodeid} is not waiting for the fence: {state}')
        if self.lab.events.find('replayed the journal', source='kernel', since=since):
            raise CheckFailed(f'a journal was replayed before node {nodeid} was fenced')
        if node.minigfs_counter('committed') != committed:
            raise CheckFailed(f'node {nodeid} committed a transaction after its eviction')

    def wait_commits(self, *nodeids, count=20):
        """Wait until each of these nodes has committed count more minigfs transactions."""
        self.parallel(lambda node: node.wait_commits(count), nodeids)

    # Stopping

    def unmount(self, *nodeids):
        for node in self.select(nodeids):
            node.unmount()

    def leave(self, *nodeids):
        """Make the nodes leave one at a time, so that each can notify the remaining members."""
        for node in self.select(nodeids):
            since = self.lab.cursor()
            status, output = node.leave()
            if status:
                raise CheckFailed(f'node {node.nodeid} cannot leave: {output}')
            node.wait_event('state', since, state='left')

    def check_disk_log(self, at_rest=False):
        """Return the checker's result for the disk log. With at_rest, also check the disk image."""
        return check.check_log_file(self.lab.disk.log_path, self.lab.disk.path if at_rest else None)

    def finish(self, *nodeids):
        """Unmount and leave on all running nodes, and verify that the disk passes the checker."""
        nodeids = nodeids or [node.nodeid for node in self if node.host.state == 'up']
        self.unmount(*nodeids)
        verdict = self.check_disk_log(at_rest=True)
        if not verdict.passed or verdict.leftovers:
            raise CheckFailed(verdict.report())
        self.lab.note(verdict.report())
        self.leave(*nodeids)
        return verdict
