# SPDX-License-Identifier: GPL-2.0-only
"""vcs-fenced fences by its file as it is now. With a mistake in it, the next node fences."""

from cluster import Cluster

CONF = '/etc/vcs/fence.conf'
AGENT = '''#!/bin/sh
echo "the other agent is asked" >/dev/kmsg
exec /usr/sbin/fence_lab
'''


def run(lab):
    cluster = Cluster(lab)
    cluster.start()
    good = lab.guests[1].get(CONF) + '\n'
    other = good.replace('/usr/sbin/fence_lab', '/usr/sbin/fence_other')
    assert other != good

    lab.guests[1].put(CONF, good.replace('agent =', 'agnet ='), 0o600)
    assert 'vcs_fence_test_failed 1' in lab.guests[1].run('vcsctl metrics')
    lab.guests[2].put('/usr/sbin/fence_other', AGENT, 0o700)
    lab.guests[2].put(CONF, other, 0o600)
    since = lab.cursor()
    lab.guests[3].kill()
    assert cluster.wait_recovered(3, since) == 1
    lab.wait_for('agnet.*fences nobody', 1, 'fenced', since)
    lab.wait_for('the other agent is asked', 2, 'kernel', since)
    cluster.survivors_write(1, 2)
    cluster.finish(1, 2)
