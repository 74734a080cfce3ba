# SPDX-License-Identifier: GPL-2.0-only
"""The KUnit suites, NAME_test.c, in User-mode Linux.

Only the selected suites are built. They share one boot of the kernel.
"""

import pytest

import support
from kunit import harness

SUITES = sorted(path.name.removesuffix('_test.c') for path in harness.HERE.glob('*_test.c'))


def run_selected(request, tmp_path_factory, kernel):
    """Run the selected suites and yield (report, log). Then fail on problems outside any suite."""
    suites = [item.callspec.params['suite'] for item in request.session.items
              if request.fixturename in item.fixturenames]
    log = support.BUILD / f'kunit-{kernel}.log'
    support.once_per_run(log.stem, lambda: log.write_text(
        harness.run_suites(kernel, 'tests/kunit', suites, tmp_path_factory.mktemp(kernel))))
    report = harness.Report(log.read_text(), suites, debug=kernel == 'uml-debug')
    yield report, log
    fail_if_problems(report.problems[None], log)


@pytest.fixture(scope='session')
def kunit_plain(request, tmp_path_factory):
    yield from run_selected(request, tmp_path_factory, 'uml-plain')


@pytest.fixture(scope='session')
def kunit_debug(request, tmp_path_factory):
    yield from run_selected(request, tmp_path_factory, 'uml-debug')


def fail_if_problems(problems, log):
    if problems:
        pytest.fail('\n'.join([*problems, f'kernel log: {log}']), pytrace=False)


def check_suite(suite, tally, report, log):
    tally.add_cases({f'kunit/{suite}.{case}': outcome
                     for case, outcome in report.cases[suite].items()})
    fail_if_problems(report.problems[suite], log)
    if 'passed' not in report.cases[suite].values():
        pytest.skip('every case needs an option that this kernel lacks')


@pytest.mark.parametrize('suite', SUITES)
def test_suite(suite, tally, kunit_plain):
    check_suite(suite, tally, *kunit_plain)


@pytest.mark.release
@pytest.mark.parametrize('suite', SUITES)
def test_suite_on_debug_kernel(suite, tally, kunit_debug):
    """Run the suite with lockdep, KASAN and kmemleak."""
    check_suite(suite, tally, *kunit_debug)
