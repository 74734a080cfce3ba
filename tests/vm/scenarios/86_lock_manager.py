# SPDX-License-Identifier: GPL-2.0-only
"""A lock manager that stands on messages alone (samples/klock), under random kills.
The log of the disk server says whether two nodes ever had one lock."""

import os

from cluster import Cluster
from vmlib import nbdlog
from vmlib.errors import TestFailure
from vmlib.paths import BUILD

ROUNDS = int(os.environ.get('ROUNDS', '6'))
WAYS = ('kill', 'kill', 'partition', 'unload')


def begin(node):
    """Its program writes."""
    since = node.lab.cursor()
    node.guest.put('/tmp/locker', (BUILD / 'locker').read_bytes(), 0o700)
    node.guest.run(f'modprobe klock cluster={node.cluster.name}')
    job = node.guest.spawn('exec /tmp/locker', 'locker')
    writes(node, since)
    return job


def writes(node, since):
    node.lab.wait_for(r'^\d+$', node.number, 'locker', since, 60)


def end(node, job):
    job.kill(9)
    job.wait()
    node.guest.unload('klock')


def one_round(lab, cluster, jobs, victim, way):
    rest = [number for number in cluster.numbers if number != victim]
    since = lab.cursor()
    if way == 'unload':
        end(cluster[victim], jobs[victim])
    else:
        if way == 'kill':
            lab.guests[victim].kill()
        else:
            lab.net.partition([victim], rest)
        cluster.wait_fenced(victim, since)
        lab.net.heal()
    since = lab.cursor()
    for number in rest:
        writes(cluster[number], since)
    if way != 'unload':
        cluster.back(victim, mount=False)
    jobs[victim] = begin(cluster[victim])


def judge(lab):
    """Each write has the number after that of the one before."""
    last, writer, count = 0, 0, {}
    for record in nbdlog.read(lab.disk.log_path):
        if record.type != nbdlog.WRITE or record.offset:
            continue
        number = int.from_bytes(record.data[:8], 'little')
        if number != last + 1:
            raise TestFailure(f'node {record.guest} wrote {number} after '
                              f'node {writer} had written {last}')
        last, writer = number, record.guest
        count[writer] = count.get(writer, 0) + 1
    if len(count) < len(lab.nodes):
        raise TestFailure(f'not all have written: {count}')
    lab.say(f'{last} writes under the lock, by node: {count}')


def run(lab):
    cluster = Cluster(lab)
    cluster.prepare()
    cluster.join()
    cluster.wait_members(cluster.numbers)
    jobs = {node.number: begin(node) for node in cluster.nodes.values()}
    for _ in range(ROUNDS):
        victim, way = lab.rng.choice(lab.nodes), lab.rng.choice(WAYS)
        lab.say(f'{way} {victim}')
        one_round(lab, cluster, jobs, victim, way)
        judge(lab)
    for node in cluster.nodes.values():
        end(node, jobs[node.number])
    cluster.leave(*cluster.numbers)
