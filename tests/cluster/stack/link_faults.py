# SPDX-License-Identifier: GPL-2.0-only
"""Faults of a single link, for labs with two links, and their effect on GFS2.

Each fault is a context manager that takes the lab, a host's node ID and the
link number, and repairs the link at the end of the block.
"""

import contextlib
import itertools

from . import gfs2

# A fault lasts much longer than both the failure timeout and the longest acceptable stall.
FAULT_SECONDS = 2.5
# The longest time between two writes of a node. It includes the writer's pause of 0.2 s.
STALL_LIMIT = 0.5

# Put each address on a bridge, as on a hypervisor. The bridge also lets a test simulate a loss of
# carrier. An emulated network card cannot lose its carrier, but a bridge does when its only port is
# down.
ADD_BRIDGE = """
set -e
ip address flush dev eth{link}
ip link add br{link} type bridge
ip link set eth{link} master br{link}
ip address add {address}/24 dev br{link}
ip link set br{link} up
"""


def add_bridges(lab):
    for host in lab.hosts.values():
        for link, address in enumerate(host.addresses):
            host.run(ADD_BRIDGE.format(link=link, address=address))


def pairs_with_node(lab, nodeid):
    return [pair for pair in itertools.permutations(lab.nodeids, 2) if nodeid in pair]


@contextlib.contextmanager
def lose_frames(lab, pairs, link, share=1):
    lab.network.set_loss(dict.fromkeys(pairs, share), link)
    yield
    lab.network.set_loss(dict.fromkeys(pairs, 0), link)


def silent(lab, nodeid, link):
    return lose_frames(lab, pairs_with_node(lab, nodeid), link)


def one_way(lab, nodeid, link):
    end = lab.rng.randrange(2)
    return lose_frames(lab, [pair for pair in pairs_with_node(lab, nodeid) if pair[end] == nodeid],
                       link)


def packet_loss(lab, nodeid, link):
    return lose_frames(lab, pairs_with_node(lab, nodeid), link, 0.25)


def switch_failure(lab, _nodeid, link):
    return lose_frames(lab, list(itertools.permutations(lab.nodeids, 2)), link)


@contextlib.contextmanager
def flapping(lab, nodeid, link):
    for _ in range(5):
        with silent(lab, nodeid, link):
            lab.sleep(lab.rng.uniform(0.05, 0.5))
        lab.sleep(lab.rng.uniform(0.05, 0.5))
    with silent(lab, nodeid, link):
        yield


@contextlib.contextmanager
def carrier_loss(lab, nodeid, link):
    lab.hosts[nodeid].run(f'exec ip link set eth{link} down')
    yield
    lab.hosts[nodeid].run(f'exec ip link set eth{link} up')


@contextlib.contextmanager
def ifdown(lab, nodeid, link):
    """Take the interface down and remove its address, as Debian's ifdown does."""
    host = lab.hosts[nodeid]
    host.run(f'ip address flush dev br{link} && ip link set br{link} down')
    yield
    host.run(f'ip address add {host.addresses[link]}/24 dev br{link} && ip link set br{link} up')


FAULTS = [silent, one_way, carrier_loss, ifdown, packet_loss, flapping, switch_failure]


def mount_and_write(cluster):
    """Mount GFS2, and have all nodes write to one file so that each write needs DLM messages."""
    gfs2.start_dlmd(cluster)
    filesystem = gfs2.Gfs2(cluster)
    filesystem.mkfs()
    filesystem.mount()
    filesystem.start_shared_writers()
    return filesystem


def longest_stall(filesystem, start_time):
    return max(filesystem.longest_stall(f'sharer{nodeid}', start_time)
               for nodeid in filesystem.cluster.nodeids)


def measure_stall(filesystem, fault, nodeid, link):
    """Inject a fault, repair it, and return the longest time between two writes of a node."""
    lab = filesystem.lab
    lab.note(f'{fault.__name__} on link {link} of node {nodeid}')
    start_time, since = lab.now(), lab.cursor()
    with fault(lab, nodeid, link):
        lab.sleep(FAULT_SECONDS)
    stall = longest_stall(filesystem, start_time)
    assert not lab.events.find('"event":"(suspect|view)"', source='monitor', since=since)
    return stall


def lock_links(node):
    """Return {(peer, link): the state of the DLM's connection}."""
    rows = map(str.split, node.host.read('/proc/fs/vcs_dlm/peers').splitlines()[1:])
    return {(int(peer), int(link)): state for peer, _, link, state, *_ in rows}


def wait_all_links_carry_locks(cluster, links=2):
    expected = ['up'] * links * (len(cluster.nodeids) - 1)
    cluster.lab.poll(lambda: all(list(lock_links(node).values()) == expected for node in cluster),
                     3, f'{links} links to carry locks')
