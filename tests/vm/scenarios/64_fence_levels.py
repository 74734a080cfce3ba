# SPDX-License-Identifier: GPL-2.0-only
"""A dead board, then two outlets, which take longer than fence_timeout=: it is fenced."""

from cluster import Cluster

FENCE_TIMEOUT = 1

CONF = '''[daemon]
clusters = lab
[device board]
agent = /usr/sbin/fence_board
[device left]
agent = /usr/sbin/fence_outlet
[device right]
agent = /usr/sbin/fence_outlet
[default]
level = board
level = left right
'''
# It has lost its power with the machine.
BOARD = '''#!/bin/sh
echo "ERROR: no route to the board"
echo "see -h"
exit 1
'''
OUTLET = '''#!/bin/sh
input=$(cat)
until [ -e /run/goes_on ]; do usleep 20000; done
echo "$input" | exec /usr/sbin/fence_lab
'''


def slow_fence(cluster):
    """One that is under way for twice as long as others may take."""
    return next((fence for node in cluster.some([1, 2])
                 for fence in node.show('fence -l') if fence['timeout_ms'] and
                 fence['since_ms'] > 2000 * FENCE_TIMEOUT), None)


def run(lab):
    cluster = Cluster(lab, extra=f'fence_timeout={FENCE_TIMEOUT}')
    cluster.start()
    for number in (1, 2):
        guest = lab.guests[number]
        guest.put('/usr/sbin/fence_board', BOARD, 0o755)
        guest.put('/usr/sbin/fence_outlet', OUTLET, 0o755)
        guest.put('/etc/vcs/fence.conf', CONF, 0o600)

    since = lab.cursor()
    lab.guests[3].kill()
    fence = lab.until(lambda: slow_fence(cluster), 60,
                      'an attempt to take longer than fence_timeout=')
    assert fence['timeout_ms'] > 60000, fence
    for number in (1, 2):
        lab.guests[number].put('/run/goes_on', '')
    assert cluster.wait_recovered(3, since) == 1
    assert len(lab.events.find('off 3 asked', source='power',
                               since=since)) == 2
    said = [entry['text'] for entry in cluster[1].log()
            if entry['log_code'] == 'fence-attempt']
    assert 'no route to the board' in said[-1], said
    assert 'success' in said[-1], said
    cluster.survivors_write(1, 2)

    # An agent that asks about another machine, which is off.
    lab.guests[1].put('/run/fence.conf', '[node 2]\nagent = /usr/sbin/fence_lab\nplug = 3\n', 0o600)
    status, said = lab.guests[1].sh('vcs-fenced -t -c /run/fence.conf')
    assert status == 1 and 'and the node is heard' in said, said
    cluster.finish(1, 2)
