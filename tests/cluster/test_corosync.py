# SPDX-License-Identifier: GPL-2.0-only
"""vcs-corosyncd on a real corosync: set-up, reloads, and faults of either process."""

import json
import re
import signal

import pytest

import support
from stack.cluster import Cluster
from stack.groups import form_group
from stack.node import FENCE_CONF

pytestmark = pytest.mark.lab(providers=['userbridge'])

PF_MEMALLOC_NOIO = 0x00080000  # from the kernel's linux/sched.h


def other_nodeids(cluster, nodeid):
    return [other for other in cluster.nodeids if other != nodeid]


def read_corosyncd_proc_stat(node):
    """Return the fields of the daemon's /proc/PID/stat that follow its name."""
    return node.host.run('cat /proc/$(pidof vcs-corosyncd)/stat').rpartition(')')[2].split()


def count_corosyncd_page_faults(node):
    """Return the daemon's (minor, major) page faults.

    This needs QEMU: User-mode Linux takes a fault for the first access to a locked page.
    """
    fields = read_corosyncd_proc_stat(node)
    return int(fields[7]), int(fields[9])


def wait_quorate(nodes):
    for node in nodes:
        node.lab.poll(lambda node=node: node.sysfs('quorate') == '1', what='quorum')


def kill_corosync(node):
    node.corosync.kill()
    node.corosync.wait()


def restart_corosyncd(node):
    """Kill and restart vcs-corosyncd, and verify that the node stays in the same view."""
    since, generation = node.lab.cursor(), node.sysfs('generation')
    node.kill_daemon()
    node.start_daemon()
    node.wait_event('state', since, state='member')
    node.wait_commits(20)
    assert node.sysfs('generation') == generation
    assert node.sysfs('quorate') == '1'


def exchange_messages(cluster):
    """Send a message from each node, and wait until all nodes have received them."""
    members, since = form_group(cluster), cluster.lab.cursor()
    for member in members.values():
        member.command('send hello')
    for member in members.values():
        for sender in members:
            member.wait_for(f'from {sender}: hello', since)
    for member in members.values():
        member.command('leave')


def recover_and_rejoin(cluster, nodeid, since):
    """Repair the power switch, wait until the node is fenced and recovered, and rejoin it."""
    survivors = other_nodeids(cluster, nodeid)
    cluster.lab.power.set_mode('normal')
    assert cluster.wait_recovered(nodeid, since, 120) in survivors
    cluster.wait_members(survivors)
    cluster.wait_commits(*survivors)
    cluster.rejoin(nodeid)
    cluster.wait_commits()


# Set-up and reconfiguration


def make_fake_systemctl_script():
    """Return a systemctl substitute that starts services from the unit files in packaging/."""
    script = '#!/bin/sh\n[ "$1 $2" = "enable --now" ] || exit 1\nshift 2\n'
    script += 'for unit; do case $unit in\n'
    for path in sorted((support.TOP / 'packaging/systemd').iterdir()):
        keys = dict(re.findall(r'^(\w+)=-?(.*)$', path.read_text(), re.M))
        name, command = path.name.split('.')[0], ''
        if 'ExecStart' in keys:
            command = (f'{keys.get("ExecStartPre", ":")}; setsid chrt '
                       f'--{keys.get("CPUSchedulingPolicy", "other")} '
                       f'{keys.get("CPUSchedulingPriority", 0)} '
                       f'{keys["ExecStart"].replace("@sbindir@/", "")} >/tmp/{name} 2>&1 &')
        script += f'{name}) {command} ;;\n'
    return script + '*) exit 1 ;;\nesac; done\n'


@pytest.mark.slow
def test_five_documented_commands_form_a_cluster(lab):
    page = (support.TOP / 'Documentation/admin/corosync.rst').read_text()
    commands = re.search(r'in five commands\n=+\n.*?::\n\n(.*?)\n\n', page, re.S)[1].splitlines()
    assert len(commands) == 5

    cluster = Cluster(lab, name='alpha')
    for node in cluster:
        node.host.put('/etc/vcs/fence.conf',
                      FENCE_CONF.format(name='alpha', timeout=5, retries=1), 0o600)
        node.host.put('/usr/sbin/systemctl', make_fake_systemctl_script(), 0o755)
        node.start_corosync()
    for outputs in cluster.parallel(lambda node: [node.host.run(line) for line in commands]):
        assert 'alpha: member, quorate' in outputs[-1]
    cluster.wait_members(cluster.nodeids)
    for node in cluster:
        nice = node.host.run('cut -d " " -f 19 /proc/$(pidof vcs-corosyncd)/stat')
        assert nice == '-20'
    for node in cluster:
        node.host.run('vcsctl cluster leave --all')
    assert not lab.events.find('off', source='power')
    lab.run_on_all('killall vcs-corosyncd vcs-fenced corosync')


@pytest.mark.lab(hosts=1)
@pytest.mark.slow
def test_join_is_refused_if_corosync_could_lower_quorum(lab):
    def restart_corosync(*quorum):
        since = lab.cursor()
        kill_corosync(node)
        node.quorum = quorum
        node.start_corosync()
        lab.wait_for('connected to corosync', 1, 'corosyncd', since)

    node = Cluster(lab, wait_for_all=False)[1]
    node.prepare()
    join = 'cluster join lab --wait 30 -p userbridge -o grace=10'
    # two_node and the node ID come from corosync.conf, so join options cannot change them.
    node.vcsctl_must_fail(f'{join},two_node=1', 'invalid option "two_node=1"')
    node.vcsctl_must_fail(f'{join},nodeid=2', "corosync's node ID 1")
    for option, reason in (
            ('last_man_standing: 1', 'last_man_standing can lower the quorum'),
            ('auto_tie_breaker: 1', 'auto_tie_breaker can lower the quorum'),
            ('allow_downscale: 1', 'allow_downscale can lower the quorum'),
            ('expected_votes_tracking: 1', 'expected_votes_tracking can lower the quorum'),
            ('device {\nmodel: net\nvotes: 1\n}', 'quorum device can lower the quorum'),
            ('expected_votes: 3', 'expected_votes is 3, but the nodelist has 1')):
        restart_corosync(option)
        node.vcsctl_must_fail(join, reason)
    restart_corosync()
    node.host.run(f'vcsctl {join},join_wait=0')
    assert node.members() == [1]
    node.host.run('vcsctl cluster leave lab')


@pytest.mark.lab(hosts=1)
def test_daemon_notifies_systemd(lab):
    host = lab.hosts[1]
    # syslogd prints the datagrams that arrive at /dev/log.
    host.spawn('exec syslogd -n -O -', 'systemd')
    lab.wait_for('syslogd started', 1, 'systemd')
    daemon = host.spawn('modprobe vcs_userbridge && NOTIFY_SOCKET=/dev/log '
                        'WATCHDOG_USEC=900000 exec vcs-corosyncd -f -n lab', 'corosyncd')
    lab.wait_for('WATCHDOG=1$', 1, 'systemd', count=3)
    daemon.kill(signal.SIGTERM)
    assert daemon.wait() == 0
    lab.wait_for('STOPPING=1$', 1, 'systemd')
    first, *keepalives, last = (event.match[0] for event in
                                lab.events.find('[A-Z]+=1$', 1, 'systemd'))
    assert (first, set(keepalives), last) == ('READY=1', {'WATCHDOG=1'}, 'STOPPING=1')


@pytest.mark.lab(hosts=4)
@pytest.mark.slow
def test_reloaded_nodelist_adds_and_removes_a_node(lab):
    three, four = [1, 2, 3], [1, 2, 3, 4]

    def reload(nodeids, nodelist):
        """Write the nodelist to corosync.conf on these nodes, then reload corosync everywhere."""
        for node in cluster.select(nodeids):
            node.nodelist = nodelist
            node.write_conf()
        lab.hosts[1].run('corosync-cfgtool -R')

    def wait_nodelist_version(number, votes):
        for node in cluster.select(three):
            lab.wait_for(rf'saved nodelist version {number}\b', node.nodeid, 'corosyncd',
                         timeout=60)
            assert node.sysfs('expected_votes') == str(votes)
        cluster.wait_commits(*three)

    cluster = Cluster(lab)
    for node in cluster.select(three):
        node.nodelist = three
    cluster.mkfs()
    cluster.prepare(*three)
    cluster.join(*three)
    cluster.mount(*three)

    reload([1, 2], four)
    lab.wait_for('waiting for node 3 to load', 1, 'corosyncd')
    assert cluster[1].sysfs('expected_votes') == '3'
    reload([3], four)
    wait_nodelist_version(2, votes=4)
    cluster.rejoin(4)
    cluster.wait_members(four)
    restart_corosyncd(cluster[2])
    cluster.wait_commits()

    # When node 4 joins again, it starts from the nodelist that it has stored.
    since = lab.cursor()
    cluster.unmount(4)
    cluster.leave(4)
    cluster.join(4)
    lab.wait_for('starting with nodelist version 2', 4, 'corosyncd', since)

    cluster.leave(4)
    cluster[4].stop_provider()
    reload(three, three)
    wait_nodelist_version(6, votes=3)
    assert not lab.events.find('off', source='power')

    # The nodelist has three nodes again, so two nodes must keep quorum when the third fails.
    since = lab.cursor()
    lab.hosts[3].kill()
    cluster.wait_recovered(3, since)
    cluster.wait_commits(1, 2)
    cluster.finish(1, 2)


# Faults with no consumer running. These checks share one cluster, since corosync is slow to start.


def check_leave_and_rejoin(lab, cluster):
    for _ in range(2):
        since = lab.cursor()
        cluster.leave(3)
        cluster.wait_members([1, 2])
        lab.wait_for('this node has left the cluster', 3, 'corosyncd', since)
        since = lab.cursor()
        cluster.join(3)
        cluster.wait_members([1, 2, 3])
        cluster[3].wait_event('quorum', since, quorate=True)


def check_short_corosync_stall_causes_no_event(lab, cluster):
    exchange_messages(cluster)

    since = lab.cursor()
    cluster[2].corosync.kill(signal.SIGSTOP)
    lab.sleep(cluster[2].TOKEN_MS['test'] / 1000 / 4)
    cluster[2].corosync.kill(signal.SIGCONT)
    exchange_messages(cluster)
    for node in cluster:
        for name in 'view', 'quorum', 'suspect':
            assert not node.find_events(name, since)


def check_failed_reload_is_ignored(lab, cluster):
    def reload(conf, message):
        since = lab.cursor()
        for node in cluster:
            node.host.put('/etc/corosync/corosync.conf', conf)
        lab.hosts[1].try_run('corosync-cfgtool -R')
        for nodeid in cluster.nodeids:
            lab.wait_for(message, nodeid, 'corosyncd', since)

    original = cluster[1].corosync_conf()
    # The invalid token timeout makes the reload fail, but only after corosync has removed node 2
    # from its nodelist.
    cluster[1].nodelist = [1, 3]
    reload(re.sub(r'token: \d+', 'token: 1', cluster[1].corosync_conf()), 'last reload failed')
    reload(original, 'nodelist version 0 matches corosync')
    reload(original.replace('quorum_votes: 1', 'quorum_votes: 2', 1),
           'nodelist version 2 matches corosync')
    reload(original, 'nodelist version 4 matches corosync')


def check_removed_node_is_evicted(lab, cluster):
    def check_eviction_and_rejoin(node, begin, end):
        wait_quorate(cluster)
        since = lab.cursor()
        begin()
        node.wait_event('quorum', since, quorate=False)
        for other in cluster.select(other_nodeids(cluster, node.nodeid)):
            other.wait_event('node-failed', since, 60, nodeid=node.nodeid)
            wait_quorate([other])
        cluster.wait_members(other_nodeids(cluster, node.nodeid))
        since = lab.cursor()
        end()
        assert 'evicted' in node.wait_event('state', since, 60, state='left').match['reason']
        lab.wait_for('this node has left the cluster', node.nodeid, 'corosyncd', since)
        assert not node.find_events('quorum', since, quorate=True)
        assert not node.find_events('view', since)
        cluster.join(node.nodeid)
        cluster.wait_members(cluster.nodeids)

    check_eviction_and_rejoin(cluster[3], lambda: lab.network.partition([3], [1, 2]),
                              lab.network.heal)
    check_eviction_and_rejoin(cluster[1], lambda: lab.network.partition([1], [2, 3]),
                              lab.network.heal)
    node = cluster[2]
    check_eviction_and_rejoin(node, lambda: node.corosync.kill(signal.SIGSTOP),
                              lambda: node.corosync.kill(signal.SIGCONT))
    assert lab.events.find('is not delivering messages', 2, 'corosyncd')
    check_eviction_and_rejoin(node, lambda: kill_corosync(node), node.start_corosync)


def check_quick_corosync_restart(lab, cluster):
    """Kill corosync and restart it at once. The node must stay a member, or rejoin if evicted."""
    wait_quorate(cluster)
    node = cluster[2]

    since = lab.cursor()
    kill_corosync(node)
    node.start_corosync()
    node.wait_event('quorum', since, quorate=False)
    lab.wait_until(lambda: node.find_events('quorum', since, quorate=True) or
                   node.find_events('state', since, state='left'), 40, 'quorum or eviction')
    if left := node.find_events('state', since, state='left'):
        assert 'evicted' in left[0]['reason']
        cluster.join(2)
        cluster.wait_members(cluster.nodeids)
        node.wait_event('quorum', since, quorate=True)
    exchange_messages(cluster)


@pytest.mark.slow
def test_daemon_keeps_working_across_leaves_reloads_and_evictions(lab):
    cluster = Cluster(lab)
    cluster.form()
    check_leave_and_rejoin(lab, cluster)
    check_short_corosync_stall_causes_no_event(lab, cluster)
    check_failed_reload_is_ignored(lab, cluster)
    check_removed_node_is_evicted(lab, cluster)
    check_quick_corosync_restart(lab, cluster)


# Faults on a node that is writing to the shared disk


@pytest.mark.release
@pytest.mark.lab(mode='qemu')
def test_daemon_takes_no_page_fault_while_running(lab):
    cluster = Cluster(lab).start()
    faults = cluster.parallel(count_corosyncd_page_faults)
    cluster.wait_commits(count=100)
    assert cluster.parallel(count_corosyncd_page_faults) == faults
    cluster.finish()


@pytest.mark.slow
def test_daemon_restart_causes_no_view_change_or_recovery(lab):
    cluster = Cluster(lab).start()
    for replaced in cluster:
        since = lab.cursor()
        restart_corosyncd(replaced)
        for node in cluster:
            # The node whose vcs-corosyncd is down reports a loss of quorum, but its listeners keep
            # running.
            for name in ['view', 'listener'] + ([] if node is replaced else ['quorum', 'suspect']):
                assert not node.find_events(name, since), f'node {node.nodeid}'
    cluster.finish()


@pytest.mark.slow
def test_node_without_corosync_or_daemon_is_fenced(lab):
    def read_grace_left_ms():
        return json.loads(cluster[1].vcsctl('status -j lab')[1])['grace_left_ms']

    cluster = Cluster(lab).start()
    since = lab.cursor()
    cluster[2].corosync.kill()
    cluster[2].wait_event('quorum', since, quorate=False)
    recover_and_rejoin(cluster, 2, since)

    # The leader's vcs-corosyncd stays down for longer than the grace period.
    since = lab.cursor()
    cluster[1].kill_daemon()
    first = read_grace_left_ms()
    lab.sleep(0.1)
    assert first > read_grace_left_ms() > 0
    cluster.wait_commits(2, 3)
    recover_and_rejoin(cluster, 1, since)
    cluster.finish()


@pytest.mark.slow
@pytest.mark.lab(hosts=2)
def test_two_node_cluster_fences_the_node_whose_corosync_died(lab):
    """corosync is killed on node 1, the node that would normally win a fence race."""
    cluster = Cluster(lab, two_node=True).start()
    since = lab.cursor()
    cluster[1].corosync.kill()
    cluster[1].wait_event('quorum', since, quorate=False)
    recover_and_rejoin(cluster, 1, since)
    assert not lab.events.find('off 2', source='power')
    cluster.finish()


@pytest.mark.lab(hosts=2)
def test_witness_does_not_fence_the_only_other_node(lab):
    """Node 1 is a witness and must refuse to fence, although it would win the fence race.

    vcs-fenced must detect the two-node cluster although it cannot read corosync's two_node setting.
    """
    Cluster(lab, two_node=True).start()
    lab.run_on_all("printf '[node 1]\\nwitness = 1\\n' >>/etc/vcs/fence.conf")
    since = lab.cursor()
    lab.network.partition([1], [2])
    result = lab.wait_for('node 2: (success|failed): (.*)', 1, 'fenced', since, timeout=60)
    assert 'a witness must not fence' in result.match[2], 'the witness fenced the storage node'


def remove_node_while_fencing_fails(cluster, nodeid, fault):
    """Inject a fault, and wait until the others have removed the node and failed to fence it.

    Returns an event cursor from before the fault.
    """
    lab = cluster.lab
    since = lab.cursor()
    lab.power.set_mode('failing', target=nodeid)
    fault()
    cluster[nodeid].wait_event('quorum', since, 120, quorate=False)
    lab.wait_for(f'off {nodeid} replied error', source='power', since=since, timeout=120)
    cluster.wait_members(other_nodeids(cluster, nodeid))
    return since


@pytest.mark.slow
def test_node_returning_from_a_partition_is_not_admitted_before_it_is_fenced(lab):
    def partition_and_heal(nodeid):
        since = remove_node_while_fencing_fails(
            cluster, nodeid,
            lambda: lab.network.partition([nodeid], other_nodeids(cluster, nodeid)))
        lab.network.heal()
        cluster.wait_evicted_but_not_fenced(nodeid, since)
        return since

    cluster = Cluster(lab).start()
    recover_and_rejoin(cluster, 1, partition_and_heal(1))

    # A fence in progress is not cancelled when its target unmounts and asks to rejoin.
    since = partition_and_heal(3)
    cluster.unmount(3)
    cluster[3].wait_event('state', since, state='left')
    cluster[3].join()
    lab.wait_for('node 3 cannot join yet', source='corosyncd', since=since, timeout=60)
    assert cluster[1].members() == [1, 2]
    assert not lab.events.find('replayed the journal', source='kernel', since=since)
    recover_and_rejoin(cluster, 3, since)
    cluster.finish()


@pytest.mark.slow
def test_suspended_node_writes_until_its_restarted_daemon_reports_the_eviction(lab):
    def kill_corosync_and_corosyncd():
        node.corosync.kill()
        node.kill_daemon()

    cluster = Cluster(lab, options='grace=300').start()
    node = cluster[2]
    since = remove_node_while_fencing_fails(cluster, 2, kill_corosync_and_corosyncd)
    node.wait_commits(5)
    node.start_corosync()
    node.start_daemon()
    cluster.wait_evicted_but_not_fenced(2, since)
    recover_and_rejoin(cluster, 2, since)
    cluster.finish()


@pytest.mark.slow
def test_node_is_evicted_after_its_corosync_or_daemon_stalls(lab):
    def stall_until_evicted(nodeid, job):
        since = remove_node_while_fencing_fails(cluster, nodeid, lambda: job.kill(signal.SIGSTOP))
        job.kill(signal.SIGCONT)
        cluster.wait_evicted_but_not_fenced(nodeid, since)
        recover_and_rejoin(cluster, nodeid, since)

    cluster = Cluster(lab).start()
    stall_until_evicted(3, cluster[3].corosync)
    assert lab.events.find('is not delivering messages', 3, 'corosyncd')
    stall_until_evicted(2, cluster[2].daemon)
    cluster.finish()


@pytest.mark.slow
def test_member_vetoes_corosync_shutdown_and_leaves_before_a_reboot(lab):
    def reboot():
        since = lab.cursor()
        node.host.expect_exit()
        node.host.start('busybox reboot -f')
        return since

    cluster = Cluster(lab)
    cluster.mkfs()
    cluster.form()
    node = cluster[3]
    assert 'Could not shutdown' in node.host.run('corosync-cfgtool -H')
    lab.wait_for('refusing corosync shutdown', 3, 'corosyncd')
    assert node.members() == [1, 2, 3]
    exchange_messages(cluster)

    since = lab.cursor()
    cluster.leave(3)
    cluster.wait_members([1, 2])
    lab.wait_for('this node has left the cluster', 3, 'corosyncd', since)
    since = lab.cursor()
    node.host.run('corosync-cfgtool -H')
    lab.wait_for('exiting normally', 3, 'corosync', since)
    node.corosync.wait()
    lab.wait_for('cannot connect to corosync', 3, 'corosyncd', since)
    assert not cluster[1].find_events('quorum', since, quorate=False)

    node.start_corosync()
    lab.wait_for('connected to corosync', 3, 'corosyncd', since)
    cluster.join(3)
    cluster.wait_members([1, 2, 3])
    assert cluster[1].wait_event('node-left', reboot(), nodeid=3).match['reason'] == 'clean'
    cluster.wait_members([1, 2])
    node.host.wait_exit()
    assert not lab.events.find('off 3', source='power')

    # With a mounted filesystem, the rebooting node cannot leave cleanly, so it is fenced.
    cluster.rejoin(3, mount=False)
    cluster.mount()
    assert cluster.wait_recovered(3, reboot(), 120) in (1, 2)
    cluster.wait_commits(1, 2)
    cluster.finish(1, 2)


@pytest.mark.slow
def test_no_node_is_fenced_when_a_total_partition_heals_in_stages(lab):
    """Simulate a network switch restart. With wait_for_all, two nodes wait for the third."""
    cluster = Cluster(lab).start()
    start = lab.cursor()
    lab.network.partition([1], [2], [3])
    for node in cluster:
        node.wait_event('quorum', start, quorate=False)

    since = lab.cursor()
    lab.network.set_loss({(1, 2): 0, (2, 1): 0})
    for nodeid, peer in (1, 2), (2, 1):
        cluster[nodeid].wait_event('suspect', since, nodeid=peer, node_state='member')

    since = lab.cursor()
    lab.network.heal()
    for node in cluster:
        node.wait_event('quorum', since, 60, quorate=True)
    cluster.wait_commits()
    for node in cluster:
        assert node.members() == cluster.nodeids
        assert not node.find_events('node-failed', start)
    assert not lab.events.find(r'off \d', source='power')
    cluster.finish()


def start_memory_pressure(host):
    """Fill most of the memory with tmpfs, then keep reading the disk to force page reclaim."""
    available = int(re.search(r'MemAvailable: +(\d+)', host.read('/proc/meminfo'))[1]) >> 10
    host.run('mount -t tmpfs -o size=100% hog /mnt && '
             f'dd if=/dev/zero of=/mnt/hog bs=1M count={available - 24}', timeout=120)
    host.start('while cat /dev/shared >/dev/null; do sleep 1; done')


def count_reclaimed_pages(host):
    return sum(map(int, re.findall(r'^pgsteal_(?:kswapd|direct) (\d+)',
                                   host.read('/proc/vmstat'), re.M)))


@pytest.mark.release
@pytest.mark.lab(mode='qemu', memory=384)
def test_daemon_takes_no_page_fault_under_memory_pressure(lab):
    cluster = Cluster(lab).start()
    before = {}
    for node in cluster.select([1, 2]):
        start_memory_pressure(node.host)
        before[node] = count_reclaimed_pages(node.host), count_corosyncd_page_faults(node)
        assert int(read_corosyncd_proc_stat(node)[6]) & PF_MEMALLOC_NOIO

    for _ in range(3):
        cluster.unmount(3)
        cluster.leave(3)
        cluster.wait_members([1, 2], timeout=120)
        cluster.join(3, timeout=120)
        cluster.mount(3)
        cluster.wait_members([1, 2, 3], timeout=120)
        cluster.wait_commits()
    since = lab.cursor()
    lab.hosts[3].kill()
    assert cluster.wait_recovered(3, since, 120) in (1, 2)
    cluster.wait_members([1, 2])
    cluster.wait_commits(1, 2)

    for node, (pages, faults) in before.items():
        assert count_reclaimed_pages(node.host) - pages > 1000
        assert count_corosyncd_page_faults(node) == faults
    for node in before:
        restart_corosyncd(node)
    cluster.wait_commits(1, 2)
    cluster.finish(1, 2)
