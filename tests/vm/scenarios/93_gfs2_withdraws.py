# SPDX-License-Identifier: GPL-2.0-only
"""A GFS2 ends its I/O on one node: the others go on with it, and that node with its other one."""

from cluster import Cluster, gfs2

OPTIONS = gfs2.OPTIONS
MEMORY = gfs2.MEMORY
CHECK = ()
# In Linux 6.1 a withdrawal hangs if it meets the periodic sync of statfs. The node then restarts,
# which 93_gfs2_withdraw_hangs shows.
NO_SYNC = 'noatime,statfs_quantum=3600'


def run(lab):
    cluster = Cluster(lab)
    cluster.prepare()
    cluster.join()
    cluster.wait_members(cluster.numbers)
    half = OPTIONS['disk_size'] // 2
    lab.each(f'partition /dev/vda 2 {half >> 20}')
    ill = gfs2.Filesystem(cluster, 'ill', '/dev/vda1', '/mnt/ill', NO_SYNC)
    well = gfs2.Filesystem(cluster, 'well', '/dev/vda2', '/mnt/well', NO_SYNC)
    ill.start_dlmd()
    for filesystem in ill, well:
        filesystem.make()
        filesystem.mount()
        filesystem.write(3, f'{filesystem.name}3')
        filesystem.await_writes(f'{filesystem.name}3')

    since = lab.cursor()
    lab.guests[3].run('echo 1 >/sys/fs/gfs2/lab:ill/withdraw', 120)
    cluster[3].says('lab:ill.*[Ff]ile system withdrawn', since)
    ill.write(1, 'heir', 'ill3', count=20)
    ill.await_writes('heir', 20, since)
    ill.all_write([1, 2])
    ill.check(2)
    well.await_writes('well3')
    well.all_write()
    uses = cluster[3].ctl('listeners')[1]
    assert 'dlm:well' in uses and 'dlm:ill' not in uses, uses

    # By errors of the disk, on two nodes at once. GFS2 does not hear that this is the second one
    # of "ill".
    for filesystem in ill, well:
        filesystem.write(2, f'{filesystem.name}2')
        filesystem.await_writes(f'{filesystem.name}2')
    since = lab.cursor()
    lab.disk.hold(1, 0, half)
    for number in 2, 3:
        lab.guests[number].allow('I/O error')
        lab.disk.block(number)
    # Node 1 cannot replay the journal yet. The next daemon knows that the first one waited for it.
    cluster[2].says('ill: leaving the lockspace group', since)
    replaced = lab.cursor()
    ill.replace_dlmd(2)
    cluster[1].says(r'ill: dlm_recover \d+ generation \d+ done', replaced)
    assert not cluster[1].said('ill: remove member 2', since)
    lab.disk.release(1)
    ill.write(1, 'next', 'ill2', count=20)
    well.write(1, 'well1', 'well2', count=20)
    well.write(1, 'well4', 'well3', count=20)
    ill.await_writes('next', 20, since, 120)
    well.await_writes('well1', 20, since, 120)
    well.await_writes('well4', 20, since, 120)
    ill.check(1)
    well.check(1)
    assert not lab.events.find('^off', source='power')
    assert cluster[1].members() == cluster.numbers

    well.unmount(1)
    ill.unmount(1)
    cluster.leave(*cluster.numbers)
