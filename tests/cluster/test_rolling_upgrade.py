# SPDX-License-Identifier: GPL-2.0-only
"""A cluster is upgraded from the baseline version to this tree while GFS2 is in use.

The steps are those of "Upgrading VCS" in maintenance.rst: one node at a time, but without packages.
"""

import pathlib

import pytest

import baseline
import support
from lab import kernel
from stack import gfs2
from stack.cluster import Cluster
from support import TOP

pytestmark = [pytest.mark.release, pytest.mark.lab(**gfs2.NEEDS, portable=False)]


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
    install_tools(node, baseline.tree())


def upgrade_tools(node):
    """Switch to the new daemons while the old modules are loaded and GFS2 is mounted."""
    install_tools(node, TOP)
    node.fenced.kill()
    node.fenced.wait()
    node.start_fenced()
    gfs2.reload_dlmd(node)
    assert 'member, quorate' in node.host.run('exec vcsctl status')


def upgrade_modules(filesystem, node):
    filesystem.finish(node.nodeid)
    node.dlmd.kill()
    node.dlmd.wait()
    node.unload_modules()
    node.host.install_modules(node.host.kernel.project_modules())
    node.prepare()
    filesystem.cluster.join(node.nodeid)
    gfs2.start_dlmd(filesystem.cluster, node.nodeid)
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

    upgrade_tools(cluster[3])
    filesystem.write_on_all()
    upgrade_modules(filesystem, cluster[3])
    filesystem.write_on_all()
    # Nodes with the old version recover a failed node that ran the new version.
    fail_and_rejoin(filesystem, 3)
    # One old and one new node recover a failed node that ran the old version.
    fail_and_rejoin(filesystem, 2)
    upgrade_tools(cluster[1])
    upgrade_modules(filesystem, cluster[1])

    filesystem.write_on_all()
    filesystem.verify_synced_writes(1)
    fenced = lab.events.find(r'^off (\d+) requested', source='power')
    assert {event.match[1] for event in fenced} == {'2', '3'}
    filesystem.finish()
