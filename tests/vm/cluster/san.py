# SPDX-License-Identifier: GPL-2.0-only
"""A guest serves its disk to the others by iSCSI, with SCSI reservations (LIO); they have
Debian's fence_scsi."""

from vmlib.cpio import Archive
from vmlib.image import add_program, guest_root

from .unpack import unpack

NAME = 'iqn.2003-01.lab'
PROGRAMS = ('usr/bin/python3', 'usr/bin/sg_persist', 'usr/bin/sg_turs', 'sbin/iscsistart')

SERVE = '''
modprobe -a target_core_iblock iscsi_target_mod
mkdir -p /sys/kernel/config /var/target/pr
mountpoint -q /sys/kernel/config || mount -t configfs config /sys/kernel/config
cd /sys/kernel/config/target
mkdir -p core/iblock_0/disk iscsi/NAME:disk/tpgt_1
echo udev_path=/dev/vda >core/iblock_0/disk/control
echo 1 >core/iblock_0/disk/wwn/vpd_unit_serial
echo 1 >core/iblock_0/disk/enable
echo 0 >core/iblock_0/disk/attrib/emulate_tas
cd iscsi/NAME:disk/tpgt_1
mkdir -p np/ADDRESS:3260 lun/lun_0
ln -s /sys/kernel/config/target/core/iblock_0/disk lun/lun_0/disk
for node in NODES; do
    mkdir -p acls/NAME:$node/lun_0
    ln -s $PWD/lun/lun_0 acls/NAME:$node/lun_0/disk
done
echo 0 >attrib/authentication
echo 1 >enable
'''
# From now on it is the shared disk.
LOG_IN = '''
modprobe -a iscsi_tcp sd_mod
iscsistart -i NAME:NODE -t NAME:disk -g 1 -a ADDRESS
until [ -b /dev/sda ]; do usleep 20000; done
ln -sf sda /dev/shared
'''


def install(lab, numbers):
    root = guest_root('scsi')
    archive = Archive()
    for path in PROGRAMS:
        add_program(archive, f'usr/sbin/{path.split("/")[-1]}', root / path, root)
    for path in 'usr/lib/python3', 'usr/share/fence':
        archive.tree(path, root / path)
    for path in (root / 'usr/lib').glob('python3.*'):
        archive.tree(path.relative_to(root), path)
    for path in root.glob('usr/lib/python3*/**/*.so'):
        add_program(archive, str(path.relative_to(root)), path, root)
    archive.copy('usr/sbin/fence_scsi', root / 'usr/sbin/fence_scsi')
    for name in 'python3', 'sg_persist', 'sg_turs':
        archive.link(f'usr/bin/{name}', f'../sbin/{name}')
    unpack(lab, archive, *(lab.guests[number] for number in numbers))


def connect(lab, server, numbers):
    def fill(text, node=''):
        for word, value in {'NAME': NAME, 'ADDRESS': lab.guests[server].address,
                            'NODES': ' '.join(map(str, numbers)),
                            'NODE': str(node)}.items():
            text = text.replace(word, value)
        return f'set -e\n{text}'
    lab.guests[server].run(fill(SERVE))
    for number in numbers:
        lab.guests[number].run(fill(LOG_IN, number))
