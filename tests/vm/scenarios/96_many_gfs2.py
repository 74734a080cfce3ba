# SPDX-License-Identifier: GPL-2.0-only
"""Fifty GFS2 filesystems on each of three nodes: one node dies, and each filesystem is
recovered."""

from cluster import Cluster, gfs2
from cluster.filesystems import Filesystems, size_for

COUNT = 50
OPTIONS = {'disk_size': COUNT * size_for() << 20}
MEMORY = 512
CHECK = ()


def write(lab, filesystems, *nodes):
    """On all at the same time, to the file that the node that dies has written to."""
    since = lab.cursor()
    for node in nodes:
        filesystems.write(node, 0, 1)
    lab.until(lambda: all(filesystems.first(number, node, since)
                          for number in filesystems.all for node in nodes),
              180, f'nodes {nodes} to write to {COUNT} filesystems')


def run(lab):
    # Fifty writers that begin at the same time keep corosync from the processor for two seconds.
    cluster = Cluster(lab, detection='default')
    cluster.prepare()
    cluster.join()
    cluster.wait_members(cluster.numbers)
    gfs2.Filesystem(cluster).start_dlmd()
    filesystems = Filesystems(cluster, COUNT)
    filesystems.make()
    cluster.at_once(filesystems.mount_on)
    write(lab, filesystems, 3)

    lab.guests[3].kill()
    write(lab, filesystems, 1, 2)
    filesystems.check(3, 1)
    lab.each(f'for i in $(seq {COUNT}); do umount /mnt/$i || exit; done', timeout=400)
    cluster.leave(1, 2)
