# SPDX-License-Identifier: GPL-2.0-only
"""The shipped units under a real systemd."""

import pytest

import support
from lab import initramfs
from stack import configuration, gfs2, realtime, systemd
from stack.cluster import Cluster
from stack.configuration import CONF, KEY

NEEDS_ALL_DAEMONS = gfs2.NEEDS | {'software': [
    *gfs2.NEEDS['software'], systemd.add_systemd, initramfs.project_programs('vcs-guestd')]}
# Node 1 has quorum on its own.
CLUSTER_CONF = '''\
[cluster]
join_wait = 3600
fence = manual
[node 1]
address = 10.77.0.1
votes = 2
[node 2]
address = 10.77.0.2
'''


def wait_for_unit_state(host, state, status):
    """Return the properties of vcs@lab once it has this state and status text."""
    def unit_has_state():
        lines = systemd.systemctl(host, 'show -p ActiveState,StatusText,NRestarts vcs@lab')[1]
        unit = dict(line.partition('=')[::2] for line in lines.splitlines())
        return unit.get('ActiveState') == state and status in unit['StatusText'] and unit
    return host.lab.poll(unit_has_state, 60, f'vcs@lab to be {state} with the status "{status}"')


# Only cman: with userbridge, the nodelist belongs to corosync.
@pytest.mark.slow
@pytest.mark.lab(hosts=2, providers=['cman'], software=[systemd.add_systemd])
def test_unit_state_follows_the_membership(lab):
    first, second = lab.hosts.values()
    first.put(CONF, CLUSTER_CONF)
    first.run('exec vcsctl cluster create lab')
    configuration.install(second, {CONF: CLUSTER_CONF.replace('fence = manual', 'colour = red'),
                                   KEY: first.read_bytes(KEY)})
    second.run('exec systemctl enable vcs@lab vcs-leave')
    init = systemd.boot(second)
    wait_for_unit_state(second, 'failed', 'lab.conf:3: ')

    second.put(CONF, CLUSTER_CONF)
    systemd.systemctl(second, 'start --no-block vcs@lab')
    wait_for_unit_state(second, 'activating', 'missing: node 1')
    first.run('exec vcsctl cluster up lab --no-wait')
    wait_for_unit_state(second, 'active', 'member, quorate')

    # After an eviction the unit restarts and joins again.
    since = lab.cursor()
    lab.network.partition([1], [2])
    lab.wait_for('member-failed, node 2', 1, 'kernel', since)
    lab.network.heal()
    wait_for_unit_state(second, 'activating', 'this node is no longer a member')
    # Ignore a failure of this command: node 2 needs no fence if it has already reported that it has
    # no consumers.
    first.try_run('exec vcsctl fence confirm lab 2 --yes')
    assert wait_for_unit_state(second, 'active', 'member, quorate')['NRestarts'] != '0'

    since = lab.cursor()
    systemd.systemctl(second, 'poweroff')
    lab.wait_for('member-left, node 2', 1, 'kernel', since)
    init.wait()


def add_mount_programs(archive):
    """Add what systemd and vcs-unmount.service need to mount and unmount."""
    root = initramfs.package_root('systemd')
    generator = next(root.glob('**/system-generators/systemd-fstab-generator'))
    archive.add_program(generator, f'{systemd.HOME}/system-generators/{generator.name}', root)
    initramfs.packaged_programs('unmount', 'mount', 'umount', 'findmnt', 'fuser')(archive)
    for program in 'mount', 'umount':
        archive.add_link(f'usr/bin/{program}', f'../sbin/{program}')
    archive.copy('usr/share/vcs/unmount-gfs2', support.TOP / 'packaging/systemd/unmount-gfs2')


# Like vcs-guestd, this service is ordered only after remote-fs.target, and is slow to stop. It
# avoids WorkingDirectory=, from which systemd would derive an ordering after the mount.
SLOW_SERVICE = f'''\
[Unit]
After=remote-fs.target vcs-dlmd@lab.service
[Service]
ExecStart=/bin/sh -c 'cd {gfs2.MOUNT_POINT} && exec sleep 1000'
ExecStop=/bin/sh -c 'sleep 60; echo stopped >/proc/$$MAINPID/cwd/result'
'''
# This service has no file open, but needs the filesystem when it stops.
IDLE_SERVICE = f'''\
[Unit]
RequiresMountsFor={gfs2.MOUNT_POINT}
[Service]
ExecStart=/bin/sleep 1000
ExecStop=/bin/sh -c 'sleep 60; echo stopped >{gfs2.MOUNT_POINT}/result'
'''
# This service leaves a process behind that ignores SIGTERM.
LEAKING_SERVICE = f'''\
[Service]
WorkingDirectory={gfs2.MOUNT_POINT}
KillMode=process
ExecStart=/bin/sh -c '(trap "" TERM; echo stopped >result; exec sleep 1000) & wait'
'''
ORDERED = '_netdev,x-systemd.after=vcs-dlmd@lab.service'
# {name: (options in fstab, or None for a mount by hand; the service that uses the filesystem)}
SHUTDOWNS = {
    'documented': (ORDERED, SLOW_SERVICE),
    'nofail': (f'{ORDERED},nofail', SLOW_SERVICE),
    'noauto': ('noauto,nofail', SLOW_SERVICE),
    'automount': ('nofail,x-systemd.automount', SLOW_SERVICE),
    'no-netdev': ('nofail', SLOW_SERVICE),
    'by-hand': (None, LEAKING_SERVICE),
    'by-hand-idle': (None, IDLE_SERVICE),
    'leaked-process': (ORDERED, LEAKING_SERVICE),
}


@pytest.mark.slow
@pytest.mark.lab(hosts=2, providers=['cman'], **gfs2.NEEDS | {'software': [
    *gfs2.NEEDS['software'], systemd.add_systemd, add_mount_programs]})
@pytest.mark.parametrize('case', SHUTDOWNS)
def test_shutdown_unmounts_gfs2_and_leaves(lab, case):
    options, service = SHUTDOWNS[case]
    first, second = lab.hosts.values()
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster)
    first.put(CONF, CLUSTER_CONF)
    first.run('exec vcsctl cluster create lab')
    configuration.install(second, {CONF: CLUSTER_CONF, KEY: first.read_bytes(KEY)})
    first.run('exec vcsctl cluster up lab --no-wait')
    # Without udev, systemd would wait forever for a device in /dev.
    second.run(f'mkdir -p {gfs2.MOUNT_POINT}; cp -aL /dev/shared /disk; : >/etc/fstab; '
               'systemctl enable vcs-dlmd@lab vcs-leave')
    second.put('/etc/systemd/system/user.service', service)
    gfs2.load_modules(second)
    init = systemd.boot(second)
    wait_for_unit_state(second, 'active', 'member, quorate')
    gfs2.start_dlmd(cluster, 1)
    filesystem.mkfs(journals=2)
    filesystem.mount(1)

    # Look the PID up once: a service that has not reached exec() has the same name.
    pid = min(map(int, second.run('exec pidof systemd').split()))

    def run_in_namespace(command):
        second.run(f'exec nsenter --target {pid} --pid --mount sh -ec "{command}"')

    if options:
        second.put('/etc/fstab', f'/disk {gfs2.MOUNT_POINT} gfs2 {options} 0 0\n')
        unit = 'automount' if 'automount' in options else 'mount'
        run_in_namespace(f'systemctl daemon-reload; systemctl start mnt-gfs2.{unit}')
    else:
        run_in_namespace(f'mount -t gfs2 /disk {gfs2.MOUNT_POINT}')
    run_in_namespace(f'cd {gfs2.MOUNT_POINT}; cd /; systemctl start remote-fs.target user')
    # Outside a shutdown, the unit must leave the filesystem alone.
    run_in_namespace('systemctl try-restart vcs-unmount')
    gfs2.wait_reported(cluster[1], 'listener list', '(?m)dlm:gfs .*running .*2$')

    since = lab.cursor()
    run_in_namespace('systemctl poweroff || true')
    init.wait(600)
    lab.wait_for('member-left, node 2', 1, 'kernel', since, timeout=1)
    assert first.read(f'{gfs2.MOUNT_POINT}/result') == 'stopped'


def move_daemons_to_systemd(node):
    """Replace the lab's daemon processes with systemd units, and start the remaining units."""
    host, units = node.host, 'vcs-fenced vcs-dlmd@lab vcs-guestd@lab'
    node.fenced.kill()
    node.fenced.wait()
    if node.PROVIDER == 'userbridge':
        node.kill_daemon()
        units += ' vcs-corosyncd'
    # The lab has already joined this node to the cluster, so vcs@lab must not start.
    host.run('exec systemctl mask vcs@lab')
    gfs2.load_modules(host)
    systemd.boot(host)
    node.lab.poll(lambda: systemd.systemctl(host, f'start {units}')[0] == 0, 90, units)


@pytest.mark.slow
@pytest.mark.lab(providers=['cman'], portable=False, **NEEDS_ALL_DAEMONS)
def test_dlmd_unit_can_fail_and_restart_while_gfs2_is_in_use(lab):
    cluster = Cluster(lab)
    host = cluster[3].host
    filesystem = gfs2.Gfs2(cluster)
    cluster.form()
    gfs2.start_dlmd(cluster, 1, 2)
    move_daemons_to_systemd(cluster[3])
    filesystem.mkfs()
    filesystem.mount()
    filesystem.start_shared_writers()

    def find_daemon():
        """Return the PID of the running unit's oldest process, or None."""
        pids = host.try_run('exec pidof vcs-dlmd')[1].split()
        is_active = not systemd.systemctl(host, 'is-active vcs-dlmd@lab')[0]
        return min(map(int, pids), default=None) if is_active else None

    start_time = lab.now()
    # WatchdogSec ends a hang.
    for signal, timeout in ('KILL', 3), ('TERM', 3), ('STOP', 60):
        old = find_daemon()
        host.run(f'kill -{signal} {old}')
        lab.poll(lambda: find_daemon() not in (None, old), timeout,
                 f'a new daemon after SIG{signal}', max_interval=1)
    for action in 'reload', 'restart', 'stop':
        assert find_daemon()
        assert systemd.systemctl(host, f'{action} vcs-dlmd@lab')[0] == 0
        lab.sleep(2)
    assert host.try_run('exec pidof vcs-dlmd')[0]
    lab.sleep(15)
    assert lab.meets_time_limit(filesystem.longest_stall('sharer3', start_time), 1)
    filesystem.stop_writers()
    filesystem.verify_synced_writes(1)


@pytest.mark.slow
@pytest.mark.lab(hosts=2, mode='realtime', **NEEDS_ALL_DAEMONS)
def test_node_and_its_daemons_survive_real_time_load(lab):
    # The peer has quorum on its own, so it would evict a starved victim.
    cluster = Cluster(lab, votes={1: 2}, detection='default')
    peer, victim = cluster
    filesystem = gfs2.Gfs2(cluster)
    cluster.form()
    gfs2.start_dlmd(cluster, peer.nodeid)
    move_daemons_to_systemd(victim)
    filesystem.mkfs()
    filesystem.mount()

    def apply_load(load, seconds):
        return realtime.apply_load(lab, victim.host, peer.host,
                                   f'{gfs2.MOUNT_POINT}/shared', load, seconds)

    assert apply_load('default throttling', 20) == 'stays'
    # Test the unthrottled load only with cman, because it would starve corosync.
    if victim.PROVIDER == 'cman':
        assert apply_load('no throttling', 11) == 'stays'
