# SPDX-License-Identifier: GPL-2.0-only
"""A journal that the first mount has found unsorted is not bisected afterwards."""

import os

import pytest

from stack import gfs2, journals
from stack.cluster import Cluster

pytestmark = pytest.mark.lab(**gfs2.NEEDS, disk_log=False, providers=['cman'], portable=False)


def test_log_continues_where_the_next_first_mount_will_look(lab):
    """The linear search ends at a stray header. Bisection would find the header in block 1500."""
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster)
    cluster.form()
    gfs2.start_dlmd(cluster)
    filesystem.mkfs()
    start, size = gfs2.find_journals(lab.disk)[0], gfs2.JOURNAL_BYTES // journals.BLOCK
    sequences = {block: (block - 1501) % size for block in range(size)} | {100: size}
    with open(lab.disk.path, 'r+b') as image:
        for block, sequence in sequences.items():
            os.pwrite(image.fileno(), journals.log_header(block, sequence),
                      start + block * journals.BLOCK)

    filesystem.mount(1)
    assert cluster[1].find_kernel_messages('jid=0: Log headers are out of order')
    filesystem.create_file_only_in_journal(1)
    cluster.kill_and_wait_fenced(1)
    filesystem.mount(2)
    assert cluster[2].find_kernel_messages('jid=0: Journal replayed'), 'taken as clean'
    assert filesystem.verify_synced_writes(2) == 1
