# SPDX-License-Identifier: GPL-2.0-only
"""A fence configuration with several levels and devices."""

from stack.cluster import Cluster

FENCE_CONF = '''\
[daemon]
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
# The agent of a BMC that has lost power together with its host.
BOARD_AGENT = '''\
#!/bin/sh
echo "ERROR: no route to the board"
echo "see -h"
exit 1
'''
OUTLET_AGENT = '''\
#!/bin/sh
until [ -e /run/proceed ]; do sleep 0.5; done
exec /usr/sbin/fence_lab
'''


def test_second_fencing_level_may_take_longer_than_fence_timeout(lab):
    def find_long_fence_attempts():
        return [fence for node in survivors for fence in node.query('fence list')
                if fence['time_left_ms'] and fence['since_ms'] > 2000]

    cluster = Cluster(lab, options='fence_timeout=1').start()
    survivors, first = cluster.select([1, 2]), lab.hosts[1]
    for node in survivors:
        node.host.put('/usr/sbin/fence_board', BOARD_AGENT, 0o755)
        node.host.put('/usr/sbin/fence_outlet', OUTLET_AGENT, 0o755)
        node.host.put('/etc/vcs/fence.conf', FENCE_CONF, 0o600)

    since = lab.cursor()
    lab.hosts[3].kill()
    attempt = lab.poll(find_long_fence_attempts, 60,
                       'an attempt to last twice the fence_timeout')[0]
    assert attempt['time_left_ms'] > 60000
    for node in survivors:
        node.host.put('/run/proceed', '')
    assert cluster.wait_recovered(3, since) == 1
    assert len(lab.events.find('off 3 requested', source='power', since=since)) == 2
    attempts = [entry['text'] for entry in cluster[1].query('log')
                if entry['log_code'] == 'fence-success']
    assert len(attempts) == 1 and 'no route to the board' in attempts[0]
    cluster.wait_commits(1, 2)

    # "vcs-fenced -t" must notice that the device reports "off" for a running node.
    first.put('/run/fence.conf', '[node 2]\nagent = /usr/sbin/fence_lab\nplug = 3\n', 0o600)
    status, output = first.try_run('exec vcs-fenced -t -c /run/fence.conf')
    assert status == 1 and 'but the node is reachable' in output
    cluster.finish()
