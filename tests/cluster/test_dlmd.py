# SPDX-License-Identifier: GPL-2.0-only
"""vcs-dlmd is reloaded, restarted, killed or stalled while GFS2 is mounted."""

import signal

import pytest

from stack import gfs2, systemd
from stack.cluster import Cluster

pytestmark = pytest.mark.lab(**gfs2.NEEDS)

UNIT = 'vcs-dlmd@lab'
# In seconds. systemd would abandon a stop after twice TimeoutStopSec, and this delay is longer.
UNMOUNT_DELAY = 9


def test_reload_does_not_disturb_writes_mounts_or_recovery(lab):
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start(1, 2)
    filesystem.start_per_node_writers(1)
    gfs2.reload_dlmd(cluster[1])
    filesystem.wait_writes('own1')
    # The new vcs-dlmd must have closed the memfd through which its predecessor passed its state.
    assert 'memfd' not in lab.hosts[1].run('ls -l /proc/$(pidof vcs-dlmd)/fd')
    filesystem.write_on_all([1, 2])

    mount = filesystem.start_mount(3)
    gfs2.reload_dlmd(cluster[2])
    mount.result()
    filesystem.write_on_all()

    since = lab.cursor()
    lab.hosts[3].kill()
    gfs2.reload_dlmd(cluster[1])
    cluster.wait_fenced(3, since)
    filesystem.write_on_all([1, 2])
    filesystem.verify_synced_writes(2)

    filesystem.stop_writers(1)
    unmount = filesystem.start_unmount(1)
    gfs2.reload_dlmd(cluster[1])
    unmount.result()

    # SIGTERM takes effect after the last unmount.
    cluster[2].dlmd.kill(signal.SIGTERM)
    filesystem.write_on_all([2])
    filesystem.unmount(2)
    cluster[2].dlmd.result(30)
    cluster.leave(1, 2)


@pytest.mark.slow
def test_reload_is_acknowledged_although_a_cluster_event_is_pending(lab):
    """The old daemon must report that it is ready, because a hung disk could delay the handover."""
    cluster = Cluster(lab)
    cluster.mkfs()
    cluster.form()
    gfs2.start_dlmd(cluster)
    node, since = cluster[1], lab.cursor()
    node.dlmd.kill(signal.SIGSTOP)
    node.mount()
    node.wait_event('listener', since)
    node.dlmd.kill(signal.SIGHUP)
    node.dlmd.kill(signal.SIGCONT)
    gfs2.wait_dlmd_reloaded(node, since)


def test_node_reboots_if_the_daemon_is_killed(lab):
    """The node must reboot, because its lock state was lost with the killed vcs-dlmd."""
    cluster, host = Cluster(lab), lab.hosts[3]
    # Fill /run, to show that vcs-dlmd stores nothing there. Skip this with corosync, which needs
    # /run.
    if lab.provider.PROVIDER == 'cman':
        host.run('mount -t tmpfs -o size=64k tmpfs /run && ! dd if=/dev/zero of=/run/full')
    filesystem = gfs2.Gfs2(cluster).start()
    filesystem.start_per_node_writers(3)
    host.run('rm -r /run/*')
    gfs2.reload_dlmd(cluster[3])
    filesystem.write_on_all()

    since = lab.cursor()
    host.expect_exit()
    cluster[3].dlmd.kill()
    cluster[3].dlmd.wait()
    status, output = host.try_run(f'exec vcs-dlmd -f {cluster.name}')
    assert status == 1 and 'this node will reboot' in output
    host.wait_exit()
    successor = filesystem.start_takeover_writer(1, 'own3')
    cluster.wait_fenced(3, since)
    successor.result()
    filesystem.write_on_all([1, 2])
    filesystem.verify_synced_writes(2)
    filesystem.finish(1, 2)


@pytest.mark.slow
@pytest.mark.lab(hosts=5)
def test_node_reboots_if_the_daemon_stalls(lab):
    """A stalled vcs-dlmd blocks all POSIX locks and, after a node failure, the whole filesystem."""
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start(journals=5)
    counter = lab.hosts[2].spawn(f'exec counter {gfs2.MOUNT_POINT}/count', 'counter')
    lab.wait_for(r'^\d+$', 2, 'counter')

    since = lab.cursor()
    lab.hosts[1].expect_exit()
    cluster[1].dlmd.kill(signal.SIGSTOP)
    lab.hosts[5].kill()
    lab.hosts[1].wait_exit()
    assert "a listener's client stalled" in lab.hosts[1].console_tail()
    cluster.wait_fenced(5, since)
    cluster.wait_fenced(1, since)
    lab.wait_for(r'^\d+$', 2, 'counter', lab.cursor(), count=11)
    filesystem.write_on_all([2, 3, 4])
    counter.kill()
    counter.wait()
    filesystem.finish(2, 3, 4)


@pytest.mark.slow
# The systemd unit does not depend on the provider, so test only cman.
@pytest.mark.lab(hosts=2, providers=['cman'], software=[systemd.add_systemd])
def test_systemd_restarts_the_daemon_while_mounted(lab):
    """Restarting the unit hands over to the installed binary. Stopping it waits for the unmount."""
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

    # A restart must find the running daemon even if its socket file was deleted. The second pass
    # checks the same for a daemon that was started by a handover.
    for _ in range(2):
        host.run('nsenter --target "$(pidof systemd)" --mount rm -f /run/vcs-dlmd.socket')
        run_systemctl_on_unit('restart')
        assert unit_state() == 'active'
        filesystem.write_on_all()
    # A reload works only if systemd knows the PID of the new main process.
    run_systemctl_on_unit('reload')
    filesystem.write_on_all()

    filesystem.stop_writers()
    run_systemctl_on_unit('stop --no-block')
    lab.sleep(UNMOUNT_DELAY)
    assert unit_state() == 'deactivating'
    filesystem.unmount()
    lab.poll(lambda: unit_state() == 'inactive', 30, 'the unit to stop')
    assert not host.try_run('pidof vcs-dlmd')[1]
    cluster.leave()
