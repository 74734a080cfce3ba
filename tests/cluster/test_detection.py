# SPDX-License-Identifier: GPL-2.0-only
"""How soon a failed node is removed."""

import pytest

from stack.cluster import Cluster

pytestmark = pytest.mark.lab(providers=['cman'], portable=False)

TIMEOUT, HEARTBEAT = 1.0, 0.1


def seconds_until_removed(cluster, victim, fail):
    """Call fail(host), and return the time until the last survivor has a view without it."""
    lab = cluster.lab
    since, start = lab.cursor(), lab.now()
    fail(lab.hosts[victim])
    events = {node: node.wait_event('node-failed', since, nodeid=victim)
              for node in cluster if node.nodeid != victim}
    return max(node.host.time_of(event.match['time_ns']) for node, event in events.items()) - start


def test_silent_node_is_removed_at_the_failure_timeout(lab):
    cluster = Cluster(lab)
    cluster.form()
    # The worst case: the node fails just after a heartbeat.
    lab.sleep(1)
    sent = lab.network.count(1, 2)
    while lab.network.count(1, 2) == sent:
        lab.sleep(0.002)
    seconds = seconds_until_removed(cluster, 1, lambda host: host.kill())
    assert TIMEOUT - HEARTBEAT / 4 < seconds < TIMEOUT + HEARTBEAT / 4
