# SPDX-License-Identifier: GPL-2.0-only
"""GFS2 on a SAN and no power switch, with Debian's own kernel and a watchdog of QEMU. A node
panics: the others cut it off and write, and its watchdog resets it before they call it off. Where
the kernel can serve NVMe with reservations, there is such a disk, too. tests/scale has more."""

from cluster import Cluster, gfs2, san

NODES = 4
SERVER = 4
VICTIM = 3
OPTIONS = gfs2.OPTIONS
MEMORY = gfs2.MEMORY
CHECK = ()

UUID = '01234567-89ab-4def-8123-456789abcdef'
SERVE_NVME = f'''set -e
modprobe -a loop nvmet_tcp
cd /sys/kernel/config/nvmet
mkdir -p subsystems/lab/namespaces/1 ports/1
[ -e subsystems/lab/namespaces/1/resv_enable ]
truncate -s 8M /run/nvme && losetup /dev/loop0 /run/nvme
echo 1 >subsystems/lab/attr_allow_any_host
(cd subsystems/lab/namespaces/1; printf /dev/loop0 >device_path; echo {UUID} >device_uuid
    echo 1 >resv_enable; echo 1 >enable)
(cd ports/1; echo tcp >addr_trtype; echo ipv4 >addr_adrfam; echo 0.0.0.0 >addr_traddr
    echo 4420 >addr_trsvcid)
ln -s $PWD/subsystems/lab ports/1/subsystems/lab
'''
CONNECT_NVME = '''set -e
modprobe nvme_tcp
id=$(cat /proc/sys/kernel/random/uuid)
echo transport=tcp,traddr={address},trsvcid=4420,nqn=lab,hostid=$id,hostnqn=nqn.lab:$id \\
    >/dev/nvme-fabrics
until [ -b /dev/nvme0n1 ]; do usleep 20000; done
mkdir -p /dev/disk/by-id
ln -s /dev/nvme0n1 /dev/disk/by-id/nvme-uuid.{uuid}
'''
WRITE_NVME = 'dd if=/dev/zero of=/dev/nvme0n1 bs=4k count=1 oflag=direct'
# vcsctl takes no watchdog of a virtual machine, unless it is told to.
ANY_WATCHDOG = '''modprobe i6300esb
mv /usr/sbin/vcsctl /usr/sbin/vcsctl.real
printf '#!/bin/sh\\nVCS_TEST_ANY_WATCHDOG=1 exec vcsctl.real "$@"\\n' >/usr/sbin/vcsctl
chmod +x /usr/sbin/vcsctl
modprobe -a sd_mod vcs_reserve
'''


def connect(lab, numbers):
    """The names of the disks."""
    san.install(lab, numbers)
    san.connect(lab, SERVER, numbers)
    disks = [lab.guests[1].run('cat /sys/block/sda/device/wwid').strip()]
    if not lab.guests[SERVER].sh(SERVE_NVME)[0]:
        lab.each(CONNECT_NVME.format(address=lab.guests[SERVER].address, uuid=UUID), numbers)
        disks.append(f'nvme-uuid.{UUID}')
    return disks


def run(lab):
    numbers = [number for number in lab.nodes if number != SERVER]
    rest = [number for number in numbers if number != VICTIM]
    disks = connect(lab, numbers)
    lab.each(ANY_WATCHDOG, numbers)
    cluster = Cluster(lab, numbers, extra=f'disks={"+".join(disks)},fence=reserve')
    cluster.prepare()
    since = lab.cursor()
    cluster.join()
    cluster[1].says('not armed: naa.*a LIO target does not abort', since)
    lab.each('echo 1 >/sys/module/vcs_reserve/parameters/trust_lio', numbers)
    for node in cluster.nodes.values():
        node.says(f'reserve is armed: key .* on {len(disks)} disk.* paths?$', since)
    filesystem = gfs2.Filesystem(cluster)
    filesystem.start_dlmd()
    filesystem.make()
    filesystem.mount()
    filesystem.write(VICTIM, 'victim')
    filesystem.await_writes('victim')

    since = lab.cursor()
    victim = lab.guests[VICTIM]
    victim.allow('Kernel panic')
    victim.expect_exit()
    victim.start('echo 0 >/proc/sys/kernel/panic; echo c >/proc/sysrq-trigger')
    cluster.first('fence', since, nodeid=VICTIM, fence_state='cut')
    filesystem.all_write(rest)
    cluster[1].says('node 3: it can no longer write .lease.', since)
    cluster[1].says(f'preempted on {len(disks)} disk', since)
    assert victim.state == 'off', 'the watchdog has not reset it'
    filesystem.check(2)

    # The last one that leaves takes the reservation along, and its watchdog stops.
    filesystem.unmount(*rest)
    if len(disks) > 1:
        lab.each(WRITE_NVME, rest)
    cluster.leave(*rest)
    assert 'NO registered' in lab.guests[1].run('sg_persist -k /dev/sda')
    lab.each('grep -x inactive /sys/class/watchdog/watchdog0/state && rmmod vcs_reserve', rest)
