# SPDX-License-Identifier: GPL-2.0-only
"""A fence cuts a living node off from its storage, and leaves it on. The filesystem goes on
without it; an address that it had moves only when it is off."""

from cluster import Cluster
from cluster.node import FENCE_CONF

VICTIM = 3
ADDRESS = '10.99.99.1'


def use(node, words=''):
    """The agent of its fence daemon is of this kind."""
    node.guest.put('/etc/vcs/fence.conf', FENCE_CONF.format(
        name='lab', timeout=5, retries=0) + words, 0o600)


def run(lab):
    cluster = Cluster(lab)
    cluster.start()
    for number in VICTIM, 1:
        since = lab.cursor()
        lab.guests[number].spawn(f'exec address lab {ADDRESS}/32 lo', 'address')
        lab.wait_for('here', number, 'address', since)
    for number in 1, 2:
        use(cluster[number], 'cuts = storage\n')

    since = lab.cursor()
    lab.power.set_mode('storage', target=VICTIM)
    lab.guests[VICTIM].allow('I/O error')
    cluster[1].ctl(f'fence lab {VICTIM} --yes')
    cluster.wait_recovered(VICTIM, since)
    cluster.survivors_write(1, 2)
    cluster[VICTIM].event('state', since, state='evicted')
    cluster.wait_members([1, 2])
    lab.wait_for('it has to be off', 1, 'kernel', since)
    lab.until(lambda: f'fence:{VICTIM}' in cluster[1].ctl('listeners')[1],
              what='the address to wait')
    assert ADDRESS not in lab.guests[1].run('ip address show lo')

    lab.power.set_mode('normal')
    for number in 1, 2:
        use(cluster[number])
    lab.wait_for('is here', 1, 'address', since)
    lab.disk.allow(VICTIM)
    cluster.back(VICTIM)
    cluster.survivors_write(*cluster.numbers)
    lab.guests[1].run('kill $(pidof address)')
    cluster.finish()
