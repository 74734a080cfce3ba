# SPDX-License-Identifier: GPL-2.0-only
"""The module vcs_dlm: loading, unloading, and the helper that admits each lockspace."""

import re

import pytest

from lab import nbdlog
from stack import gfs2
from stack.cluster import Cluster

pytestmark = pytest.mark.lab(**gfs2.NEEDS)

HELPER = '/run/helper'
# Runs the file /run/CHECK, such as /run/--admit, before that check.
HOOKED_HELPER = '''#!/bin/sh
[ ! -e /run/$1 ] || . /run/$1
exec /usr/sbin/vcs-dlmd "$@"
'''
WAIT_IN_HOOK = 'echo helper waits >/dev/kmsg; while [ -e /run/$1 ]; do usleep 100000; done'


def load_with_hooked_helper(host):
    host.put(HELPER, HOOKED_HELPER, 0o755)
    gfs2.load_modules(host, manager='')
    host.run(f'exec modprobe vcs_dlm helper={HELPER}')


def start_mount_and_hold_helper(filesystem, nodeid, check):
    """Return the job of a mount whose helper waits until /run/CHECK is removed."""
    lab, since = filesystem.lab, filesystem.lab.cursor()
    lab.hosts[nodeid].put(f'/run/{check}', WAIT_IN_HOOK)
    mount = filesystem.start_mount(nodeid)
    lab.wait_for('helper waits', nodeid, 'kernel', since)
    return mount


@pytest.mark.slow
@pytest.mark.also(release=['debug'])
def test_mount_without_a_cluster_fails_and_the_module_unloads(lab):
    cluster = Cluster(lab)
    filesystem, host = gfs2.Gfs2(cluster), lab.hosts[1]
    cluster.prepare()
    cluster.parallel(lambda node: gfs2.load_modules(node.host))
    filesystem.mkfs()
    filesystem.assert_mount_fails(1, 'not a member of .*lab')

    cluster.join()
    cluster.wait_members(cluster.nodeids)
    filesystem.mount(1, 2)
    filesystem.write_on_all([1, 2])
    gfs2.wait_reported(cluster[1], 'listener list', 'dlm:gfs +fs +running')
    assert host.try_run('rmmod vcs_dlm')[0], 'vcs_dlm was unloaded while it was in use'
    assert host.try_run('echo 0 >/sys/kernel/dlm/gfs/control')[0], 'sysfs stopped the lockspace'
    filesystem.unmount(1)
    host.run('rmmod vcs_dlm gfs2 dlm')
    assert 'dlm' not in cluster[1].vcsctl('listener list')[1]
    assert not host.glob('/proc/fs/vcs_dlm')
    assert not re.search(f':{gfs2.DLM_PORT:X} \\S+ 0A ', host.read('/proc/net/tcp*')), \
        'a socket is still listening'

    gfs2.load_modules(host)
    filesystem.mount(1)
    filesystem.write_on_all([1, 2])
    filesystem.unmount(1, 2)
    cluster.leave()
    filesystem.assert_mount_fails(1, 'not a member of .*lab')
    host.run('rmmod vcs_dlm gfs2 dlm')


@pytest.mark.slow
@pytest.mark.lab(hosts=1, providers=['cman'])
def test_dlm_has_one_manager_at_a_time(lab):
    """dlm_controld takes charge of the DLM by creating a directory in configfs."""
    host, directory = lab.hosts[1], '/sys/kernel/config/dlm/cluster'
    gfs2.load_modules(host, manager='')
    host.run(f'mkdir {directory}')
    assert host.try_run('modprobe vcs_dlm')[0]
    lab.wait_for('already has a cluster manager: stop dlm_controld', 1, 'kernel')

    host.run(f'rmdir {directory} && modprobe vcs_dlm')
    assert host.try_run(f'mkdir {directory}')[0]
    assert host.try_run(f'mkdir -p {directory}/comms/2')[0]
    host.run(f'rmmod vcs_dlm && mkdir -p {directory}/comms/2')


@pytest.mark.lab(hosts=2)
def test_mount_fails_and_writes_nothing_unless_the_helper_admits_it(lab):
    cluster, host = Cluster(lab), lab.hosts[1]
    filesystem = gfs2.Gfs2(cluster)
    cluster.form()
    load_with_hooked_helper(host)
    filesystem.mkfs()
    formatted = len(lab.disk.records())

    for check in '--admit', '--check-disk':
        for hook, message, source in (('exit 1', 'permission denied|not permitted', 'mount'),
                                      ('exit 124', 'Wrong medium type', 'mount'),
                                      ('kill -9 $$', 'has failed with signal 9', 'kernel')):
            host.put(f'/run/{check}', hook)
            filesystem.assert_mount_fails(1, message, source)
        host.run(f'rm /run/{check}')
    host.run(f'mv {HELPER} {HELPER}.away')
    filesystem.assert_mount_fails(1, f'{HELPER} has failed with error -2; reinstall')
    assert not [record for record in lab.disk.records()[formatted:] if record.type == nbdlog.WRITE]
    assert 'dlm' not in cluster[1].vcsctl('listener list')[1]

    host.run(f'mv {HELPER}.away {HELPER}')
    filesystem.mount(1)
    filesystem.write_on_all([1])
    filesystem.finish(1)


@pytest.mark.slow
@pytest.mark.also(release=['debug'])
@pytest.mark.lab(hosts=2, portable=False)
@pytest.mark.parametrize('check', ['--admit', '--check-disk', '--record-disk'],
                         ids=['admit', 'check-disk', 'record-disk'])
def test_mount_that_waits_for_the_helper_can_be_killed_and_blocks_no_unmount(lab, check):
    cluster, host = Cluster(lab), lab.hosts[1]
    cluster.form()
    load_with_hooked_helper(host)
    gfs2.load_modules(lab.hosts[2])
    filesystem, other = gfs2.make_two_filesystems(cluster)
    other.mount()
    if check == '--record-disk':
        filesystem.mount(2)

    mount = start_mount_and_hold_helper(filesystem, 1, check)
    start = lab.now()
    other.unmount(1)
    assert lab.meets_time_limit(lab.now() - start, 1)
    other.write_on_all([2])
    assert mount.running
    mount.kill()
    assert mount.wait(2)
    assert 'dlm' not in cluster[1].vcsctl('listener list')[1]

    # The helper outlives the mount, and a thread of the module waits for it.
    assert host.try_run('rmmod vcs_dlm')[0]
    host.run(f'rm /run/{check}')
    host.unload('vcs_dlm')
    gfs2.load_modules(host)
    filesystem.mount(1)
    filesystem.write_on_all([1])


@pytest.mark.slow
def test_mount_fails_if_its_node_is_evicted_while_the_helper_runs(lab):
    """Node 3 is storage-fenced. It is in no lockspace yet, so it keeps running."""
    cluster, host = Cluster(lab), lab.hosts[3]
    load_with_hooked_helper(host)
    filesystem = gfs2.Gfs2(cluster).start(1)
    host.put(HELPER, '#!/bin/sh\n/usr/sbin/vcs-dlmd "$@" && . /run/$1\n', 0o755)
    mount = start_mount_and_hold_helper(filesystem, 3, '--admit')

    since = lab.cursor()
    lab.power.set_mode('storage', 3)
    host.allow('I/O error')
    lab.hosts[1].run('vcsctl fence node 3 --yes')
    cluster[3].wait_event('state', since, state='left')
    host.run('rm /run/--admit')
    assert mount.wait(10)
    cluster[3].wait_kernel_message('not a member of .*lab', since)

    host.put(HELPER, HOOKED_HELPER, 0o755)
    lab.disk.unblock(3)
    cluster.join(3)
    filesystem.mount(3)
    filesystem.write_on_all([1, 3])
