# SPDX-License-Identifier: GPL-2.0-only
"""The time from the failure of a node until all other nodes have written to its files."""

import dataclasses
import random
import statistics

from lab.errors import CheckFailed

from . import comparison, results

HEARTBEAT_SECONDS = 0.1


@dataclasses.dataclass(frozen=True)
class Case:
    """workload and failure are commands for the victim. Without the latter, it loses power."""

    mode: str = 'virtual'
    nodes: int = 3
    count: int = 1
    journal: int = comparison.JOURNAL
    detection: str = 'test'
    workload: str = None
    failure: str = None


VIRTUAL = {
    '1 filesystem': Case(),
    '10 filesystems': Case(count=10),
    '10 filesystems, 512 MiB journals': Case(count=10, journal=512),
    '50 filesystems': Case(count=50),
    # A first mount reads all journals, which would be 100 GiB at the default size.
    '50 filesystems, 16 nodes, 8 MiB journals': Case(nodes=16, count=50, journal=8),
    'the node had just created 8,000 files':
        Case(workload='mkdir /mnt/1/new && cd /mnt/1/new && seq 8000 | xargs touch'),
    'the node panics': Case(failure='echo c >/proc/sysrq-trigger'),
    'the node runs ``reboot -f``': Case(failure='exec reboot -nf'),
    'default timeouts of both stacks': Case(detection='default'),
}
QEMU = {'1 filesystem': Case('qemu'), '10 filesystems': Case('qemu', count=10)}
QEMU_FIFTY = {'50 filesystems': Case('qemu', count=50)}


def time_recovery(mounts, case):
    lab = mounts.lab
    *survivors, victim = mounts.cluster.nodeids
    host = lab.hosts[victim]
    # The failure must not always fall on the same point between two heartbeats.
    lab.sleep(random.uniform(0, HEARTBEAT_SECONDS))
    if case.workload:
        host.run(case.workload, 300)
    # The victim creates a file for each survivor, and keeps the locks.
    mounts.prepare_writers([victim], 1, victim)
    mounts.prepare_writers(survivors, '$NODEID', 1)
    mounts.release_writers(victim)
    mounts.wait_lines([victim], line=victim)

    since, start = lab.cursor(), lab.now()
    if case.failure:
        mounts.expect_failure(victim)
        host.allow('')
        host.start(case.failure)
        lab.sleep(0.002)
    else:
        host.kill()
    mounts.release_writers(*survivors)
    synced = mounts.wait_lines(survivors, since, timeout=600).values()
    fenced = mounts.cluster.wait_fenced(victim, since).time
    if min(synced) < fenced:
        raise CheckFailed('a survivor wrote before the fence, so it did not wait for a recovery')
    mounts.verify_synced_writes(survivors[0])
    return {'value': max(synced) - start, 'fenced': fenced - start}


def measure(stack, case):
    with comparison.new_filesystems(stack, case.mode, case.nodes, case.count, case.journal,
                                    case.detection) as mounts:
        comparison.mount_in_turn(mounts)
        yield time_recovery(mounts, case) | comparison.conditions(mounts.lab)


def format_seconds(values):
    text = f'{statistics.median(values):.2f}'
    return f'{text} ({min(values):.2f} to {max(values):.2f}, {len(values)} runs)' \
        if len(values) > 1 else text


def format_report(rows):
    return results.comparison_table('seconds', rows, format_seconds, ratio=True)


def format_qemu_report(rows):
    return f'{format_report(rows)}\n{results.describe_machine(rows)}'


PARTS = {
    'recovery': results.Part('Recovery from the failure of a node',
                             comparison.for_each_case(measure, VIRTUAL), format_report),
    'qemu-recovery': results.Part('Recovery with 1 and 10 filesystems, in QEMU',
                                  comparison.for_each_case(measure, QEMU), format_qemu_report),
    'qemu-fifty': results.Part('Recovery with 50 filesystems, in QEMU',
                               comparison.for_each_case(measure, QEMU_FIFTY), format_qemu_report),
}
