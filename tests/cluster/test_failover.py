# SPDX-License-Identifier: GPL-2.0-only
"""A node fails, is fenced and recovered, and comes back."""

import re

import pytest

from checker import layout
from lab import nbdlog
from stack import gfs2
from stack.cluster import Cluster


def slot_byte_range(lab, nodeid):
    """Return (offset, length) of a node's minigfs slots on the disk."""
    disk = layout.Layout(layout.decode(lab.disk.read(0, layout.BLOCK), layout.SUPER, 0))
    first = disk.block_number(layout.SLOT, (nodeid - 1) * disk.slots)
    return first * layout.BLOCK, disk.slots * layout.BLOCK


def offsets_written_after_mark(lab, nodeid, mark):
    """Return the offsets of a node's writes after the first mark that begins with this text."""
    records = lab.disk.records()
    start = next(record.seq for record in records if record.text.startswith(mark))
    return [record.offset for record in records
            if record.type == nbdlog.WRITE and record.guest == nodeid and record.seq > start]


@pytest.mark.also(check=['userbridge'], release=['smp', 'sid'])
def test_failed_node_is_recovered_and_rejoins(lab):
    cluster = Cluster(lab).start()

    since = lab.cursor()
    lab.hosts[3].kill()
    assert cluster.wait_recovered(3, since) == 1
    cluster.wait_members([1, 2])
    cluster.wait_commits(1, 2)
    assert cluster[1].minigfs_counter('adopted') == 1
    assert cluster[2].minigfs_counter('recovered') == 0

    cluster.rejoin(3)
    assert cluster[1].minigfs_counter('returned') == 1
    cluster.wait_commits()
    verdict = cluster.finish()
    assert verdict.recovered == [(3, 1)], verdict.report()


@pytest.mark.also(release=['userbridge'])
def test_stalled_node_stops_writing_when_it_resumes(lab):
    """The node is evicted while it is stalled, and resumes before it is fenced."""
    cluster = Cluster(lab).start()

    since = lab.cursor()
    lab.power.set_mode('failing', target=3)
    lab.hosts[3].pause(clock_runs=True)
    cluster.wait_members([1, 2])
    lab.wait_for('off 3 replied error', source='power', since=since)
    lab.hosts[3].resume()
    cluster[3].wait_kernel_message('minigfs: node 3 was evicted', since)
    assert cluster[3].minigfs_state('phase') == 'evicted'
    assert not cluster.find_journal_replays(since)

    lab.power.set_mode('normal')
    assert cluster.wait_recovered(3, since) == 1
    cluster.wait_commits(1, 2)
    cluster.rejoin(3)
    cluster.finish()


def test_evicted_node_completes_its_pending_write_and_issues_no_more(lab):
    message = 'minigfs: node 3 was evicted'
    cluster = Cluster(lab).start()

    since = lab.cursor()
    lab.power.set_mode('failing', target=3)
    lab.disk.hold(3)
    lab.poll(lambda: lab.disk.held_writes(3), what='a write in flight')
    lab.network.partition([3], [1, 2])
    cluster.wait_members([1, 2])
    lab.network.heal()
    lab.poll(lambda: cluster[3].minigfs_state('phase') == 'evicted', what='the eviction')
    assert message not in lab.hosts[3].run('dmesg')

    lab.disk.release(3)
    cluster[3].wait_kernel_message(message, since)
    lab.disk.mark('evicted')
    assert not cluster.find_journal_replays(since)
    lab.power.set_mode('normal')
    assert cluster.wait_recovered(3, since) == 1
    assert not offsets_written_after_mark(lab, 3, 'evicted')
    cluster.wait_commits(1, 2)
    cluster.rejoin(3)
    cluster.finish()


def test_evicted_node_reboots_or_panics_and_is_still_fenced(lab):
    cluster, host = Cluster(lab, options='on_eviction=reboot').start(), lab.hosts[3]

    def evict_node_3(message):
        since = lab.cursor()
        lab.power.set_mode('failing', target=3)
        lab.network.partition([3], [1, 2])
        cluster.wait_members([1, 2])
        lab.wait_for('off 3 replied error', source='power', since=since)
        assert host.state == 'up'
        host.expect_exit()
        lab.network.heal()
        host.wait_exit()
        assert message in host.console_tail(3000)
        assert not cluster.find_journal_replays(since)

        lab.power.set_mode('normal')
        assert cluster.wait_recovered(3, since) == 1
        cluster.wait_commits(1, 2)

    evict_node_3('evicted from cluster lab, rebooting')
    cluster.options = 'on_eviction=panic'
    cluster.rejoin(3)
    host.allow('Kernel panic')
    evict_node_3('Kernel panic - not syncing: vcs: evicted from cluster lab')
    cluster.finish()


# Only cman: corosync detects the reboot before the new incarnation can ask to join.
@pytest.mark.slow
@pytest.mark.lab(providers=['cman'])
def test_quickly_rebooted_node_is_not_fenced_if_reboot_fences_is_set(lab):
    cluster = Cluster(lab, detection='slow', options='reboot_fences=1').start()

    since = lab.cursor()
    lab.hosts[3].kill()
    cluster.rejoin(3)
    assert not lab.events.find('off 3', source='power', since=since)
    failed = cluster[1].wait_event('node-failed', since, nodeid=3)
    joined = cluster[1].wait_event('node-joined', since, nodeid=3)
    assert failed.match['incarnation'] != joined.match['incarnation']
    _, recoverer, _ = cluster.wait_replay(3, since)
    cluster.wait_commits()
    verdict = cluster.finish()
    assert verdict.recovered == [(3, recoverer)], verdict.report()


@pytest.mark.also(release=['userbridge'])
def test_each_journal_is_replayed_once_after_a_total_power_failure(lab):
    cluster = Cluster(lab).start()
    uuid = cluster[1].sysfs('uuid')

    since = lab.cursor()
    for host in lab.hosts.values():
        host.kill()
    lab.boot()
    cluster.form()
    assert cluster[1].sysfs('uuid') != uuid
    cluster.mount()
    for nodeid in cluster.nodeids:
        cluster.wait_replay(nodeid, since)
    cluster.wait_commits()
    verdict = cluster.finish()
    assert sorted(nodeid for nodeid, _ in verdict.recovered) == [1, 2, 3], verdict.report()


# The fault is injected in vcs_cman. A unit test covers the same scenario for vcs-corosyncd.
@pytest.mark.lab(providers=['cman'])
@pytest.mark.slow
def test_accepted_fence_request_survives_a_coordinator_failure(lab):
    """A request to fence the coordinator is accepted, but the coordinator fails before DECIDE."""
    for host in lab.hosts.values():
        host.use_patched_modules('tests/cluster/patches/fault-injection.patch')
    cluster = Cluster(lab).start()

    since = lab.cursor()
    lab.hosts[1].put('/sys/module/vcs_cman/parameters/fault', 'after-accept')
    lab.hosts[2].run('vcsctl fence node lab 1 --yes')
    cluster[1].wait_kernel_message('fault point after-accept', since)
    lab.hosts[1].kill()

    assert cluster.wait_recovered(1, since) == 2
    cluster.wait_members([2, 3])
    for node in cluster.select([2, 3]):
        assert any(re.search('fence requested by node ?2: requested by an admin', entry['text'])
                   for entry in node.query('log'))
    cluster.wait_commits(2, 3)
    cluster.finish()


def test_interrupted_replay_is_finished_by_the_next_node(lab):
    """Node 1 fails while it replays node 3's journal; node 2 is quorate alone."""
    cluster = Cluster(lab, votes={2: 3}).start(batch=32)
    start, length = slot_byte_range(lab, 3)

    def has_replayed(nodeid):
        return any(start <= offset < start + length
                   for offset in offsets_written_after_mark(lab, nodeid, 'off 3'))

    lab.disk.hold(1, start + length // 2, length // 2)
    since = lab.cursor()
    cluster[3].wait_unapplied_transactions(24)
    lab.hosts[3].kill()
    cluster.wait_fenced(3, since)
    lab.poll(lambda: lab.disk.held_writes(1), what='the replay to begin')
    lab.hosts[1].pause(clock_runs=True)
    lab.disk.release(1)
    lab.hosts[1].kill()
    assert has_replayed(1)
    assert not cluster[1].find_kernel_messages('replayed the journal', since)

    assert cluster.wait_recovered(3, since) == cluster.wait_recovered(1, since) == 2
    assert has_replayed(2)
    cluster.wait_members([2])
    cluster.wait_commits(2)
    verdict = cluster.finish()
    assert sorted(verdict.recovered) == [(1, 2), (3, 2)], verdict.report()


def test_adopted_slots_are_released_by_an_unmount_during_recovery(lab):
    cluster = Cluster(lab).start(batch=32)
    lab.power.set_mode('failing')
    since = lab.cursor()
    cluster[3].wait_unapplied_transactions(8)
    lab.hosts[3].kill()
    cluster[2].wait_event('listener', since, waiting_for='fence:3')

    # All listeners have stopped. Delay the writes of node 2, so that its start() cannot complete.
    lab.disk.hold(2, *slot_byte_range(lab, 2))
    lab.power.set_mode('normal')
    assert cluster.wait_recovered(3, since) == 1
    cluster.unmount(1)
    lab.disk.release(2)
    cluster.wait_commits(2)
    cluster.finish(2)
    cluster.leave(1)


def test_recovering_node_withdraws_on_a_disk_error_and_is_not_fenced(lab):
    cluster = Cluster(lab).start(batch=32)

    lab.disk.hold(1, *slot_byte_range(lab, 3))
    since = lab.cursor()
    cluster[3].wait_unapplied_transactions(24)
    lab.hosts[3].kill()
    cluster.wait_fenced(3, since)
    lab.poll(lambda: lab.disk.held_writes(1), what='the replay to begin')
    lab.hosts[1].allow('I/O error')
    lab.disk.block(1)
    # Tell the checker that no further write of node 1 can reach the disk.
    lab.disk.mark('unmounted 1')
    lab.disk.release(1)
    cluster[1].wait_kernel_message('minigfs: node 1: disk error', since)

    for nodeid in 3, 1:
        assert cluster.wait_replay(nodeid, since)[1] == 2
    cluster.wait_commits(2)
    assert cluster[1].minigfs_state('phase') == 'failed'
    assert cluster[1].sysfs('listeners/minigfs:*/phase') == 'withdrawn'
    assert cluster[2].members() == [1, 2]
    assert not lab.events.find('off 1', source='power', since=since)

    cluster.unmount(1)
    lab.disk.unblock(1)
    cluster.mount(1)
    cluster.wait_commits(1, 2)
    cluster.finish()


# Only cman: the CPU hog would starve corosync, which runs in user space.
@pytest.mark.lab(mode='realtime', providers=['cman'])
@pytest.mark.slow
def test_starved_node_stays_a_member_until_the_stall_timeout(lab):
    """A real-time CPU hog starves everything on a node except interrupt handlers."""
    stall, tolerated = 12, 8
    cluster = Cluster(lab, options=f'stall_timeout={stall * 1000}').start()

    since = lab.cursor()
    generations = [node.sysfs('generation') for node in cluster]
    for nodeid in 3, 1:
        assert float(lab.hosts[nodeid].run(f'exec hog {tolerated}')) >= tolerated
    assert [node.sysfs('generation') for node in cluster] == generations
    for node in cluster:
        assert not node.find_events('suspect', since, node_state='suspect')
    cluster.wait_commits()

    since = lab.cursor()
    lab.hosts[3].start('exec hog 600')
    assert cluster.wait_recovered(3, since) == 1
    assert 'processes stalled' in cluster[1].wait_event('suspect', since, nodeid=3).match['text']
    cluster.wait_members([1, 2])
    cluster.wait_commits(1, 2)
    cluster.finish()


def fail_and_recover(cluster, victim, fault):
    lab, host = cluster.lab, cluster[victim].host
    survivors = [nodeid for nodeid in cluster.nodeids if nodeid != victim]
    since = lab.cursor()
    if fault == 'kill':
        host.kill()
    elif fault == 'partition':
        lab.network.partition([victim], survivors)
    elif fault == 'stall':
        host.pause(clock_runs=True)
    else:
        host.allow('panic|sysrq|Kernel Offset')
        host.expect_exit()
        # With panic=0, which is Debian's default, the host hangs until it is fenced.
        host.start('echo 0 >/proc/sys/kernel/panic; echo c >/proc/sysrq-trigger')
    assert cluster.wait_recovered(victim, since, timeout=90) in survivors
    cluster.wait_commits(*survivors, count=10)
    lab.network.heal()
    cluster.rejoin(victim)


@pytest.mark.slow
@pytest.mark.usefixtures('seed')
def test_minigfs_stays_consistent_through_three_random_node_failures(lab):
    victims = lab.rng.choices(lab.nodeids, k=3)
    min_commits, max_commits = 20, 80
    cluster = Cluster(lab).start(rate=30)
    for number, victim in enumerate(victims, 1):
        fault = lab.rng.choice(('kill', 'kill', 'partition', 'stall', 'panic'))
        cluster.wait_commits(count=lab.rng.randint(min_commits, max_commits))
        lab.note(f'round {number} of {len(victims)}: {fault} node {victim}')
        fail_and_recover(cluster, victim, fault)
        verdict = cluster.check_disk_log()
        assert verdict.passed, f'round {number}:\n{verdict.report()}'
    verdict = cluster.finish()
    # Verify that the nodes have written, or the checker would pass trivially.
    assert sum(verdict.committed.values()) >= len(victims) * min_commits * len(cluster.nodeids)
    assert len(verdict.recovered) >= len(victims), verdict.report()


@pytest.mark.also(release=['userbridge', 'smp', 'uml-smp', 'trixie', 'newest'])
@pytest.mark.lab(**gfs2.NEEDS)
def test_gfs2_keeps_synced_writes_of_a_failed_node(lab):
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start()
    for nodeid in cluster.nodeids:
        filesystem.start_writer(nodeid, f'own{nodeid}')
    for nodeid in cluster.nodeids:
        filesystem.wait_writes(f'own{nodeid}')
    filesystem.create_file_only_in_journal(3)

    since = lab.cursor()
    lab.hosts[3].kill()
    filesystem.start_writer(1, 'successor', 'own3', count=20)
    cluster.wait_fenced(3, since)
    filesystem.wait_writes('successor', 20, since)
    for nodeid in 1, 2:
        filesystem.wait_writes(f'own{nodeid}')
    filesystem.verify_synced_writes(2)
    filesystem.stop_writers(1, 2)
    filesystem.unmount(1, 2)
    cluster.leave(1, 2)
