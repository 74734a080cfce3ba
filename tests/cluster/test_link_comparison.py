# SPDX-License-Identifier: GPL-2.0-only
"""Measure how long a fault of link 0 stalls GFS2, on VCS and on the conventional stack.

Run with "-s" to see the figures of Documentation/admin/links.rst. Each fault
gets a new cluster, because a stack may not recover from it.
"""

import pytest

from stack import gfs2, link_faults
from stack.cluster import Cluster
from stack.corosync import CorosyncNode
from stack.providers import UserbridgeNode

pytestmark = [pytest.mark.release, pytest.mark.lab(**gfs2.NEEDS, links=2, portable=False),
              pytest.mark.parametrize('fault', link_faults.FAULTS, ids=lambda f: f.__name__)]

FAULT_SECONDS = 30
KNET_SETTLE_SECONDS = 10


class ActiveLinksNode(UserbridgeNode):
    """A node whose corosync sends on all links at once, as the manual recommends.

    Its token timeout equals the failure timeout of vcs_cman, whatever the number of nodes.
    """

    def corosync_conf(self):
        return UserbridgeNode.corosync_conf(self).replace(
            'transport: knet\n',
            'transport: knet\n    link_mode: active\n    token_coefficient: 0\n')


class ActiveLinksCorosyncNode(ActiveLinksNode, CorosyncNode):
    """The conventional stack, with the same corosync.conf."""


def wait_knet_links(lab):
    """Wait until corosync uses all links and can detect a link failure at its normal speed."""
    for host in lab.hosts.values():
        lab.poll(lambda: 'disconnected' not in host.run('exec corosync-cfgtool -s'), 60,
                 f'all knet links of {host.name} to connect')
    # For a while after it starts, knet takes longer than the token timeout to declare a link down.
    # No event marks the end of that period, so sleep.
    lab.sleep(KNET_SETTLE_SECONDS)


def measure_link_fault(filesystem, fault, stack):
    """Inject a link fault and print the longest stall. Return whether the cluster survived."""
    lab = filesystem.lab
    if stack != 'cman':
        wait_knet_links(lab)
    start_time, since = lab.now(), lab.cursor()
    with fault(lab, 2, 0):
        lab.sleep(FAULT_SECONDS)
    stall = link_faults.longest_stall(filesystem, start_time)
    fenced = lab.events.find('^off', source='power', since=since)
    print(f'{stack}, {fault.__name__}: stall {stall:.2f} s, fenced: {"yes" if fenced else "no"}')
    return not fenced and stall < FAULT_SECONDS


def test_vcs_survives_a_link_fault(lab, fault):
    link_faults.add_bridges(lab)
    cluster = Cluster(lab, node_class=ActiveLinksNode if lab.provider is UserbridgeNode else None)
    cluster.form()
    assert measure_link_fault(link_faults.mount_and_write(cluster), fault, lab.provider.PROVIDER)


@pytest.mark.lab(providers=[], software=CorosyncNode.SOFTWARE)
def test_measure_link_fault_stall_of_dlm_controld_with_sctp(lab, fault):
    link_faults.add_bridges(lab)
    lab.run_on_all('exec modprobe sctp', lab.nodeids)
    cluster = Cluster(lab, node_class=ActiveLinksCorosyncNode)
    cluster.parallel(CorosyncNode.join)
    cluster.wait_members(lab.nodeids)
    cluster.parallel(lambda node: node.start_dlm_controld('sctp'))
    filesystem = gfs2.Gfs2(cluster)
    filesystem.mkfs()
    filesystem.mount()
    filesystem.start_shared_writers()
    # Each of the DLM's SCTP associations must have a path on each link.
    associations = lab.hosts[1].read('/proc/net/sctp/assocs')
    assert all(address in associations for address in lab.hosts[2].addresses), associations
    measure_link_fault(filesystem, fault, 'dlm_controld')
