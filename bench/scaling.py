# SPDX-License-Identifier: GPL-2.0-only
"""Benchmarks in User-mode Linux: many nodes, many filesystems, and different journal sizes."""

import functools
import itertools
import statistics

from lab.lab import Lab, Needs
from stack import filesystems, recovery_timeline
from stack.cluster import Cluster
from stack.providers import CmanNode

from . import charts, results

COLUMNS = 'first survivor', 'all survivors', 'search', 'processor'

JOURNAL_SIZES = 8, 16, 32, 64, 128
JOURNAL_DISK_SIZE = 2400
SMALL_FILES = ('mkdir -p /mnt/1/$NODEID; cd /mnt/1/$NODEID; '
               'head -c {}k /dev/zero | split -a 4 -b 4k; sync')
# These workloads run with the filesystem mounted on only one node, because lock traffic would hide
# the effect of the journal size.
SINGLE_NODE_WORKLOADS = {
    'create 20,000 small files': SMALL_FILES.format(4 * 20000),
    'remove them': 'rm -r /mnt/1/$NODEID; sync',
    'write a file of 1 GiB': 'dd if=/dev/zero of=/mnt/1/large bs=1M count=1024 conv=fsync',
}
SYNCED_FILES = 2000


def measure_recovery(mode, default_nodes, default_rounds, options):
    for nodes, count, _ in itertools.product(options.nodes or default_nodes,
                                             options.filesystems or (1, 10, 50),
                                             range(options.rounds or default_rounds)):
        needs = Needs(mode=mode, reorder=False,
                      **recovery_timeline.needs(nodes, count, options.journal))
        with Lab(needs, provider=CmanNode) as lab:
            result = recovery_timeline.measure(lab, count, options.journal)
            lab.check_kernel_logs()
        print(*recovery_timeline.format_timeline(result), sep='\n')
        yield result


def nodes_and_filesystems(row):
    return row['nodes'], row['filesystems']


def format_recovery_report(rows):
    lines, counts = [], []
    for size, runs in itertools.groupby(sorted(rows, key=nodes_and_filesystems),
                                        nodes_and_filesystems):
        runs = list(runs)
        counts.append(len(runs))
        lines.append([*map(str, size), *(f'{statistics.median(run[key] for run in runs):.2f}'
                                         for key in COLUMNS)])
    method = f'median of {results.format_range(counts)} runs' if max(counts) > 1 else 'one run'
    return (f'Times in seconds ({method}), with GFS2 journals of {rows[0]["journal"]} MiB:\n\n' +
            results.rst_table(['nodes', 'filesystems', *COLUMNS], lines))


def draw_timeline():
    largest = max(results.load('scale'), key=nodes_and_filesystems)
    results.DOCUMENT.with_name('timeline.svg').write_text(charts.draw_recovery_steps(
        f'One of {largest["nodes"]} nodes with {largest["filesystems"]} filesystems fails: '
        'seconds since the failure, in virtual time',
        [(f'{name} ({cause})', step['first'], step['last'])
         for name, cause, step in recovery_timeline.list_steps(largest)]))


def add_gnu_split(archive):
    archive.add_program('/usr/bin/split')


def time_journal_workloads(lab, journal, room):
    """Time each workload with one journal size.

    Computation takes no virtual time, so this measures only waits, such as for journal space.
    """
    def time_command(command, *nodeids):
        start = lab.now()
        lab.run_on_all(f'set -e; {command}', nodeids, 600)
        return lab.now() - start

    mounts = filesystems.Filesystems(Cluster(lab), 1, journal, room).mkfs()
    mounts.join()
    mounts.mount(1)
    seconds = {name: time_command(command, 1) for name, command in SINGLE_NODE_WORKLOADS.items()}
    mounts.prepare_writers([1], 11, SYNCED_FILES)
    start = lab.now()
    mounts.release_writers(1)
    mounts.wait_lines([1], line=10 + SYNCED_FILES)
    seconds['create 2,000 files, each with fsync()'] = lab.now() - start
    mounts.mount(2, 3)
    seconds['three nodes create 2,000 small files each, and touch them 10 times'] = time_command(
        SMALL_FILES.format(4 * 2000) + '; for i in $(seq 10); do touch *; sync; done', 1, 2, 3)
    lab.check_kernel_logs()
    return seconds


def measure_journal_sizes(_):
    for journal in JOURNAL_SIZES:
        room = JOURNAL_DISK_SIZE - filesystems.partition_size(3, journal, 0)
        needs = Needs(memory=700, reorder=False, software=(add_gnu_split,),
                      **filesystems.needs(1, 3, journal, room))
        with Lab(needs, provider=CmanNode) as lab:
            yield {'journal': journal, 'seconds': time_journal_workloads(lab, journal, room)}


def format_journal_size_report(rows):
    return results.rst_table(['seconds, with journals of',
                              *(f'{row["journal"]} MiB' for row in rows)],
                             [[name, *(f'{row["seconds"][name]:.2f}' for row in rows)]
                              for name in rows[0]['seconds']])


PARTS = {
    'scale': results.Part('Recovery of 3 to 16 nodes with 1 to 50 filesystems, in virtual time',
                          functools.partial(measure_recovery, 'virtual', (3, 8, 16), 1),
                          format_recovery_report, draw_timeline),
    'native': results.Part('Like "scale", but with 3 nodes and in real time',
                           functools.partial(measure_recovery, 'realtime', (3,), 3),
                           format_recovery_report),
    'journals': results.Part('Effect of the journal size on normal use, in virtual time',
                             measure_journal_sizes, format_journal_size_report),
}
