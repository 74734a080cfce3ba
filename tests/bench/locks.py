# SPDX-License-Identifier: GPL-2.0-only
"""POSIX locks on GFS2, timed by tests/cluster/guest/lockbench.c."""

import itertools
import json
import statistics

from . import comparison, results

STACKS = comparison.Vcs, comparison.Corosync, comparison.OwningCorosync
# This node is neither the leader of VCS nor the first node of corosync's ring.
USER = 2
SQLITE, HELD = "SQLite's calls on one node", 'one node, 10,000 locks held'
PING_PONG = '``ping_pong`` on three nodes'
# The number of times that the short runs on tmpfs and on VCS alternate.
REPEATS = 3


def run_lockbench(lab, arguments):
    return json.loads(lab.hosts[USER].run(f'exec lockbench {arguments}', 900))


def time_ping_pong(lab, count):
    outputs = lab.run_on_all(f'exec lockbench ping_pong /mnt/1/ring {count} $NODEID '
                             f'{len(lab.nodeids)}', timeout=300)
    return max(json.loads(text)['us_per_call'] for text in outputs.values())


def count_frames(lab):
    return sum(lab.network.count(*pair)[0] for pair in itertools.permutations(lab.nodeids, 2))


def run_sqlite_and_count_frames(lab, transactions):
    before = count_frames(lab)
    result = run_lockbench(lab, f'sqlite /mnt/1/sqlite{transactions} {transactions}')
    return result | {'frames': count_frames(lab) - before}


def measure_virtual(lab, _):
    # The difference between two runs leaves out the frames for creating and closing the file.
    short, long = (run_sqlite_and_count_frames(lab, count) for count in (1, 31))
    yield {'case': f'{SQLITE}, µs', 'value': long['us_per_call']}
    yield {'case': 'the same, network frames per call',
           'value': max(0, long['frames'] - short['frames']) / (long['calls'] - short['calls'])}
    yield {'case': 'first lock and unlock of a file, µs',
           'value': 2 * run_lockbench(lab, 'fresh /mnt/1/fresh 30')['us_per_call']}
    yield {'case': f'{PING_PONG}, µs', 'value': time_ping_pong(lab, 60)}


def measure_qemu(lab, stack):
    def time_calls(case, mode, arguments, path, column):
        result = run_lockbench(lab, f'{mode} {path} {arguments}')
        return {'case': case, 'stack': column, 'value': result['us_per_call'],
                'cpu': result['cpu_us_per_call']}

    if stack is comparison.Vcs:
        lab.hosts[USER].run('mkdir /mnt/local && exec mount -t tmpfs none /mnt/local')
        for case, mode, arguments in [(SQLITE, 'sqlite', 3000),
                                      (HELD, 'held', '1000 10000')] * REPEATS:
            yield time_calls(case, mode, arguments, f'/mnt/local/{mode}', 'tmpfs')
            yield time_calls(case, mode, arguments, f'/mnt/1/{mode}', stack.NAME)
    else:
        yield time_calls(SQLITE, 'sqlite', 100, '/mnt/1/sqlite', stack.NAME)
        yield time_calls(HELD, 'held', '100 10000', '/mnt/1/held', stack.NAME)
    yield {'case': PING_PONG, 'value': time_ping_pong(lab, 200)}


def measure(stack, mode):
    with comparison.new_filesystems(stack, mode) as mounts:
        comparison.mount_in_turn(mounts)
        for result in (measure_qemu if mode == 'qemu' else measure_virtual)(mounts.lab, stack):
            yield result | comparison.conditions(mounts.lab)


def format_number(values):
    value = statistics.median(values)
    return f'{value:,.0f}' if value >= 20 or not value else f'{value:.1f}'


def format_virtual_report(rows):
    return results.comparison_table('POSIX locks', rows, format_number)


def format_qemu_report(rows):
    # The CPU time of the process says nothing about dlm_controld, where a daemon does the work.
    cpu = [row | {'value': row['cpu']} for stack in (comparison.Vcs.NAME, 'tmpfs')
           for row in rows if row['stack'] == stack and 'cpu' in row]
    return '\n'.join((results.comparison_table('elapsed µs per call', rows, format_number),
                      results.comparison_table('CPU µs per call', cpu, format_number, ratio=True),
                      results.describe_machine(rows)))


PARTS = {
    'locks': results.Part('POSIX locks, on one node and contended',
                          comparison.for_each_case(measure, {'locks': 'virtual'}, STACKS),
                          format_virtual_report),
    'qemu-locks': results.Part('POSIX locks beside tmpfs, in QEMU',
                               comparison.for_each_case(measure, {'locks': 'qemu'}, STACKS),
                               format_qemu_report),
}
