# SPDX-License-Identifier: GPL-2.0-only
"""The network between the hosts, and its faults (programs/switch.c).

Host N has the address 10.77.0.N. With Needs.links=2, it also has 10.88.0.N on a second network card
and a second switch. set_loss(), partition() and block_port() apply all their changes atomically.
"""

import itertools
import math
import socket
import subprocess

from . import process
from .errors import LabError

# The time of day at which virtual time begins, as in switch.c.
EPOCH_NS = 1700000000 * 10**9
CLUSTER_SUBNET = 77


class Network:
    """Controls the switch process. In virtual time, this object is also the event loop's clock."""

    def __init__(self, lab):
        self._lab = lab
        self._now_ns = 0
        self._wake_mask = 0
        wake_fd = lab.loop.selector.fileno()
        self._process = process.start(
            process.BUILD / 'switch', lab.directory, len(lab.nodeids), lab.needs.links, lab.mode,
            wake_fd, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, pass_fds=[wake_fd])
        self.command('seed', lab.seed)

    # Faults

    def set_loss(self, losses, link=None):
        """Drop a fraction of the frames, on one link or all: {(sender, receiver): 0.25, ...}."""
        self.command('loss', *(
            f'{self.port(sender, each)}>{self.port(receiver, each)}={int(share * 1000000)}'
            for (sender, receiver), share in losses.items()
            for each in (range(self._lab.needs.links) if link is None else [link])))

    def partition(self, *sides):
        """Separate groups of hosts: partition([1], [2, 3])."""
        self._lab.note(f'partition {" | ".join(map(str, sides))}')
        self.set_loss({pair: 1 for side, other in itertools.permutations(sides, 2)
                       for pair in itertools.product(side, other)})

    def cut(self, sender, receiver):
        """Drop all frames in one direction."""
        self._lab.note(f'cut {sender} > {receiver}')
        self.set_loss({(sender, receiver): 1})

    def block_port(self, port, *pairs):
        """Block a TCP or UDP port between these (sender, receiver) pairs, by default all.

        Each pair has at most one blocked port; 0 unblocks it.
        """
        self._lab.note(f'block port {port}: {pairs or "all"}')
        self.command('block', *(f'{sender}>{receiver}={port}'
                                for sender, receiver in pairs or self._all_host_pairs()))

    def disconnect(self, nodeid, *subnets):
        """Disconnect a host from these subnets, and reconnect it to all other subnets.

        The subnet 10.X.0.0 is specified as X, from 77 to 84. Powering the host off ends the fault.
        """
        self._lab.note(f'disconnect node{nodeid} from {subnets or "nothing"}')
        self.command('subnets', nodeid,
                     sum(1 << subnet - CLUSTER_SUBNET for subnet in subnets))

    def set_mtu(self, size):
        """Drop larger IP packets without telling their sender."""
        self._lab.note(f'the switch has an MTU of {size}')
        self.command('mtu', size)

    def set_rate(self, mbit):
        """Limit each port to this many Mbit/s in each direction. Only in virtual time."""
        self.command('rate', mbit)

    def heal(self):
        """End all network faults."""
        self._lab.note('heal the network')
        self.command('mtu', 0)
        self.set_loss(dict.fromkeys(self._all_host_pairs(), 0))
        self.command('block', *(f'{a}>{b}=0' for a, b in self._all_host_pairs()))
        for nodeid in self._lab.nodeids:
            self.command('subnets', nodeid, 0)

    def count(self, sender, receiver):
        """Return (passed, dropped): the numbers of frames from sender to receiver so far."""
        return tuple(self.command('count', f'{sender}>{receiver}'))

    def _all_host_pairs(self):
        return itertools.permutations(self._lab.nodeids, 2)

    # Used by the lab, not by tests

    def port(self, nodeid, link):
        """Return the number of a switch port, which is also the last byte of its MAC address."""
        return nodeid + link * len(self._lab.nodeids)

    def connect(self, nodeid, kind):
        """Return a socket for each network card of a host that is about to start."""
        wires = [socket.socket(socket.AF_UNIX, kind) for _ in range(self._lab.needs.links)]
        for link, wire in enumerate(wires):
            wire.connect(f'{self._lab.directory}/port{self.port(nodeid, link)}')
        return wires

    def now(self):
        return self._now_ns / 1e9

    def wake(self, nodeid):
        self._wake_mask |= 1 << nodeid

    def run_until(self, deadline):
        mask, self._wake_mask = self._wake_mask, 0
        self._now_ns, exited = self.command('run', math.ceil(deadline * 1e9) + 1, mask)
        if exited:
            self._lab.hosts[exited].on_process_exit()

    def command(self, *words):
        try:
            print(*words, file=self._process.stdin, flush=True)
        except BrokenPipeError as error:
            raise LabError('the switch has exited') from error
        status, *values = self._process.stdout.readline().split() or ['it has exited']
        if status != 'ok':
            raise LabError(f'the switch failed on "{words[0]}": {status} {" ".join(values)}')
        return [int(value) for value in values]

    def close(self):
        process.kill(self._process)
