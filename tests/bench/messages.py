# SPDX-License-Identifier: GPL-2.0-only
"""Agreed messages through libvcs and through libcpg, in virtual time on 1 Gbit/s links."""

import itertools

import support
from lab.lab import Lab, Needs
from stack import flood
from stack.cluster import Cluster
from stack.corosync import CorosyncNode

from . import comparison, results

LINK_MBIT = 1000
STACKS = {'vcs': (comparison.Vcs, 'flood'), 'corosync': (comparison.Corosync, 'cpgbench')}


def add_cpgbench(archive):
    support.make('tests/bench/programs')
    archive.add_program(support.BUILD / 'bench/cpgbench')


def measure_stack(stack, nodes):
    node_class, program = STACKS[stack]
    with Lab(Needs(nodes, memory=200, software=(*CorosyncNode.SOFTWARE, add_cpgbench))) as lab:
        lab.boot()
        cluster = Cluster(lab, node_class=node_class)
        cluster.prepare()
        comparison.form_cluster(cluster)
        # knet sends only small packets until it has discovered the path MTU.
        lab.sleep(10)
        lab.network.set_rate(LINK_MBIT)
        for size, total in flood.TOTALS.items():
            yield {'stack': stack, 'nodes': nodes, 'size': size,
                   'latency': flood.latency(lab, size, program),
                   'rate': flood.rate(lab, total, size, program)}
        lab.check_kernel_logs()


def measure(options):
    for nodes, stack in itertools.product(options.nodes or (3, 8), STACKS):
        yield from measure_stack(stack, nodes)


def format_report(rows):
    cells = {(row['nodes'], row['size'], row['stack']): row for row in rows}
    return results.rst_table(
        ['nodes', 'bytes', 'VCS, per second', 'libcpg', 'VCS, latency in µs', 'libcpg'],
        [[str(nodes), str(size),
          *(f'{round(cells[nodes, size, stack]["rate"], -2):,.0f}' for stack in STACKS),
          *(f'{cells[nodes, size, stack]["latency"] * 1e6:.0f}' for stack in STACKS)]
         for nodes, size in sorted({key[:2] for key in cells})])


PARTS = {'messages': results.Part('The rate and latency of agreed messages, beside libcpg',
                                  measure, format_report)}
