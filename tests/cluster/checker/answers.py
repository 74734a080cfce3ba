# SPDX-License-Identifier: GPL-2.0-only
"""Verify that each read of the shared disk returned the last write. In tests/cluster:

    python3 -m checker.answers LOG         exits with 1 if a read returned wrong data
    python3 -m checker.answers LOG BYTE    lists all requests for this byte

If the reads are correct, a host that saw other data got that data from its own kernel or from QEMU.
"""

import argparse
import sys
import zlib

from lab import nbdlog
from lab.nbdlog import SECTOR

ZEROES = zlib.crc32(bytes(SECTOR))


class Answers:
    """Compares each read in a disk log with the last write to the same sectors.

    reads is the number of reads. faults describes each read that returned wrong data.
    """

    def __init__(self, records):
        self.reads = 0
        self.faults = []
        self._last = {}  # sector: (checksum, seq, host)
        previous = None
        for record in records:
            self._process_record(record, previous)
            previous = record

    def _process_record(self, record, previous):
        if record.type == nbdlog.READ:
            self.reads += 1
            self._check_read(record)
        elif record.type == nbdlog.FAILED:
            for sector in previous.sectors:
                self._last.pop(sector, None)
        elif record.type == nbdlog.RESET:
            # Forget all writes: after a disk reset, the lab may write to the image without logging.
            self._last.clear()
        elif record.type in (nbdlog.WRITE, nbdlog.ZERO, nbdlog.TRIM):
            for sector, checksum in zip(record.sectors, sector_checksums(record)):
                self._last[sector] = checksum, record.seq, record.guest

    def _check_read(self, record):
        for sector, checksum in zip(record.sectors, sector_checksums(record)):
            # If the log has no write to a sector, the first read of that sector sets the expected
            # contents.
            last, seq, host = self._last.setdefault(
                sector, (checksum, record.seq, record.guest))
            if checksum != last:
                self.faults.append(f'{record}: byte {sector * SECTOR} differs from record '
                                   f'{seq}, node{host}{self._describe_matching_sector(checksum)}')
                return

    def _describe_matching_sector(self, checksum):
        """Name another sector with this checksum, from which the wrong data may have been read."""
        for sector, (last, seq, host) in self._last.items():
            if last == checksum:
                return f', but matches byte {sector * SECTOR} of record {seq}, node{host}'
        return ''

    def report(self):
        wrong = f'{len(self.faults)} returned wrong data' if self.faults else \
            'each returned the last write'
        return '\n'.join([f'{self.reads} reads of the disk: {wrong}', *self.faults[:10]])


def sector_checksums(record):
    """Return the checksum of each sector that was read or written."""
    if record.type == nbdlog.READ:
        return memoryview(record.data).cast('I')
    if record.type == nbdlog.WRITE:
        return [zlib.crc32(record.data[start:start + SECTOR])
                for start in range(0, record.length, SECTOR)]
    return [ZEROES] * len(record.sectors)


def byte_history(records, byte):
    """Yield a line for each mark, and for each request that covers this byte."""
    sector = byte // SECTOR
    for record in records:
        if record.type in (nbdlog.MARK, nbdlog.RESET):
            yield str(record)
        elif sector in record.sectors:
            found = dict(zip(record.sectors, sector_checksums(record)))
            yield f'{record}: {found.get(sector, 0):08x}'


def main():
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument('log')
    parser.add_argument('byte', nargs='?', type=int)
    arguments = parser.parse_args()
    records = nbdlog.read(arguments.log)
    if arguments.byte is not None:
        print('\n'.join(byte_history(records, arguments.byte)))
        return 0
    answers = Answers(records)
    print(answers.report())
    return 1 if answers.faults else 0


if __name__ == '__main__':
    sys.exit(main())
