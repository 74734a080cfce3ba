# SPDX-License-Identifier: GPL-2.0-only
"""The on-disk format of minigfs; must match samples/gfslike/minigfs_format.h."""

import collections
import re
import struct
import zlib

BLOCK = 512
MAGIC = 0x4653474d

SUPER, JOURNAL, RANGE, RECORD, SLOT = range(1, 6)

CLEAN, DIRTY, RECOVERED = range(3)

HEAD = struct.Struct('<IIII')
OWNER = 'I4xQ'

Owner = collections.namedtuple('Owner', 'nodeid incarnation')
NOBODY = Owner(0, 0)

Super = collections.namedtuple('Super', 'version journals blocks slots uuid')
Journal = collections.namedtuple(
    'Journal', 'nodeid state owner recoverer tail version')
Range = collections.namedtuple('Range', 'owner writer version')
Record = collections.namedtuple('Record', 'owner seq old new value slot')
Slot = collections.namedtuple('Slot', 'writer count value seq journal')

BODIES = {
    SUPER: (Super, 'IIII16s'),
    JOURNAL: (Journal, 'IILLQQ'),
    RANGE: (Range, 'LLQ'),
    RECORD: (Record, 'LQQQQI'),
    SLOT: (Slot, 'LQQQI'),
}


class BadBlock(Exception):
    """The data is not the minigfs block that is expected at this position on the disk."""


def _unpack(spec, data):
    """Yield the fields of a body. spec is a struct format, with L for an Owner."""
    flat = iter(struct.unpack_from('<' + spec.replace('L', OWNER), data,
                                   HEAD.size))
    for field in re.findall(r'16s|.', spec):
        yield Owner(*(next(flat) for _ in Owner._fields)) if field == 'L' \
            else next(flat)


def _pack(spec, value):
    flat = []
    for field in value:
        flat += field if isinstance(field, Owner) else [field]
    return struct.pack('<' + spec.replace('L', OWNER), *flat)


def decode(data, kind, index):
    """Return the contents of a block, which must have this kind and index."""
    magic, found_kind, found_index, crc = HEAD.unpack_from(data)
    if magic != MAGIC:
        raise BadBlock('bad magic number')
    if zlib.crc32(data[:12] + bytes(4) + data[16:]) != crc:
        raise BadBlock('bad checksum')
    if (found_kind, found_index) != (kind, index):
        raise BadBlock(f'unexpected kind {found_kind} or index {found_index}')
    shape, spec = BODIES[kind]
    return shape(*_unpack(spec, data))


def encode(kind, index, value):
    """Return the bytes of a block. This is the inverse of decode(), and only tests use it."""
    body = _pack(BODIES[kind][1], value)
    data = HEAD.pack(MAGIC, kind, index, 0) + body
    data = data.ljust(BLOCK, b'\0')
    return data[:12] + struct.pack('<I', zlib.crc32(data)) + data[16:]


class Layout:
    """The position of each block, as the superblock defines it."""

    def __init__(self, superblock):
        self.journals = superblock.journals
        self.blocks = superblock.blocks
        self.slots = superblock.slots
        self.first_record = 1 + 2 * self.journals
        self.first_slot = self.first_record + self.journals * self.blocks
        self.end = self.first_slot + self.journals * self.slots

    def identify_block(self, block):
        """Return a block's (kind, index, position). position is 0 except for journal records."""
        if block == 0:
            return SUPER, 0, 0
        if block < self.first_record:
            kind, index = divmod(block - 1, self.journals)
            return JOURNAL + kind, index, 0
        if block < self.first_slot:
            return RECORD, *divmod(block - self.first_record, self.blocks)
        if block < self.end:
            return SLOT, block - self.first_slot, 0
        raise BadBlock('beyond the end of the filesystem')

    def block_number(self, kind, index, position=0):
        """Return the number of a block. This is the inverse of identify_block()."""
        if kind == SUPER:
            return 0
        if kind == RECORD:
            return self.first_record + index * self.blocks + position
        if kind == SLOT:
            return self.first_slot + index
        return 1 + (kind - JOURNAL) * self.journals + index
