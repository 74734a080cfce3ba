# SPDX-License-Identifier: GPL-2.0-only
"""Which tests the tiers, parts and shares select."""

import functools
import re

import pytest

import support

pytestmark = pytest.mark.slow

FAILOVER = 'tests/cluster/test_failover.py'


@functools.cache
def collect(*arguments):
    output = support.run('tests/run', '--collect-only', '-q', *arguments)
    return sorted(re.findall(r'^tests/\S+::.*', output, re.MULTILINE))


def test_shares_divide_only_the_cluster_tests():
    other = 'tests/style/test_sources.py'
    first, second = (collect('--tier=slow', FAILOVER, other, f'--share={k}/2') for k in (1, 2))
    assert first != second
    assert sorted(first + second) == sorted(collect('--tier=slow', FAILOVER, other) + collect(other))


@pytest.mark.parametrize('share', ['0/4', '5/4', '4'])
def test_invalid_share_is_rejected(share):
    with pytest.raises(support.CommandFailed, match='is not K/N'):
        collect(FAILOVER, f'--share={share}')


def test_parts_of_the_release_tier_run_each_case_once():
    def functions(tests):
        return {test.split('[')[0] for test in tests}

    parts = [test for part in ('code', 'packages', 'cluster', 'machines', 'debian')
             for test in collect('--tier=release', f'--part={part}')]
    assert sorted(parts) == collect('--tier=release')
    assert functions(parts) == functions(collect())


def test_printed_id_selects_the_same_test_again():
    """A failed test prints its ID, which may name a provider or a variant."""
    tests = [test for test in collect('--tier=release') if test.startswith(FAILOVER)]
    assert any('userbridge' in test for test in tests) and any('smp' in test for test in tests)
    assert collect(*tests) == tests
