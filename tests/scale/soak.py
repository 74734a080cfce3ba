# SPDX-License-Identifier: GPL-2.0-only
"""Five nodes write to ten filesystems in virtual time. They die at random and come back, and no safe
line may be lost."""

import random
import re

from vmlib.errors import TestFailure
from filesystems import Filesystems
from lab import Lab

NODES = 5
COUNT = 10
PAUSE_MS = 1000
LINES = 500			# more than a node writes in a life of the filesystems
# Then the second death is noticed while the others recover from the first, or just after that.
SECOND_DEATH = 0, 0.5


class Soak:
    def __init__(self, lab, seed, filesystems, pause_ms=PAUSE_MS, lines=LINES):
        self.lab = lab
        self.boots = 0
        self.rng = random.Random(seed)
        self.filesystems = filesystems
        self.pause_ms, self.lines = pause_ms, lines

    def _safe(self):
        """(node, filesystem, number of the line)"""
        return {(said.node, *map(int, said.words[1:]))
                for said in self.lab.said if said.words[0] == 'safe'}

    def come(self, *numbers):
        self.filesystems.join(*numbers)
        self.filesystems.mount(*numbers)
        # Each boot has numbers of its own, and so makes new files.
        self.boots += 1
        first = f'$((({self.boots} * {NODES} + NODE) * {self.lines}))'
        self.filesystems.prepare_writers(numbers, first, self.lines, self.pause_ms, shared=True)
        self.filesystems.go(*numbers)
        self.filesystems.await_lines(numbers, len(self.lab.said))

    def die(self):
        """One node, or two. Returns them when the others write again."""
        victims = self.rng.sample(self.lab.numbers, self.rng.choice((1, 2)))
        since = len(self.lab.said)
        for victim in victims:
            self.lab.sleep(self.rng.uniform(*SECOND_DEATH))
            self.lab.kill(victim)
        self.lab.collect(victims, lambda said: said.words[0] == 'fence' and int(said.words[1]),
                         since, 'fences')
        self.filesystems.await_lines(self.lab.nodes, len(self.lab.said))
        return victims

    def check(self):
        """Returns how many lines were safe."""
        safe, reader = self._safe(), self.rng.choice(self.lab.hosts())
        self.lab.run(self.lab.hosts(), 'killall writers')
        for number in self.filesystems.numbers:
            for files in 'lines', '[0-9]*':
                text = self.lab.read([reader], f'cd /mnt/{number}; cat {files}')[reader]
                found = {(int(node), number, int(line))
                         for node, line in re.findall(r'(\d+) +(\d+)\n', text)}
                if lost := sorted(line for line in safe - found if line[1] == number):
                    raise TestFailure(f'node {reader} does not find in "{files}" what was safe '
                                      f'(node, filesystem, line): {lost[:20]}')
        self.lab.check()
        return len(safe)


def run(seed, deaths):
    """At least so many, in one life of the filesystems."""
    with Lab(NODES, 200, virtual=True) as lab:
        soak, died = Soak(lab, seed, Filesystems(lab, COUNT, journal=8)), 0
        victims = lab.numbers
        while died < deaths:
            soak.come(*victims)
            victims = soak.die()
            died += len(victims)
            print(f'scale: seed {seed}: the others write without {victims}', flush=True)
        print(f'scale: seed {seed}: {died} deaths; all {soak.check()} safe lines are there',
              flush=True)
