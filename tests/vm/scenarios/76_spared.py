# SPDX-License-Identifier: GPL-2.0-only
"""One of a node's two power supplies is off when its link heals: somebody is told to look."""

from cluster import Cluster

NODES = 2
CHECK = ('cman',)
CONF = '''[daemon]
clusters = lab

[device left]
agent = /usr/sbin/fence_left

[device right]
agent = /usr/sbin/fence_right

[default]
action = reboot
level = left right
'''
AGENT = '''#!/bin/sh
action=$(sed -n s/^action=//p)
echo "<6>{0}: $action" >/dev/kmsg
[ $action = off ] && {1}
exit 0
'''


def run(lab):
    """Only node 1 gets as far as to its agent: it is the lower one."""
    cluster = Cluster(lab, two_node=True)
    cluster.start()
    for number, guest in lab.guests.items():
        guest.put('/usr/sbin/fence_left', AGENT.format('left', 'true'), 0o755)
        guest.put('/usr/sbin/fence_right', AGENT.format('right', 'sleep 60'), 0o755)
        guest.put('/etc/vcs/fence.conf', CONF, 0o600)
    since = lab.cursor()
    lab.net.partition([1], [2])
    lab.wait_for('right: off', node=1, source='kernel', since=since)
    lab.net.heal()
    lab.wait_for('cancelled halfway', node=1, source='fenced', since=since)
    cluster.survivors_write(1, 2)
    cluster.finish()
