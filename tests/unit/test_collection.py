# SPDX-License-Identifier: GPL-2.0-only
"""The command that a failed test prints must select that test again."""

import support


def collect_test_ids(*arguments):
    output = support.run(support.TOP / 'tests/run', '--collect-only', '-q', *arguments)
    return {line for line in output.splitlines() if '::' in line}


def test_ids_do_not_depend_on_the_paths_given():
    """This file has tests whose IDs consist of both a provider and a seed."""
    ids_in_file = collect_test_ids('tests/cluster/test_failover.py')
    assert any('fixed' in test_id for test_id in ids_in_file)
    assert ids_in_file <= collect_test_ids()
