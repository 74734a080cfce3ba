# SPDX-License-Identifier: GPL-2.0-only
"""Interactive shells in the hosts of a lab, for tests/cluster/shell."""

import contextlib
import select
import socket
import sys
import time

# The busybox shell has line editing, but needs an alias to run the real ip instead of its applet.
SHELL = '''echo 'alias ip=/usr/sbin/ip; PS1="\\h# "' >/run/profile
cd /root
while :; do ENV=/run/profile setsid -c {shell} -i <>{device} >&0 2>&1; done'''
POLL_SECONDS = 0.05


class Relay:
    """Connects a host's terminal to the client that most recently connected to its socket."""

    def __init__(self, host):
        self._loop = host.lab.loop
        self._host = host
        self._client = None
        self._listener = socket.socket(socket.AF_UNIX)
        self._listener.bind(f'{host.lab.directory}/{host.name}.shell')
        self._listener.listen()
        self._loop.watch(self._listener, self._accept)
        self._loop.watch(host.terminal, lambda: self._copy(host.terminal, self._client))
        host.start(SHELL.format(shell='bash' if host.lab.needs.debian else 'ash',
                                device=host.TERMINAL))

    def _accept(self):
        client = self._client = self._listener.accept()[0]
        self._loop.watch(client, lambda: self._copy(client, self._host.terminal))

    def _copy(self, source, target):
        data = b''
        with contextlib.suppress(OSError):
            data = source.recv(4096)
            if target:
                target.sendall(data)
                self._host.wake()
        if not data:
            self._loop.unwatch(source)


def serve(lab):
    """Keep a lab running at real-time pace until ^C, or until its terminal is gone."""
    for host in lab.running_hosts():
        Relay(host)
    print('The hosts stay up until ^C. For a shell on node 1, run this in another\n'
          'terminal: tests/cluster/shell 1', flush=True)
    hangup = select.poll()
    hangup.register(sys.stdout, 0)
    with contextlib.suppress(KeyboardInterrupt):
        while not hangup.poll(0):
            end = time.monotonic() + POLL_SECONDS
            with contextlib.suppress(AssertionError):
                lab.sleep(POLL_SECONDS)
            time.sleep(max(0, end - time.monotonic()))
