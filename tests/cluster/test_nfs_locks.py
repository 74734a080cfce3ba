# SPDX-License-Identifier: GPL-2.0-only
"""The locks of NFS clients, with Linux's NFS server on GFS2. Node 1 is both server and client."""

import pytest

from lab import initramfs
from stack import gfs2
from stack.cluster import Cluster
from stack.gfs2 import MOUNT_POINT

START_SERVER = f'''
echo '_rpc:x:100:65534::/:/bin/false' >>/etc/passwd
mkdir -p /run/rpcbind /var/lib/nfs/sm /var/lib/nfs/sm.bak /var/lib/nfs/v4recovery /mnt/3 /mnt/4
touch /var/lib/nfs/etab /var/lib/nfs/rmtab
modprobe -a nfsd nfsv3 nfsv4
mount -t nfsd nfsd /proc/fs/nfsd
rpcbind
rpc.statd --no-notify
exportfs -i -o rw,no_root_squash,no_subtree_check,fsid=0 127.0.0.1:{MOUNT_POINT}
rpc.mountd
rpc.nfsd --grace-time 10 2
mount.nfs 127.0.0.1:{MOUNT_POINT} /mnt/3 -n -o vers=3
mount.nfs 127.0.0.1:/ /mnt/4 -n -o vers=4.2
'''
STOP_SERVER = '''
umount /mnt/3 /mnt/4
rpc.nfsd 0
exportfs -ua
'''


def add_nfs(archive):
    initramfs.packaged_programs('nfs', 'rpcbind', 'rpc.statd', 'rpc.mountd', 'rpc.nfsd', 'exportfs',
                                'mount.nfs')(archive)
    for name in 'netconfig', 'protocols', 'rpc', 'services':
        archive.copy(f'etc/{name}', initramfs.package_root('nfs') / 'etc' / name)


@pytest.mark.release
@pytest.mark.lab(**gfs2.NEEDS)
@pytest.mark.lab(hosts=2, mode='qemu', providers=['cman'], software=[add_nfs])
@pytest.mark.also(release=['trixie', 'newest'])
def test_locks_of_nfs_clients_exclude_those_of_other_nodes(lab):
    def spawn_until(host, command, text):
        job = host.spawn(f'exec {command}', 'locks')
        lab.wait_until(lambda: text in job.text(), 120, f'"{text}" from {command}')
        return job

    def kill(*jobs):
        for job in jobs:
            job.kill()
            job.wait()

    def is_locked(path):
        return other.run(f'exec plocks count {path} 1') != '0 0'

    filesystem = gfs2.Gfs2(Cluster(lab)).start(journals=2)
    server, other = lab.hosts.values()
    server.run(f'set -e\n{START_SERVER}', timeout=180)
    for version in 3, 4:
        exported, direct = f'/mnt/{version}/file{version}', f'{MOUNT_POINT}/file{version}'
        holder = spawn_until(other, f'plocks hold {direct} 1', 'holds 1: Success')
        kill(spawn_until(server, f'plocks hold {exported} 1', 'holds 0: Resource temporarily'),
             spawn_until(server, f'plocks alarm {exported}', 'Interrupted system call'))

        waiter = server.spawn(f'exec holder posix {exported}', 'locks')
        lab.sleep(2)
        assert 'locked' not in waiter.text()
        kill(holder)
        lab.wait_until(lambda: 'locked' in waiter.text(), 120, 'the lock of the NFS client')
        assert is_locked(direct)
        kill(waiter)
        lab.poll(lambda: not is_locked(direct), what='the unlock by the NFS client')
    server.run(f'set -e\n{STOP_SERVER}')
    filesystem.finish()
