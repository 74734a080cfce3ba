# SPDX-License-Identifier: GPL-2.0-only
"""The switch between all hosts is away for 90 s, and gives its ports back half a minute
apart: with GFS2 mounted and written to, no host restarts, none is fenced, and all write again."""

import time

from cluster import Cluster, gfs2

OPTIONS = gfs2.OPTIONS
MEMORY = gfs2.MEMORY
CHECK = ()
LEFT_OUT = {'userbridge': 'corosync decides who is waited for'}
AWAY = 90
APART = 30


def run(lab):
    cluster = Cluster(lab)
    filesystem = gfs2.Filesystem(cluster)
    filesystem.start()
    filesystem.all_write()

    since = lab.cursor()
    lab.net.partition(*([number] for number in cluster.numbers))
    for node in cluster.some():
        node.event('quorum', since, 60, quorate=False)
    back = []
    for number in cluster.numbers:
        # The time between two ports is what this is about.
        due = time.monotonic() + (APART if back else AWAY)
        lab.until(lambda due=due: time.monotonic() >= due, 2 * AWAY, 'the next port')
        lab.say(f'the port of host {number} is back')
        lab.net.loss({pair: 0 for other in back for pair in ((number, other), (other, number))})
        back.append(number)
    for node in cluster.some():
        node.event('quorum', since, 60, quorate=True)

    filesystem.all_write()
    for node in cluster.some():
        assert node.members() == cluster.numbers, node.members()
        assert not node.events('node-failed', since)
    assert not lab.events.find(r'off \d', source='power', since=since)
    filesystem.end_writers()
    # Where a connection still stood still, the DLM would wait for three minutes.
    filesystem.unmount(within=100)
    cluster.leave()
