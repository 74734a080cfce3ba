# SPDX-License-Identifier: GPL-2.0-only
"""The KUnit suites that need no kernel, as programs with ASan and UBSan."""

import pytest

import support
from model.program import CASE, Model


@pytest.mark.quick
def test_suites(seed, tally):
    """The seed decides the order in which the tasks of a case run.

    With CASE=SUITE.PATTERN in the environment, only that suite's program is built and run.
    """
    support.make('tests/model', 'kunit', f'SUITE={CASE.partition(".")[0]}')
    failures = []
    for name in (support.BUILD / 'model-asan/kunit/list').read_text().split():
        try:
            Model(f'build/model-asan/kunit/{name}', tally).run_cases('kunit', seed)
        except pytest.fail.Exception as failure:
            failures.append(failure.msg)
    if failures:
        pytest.fail('\n'.join(failures), pytrace=False)
