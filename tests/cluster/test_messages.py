# SPDX-License-Identifier: GPL-2.0-only
"""A flood of agreed messages: its rate and latency, on bad networks, and beside the last release.

The program flood verifies each message, and that all nodes see the same order.
"""

import itertools
import pathlib

import pytest

import baseline
import support
from lab import kernel
from stack import flood
from stack.cluster import Cluster

pytestmark = pytest.mark.lab(providers=['cman'], portable=False)

# The rate of 900-byte messages that narrow batches cannot exceed.
NARROW_RATE = 5000


def form(lab, mbit=1000):
    cluster = Cluster(lab)
    cluster.form()
    lab.network.set_rate(mbit)
    return cluster


def assert_membership_was_calm(lab, since):
    assert not lab.events.find('"event":"(suspect|view)"', source='monitor', since=since)


# The rates are those of libcpg in "make bench PARTS=messages". At 900 bytes, both stacks are
# limited by the link and are almost equal, so allow for a few steps of virtual time.
@pytest.mark.parametrize('rates, seconds', [
    pytest.param({64: 208600, 900: 52900}, 0.00021, id='3'),
    pytest.param({64: 63700, 900: 15200}, 0.00041, id='8',
                 marks=[pytest.mark.slow, pytest.mark.lab(hosts=8)])])
def test_rate_and_latency_on_gigabit_links(lab, rates, seconds):
    form(lab)
    for size, total in flood.TOTALS.items():
        assert flood.latency(lab, size) < seconds
        assert flood.rate(lab, total, size) > 0.97 * rates[size]


def test_flood_does_not_starve_heartbeats_on_a_slow_link(lab):
    form(lab, mbit=5)
    since = lab.cursor()
    rate = flood.rate(lab, 720, 900)
    # The leader's port was busy for more than two failure timeouts.
    assert 150 < rate < 5e6 / 8 / 900 / 2
    assert_membership_was_calm(lab, since)


def test_flood_continues_where_large_packets_are_dropped(lab):
    form(lab)
    since = lab.cursor()
    lab.network.set_mtu(576)
    # Finding out takes two or three lost wide batches, of at most 0.2 s each.
    assert 600 / flood.rate(lab, 600, 900) < 600 / NARROW_RATE + 0.6
    assert lab.network.count(1, 2)[1]
    lab.network.heal()
    lab.sleep(3)
    assert flood.rate(lab, 300, 900) > 5 * NARROW_RATE
    assert_membership_was_calm(lab, since)


def test_flood_completes_despite_packet_loss(lab):
    form(lab)
    since = lab.cursor()
    lab.network.set_loss(dict.fromkeys(itertools.permutations(lab.nodeids, 2), 0.1))
    flood.rate(lab, 240, 300)
    assert_membership_was_calm(lab, since)


@pytest.mark.release
@pytest.mark.parametrize('old', [1, 3], ids=['leader', 'follower'])
def test_batches_become_wide_once_the_last_release_has_left(lab, old):
    host = lab.hosts[old]
    built = support.run(baseline.tree() / 'scripts/module-build', host.kernel.flavour,
                        host.kernel.tree)
    host.install_modules(kernel.read_stripped_modules(pathlib.Path(built)))
    cluster = form(lab)
    since = lab.cursor()
    assert NARROW_RATE / 2 < flood.rate(lab, 300, 900) < NARROW_RATE * 1.1
    assert_membership_was_calm(lab, since)

    # A host boots with this tree's modules.
    cluster.leave(old)
    host.kill()
    cluster.rejoin(old, mount=False)
    assert flood.rate(lab, 300, 900) > 5 * NARROW_RATE
