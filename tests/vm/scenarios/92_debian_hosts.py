# SPDX-License-Identifier: GPL-2.0-only
"""Debian, by hosts.rst: three hosts become four and three again, the key and an address change.
GFS2 stays mounted and written, and no host restarts."""

import contextlib
import itertools

from cluster import debian, gfs2
from vmlib.paths import BUILD

DEBIAN = True
NODES = 4
MEMORY = 768
OPTIONS = {'disk_size': 512 << 20}
LEFT_OUT = {'userbridge': 'the README is for the provider in the kernel'}
CHECK = ()
THREE = 1, 2, 3
STEADY = 1, 2
# A node keeps the locks of its own file, so only the other writers notice when the DLM stops.
FILES = {'its own file': '/srv/of{}', 'a shared file': '-s /srv/shared'}
PAUSE_MS = 250
GOAL_S = 1
UNITS = 'vcs-dlmd@alpha vcs@alpha'


@contextlib.contextmanager
def written(lab, what):
    """The writers go on through it; says how long one of them waited, and for what."""
    def lines(file, node, since):
        return lab.events.find('^safe ', node, file, since)

    def await_lines():
        since = lab.cursor()
        lab.until(lambda: all(lines(file, node, since) for file in FILES for node in STEADY), 120,
                  'the writers')

    begin = lab.cursor()
    await_lines()
    yield
    await_lines()
    for file in FILES:
        gap, start = max((after.time - before.time, before.time) for node in STEADY
                         for before, after in itertools.pairwise(lines(file, node, begin)))
        wait = gap - PAUSE_MS / 1000
        print(f'{what}: the slowest line in {file} took {wait:.2f} s', flush=True)
        if wait <= GOAL_S or lab.machine.kernel.debug:
            continue
        for event in lab.events.find('', since=begin):
            if 0 <= event.time - start <= gap:
                print(f'    {event.time - start:.2f} {event.guest} {event.source}: {event.text}')


def run(lab):
    one, three, four = lab.guests[1], lab.guests[3], lab.guests[4]
    for guest in lab.guests.values():
        guest.allow(gfs2.KNOWN)
    debian.prepare(lab)
    (make,), mount = debian.join(lab, THREE)
    debian.typed(one, make)
    debian.typed_on_each(lab, mount, THREE)
    for node in STEADY:
        lab.guests[node].put('/root/lines', (BUILD / 'lines').read_bytes(), 0o700)
        for file, path in FILES.items():
            lab.guests[node].spawn(f'exec /root/lines {path.format(node)} of{node} {PAUSE_MS}', file)

    with written(lab, 'nothing changes'):
        lab.until(lambda: len(lab.events.find('^safe ', 1, 'its own file')) > 50, 300, '50 lines')

    (add,), enable = debian.guide('hosts.rst', 'A fourth host')
    one.run("printf '[node 4]\\noption.rack = 4\\n' >>/etc/vcs/fence.conf")
    with written(lab, 'vcsctl add'):
        said = debian.typed(one, add)
    assert all(command in said for command in enable), said
    with written(lab, 'the fourth host joins'):
        for command in enable:
            debian.typed(one, command)
    with written(lab, 'it mounts'):
        debian.typed_on_each(lab, mount, [4])
        four.run('echo four >/srv/four && sync /srv/four', 120)
    lab.each('grep "option.rack = 4" /etc/vcs/fence.conf && grep node4 /etc/vcs/alpha.conf')

    (remove,), = debian.guide('hosts.rst', 'A host less')
    with written(lab, 'it unmounts'):
        four.run('umount /srv', 120)
    with written(lab, 'vcsctl remove'):
        debian.typed(one, remove)
    lab.each('! grep "node 4" /etc/vcs/fence.conf /etc/vcs/alpha.conf', THREE)

    (address, key, _), = debian.guide('hosts.rst', 'Another address, key or fence device')
    old = one.get('/etc/vcs/alpha.key')
    with written(lab, 'vcsctl key'):
        debian.typed(one, key)
    keys = set(lab.each('cat /etc/vcs/alpha.key', THREE).values())
    assert len(keys) == 1 and old not in keys

    with written(lab, 'vcsctl set, and node 3 moves'):
        debian.typed(one, address)
        three.run(f'umount /srv && systemctl stop {UNITS}', 300)
        three.run('ip address del 10.77.0.3/24 dev eth0 && ip address add 10.77.0.33/24 dev eth0')
        three.run(f'systemctl start {UNITS} && mount /srv', 300)
    assert '10.77.0.33 ' in one.run('vcsctl nodes')
    assert three.run('cat /srv/four') == 'four'
    assert not lab.events.find('^off', source='power')
    assert not lab.events.find('member-failed', source='kernel')
