# SPDX-License-Identifier: GPL-2.0-only
"""What a cluster costs without a failure: mounting, synced writes, and doing nothing."""

import re

from . import comparison, results

FILES = 200
# GFS2 has periodic work every 30 and 60 seconds.
SETTLE_SECONDS, IDLE_SECONDS = 5, 60
IDLE_CASES = {'3 nodes, 1 filesystem': (3, 1), '3 nodes, 50 filesystems': (3, 50)}


def measure_use(stack, _):
    with comparison.new_filesystems(stack) as mounts:
        lab = mounts.lab
        for nodeid, case in (1, 'mount on the first node'), (2, 'mount on a further node'):
            start = lab.now()
            mounts.mount(nodeid)
            yield {'case': case, 'value': lab.now() - start}
            lab.sleep(SETTLE_SECONDS)
        mounts.prepare_writers([2], 1, FILES)
        start = lab.now()
        mounts.release_writers(2)
        yield {'case': f'create {FILES} files, each with ``fsync()``',
               'value': mounts.wait_lines([2], line=FILES)[2, 1] - start}


def read_counters(lab):
    """Return the bytes sent and the context switches, as means over all nodes."""
    hosts = lab.running_hosts()
    sent = sum(int(host.read('/sys/class/net/eth0/statistics/tx_bytes')) for host in hosts)
    switches = sum(int(re.search(r'^ctxt (\d+)', host.read('/proc/stat'), re.M)[1])
                   for host in hosts)
    return sent / len(hosts), switches / len(hosts)


def measure_idle(stack, case):
    nodes, count = case
    with comparison.new_filesystems(stack, nodes=nodes, count=count, journal=8) as mounts:
        comparison.mount_in_turn(mounts)
        mounts.lab.sleep(SETTLE_SECONDS)
        before = read_counters(mounts.lab)
        mounts.lab.sleep(IDLE_SECONDS)
        sent, switches = ((end - start) / IDLE_SECONDS
                          for start, end in zip(before, read_counters(mounts.lab)))
        yield {'value': sent, 'switches': switches}


def format_use_report(rows):
    return results.comparison_table('seconds', rows, results.format_median('.2f'), ratio=True)


def format_idle_report(rows):
    lines = [row | {'case': f'{row["case"]}: {unit}', 'value': row[key]}
             for key, unit in (('value', 'bytes sent'), ('switches', 'context switches'))
             for row in rows]
    return results.comparison_table('per node and second', lines, results.format_median(',.0f'))


PARTS = {
    'use': results.Part('Mounts and synced writes',
                        comparison.for_each_case(measure_use, {'use': None}), format_use_report),
    'idle': results.Part('The traffic and the context switches of an idle node',
                         comparison.for_each_case(measure_idle, IDLE_CASES), format_idle_report),
}
