# SPDX-License-Identifier: GPL-2.0-only
"""Faults that can overlap, random schedules of them, and the nodes that they may cost.

A schedule is a list of faults. Its printed form is Python, so a test can repeat it. Times are in
multiples of cman's failure timeout, which is one second in virtual time.
"""

import contextlib
import dataclasses
import itertools
import math
import signal

from lab.errors import TimedOut

from .gfs2 import DLM_PORT

LINKS = 0, 1
# A silence up to this long must not cost a node its membership.
TOLERATED_SILENCE = 0.6
STEP = 0.05
# Events that a fault can wait for. An acknowledgment is that of the fault's own node.
MOMENTS = {
    'fence': r'^off \d+ replied',
    'lock recovery': r'dlm_recover \d+$',
    'replay': r'jid=\d+: ',
    'mount': 'Trying to join cluster',
    'acknowledgment': r'^own \d+$',
}


@dataclasses.dataclass(kw_only=True)
class Fault:
    """A fault begins at a time after the start of its round, or after the next of some MOMENTS.

    The faults of a single host have the field node, and are skipped if that host is not up.
    """

    at: float = 0
    after: str = None
    seconds: float = 0

    began = ended = math.inf
    # Whether the fault can block a writer.
    blocks = True
    # Whether no frame at all passes its links.
    total = True

    @property
    def lingers(self):
        """How long the links may stay silent after the repair, because of ARP and link probes."""
        return 1.5 if self.seconds > TOLERATED_SILENCE else 0.1

    def __repr__(self):
        fields = sorted(dataclasses.fields(self), key=lambda field: field.kw_only)
        return f'{type(self).__name__}(' + ', '.join(
            f'{field.name}={getattr(self, field.name)!r}' for field in fields
            if getattr(self, field.name) != field.default) + ')'

    def inject(self, site):
        """Cause the fault, and repair it."""
        raise NotImplementedError

    def paths(self, nodeids):
        """Return each (sender, receiver, link) that loses frames."""
        return set()

    def victim(self):
        """Return the node that cannot survive this fault, if any."""

    def undo(self):
        """Return a vcsctl command that must succeed once the cluster has resumed, if any."""


def fault(cls):
    return dataclasses.dataclass(cls, repr=False)


def paths_between(senders, receivers, links=LINKS, both_ways=True):
    paths = {path for path in itertools.product(senders, receivers, links) if path[0] != path[1]}
    return paths | {(b, a, link) for a, b, link in paths if both_ways}


@fault
class Kill(Fault):
    node: int

    def inject(self, site):
        site.lab.hosts[self.node].kill()

    def victim(self):
        return self.node


@fault
class Pause(Fault):
    node: int
    clock_runs: bool = True
    keep_frames: bool = False
    lingers = 0.1

    def inject(self, site):
        host = site.lab.hosts[self.node]
        agent = host.agent
        host.pause(self.clock_runs or site.lab.mode == 'realtime', self.keep_frames)
        site.sleep(self.seconds)
        if agent.connected:
            host.resume()

    def paths(self, nodeids):
        return paths_between([self.node], nodeids)


@fault
class Cut(Fault):
    """Lose a share of the frames between two sets of nodes; with flap, only every other period."""

    senders: list
    receivers: list
    links: tuple = LINKS
    both_ways: bool = True
    share: float = 1
    flap: float = 0

    @property
    def total(self):
        return self.share == 1 and not self.flap

    def inject(self, site):
        periods = math.ceil(self.seconds / self.flap / 2) if self.flap else 1
        for _ in range(periods):
            with site.losing(dict.fromkeys(self.paths(site.lab.nodeids), self.share)):
                site.sleep(self.flap or self.seconds)
            site.sleep(self.flap)

    def paths(self, nodeids):
        return paths_between(self.senders, self.receivers, self.links, self.both_ways)


@fault
class Ifdown(Fault):
    node: int
    link: int

    def inject(self, site):
        host, device = site.lab.hosts[self.node], f'dev eth{self.link}'
        agent = host.agent
        host.run(f'ip address flush {device}; exec ip link set {device} down')
        site.sleep(self.seconds)
        agent.start(f'ip address replace {host.addresses[self.link]}/24 {device}; '
                    f'exec ip link set {device} up').result()

    def paths(self, nodeids):
        return paths_between([self.node], nodeids, [self.link])


@fault
class BlockDlm(Fault):
    """A firewall drops the lock traffic in one direction, and lets the heartbeats pass."""

    sender: int
    receiver: int

    def inject(self, site):
        site.lab.network.block_port(DLM_PORT, (self.sender, self.receiver))
        site.sleep(self.seconds)
        site.lab.network.block_port(0, (self.sender, self.receiver))


@fault
class DiskStall(Fault):
    node: int

    def inject(self, site):
        site.lab.disk.hold(self.node)
        site.sleep(self.seconds)
        site.lab.disk.release(self.node)


@fault
class BrokenAgent(Fault):
    mode: str
    blocks = False

    def inject(self, site):
        site.lab.power.set_mode(self.mode)
        site.sleep(self.seconds)
        site.lab.power.set_mode('normal')


@fault
class Signal(Fault):
    """Kill or reload a daemon of a node that has mounted. Its machine restarts it."""

    node: int
    daemon: str
    name: str = 'SIGKILL'

    @property
    def blocks(self):
        return self.daemon == 'corosyncd'

    def inject(self, site):
        machine = site.machines[self.node]
        if machine.writing:
            machine.daemons[self.daemon].kill(signal.Signals[self.name])


@fault
class Remount(Fault):
    node: int

    def inject(self, site):
        machine = site.machines[self.node]
        machine.keep_mounted = False
        site.lab.loop.notify()
        site.sleep(self.seconds)
        machine.keep_mounted = True


@fault
class Command(Fault):
    """An administrator runs vcsctl. The command may fail, because of the other faults."""

    node: int
    blocks = False

    def command(self):
        raise NotImplementedError

    def inject(self, site):
        host = site.lab.hosts[self.node]
        return not host.spawn(f'exec vcsctl {self.command()}', 'admin').wait(math.inf)


@fault
class Fence(Command):
    target: int
    blocks = True

    def command(self):
        return f'fence node lab {self.target} --yes'

    def inject(self, site):
        """The command only requests the fence, and the request can be lost with its node."""
        agent = site.lab.hosts[self.target].agent
        if super().inject(site):
            with contextlib.suppress(TimedOut):
                site.lab.wait_until(lambda: not agent.connected, 30 * site.scale)

    def victim(self):
        return self.target


@fault
class SetVotes(Command):
    target: int
    votes: int

    def command(self):
        return f'node set lab node{self.target} votes={self.votes}'

    def undo(self):
        return f'node set lab node{self.target} votes=1'


@fault
class RaiseTimeout(Command):
    ms: int

    def command(self):
        return f'cluster set lab failure_timeout={self.ms}'

    def undo(self):
        return 'cluster set lab failure_timeout=default'


@fault
class RotateKey(Command):
    def command(self):
        return 'key rotate lab'

    undo = command


@fault
class RemoveLink(Command):
    nodeids: list
    lingers = math.inf
    total = False

    def command(self):
        return 'link remove lab 1'

    def undo(self):
        return 'link add lab ' + ' '.join(f'node{n}=10.88.0.{n}' for n in self.nodeids)

    def paths(self, nodeids):
        return paths_between(nodeids, nodeids, [1])


def draw_schedule(rng, nodeids, daemons, changes, timeout_ms):
    """Return four to six faults. In one schedule of four, none of them alone may cost a node.

    daemons are the names of those that run, and changes is whether vcsctl can change the nodelist.
    """
    def one(*choices):
        return rng.choice(choices)

    def draw(harmful):
        a, b, *others = rng.sample(nodeids, len(nodeids))
        link, seconds = one(0, 0, 1), one(0.3, 2, 4, 8)
        silence = {'seconds': one(0.9, 1.2, 2, 4, 8)}
        pause = {'clock_runs': one(True, False), 'keep_frames': one(True, False)}
        # (weight, fault)
        choices = [
            (6, Kill(a)),
            (2, Cut([a], [b, *others], **silence)),
            (2, Cut([a, b], others, **silence)),
            (1, Cut([a], [b], both_ways=one(True, False), **silence)),
            (1, Cut(*rng.sample([[a], [b, *others]], 2), both_ways=False, **silence)),
            (3, Pause(a, **pause, **silence)),
            (1, Fence(a, b)),
        ] if harmful else [
            (2, Cut([a], nodeids, (link,), both_ways=one(True, False), seconds=seconds)),
            (1, Cut(nodeids, nodeids, (link,), seconds=seconds)),
            (1, Cut([a], nodeids, (link,), share=0.25, seconds=seconds)),
            (1, Cut([a], nodeids, (link,), flap=one(0.1, 0.4), seconds=seconds)),
            (1, Ifdown(a, link, seconds=seconds)),
            (1, Cut(nodeids, nodeids, **silence)),
            (2, Pause(a, **pause, seconds=one(0.1, 0.3, 0.45))),
            (1, BlockDlm(a, b, seconds=one(0.3, 2, 4))),
            (3, DiskStall(a, seconds=seconds)),
            (3, BrokenAgent(one('failing', 'hanging', 'crash'), seconds=one(3, 9))),
            (3, Signal(a, one(*daemons))),
            (1, Signal(a, 'dlmd', 'SIGHUP')),
            (3, Remount(a, seconds=one(0.1, 1, 3))),
            (4 * changes, one(SetVotes(a, one(a, b), one(0, 2)), RotateKey(a),
                              RaiseTimeout(a, timeout_ms * 2), RemoveLink(a, nodeids))),
        ]
        weights, faults = zip(*choices)
        return rng.choices(faults, weights)[0]

    harmful = one(0, 1, 1, 2)
    schedule = [draw(index < harmful) for index in range(rng.randint(4, 6))]
    for index, each in enumerate(schedule):
        if index and harmful and rng.random() < 0.35:
            each.after, each.at = one(*MOMENTS), round(one(0.003, 0.03, 0.3) * rng.random(), 4)
        else:
            each.at = round(rng.uniform(0, 3), 2)
    return sorted(schedule, key=lambda each: (bool(each.after), each.at))


def may_have_quorum(nodes, nodeids, faults, tie_breaker):
    """Return whether a set of nodes has quorum, with or without each change of votes."""
    changes = [each for each in faults if isinstance(each, SetVotes)]
    for counts in itertools.product(*({1, *(each.votes for each in changes if each.target == n)}
                                      for n in nodeids)):
        votes = dict(zip(nodeids, counts))
        surplus = 2 * sum(votes[n] for n in nodes) - sum(counts)
        lowest = min((n for n in nodeids if votes[n]), default=None)
        if surplus > 0 or (surplus == 0 and tie_breaker and lowest in nodes):
            return True
    return False


def may_go_down(node, since, until, nodeids, faults, tie_breaker):
    """Return whether something between two times justifies a fence or a reboot of a node.

    That is a fault of which the node is the victim, or a silence on all links between the node and
    a member of a side that has quorum without it. A side is a set of nodes that are connected.
    """
    if any(each.victim() == node and each.began <= until and each.ended >= since
           for each in faults):
        return True
    faults = [each for each in faults if each.began <= until]
    paths = [(each, each.paths(nodeids)) for each in faults]

    def lossy(condition):
        return set().union(*(lost for each, lost in paths if condition(each)))

    def on_all_links(lost):
        return {(a, b) for a, b, _ in lost if all((a, b, link) in lost for link in LINKS)}

    silent_since = {}
    time = min((each.began for each in faults), default=math.inf)
    while (time := time + STEP) <= until:
        silent = on_all_links(lossy(lambda each: each.began <= time <= each.ended + each.lingers))
        silent_since = {pair: silent_since.get(pair, time) for pair in silent}
        unrepaired = {(a, b) for a, b, _ in lossy(lambda each: each.began <= time <= each.ended)}
        severed = on_all_links(lossy(lambda each: each.total and each.began <= time <= each.ended))
        # A side that has just been severed does not know that yet. It may propose a removal, and
        # a proposal cannot be withdrawn.
        noticed = {pair for pair in silent if time >= silent_since[pair] + TOLERATED_SILENCE - STEP}
        severed &= noticed
        for pair in noticed & unrepaired:
            if node not in pair or time < since:
                continue
            side = set(pair) - {node}
            for _ in nodeids:
                side |= {b for a in side for b in nodeids
                         if b != node and not {(a, b), (b, a)} & severed}
            if may_have_quorum(side, nodeids, faults, tie_breaker):
                return True
    return False
