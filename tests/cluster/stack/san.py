# SPDX-License-Identifier: GPL-2.0-only
"""A SAN: the lab's last host serves disks to the others by iSCSI.

There is one network for each path, and hosts have the disks as /dev/sd*. The
target is LIO or tgt. hold() and the target's log need tests/kernels/lio.patch,
which only User-mode Linux has; in QEMU, LIO is Debian's unpatched one.
"""

import re

from lab import initramfs

from .filesystems import disk_device

IQN = 'iqn.2003-01.lab'
# Networks are named by the second byte of their addresses.
CLUSTER_NETWORK, PATHS = 77, (78, 79)
DISK_MIB = 96
CONFIGFS = '/sys/kernel/config/target'
FIRST_DISK = f'{CONFIGFS}/core/iblock_0/disk1'
INITIATOR = initramfs.packaged_programs('iscsi', 'iscsid', 'iscsiadm', 'dmsetup', 'sg_persist')
TGT = initramfs.packaged_programs('tgt', 'tgtd', 'tgtadm')

ADD_ADDRESSES = 'for net in 78 79; do ip address add 10.$net.0.$NODEID/24 dev eth0; done'
# Set up LIO. Disable emulate_tas, or an abort would wait for a reply from the failed host.
SERVE_LIO = '''set -e
    modprobe -a configfs target_core_iblock iscsi_target_mod
    mount -t configfs config /sys/kernel/config
    partition /dev/shared {count} {size}
    cd /sys/kernel/config/target
    mkdir -p /var/target/pr {directories}
    for i in {disks}; do
        disk=core/iblock_0/disk$i
        echo udev_path={device}$i >$disk/control
        printf '%09x' $i >$disk/wwn/vpd_unit_serial
        echo 1 >$disk/enable
        echo 0 >$disk/attrib/emulate_tas
    done
    for group in $PWD/iscsi/{iqn}:disks/tpgt_*; do
        for i in {disks}; do
            lun=lun_$((i - 1))
            ln -s $PWD/core/iblock_0/disk$i $group/lun/$lun/disk
            for host in {hosts}; do
                ln -s $group/lun/$lun $group/acls/{iqn}:$host/$lun/disk
            done
        done
        echo 0 >$group/attrib/authentication
        echo 1 >$group/enable
    done'''
SERVE_TGT = '''set -e
    partition /dev/shared {count} {size}
    mkdir -p /run/tgtd
    tgtd -f >/dev/null 2>&1 &
    until tgtadm -L iscsi -m target -o new -t 1 -T {iqn}:disks 2>/dev/null; do usleep 100000; done
    for i in $(seq {count}); do
        tgtadm -L iscsi -m logicalunit -o new -t 1 -l $i -b {device}$i
    done
    tgtadm -L iscsi -m target -o bind -t 1 -I ALL'''
START_ISCSID = f'''set -e
    [ -d /sys/module/iscsi_tcp ] || modprobe -a iscsi_tcp sd_mod dm_multipath dm_round_robin
    mkdir -p /etc/iscsi /run/lock/iscsi
    echo InitiatorName={IQN}:${{INITIATOR:-$NODEID}} >/etc/iscsi/initiatorname.iscsi
    printf 'node.%s = 5\\n' session.timeo.replacement_timeout 'conn[0].timeo.noop_out_interval' \\
        'conn[0].timeo.noop_out_timeout' >/etc/iscsi/iscsid.conf
    iscsid -f &'''
LOG_IN = '''set -e
    count() {{ set -- /dev/sd*; [ -e $1 ] || shift; devices=$#; }}
    count; goal=$((devices + {count}))
    portal="-m node -T {iqn}:disks -p 10.{network}.0.{target}:3260,{group}"
    iscsiadm $portal -o new
    iscsiadm $portal --login
    until count; [ $devices = $goal ]; do usleep 15000; done'''
# Change to the sysfs directory of a path's iSCSI session. Look up the session each time, because
# every login gives it a new number.
ENTER_SESSION = '''set -e
    file=$(grep -l '^10.{network}' /sys/class/iscsi_connection/*/persistent_address)
    cd -P ${{file%/*}}/device/..'''
ALUA_GROUP = f'{FIRST_DISK}/alua/separate'
ALUA_STATES = {'active': 0, 'standby': 2, 'unavailable': 3}
# The portal group of each path. If one of a host's sessions in a portal group is registered, LIO
# lets all of the host's sessions in that group write. By default, targetcli puts all portals into
# one group.
PORTAL_GROUPS = {
    'lio': {78: 78, 79: 79},
    'lio-one-group': {78: 78, 79: 78},
    'tgt': {78: 1, 79: 1},
}


def needs(nodes=3, disks=1):
    """Return fields of lab.Needs for this number of nodes, plus one host for the target."""
    return {'hosts': nodes + 1, 'disk_size': disks * DISK_MIB, 'disk_log': False,
            'software': (INITIATOR,)}


class San:
    """An iSCSI target and its initiators.

    target is the host that serves the disks, nodeids lists the other hosts, and disks lists the
    disk numbers.

    kind is a key of PORTAL_GROUPS. "tgt" needs TGT in the lab's software.
    """

    def __init__(self, lab, paths=PATHS, kind='lio'):
        self.lab = lab
        self.paths = paths
        self.kind = kind
        *self.nodeids, target = lab.nodeids
        self.target = lab.hosts[target]
        self.disks = range(1, lab.needs.disk_size // DISK_MIB + 1)
        script = (SERVE_TGT if kind == 'tgt' else SERVE_LIO).format(
            count=len(self.disks), size=DISK_MIB, device=disk_device(lab), iqn=IQN,
            hosts=' '.join(map(str, self.nodeids)), disks=' '.join(map(str, self.disks)),
            directories=' '.join(self._lio_directories()))
        lab.run_on_all(f'{ADD_ADDRESSES}\n{script}', [target], 120)

    def _lio_directories(self):
        """Yield the configfs directories that LIO needs.

        A single mkdir creates them all, because each process costs the build machine 25 ms.
        """
        yield from (f'core/iblock_0/disk{disk}' for disk in self.disks)
        for path, number in PORTAL_GROUPS[self.kind].items():
            group = f'iscsi/{IQN}:disks/tpgt_{number}'
            yield f'{group}/np/10.{path}.0.{self.target.nodeid}:3260'
            for parent in 'lun', *(f'acls/{IQN}:{nodeid}' for nodeid in self.nodeids):
                yield from (f'{group}/{parent}/lun_{disk - 1}' for disk in self.disks)

    def wwid(self, disk):
        if self.kind == 'tgt':
            return f'naa.60000000000000000e0000000001{disk:04x}'
        return f'naa.6001405{disk:09x}{"0" * 16}'

    # Initiators

    def connect(self, *nodeids, paths=None, initiator=''):
        """Log these nodes in to the target. /dev/shared becomes a path to the first disk.

        If initiator is a node ID, the nodes use that node's initiator name instead of their own.
        """
        nodeids = nodeids or self.nodeids
        self.lab.run_on_all(f'{ADD_ADDRESSES}\nln -sf sda /dev/shared\n'
                            f'INITIATOR={initiator}\n{START_ISCSID}', nodeids)
        if paths := self.paths if paths is None else paths:
            self.log_in(nodeids, *paths)

    def login_command(self, path):
        return LOG_IN.format(iqn=IQN, network=path, group=PORTAL_GROUPS[self.kind][path],
                             target=self.target.nodeid, count=len(self.disks))

    def log_in(self, nodeids, *paths):
        self.lab.run_on_all('\n'.join(map(self.login_command, paths)), nodeids, 120)

    def logout_command(self, path):
        return f'exec iscsiadm -m node -p 10.{path}.0.{self.target.nodeid}:3260 --logout'

    def log_out(self, nodeid, path):
        self.lab.hosts[nodeid].run(self.logout_command(path))

    def set_attribute_command(self, path, attribute, value):
        """Return a command that sets an attribute of each SCSI device on a path."""
        return (f'{ENTER_SESSION.format(network=path)}\n'
                f'for device in target*/*:*; do echo {value} >$device/{attribute}; done')

    def rescan_command(self, path):
        return (f'{ENTER_SESSION.format(network=path)}\n'
                'for host in ../scsi_host/*; do echo - - - >$host/scan; done')

    # The target

    def hold(self, nodeid):
        """Make the target delay the writes of this node only. Node ID 0 ends the delay."""
        self.target.put('/sys/module/target_core_iblock/parameters/hold', f'{IQN}:{nodeid}', 0o200)

    def wait_held_write(self, nodeid, start):
        """Wait until the target has delayed a write of this node."""
        self.lab.poll(lambda: self.target_log_times(f'holds {IQN}:{nodeid}', start),
                      what=f'the target to hold a write of node {nodeid}')

    def separate_alua_group(self):
        """Give the second portal its own ALUA state for the first disk. Call before connect().

        A later call would make the hosts rescan the path, and they might then read a capacity of 0.
        """
        self.target.run(f'''set -e; mkdir {ALUA_GROUP}; echo 1 >{ALUA_GROUP}/tg_pt_gp_id
            echo separate >{CONFIGFS}/iscsi/{IQN}:disks/tpgt_{PATHS[1]}/lun/lun_0/alua_tg_pt_gp''')

    def set_alua_state(self, state):
        """Set the ALUA state of the second portal. state is a key of ALUA_STATES."""
        self.target.run(f'echo {ALUA_STATES[state]} >{ALUA_GROUP}/alua_access_state')

    def set_lun_mapped(self, path, mapped):
        """Map or unmap the second disk on one portal. LIO forgets the keys of unmapped paths.

        The first disk cannot be used for this: if LUN 0 is unmapped, LIO presents a write-protected
        disk in its place.
        """
        action = 'ln -s $PWD/lun/lun_1' if mapped else 'rm'
        self.target.run(f'''set -e; cd {CONFIGFS}/iscsi/{IQN}:disks/tpgt_{path}
            for acl in acls/*; do {action} $acl/lun_1/disk; done''')

    def keys(self, disk=1):
        """Return the reservation keys of a disk. Each key appears once per registered path."""
        text = self.target.read(f'{CONFIGFS}/core/iblock_0/disk{disk}/pr/res_pr_registered_i_pts')
        return [int(key, 16) for key in re.findall(r'Key: 0x(\w+)', text)]

    def target_log_times(self, pattern, start):
        """Return the times, from start onward, of the target's log messages that match a pattern.
        """
        events = self.lab.events.find(rf'^lab (\d+): {pattern}$', self.target.nodeid, 'kernel')
        return [time for event in events
                if (time := self.target.time_of(int(event.match[1]))) >= start]

    def write_times(self, nodeid, start):
        """Return the times at which writes of a node reached a disk."""
        return self.target_log_times(f'lands {IQN}:{nodeid}', start)

    def preemption_times(self, nodeid, start):
        """Return the times at which a PREEMPT AND ABORT of a node's key completed."""
        return self.target_log_times(f'preempted ....{nodeid:04x}.*', start)
