# SPDX-License-Identifier: GPL-2.0-only
"""Processes on the build machine.

scripts/isolate runs the lab in a PID namespace, so these processes end with the lab even if the lab
is killed.
"""

import contextlib
import os
import pathlib
import shutil
import signal
import subprocess

import support

from .errors import LabError

SOURCE = support.TOP / 'tests/cluster'
BUILD = support.BUILD / 'cluster'
TOOLS = support.BUILD / 'tools'

# The nice value of hosts that run in real time, so that a concurrent compiler cannot starve them.
REALTIME_NICE = -10


def build_programs():
    """Build the project's tools and the lab's own programs."""
    support.make('tools')
    support.make('samples/gfslike')
    support.make('tests/cluster')


def which(program):
    """Return the path of a program that scripts/deps installs."""
    path = shutil.which(program, path='/usr/sbin:/usr/bin:/sbin:/bin')
    if not path:
        raise LabError(f'{program} is not installed: run "scripts/deps lab qemu"')
    return pathlib.Path(path)


def start(*args, **options):
    """Start a process in its own process group, so that ^C does not send it SIGINT."""
    options.setdefault('stdin', subprocess.DEVNULL)
    return subprocess.Popen([str(arg) for arg in args], process_group=0, **options)


def kill(process):
    """Kill a process that start() has returned, together with its process group."""
    with contextlib.suppress(ProcessLookupError):
        os.killpg(process.pid, signal.SIGKILL)
    process.wait()


def cpu_seconds(process):
    """Return the total CPU time of the process group that this process leads."""
    ticks = 0
    for path in pathlib.Path('/proc').glob('[0-9]*/stat'):
        with contextlib.suppress(OSError):
            fields = path.read_text().rsplit(')', 1)[1].split()
            if int(fields[2]) == process.pid:
                ticks += sum(map(int, fields[11:15]))
    return ticks / os.sysconf('SC_CLK_TCK')


@contextlib.contextmanager
def raised_priority():
    """Lower the nice value of this process and its new children, if permitted."""
    before = os.getpriority(os.PRIO_PROCESS, 0)
    with contextlib.suppress(PermissionError):
        os.setpriority(os.PRIO_PROCESS, 0, REALTIME_NICE)
    try:
        yield
    finally:
        os.setpriority(os.PRIO_PROCESS, 0, before)


@contextlib.contextmanager
def single_cpu():
    """Keep this process and its new children on one CPU.

    In virtual time, these processes rarely run concurrently, and waking a process on another CPU is
    slow. Each pytest worker gets a different CPU.
    """
    cpus = sorted(os.sched_getaffinity(0))
    worker = os.environ.get('PYTEST_XDIST_WORKER')
    if worker:
        cpu = cpus[int(worker.removeprefix('gw')) % len(cpus)]
    else:
        cpu = int(pathlib.Path('/proc/self/stat').read_text().rsplit(')', 1)[1].split()[36])
    os.sched_setaffinity(0, [cpu])
    try:
        yield
    finally:
        os.sched_setaffinity(0, cpus)
