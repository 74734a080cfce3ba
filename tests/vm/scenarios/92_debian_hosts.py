# SPDX-License-Identifier: GPL-2.0-only
"""Debian, by hosts.rst: three hosts become four and three again, the key and an address change.
GFS2 stays mounted and written, and no host restarts."""

import contextlib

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
UNITS = 'vcs-dlmd@alpha vcs@alpha'


@contextlib.contextmanager
def written(lab, what):
    """The writers go on through it; says how long one of them waited."""
    def lines(node, since):
        return lab.events.find('^safe ', node, 'writer', since)

    def await_lines():
        since = lab.cursor()
        lab.until(lambda: all(lines(node, since) for node in STEADY), 120, 'the writers')

    begin = lab.cursor()
    await_lines()
    yield
    await_lines()
    times = [[line.time for line in lines(node, begin)] for node in STEADY]
    longest = max(after - before for each in times for before, after in zip(each, each[1:]))
    print(f'{what}: {longest:.2f} s between two synced lines at most', flush=True)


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
        lab.guests[node].spawn(f'exec /root/lines /srv/of{node} of{node} 100', 'writer')

    with written(lab, 'nothing changes'):
        lab.until(lambda: len(lab.events.find('^safe ', 1, 'writer')) > 100, 300, '100 lines')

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
