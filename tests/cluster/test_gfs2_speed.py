# SPDX-License-Identifier: GPL-2.0-only
"""How long GFS2 takes to recover and to mount.

The limits for a recovery include one second for detecting the failure.
"""

import pytest

from stack import filesystems, gfs2, recovery_timeline
from stack.cluster import Cluster
from stack.filesystems import Filesystems

pytestmark = [pytest.mark.slow, pytest.mark.lab(providers=['cman'], portable=False)]


def assert_recovered_within(lab, result, limit):
    timeline = '\n'.join(recovery_timeline.format_timeline(result))
    print(timeline)
    assert lab.meets_time_limit(result['all survivors'], limit), timeline


@pytest.mark.lab(**recovery_timeline.needs(3, 10, 128), fix='by-bisection')
def test_ten_filesystems_recover_within_the_time_limit(lab):
    assert_recovered_within(lab, recovery_timeline.measure(lab, 10, 128), 1.10)


@pytest.mark.release
@pytest.mark.lab(**recovery_timeline.needs(3, 10, 1024), fix='read-the-indirect-blocks')
def test_largest_journals_recover_within_the_time_limit(lab):
    assert_recovered_within(lab, recovery_timeline.measure(lab, 10, 1024), 1.10)


@pytest.mark.release
@pytest.mark.lab(**recovery_timeline.needs(3, 50, 128))
def test_fifty_filesystems_recover_within_the_time_limit(lab):
    assert_recovered_within(lab, recovery_timeline.measure(lab, 50, 128), 1.15)


@pytest.mark.release
@pytest.mark.lab(**recovery_timeline.needs(16, 50, 16))
def test_fifty_filesystems_on_sixteen_nodes_recover_within_the_time_limit(lab):
    """The journals are small, because the first mounts read all 800 of them."""
    assert_recovered_within(lab, recovery_timeline.measure(lab, 50, 16), 1.15)


@pytest.mark.release
@pytest.mark.lab(**filesystems.needs(1, journal=128), memory=512,
                 software=gfs2.NEEDS['software'], fix='read-the-log-ahead')
def test_long_log_is_replayed_within_the_time_limit(lab):
    cluster = Cluster(lab)
    mounts = Filesystems(cluster, 1, journal=128).mkfs()
    mounts.join()
    mounts.mount()
    lab.hosts[3].run('mkdir /mnt/1/new && cd /mnt/1/new && seq 8000 | xargs touch', 300)

    assert_recovered_within(lab, recovery_timeline.measure_failure(mounts), 1.20)
    replayed, = lab.events.find(r'Replayed (\d+) of \d+ blocks', source='kernel')
    assert int(replayed.match[1]) > 8000
    assert lab.hosts[1].run('ls -1 /mnt/1/new | wc -l') == '8000'
    mounts.verify_synced_writes(1)
    mounts.unmount(1, 2)
    gfs2.Gfs2(cluster, device=f'{mounts.device}1').fsck(1)


@pytest.mark.lab(**filesystems.needs(1, journal=128), fix='do-not-sleep')
def test_further_node_mounts_within_the_time_limit(lab):
    mounts = Filesystems(Cluster(lab), 1, journal=128).mkfs_sparse()
    mounts.join()
    mounts.mount(1)
    for nodeid in 2, 3:
        start = lab.now()
        mounts.mount(nodeid)
        print(f'node {nodeid} has mounted in {lab.now() - start:.3f} s')
        assert lab.meets_time_limit(lab.now() - start, 0.15)
