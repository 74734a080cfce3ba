# SPDX-License-Identifier: GPL-2.0-only
"""A node dies whose journal GFS2 of the others does not know: a spectator has none, and another
node has one that was added after they had mounted. Or its filesystem withdraws."""

from cluster import Cluster, gfs2

OPTIONS = gfs2.OPTIONS
MEMORY = gfs2.MEMORY
CHECK = ()


def dies_and_returns(lab, filesystem, others):
    cluster = filesystem.cluster
    since = lab.cursor()
    lab.guests[3].kill()
    cluster.wait_fenced(3, since)
    filesystem.all_write(others)
    filesystem.check(others[0])
    cluster.back(3, mount=False)
    filesystem.start_dlmd(3)


def run(lab):
    cluster = Cluster(lab, extra='reboot_fences=1')
    filesystem = gfs2.Filesystem(cluster)
    cluster.prepare()
    cluster.join()
    cluster.wait_members(cluster.numbers)
    filesystem.start_dlmd()
    filesystem.make(journals=2)
    filesystem.mount(1, 2)

    # Node 1 mounts anew, and never sees more members than journals.
    lab.guests[3].run(f'mkdir -p {gfs2.MOUNTED}; '
                      f'mount -t gfs2 -o spectator {filesystem.device} {gfs2.MOUNTED}', 120)
    filesystem.unmount(2, 1)
    filesystem.mount(1)
    dies_and_returns(lab, filesystem, [1])

    filesystem.mount(2)
    assert filesystem.begin_mount(3).wait(120)
    lab.wait_for('Too many users', 3, 'mount')
    lab.guests[1].run(f'gfs2_jadd -j 1 -J 32 {gfs2.MOUNTED}', 120)
    filesystem.mount(3)
    filesystem.leave_in_journal(3)
    dies_and_returns(lab, filesystem, [1, 2])
    filesystem.mount(3)
    filesystem.all_write()

    # The others take over the journal when its filesystem withdraws.
    lab.guests[3].run(f'rm -r {gfs2.MOUNTED}/of3')
    filesystem.writers.pop('last3')
    filesystem.leave_in_journal(3)
    lab.guests[3].allow('I/O error')
    lab.disk.block(3)
    since = lab.cursor()
    lab.guests[3].start(f'echo more >{gfs2.MOUNTED}/of3/more; sync')
    lab.wait_for('about to withdraw', 3, 'kernel', since)
    filesystem.check(1)
    filesystem.all_write([1, 2])
    filesystem.unmount(1, 2)
    filesystem.check_disk()
