# SPDX-License-Identifier: GPL-2.0-only
"""A cluster is upgraded from the baseline version to this tree while GFS2 is in use.

The steps are those of "Upgrading VCS" in maintenance.rst: one node at a time, but without packages.
The baseline has its default installation, with the kernel's own DLM and GFS2.
"""

import pathlib

import pytest

import baseline
import support
from lab import kernel
from stack import gfs2
from stack.cluster import Cluster
from support import TOP


def add_baseline_libraries(archive):
    archive.add_program(baseline.tree() / 'build/tools/vcsctl', 'usr/lib/lab/baseline-vcsctl')


pytestmark = [pytest.mark.release, pytest.mark.lab(**gfs2.NEEDS, portable=False),
              pytest.mark.lab(software=[add_baseline_libraries])]


def install_tools(node, tree):
    """Replace the programs by renaming, as dpkg does, because they may be running."""
    programs = ['vcsctl', 'vcs-fenced', 'vcs-dlmd']
    if node.PROVIDER == 'userbridge':
        programs.append('vcs-corosyncd')
    for name in programs:
        node.host.put('/usr/sbin/new', (tree / 'build/tools' / name).read_bytes(), 0o755)
        node.host.run(f'exec mv /usr/sbin/new /usr/sbin/{name}')


def install_baseline_version(node):
    host_kernel = node.host.kernel
    built = support.run(baseline.tree() / 'scripts/module-build', host_kernel.flavour,
                        host_kernel.tree)
    node.host.install_modules(kernel.read_stripped_modules(pathlib.Path(built)))
    node.host.use_stock_modules('dlm', 'gfs2')
    install_tools(node, baseline.tree())


def upgrade_tools(node):
    """Switch to the new daemons while GFS2 is mounted."""
    install_tools(node, TOP)
    node.fenced.kill()
    node.fenced.wait()
    node.start_fenced()
    gfs2.reload_dlmd(node)
    assert 'member, quorate' in node.host.run('exec vcsctl status')


def reboot_into_new_modules(filesystem, node, tools):
    """A host boots with this tree's modules. It gets the programs of the tree `tools`."""
    cluster = filesystem.cluster
    filesystem.finish(node.nodeid)
    node.host.kill()
    filesystem.lab.boot(node.nodeid)
    install_tools(node, tools)
    cluster.prepare(node.nodeid)
    cluster.join(node.nodeid)
    gfs2.start_dlmd(cluster, node.nodeid)
    filesystem.mount(node.nodeid)
    filesystem.start_per_node_writers(node.nodeid)


def fail_and_rejoin(filesystem, nodeid):
    """Kill a node, verify the synced writes, and rejoin the node with this tree's version."""
    cluster, since = filesystem.cluster, filesystem.lab.cursor()
    filesystem.create_file_only_in_journal(nodeid)
    filesystem.lab.hosts[nodeid].kill()
    cluster.wait_fenced(nodeid, since)
    survivors = [other for other in cluster.nodeids if other != nodeid]
    filesystem.write_on_all(survivors)
    filesystem.verify_synced_writes(survivors[0])
    filesystem.rejoin(nodeid)


def test_rolling_upgrade_keeps_gfs2_available(lab):
    cluster = Cluster(lab)
    for node in cluster:
        install_baseline_version(node)
    filesystem = gfs2.Gfs2(cluster).start()
    filesystem.start_shared_writers(1, 2)

    # Node 1 gets the new daemons first. Its mount continues with the stock modules.
    upgrade_tools(cluster[1])
    assert cluster[1].query('status')['unfixed_modules'] == ['dlm', 'gfs2']
    filesystem.write_on_all()

    # Node 3 gets the new modules first. The old vcs-guestd depends on the old vcs-dlmd to accept
    # them as safe for direct I/O.
    reboot_into_new_modules(filesystem, cluster[3], baseline.tree())
    assert cluster[2].query('status')['direct_io']['nodes_without_fix'] == [1, 2]
    filesystem.write_on_all()
    upgrade_tools(cluster[3])
    filesystem.write_on_all()

    # The stock modules recover a failed node that ran the fixed modules.
    fail_and_rejoin(filesystem, 3)
    # The stock and the fixed modules together recover a node that ran the old version.
    fail_and_rejoin(filesystem, 2)
    reboot_into_new_modules(filesystem, cluster[1], TOP)

    assert not any(node.query('status')['unfixed_modules'] for node in cluster)
    filesystem.write_on_all()
    filesystem.verify_synced_writes(1)
    fenced = lab.events.find(r'^off (\d+) requested', source='power')
    assert {event.match[1] for event in fenced} == {'2', '3'}
    filesystem.finish()
