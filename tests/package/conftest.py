# SPDX-License-Identifier: GPL-2.0-only
"""The fixture of the package tests."""

import os
import subprocess

import pytest

import support
from package.overlay import MOUNT_OVERLAY, Overlay


def pytest_itemcollected(item):
    item.add_marker(pytest.mark.part('packages'))


@pytest.fixture
def machine(tmp_path):
    if os.geteuid():
        pytest.skip('installing packages needs root')
    with subprocess.Popen(
            ['unshare', '--mount', '--pid', '--fork', '--kill-child', '--propagation=unchanged',
             'sh', '-ec', MOUNT_OVERLAY, 'sh', tmp_path, support.debian_packages(),
             support.cache_dir()],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
            text=True) as holder:
        if (message := holder.stdout.readline().strip()) != 'ready':
            pytest.skip(f'cannot mount an overlay of this machine: {message}')
        yield Overlay(holder.pid, tmp_path)
