# SPDX-License-Identifier: GPL-2.0-only
"""GFS2 on a SAN, fenced by Debian's fence_scsi."""

import pathlib
import re
import tempfile

import pytest

import support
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
CREATE_MULTIPATH = f'''dmsetup create --noudevsync --uuid mpath-disk disk --table \\
    "0 {san.DISK_MIB << 11} multipath 0 0 1 1 round-robin 0 2 1 /dev/sda 1 /dev/sdb 1" &&
    ln -sf dm-0 /dev/shared'''


def add_fence_scsi(archive):
    root = initramfs.package_root('scsi')
    for name in 'python3', 'sg_persist', 'sg_turs':
        archive.add_program(root / 'usr/bin' / name, f'usr/bin/{name}', root)
    for path in (*root.glob('usr/lib/python3*'), root / 'usr/share/fence'):
        archive.copy_tree(path.relative_to(root), path)
    for path in root.glob('usr/lib/python3*/**/*.so'):
        archive.add_program(path, path.relative_to(root), root)
    archive.copy('usr/sbin/fence_scsi', root / 'usr/sbin/fence_scsi')


def add_fence_scsi_of_debian_13(archive):
    """Replace the agent and its library. Both are plain Python, and run on Debian 12."""
    with tempfile.TemporaryDirectory() as directory:
        root = pathlib.Path(directory)
        for name in 'fence-agents-common', 'fence-agents-scsi':
            for package in support.run(support.SCRIPTS / 'suite-package', 'trixie', name).split():
                support.run('dpkg-deb', '-x', package, root)
        archive.copy_tree('usr/share/fence', root / 'usr/share/fence')
        archive.copy('usr/sbin/fence_scsi', root / 'usr/sbin/fence_scsi')


def start_cluster(lab, fence_conf):
    """Join without unfencing."""
    cluster = Cluster(lab, [1, 2, 3])
    cluster.prepare()
    for node in cluster:
        node.host.put('/etc/vcs/fence.conf', fence_conf, 0o600)
    cluster.join()
    cluster.wait_members([1, 2, 3])
    cluster[1].wait_event('quorum', 0, quorate=True)
    return cluster


def unfence(cluster, *nodeids):
    """The first node takes the reservation."""
    for node in map(cluster.__getitem__, nodeids):
        node.host.run(f'vcsctl cluster join lab {node.join_arguments()}', 120)


def mount_gfs2(cluster):
    filesystem = gfs2.Gfs2(cluster)
    gfs2.start_dlmd(cluster)
    filesystem.mkfs()
    filesystem.mount()
    return filesystem


def run_fence_tests(lab, cluster, filesystem):
    """Verify that "vcsctl fence test" detects each wrong key, and passes with the right keys."""
    host = lab.hosts[1]

    def expect_failure(message, key='a3', more=''):
        host.put('/etc/vcs/fence.conf', FENCE_CONF.replace('a2', 'a8').replace('a3', key) + more,
                 0o600)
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
    expect_failure('may be using 0xa[23], which is not in fence.conf', key='a9')
    # If the file gives the real keys to other nodes, only a write reveals the mistake.
    expect_failure('FAILED: node ?3 can still write to 1 of 1 disks', key='a9',
                   more='[node 8]\noption.key = a2\n[node 9]\noption.key = a3\n')
    lab.hosts[3].run(f'! grep {gfs2.MOUNT_POINT} /proc/mounts')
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
    cluster = start_cluster(lab, FENCE_CONF)
    assert 'unfence:agent' in cluster[1].vcsctl('status')[1]
    # A node can write only while its key is registered. A join with --no-wait does not register the
    # key, but a join that waits does.
    assert 'NO registered' in lab.hosts[1].run('sg_persist -k /dev/sda')
    unfence(cluster, 1, 2, 3)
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
    assert gfs2.PANIC in lab.hosts[3].console_tail(3000)
    filesystem.unmount(1, 2)
    cluster.leave(1, 2)


def registration_changes(host):
    return int(re.search(r'generation=(\w+)', host.run('exec sg_persist -k /dev/sda'))[1], 16)


@pytest.mark.lab(software=[add_fence_scsi, add_fence_scsi_of_debian_13], providers=['cman'])
def test_fence_scsi_of_debian_13_on_multipath_removes_only_the_victims_key(lab):
    """The agent's own "off" would briefly unregister a node that does not hold the reservation."""
    target, conf = san.San(lab), FENCE_CONF.replace('/dev/sda', '/dev/dm-0')
    target.connect()
    lab.run_on_all(CREATE_MULTIPATH, target.nodeids)
    cluster = start_cluster(lab, conf.replace('trust_lio = 1\n', ''))
    for command in ('vcs-fenced --validate 3',
                    f'vcsctl cluster join lab {cluster[1].join_arguments()}'):
        status, output = lab.hosts[1].try_run(command, 120)
        assert status == 1 and 'is on a Linux LIO target' in output, output
    assert not target.keys()

    for node in cluster:
        node.host.put('/etc/vcs/fence.conf', conf, 0o600)
    # This is the reply to "getprkey" if multipath.conf has a reservation_key.
    lab.hosts[1].put('/sbin/multipathd', '#!/bin/sh\necho 0xa1\n', 0o755)
    cluster[1].vcsctl_must_fail(f'cluster join lab {cluster[1].join_arguments()}',
                                'remove "reservation_key"')
    lab.hosts[1].put('/sbin/multipathd', '#!/bin/sh\necho none\n', 0o755)
    unfence(cluster, 3, 2, 1)
    assert sorted(target.keys()) == [0xa1, 0xa1, 0xa2, 0xa2, 0xa3, 0xa3]
    filesystem = mount_gfs2(cluster)
    for nodeid in 1, 2:
        filesystem.start_writer(nodeid, f'own{nodeid}')
        filesystem.wait_writes(f'own{nodeid}')
    since, changes = lab.cursor(), registration_changes(lab.hosts[1])
    lab.hosts[3].kill()
    cluster.wait_event('fence', since, nodeid=3, fence_state='storage-fenced')
    assert sorted(target.keys()) == [0xa1, 0xa1, 0xa2, 0xa2]
    assert registration_changes(lab.hosts[1]) == changes + 1
    for nodeid in 1, 2:
        filesystem.wait_writes(f'own{nodeid}', 5, lab.cursor())
    assert not lab.events.find('reservation conflict', source='kernel', since=since)


@pytest.mark.lab(software=[add_fence_scsi], providers=['cman'])
def test_missing_key_is_no_fence_after_the_array_has_lost_all_keys(lab):
    """The agent itself reports "Already OFF", although every host can write."""
    target, first = san.San(lab, san.PATHS[:1]), lab.hosts[1]
    target.connect()
    cluster = start_cluster(lab, FENCE_CONF)
    unfence(cluster, 1, 2, 3)
    mount_gfs2(cluster)
    first.run('exec sg_persist -n -o -C -K a1 /dev/sda')

    since = lab.cursor()
    lab.hosts[3].kill()
    for nodeid in 1, 2:
        lab.wait_for('own key is not registered', nodeid, 'fenced', since)
    for nodeid in 1, 2:
        lab.hosts[nodeid].run(f'exec sg_persist -n -o -I -S a{nodeid} /dev/sda')
    lab.wait_for('no reservation keeps a host', None, 'fenced', since, timeout=120)
    assert cluster[1].query('status')['waiting_for'] == 'fence:3'
    first.run('exec sg_persist -n -o -R -T 5 -K a1 /dev/sda')
    cluster.wait_event('fence', since, 120, nodeid=3, fence_state='storage-fenced')
