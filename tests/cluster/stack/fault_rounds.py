# SPDX-License-Identifier: GPL-2.0-only
"""Rounds of overlapping faults on a cluster in which all nodes write to GFS2.

A round injects a schedule from faults.py, and waits until the cluster has resumed. Throughout:

- No acknowledged write is lost, and no writer gets an error. fsck passes at the end.
- No node is fenced or reboots without a cause; see faults.may_go_down().
- "vcsctl status" on a node names a cause for each request that waits there for five seconds.
- When the faults have ended, all nodes write again without an administrator.
"""

import contextlib
import itertools
import math
import random
import re

from lab.errors import CheckFailed, TimedOut

from . import configuration, faults, gfs2
from .cluster import Cluster
from .ledger import Ledger
from .machine import Machine

NEEDS = {**gfs2.NEEDS, 'hosts': 4, 'links': 2, 'persistent': True}

# In real time, a busy build machine can starve a host for seconds. The failure timeout, and with it
# the following times and those of the faults, are then longer by this factor.
REAL_TIME_SCALE = 5
WRITE_PAUSE = 1
REPORT_LIMIT = 5
# After the cause of a stall has gone, the requests may need this long to complete.
CATCH_UP = 1
# The grace period after an outage can last 63 seconds.
RESUME_LIMIT = 100
# How long a fault waits for its moment in a recovery. After that, it begins anyway.
MOMENT_LIMIT = 6

FENCE_CONF = '[default]\nagent = /usr/sbin/fence_lab\ntimeout = {timeout}\nretry_delay = 1\n'


class Stalled(CheckFailed):
    """A stall was not reported, or has not ended."""


class Site:
    """The cluster and its checks. The hosts must be up, and have no modules loaded."""

    def __init__(self, lab):
        self.lab = lab
        self.scale = 1 if lab.mode == 'virtual' else REAL_TIME_SCALE
        self.cman = lab.provider.PROVIDER == 'cman'
        self.cluster = Cluster(lab, wait_for_all=False,
                               detection='test' if self.scale == 1 else 'slow')
        self.filesystem = gfs2.Gfs2(self.cluster)
        self.ledger = Ledger(lab, WRITE_PAUSE * self.scale)
        self.schedule = []
        self.unreported = []
        self._losses = {}
        self._last_down = -math.inf

        self._configure()
        self.filesystem.mkfs(len(lab.nodeids), '-r 32')
        self.machines = {node.nodeid: Machine(node, self.ledger, self._verify_recovery)
                         for node in self.cluster}
        lab.events.listeners.append(self._check_cause_of_failure)
        self._wait_resumed()
        for machine in self.machines.values():
            lab.loop.spawn(lambda machine=machine: self._check_stall_reports(machine))

    def _configure(self):
        lab = self.lab
        files = {configuration.CONF: '[cluster]\nprovider = userbridge\n'}
        if self.cman:
            files = configuration.create(
                lab, setting=f'heartbeat = {100 * self.scale}\\ndead_threshold = 10')
        files[configuration.FENCE_CONF] = FENCE_CONF.format(timeout=5 * self.scale) + ''.join(
            f'[node {nodeid}]\nplug = {nodeid}\n' for nodeid in lab.nodeids)
        for host in lab.hosts.values():
            configuration.install(host, files)
        lab.run_on_all('exec sync')

    # For the faults, whose times are in multiples of the failure timeout

    def now(self):
        return self.lab.now() / self.scale

    def sleep(self, seconds):
        self.lab.sleep(seconds * self.scale)

    @contextlib.contextmanager
    def losing(self, shares):
        """Lose frames, in addition to other losses: {(sender, receiver, link): share}."""
        def apply():
            for link in faults.LINKS:
                self.lab.network.set_loss(
                    {pair: max((each.get((*pair, link), 0) for each in self._losses.values()),
                               default=0)
                     for pair in itertools.permutations(self.lab.nodeids, 2)}, link)

        self._losses[id(shares)] = shares
        apply()
        yield
        del self._losses[id(shares)]
        apply()

    # Rounds

    def draw_schedule(self, seed, number):
        """Return the schedule of a round. It does not depend on what earlier rounds have done."""
        return faults.draw_schedule(random.Random(f'{seed} {number}'), self.lab.nodeids,
                                    sorted(self.machines[1].daemons), self.cman, 1000 * self.scale)

    def run_round(self, schedule, name='round'):
        lab = self.lab
        print(lab.events.add(0, 'lab', f'{name}: {schedule}'), flush=True)
        self.schedule = schedule
        since = lab.cursor()
        tasks = [lab.loop.spawn(lambda fault=fault: self._inject(fault, since))
                 for fault in schedule]
        self._wait(lambda: all(task.dead for task in tasks), 'a command has not returned')
        self._wait_resumed()
        for command in filter(None, (fault.undo() for fault in schedule)):
            self._undo(command)
        if not self.ledger.verify(lab.hosts[lab.rng.choice(lab.nodeids)]):
            raise CheckFailed('a node has gone down after the cluster had resumed')

    def _inject(self, fault, since):
        lab = self.lab
        if fault.after:
            nodeid = getattr(fault, 'node', None) if fault.after == 'acknowledgment' else None
            with contextlib.suppress(TimedOut):
                lab.wait_for(faults.MOMENTS[fault.after], nodeid, since=since,
                             timeout=MOMENT_LIMIT * self.scale)
        self.sleep(fault.at)
        if fault.blocks and not fault.after:
            self.ledger.hurry()
            self.sleep(lab.rng.uniform(0.001, 0.01))
        host = lab.hosts.get(getattr(fault, 'node', None))
        if host and host.state != 'up':
            print(lab.events.add(0, 'lab', f'skipped: {fault}'))
            return
        print(lab.events.add(0, 'lab', f'begins: {fault}'))
        fault.began, agent = self.now(), host and host.agent
        try:
            fault.inject(self)
        except CheckFailed:
            if not agent or agent.connected:
                raise
        fault.ended = self.now()
        lab.note(f'ends: {fault}')

    def _undo(self, command):
        """Repeat the command for a while, because a killed vcs@.service restarts only slowly."""
        host = self.lab.hosts[self.lab.rng.choice(self.lab.nodeids)]
        self.lab.poll(lambda: not host.spawn(f'exec vcsctl {command}', 'admin').wait(120), 30,
                      f'"vcsctl {command}" to succeed on {host.name}')

    def finish(self):
        assert self.ledger.verify(self.lab.hosts[1], everything=True, timeout=60 * self.scale)
        for machine in self.machines.values():
            machine.keep_mounted = False
        self.lab.loop.notify()
        self._wait(lambda: all(machine.unmounted for machine in self.machines.values()),
                   'a node cannot unmount')
        self.filesystem.fsck()
        if self.unreported:
            raise Stalled('\n'.join(self.unreported))

    # Checks

    def _verify_recovery(self):
        """Called before a node that has booted mounts, which would hide a missed journal replay."""
        peers = [machine.host for machine in self.machines.values() if machine.writing]
        if peers:
            self.ledger.verify(self.lab.rng.choice(peers), timeout=math.inf)

    def _check_cause_of_failure(self, event):
        if event.source != 'lab' or event.text not in ('killed', 'exit'):
            return
        machine = self.machines[event.nodeid]
        self._last_down = self.now()
        print(event)
        # A fence that is still pending can hit the next boot, but only until the node has mounted.
        since = machine.boot_time / self.scale if machine.has_mounted else -math.inf
        if not faults.may_go_down(event.nodeid, since, self.now(), self.lab.nodeids, self.schedule,
                                  tie_breaker=self.cman):
            how = 'has rebooted' if event.text == 'exit' else 'was fenced'
            self.lab.loop.fail(f'{machine.host.name} {how} without a cause')

    def _check_stall_reports(self, machine):
        def long_stall():
            """A further fault can prolong a stall, and has five seconds to be reported itself."""
            time, name = machine.oldest_request()
            times = [time / self.scale, *(fault.began for fault in self.schedule
                                          if fault.blocks and fault.began < math.inf)]
            times += [fault.ended for fault in self.schedule if fault.began < math.inf
                      and isinstance(fault, faults.Pause) and fault.node == machine.node.nodeid]
            late = machine.host.state == 'up' and self.now() >= max(times) + REPORT_LIMIT
            return late and (max(times), time, name)

        while True:
            self.sleep(0.25)
            if not (stall := long_stall()):
                continue
            job = machine.host.start('exec vcsctl status lab')
            with contextlib.suppress(CheckFailed):
                job.wait(REPORT_LIMIT * self.scale)
            asked = self.lab.now()
            self.sleep(CATCH_UP)
            if cause := re.search(r'^ +waiting for +(?!nothing)([\w:-]+)', job.text(), re.M):
                self.lab.note(f'{machine.host.name} reports {cause[1]}')
                self.sleep(1)
            elif long_stall() == stall:
                self.unreported.append(f'unreported stall: at {asked:.1f}, {stall[2]} had waited '
                                       f'for {asked - stall[1]:.1f} s on {machine.host.name}:\n'
                                       f'{job.text()}')
                print(self.lab.events.add(0, 'lab', self.unreported[-1].splitlines()[0]))
                self.lab.wait_until(lambda: long_stall() != stall, math.inf)

    def _wait(self, condition, failure):
        deadline = self.now() + RESUME_LIMIT * self.lab.loop.patience
        self.lab.wait_until(lambda: condition() or self.now() >= deadline, math.inf)
        if condition():
            return
        lines = [f'the cluster has not resumed: {failure}']
        for machine in self.machines.values():
            lines.append(f'--- {machine.host.name} is {machine.host.state}; oldest request: '
                         f'{machine.oldest_request()}')
            with contextlib.suppress(CheckFailed):
                lines.append(machine.host.try_run('vcsctl status lab; vcsctl listener list', 10)[1])
        raise Stalled('\n'.join(lines))

    def _wait_resumed(self):
        """Wait for each kind of write on all nodes, after the time that an eviction can take."""
        def all_write():
            start = (max(repaired, self._last_down) + 2) * self.scale
            return all(machine.wrote_after(start) for machine in self.machines.values())

        repaired = self.now()
        self._wait(all_write, f'not all nodes write {RESUME_LIMIT * self.scale} s after the faults')
