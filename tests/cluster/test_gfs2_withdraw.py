# SPDX-License-Identifier: GPL-2.0-only
"""GFS2 withdraws on one node, that is, it stops all I/O; the other nodes continue."""

import pytest

from stack import gfs2
from stack.cluster import Cluster

pytestmark = pytest.mark.lab(**gfs2.NEEDS, any_manager=True)


def start_withdrawal(host, name='gfs'):
    return host.start(f'echo 1 >/sys/fs/gfs2/lab:{name}/withdraw')


def test_withdrawal_affects_only_one_filesystem_on_one_node(lab):
    if gfs2.crashes_after_withdrawal(lab.hosts[3]):
        pytest.skip('this kernel crashes after a withdrawal; see kernel-bugs.rst')
    cluster = Cluster(lab)
    cluster.form()
    gfs2.start_dlmd(cluster)
    bad, good = (gfs2.Gfs2(cluster, name, device, f'/mnt/{name}', gfs2.NO_STATFS_SYNC)
                 for name, device in zip(('bad', 'good'), gfs2.split_disk_in_two(lab)))

    def start_writer(filesystem, nodeid):
        filesystem.start_writer(nodeid, f'{filesystem.name}{nodeid}')
        filesystem.wait_writes(f'{filesystem.name}{nodeid}')

    for filesystem in bad, good:
        filesystem.mkfs()
        filesystem.mount()
        start_writer(filesystem, 3)

    since = lab.cursor()
    start_withdrawal(lab.hosts[3], 'bad').result(120)
    cluster[3].wait_kernel('lab:bad.*[Ff]ile system withdrawn', since)
    bad.start_takeover_writer(1, 'bad3').result()
    bad.write_on_all([1, 2])
    bad.verify_synced_writes(2)
    good.wait_writes('good3')
    good.write_on_all()
    listeners = cluster[3].vcsctl('listener list')[1]
    assert 'dlm:good' in listeners and 'dlm:bad' not in listeners

    # Now disk errors cause withdrawals on two nodes at once. For the filesystem "bad", this is the
    # second withdrawal, which GFS2 does not report to the other nodes.
    for filesystem in bad, good:
        start_writer(filesystem, 2)
    since = lab.cursor()
    lab.disk.hold(1, 0, lab.disk.size // 2)
    for nodeid in 2, 3:
        lab.hosts[nodeid].allow('I/O error')
        lab.disk.block(nodeid)
    if lab.needs.kernel_dlm:
        # Node 1 cannot replay the journal yet, so it must not acquire the locks that node 2 held.
        cluster[1].wait_kernel('bad: remove member 2', since, timeout=60)
        gfs2.wait_reported(cluster[1], 'listener list', 'dlm:bad .*journals')
    else:
        # Node 1 cannot replay the journal yet, so node 2 must stay in the lockspace, even after a
        # reload of its vcs-dlmd.
        cluster[2].wait_kernel('bad: leaving the lockspace group', since)
        reloaded = lab.cursor()
        gfs2.reload_dlmd(cluster[2])
        cluster[1].wait_kernel(r'bad: dlm_recover \d+ generation \d+ done', reloaded)
        assert not cluster[1].find_kernel('bad: remove member 2', since)

    lab.disk.release(1)
    for successor in (bad.start_takeover_writer(1, 'bad2'), good.start_takeover_writer(1, 'good2'),
                      good.start_takeover_writer(1, 'good3')):
        successor.result(120)
    bad.verify_synced_writes(1)
    good.verify_synced_writes(1)
    assert not lab.events.find('^off', source='power')
    assert cluster[1].members() == cluster.nodeids
    good.unmount(1)
    bad.unmount(1)
    cluster.leave()


@pytest.mark.slow
def test_node_reboots_if_its_withdrawal_hangs(lab):
    """A hung withdrawal never releases the node's locks, so the node must reboot."""
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start()
    host = lab.hosts[3]
    host.allow('blocked for more than')
    filesystem.start_per_node_writers(3)

    # The withdrawal waits for gfs2_logd, which waits for the disk.
    lab.disk.hold(3)
    lab.poll(lambda: host.try_run("grep -q '(gfs2_logd.*) D' /proc/[0-9]*/stat")[0] == 0, 90,
             'gfs2_logd to block')
    since = lab.cursor()
    host.expect_exit()
    start_withdrawal(host)
    successor = filesystem.start_takeover_writer(1, 'own3')
    cluster[1].wait_kernel('member-failed, node 3', since, timeout=100)
    message = 'gfs: GFS2 is hung in a withdrawal'
    # With vcs_dlm, the node reboots before the lab's agent can forward the message, so read the
    # console.
    assert (message in host.console_tail() if lab.needs.kernel_dlm else
            lab.events.find(message, 3, 'dlmd', since))
    # Release the delayed writes, because the fence completes only when no write is in flight.
    lab.disk.release(3)
    cluster.wait_fenced(3, since)

    successor.result()
    filesystem.write_on_all([1, 2])
    filesystem.verify_synced_writes(2)
    filesystem.finish(1, 2)


@pytest.mark.slow
def test_withdrawal_during_another_nodes_journal_replay_loses_no_write(lab):
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start()
    filesystem.start_per_node_writers()

    # Make the replay wait for the disk.
    since = lab.cursor()
    for nodeid in 1, 2:
        lab.disk.hold(nodeid)
    lab.hosts[3].kill()
    replayer = lab.wait_for('jid=2: Replaying journal', source='kernel', since=since).nodeid
    other = 3 - replayer
    cluster[other].wait_kernel('jid=2: Busy', since)
    lab.disk.release(other)
    withdrawal = start_withdrawal(lab.hosts[other])
    cluster[other].wait_kernel('Recovery not attempted due to withdraw', since)
    lab.disk.release(replayer)
    withdrawal.result()

    for nodeid in other, 3:
        filesystem.start_takeover_writer(replayer, f'own{nodeid}').result()
    filesystem.wait_writes(f'own{replayer}')
    filesystem.verify_synced_writes(replayer)
    filesystem.stop_writers(replayer)
    filesystem.unmount(replayer)
    cluster.leave(1, 2)


@pytest.mark.slow
def test_withdrawal_during_another_nodes_mount_loses_no_write(lab):
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start(1, 2)
    filesystem.start_per_node_writers(1, 2)

    # Node 2 stops its lockspace for the mount, and waits for node 1.
    resume = gfs2.stall_recovery(cluster[1])
    mount = filesystem.start_mount(3)
    gfs2.wait_reported(cluster[2], 'listener list', gfs2.stall_cause_pattern(cluster[1]))
    since = lab.cursor()
    withdrawal = start_withdrawal(lab.hosts[2])
    cluster[2].wait_kernel('about to withdraw', since)
    resume()
    mount.result(120)
    withdrawal.result()

    filesystem.start_takeover_writer(3, 'own2').result()
    filesystem.wait_writes('own1')
    filesystem.write_on_all([1, 3])
    filesystem.verify_synced_writes(3)
    assert not lab.events.find('^off', source='power')
    filesystem.stop_writers(1)
    filesystem.unmount(1, 3)
    cluster.leave()


@pytest.mark.slow
def test_journal_of_a_withdrawn_node_is_replayed(lab):
    """Since Linux 6.18, GFS2 replays the journal only if the DLM is told to recover the node."""
    if gfs2.crashes_after_withdrawal(lab.hosts[2]):
        pytest.skip('this kernel crashes after a withdrawal; see kernel-bugs.rst')
    filesystem = gfs2.Gfs2(Cluster(lab), options=gfs2.NO_STATFS_SYNC).start(1, 2)
    filesystem.create_file_only_in_journal(2)
    since = lab.cursor()
    start_withdrawal(lab.hosts[2]).result(120)
    # Wait for the withdrawal to finish: Linux 7.2 crashes if another node requests a shared lock
    # before that; see kernel-bugs.rst.
    filesystem.cluster[2].wait_kernel('[Ff]ile system withdrawn', since)
    assert filesystem.verify_synced_writes(1) == 1
