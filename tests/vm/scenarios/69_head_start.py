# SPDX-License-Identifier: GPL-2.0-only
"""Two nodes, the lower one hangs: the other waits no longer than the power switch took in its trial."""

NODES = 2
CHECK = ('cman',)
LEFT_OUT = {'userbridge': 'the nodes are in a file of corosync'}
CONF = '/etc/vcs/lab.conf'
FENCES = """\
[default]
agent = /usr/sbin/fence_lab
retries = 0
[node 1]
plug = 1
[node 2]
plug = 2
"""


def run(lab):
    one, two = lab.guests.values()
    nodes = ' '.join(f'node{n}={guest.address}' for n, guest in lab.guests.items())
    one.run(f'rm -f /etc/vcs/lab.*; vcsctl create lab {nodes}')
    files = {path: one.get(path) + '\n' for path in (CONF, '/etc/vcs/lab.key')}
    # Longer than this scenario waits for the fence.
    files[CONF] = files[CONF].replace('[cluster]', '[cluster]\nfence_delay = 60000')
    files['/etc/vcs/fence.conf'] = FENCES

    def begin(*guests):
        for guest in guests:
            for path, text in files.items():
                guest.put(path, text, 0o600)
            guest.run('modprobe vcs')
            guest.spawn('exec vcsctl up --stay lab', 'unit')
            guest.spawn('exec vcs-fenced -f', 'fenced')
        lab.until(lambda: 'member, quorate' in two.sh('vcsctl status lab')[1], 90,
                  'both to be members')

    begin(one, two)
    two.run('vcsctl down lab')
    trial = one.spawn('exec vcsctl fence lab 2 --trial --yes 2>&1', 'trial')
    lab.wait_for('waiting until node 2 is a member', 1, 'trial', timeout=300)
    two.wait_up()
    begin(two)
    assert not trial.wait(90)
    lab.wait_for(r'node 2 now waits \d s', 1, 'trial')

    since = lab.cursor()
    one.pause()
    seen = lab.wait_for('suspect, node 1', 2, 'kernel', since)
    off = lab.wait_for('^off 1 answered ok', source='power', since=since)
    lab.say(f'node 1 is off {off.time - seen.time:.1f} s after it was seen to be silent')
