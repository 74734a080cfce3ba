# SPDX-License-Identifier: GPL-2.0-only
"""A node tries to mount a block-level copy of the shared disk (safety.rst, D4 and D7)."""

import pytest

from lab import initramfs
from stack import gfs2
from stack.cluster import Cluster

# Use a small disk, because the copy is kept in the memory of a host.
pytestmark = pytest.mark.lab(**{**gfs2.NEEDS, 'disk_size': 64})

COPY = '/dev/loop0'


def copy_disk(filesystem, nodeid):
    """Copy the disk to a loop device on this node, and return the copy's filesystem."""
    filesystem.lab.hosts[nodeid].run(
        f'dd if={filesystem.device} of=/tmp/copy bs=1M iflag=direct && losetup {COPY} /tmp/copy')
    return gfs2.Gfs2(filesystem.cluster, device=COPY)


def assert_mount_is_refused_as_wrong_disk(filesystem, nodeid, members, options=None):
    lab = filesystem.lab
    since = lab.cursor()
    assert filesystem.start_mount(nodeid, options).wait(), 'the mount of another disk succeeded'
    lab.wait_for(rf'gfs: cannot mount: /dev/\w+ is not the disk that node {members} has mounted',
                 nodeid, 'kernel', since)
    lab.wait_for('Wrong medium type', nodeid, 'mount', since)
    # The refused mount must not have started a DLM recovery on the members.
    assert not lab.events.find('dlm: gfs: dlm_recover', source='kernel', since=since)


def assert_first_mount_is_refused(filesystem, nodeid, cause):
    lab = filesystem.lab
    since = lab.cursor()
    assert filesystem.start_mount(nodeid).wait(), 'the mount of another disk succeeded'
    lab.wait_for(rf'gfs: cannot mount: (\S+) may be a copy: .*{cause}.*"vcsctl fs moved \1"',
                 nodeid, 'kernel', since)


def test_mount_of_a_disk_copy_is_refused(lab):
    cluster, host = Cluster(lab), lab.hosts[3]
    original = gfs2.Gfs2(cluster).start(1, 2)
    original.write_on_all([1, 2])
    # The members write nothing from here on, so the copy does not differ from the original.
    lab.run_on_all('sync', [1, 2])
    copy = copy_disk(original, 3)
    writes = f'awk "{{print \\$5}}" /sys/block/{COPY.removeprefix("/dev/")}/stat'
    assert_mount_is_refused_as_wrong_disk(copy, 3, '[12]')
    assert_mount_is_refused_as_wrong_disk(copy, 3, '[12]', 'spectator')
    assert int(host.run(writes)) == 0
    original.mount(3)
    original.write_on_all()
    original.verify_synced_writes(3)
    original.unmount()
    original.fsck()

    # With no node to compare with, the copy is refused until the filesystem has moved there.
    assert_first_mount_is_refused(copy, 3, 'last mounted from another disk')
    assert int(host.run(writes)) == 0
    host.run(f'vcsctl fs moved --yes {COPY}')
    copy.mount(3)

    # The original is then refused, even after a reload of vcs-dlmd.
    since = lab.cursor()
    gfs2.reload_dlmd(cluster[3])
    cluster[3].wait_kernel_message(r'gfs: dlm_recover \d+ generation 2 done', since)
    assert_mount_is_refused_as_wrong_disk(original, 1, 3)
    cluster[1].vcsctl_must_fail(f'fs moved --yes {original.device}', 'lab:gfs is mounted on')
    copy.unmount(3)
    assert_first_mount_is_refused(original, 3, 'has mounted a newer copy')

    # Node 1 has not seen the move, so only the order of the mounts decides.
    mounts = {1: original.start_mount(1), 3: copy.start_mount(3)}
    winner, = (nodeid for nodeid, mount in mounts.items() if not mount.wait())
    original.finish(winner)


@pytest.mark.slow
@pytest.mark.lab(providers=['cman'], software=[initramfs.packaged_programs('iscsi', 'dmsetup')])
def test_location_is_known_without_history_and_by_several_names(lab):
    cluster = Cluster(lab)
    original = gfs2.Gfs2(cluster).start(1)
    original.unmount(1)

    # Node 3 has never mounted the filesystem.
    copy = copy_disk(original, 3)
    assert_first_mount_is_refused(copy, 3, 'last mounted from another disk')
    original.mount(3)
    original.unmount(3)

    # Node 2 knows the shared disk by another identifier, which it adds by mounting with node 1.
    alias = gfs2.Gfs2(cluster, device='/dev/dm-0')
    lab.hosts[2].run('dmsetup --noudevsync create alias --uuid LVM-alias '
                     f'--table "0 {lab.disk.size // 512} linear {original.device} 0"')
    assert_first_mount_is_refused(alias, 2, 'last mounted from another disk')
    original.mount(1)
    alias.mount(2)
    original.unmount(1, 2)
    alias.mount(2)
    alias.unmount(2)

    # A damaged record is replaced by the administrator.
    lab.hosts[1].run(f'echo junk | dd of={original.device} bs=512 seek=105 conv=fsync')
    assert_first_mount_is_refused(original, 1, 'record is damaged')
    lab.hosts[1].run(f'vcsctl fs moved --yes {original.device}')
    original.mount(1)
    original.finish(1)


@pytest.mark.release
def test_mount_is_not_refused_if_members_cannot_write_the_disk_marker(lab):
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start(1)

    # The only member has a hung disk. The mount waits and reports the cause, and no node is fenced.
    since = lab.cursor()
    lab.disk.hold(1)
    mount = filesystem.start_mount(2)
    gfs2.wait_fault_reported([cluster[2]], 'disk:1', lab.now() + 5)
    lab.wait_for('the mount is waiting for another node', 2, 'kernel', since)
    lab.sleep(30)
    lab.disk.release(1)
    mount.result()
    filesystem.start_mount(3, 'spectator').result()
    filesystem.unmount(1, 2)

    # The only member is a spectator, which cannot write the disk marker. Node 1 therefore mounts
    # without verifying that it has the same disk.
    since = lab.cursor()
    filesystem.mount(1)
    lab.wait_for('mounting without verifying .* node 3 cannot write', 1, 'dlmd', since)
    assert not lab.events.find('^off', source='power')
    filesystem.finish(1, 3)
