# SPDX-License-Identifier: GPL-2.0-only
"""Programs that use the DLM: libdlm and lvmlockd. test_debian.py has OCFS2 and clustered MD."""

import signal

import pytest

from lab import initramfs
from stack import gfs2
from stack.cluster import Cluster

pytestmark = pytest.mark.lab(
    dlm=True, memory=512, disk_size=64,
    software=[initramfs.packaged_programs('lvm', 'lvm', 'lvmlockd', 'lvmlockctl', 'dmsetup')])

CONFIG = '/sys/kernel/config/dlm/cluster'
COMMANDED = '-c space /tmp/commands'
NULL, EXCLUSIVE = 0, 5
# The hosts have no udev.
LINK_DEVICES = 'ln -s . /dev/misc'
LVM_CONF = '''\
global { use_lvmlockd = 1 }
devices { obtain_device_list_from_udev = 0 }
activation { udev_sync = 0 udev_rules = 0 monitoring = 0 }
'''


def start_dlm(cluster, *nodeids):
    gfs2.start_dlmd(cluster, *nodeids)
    cluster.lab.run_on_all(LINK_DEVICES, nodeids or cluster.nodeids)


def start_cluster(lab):
    cluster = Cluster(lab)
    cluster.form()
    start_dlm(cluster)
    return cluster


def start_user(host, arguments, until=None):
    since = host.lab.cursor()
    job = host.spawn(f'exec dlmuser {arguments}', 'user')
    if until:
        host.lab.wait_for(f'^{until}$', host.nodeid, 'user', since)
    return job


def release(*jobs):
    for job in jobs:
        job.kill(signal.SIGTERM)
        job.result()


def shown_members(host, lockspace):
    return sorted(map(int, host.run(f'exec ls {CONFIG}/spaces/{lockspace}/nodes').split()))


def test_configfs_shows_the_cluster_and_the_members(lab):
    first, second, _ = lab.hosts.values()
    cluster = Cluster(lab)
    cluster.form()
    gfs2.load_modules(first)
    first.run(LINK_DEVICES)
    assert 'not connected' in first.run(f'! cat {CONFIG}/cluster_name')
    assert 'not connected' in first.run('! dlmuser space')
    first.run('echo lab >/sys/module/vcs_dlm/parameters/cluster')
    assert first.run(f'cat {CONFIG}/cluster_name') == 'lab'

    start_dlm(cluster, 2)
    users = [start_user(host, 'space', 'joined') for host in (first, second)]
    assert shown_members(first, 'space') == shown_members(second, 'space') == [1, 2]
    assert second.run(f'cd {CONFIG}/comms; ls; cat 2/nodeid 2/local').split() == ['2', '2', '1']
    for command in ('mkdir spaces/other', 'mkdir ../other', 'rmdir spaces/space/nodes/2',
                    'echo other >cluster_name'):
        first.run(f'cd {CONFIG}; ! {command}')

    assert 'denied' in first.run(f"! su -s /bin/sh nobody -c 'ls {CONFIG}/spaces'")

    release(users.pop())
    lab.poll(lambda: shown_members(first, 'space') == [1], 5, 'node 2 to disappear')
    release(*users)
    assert not first.glob(f'{CONFIG}/*/*')
    # The DLM takes its directory back.
    first.unload('vcs_dlm')
    first.run(f'mkdir {CONFIG} && rmdir {CONFIG} && modprobe vcs_dlm cluster=lab')
    assert first.run(f'cat {CONFIG}/cluster_name') == 'lab'


def start_commanded_users(lab):
    """Each node also has another lockspace, so its connections outlast a release."""
    start_cluster(lab)
    for host in lab.hosts.values():
        start_user(host, 'other', 'joined')
    return [start_user(host, COMMANDED, 'joined') for host in lab.hosts.values()]


def tell(host, command):
    """Most commands here must not complete, so there is no event to wait for."""
    host.run(f'echo {command} >/tmp/commands')
    host.lab.sleep(0.2)


def rejoin_and_heal(host):
    lab, since = host.lab, host.lab.cursor()
    start_user(host, COMMANDED)
    lab.wait_for(r'space: add member', 1, 'kernel', since)
    lab.network.heal()
    lab.wait_for('^joined', host.nodeid, 'user', since)


@pytest.mark.lab(fix='delayed-messages')
def test_delayed_reply_of_a_rejoined_node_grants_nothing(lab):
    users = start_commanded_users(lab)
    first, second, third = lab.hosts.values()
    tell(second, f'lock r {NULL}')
    tell(third, f'lock s {EXCLUSIVE}')
    lab.wait_for('^granted s', 3, 'user', 0, count=12)
    # Node 2 is the master, and its replies are delayed until it has left and rejoined.
    lab.network.block_port(gfs2.DLM_PORT, (2, 1))
    tell(first, f'lock r {EXCLUSIVE}')
    tell(second, 'release')
    users[1].result()
    lab.wait_for('^granted r', 1, 'user', 0, count=12)
    tell(first, 'unlock r')
    # These requests reuse the lock IDs, and stay unanswered.
    lab.network.block_port(gfs2.DLM_PORT, (1, 3), (3, 1))
    tell(first, f'lock s {EXCLUSIVE}')
    rejoin_and_heal(second)
    lab.sleep(2)
    assert not lab.events.find('^granted s', 1, 'user')
    tell(third, 'unlock s')
    lab.wait_for('^granted s', 1, 'user', 0, count=12)


@pytest.mark.slow
@pytest.mark.lab(fix='delayed-messages')
def test_delayed_request_of_a_rejoined_node_leaves_no_lock(lab):
    users = start_commanded_users(lab)
    first, second, third = lab.hosts.values()
    tell(first, f'lock r {NULL}')
    lab.network.block_port(gfs2.DLM_PORT, (2, 1))
    tell(second, f'lock r {EXCLUSIVE}')
    tell(second, 'release')
    users[1].result()
    rejoin_and_heal(second)
    tell(third, f'lock r {EXCLUSIVE}')
    lab.wait_for('^granted r', 3, 'user', 0, count=12)


def test_creators_wait_for_one_join_and_can_be_killed(lab):
    start_cluster(lab)
    first = lab.hosts[1]
    start_user(lab.hosts[2], 'space', 'joined')
    start_user(lab.hosts[3], 'space', 'joined')
    since = lab.cursor()
    lab.power.set_mode('failing')
    lab.hosts[3].kill()
    lab.wait_for('member-failed, node 3', 1, 'kernel', since)

    # A later creator shares the result of the first.
    killed = start_user(first, 'space')
    lab.sleep(2)
    later = start_user(first, 'space')
    lab.sleep(2)
    assert first.glob('/sys/kernel/dlm/space')
    killed.kill()
    assert killed.wait(5) and later.wait(5)
    assert not first.glob('/sys/kernel/dlm/*') + first.glob(f'{CONFIG}/*/*')

    creators = [start_user(first, 'space') for _ in range(3)]
    lab.sleep(2)
    creators.pop().kill()
    lab.sleep(2)
    assert not lab.events.find('joined', 1, 'user', since)
    lab.power.set_mode('normal')
    lab.wait_for('^joined$', 1, 'user', since, count=2)

    # The lockspace lasts until both have released it.
    release(creators.pop())
    assert shown_members(first, 'space') == [1, 2]
    release(*creators)
    assert not first.glob('/sys/kernel/dlm/*')


def test_lock_of_a_failed_node_is_granted_after_its_fence(lab):
    start_cluster(lab)
    start_user(lab.hosts[3], 'space resource', 'locked')
    since = lab.cursor()
    start_user(lab.hosts[1], 'space resource', 'joined')
    lab.power.set_mode('failing')
    lab.hosts[3].kill()
    lab.sleep(10)
    assert not lab.events.find('locked', 1, 'user', since)
    assert shown_members(lab.hosts[1], 'space') == [1, 3]
    lab.power.set_mode('normal')
    lab.wait_for('^locked$', 1, 'user', since)


def test_stalled_reader_of_configfs_holds_up_no_recovery(lab):
    start_cluster(lab)
    first = lab.hosts[1]
    start_user(lab.hosts[3], 'space resource', 'locked')
    start_user(first, 'space', 'joined')
    first.run('dmsetup --noudevsync create slow --table "0 64 linear /dev/shared 0" && '
              'dmsetup --noudevsync suspend slow')
    reader = start_user(first, f'-r {CONFIG}/spaces/space/nodes /dev/dm-0')
    lab.sleep(1)

    since = lab.cursor()
    start_user(lab.hosts[2], 'space resource', 'joined')
    counter = first.start(f'exec ls {CONFIG}/spaces/space/nodes')
    lab.hosts[3].kill()
    lab.wait_for('^locked$', 2, 'user', since)
    assert reader.running and counter.running
    first.run('exec dmsetup --noudevsync resume slow')
    assert {'1', '2'} <= set(counter.result().split())


def start_lvmlockd(host, options=''):
    host.run('mkdir -p /etc/lvm /run/lvm; rm -f /run/lvm/lvmlockd.socket')
    host.put('/etc/lvm/lvm.conf', LVM_CONF)
    job = host.spawn(f'exec lvmlockd --foreground {options}', 'lvmlockd')
    host.lab.poll(lambda: not host.try_run('exec lvmlockctl --info')[0], 30, 'lvmlockd to start')
    return job


def test_lvmlockd_shares_a_volume_group(lab):
    cluster = start_cluster(lab)
    first, second, third = lab.hosts.values()
    daemon, *_ = (start_lvmlockd(host, '--adopt 1') for host in (first, second, third))
    first.run('lvm vgcreate --shared pool /dev/shared && lvm lvcreate -an -L 8M -n data pool')
    assert first.run('exec lvm vgs --noheadings -o lock_args pool').strip() == '1.0.0:lab'
    lab.run_on_all('exec lvm vgchange --lockstart pool', [2, 3])

    # An exclusive activation passes on only when its node has been fenced.
    activate = 'lvm lvchange -aey pool/data'
    third.run(activate)
    assert 'locked by other host' in first.run(f'! {activate}')
    since = lab.cursor()
    third.kill()
    cluster.wait_fenced(3, since)
    first.run(activate)

    # The lock outlives lvmlockd, whose successor finds the lockspace in configfs.
    daemon.kill()
    daemon.wait()
    assert 'locked by other host' in second.run(f'! {activate}')
    start_lvmlockd(first, '--adopt 1')
    lab.poll(lambda: 'LK LV ex' in first.run('exec lvmlockctl --info'), 30, 'the adoption')
    first.run('exec lvm lvremove -y pool/data')

    assert 'not stopped on other hosts' in first.run('! lvm vgremove pool')
    second.run('exec lvm vgchange --lockstop pool')
    lab.poll(lambda: shown_members(first, 'lvm_pool') == [1], 30, 'node 2 to stop the lockspace')
    first.run('exec lvm vgremove pool')
    lab.run_on_all('exec lvmlockctl --stop-lockspaces --wait 1', [1, 2])
    cluster.leave(1, 2)
