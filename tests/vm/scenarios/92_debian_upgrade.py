# SPDX-License-Identifier: GPL-2.0-only
"""One of three Debians is upgraded by apt, then gets another kernel, for which the modules do not build
at first. The others write all the time, and it writes whenever it can."""

from cluster import debian, gfs2
from vmlib import kernel as kernels
from vmlib.paths import BUILD

DEBIAN = True
MEMORY = 768
OPTIONS = {'disk_size': 512 << 20}
LEFT_OUT = {'userbridge': 'the README is for the provider in the kernel'}
CHECK = ()

VERSION = 'cat /sys/module/vcs/version'
# From where DKMS takes the modules (scripts/guest-disk).
BUILT = '/opt/built'


def write(lab, *nodes):
    for node in nodes:
        lab.guests[node].put('/run/lines', (BUILD / 'lines').read_bytes(), 0o700)
        lab.guests[node].spawn(f'exec /run/lines /srv/of{node} line 500', f'writer {node}')


def must_write(lab, *nodes):
    since = lab.cursor()
    for node in nodes:
        lab.wait_for('^safe ', node, f'writer {node}', since, timeout=60)


def boot(lab, guest, kernel):
    guest.expect_exit()
    guest.start('systemctl poweroff')
    guest.wait_exit(120)
    guest.machine = guest.machine.with_kernel(kernel)
    lab.start(guest.node)
    debian.prepare(lab, guest.node)


def upgrade(lab, guest):
    """The packages, while all write; then the modules, for which it leaves the cluster."""
    old = guest.run(VERSION)
    guest.run('sed -i s,/opt/vcs,/opt/next, /etc/apt/sources.list.d/vcs.list')
    debian.typed(guest, 'apt-get update && apt-get upgrade', 1200)
    must_write(lab, *lab.nodes)
    assert guest.run(VERSION) == old

    guest.run('pkill lines')
    (commands,) = debian.guide('install.rst', 'An upgrade')
    for command in commands:
        debian.typed(guest, command)
    assert guest.run(VERSION) != old
    write(lab, guest.node)
    must_write(lab, *lab.nodes)


def change_kernel(lab, guest, release):
    """apt installs it all the same. Started with it, the machine stays out, until the modules are
    there."""
    guest.run(f'mv {BUILT}/{release} /opt/later')
    said = debian.typed(guest, f'apt-get install linux-image-{release} 2>&1', 1200)
    assert f'apt-get install linux-headers-{release}' in said, said
    said = debian.typed(guest, f'apt-get install linux-headers-{release} 2>&1', 1200)
    assert 'they do not build' in said, said
    said = guest.sh('vcsctl check')[1]
    assert f'none for {release}: they do not build' in said, said
    must_write(lab, *lab.nodes)

    guest.run('pkill lines')
    boot(lab, guest, kernels.offered(release))
    must_write(lab, *set(lab.nodes) - {guest.node})
    status, said = guest.sh('vcsctl status 2>&1')
    assert status and 'they do not build' in said, said

    guest.run(f'mv /opt/later {BUILT}/{release}')
    (commands,) = debian.guide('install.rst', 'A new kernel')
    for command in commands:
        debian.typed(guest, command, 1200)
    write(lab, guest.node)
    must_write(lab, *lab.nodes)


def run(lab):
    for guest in lab.guests.values():
        guest.allow(gfs2.KNOWN)
    debian.prepare(lab)
    third = lab.guests[3]
    # DKMS builds for Debian's kernels only.
    if lab.machine.kernel.debug:
        boot(lab, third, kernels.take())
    (make,), mount = debian.join(lab)
    debian.typed(lab.guests[1], make)
    debian.typed_on_each(lab, mount)
    write(lab, *lab.nodes)

    upgrade(lab, third)
    running = third.run('uname -r').strip()
    other, = set(third.run(f'ls {BUILT}').split()) - {running}
    change_kernel(lab, third, other)
    assert not lab.events.find('^off', source='power')
