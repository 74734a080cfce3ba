# SPDX-License-Identifier: GPL-2.0-only
"""vcs-dlmd admits mounts, and its daemon is only advisory (safety.rst, D1)."""

import re
import signal

import pytest

from stack import gfs2, systemd
from stack.cluster import Cluster

pytestmark = pytest.mark.lab(**gfs2.NEEDS)

UNIT = 'vcs-dlmd@lab'


def wait_nodes_without_dlmd(node, nodeids):
    node.lab.poll(lambda: sorted(node.query('status')['nodes_without_dlmd']) == nodeids, 7,
                  f'{node.host.name} to miss vcs-dlmd on {nodeids}')


def time_mount_lock_and_recovery(filesystem):
    """Return the durations of a mount, of POSIX locks, and of the recovery from a failure."""
    cluster, lab = filesystem.cluster, filesystem.lab
    times = [lab.now()]
    filesystem.mount(3)
    times.append(lab.now())
    for host in lab.hosts.values():
        host.run(f'exec lines -p {gfs2.MOUNT_POINT}/posix {host.nodeid} 0 3')
    times.append(lab.now())
    filesystem.create_file_only_in_journal(3)
    lab.hosts[3].kill()
    lab.hosts[1].run(f'exec cat {gfs2.MOUNT_POINT}/of3/last')
    times.append(lab.now())
    filesystem.verify_synced_writes(2)
    lab.hosts[1].run(f'exec rm -r {gfs2.MOUNT_POINT}/of3')
    filesystem.writers.clear()
    cluster.wait_members([1, 2], on=[1, 2])
    return [after - before for before, after in zip(times, times[1:])]


@pytest.mark.lab(portable=False)
@pytest.mark.parametrize('name', ['SIGSTOP', pytest.param('SIGKILL', marks=pytest.mark.slow)])
def test_dead_or_hung_daemons_delay_nothing_and_evict_nobody(lab, name):
    cluster = Cluster(lab, options='callback_timeout=2,timeout_policy=fence')
    filesystem = gfs2.Gfs2(cluster).start(1, 2)
    usual = time_mount_lock_and_recovery(filesystem)
    filesystem.rejoin(3, mount=False)

    since = lab.cursor()
    for node in cluster:
        node.dlmd.kill(signal.Signals[name])
    for time, limit in zip(time_mount_lock_and_recovery(filesystem), usual):
        assert time < limit + 0.3, usual

    wait_nodes_without_dlmd(cluster[1], [1, 2])
    status, text = cluster[1].vcsctl('status')
    assert status == 0 and re.search('warning +vcs-dlmd is NOT running.*waiting for +nothing',
                                     text, re.S), text
    assert 'vcs_nodes_without_dlmd{cluster="lab"} 2\n' in cluster[1].vcsctl('metrics')[1]
    lab.sleep(10)
    filesystem.write_on_all([1, 2])
    assert not lab.events.find('^off [12]', source='power', since=since)
    filesystem.finish(1, 2)


def test_new_daemon_knows_the_reports_at_once(lab):
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start()
    assert 'already running' in lab.hosts[1].try_run('exec vcs-dlmd -f lab')[1]
    cluster[1].dlmd.kill()
    wait_nodes_without_dlmd(cluster[3], [1])
    assert 'serves another cluster' in lab.hosts[1].try_run('exec vcs-dlmd -f other')[1]

    lab.hosts[2].run(f'exec fsfreeze --freeze {gfs2.MOUNT_POINT}')
    gfs2.wait_fault_reported(cluster.select([2, 3]), 'frozen:2', lab.now() + 5)
    gfs2.start_dlmd(cluster, 1)
    gfs2.wait_fault_reported([cluster[1]], 'frozen:2', lab.now() + 0.3)
    wait_nodes_without_dlmd(cluster[3], [])

    # The report of a hung daemon does not outlast the fault for long.
    cluster[2].dlmd.kill(signal.SIGSTOP)
    lab.hosts[2].run(f'exec fsfreeze --unfreeze {gfs2.MOUNT_POINT}')
    for node in cluster:
        gfs2.wait_reported(node, 'status', 'waiting for +nothing', 7)
    filesystem.finish()


def test_reload_executes_the_installed_program_while_mounted(lab):
    cluster, host = Cluster(lab), lab.hosts[1]
    filesystem = gfs2.Gfs2(cluster).start(1, 2)
    filesystem.start_per_node_writers(1)
    host.run('cd /usr/sbin && cp vcs-dlmd new && mv new vcs-dlmd')
    assert 'deleted' in host.run('readlink /proc/$(pidof vcs-dlmd)/exe')
    gfs2.reload_dlmd(cluster[1])
    assert host.run('readlink /proc/$(pidof vcs-dlmd)/exe') == '/usr/sbin/vcs-dlmd'
    filesystem.wait_writes('own1')

    cluster[2].dlmd.kill(signal.SIGTERM)
    cluster[2].dlmd.result(1)
    filesystem.write_on_all([1, 2])

    # The daemon survives a reload of the module, and assigns the cluster again.
    since = lab.cursor()
    lab.hosts[3].run('rmmod vcs_dlm && modprobe vcs_dlm')
    lab.wait_for('filesystems can be mounted', 3, 'dlmd', since)
    assert lab.hosts[3].read('/sys/module/vcs_dlm/parameters/cluster').strip() == 'lab'
    for text in '', r'a\nb', 'a' * 900:
        status = lab.hosts[3].try_run(f"printf '{text}' >/proc/fs/vcs_dlm/report")[0]
        assert bool(status) == bool(text)
    filesystem.finish(1, 2)


@pytest.mark.lab(hosts=2, providers=['cman'])
def test_mount_waits_while_the_node_is_joining(lab):
    cluster, host = Cluster(lab), lab.hosts[1]
    filesystem = gfs2.Gfs2(cluster)
    gfs2.load_modules(host)
    filesystem.mkfs()
    filesystem.assert_mount_fails(1, 'not a member of the cluster "lab"')

    def start_waiting_mount():
        since = lab.cursor()
        mount = filesystem.start_mount(1)
        lab.wait_for('the mount is waiting for this node to join', 1, 'kernel', since)
        return mount

    def join(nodeid):
        lab.hosts[nodeid].run(f'exec vcsctl cluster join lab --no-wait -o nodeid={nodeid},'
                              'peers=1@10.77.0.1+2@10.77.0.2,auth=none')

    lab.run_on_all('exec modprobe vcs_cman')
    join(1)
    start_waiting_mount().kill()
    lab.poll(lambda: host.try_run('pidof vcs-dlmd')[0], 2, 'the admission to end')

    mount = start_waiting_mount()
    host.run('exec vcsctl cluster leave lab')
    assert mount.wait(2)

    join(1)
    mount = start_waiting_mount()
    join(2)
    mount.result()
    filesystem.write_on_all([1])


@pytest.mark.slow
# The systemd unit does not depend on the provider, so test only cman.
@pytest.mark.lab(hosts=2, providers=['cman'], software=[systemd.add_systemd])
def test_systemd_restarts_the_daemon_while_mounted(lab):
    cluster, host = Cluster(lab), lab.hosts[1]

    def unit_state():
        return systemd.systemctl(host, f'is-active {UNIT}')[1]

    def run_systemctl_on_unit(arguments):
        status, output = systemd.systemctl(host, f'{arguments} {UNIT}')
        assert status == 0, output

    filesystem = gfs2.Gfs2(cluster).start(2)
    cluster[1].dlmd.kill()
    cluster[1].dlmd.wait()
    systemd.boot(host)
    lab.poll(lambda: systemd.systemctl(host, 'is-system-running')[1] in ('running', 'degraded'),
             60, 'systemd to start')
    run_systemctl_on_unit('start --no-block')
    lab.poll(lambda: unit_state() == 'active', 60, 'the unit to start')
    filesystem.mount(1)
    filesystem.start_per_node_writers(1)

    for command in 'restart', 'reload':
        run_systemctl_on_unit(command)
        assert unit_state() == 'active'
        filesystem.write_on_all()

    old = host.run('pidof vcs-dlmd')
    host.run(f'kill -KILL {old}')
    lab.poll(lambda: host.try_run('pidof vcs-dlmd')[1] not in ('', old), 3, 'a new daemon')
    filesystem.write_on_all()

    run_systemctl_on_unit('stop')
    assert unit_state() == 'inactive'
    filesystem.write_on_all()
    filesystem.finish()
