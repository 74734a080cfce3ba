# SPDX-License-Identifier: GPL-2.0-only
"""Fixtures for the tests that run the tools without a kernel module."""

import os
import shutil
import subprocess

import pytest

import support


@pytest.fixture(scope='session')
def tools():
    """Build the programs, and return the directory that contains them."""
    support.make('tools')
    return support.BUILD / 'tools'


@pytest.fixture(scope='session')
def enter_loopback():
    """Return the prefix that runs a command in a network namespace that has only loopback."""
    is_root = os.geteuid() == 0
    with subprocess.Popen(
            ['unshare', '--net', *([] if is_root else ['--map-current-user', '--keep-caps']),
             'sh', '-c', 'PATH=$PATH:/usr/sbin; ip link set lo up && echo ready && exec cat'],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as holder:
        assert holder.stdout.readline() == 'ready\n', 'cannot create a network namespace'
        yield [shutil.which('nsenter'), f'--target={holder.pid}', '--net',
               *([] if is_root else ['--user', '--preserve-credentials'])]


@pytest.fixture(autouse=True)
def only_loopback(enter_loopback, monkeypatch):
    """Keep every program that a test starts away from the network of this machine.

    pytest itself stays outside, because an ordinary user could not bring it back for the other
    suites. Fixtures with a wider scope are set up earlier, so they can download packages.
    """
    class Popen(subprocess.Popen):
        def __init__(self, args, **options):
            assert isinstance(args, list | tuple) and not options.get('shell')
            super().__init__([*enter_loopback, *args], **options)

    monkeypatch.setattr(subprocess, 'Popen', Popen)


@pytest.fixture
def shell(tools, tmp_path):
    """Return a function that runs a command line and checks its exit status.

    The command runs in tmp_path, which comes first in PATH, followed by the
    tools. The function returns standard output and standard error together.
    """
    env = {**os.environ, 'PATH': f'{tmp_path}:{tools}:{os.environ["PATH"]}'}

    def run_command(command, status=0):
        result = subprocess.run(
            ['bash', '-c', command], cwd=tmp_path, env=env, umask=0o077,
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT, text=True, timeout=60, check=False)
        assert status in (None, result.returncode), result.stdout
        return result.stdout
    return run_command


@pytest.fixture
def write(tmp_path):
    """Return a function that writes a private file or script to tmp_path."""
    def write_file(name, text):
        path = tmp_path / name
        path.write_text(text)
        path.chmod(0o700 if text.startswith('#!') else 0o600)
        return path
    return write_file
