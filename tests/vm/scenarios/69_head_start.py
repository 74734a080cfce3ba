# SPDX-License-Identifier: GPL-2.0-only
"""Two nodes, the lower one hangs: the other waits no longer than the power switch took in its trial."""

NODES = 2
CHECK = ('cman',)
LEFT_OUT = {'userbridge': 'the nodes are in a file of corosync'}
CONF = '/etc/vcs/lab.conf'
UNIT = 'exec vcsctl up --stay lab'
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

    def install(guest):
        for path, text in files.items():
            guest.put(path, text, 0o600)
        guest.run('modprobe vcs')
        guest.spawn('exec vcs-fenced -f', 'fenced')

    for guest in one, two:
        install(guest)
        guest.spawn(UNIT, 'unit')
    lab.until(lambda: 'member, quorate' in two.sh('vcsctl status lab')[1], 90, 'both to be members')
    two.run('vcsctl down lab')
    trial = one.spawn('exec vcsctl fence lab 2 --trial --yes 2>&1', 'trial')
    lab.wait_for('waiting until node 2 is a member', 1, 'trial', timeout=300)
    two.wait_up()
    install(two)
    # A node is a member before the others hear that its unit stores tables.
    two.run('vcsctl up lab', 90)
    lab.wait_for('^waiting, .* stores no tables', 1, 'trial')
    unit = two.spawn(UNIT, 'unit')
    assert not trial.wait(90), lab.events.find('', 1, 'trial')[-1].text
    lab.wait_for(r'node 2 now waits \d s', 1, 'trial')

    # Until the first heartbeat of the new member there is no quorum. A change waits for that, too.
    two.run('vcsctl down lab')
    unit.wait()
    lab.until(lambda: two.address not in one.run('vcsctl nodes lab'), 30, 'node 2 to leave')
    change = one.start(f'until vcsctl nodes lab | grep -q {two.address}; do :; done; '
                       'vcsctl key lab')
    two.spawn(UNIT, 'unit')
    assert not change.wait(90), change.text()

    since = lab.cursor()
    one.pause()
    seen = lab.wait_for('suspect, node 1', 2, 'kernel', since)
    off = lab.wait_for('^off 1 answered ok', source='power', since=since)
    lab.say(f'node 1 is off {off.time - seen.time:.1f} s after it was seen to be silent')
