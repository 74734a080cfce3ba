# SPDX-License-Identifier: GPL-2.0-only
"""Samba's ping_pong, a test of the speed and coherence of POSIX locks, on /mnt/1."""

import re
import statistics

from lab import initramfs
from lab.errors import CheckFailed

SOFTWARE = initramfs.packaged_programs('ctdb', 'ping_pong')
# ping_pong prints its rate once a second.
SAMPLES = 5
RATE, INCREMENT = r'(\d+) locks/sec', r'data increment = (\d+)\n'


def measure_lock_rate(cluster, read_write):
    """Run ping_pong on all nodes, and return their total number of locks per second.

    With read_write, each node also increments the byte that it has locked. Each time a node locks a
    byte again, the value must therefore have increased by the number of nodes.
    """
    lab, nodes = cluster.lab, len(cluster.nodeids)
    path, options = ('/mnt/1/data', '-rw') if read_write else ('/mnt/1/locks', '')
    cluster[1].host.run(f'exec touch {path}')
    jobs = [node.host.start(f'exec ping_pong {options} {path} {nodes + 1}') for node in cluster]

    def parse_output_values(pattern):
        return [list(map(int, re.findall(pattern, job.output.decode()))) for job in jobs]

    def wait(condition, what):
        lab.wait_until(condition, 60, lambda: f'ping_pong {what}: {[job.text() for job in jobs]}')

    wait(lambda: all(parse_output_values(RATE)), 'to run on all nodes')
    if read_write:
        wait(lambda: all(values[-1:] == [nodes] for values in parse_output_values(INCREMENT)),
             f'to report a data increment of {nodes}')
    increments = parse_output_values(INCREMENT)
    # Skip the rates printed so far and the next rate, whose one-second interval may have begun
    # before all nodes took part.
    skipped = max(map(len, parse_output_values(RATE))) + 1
    wait(lambda: min(map(len, parse_output_values(RATE))) >= skipped + SAMPLES,
         'to report its rate')
    if parse_output_values(INCREMENT) != increments or any('failed' in job.text() for job in jobs):
        raise CheckFailed(f'ping_pong found incoherent data, or a call failed: '
                          f'{[job.text() for job in jobs]}')
    rate = sum(statistics.mean(rates[skipped:]) for rates in parse_output_values(RATE))
    for job in jobs:
        job.kill()
    for job in jobs:
        job.wait()
    return rate
