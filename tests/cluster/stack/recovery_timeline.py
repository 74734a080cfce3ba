# SPDX-License-Identifier: GPL-2.0-only
"""Measure the recovery from one node failure, step by step.

On each filesystem, the last node writes to one file per survivor, and is then killed. At that
moment, each survivor starts to write a line to its own file on each filesystem.

The survivors do not share a file. GFS2 lets a node keep a contended lock for up to 0.2 s, so
passing one lock among fifteen nodes would take three seconds even without a failure.
"""

import re
import statistics

from . import filesystems
from .cluster import Cluster

DLM_RECOVERED = r'dlm: (\w+): dlm_recover \d+ generation \d+ done'
JOURNAL_REPLAYED = r'fsid=\w+:(\w+)\.\d+: jid=\d+: Journal replayed'
# For each recovery step: its name, what it waits for, and a pattern for its cluster log code or
# kernel message. The pattern's group captures the filesystem's name.
STEPS = (
    ('suspected', 'missed heartbeats', r'^suspect()$'),
    ('new view', 'agreement of all survivors', r'^view()$'),
    ('fenced', 'the fence agent', r'^fence-complete()$'),
    ('DLM recovery starts', 'all nodes to stop', r'dlm: (\w+): dlm_recover \d+$'),
    ('DLM recovery ends', 'sleeps in the DLM', DLM_RECOVERED),
    ('journal replayed', 'the disk', JOURNAL_REPLAYED),
)
SYNCED = 'write synced', 'locks and the disk'
HEAD_LOOKUP = r'Journal head lookup took (\d+)ms'


def needs(nodes, count, journal):
    """Return fields of lab.Needs for measure()."""
    return {**filesystems.needs(count, nodes, journal), 'memory': 256 + 6 * count}


def _first_median_last(times):
    return {'first': min(times), 'median': statistics.median(times), 'last': max(times)}


def _step_times(survivors, since, failure):
    """Summarize when each step occurred, over all survivors and filesystems."""
    times = {name: {} for name, _, _ in STEPS}
    for node in survivors:
        lines = [(event.time, event.text) for event in node.find_kernel_messages('', since)]
        lines += [(time, entry['log_code']) for entry in node.query('log')
                  if (time := node.host.time_of(entry['time_ns'])) >= failure]
        for time, text in lines:
            for name, _, pattern in STEPS:
                if match := re.search(pattern, text):
                    times[name].setdefault((node.nodeid, match[1]), time - failure)
    return {name: _first_median_last(found.values()) for name, found in times.items()}


def summarize_journal_head_lookups(survivors, since):
    """Return statistics of the survivors' journal head lookups.

    "search" is the time during which at least one lookup was running. "searched by one" is the
    largest number of lookups on one node.
    """
    spans = [[(event.time - int(event.match[1]) / 1000, event.time)
              for event in node.find_kernel_messages(HEAD_LOOKUP, since)] for node in survivors]
    seconds = counted = 0
    for start, end in sorted(span for of_node in spans for span in of_node):
        seconds += max(0, end - max(start, counted))
        counted = max(counted, end)
    return {'search': seconds, 'searched by one': max(map(len, spans))}


def measure(lab, count, journal):
    """Mount new filesystems on all nodes, and return the result of measure_failure()."""
    *survivors, victim = lab.nodeids
    mounts = filesystems.Filesystems(Cluster(lab), count, journal)
    mounts.mkfs_sparse(coarse=range(len(survivors)))
    mounts.join()
    # The victim gets the last journal.
    mounts.mount(*survivors)
    mounts.mount(victim)
    return measure_failure(mounts)


def measure_failure(mounts):
    """Kill the last node, and return the recovery times in seconds since its failure.

    The entry "processor" is the mean CPU time per survivor.
    """
    lab, cluster = mounts.lab, mounts.cluster
    *survivors, victim = cluster.nodeids
    nodes = cluster.select(survivors)
    mounts.prepare_writers([victim], 1, victim)
    mounts.prepare_writers(survivors, '$NODEID', 1)
    mounts.release_writers(victim)
    mounts.wait_lines([victim], line=victim)

    cpu = -sum(node.host.cpu_seconds() for node in nodes)
    since, failure = lab.cursor(), lab.now()
    lab.hosts[victim].kill()
    mounts.release_writers(*survivors)
    synced = {key: time - failure for key, time in mounts.wait_lines(survivors, since).items()}
    cpu += sum(node.host.cpu_seconds() for node in nodes)

    return {'nodes': len(cluster.nodeids), 'filesystems': len(mounts.numbers),
            'journal': mounts.journal, 'virtual': lab.mode == 'virtual',
            'all survivors': max(synced.values()), 'processor': cpu / len(nodes),
            **summarize_journal_head_lookups(nodes, since),
            'steps': _step_times(nodes, since, failure) |
                     {SYNCED[0]: _first_median_last(synced.values())}}


def list_steps(result):
    """Return (name, what the step waits for, times) for each step of a measure() result."""
    return [(name, cause, result['steps'][name]) for name, cause, *_ in (*STEPS, SYNCED)]


def format_timeline(result):
    """Yield the lines of a table that shows a result of measure()."""
    yield (f'{result["nodes"]} nodes, {result["filesystems"]} filesystems, journals of '
           f'{result["journal"]} MiB, in {"virtual" if result["virtual"] else "real"} time: '
           f'{result["processor"]:.2f} s of CPU time per survivor')
    yield f'  {"seconds since the failure":26}{"first":>7}{"median":>7}{"last":>7}  waits for'
    for name, cause, step in list_steps(result):
        yield f'  {name:26}{step["first"]:7.3f}{step["median"]:7.3f}{step["last"]:7.3f}  {cause}'
    yield (f'  GFS2 searched for journal heads for {result["search"]:.2f} s, '
           f'up to {result["searched by one"]} times on one node')
