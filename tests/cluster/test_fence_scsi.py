# SPDX-License-Identifier: GPL-2.0-only
"""GFS2 on a SAN, fenced by Debian's fence_scsi."""

import re

import pytest

from lab import initramfs
from stack import configuration, gfs2, san
from stack.cluster import Cluster

pytestmark = [pytest.mark.lab(**san.needs(), memory=512, dlm=True),
              pytest.mark.lab(software=gfs2.NEEDS['software']), pytest.mark.slow]

FENCE_CONF = '''\
[daemon]
clusters = lab
[default]
agent = /usr/sbin/fence_scsi
type = storage
trust_lio = 1
option.devices = /dev/sda
option.aptpl = 1
[node 1]
option.key = a1
[node 2]
option.key = a2
[node 3]
option.key = a3
'''
# The hosts have no udev.
LINK_BY_UUID = '''mkdir -p /dev/disk/by-uuid
ln -s /dev/sda /dev/disk/by-uuid/$(cat /sys/fs/gfs2/*/uuid | tr A-F a-f)'''
FENCE_TEST = 'vcsctl fence test lab 3 --yes'


def add_fence_scsi(archive):
    root = initramfs.package_root('scsi')
    for name in 'python3', 'sg_persist', 'sg_turs':
        archive.add_program(root / 'usr/bin' / name, f'usr/bin/{name}', root)
    for path in (*root.glob('usr/lib/python3*'), root / 'usr/share/fence'):
        archive.copy_tree(path.relative_to(root), path)
    for path in root.glob('usr/lib/python3*/**/*.so'):
        archive.add_program(path, path.relative_to(root), root)
    archive.copy('usr/sbin/fence_scsi', root / 'usr/sbin/fence_scsi')


def mount_gfs2(cluster):
    filesystem = gfs2.Gfs2(cluster)
    gfs2.start_dlmd(cluster)
    filesystem.mkfs()
    filesystem.mount()
    return filesystem


def run_fence_tests(lab, cluster, filesystem):
    """Verify that "vcsctl fence test" detects each wrong key, and passes with the right keys."""
    host = lab.hosts[1]

    def expect_failure(message, key='a3'):
        host.put('/etc/vcs/fence.conf', FENCE_CONF.replace('a2', 'a8').replace('a3', key), 0o600)
        status, output = host.try_run(FENCE_TEST, 300)
        assert status == 1 and re.search(message, output), output
        host.put('/etc/vcs/fence.conf', FENCE_CONF, 0o600)

    def register_key(nodeid):
        lab.hosts[nodeid].run(f'fence_scsi -o on -d /dev/sda -k a{nodeid}', 120)

    host.put('/etc/vcs/lab.conf', '[cluster]\n' + ''.join(
        f'[node {node.nodeid}]\naddress = {node.host.address}\n' for node in cluster))
    host.put('/usr/bin/ssh', configuration.SSH, 0o755)
    lab.run_on_all(LINK_BY_UUID, cluster.nodeids)
    expect_failure('root needs passwordless ssh')
    expect_failure(r'\[node 1] has the same fence device', key='a1')
    for node in cluster:
        node.host.allow('reservation conflict|critical nexus error|I/O error')
        node.host.start(configuration.SSHD)
    filesystem.unmount(2)
    # The fence agent reports success even for a key that no node has registered.
    expect_failure('FAILED: node ?3 can still write to 1 of 1 disks', key='a9')
    lab.hosts[3].run(f'! mountpoint {gfs2.MOUNT_POINT}')
    expect_failure('FAILED: node ?2 lost write access', key='a2')
    assert 'cannot write to all disks' in cluster[1].vcsctl('fence test lab 2 --yes')[1]
    register_key(2)

    fence_test = host.spawn(f'exec {FENCE_TEST}', 'fence-test')
    lab.wait_for('only node ?3 lost write access', 1, 'fence-test', timeout=120)
    expect_failure('another fence test is running')
    register_key(3)
    fence_test.result(120)
    assert '; last tested on' in cluster[1].vcsctl('check lab', 300)[1]
    filesystem.mount(2, 3)


@pytest.mark.lab(software=[add_fence_scsi])
def test_fence_scsi_stops_the_writes_of_a_running_node(lab):
    san.San(lab, san.PATHS[:1]).connect()
    cluster = Cluster(lab, [1, 2, 3])
    cluster.prepare()
    for node in cluster:
        node.host.put('/etc/vcs/fence.conf', FENCE_CONF, 0o600)
    cluster.join()
    cluster.wait_members([1, 2, 3])
    cluster[1].wait_event('quorum', 0, quorate=True)
    assert 'unfence:agent' in cluster[1].vcsctl('status')[1]
    # A node can write only while its key is registered. A join with --no-wait does not register the
    # key, but a join that waits does.
    assert 'NO registered' in lab.hosts[1].run('sg_persist -k /dev/sda')
    for node in cluster:
        node.host.run(f'vcsctl cluster join lab {node.join_arguments()}', 120)
    assert '0xa3' in lab.hosts[1].run('sg_persist -k /dev/sda')
    filesystem = mount_gfs2(cluster)
    run_fence_tests(lab, cluster, filesystem)
    filesystem.start_writer(3, 'victim')
    filesystem.wait_writes('victim')

    since = lab.cursor()
    gfs2.expect_panic(lab.hosts[3])
    lab.network.partition([3], [1, 2])
    cut = cluster.wait_event('fence', since, nodeid=3, fence_state='storage-fenced')
    filesystem.start_writer(1, 'successor', 'victim', count=20)
    filesystem.wait_writes('successor', 20, since)
    assert not [event for event in filesystem.synced_writes('victim') if event.time > cut.time]
    filesystem.write_on_all([1, 2])
    filesystem.verify_synced_writes(2)

    # Node 3 has panicked, because the disk rejected its next write.
    lab.hosts[3].wait_exit()
    assert gfs2.PANIC in lab.hosts[3].console_tail(300)
    filesystem.unmount(1, 2)
    cluster.leave(1, 2)
