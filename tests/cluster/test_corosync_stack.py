# SPDX-License-Identifier: GPL-2.0-only
"""The lab can run corosync with dlm_controld, the baseline of the benchmarks."""

import pytest

from stack import gfs2
from stack.cluster import Cluster
from stack.corosync import CorosyncNode, start_dlm_controld


@pytest.mark.slow
@pytest.mark.lab(**gfs2.NEEDS)
@pytest.mark.lab(providers=[], software=CorosyncNode.SOFTWARE)
def test_gfs2_recovers_on_corosync_and_dlm_controld(lab):
    cluster = Cluster(lab, node_class=CorosyncNode)
    start_dlm_controld(cluster)
    filesystem = gfs2.Gfs2(cluster)
    filesystem.mkfs()
    filesystem.mount()
    filesystem.write_on_all()

    since = lab.cursor()
    lab.hosts[3].kill()
    cluster.wait_fenced(3, since)
    filesystem.write_on_all([1, 2])
    assert filesystem.verify_synced_writes(1) == 15
