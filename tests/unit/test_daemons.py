# SPDX-License-Identifier: GPL-2.0-only
"""Tests that need no kernel module: the daemons' arguments, signals and use of systemd."""

import contextlib
import os
import pathlib
import signal
import socket
import subprocess
import sys

import pytest

pytestmark = pytest.mark.quick

FENCE_CONF = '[default]\nagent=/bin/true\n'
PF_MEMALLOC_NOIO = 0x00080000  # from the kernel's linux/sched.h


@contextlib.contextmanager
def run_daemon(*command, stderr=subprocess.PIPE, **env):
    """Run a daemon, which is killed at the end."""
    # Forbid memory locking. With a small nonzero RLIMIT_MEMLOCK, the daemon would lock its memory,
    # and its later allocations would fail.
    with subprocess.Popen(['prlimit', '--memlock=0:', *command], text=True,
                          stderr=stderr, env={**os.environ, **env}) as process:
        try:
            yield process
        finally:
            process.kill()


def bind_datagram_socket(address):
    """An abstract address belongs to a network namespace, so a child creates the socket."""
    ours, theirs = socket.socketpair()
    with ours, theirs:
        subprocess.run([sys.executable, '-c', 'from socket import *; '
                        's = socket(AF_UNIX, SOCK_DGRAM); '
                        'send_fds(socket(fileno=0), [b"."], [s.fileno()])'],
                       stdin=theirs, check=True)
        receiver = socket.socket(fileno=socket.recv_fds(ours, 1, 1)[1][0])
    receiver.bind(address.replace('@', '\0', 1))
    receiver.settimeout(30)
    return receiver


@pytest.mark.parametrize('command, status, message', [
    ('vcs-fenced -h', 0, 'usage: vcs-fenced'),
    ('vcs-fenced --frob', 2, 'usage: vcs-fenced'),
    ('vcs-fenced x', 2, 'unexpected argument'),
    ('vcs-dlmd -h', 0, 'usage: vcs-dlmd'),
    ('vcs-dlmd --frob', 2, 'usage: vcs-dlmd'),
    ('vcs-dlmd', 2, 'expected one cluster name'),
    ('vcs-dlmd one two', 2, 'expected one cluster name'),
    ('vcs-dlmd $(printf %0100d 0)', 2, 'expected one cluster name'),
    ('vcs-dlmd --admit alpha', 2, 'expected one cluster name and one lockspace'),
    ('vcs-pathd -h', 0, 'usage: vcs-pathd'),
    ('vcs-pathd --frob', 2, 'usage: vcs-pathd'),
    ('vcs-pathd x', 2, 'usage: vcs-pathd'),
    ('vcs-watchdogd -h', 0, 'usage: vcs-watchdogd'),
    ('vcs-watchdogd x', 2, 'usage: vcs-watchdogd'),
    ('vcs-guestd -h', 0, 'usage: vcs-guestd'),
    ('vcs-guestd --link eth1', 2, '"eth1": expected 0 to 3\nvcs-guestd: expected one cluster'),
    ('vcs-guestd', 2, 'expected one cluster name'),
    ('vcs-guestd --hook not-listed prepare', 0, ''),
    ('vcs-guestd --hook vcs-guestd-probe prepare', 1, 'vcs-hook-probe-ok'),
    ('vcs-corosyncd -h', 0, 'usage: vcs-corosyncd'),
    ('vcs-corosyncd --frob', 2, 'usage: vcs-corosyncd'),
    ('vcs-corosyncd x', 2, 'unexpected argument'),
    ('vcs-corosyncd -n $(printf %0100d 0)', 2, 'is not a valid cluster name'),
])
def test_command_line_gives_expected_status_and_message(shell, command, status, message):
    assert message in shell(command, status)


def test_fenced_notifies_systemd_of_start_and_stop(tools, write, tmp_path):
    address = f'{tmp_path}/notify'
    with bind_datagram_socket(address) as systemd, run_daemon(
            tools / 'vcs-fenced', '-f', '-c', write('fence.conf', FENCE_CONF),
            NOTIFY_SOCKET=address) as process:
        assert systemd.recv(100) == b'READY=1'
        stat = pathlib.Path(f'/proc/{process.pid}/stat').read_text()
        process.terminate()
        assert systemd.recv(100) == b'STOPPING=1'
        assert process.wait(30) == 0
        # Without CAP_SYS_RESOURCE, PF_MEMALLOC_NOIO cannot be set, and the daemon warns.
        flags = int(stat.rpartition(')')[2].split()[6])
        assert flags & PF_MEMALLOC_NOIO or 'cannot set PR_SET_IO_FLUSHER' in process.stderr.read()


def test_fenced_reloads_on_sighup(tools, write):
    conf = write('fence.conf', FENCE_CONF)
    log, writer = socket.socketpair()
    log.settimeout(30)
    with log, writer, log.makefile() as lines, \
            run_daemon(tools / 'vcs-fenced', '-f', '-c', conf, stderr=writer) as process:
        def reload_and_find_message(message):
            process.send_signal(signal.SIGHUP)
            return any(message in line for line in lines)

        assert any('modprobe vcs' in line for line in lines)
        assert reload_and_find_message(f'{conf}: reloaded')
        conf.write_text(FENCE_CONF + '# comment\ntimeout=never\n')
        assert reload_and_find_message(
            f'{conf}:4: timeout: expected a number from 1 to 3600; this node cannot fence')
        conf.unlink()
        assert reload_and_find_message('No such file or directory; this node cannot fence')
        write('fence.conf', FENCE_CONF).chmod(0o644)
        assert reload_and_find_message('readable by other users')
        process.terminate()
        assert process.wait(30) == 0


def test_fenced_does_not_log_twice_to_the_journal(tools, write, tmp_path):
    journal = write('journal', '')
    stream = f'{journal.stat().st_dev}:{journal.stat().st_ino}'
    with bind_datagram_socket(f'@{tmp_path}') as systemd, journal.open('w') as stderr, run_daemon(
            tools / 'vcs-fenced', '-f', '-c', write('fence.conf', FENCE_CONF), stderr=stderr,
            JOURNAL_STREAM=stream, NOTIFY_SOCKET=f'@{tmp_path}') as process:
        assert systemd.recv(100) == b'READY=1'
        process.terminate()
        assert process.wait(30) == 0
    assert 'modprobe vcs' not in journal.read_text()
