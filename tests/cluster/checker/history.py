# SPDX-License-Identifier: GPL-2.0-only
"""The history of one minigfs disk, and the rules that it violates.

Only the disk server's log is trusted. It records which host wrote which bytes in which order, and
contains the marks that the power switch and the test have added. A host's number is its node ID, so
the checker can verify that a block was sent by the node that the block names as its writer.

An incarnation has ended once the log shows that its host was fenced ("off N by M") or has rebooted
("boot N"), or that the test has seen the incarnation stop writing ("unmounted N").
"""

import collections

from . import layout as lay
from .layout import BLOCK, CLEAN, DIRTY, NOBODY, RECOVERED

Violation = collections.namedtuple('Violation', 'seq rule text')

RULES = {
    'fenced': 'no write after the fence has completed',
    'early': 'no recovery before the fence has completed',
    'lost': 'no committed transaction lost',
    'twice': 'no transaction applied twice',
    'owner': 'no two nodes writing the same slots without a handover',
    'journal': 'journals written by their nodes, in sequence, durably',
    'format': 'only minigfs blocks on the disk',
}


class Transaction:
    __slots__ = ('journal', 'owner', 'seq', 'slot', 'count', 'value', 'durable')

    def __init__(self, journal, record, durable):
        self.journal = journal
        self.durable = durable
        self.owner = record.owner
        self.seq = record.seq
        self.slot = record.slot
        self.count = record.new
        self.value = record.value


class HostState:
    """The state of one host: its boot count, and the marks that were logged since its last boot."""

    def __init__(self):
        self.boot = 0
        self.off = None  # seq of the mark "off"
        self.released = 0  # seq of the last mark "unmounted"


class FirstSeen:
    """The host's boot count and the log position when an incarnation first wrote or got slots."""

    def __init__(self, boot, seq):
        self.boot = boot
        self.seq = seq


class History:
    """Processes the records of a disk log in order, and collects rule violations."""

    def __init__(self):
        self.disk = collections.defaultdict(lambda: bytes(BLOCK))
        self.hosts = collections.defaultdict(HostState)
        self.violations = []
        self.layout = None
        self.seq = 0
        self.writes = 0
        self.fences = 0
        self._reset_tracking()

    def _reset_tracking(self):
        self.owners = {}
        self.latest = {}  # nodeid: its latest incarnation to write
        self.past = set()  # incarnations that a later one has replaced
        self.transactions = {}  # (slot, count): Transaction
        self.by_journal = collections.defaultdict(list)
        self.committed = collections.Counter()  # slot: last committed count
        self.volatile = collections.defaultdict(list)  # host: unflushed transactions
        self.applied = self.replayed = 0
        self.recovered = []  # (failed node, recovering node)
        self.adopted = self.handed = 0

    # Log records

    def start_checking(self):
        """Parse the filesystem that mkfs has written, and start checking writes to it."""
        superblock = lay.decode(self.disk[0], lay.SUPER, 0)
        self.layout = lay.Layout(superblock)
        self.blocks = {}
        for block in range(1, self.layout.end):
            kind, index, position = self.layout.identify_block(block)
            self.blocks[kind, index, position] = lay.decode(
                self.disk[block], kind, index)
        self._reset_tracking()

    def mark(self, seq, text):
        words = text.split()
        if text == 'formatting':
            self.layout = None
        elif text == 'formatted':
            self.start_checking()
        if len(words) < 2 or not words[1].isdigit():
            return
        host = self.hosts[int(words[1])]
        if words[0] == 'boot':
            host.boot += 1
            host.off = None
            host.released = 0
        elif words[0] == 'off' and host.off is None:
            host.off = seq
            self.fences += 1
        elif words[0] == 'unmounted':
            host.released = seq

    def write(self, seq, host, offset, data, fua):
        """Process a write request; host 0 is the lab itself."""
        self.seq = seq
        self.writes += 1
        self._check_not_fenced(host, f'writes at offset {offset}')
        if self.layout is None:
            self._store_blocks(offset, data)
            return
        if offset % BLOCK or len(data) % BLOCK:
            self.add_violation('format', f'node {host} writes {len(data)} bytes at '
                               f'offset {offset}: not whole blocks')
            return
        for at in range(0, len(data), BLOCK):
            self._process_block(host, (offset + at) // BLOCK,
                                bytes(data[at:at + BLOCK]), fua)

    def flush(self, host):
        """Make the host's earlier writes durable. Drivers that lack FUA use a flush for this."""
        for entry in self.volatile.pop(host, ()):
            entry.durable = True

    def wipe(self, seq, host, offset, length):
        """Process a request that zeroes or discards a range."""
        self.seq = seq
        self._check_not_fenced(host, f'zeroes {length} bytes at offset {offset}')
        if self.layout is not None and host:
            self.add_violation('format', f'node {host} zeroes {length} bytes at offset {offset}')
        first, last = offset // BLOCK, (offset + length) // BLOCK
        for block in [block for block in self.disk if first <= block < last]:
            del self.disk[block]

    def reset(self):
        self.disk.clear()
        self.layout = None
        self._reset_tracking()

    # Helpers

    def add_violation(self, rule, text):
        self.violations.append(Violation(self.seq, rule, text))

    def _check_not_fenced(self, host, action):
        off = self.hosts[host].off
        if off is not None:
            self.add_violation('fenced', f'node {host} {action}, but it was reported '
                               f'fenced in log record {off}')

    def _store_blocks(self, offset, data):
        if offset % BLOCK or len(data) % BLOCK:
            self.add_violation('format',
                               f'{len(data)} bytes written at offset {offset}: not whole blocks')
            return
        for at in range(0, len(data), BLOCK):
            self.disk[(offset + at) // BLOCK] = bytes(data[at:at + BLOCK])

    def incarnation_has_ended(self, owner):
        """Return whether the log so far proves that this incarnation has ended."""
        seen = self.owners.get(owner)
        if seen is None:
            return True  # The incarnation has never written a block or owned a slot.
        host = self.hosts[owner.nodeid]
        return (host.boot > seen.boot or host.off is not None or
                host.released > seen.seq)

    def _check_writer(self, host, owner, what):
        """Verify that the block names the sending host's current incarnation as its writer."""
        if owner.nodeid != host:
            self.add_violation('journal', f'node {host} writes {what} in the name of '
                               f'node {owner.nodeid}')
            return False
        boot = self.hosts[host].boot
        seen = self.owners.setdefault(owner, FirstSeen(boot, self.seq))
        if seen.boot != boot:
            self.add_violation('journal', f'{_owner_name(owner)} was ended by a boot, but still '
                               f'writes {what}')
            return False
        if owner in self.past:
            self.add_violation('journal',
                               f'{_owner_name(owner)} has a later incarnation, but still '
                               f'writes {what}')
            return False
        if self.latest.get(host) != owner:
            self.past.add(self.latest.get(host))
            self.latest[host] = owner
        return True

    def journal_nodeid(self, index):
        """Return the node that a journal and its range of slots belong to."""
        return self.blocks[lay.JOURNAL, index, 0].nodeid

    def dirty_journal_owner(self, index):
        """Return the owner of a dirty journal, or None."""
        header = self.blocks[lay.JOURNAL, index, 0]
        return header.owner if header.state == DIRTY else None

    def slot_count(self, slot):
        return self.blocks[lay.SLOT, slot, 0].count

    # The rules for each kind of block

    def _process_block(self, host, block, data, fua):
        try:
            kind, index, position = self.layout.identify_block(block)
            value = lay.decode(data, kind, index)
        except lay.BadBlock as error:
            self.add_violation('format', f'node {host} writes block {block}: {error}')
            return
        check = {lay.JOURNAL: self._check_header, lay.RANGE: self._check_range_owner,
                 lay.RECORD: self._check_record, lay.SLOT: self._check_slot}.get(kind)
        if check is None:
            self.add_violation('format', f'node {host} writes the superblock')
            return
        old = self.blocks[kind, index, position]
        check(host, index, old, value, (position, fua))
        self.disk[block] = data
        self.blocks[kind, index, position] = value

    def _check_header(self, host, index, old, new, _how):
        name = f'the journal header of node {old.nodeid}'
        if new.nodeid != old.nodeid:
            self.add_violation('format', f'node {host} renames {name}')
        if new.version != old.version + 1:
            self.add_violation('owner', f'node {host} writes {name} over version '
                               f'{old.version} with version {new.version}')
        if new.tail < old.tail:
            self.add_violation('lost',
                               f'the tail in {name} goes back from record {old.tail} to {new.tail}')
        if new.state == RECOVERED:
            self._check_recovered_header(host, index, old, new)
        else:
            self._check_own_header(host, index, old, new, name)
        for entry in self.by_journal[index]:
            if old.tail < entry.seq <= new.tail and \
                    self.slot_count(entry.slot) < entry.count:
                self.add_violation('lost', f'{name} claims that record {entry.seq} is in the '
                                   f'slot table, but slot {entry.slot} has count '
                                   f'{self.slot_count(entry.slot)}, not {entry.count}')
        # Transactions that have reached the slot table need no further checks.
        self.by_journal[index] = [entry for entry in self.by_journal[index]
                                  if entry.seq > new.tail]

    def _check_own_header(self, host, index, old, new, name):
        if old.nodeid != host:
            self.add_violation('journal', f'node {host} writes {name}')
        self._check_writer(host, new.owner, name)
        if new.state == DIRTY and old.state != DIRTY:
            # A new mount begins. Record the journal's owner anew, so that the "unmounted" mark of
            # an earlier mount is not mistaken for the end of the new mount.
            self.owners[new.owner] = FirstSeen(self.hosts[host].boot, self.seq)
        if old.state == DIRTY and old.owner != new.owner:
            self.add_violation('lost', f'{_owner_name(new.owner)} takes {name} over before '
                               f'{_owner_name(old.owner)} was recovered')
        if new.state == CLEAN and self._last_committed_seq(index, new.tail) != new.tail:
            self.add_violation('lost',
                               f'{name} is marked clean at record {new.tail}, but the journal '
                               f'continues to record {self._last_committed_seq(index, new.tail)}')

    def _check_recovered_header(self, host, index, old, new):
        self._check_writer(host, new.recoverer, 'a recovered journal header')
        if old.state != DIRTY:
            self.add_violation('twice', f'node {host} recovers the journal of node '
                               f'{old.nodeid}, which is not dirty')
        if not self.incarnation_has_ended(old.owner):
            self.add_violation('early', f'node {host} recovers the journal of '
                               f'{_owner_name(old.owner)}, which was not reported fenced')
        last = self._last_committed_seq(index, new.tail)
        if last != new.tail:
            self.add_violation('lost', f'node {host} recovers the journal of node '
                               f'{old.nodeid} up to record {new.tail}, '
                               f'but it continues to record {last}')
        self.recovered.append((old.nodeid, new.recoverer.nodeid))

    def _last_committed_seq(self, index, tail):
        """Return the last committed sequence number of a journal."""
        entries = self.by_journal[index]
        return entries[-1].seq if entries else tail

    def _check_range_owner(self, host, index, old, new, _how):
        home = self.journal_nodeid(index)
        name = f'the slots of node {home}'
        self._check_writer(host, new.writer, f'the owner of {name}')
        if new.version != old.version + 1:
            self.add_violation('owner', f'node {host} writes the owner of {name} over '
                               f'version {old.version} with version {new.version}')
        if old.owner == NOBODY:
            if (host, new.owner.nodeid) != (home, home):
                self.add_violation('owner', f'node {host} takes {name}, which are free')
        elif old.owner == new.writer:
            self._check_handover(host, index, old, new)
        else:
            self._check_adoption(host, index, old)

    def _check_handover(self, host, index, old, new):
        if new.owner != NOBODY and new.owner.nodeid != self.journal_nodeid(index):
            self.add_violation('owner', f'node {host} gives the slots of node '
                               f'{self.journal_nodeid(index)} to {_owner_name(new.owner)}')
        for slot in self._slot_range(index):
            if self.slot_count(slot) != self.committed[slot]:
                self.add_violation('lost', f'{_owner_name(old.owner)} gives slot {slot} away '
                                   f'at count {self.slot_count(slot)}, but has committed count '
                                   f'{self.committed[slot]}')
        if new.owner != NOBODY:
            # The new owner may write from now on.
            boot = self.hosts[new.owner.nodeid].boot
            self.owners.setdefault(new.owner, FirstSeen(boot, self.seq))
            self.handed += 1

    def _check_adoption(self, host, index, old):
        if not self.incarnation_has_ended(old.owner):
            self.add_violation('early', f'node {host} adopts slots of '
                               f'{_owner_name(old.owner)}, which was not reported fenced')
        for other in range(self.layout.journals):
            owner = self.dirty_journal_owner(other)
            if owner and owner == old.owner:
                self.add_violation('lost', f'node {host} adopts slots of '
                                   f'{_owner_name(old.owner)} before its journal was replayed')
        self.adopted += 1

    def _slot_range(self, index):
        return range(index * self.layout.slots,
                     (index + 1) * self.layout.slots)

    def _check_record(self, host, index, old, new, how):
        position, fua = how
        name = f'record {new.seq} of journal {index}'
        self._check_writer(host, new.owner, name)
        header = self.blocks[lay.JOURNAL, index, 0]
        if self.dirty_journal_owner(index) is None or \
                header.owner != new.owner:
            self.add_violation('journal', f'{_owner_name(new.owner)} writes {name} without '
                               'having that journal mounted')
        entries = self.by_journal[index]
        if entries and not entries[-1].durable and \
                entries[-1].owner == new.owner:
            self.add_violation('journal', f'{name} follows an unflushed record')
        if new.seq % self.layout.blocks != position or \
                new.seq != self._last_committed_seq(index, header.tail) + 1:
            self.add_violation('journal',
                               f'{name} is out of sequence or misplaced: it follows record '
                               f'{self._last_committed_seq(index, header.tail)}')
        if old.seq > header.tail:
            self.add_violation('lost', f'{name} overwrites record {old.seq}, which is not in '
                               'the slot table')
        self._check_commit(host, Transaction(index, new, fua), new, name)

    def _check_commit(self, host, entry, new, name):
        if new.slot >= self.layout.journals * self.layout.slots:
            self.add_violation('format', f'{name} is for slot {new.slot}, which does not exist')
            return
        owner = self.blocks[lay.RANGE, new.slot // self.layout.slots, 0].owner
        if owner != new.owner:
            self.add_violation('owner', f'{_owner_name(new.owner)} commits to slot {new.slot}, '
                               f'which belongs to {_owner_name(owner)}')
        if (new.old, new.new) != (self.committed[new.slot],
                                  self.committed[new.slot] + 1):
            self.add_violation('owner', f'{name} takes slot {new.slot} from count {new.old} '
                               f'to {new.new}, but the last committed count is '
                               f'{self.committed[new.slot]}')
        self.transactions[new.slot, new.new] = entry
        self.by_journal[entry.journal].append(entry)
        if not entry.durable:
            self.volatile[host].append(entry)
        self.committed[new.slot] = max(self.committed[new.slot], new.new)

    def _check_slot(self, host, index, old, new, _how):
        self._check_writer(host, new.writer, f'slot {index}')
        entry = self.transactions.get((index, new.count))
        if new.count <= old.count:
            self.add_violation('twice', f'node {host} writes slot {index} with count '
                               f'{new.count} although it already has count {old.count}')
            return
        if entry is None or (entry.journal, entry.seq, entry.value) != (
                new.journal, new.seq, new.value):
            self.add_violation('journal', f'node {host} writes slot {index} with count '
                               f'{new.count}, which matches no committed transaction')
            return
        if new.count != old.count + 1:
            self.add_violation('lost', f'node {host} writes slot {index} with count '
                               f'{new.count} although it only has count {old.count}')
        if entry.owner == new.writer:
            self.applied += 1
            if not entry.durable:
                self.add_violation('journal', f'node {host} writes slot {index} with count '
                                   f'{new.count} before the transaction was committed durably')
            return
        self.replayed += 1
        if not self.incarnation_has_ended(entry.owner):
            self.add_violation('early', f'node {host} replays transaction {new.seq} of '
                               f'{_owner_name(entry.owner)}, which was not reported fenced')
        if (self.dirty_journal_owner(entry.journal) or NOBODY) != entry.owner:
            self.add_violation('twice', f'node {host} replays transaction {new.seq} of '
                               'a journal that was already recovered')


def _owner_name(owner):
    if owner.nodeid == 0:
        return 'nobody'
    return f'node {owner.nodeid} ({owner.incarnation:016x})'
