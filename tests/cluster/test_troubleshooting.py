# SPDX-License-Identifier: GPL-2.0-only
"""The pages in Documentation/troubleshooting, with the commands that they give.

The first command in each section of symptoms.rst must name the real cause.
"""

import re

import pytest

from stack import configuration, gfs2
from stack.cluster import Cluster
from stack.configuration import CONF, FENCE_CONF, KEY
from stack.debian import guide

pytestmark = [pytest.mark.slow, pytest.mark.lab(providers=['cman'], portable=False)]

NO_JOIN = 'A node does not join'
NO_MOUNT = 'A mount fails'
HANG = 'A filesystem or a mount hangs'
# The mount point that the commands in symptoms.rst use.
MOUNT_POINT = '/srv'

AGENT_WITH_LOGIN = '''\
#!/bin/sh
input=$(cat)
case $input in *password=wrong*)
    echo 'Unable to connect/login to fencing device' >&2
    exit 1
esac
echo "$input" | /usr/sbin/fence_lab
'''


def wait_diagnosis(host, symptom, cause):
    """Repeat a symptom's first command from symptoms.rst until the command prints the cause."""
    def output_names_cause():
        output = host.try_run(f'export COLUMNS=77; {command}', 120)[1]
        host.lab.note(f'{host.name}# {command}\n{output}')
        return re.search(cause, ' '.join(output.split()))

    command, = guide('troubleshooting/symptoms.rst', symptom)[0]
    host.lab.poll(output_names_cause, 30, f'"{command}" on {host.name} to report /{cause}/')


def fence_conf(password):
    return configuration.fence_conf(1, 2, 3).replace(
        'fence_lab', f'fence_login\noption.password = {password}')


def start_cluster(lab):
    """Start the cluster from its files. Return the cluster and {path: contents}."""
    cluster = Cluster(lab)
    cluster.prepare()
    files = configuration.create(lab, setting='profile = real')
    files[FENCE_CONF] = fence_conf('secret')
    for node in cluster:
        node.host.put('/usr/sbin/fence_login', AGENT_WITH_LOGIN, 0o700)
        configuration.install(node.host, files)
        node.unit = configuration.start_unit(node.host)
    for node in cluster:
        configuration.wait_output(node.host, 'status', 'member, quorate')
    return cluster, files


def create_filesystem(cluster, journals):
    filesystem = gfs2.Gfs2(cluster, mount_point=MOUNT_POINT)
    filesystem.mkfs(journals)
    return filesystem


def start_and_mount_gfs2(lab):
    cluster, _ = start_cluster(lab)
    gfs2.start_dlmd(cluster)
    filesystem = create_filesystem(cluster, 3)
    filesystem.mount()
    return filesystem


def test_documented_command_diagnoses_a_failed_join(lab):
    def stop_node_3():
        third.run('exec vcsctl cluster down lab')
        cluster[3].unit.wait()
        configuration.install(third, files)

    def assert_join_fails(logged, cause, misleading=None):
        since = lab.cursor()
        cluster[3].unit = configuration.start_unit(third)
        lab.wait_for(logged, 3, 'unit', since)
        wait_diagnosis(third, NO_JOIN, cause)
        if misleading:
            output = third.try_run('vcsctl check; vcsctl status', 120)[1]
            assert not re.search(misleading, output), output
        stop_node_3()

    cluster, files = start_cluster(lab)
    first, second, third = lab.hosts.values()
    second.put(FENCE_CONF, fence_conf('secret').replace('plug = 3', 'plug = 9'), 0o600)
    wait_diagnosis(first, 'The configuration differs between nodes',
                   f'FAIL node2 {FENCE_CONF} has different fence devices')
    configuration.install(second, files)
    second.run('date -s @$(($(date +%s) + 3630))')
    wait_diagnosis(first, 'A clock is wrong', 'FAIL clock the clock of node2 is 1 h 0 min ahead')
    stop_node_3()

    third.put(KEY, 'a1' * 32, 0o600)
    assert_join_fails('different key', f'FAIL node3 {KEY} has a different key')
    lab.network.block_port(5440, (1, 3), (2, 3))
    assert_join_fails('missing: node1, node2',
                      'missing: node1, node2; vcs@lab is running on node1, node2. '
                      '[^;]* open UDP port 5440',
                      misleading='fence confirm|different key')
    lab.network.heal()
    third.run(f"sed -i 's/profile = real/profile = virtual/' {CONF}")
    assert_join_fails('heartbeat= differs', rf'FAIL node3 {CONF} has different \[cluster\] options')
    third.run('hostname node2')
    assert_join_fails('has the name',
                      r'has the name of .node 2. \(node2\) but the address \S+ of .node 3')

    second.kill()
    wait_diagnosis(first, 'The cluster is not quorate', r'1 of 3 votes present.* node2 \(suspect\)')


@pytest.mark.lab(hosts=1)
def test_documented_command_diagnoses_missing_modules(lab):
    host = lab.hosts[1]
    host.run('vcsctl cluster create lab node1=10.77.0.1 node2=10.77.0.2 node3=10.77.0.3')
    host.run('find /lib/modules /usr/lib/lab -name "vcs*.ko" -exec rm {} +')
    wait_diagnosis(host, 'The modules are missing after a kernel upgrade',
                   'module vcs is not installed for kernel')


@pytest.mark.lab(**gfs2.NEEDS)
def test_documented_command_diagnoses_a_failed_mount(lab):
    cluster, _ = start_cluster(lab)
    first, second, third = lab.hosts.values()
    gfs2.start_dlmd(cluster, 1, 2)
    lab.run_on_all(f'mkdir -p {MOUNT_POINT}; '
                   f'echo /dev/shared {MOUNT_POINT} gfs2 noatime 0 0 >/etc/fstab')
    first.run('exec mkfs.gfs2 -O -p lock_dlm -j 2 -J 8 -t beta:gfs /dev/shared')
    wait_diagnosis(first, NO_MOUNT, 'Invalid request descriptor.*beta')

    filesystem = create_filesystem(cluster, 2)
    filesystem.mount(1)
    gfs2.load_modules(third)
    configuration.wait_output(third, 'check', 'WARN  node3     vcs-dlmd is NOT running')
    configuration.wait_output(third, 'status', 'warning      vcs-dlmd is NOT running on node3')
    assert 'vcs-dlmd' not in second.try_run('vcsctl check; vcsctl status', 120)[1]
    gfs2.start_dlmd(cluster, 3)

    lab.network.block_port(gfs2.DLM_PORT, (2, 1), (1, 2))
    wait_diagnosis(second, NO_MOUNT, 'TCP port 21064')
    lab.network.heal()

    filesystem.mount(2)
    wait_diagnosis(third, NO_MOUNT, 'Too many users')


@pytest.mark.lab(**gfs2.NEEDS)
def test_documented_command_diagnoses_a_hung_filesystem(lab):
    def wait_healthy():
        for host in lab.hosts.values():
            if host.state == 'up':
                configuration.wait_output(host, 'status', 'waiting for  nothing')

    filesystem = start_and_mount_gfs2(lab)
    first, second, third = lab.hosts.values()
    holder = second.spawn(f'exec holder posix {MOUNT_POINT}/db', 'holder')
    lab.wait_for('locked', 2, 'holder')
    waiter = first.start(f'exec holder posix {MOUNT_POINT}/db')
    wait_diagnosis(first, 'A process hangs', rf'posix {MOUNT_POINT}/db.* node2 \(\d+\)')
    holder.kill()
    waiter.kill()

    filesystem.start_shared_writers()
    second.run(f'exec fsfreeze --freeze {MOUNT_POINT}')
    wait_diagnosis(first, HANG, 'node2 has frozen a GFS2 filesystem')
    second.run(f'exec fsfreeze --unfreeze {MOUNT_POINT}')
    wait_healthy()

    lab.disk.hold(3)
    wait_diagnosis(first, HANG, 'node3 gets no response from the shared disk')
    lab.disk.release(3)
    wait_healthy()

    lab.network.block_port(gfs2.DLM_PORT, (3, 1), (3, 2))
    wait_diagnosis(first, HANG, 'node3 does not respond reliably on TCP port 21064')
    lab.network.heal()
    wait_healthy()

    for host in first, second:
        host.put(FENCE_CONF, fence_conf('wrong'), 0o600)
    third.kill()
    wait_diagnosis(first, 'A fence stays pending',
                   'node3 is NOT fenced yet.*Unable to connect/login')
    for host in first, second:
        host.put(FENCE_CONF, fence_conf('secret'), 0o600)
    wait_healthy()
    wait_diagnosis(first, 'A node was fenced or has rebooted',
                   'suspected: no heartbeat.*fence-complete')


def read_recovery_commands(heading):
    return [[command.replace('alpha', 'lab') for command in block]
            for block in guide('troubleshooting/disaster-recovery.rst', heading) if block]


def test_last_node_recovers_from_the_loss_of_quorum(lab):
    start_cluster(lab)
    first = lab.hosts[1]
    for nodeid in 2, 3:
        lab.hosts[nodeid].kill()
    wait_diagnosis(first, 'The cluster is not quorate', r'node2 \(suspect\).* node3 \(suspect\)')
    (remove,), (status,), _ = read_recovery_commands('Recovering from loss of quorum')
    first.run(f'{remove} --yes', 120)
    lab.poll(lambda: 'member, quorate' in first.try_run(status)[1], what='quorum')


def test_documented_commands_recreate_a_lost_configuration(lab):
    cluster, _ = start_cluster(lab)
    first = lab.hosts[1]
    lab.run_on_all(f'rm {CONF} {KEY}')
    for node in cluster:
        node.host.run('exec vcsctl cluster leave --yes lab', 180)
        node.unit.wait()
    _, (delete,), (create,), *_ = read_recovery_commands('All nodes have lost the configuration')
    lab.run_on_all(delete)
    first.run(create)
    files = {path: first.read_bytes(path) for path in (CONF, KEY)}
    for host in lab.hosts.values():
        configuration.install(host, files)
        configuration.start_unit(host)
    configuration.wait_members(first, [1, 2, 3])
