# SPDX-License-Identifier: GPL-2.0-only
"""Daemons of the user bridge that die, stall, flood and lie: each is refused
with an errno and words, and changes nothing that anybody can see."""

import re

from vmlib.paths import TOP

NODES = 1
LEAKS = True
ONCE = 'daemons of its own on the user bridge'
TIMELINES = TOP / 'tests/bridge/timelines'
FAR = 'ip netns exec far '

# Timeline, and where its daemons run.
TABLE = (
    ('dies_in_join', ''),
    ('dies_in_view', ''),
    ('dies_in_fence', ''),
    ('stalls', ''),
    ('gone_for_longer', ''),
    ('floods', ''),
    ('lies_in_views', ''),
    ('lies_in_messages', ''),
    ('lies_in_answers', ''),
    ('two_claim', ''),
    ('same_port', ''),
    ('leaves', ''),
    ('evicted', ''),
    ('join_fails', ''),
    ('fail', ''),
)
# While the cluster has an owner at home.
ELSEWHERE = (
    ('elsewhere', FAR),
    ('unprivileged', 'unshare -U -r '),
    ('unprivileged', 'unshare -U -r -n '),
)

# Answers once the timeline says so.
AGENT = '''#!/bin/sh
grep -q -e action=off -e action=reboot || exit 0
until [ -e /tmp/go ]; do usleep 20000; done
'''
FENCE_CONF = '''[daemon]
clusters = alpha

[default]
agent = /usr/sbin/agent_go
timeout = 60
retries = 1
'''
MOUNT = '''#!/bin/sh
set -e
mkfs.minigfs -n 1 -s 32 /dev/shared
modprobe minigfs cluster=alpha device=/dev/shared
until [ "$(cat /sys/module/minigfs/state/committed)" -gt 5 ]; do
    usleep 20000
done
'''
# The module is in use while one of its callbacks runs.
UNMOUNT = '''#!/bin/sh
until rmmod minigfs 2>/dev/null; do [ -d /sys/module/minigfs ] || exit 1; usleep 20000; done
'''
# The freezer's rehearsal: should it not be refused, it comes back by itself.
SUSPEND = '''#!/bin/sh
echo 1 >/sys/module/suspend/parameters/pm_test_delay
echo freezer >/sys/power/pm_test
echo freeze >/sys/power/state
'''

# A kernel that looks for leaks reports nothing that is younger than five
# seconds, and wants to have seen the rest twice.
SCAN = '''
leaks=/sys/kernel/debug/kmemleak
[ -e $leaks ] || exit 0
sleep 6
echo scan >$leaks && echo scan >$leaks && cat $leaks
'''
# An address without a name, of a module that is gone.
GONE = re.compile(r'\] 0xffffffff')


def prepare(guest):
    for name, text in (('agent_go', AGENT), ('mount_minigfs', MOUNT),
                       ('unmount_minigfs', UNMOUNT), ('suspend_machine', SUSPEND)):
        guest.put(f'/usr/sbin/{name}', text, 0o755)
    guest.put('/etc/vcs/fence.conf', FENCE_CONF, 0o600)
    for path in sorted(TIMELINES.iterdir()):
        guest.put(f'/tmp/{path.name}', path.read_text())
    guest.run('modprobe vcs && modprobe vcs_userbridge && ip netns add far')


def play(guest, name, where=''):
    """(exit status, last lines) of a timeline, played to its end."""
    status, output = guest.sh(f'{where}scripted alpha /tmp/{name}',
                              timeout=600)
    return status, output.strip()


def shown(guest):
    """What is seen at home; time alone changes the rest."""
    return guest.run('for what in status nodes listeners "fence -l" log; do '
                     'vcsctl $what -j alpha; done | grep -v since_ms')


def at_once(lab, guest):
    """Eight daemons claim at the same moment: one owns it, the others are told
    so. Returns that one."""
    daemons = [guest.start('until [ -e /tmp/now ]; do usleep 1000; done; '
                           'exec lone alpha 1') for _ in range(8)]
    guest.run('touch /tmp/now')
    lab.until(lambda: sum(d.status is not None for d in daemons) == 7, 30,
              'all but one to be refused')
    refused = [d for d in daemons if d.status is not None]
    for daemon in refused:
        assert daemon.status == 1 and 'a daemon owns it' in daemon.text(), \
            daemon.text()
    return next(d for d in daemons if d.status is None)


def namesake(guest):
    """A cluster of the same name in another network namespace, with a daemon
    of its own."""
    guest.run(f'{FAR}vcsctl join alpha --no-wait -p userbridge')
    far = guest.spawn(f'exec {FAR}lone alpha 9', 'far')
    guest.run(f'until {FAR}vcsctl status alpha; do usleep 20000; done',
              timeout=30)
    assert '"nodeid": 9' in guest.run(f'{FAR}vcsctl nodes -j alpha')
    guest.run(f'{FAR}vcsctl leave alpha')
    assert far.wait(10) == 0, far.text()


def over(lab, guest):
    """The cluster ends, whatever became of its daemon."""
    guest.sh('vcsctl leave alpha')
    lab.until(lambda: guest.sh('[ -e /sys/cluster/alpha ]')[0], 30,
              'the cluster to be over')


def lost(guest):
    """What modules that are gone have allocated and not freed."""
    guest.allow(r'kmemleak: \d+ new suspected')
    found = guest.run(SCAN, timeout=300).split('unreferenced object')
    return [leak for leak in found if GONE.search(leak)]


def run(lab):
    guest = lab.guests[1]
    prepare(guest)
    since = lab.cursor()
    guest.spawn('exec vcs-fenced -f', 'fenced')
    lab.wait_for('listening for fence requests', 1, 'fenced', since)

    for name, where in TABLE:
        status, output = play(guest, name, where)
        assert status == 0, f'{name}: {output}'
        lab.say(f'{name}: {output}')
        over(lab, guest)

    # The player itself notices what is not as it is written.
    status, output = play(guest, 'wrong')
    assert status == 1 and 'FAIL line 6: view: errno 0' in output, output
    over(lab, guest)

    guest.run('vcsctl join alpha --no-wait -p userbridge -o grace=60')
    lone = at_once(lab, guest)
    guest.run('until vcsctl log alpha | grep -q quorate && '
              'vcsctl status alpha; do usleep 20000; done', timeout=30)
    before = shown(guest)
    for name, where in ELSEWHERE:
        status, output = play(guest, name, where)
        assert status == 0, f'{name}: {output}'
        lab.say(f'{name}, {where}: {output}')
    namesake(guest)
    assert shown(guest) == before
    guest.run('vcsctl leave alpha')
    assert lone.wait(10) == 0, lone.text()

    guest.run('killall vcs-fenced; ip netns del far')
    guest.run('rmmod vcs_userbridge && rmmod vcs')
    assert not guest.splats(guest.run('dmesg'))
    leaks = lost(guest)
    assert not leaks, '\n'.join(leaks)
