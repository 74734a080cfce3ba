# SPDX-License-Identifier: GPL-2.0-only
"""Whether a healthy node is evicted while its processes starve, in QEMU."""

from lab.lab import Needs
from stack import gfs2

from . import comparison, results

LOAD_SECONDS = 20
FLOOD_PACKETS_PER_SECOND = 5000
NEEDS = Needs(hosts=4, mode='qemu', memory=512, dlm=True, reorder=False,
              software=(*gfs2.NEEDS['software'], *comparison.Corosync.SOFTWARE))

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


class RealtimeCorosync(comparison.Corosync):
    """corosync with its default real-time priority, at which it can starve its own clients."""

    def corosync_conf(self):
        return super().corosync_conf().replace('sched_rr: no', 'sched_rr: yes')


def measure_eviction(stack, load):
    with comparison.prepared_cluster(stack, NEEDS, 'default') as cluster:
        lab = cluster.lab
        observer, other, *_, victim = cluster
        for host in lab.running_hosts():
            host.allow('')
        victim.host.run(FREEZABLE_VAR)
        comparison.form_cluster(cluster)
        since = lab.cursor()
        job = victim.host.start(LOADS[load])
        if 'flood' in load:
            other.host.run(FLOOD.format(victim.host, FLOOD_PACKETS_PER_SECOND,
                                        FLOOD_PACKETS_PER_SECOND * LOAD_SECONDS), 5 * LOAD_SECONDS)
        elif 'leaves' in load:
            lab.wait_until(job.text, 30, '/var to be frozen')
            lab.loop.spawn(other.leave)
        job.wait(5 * LOAD_SECONDS)
        yield {'value': any(victim.nodeid not in view for _, view in observer.views(since))}


def format_report(rows):
    return results.comparison_table('runs with an eviction', rows,
                                    lambda evicted: f'{sum(evicted)} of {len(evicted)}')


PARTS = {'starved': results.Part(
    f'Evictions of a healthy node under {LOAD_SECONDS} s of load, in QEMU',
    comparison.for_each_case(measure_eviction, {load: load for load in LOADS},
                             (comparison.Vcs, RealtimeCorosync)), format_report)}
