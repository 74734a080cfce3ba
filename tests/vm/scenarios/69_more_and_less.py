# SPDX-License-Identifier: GPL-2.0-only
"""GFS2 stays mounted and written while a fourth host gets a journal, comes in and dies. Then two of
the three are gone for good, and the last one goes on: Documentation/hosts.rst."""

from cluster import Cluster, gfs2

NODES = 4
OPTIONS = gfs2.OPTIONS
MEMORY = gfs2.MEMORY
LEFT_OUT = {'userbridge': 'the table is a file of corosync'}
CHECK = ()


def start(cluster, source, *numbers):
    for node in cluster.some(numbers):
        for name in source.run('ls /etc/vcs/lab.*').split():
            node.guest.put(name, bytes.fromhex(source.run(f'xxd -p {name}')), 0o600)
        node.guest.spawn('exec vcsctl up --stay lab', 'unit')


def run(lab):
    cluster = Cluster(lab)
    filesystem = gfs2.Filesystem(cluster)
    one = lab.guests[1]
    cluster.prepare()
    one.run('vcsctl create lab ' + ' '.join(f'node{n}={lab.guests[n].address}' for n in (1, 2, 3)))
    start(cluster, one, 1, 2, 3)
    cluster.wait_members([1, 2, 3])
    filesystem.start_dlmd(1, 2, 3)
    filesystem.make()
    filesystem.mount(1, 2, 3)
    for number in 1, 2, 3:
        filesystem.write(number, f'steady{number}', pause=200)

    add = f'vcsctl add lab node4={lab.guests[4].address} 2>&1'
    assert 'journal' in one.run(add, 200)
    assert 'journal' not in lab.guests[2].run(add, 200)
    start(cluster, one, 4)
    cluster.wait_members([1, 2, 3, 4])
    filesystem.start_dlmd(4)
    filesystem.mount(4)
    filesystem.all_write()

    since = lab.cursor()
    filesystem.leave_in_journal(4)
    lab.guests[4].kill()
    cluster.wait_fenced(4, since)
    one.run('vcsctl remove lab node4 && vcsctl key lab')
    filesystem.all_write([1, 2, 3])

    for number in 2, 3:
        lab.guests[number].kill()
    lab.until(lambda: 'NOT quorate' in one.sh('vcsctl status')[1], what='node 1 to be alone')
    for number in 2, 3:
        lab.disk.mark(f'off {number} by 1')
    one.run('vcsctl remove lab node2 node3 --off --yes')
    filesystem.all_write([1])
    filesystem.check(1)
    filesystem.end_writers(1)
    filesystem.unmount(1)
    cluster.leave(1)
