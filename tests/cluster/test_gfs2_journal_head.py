# SPDX-License-Identifier: GPL-2.0-only
"""GFS2 finds the same journal head as its linear search does, whoever has written the journal."""

import collections
import os
import re
import struct

import pytest

from stack import gfs2, journals
from stack.cluster import Cluster

pytestmark = pytest.mark.lab(**gfs2.NEEDS, disk_log=False, providers=['cman'], portable=False)

LOG_HEADER = re.compile(struct.pack('>II', journals.MAGIC, journals.TYPE_LOG_HEADER))
# The offsets of lh_sequence, lh_blkno and lh_jinode.
SEQUENCE, BLOCK_NUMBER, JOURNAL_INODE = 24, 40, 72
HEADS = r'heads: linear (\d+), first mount (\d+), bisected (\d+), sorted (\d)'


class Journal:
    """A journal on the disk. headers maps each block that has a log header to its sequence."""

    def __init__(self, disk):
        self.disk, self.offsets, self.headers = disk, {}, {}

    @classmethod
    def find_unused(cls, disk):
        """Return the journals that still have a header in each block, by their inode's address."""
        data, found = disk.read(0, disk.size), collections.defaultdict(lambda: cls(disk))
        for offset in (match.start() for match in LOG_HEADER.finditer(data)):
            block, = struct.unpack_from('>I', data, offset + BLOCK_NUMBER)
            journal = found[struct.unpack_from('>Q', data, offset + JOURNAL_INODE)]
            journal.offsets[block] = offset
            journal.headers[block], = struct.unpack_from('>Q', data, offset + SEQUENCE)
        return [found[inode] for inode in sorted(found)]

    def write(self, headers):
        """Write the headers that have changed. Damage the others, as a torn write would."""
        with open(self.disk.path, 'r+b') as image:
            for block, sequence in headers.items() - self.headers.items():
                os.pwrite(image.fileno(), journals.log_header(block, sequence), self.offsets[block])
            for block in self.headers.keys() - headers.keys():
                os.pwrite(image.fileno(), b'torn', self.offsets[block] + SEQUENCE)
        self.headers = dict(headers)


def linear_head(headers):
    head = None
    for block in sorted(headers):
        if head is not None and headers[block] < headers[head]:
            break
        head = block
    return head or 0


def new_journal(size, head):
    """Return the headers that mkfs.gfs2 and gfs2_jadd write."""
    return {block: (block - head - 1) % size for block in range(size)}


def with_wrapped_stray(size, strays):
    """Return a journal whose log has continued at a header that overtook a wrapped transaction."""
    return new_journal(size, size - 10) | {block: size + block for block in strays}


def mount_write_and_crash(rng, headers, size, stock):
    """Change the headers as one life of a node does. Only a stock kernel leaves stray ones."""
    position = linear_head(headers)
    sequence = headers[position]

    def commit(length, written=1.0, header=True):
        nonlocal position, sequence
        for block in range(position + 1, position + 1 + length):
            if rng.random() < written:
                headers.pop(block % size, None)
        position, sequence = (position + 1 + length) % size, sequence + 1
        if header:
            headers[position] = sequence

    # The header that ends the replay.
    commit(0)
    largest = rng.choice((4, 40, size * 4 // 5))
    goal = rng.choice((0, 20, size - position - 20, rng.randrange(2 * size)))
    while goal > (length := rng.randrange(largest)):
        commit(length)
        goal -= length + 1
    written = rng.choice((0, 0.5, 0.95, 1))
    commit(rng.randrange(rng.choice((50, size * 4 // 5))), written, stock or written == 1)


def compare_searches(node, journal, jid, headers):
    """Return whether the kernel finds the journal sorted, and whether bisection finds its head."""
    journal.write(headers)
    since = node.lab.cursor()
    node.host.run(f'echo {jid} >/sys/fs/gfs2/lab:gfs/lock_module/recover')
    linear, first_mount, bisected, is_sorted = map(
        int, node.wait_kernel_message(HEADS, since).match.groups())
    assert linear == linear_head(headers)
    assert first_mount == linear, 'the first mount has found another head'
    assert bisected == linear or not is_sorted
    return is_sorted, bisected == linear


@pytest.mark.slow
@pytest.mark.lab(hosts=1)
@pytest.mark.parametrize('tool, block_size, histories', [('mkfs', 4096, 40), ('jadd', 2048, 5)])
def test_both_searches_find_the_same_head(lab, tool, block_size, histories):
    """The journal of gfs2_jadd has many extents, and several of its blocks share a page."""
    cluster = Cluster(lab, join_wait=1)
    node, filesystem = cluster[1], gfs2.Gfs2(cluster)
    node.host.use_kernel_patch('gfs2', 'compare-head-searches')
    cluster.form()
    gfs2.start_dlmd(cluster)
    filesystem.mkfs(2 if tool == 'mkfs' else 1, f'-b {block_size}')
    filesystem.mount()
    if tool == 'jadd':
        node.host.run(f'gfs2_jadd -j 1 -J 32 {gfs2.MOUNT_POINT} && sync', 120)
    journal = Journal.find_unused(lab.disk)[1]
    size = len(journal.offsets)

    def compare(headers):
        return compare_searches(node, journal, 1, headers)

    for headers in (journal.headers, *(new_journal(size, head) for head in (0, 1, size - 1)),
                    {}, {0: 5}, {size // 3: 5}, {size - 1: 5}, {0: 5, size - 1: 5}):
        assert compare(headers) == (True, True)
    for strays in [1], range(100, 103), [size // 3]:
        assert compare(with_wrapped_stray(size, strays)) == (False, False)

    outcomes = collections.Counter()
    for _ in range(histories):
        headers = new_journal(size, lab.rng.randrange(size))
        for _ in range(lab.rng.randint(1, 3)):
            mount_write_and_crash(lab.rng, headers, size, stock=True)
        outcomes[outcome := compare(headers)] += 1
        # Other nodes now rely on the first mount's verdict, without reading the journal again.
        for _ in range(2):
            mount_write_and_crash(lab.rng, headers, size, stock=False)
            is_sorted, _ = compare(headers)
            assert is_sorted or not outcome[0], 'a fixed kernel has left an unsorted journal'
    print('(sorted, bisection is right):', dict(outcomes))


def test_writes_after_a_wrapped_stray_header_are_replayed(lab):
    """First by the node that finds the journal unsorted, then by one that is told so."""
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster)
    cluster.form()
    gfs2.start_dlmd(cluster)
    filesystem.mkfs()
    journal = Journal.find_unused(lab.disk)[0]
    size, stray = len(journal.offsets), 100

    # The node writes behind the stray header. Only then do the older headers appear around them.
    older = with_wrapped_stray(size, [stray])
    journal.write({stray: older[stray]})
    filesystem.mount(1)
    filesystem.create_file_only_in_journal(1)
    since = lab.cursor()
    lab.hosts[1].kill()
    cluster.wait_fenced(1, since)
    journal.write({block: older[block] for block in older if not stray < block < stray + 100})
    filesystem.rejoin(1, mount=False)

    filesystem.mount(2, 3)
    assert lab.events.find('jid=0: Journal replayed', 2, 'kernel'), 'the journal was taken as clean'
    assert filesystem.verify_synced_writes(3) == 1

    filesystem.create_file_only_in_journal(2)
    lab.hosts[2].kill()
    cluster[3].wait_kernel_message('jid=0: Journal replayed', since)
    assert filesystem.verify_synced_writes(3) == 2


def test_log_continues_where_the_next_first_mount_will_look(lab):
    """The linear search ends at a stray header. Bisection would find the header in block 1500."""
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster)
    cluster.form()
    gfs2.start_dlmd(cluster)
    filesystem.mkfs()
    journal = Journal.find_unused(lab.disk)[0]
    size = len(journal.offsets)
    journal.write(new_journal(size, 1500) | {100: size})

    filesystem.mount(1)
    assert cluster[1].find_kernel_messages('jid=0: Log headers are out of order')
    filesystem.create_file_only_in_journal(1)
    cluster.kill_and_wait_fenced(1)
    filesystem.mount(2)
    assert cluster[2].find_kernel_messages('jid=0: Journal replayed'), 'taken as clean'
    assert filesystem.verify_synced_writes(2) == 1
