# SPDX-License-Identifier: GPL-2.0-only
"""Wrong fence devices are found and distrusted before they are needed (safety.rst, S10)."""

import pytest

from stack import configuration, gfs2
from stack.cluster import Cluster

SPARE = 4
DISTRUSTED = 'reported "off" while the node was running'
AGENT_THAT_FAILS_AFTER_MONITOR = '''#!/bin/sh
input=$(cat)
case $input in
action=monitor*) touch /tmp/fail ;;
action=status*) rm /tmp/fail 2>/dev/null && exit 1 ;;
esac
echo "$input" | /tmp/fence_lab
'''
AGENT_THAT_REPORTS_NODE_3_OFF = '''#!/bin/sh
input=$(cat)
case $input in
action=status*nodeid=3*) exit 2 ;;
esac
echo "$input" | /tmp/fence_lab
'''
AGENT_WITH_CABLE_TO_SPARE = f'''#!/bin/sh
sed s/^nodeid=3$/nodeid={SPARE}/ | /tmp/fence_lab
'''
AGENT_THAT_FAILS_AFTER_OFF = '''#!/bin/sh
input=$(cat)
echo "$input" | /usr/sbin/fence_lab || exit
case $input in action=off*) exit 1 ;; esac
'''


def start_cluster_with_wrong_plug(lab, spare_is_off):
    """Start a cluster whose fence.conf wrongly gives node 3 the plug of the spare host."""
    if spare_is_off:
        lab.hosts[SPARE].kill()
    cluster = Cluster(lab, [1, 2, 3])
    cluster.mkfs()
    cluster.prepare()
    for node in cluster:
        node.host.put(configuration.FENCE_CONF, configuration.fence_conf(1, 2, SPARE), 0o600)
    cluster.join()
    cluster.wait_members([1, 2, 3])
    cluster.mount()
    return cluster


def stop_fence_daemon(node):
    node.fenced.kill()
    node.fenced.wait()


def start_fence_daemon(node):
    """Start vcs-fenced without rewriting fence.conf. It queries all devices on startup."""
    since = node.lab.cursor()
    node.fenced = node.host.spawn('exec vcs-fenced -f', 'fenced')
    node.lab.wait_for('listening for fence requests', node.nodeid, 'fenced', since)


def assert_node_refuses_distrusted_device(lab, nodeid, since):
    answer = lab.wait_for('node 3: (success|failed): (.*)', nodeid, 'fenced', since)
    assert DISTRUSTED in answer.match[2], 'a distrusted device was used for the fence'


def assert_fence_is_refused(cluster):
    lab, since = cluster.lab, cluster.lab.cursor()
    lab.network.partition([3], [1, 2])
    for nodeid in 1, 2:
        assert_node_refuses_distrusted_device(lab, nodeid, since)
    assert cluster[1].waiting_for() == cluster[2].waiting_for() == 'fence:3'
    # Both nodes try to join the group "distrust:...", and the second node's join is still waiting.
    # "vcsctl status" must nevertheless report the fence as the wait cause.
    for node in cluster.select([1, 2]):
        assert node.query('status')['waiting_for'] == 'fence:3'
    assert not cluster.find_journal_replays(since)


@pytest.mark.lab(hosts=4, portable=False)
@pytest.mark.also(slow=['userbridge'])
def test_device_that_reports_off_when_its_node_joins_is_distrusted(lab):
    cluster = start_cluster_with_wrong_plug(lab, spare_is_off=True)
    for nodeid in 1, 2:
        lab.wait_for(DISTRUSTED, nodeid, 'fenced', since=0)

    # The device stays distrusted after a restart of vcs-fenced, a change of unrelated options, and
    # a boot of the spare host.
    lab.hosts[1].run(f'echo "option.power_timeout = 40" >>{configuration.FENCE_CONF}')
    stop_fence_daemon(cluster[1])
    start_fence_daemon(cluster[1])
    lab.boot(SPARE)
    lab.power.set_mode('unexpected', SPARE)
    lab.sleep(4)
    assert_fence_is_refused(cluster)
    status, output = lab.hosts[1].try_run('exec vcs-fenced -t')
    assert status and DISTRUSTED in output
    assert DISTRUSTED in lab.hosts[1].run('vcsctl log lab')

    # With the correct plug in fence.conf, vcs-fenced treats the device as new and trusts it.
    since = lab.cursor()
    lab.hosts[2].put(configuration.FENCE_CONF, configuration.fence_conf(1, 2, 3), 0o600)
    cluster.wait_recovered(3, since)
    cluster.finish(1, 2)


@pytest.mark.slow
@pytest.mark.lab(hosts=4, providers=['cman'], portable=False)
def test_device_that_later_reports_off_stays_distrusted_after_its_node_rejoins(lab):
    cluster = start_cluster_with_wrong_plug(lab, spare_is_off=False)
    for nodeid in 1, 2:
        lab.wait_for(f'status {SPARE} replied ok on', nodeid, 'power status')
    cluster.unmount()
    lab.hosts[SPARE].kill()
    for nodeid in 1, 2:
        lab.wait_for(DISTRUSTED, nodeid, 'fenced', timeout=150)
    cluster.mount()
    assert_fence_is_refused(cluster)

    lab.hosts[3].kill('off 3 by 1')
    since = lab.cursor()
    output = lab.hosts[1].run('vcsctl fence confirm lab 3 --yes')
    assert f'is NOT used: the fence device failed a fence test or {DISTRUSTED}' in output
    cluster.wait_replay(3, since)
    lab.network.heal()
    lab.boot(SPARE)
    cluster.rejoin(3)
    # The spare host is on again, but the device stays distrusted: node 3 still has the wrong plug
    # in fence.conf.
    lab.sleep(5)
    for nodeid in 1, 2:
        status, output = lab.hosts[nodeid].try_run('exec vcs-fenced -t')
        assert status and DISTRUSTED in output and 'vcsctl fence test' in output


@pytest.mark.slow
@pytest.mark.lab(providers=['cman'], portable=False)
def test_successful_fence_test_makes_every_host_trust_the_device_again(lab):
    files = configuration.create(lab)
    cluster = Cluster(lab).start()
    first, second, third = cluster.select([1, 2, 3])

    def make_device_report_off_once():
        since = lab.cursor()
        stop_fence_daemon(first)
        first.host.run('mount --bind /tmp/agent /usr/sbin/fence_lab')
        start_fence_daemon(first)
        for nodeid in 1, 2:
            lab.wait_for(f'node 3: .*{DISTRUSTED}', nodeid, 'fenced', since)
        first.host.run('umount -l /usr/sbin/fence_lab')

    first.host.run('cp /usr/sbin/fence_lab /tmp')
    first.host.put('/tmp/agent', AGENT_THAT_REPORTS_NODE_3_OFF, 0o755)
    make_device_report_off_once()

    # vcs-fenced on node 2 is down during the fence test, so that daemon still distrusts the device
    # after its restart.
    stop_fence_daemon(second)
    cluster.unmount()
    cluster.leave(3)
    configuration.install(first.host, files)
    assert 'is trusted again' in first.host.run('exec vcsctl fence test lab 3 --yes', 300)
    third.host.wait_up()
    cluster.prepare(3)
    cluster.join(3)
    since = lab.cursor()
    start_fence_daemon(second)
    lab.wait_for('node 3: .* is trusted again', 2, 'fenced', since)
    lab.poll(lambda: not any('distrust:' in node.host.run('vcsctl listener list lab')
                             for node in (first, second)), what='the announcements to end')
    assert not lab.events.find(DISTRUSTED, source='fenced', since=since)

    # After the successful fence test, another false "off" must make the device distrusted again.
    make_device_report_off_once()


def start_cluster_and_make_node_3_leave(lab):
    files = configuration.create(lab, [1, 2, 3])
    cluster = Cluster(lab, [1, 2, 3]).start()
    for node in cluster.select([1, 2]):
        configuration.install(node.host, files)
    cluster.unmount()
    cluster.leave(3)
    return cluster


@pytest.mark.slow
@pytest.mark.lab(hosts=4, providers=['cman'], portable=False)
def test_failed_device_is_trusted_again_after_passing_a_test_from_another_host(lab):
    cluster = start_cluster_and_make_node_3_leave(lab)
    first, second, third, _ = lab.hosts.values()
    first.put('/tmp/agent', AGENT_WITH_CABLE_TO_SPARE, 0o755)
    first.run('cp /usr/sbin/fence_lab /tmp; mount --bind /tmp/agent /usr/sbin/fence_lab')
    since = lab.cursor()
    status, output = first.try_run('exec vcsctl fence test lab 3 --yes', 300)
    assert status and 'still responding' in output
    lab.wait_for(f'node 3: .*{DISTRUSTED}', 2, 'fenced', since, timeout=70)

    first.run('umount -l /usr/sbin/fence_lab')
    assert 'is trusted again' in second.run('exec vcsctl fence test lab 3 --yes', 300)
    third.wait_up()
    cluster.prepare(3)
    cluster.join(3)
    lab.wait_for('node 3: .* is trusted again', 1, 'fenced', since)


@pytest.mark.slow
@pytest.mark.lab(providers=['cman'], portable=False)
def test_agent_that_fails_after_powering_off_the_wrong_host_is_distrusted(lab):
    first = start_cluster_and_make_node_3_leave(lab)[1].host
    first.put('/usr/sbin/fence_slow', AGENT_THAT_FAILS_AFTER_OFF, 0o755)
    first.put(configuration.FENCE_CONF,
              configuration.fence_conf(1, 3, 2).replace('fence_lab', 'fence_slow'), 0o600)
    status, output = first.try_run('exec vcsctl fence test lab 3 --yes', 300)
    assert status and 'FAILED: node2 stopped responding' in output
    assert 'failed a fence test' in first.try_run('exec vcsctl check lab', 120)[1]


@pytest.mark.lab(providers=['cman'], portable=False)
def test_device_that_reports_off_after_a_real_power_loss_stays_trusted(lab):
    """vcs-fenced sees the status "off" before the cluster has detected the node's failure."""
    cluster = Cluster(lab, detection='slow').start()
    since = lab.cursor()
    lab.hosts[3].kill()
    for node in cluster.select([1, 2]):
        stop_fence_daemon(node)
        node.start_fenced()
    for nodeid in 1, 2:
        lab.wait_for('status 3 replied ok off', nodeid, 'power status', since)
    cluster.wait_recovered(3, since)
    assert not lab.events.find(DISTRUSTED, source='fenced')
    cluster.finish(1, 2)


def is_in_distrust_group(host):
    """Return True if the host is in a group that marks a fence device of node 3 as distrusted."""
    return 'distrust:3:' in host.run('vcsctl listener list lab')


def start_with_wrong_plug_and_power_off_spare(lab):
    """Start a cluster that gives node 3 the spare host's plug, then power off the spare host.

    Nodes 1 and 2 have seen the device report "on", and will not query the device again for a
    minute.
    """
    cluster = start_cluster_with_wrong_plug(lab, spare_is_off=False)
    for nodeid in 1, 2:
        lab.wait_for(f'status {SPARE} replied ok on', nodeid, 'power status')
    lab.hosts[SPARE].kill()
    return cluster


@pytest.mark.lab(hosts=4, portable=False)
@pytest.mark.parametrize('observer', [2, pytest.param(1, marks=pytest.mark.slow)])
def test_device_distrusted_by_one_host_is_refused_by_all_hosts(lab, observer):
    """Only the node `observer` gets the false "off" status. Node 1 tries to fence before node 2."""
    cluster = start_with_wrong_plug_and_power_off_spare(lab)
    since = lab.cursor()
    stop_fence_daemon(cluster[observer])
    # vcs-fenced repeats the status query after a false "off" status. The daemon must distrust the
    # device even if that second query fails.
    lab.hosts[observer].put('/tmp/agent', AGENT_THAT_FAILS_AFTER_MONITOR, 0o755)
    lab.hosts[observer].run('cp /usr/sbin/fence_lab /tmp && '
                            'mount --bind /tmp/agent /usr/sbin/fence_lab')
    start_fence_daemon(cluster[observer])
    lab.wait_for(DISTRUSTED, observer, 'fenced', since)
    cluster[observer].wait_kernel_message('listener distrust:3:.* registered', since)
    lab.poll(lambda: not is_in_distrust_group(lab.hosts[observer]), what='the announcement to end')
    assert_fence_is_refused(cluster)
    assert not lab.events.find(f'status {SPARE}', 3 - observer, 'power status', since)


@pytest.mark.slow
@pytest.mark.lab(hosts=4, providers=['cman'], portable=False)
def test_daemon_started_during_a_pending_fence_learns_of_the_distrusted_device(lab):
    cluster = start_with_wrong_plug_and_power_off_spare(lab)
    for node in cluster.select([1, 2]):
        stop_fence_daemon(node)
    # Node 2 cannot record on disk that the device is distrusted.
    lab.hosts[2].run('for d in /run/vcs /var/lib/vcs; do '
                     'mkdir -p $d && mount -t tmpfs -o ro none $d || exit; done')
    start_fence_daemon(cluster[2])
    lab.wait_for('cannot create /var/lib/vcs/.*: Read-only file system', 2, 'fenced')
    lab.network.partition([3], [1, 2])
    lab.wait_for(f'node 3: failed: .*{DISTRUSTED}', 2, 'fenced')
    lab.sleep(10)

    since = lab.cursor()
    start_fence_daemon(cluster[1])
    assert_node_refuses_distrusted_device(lab, 1, since)
    # Node 1 keeps distrusting the device after vcs-fenced on node 2 has exited.
    stop_fence_daemon(cluster[2])
    assert_node_refuses_distrusted_device(lab, 1, lab.cursor())


@pytest.mark.slow
@pytest.mark.lab(hosts=4, providers=['cman'], portable=False)
def test_host_in_a_distrust_group_can_leave_cleanly(lab):
    cluster = start_cluster_with_wrong_plug(lab, spare_is_off=True)
    lab.wait_for(DISTRUSTED, 1, 'fenced')
    cluster.unmount()
    stop_fence_daemon(cluster[1])
    start_fence_daemon(cluster[1])
    lab.poll(lambda: is_in_distrust_group(lab.hosts[1]), what='an announcement')
    lab.power.set_mode('unexpected')
    cluster.leave()


@pytest.mark.slow
@pytest.mark.lab(hosts=3, persistent=True, providers=['cman'], portable=False)
def test_withdrawn_distrust_does_not_return_after_a_power_failure(lab):
    """Node 2 boots just after its device has reported "off", so node 1 briefly distrusts it."""
    find_records = 'exec find /var/lib/vcs -name "*.distrusted"'
    cluster = configuration.start_cluster(lab)
    lab.run_on_all('exec sync')
    # A new vcs-fenced queries the devices at once.
    cluster[1].fenced.kill()
    cluster[1].fenced.wait()
    since = lab.cursor()
    lab.hosts[2].kill()
    cluster[1].start_fenced()
    lab.wait_for('status 2 replied ok off', 1, 'power status', since)
    # Stay off until vcs-fenced has begun to listen for packets from the node.
    lab.sleep(1.2)
    lab.boot(2)
    cluster[2].prepare()
    configuration.start_unit(lab.hosts[2])
    lab.wait_for('status 2 replied ok on', 1, 'power status', since)
    configuration.wait_members(lab.hosts[1], lab.nodeids)
    assert not lab.hosts[1].run(find_records)
    lab.hosts[1].kill()
    lab.boot(1)
    assert not lab.hosts[1].run(find_records)


KDUMP_THEN_SWITCH = '''[device dump]
agent = /usr/sbin/fence_kdump
[device switch]
agent = /usr/sbin/fence_lab
[default]
level = dump
level = switch
'''
SYSTEMD_RUN = '#!/bin/sh\necho "$*" >/dev/kmsg\n'


@pytest.mark.slow
@pytest.mark.lab(providers=['cman'], portable=False, **gfs2.NEEDS)
def test_fence_test_drains_its_target_and_is_recorded_on_all_nodes(lab):
    files = configuration.create(lab) | {configuration.FENCE_CONF: KDUMP_THEN_SWITCH}
    cluster = Cluster(lab)
    first, second, third = lab.hosts.values()
    cluster.form()
    for host in first, second, third:
        host.put('/usr/sbin/fence_kdump', '#!/bin/sh\nexit 1\n', 0o755)
        configuration.install(host, files)
    gfs2.start_dlmd(cluster)
    filesystem = gfs2.Gfs2(cluster)
    filesystem.mkfs()
    filesystem.mount(3)
    first.put('/usr/bin/ssh', configuration.SSH, 0o755)
    first.run(f'echo {third.address} node3 >>/etc/hosts')
    third.put('/usr/bin/systemd-run', SYSTEMD_RUN, 0o755)
    third.start(configuration.SSHD)
    status, output = first.try_run('exec vcsctl fence test lab 3 --yes --device dump')
    assert status == 1 and 'dump cannot stop a running node' in output

    service = third.spawn('exec vcsctl run --group web lab -- sleep 1000', 'web')
    configuration.wait_output(third, 'listener list lab', 'web')
    refused = first.spawn('exec vcsctl fence test lab 3 --yes', 'refused')
    lab.wait_for('Cannot make the node leave', 1, 'refused', timeout=120)
    third.run(f'exec grep {gfs2.MOUNT_POINT} /proc/mounts')
    for job in refused, service:
        job.kill()
        job.wait()
    lab.poll(lambda: 'web' not in third.run('exec vcsctl listener list lab'), what='web to end')

    since = lab.cursor()
    output = first.run('exec vcsctl fence test lab 3 --yes', 300)
    assert 'switch: running action off' in output and 'dump:' not in output
    inhibited = lab.wait_for('systemd-inhibit --what=handle-power-key', 3, 'kernel', since)
    assert inhibited.time < lab.wait_for('off 3 requested', 1, 'power', since).time
    configuration.wait_output(second, 'check lab', 'last tested on')

    # The record is announced again when a node joins, which must not block a drain.
    third.wait_up()
    cluster.prepare(3)
    cluster.join(3)
    configuration.wait_output(first, 'listener list lab', 'fence-test:3:')
    first.run('exec vcsctl node drain lab --force', 120)


@pytest.mark.slow
@pytest.mark.lab(hosts=2, providers=['cman'], portable=False)
def test_status_fails_while_fence_conf_is_invalid(lab):
    host = configuration.start_cluster(lab)[1].host
    valid = configuration.fence_conf(1, 2)
    # vcsctl finds the first error itself. The second needs the agent, which vcs-fenced asks.
    for line, message in ('plugg = 2', 'unknown key'), ('option.swich = 2', 'has no option'):
        host.put(configuration.FENCE_CONF, f'{valid}{line}\n', 0o600)
        configuration.wait_output(host, 'status', message)
        status, output = host.try_run('exec vcsctl status')
        assert status == 1 and 'fencing is NOT ready' in output
    host.put(configuration.FENCE_CONF, valid, 0o600)
    lab.poll(lambda: not host.try_run('exec vcsctl status')[0], what='status to succeed')
