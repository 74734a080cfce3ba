# SPDX-License-Identifier: GPL-2.0-only
"""vcsctl check names what is broken, and vcsctl fence --trial finds exchanged fence devices."""

import json
import re

from cluster import nft

CHECK = ('cman',)
LEFT_OUT = {'userbridge': 'the nodes are in a file of corosync'}
FENCE_CONF = '/etc/vcs/fence.conf'
SECTIONS = """\
[default]
agent = /usr/sbin/fence_lab
retries = 0
[node 1]
plug = 1
[node 2]
plug = {}
[node 3]
plug = {}
"""
MIXED = """\
[device san]
agent = /usr/sbin/fence_lab
cuts = storage
[device board]
agent = /usr/sbin/fence_lab
[node 2]
level = san board
"""
# A trial that ended by one of these would leave a node off.
RUDE = """\
#!/bin/sh
for signal in HUP INT PIPE TERM; do kill -$signal $(cat /tmp/trial); done
exec /usr/sbin/fence_lab
"""
FULL = """
mkdir -p /var/log
mount -t tmpfs -o size=64k none /var/log
head -c 64k /dev/zero >/var/log/x
"""


def members(guest):
    status, text = guest.sh('vcsctl nodes -j lab')
    return [] if status else [node['nodeid'] for node in json.loads(text)]


def must_say(guest, *patterns):
    """Each is a line of "vcsctl check", or the beginning of one."""
    status, text = guest.sh('vcsctl check lab', 120)
    for pattern in patterns:
        assert re.search(f'^{pattern}', text, re.M), (pattern, text)
    assert status == ('\nBAD ' in f'\n{text}'), (status, text)


def form(lab):
    one = lab.guests[1]
    nodes = ' '.join(f'node{n}={guest.address}' for n, guest in lab.guests.items())
    one.run(f'rm -f /etc/vcs/lab.*; vcsctl create lab {nodes}')
    files = {path: one.get(path) + '\n' for path in ('/etc/vcs/lab.conf', '/etc/vcs/lab.key')}
    must_say(one, 'look  state     this node is not in the cluster: systemctl enable --now vcs@lab')
    for number, guest in lab.guests.items():
        if number == 3:
            lab.until(lambda: 'answers; if' in one.sh('vcsctl check lab', 120)[1], 60,
                      'node 2 to listen')
            must_say(one, 'BAD   state     joining', 'look  node 2    10.77.0.2 answers; if')
        for path, text in files.items():
            guest.put(path, text, 0o600)
        guest.put(FENCE_CONF, SECTIONS.format(2, 3), 0o600)
        guest.run('modprobe vcs')
        guest.spawn('exec vcsctl up --stay lab', 'unit')
        guest.spawn('exec vcs-fenced -f', 'fenced')
    lab.until(lambda: members(one) == [1, 2, 3], 90, 'the cluster to form')
    return files


def check_port(lab):
    """The kernel's DLM, which GFS2 needs, has one of its own."""
    one = lab.guests[1]
    one.run('modprobe dlm')
    must_say(one, 'ok    GFS2      TCP port 21064 .* both ways')	# though nobody listens
    lab.net.close(21064, (1, 2))
    must_say(one, 'BAD   node 2    TCP port 21064 of 10.77.0.2 does not answer.* firewall')
    lab.net.heal()
    nft.install(lab)
    nft.firewall(one, 'input', 'tcp dport 21064 drop')
    must_say(one, 'BAD   node 2    TCP port 21064 of 10.77.0.1 is not reached from there')
    one.run('nft delete table inet firewall')


def check_trial(lab, files):
    one, two, three = lab.guests.values()
    trial = one.spawn('exec vcsctl fence lab 3 --trial --yes 2>&1', 'trial')
    lab.wait_for('Now have node 3 leave', 1, 'trial')
    three.start('vcsctl down lab')
    assert not trial.wait(300)
    lab.wait_for('node 3 fell silent, and no other', 1, 'trial')
    must_say(one, 'ok    node 3    its fence device says: ok, the node is on; tried on 20',
             'look  node 2    its fence device says: ok, the node is on; never tried',
             'look  state     member, quorate, but the next failure stops all')
    three.wait_up()

    # A device that cannot be tried does not hide the others. The quorum needs node 2 now.
    one.put(FENCE_CONF, MIXED, 0o600)
    for words, text in ('', 'mount 1 to'), ('-d board', 'no quorum'), ('-d other', 'no device other'):
        status, said = one.sh(f'vcsctl fence lab 2 --trial --yes {words}')
        assert status and text in said, said

    # Node 2 is healthy, and loses its power now, while somebody looks.
    one.put('/usr/sbin/fence_rude', RUDE, 0o700)
    one.put(FENCE_CONF, SECTIONS.format(3, 2).replace('fence_lab', 'fence_rude'), 0o600)
    status, said = one.sh('echo $$ >/tmp/trial; exec vcsctl fence lab 3 --trial --yes', 300)
    assert status == 1 and 'WRONG: node 2 fell silent' in said, said
    one.put(FENCE_CONF, SECTIONS.format(2, 3), 0o600)
    two.wait_up()

    def join(guest, all_members):
        for path, text in files.items():
            guest.put(path, text, 0o600)
        guest.put(FENCE_CONF, SECTIONS.format(2, 3), 0o600)
        guest.run('vcsctl up lab --no-wait')
        lab.until(lambda: members(one) == all_members, 90, f'{all_members} to be members')

    # Node 2 was a member, so it is fenced as well, and stays off.
    join(three, [1, 3])
    if two.state != 'up':
        lab.start(2)
    join(two, [1, 2, 3])


def run(lab):
    one, two, three = lab.guests.values()
    files = form(lab)
    must_say(one, 'ok    state     member, quorate, with 3 nodes', 'ok    node 2    10.77.0.2 answers')
    check_port(lab)
    check_trial(lab, files)

    one.put(FENCE_CONF, SECTIONS.format(9, 3), 0o600)
    two.run('date -s @$(($(date +%s) + 3600))')
    one.run(FULL)
    must_say(one, 'look  node 2    its fence device says: ok, but its state cannot be asked for',
             'look  node 2    its TCP port 21064 answers; the way back was not tried',
             'BAD   clock     that of node 2 is (1 h 0|59) min.* ahead of this one',
             'BAD   disk      /var/log is full')
    one.run('umount /var/log')
    one.put(FENCE_CONF, SECTIONS.format(2, 3), 0o600)

    # It has to be fenced, and nothing can do that.
    lab.power.set_mode('failing')
    one.run('vcsctl fence lab 3 --yes')
    three.kill()
    # The others have not missed it yet.
    must_say(one, '.*  node 3    its fence device says: ok, the node is OFF')
    lab.until(lambda: 'vcsctl confirm lab 3' in one.sh('vcsctl check lab')[1], 60,
              'an unfenced node to be found')
    one.put(FENCE_CONF, SECTIONS.format(3, 9), 0o600)
    must_say(one, 'BAD   node 2    its fence device says: WRONG: it says OFF, and the node is heard')
    one.put(FENCE_CONF, SECTIONS.format(2, 3), 0o600)
    lab.power.set_mode('normal')

    # A firewall.
    lab.net.close(5440)
    lab.until(lambda: 'NOT quorate' in one.sh('vcsctl status lab')[1], 60, 'quorum to be lost')
    must_say(one, 'BAD   state     NOT quorate',
             'BAD   node 2    10.77.0.2 answers, and is no member: .*UDP port 5440 has to be open')

    # It has lost its power, and stays a member until there is quorum.
    two.kill()
    must_say(one, '.*  node 2    its fence device says: ok, the node is OFF')
