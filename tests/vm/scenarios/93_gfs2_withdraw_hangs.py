# SPDX-License-Identifier: GPL-2.0-only
"""A GFS2 hangs in its withdrawal, and keeps its locks: its node restarts, and the others go on."""

from cluster import Cluster, gfs2

OPTIONS = gfs2.OPTIONS
MEMORY = gfs2.MEMORY
CHECK = ()


def run(lab):
    cluster = Cluster(lab)
    filesystem = gfs2.Filesystem(cluster)
    filesystem.start()
    three = lab.guests[3]
    three.run('echo 0 >/proc/sys/kernel/hung_task_timeout_secs')
    filesystem.write(3, 'own3')
    filesystem.await_writes('own3')

    # The withdrawal waits for gfs2_logd, and gfs2_logd waits for the disk.
    lab.disk.hold(3)
    lab.until(lambda: not three.sh("grep -q '(gfs2_logd.*) D' /proc/[0-9]*/stat")[0], 90,
              'gfs2_logd to wait')
    since = lab.cursor()
    three.expect_exit()
    three.start('echo 1 >/sys/fs/gfs2/lab:gfs/withdraw')
    filesystem.write(1, 'heir', 'own3', count=20)
    lab.wait_for('member-failed, node 3', 1, 'kernel', since, timeout=100)
    assert lab.events.find('gfs: GFS2 hangs in its withdrawal', 3, 'dlmd', since)
    # The lab's power switch answers only when no write of the node is under way.
    lab.disk.release(3)
    cluster.wait_fenced(3, since)

    filesystem.await_writes('heir', 20, since)
    filesystem.all_write([1, 2])
    filesystem.check(2)
    filesystem.unmount(1, 2)
    cluster.leave(1, 2)
