# SPDX-License-Identifier: GPL-2.0-only
"""A link whose packet loss stalls the DLM's TCP, but is too low to cause a node failure."""

import pytest

from stack import gfs2
from stack.cluster import Cluster

# These tests check timing. They use only cman, because corosync changes the membership by itself
# under such packet loss.
pytestmark = pytest.mark.lab(**gfs2.NEEDS, providers=['cman'], portable=False)

LOSS = 0.25
REPORT_SECONDS = 5
# CALLBACK_TIMEOUT is the default of callback_timeout. STALL_SECONDS is the longest allowed stall,
# which adds time for the fence and the recovery.
CALLBACK_TIMEOUT, STALL_SECONDS = 30, 35


def set_packet_loss(lab, nodeid, share=LOSS, sent=True, received=True):
    lab.note(f'the link of node {nodeid} loses {share:.0%}')
    others = [other for other in lab.nodeids if other != nodeid]
    lab.network.set_loss({(nodeid, other): share for other in others if sent} |
                         {(other, nodeid): share for other in others if received})


def fence_targets(lab):
    return {int(event.match[1]) for event in lab.events.find(r'^off (\d+)', source='power')}


def check_packet_loss_causes_eviction(filesystem, victim, mounted, expected=None, **directions):
    cluster, lab = filesystem.cluster, filesystem.lab
    expected = expected or victim
    survivors = [nodeid for nodeid in mounted if nodeid != expected]
    filesystem.start_shared_writers(*mounted)

    since, start = lab.cursor(), lab.now()
    set_packet_loss(lab, victim, **directions)
    if expected == victim:
        gfs2.wait_fault_reported(cluster.select(mounted), f'tcp:{victim}', start + REPORT_SECONDS)
    lab.wait_for(r'^off \d+ replied ok', None, 'power', since, timeout=4 * CALLBACK_TIMEOUT)
    for nodeid in survivors:
        filesystem.wait_writes(f'sharer{nodeid}', 3)
        stall = filesystem.longest_stall(f'sharer{nodeid}', start)
        lab.note(f'longest stall of node {nodeid}: {stall:.1f} s')
        assert lab.meets_time_limit(stall, STALL_SECONDS)
    assert fence_targets(lab) == {expected}
    gfs2.wait_reported(cluster[survivors[0]], 'status', 'waiting for +nothing', REPORT_SECONDS)
    filesystem.stop_writers(*survivors)
    filesystem.verify_synced_writes(survivors[0])


def test_node_with_a_lossy_link_is_reported_and_evicted(lab):
    """Node 1 has the lossy link and is evicted, although the lowest node ID normally survives."""
    filesystem = gfs2.Gfs2(Cluster(lab)).start()
    check_packet_loss_causes_eviction(filesystem, 1, [1, 2, 3])

    # Node 1 must be unable to mount while its link is lossy, because a mount would stall the other
    # nodes again.
    lab.network.heal()
    filesystem.rejoin(1, mount=False)
    since = lab.cursor()
    set_packet_loss(lab, 1)
    assert filesystem.start_mount(1).wait(120)
    lab.wait_for('cannot mount: heavy packet loss', 1, 'kernel', since)
    lab.network.heal()
    filesystem.mount(1)
    filesystem.write_on_all()
    filesystem.finish()


@pytest.mark.parametrize('direction', [pytest.param('sent', marks=pytest.mark.slow),
                                       pytest.param('received', marks=pytest.mark.release)])
def test_one_way_packet_loss_evicts_the_affected_node(lab, direction):
    check_packet_loss_causes_eviction(gfs2.Gfs2(Cluster(lab)).start(), 2, [1, 2, 3],
                                      sent=direction == 'sent', received=direction == 'received')


@pytest.mark.slow
def test_member_without_a_mount_helps_identify_the_node_with_packet_loss(lab):
    check_packet_loss_causes_eviction(gfs2.Gfs2(Cluster(lab)).start(1, 2), 1, [1, 2])


@pytest.mark.release
@pytest.mark.lab(hosts=2)
def test_packet_loss_in_a_two_node_cluster_evicts_the_higher_node_id(lab):
    """Node 1's link is lossy, but node 2 is evicted: two nodes cannot tell whose link is faulty."""
    check_packet_loss_causes_eviction(gfs2.Gfs2(Cluster(lab, two_node=True)).start(), 1, [1, 2],
                                      expected=2)


@pytest.mark.slow
def test_brief_or_slight_packet_loss_causes_no_eviction(lab):
    timeout = 12
    cluster = Cluster(lab, options=f'callback_timeout={timeout}')
    filesystem = gfs2.Gfs2(cluster).start()
    filesystem.start_shared_writers()
    for share, seconds in (0.01, timeout + 3), (LOSS, timeout / 4), (0, timeout):
        set_packet_loss(lab, 1, share)
        lab.sleep(seconds)
    for node in cluster:
        filesystem.wait_writes(f'sharer{node.nodeid}', 3)
        gfs2.wait_reported(node, 'status', 'waiting for +nothing')
    assert not fence_targets(lab)
    filesystem.finish()


@pytest.mark.release
def test_writes_continue_if_quorum_needs_the_node_with_the_lossy_link(lab):
    cluster = Cluster(lab, votes={1: 3})
    filesystem = gfs2.Gfs2(cluster).start()
    filesystem.start_shared_writers()
    start = lab.now()
    set_packet_loss(lab, 1)
    gfs2.wait_fault_reported(cluster.select(), 'tcp:1', start + REPORT_SECONDS)
    lab.sleep(4 * CALLBACK_TIMEOUT)
    lab.network.heal()
    gfs2.wait_reported(cluster[1], 'status', 'waiting for +nothing')
    for nodeid in cluster.nodeids:
        filesystem.wait_writes(f'sharer{nodeid}', 3)
        stall = filesystem.longest_stall(f'sharer{nodeid}', start)
        lab.note(f'longest stall of node {nodeid}: {stall:.1f} s')
    assert not fence_targets(lab)
