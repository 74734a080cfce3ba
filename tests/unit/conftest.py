# SPDX-License-Identifier: GPL-2.0-only
"""Fixtures for the tests that run the tools without a kernel module."""

import os
import subprocess

import pytest

import support


@pytest.fixture(scope='session')
def tools():
    """Build the programs, and return the directory that contains them."""
    support.make('tools')
    return support.BUILD / 'tools'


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
