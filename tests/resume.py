# SPDX-License-Identifier: GPL-2.0-only
"""A pytest plugin that lets an interrupted run of the release tier continue.

The results are recorded for each Git tree, so a result never counts for other sources. A checkout
with uncommitted changes neither reads nor writes a record.
"""

import pytest

import support


def find_record(config):
    """Return the file that holds the results for this tree, or None if the run is not resumable."""
    if config.option.tier != 'release':
        return None
    try:
        if support.run('git', 'status', '--porcelain', cwd=config.rootpath):
            return None
        tree = support.run('git', 'rev-parse', 'HEAD^{tree}', cwd=config.rootpath)
    except (support.CommandFailed, FileNotFoundError):
        return None
    return support.cache_dir() / f'release-results-{tree}'


def read_record(path, outcome):
    """Return the IDs of the tests that had this outcome in any earlier run."""
    lines = path.read_text().splitlines() if path.exists() else []
    return {line.removeprefix(f'{outcome} ') for line in lines if line.startswith(f'{outcome} ')}


def pytest_configure(config):
    if hasattr(config, 'workerinput'):
        config.pluginmanager.register(Selection(set(config.workerinput.get('passed', ()))))
    elif path := find_record(config):
        recorder = Recorder(path)
        config.pluginmanager.register(recorder)
        config.pluginmanager.register(Selection(recorder.passed_earlier))


class Selection:
    """Deselects the tests that have already passed."""

    def __init__(self, passed):
        self.passed = passed

    @pytest.hookimpl(trylast=True)
    def pytest_collection_modifyitems(self, config, items):
        # pytest-xdist appends the name of a test's group to its ID, so do not use item.nodeid.
        ids = {item: f'{item.parent.nodeid}::{item.name}' for item in items}
        for item in items:
            item.user_properties.append(('id', ids[item]))
        config.hook.pytest_deselected(items=[item for item in items if ids[item] in self.passed])
        items[:] = [item for item in items if ids[item] not in self.passed]


class Recorder:
    """Appends each result to the record, and reports what the earlier runs contributed."""

    def __init__(self, path):
        self.path = path
        self.passed_earlier = read_record(path, 'passed')
        self.failed_earlier = read_record(path, 'failed')
        self.not_passed = set()

    @pytest.hookimpl(optionalhook=True)
    def pytest_configure_node(self, node):
        # All workers must collect the same tests, even a worker that replaces one that crashed.
        node.workerinput['passed'] = list(self.passed_earlier)

    def _append(self, outcome, test):
        with open(self.path, 'a', encoding='utf-8') as record:
            print(outcome, test, file=record)

    def pytest_runtest_logreport(self, report):
        test = dict(report.user_properties).get('id', report.nodeid)
        if report.failed:
            self._append('failed', test)
        if not report.passed:
            self.not_passed.add(test)
        elif report.when == 'teardown' and test not in self.not_passed:
            self._append('passed', test)

    def pytest_sessionfinish(self, session):
        if session.exitstatus == pytest.ExitCode.NO_TESTS_COLLECTED and self.passed_earlier:
            session.exitstatus = pytest.ExitCode.OK

    def pytest_terminal_summary(self, terminalreporter):
        # A test that passes only when it is repeated may have found a rare bug, so keep naming it.
        for test in sorted(self.failed_earlier):
            terminalreporter.line(f'failed in an earlier run: {test}')
        if self.passed_earlier:
            terminalreporter.line(f'Passed in earlier runs, and not repeated: '
                                  f'{len(self.passed_earlier)}. To repeat them, delete {self.path}')
