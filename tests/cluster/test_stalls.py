# SPDX-License-Identifier: GPL-2.0-only
"""Every stall must have a reported cause, whatever the fault.

Whenever a writer has stalled for five seconds, "vcsctl status" on its node
names a cause, and "vcsctl check" there fails. Add each new kind of fault here.
"""

import re
import signal

import pytest

from stack import configuration, gfs2
from stack.cluster import Cluster

STALL_SECONDS = 5
WRITE_PAUSE_MS = 250
# The interval at which vcsctl is run again on a node with a stalled writer.
REPEAT_SECONDS = 2
# Corosync needs almost STALL_SECONDS to detect a node failure. vcsctl may therefore still report
# the stalled connection to the failed node, or the first phase of the recovery.
COROSYNC_DETECTION_CAUSES = r'tcp:\d|stop(:\d)?'
FAULTS = []


def fault(causes, tier='slow', providers=('cman', 'userbridge'), seconds=8, stalls=True,
          with_corosync=None, **cluster_arguments):
    """Register a function that injects a fault.

    causes   a pattern for all wait causes that "vcsctl status" may report; the
             first alternative must occur
    seconds  how long the writers are observed afterwards
    stalls   False if the writers need not stall: they may continue, or fail with an error
    with_corosync  replaces causes if corosync provides membership
    """
    def register(inject):
        inject.causes = {'cman': causes,
                         'userbridge': f'{with_corosync or causes}|{COROSYNC_DETECTION_CAUSES}'}
        inject.seconds, inject.stalls = seconds, stalls
        inject.providers = providers
        inject.cluster_arguments = cluster_arguments
        FAULTS.append(pytest.param(inject, id=inject.__name__, marks=getattr(pytest.mark, tier)))
        return inject
    return register


class Site:
    """Three nodes that write to GFS2. Checks that vcsctl reports a cause when a writer stalls."""

    def __init__(self, lab, **cluster_arguments):
        self.lab = lab
        self.cluster = Cluster(lab, **cluster_arguments)
        self.filesystem = gfs2.Gfs2(self.cluster).start()
        # {writer's event source: (node ID, job)} and {source: time of its last write}
        self.writers, self.last_write = {}, {}
        # `asked` maps a node ID to the time of its last query. `queries` lists the running vcsctl
        # commands as (command, node ID, stalled writer, time of its last write, job).
        self.asked, self.queries = {}, []
        self.causes = set()
        lab.events.listeners.append(self._record_write_time)
        for node in self.cluster:
            node.host.expect_exit()
            node.host.allow('I/O error')
            self._install_config_files(node)
            self.start_writer(node.nodeid, f'own{node.nodeid}')
            self.start_writer(node.nodeid, 'shared', '-s')
        for source in self.writers:
            lab.wait_for('^synced ', source=source, count=2)

    def _install_config_files(self, node):
        """Install lab.conf and lab.key, without which "vcsctl check" would always fail."""
        text = '[cluster]\nprovider = userbridge\n'
        if node.PROVIDER == 'cman':
            text = '[cluster]\n' + ''.join(f'[node {host.nodeid}]\naddress = {host.address}\n'
                                           for host in self.lab.hosts.values())
        configuration.install(node.host, {configuration.CONF: text,
                                          configuration.KEY: self.cluster.key})

    def start_writer(self, nodeid, file, option='', pause_ms=WRITE_PAUSE_MS, setup=''):
        source = f'writer of {file} on node {nodeid}'
        self.last_write[source] = self.lab.now()
        self.writers[source] = nodeid, self.lab.hosts[nodeid].spawn(
            f'{setup} exec lines {option} {gfs2.MOUNT_POINT}/{file} {nodeid} {pause_ms}', source)

    def _record_write_time(self, event):
        if event.source in self.last_write:
            self.last_write[event.source] = event.time

    def _is_stalled(self, source):
        nodeid, job = self.writers[source]
        return (job.running and self.lab.hosts[nodeid].state == 'up' and
                self.lab.now() - self.last_write[source] >= STALL_SECONDS + WRITE_PAUSE_MS / 1000)

    def _start_queries(self, source):
        nodeid = self.writers[source][0]
        if self.lab.now() < self.asked.get(nodeid, 0) + REPEAT_SECONDS:
            return
        self.asked[nodeid] = self.lab.now()
        for command in 'status', 'check':
            if not any(query[:2] == (command, nodeid) for query in self.queries):
                self.queries.append((command, nodeid, source, self.last_write[source],
                                     self.lab.hosts[nodeid].start(f'exec vcsctl {command} lab')))

    def _check_query_result(self, command, nodeid, source, last_write, job):
        # Check the command's output only if the stall that triggered it still persists.
        if not self._is_stalled(source) or self.last_write[source] != last_write:
            return
        stall = f'the {source} has stalled for {self.lab.now() - last_write:.1f} s'
        self.lab.note(f'{stall}; vcsctl {command}:\n{job.text()}')
        if command == 'check':
            assert job.status == 1 and re.search('^FAIL ', job.text(), re.M), \
                f'{stall}, but "vcsctl check" passes:\n{job.text()}'
            return
        cause = re.search(r'^  waiting for +([\w:-]+)', job.text(), re.M)
        assert cause and cause[1] != 'nothing', f'{stall} without a cause:\n{job.text()}'
        self.causes.add(gfs2.node_names_to_ids(cause[1]))

    def check_stall_reports(self, seconds):
        """Check the stall reports for this many seconds, then wait for pending vcsctl commands."""
        end = self.lab.now() + seconds
        while self.lab.now() < end or self.queries:
            assert self.lab.now() < end + 30, f'vcsctl hangs: {self.queries}'
            if self.lab.now() < end:
                for source in filter(self._is_stalled, self.writers):
                    self._start_queries(source)
            self.lab.sleep(0.1)
            for query in [query for query in self.queries if not query[-1].running]:
                self.queries.remove(query)
                self._check_query_result(*query)

    def fail_node(self, nodeid=3, power_switch='normal'):
        self.lab.power.set_mode(power_switch)
        self.lab.hosts[nodeid].kill()

    def hang_disk(self, *nodeids):
        for nodeid in nodeids:
            self.lab.disk.hold(nodeid)


# Nodes and fencing


@fault('fence:3')
def fence_device_fails(site):
    site.fail_node(power_switch='failing')


@fault('fence:3', tier='release')
def fence_device_hangs(site):
    site.fail_node(power_switch='hanging')


@fault('fence:3', tier='release')
def fence_daemons_stopped(site):
    for node in site.cluster:
        node.fenced.kill(signal.SIGSTOP)
    site.fail_node()


@fault('fence:3', tier='release')
def fence_daemons_killed(site):
    for node in site.cluster:
        node.fenced.kill()
    site.fail_node()


@fault('fence:3', providers=['cman'], detection='virtual', seconds=7)
def node_paused(site):
    site.lab.power.set_mode('hanging')
    site.lab.hosts[3].pause(clock_runs=True)


@fault('quorum')
def quorum_lost(site):
    site.fail_node(2)
    site.fail_node(3)


# The network


@fault('fence:3|quorum')
def partition(site):
    site.lab.power.set_mode('failing')
    site.lab.network.partition([1, 2], [3])


@fault('fence:3|heartbeat:3|listeners', tier='release', providers=['cman'])
def link_cut_in_one_direction(site):
    site.lab.power.set_mode('failing')
    site.lab.network.cut(3, 1)


@fault('heartbeat:3|quorum|heartbeat:[12]', tier='check', seconds=7, with_corosync='quorum')
def node_fails_during_outage(site):
    """When quorum returns, nodes 1 and 2 suspect each other for one more heartbeat interval."""
    site.fail_node()
    site.lab.network.partition([1], [2])
    site.check_stall_reports(6)
    site.lab.network.heal()


@fault(r'tcp:\d|heartbeat:\d', tier='release', providers=['cman'], seconds=15, stalls=False)
def frames_lost(site):
    site.lab.network.set_loss({pair: 0.25 for other in (2, 3) for pair in ((1, other), (other, 1))})


@fault('tcp:3')
def dlm_port_blocked(site):
    site.lab.network.block_port(gfs2.DLM_PORT, (3, 1), (3, 2))


# Daemons


@fault('disk:3', seconds=7)
def disk_hangs_while_dlmd_restarts(site):
    site.hang_disk(3)
    site.lab.sleep(2)
    site.cluster[1].dlmd.kill()
    site.lab.sleep(1)
    gfs2.start_dlmd(site.cluster, 1)


@fault(r'tcp:\d')
def dlm_port_blocked_without_dlmd(site):
    for node in site.cluster:
        node.dlmd.kill()
    site.lab.network.block_port(gfs2.DLM_PORT, (3, 1), (3, 2))


@fault('messages|fence:3|provider|quorum|heartbeat:3|read:3|listeners', providers=['userbridge'],
       tier='release', seconds=25)
def corosyncd_killed(site):
    site.lab.power.set_mode('failing')
    site.cluster[3].daemon.kill()
    site.start_writer(1, 'image', '-i', pause_ms=20)


@fault('fence:3|provider|quorum|heartbeat:3|read:3|listeners', providers=['userbridge'],
       tier='release', seconds=12, stalls=False)
def corosync_stopped(site):
    site.lab.power.set_mode('failing')
    site.cluster[3].corosync.kill(signal.SIGSTOP)


# The filesystem and its disk


@fault('frozen:2')
def filesystem_frozen(site):
    site.lab.hosts[2].run(f'exec fsfreeze --freeze {gfs2.MOUNT_POINT}')


@fault('disk:3', tier='check')
def disk_hangs(site):
    site.hang_disk(3)


@fault(r'disk:\d|journals')
def disk_hangs_during_recovery(site):
    site.fail_node()
    site.hang_disk(1, 2)


@fault('heartbeat:3|fence:3|journals', tier='release', seconds=12, stalls=False)
def disk_lost(site):
    gfs2.expect_panic(site.lab.hosts[3])
    site.lab.disk.block(3)


@pytest.mark.lab(**gfs2.NEEDS, portable=False)
@pytest.mark.parametrize('inject', FAULTS)
def test_every_stall_has_a_reported_cause(lab, inject):
    if lab.provider.PROVIDER not in inject.providers:
        pytest.skip(f'this fault applies only to {inject.providers}')
    site = Site(lab, **inject.cluster_arguments)
    # A healthy cluster must report no cause, or the checks below would pass trivially.
    assert re.search('waiting for +nothing', lab.hosts[1].run('exec vcsctl status lab'))
    lab.hosts[1].run('exec vcsctl check lab')

    inject(site)
    # The existing writers may already hold all locks that they need, so start one that needs a lock
    # of node 3.
    site.start_writer(1, 'own3')
    site.check_stall_reports(inject.seconds)
    print(f'reported causes: {sorted(site.causes)}')
    allowed = inject.causes[lab.provider.PROVIDER]
    expected = allowed.split('|')[0]
    assert not inject.stalls or any(re.fullmatch(expected, cause) for cause in site.causes)
    assert all(re.fullmatch(allowed, cause) for cause in site.causes), site.causes
