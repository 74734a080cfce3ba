# SPDX-License-Identifier: GPL-2.0-only
"""A SAN in the lab. One more node serves disks by iSCSI (LIO), over two networks. Each host has them
as multipath devices, /dev/mapper/diskN, and fences by vcs_reserve, with softdog for a watchdog."""

import json
import os
import re

from cluster.filesystems import make
from vmlib.errors import TestFailure
from filesystems import Filesystems
from lab import EPOCH_NS

NAME = 'iqn.2003-01.lab'
CLUSTER_NET, PATHS = 77, (78, 79)	# the second byte of their addresses
SIZE = 96				# MiB of a disk; the last one is not of its filesystem

ADDRESSES = 'for net in 78 79; do ip address add 10.$net.0.$NODE/24 dev vec0; done'
# Each network has a portal group of its own: LIO tells the paths of a host apart by nothing else.
# With emulate_tas an abort would wait until the dead host has acknowledged it.
SERVE = '''set -e
    partition /dev/ubda {count} {size}
    mkdir -p /var/target/pr
    cd /sys/kernel/config/target
    for i in $(seq {count}); do
        disk=core/iblock_0/disk$i
        mkdir -p $disk
        echo udev_path=/dev/ubda$i >$disk/control
        printf '%09x' $i >$disk/wwn/vpd_unit_serial
        echo 1 >$disk/enable
        echo 0 >$disk/attrib/emulate_tas
    done
    for net in 78 79; do
        group=$PWD/iscsi/{name}:disks/tpgt_$net
        mkdir -p $group/np/10.$net.0.$NODE:3260
        for i in $(seq {count}); do
            mkdir $group/lun/lun_$((i - 1))
            ln -s $PWD/core/iblock_0/disk$i $group/lun/lun_$((i - 1))/disk
            for host in {hosts}; do
                mkdir -p $group/acls/{name}:$host/lun_$((i - 1))
                ln -s $group/lun/lun_$((i - 1)) $group/acls/{name}:$host/lun_$((i - 1))/disk
            done
        done
        echo 0 >$group/attrib/authentication
        echo 1 >$group/enable
    done'''
ISCSID = f'''set -e
    mkdir -p /etc/iscsi /run/lock/iscsi
    echo InitiatorName={NAME}:$NODE >/etc/iscsi/initiatorname.iscsi
    printf 'node.%s = 5\\n' session.timeo.replacement_timeout 'conn[0].timeo.noop_out_interval' \\
        'conn[0].timeo.noop_out_timeout' >/etc/iscsi/iscsid.conf
    iscsid -f 2>/tmp/node$NODE.iscsid &
    echo 1 >/sys/module/vcs_reserve/parameters/trust_lio'''
LOG_IN = '''set -e
    before=$(ls /sys/block | grep -c ^sd || true)
    portal="-m node -T {name}:disks -p 10.{net}.0.{target}:3260,{net}"
    iscsiadm $portal -o new >/dev/null
    iscsiadm $portal --login >/dev/null
    until [ $(ls /dev | grep -c ^sd) = $((before + {count})) ]; do usleep 1000; done
    usleep 10000 # udev and multipathd take longer'''
# Requests take the paths in turn, and wait if there is none.
MAP = '''set -e
    for i in $(seq {count}); do
        set -- $(cat /sys/class/scsi_disk/*:$((i - 1))/device/block/*/dev)
        table="0 {sectors} multipath 1 queue_if_no_path 0 1 1 round-robin 0 $# 1 $(printf '%s 1 ' $*)"
        if [ -e /dev/mapper/disk$i ]; then
            dmsetup --noudevsync reload disk$i --table "$table"
            dmsetup --noudevsync --noflush --nolockfs resume disk$i
        else
            dmsetup --noudevsync create disk$i --table "$table"
            dmsetup mknodes disk$i
        fi
    done'''
# What multipathd does when the paths answer again.
REINSTATE = '''set -e
    for path in /sys/class/scsi_disk/*; do
        until grep -q running $path/device/state; do usleep 100000; done
        usleep 30000
        dmsetup message disk$((${path##*:} + 1)) 0 reinstate_path $(cat $path/device/block/*/dev)
    done'''


def wwid(number):
    return f'naa.6001405{number:09x}{"0" * 16}'


class San(Filesystems):
    """@mounted: so many of the @count disks have a GFS2."""

    DEVICE = '/dev/mapper/disk$i'

    def __init__(self, lab, count=2, mounted=2):  # pylint: disable=super-init-not-called
        self.lab = lab
        self.count = count
        self.numbers = range(1, mounted + 1)
        self.target = len(lab.numbers) + 1
        self.lines = []
        os.truncate(lab.disk, count * SIZE << 20)
        make(lab.disk, 'lab', mounted, len(lab.numbers), 8, SIZE, spare=1)
        lab.boot(self.target)
        lab.run([self.target], ADDRESSES)
        lab.run([self.target], SERVE.format(count=count, size=SIZE, name=NAME,
                                            hosts=' '.join(map(str, lab.numbers))))

    def boot(self, *numbers, paths=PATHS):
        self.lab.boot(*numbers)
        self.lab.run(numbers, f'{ADDRESSES}\n{ISCSID}')
        if paths:
            self.log_in(numbers, *paths)

    def log_in_command(self, net):
        return LOG_IN.format(name=NAME, net=net, target=self.target, count=self.count)

    def log_in(self, numbers, *paths):
        """The multipath devices use the new paths at once."""
        for net in paths:
            self.lab.run(numbers, self.log_in_command(net))
        self.lab.run(numbers, MAP.format(count=self.count, sectors=SIZE << 11))

    def log_in_again(self, number, net):
        self.lab.run([number], f'iscsiadm -m node -p 10.{net}.0.{self.target}:3260 --logout')
        self.log_in([number], net)

    def reinstate(self, *numbers):
        self.lab.run(numbers, REINSTATE)

    def configure(self, numbers, words='', disks=None):
        lines = ['[cluster]', 'profile = real', words,
                 *(f'disk = {wwid(disk)}' for disk in disks or range(1, self.count + 1)),
                 *(f'[node {n}]\naddress = 10.{CLUSTER_NET}.0.{n}' for n in self.lab.numbers)]
        (self.lab.work / 'lab.conf').write_text('\n'.join(lines) + '\n')
        self.lab.run(numbers, 'cp /tmp/lab.conf /etc/vcs && cp -p /etc/vcs/key /etc/vcs/lab.key && '
                              'if [ -e /etc/vcs/fence.conf ]; then mv /etc/vcs/fence.conf /etc/vcs/switch.conf; fi')

    def up(self, *numbers, watchdog=True):
        self.lab.run(numbers, f'{"VCS_TEST_ANY_WATCHDOG=1" * watchdog} vcsctl up lab')

    def join(self, *numbers, words='', watchdog=True):
        self.boot(*numbers)
        self.configure(numbers, words)
        self.up(*numbers, watchdog=watchdog)
        self.start_dlmd(numbers)

    def await_arming(self, numbers, pattern):
        self.lab.run(numbers, f"until grep -qE '{pattern}' /sys/cluster/lab/arming; do "
                              'usleep 100000; done', 30)

    def scribble(self, number):
        disks = ' '.join(f'/dev/mapper/disk{disk}' for disk in self.numbers)
        self.lab.start(number, f'exec scribble {disks}')

    def hold(self, number):
        """Its writes wait in the target from now on; 0: nobody's."""
        self.lab.run([self.target],
                     f'printf {NAME}:{number} >/sys/module/target_core_iblock/parameters/hold')

    def refuse(self, net, refuses):
        """The portal refuses the commands for the first disk: its state of ALUA is "unavailable"."""
        self.lab.run([self.target], f'''set -e
            cd /sys/kernel/config/target
            group=core/iblock_0/disk1/alua/apart
            if [ ! -d $group ]; then
                mkdir $group
                echo 1 >$group/tg_pt_gp_id
                echo apart >iscsi/{NAME}:disks/tpgt_{net}/lun/lun_0/alua_tg_pt_gp
            fi
            echo {3 * refuses} >$group/alua_access_state''')

    def keys(self):
        """Of the first disk, once for each path."""
        text = self.lab.read([self.target], 'cat /sys/kernel/config/target/core/iblock_0/disk1/pr/'
                                            'res_pr_registered_i_pts')[self.target]
        return [int(key, 16) for key in re.findall(r'Key: 0x(\w+)', text)]

    def log(self, pattern, since):
        """When the target logged this, from the time @since on."""
        text = self.lab.read([self.target], 'dmesg -c')[self.target]
        self.lines += [((int(time_ns) - EPOCH_NS) / 1e9, line)
                       for time_ns, line in re.findall(r'lab (\d+): (.*)', text)]
        return [time for time, line in self.lines if time >= since and re.fullmatch(pattern, line)]

    def landed(self, number, since):
        return self.log(f'lands {NAME}:{number}', since)

    def preempted(self, number, since):
        return self.log(f'preempted ....{number:04x}.*', since)

    def decided(self, reader, pattern, since):
        """When this node first logged "CODE NODEID TEXT", from the time @since on; or None."""
        for entry in json.loads(self.lab.read([reader], 'vcsctl log -j lab')[reader]):
            time = (entry['time_ns'] - EPOCH_NS) / 1e9
            if time >= since and re.match(
                    pattern, f'{entry["log_code"]} {entry.get("nodeid", 0)} {entry["text"]}'):
                return time
        return None

    def await_decided(self, reader, pattern, since, seconds=30):
        for _ in range(seconds):
            if time := self.decided(reader, pattern, since):
                return time
            self.lab.sleep(1)
        raise TestFailure(f'node {reader} has not logged "{pattern}" within {seconds} s')
