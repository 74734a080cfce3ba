# SPDX-License-Identifier: GPL-2.0-only
"""Hosts that look after themselves: they boot, join, mount and write, whatever happens to them."""

import contextlib
import math

from lab.errors import CheckFailed, TimedOut

from . import gfs2

# How long a host stays off, unless a fence agent powers it on.
OFF_SECONDS = 4
# The programs that run on a host: {name: (command, output once ready, RestartSec of its unit)}
DAEMONS = {
    'corosyncd': ('vcs-corosyncd -f', 'serving cluster', 0.2),
    'fenced': ('vcs-fenced -f', 'listening for fence requests', 1),
    'unit': ('vcsctl cluster up --foreground lab', '', 10),
    'dlmd': ('vcs-dlmd -f lab', 'filesystems can be mounted', 1),
}


class Machine:
    """Does for one node what its firmware and systemd would do.

    daemons        {name: job}
    writer         the job of the ledger, while the filesystem is mounted
    keep_mounted   set this to False to have the filesystem unmounted
    boot_time      when the host last came up
    has_mounted    whether it has mounted since then
    """

    def __init__(self, node, ledger, before_mount):
        self.node, self.host, self.lab = node, node.host, node.lab
        self.keep_mounted = True
        self._ledger, self._before_mount = ledger, before_mount
        self._reset()
        self.lab.loop.spawn(self._run)

    def _reset(self):
        self.daemons, self.writer, self._command = {}, None, None
        self.boot_time, self.has_mounted = self.lab.now(), False

    @property
    def writing(self):
        return bool(self.writer and self.writer.running)

    @property
    def unmounted(self):
        return not (self.writer or self._command)

    def wrote_after(self, time):
        return self.writing and all(last > max(time, self.writer.start_time)
                                    for last in self.writer.last_write.values())

    def oldest_request(self):
        """Return (time, name) of the request to GFS2 that has waited longest.

        For a write, the time is the latest at which it can have begun.
        """
        if self._command:
            return self._command
        if not self.writing:
            return math.inf, None
        return min((time + 1.5 * self._ledger.pause, f'the write "{kind}"')
                   for kind, time in self.writer.last_write.items())

    def _run(self):
        host, lab = self.host, self.lab
        while True:
            # QEMU closes the agent's connection some time before its process has exited.
            lab.wait_until(lambda: host.state == 'off' or
                           host.state == 'up' and host.agent.connected, math.inf)
            if host.state == 'off':
                try:
                    lab.wait_until(lambda: host.state != 'off', OFF_SECONDS)
                except TimedOut:
                    host.boot()
                continue
            host.expect_exit()
            self._reset()
            self._until_down(self._start_and_write, host.agent)
            self.writer = self._command = None

    @staticmethod
    def _until_down(function, agent):
        try:
            function(agent)
        except CheckFailed:
            if agent.connected:
                raise

    def _wait(self, agent, condition, timeout=math.inf):
        with contextlib.suppress(TimedOut):
            self.lab.wait_until(lambda: not agent.connected or condition(), timeout)
        if not agent.connected:
            raise CheckFailed(f'{self.host.name} is down')

    def _start_daemon(self, agent, name):
        command, ready, delay = DAEMONS[name]

        def keep_running(agent):
            while True:
                job = self.daemons[name] = agent.start(f'exec {command}', name)
                self.lab.loop.notify()
                job.wait(math.inf)
                self._wait(agent, lambda: False, delay)

        self.lab.loop.spawn(lambda: self._until_down(keep_running, agent))
        self._wait(agent, lambda: name in self.daemons and ready in self.daemons[name].text())

    def _repeat_until_success(self, agent, name, command):
        while True:
            self._command = self.lab.now(), name
            if not agent.start(command, name).wait(math.inf):
                self._command = None
                return
            self._command = math.inf, name
            self._wait(agent, lambda: False, 0.5)

    def _start_and_write(self, agent):
        self.node.load_modules()
        gfs2.load_modules(self.host)
        self._start_daemon(agent, 'fenced')
        if self.node.PROVIDER == 'userbridge':
            self.node.start_corosync()
            self._start_daemon(agent, 'corosyncd')
        self._start_daemon(agent, 'unit')
        agent.start('until read -r state </sys/cluster/lab/state && [ $state = member ]; '
                    f'do sleep 0.5; done; exec mkdir -p {gfs2.MOUNT_POINT}').result(math.inf)
        self._start_daemon(agent, 'dlmd')
        self._before_mount()
        while True:
            self._wait(agent, lambda: self.keep_mounted)
            self._repeat_until_success(
                agent, 'mount', f'exec mount -t gfs2 -o noatime /dev/shared {gfs2.MOUNT_POINT}')
            self.has_mounted = True
            self.writer = self._ledger.start_writer(self.host)
            self._wait(agent, lambda: not self.keep_mounted)
            self.writer.kill()
            self._repeat_until_success(agent, 'umount', f'exec umount {gfs2.MOUNT_POINT}')
            self.writer = None
            self.lab.loop.notify()
