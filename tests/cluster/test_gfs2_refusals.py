# SPDX-License-Identifier: GPL-2.0-only
"""A writer that takes no locks gets a filesystem to itself, or not at all (safety.rst, D6)."""

import re
import signal

import pytest

from lab import initramfs, process
from stack import gfs2
from stack.cluster import Cluster

DISK = '/dev/shared'
NOLOCK = 'lockproto=lock_nolock'
MKFS = f'mkfs.gfs2 -O -p lock_dlm -t lab:gfs -j 3 -J 8 {DISK}'
FSCK = f'fsck.gfs2 -y {DISK}'


def add_guarded_programs(archive):
    """Install gfs2-utils as the package vcs-dlmd leaves it."""
    root = initramfs.package_root('gfs2')
    archive.add_program(process.TOOLS / 'vcs-gfs2-guard')
    for name in 'mkfs.gfs2', 'fsck.gfs2', 'tunegfs2', 'gfs2_edit':
        archive.add_program(root / 'usr/sbin' / name, f'usr/sbin/{name}.distrib', root)
        archive.add_link(f'usr/sbin/{name}', 'vcs-gfs2-guard')


pytestmark = pytest.mark.lab(**{**gfs2.NEEDS, 'disk_size': 64, 'software': [add_guarded_programs]},
                             providers=['cman'])


def assert_refused(host, command, cause):
    status, output = host.try_run(command)
    assert status and re.search(f'refusing to use {DISK}: .*{cause}', output), output
    return status


def assert_mount_refused(filesystem, nodeid, options, cause):
    since = filesystem.lab.cursor()
    assert filesystem.start_mount(nodeid, options).wait(), f'the mount with {options} succeeded'
    filesystem.lab.wait_for(cause, nodeid, 'kernel', since)


def assert_mounts_are_kept_out(filesystem, nodeid, holder):
    assert_mount_refused(filesystem, nodeid, None,
                         f'cannot mount: node {holder} has exclusive use')


def start_mkfs_at_its_prompt(host):
    """Return the job of an mkfs.gfs2 that waits for an answer in /tmp/answer."""
    command = MKFS.replace(' -O', '').replace('lab:gfs', 'lab:new')
    job = host.spawn(f'mkfifo /tmp/answer; exec {command} <>/tmp/answer', 'mkfs')
    host.lab.poll(lambda: not host.try_run('ls -l /proc/[0-9]*/exe | grep -q mkfs.gfs2.distrib')[0],
                  10, 'mkfs.gfs2 to start')
    return job


@pytest.mark.lab(fix='ask-a-guard')
def test_filesystem_in_use_is_refused_and_unused_one_is_taken_exclusively(lab):
    cluster, third = Cluster(lab), lab.hosts[3]
    filesystem = gfs2.Gfs2(cluster)
    third.run(MKFS)
    cluster.form()
    gfs2.start_dlmd(cluster)
    filesystem.mount(1, 2)
    filesystem.write_on_all([1, 2])

    mounted = 'lab:gfs is mounted on node ?[12]; unmount it'
    for options in NOLOCK, f'{NOLOCK},locktable=lab:other', 'locktable=lab:other':
        assert_mount_refused(filesystem, 3, options, mounted)
    assert assert_refused(third, FSCK, mounted) == 8
    for command in MKFS, f'tunegfs2 -o {NOLOCK} {DISK}', f'gfs2_edit rgrepair {DISK}':
        assert_refused(third, command, mounted)
    assert 'lab:gfs' in third.run(f'tunegfs2 -l {DISK}')
    filesystem.unmount(1, 2)

    filesystem.start_mount(3, NOLOCK).result()
    assert_mounts_are_kept_out(filesystem, 1, 3)
    assert_refused(lab.hosts[2], FSCK, 'in exclusive use on node ?3')
    filesystem.write_on_all([3])
    filesystem.unmount(3)
    assert 'fsck.gfs2 complete' in lab.hosts[2].run(FSCK)
    filesystem.mount()
    assert filesystem.verify_synced_writes(1) == 9
    filesystem.finish()


@pytest.mark.slow
def test_node_that_cannot_know_needs_the_override(lab):
    cluster, first, third = Cluster(lab), lab.hosts[1], lab.hosts[3]
    filesystem = gfs2.Gfs2(cluster)
    gfs2.load_modules(third)
    assert_refused(third, FSCK, 'no GFS2 superblock')
    third.run(MKFS.replace('lab:', 'old:'))
    assert_refused(third, MKFS, 'not a member of the cluster old')
    assert_mount_refused(filesystem, 3, NOLOCK, 'not a member of the cluster old')

    # The override needs a confirmation, and ends with its command.
    override = f'vcsctl fs override --yes {DISK} --'
    assert 'requires a terminal' in third.try_run(f'vcsctl fs override {DISK} -- {FSCK}')[1]
    third.run(f'{override} mount -t gfs2 -o {NOLOCK} {DISK} /mnt/gfs2 && umount /mnt/gfs2')
    cluster.form()
    gfs2.start_dlmd(cluster)
    rename = f'tunegfs2 -o locktable=lab:gfs {DISK}'
    assert_refused(third, rename, 'not a member of the cluster old')
    third.run(f'{override} {rename}')

    # The only user of the filesystem is cut off, and cannot be fenced.
    filesystem.mount(1)
    since = lab.cursor()
    lab.power.set_mode('failing')
    lab.network.partition([1], [2, 3])
    cluster.wait_members([2, 3], on=[2, 3])
    assert_refused(third, FSCK, 'failed and is not fenced yet')
    assert_mount_refused(filesystem, 3, NOLOCK, 'failed and is not fenced yet')
    assert_refused(first, FSCK, 'no quorum')
    lab.power.set_mode('normal')
    cluster.wait_fenced(1, since)
    assert 'fsck.gfs2 complete' in third.try_run(FSCK)[1]
    assert not lab.events.find('^off [23]', source='power')


@pytest.mark.slow
def test_claim_lasts_as_long_as_its_program(lab):
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start(1)
    filesystem.write_on_all([1])
    filesystem.unmount(1)

    # Suspending or killing the program costs no node.
    mkfs = start_mkfs_at_its_prompt(lab.hosts[3])
    mkfs.kill(signal.SIGSTOP)
    assert_mounts_are_kept_out(filesystem, 1, 3)
    assert_refused(lab.hosts[3], FSCK, 'in exclusive use on node ?3')
    for command in 'status', 'lock list':
        lab.hosts[3].run(f'vcsctl {command}')
    lab.sleep(15)
    mkfs.kill(signal.SIGKILL)
    filesystem.mount(1)
    filesystem.unmount(1)

    # Nor does an error in a lock_nolock mount.
    filesystem.start_mount(1, f'ro,{NOLOCK}').result()
    lab.hosts[1].allow('withdraw|Call Trace')
    lab.hosts[1].run('echo 1 >/sys/fs/gfs2/lab:gfs/withdraw')
    filesystem.unmount(1)
    lab.sleep(15)
    assert not lab.events.find('^off', source='power')

    # Of two simultaneous claims, one wins.
    mounts = {nodeid: filesystem.start_mount(nodeid, NOLOCK) for nodeid in (2, 3)}
    winner, = (nodeid for nodeid, mount in mounts.items() if not mount.wait())

    # The claim of a failed node ends when the node is fenced.
    since = lab.cursor()
    lab.power.set_mode('failing')
    lab.network.partition([winner], [1, 5 - winner])
    cluster.wait_members([1, 5 - winner], on=[1])
    mount = filesystem.start_mount(1)
    lab.sleep(10)
    assert mount.running
    lab.power.set_mode('normal')
    cluster.wait_fenced(winner, since)
    mount.result()
    assert filesystem.verify_synced_writes(1) == 3


@pytest.mark.slow
def test_waiting_mount_notices_a_new_name_and_eviction_ends_the_program(lab):
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start(1)
    filesystem.unmount(1)

    since = lab.cursor()
    mkfs = start_mkfs_at_its_prompt(lab.hosts[2])
    mount = filesystem.start_mount(1)
    lab.poll(lambda: lab.hosts[1].glob('/sys/fs/gfs2/lab:gfs/id'), 1, 'the mount to begin')
    lab.hosts[2].run('echo y >/tmp/answer')
    mkfs.result()
    assert mount.wait(), 'lab:new was mounted with the locks of lab:gfs'
    lab.wait_for('lock protocol or table has changed on disk', 1, 'kernel', since)

    mkfs = start_mkfs_at_its_prompt(lab.hosts[3])
    lab.power.set_mode('failing')
    lab.network.partition([1, 2], [3])
    cluster.wait_members([1, 2], on=[1, 2])
    lab.network.heal()
    lab.wait_for('killed, because this node was evicted', 3, 'mkfs', since)
    assert mkfs.wait()


@pytest.mark.slow
@pytest.mark.lab(fix='ask-a-guard')
def test_local_filesystem_is_unguarded_but_cannot_be_shared_by_options(lab):
    host = lab.hosts[1]
    filesystem = gfs2.Gfs2(Cluster(lab))
    gfs2.load_modules(host)
    for _ in range(2):
        host.run(f'mkfs.gfs2 -O -p lock_nolock -J 8 {DISK}')
    host.run(FSCK)
    filesystem.mount(1)
    filesystem.unmount(1)
    assert_mount_refused(filesystem, 1, 'lockproto=lock_dlm,locktable=lab:gfs',
                         'other nodes would mount it without locks')

    # Without the guard, the kernel refuses.
    host.run(f'{MKFS} && rm /usr/sbin/vcs-gfs2-guard')
    assert_mount_refused(filesystem, 1, NOLOCK, 'vcs-gfs2-guard, which cannot be run')
