# SPDX-License-Identifier: GPL-2.0-only
"""The stacks that the benchmarks compare: VCS, and corosync with dlm_controld."""

import contextlib
import itertools
import os
import re

from lab import qemu
from lab.lab import Lab, Needs
from stack import filesystems, gfs2
from stack.cluster import Cluster
from stack.corosync import CorosyncNode
from stack.providers import CmanNode

# The MiB that mkfs.gfs2 gives each journal on a disk of 100 GB.
JOURNAL = 128


class Vcs(CmanNode):
    NAME = 'VCS'

    def start_monitor(self):
        """Do not start an event monitor, because the corosync stack does not run one either."""

    def views(self, since):
        return [(event.time, list(map(int, event.match[1].split(','))))
                for event in self.find_kernel_messages(r'vcs: .* members node ([\d,]+)$', since)]

    def start_lock_daemon(self):
        gfs2.start_dlmd(self.cluster, self.nodeid)


class Corosync(CorosyncNode):
    NAME = 'corosync'

    def start_lock_daemon(self):
        # The stock modules have harmless warnings that the lab does not know.
        self.host.allow('')
        self.host.use_stock_modules('dlm', 'gfs2')
        self.start_dlm_controld()


class OwningCorosync(Corosync):
    NAME = 'with ownership'
    DLM_OPTIONS = 'plock_ownership=1\n'


def form_cluster(cluster):
    since = cluster.lab.cursor()
    cluster.parallel(lambda node: node.join())
    cluster.lab.wait_until(lambda: all(cluster.nodeids in (view for _, view in node.views(since))
                                       for node in cluster), 120, 'a view with all nodes')


@contextlib.contextmanager
def prepared_cluster(stack, needs, detection='test'):
    """Boot new hosts. With the detection "test", both stacks have a failure timeout of 1 s."""
    with Lab(needs) as lab:
        lab.boot()
        cluster = Cluster(lab, node_class=stack, detection=detection)
        cluster.prepare()
        yield cluster
        lab.check_kernel_logs()


@contextlib.contextmanager
def new_filesystems(stack, mode='virtual', nodes=3, count=1, journal=JOURNAL, detection='test'):
    """Yield the Filesystems of a running cluster. They are not mounted yet."""
    needs = Needs(mode=mode, memory=max(512, 256 + 6 * count), reorder=False,
                  software=Corosync.SOFTWARE, **filesystems.needs(count, nodes, journal))
    with prepared_cluster(stack, needs, detection) as cluster:
        mounts = filesystems.Filesystems(cluster, count, journal).mkfs_sparse()
        mounts.add_partitions()
        form_cluster(cluster)
        cluster.parallel(lambda node: node.start_lock_daemon())
        yield mounts


def mount_in_turn(mounts):
    """Mount on one node after another, because the stock GFS2 has races between mounts."""
    for nodeid in mounts.cluster.nodeids:
        mounts.mount(nodeid)
    # Let the locks of the last mount settle.
    mounts.lab.sleep(2)


def conditions(lab):
    """Return the fields of a result that results.describe_machine() needs."""
    return {'kernel': lab.kernel.release, 'host_cpus': os.cpu_count(),
            'host_load': os.getloadavg()[0],
            'accelerator': 'with KVM' if qemu.has_kvm() else 'without KVM'}


def for_each_case(function, cases, stacks=(Vcs, Corosync)):
    """Return a Part.measure that calls function(stack, case) for {label: case} and each stack.

    The function yields results with a "value", and may override their "case" and "stack". The
    stacks alternate, so that a load on the build machine affects them equally.
    """
    def measure(options):
        runs = [(label, stack) for label, stack in itertools.product(cases, stacks)
                if re.search(options.only, f'{label}: {stack.NAME}')] * (options.rounds or 1)
        for number, (label, stack) in enumerate(runs, 1):
            print(f'  run {number} of {len(runs)}: {label}: {stack.NAME}', flush=True)
            for result in function(stack, cases[label]):
                yield {'case': label, 'stack': stack.NAME} | result
    return measure
