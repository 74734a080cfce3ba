# SPDX-License-Identifier: GPL-2.0-only
"""Tiers, seeds and totals for all tests; see Documentation/internals/testing.rst."""

import collections
import os
import random
import shlex

import pytest

# Ordered by cost. A test belongs to the most expensive tier it is marked with.
TIERS = ('quick', 'check', 'slow', 'release')
SELECTED_BY = {'quick': TIERS[:1], 'check': TIERS[:2], 'slow': TIERS[2:3],
               'release': TIERS}

# Parameters that only repeat a test in another configuration. The totals ignore them.
VARIANTS = {'provider', 'mode', 'kernel', 'seed', 'variant'}

FIXED_SEED = 1

# The parts of the release tier. A test that no marker puts into a part is in the first.
PARTS = ('code', 'packages', 'cluster', 'machines', 'debian')


def pytest_addoption(parser):
    parser.addoption('--tier', choices=TIERS,
                     help='run the tests of this tier (default: all selected)')
    parser.addoption('--part', choices=PARTS, help='run only the tests of this part')
    parser.addoption('--share', metavar='K/N',
                     help='divide the cluster tests into N shares, and run only share K')
    parser.addoption('--seed', type=int,
                     help='use this in place of a fresh seed (or set SEED)')
    parser.addoption('--variant', help='run cluster tests on another kernel or machine: '
                     'see the variants in tests/cluster/README.rst')
    parser.addoption('--provider', help='run cluster tests only with this membership provider')
    parser.addoption('--provider-source', metavar='DIR',
                     help='build the provider from this directory, which has a Kbuild')
    parser.addoption('--provider-options', default='', metavar='KEY=VALUE,...',
                     help='options for the provider from --provider-source')
    parser.addoption('--keep', action='store_true',
                     help='leave the hosts of each cluster test up until ^C')


def pytest_configure(config):
    if hasattr(config, 'workerinput'):
        config.option.seed = config.workerinput['seed']
        return
    if config.option.seed is None:
        config.option.seed = int(os.environ.get('SEED') or
                                 random.randrange(1 << 20, 1 << 31))
    config.pluginmanager.register(Totals(config))


@pytest.hookimpl(optionalhook=True)
def pytest_configure_node(node):
    node.workerinput['seed'] = node.config.option.seed


def pytest_report_header(config):
    return [f'fresh seed: {config.option.seed}',
            *(f'only {name} {value}' for name in ('part', 'share')
              if (value := config.getoption(name)))]


def tier_of(item):
    return max((mark.name for mark in item.iter_markers() if mark.name in TIERS),
               key=TIERS.index, default='check')


def name_without_variants(item):
    """Return a name that is the same for all variants of a test."""
    params = item.callspec.params if hasattr(item, 'callspec') else {}
    values = [repr(value) for key, value in params.items() if key not in VARIANTS]
    return ' '.join([item.parent.nodeid, item.originalname, *values])


def part_of(item):
    mark = item.get_closest_marker('part')
    return mark.args[0] if mark else PARTS[0]


def pytest_collection_modifyitems(config, items):
    tiers = SELECTED_BY[config.option.tier or 'release']
    items[:] = [item for item in items
                if tier_of(item) in tiers and config.option.part in (None, part_of(item))]
    # Start the real-time tests first, because only a few workers run them. The many short
    # cluster tests come last, and keep all workers busy until the end.
    items.sort(key=lambda item: (not item.get_closest_marker('xdist_group'),
                                 'lab' in item.fixturenames))
    for item in items:
        item.user_properties.append(('name', name_without_variants(item)))


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item):
    report = (yield).get_result()
    if report.failed:
        nodeid = f'{item.parent.nodeid}::{item.name}'
        command = ['tests/run', f'--seed={item.config.option.seed}', nodeid]
        command += [f'--{name.replace("_", "-")}={value}'
                    for name in ('provider', 'provider_source', 'provider_options')
                    if (value := item.config.getoption(name))]
        if rounds := os.environ.get('ROUNDS'):
            command.insert(0, f'ROUNDS={rounds}')
        report.sections.append(('to repeat this test', shlex.join(command)))


@pytest.fixture(scope='session')
def fresh_seed(request):
    """Return the seed that was drawn for this run and printed in its header."""
    return request.config.option.seed


@pytest.fixture(params=['fixed', 'fresh'])
def seed(request, fresh_seed):
    """Run a randomized test twice: once with a fixed seed and once with the fresh seed."""
    return FIXED_SEED if request.param == 'fixed' else fresh_seed


class Tally:
    """Lets a pytest test report the cases and seeds that its test program ran."""

    def __init__(self, item):
        self._properties = item.user_properties

    def add_cases(self, results):
        """Count the given cases as tests, instead of the pytest test that ran them.

        results maps a case name to 'passed', 'failed' or 'skipped'. Each name is counted once, even
        if several tests report it.
        """
        self._properties.append(('cases', dict(results)))

    def add_seeds(self, count):
        """Report how many random seeds were run. Seeds are totalled separately from tests."""
        self._properties.append(('seeds', count))


@pytest.fixture
def tally(request):
    return Tally(request.node)


class Totals:
    """Counts distinct tests and prints the last lines of the run."""

    # If a test ran more than once, report the outcome that comes last in this tuple.
    SIGNIFICANCE = ('skipped', 'passed', 'failed')

    def __init__(self, config):
        self.config = config
        self.outcomes = {}
        self.seeds = 0

    def _record(self, name, outcome):
        self.outcomes[name] = max(outcome, self.outcomes.get(name, outcome),
                                  key=self.SIGNIFICANCE.index)

    def pytest_collectreport(self, report):
        if report.failed:
            self._record(report.nodeid, 'failed')

    def pytest_runtest_logreport(self, report):
        if report.when != 'call' and report.passed:
            return
        name, cases = report.nodeid, {}
        for key, value in report.user_properties:
            if key == 'name':
                name = value
            elif key == 'cases':
                cases.update(value)
            elif key == 'seeds' and report.when == 'call':
                self.seeds += value
        for case, outcome in cases.items():
            self._record(case, outcome)
        if not cases or (report.failed and 'failed' not in cases.values()):
            self._record(name, 'passed' if hasattr(report, 'wasxfail') else report.outcome)

    def pytest_unconfigure(self):
        if not self.outcomes:
            return
        for name, outcome in sorted(self.outcomes.items()):
            if outcome == 'skipped':
                print(f'skipped: {name}')
        counts = collections.Counter(self.outcomes.values())
        print(f'Model seeds, not counted as tests: {self.seeds} '
              f'(fresh seed: {self.config.option.seed}). Distinct tests:')
        print(f'{counts["passed"]} passed, {counts["failed"]} failed, '
              f'{counts["skipped"]} skipped')
