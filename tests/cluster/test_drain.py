# SPDX-License-Identifier: GPL-2.0-only
"""A drain completes or changes nothing."""

import pytest

from lab import initramfs
from stack import gfs2
from stack.cluster import Cluster

pytestmark = pytest.mark.lab(providers=['cman'], **gfs2.NEEDS | {'software': [
    *gfs2.NEEDS['software'], initramfs.project_programs('vcs-guestd')]})

DIR = gfs2.MOUNT_POINT
# {a command that keeps node 3 from draining: the refusal}
USERS = {
    'exec vcsctl run --group service -- sleep 1000': 'service: a service, such as "vcsctl run"',
    f'cd {DIR}; exec sleep 1000': f'{DIR}: in use by sleep (PID',
    f'exec sleep 1000 >{DIR}/log': f'{DIR}: in use by sleep (PID',
    'exec unshare --mount sleep 1000': f'{DIR}: also mounted in the namespace of sleep (PID',
}


def list_gfs2_mounts(host):
    return sorted(line for line in host.read('/proc/mounts').splitlines() if ' gfs2 ' in line)


def assert_drain_changes_nothing(node, refusal, options=''):
    def state():
        return (list_gfs2_mounts(node.host), node.members(),
                sorted(entry['listener'] for entry in node.query('listener list')
                       if entry['listener'] != 'drain'))

    before = state()
    output = node.vcsctl(f'node drain {options}')[1]
    assert state() == before, output
    assert refusal in output


def assert_drain_completes(lab, node):
    assert 'can be rebooted' in node.host.run('exec vcsctl node drain')
    node.cluster.wait_members([1, 2])
    assert not list_gfs2_mounts(node.host)
    assert not lab.events.find('off 3', source='power')


@pytest.mark.parametrize('guestd', [False, pytest.param(True, marks=pytest.mark.slow)],
                         ids=['plain', 'guestd'])
def test_drain_names_the_users_that_remain(lab, guestd):
    node = gfs2.Gfs2(Cluster(lab)).start().cluster[3]
    if guestd:
        node.host.spawn('exec vcs-guestd -f lab', 'guestd')
        gfs2.wait_reported(node, 'listener list', 'guests +user +running')
    for command, refusal in USERS.items():
        user = node.host.spawn(command, 'user')
        lab.sleep(1)
        assert_drain_changes_nothing(node, refusal)
        assert_drain_changes_nothing(node, refusal, '--force')
        user.kill()
        user.wait()
        lab.sleep(1)
    assert_drain_completes(lab, node)


@pytest.mark.slow
def test_drain_restores_the_mounts_if_one_is_busy(lab):
    node = gfs2.Gfs2(Cluster(lab)).start().cluster[3]
    node.host.run(f'mkdir {DIR}/inner {DIR}/part /mnt/bound; echo text >{DIR}/part/file; '
                  f'mount --bind {DIR}/part /mnt/bound; mount -t tmpfs none {DIR}/inner')
    assert_drain_changes_nothing(node, 'a mount inside the filesystem')
    assert node.host.read('/mnt/bound/file') == 'text'
    node.host.run(f'umount {DIR}/inner')
    assert_drain_completes(lab, node)


@pytest.mark.slow
def test_drain_refuses_a_lockspace_that_it_cannot_unmount(lab):
    node = gfs2.Gfs2(Cluster(lab)).start().cluster[3]
    node.host.spawn('exec vcs-guestd -f lab', 'guestd')
    gfs2.wait_reported(node, 'listener list', 'guests +user +running')
    node.host.spawn(f'cd {DIR}; umount -l {DIR}; exec sleep 1000', 'user')
    lab.sleep(1)
    assert_drain_changes_nothing(node, 'dlm:gfs: this lockspace belongs to')
