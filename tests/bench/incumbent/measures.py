# SPDX-License-Identifier: GPL-2.0-only
"""What is measured, of a cluster in guests that have just started. Each function returns what
one run found: seconds, unless the name says what."""

import time

from cluster import Cluster
from cluster.filesystems import Filesystems, journal_of_readme
import loads

VICTIM = 3
SURVIVORS = (1, 2)
SENT = 'cat /sys/class/net/eth0/statistics/tx_bytes'
# Seconds.
SETTLE, IDLE, WRITE = 3, 30, 10


def fresh(lab, side, detection):
    """New guests, in which the side's nodes are ready to join."""
    for guest in lab.guests.values():
        if guest.state != 'off':
            guest.kill()
    lab.start()
    lab.begin()
    for guest in lab.guests.values():
        guest.allow('')
    cluster = Cluster(lab, node_class=side, detection=detection)
    cluster.prepare()
    return cluster


def told(cluster, numbers, members, since):
    """When the last of these nodes was told of a view with so many; None: not yet."""
    times = {}
    for event in cluster.lab.events.events[since:]:
        if event.guest in numbers and \
           cluster[event.guest].members(event) == members:
            times.setdefault(event.guest, event.time)
    return max(times.values()) if len(times) == len(numbers) else None


def wait_told(cluster, numbers, members, since):
    return cluster.lab.until(lambda: told(cluster, numbers, members, since), 120,
                             f'{members} members')


def timed(cluster, deed, numbers, members):
    """Seconds from the deed until the last of these nodes knows of so many members."""
    since, began = cluster.lab.cursor(), time.monotonic()
    deed()
    return wait_told(cluster, numbers, members, since) - began


def form(cluster):
    return timed(cluster, lambda: [node.enter() for node in cluster.nodes.values()],
                 cluster.numbers, len(cluster.numbers))


def death(lab, side, detection, count=1):
    """A cluster forms; a node leaves and is back; it dies while it writes to @count GFS2."""
    cluster = fresh(lab, side, detection)
    found = {'form': form(cluster)}
    found['leave'] = timed(cluster, lambda: cluster[VICTIM].go().wait(), SURVIVORS, 2)
    found['join'] = timed(cluster, cluster[VICTIM].enter, cluster.numbers, 3)
    cluster.at_once(lambda node: node.start_dlmd())
    filesystems = Filesystems(cluster, count, journal_of_readme())
    filesystems.make()
    filesystems.mount()
    pause = 20 * count
    filesystems.write(VICTIM, pause)
    lab.until(lambda: all(len(filesystems.safe(number, VICTIM)) >= 10
                          for number in filesystems.all), 120, 'the victim to write')

    since, died = lab.cursor(), time.monotonic()
    lab.guests[VICTIM].kill()
    for node in SURVIVORS:
        filesystems.write(node, pause)

    def last(choose):
        """Of the filesystems."""
        times = [[filesystems.first(number, node, since) for node in SURVIVORS]
                 for number in filesystems.all]
        return max(map(choose, times)) - died

    lab.until(lambda: all(filesystems.first(number, node, since)
                          for number in filesystems.all for node in SURVIVORS),
              180, 'the survivors to write')
    found['view'] = wait_told(cluster, SURVIVORS, 2, since) - died
    found['fence'] = lab.wait_for(f'^off {VICTIM} answered ok', source='power',
                                  since=since).time - died
    found['write'] = last(min)
    found['write on all'] = last(max)
    filesystems.check(VICTIM, SURVIVORS[0])
    return found


def starved(lab, side, detection, name):
    """Is a healthy node removed whose processes get nothing?"""
    cluster = fresh(lab, side, detection)
    watcher, other, *_, victim = cluster.numbers
    loads.prepare(lab.guests[victim])
    form(cluster)
    since = lab.cursor()
    loads.put(cluster, name, victim, other)
    return {'load': name, 'removed': any(
        event.guest == watcher and cluster[watcher].lost(event, victim)
        for event in lab.events.events[since:])}


def use(lab, side, detection):
    """All nodes mount a GFS2, each writes lines to a file of its own, and all unmount."""
    cluster = fresh(lab, side, detection)
    form(cluster)
    cluster.at_once(lambda node: node.start_dlmd())
    filesystems = Filesystems(cluster, 1)
    filesystems.make()
    began = time.monotonic()
    filesystems.mount()
    found = {'mount': time.monotonic() - began}
    lines = cluster.at_once(lambda node: node.guest.run(
        f'timeout {WRITE} /run/lines /mnt/1/{node.number} x 0 >/run/safe; wc -l </run/safe'))
    found['lines'] = sum(int(text.split()[-1]) for text in lines) / WRITE
    began = time.monotonic()
    # Beside dlm_controld it may take the three minutes that the DLM waits for the others' goodbyes.
    cluster.at_once(lambda node: node.guest.run('umount /mnt/1', 240))
    found['unmount'] = time.monotonic() - began
    return found


def idle(lab, side, detection):
    """What the membership of an idle node costs: bytes a second that it sends, and the share of
    one of the host's processors, in %, that its emulator takes for it."""
    cluster = fresh(lab, side, detection)
    _, before = _load(lab)
    form(cluster)
    sent, busy = _load(lab)
    return {'bytes': sent, 'processor': busy - before}


def _load(lab):
    """The same of a node, whatever runs in it."""
    def sample():
        return sum(int(guest.run(SENT)) for guest in lab.guests.values()), sum(
            # As clock_getcpuclockid(3) has the clock of a process.
            time.clock_gettime((~guest.qemu.pid << 3) | 2)
            for guest in lab.guests.values())

    time.sleep(SETTLE)
    sent, busy = sample()
    time.sleep(IDLE)
    now_sent, now_busy = sample()
    each = IDLE * len(lab.nodes)
    return (now_sent - sent) / each, 100 * (now_busy - busy) / each
