# SPDX-License-Identifier: GPL-2.0-only
"""Three nodes that fence with vcs_reserve on nvmet, the NVMe target of Linux.

nvmet has reservations since Linux 6.13, so only QEMU can run it. Each node has one
controller on each of the SAN's two networks, and uses native multipathing.
"""

from . import gfs2, reserve, san
from .cluster import Cluster
from .filesystems import Filesystems

# For the lab marker, in addition to reserve.NEEDS.
NEEDS = {'mode': 'qemu', 'kernel': 'sid', 'memory': 512, 'disk_size': san.DISK_MIB,
         'disk_log': True, 'software': gfs2.NEEDS['software']}

TARGET = 4
CONFIGFS = '/sys/kernel/config/nvmet'
UUID = '01234567-89ab-4def-8123-456789abcdef'
DEVICE = '/dev/nvme0n1'
SERVE = f'''set -e
    {san.ADD_ADDRESSES}
    modprobe nvmet_tcp
    mount -t configfs config /sys/kernel/config
    cd {CONFIGFS}
    mkdir -p subsystems/lab/namespaces/1
    echo 1 >subsystems/lab/attr_allow_any_host
    (cd subsystems/lab/namespaces/1; printf /dev/vda >device_path; echo {UUID} >device_uuid
        echo 1 >resv_enable; echo 1 >enable)
    for net in 78 79; do
        mkdir ports/$net
        (cd ports/$net; echo tcp >addr_trtype; echo ipv4 >addr_adrfam
            echo 10.$net.0.$NODEID >addr_traddr; echo 4420 >addr_trsvcid)
        ln -s $PWD/subsystems/lab ports/$net/subsystems/lab
    done'''
CONNECT = f'''set -e
    {san.ADD_ADDRESSES}
    modprobe -a nvme_tcp vcs_reserve
    id=00000000-0000-4000-8000-00000000000%s
    for net in 78 79; do
        echo transport=tcp,traddr=10.$net.0.{TARGET},trsvcid=4420,nqn=lab,hostid=$id,hostnqn=nqn.lab:$id \\
            >/dev/nvme-fabrics
    done
    until [ -b {DEVICE} ]; do usleep 20000; done'''
ROUND_ROBIN = 'echo round-robin >/sys/block/nvme0n1/device/iopolicy'
WRITE = f'dd if=/dev/zero of={DEVICE} bs=4k seek={san.DISK_MIB * 256 - 1} count=1 oflag=direct'
# The expected unfence state. It is "degraded" because nvmet loses its keys in a power failure.
READY = '^degraded: key .* through 1 path; but nvme0n1: the disk loses its keys on power loss'


def connect(host, host_id):
    host.lab.run_on_all(CONNECT % host_id, [host.nodeid])
    reserve.start_watchdogd(host)
    reserve.start_pathd(host)


def make_cluster(lab):
    return Cluster(lab, [1, 2, 3], options=f'disks=nvme-uuid.{UUID},fence=reserve')


def join(lab, cluster=None):
    """Start the target, and join all nodes. Returns the cluster."""
    cluster = cluster or make_cluster(lab)
    lab.run_on_all(SERVE, [TARGET])
    hosts = [lab.hosts[nodeid] for nodeid in (1, 2, 3)]
    for host in hosts:
        connect(host, host.nodeid)
    cluster.prepare()
    cluster.join()
    reserve.wait_unfence(hosts, '^pending.*set the iopolicy of its NVMe subsystem to round-robin')
    lab.run_on_all(ROUND_ROBIN, cluster.nodeids)
    reserve.wait_unfence(hosts, READY)
    return cluster


def controller_reset_command(path):
    return (f'file=$(grep -l traddr=10.{path} /sys/class/nvme/*/address); '
            'echo 1 >${file%/*}/reset_controller')


class NvmeFilesystem(Filesystems):
    """One filesystem, which leaves the last MiB of the namespace free."""

    def __init__(self, lab):
        super().__init__(make_cluster(lab), 1)
        self.target = lab.hosts[TARGET]
        self.size, self.device = san.DISK_MIB, DEVICE[:-1]
        self.mkfs(unused=1)

    def start(self):
        join(self.lab, self.cluster)
        gfs2.start_dlmd(self.cluster)

    def join(self, nodeid):
        """Boot a failed node, connect it to the target and join it to the cluster again."""
        host = self.lab.hosts[nodeid]
        self.boot(nodeid)
        connect(host, nodeid)
        host.run(ROUND_ROBIN)
        self.cluster.prepare(nodeid)
        self.cluster.join(nodeid)
        gfs2.start_dlmd(self.cluster, nodeid)

    def scribble(self, nodeid):
        """Start a job that keeps writing to the disk's last block without taking any lock."""
        self.lab.hosts[nodeid].start(f'exec scribble {DEVICE}')

    def set_port_exported(self, path, exported):
        link = f'{CONFIGFS}/ports/{path}/subsystems/lab'
        self.target.run(f'ln -s {CONFIGFS}/subsystems/lab {link}' if exported else f'rm {link}')

    def set_ana_state(self, path, state):
        self.target.run(f'echo {state} >{CONFIGFS}/ports/{path}/ana_groups/1/ana_state')

    def wait_all_paths(self, nodeid):
        host = self.lab.hosts[nodeid]
        self.lab.poll(lambda: host.read('/sys/class/nvme/*/state').split() == ['live'] * 2, 120,
                      f'both controllers of {host.name}')
        reserve.wait_unfence([host], READY)
