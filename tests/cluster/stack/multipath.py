# SPDX-License-Identifier: GPL-2.0-only
"""Debian's udev and multipathd on the hosts of a SAN, with the project's udev rule.

The disks are /dev/mapper/diskN.
"""

import re

import support
from lab import initramfs

DEBIAN_RULES = ('55-dm', '56-dm-mpath', '60-multipath', '60-persistent-storage', '95-dm-notify')
# multipath.conf. The self-built kernels have only the round-robin path selector, and no hardware
# handler.
CONFIGURATION = '''\
defaults {{
    find_multipaths no
    queue_without_daemon yes
    path_selector "round-robin 0"
    {settings}
}}
blacklist {{
    devnode "!^sd[a-z]"
}}
blacklist_exceptions {{
    property ".*"
}}
devices {{
    device {{
        vendor ".*"
        product ".*"
        hardware_handler "0"
        path_checker tur
        {settings}
    }}
}}
overrides {{
    path_grouping_policy multibus
    prio const
    detect_prio no
}}
multipaths {{
{aliases}}}
'''
ALIAS = '    multipath {{\n        wwid {}\n        alias disk{}\n    }}\n'
QUEUE = 'no_path_retry queue'
# Trigger uevents only for the SCSI paths, and one at a time, so that a single udev worker handles
# them all.
START_UDEV = '''set -e
    systemd-udevd --daemon
    for path in /sys/block/sd*; do
        [ -e $path ] || break
        read -r number <$path/dev
        echo add >$path/uevent
        until [ -e /run/udev/data/b$number ]; do usleep 20000; done
    done'''
# Skip blkid, because no test looks for a filesystem by its label or UUID.
NO_BLKID_RULE = 'ENV{UDEV_DISABLE_PERSISTENT_STORAGE_BLKID_FLAG}="1"\n'


def _find_packaged_file(root, name):
    """Find a file in root or, for Debian 13 with its merged /usr, in root/usr."""
    return next(path for path in (root / name, root / 'usr' / name) if path.exists())


def add_software(archive):
    root = initramfs.package_root('multipath')
    initramfs.packaged_programs('multipath', 'multipathd', 'multipath', 'dmsetup')(archive)
    archive.add_program(_find_packaged_file(root, 'bin/udevadm'), 'usr/sbin/systemd-udevd', root)
    archive.add_link('usr/sbin/udevadm', 'systemd-udevd')
    for name in 'udev/scsi_id', 'multipath/libchecktur.so', 'multipath/libprioconst.so':
        archive.add_program(_find_packaged_file(root, f'lib/{name}'), f'usr/lib/{name}', root)
    # glibc loads libgcc_s at run time when multipathd cancels a thread.
    archive.copy('usr/lib/x86_64-linux-gnu/libgcc_s.so.1',
                 '/usr/lib/x86_64-linux-gnu/libgcc_s.so.1')
    for name in DEBIAN_RULES:
        path = f'lib/udev/rules.d/{name}.rules'
        archive.copy(path, _find_packaged_file(root, path))
    archive.add_file('lib/udev/rules.d/10-lab.rules', NO_BLKID_RULE)
    archive.add_directory('etc/multipath')
    rules = (support.TOP / 'packaging/udev/61-vcs-reserve.rules.in').read_text()
    archive.add_file('lib/udev/rules.d/61-vcs-reserve.rules',
                     rules.replace('@sbindir@', '/usr/sbin'))


def multipath_wwid(san, disk):
    return san.wwid(disk).replace('naa.', '3')


def configure(san, nodeid, settings=QUEUE):
    aliases = ''.join(ALIAS.format(multipath_wwid(san, disk), disk) for disk in san.disks)
    san.lab.hosts[nodeid].put('/etc/multipath.conf',
                              CONFIGURATION.format(settings=settings, aliases=aliases))


def start(san, nodeids):
    """Start udev and multipathd. As in a real boot, the iSCSI login must come first."""
    wwids = ''.join(f'/{multipath_wwid(san, disk)}/\n' for disk in san.disks)
    for nodeid in nodeids:
        configure(san, nodeid)
        # List the WWIDs in advance. Otherwise multipathd would have udev examine each path a second
        # time.
        san.lab.hosts[nodeid].put('/etc/multipath/wwids', wwids)
    san.lab.run_on_all(START_UDEV, nodeids, 300)
    for nodeid in nodeids:
        san.lab.hosts[nodeid].spawn('exec multipathd -d -s', 'multipathd')


def wait_paths_added(san, nodeids, count):
    """Wait until multipathd has added count paths on each node. Polls sysfs, without a process."""
    def count_added_paths(host):
        job = host.agent.submit('get', '/sys/block/sd*/holders/*/dev')
        return 0 if job.wait() else len(job.text().split())

    for host in map(san.lab.hosts.get, nodeids):
        san.lab.poll(lambda host=host: count_added_paths(host) == count, 120,
                     f'{count} paths on {host.name}')


def active_paths(host):
    """Return the device numbers of the paths that the multipath devices use."""
    return re.findall(r' (\d+:\d+) A ', host.run('exec dmsetup status --target multipath'))


def wait_paths(san, nodeids, count):
    """Wait until the multipath devices of each node use count paths in total."""
    for host in map(san.lab.hosts.get, nodeids):
        san.lab.poll(lambda host=host: len(active_paths(host)) == count, 120,
                     f'{count} active paths on {host.name}', max_interval=5)
