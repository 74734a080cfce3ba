# SPDX-License-Identifier: GPL-2.0-only
"""Many vcs_cman nodes in one host, each in a network namespace on one bridge."""

import json

KEY = '/etc/vcs/key'
SETUP = '''
set -e
modprobe -a vcs vcs_cman
ip link add br0 type bridge
ip link set br0 up
while read -r i address; do
    ip netns add n$i
    printf 'link %s\\n' "add v$i type veth peer name eth0 netns n$i" \\
        "set v$i master br0 up" | ip -batch -
    printf '%s\\n' 'link set lo up' "address add $address dev eth0" \\
        'link set eth0 up mtu {mtu}' | ip -n n$i -batch -
done <<END
{addresses}
END
'''


class Namespaces:
    """Node N is in the namespace nN. The peer of its eth0 is vN, a port of br0.

    address is a format string that takes the node ID.
    """

    def __init__(self, host, count, address='10.78.0.{}', prefix=24, mtu=1500):
        self.host = host
        self.nodeids = list(range(1, count + 1))
        self.address = address
        # Do not wait for IPv6 duplicate address detection.
        flags = ' nodad' if ':' in address else ''
        addresses = '\n'.join(f'{nodeid} {address.format(nodeid)}/{prefix}{flags}'
                              for nodeid in self.nodeids)
        host.run(SETUP.format(addresses=addresses, mtu=mtu), timeout=300)
        host.put(KEY, bytes(range(32)), 0o600)

    def vcsctl(self, nodeid, arguments):
        """Run vcsctl in a node's namespace, and return (exit status, output)."""
        return self.host.try_run(f'exec ip netns exec n{nodeid} vcsctl {arguments}')

    def query(self, nodeid, arguments):
        """Return the parsed output of "vcsctl ARGUMENTS -j", which must succeed."""
        return json.loads(self.host.run(f'exec ip netns exec n{nodeid} vcsctl {arguments} -j'))

    def members(self, nodeid, cluster):
        """Return the IDs of the members that a node sees, or None if it is not in the cluster."""
        status, text = self.vcsctl(nodeid, f'node list {cluster} -j')
        return None if status else [node['nodeid'] for node in json.loads(text) if node['in_view']]

    def wait_members(self, cluster, members, on=None, timeout=120):
        """Wait until the nodes in "on" (default: members) report exactly these members."""
        for nodeid in on or members:
            self.host.lab.poll(lambda nodeid=nodeid: self.members(nodeid, cluster) == members,
                               timeout, f'node {nodeid} to see the members {members}')

    def wait_status(self, nodeid, text):
        """Wait until the output of "vcsctl status" contains the given text."""
        self.host.lab.poll(lambda: text in self.vcsctl(nodeid, 'status')[1], 60,
                           f'the status "{text}" on node {nodeid}')

    def peers(self, *nodeids):
        """Return the join option that lists these nodes, or all."""
        return 'peers=' + '+'.join(f'{nodeid}@{self.address.format(nodeid)}'
                                   for nodeid in nodeids or self.nodeids)

    def join(self, cluster, options):
        """Join on all nodes, without waiting for the cluster to form."""
        self.host.run('\n'.join(
            f'ip netns exec n{nodeid} vcsctl cluster join {cluster} --no-wait -K {KEY} '
            f'-o nodeid={nodeid},{self.peers()},{options} || exit 1'
            for nodeid in self.nodeids), timeout=300)
