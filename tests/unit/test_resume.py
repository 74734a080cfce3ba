# SPDX-License-Identifier: GPL-2.0-only
"""The release tier continues an interrupted run, but only for the same sources (resume.py)."""

import os
import subprocess
import sys

import pytest

import support

CONFTEST = '''
pytest_plugins = ['resume']

def pytest_addoption(parser):
    parser.addoption('--tier')
'''
TESTS = '''
import os, pytest

@pytest.fixture(autouse=True)
def log(request):
    with open(os.environ['LOG'], 'a') as file:
        print(request.node.name, file=file)
    yield
    assert os.environ['FAIL'] != f'{request.node.name} teardown'

@pytest.mark.xdist_group('serial')
def test_a():
    pass

def test_b():
    assert os.environ['FAIL'] != 'test_b'
'''
BOTH = ['test_a', 'test_b']


class Project:
    """A Git repository with two tests."""

    def __init__(self, directory):
        self.directory = directory
        self.sources = directory / 'sources'
        self.sources.mkdir()
        self.output = ''
        support.run('git', 'init', cwd=self.sources)
        self.commit({'conftest.py': CONFTEST, 'test_two.py': TESTS, 'pytest.ini': '',
                     '.gitignore': '*cache*'})

    def commit(self, files):
        for name, text in files.items():
            (self.sources / name).write_text(text)
        support.run('git', 'add', '.', cwd=self.sources)
        support.run('git', '-c', 'user.name=test', '-c', 'user.email=test@example.org',
                    'commit', '-m', 'test', cwd=self.sources)

    def run(self, *options, tier='release', fail=''):
        """Run pytest, and return its exit status and the names of the tests that ran."""
        log = self.directory / 'log'
        log.write_text('')
        result = subprocess.run(
            [sys.executable, '-m', 'pytest', f'--tier={tier}', *options],
            cwd=self.sources, stdout=subprocess.PIPE, text=True, check=False,
            env={'PATH': os.environ['PATH'], 'PYTHONPATH': support.TOP / 'tests', 'LOG': log,
                 'XDG_CACHE_HOME': self.directory, 'FAIL': fail})
        self.output = result.stdout
        return result.returncode, sorted(log.read_text().split())


@pytest.fixture
def project(tmp_path):
    return Project(tmp_path)


@pytest.mark.slow
@pytest.mark.parametrize('options', [(), ('-n1', '--dist=loadgroup')], ids=['serial', 'xdist'])
def test_only_tests_that_have_not_passed_are_repeated(project, options):
    assert project.run(*options, fail='test_b') == (1, BOTH)
    assert project.run(*options, fail='test_b teardown') == (1, ['test_b'])
    assert project.run(*options) == (0, ['test_b'])
    assert project.run(*options) == (0, [])
    assert 'failed in an earlier run: test_two.py::test_b' in project.output


@pytest.mark.slow
def test_results_do_not_count_for_other_sources_or_tiers(project):
    assert project.run() == (0, BOTH)
    assert project.run(tier='check') == (0, BOTH)
    (project.sources / 'code.c').write_text('')
    assert project.run() == (0, BOTH)
    project.commit({})
    assert project.run() == (0, BOTH)
