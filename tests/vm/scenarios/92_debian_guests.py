# SPDX-License-Identifier: GPL-2.0-only
"""Debian with libvirt, by guests.rst: a guest lives through an upgrade, a drain and a reboot, and starts
elsewhere when its host dies."""

import json
import subprocess

from cluster import debian, gfs2
from vmlib.paths import TOP

DEBIAN = True
MEMORY = 1024
OPTIONS = {'disk_size': 512 << 20}
LEFT_OUT = {'userbridge': 'the README is for the provider in the kernel'}
CHECK = ()
SLOW = 600	# seconds: QEMU runs inside QEMU

SCALE = TOP / 'tests' / 'scale'


def prepare_libvirt(lab, *nodes):
    lab.each('echo $(uname -n | tr -dc 0-9) >/run/host; mkdir -p /run/serial; '
             'systemctl enable --now libvirtd libvirt-guests', nodes, SLOW)


def define(guest):
    subprocess.run(['make', '-s', '-C', SCALE], check=True)
    guest.put('/srv/web.img', (TOP / 'build/scale/counter').read_bytes().ljust(4096, b'\0'), 0o600)
    guest.put('/root/web.xml',
              (SCALE / 'counter.xml').read_text().format(name='web', mib=16, disk='/srv/web.img'), 0o600)
    guest.run('virsh define /root/web.xml && virsh start web', SLOW)


def await_guest(lab, asked, boot):
    """It counts, and has booted so often. Returns its host."""
    def host():
        (web,) = json.loads(lab.guests[asked].run('vcsctl guest -j', 120))['guests']
        return web['state'] == 'running' and lab.guests[web['host']].state != 'off' and web['host']

    lab.until(host, SLOW, 'web runs')
    guest = lab.guests[host()]
    said = guest.run('tail -F -n 0 /run/serial/web 2>/dev/null | head -n 2', SLOW).splitlines()[-1]
    where, run, _, _, twice = (int(word, 16) for word in said.split())
    assert (where, run, twice) == (guest.node, boot, 0), said
    return guest


def reboot(lab, guest):
    guest.expect_exit()
    guest.start('systemctl poweroff')
    guest.wait_exit(SLOW)
    lab.start(guest.node)
    debian.prepare(lab, guest.node)
    prepare_libvirt(lab, guest.node)
    await_open(guest)


def await_open(guest):
    guest.run(f'until vcsctl guest | grep -q "node {guest.node} has .* free"; do sleep 5; done', SLOW)


def run(lab):
    for guest in lab.guests.values():
        guest.allow(gfs2.KNOWN)
    debian.prepare(lab)
    (make,), mount = debian.join(lab)
    debian.typed(lab.guests[1], make)
    debian.typed_on_each(lab, mount)
    prepare_libvirt(lab)

    install, (try_ssh,), add = debian.guide('guests.rst', 'The first guest')
    debian.typed_on_each(lab, install)
    debian.typed(lab.guests[1], try_ssh)
    for guest in lab.guests.values():
        await_open(guest)
    define(lab.guests[1])
    for command in add:
        print(debian.typed(lab.guests[1], command), flush=True)
    host = await_guest(lab, 2, 1)

    debian.typed(host, 'apt-get install --reinstall vcs-guestd', SLOW)
    assert await_guest(lab, 2, 1) is host

    ((drain,),) = debian.guide('guests.rst', 'A planned reboot')
    print(debian.typed(host, drain, SLOW), flush=True)
    reboot(lab, host)
    host = await_guest(lab, 1, 1)
    reboot(lab, host)
    host = await_guest(lab, 1, 1)
    assert not lab.events.find(r'^off \d', source='power'), 'a host was fenced'

    host.kill()
    await_guest(lab, host.node % 3 + 1, 2)
