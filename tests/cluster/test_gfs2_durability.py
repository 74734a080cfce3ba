# SPDX-License-Identifier: GPL-2.0-only
"""What fsync() has acknowledged survives a node failure, in whatever order the disk writes."""

import struct

import pytest

from lab import nbdlog
from stack import gfs2, san
from stack.cluster import Cluster
from stack.gfs2 import MOUNT_POINT

pytestmark = pytest.mark.lab(**gfs2.NEEDS, providers=['cman'], portable=False)

VICTIM = 3
BLOCK = 4096
JOURNAL_BLOCKS = gfs2.JOURNAL_BYTES // BLOCK
LOG_HEADER = struct.pack('>II', 0x01161970, 8)
SEQUENCE_OFFSET = 24
FILE = f'{MOUNT_POINT}/file'


def start_with_journals(lab):
    """Mount a new filesystem on all nodes. Return it, and the disk offset of each journal."""
    filesystem = gfs2.Gfs2(Cluster(lab))
    filesystem.cluster.form()
    gfs2.start_dlmd(filesystem.cluster)
    filesystem.mkfs()
    journals = gfs2.find_journals(lab.disk)
    filesystem.mount()
    return filesystem, journals


def find_head(lab, journal):
    """Return the number of the block with the newest log header of a journal."""
    data = lab.disk.read(journal, gfs2.JOURNAL_BYTES)
    return max((struct.unpack_from('>Q', data, block * BLOCK + SEQUENCE_OFFSET), block)
               for block in range(JOURNAL_BLOCKS) if data.startswith(LOG_HEADER, block * BLOCK))[1]


def start_sync_and_hold(lab, offset, length):
    """Start a commit on the victim, and wait until it has done what it can without this range."""
    lab.disk.hold(VICTIM, offset, length)
    lab.hosts[VICTIM].start(f'touch {MOUNT_POINT}/other && sync {MOUNT_POINT}/other')
    lab.poll(lambda: lab.disk.held_writes(VICTIM), 10, 'the write to reach the disk array')
    lab.sleep(0.1)


def cut_power(filesystem):
    """Power the victim off. Its writes that the disk is holding are lost."""
    lab = filesystem.lab
    since = lab.cursor()
    lab.disk.block(VICTIM)
    lab.disk.release(VICTIM)
    lab.hosts[VICTIM].kill()
    filesystem.cluster.wait_fenced(VICTIM, since)


@pytest.mark.lab(fix='transaction-before-writing-its-log-header')
def test_log_header_waits_for_its_transaction(lab):
    filesystem, journals = start_with_journals(lab)
    journal = journals[VICTIM - 1]
    filesystem.start_writer(VICTIM, 'synced', count=3).result()
    head = find_head(lab, journal)
    start_sync_and_hold(lab, journal + (head + 1) % JOURNAL_BLOCKS * BLOCK, BLOCK)
    assert find_head(lab, journal) == head

    cut_power(filesystem)
    assert filesystem.verify_synced_writes(1) == 3
    filesystem.finish(1, 2, fsck=True)


def hold_move_out_of_the_inode(lab, journals):
    """Let a synced file outgrow its inode, and start a commit while the disk holds its data."""
    lab.hosts[VICTIM].run(f'touch {MOUNT_POINT}/other && echo synced >{FILE} && sync && '
                          f'head -c {BLOCK - 100} /dev/zero >>{FILE}')
    files = max(journals) + gfs2.JOURNAL_BYTES
    start_sync_and_hold(lab, files, lab.disk.size - files)


@pytest.mark.lab(fix='wait-for-ordered-data')
def test_synced_data_survives_its_move_out_of_the_inode(lab):
    filesystem, journals = start_with_journals(lab)
    hold_move_out_of_the_inode(lab, journals)
    cut_power(filesystem)
    assert lab.hosts[1].run(f'head -c 6 {FILE}') == 'synced'


@pytest.mark.slow
@pytest.mark.lab(fix='wait-for-ordered-data')
def test_synced_data_survives_a_failed_move_out_of_the_inode(lab):
    """Only the data fails: the disk would accept the log header."""
    _, journals = start_with_journals(lab)
    gfs2.expect_panic(lab.hosts[VICTIM])
    hold_move_out_of_the_inode(lab, journals)
    lab.disk.block(VICTIM)
    lab.disk.release(VICTIM)
    while lab.disk.held_writes(VICTIM):
        pass
    lab.disk.unblock(VICTIM)
    lab.hosts[VICTIM].wait_exit()
    assert 'Error writing ordered data' in lab.hosts[VICTIM].console_tail(3000)
    assert lab.hosts[1].run(f'head -c 6 {FILE}') == 'synced'


@pytest.mark.slow
@pytest.mark.lab(hosts=4, disk_size=san.DISK_MIB, disk_log=False, software=[san.INITIATOR],
                 fix='O_DSYNC')
def test_direct_synchronous_write_commits_its_blocks_on_a_disk_with_fua(lab):
    san.San(lab, paths=san.PATHS[:1]).connect()
    assert lab.hosts[VICTIM].read('/sys/block/sda/queue/fua') == '1'
    filesystem = gfs2.Gfs2(Cluster(lab, nodeids=[1, 2, 3])).start()
    lab.hosts[VICTIM].run(f'touch {MOUNT_POINT}/direct && sync')
    filesystem.start_writer(VICTIM, 'direct', pause_ms=0, count=16, direct=True).result()
    lab.hosts[VICTIM].kill()
    assert filesystem.verify_synced_writes(1) == 16


@pytest.mark.also(release=['uml-smp'])
@pytest.mark.lab(fix='fsync-even-if-the-inode-is-clean')
def test_fsync_commits_a_write_that_background_writeback_has_started(lab):
    filesystem = gfs2.Gfs2(Cluster(lab)).start()
    lab.hosts[VICTIM].run('echo 10 | tee /proc/sys/vm/dirty_expire_centisecs '
                          '/proc/sys/vm/dirty_writeback_centisecs && '
                          f'touch {FILE} && sync && echo synced >>{FILE} && sleep 1 && sync {FILE}')
    cut_power(filesystem)
    assert lab.hosts[1].run(f'cat {FILE}') == 'synced'


@pytest.mark.slow
@pytest.mark.lab(fix='fsync-even-if-the-inode-is-clean')
def test_fdatasync_commits_the_blocks_that_fill_a_hole(lab):
    """The other file puts the bitmap into the log first."""
    filesystem = gfs2.Gfs2(Cluster(lab)).start()
    lab.hosts[VICTIM].run(f'truncate -s 1M {FILE} {FILE}.other && sync && '
                          f'for file in {FILE}.other {FILE}; do echo synced | '
                          f'dd of=$file bs={BLOCK} seek=9 conv=notrunc; done && sync -d {FILE}')
    cut_power(filesystem)
    assert lab.hosts[1].run(f'dd if={FILE} bs={BLOCK} skip=9 status=none | head -c 6') == 'synced'


@pytest.mark.slow
@pytest.mark.lab(fix='flush-the-disk')
def test_fdatasync_of_an_overwrite_flushes_the_disk(lab):
    """With lazytime the overwrite is not journaled, so no log header flushes the disk."""
    gfs2.Gfs2(Cluster(lab), options='noatime,lazytime').start(1)
    lab.hosts[1].run(f'head -c {BLOCK} /dev/zero >{FILE} && sync && '
                     f'yes overwritten | head -c {BLOCK} >/tmp/block && '
                     f'dd if=/tmp/block of={FILE} bs={BLOCK} oflag=direct conv=notrunc && '
                     f'sync -d {FILE}')
    records = lab.disk.records()
    write, = (record for record in records if record.data.startswith(b'overwritten'))
    assert any(record.type == nbdlog.FLUSH and record.seq > write.seq for record in records)


def check_concurrent_appends(lab, flags):
    filesystem, count = gfs2.Gfs2(Cluster(lab)).start(), 100
    lab.hosts[1].run(f'touch {FILE}')
    lab.run_on_all(f'for i in $(seq {count}); do printf "%511s\\n" $NODEID.$i; done >/tmp/lines')
    lab.run_on_all(f'exec dd if=/tmp/lines of={FILE} bs=512 oflag={flags} conv=notrunc')
    assert sorted(lab.hosts[1].run(f'tr -d " " <{FILE}').split()) == sorted(
        f'{nodeid}.{i + 1}' for nodeid in lab.nodeids for i in range(count))
    filesystem.finish(fsck=True)


@pytest.mark.also(release=['uml-smp', 'trixie'])
@pytest.mark.lab(fix='O_APPEND', portable=True)
def test_concurrent_appends_overwrite_nothing(lab):
    check_concurrent_appends(lab, 'append')


@pytest.mark.slow
@pytest.mark.lab(portable=True)
def test_concurrent_direct_appends_overwrite_nothing(lab):
    check_concurrent_appends(lab, 'append,direct')


@pytest.mark.slow
@pytest.mark.also(release=['uml-trixie'])
@pytest.mark.lab(fix='retry-a-rename')
def test_rename_waits_for_a_node_with_a_slow_disk(lab):
    """The reader is first in the queue, so the rename gives up its place without a cancel."""
    filesystem = gfs2.Gfs2(Cluster(lab)).start()
    lab.hosts[1].run(f'echo first >{FILE} && sync')
    lab.hosts[2].run(f'echo second >>{FILE}')
    lab.disk.hold(2)
    reader = lab.hosts[1].start(f'exec cat {FILE}')
    lab.sleep(0.1)
    rename = lab.hosts[1].start(f'exec mv {FILE} {FILE}.new')
    lab.sleep(8)
    lab.disk.release(2)
    assert reader.result().split() == ['first', 'second']
    rename.result()
    assert lab.hosts[3].run(f'cat {FILE}.new').split() == ['first', 'second']
    filesystem.finish(fsck=True)


@pytest.mark.slow
def test_survivors_use_the_space_of_a_failed_node_on_a_full_filesystem(lab):
    """The failed node had a deleted file open, whose blocks the survivors must find and free."""
    filesystem = gfs2.Gfs2(Cluster(lab)).start()
    fill = f'! dd if=/dev/zero of={MOUNT_POINT}/$NODEID.$$ bs=1M 2>/tmp/error && cat /tmp/error'
    since = lab.cursor()
    lab.hosts[VICTIM].spawn(f'exec 3>{FILE}; head -c {16 << 20} /dev/zero >&3 && rm {FILE} && '
                            'sync && echo deleted && exec sleep 3600', 'holder')
    lab.wait_for('deleted', VICTIM, 'holder', since)
    assert all('No space left' in output for output in lab.run_on_all(fill, timeout=300).values())

    cut_power(filesystem)
    assert all('No space left' in output for output in lab.run_on_all(fill, timeout=300).values())
    lab.hosts[1].run(f'rm {MOUNT_POINT}/1.*')
    filesystem.write_on_all([1, 2])
    filesystem.finish(1, 2)


@pytest.mark.slow
@pytest.mark.lab(hosts=2, fix='spin-in-logd')
def test_deleting_a_large_file_while_the_journal_is_in_use_completes(lab):
    """The deletion must wait for most of the journal. A spin would stop the virtual clock."""
    gfs2.Gfs2(Cluster(lab)).start(1)
    lab.hosts[1].run(f'cd {MOUNT_POINT} && touch large && fallocate -l 8M large && '
                     'mkdir $(seq 500) && sync . && rm large', 120)


@pytest.mark.slow
@pytest.mark.lab(hosts=2, fix='full-filesystem')
def test_full_filesystem_with_quotas_causes_no_panic(lab):
    gfs2.Gfs2(Cluster(lab), options='noatime,quota=on,quota_quantum=30').start(1)
    lab.hosts[1].run(f'cd {MOUNT_POINT} && touch large rest && '
                     '! dd if=/dev/zero of=large bs=1M && ! dd if=/dev/zero of=rest bs=4k && '
                     'chown 5000 large && '
                     'i=0 && while true >small$i; do i=$((i + 1)); done', 300)
    lab.sleep(35)
    lab.hosts[1].run(f'rm {MOUNT_POINT}/large && sync')


@pytest.mark.slow
@pytest.mark.lab(portable=True)
def test_fstrim_discards_only_free_blocks_while_other_nodes_write(lab):
    filesystem = gfs2.Gfs2(Cluster(lab)).start()
    lab.hosts[2].run(f'yes discarded | head -c {1 << 20} >{FILE} && sync && rm {FILE} && sync')
    filesystem.start_per_node_writers()
    filesystem.start_shared_writers()
    lab.hosts[1].run(f'exec fstrim {MOUNT_POINT}', 120)
    assert b'discarded\n' * 100 not in lab.disk.read(0, lab.disk.size)

    cut_power(filesystem)
    filesystem.wait_writes('sharer1', 2)
    filesystem.stop_writers(1, 2)
    filesystem.unmount(1, 2)
    filesystem.fsck()
    filesystem.mount(1)
    assert filesystem.verify_synced_writes(1)
