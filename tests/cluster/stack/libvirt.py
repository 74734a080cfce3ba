# SPDX-License-Identifier: GPL-2.0-only
"""Three hosts with Debian's libvirt and QEMU, and with vcs-guestd, in real time.

The guests run guest/libvirt/counter.S, whose output shows on which host a guest ran and whether two
instances of the guest ever ran at once. libvirt runs without systemd, AppArmor and control groups.
"""

import collections
import json
import pathlib
import re

import support
from lab import initramfs, process

from . import filesystems
from .cluster import Cluster

SHARED = '/mnt/1'
# Seconds. libvirt is slow in User-mode Linux, and the build machine may be busy.
TIMEOUT = 240
DOMAIN = (process.SOURCE / 'guest/libvirt/counter.xml').read_text()

# The hosts have no control groups, and libvirtd is their only libvirt daemon.
FILES = {
    'etc/libvirt/qemu.conf': '''\
user = "root"
group = "root"
security_driver = "none"
cgroup_controllers = []
namespaces = []
seccomp_sandbox = 0
stdio_handler = "file"
remember_owner = 0
swtpm_user = "root"
swtpm_group = "root"
''',
    'etc/libvirt/libvirtd.conf': '''\
listen_tls = 0
listen_tcp = 1
auth_tcp = "none"
auth_unix_ro = "none"
auth_unix_rw = "none"
''',
    'etc/passwd': 'root:x:0:0::/root:/bin/sh\nlibvirt-qemu:x:9:9::/:/bin/false\n',
    'etc/group': 'root:x:0:\nlibvirt-qemu:x:9:\n',
}

# One line of a guest's output (see counter.S), and the lab time at which it was read.
Count = collections.namedtuple('Count', 'host run count ticks twice time')


def add_libvirt(archive):
    root = initramfs.package_root('libvirt')
    initramfs.packaged_programs('libvirt', 'libvirtd', 'virsh')(archive)
    # libvirt 11 has no separate libvirt_storage_file_fs.so.
    for name in 'libvirt_driver_qemu.so', 'libvirt_storage_file_fs.so', 'libvirt_iohelper':
        for path in root.rglob(name):
            archive.add_program(path, path.relative_to(root), root)
    archive.copy_tree('usr/share/libvirt/cpu_map', root / 'usr/share/libvirt/cpu_map')
    archive.add_program(process.which('qemu-system-x86_64'), 'usr/bin/qemu-system-x86_64')
    for path in (*pathlib.Path('/usr/lib/x86_64-linux-gnu').glob('qemu/accel-tcg-x86_64.so'),
                 '/usr/share/seabios/bios-256k.bin', '/usr/share/qemu/kvmvapic.bin'):
        archive.copy(path, path)
    archive.add_program(process.TOOLS / 'vcs-guestd')
    hook = (support.TOP / 'packaging/libvirt/vcs.in').read_text().replace('@sbindir@', '/usr/sbin')
    archive.add_file('etc/libvirt/hooks/qemu.d/vcs', hook, 0o755)
    archive.add_directory('etc/libvirt/qemu')
    archive.copy('counter.img', process.BUILD / 'counter.img')
    for path, text in FILES.items():
        archive.add_file(path, text)


# Arguments for the lab marker.
NEEDS = {**filesystems.needs(1), 'mode': 'realtime', 'memory': 700, 'software': (add_libvirt,)}


def migrate_command(name, target, options=''):
    return (f'virsh migrate --live {options} {name} qemu+tcp://10.77.0.{target}/system '
            f'tcp://10.77.0.{target}')


class Hypervisors:
    """A running cluster of libvirt hosts. `counts` maps each guest's name to its output lines."""

    def __init__(self, lab, storage=filesystems.Filesystems):
        self.lab = lab
        self.cluster = Cluster(lab, agent_timeout=TIMEOUT)
        self.filesystems = storage(self.cluster, 1).mkfs()
        self.counts = collections.defaultdict(list)
        self._offsets = collections.Counter()
        self.join(*lab.nodeids)

    # Hosts

    def join(self, *nodeids):
        """Boot these hosts if necessary, join and mount, and wait until they accept guests."""
        self.filesystems.join(*nodeids)
        self.filesystems.mount(*nodeids)
        self.lab.run_on_all('''set -e
            echo $NODEID >/run/host
            echo 1 >/proc/sys/vm/overcommit_memory
            mkdir -p /host/serial$NODEID /var/log
            ln -s /host/serial$NODEID /run/serial''', nodeids)
        self.start_libvirtd(*nodeids)
        self.start_guestd(*nodeids)
        self.wait_accepting_guests(*nodeids)

    def reboot(self, nodeid):
        self.lab.hosts[nodeid].kill()
        self.join(nodeid)

    def start_libvirtd(self, *nodeids):
        for nodeid in nodeids:
            self.lab.hosts[nodeid].spawn('exec libvirtd --listen', 'libvirtd')

    def start_guestd(self, *nodeids, scheme='qemu+tcp', options=''):
        for nodeid in nodeids:
            self.lab.hosts[nodeid].spawn(f'exec vcs-guestd -f {options} -s {scheme} lab', 'guestd')
        self.lab.run_on_all('until vcsctl guest list >/dev/null 2>&1; do usleep 200000; done',
                            nodeids, TIMEOUT)

    def stop_guestd(self, *nodeids, signal):
        self.lab.run_on_all(f'killall -{signal} vcs-guestd; '
                            'while pidof vcs-guestd >/dev/null; do usleep 10000; done', nodeids)

    def restart_guestd(self, *nodeids, signal, **arguments):
        self.stop_guestd(*nodeids, signal=signal)
        self.start_guestd(*nodeids, **arguments)

    # Commands

    def run(self, nodeid, command):
        return self.lab.hosts[nodeid].run(command, TIMEOUT)

    def must_fail(self, nodeid, command, pattern):
        output = self.run(nodeid, f'! {command}')
        assert re.search(pattern, output), f'{command}: {output!r} does not match {pattern!r}'

    def status(self, nodeid):
        return json.loads(self.run(nodeid, 'exec vcsctl guest list -j'))

    def guests(self, nodeid):
        return {entry['guest']: entry for entry in self.status(nodeid)['guests']}

    def define(self, nodeid, name, mib=16, directory=SHARED):
        """Create a guest's disk and define the guest. All hosts see its XML as /host/NAME.xml."""
        disk = f'{directory}/{name}.img'
        (self.lab.directory / f'{name}.xml').write_text(
            DOMAIN.format(name=name, mib=mib, disk=disk))
        self.run(nodeid, f'cp /counter.img {disk} && truncate -s 1M {disk} && sync && '
                         f'virsh define /host/{name}.xml')

    def add(self, nodeid, name, mib=16, options=''):
        """Create a guest, start it, and have vcs-guestd manage it."""
        self.define(nodeid, name, mib)
        self.run(nodeid, f'virsh start {name} && vcsctl guest add {name} {options}')
        self.wait_count(name, [nodeid])

    def remove(self, *names):
        for name in names:
            self.run(self.guests(1)[name]['host'], f'vcsctl guest remove {name} && '
                     f'{{ virsh destroy {name}; virsh undefine {name}; }}')

    def migrate(self, name, source, target, options=''):
        before = self.wait_count(name, [source])
        self.run(source, migrate_command(name, target, options))
        assert self.wait_count(name, [target]).run == before.run, f'{name} has rebooted'
        assert self.wait_state(name, 'running')['host'] == target

    # Waiting

    def wait_accepting_guests(self, *nodeids):
        def all_accept_guests():
            hosts = self.status(nodeids[0])['hosts']
            return set(nodeids) <= {host['nodeid'] for host in hosts
                                    if not host['unavailable_reason']}
        self.lab.poll(all_accept_guests, TIMEOUT, f'nodes {nodeids} to accept guests')

    def wait_output(self, nodeid, command, text):
        self.lab.poll(lambda: text in self.lab.hosts[nodeid].try_run(command)[1], TIMEOUT,
                      f'"{text}" from "{command}" on node {nodeid}')

    def wait_state(self, name, state, note=''):
        """Wait until all running hosts report this state for the guest, with identical details.

        note is a pattern for the guest's status message. Return the guest's entry in "vcsctl guest
        list".
        """
        def entry_if_all_hosts_agree():
            first, *others = (self.guests(host.nodeid).get(name, {})
                              for host in self.lab.running_hosts())
            return (first.get('state') == state and re.search(note, first['message']) and
                    all(other == first for other in others) and first)
        return self.lab.poll(entry_if_all_hosts_agree, TIMEOUT, f'{name} to be {state} ({note})')

    def wait_count(self, name, nodeids=None, run=None, count=1):
        """Wait for a guest's next (or count-th) output line and return it.

        If given, nodeids and run restrict the lines to these hosts and to this boot of the guest.
        """
        def find_matching_lines():
            self._read_guest_output()
            return [line for line in self.counts[name][since:] if run in (None, line.run) and
                    (not nodeids or line.host in nodeids)][count - 1:]

        self._read_guest_output()
        since = len(self.counts[name])
        return self.lab.poll(find_matching_lines, TIMEOUT,
                             f'{name} to count on {nodeids or "any node"}',
                             max_interval=0.02)[0]

    # Verification

    def _read_guest_output(self):
        for path in sorted(self.lab.directory.glob('serial*/*')):
            text, newline, _ = path.read_bytes()[self._offsets[path]:].rpartition(b'\n')
            self._offsets[path] += len(text + newline)
            # Skip incomplete lines, which a migration or a host failure may leave.
            for line in re.findall(r'(?:\w{4} ){5}$', text.decode(), re.M):
                self.counts[path.name].append(
                    Count(*(int(field, 16) for field in line.split()), self.lab.now()))

    def verify_guest_writes(self):
        """Verify that no guest ran on two hosts at once or lost a write.

        Return the number of writes.
        """
        self._read_guest_output()
        for name, counts in self.counts.items():
            counts = sorted(counts, key=lambda line: line.count)
            for before, line in zip(counts, counts[1:]):
                assert not line.twice and line.count > before.count and line.run >= before.run, \
                    f'{name} ran twice or lost a write: {before}, then {line}'
        # A conflict on QEMU's image lock means that a second instance of a guest was started, and
        # that only the image lock stopped that instance.
        conflicts = self.lab.events.find('"write" lock', source='libvirtd')
        assert not conflicts, conflicts[0]
        return sum(map(len, self.counts.values()))
