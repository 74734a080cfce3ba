# SPDX-License-Identifier: GPL-2.0-only
"""Debian's lvmlockd, with a GFS2 on a shared volume, and OCFS2 use the same DLM; a node dies, and
another one is shut down while a program has a file open."""

from cluster import debian, gfs2

DEBIAN = True
MEMORY = 768
OPTIONS = {'disk_size': 768 << 20}
LEFT_OUT = {'userbridge': 'the README is for the provider in the kernel'}
CHECK = ()
GFS2 = '/srv'
OCFS2 = '/mnt'


def write(lab, nodes):
    for place in GFS2, OCFS2:
        for node in nodes:
            lab.guests[node].run(f'echo {node} >>{place}/file && sync {place}/file', 120)


def run(lab):
    for guest in lab.guests.values():
        guest.allow(gfs2.KNOWN)
    debian.prepare(lab)
    # As on a host that had another cluster stack: udev has seen the DLM before the packages come.
    lab.guests[1].run('modprobe dlm && udevadm settle && ! [ -e /dev/misc/dlm-control ]', 120)
    _, (tab, mount_gfs2) = debian.join(lab)
    tab = tab.replace('/dev/san/data', '/dev/pool/data').replace(
        'vcs-dlmd@alpha.service', 'lvmlocks.service')
    # The guide has two disks, and the lab one: the second is a volume of the first.
    lab.each('ln -s /dev/pool/more /dev/san/more')
    install, group, activate = debian.guide('gfs2.rst', 'Shared volume groups of LVM')
    load, (make, mount) = debian.guide('gfs2.rst', 'OCFS2, and md')
    debian.typed_on_each(lab, install + ['grep "use_lvmlockd = 1" /etc/lvm/lvm.conf'])
    for command in group:
        debian.typed(lab.guests[1], command)
    lab.guests[1].run('lvcreate -an -L 300M -n more pool', 120)
    debian.typed_on_each(lab, ['\n'.join(activate)] + load)
    status, text = lab.guests[2].sh('lvchange -aey pool/data 2>&1')
    assert status and 'locked by other host' in text, text
    lab.guests[1].run('mkfs.gfs2 -Oq -p lock_dlm -t alpha:data -j 3 -J 8 /dev/pool/data', 120)
    debian.typed(lab.guests[1], make)
    debian.typed_on_each(lab, [tab, 'systemctl daemon-reload', mount_gfs2])
    lab.each(mount, timeout=120)
    write(lab, lab.nodes)

    lab.guests[3].run('sync')
    lab.guests[3].kill()
    write(lab, [1, 2])
    for place in GFS2, OCFS2:
        assert lab.guests[2].run(f'cat {place}/file').split() == ['1', '2', '3', '1', '2'], place
    lab.guests[1].run('lvextend -L 200M pool/data || true', 120)
    lab.each('lvchange --refresh pool/data', [2])
    assert lab.guests[2].run('blockdev --getsize64 /dev/pool/data') == str(200 << 20)
    size = f'df --output=size {GFS2} | tail -n 1'
    before = int(lab.guests[2].run(size))
    debian.typed(lab.guests[1], f'gfs2_grow {GFS2}')
    lab.until(lambda: int(lab.guests[2].run(size)) > before, 60, 'a larger filesystem')

    since = lab.cursor()
    guest = lab.guests[2]
    guest.run(f'umount {OCFS2}', 120)
    guest.run(f'systemd-run -p RequiresMountsFor={GFS2} sh -c "exec sleep 3600 <{GFS2}/file"')
    guest.expect_exit()
    guest.start('systemctl poweroff')
    # It takes the quorum with it, and gives node 1 two minutes to unmount.
    lab.wait_for('member-left, node 2', node=1, source='kernel', since=since, timeout=400)
    guest.wait_exit(120)
    lab.start(2, 3)
    debian.prepare(lab, 2, 3)
    lab.each(f'cat {GFS2}/file', timeout=120)
    assert not lab.events.find('^off 2', source='power')
