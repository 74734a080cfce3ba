# SPDX-License-Identifier: GPL-2.0-only
"""Network partitions that heal before a fence, or that interrupt a view change or a leave."""

import pytest

from stack.cluster import Cluster


@pytest.mark.lab(hosts=4)
def test_survivors_install_a_view_that_only_the_isolated_leader_had_installed(lab):
    """The leader is cut off right after it has installed the view that admits node 4."""
    def wait_view(node):
        event = node.wait_event('view', since, 60, generation=generation)
        return event, sorted((fields['nodeid'], fields['incarnation'])
                             for fields in node.find_events('node-joined', since))

    # Nodes 2 and 3 have quorum by themselves.
    cluster = Cluster(lab, votes={2: 2, 3: 2})
    leader = cluster[1]
    cluster.mkfs()
    cluster.form()
    lab.hosts[4].kill()
    cluster.wait_members([1, 2, 3])
    # Node 4 was in no group, so it needs no fence.
    assert not lab.events.find('off 4', source='power')
    cluster.mount(1, 2, 3)
    since = lab.cursor()
    lab.boot(4)
    cluster.prepare(4)
    # Let corosync admit node 4 now, because admission is slow once the leader's frames are delayed.
    cluster[4].wait_reachable(1, since)
    uuid = leader.sysfs('uuid')
    generation = int(leader.sysfs('generation')) + 1

    # Delay the leader's frames, so that the partition can drop the frames that carry the new view.
    # The delay must stay below half the failure timeout, or the other nodes would suspect the
    # leader.
    leader.host.run('tc qdisc add dev eth0 root netem delay 350ms limit 10000')
    since = lab.cursor()
    cluster[4].join()
    installed, joined = wait_view(leader)
    lab.network.partition([1], [2, 3, 4])
    cut = lab.wait_for('^partition', source='lab', since=since)

    for node in cluster.select([2, 3]):
        event, joined_here = wait_view(node)
        assert event.time > cut.time >= installed.time, 'the partition came too late'
        assert joined_here == joined
        assert node.sysfs('uuid') == uuid
    # Node 4 may have abandoned its join and started another one, which does not matter here.
    lab.hosts[4].kill()
    assert cluster.wait_recovered(1, since) in (2, 3)
    cluster.wait_members([2, 3])
    cluster.wait_commits(2, 3)
    cluster.finish(2, 3)


def test_evicted_leader_rejoins_without_a_fence_after_it_has_unmounted(lab):
    # Disable agent retries, because a rejoin does not cancel a fence that is in progress.
    cluster = Cluster(lab, agent_retries=0).start()
    node = cluster[1]

    since = lab.cursor()
    lab.power.set_mode('failing')
    lab.network.partition([1], [2, 3])
    node.wait_event('quorum', since, quorate=False)
    cluster.wait_members([2, 3])
    lab.wait_for('off 1 replied error', source='power', since=since)
    assert node.members() == [1, 2, 3]

    lab.network.heal()
    cluster.wait_evicted_but_not_fenced(1, since)

    # A node that has unmounted can no longer write, so it does not need to be fenced.
    node.unmount()
    lab.disk.mark('unmounted 1')
    node.wait_event('state', since, state='left')
    cluster.join(1)
    cluster.wait_members([1, 2, 3])
    assert cluster.wait_replay(1, since)[1] in (2, 3)
    assert not lab.events.find('replied ok', source='power', since=since)
    cluster.mount(1)
    cluster.wait_commits()
    cluster.finish()


def test_unacknowledged_leave_completes_with_a_warning(lab):
    cluster = Cluster(lab)
    cluster.form()

    since = lab.cursor()
    lab.network.partition([3], [1, 2])
    status, output = cluster[3].leave()
    assert status == 0 and 'will treat this node as failed' in output, output
    left = cluster[3].wait_event('state', since, state='left')
    assert 'no member acknowledged the leave' in left.match['reason']
    cluster[1].wait_event('node-failed', since, nodeid=3)
    cluster.wait_members([1, 2])
    # Node 3 was in no group, so it needs no fence.
    assert not lab.events.find('off 3', source='power', since=since)

    since = lab.cursor()
    cluster.leave(2, 1)
    for event in cluster[2].find_events('state', since):
        assert 'no member acknowledged' not in event.get('reason', '')


@pytest.mark.slow
def test_simultaneous_leaves_are_all_acknowledged(lab):
    """All nodes leave at the same time, as when a whole site is shut down."""
    cluster = Cluster(lab)
    cluster.prepare()
    for _ in range(5):
        cluster.join()
        cluster.wait_members(cluster.nodeids)
        since = lab.cursor()
        results = cluster.parallel(lambda node: node.leave())
        assert all(status == 0 for status, _ in results), results
        for node in cluster:
            left = node.wait_event('state', since, state='left')
            assert 'no member acknowledged' not in left.match.get('reason', '')
    assert not lab.events.find(r'off \d', source='power')
