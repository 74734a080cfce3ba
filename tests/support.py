# SPDX-License-Identifier: GPL-2.0-only
"""Paths and build helpers that tests of every level share.

Tests build what they need on first use, so a single test can be run in a
fresh checkout. The helpers are safe to call from parallel pytest workers.
"""

import contextlib
import fcntl
import functools
import os
import pathlib
import shlex
import subprocess
import uuid

TOP = pathlib.Path(__file__).resolve().parent.parent
BUILD = TOP / 'build'
SCRIPTS = TOP / 'scripts'

# An ID that all pytest workers of one test run share.
RUN_ID = os.environ.get('PYTEST_XDIST_TESTRUNUID') or uuid.uuid4().hex

# Exit status of a script that needs a package which the mirror does not offer.
EXIT_UNAVAILABLE = 3


class CommandFailed(Exception):
    """A command on the build machine failed; status is its exit status."""

    def __init__(self, args, status, output):
        super().__init__(f'exit status {status}: {shlex.join(args)}\n'
                         f'{output[-6000:]}')
        self.status = status
        self.output = output


def run(*args, **options):
    """Run a command that must succeed and return its standard output.

    Keyword arguments go to subprocess.run(). Raises CommandFailed.
    """
    args = [str(arg) for arg in args]
    options = {'cwd': TOP, 'stdin': subprocess.DEVNULL,
               'stderr': subprocess.PIPE, **options}
    result = subprocess.run(args, stdout=subprocess.PIPE, text=True,
                            errors='replace', check=False, **options)
    if result.returncode:
        raise CommandFailed(args, result.returncode,
                            result.stdout + (result.stderr or ''))
    return result.stdout.rstrip('\n')


@contextlib.contextmanager
def locked(path):
    """Hold an exclusive lock on a file, which is created if necessary."""
    path.parent.mkdir(parents=True, exist_ok=True)
    with open(path, 'w', encoding='ascii') as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield


def ccache_env():
    """Return an environment that compiles through ccache, as use_ccache in scripts/lib.sh does."""
    return os.environ | {'PATH': f'/usr/lib/ccache:{os.environ["PATH"]}',
                         'CCACHE_DIR': str(cache_dir() / 'ccache'), 'CCACHE_DEPEND': '1',
                         'CCACHE_NOHASHDIR': '1', 'CCACHE_COMPILERCHECK': '%compiler% --version'}


@functools.cache
def make(directory, *args):
    """Run make in a directory relative to TOP. Repeating a call in one process does nothing."""
    with locked(BUILD / 'locks' / str(directory).replace('/', '-')):
        run('make', '-s', f'-j{os.cpu_count()}', '-C', directory, *args,
            env=ccache_env() | {'CCACHE_BASEDIR': str(TOP)})


def once_per_run(name, action):
    """Call action() once per test run, in the first pytest worker to get here. The others wait."""
    stamp = BUILD / 'locks' / f'{name}.done'
    with locked(stamp.with_suffix('.lock')):
        if not stamp.exists() or stamp.read_text() != RUN_ID:
            action()
            stamp.write_text(RUN_ID)


def debian_packages():
    """Build the Debian packages and return their directory."""
    once_per_run('deb', lambda: run(SCRIPTS / 'deb'))
    return BUILD / 'deb'


def cache_dir():
    """Return the directory for large results that outlive a checkout."""
    base = os.environ.get('XDG_CACHE_HOME') or pathlib.Path.home() / '.cache'
    path = pathlib.Path(base) / 'vcs'
    path.mkdir(parents=True, exist_ok=True)
    return path
