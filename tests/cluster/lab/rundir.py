# SPDX-License-Identifier: GPL-2.0-only
"""The directory of a running lab, which holds its sockets, disks and logs.

The directory is locked while the lab runs. The lock distinguishes the directory of a concurrent lab
from one that a killed run has left behind.
"""

import contextlib
import fcntl
import pathlib
import shutil
import tempfile
import time

from .errors import LabError

PREFIX = 'vcs-lab.'
# A socket's path is limited to 108 bytes.
MAX_PATH = 80


@contextlib.contextmanager
def create():
    _remove_stale()
    with tempfile.TemporaryDirectory(prefix=PREFIX) as name:
        if len(name) > MAX_PATH:
            raise LabError(f'{name} is too long for sockets: set TMPDIR to a shorter path')
        with open(f'{name}/lock', 'wb') as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            yield pathlib.Path(name)


def running_labs():
    """Return the directories of all running labs, the newest last."""
    return sorted(filter(_is_locked, _directories()), key=lambda path: path.stat().st_mtime)


def _directories():
    return pathlib.Path(tempfile.gettempdir()).glob(f'{PREFIX}*')


def _remove_stale():
    for path in _directories():
        with contextlib.suppress(OSError):
            if path.stat().st_mtime < time.time() - 60 and not _is_locked(path):
                shutil.rmtree(path)


def _is_locked(path):
    try:
        with open(path / 'lock', 'rb') as lock:
            fcntl.flock(lock, fcntl.LOCK_SH | fcntl.LOCK_NB)
    except BlockingIOError:
        return True
    except OSError:
        pass
    return False
