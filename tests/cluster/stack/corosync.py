# SPDX-License-Identifier: GPL-2.0-only
"""The conventional stack, for comparison: corosync and dlm_controld, without VCS."""

from lab import initramfs

from . import gfs2
from .providers import COROSYNC, UserbridgeNode

# Without post_join_delay=0, fencing would wait after each join.
DLM_CONF = '''\
enable_startup_fencing=0
post_join_delay=0
device lab /usr/sbin/fence_lab action=off
'''
DLM_DIRECTORIES = '''
mkdir -p /etc/dlm /dev/misc /run/dlm_controld /var/log/dlm_controld
ln -sf /dev/dlm-control /dev/dlm-monitor /dev/dlm_plock /dev/misc
'''


class CorosyncNode(UserbridgeNode):
    """A node_class for Cluster; wait_members() and the Gfs2 class work with it."""

    PROVIDER = 'corosync'
    SOFTWARE = (COROSYNC, initramfs.packaged_programs('dlm', 'dlm_controld'))
    # Further lines of dlm.conf.
    DLM_OPTIONS = ''

    # The event cursor of the last join. Earlier memberships may be from before a reboot.
    _joined_at = 0

    def prepare(self):
        """Do nothing: corosync joins as soon as it starts, so join() starts it."""

    def corosync_conf(self):
        """Return the text of corosync.conf.

        If the token timeout is 1000 ms, set token_coefficient to 0, so that corosync detects a
        failure as fast as vcs_cman.
        """
        return super().corosync_conf().replace('token: 1000\n',
                                               'token: 1000\n    token_coefficient: 0\n')

    def join(self):
        self._joined_at = self.lab.cursor()
        self.start_corosync()

    def leave(self, force=False):
        result = self.host.try_run('corosync-cfgtool -H --force')
        self.corosync.wait()
        return result

    def views(self, since=0):
        """Return (time, members) for each membership that corosync has logged."""
        return [(event.time, list(map(int, event.match[1].split())))
                for event in self.lab.events.find(r'\[QUORUM\] Members\[\d+\]:((?: \d+)+)',
                                                  self.nodeid, 'corosync', since)]

    def members(self):
        views = self.views(self._joined_at)
        return views[-1][1] if views else []

    poll_members = members

    def start_dlm_controld(self, protocol='tcp'):
        gfs2.load_modules(self.host, manager='')
        self.host.run(DLM_DIRECTORIES)
        ports = ''.join(f'connect lab node={nodeid} port={nodeid}\n'
                        for nodeid in self.cluster.nodeids)
        self.host.put('/etc/dlm/dlm.conf',
                      f'protocol={protocol}\n{self.DLM_OPTIONS}{DLM_CONF}{ports}')
        self.host.start('exec dlm_controld -D >/run/dlm.log 2>&1')
        # The DLM refuses mounts until it knows the local node.
        local = f'/sys/kernel/config/dlm/cluster/comms/{self.nodeid}/local'
        self.lab.poll(lambda: self.host.try_run(f'exec cat {local}') == (0, '1'), 60,
                      f'dlm_controld on {self.host.name}')


def start_dlm_controld(cluster):
    """Form a cluster of CorosyncNodes, and start dlm_controld on each."""
    cluster.parallel(CorosyncNode.join)
    cluster.wait_members(cluster.nodeids)
    cluster.parallel(CorosyncNode.start_dlm_controld)
