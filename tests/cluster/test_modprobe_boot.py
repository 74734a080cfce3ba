# SPDX-License-Identifier: GPL-2.0-only
"""A cluster that comes up by modprobe and fstab alone, with kmod and the installed rules."""

import tempfile

import pytest

import support
from lab import process
from stack import gfs2
from stack.cluster import Cluster


def add_kmod_and_rules(archive):
    """The PREFIX shows that the kernel finds vcs-dlmd wherever it is installed."""
    archive.add_program(process.which('kmod'))
    with tempfile.TemporaryDirectory() as target:
        support.make('tools', 'install', f'DESTDIR={target}', 'PREFIX=/opt/vcs')
        archive.copy_tree('etc/modprobe.d', f'{target}/lib/modprobe.d')
    archive.copy('etc/modprobe.d/vcs-gfs2.conf', support.TOP / 'packaging/modprobe/vcs-gfs2.conf')


SET_UP = f'''set -e
    for name in modprobe modinfo depmod; do ln -sf kmod /usr/sbin/$name; done
    depmod
    mkdir -p /opt/vcs/sbin {gfs2.MOUNT_POINT}
    mv /usr/sbin/vcs-dlmd /opt/vcs/sbin
    rm /usr/sbin/vcsctl
    echo '/dev/shared {gfs2.MOUNT_POINT} gfs2 noatime 0 0' >>/etc/fstab'''


def boot(node):
    """Only vcs-fenced runs, because something has to operate the power switch."""
    host = node.host
    host.allow(gfs2.HARMLESS_WARNING)
    host.run(SET_UP)
    host.put('/lib/firmware/vcs/lab.key', node.cluster.key, 0o600)
    host.put('/etc/modprobe.d/cluster.conf',
             f'options vcs_cman join=lab,{node.join_options()}\n')
    host.run('exec modprobe vcs_cman')
    node.start_fenced()
    host.run(f'exec mount {gfs2.MOUNT_POINT}', 120)


@pytest.mark.lab(providers=['cman'], **gfs2.NEEDS | {
    'software': [*gfs2.NEEDS['software'], add_kmod_and_rules]})
def test_gfs2_survives_a_failure_without_vcsctl_and_the_dlmd_daemon(lab):
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster)
    filesystem.mkfs()
    cluster.parallel(boot)
    filesystem.start_shared_writers()

    since = lab.cursor()
    filesystem.create_file_only_in_journal(3)
    lab.hosts[3].kill()
    cluster.wait_fenced(3, since)
    filesystem.write_on_all([1, 2])

    lab.boot(3)
    boot(cluster[3])
    filesystem.write_on_all()
    filesystem.stop_writers()
    assert filesystem.verify_synced_writes(3)
    filesystem.unmount()
    filesystem.fsck()
