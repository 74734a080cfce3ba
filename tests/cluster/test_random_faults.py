# SPDX-License-Identifier: GPL-2.0-only
"""Overlapping random faults under load; stack/fault_rounds.py lists the checks.

ROUNDS is the length of the long test. The seed and the number of a round determine its faults.
"""

import os

import pytest

from lab.errors import CheckFailed
from stack import fault_rounds
from stack.fault_rounds import Site
from stack.faults import (BrokenAgent, Cut, DiskStall, Ifdown, Kill, Pause, Remount, RotateKey,
                          SetVotes, Signal, may_go_down)

pytestmark = pytest.mark.lab(**fault_rounds.NEEDS)

BATCH = 12
ROUNDS = int(os.environ.get('ROUNDS') or 0)
# In virtual time, a round with corosync takes about five times as much CPU time.
DEFAULT_ROUNDS = {'cman': BATCH, 'userbridge': 2}
ALL = [1, 2, 3, 4]


def run_rounds(lab, seed, numbers):
    site = Site(lab)
    for number in numbers:
        site.run_round(site.draw_schedule(seed, number), f'seed {seed}, round {number}')
    site.finish()


@pytest.mark.also(release=['userbridge', 'trixie', 'uml-smp'])
def test_a_few_rounds(lab):
    run_rounds(lab, 1, [1, 2])


@pytest.mark.release
@pytest.mark.parametrize('first', range(1, max(ROUNDS, 1) + 1, BATCH))
def test_many_rounds(lab, first):
    """One batch of rounds, on a new cluster."""
    last = min(first + BATCH - 1, ROUNDS or DEFAULT_ROUNDS[lab.provider.PROVIDER])
    run_rounds(lab, lab.seed, range(first, last + 1))


# Each check must fail on a product that is broken for the purpose:
# {parameter of the patched module: (module, schedule, the failure)}
DEFECTS = {
    'skip_fsync': ('gfs2', [Kill(3, after='acknowledgment')], 'lost write: node. reads'),
    'local_posix_locks': ('gfs2', [DiskStall(1, seconds=2)], 'lost write: two nodes .*\n.*posix'),
    'skip_direct_reads': ('gfs2', [], 'lost write: two nodes .*\n.*direct'),
    'fail_writes': ('gfs2', [], 'a writer has failed'),
    'miscount_links': ('gfs2', [], 'fsck.gfs2: exit status'),
    'invert_tie_breaker': ('vcs_cman', [Cut([1, 2], [3, 4], seconds=8)],
                           'node[12] was fenced without a cause'),
    'suspect_early': ('vcs_cman', [BrokenAgent('failing', seconds=4), Pause(3, at=1, seconds=0.5)],
                      'node3 has rebooted without a cause'),
    'hide_wait_cause': ('vcs', [DiskStall(2, seconds=9)], 'unreported stall'),
    'ignore_fence_results': ('vcs', [Kill(3)], 'the cluster has not resumed'),
}


@pytest.mark.release
@pytest.mark.lab(providers=['cman'], portable=False)
@pytest.mark.parametrize('defect', DEFECTS)
def test_checks_fail_on_a_broken_product(lab, defect):
    if lab.mode != 'virtual':
        pytest.skip('broken-gfs2.patch is for the kernels that run in virtual time')
    module, schedule, failure = DEFECTS[defect]
    for host in lab.hosts.values():
        if module == 'gfs2':
            host.use_kernel_patch('gfs2', 'broken-gfs2')
        else:
            host.use_patched_modules('tests/cluster/patches/broken-cluster.patch')
    site = Site(lab)
    with pytest.raises(CheckFailed, match=failure):
        for host in lab.hosts.values():
            host.put(f'/sys/module/{module}/parameters/{defect}', '1')
        site.run_round(schedule)
        site.run_round([])
        site.finish()


@pytest.mark.quick
@pytest.mark.parametrize('schedule, with_tie_breaker, without', [
    ([Kill(2)], [2], [2]),
    ([Signal(2, 'fenced'), Remount(1), DiskStall(3, seconds=9), RotateKey(4)], [], []),
    ([Pause(1, seconds=0.5)], [], []),
    ([Pause(1, seconds=0.9)], [1], [1]),
    ([Pause(1, seconds=0.4), Pause(1, at=0.45, seconds=0.4)], [1], [1]),
    ([Cut([1], ALL, seconds=2)], [1], [1]),
    ([Cut(ALL, [3], both_ways=False, seconds=2)], [3], [3]),
    ([Cut([2], [3], seconds=2)], [2, 3], [2, 3]),
    ([Cut([1, 4], [2, 3], seconds=2)], [2, 3], []),
    ([Cut([1, 4], [2, 3], seconds=2), SetVotes(1, 2, 2)], ALL, [1, 4]),
    ([Cut([1, 4], [2, 3], seconds=2), Cut([1], [4], at=0.25, seconds=1.5)], [2, 3], []),
    ([Cut([1, 4], [2, 3], seconds=2), Cut([1], [4], seconds=2)], [], []),
    ([Cut(ALL, ALL, seconds=9)], [], []),
    ([Cut(ALL, ALL, (0,), seconds=9), Cut([2], ALL, (1,), seconds=0.3)], [], []),
    ([Cut(ALL, ALL, (0,), seconds=9), Ifdown(2, 1, seconds=9)], [2], [2]),
])
def test_which_nodes_may_go_down(schedule, with_tie_breaker, without):
    for fault in schedule:
        fault.began, fault.ended = fault.at, fault.at + fault.seconds
    for tie_breaker, expected in (True, with_tie_breaker), (False, without):
        assert [n for n in ALL if may_go_down(n, 0, 20, ALL, schedule, tie_breaker)] == expected
    assert not any(may_go_down(n, 10, 20, ALL, schedule, True) for n in ALL)
