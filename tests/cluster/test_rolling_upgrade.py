# SPDX-License-Identifier: GPL-2.0-only
"""A cluster is upgraded from the baseline version to this tree, one node at a time.

The steps are those of "Upgrading from 1.0.0-rc1" in the release notes, but without packages. The
baseline has its default installation, with the kernel's own DLM and GFS2. test_groups.py shows that
an old node cannot join while the new version has a lockspace.
"""

import pathlib

import pytest

import baseline
import support
from lab import kernel
from stack import gfs2
from stack.cluster import Cluster
from support import TOP

PREINST = '/usr/lib/lab/preinst'


def add_baseline_libraries(archive):
    archive.add_program(baseline.tree() / 'build/tools/vcsctl', 'usr/lib/lab/baseline-vcsctl')
    archive.copy(PREINST, TOP / 'debian/vcs-tools.preinst')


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


def start_baseline_dlmd(node):
    since = node.lab.cursor()
    gfs2.load_modules(node.host, manager='')
    node.host.spawn('exec vcs-dlmd -f lab', 'dlmd')
    node.lab.wait_for('filesystems can be mounted', node.nodeid, 'dlmd', since)


def upgrade_tools(node):
    node.host.run(f'exec sh {PREINST} upgrade')
    install_tools(node, TOP)
    node.fenced.kill()
    node.fenced.wait()
    node.start_fenced()
    assert 'member, quorate' in node.vcsctl('status')[1]


def boot_and_start_mount(filesystem, nodeid):
    """A host boots with this tree's modules and tools."""
    filesystem.rejoin(nodeid, mount=False)
    return filesystem.start_mount(nodeid)


def reboot_and_start_mount(filesystem, nodeid):
    filesystem.cluster.leave(nodeid)
    filesystem.lab.hosts[nodeid].kill()
    return boot_and_start_mount(filesystem, nodeid)


def test_upgrade_needs_one_unmount_and_keeps_the_membership(lab):
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster)
    for node in cluster:
        install_baseline_version(node)
    cluster.form()
    cluster.parallel(start_baseline_dlmd)
    filesystem.mkfs()
    filesystem.mount()
    filesystem.start_per_node_writers()
    filesystem.write_on_all()
    assert 'in use: gfs\n' in lab.hosts[1].run(f'! sh {PREINST} upgrade')

    filesystem.stop_writers()
    filesystem.unmount()
    for nodeid in 1, 2:
        upgrade_tools(cluster[nodeid])
    mounts = [reboot_and_start_mount(filesystem, 1)]
    gfs2.wait_reported(cluster[1], 'status', 'upgrade:[23]')

    # Node 3 mounts again with the old version, and fails. The new version replays its journal.
    since = lab.cursor()
    filesystem.mount(3)
    filesystem.create_file_only_in_journal(3)
    lab.sleep(30)
    assert mounts[0].running
    lab.hosts[3].kill()
    cluster.wait_fenced(3, since)
    mounts.append(boot_and_start_mount(filesystem, 3))
    mounts.append(reboot_and_start_mount(filesystem, 2))
    for mount in mounts:
        mount.result(120)
    assert filesystem.verify_synced_writes(1)

    # Later upgrades need no unmount.
    lab.hosts[1].run(f'exec sh {PREINST} upgrade')
    filesystem.write_on_all()
    filesystem.verify_synced_writes(2)
    fenced = lab.events.find(r'^off (\d+) requested', source='power')
    assert {event.match[1] for event in fenced} == {'3'}
    filesystem.finish(fsck=True)
