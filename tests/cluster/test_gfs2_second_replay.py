# SPDX-License-Identifier: GPL-2.0-only
"""A journal that GFS2 has replayed is not replayed again over newer data (safety.rst, S8)."""

import pytest

from stack import gfs2
from stack.cluster import Cluster

# Node 4 mounts nothing. It only keeps the cluster quorate after two failures.
pytestmark = pytest.mark.lab(**gfs2.NEEDS, hosts=4, portable=False)


def delay_marking_journal_clean(lab):
    """Kill node 3, and delay the write with which the replaying node marks its journal clean.

    Return the filesystem, the replaying node, and the other node that has mounted the filesystem.
    """
    cluster = Cluster(lab, votes={4: 2})
    cluster.form()
    gfs2.start_dlmd(cluster)
    filesystem = gfs2.Gfs2(cluster)
    filesystem.mkfs()
    journal = gfs2.find_journals(lab.disk)[2]
    filesystem.mount(1, 2, 3)
    filesystem.create_file_only_in_journal(3)

    since = lab.cursor()
    for nodeid in 1, 2:
        lab.disk.hold(nodeid, journal, gfs2.JOURNAL_BYTES)
    lab.hosts[3].kill()
    replayer = lab.wait_for('jid=2: Replaying journal', source='kernel', since=since).nodeid
    other = 3 - replayer
    lab.disk.release(other)
    lab.poll(lambda: lab.disk.held_writes(replayer), 30, 'the log header to reach the disk array')
    return filesystem, replayer, other


def start_writer_in_replayed_directory(filesystem, nodeid):
    return filesystem.start_writer(nodeid, 'later', 'of3/later', count=20)


def drop_delayed_write_and_kill_node(cluster, nodeid):
    lab = cluster.lab
    since = lab.cursor()
    lab.disk.block(nodeid)
    lab.disk.release(nodeid)
    lab.hosts[nodeid].kill()
    cluster.wait_fenced(nodeid, since)


def verify_after_replay_of_all_journals(filesystem, nodeid):
    filesystem.unmount(nodeid)
    filesystem.mount(nodeid)
    assert filesystem.verify_synced_writes(nodeid) == 21


@pytest.mark.slow
def test_no_node_takes_over_a_journal_while_its_log_header_is_in_flight(lab):
    filesystem, replayer, other = delay_marking_journal_clean(lab)
    writer = start_writer_in_replayed_directory(filesystem, other)
    filesystem.rejoin(3, mount=False)
    mount = filesystem.start_mount(3)
    # The mount must not complete, so there is no event to wait for.
    lab.sleep(5)
    assert mount.running

    lab.disk.release(replayer)
    mount.result()
    writer.result()
    filesystem.unmount(1, 2)
    verify_after_replay_of_all_journals(filesystem, 3)


@pytest.mark.lab(fix='marks-a-journal-clean')
def test_gfs2_resumes_only_after_the_journal_is_marked_clean(lab):
    filesystem, replayer, other = delay_marking_journal_clean(lab)
    writer = start_writer_in_replayed_directory(filesystem, other)
    # The writer must not continue, so there is no event to wait for.
    lab.sleep(3)
    assert not filesystem.synced_writes('later')

    drop_delayed_write_and_kill_node(filesystem.cluster, replayer)
    writer.result()
    verify_after_replay_of_all_journals(filesystem, other)
