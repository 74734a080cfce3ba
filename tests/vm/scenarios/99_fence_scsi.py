# SPDX-License-Identifier: GPL-2.0-only
"""GFS2 on a disk in a SAN. A node that is cut off runs on and writes; fence_scsi takes its
registration away, its writes fail, and the others go on. A trial has found wrong keys before."""

from cluster import Cluster, gfs2, san

NODES = 4
SERVER = 4
VICTIM = 3
OPTIONS = gfs2.OPTIONS
MEMORY = gfs2.MEMORY
CHECK = ()

FENCE_CONF = '''[daemon]
clusters = lab
[default]
agent = /usr/sbin/fence_scsi
cuts = storage
option.devices = /dev/sda
option.aptpl = 1
[node 1]
option.key = a1
[node 2]
option.key = a2
[node 3]
option.key = a3
'''
# These guests have no ssh, and no udev.
SSH = '''#!/bin/sh
shift $(($# - 2))
exit $(echo "($2) </dev/null >/dev/null; echo \\$?; exit" | nc $1 22 || echo 255)
'''
BY_UUID = '''mkdir -p /dev/disk/by-uuid
ln -s /dev/sda /dev/disk/by-uuid/$(cat /sys/fs/gfs2/*/uuid | tr A-F a-f)'''
TRIAL = f'vcsctl fence lab {VICTIM} --trial --yes'


def register(node):
    node.guest.run(f'fence_scsi -o on -d /dev/sda -k a{node.number}', 120)


def use_scsi(node):
    """It may write as long as it is registered, and the join registers it."""
    node.guest.put('/etc/vcs/fence.conf', FENCE_CONF, 0o600)


def trials(lab, cluster, filesystem):
    one = lab.guests[1]

    def fails(text, key='a3'):
        one.put('/etc/vcs/fence.conf', FENCE_CONF.replace('a2', 'a8').replace('a3', key), 0o600)
        status, said = one.sh(TRIAL, 300)
        assert status == 1 and text in said, said
        one.put('/etc/vcs/fence.conf', FENCE_CONF, 0o600)

    one.put('/etc/vcs/lab.conf', '[cluster]\n' + ''.join(
        f'[node {number}]\naddress = {lab.guests[number].address}\n' for number in cluster.numbers))
    one.put('/usr/bin/ssh', SSH, 0o755)
    lab.each(BY_UUID, cluster.numbers)
    fails('root needs ssh')
    fails('node 1 has the same device', key='a1')
    for node in cluster.nodes.values():
        node.guest.allow('reservation conflict|critical nexus error|I/O error')
        node.guest.start('exec nc -ll -p 22 -e sh')
    filesystem.unmount(2)
    # The agent is content with a key that no node has.
    fails('WRONG: node 3 still writes to 1 of 1 disks', key='a9')
    lab.guests[VICTIM].run(f'! mountpoint {gfs2.MOUNTED}')
    fails('WRONG: node 2 can no longer write', key='a2')
    assert 'cannot write to all disks even now' in one.sh('vcsctl fence lab 2 --trial --yes')[1]
    register(cluster[2])

    trial = one.spawn(f'exec {TRIAL} 2>&1', 'trial')
    lab.wait_for('node 3 can no longer write, and no other', 1, 'trial', timeout=120)
    fails('another trial runs here')
    register(cluster[VICTIM])
    assert not trial.wait(120)
    assert '; tried on' in one.sh('vcsctl check lab', 300)[1]
    filesystem.mount(2, VICTIM)


def run(lab):
    numbers = [number for number in lab.nodes if number != SERVER]
    rest = [number for number in numbers if number != VICTIM]
    san.install(lab, numbers)
    san.connect(lab, SERVER, numbers)
    cluster = Cluster(lab, numbers)
    cluster.prepare()
    for node in cluster.nodes.values():
        use_scsi(node)
    cluster.join()
    cluster.wait_members(numbers)
    assert 'arm:agent' in cluster[1].ctl('status')[1]
    assert 'NO registered' in lab.guests[1].run('sg_persist -k /dev/sda')
    for node in cluster.nodes.values():
        node.guest.run(f'vcsctl join lab {node.join_words()}', 120)
    assert '0xa3' in lab.guests[1].run('sg_persist -k /dev/sda')
    filesystem = gfs2.Filesystem(cluster)
    filesystem.start_dlmd()
    filesystem.make()
    filesystem.mount()
    trials(lab, cluster, filesystem)
    filesystem.write(VICTIM, 'victim')
    filesystem.await_writes('victim')

    since = lab.cursor()
    lab.guests[VICTIM].allow('gfs2|GFS2')
    lab.net.partition([VICTIM], rest)
    fenced = cluster.first('fence', since, nodeid=VICTIM, fence_state='cut')
    filesystem.write(1, 'heir', 'victim', count=20)
    filesystem.await_writes('heir', 20, since)
    late = [event for event in lab.events.find('^safe ', VICTIM, 'write victim', since)
            if event.time > fenced]
    assert not late, late
    filesystem.all_write(rest)
    filesystem.check(2)

    # It hears that the others have gone on, and restarts.
    lab.guests[VICTIM].expect_exit()
    lab.net.heal()
    lab.guests[VICTIM].wait_exit()
    filesystem.unmount(*rest)
    cluster.leave(*rest)
