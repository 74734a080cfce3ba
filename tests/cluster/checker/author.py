# SPDX-License-Identifier: GPL-2.0-only
"""Builds valid and invalid disk logs for the tests of the checker."""

from lab import nbdlog

from . import layout as lay
from .layout import (BLOCK, CLEAN, DIRTY, JOURNAL, NOBODY, RANGE, RECORD,
                     RECOVERED, SLOT, SUPER)

JOURNALS, BLOCKS, SLOTS = 3, 40, 4


def make_owner(node, incarnation=1):
    return lay.Owner(node, node * 100 + incarnation)


class Author:
    """Builds a disk log.

    The class tracks the state of the disk, so that each method adds valid records by default.
    """

    def __init__(self):
        self.records = []
        self.layout = lay.Layout(lay.Super(1, JOURNALS, BLOCKS, SLOTS,
                                           bytes(16)))
        self.headers = {i: lay.Journal(i + 1, CLEAN, NOBODY, NOBODY, 0, 0)
                        for i in range(JOURNALS)}
        self.ranges = {i: lay.Range(NOBODY, NOBODY, 0)
                       for i in range(JOURNALS)}
        self.slots = dict.fromkeys(range(JOURNALS * SLOTS), (0, 0))
        self.head = dict.fromkeys(range(JOURNALS), 0)
        self.pending = {i: [] for i in range(JOURNALS)}
        self._write_mkfs_records()

    def disk(self):
        """Return the image that results from the log."""
        image = bytearray(self.layout.end * BLOCK)
        for record in self.records:
            if record.type == nbdlog.WRITE:
                image[record.offset:record.offset + record.length] = record.data
        return bytes(image)

    # Adding raw log records

    def add(self, kind, host=0, offset=0, data=b'', flags=0):
        fields = (nbdlog.MAGIC, kind, flags, len(self.records) + 1, 0, host,
                  1, offset, len(data), 0, 0)
        self.records.append(nbdlog.Record(fields, data))

    def mark(self, text):
        self.add(nbdlog.MARK, data=text.encode())

    def write_block(self, host, kind, index, value, position=0, fua=True):
        block = self.layout.block_number(kind, index, position)
        self.add(nbdlog.WRITE, host, block * BLOCK,
                 lay.encode(kind, index, value), nbdlog.FUA if fua else 0)

    def _write_mkfs_records(self):
        self.mark('formatting')
        for node in range(1, JOURNALS + 1):
            self.mark(f'boot {node}')
        for i in range(JOURNALS):
            self.write_block(1, JOURNAL, i, self.headers[i])
            self.write_block(1, RANGE, i, self.ranges[i])
            for position in range(BLOCKS):
                self.write_block(1, RECORD, i, lay.Record(NOBODY, 0, 0, 0, 0, 0),
                                 position)
        for slot in range(JOURNALS * SLOTS):
            self.write_block(1, SLOT, slot, lay.Slot(NOBODY, 0, 0, 0, 0))
        self.write_block(1, SUPER, 0, lay.Super(1, JOURNALS, BLOCKS, SLOTS, bytes(16)))
        self.mark('formatted')

    # Actions of a node

    def write_header(self, host, index, **changes):
        old = self.headers[index]
        new = old._replace(version=old.version + 1)._replace(**changes)
        self.headers[index] = new
        self.write_block(host, JOURNAL, index, new)

    def write_range_owner(self, who, index, owner, host=None):
        old = self.ranges[index]
        self.ranges[index] = lay.Range(owner, who, old.version + 1)
        self.write_block(host or who.nodeid, RANGE, index, self.ranges[index])

    def mount(self, who):
        index = who.nodeid - 1
        self.write_header(who.nodeid, index, state=DIRTY, owner=who)
        if self.ranges[index].owner == NOBODY:
            self.write_range_owner(who, index, who)

    def commit(self, who, slot, old=None, fua=False, flush=True):
        """Write the journal record of one transaction."""
        index = who.nodeid - 1
        self.head[index] += 1
        seq = self.head[index]
        count = self.slot_count(slot) if old is None else old
        record = lay.Record(who, seq, count, count + 1, seq * 7 + slot, slot)
        self.write_block(who.nodeid, RECORD, index, record, seq % BLOCKS, fua)
        if flush:
            self.add(nbdlog.FLUSH, who.nodeid)
        self.pending[index].append(record)

    def slot_count(self, slot):
        """Return a slot's count, including committed transactions that are not yet applied."""
        counts = [self.slots[slot][0]]
        counts += [record.new for entries in self.pending.values()
                   for record in entries if record.slot == slot]
        return max(counts)

    def apply(self, writer, index, number=None):
        """Write a journal's pending transactions to the slot table, oldest first.

        number limits how many are written.
        """
        entries = self.pending[index]
        for record in entries[:number]:
            self.write_block(writer.nodeid, SLOT, record.slot, lay.Slot(
                writer, record.new, record.value, record.seq, index), fua=False)
            self.slots[record.slot] = (record.new, record.value)
        self.pending[index] = entries[len(entries[:number]):]

    def writeback(self, who):
        index = who.nodeid - 1
        self.apply(who, index)
        self.write_header(who.nodeid, index, tail=self.head[index])

    def recover(self, who, dead):
        """Replay the journal, mark it as recovered, and adopt the slots."""
        index = dead.nodeid - 1
        self.apply(who, index)
        self.write_header(who.nodeid, index, state=RECOVERED, recoverer=who,
                          tail=self.head[index])
        for i, entry in self.ranges.items():
            if entry.owner == dead:
                self.write_range_owner(who, i, who)

    def unmount(self, who):
        index = who.nodeid - 1
        self.writeback(who)
        for i, entry in self.ranges.items():
            if entry.owner == who:
                self.write_range_owner(who, i, NOBODY)
        self.write_header(who.nodeid, index, state=CLEAN)
