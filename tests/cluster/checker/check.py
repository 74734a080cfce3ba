# SPDX-License-Identifier: GPL-2.0-only
"""Verify what minigfs did to a shared disk. In tests/cluster:

    python3 -m checker.check LOG [DISK]

LOG is the disk server's log, and DISK the image. The rules apply from each mark
"formatted" to the next mark "formatting". Exits with 1 if a rule was violated.
"""

import argparse
import collections
import sys

from lab import nbdlog

from . import layout as lay
from .history import RULES, History


class Verdict:
    """The result of checking a disk log.

    committed is the number of committed transactions of each node. leftovers is the number of
    transactions that are in a journal but not yet in the slot table. recovered lists pairs of
    (failed node, recovering node).
    """

    def __init__(self, history, leftovers):
        self.history = history
        self.violations = list(history.violations)
        self.leftovers = leftovers
        self.committed = collections.Counter(
            entry.owner.nodeid for entry in history.transactions.values())
        self.recovered = list(history.recovered)

    @property
    def passed(self):
        return not self.violations

    def violates(self, rule):
        return any(violation.rule == rule for violation in self.violations)

    def report(self):
        history = self.history
        total = sum(self.committed.values())
        lines = [
            f'{history.writes} writes, {history.fences} completed fences',
            f'{total} transactions committed: ' + (', '.join(
                f'{count} by node {node}'
                for node, count in sorted(self.committed.items())) or 'none'),
            f'{history.applied} applied by their own node, '
            f'{history.replayed} replayed by another, '
            f'{self.leftovers} still in mounted journals',
            f'{len(history.recovered)} journals recovered' + ''.join(
                f', node {dead}\'s by node {by}'
                for dead, by in history.recovered),
            f'slots adopted {history.adopted} times, '
            f'handed back {history.handed} times',
        ]
        broken = collections.Counter(v.rule for v in self.violations)
        lines += [f'{"FAILED" if broken[rule] else "ok":6} {text}' +
                  (f' ({broken[rule]} times)' if broken[rule] else '')
                  for rule, text in RULES.items()]
        lines += [f'  record {violation.seq}: {violation.text}'
                  for violation in self.violations[:10]]
        if len(self.violations) > 10:
            lines.append(f'  and {len(self.violations) - 10} more')
        verdict = 'PASS' if self.passed else 'FAIL'
        return '\n'.join([*lines, f'verdict: {verdict}'])


def build_history(records):
    """Process a list of disk log records, and return the resulting History."""
    history = History()
    for record in records:
        if record.type == nbdlog.MARK:
            history.mark(record.seq, record.text)
        elif record.type == nbdlog.WRITE:
            history.write(record.seq, record.guest, record.offset, record.data,
                          bool(record.flags & nbdlog.FUA))
        elif record.type == nbdlog.FLUSH:
            history.flush(record.guest)
        elif record.type in (nbdlog.ZERO, nbdlog.TRIM):
            history.wipe(record.seq, record.guest, record.offset,
                         record.length)
        elif record.type == nbdlog.RESET:
            history.reset()
        elif record.type == nbdlog.FAILED:
            history.seq = record.seq
            history.add_violation('format', 'the disk itself failed, so the log is unreliable')
    return history


def count_unapplied_transactions(history):
    """Return how many committed transactions are in a journal but not yet in the slot table.

    If one of them can no longer be replayed, add a "lost" violation instead of counting it.
    """
    count = 0
    for (slot, number), entry in history.transactions.items():
        if history.slot_count(slot) >= number:
            continue
        header = history.blocks[lay.JOURNAL, entry.journal, 0]
        mounted = history.dirty_journal_owner(entry.journal)
        if mounted and mounted == entry.owner and \
                entry.seq > header.tail:
            count += 1
        else:
            history.add_violation('lost', f'transaction {entry.seq} of node '
                                  f'{entry.owner.nodeid} is neither in slot {slot} nor '
                                  'in a journal that can be replayed')
    return count


def compare_image_with_log(history, disk):
    """Verify that the image contains what the log has recorded."""
    for block in range(history.layout.end):
        disk.seek(block * lay.BLOCK)
        if disk.read(lay.BLOCK) != history.disk[block]:
            history.add_violation('format', f'block {block} of the image differs from the log')


def check_history(history, disk=None):
    """Check a history, and return the result as a Verdict.

    If disk is given, also compare that image with the log. The image must not be in use.
    """
    if history.layout is None:
        history.add_violation('format', 'the log has no mark "formatted"')
        return Verdict(history, 0)
    left = count_unapplied_transactions(history)
    if disk:
        compare_image_with_log(history, disk)
    return Verdict(history, left)


def check_log_file(log_path, disk_path=None):
    """Check a log file, and the disk image if one is given. Return the result as a Verdict."""
    history = build_history(nbdlog.read(log_path))
    if not disk_path:
        return check_history(history)
    with open(disk_path, 'rb') as disk:
        return check_history(history, disk)


def main():
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument('log')
    parser.add_argument('disk', nargs='?')
    arguments = parser.parse_args()
    verdict = check_log_file(arguments.log, arguments.disk)
    print(verdict.report())
    return 0 if verdict.passed else 1


if __name__ == '__main__':
    sys.exit(main())
