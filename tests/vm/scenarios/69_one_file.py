# SPDX-License-Identifier: GPL-2.0-only
"""One file and one key make a cluster of three; each mistake is named."""

import json

LEFT_OUT = {'userbridge': 'the nodes are in a file of corosync'}
CONF, KEY = '/etc/vcs/lab.conf', '/etc/vcs/lab.key'

# What is changed on node 3, and what "vcsctl up" says to it.
MISTAKES = (
    (f"sed -i 's/^.cluster.$/&\\ncolour = red/' {CONF}",
     'lab.conf:5: the join has failed: "colour=red"'),
    (f"sed -i 's/^.cluster.$/&\\nfence_timeout = x/' {CONF}",
     "lab.conf:5: OPTIONS: 'fence_timeout=x'"),
    (f"sed -i 's/^.cluster.$/&\\ndead = 20/' {CONF}", 'dead='),
    (f"sed -i 's/10.77.0.3/10.77.0.9/; s/node3/other/' {CONF}",
     'which node is this machine? Its host name is node3, its addresses are '
     '10.77.0.3'),
    (f"sed -i 's/10.77.0.2/10.77.0.1/' {CONF}",
     'lab.conf:11: [node 2] has the address of [node 1]'),
    (f'rm {CONF}', 'copy it and /etc/vcs/lab.key from another node'),
    (f'rm {KEY}', 'No such file: copy it from another node'),
    (f'head -c 32 /dev/zero >{KEY}', 'holds only zeros'),
    (f'head -c 31 {CONF} >{KEY}', 'must hold 32 bytes'),
    (f'chmod 644 {KEY}', 'open to others'),
)


def members(guest):
    status, text = guest.sh('vcsctl nodes -j lab')
    return [] if status else [node['nodeid'] for node in json.loads(text)]


def put_files(guest, conf, key):
    guest.put(CONF, conf)
    guest.put(KEY, key, 0o600)


def check_mistakes(guest, conf, key):
    for mistake, words in MISTAKES:
        put_files(guest, conf, key)
        guest.run(mistake)
        status, output = guest.sh('vcsctl up lab')
        assert status and words in output, (mistake, status, output)
        assert guest.run('vcsctl down lab') == 'lab: this node is not in it'
    put_files(guest, conf, key)


def run(lab):
    guests = lab.guests
    one, three = guests[1], guests[3]
    nodes = ' '.join(f'node{n}={guests[n].address}' for n in guests)
    one.run(f'rm -f /etc/vcs/lab.*; vcsctl create lab {nodes}')
    conf, key = one.get(CONF) + '\n', one.get(KEY) + '\n'
    # Not the port that "vcsctl create" would take.
    conf = conf.replace('[cluster]\n', '[cluster]\nport = 5441\n')
    for guest in guests.values():
        put_files(guest, conf, key)
    for number in guests:
        assert f'this machine is node {number}' in guests[number].run(
            'vcsctl check lab')

    stay = {n: guests[n].spawn('exec vcsctl up --stay lab', 'stay')
            for n in guests}
    for number in guests:
        lab.wait_for('lab: member, quorate', node=number, source='stay',
                     timeout=60)
    # Once more is no mistake; by another file it is one.
    assert 'lab: member' in three.run('vcsctl up lab')
    three.run(f"sed -i 's/^.cluster.$/&\\nstall = 20000/' {CONF}")
    status, output = three.sh('vcsctl up lab')
    assert status == 1 and 'not by what stands in' in output, output
    put_files(three, conf, key)
    # Nobody makes a second cluster of that name beside the first.
    status, output = three.sh(f'rm {CONF} {KEY}; vcsctl create lab {nodes}')
    assert status == 1 and 'there would be two clusters' in output, output
    put_files(three, conf, key)

    # The unit's process ends with the membership, whoever ended that.
    assert three.run('vcsctl down lab') == 'lab: left'
    assert stay[3].wait() == 0
    status, output = three.sh(f'rm {CONF} {KEY}; vcsctl create lab {nodes}')
    assert status == 1 and 'is in a cluster that has this machine' in output, output
    put_files(three, conf, key)
    check_mistakes(three, conf, key)
    stay[3] = three.spawn('exec vcsctl up --stay lab', 'stay')
    lab.until(lambda: members(one) == [1, 2, 3], 60, 'node 3 to be back')
    stay[3].kill(15)
    assert stay[3].wait() == 0
    lab.until(lambda: members(one) == [1, 2], 60, 'node 3 to have left')
    assert 'node 3 (node3): left cleanly' in one.run('vcsctl status lab')

    # A node that the others removed is out, and its process says so.
    stay[3] = three.spawn('exec vcsctl up --stay lab', 'stay')
    lab.until(lambda: members(one) == [1, 2, 3], 60, 'node 3 to be back')
    since = lab.cursor()
    lab.net.partition([1, 2], [3])
    lab.until(lambda: members(one) == [1, 2], 60, 'node 3 to be removed')
    lab.heal()
    lab.wait_for('this node is out', node=3, source='stay', since=since,
                 timeout=60)
    assert stay[3].wait() == 1
    for number in (1, 2):
        stay[number].kill(15)
        assert stay[number].wait() == 0
