# SPDX-License-Identifier: GPL-2.0-only
"""A node tries to mount a block-level copy of the shared disk (safety.rst, D4 and D7)."""

import pytest

import support
from lab import initramfs
from stack import gfs2
from stack.cluster import Cluster

# Use a small disk, because the copy is kept in the memory of a host.
pytestmark = pytest.mark.lab(**{**gfs2.NEEDS, 'disk_size': 64})

COPY = '/dev/loop0'
BLOCK = 4096
MARKER_OFFSET, LOCATION_OFFSET = 15 * BLOCK, 13 * BLOCK
MAGIC = b'vcs-dlmd marker\0'


def copy_disk(filesystem, nodeid):
    """Copy the disk to a loop device on this node, and return the copy's filesystem."""
    filesystem.lab.hosts[nodeid].run(
        f'dd if={filesystem.device} of=/tmp/copy bs=1M iflag=direct && losetup {COPY} /tmp/copy')
    return gfs2.Gfs2(filesystem.cluster, device=COPY)


def copy_disk_without_location(filesystem, nodeid):
    """Make a copy that only the disk marker can tell from the original."""
    copy = copy_disk(filesystem, nodeid)
    host = filesystem.lab.hosts[nodeid]
    host.run(f'dd if=/dev/zero of={COPY} bs={BLOCK} seek={LOCATION_OFFSET // BLOCK} count=1 '
             'conv=fsync && rm -f /var/lib/vcs/*.location')
    return copy


def count_writes_to_copy(host):
    return int(host.read(f'/sys/block/{COPY.removeprefix("/dev/")}/stat').split()[4])


def read_marker_block(lab):
    return lab.disk.read(MARKER_OFFSET, BLOCK)


def write_marker_block(host, data):
    host.put('/tmp/block', data.ljust(BLOCK, b'\0'))
    host.run(f'dd if=/tmp/block of=/dev/shared bs={BLOCK} seek={MARKER_OFFSET // BLOCK} '
             'oflag=direct conv=fsync')


def assert_refused_by_marker(lab, nodeid, mount, since):
    assert mount.wait(), 'the mount of another disk succeeded'
    lab.wait_for('is not the disk that the other nodes have mounted', nodeid, 'kernel', since)
    lab.wait_for('Wrong medium type', nodeid, 'mount', since)


def assert_mount_is_refused_as_wrong_disk(filesystem, nodeid, options=None):
    since = filesystem.lab.cursor()
    assert_refused_by_marker(filesystem.lab, nodeid, filesystem.start_mount(nodeid, options), since)


def assert_refused_by_location(filesystem, nodeid, cause):
    lab = filesystem.lab
    since = lab.cursor()
    assert filesystem.start_mount(nodeid).wait(), 'the mount of another disk succeeded'
    lab.wait_for(rf'gfs: cannot mount: (\S+) may be a copy: .*{cause}.*"vcsctl fs moved \1"',
                 nodeid, 'kernel', since)


@pytest.mark.lab(fix='copy-of-the-disk')
def test_mount_of_a_disk_copy_is_refused(lab):
    cluster, host = Cluster(lab), lab.hosts[3]
    original = gfs2.Gfs2(cluster).start(1, 2)
    original.write_on_all([1, 2])
    # The members write nothing from here on, so the copy does not differ from the original.
    lab.run_on_all('sync', [1, 2])
    copy = copy_disk(original, 3)
    assert_mount_is_refused_as_wrong_disk(copy, 3)
    assert_mount_is_refused_as_wrong_disk(copy, 3, 'spectator')
    assert count_writes_to_copy(host) == 0
    original.mount(3)
    original.write_on_all()
    original.verify_synced_writes(3)
    original.unmount()
    original.fsck()

    # With no node to compare with, the copy is refused until the filesystem has moved there.
    assert_refused_by_location(copy, 3, 'last mounted from another disk')
    assert count_writes_to_copy(host) == 0
    host.run(f'vcsctl fs moved --yes {COPY}')
    copy.mount(3)

    # The original is then refused.
    assert_mount_is_refused_as_wrong_disk(original, 1)
    cluster[1].vcsctl_must_fail(f'fs moved --yes {original.device}', 'lab:gfs is mounted on')
    copy.unmount(3)
    assert_refused_by_location(original, 3, 'has mounted a newer copy')

    # Node 1 has not seen the move, so only the order of the mounts decides.
    mounts = {1: original.start_mount(1), 3: copy.start_mount(3)}
    winner, = (nodeid for nodeid, mount in mounts.items() if not mount.wait())
    original.finish(winner)


@pytest.mark.slow
@pytest.mark.lab(hosts=5, providers=['cman'], disk_size=128)
def test_copies_are_refused_among_simultaneous_mounts(lab):
    cluster = Cluster(lab)
    original = gfs2.Gfs2(cluster).start(1, 2, journals=5)
    original.unmount(2)
    copies = {nodeid: copy_disk_without_location(original, nodeid) for nodeid in (3, 5)}

    since = lab.cursor()
    mounts = {nodeid: copies.get(nodeid, original).start_mount(nodeid) for nodeid in (2, 3, 4, 5)}
    for nodeid in copies:
        assert_refused_by_marker(lab, nodeid, mounts.pop(nodeid), since)
    for mount in mounts.values():
        mount.result()
    original.write_on_all([1, 2, 4])
    original.finish(1, 2, 4)


@pytest.mark.slow
@pytest.mark.lab(providers=['cman'], portable=False)
def test_copy_is_refused_if_its_node_leaves_and_returns_during_an_aborted_recovery(lab):
    cluster = Cluster(lab)
    original = gfs2.Gfs2(cluster).start()
    copy = copy_disk_without_location(original, 3)

    # Node 3 needs both members for its unmount, but only they need each other for the recovery.
    lab.network.block_port(gfs2.DLM_PORT, (1, 2), (2, 1))
    since = lab.cursor()
    original.unmount(3)
    mount = copy.start_mount(3)
    cluster[3].wait_kernel_message('listener dlm:gfs registered', since)
    assert not lab.events.find(r'generation \d+ done', source='kernel', since=since)
    lab.hosts[2].kill()
    assert_refused_by_marker(lab, 3, mount, since)
    original.finish(1)


@pytest.mark.slow
@pytest.mark.lab(hosts=4, providers=['cman'], portable=False)
def test_marker_is_written_only_for_a_join_and_blocks_no_recovery(lab):
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start(1, journals=4)
    assert not any(read_marker_block(lab)), 'the first mount wrote a marker'
    filesystem.mount(2, 3)
    marker = read_marker_block(lab)
    assert marker.startswith(MAGIC)

    filesystem.unmount(2)
    since = lab.cursor()
    lab.hosts[3].kill()
    cluster[1].wait_kernel_message('jid=2: Done', since)
    filesystem.write_on_all([1])
    assert read_marker_block(lab) == marker, 'a recovery without a join wrote a marker'

    # While node 1 hangs in writing a marker for node 4, node 2 fails and is recovered.
    filesystem.rejoin(3, mount=False)
    filesystem.start_mount(2, 'spectator').result()
    lab.disk.hold(1, MARKER_OFFSET, BLOCK)
    since = lab.cursor()
    mount = filesystem.start_mount(4)
    cluster[4].wait_kernel_message('the mount is waiting for another node', since)
    since = lab.cursor()
    lab.hosts[2].kill()
    cluster[1].wait_kernel_message(r'recover generation \d+ done', since)
    assert mount.running

    # A waiting mount can be killed.
    mount.kill()
    assert mount.wait(5)
    mount = filesystem.start_mount(4)
    lab.sleep(2)
    lab.disk.release(1)
    mount.result()
    filesystem.finish(1, 4)


@pytest.mark.slow
@pytest.mark.lab(providers=['cman'], portable=False)
def test_mount_gets_another_marker_if_the_node_that_writes_it_fails(lab):
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start(1, 2)
    for nodeid in 1, 2:
        lab.disk.hold(nodeid, MARKER_OFFSET, BLOCK)
    mount = filesystem.start_mount(3)
    lab.poll(lambda: lab.disk.held_writes(1) + lab.disk.held_writes(2), what='a marker')
    writer, other = (1, 2) if lab.disk.held_writes(1) else (2, 1)
    # The marker reaches the disk, but its writer never learns that.
    lab.hosts[writer].pause()
    lab.disk.release(writer)
    lab.hosts[writer].kill()
    lab.poll(lambda: lab.disk.held_writes(other), what='another marker')
    lab.disk.release(other)
    mount.result(120)
    filesystem.finish(other, 3)


@pytest.mark.slow
@pytest.mark.lab(providers=['cman'])
def test_marker_replaces_earlier_markers_but_no_other_data(lab):
    cluster, host = Cluster(lab), lab.hosts[1]
    original = gfs2.Gfs2(cluster).start(1)
    copy = copy_disk(original, 3)

    from_daemon = (support.TOP / 'tests/stored/1.0.0-rc1/disk-blocks').read_bytes()[BLOCK:]
    from_kernel = b'\x3d\xa4\xad\xde'
    for earlier in from_daemon, from_kernel:
        write_marker_block(host, earlier)
        assert_mount_is_refused_as_wrong_disk(copy, 3)
        assert read_marker_block(lab).startswith(MAGIC)
        assert read_marker_block(lab) != from_daemon

    newer_version = MAGIC[:-1] + b'\1' + from_daemon[len(MAGIC):]
    for foreign in newer_version, from_daemon[:-1] + b'x', b'label':
        write_marker_block(host, foreign)
        since = lab.cursor()
        assert_refused_by_location(copy, 3, 'last mounted from another disk')
        cluster[1].wait_kernel_message('cannot write the disk marker: .* other data', since)
        assert read_marker_block(lab) == foreign.ljust(BLOCK, b'\0')
    original.mount(2)
    original.write_on_all([1, 2])
    original.finish(1, 2)


@pytest.mark.slow
@pytest.mark.lab(providers=['cman'])
def test_location_decides_if_only_spectators_are_mounted(lab):
    original = gfs2.Gfs2(Cluster(lab)).start(1)
    original.start_mount(2, 'spectator').result()
    original.unmount(1)
    marker = read_marker_block(lab)
    assert_refused_by_location(copy_disk(original, 3), 3, 'last mounted from another disk')
    original.mount(3)
    assert read_marker_block(lab) == marker
    original.finish(2, 3)


@pytest.mark.slow
@pytest.mark.lab(providers=['cman'], software=[initramfs.packaged_programs('iscsi', 'dmsetup')])
def test_location_is_known_without_history_and_by_several_names(lab):
    cluster = Cluster(lab)
    original = gfs2.Gfs2(cluster).start(1)
    original.unmount(1)

    # Node 3 has never mounted the filesystem.
    copy = copy_disk(original, 3)
    assert_refused_by_location(copy, 3, 'last mounted from another disk')
    original.mount(3)
    original.unmount(3)

    # Node 2 knows the shared disk by another identifier, which it adds by mounting with node 1.
    alias = gfs2.Gfs2(cluster, device='/dev/dm-0')
    lab.hosts[2].run('dmsetup --noudevsync create alias --uuid LVM-alias '
                     f'--table "0 {lab.disk.size // 512} linear {original.device} 0"')
    assert_refused_by_location(alias, 2, 'last mounted from another disk')
    original.mount(1)
    alias.mount(2)
    original.unmount(1, 2)
    alias.mount(2)
    alias.unmount(2)

    # A damaged record is replaced by the administrator.
    lab.hosts[1].run(f'echo junk | dd of={original.device} bs=512 seek=105 conv=fsync')
    assert_refused_by_location(original, 1, 'record is damaged')
    lab.hosts[1].run(f'vcsctl fs moved --yes {original.device}')
    original.mount(1)
    original.finish(1)
