# SPDX-License-Identifier: GPL-2.0-only
"""Plants each bug in a copy of the tree, and requires that its test then fails."""

import collections
import contextlib
import fcntl
import itertools
import os
import pathlib
import re
import shutil
import signal
import subprocess
from xml.etree import ElementTree

import pytest

import support
from mutants import bugs

BUGS = bugs.load()
RULE_PAGES = 'safety.rst', 'reserve.rst'
# How long a test may run with a planted bug. Builds and downloads do not count.
TIMEOUT_S = 45
CLUSTER_TIMEOUT_S = 120
POLL_S = 5


@pytest.mark.quick
def test_bugs_can_be_planted():
    names = collections.Counter(bug.name for bug in BUGS)
    problems = [f'{name}: the name is not unique' for name in names if names[name] > 1]
    for bug in BUGS:
        try:
            bug.locate()
        except LookupError as error:
            problems.append(str(error))
        if bug.expect == bugs.Bug.expect and not bug.case:
            problems.append(f'{bug.name}: needs "expect" or "case"')
        file, function = re.match(r'([^:]*):*(\w*)', bug.test).groups()
        if not any(f'def {function}(' in text for text in bugs.sources(file).values()):
            problems.append(f'{bug.name}: there is no test {bug.test}')
    if problems:
        pytest.fail('\n'.join(['repair these in tests/mutants:', *problems]), pytrace=False)


@pytest.mark.quick
@pytest.mark.parametrize('page', RULE_PAGES)
def test_every_rule_has_a_planted_bug(page):
    text = (support.TOP / 'Documentation/internals' / page).read_text()
    rules = set(re.findall(r'^\*\*([A-Z]\d+)\. ', text, re.MULTILINE))
    assert rules
    assert not rules - {bug.rule for bug in BUGS}


@pytest.mark.quick
def test_patches_of_cluster_tests_apply():
    for patch in support.TOP.glob('tests/cluster/patches/*.patch'):
        support.run('patch', '-p1', '--force', '--fuzz=0', '--dry-run', '--input', patch)


def source_files(tree):
    """Return the relative paths of a tree's files, without generated ones."""
    return set(support.run(
        'find', '(', '-name', '.git', '-o', '-name', '__pycache__', '-o',
        '-path', './build', ')', '-prune', '-o', '!', '-type', 'd', '-print',
        cwd=tree).splitlines())


def update_copy(tree):
    """Write only the files that differ, so that make rebuilds only what they affect."""
    sources = source_files(support.TOP)
    for name in source_files(tree) - sources:
        (tree / name).unlink()
    for name in sources:
        source, copy = support.TOP / name, tree / name
        copy.parent.mkdir(parents=True, exist_ok=True)
        if source.is_symlink():
            copy.unlink(missing_ok=True)
        elif copy.exists() and copy.read_bytes() == source.read_bytes():
            continue
        shutil.copy(source, copy, follow_symlinks=False)


@pytest.fixture(scope='session')
def tree():
    """Provide a copy of the tree that no other worker uses, with its earlier build results."""
    for number in itertools.count():
        path = support.BUILD / 'mutants' / str(number)
        path.mkdir(parents=True, exist_ok=True)
        with open(path.with_suffix('.lock'), 'w', encoding='ascii') as lock:
            try:
                fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
            except BlockingIOError:
                continue
            update_copy(path)
            yield path
            return


@contextlib.contextmanager
def planted(bug, tree):
    path, text = bug.plant()
    (tree / path).write_text(text)
    try:
        yield
    finally:
        shutil.copyfile(support.TOP / path, tree / path)


def is_building(session):
    for process in pathlib.Path('/proc').glob('[0-9]*'):
        with contextlib.suppress(OSError):
            if (os.getsid(int(process.name)) == session and
                    (process / 'comm').read_text().strip() in ('make', 'flock', 'apt-get')):
                return True
    return False


def run_test(bug, tree, *options):
    """Return the exit status and the output of pytest."""
    in_cluster = bug.test.startswith('tests/cluster/')
    timeout = remaining = CLUSTER_TIMEOUT_S if in_cluster else TIMEOUT_S
    env = {name: value for name, value in os.environ.items() if not name.startswith('PYTEST_')}
    env['CASE'] = bug.case
    if not in_cluster:
        env['PYTEST_DISABLE_PLUGIN_AUTOLOAD'] = '1'
    # Deselect a test that CI does not run for every commit.
    tier = ['--tier=check'] if in_cluster else ['-m', 'not release']
    with subprocess.Popen([tree / 'tests/run', *tier, *options, bug.test], env=env,
                          stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, errors='replace',
                          start_new_session=True) as process:
        try:
            while remaining > 0:
                try:
                    output = process.communicate(timeout=POLL_S)[0]
                    return process.returncode, output
                except subprocess.TimeoutExpired:
                    remaining -= 0 if is_building(process.pid) else POLL_S
        finally:
            if process.returncode is None:
                os.killpg(process.pid, signal.SIGKILL)
    pytest.fail(f'{bug.test} has neither passed nor failed after {timeout} s', pytrace=False)


@pytest.mark.release
@pytest.mark.parametrize('name', [bug.name for bug in BUGS])
def test_bug_is_detected(name, tree, tmp_path, fresh_seed):
    bug = next(bug for bug in BUGS if bug.name == name)
    report = tmp_path / 'report.xml'
    with planted(bug, tree):
        status, output = run_test(bug, tree, f'--seed={fresh_seed}', f'--junitxml={report}',
                                  f'--basetemp={tmp_path / "run"}')
    if status != pytest.ExitCode.TESTS_FAILED:
        pytest.fail(f'{bug.test} did not fail:\n{output}', pytrace=False)
    # Search the messages only: a traceback also quotes the test's source.
    messages = '\n'.join(failure.get('message') for failure in
                         ElementTree.parse(report).iter('failure'))
    if not re.search(bug.expect, messages, re.MULTILINE):
        pytest.fail(f'{bug.test} failed for another reason:\n{output}', pytrace=False)
