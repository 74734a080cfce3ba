# SPDX-License-Identifier: GPL-2.0-only
"""The faults that "vcsctl check" and "vcsctl fence test" detect in a cluster."""

import re

import pytest

from lab import initramfs
from stack import configuration, gfs2, nft
from stack.cluster import Cluster
from stack.configuration import FENCE_CONF, fence_conf, wait_members, wait_output

# Only cman: with userbridge, the nodelist belongs to corosync.
pytestmark = pytest.mark.lab(providers=['cman'])

STORAGE_AND_POWER = '''\
[device san]
agent = /usr/sbin/fence_lab
type = storage
[device board]
agent = /usr/sbin/fence_lab
[node 2]
level = san board
'''
# This agent sends signals to "vcsctl fence test". The command must survive the signals, or the
# command would leave a node powered off.
SIGNALLING_AGENT = '''\
#!/bin/sh
input=$(cat)
case $input in
*action=status*) exit 1 ;;
*action=off* | *action=on*) for signal in HUP INT PIPE TERM; do kill -$signal $(cat /tmp/pid); done
esac
echo "$input" | /usr/sbin/fence_lab
'''
FILL_LOG_DISK = '''
mkdir -p /var/log
mount -t tmpfs -o size=64k none /var/log
head -c 64k /dev/zero >/var/log/x
'''


def assert_check_reports(host, *patterns):
    """Run "vcsctl check", and assert that each pattern matches the beginning of a line."""
    status, report = host.try_run('exec vcsctl check lab', 120)
    for pattern in patterns:
        assert re.search(f'^{pattern}', report, re.M), report
    assert status == bool(re.search('^FAIL ', report, re.M)), report


def form_cluster(lab):
    first = lab.hosts[1]
    files = configuration.create(lab) | {FENCE_CONF: fence_conf(1, 2, 3)}
    assert_check_reports(
        first, 'WARN  state     this node is not in the cluster; .* enable --now vcs@lab')
    for nodeid, host in lab.hosts.items():
        if nodeid == 3:
            wait_output(first, 'check lab', 'is reachable; if')
            assert_check_reports(first, 'FAIL  state     joining',
                                 'WARN  node2     10.77.0.2 is reachable; if')
        configuration.install(host, files)
        host.run('exec modprobe vcs')
        configuration.start_unit(host)
        host.spawn('exec vcs-fenced -f', 'fenced')
    wait_members(first, [1, 2, 3])
    assert_check_reports(first, 'OK    state     member, quorate, with 3 nodes',
                         'OK    node2     10.77.0.2 is reachable')
    return files


def check_blocked_dlm_port_is_reported(lab):
    first = lab.hosts[1]
    first.run('exec modprobe dlm')
    # The port check passes even though nothing listens on the port.
    assert_check_reports(first, 'OK    GFS2      TCP port 21064 .* to and from every member')
    lab.network.block_port(21064, (1, 2))
    assert_check_reports(
        first, 'FAIL  node2     TCP port 21064 of 10.77.0.2 does not respond.* firewall')
    lab.network.heal()
    nft.add_firewall(first, 'input', 'tcp dport 21064 drop')
    assert_check_reports(first,
                         'FAIL  node2     TCP port 21064 of 10.77.0.1 .* unreachable from node2')
    nft.remove_firewall(first)


def time_check(host, *patterns):
    start = host.lab.now()
    assert_check_reports(host, *patterns)
    host.lab.note(f'vcsctl check took {host.lab.now() - start:.3f} s')
    return host.lab.now() - start


@pytest.mark.lab(portable=False, software=nft.SOFTWARE)
def test_vcsctl_check_waits_only_for_missing_replies_and_for_all_at_once(lab):
    first = lab.hosts[1]
    form_cluster(lab)
    first.run('exec modprobe dlm')
    assert time_check(first, 'OK    GFS2 ', 'OK    config ', 'OK    node3 .* MTU') < 0.1
    # Four probes time out: the ping after 1 s, and both port tests and the digest query after 2 s.
    lab.network.block_port(21064)
    nft.add_firewall(lab.hosts[3], 'input', 'ip protocol icmp drop')
    assert time_check(first, 'WARN  node3 .* does not respond to ping',
                      'FAIL  node2     TCP port 21064', 'WARN  config .* node3: no reply') < 2.2


def run_fence_tests(lab, files):
    def rejoin(host, members):
        configuration.install(host, files)
        host.run('exec vcsctl cluster up lab --no-wait')
        wait_members(first, members)

    first, second, third = lab.hosts.values()
    fence_test = first.spawn('exec vcsctl fence test lab node3 --yes', 'fence-test')
    lab.wait_for('Run "vcsctl node drain" on node3', 1, 'fence-test')
    third.start('exec vcsctl node drain')
    assert 'only node3 stopped responding' in fence_test.result(300)
    assert_check_reports(
        first, 'OK    node3     fence device: ok, the node is on; last tested on 20',
        'WARN  node2     fence device: ok, the node is on; never tested',
        'WARN  state     member, quorate, but the cluster would lose quorum if another node failed')
    third.wait_up()

    # A misconfigured fence device must not prevent a test of the device "board". The test of
    # "board" is refused for another reason: the cluster would lose quorum without node 2.
    first.put(FENCE_CONF, STORAGE_AND_POWER, 0o600)
    for device, error in ('', 'requires 1 to'), ('-d board', 'not be quorate'), \
                         ('-d other', 'no fence device named other'):
        status, output = first.try_run(f'exec vcsctl fence test lab 2 --yes {device}')
        assert status and error in output

    # With swapped plugs, the fence test of node 3 powers off node 2.
    first.put('/usr/sbin/fence_signals', SIGNALLING_AGENT, 0o700)
    first.put(FENCE_CONF, fence_conf(1, 3, 2).replace('fence_lab', 'fence_signals'), 0o600)
    status, output = first.try_run('echo $$ >/tmp/pid; exec vcsctl fence test lab 3 --yes',
                                   300)
    assert status == 1 and 'FAILED: node2 stopped responding' in output
    assert_check_reports(first, 'FAIL  node3     fence device: WRONG: not used, because it failed')
    configuration.install(first, files)
    second.wait_up()

    # The fence test powered off node 2, which was still a member. Once node 3 restores quorum, node
    # 2 is fenced and stays off.
    rejoin(third, [1, 3])
    second.wait_exit()
    lab.boot(2)
    rejoin(second, [1, 2, 3])


@pytest.mark.slow
@pytest.mark.lab(software=nft.SOFTWARE)
def test_vcsctl_check_and_fence_test_report_each_injected_fault(lab):
    first, second, third = lab.hosts.values()
    files = form_cluster(lab)
    check_blocked_dlm_port_is_reported(lab)
    run_fence_tests(lab, files)

    # Inject three faults: an unknown plug, a wrong clock and a full disk.
    first.put(FENCE_CONF, fence_conf(1, 9, 3), 0o600)
    second.run('date -s @$(($(date +%s) + 3600))')
    first.run(FILL_LOG_DISK)
    assert_check_reports(
        first,
        'FAIL  node2     fence device: .*there is no node 9',
        'WARN  node2     TCP port 21064 is reachable; the reverse direction was not tested',
        'FAIL  clock     the clock of node2 is (1 h 0|59) min.* ahead of the local clock',
        'FAIL  disk      /var/log is full')
    first.run('umount /var/log')
    configuration.install(first, files)

    # Request a fence of node 3 while the power switch is failing.
    lab.power.set_mode('failing')
    first.run('exec vcsctl fence node lab 10.77.0.3 --yes')
    third.kill()
    # The cluster has not yet detected that node 3 is down.
    assert_check_reports(first, '.*  node3     fence device: ok, the node is OFF')
    wait_output(first, 'check lab', 'vcsctl fence confirm lab node3')
    first.put(FENCE_CONF, fence_conf(1, 3, 9), 0o600)
    assert_check_reports(
        first, 'FAIL  node2     fence device: WRONG: reports OFF, but the node is reachable')
    configuration.install(first, files)
    lab.power.set_mode('normal')

    # A firewall blocks the heartbeats.
    lab.network.block_port(5440)
    wait_output(first, 'status lab', 'NOT quorate')
    assert_check_reports(
        first, 'FAIL  state     NOT quorate',
        'FAIL  node2     10.77.0.2 is reachable, but is not a member: .*open UDP port 5440')

    # Node 2 loses power. Node 2 stays in the view, because the view cannot change without quorum.
    second.kill()
    assert_check_reports(first, '.*  node2     fence device: ok, the node is OFF')


@pytest.mark.lab(hosts=2, **gfs2.NEEDS | {'software': [
    *gfs2.NEEDS['software'], initramfs.project_programs('vcs-guestd')]})
def test_fence_test_drains_a_node_that_runs_guestd(lab):
    """A node cannot leave while vcs-guestd runs on it, so the fence test must drain the node."""
    first, second = lab.hosts.values()
    cluster = Cluster(lab)
    files = configuration.create(lab) | {FENCE_CONF: fence_conf(1, 2)}
    for node in cluster:
        configuration.install(node.host, files)
        node.prepare()
        configuration.start_unit(node.host)
    wait_output(second, 'status lab', 'member, quorate', 90)
    gfs2.start_dlmd(cluster)
    filesystem = gfs2.Gfs2(cluster)
    filesystem.mkfs(journals=2)
    filesystem.mount()
    for host in first, second:
        host.spawn('exec vcs-guestd -f lab', 'guestd')
    wait_output(first, 'guest list', 'node2 cannot host guests: libvirt')
    first.put('/usr/bin/ssh', configuration.SSH, 0o755)
    first.run(f'echo {second.address} node2 >>/etc/hosts')
    second.start(configuration.SSHD)

    first.spawn('exec vcsctl fence test lab node2 --yes', 'fence-test')
    outcome = lab.wait_for('Cannot make the node leave|the fence test passed', 1, 'fence-test',
                           timeout=300)
    assert 'passed' in outcome.text
    assert not lab.events.find('member-failed', source='kernel')
    first.run(f'touch {gfs2.MOUNT_POINT}/file && sync')
