# SPDX-License-Identifier: GPL-2.0-only
"""Debian on three machines, by the README: GFS2 is mounted at boot, and unmounted before a node
leaves; at the end nothing of the packages is left."""

import time

from cluster import debian, gfs2

DEBIAN = True
MEMORY = 768
OPTIONS = {'disk_size': 512 << 20}
LEFT_OUT = {'userbridge': 'the README is for the provider in the kernel'}
CHECK = ()
EXPORTER = '/var/lib/prometheus/node-exporter'
WRITTEN = '/srv/written'


def write(lab, nodes, text):
    for node in nodes:
        lab.guests[node].run(f'echo {text} {node} >>{WRITTEN} && sync {WRITTEN}', 120)


def trials(lab):
    """Of a fence on the storage, and of a power switch. Nobody types anything on node 3."""
    one, three = lab.guests[1], lab.guests[3]
    command = 'vcsctl fence 3 --trial --yes'
    since = lab.cursor()
    one.run('echo "cuts = storage" >>/etc/vcs/fence.conf')
    lab.power.set_mode('storage', target=3)
    three.allow('I/O error')
    trial = one.spawn(f'exec {command} 2>&1', 'trial')
    lab.wait_for('node 3 can no longer write, and no other', 1, 'trial', timeout=300)
    lab.disk.allow(3)
    assert not trial.wait(120)

    one.run('sed -i /^cuts/d /etc/vcs/fence.conf')
    lab.power.set_mode('normal')
    one.run(command, 600)
    three.wait_up()
    debian.prepare(lab, 3)
    three.run('mountpoint /srv')
    assert not lab.events.find('member-failed', source='kernel', since=since)


def run(lab):
    for guest in lab.guests.values():
        guest.allow(gfs2.KNOWN)
    debian.prepare(lab)
    begin = time.monotonic()
    (make,), mount = debian.join(lab)
    debian.typed(lab.guests[1], make)
    debian.typed_on_each(lab, mount)
    lab.say(f'from apt-get to a mounted filesystem: {time.monotonic() - begin:.0f} s')
    write(lab, lab.nodes, 'mounted')

    lab.guests[1].run(f'mkdir -p {EXPORTER} && systemctl start vcs-metrics.timer')
    lab.until(lambda: not lab.guests[1].sh(f'grep alpha {EXPORTER}/vcs.prom')[0], 120, 'metrics')
    lab.guests[1].run(f'systemctl stop vcs-metrics.timer && rm -r {EXPORTER}')
    said = lab.guests[1].sh('vcsctl check', 120)[1]
    assert 'both ways' in said, said

    # One is shut down: it unmounts and leaves, and is not fenced; not even when somebody has tried
    # to leave before it had unmounted.
    lab.guests[3].sh('systemctl stop vcs@alpha', 120)
    since = lab.cursor()
    lab.guests[3].expect_exit()
    lab.guests[3].start('systemctl poweroff')
    lab.wait_for('member-left, node 3', node=1, source='kernel', since=since, timeout=120)
    lab.guests[3].wait_exit(120)
    write(lab, [1, 2], 'without')
    assert not lab.events.find('^off', source='power')

    # The power fails. The first one that is back waits for the others, and people can log in there.
    lab.guests[1].run('sync')
    lab.guests[2].run('sync')
    for guest in lab.guests.values():
        if guest.state == 'up':
            guest.kill()
    lab.start(1)
    lab.until(lambda: not lab.guests[1].sh('systemctl is-active getty.target')[0], 120,
              'logins on node 1')
    assert lab.guests[1].sh('systemctl is-active vcs@alpha')[1] == 'activating'

    # Then all is mounted again without a word.
    lab.start(2, 3)
    debian.prepare(lab)
    lab.each('mountpoint -q /srv || '
             '{ systemctl --no-pager status srv.mount vcs-dlmd@alpha; exit 1; }')
    write(lab, lab.nodes, 'again')
    lines = lab.guests[2].run(f'cat {WRITTEN}').splitlines()
    assert len(lines) == 8, lines

    trials(lab)

    # The power fails again, and the third one is broken. Nobody types anything.
    for guest in lab.guests.values():
        guest.run('sync')
        guest.kill()
    lab.start(1, 2)
    lab.until(lambda: all(not lab.guests[node].sh('mountpoint -q /srv')[0] for node in (1, 2)),
              400, '/srv to be mounted on nodes 1 and 2')
    write(lab, [1, 2], 'two')
    lab.start(3)
    debian.prepare(lab)

    # A package that is needed stays, and says why; then all of them go.
    purge = 'apt-get purge vcs-dlmd vcs-tools vcs-dkms'
    status, said = lab.guests[3].sh(f'yes | {purge} 2>&1', 300)
    assert status and 'unmount GFS2' in said, said
    lab.guests[3].run('umount /srv', 120)
    debian.typed(lab.guests[3], purge, 600)
    lab.guests[3].run('! ls -d /etc/vcs /sys/cluster/alpha /etc/systemd/system/*.wants/vcs*')
    write(lab, [1, 2], 'still')

    # The filesystem has the name of its cluster, and can be given another one.
    (move,), = debian.guide('gfs2.rst', 'Moving from corosync and dlm_controld')
    lab.each('umount /srv', [1, 2], 120)
    debian.typed(lab.guests[1], move.replace('alpha', 'another'))
    assert lab.guests[1].sh('mount /srv', 120)[0]
    debian.typed(lab.guests[1], move)
    # While udev reads the disk, closing it does not write it.
    lab.guests[1].run('sync')
    lab.each('mount /srv', [1, 2], 120)
    write(lab, [1, 2], 'moved')
