# SPDX-License-Identifier: GPL-2.0-only
"""What fsync() has acknowledged survives a node failure, in whatever order the disk writes."""

import struct

import pytest

from lab import nbdlog
from stack import gfs2
from stack.cluster import Cluster
from stack.gfs2 import MOUNT_POINT

pytestmark = pytest.mark.lab(**gfs2.NEEDS, providers=['cman'], portable=False, any_manager=True)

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


@pytest.mark.lab(fix='wait-for-ordered-data')
def test_synced_data_survives_its_move_out_of_the_inode(lab):
    filesystem, journals = start_with_journals(lab)
    lab.hosts[VICTIM].run(f'touch {MOUNT_POINT}/other && echo synced >{FILE} && sync && '
                          f'head -c {2 * BLOCK} /dev/zero >>{FILE}')
    files = max(journals) + gfs2.JOURNAL_BYTES
    start_sync_and_hold(lab, files, lab.disk.size - files)
    cut_power(filesystem)
    assert lab.hosts[1].run(f'head -c 6 {FILE}') == 'synced'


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


@pytest.mark.lab(fix='O_APPEND', portable=True)
def test_concurrent_appends_overwrite_nothing(lab):
    check_concurrent_appends(lab, 'append')


@pytest.mark.slow
@pytest.mark.lab(portable=True)
def test_concurrent_direct_appends_overwrite_nothing(lab):
    check_concurrent_appends(lab, 'append,direct')


@pytest.mark.slow
@pytest.mark.lab(fix='retry-a-rename')
def test_rename_waits_for_a_node_with_a_slow_disk(lab):
    filesystem = gfs2.Gfs2(Cluster(lab)).start()
    lab.hosts[1].run(f'echo first >{FILE} && sync')
    lab.hosts[2].run(f'echo second >>{FILE}')
    lab.disk.hold(2)
    rename = lab.hosts[1].start(f'exec mv {FILE} {FILE}.new')
    lab.sleep(8)
    lab.disk.release(2)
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
