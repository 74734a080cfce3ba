# SPDX-License-Identifier: GPL-2.0-only
"""vcs_userbridge and libvcs with the example daemon and with faulty ones."""

import json
import signal

import pytest

from lab import initramfs, process
from stack.cluster import Cluster
from stack.node import Node

TIMELINES = process.SOURCE / 'guest/bridge/timelines'
# Each of these timelines is run by a dedicated test.
SPECIAL_TIMELINES = ('other_netns', 'suspend', 'unprivileged', 'wrong')
SLOW_TIMELINES = ('floods', 'malformed_messages', 'same_port')
IN_NAMESPACE = 'ip netns exec other '

# Scripts that the timelines run.
SCRIPTS = {
    'agent_go': 'grep -q -e action=off -e action=reboot || exit 0\n'
                'until [ -e /tmp/go ]; do usleep 100000; done',
    'mount_minigfs': 'set -e\n'
                     'mkfs.minigfs -n 1 -s 32 /dev/shared\n'
                     'modprobe minigfs cluster=alpha device=/dev/shared\n'
                     'until [ "$(cat /sys/module/minigfs/state/committed)" -gt 5 ]; do\n'
                     'usleep 100000; done',
    # The module is in use while one of its callbacks runs.
    'unmount_minigfs': 'until rmmod minigfs 2>/dev/null; do\n'
                       '[ -d /sys/module/minigfs ] || exit 1; usleep 100000; done',
    # With pm_test, the host resumes by itself if the suspend is not refused.
    'suspend_host': 'echo 1 >/sys/module/suspend/parameters/pm_test_delay\n'
                       'echo freezer >/sys/power/pm_test\n'
                       'echo freeze >/sys/power/state',
}
FENCE_CONF = '''\
[daemon]
clusters = alpha

[default]
agent = /usr/sbin/agent_go
timeout = 60
retries = 1
'''
# Wait and scan twice: kmemleak reports only objects that are five seconds old and were seen in two
# scans.
LEAK_SCAN = '''
leaks=/sys/kernel/debug/kmemleak
[ -e $leaks ] || exit 0
sleep 6
echo scan >$leaks && echo scan >$leaks && cat $leaks
'''


def add_timelines(archive):
    archive.copy_tree('timelines', TIMELINES)
    for name, text in SCRIPTS.items():
        archive.add_file(f'usr/sbin/{name}', f'#!/bin/sh\n{text}\n', 0o755)


# These tests start their own membership daemons, so they need no provider.
pytestmark = pytest.mark.lab(hosts=1, providers=[], software=[
    add_timelines, initramfs.project_programs('lone')])


def start_example_daemon(lab, nodeid=1, prefix=''):
    """Start the one-node example daemon, and wait until its cluster is quorate."""
    host = lab.hosts[1]
    daemon = host.spawn(f'exec {prefix}lone alpha {nodeid}', 'lone')
    lab.poll(lambda: host.try_run(f'{prefix}vcsctl status alpha')[0] == 0, what='quorum')
    return daemon


def test_one_node_cluster_survives_a_restart_of_its_daemon(lab):
    def join_and_mount():
        since = lab.cursor()
        # The join loads vcs_userbridge, and stays pending until a daemon runs.
        node.vcsctl_must_fail('cluster join alpha --wait 1 -p userbridge -o grace=60',
                              'the membership daemon is not running')
        node.wait_event('state', since, state='joining')
        daemon = start_example_daemon(lab)
        node.wait_event('state', since, state='member')
        node.wait_event('quorum', since, quorate=True)
        assert [(entry['nodeid'], entry['node_state'])
                for entry in node.query('node list')] == [(1, 'member')]
        node.mount()
        node.wait_commits(20)
        (listener,) = node.query('listener list')
        assert listener['listener'].startswith('minigfs:') and listener['phase'] == 'running'
        return daemon

    def leave(daemon):
        cluster.unmount()
        cluster.leave()
        assert daemon.wait(10) == 0, daemon.text()

    cluster = Cluster(lab, name='alpha', node_class=Node)
    node, host = cluster[1], lab.hosts[1]
    host.run('modprobe vcs')
    node.start_monitor()
    cluster.mkfs()
    daemon = join_and_mount()

    since = lab.cursor()
    daemon.kill()
    node.wait_event('state', since, state='suspended')
    assert node.sysfs('quorate') == '0'
    node.wait_commits(20)
    daemon = start_example_daemon(lab)
    node.wait_event('state', since, state='member')
    assert node.sysfs('quorate') == node.sysfs('generation') == '1'
    node.wait_commits(20)
    assert not node.find_events('listener', since)
    leave(daemon)

    # A mounted filesystem keeps its network namespace alive even after the namespace is deleted.
    # Until the unmount, no other incarnation of the node may join.
    host.run(f'ip netns add other && {IN_NAMESPACE}vcsctl cluster join alpha '
             '--no-wait -p userbridge')
    daemon = start_example_daemon(lab, prefix=IN_NAMESPACE)
    host.run(f'{IN_NAMESPACE}modprobe minigfs cluster=alpha device=/dev/shared')
    node.wait_commits(20)
    host.run('ip netns del other')
    for provider in 'userbridge', 'cman -o nodeid=1,auth=none,peers=1@10.77.0.1':
        node.vcsctl_must_fail(f'cluster join alpha -p {provider}',
                              'using the cluster in another network namespace')
    node.wait_commits(20)
    node.unmount()
    daemon.kill(signal.SIGTERM)

    leave(join_and_mount())
    host.run('killall vcsctl')
    for module in 'vcs_userbridge', 'vcs_cman', 'vcs':
        host.unload(module)


def test_libvcs_bridge_api_works_against_the_kernel(lab):
    """The test cases are in guest/netlink/bridgetest.c."""
    lab.hosts[1].run('modprobe vcs && bridgetest && rmmod vcs', timeout=120)


def load_userbridge(lab):
    host = lab.hosts[1]
    host.put('/etc/vcs/fence.conf', FENCE_CONF, 0o600)
    host.run('modprobe vcs_userbridge')
    host.spawn('exec vcs-fenced -f', 'fenced')
    lab.wait_for('listening for fence requests', 1, 'fenced')
    return host


def unload_userbridge_and_check_leaks(lab):
    """Leave and unload, whatever the state of the daemon, and check for memory leaks."""
    host = lab.hosts[1]
    host.try_run('vcsctl cluster leave alpha')
    lab.poll(lambda: host.try_run('[ -e /sys/cluster/alpha ]')[0], what='the cluster to end')
    host.run('killall vcs-fenced; rmmod vcs_userbridge && rmmod vcs')
    host.allow(r'kmemleak: \d+ new suspected')
    leaks = host.run(LEAK_SCAN, timeout=300).split('unreferenced object')
    # Look for leaks from unloaded modules. Their stack frames show an address instead of a symbol.
    assert not [leak for leak in leaks if '] 0xffffffff' in leak]


def play_timeline(host, timeline, prefix=''):
    host.run(f'exec {prefix}scripted alpha /timelines/{timeline}', timeout=600)


@pytest.mark.slow
@pytest.mark.lab(kmemleak=True)
@pytest.mark.parametrize('timeline', [
    pytest.param(path.name, marks=[pytest.mark.slow] if path.name in SLOW_TIMELINES else [])
    for path in sorted(TIMELINES.iterdir()) if path.name not in SPECIAL_TIMELINES])
def test_faulty_daemon_is_refused_without_side_effects(lab, timeline):
    play_timeline(load_userbridge(lab), timeline)
    unload_userbridge_and_check_leaks(lab)


@pytest.mark.slow
@pytest.mark.lab(mode='qemu')
def test_suspend_is_refused_while_a_consumer_is_mounted(lab):
    play_timeline(load_userbridge(lab), 'suspend')
    unload_userbridge_and_check_leaks(lab)


def test_timeline_player_reports_an_unexpected_result(lab):
    status, output = load_userbridge(lab).try_run('scripted alpha /timelines/wrong')
    assert status == 1 and 'FAIL line 6: view: errno 0' in output, output
    unload_userbridge_and_check_leaks(lab)


@pytest.mark.slow
@pytest.mark.lab(kmemleak=True)
def test_cluster_has_one_owner_and_is_isolated_from_other_namespaces(lab):
    def read_cluster_state():
        return host.run('for what in status node listener fence log; do '
                        'vcsctl $what -j alpha; done | grep -v since_ms')

    host = load_userbridge(lab)
    host.run('ip netns add other && vcsctl cluster join alpha --no-wait -p userbridge -o grace=60')
    # Eight daemons send CLAIM for the same cluster at the same moment.
    daemons = [host.start('until [ -e /tmp/now ]; do usleep 1000; done; exec lone alpha 1')
               for _ in range(8)]
    host.put('/tmp/now', '')
    lab.wait_until(lambda: sum(daemon.running for daemon in daemons) == 1,
                   what='all daemons but one to be refused')
    (owner,) = (daemon for daemon in daemons if daemon.running)
    for daemon in set(daemons) - {owner}:
        assert daemon.status == 1 and 'already owned by a daemon' in daemon.text()
    lab.poll(lambda: host.try_run('vcsctl log alpha | grep -q quorate && '
                                  'vcsctl status alpha')[0] == 0, what='quorum')

    before = read_cluster_state()
    play_timeline(host, 'other_netns', IN_NAMESPACE)
    play_timeline(host, 'unprivileged', 'unshare -U -r ')
    play_timeline(host, 'unprivileged', 'unshare -U -r -n ')
    # Another namespace can have a cluster of the same name.
    host.run(f'{IN_NAMESPACE}vcsctl cluster join alpha --no-wait -p userbridge')
    other = start_example_daemon(lab, 9, IN_NAMESPACE)
    assert json.loads(host.run(f'{IN_NAMESPACE}vcsctl node list -j alpha'))[0]['nodeid'] == 9
    host.run(f'{IN_NAMESPACE}vcsctl cluster leave alpha')
    assert other.wait(10) == 0, other.text()
    assert read_cluster_state() == before

    host.run('vcsctl cluster leave alpha && ip netns del other')
    assert owner.wait(10) == 0, owner.text()
    unload_userbridge_and_check_leaks(lab)
