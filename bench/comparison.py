# SPDX-License-Identifier: GPL-2.0-only
"""VCS compared with corosync and dlm_controld, in QEMU with Debian's kernel.

The stacks alternate in each round, so load on the build machine affects both equally.
Results are in seconds unless their name says otherwise.
"""

import collections
import itertools
import os
import pathlib
import statistics
import tempfile
import textwrap
import typing

import support
from lab import process
from lab.lab import Lab, Needs
from stack import debian, filesystems, gfs2, ping_pong, realtime, recovery_timeline
from stack.cluster import Cluster
from stack.corosync import CorosyncNode
from stack.providers import CmanNode

from . import charts, results

VICTIM = 3
SURVIVORS = (1, 2)
SETTLE_SECONDS, IDLE_SECONDS, WRITE_SECONDS, LOAD_SECONDS = 3, 30, 10, 20
FLOOD_PACKETS_PER_SECOND = 5000
SOFTWARE = (*gfs2.NEEDS['software'], *CorosyncNode.SOFTWARE,
            ping_pong.SOFTWARE)


class Vcs(CmanNode):
    NAME = 'vcs'

    @staticmethod
    def timeout_ms(detection, _):
        return {'default': 1000, 'virtual': 3000}[detection]

    def start_monitor(self):
        """Do not start an event monitor, because the corosync stack does not run one either."""

    def views(self, since):
        return [(event.time, list(map(int, event.match[1].split(','))))
                for event in self.find_kernel_messages(r'vcs: .* members node ([\d,]+)$', since)]

    def start_lock_daemon(self):
        gfs2.start_dlmd(self.cluster, self.nodeid)


class Corosync(CorosyncNode):
    NAME = 'corosync'
    start_lock_daemon = CorosyncNode.start_dlm_controld

    @staticmethod
    def timeout_ms(detection, nodes):
        """Return the token timeout. By default, corosync adds 650 ms for each node beyond two."""
        return {'test': 1000, 'default': 3000 + 650 * (nodes - 2)}[detection]


class RealtimeCorosync(Corosync):
    """corosync with its default real-time priority.

    Real-time corosync can starve its clients on one CPU, so use this class only without clients.
    """

    def corosync_conf(self):
        return super().corosync_conf().replace('sched_rr: no', 'sched_rr: yes')


class Stack(typing.NamedTuple):
    """A stack to measure. detection is passed to Cluster; dlm is "stock" or "patched"."""

    node_class: type
    detection: str
    dlm: str = 'patched'


def wait_for_view(cluster, members, since):
    """Wait until each node in members has seen a view equal to members. Return the latest time."""
    def time_seen_by_all():
        times = [next((time for time, view in node.views(since) if view == list(members)), None)
                 for node in cluster.select(members)]
        return all(times) and max(times)
    return cluster.lab.poll(time_seen_by_all, 120, f'the view {members}')


def measure_view_change(cluster, action, members):
    since, start = cluster.lab.cursor(), cluster.lab.now()
    action()
    return wait_for_view(cluster, members, since) - start


def form_cluster(cluster):
    return measure_view_change(cluster, lambda: cluster.parallel(lambda node: node.join()),
                               cluster.nodeids)


def copy_disk(source, target):
    support.run('dd', f'if={source}', f'of={target}', 'bs=1M', 'conv=notrunc,sparse')


def make_filesystems(cluster, count, journal, image=None):
    """Restore the filesystems from image. If image is missing, run mkfs and then save the image.

    All stacks use the same image because mkfs.gfs2 puts each journal head at a random position.
    Recovery must search for the head, and the varying search time would distort the comparison.
    """
    cluster.parallel(lambda node: node.start_lock_daemon())
    mounts = filesystems.Filesystems(cluster, count, journal, room=16)
    if image and image.exists():
        copy_disk(image, cluster.lab.disk.path)
    else:
        mounts.mkfs()
        if image:
            copy_disk(cluster.lab.disk.path, image)
    mounts.add_partitions()
    return mounts


def mount_in_node_order(mounts):
    """Mount each filesystem in node order, so that a node gets the same journal in every run."""
    for step in range(1, len(mounts.numbers) + len(mounts.cluster.nodeids)):
        jobs = [node.host.start(f'mkdir -p /mnt/{number} && exec mount -t gfs2 -o noatime '
                                f'{mounts.device}{number} /mnt/{number}')
                for position, node in enumerate(mounts.cluster)
                if (number := step - position) in mounts.numbers]
        for job in jobs:
            job.result(600)


def measure_node_failure(cluster, count, journal, image):
    """Measure the recovery from the failure of a node that is writing to each filesystem.

    If count is 1, first measure how long that node takes to leave and to rejoin. Nothing is mounted
    at that point, so these times do not depend on the number of filesystems.
    """
    lab = cluster.lab
    result = {'form': form_cluster(cluster)}
    if count == 1:
        result['leave'] = measure_view_change(cluster, cluster[VICTIM].leave, SURVIVORS)
        result['join'] = measure_view_change(cluster, cluster[VICTIM].join, cluster.nodeids)
    mounts = make_filesystems(cluster, count, journal, image)
    mount_in_node_order(mounts)

    def start_writers(nodeid):
        for number in mounts.numbers:
            lab.hosts[nodeid].spawn(f'exec lines /mnt/{number}/file node{nodeid} {20 * count}',
                                    f'lines {number}')

    def wait_for_synced(nodeid, number, lines=1):
        return lab.wait_for('^synced', nodeid, f'lines {number}', timeout=180, count=lines).time

    def time_of_last_log(message):
        return max(event.time for event in lab.events.find(message, None, 'kernel', since))

    start_writers(VICTIM)
    for number in mounts.numbers:
        wait_for_synced(VICTIM, number, 10)
    since, failure = lab.cursor(), lab.now()
    lab.hosts[VICTIM].kill()
    for nodeid in SURVIVORS:
        start_writers(nodeid)
    writes = [[wait_for_synced(nodeid, number) for nodeid in SURVIVORS]
              for number in mounts.numbers]
    # The survivors append without a lock and may overwrite each other's lines.
    for number in mounts.numbers:
        found = lab.hosts[SURVIVORS[0]].run(f'cat /mnt/{number}/file').splitlines()
        synced = lab.events.find(r'^synced (\d+)', VICTIM, f'lines {number}')
        assert {f'node{VICTIM} {event.match[1]}' for event in synced} <= set(found), number
    lookups = recovery_timeline.summarize_journal_head_lookups(cluster.select(SURVIVORS), since)
    return result | {'view': wait_for_view(cluster, SURVIVORS, since) - failure,
                     'fence': cluster.wait_fenced(VICTIM, since).time - failure,
                     'locks': time_of_last_log(recovery_timeline.DLM_RECOVERED) - failure,
                     'replay': time_of_last_log(recovery_timeline.JOURNAL_REPLAYED) - failure,
                     'search': lookups['search'],
                     'write': max(map(min, writes)) - failure,
                     'write on all': max(map(max, writes)) - failure}


def measure_normal_use(cluster):
    lab = cluster.lab
    form_cluster(cluster)
    mounts = make_filesystems(cluster, 1, 8)
    start = lab.now()
    mount_in_node_order(mounts)
    result = {'mount': lab.now() - start}
    outputs = lab.run_on_all(f'timeout {WRITE_SECONDS} lines /mnt/1/$NODEID x 0 >/run/synced; '
                             'wc -l </run/synced')
    result['lines'] = sum(int(text.split()[-1]) for text in outputs.values()) / WRITE_SECONDS
    start = lab.now()
    # With dlm_controld, unmounting can take three minutes while the DLM waits for its peers.
    mounts.unmount()
    return result | {'unmount': lab.now() - start}


def measure_posix_locks(cluster):
    form_cluster(cluster)
    mount_in_node_order(make_filesystems(cluster, 1, 8))
    return {'locks only': ping_pong.measure_lock_rate(cluster, False),
            'locks and data': ping_pong.measure_lock_rate(cluster, True)}


def measure_idle_overhead(cluster):
    """Return the bytes per second and the CPU percentage that membership uses on an idle node."""
    lab = cluster.lab

    def read_tx_bytes_and_cpu_time():
        hosts = lab.running_hosts()
        return (sum(int(host.read('/sys/class/net/eth0/statistics/tx_bytes')) for host in hosts),
                sum(100 * host.cpu_seconds() for host in hosts))

    def measure_tx_and_cpu_rates():
        lab.sleep(SETTLE_SECONDS)
        before = read_tx_bytes_and_cpu_time()
        lab.sleep(IDLE_SECONDS)
        return [(end - start) / IDLE_SECONDS / len(lab.nodeids)
                for start, end in zip(before, read_tx_bytes_and_cpu_time())]

    _, baseline = measure_tx_and_cpu_rates()
    form_cluster(cluster)
    sent, cpu = measure_tx_and_cpu_rates()
    return {'bytes': sent, 'processor': cpu - baseline}


# Commands that starve the processes of a healthy node.
LOADS = {
    'real-time tasks take all processors': f'hog {LOAD_SECONDS}',
    'the same, and a flood of packets': f'hog {LOAD_SECONDS}',
    'processes take all memory':
        f'for i in $(seq 8); do timeout {LOAD_SECONDS} sh -c "while :; do '
        'dd if=/dev/zero of=/dev/null bs=64M count=100; done" 2>/dev/null & done; wait',
    'all processes are stopped': f'kill -STOP -1; sleep {LOAD_SECONDS}; kill -CONT -1',
    '/var is frozen, and another node leaves':
        f'fsfreeze --freeze /var/lib && echo frozen && sleep {LOAD_SECONDS}; '
        'fsfreeze --unfreeze /var/lib',
}
FREEZABLE_VAR = '''modprobe gfs2 && mkfs.gfs2 -O -q -p lock_nolock -j 1 -J 8 /dev/shared &&
mount -t gfs2 /dev/shared /var/lib'''
FLOOD = '''modprobe pktgen && cd /proc/net/pktgen && echo add_device eth0 >kpktgend_0 &&
for line in "dst {0.address}" "dst_mac {0.mac}" "ratep {1}" "count {2}"; do echo "$line" >eth0; done
echo start >pgctrl'''


def measure_starvation(cluster, load):
    lab = cluster.lab
    observer, other, *_, victim = cluster
    victim.host.run(FREEZABLE_VAR)
    form_cluster(cluster)
    since = lab.cursor()
    job = victim.host.start(LOADS[load])
    if 'flood' in load:
        other.host.run(FLOOD.format(victim.host, FLOOD_PACKETS_PER_SECOND,
                                    FLOOD_PACKETS_PER_SECOND * LOAD_SECONDS), 5 * LOAD_SECONDS)
    elif 'leaves' in load:
        lab.wait_until(job.text, 30, '/var to be frozen')
        lab.loop.spawn(other.leave)
    job.wait(5 * LOAD_SECONDS)
    return {'load': load,
            'removed': any(victim.nodeid not in view for _, view in observer.views(since))}


def measure_realtime_load(options):
    """Apply real-time load to a GFS2 node that was installed by following the tutorial."""
    for number in range(options.rounds or 1):
        with Lab(Needs(mode='qemu', debian=True, memory=768, disk_size=512)) as lab:
            lab.boot()
            debian.prepare(lab)
            debian.create_gfs2(lab)
            victim = lab.hosts[VICTIM]
            victim.put('/usr/local/bin/hog', (process.BUILD / 'guest/hog').read_bytes(), 0o755)
            for load in realtime.LOADS:
                outcome = realtime.apply_load(lab, victim, lab.hosts[SURVIVORS[0]], '/srv/shared',
                                              load, LOAD_SECONDS)
                yield {'round': number + 1, 'load': load, 'outcome': outcome,
                       'kernel': lab.kernel.release, 'host_cpus': os.cpu_count(),
                       'host_load': os.getloadavg()[0]}
                if outcome != 'stays':
                    break


def measure_on_new_cluster(stack, needs, function, *arguments):
    """Run function(cluster, *arguments) on new hosts. Return the result and the test setup."""
    with Lab(needs) as lab:
        lab.boot()
        for host in lab.running_hosts():
            host.allow('')
            if stack.dlm == 'stock':
                host.use_stock_modules('dlm', 'gfs2')
        cluster = Cluster(lab, node_class=stack.node_class, detection=stack.detection)
        cluster.prepare()
        return {'side': stack.node_class.NAME,
                'detects': stack.node_class.timeout_ms(stack.detection, needs.hosts),
                'dlm': stack.dlm, 'kernel': lab.kernel.release, 'host_cpus': os.cpu_count(),
                'host_load': os.getloadavg()[0], **function(cluster, *arguments)}


def make_measure_func(function, stacks, rounds, cases=((),), nodes=3, count=None):
    """Return a Part.measure that calls function(cluster, *case) for each stack in turn.

    If count is given, call function(cluster, count, journal, image, *case) instead. The extra
    arguments are for make_filesystems().
    """
    def measure(options):
        needs = Needs(hosts=nodes, mode='qemu', memory=512, dlm=True, software=SOFTWARE,
                      reorder=False,
                      disk_size=(count or 1) * filesystems.partition_size(journal=options.journal))
        for number in range(options.rounds or rounds):
            with tempfile.TemporaryDirectory() as directory:
                image = pathlib.Path(directory, 'disk.img')
                arguments = (count, options.journal, image) if count else ()
                for case, stack in itertools.product(cases, stacks):
                    yield {'round': number + 1,
                           **measure_on_new_cluster(stack, needs, function, *arguments, *case)}
    return measure


# Reports

MEMBERSHIP_COLUMNS = {'form': 'formation', 'leave': 'leave', 'join': 'rejoin'}
FAILURE_COLUMNS = {'view': 'view', 'fence': 'fence', 'locks': 'locks', 'replay': 'replay',
                   'write': 'first', 'write on all': 'last', 'search': 'search'}
# Each entry of RATIOS is (stack, baseline); the report divides the stack's times by the baseline's.
EQUAL_BASELINE, DEFAULT_BASELINE = 'corosync, 1000 ms, stock', 'corosync, 3650 ms, stock'
RATIOS = (('vcs, 1000 ms, patched', EQUAL_BASELINE),
          ('corosync, 1000 ms, patched', EQUAL_BASELINE),
          ('vcs, 1000 ms, patched', DEFAULT_BASELINE))
LOCK_ROWS = (('locks only', 'ping_pong'), ('locks and data', 'ping_pong -rw'))
USE_ROWS = (('mount', 'seconds to mount on three nodes in sequence', '.2f'),
            ('lines', 'synced writes per second', '.0f'),
            ('unmount', 'seconds to unmount on all nodes in parallel', '.2f'))
IDLE_ROWS = (('bytes', 'bytes per second sent by a node', '.0f'),
             ('processor', 'percent of one CPU of the build machine', '.2f'))


def group_by_stack(rows, with_dlm=False):
    stacks = {}
    for row in rows:
        name = f'{row["side"]}, {row["detects"]} ms' + (f', {row["dlm"]}' if with_dlm else '')
        stacks.setdefault(name, []).append(row)
    return stacks


def median(rows, key):
    return statistics.median(row[key] for row in rows)


def format_seconds_table(heading, stacks, columns):
    return results.rst_table([heading, *columns.values()], [
        [name, *(f'{median(runs, key):.2f}' for key in columns)] for name, runs in stacks.items()])


def format_failure_tables(rows):
    stacks = group_by_stack(rows, with_dlm=True)
    sections = ['Median time since the failure, in seconds:\n',
                format_seconds_table('stack, timeout, DLM', stacks, FAILURE_COLUMNS)]
    ratios = [[name, baseline, *(f'{median(stacks[name], key) / median(stacks[baseline], key):.2f}'
                                 for key in ('write', 'write on all'))]
              for name, baseline in RATIOS if name in stacks and baseline in stacks]
    if ratios:
        sections += ['Ratios of these medians:\n',
                     results.rst_table(['time of', 'divided by time of', 'first', 'last'], ratios)]
    if 'leave' in rows[0]:
        sections += ['Median time until all members see a planned change, in seconds:\n',
                     format_seconds_table('stack, timeout', group_by_stack(rows),
                                          MEMBERSHIP_COLUMNS)]
    return '\n'.join(sections)


def format_lock_rate_table(rows):
    sides = [[row for row in rows if row['side'] == node.NAME] for node in (Vcs, Corosync)]
    body = []
    for key, text in LOCK_ROWS:
        ours, theirs = (median(runs, key) for runs in sides)
        body.append([text, f'{ours:.0f}', f'{theirs:.0f}', f'{ours / theirs:.2f}'])
    return results.rst_table(['median locks per second', 'vcs_dlm', 'dlm_controld', 'ratio'], body)


def format_starvation_table(rows):
    stacks = group_by_stack(rows)

    def format_evictions(runs, load):
        removed = [run['removed'] for run in runs if run['load'] == load]
        return f'{sum(removed)} of {len(removed)}'
    return results.rst_table(['load', *stacks], [
        [load, *(format_evictions(runs, load) for runs in stacks.values())] for load in LOADS])


def format_realtime_table(rows):
    def format_outcome_count(load, outcome):
        outcomes = [row['outcome'] for row in rows if row['load'] == load]
        return f'{outcomes.count(outcome)} of {len(outcomes)}'
    return results.rst_table(['real-time tasks on all CPUs', *realtime.OUTCOMES], [
        [load, *(format_outcome_count(load, outcome) for outcome in realtime.OUTCOMES)]
        for load in realtime.LOADS])


def median_table_formatter(keys):
    return lambda rows: results.rst_table(['median', *group_by_stack(rows)], [
        [text, *(format(median(runs, key), spec) for runs in group_by_stack(rows).values())]
        for key, text, spec in keys])


def draw_recovery_chart():
    groups = [[(f'{name} DLM, {text}', runs[0]['side'], [run['write'] for run in runs])
               for name, runs in group_by_stack(results.load(part), with_dlm=True).items()]
              for part, text in (('deaths', 'one GFS2'), ('ten', 'ten'))]
    if all(groups):
        results.DOCUMENT.with_suffix('.svg').write_text(charts.draw_medians(
            "From a node's failure to a survivor's first write to its file", groups))


def make_benchmark(name, summary, measure, make_table, chart=None):
    def report(rows):
        load = results.format_range([round(row['host_load'], 1) for row in rows])
        # Count the runs instead of using the round numbers, which repeat after --append.
        runs = collections.Counter(tuple(map(row.get, ('side', 'detects', 'dlm', 'load')))
                                   for row in rows)
        rounds = results.format_range(runs.values())
        method = textwrap.fill(
            f'Measured by ``make bench PARTS={name}`` in {rounds} '
            f'{"rounds" if rounds != "1" else "round"}, with kernel {rows[0]["kernel"]} in '
            f'single-CPU QEMU guests. The host had {rows[0]["host_cpus"]} CPUs and a load '
            f'average of {load}.', 80, break_on_hyphens=False)
        return f'{summary}:\n\n{method}\n\n{make_table(rows)}'
    return name, results.Part(summary, measure, report, chart)


EQUAL_TIMEOUTS = Stack(Vcs, 'default'), Stack(Corosync, 'test', 'stock')
BOTH_DLMS = *EQUAL_TIMEOUTS, Stack(Corosync, 'test')
LONG_TIMEOUTS = Stack(Vcs, 'virtual'), Stack(Corosync, 'default', 'stock')
MEMBERSHIP_ONLY = Stack(Vcs, 'default'), Stack(RealtimeCorosync, 'default')

PARTS = dict((
    make_benchmark('deaths', 'One of three nodes fails, with one GFS2 filesystem',
                   make_measure_func(measure_node_failure, (*BOTH_DLMS, *LONG_TIMEOUTS),
                                     rounds=5, count=1),
                   format_failure_tables, draw_recovery_chart),
    make_benchmark('ten',
                   'One of three nodes fails, with ten GFS2 filesystems (slowest filesystem shown)',
                   make_measure_func(measure_node_failure, BOTH_DLMS, rounds=3, count=10),
                   format_failure_tables, draw_recovery_chart),
    # Measure only VCS: the corosync stack did not finish this recovery within three minutes.
    make_benchmark('fifty', 'One of three nodes fails, with fifty GFS2 filesystems (VCS only)',
                   make_measure_func(measure_node_failure, EQUAL_TIMEOUTS[:1], rounds=1, count=50),
                   format_failure_tables),
    make_benchmark('use', 'Normal use of one GFS2 filesystem, without a failure',
                   make_measure_func(measure_normal_use, EQUAL_TIMEOUTS, rounds=3),
                   median_table_formatter(USE_ROWS)),
    make_benchmark('locks', "POSIX locks on GFS2, with Samba's ping_pong on three nodes",
                   make_measure_func(measure_posix_locks, EQUAL_TIMEOUTS, rounds=3),
                   format_lock_rate_table),
    make_benchmark('starved',
                   'Number of runs in which a healthy node was evicted during '
                   f'{LOAD_SECONDS} seconds of load',
                   make_measure_func(measure_starvation, MEMBERSHIP_ONLY, rounds=1, nodes=4,
                                     cases=[(load,) for load in LOADS]), format_starvation_table),
    make_benchmark('idle', 'Network traffic and CPU use of an idle node in a cluster of three',
                   make_measure_func(measure_idle_overhead, MEMBERSHIP_ONLY, rounds=3),
                   median_table_formatter(IDLE_ROWS)),
))
# These benchmarks run only on request, because they build an image of an installed Debian.
INSTALLED_PARTS = dict((
    make_benchmark('realtime', f'Effect of {LOAD_SECONDS} seconds of real-time load on an '
                               'installed node with GFS2',
                   measure_realtime_load, format_realtime_table),
))
