# SPDX-License-Identifier: GPL-2.0-only
"""Writes the journals of GFS2 directly to the image of the shared disk."""

import errno
import os
import struct
import tempfile
import zlib

import support
from lab import initramfs

from . import gfs2

BLOCK = 4096
MAGIC, TYPE_LOG_HEADER, FORMAT_LOG_HEADER, FLAG_CLEAN = 0x01161970, 8, 800, 1
HEADER_BYTES = 52
SUPERBLOCK = 64 << 10
LOCK_TABLE, UUID = SUPERBLOCK + 160, SUPERBLOCK + 256
# A sparse journal looks as if it had been filled with transactions of this many blocks.
SPARSE_STRIDE = 32
# The same for a journal that is not measured. Each header is an extent in the image, and deleting
# a file with many extents can take minutes.
COARSE_STRIDE = 512


def log_header(block, sequence):
    """Return a header that marks the journal clean. It has no checksum of the rest of its block."""
    fields = struct.pack('>IIQIIQIII', MAGIC, TYPE_LOG_HEADER, 0, FORMAT_LOG_HEADER, 0,
                         sequence, FLAG_CLEAN, 0, block)
    return fields + struct.pack('>II', zlib.crc32(fields + bytes(4)), 0)


def run_mkfs(path, table, journals, journal_mib):
    support.run(initramfs.package_root('gfs2') / 'usr/sbin/mkfs.gfs2', '-qOK', '-p', 'lock_dlm',
                '-j', journals, '-J', journal_mib, '-r', 32, '-t', table, path)


class SparseTemplate:
    """A new filesystem whose copies store only one block in SPARSE_STRIDE of each journal.

    GFS2 accepts such a filesystem, but fsck.gfs2 may not. Sizes are in MiB.
    """

    def __init__(self, size, journals, journal_mib):
        self.journal_blocks = (journal_mib << 20) // BLOCK
        self.journal_offsets, self.blocks = [], {}
        with tempfile.NamedTemporaryFile(dir='/dev/shm') as image:
            image.truncate(size << 20)
            run_mkfs(image.name, 'lab:template', journals, journal_mib)
            offset = 0
            while (offset := self._next_data(image.fileno(), offset)) is not None:
                data = os.pread(image.fileno(), BLOCK, offset)
                if gfs2.FIRST_LOG_HEADER.match(data):
                    self.journal_offsets.append(offset)
                    offset += journal_mib << 20
                    continue
                if data := data.rstrip(b'\0'):
                    self.blocks[offset] = data
                offset += BLOCK
        assert len(self.journal_offsets) == journals

    @staticmethod
    def _next_data(fd, offset):
        try:
            return os.lseek(fd, offset, os.SEEK_DATA)
        except OSError as error:
            if error.errno != errno.ENXIO:
                raise
            return None

    def write(self, path, start, table, head, coarse=()):
        """Write a copy to a zeroed part of a file.

        head is the position of the heads, from 0 to 1. The jids in coarse get COARSE_STRIDE.
        """
        count = self.journal_blocks
        headers = {block: log_header(block, block + count * (block <= head * count))
                   for block in range(0, count, SPARSE_STRIDE)}
        with open(path, 'r+b') as image:
            fd = image.fileno()
            for offset, data in self.blocks.items():
                os.pwrite(fd, data, start + offset)
            os.pwrite(fd, table.encode().ljust(64, b'\0'), start + LOCK_TABLE)
            os.pwrite(fd, os.urandom(16), start + UUID)
            for jid, offset in enumerate(self.journal_offsets):
                for block in range(0, count, COARSE_STRIDE if jid in coarse else SPARSE_STRIDE):
                    os.pwrite(fd, headers[block], start + offset + block * BLOCK)
