# SPDX-License-Identifier: GPL-2.0-only
"""The option --part, with which CI selects some of the slow cluster tests."""

import pytest

import support

pytestmark = pytest.mark.slow

CLUSTER_TESTS = 'tests/cluster/test_failover.py'


def collect(path, *options):
    output = support.run('tests/run', '--collect-only', '-q', '--tier=slow', path, *options)
    return sorted(line for line in output.splitlines() if line.startswith(f'{path}::'))


def test_each_cluster_test_is_in_exactly_one_part():
    first, second = (collect(CLUSTER_TESTS, f'--part={number}/2') for number in (1, 2))
    assert first and second
    assert sorted(first + second) == collect(CLUSTER_TESTS)


def test_other_tests_are_in_every_part():
    path = 'tests/style/test_sources.py'
    assert collect(path, '--part=1/4') == collect(path)


@pytest.mark.parametrize('part', ['0/4', '5/4', '4'])
def test_invalid_part_is_rejected(part):
    with pytest.raises(support.CommandFailed, match='is not K/N'):
        collect(CLUSTER_TESTS, f'--part={part}')
