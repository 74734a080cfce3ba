# SPDX-License-Identifier: GPL-2.0-only
"""Three nodes become four and three again by reloads of corosync's nodelist.
All go on writing, a daemon is replaced, and nobody is fenced."""

from cluster import Cluster

NODES = 4
LEFT_OUT = {'cman': 'it has no nodelist of corosync'}
CHECK = ()

THREE, FOUR = [1, 2, 3], [1, 2, 3, 4]


def reload(cluster, on, nodelist):
    """Each corosync in the ring reads its own file."""
    for node in cluster.some(on):
        node.nodelist = nodelist
        node.write_conf()
    cluster[1].guest.run('corosync-cfgtool -R')


def follows(lab, cluster, table, votes, since):
    for node in cluster.some(THREE):
        lab.wait_for(f'has stored table {table} of', node.number, 'corosyncd',
                     since, timeout=60)
        assert node.sysfs('expected_votes') == str(votes)
    cluster.survivors_write(*THREE)


def run(lab):
    cluster = Cluster(lab)
    for node in cluster.some(THREE):
        node.nodelist = THREE
    cluster.format()
    cluster.prepare(*THREE)
    cluster.join(*THREE)
    cluster.mount(*THREE)

    start = lab.cursor()
    reload(cluster, [1, 2], FOUR)
    lab.wait_for('waits for node 3 to load', 1, 'corosyncd', start)
    assert cluster[1].sysfs('expected_votes') == '3'
    reload(cluster, [3], FOUR)
    follows(lab, cluster, 2, 4, start)
    cluster.back(4)
    cluster.wait_members(FOUR)

    since = lab.cursor()
    cluster[2].kill_daemon()
    cluster[2].start_daemon()
    cluster[2].event('state', since, state='member')
    cluster.survivors_write()

    # With its file, this time.
    cluster.unmount(4)
    cluster.leave(4)
    cluster.join(4)
    lab.wait_for('begins with table 2', 4, 'corosyncd', since)

    cluster.leave(4)
    cluster[4].stop_membership()
    reload(cluster, THREE, THREE)
    follows(lab, cluster, 6, 3, since)
    assert not lab.events.find('off', None, 'power', start)

    # Two of three are enough again.
    since = lab.cursor()
    lab.guests[3].kill()
    cluster.wait_recovered(3, since)
    cluster.survivors_write(1, 2)
    cluster.finish(1, 2)
