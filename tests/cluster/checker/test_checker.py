# SPDX-License-Identifier: GPL-2.0-only
"""The checker accepts valid histories, and each rule detects its violations."""

import io

import pytest

from lab import nbdlog

from . import check as checks
from . import layout as lay
from .author import BLOCKS, SLOTS, Author, make_owner
from .layout import BLOCK, CLEAN, NOBODY, RECOVERED, SLOT

ONE, TWO, THREE = make_owner(1), make_owner(2), make_owner(3)

pytestmark = pytest.mark.quick


def run_checker(author, disk=False):
    return checks.check_history(checks.build_history(author.records),
                                io.BytesIO(author.disk()) if disk else None)


@pytest.fixture
def author():
    """Return a log in which three nodes have mounted and committed."""
    author = Author()
    for who in (ONE, TWO, THREE):
        author.mount(who)
    for number in range(6):
        for who in (ONE, TWO, THREE):
            author.commit(who, (who.nodeid - 1) * SLOTS + number % SLOTS)
    return author


def assert_valid(author):
    verdict = run_checker(author, disk=True)
    assert verdict.passed, verdict.report()
    return verdict


def assert_violates(author, rule, text=''):
    """Assert that the log violates a rule. text must occur in the message of the violation."""
    verdict = run_checker(author)
    assert any(violation.rule == rule and text in violation.text
               for violation in verdict.violations), verdict.report()
    assert 'verdict: FAIL' in verdict.report()
    return verdict


class TestValidHistory:
    def test_clean_unmount_is_valid(self, author):
        for who in (ONE, TWO, THREE):
            author.writeback(who)
            author.unmount(who)
        verdict = assert_valid(author)
        assert verdict.history.applied == 18
        assert verdict.leftovers == 0

    def test_unapplied_transactions_in_mounted_journals_are_valid(self, author):
        assert assert_valid(author).leftovers == 18

    def test_recovery_after_a_fence_is_valid(self, author):
        author.apply(THREE, 2, 2)
        author.mark('kill 3')
        author.mark('off 3 by 1')
        author.recover(ONE, THREE)
        for _ in range(3):
            author.commit(ONE, 2 * SLOTS)
        author.writeback(ONE)
        verdict = assert_valid(author)
        assert verdict.recovered == [(3, 1)]
        assert verdict.history.replayed == 4
        assert 'verdict: PASS' in verdict.report()

    def test_replay_finished_by_a_second_node_is_valid(self, author):
        author.mark('off 3 by 1')
        author.apply(ONE, 2, 3)
        author.mark('off 1 by 2')
        author.recover(TWO, ONE)
        author.recover(TWO, THREE)
        assert_valid(author)

    def test_second_adoption_after_the_adopter_fails_is_valid(self, author):
        author.mark('off 3 by 1')
        author.recover(ONE, THREE)
        author.commit(ONE, 2 * SLOTS)
        author.mark('off 1 by 2')
        author.recover(TWO, ONE)
        author.commit(TWO, 2 * SLOTS)
        author.commit(TWO, 0)
        assert assert_valid(author).history.adopted == 3

    def test_slot_handover_to_a_rebooted_node_is_valid(self, author):
        author.mark('off 3 by 1')
        author.recover(ONE, THREE)
        author.commit(ONE, 2 * SLOTS)
        author.mark('boot 3')
        back = make_owner(3, 2)
        author.writeback(ONE)
        author.write_range_owner(ONE, 2, back)
        author.mount(back)
        author.commit(back, 2 * SLOTS)
        author.writeback(back)
        assert assert_valid(author).history.handed == 1

    def test_recovery_of_a_rebooted_node_without_a_fence_is_valid(self, author):
        author.mark('kill 3')
        author.mark('boot 3')
        author.recover(ONE, THREE)
        assert_valid(author)

    def test_recovery_after_an_unmounted_mark_is_valid(self, author):
        author.mark('unmounted 3')
        author.recover(ONE, THREE)
        assert_valid(author)

    def test_journal_wraparound_is_valid(self):
        author = Author()
        author.mount(ONE)
        for number in range(4 * BLOCKS):
            author.commit(ONE, number % SLOTS)
            if number % 8 == 7:
                author.writeback(ONE)
        assert_valid(author)

    def test_reformatting_discards_earlier_transactions(self, author):
        again = Author()
        author.records += again.records
        assert assert_valid(author).leftovers == 0


class TestFencedRule:
    def test_journal_write_after_the_fence_is_detected(self, author):
        author.mark('off 3 by 1')
        author.commit(THREE, 2 * SLOTS)
        assert_violates(author, 'fenced')

    def test_slot_table_write_after_the_fence_is_detected(self, author):
        author.mark('off 3 by 1')
        author.apply(THREE, 2, 1)
        assert_violates(author, 'fenced')

    def test_write_outside_the_filesystem_after_the_fence_is_detected(self, author):
        author.mark('off 3 by 1')
        author.add(nbdlog.WRITE, 3, 1 << 20, bytes(BLOCK))
        assert_violates(author, 'fenced')

    def test_discard_after_the_fence_is_detected(self, author):
        author.mark('off 3 by 1')
        author.add(nbdlog.TRIM, 3, 0, b'')
        assert_violates(author, 'fenced')

    def test_write_after_the_fence_is_detected_even_during_mkfs(self, author):
        author.mark('off 3 by 1')
        author.mark('formatting')
        author.add(nbdlog.WRITE, 3, 0, bytes(BLOCK))
        history = checks.build_history(author.records)
        assert checks.Verdict(history, 0).violates('fenced')

    def test_write_by_an_old_incarnation_after_a_reboot_is_detected(self, author):
        author.mark('off 3 by 1')
        author.mark('boot 3')
        author.commit(THREE, 2 * SLOTS)
        assert_violates(author, 'journal', 'was ended by a boot')

    def test_write_by_a_superseded_incarnation_is_detected(self, author):
        author.unmount(THREE)
        back = make_owner(3, 2)
        author.mount(back)
        author.commit(back, 2 * SLOTS)
        author.write_header(3, 2, owner=THREE)
        assert_violates(author, 'journal', 'has a later incarnation')


class TestEarlyRule:
    def test_replay_of_a_running_nodes_journal_is_detected(self, author):
        author.apply(ONE, 2, 1)
        assert_violates(author, 'early')

    def test_recovery_of_a_killed_but_unfenced_node_is_detected(self, author):
        author.mark('kill 3')
        author.recover(ONE, THREE)
        assert_violates(author, 'early')

    def test_early_recovery_of_an_empty_journal_is_detected(self, author):
        author.writeback(THREE)
        author.recover(ONE, THREE)
        assert_violates(author, 'early', 'recovers the journal')

    def test_adoption_from_a_live_owner_that_has_not_written_is_detected(self, author):
        author.mark('off 3 by 1')
        author.recover(ONE, THREE)
        author.mark('boot 3')
        author.write_range_owner(ONE, 2, make_owner(3, 2))
        author.write_range_owner(ONE, 2, ONE)
        assert_violates(author, 'early', 'adopts')

    def test_mutual_recovery_without_a_fence_is_detected(self, author):
        author.recover(ONE, TWO)
        author.recover(TWO, ONE)
        for who in (ONE, TWO):
            author.commit(who, (who.nodeid - 1) * SLOTS)
        verdict = assert_violates(author, 'early')
        assert verdict.violates('owner'), verdict.report()

    def test_write_after_two_false_fence_reports_is_detected(self, author):
        author.mark('off 2 by 1')
        author.mark('off 1 by 2')
        author.recover(ONE, TWO)
        author.commit(TWO, SLOTS)
        assert_violates(author, 'fenced')

    def test_early_adoption_without_a_replay_is_detected(self, author):
        author.unmount(THREE)
        author.write_range_owner(THREE, 2, NOBODY)
        author.mount(THREE)
        author.write_header(3, 2, state=CLEAN)
        author.write_range_owner(ONE, 2, ONE)
        assert_violates(author, 'early')

    def test_fence_of_an_earlier_incarnation_does_not_allow_recovery(self, author):
        author.mark('off 3 by 1')
        author.recover(ONE, THREE)
        author.mark('boot 3')
        back = make_owner(3, 2)
        author.mount(back)
        author.commit(back, 2 * SLOTS, old=author.slot_count(2 * SLOTS))
        author.recover(ONE, back)
        assert_violates(author, 'early')


class TestLostRule:
    def test_recovery_that_omits_the_last_transaction_is_detected(self, author):
        author.mark('off 3 by 1')
        author.apply(ONE, 2, 5)
        author.write_header(1, 2, state=RECOVERED, recoverer=ONE, tail=5)
        assert_violates(author, 'lost', 'but it continues to record 6')
        assert_violates(author, 'lost', 'neither in slot')

    def test_recovery_that_replays_nothing_is_detected(self, author):
        author.mark('off 3 by 1')
        author.write_header(1, 2, state=RECOVERED, recoverer=ONE, tail=6)
        assert_violates(author, 'lost')

    def test_journal_tail_advanced_past_unapplied_records_is_detected(self, author):
        author.apply(ONE, 0, 2)
        author.write_header(1, 0, tail=6)
        assert_violates(author, 'lost', 'claims that record 6 is in the slot table')

    def test_journal_tail_moving_backwards_is_detected(self, author):
        author.writeback(ONE)
        author.write_header(1, 0, tail=2)
        assert_violates(author, 'lost', 'goes back')

    def test_overwritten_unapplied_record_is_detected(self):
        author = Author()
        author.mount(ONE)
        for number in range(BLOCKS + 1):
            author.commit(ONE, number % SLOTS)
        assert_violates(author, 'lost')

    def test_mount_over_a_dirty_journal_is_detected(self, author):
        author.mark('off 3 by 1')
        author.mark('boot 3')
        author.write_header(3, 2, owner=make_owner(3, 2))
        assert_violates(author, 'lost', 'over before')

    def test_journal_marked_clean_with_unapplied_records_is_detected(self, author):
        author.write_header(1, 0, state=CLEAN)
        assert_violates(author, 'lost', 'marked clean')

    def test_slot_adoption_before_the_replay_is_detected(self, author):
        author.mark('off 3 by 1')
        author.write_range_owner(ONE, 2, ONE)
        assert_violates(author, 'lost')

    def test_slot_handover_before_writeback_is_detected(self, author):
        author.write_range_owner(ONE, 0, NOBODY)
        assert_violates(author, 'lost')

    def test_skipped_slot_count_is_detected(self, author):
        author.commit(ONE, 0)
        record = author.pending[0][-1]
        author.write_block(1, SLOT, 0, lay.Slot(ONE, record.new, record.value,
                                                record.seq, 0))
        assert_violates(author, 'lost')


class TestTwiceRule:
    def test_transaction_applied_twice_is_detected(self, author):
        record = author.pending[0][0]
        author.apply(ONE, 0, 1)
        author.write_block(1, SLOT, record.slot, lay.Slot(
            ONE, record.new, record.value, record.seq, 0))
        assert_violates(author, 'twice')

    def test_old_slot_value_written_over_a_newer_one_is_detected(self, author):
        record = author.pending[2][0]
        author.mark('off 3 by 1')
        author.recover(ONE, THREE)
        author.write_block(2, SLOT, record.slot, lay.Slot(
            TWO, record.new, record.value, record.seq, 2))
        assert_violates(author, 'twice')

    def test_replay_of_an_already_recovered_journal_is_detected(self, author):
        record = author.pending[2][0]
        author.mark('off 3 by 1')
        author.write_header(1, 2, state=RECOVERED, recoverer=ONE, tail=0)
        author.write_block(1, SLOT, record.slot, lay.Slot(
            ONE, record.new, record.value, record.seq, 2))
        assert_violates(author, 'twice', 'already recovered')

    def test_second_recovery_of_a_journal_is_detected(self, author):
        author.mark('off 3 by 1')
        author.recover(ONE, THREE)
        author.write_header(2, 2, recoverer=TWO)
        assert_violates(author, 'twice')


class TestOwnerRule:
    def test_commit_to_another_nodes_slot_is_detected(self, author):
        author.commit(ONE, 2 * SLOTS)
        assert_violates(author, 'owner')

    def test_commit_after_a_slot_handover_is_detected(self, author):
        author.mark('off 3 by 1')
        author.recover(ONE, THREE)
        author.write_range_owner(ONE, 2, make_owner(3, 2))
        author.commit(ONE, 2 * SLOTS)
        assert_violates(author, 'owner')

    def test_two_commits_from_the_same_slot_count_are_detected(self, author):
        author.commit(ONE, 0, old=0)
        assert_violates(author, 'owner')

    def test_taking_another_nodes_free_slots_is_detected(self):
        author = Author()
        author.write_range_owner(ONE, 2, ONE)
        assert_violates(author, 'owner')

    def test_slot_handover_to_the_wrong_node_is_detected(self, author):
        author.writeback(ONE)
        author.write_range_owner(ONE, 0, TWO)
        assert_violates(author, 'owner')

    def test_journal_header_version_written_twice_is_detected(self, author):
        old = author.headers[0]
        author.write_header(1, 0, tail=0)
        author.write_block(1, lay.JOURNAL, 0, old._replace(version=old.version + 1))
        assert_violates(author, 'owner', 'over version')

    def test_two_nodes_adopting_the_same_slots_are_detected(self, author):
        author.mark('off 3 by 1')
        author.recover(ONE, THREE)
        entry = author.ranges[2]
        author.write_block(2, lay.RANGE, 2, lay.Range(TWO, TWO, entry.version))
        assert_violates(author, 'owner')


class TestJournalRule:
    def test_record_after_an_unflushed_record_is_detected(self, author):
        author.commit(ONE, 0, flush=False)
        author.commit(ONE, 1)
        assert_violates(author, 'journal')

    def test_slot_table_write_before_the_journal_flush_is_detected(self, author):
        author.commit(ONE, 0, flush=False)
        author.add(nbdlog.FLUSH, 2)
        author.apply(ONE, 0)
        assert_violates(author, 'journal')

    def test_record_written_with_fua_needs_no_flush(self, author):
        author.commit(ONE, 0, fua=True, flush=False)
        author.commit(ONE, 1)
        author.writeback(ONE)
        assert_valid(author)

    def test_commit_to_an_unmounted_journal_is_detected(self):
        author = Author()
        author.write_range_owner(ONE, 0, ONE)
        author.commit(ONE, 0)
        assert_violates(author, 'journal')

    def test_gap_in_journal_sequence_is_detected(self, author):
        author.head[0] += 1
        author.commit(ONE, 0)
        assert_violates(author, 'journal')

    def test_slot_write_without_a_committed_transaction_is_detected(self, author):
        author.write_block(1, SLOT, 0, lay.Slot(ONE, 1, 12345, 1, 0))
        assert_violates(author, 'journal')

    def test_write_that_impersonates_another_node_is_detected(self, author):
        author.write_range_owner(ONE, 0, NOBODY, host=2)
        assert_violates(author, 'journal')

    def test_write_to_another_nodes_journal_header_is_detected(self, author):
        author.write_header(1, 2, tail=0, owner=ONE)
        assert_violates(author, 'journal', 'node 1 writes the journal header')


class TestFormatRule:
    def test_garbage_block_is_detected(self, author):
        author.add(nbdlog.WRITE, 2, 0, b'x' * BLOCK)
        assert_violates(author, 'format')

    def test_partial_block_write_is_detected(self, author):
        author.add(nbdlog.WRITE, 2, 0, b'x' * (BLOCK // 2))
        assert_violates(author, 'format', 'not whole blocks')

    def test_partial_block_write_during_mkfs_is_detected(self):
        author = Author()
        author.mark('formatting')
        author.add(nbdlog.WRITE, 1, 0, b'x' * (BLOCK // 2))
        history = checks.build_history(author.records)
        assert checks.Verdict(history, 0).violates('format')

    def test_superblock_overwrite_is_detected(self, author):
        author.write_block(2, lay.SUPER, 0, lay.Super(1, 3, BLOCKS, SLOTS, bytes(16)))
        assert_violates(author, 'format', 'superblock')

    def test_changed_node_id_in_a_journal_header_is_detected(self, author):
        author.write_header(1, 0, nodeid=2)
        assert_violates(author, 'format', 'renames')

    def test_commit_to_a_nonexistent_slot_is_detected(self, author):
        author.commit(ONE, 3 * SLOTS, old=0)
        assert_violates(author, 'format', f'is for slot {3 * SLOTS}')

    def test_backing_disk_failure_invalidates_the_log(self, author):
        author.add(nbdlog.FAILED)
        assert_violates(author, 'format', 'disk itself failed')

    def test_torn_block_is_detected(self, author):
        block = author.records[-2].data
        author.add(nbdlog.WRITE, 3, author.records[-2].offset,
                   block[:60] + bytes(BLOCK - 60))
        assert_violates(author, 'format')

    def test_discard_inside_the_filesystem_is_detected(self, author):
        author.add(nbdlog.TRIM, 2, 0, b'')
        assert_violates(author, 'format')

    def test_image_that_differs_from_the_log_is_detected(self, author):
        history = checks.build_history(author.records)
        image = bytearray(author.disk())
        image[-1] ^= 1
        checks.compare_image_with_log(history, io.BytesIO(bytes(image)))
        assert checks.Verdict(history, 0).violates('format')

    def test_log_without_a_formatted_mark_is_rejected(self):
        verdict = checks.check_history(checks.build_history([]))
        assert verdict.violates('format'), verdict.report()
