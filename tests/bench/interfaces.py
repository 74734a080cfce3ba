# SPDX-License-Identifier: GPL-2.0-only
"""The latency and throughput of the kernel's interfaces, in QEMU."""

import contextlib
import pathlib
import statistics

import support
from lab import kernel
from lab.lab import Lab, Needs
from stack.cluster import Cluster
from stack.providers import CmanNode, UserbridgeNode

from . import results

NODES = 3
VIEW_CHANGES = 10000
# For each node: the number of agreed messages, their size, and how many are in flight.
MESSAGES, SIZE, WINDOW = 2000, 64, 16

# Netlink messages per view change: VIEW, QUORATE, SUBMIT and DELIVER.
MESSAGES_PER_VIEW = 4
# The columns of viewbench's output.
VIEW_STEPS = {
    'family': 'round trip of CTRL_GETFAMILY',
    'notified': 'cluster_changed() is called',
    'view': 'reply to VIEW',
    'quorate': 'reply to QUORATE',
    'submit': 'SUBMIT has arrived',
    'deliver': 'reply to DELIVER',
}


def add_bench_programs(archive):
    support.make('tests/bench/programs')
    for name in 'viewbench', 'cpgbench':
        archive.add_program(support.BUILD / 'bench' / name)
    stock = kernel.get('stock')
    built = support.run(support.SCRIPTS / 'module-build', '-m', 'tests/bench/programs',
                        stock.flavour, stock.tree)
    for module in sorted(pathlib.Path(built, 'tests/bench/programs').glob('*.ko')):
        archive.copy(f'lib/modules/{stock.release}/updates/{module.name}', module)


@contextlib.contextmanager
def booted_lab(provider):
    with Lab(Needs(NODES, 'qemu', memory=512, software=(add_bench_programs,)),
             provider=provider) as lab:
        lab.boot()
        lab.run_on_all('depmod')
        yield lab
        lab.check_kernel_logs()


def measure_view_changes(host):
    """Return {step: [median, 99th percentile]} in microseconds."""
    host.run('modprobe -a vcs vcs_userbridge && '
             'vcsctl cluster join bench --no-wait -p userbridge -o grace=60')
    lines = host.run(f'viewbench bench {VIEW_CHANGES}', timeout=240).splitlines()
    host.unload('bench_listener')
    host.run('vcsctl cluster leave bench')
    columns = zip(*([int(field) / 1000 for field in line.split()] for line in lines))
    return {step: [statistics.median(times), statistics.quantiles(times, n=100)[98]]
            for step, times in zip(VIEW_STEPS, columns)}


def measure_message_rate(lab, command):
    """Return the message rate that the slowest node has seen.

    command must print its start time and its end time, in nanoseconds.
    """
    spans = [map(int, text.split()) for text in lab.run_on_all(command, timeout=240).values()]
    return NODES * (MESSAGES - 1) / max(end - start for start, end in spans) * 1e9


def measure_userbridge(options):
    with booted_lab(UserbridgeNode) as lab:
        result = {'views': measure_view_changes(lab.hosts[1]), 'cpg': [], 'vcs': []}
        cluster = Cluster(lab)
        cluster.form()
        for _ in range(options.rounds or 3):
            result['cpg'].append(
                measure_message_rate(lab, f'cpgbench {NODES} {MESSAGES} {SIZE} {WINDOW}'))
            lab.run_on_all(f'modprobe bench_messages cluster={cluster.name} nodes={NODES} '
                           f'count={MESSAGES} size={SIZE} window={WINDOW}')
            result['vcs'].append(measure_message_rate(lab, 'cat /sys/kernel/debug/bench_messages'))
            lab.run_on_all('rmmod bench_messages')
        cluster.leave()
    yield result


def format_userbridge_report(rows):
    views = rows[0]['views']
    cpg, vcs = (statistics.median(rows[0][name]) for name in ('cpg', 'vcs'))
    steps = [[VIEW_STEPS[step], *(f'{time:.1f}' for time in views[step])]
             for step in sorted(views, key=views.get)]
    round_trips = views['deliver'][0] / MESSAGES_PER_VIEW / views['family'][0]
    return (results.rst_table(['microseconds since VIEW was sent', 'median', 'p99'], steps) +
            f'\nEach of the {MESSAGES_PER_VIEW} messages takes {round_trips:.2f} netlink round '
            f'trips.\nMessages per second: {vcs:.0f} through VCS, {cpg:.0f} '
            f'through libcpg alone; the ratio is {vcs / cpg:.2f}.\n')


def measure_group_recovery(options):
    with booted_lab(CmanNode) as lab:
        cluster = Cluster(lab)
        cluster.form()
        # Stop "vcsctl monitor": reporting the events would take longer than the recovery itself.
        lab.run_on_all('killall vcsctl')
        for name, groups, nodeid, path in (
                ('one recovery of a group', 1, 1, '/sys/kernel/debug/bench_recoveries'),
                ('joining 64 groups at once', 64, NODES, '/tmp/ns')):
            lab.run_on_all(f'modprobe bench_groups cluster={cluster.name} groups={groups} '
                           f'times={options.rounds or 30}')
            lab.hosts[NODES].run('cat /sys/kernel/debug/bench_groups >/tmp/ns', 240)
            times = [int(ns) / 1e6 for ns in lab.hosts[nodeid].run(f'cat {path}').split()]
            yield {'name': name, 'median': statistics.median(times), 'maximum': max(times)}
            for host in lab.running_hosts():
                host.unload('bench_groups')


def format_group_report(rows):
    return results.rst_table(['milliseconds', 'median', 'maximum'], [
        [row['name'], f'{row["median"]:.1f}', f'{row["maximum"]:.1f}'] for row in rows])


PARTS = {
    'bridge': results.Part('View changes and messages through vcs_userbridge, in QEMU',
                           measure_userbridge, format_userbridge_report),
    'groups': results.Part('The recovery of groups with vcs_cman, in QEMU',
                           measure_group_recovery, format_group_report),
}
