# SPDX-License-Identifier: GPL-2.0-only
"""Reads the log of the shared disk. programs/nbdlog/record.h describes the format.

    for record in read('disk.log'):
        print(record)
"""

import struct

HEADER = struct.Struct('<IHHQQIIQQII')
MAGIC = 0x314c4e56
FUA = 0x8000
SECTOR = 512

OPEN, CLOSE, WRITE, ZERO, TRIM, FLUSH, READ, MARK, REFUSED, FAILED, RESET = \
    range(1, 12)
NAMES = ('', 'open', 'close', 'write', 'zero', 'trim', 'flush', 'read', 'mark',
         'refused', 'failed', 'reset')


class Record:
    """One record of the log.

    time is in seconds of the build machine's CLOCK_MONOTONIC. guest is the host's number, or 0 for
    the lab itself. data is the payload, as bytes. record.h describes the other fields.
    """

    __slots__ = ('seq', 'type', 'time', 'guest', 'conn', 'offset', 'length',
                 'flags', 'data')

    def __init__(self, fields, data):
        (_, self.type, self.flags, self.seq, nanoseconds, self.guest,
         self.conn, self.offset, self.length, _, _) = fields
        self.time = nanoseconds / 1e9
        self.data = data

    @property
    def name(self):
        return NAMES[self.type]

    @property
    def sectors(self):
        """The range of sectors that a request covers."""
        return range(self.offset // SECTOR, (self.offset + self.length) // SECTOR)

    @property
    def text(self):
        """The text of a mark; empty for other records."""
        return self.data.decode(errors='replace') if self.type == MARK else ''

    def __str__(self):
        who = f'node{self.guest}' if self.guest else 'lab'
        what = self.text or f'{self.offset}+{self.length}'
        if self.type in (OPEN, CLOSE):
            what = f'connection {self.conn}'
        return f'{self.seq} {self.time:.6f} {who} {self.name} {what}'


class BadLog(Exception):
    """The file is not a valid log of the disk server."""


def read(path, start=0):
    """Yield the records from the byte offset start onward.

    An incomplete last record is omitted, because the server may still be writing it.
    """
    expected = None
    with open(path, 'rb') as log:
        log.seek(start)
        while True:
            head = log.read(HEADER.size)
            if len(head) < HEADER.size:
                return
            fields = HEADER.unpack(head)
            if fields[0] != MAGIC or not 0 < fields[1] < len(NAMES):
                raise BadLog(f'{path}: invalid record header at byte '
                             f'{log.tell() - HEADER.size}')
            data = log.read(fields[9])
            if len(data) < fields[9]:
                return
            record = Record(fields, data)
            if expected not in (None, record.seq):
                raise BadLog(f'{path}: record {expected} is missing')
            expected = record.seq + 1
            yield record
