# SPDX-License-Identifier: GPL-2.0-only
"""The provider-specific steps of setting up a cluster.

To run all tests with a new provider, add its class to PROVIDERS.
"""

import signal

from lab import initramfs, process
from lab.errors import LabError

from .node import Node

# Disable sched_rr: the hosts have one CPU, on which corosync would starve its own receive threads.
COROSYNC_CONF = '''\
system {{
    sched_rr: no
}}
totem {{
    version: 2
    cluster_name: {name}
    transport: knet
{token}}}
logging {{
    to_stderr: yes
    to_syslog: no
}}
quorum {{
    provider: corosync_votequorum
{quorum}}}
nodelist {{
{nodes}}}
'''
COROSYNC_NODE = '''\
    node {{
        nodeid: {nodeid}
        name: node{nodeid}
{rings}        quorum_votes: {votes}
    }}
'''
PRELOAD = '/usr/lib/lab/corosync_preload.so'
COROSYNC = initramfs.packaged_programs('corosync', 'corosync', 'corosync-quorumtool',
                                       'corosync-cfgtool', 'corosync-cmapctl')


class CmanNode(Node):
    """A node whose membership provider is vcs_cman, in the kernel."""

    PROVIDER = 'cman'
    MODULE = 'vcs_cman'
    DETECTION = {
        'test': {'profile': 'real'},
        'default': {'profile': 'real'},
        'virtual': {'profile': 'virtual'},
        'slow': {'heartbeat': 1000, 'dead_threshold': 20},
    }

    def start_provider(self):
        self.host.put('/etc/vcs/key', self.cluster.key, 0o600)

    def join_arguments(self):
        return f'-K /etc/vcs/key -o {self.join_options()}'

    def join_options(self):
        cluster = self.cluster
        peers = '+'.join(f'{peer}@{"/".join(self.lab.hosts[peer].addresses)}'
                         f'*{cluster.votes.get(peer, 1)}' for peer in cluster.nodeids)
        return cluster.join_options({'nodeid': self.nodeid, 'peers': peers,
                                     **cluster.quorum_options(),
                                     **self.DETECTION[cluster.detection]})


class UserbridgeNode(Node):
    """A node that takes its membership from a real corosync, through vcs-corosyncd.

    The attributes corosync and daemon are the jobs of corosync and vcs-corosyncd. quorum (a list of
    lines) and nodelist (a list of node IDs) hold those sections of corosync.conf. Call write_conf()
    after changing them.
    """

    PROVIDER = 'userbridge'
    MODULE = 'vcs_userbridge'
    SOFTWARE = (COROSYNC, initramfs.project_programs('vcs-corosyncd'))
    GRACE_SECONDS = 10
    # Token timeouts. With corosync's default of 3000 ms, detecting a node failure takes eight
    # seconds.
    TOKEN_MS = {'test': 1000, 'default': None, 'slow': 5000}

    def __init__(self, cluster, nodeid):
        super().__init__(cluster, nodeid)
        self.corosync = None
        self.daemon = None
        self.nodelist = cluster.nodeids
        self.quorum = [f'{key}: {value}' for key, value in cluster.quorum_options().items()]

    def start_provider(self):
        self.host.run('rm -f /var/lib/vcs/*.nodelist')
        self.start_corosync()
        self.start_daemon()

    def stop_provider(self):
        for job in self.daemon, self.corosync:
            job.kill(signal.SIGTERM)
            job.wait()

    def wait_reachable(self, peer, since):
        self.lab.wait_for(rf'\[QUORUM\] Members\[\d+\]:(?: \d+)* {self.nodeid}\b', peer,
                          'corosync', since, timeout=60)

    def join_arguments(self):
        return f'-p userbridge -o {self.cluster.join_options({"grace": self.GRACE_SECONDS})}'

    def _ring_lines(self, nodeid):
        return ''.join(f'        ring{link}_addr: {address}\n'
                       for link, address in enumerate(self.lab.hosts[nodeid].addresses))

    def corosync_conf(self):
        cluster = self.cluster
        token = self.TOKEN_MS[cluster.detection]
        nodes = (COROSYNC_NODE.format(nodeid=nodeid, votes=cluster.votes.get(nodeid, 1),
                                      rings=self._ring_lines(nodeid))
                 for nodeid in self.nodelist)
        return COROSYNC_CONF.format(
            name=cluster.name, nodes=''.join(nodes),
            token=f'    token: {token}\n' if token else '',
            quorum=''.join(f'    {line}\n' for line in self.quorum))

    def write_conf(self):
        self.host.put('/etc/corosync/corosync.conf', self.corosync_conf())

    def start_corosync(self):
        # A killed corosync leaves its shared memory behind.
        self.host.run('mkdir -p /var/lib/corosync /etc/corosync; exec rm -rf /dev/shm/qb-*')
        self.write_conf()
        preload = ''
        if self.lab.mode == 'virtual':
            self.host.put(PRELOAD, (process.BUILD / 'corosync_preload.so').read_bytes())
            preload = f'LD_PRELOAD={PRELOAD} '
        self.corosync = self.host.spawn(f'{preload}exec corosync -f', 'corosync')

    def start_daemon(self):
        since = self.lab.cursor()
        self.daemon = self.host.spawn('exec vcs-corosyncd -f', 'corosyncd')
        self.lab.wait_for('serving cluster', self.nodeid, 'corosyncd', since, timeout=60)

    def kill_daemon(self):
        since = self.lab.cursor()
        self.daemon.kill()
        self.wait_event('state', since, state='suspended')


class ExternalNode(Node):
    """A node with an out-of-tree membership provider. It joins with "vcsctl cluster up".

    SOURCE is the directory with the provider's Kbuild file. OPTIONS are extra join options.
    """

    SOURCE = None
    OPTIONS = ''

    def load_modules(self):
        modules = self.host.kernel.external_modules(self.SOURCE)
        alias = f'alias=vcs-provider-{self.PROVIDER}\0'.encode()
        name = next((name for name, data in modules.items() if alias in data), None)
        if not name:
            raise LabError(f'no module in {self.SOURCE} has '
                           f'MODULE_ALIAS_VCS_PROVIDER("{self.PROVIDER}")')
        self.host.put(f'/run/{name}', modules[name])
        self.host.run(f'modprobe vcs && exec insmod /run/{name}')
        self.MODULE = name.removesuffix('.ko')

    def start_provider(self):
        cluster = self.cluster
        options = {'provider': self.PROVIDER, 'wait_for_all': int(cluster.wait_for_all)}
        lines = ['[cluster]', *f'{cluster.join_options(options)},{self.OPTIONS}'.split(',')]
        for node in cluster:
            lines += [f'[node {node.nodeid}]', f'address = {node.host.address}']
        self.host.put(f'/etc/vcs/{cluster.name}.conf', '\n'.join([*lines, '']))
        self.host.put(f'/etc/vcs/{cluster.name}.key', cluster.key, 0o600)

    def join_command(self):
        return f'vcsctl cluster up {self.cluster.name}'


def external_provider(name, source, options):
    return type('ExternalNode', (ExternalNode,),
                {'PROVIDER': name, 'SOURCE': source, 'OPTIONS': options})


PROVIDERS = {node.PROVIDER: node for node in (CmanNode, UserbridgeNode)}
