# SPDX-License-Identifier: GPL-2.0-only
"""The checker detects a read that does not return the data of the last write."""

import struct
import zlib

import pytest

from lab import nbdlog
from lab.nbdlog import SECTOR

from .answers import Answers, byte_history

pytestmark = pytest.mark.quick


class Log:
    """Builds a disk server's log."""

    def __init__(self):
        self.records = []

    def add(self, kind, host=1, sector=0, count=1, data=b''):
        self.records.append(nbdlog.Record(
            (nbdlog.MAGIC, kind, 0, len(self.records) + 1, 0, host, 1, sector * SECTOR,
             count * SECTOR, len(data), 0), data))

    def write(self, sector, text, host=1):
        self.add(nbdlog.WRITE, host, sector, len(text), make_sectors(text))

    def read(self, sector, text, host=2):
        sums = [zlib.crc32(make_sectors(char)) for char in text]
        self.add(nbdlog.READ, host, sector, len(text), struct.pack(f'<{len(sums)}I', *sums))


def make_sectors(text):
    """Return one sector per character of text, filled with that character; "0" means zeroes."""
    return b''.join((b'\0' if char == '0' else char.encode()) * SECTOR for char in text)


@pytest.fixture
def log():
    log = Log()
    log.write(8, 'abcd')
    return log


def assert_one_fault(log, *texts):
    [fault] = Answers(log.records).faults
    for text in texts:
        assert text in fault


def test_correct_reads_are_accepted(log):
    log.read(9, 'bc')
    log.write(9, 'x', host=2)
    log.read(8, 'axcd')
    log.add(nbdlog.ZERO, 1, 8, 2)
    log.read(8, '00cd')
    assert not Answers(log.records).faults


def test_read_of_stale_data_is_reported(log):
    log.write(9, 'x')
    log.read(8, 'abcd')
    assert_one_fault(log, 'byte 4608 differs from record 2, node1')


def test_read_of_another_sectors_data_is_reported_with_its_source(log):
    log.read(10, 'b')
    assert_one_fault(log, 'byte 5120 differs from record 1', 'but matches byte 4608 of record 1')


def test_first_read_of_an_unwritten_sector_sets_its_expected_data(log):
    log.read(0, 'k')
    log.read(0, 'k')
    assert not Answers(log.records).faults
    log.read(0, 'l')
    assert_one_fault(log, 'record 2, node2')


def test_failed_requests_are_not_reported_as_wrong_reads(log):
    """After a failed write, any data is accepted. A failed read has no checksums to compare."""
    log.write(8, 'x')
    log.add(nbdlog.FAILED)
    log.read(8, 'a')
    log.add(nbdlog.READ, sector=9)
    assert not Answers(log.records).faults


def test_disk_reset_clears_the_expected_data(log):
    log.add(nbdlog.RESET)
    log.read(8, 'made')
    assert not Answers(log.records).faults


def test_byte_history_lists_only_requests_that_cover_the_byte(log):
    log.write(20, 'y')
    log.read(8, 'abcd')
    lines = list(byte_history(log.records, 9 * SECTOR + 5))
    assert len(lines) == 2
    assert all(line.endswith(f'{zlib.crc32(make_sectors("b")):08x}') for line in lines)
