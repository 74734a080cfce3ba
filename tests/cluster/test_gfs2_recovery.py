# SPDX-License-Identifier: GPL-2.0-only
"""GFS2 recovers from node failures during mounts and recoveries, and loses no synced write."""

import signal

import pytest

from stack import gfs2
from stack.cluster import Cluster

pytestmark = pytest.mark.lab(**gfs2.NEEDS)

TRACE_RECOVER_SLOT = '''
cd /sys/kernel/tracing
echo 'p:slot gdlm_recover_slot number=+4(%si):s32' >kprobe_events
echo 1 >events/kprobes/slot/enable
'''


def kill_and_wait_fenced(cluster, nodeid):
    since = cluster.lab.cursor()
    cluster[nodeid].host.kill()
    cluster.wait_fenced(nodeid, since)


def wait_until_cause_is_reported(node, cause):
    for command in 'listener list', 'status':
        gfs2.wait_reported(node, command, cause)


def test_recovery_waits_for_the_fence_and_reports_why(lab):
    cluster = Cluster(lab, agent_timeout=2)
    filesystem = gfs2.Gfs2(cluster).start()
    filesystem.start_per_node_writers(3)

    # As long as the fence fails, no node may start recovery, and no node may write to a file that
    # node 3 has locked.
    since = lab.cursor()
    lab.power.set_mode('failing', target=3)
    lab.hosts[3].kill()
    successor = filesystem.start_takeover_writer(1, 'own3')
    for nodeid in 1, 2:
        wait_until_cause_is_reported(cluster[nodeid], 'fence:3')
    lab.wait_for('^off 3 replied error', source='power', since=lab.cursor())
    assert not successor.text()
    assert not lab.events.find('remove member 3', source='kernel', since=since)

    lab.power.set_mode('normal')
    successor.result()
    filesystem.write_on_all([1, 2])
    filesystem.verify_synced_writes(2)

    # Node 3 mounts again. Node 2 stalls the recovery that this mount triggers, and then fails.
    filesystem.rejoin(3, mount=False)
    gfs2.stall_recovery(cluster[2])
    mount = filesystem.start_mount(3)
    wait_until_cause_is_reported(cluster[1], gfs2.stall_cause_pattern(cluster[2]))
    lab.hosts[2].kill()
    mount.result(120)
    filesystem.write_on_all([1, 3])
    filesystem.verify_synced_writes(3)
    filesystem.finish(1, 3)


@pytest.mark.also(release=['uml-smp'])
def test_no_synced_write_is_lost_when_two_of_three_nodes_fail_in_succession(lab):
    cluster = Cluster(lab, wait_for_all=False, options='reboot_fences=1')
    filesystem = gfs2.Gfs2(cluster).start()
    filesystem.start_per_node_writers()
    for nodeid in 2, 3:
        filesystem.create_file_only_in_journal(nodeid)

    kill_and_wait_fenced(cluster, 3)
    lab.hosts[2].kill()
    successors = [filesystem.start_takeover_writer(1, file) for file in ('own2', 'own3')]
    cluster.rejoin(2, mount=False)
    for successor in successors:
        successor.result(120)
    # Verify now: a later mount would replay a missed journal, and so hide the bug.
    filesystem.verify_synced_writes(1)

    gfs2.start_dlmd(cluster, 2)
    filesystem.mount(2)
    filesystem.rejoin(3)
    filesystem.write_on_all()
    filesystem.verify_synced_writes(3)
    filesystem.finish(fsck=True)


@pytest.mark.slow
@pytest.mark.lab(hosts=6)
def test_node_failure_during_dlm_recovery_evicts_no_other_node(lab):
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start(journals=6)
    filesystem.start_per_node_writers(1)

    def fail_during_recovery(victim, trigger):
        filesystem.create_file_only_in_journal(victim)
        since = lab.cursor()
        trigger()
        cluster[1].wait_kernel_message(r'dlm: gfs: dlm_recover \d+$', since, timeout=30)
        kill_and_wait_fenced(cluster, victim)

    fail_during_recovery(3, lambda: filesystem.start_unmount(6))
    filesystem.write_on_all([1, 2, 4, 5])
    filesystem.verify_synced_writes(2)

    # The vote of node 3 is needed for quorum.
    cluster.rejoin(3, mount=False)
    fail_during_recovery(4, lab.hosts[5].kill)
    filesystem.write_on_all([1, 2])
    filesystem.verify_synced_writes(1)
    assert len(lab.running_hosts()) == 4
    filesystem.finish(1, 2)
    cluster.leave(3, 6)


@pytest.mark.slow
def test_mount_completes_when_another_node_fails(lab):
    """Node 1 fails twice while node 3 mounts. Node 2 has GFS2 mounted only the first time."""
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start(1, 2)
    for others in [2], []:
        filesystem.write_on_all([1, *others])
        since = lab.cursor()
        mount = filesystem.start_mount(3)
        # Node 1 is the master of most locks that the mount needs.
        cluster[3].wait_kernel_message('Joined cluster. Now mounting FS', since)
        kill_and_wait_fenced(cluster, 1)
        mount.result()
        filesystem.write_on_all([3, *others])
        filesystem.verify_synced_writes(3)
        filesystem.rejoin(1, mount=False)
        filesystem.unmount(3, *others)
        filesystem.mount(1)
    filesystem.finish(1, fsck=True)
    cluster.leave(2, 3)


@pytest.mark.slow
@pytest.mark.lab(any_manager=False, portable=False)
@pytest.mark.parametrize('bystander, step', [('spectator', 'Now mounting FS'),
                                             ('ro', 'Now mounting FS'),
                                             (None, r'jid=1: Done')],
                         ids=['spectator', 'read-only', 'journal-checked'])
def test_mount_completes_when_no_other_member_can_replay(lab, bystander, step):
    """The only writer fails during node 3's mount. GFS2 replays only after a read-write mount."""
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start(1)
    if bystander:
        filesystem.start_mount(2, bystander).result(120)
    filesystem.create_file_only_in_journal(1)
    # Slow down the lock requests, so that the mount cannot complete before node 1 is killed.
    lab.hosts[1].run('exec tc qdisc add dev eth0 root netem delay 20ms')
    since = lab.cursor()
    mount = filesystem.start_mount(3)
    cluster[3].wait_kernel_message(step, since)
    kill_and_wait_fenced(cluster, 1)
    mount.result()
    filesystem.write_on_all([3])
    filesystem.verify_synced_writes(3)


@pytest.mark.slow
def test_read_only_survivor_reports_that_it_cannot_replay(lab):
    """A new read-write mount completes only after node 3, mounted read-only, has failed."""
    cluster = Cluster(lab, votes={3: 3}, options='reboot_fences=1')
    filesystem = gfs2.Gfs2(cluster).start(1, 2)
    filesystem.start_mount(3, 'noatime,ro').result(120)
    filesystem.create_file_only_in_journal(2)

    since = lab.cursor()
    for nodeid in 1, 2:
        lab.hosts[nodeid].kill()
    for nodeid in 1, 2:
        cluster.wait_fenced(nodeid, since)
    reader = lab.hosts[3].start(f'exec cat {gfs2.MOUNT_POINT}/of2/last')
    # "vcsctl lock list" works only with vcs-dlmd, not with vcs_dlm.
    for command in ['status'] if lab.needs.kernel_dlm else ['status', 'lock list']:
        gfs2.wait_reported(cluster[3], command, 'journals', timeout=30)
        assert cluster[3].vcsctl(command)[0] == 0

    filesystem.rejoin(1, mount=False)
    mount = filesystem.start_mount(1)
    gfs2.wait_reported(cluster[1], 'status', 'journals', timeout=30)
    assert reader.running and mount.running
    lab.hosts[3].kill()
    cluster.rejoin(3, mount=False)
    mount.result()
    filesystem.verify_synced_writes(1)
    filesystem.finish(1)
    cluster.leave(3)


@pytest.mark.slow
@pytest.mark.lab(any_manager=False)
def test_replay_that_waits_for_its_lock_does_not_delay_a_second_recovery(lab):
    """If a replay is blocked on a DLM lock, vcs-dlmd must restart the DLM instead of waiting.

    The daemon recognizes a blocked replay from the kernel stacks in /proc.
    """
    cluster = Cluster(lab, votes={1: 3}, agent_timeout=2)
    filesystem = gfs2.Gfs2(cluster).start(3)
    # Mount read-only on nodes 1 and 2, so that node 3's journal stays dirty after node 3 fails.
    for nodeid in 1, 2:
        filesystem.start_mount(nodeid, 'ro').result(120)
    filesystem.create_file_only_in_journal(3)
    since = lab.cursor()
    lab.hosts[3].kill()
    cluster[1].wait_kernel_message('recover jid 0 result busy', since)

    lab.power.set_mode('failing', target=2)
    lab.hosts[2].kill()
    wait_until_cause_is_reported(cluster[1], 'fenc')
    # Request the replay of journal 0. The request fails if GFS2 is already retrying that replay.
    lab.hosts[1].try_run('echo 0 >/sys/fs/gfs2/lab:gfs/lock_module/recover')
    lab.poll(lambda: not lab.hosts[1].try_run('grep -qs gfs2_recover_func /proc/*/stack')[0],
             what='GFS2 to wait for the lock of the journal')
    since = lab.cursor()
    lab.power.set_mode('normal')
    lab.wait_for('replayed 1 journal', 1, 'dlmd', since)
    assert filesystem.verify_synced_writes(1) == 1
    filesystem.unmount(1)


@pytest.mark.slow
# Only vcs-dlmd: with vcs_dlm, GFS2 gets slot -1 and rejects it; see test_kernel_dlm.py.
@pytest.mark.lab(any_manager=False)
def test_no_replay_for_a_node_that_never_had_a_journal(lab):
    """GFS2 must not be asked to recover slot 0. The check uses kprobes, so it needs QEMU."""
    cluster = Cluster(lab, wait_for_all=False, options='reboot_fences=1')
    filesystem = gfs2.Gfs2(cluster).start(1, 2)
    traced = [1, 2] if lab.mode == 'qemu' else []
    lab.run_on_all(TRACE_RECOVER_SLOT, traced)

    # Make the DLM of node 3 unreachable: move the DLM to another port, and occupy the default port.
    lab.hosts[3].run(f'echo {gfs2.DLM_PORT + 1} >/sys/kernel/config/dlm/cluster/tcp_port')
    lab.hosts[3].start(f'exec nc -l -p {gfs2.DLM_PORT}')
    lab.poll(lambda: f':{gfs2.DLM_PORT:X} ' in lab.hosts[3].read('/proc/net/tcp*'))
    since = lab.cursor()
    filesystem.start_mount(3)
    cluster[1].wait_kernel_message('add member 3', since)
    kill_and_wait_fenced(cluster, 3)

    filesystem.write_on_all([1, 2])
    for trace in lab.run_on_all('cat /sys/kernel/tracing/trace', traced).values():
        assert 'slot:' not in trace
    filesystem.rejoin(3)
    filesystem.finish()


# This tests the replay by vcs-dlmd. test_kernel_dlm.py has the same scenario for vcs_dlm.
@pytest.mark.slow
@pytest.mark.lab(any_manager=False)
def test_journal_is_replayed_although_the_dlm_forgot_its_slot(lab):
    """Node 1 fails during a DLM recovery, while the other nodes are querying its slot."""
    cluster = Cluster(lab, wait_for_all=False, options='reboot_fences=1')
    filesystem = gfs2.Gfs2(cluster).start()
    filesystem.create_file_only_in_journal(1)

    cluster[2].dlmd.kill(signal.SIGSTOP)
    unmount = filesystem.start_unmount(3)
    gfs2.wait_reported(cluster[1], 'listener list', 'dlm:gfs .*stop:2')
    cluster[1].dlmd.kill(signal.SIGSTOP)
    cluster[2].dlmd.kill(signal.SIGCONT)
    lab.poll(lambda: lab.hosts[2].read('/sys/kernel/dlm/gfs/recover_status') == '1', 60,
             'node 2 to ask for the slots')
    since = lab.cursor()
    lab.hosts[1].kill()

    lab.wait_for('gfs: replayed [1-9]+ journals? of failed nodes', 2, 'dlmd', since)
    unmount.result(120)
    filesystem.verify_synced_writes(2)
    filesystem.mount(3)
    filesystem.write_on_all([2, 3])
    filesystem.finish(2, 3)


@pytest.mark.slow
def test_survivors_recover_a_journal_that_was_added_after_they_mounted(lab):
    """Node 3 fails twice: as a spectator, and then while using a newly added journal."""
    cluster = Cluster(lab, options='reboot_fences=1')
    filesystem = gfs2.Gfs2(cluster).start(1, 2, journals=2)

    def fail_and_rejoin_node_3(survivors):
        kill_and_wait_fenced(cluster, 3)
        filesystem.write_on_all(survivors)
        filesystem.verify_synced_writes(survivors[0])
        filesystem.rejoin(3, mount=False)

    # Remount node 1 after node 2 has unmounted, so that node 1 never sees more members than
    # journals.
    filesystem.start_mount(3, 'spectator').result(120)
    filesystem.unmount(2, 1)
    filesystem.mount(1)
    fail_and_rejoin_node_3([1])

    filesystem.mount(2)
    refused = filesystem.start_mount(3)
    assert refused.wait(120) and 'Too many users' in refused.text()
    lab.hosts[1].run(f'gfs2_jadd -j 1 -J 32 {gfs2.MOUNT_POINT}', 120)
    filesystem.mount(3)
    filesystem.create_file_only_in_journal(3)
    fail_and_rejoin_node_3([1, 2])
    filesystem.mount(3)
    filesystem.write_on_all()

    # The other nodes must replay the added journal after a disk error on node 3, too.
    lab.hosts[3].run(f'rm -r {gfs2.MOUNT_POINT}/of3')
    filesystem.create_file_only_in_journal(3)
    gfs2.expect_panic(lab.hosts[3])
    lab.disk.block(3)
    since = lab.cursor()
    lab.hosts[3].start(f'echo more >{gfs2.MOUNT_POINT}/of3/more; sync')
    lab.hosts[3].wait_exit()
    cluster.wait_fenced(3, since)
    filesystem.verify_synced_writes(1)
    filesystem.write_on_all([1, 2])
    filesystem.unmount(1, 2)
    filesystem.fsck()


@pytest.mark.slow
# "vcsctl cluster up" supports only cman.
@pytest.mark.lab(hosts=4, providers=['cman'])
def test_last_nodes_still_write_when_a_whole_site_shuts_down(lab):
    """Nodes that have unmounted stay members, so that the nodes with a mount keep quorum."""
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start(journals=4)
    filesystem.write_on_all()
    conf = '[cluster]\n' + ''.join(f'[node {host.nodeid}]\naddress = {host.address}\n'
                                   for host in lab.hosts.values())
    services = {}
    for nodeid, host in lab.hosts.items():
        host.put('/etc/vcs/lab.conf', conf)
        host.put('/etc/vcs/lab.key', bytes(range(32)), 0o600)
        # Run the same command as vcs@.service.
        services[nodeid] = host.spawn('exec vcsctl cluster up lab --foreground', 'service')
        lab.wait_for('joined with options that differ', nodeid, 'service')

    for nodeid, service in services.items():
        filesystem.unmount(nodeid)
        service.kill(signal.SIGTERM)
        if remaining := cluster.nodeids[nodeid:]:
            filesystem.write_on_all(remaining)
    for service in services.values():
        service.result()
    assert not lab.events.find('^off', source='power')
