# SPDX-License-Identifier: GPL-2.0-only
"""Changing the nodelist and the key of a running cluster (Documentation/admin/nodes.rst)."""

import contextlib

import pytest

from stack import configuration, gfs2
from stack.cluster import Cluster
from stack.namespaces import Namespaces

# Only cman: with userbridge, the nodelist belongs to corosync.
pytestmark = pytest.mark.lab(hosts=1, providers=['cman'])

SETTINGS = r'heartbeat = 100\ndead_threshold = 20\nfence = manual\njoin_wait = 1\nwait_for_all = 0'
# The fence agent always fails, because nodes in network namespaces have no power switch.
FENCE_CONF = '[default]\nagent = /bin/false\n' + ''.join(
    f'\n# In rack {nodeid}.\n[node {nodeid}]\nplug = {nodeid}\n' for nodeid in (1, 2, 3))


class Nodes(Namespaces):
    """Five hosts, of which the first three have the files of the cluster "alpha".

    Host N keeps its files in /tmp/N, a separate filesystem. /tmp/first is a
    backup of the original files.
    """

    def __init__(self, lab):
        super().__init__(lab.hosts[1], 5)
        self.lab = lab
        self.run = self.host.run
        self.units = {}
        self.run('cd /tmp; mkdir 1 2 3 4 5; '
                 'for n in 1 2 3 4 5; do mount -t tmpfs -o mode=700 none $n; done')
        self.run('vcsctl cluster create /tmp/1/alpha.conf '
                 'one=10.78.0.1 two=10.78.0.2 three=10.78.0.3')
        self.run(configuration.add_setting_command(SETTINGS, '/tmp/1/alpha.conf'))
        self.host.put('/tmp/1/fence.conf', FENCE_CONF, 0o600)
        self.copy_files(1, 2, 3)
        self.run('cp -a /tmp/1 /tmp/first')

    def copy_files(self, source, *targets):
        self.run(' && '.join(f'cp -p /tmp/{source}/* /tmp/{target}' for target in targets))

    def restore_backup(self, nodeid):
        self.run(f'rm /tmp/{nodeid}/*; cp -p /tmp/first/* /tmp/{nodeid}')

    def add_fence_plug(self, on, nodeid, plug=None):
        self.run(f"printf '[node {nodeid}]\\nplug = {plug or nodeid}\\n' >>/tmp/{on}/fence.conf")

    def read_file(self, nodeid, name):
        return self.host.read_bytes(f'/tmp/{nodeid}/{name}')

    def set_address(self, nodeid, address):
        self.run(f'ip -n n{nodeid} address flush dev eth0 && '
                 f'ip -n n{nodeid} address add {address}/24 dev eth0')

    def spawn(self, nodeid, command, arguments='', source=None):
        return self.host.spawn(f'exec ip netns exec n{nodeid} vcsctl {command} '
                               f'/tmp/{nodeid}/alpha.conf {arguments}', source or command)

    def command(self, nodeid, command, arguments='', error=None):
        """Run vcsctl and return its output. Expect the message `error` if given, else success."""
        job = self.spawn(nodeid, command, arguments)
        assert bool(job.wait()) == bool(error) and (error or '') in job.text(), job.text()
        return job.text()

    def remove_unresponsive_nodes(self, nodeid, names):
        """Remove unresponsive nodes, retrying until the command succeeds.

        The command fails in the short time after quorum is lost and before those nodes are
        suspected.
        """
        self.lab.poll(lambda: self.spawn(nodeid, 'node remove',
                                         f'{names} --powered-off --yes').wait() == 0,
                      what=f'node {nodeid} to remove {names}')

    def start(self, *nodeids):
        for nodeid in nodeids:
            self.units[nodeid] = self.spawn(nodeid, 'cluster up --foreground',
                                            source=f'unit {nodeid}')

    def stop(self, *nodeids):
        for nodeid in nodeids:
            self.vcsctl(nodeid, 'cluster leave alpha')
            self.units[nodeid].wait()

    @contextlib.contextmanager
    def unplugged(self, *nodeids):
        """Disconnect these nodes, because --powered-off is refused for a node that answers ping."""
        self.run('; '.join(f'ip link set v{nodeid} down' for nodeid in nodeids))
        yield
        self.run('; '.join(f'ip link set v{nodeid} up' for nodeid in nodeids))

    def wait_quorate(self, *members):
        self.wait_members('alpha', list(members))
        for nodeid in members:
            self.wait_status(nodeid, ', quorate')

    def wait_files_match(self, *nodeids, names=('alpha.nodelist', 'alpha.conf', 'alpha.key')):
        self.lab.poll(lambda: all(len({self.read_file(nodeid, name) for nodeid in nodeids}) == 1
                                  for name in names), what=f'the same {names} on {nodeids}')


def add_fourth_node(nodes):
    nodes.command(1, 'node add', 'four=10.78.0.4', error='add a section [node 4]')
    nodes.command(1, 'node add', 'four=10.78.0.3', error='three already exists')
    nodes.add_fence_plug(1, 4, plug=3)
    nodes.command(1, 'node add', 'four=10.78.0.4', error='[node 3] (three) has the same fence')
    nodes.run("sed -i '$s/3/4/' /tmp/1/fence.conf")
    nodes.command(1, 'node add', 'four=2001:db8::4', error='in the same family as the other nodes')
    # With node 3 down, two of the four votes still give quorum, because node 1 is the tie-breaker.
    nodes.stop(3)
    assert 'is now 3 of 4 votes' in nodes.command(1, 'node add', 'four=10.78.0.4')
    nodes.start(3)
    nodes.wait_quorate(1, 2, 3)
    assert 'four as node 4' in nodes.command(2, 'node add', 'four=10.78.0.4')
    nodes.copy_files(1, 4)
    nodes.start(4)
    nodes.wait_quorate(1, 2, 3, 4)
    nodes.wait_files_match(1, 2, 3, 4)
    assert (b'# In rack 3.\n[node 3]\nplug = 3\n\n[node 4]\nplug = 4' in
            nodes.read_file(2, 'fence.conf'))


def check_offline_node_catches_up(nodes):
    """Change the nodelist three times while node 3 is down, then let node 3 reach only node 5."""
    nodes.stop(3)
    nodes.add_fence_plug(2, 5)
    assert 'three is offline' in nodes.command(2, 'node add', 'five=10.78.0.5')
    nodes.copy_files(2, 5)
    nodes.start(5)
    nodes.wait_quorate(1, 2, 4, 5)
    nodes.command(5, 'node set', 'one votes=2')
    old_key = nodes.read_file(1, 'alpha.key')
    nodes.command(4, 'key rotate', error='three is offline, so the cluster still accepts')
    nodes.run('for n in 1 2 4; do ip -n n$n route add blackhole 10.78.0.3; done')
    since = nodes.lab.cursor()
    nodes.start(3)
    nodes.lab.wait_for('adopted nodelist version 8;', 1, 'unit 3', since)
    nodes.run('for n in 1 2 4; do ip -n n$n route del blackhole 10.78.0.3; done')
    nodes.wait_quorate(1, 2, 3, 4, 5)
    nodes.command(4, 'key rotate')
    nodes.wait_files_match(1, 2, 3, 4, 5)
    assert nodes.read_file(3, 'alpha.key') != old_key
    assert not nodes.lab.events.find('use a different key', source='kernel')
    assert b'name = five' in nodes.read_file(3, 'alpha.conf')
    assert b'plug = 5' in nodes.read_file(3, 'fence.conf')


def check_nodelist_change_waits_for_read_only_node(nodes):
    since = nodes.lab.cursor()
    nodes.run('mount -o remount,ro /tmp/2')
    change = nodes.spawn(1, 'node set', 'one votes=1')
    nodes.lab.wait_for('cannot store the nodelist: /tmp/2/alpha.nodelist', 1, 'unit 2', since)
    nodes.lab.wait_for('two has not stored the new nodelist', 1, 'node set', since)
    report = nodes.command(3, 'check', error='has not stored the nodelist')
    assert 'was modified' not in report
    nodes.run('mount -o remount,rw /tmp/2')
    change.result()


def change_fence_plug_and_node_address(nodes):
    nodes.run("sed -i 's/plug = 2/plug = 22/' /tmp/5/fence.conf")
    assert 'plug=22' in nodes.command(5, 'node set', 'two fence')
    assert b'plug = 22' in nodes.read_file(1, 'fence.conf')
    nodes.command(1, 'node set', 'four address=10.78.0.2', error='is already used by two')
    nodes.command(1, 'node set', 'four address=10.78.0.44')
    for nodeid in 1, 4:
        assert '10.78.0.4 ' in nodes.vcsctl(nodeid, 'node list alpha')[1]
    nodes.stop(4)
    nodes.set_address(4, '10.78.0.44')
    nodes.start(4)
    nodes.wait_quorate(1, 2, 3, 4, 5)
    assert '10.78.0.44 ' in nodes.vcsctl(2, 'node list alpha')[1]


def rejoin_node_restored_from_backup(nodes):
    """Restore node 3 from a backup made before node 2's plug was changed in fence.conf.

    The current nodelist no longer carries that change, so fence.conf must be copied by hand.
    """
    nodes.stop(3)
    nodes.restore_backup(3)
    nodes.run('cp /tmp/1/alpha.key /tmp/3')
    nodes.command(3, 'cluster up', error='omits the node with ID 4')
    # Also remove alpha.bootstrapped, which a restore of the whole host would lose too.
    nodes.run('rm /var/lib/vcs/alpha.bootstrapped')
    since = nodes.lab.cursor()
    nodes.start(3)
    nodes.lab.wait_for('are outdated; copy fence.conf', 1, 'unit 3', since)
    nodes.command(3, 'check', error='has not stored the nodelist')
    nodes.command(3, 'node set', 'two fence', error='fence.conf on this host may be outdated')
    nodes.run('cp -p /tmp/1/fence.conf /tmp/1/alpha.nodelist /tmp/3')
    nodes.lab.poll(lambda: b'10.78.0.44' in nodes.read_file(3, 'alpha.conf'),
                   what='node 3 to catch up')
    nodes.copy_files(1, 3)


def remove_two_nodes(nodes):
    # A running member leaves the cluster by itself when it is removed.
    nodes.command(1, 'node remove', 'one', error='is the local node')
    nodes.command(1, 'node remove', 'five --yes')
    assert nodes.units[5].wait() == 0

    # The cluster forms without node 4. While the cluster has a majority, node 4 must be fenced even
    # if its removal uses --powered-off.
    nodes.stop(4, 1, 2, 3)
    nodes.start(1, 2, 3)
    nodes.wait_quorate(1, 2, 3)
    with nodes.unplugged(4):
        for arguments in '4 --yes', '4 --powered-off --yes':
            since = nodes.lab.cursor()
            removal = nodes.spawn(1, 'node remove', arguments)
            nodes.lab.wait_for('a node while its fence is pending', 1, 'node remove', since)
            if arguments == '4 --yes':
                assert removal.wait(60) and 'four is incomplete' in removal.text()
            else:
                removal.kill()
        nodes.command(2, 'check', error='four      its removal is incomplete')
        assert nodes.vcsctl(1, 'fence confirm alpha 10.78.0.44 --yes')[0] == 0
    nodes.command(2, 'node remove', '4')

    # A node that was off is notified of its removal when it returns.
    nodes.start(4, 5)
    for nodeid in 4, 5:
        nodes.wait_status(nodeid, 'this node was removed from the cluster and cannot join')
    nodes.wait_quorate(1, 2, 3)
    assert b'node 4' not in nodes.read_file(3, 'alpha.conf') + nodes.read_file(3, 'fence.conf')


def check_removed_nodes_do_not_get_new_key(nodes):
    old_key = nodes.read_file(1, 'alpha.key')
    nodes.stop(3)
    nodes.command(1, 'key rotate', error='three is offline')
    assert 'three cannot rejoin until' in nodes.command(1, 'key rotate', '--force')
    nodes.copy_files(1, 3)
    nodes.start(3)
    nodes.wait_quorate(1, 2, 3)
    new_key = nodes.read_file(1, 'alpha.key')
    assert new_key != old_key
    for nodeid in 4, 5:
        assert bytes.fromhex(new_key.decode()) not in nodes.read_file(nodeid, 'alpha.nodelist')
    nodes.lab.wait_for('10.78.0.5 come from a removed node', source='kernel')
    nodes.stop(4, 5)


def restart_from_stored_nodelist(nodes):
    """Restart the cluster, and verify that the stored nodelist overrides an edited alpha.conf."""
    nodes.stop(1, 2, 3)
    nodes.run("sed -i 's/10.78.0.3/10.78.0.99/' /tmp/1/alpha.conf")
    nodes.run('printf x | dd of=/tmp/2/alpha.nodelist bs=1 seek=30 conv=notrunc')
    nodes.command(2, 'cluster up', error='the stored nodelist is corrupt')
    nodes.run('cp /tmp/3/alpha.nodelist /tmp/2')
    nodes.start(1, 2, 3)
    nodes.wait_quorate(1, 2, 3)
    nodes.wait_files_match(1, 2, 3)


def force_removal_of_lost_majority(nodes):
    nodes.command(1, 'node remove', 'two three --powered-off --yes', error='it is a member')
    nodes.run('ip link set v2 down; ip link set v3 down')
    nodes.wait_status(1, 'NOT quorate')
    nodes.command(1, 'node set', 'two votes=0', error='is not quorate, so the nodelist')
    nodes.wait_status(1, 'if they are powered off, see "vcsctl quorum force -h"')
    nodes.lab.poll(lambda: nodes.vcsctl(1, 'node list alpha')[1].count('suspect') == 2,
                   what='node 1 to suspect the others')
    nodes.command(1, 'node remove', 'two', error='two (ID 2) is not responding')
    assert 'cannot restore quorum' in nodes.vcsctl(1, 'fence confirm alpha 2 --yes')[1]
    nodes.command(1, 'node remove', 'two --powered-off --yes', error='name all lost nodes')
    nodes.remove_unresponsive_nodes(1, 'two three')
    nodes.wait_quorate(1)
    for nodeid in 2, 3:
        nodes.vcsctl(nodeid, 'cluster leave --force alpha')
        nodes.units[nodeid].wait()
    nodes.run('ip link set v2 up')


def grow_to_two_nodes(nodes, nodeid):
    """Add host 2 to the cluster again, under a new node ID."""
    nodes.add_fence_plug(1, nodeid)
    assert 'votes=1' in nodes.command(1, 'node add', 'two=10.78.0.2')
    nodes.copy_files(1, 2)
    nodes.start(2)
    nodes.wait_members('alpha', [1, nodeid], on=[1, 2])
    nodes.command(1, 'node set', 'two votes=1')
    assert b'two_node = 1' in nodes.read_file(2, 'alpha.conf')


def remove_offline_node_from_two_node_cluster(nodes):
    """Stop and remove one of two nodes. The remaining node has quorum, but no majority."""
    nodes.stop(2)
    nodes.command(1, 'node remove', 'two --yes', error='both nodes of alpha are needed')
    nodes.command(1, 'node remove', 'two --powered-off --yes', error='10.78.0.2 replies to ping')
    with nodes.unplugged(2):
        nodes.remove_unresponsive_nodes(1, 'two')


def force_incomplete_node_removal(nodes):
    """Force the removal of a node that failed after it was unable to store the new nodelist."""
    nodes.run('mount -o remount,ro /tmp/2')
    since = nodes.lab.cursor()
    removal = nodes.spawn(1, 'node remove', 'two --yes')
    nodes.lab.wait_for('cannot store the nodelist', 1, 'unit 2', since)
    removal.kill()
    nodes.run('ip link set v2 down')
    nodes.vcsctl(2, 'cluster leave --force alpha')
    nodes.wait_status(1, 'NOT quorate')
    nodes.remove_unresponsive_nodes(1, 'two')
    nodes.wait_quorate(1)
    nodes.stop(1)


@pytest.mark.slow
def test_cluster_grows_to_five_nodes_and_shrinks_to_one(lab):
    """Each step starts from the nodelist that the previous step produced."""
    nodes = Nodes(lab)
    nodes.start(1, 2, 3)
    nodes.wait_quorate(1, 2, 3)
    add_fourth_node(nodes)
    check_offline_node_catches_up(nodes)
    check_nodelist_change_waits_for_read_only_node(nodes)
    change_fence_plug_and_node_address(nodes)
    rejoin_node_restored_from_backup(nodes)
    remove_two_nodes(nodes)
    check_removed_nodes_do_not_get_new_key(nodes)
    assert not lab.events.find('member-failed(?!, node 4: absent)|running host|another host',
                               source='kernel')

    restart_from_stored_nodelist(nodes)
    force_removal_of_lost_majority(nodes)
    grow_to_two_nodes(nodes, 6)
    remove_offline_node_from_two_node_cluster(nodes)
    grow_to_two_nodes(nodes, 7)
    force_incomplete_node_removal(nodes)


def interrupt_nodelist_change(nodes, nodeid, change):
    """Stop all nodes when only `nodeid` has stored a nodelist change. Back up that node's files."""
    others = [other for other in (1, 2, 3) if other != nodeid]
    nodes.start(1, 2, 3)
    nodes.wait_quorate(1, 2, 3)
    since = nodes.lab.cursor()
    for other in others:
        nodes.run(f'mount -o remount,ro /tmp/{other}')
    command = nodes.spawn(nodeid, 'node set', change)
    nodes.lab.wait_for('waiting up to', 1, 'node set', since)
    command.kill()
    nodes.stop(1, 2, 3)
    for other in others:
        nodes.run(f'mount -o remount,rw /tmp/{other}')
    nodes.run(f'cp -a /tmp/{nodeid} /tmp/interrupted{nodeid}')
    for each in 1, 2, 3:
        nodes.restore_backup(each)


def test_forcing_quorum_resolves_conflicting_nodelists(lab):
    nodes = Nodes(lab)
    for nodeid in 1, 2:
        interrupt_nodelist_change(nodes, nodeid, f'three votes={nodeid + 1}')
    nodes.run('for n in 1 2; do cp -p /tmp/interrupted$n/* /tmp/$n; done')
    nodes.start(1, 2)
    nodes.wait_status(1, 'conflicting nodelists')
    nodes.stop(2)
    with nodes.unplugged(2, 3):
        lab.poll(lambda: nodes.spawn(1, 'quorum force', 'two three --yes').wait() == 0,
                 what='node 1 to force quorum')
    nodes.copy_files(1, 2)
    nodes.start(2, 3)
    nodes.wait_quorate(1, 2, 3)


def replay_removal_notices(nodes):
    """Replay many removal notices, as an attacker might, and verify that node 2 keeps replying."""
    lab, since = nodes.lab, nodes.lab.cursor()
    recorder = nodes.host.spawn('exec recorder record v2 5440 /tmp/notice', 'notices')
    lab.wait_for('from 10.78.0.11$', 1, 'notices', since, count=2)
    recorder.kill()
    recorder = nodes.host.spawn('exec recorder record v5 5440 /dev/null', 'replies')
    lab.wait_for('ready', 1, 'replies', since)
    nodes.run('cat $(yes /tmp/notice | head -n 50) >/tmp/notices; '
              'ip netns exec n5 recorder play /tmp/notices 5440 10.78.0.11 10.78.0.2 10.78.0.5 2')
    lab.wait_for('from 10.78.0.2$', 1, 'replies', since, count=50)
    recorder.kill()


@pytest.mark.slow
def test_removed_nodes_with_old_files_are_notified_of_their_removal(lab):
    """According to their outdated files, the removed nodes 2 and 3 are a majority.

    Those files lack the new address of node 1, the only member.
    """
    def start_from_backup():
        for nodeid in 2, 3:
            nodes.restore_backup(nodeid)
        # Delete alpha.bootstrapped, which all nodes share and which has node 1's new address.
        nodes.host.run('rm -f /var/lib/vcs/alpha.bootstrapped')
        nodes.start(2, 3)
        for nodeid in 2, 3:
            nodes.wait_status(nodeid, 'this node was removed from the cluster')

    nodes = Nodes(lab)
    nodes.start(1)
    nodes.wait_status(1, 'joining')
    with nodes.unplugged(2, 3):
        nodes.command(1, 'node remove', 'two three --powered-off --yes')
    nodes.command(1, 'node set', 'one address=10.78.0.11')
    nodes.stop(1)
    nodes.set_address(1, '10.78.0.11')
    nodes.start(1)
    nodes.wait_quorate(1)
    start_from_backup()
    lab.poll(lambda: nodes.host.try_run(
        'exec cmp /tmp/1/alpha.nodelist /tmp/2/alpha.nodelist')[0] == 0,
             what='node 2 to store its removal')
    nodes.stop(2, 3)

    nodes.command(1, 'key rotate')
    start_from_backup()
    replay_removal_notices(nodes)
    with nodes.unplugged(1, 3):
        nodes.command(2, 'node remove', 'one --powered-off --yes', error='this node was removed')
    nodes.stop(2, 3)

    # While node 1 is unreachable, nodes 2 and 3 do form a cluster. That cluster shuts down when
    # node 1 is reachable again.
    nodes.run('ip link set v1 down')
    nodes.start(2, 3)
    nodes.wait_quorate(2, 3)
    nodes.run('ip link set v1 up')
    for nodeid in 2, 3:
        assert nodes.units[nodeid].wait() != 0
    nodes.wait_quorate(1)

    # Node 2 forces a nodelist of its own and forms a cluster. That cluster must shut down too,
    # although its nodelist version is higher than the version in the removal notice.
    with nodes.unplugged(1, 3):
        nodes.start(2)
        nodes.wait_status(2, 'joining')
        nodes.command(2, 'node remove', 'one three --powered-off --yes')
    assert nodes.units[2].wait() != 0


@pytest.mark.lab(hosts=4, **gfs2.NEEDS)
def test_gfs2_stays_mounted_while_nodes_are_added_and_removed(lab):
    """A fourth node gets a journal, joins and fails. Then nodes 2 and 3 are lost permanently."""
    def start_units(*nodeids):
        files = {path: first.read_bytes(path) for path in first.run('ls /etc/vcs/lab.*').split()}
        for nodeid in nodeids:
            configuration.install(lab.hosts[nodeid], files)
            configuration.start_unit(lab.hosts[nodeid])
        for nodeid in nodeids:
            configuration.wait_members(lab.hosts[nodeid], list(range(1, max(nodeids) + 1)))

    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster)
    first = lab.hosts[1]
    cluster.prepare()
    configuration.create(lab, [1, 2, 3])
    start_units(1, 2, 3)
    gfs2.start_dlmd(cluster, 1, 2, 3)
    filesystem.mkfs()
    filesystem.mount(1, 2, 3)
    for nodeid in 1, 2, 3:
        filesystem.start_writer(nodeid, f'steady{nodeid}', pause_ms=200)

    add = f'vcsctl node add lab node4={lab.hosts[4].address}'
    assert 'journal' in first.run(add, 200)
    assert 'journal' not in lab.hosts[2].run(add, 200)
    start_units(4)
    cluster.wait_members([1, 2, 3, 4])
    gfs2.start_dlmd(cluster, 4)
    filesystem.mount(4)
    filesystem.write_on_all()

    since = lab.cursor()
    filesystem.create_file_only_in_journal(4)
    lab.hosts[4].kill()
    cluster.wait_fenced(4, since)
    first.run('vcsctl node remove lab node4 --yes && vcsctl key rotate lab')
    filesystem.write_on_all([1, 2, 3])

    for nodeid in 2, 3:
        lab.hosts[nodeid].kill(f'off {nodeid} by 1')
    configuration.wait_output(first, 'status', 'NOT quorate', timeout=30)
    removal = 'vcsctl node remove lab node2 node3 --powered-off --yes'
    lab.poll(lambda: first.try_run(removal)[0] == 0,
             what='the removal')
    filesystem.write_on_all([1])
    filesystem.verify_synced_writes(1)
    filesystem.stop_writers(1)
    filesystem.unmount(1)
    cluster.leave(1)
