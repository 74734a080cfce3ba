# SPDX-License-Identifier: GPL-2.0-only
"""The patches in patches/linux. --variant=reverted runs each test without its patch."""

import pytest

from stack import gfs2, san
from stack.cluster import Cluster
from stack.corosync import CorosyncNode, start_dlm_controld

pytestmark = pytest.mark.slow

with_vcs_dlm = pytest.mark.lab(**gfs2.NEEDS, providers=['cman'])
# For the DLM's files in sysfs, which only a daemon can write.
with_dlm_controld = pytest.mark.lab(
    **gfs2.NEEDS | {'software': (*gfs2.NEEDS['software'], *CorosyncNode.SOFTWARE)}, providers=[])
# For the use-after-free bug in GFS2.
with_kasan = pytest.mark.lab(kernel='uml-debug', portable=False)
# Use QEMU: device-mapper and LIO are replaceable modules only in Debian's kernels.
with_san = pytest.mark.lab(**san.needs(nodes=1), providers=[], mode='qemu')

# Large enough to need a data block. GFS2 uses no direct I/O for data stored in the inode.
FILE_BYTES = 4096
LOCK_STATUS_COLUMN, DLM_LKSTS_CONVERT = 7, '3'
CMAN_PORT = 5440
FENCER_KEY, VICTIM_KEY = 1, 2
PATH_OF_KEY = {FENCER_KEY: '/dev/sda', VICTIM_KEY: '/dev/sdb'}
WRITE_EXCLUSIVE_REGISTRANTS_ONLY = 5


def fill_files(host, names, letter):
    host.put('/tmp/block', letter * FILE_BYTES)
    host.run(f'set -e; cd {gfs2.MOUNT_POINT}; for name in {" ".join(names)}; do '
             f'dd if=/tmp/block of=$name bs={FILE_BYTES} conv=notrunc,fsync status=none; done')


def start_read(host, name, direct=False):
    return host.start(f'exec dd if={gfs2.MOUNT_POINT}/{name} bs={FILE_BYTES} count=1 status=none '
                      f'{"iflag=direct" if direct else ""}')


def read_first_letters(host, names, direct=False):
    """Return the first letter of the contents of each file."""
    return ''.join(start_read(host, name, direct).result()[0] for name in names)


@with_vcs_dlm
@pytest.mark.parametrize('new_master', ['reader', 'either survivor'])
def test_direct_io_lock_conversion_survives_a_failure_of_the_lock_master(lab, new_master):
    """Node 3 is the master of all locks, and fails before node 1 converts its locks."""
    filesystem = gfs2.Gfs2(Cluster(lab)).start()
    reader, other, master = lab.hosts.values()
    to_direct, to_buffered = ([f'{prefix}{i}' for i in range(6)] for prefix in 'db')
    names = to_direct + to_buffered
    fill_files(master, names, 'a')
    if new_master != 'reader':
        # Only a node that holds a file's lock can become the new master of that lock.
        read_first_letters(other, names)
        fill_files(master, names, 'a')
    read_first_letters(reader, to_direct)
    read_first_letters(reader, to_buffered, direct=True)

    master.kill()
    for read in [start_read(reader, name, name in to_direct) for name in names]:
        assert read.result() == 'a' * FILE_BYTES

    fill_files(other, names, 'b')
    assert read_first_letters(reader, names) == 'b' * len(names)
    fill_files(reader, names, 'c')
    assert read_first_letters(other, names, direct=True) == 'c' * len(names)
    filesystem.finish(1, 2)


def wait_conversions_queued(host, count):
    def count_queued_conversions():
        locks = host.run('cat /sys/kernel/debug/dlm/gfs_locks').splitlines()[1:]
        return sum(lock.split()[LOCK_STATUS_COLUMN] == DLM_LKSTS_CONVERT for lock in locks)

    host.lab.poll(lambda: count_queued_conversions() == count,
                  what=f'node {host.nodeid} to queue its conversions')


def prepare_truncation(host, names):
    """Start a job that opens the files.

    Returns the job, and a function. The function makes the job truncate the files, and waits until
    the resulting conversions to EX are queued.
    """
    def start_truncation():
        host.run('echo >/tmp/go')
        wait_conversions_queued(host, len(names))

    since = host.lab.cursor()
    job = host.spawn(f'cd {gfs2.MOUNT_POINT}; mkfifo /tmp/go; '
                     f'exec truncate_later {" ".join(names)} <>/tmp/go', 'truncate')
    host.lab.wait_for('opened', host.nodeid, 'truncate', since)
    return job, start_truncation


def fail_master_of_queued_conversions(lab, names):
    """Kill the lock master, node 4, while node 3 blocks lock conversions by nodes 1 and 2.

    Returns the jobs of nodes 1 and 2. If node 1 becomes the new master of a lock, node 1's
    conversion is first in the rebuilt queue.
    """
    second, first, holder, master = lab.hosts.values()
    fill_files(master, names, 'a')
    truncations = {host.nodeid: prepare_truncation(host, names) for host in (first, second)}
    fill_files(master, names, 'a')
    for host in holder, first:
        read_first_letters(host, names)

    # Block the master's callbacks to the holder, so that the holder keeps its lock. The conversions
    # from PR to EX and from NL to EX then stay queued.
    lab.network.block_port(gfs2.DLM_PORT, (master.nodeid, holder.nodeid))
    for _, start in truncations.values():
        start()
    master.kill()
    return {nodeid: job for nodeid, (job, _) in truncations.items()}


@with_vcs_dlm
@pytest.mark.lab(hosts=4)
@pytest.mark.lab(fix='order-the-convert-queue')
def test_queued_conversions_do_not_deadlock_after_a_recovery(lab):
    filesystem = gfs2.Gfs2(Cluster(lab)).start(journals=4)
    for job in fail_master_of_queued_conversions(lab, [f'f{i}' for i in range(12)]).values():
        job.result()
    filesystem.finish(1, 2, 3)


@with_vcs_dlm
@pytest.mark.lab(hosts=5)
@pytest.mark.lab(fix='do-not-demote')
def test_writer_cannot_overtake_a_conversion_whose_grant_was_lost(lab):
    filesystem = gfs2.Gfs2(Cluster(lab, agent_timeout=2)).start(journals=5)
    # Node 1 coordinates the recovery. It never locks the files, so it cannot become their master.
    _, writer, holder, converter, master = lab.hosts.values()
    names = [f'f{i}' for i in range(24)]
    fill_files(master, names, 'a')
    truncation, start_truncation = prepare_truncation(writer, names)
    fill_files(master, names, 'a')
    for host in holder, converter:
        read_first_letters(host, names)

    # Queue a conversion from PR to CW behind the holder's lock, then drop the master's grant.
    lab.network.block_port(gfs2.DLM_PORT, (master.nodeid, holder.nodeid))
    reads = [start_read(converter, name, direct=True) for name in names]
    wait_conversions_queued(converter, len(names))
    lab.network.block_port(gfs2.DLM_PORT, (master.nodeid, converter.nodeid))
    lab.network.block_port(0, (master.nodeid, holder.nodeid))
    read_first_letters(holder, names, direct=True)

    # The holder now has CW, and the writer waits for EX.
    lab.network.block_port(gfs2.DLM_PORT, (master.nodeid, holder.nodeid))
    start_truncation()

    # Make the holder release its locks, by dropping its caches, while the lockspace is stopped.
    lab.power.set_mode('failing', target=master.nodeid)
    since = lab.cursor()
    master.kill()
    lab.wait_for(f'member-failed, node {master.nodeid}', holder.nodeid, 'kernel', since)
    holder.start('for i in 1 2 3; do echo 2 >/proc/sys/vm/drop_caches; sleep 0.1; done')
    lab.sleep(1)
    lab.power.set_mode('normal')

    # Keep the writer node at the last recovery barrier until it has received the holder's unlock
    # requests. Node 1 coordinates the barrier and polls the members in order. First block node 1's
    # connection to the converter node, so that node 1 pauses after it has polled the writer.
    lab.wait_for(r'dlm_recover_rsbs \d+ done', writer.nodeid, 'kernel', since)
    lab.network.block_port(gfs2.DLM_PORT, (1, converter.nodeid))
    lab.sleep(0.5)
    lab.network.block_port(gfs2.DLM_PORT, (1, writer.nodeid))
    lab.network.block_port(0, (1, converter.nodeid))
    lab.wait_for(r'dlm_recover \d+ generation \d+ done', holder.nodeid, 'kernel', since)
    lab.sleep(0.5)
    lab.network.heal()
    for job in *reads, truncation:
        job.result()

    sizes = converter.run(f'cd {gfs2.MOUNT_POINT}; stat -c %s {" ".join(names)}').split()
    assert sizes == ['0'] * len(names)
    filesystem.finish(1, 2, 3, 4, fsck=True)


@with_vcs_dlm
@pytest.mark.lab(portable=False)
@pytest.mark.lab(fix='poll-sooner')
def test_dlm_recovery_takes_milliseconds(lab):
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start()
    filesystem.write_on_all()

    since = lab.cursor()
    lab.hosts[3].kill()
    for node in cluster.select([1, 2]):
        start = node.wait_kernel_message(r'dlm_recover \d+$', since)
        end = node.wait_kernel_message(r'dlm_recover \d+ generation \d+ done', since)
        assert lab.meets_time_limit(end.time - start.time, 0.02)
    filesystem.write_on_all([1, 2])
    filesystem.finish(1, 2)


@with_dlm_controld
@pytest.mark.lab(fix='return-the-error')
def test_failed_start_of_a_lockspace_is_reported(lab):
    """Starting a lockspace that is already running must return an error."""
    cluster = Cluster(lab, node_class=CorosyncNode)
    start_dlm_controld(cluster)
    filesystem = gfs2.Gfs2(cluster)
    filesystem.mkfs()
    filesystem.mount(1, 2)
    status, output = lab.hosts[1].try_run('echo 1 | dd of=/sys/kernel/dlm/gfs/control')
    assert status and 'Invalid argument' in output
    filesystem.write_on_all([1, 2])


@with_vcs_dlm
@pytest.mark.lab(portable=False)
@pytest.mark.lab(fix='retry-a-busy-journal')
def test_survivor_resumes_soon_after_another_has_replayed_the_journal(lab):
    filesystem = gfs2.Gfs2(Cluster(lab)).start()
    filesystem.create_file_only_in_journal(3)

    # Hold the writes, so that one survivor is still replaying when the other finds the journal
    # busy.
    since = lab.cursor()
    for nodeid in 1, 2:
        lab.disk.hold(nodeid)
    lab.hosts[3].kill()
    busy = lab.wait_for('jid=2: Busy', None, 'kernel', since)
    for nodeid in 1, 2:
        lab.disk.release(nodeid)

    replayed = lab.wait_for('Journal replayed', None, 'kernel', since)
    resumed = lab.wait_for(r'recover generation \d+ done', busy.nodeid, 'kernel', since)
    assert lab.meets_time_limit(resumed.time - replayed.time, 0.1)
    assert filesystem.verify_synced_writes(busy.nodeid) == 1


def make_control_lock_value_stale(cluster):
    """Fail node 4, wait until node 1 is between two replay attempts, and return the filesystem.

    Node 2 is the master of the control lock. If node 2 fails, the DLM restores the lock's value
    from node 3, whose stale copy does not list the journal of node 4.
    """
    lab, filesystem = cluster.lab, gfs2.Gfs2(cluster)
    # Without a delay, node 3 would read the control lock before the lab can react.
    lab.hosts[3].use_kernel_patch('dlm', 'slow-recover-done')
    cluster.form()
    gfs2.start_dlmd(cluster)
    filesystem.mkfs(4)
    # The first node to mount is the master of the control lock. Read-only mounts record that a
    # journal needs recovery, but do not replay it.
    for nodeid in 2, 1:
        filesystem.start_mount(nodeid, 'ro').result(120)
    filesystem.mount(3, 4)
    filesystem.create_file_only_in_journal(4)

    # Drop node 3's next request to node 2. Block the port only after node 3 has recovered its
    # locks. For the rest of the DLM recovery, node 3 talks only to node 1.
    since = lab.cursor()
    lab.hosts[4].kill()
    cluster[3].wait_kernel_message(r'dlm_recover_locks \d+ in', since)
    lab.network.block_port(gfs2.DLM_PORT, (3, 2))

    # Wait until node 1 has backed off to one replay attempt per second, then return midway between
    # two attempts.
    cluster[1].wait_kernel_message('recover jid 3 result busy', since)
    lab.sleep(1)
    cluster[1].wait_kernel_message('recover jid 3 result busy', lab.cursor())
    lab.sleep(0.5)
    assert not cluster[3].find_kernel_messages(r'recover generation \d+ jid 3', since)
    return filesystem


@with_vcs_dlm
@pytest.mark.lab(hosts=4, portable=False)
@pytest.mark.lab(fix='control-lock-is-remastered')
def test_journal_is_replayed_although_the_master_of_the_control_lock_fails(lab):
    # Nodes 1 and 3 keep quorum on their own.
    cluster = Cluster(lab, votes={3: 2}, agent_timeout=2)
    filesystem = make_control_lock_value_stale(cluster)

    # Delay the fence until node 1's retry timer has expired, so that node 1 acts first afterwards.
    lab.hosts[2].expect_exit()
    lab.power.set_mode('failing', target=2)
    lab.network.block_port(CMAN_PORT, (2, 1), (2, 3))
    cluster.wait_members([1, 3])
    lab.sleep(1)
    lab.power.set_mode('normal')
    assert filesystem.verify_synced_writes(1) == 1
    filesystem.finish(1, 3)


@with_vcs_dlm
@pytest.mark.lab(hosts=4, portable=False)
def test_journal_is_replayed_although_the_master_of_the_control_lock_unmounts(lab):
    cluster = Cluster(lab)
    filesystem = make_control_lock_value_stale(cluster)

    # Let node 1's retry timer expire during the recovery, so that node 1 acts first afterwards.
    resume = gfs2.stall_recovery(cluster[3])
    unmount = filesystem.start_unmount(2)
    lab.sleep(1)
    resume()
    assert filesystem.verify_synced_writes(1) == 1
    lab.network.heal()
    unmount.result(200)
    filesystem.finish(1, 3)


@with_vcs_dlm
@pytest.mark.release
@with_kasan
@pytest.mark.lab(fix='during-an-unmount')
def test_unmount_waits_for_a_journal_recovery_that_began_later(lab):
    """Node 2 fails during the unmount of node 1."""
    cluster = Cluster(lab)
    # The search of the journal then takes longer than the rest of the unmount.
    lab.hosts[1].use_kernel_patch('gfs2', 'slow-journal-search')
    filesystem = gfs2.Gfs2(cluster).start(1, 2, journals=2)
    filesystem.create_file_only_in_journal(2)

    lab.disk.hold(1)
    unmount = filesystem.start_unmount(1)
    lab.poll(lambda: lab.disk.held_writes(1), what='the unmount to write')
    since = lab.cursor()
    lab.hosts[2].kill()
    cluster[1].wait_kernel_message('jid=1: Looking at journal', since)
    lab.disk.release(1)
    unmount.result()

    filesystem.mount(1)
    assert filesystem.verify_synced_writes(1) == 1
    filesystem.unmount(1)


@with_vcs_dlm
@pytest.mark.lab(fix='do-not-sleep-for-half-a-second')
def test_node_joins_while_the_first_mounter_demotes_its_locks(lab):
    cluster = Cluster(lab)
    lab.hosts[1].use_kernel_patch('gfs2', 'slow-first-mount')
    filesystem = gfs2.Gfs2(cluster)
    cluster.form()
    gfs2.start_dlmd(cluster)
    filesystem.mkfs()
    first = filesystem.start_mount(1)
    lab.wait_for('first mount done', 1, 'kernel')
    filesystem.mount(2)
    first.result()
    filesystem.write_on_all([1, 2])


@with_vcs_dlm
@pytest.mark.lab(fix='clear-the-frozen-state')
def test_write_during_a_thaw_causes_no_error(lab):
    for host in lab.hosts.values():
        host.use_kernel_patch('gfs2', 'slow-thaw')
    filesystem = gfs2.Gfs2(Cluster(lab)).start()
    filesystem.start_shared_writers()
    lab.hosts[1].run(f'fsfreeze --freeze {gfs2.MOUNT_POINT} && sleep 1 && '
                     f'fsfreeze --unfreeze {gfs2.MOUNT_POINT}')
    for nodeid in lab.nodeids:
        filesystem.wait_writes(f'sharer{nodeid}', 10)
    filesystem.finish()


@with_vcs_dlm
@pytest.mark.lab(hosts=2)
@pytest.mark.lab(fix='serialize-the-searches')
def test_freeze_during_a_journal_head_search_causes_no_oops(lab):
    cluster = Cluster(lab)
    node = cluster[1]
    node.host.use_kernel_patch('gfs2', 'slow-journal-search')
    filesystem = gfs2.Gfs2(cluster).start(1)
    since = lab.cursor()
    node.host.run('echo 1 >/sys/fs/gfs2/lab:gfs/lock_module/recover')
    node.wait_kernel_message('jid=1: Looking at journal', since)
    node.host.run(f'fsfreeze --freeze {gfs2.MOUNT_POINT} && fsfreeze --unfreeze {gfs2.MOUNT_POINT}')
    node.wait_kernel_message('jid=1: Done', since)
    filesystem.write_on_all([1])


def connect_two_initiators(lab, holder_key):
    """Register a key on each of host 1's two paths, so that the paths act as two initiators.

    Returns the SAN.
    """
    storage, host = san.San(lab), lab.hosts[1]
    storage.connect()
    for key, path in PATH_OF_KEY.items():
        host.run(f'exec sg_persist --out --register --param-sark={key} {path}')
    if holder_key:
        reserve_disk(host, holder_key)
    return storage


def reserve_disk(host, key):
    host.run(f'exec sg_persist --out --reserve --param-rk={key} '
             f'--prout-type={WRITE_EXCLUSIVE_REGISTRANTS_ONLY} {PATH_OF_KEY[key]}')


def dd_command_for_key(key):
    return f'exec dd if=/dev/zero of={PATH_OF_KEY[key]} bs=4096 count=1 oflag=direct'


def start_delayed_write(storage, key):
    """Start a write that the target's backing disk delays, and return its job."""
    lab, target = storage.lab, storage.target.nodeid
    lab.disk.hold(target)
    job = lab.hosts[1].start(dd_command_for_key(key))
    lab.poll(lambda: lab.disk.held_writes(target), what='the write to reach the disk')
    return job


def start_preemption(storage, device='/dev/sda'):
    job = storage.lab.hosts[1].start(f'exec preempt {device} {FENCER_KEY} {VICTIM_KEY}')
    storage.lab.poll(lambda: storage.keys() == [FENCER_KEY], what='the target to remove the key')
    return job


def check_preemption_waits_for_write(storage, device='/dev/sda'):
    """Verify that a preemption waits while the SCSI target delays a write of the victim."""
    preemption = start_preemption(storage, device)
    storage.lab.sleep(2)
    overtaken = not preemption.running
    storage.lab.disk.release(storage.target.nodeid)
    preemption.result()
    assert not overtaken, 'the preemption completed before a write of its victim'


@with_san
@pytest.mark.release
@pytest.mark.lab(patched=('dm-mod',), patched_on=(1,))
def test_preemption_through_device_mapper_aborts_the_victims_writes(lab):
    """The victim holds the reservation, so even an unpatched LIO finds the write to abort."""
    storage = connect_two_initiators(lab, holder_key=VICTIM_KEY)
    lab.hosts[1].run(f'''dmsetup --noudevsync create disk1 --table \
        "0 {san.DISK_MIB << 11} multipath 0 0 1 1 round-robin 0 2 1 /dev/sda 1 /dev/sdb 1" &&
        dmsetup mknodes''')
    start_delayed_write(storage, VICTIM_KEY)
    check_preemption_waits_for_write(storage, '/dev/mapper/disk1')


def with_patched_lio(test):
    return with_san(pytest.mark.release(
        pytest.mark.lab(patched=('target_core_mod',), patched_on=(2,))(test)))


@with_patched_lio
def test_lio_aborts_the_writes_of_a_victim_that_is_not_the_reservation_holder(lab):
    storage = connect_two_initiators(lab, holder_key=FENCER_KEY)
    start_delayed_write(storage, VICTIM_KEY)
    check_preemption_waits_for_write(storage)


@with_patched_lio
def test_lio_aborts_a_write_from_before_the_reservation(lab):
    storage = connect_two_initiators(lab, holder_key=None)
    start_delayed_write(storage, VICTIM_KEY)
    reserve_disk(lab.hosts[1], FENCER_KEY)
    check_preemption_waits_for_write(storage)


@with_patched_lio
def test_lio_waits_for_a_write_whose_connection_is_closing(lab):
    storage, since = connect_two_initiators(lab, holder_key=VICTIM_KEY), lab.cursor()
    start_delayed_write(storage, VICTIM_KEY)
    storage.target.start(f'echo 0 >{san.CONFIGFS}/iscsi/{san.IQN}:disks/tpgt_{san.PATHS[1]}/enable')
    lab.wait_for('detected conn error', 1, 'kernel', since)
    check_preemption_waits_for_write(storage)


@with_patched_lio
def test_lio_waits_for_a_write_that_its_initiator_is_aborting(lab):
    storage, since = connect_two_initiators(lab, holder_key=VICTIM_KEY), lab.cursor()
    lab.hosts[1].run('echo 1 >/sys/block/sdb/device/timeout')
    start_delayed_write(storage, VICTIM_KEY)
    lab.wait_for('ABORT_TASK: Found referenced', storage.target.nodeid, 'kernel', since, 120)
    check_preemption_waits_for_write(storage)


@with_patched_lio
def test_lio_does_not_abort_the_commands_of_the_preemptor(lab):
    storage = connect_two_initiators(lab, holder_key=VICTIM_KEY)
    write = start_delayed_write(storage, FENCER_KEY)
    preemption = start_preemption(storage)
    lab.wait_until(lambda: not preemption.running, 15,
                   "the preemption to complete while the preemptor's write is held")
    preemption.result()
    lab.disk.release(storage.target.nodeid)
    write.result()


@with_patched_lio
def test_lio_survives_the_preemption_of_a_waiting_preemptor(lab):
    storage, host = connect_two_initiators(lab, holder_key=VICTIM_KEY), lab.hosts[1]
    new_key, path = VICTIM_KEY + 1, PATH_OF_KEY[VICTIM_KEY]
    start_delayed_write(storage, VICTIM_KEY)
    first = start_preemption(storage)
    # Clear the pending unit attention, which reports that the registration was preempted.
    host.try_run(f'exec sg_persist --in --read-keys {path}')
    host.run(f'exec sg_persist --out --register --param-sark={new_key} {path}')
    second = host.start(f'exec preempt {path} {new_key} {FENCER_KEY}')
    lab.poll(lambda: storage.keys() == [new_key], what='the target to remove the second key')
    lab.disk.release(storage.target.nodeid)
    first.result()
    second.result()


@with_patched_lio
def test_lio_lets_a_new_session_write_after_preempting_its_earlier_sessions_key(lab):
    storage, host = connect_two_initiators(lab, holder_key=FENCER_KEY), lab.hosts[1]
    new_key, path = VICTIM_KEY + 1, PATH_OF_KEY[VICTIM_KEY]
    storage.log_out(1, san.PATHS[1])
    storage.log_in([1], san.PATHS[1])
    host.run(f'exec sg_persist --out --register --param-sark={new_key} {path}')
    host.run(f'exec preempt {path} {new_key} {VICTIM_KEY}')
    assert storage.keys() == [FENCER_KEY, new_key]
    host.run(dd_command_for_key(VICTIM_KEY))


@with_patched_lio
@pytest.mark.lab(disk_size=2 * san.DISK_MIB)
def test_lio_moves_the_reservation_to_another_port_when_its_holder_is_unmapped(lab):
    """The reservation must not move to the second registration on the unmapped port."""
    storage, host = san.San(lab), lab.hosts[1]
    storage.connect()

    def register_key(key, path):
        host.run(f'exec sg_persist --out --register --param-sark={key} {path}')

    # /dev/sdb and /dev/sdd are the second disk's paths. /dev/sdb goes through PATHS[0].
    register_key(VICTIM_KEY, '/dev/sdb')
    host.run(f'exec sg_persist --out --reserve --param-rk={VICTIM_KEY} --prout-type=7 /dev/sdb')
    storage.log_out(1, san.PATHS[0])
    storage.log_in([1], san.PATHS[0])
    register_key(VICTIM_KEY, '/dev/sdb')
    register_key(FENCER_KEY, '/dev/sdd')
    storage.set_lun_mapped(san.PATHS[0], False)
    holder = storage.target.read(
        f'{san.CONFIGFS}/core/iblock_0/disk2/pr/res_pr_holder_tg_port')
    assert f'Portal Group Tag: {san.PATHS[1]}' in holder, holder
