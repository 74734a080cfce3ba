# SPDX-License-Identifier: GPL-2.0-only
"""The procedures of the manual, on installed Debian systems."""

import contextlib
import itertools
import json
import re

import pytest

from lab import kernel, process
from stack import debian, libvirt, reserve
from stack.debian import enter, enter_on_all, guide

# The tutorials describe only cman.
pytestmark = [pytest.mark.release, pytest.mark.lab(
    mode='qemu', debian=True, memory=768, disk_size=512, dlm=True, providers=['cman'])]

EXPORTER_DIRECTORY = '/var/lib/prometheus/node-exporter'
# In the lab, DKMS copies prebuilt modules from here instead of compiling; see scripts/guest-disk.
PREBUILT_MODULES = '/opt/built/next'
NESTED_QEMU_TIMEOUT = 600

# A node caches the locks of its own file, so only writes to the shared file reveal a DLM stall.
WRITTEN_FILES = {'own file': '/srv/of{}', 'shared file': '-s /srv/shared'}
WRITE_PAUSE_MS = 250
STALL_GOAL_SECONDS = 1

# Attach a network namespace to libvirt's bridge. The real guest is a boot sector without
# networking.
ATTACH_TO_GUEST_NETWORK = '''set -e
ip netns add guest
ip link add to-guest up master virbr0 type veth peer name eth0 netns guest
ip -n guest link set eth0 up
ip -n guest address add 192.168.122.2/24 dev eth0
ip -n guest route add default via 192.168.122.1
'''
# Succeeds if a DHCP offer arrives, and if the SSH server of node 2 can be reached through NAT.
USE_GUEST_NETWORK = '''import socket
dhcp = socket.socket(type=socket.SOCK_DGRAM)
dhcp.setsockopt(socket.SOL_SOCKET, socket.SO_BROADCAST, 1)
dhcp.settimeout(10)
dhcp.bind(('', 68))
header = bytes.fromhex('01010600 00000001 00008000').ljust(28, bytes(1)) + bytes([2] * 6)
dhcp.sendto(header.ljust(236, bytes(1)) + bytes.fromhex('63825363 350101 ff'), ('<broadcast>', 67))
dhcp.recv(1500)
socket.create_connection(('10.77.0.2', 22), 10)
'''

SAME_CONFIGURATION = 'same configuration and VCS version on node1, node2, node3'


def command_succeeds(host, command, timeout=60):
    return host.try_run(command, timeout)[0] == 0


def run_vcsctl_check(host):
    """Return the output of "vcsctl check". Ignore its status: the hosts have no time server."""
    return enter(host, 'vcsctl check || true')


def wait_filesystem_active(host, names='node1, node2, node3'):
    host.lab.poll(lambda: f'active; mounted on {names}\n' in enter(host, 'vcsctl status || true'),
                  120, f'/srv to be active on {names}')


def append_node_ids_to_file(lab, nodeids, path='/srv/written'):
    for nodeid in nodeids:
        lab.hosts[nodeid].run(f'echo {nodeid} >>{path} && sync {path}', 120)


def kill_jobs(*jobs):
    for job in jobs:
        job.kill()
        job.wait()


def power_off_all_hosts(lab):
    for host in lab.running_hosts():
        host.run('sync')
    for host in lab.running_hosts():
        host.kill()


def check_storage_and_power_fence_tests(lab):
    """Test a storage fence and then a power fence of node 3, which must recover unattended."""
    first, target = lab.hosts[1], lab.hosts[3]
    command = 'vcsctl fence test node3 --yes'
    since = lab.cursor()
    first.run('echo "type = storage" >>/etc/vcs/fence.conf')
    lab.power.set_mode('storage', target=3)
    target.allow('I/O error')
    fence_test = first.spawn(f'exec {command}', 'fence-test')
    lab.wait_for('only node3 lost write access', 1, 'fence-test', since, timeout=300)
    lab.disk.unblock(3)
    fence_test.result(120)

    first.run('sed -i /^type/d /etc/vcs/fence.conf')
    lab.power.set_mode('normal')
    assert 'the fence test passed' in enter(first, command, timeout=600)
    target.wait_up()
    debian.wait_systemd_booted(lab, 3)
    target.run('mountpoint /srv')
    assert not lab.events.find('member-failed', source='kernel', since=since)
    assert 'last tested on' in run_vcsctl_check(first)


def check_drain_and_rejoin(host):
    _, (drain,), _ = guide('admin/maintenance.rst', 'Rebooting a node')
    rejoin, _ = guide('admin/maintenance.rst',
                      'Returning a drained node to service without a reboot')
    assert 'can be rebooted' in enter(host, drain)
    assert 'alpha: left' in enter(host, 'vcsctl status || true')
    enter(host, *rejoin)
    wait_filesystem_active(host)


def test_cluster_lifecycle_from_installation_to_purge(lab):
    first, second, third = lab.hosts.values()
    debian.prepare(lab)
    start = lab.now()
    debian.create_gfs2(lab)
    lab.note(f'from apt-get to a mounted filesystem: {lab.now() - start:.0f} s')
    append_node_ids_to_file(lab, lab.nodeids)
    enter(first, 'getent hosts node1 node2 node3', 'cat /etc/vcs/alpha.conf',
          'findmnt -t gfs2 /srv')
    wait_filesystem_active(first)

    first.run(f'mkdir -p {EXPORTER_DIRECTORY} && systemctl start vcs-metrics.timer')
    lab.poll(lambda: command_succeeds(first, f'grep alpha {EXPORTER_DIRECTORY}/vcs.prom'), 120,
             'metrics')
    first.run(f'systemctl stop vcs-metrics.timer && rm -r {EXPORTER_DIRECTORY}')
    assert 'to and from every member' in run_vcsctl_check(first)

    check_drain_and_rejoin(third)

    # During a shutdown, a node unmounts GFS2, leaves and is not fenced, even if it has already
    # tried to leave with GFS2 mounted.
    third.try_run('systemctl stop vcs@alpha', 120)
    since = lab.cursor()
    debian.start_poweroff(third)
    lab.wait_for('member-left, node 3', 1, 'kernel', since, timeout=120)
    third.wait_exit(120)
    append_node_ids_to_file(lab, [1, 2])
    assert not lab.events.find('^off', source='power')

    # After a power failure, the first node to boot waits for the others but allows logins.
    power_off_all_hosts(lab)
    lab.boot(1)
    lab.poll(lambda: command_succeeds(first, 'systemctl is-active getty.target'), 120,
             'logins on node 1')
    assert first.try_run('systemctl is-active vcs@alpha')[1] == 'activating'
    lab.boot(2, 3)
    debian.wait_systemd_booted(lab)
    lab.run_on_all('mountpoint -q /srv || '
                   '{ systemctl --no-pager status srv.mount vcs-dlmd@alpha; exit 1; }')
    append_node_ids_to_file(lab, lab.nodeids)
    assert len(second.run('cat /srv/written').splitlines()) == 8

    check_storage_and_power_fence_tests(lab)

    # Two nodes start unattended if the third stays down after a power failure.
    power_off_all_hosts(lab)
    lab.boot(1, 2)
    lab.poll(lambda: all(command_succeeds(host, 'mountpoint -q /srv') for host in (first, second)),
             400, '/srv to be mounted on nodes 1 and 2')
    append_node_ids_to_file(lab, [1, 2])
    lab.boot(3)
    debian.wait_systemd_booted(lab)

    # The packages cannot be removed while they are in use. A later purge leaves nothing behind.
    purge = 'apt-get purge vcs-dlmd vcs-tools vcs-dkms'
    status, output = third.try_run(f'yes | {purge}', 300)
    assert status and 'unmount GFS2' in output
    third.run('modinfo vcs')
    third.run('umount /srv', 120)
    enter(third, purge, timeout=600)
    assert not third.try_run('ls -d /etc/vcs /var/lib/vcs /sys/cluster/alpha '
                             '/etc/systemd/system/*.wants/vcs* 2>/dev/null')[1]
    append_node_ids_to_file(lab, [1, 2])

    # The cluster name that is stored in the filesystem can be changed.
    *_, (rename,) = guide('installation/migrating.rst', 'Migrating to VCS')
    rename = rename.replace(' override ', ' override --yes ')
    lab.run_on_all('umount /srv', [1, 2], 120)
    enter(first, rename.replace('alpha', 'another'))
    assert not command_succeeds(first, 'mount /srv', 120)
    enter(first, rename)
    # Sync explicitly: while udev has the disk open, close() does not flush the new name.
    first.run('sync')
    lab.run_on_all('mount /srv', [1, 2], 120)
    append_node_ids_to_file(lab, [1, 2])

    enable, = guide('admin/maintenance.rst', 'Leaving cleanly at shutdown after a manual join')
    enter(first, *enable, 'systemctl is-enabled vcs-leave', 'systemctl is-active vcs-leave')


def test_readme_quick_start_mounts_gfs2_on_all_nodes(lab):
    first = lab.hosts[1]
    (*install, install_agents), configure, start, mkfs, mount = debian.readme('Quick start')
    debian.prepare(lab)
    # Skip the installation of fence-agents, because the lab has its own fence agent.
    assert 'fence-agents' in install_agents
    enter_on_all(lab, install)
    enter(first, *configure)
    enter_on_all(lab, start)
    enter(first, *mkfs)
    enter_on_all(lab, [*mount, 'findmnt -t gfs2 /srv'])
    append_node_ids_to_file(lab, lab.nodeids)
    assert enter(first, 'cat /srv/written').split() == ['1', '2', '3']
    assert '3 of 3 votes present' in enter(first, 'vcsctl status')

    assert set(lab.run_on_all('sysctl -n kernel.panic_on_oops kernel.panic').values()) == {'1\n10'}
    report = run_vcsctl_check(first)
    for line in 'DLM +fixed module .* is loaded', 'GFS2 +fixed module .* is loaded', 'sysctl':
        assert re.search(f'^OK +{line}', report, re.M), report

    # A node that has unmounted cannot destroy the filesystem under the others.
    enter(first, 'umount /srv')
    for command in *mkfs, 'fsck.gfs2 -y /dev/san/data':
        assert 'alpha:data is mounted on' in enter(first, f'! {command}')
    assert 'permission denied' in enter(
        first, '! mount -o lockproto=lock_nolock /dev/san/data /mnt')
    enter(first, 'mount /srv')
    assert enter(first, 'cat /srv/written').split() == ['1', '2', '3']


def check_guest_network(host):
    def network_works():
        return command_succeeds(host, 'ip netns exec guest python3 /root/use_network.py')

    host.run(ATTACH_TO_GUEST_NETWORK)
    host.put('/root/use_network.py', USE_GUEST_NETWORK)
    host.lab.poll(network_works, 120, 'the guest network')
    # As the manual says, reloading nftables deletes libvirt's rules until libvirtd restarts.
    enter(host, 'systemctl reload nftables')
    assert not network_works()
    enter(host, 'systemctl restart libvirtd')
    host.lab.poll(network_works, 120, 'the guest network after a reload of the firewall')


def create_first_guest(lab):
    """Follow the tutorial for two nodes until the cluster manages a running guest."""
    first = lab.hosts[1]
    install, enable, (list_hosts,) = guide('installation/first-vm.rst',
                                           'Installing libvirt and vcs-guestd')
    mkdir, define_pool = guide('installation/first-vm.rst', 'Creating the storage pool')
    start_network, = guide('installation/first-vm.rst', 'Starting the guest network')
    try_ssh, (try_libvirt,) = guide('installation/first-vm.rst',
                                    'Setting up SSH for live migration')
    (download,), create, add, (list_guests,) = guide('installation/first-vm.rst',
                                                     'Creating the guest')

    for_cluster, _ = debian.firewall_rules(debian.TWO_NODES, 'Opening the firewall')
    for_guests, forward = debian.firewall_rules('installation/first-vm.rst',
                                                'Opening the firewall for guests')
    debian.load_firewall(lab, for_cluster + for_guests, forward)

    # An emulated CPU offers KVM, but does not implement it well. Without /dev/kvm, virt-install
    # falls back to software emulation.
    lab.run_on_all('rm -f /dev/kvm')
    enter_on_all(lab, install + enable, timeout=NESTED_QEMU_TIMEOUT)
    for host in lab.hosts.values():
        wait_until_host_accepts_guests(host)
    enter(first, list_hosts)

    enter(first, *mkdir)
    enter_on_all(lab, define_pool + start_network + try_ssh)
    for host in lab.hosts.values():
        assert re.search(r'images +active +yes', enter(host, 'virsh pool-list'))
        assert re.search(r'default +active +yes', enter(host, 'virsh net-list'))
        assert {'node1', 'node2'} <= set(enter(host, try_libvirt).split())
    check_guest_network(first)

    # The lab has no access to the Internet, so a boot sector stands in for Debian's image.
    _, _, image, _ = download.split()
    first.put('/root/web.raw', (process.BUILD / 'counter.img').read_bytes().ljust(1 << 16, b'\0'))
    enter(first, f'qemu-img convert -O qcow2 /root/web.raw {image}')
    enter(first, *create, *add, timeout=NESTED_QEMU_TIMEOUT)
    for host in lab.hosts.values():
        lab.poll(lambda: re.search(r'^web +running +running +node1 ', enter(host, list_guests),
                                   re.M), NESTED_QEMU_TIMEOUT, 'the guest to run on node 1')
    assert enter(first, 'virsh domstate web') == 'running'


@pytest.mark.lab(hosts=2, memory=1280)
def test_two_node_tutorial_works_as_documented(lab):
    first, second = lab.hosts.values()
    steps = debian.tutorial(debian.TWO_NODES)
    debian.prepare(lab)
    enter_on_all(lab, ['apt-get install nftables'])
    debian.load_firewall(lab, debian.firewall_rules(debian.TWO_NODES, 'Opening the firewall')[0])
    debian.create_gfs2(lab, page=debian.TWO_NODES)
    enter_on_all(lab, steps.write)
    assert enter(first, steps.read).split() == ['node1', 'node2']
    assert '2 of 2 votes present, 1 needed' in enter(first, steps.status)

    def run_fence_test(host, command, target):
        output = enter(host, f'{command} --yes </dev/null', timeout=900)
        target.wait_up()
        debian.wait_systemd_booted(lab)
        target.run('mountpoint /srv')
        return output

    (test_second,), (test_first,) = guide('installation/two-nodes.rst', 'Testing the fence devices')
    assert 'node2 now has a fence delay' in run_fence_test(first, test_second, second)
    run_fence_test(second, test_first, first)

    # The manual crashes the kernel here. The lab would report that as an error, so cut the power
    # instead.
    _, (write,), (show_log,) = guide('installation/two-nodes.rst', 'Testing a node failure')
    second.run('sync')
    second.kill()
    enter(first, write)
    lab.poll(lambda: 'power-fenced' in first.run(show_log), 120, 'node 2 to be fenced')
    enter(first, show_log)

    (confirm,), = guide('installation/two-nodes.rst', 'Starting with only one node')
    power_off_all_hosts(lab)
    lab.boot(1)
    lab.poll(lambda: 'all nodes are required' in first.try_run(steps.status)[1], 300,
             'node 1 to wait for node 2')
    enter(first, f'{confirm} --yes </dev/null')
    lab.poll(lambda: command_succeeds(first, 'mountpoint -q /srv'), 300,
             '/srv to be mounted on node 1')
    debian.boot(lab, 2)
    assert enter(second, steps.read).split() == ['node1', 'node2', 'recovered']

    create_first_guest(lab)


@contextlib.contextmanager
def assert_writes_continue(lab, step):
    """Verify that nodes 1 and 2 write before and after a step, and print their longest stall."""
    def wait_writes():
        since = lab.cursor()
        for file, nodeid in itertools.product(WRITTEN_FILES, (1, 2)):
            lab.wait_for('^synced ', nodeid, file, since, timeout=120)

    begin = lab.cursor()
    wait_writes()
    yield
    wait_writes()
    for file in WRITTEN_FILES:
        gap, start = max((after.time - before.time, before.time) for nodeid in (1, 2)
                         for before, after in itertools.pairwise(
                             lab.events.find('^synced ', nodeid, file, begin)))
        stall = gap - WRITE_PAUSE_MS / 1000
        print(f'{step}: the slowest write to the {file} took {stall:.2f} s')
        if stall > STALL_GOAL_SECONDS and not lab.kernel.debug:
            print(*(event for event in lab.events.find('', since=begin)
                    if start <= event.time <= start + gap), sep='\n')


def recreate_nodelist(lab, nodeids):
    first = lab.hosts[1]
    unmount, leave, delete, create, join = guide('admin/nodes.rst', 'Recreating the nodelist')
    enter_on_all(lab, unmount + leave + delete, nodeids)
    enter(first, *create)
    enter_on_all(lab, join, nodeids)
    append_node_ids_to_file(lab, nodeids)
    assert SAME_CONFIGURATION in run_vcsctl_check(first)


@pytest.mark.lab(hosts=4)
def test_nodelist_and_key_changes_do_not_interrupt_gfs2_writes(lab):
    first, _, third, fourth = lab.hosts.values()
    founders = 1, 2, 3
    debian.prepare(lab)
    mount = debian.create_gfs2(lab, founders)
    writers = [
        lab.hosts[nodeid].spawn(
            f'exec /usr/local/bin/lines {path.format(nodeid)} of{nodeid} {WRITE_PAUSE_MS}', file)
        for (file, path), nodeid in itertools.product(WRITTEN_FILES.items(), (1, 2))]
    with assert_writes_continue(lab, 'no change'):
        lab.wait_for('^synced ', 1, 'own file', timeout=300, count=51)

    (add,), enable, *_ = guide('admin/nodes.rst', 'Adding a node')
    first.run("printf '[node 4]\\noption.rack = 4\\n' >>/etc/vcs/fence.conf")
    with assert_writes_continue(lab, 'vcsctl node add'):
        output = enter(first, add)
    assert all(command in output for command in enable), output
    with assert_writes_continue(lab, 'node 4 joins'):
        enter(first, *enable)
    assert re.search(r'node4 +online', enter(first, 'vcsctl node list'))
    with assert_writes_continue(lab, 'node 4 mounts'):
        enter_on_all(lab, mount, [4])
        append_node_ids_to_file(lab, [4], '/srv/fourth')
    lab.run_on_all('grep "option.rack = 4" /etc/vcs/fence.conf && grep node4 /etc/vcs/alpha.conf')

    drain, (remove,), disable = guide('admin/nodes.rst', 'Removing a node')
    with assert_writes_continue(lab, 'node 4 leaves'):
        enter(fourth, *drain)
    with assert_writes_continue(lab, 'vcsctl node remove'):
        output = enter(first, f'{remove} --yes')
    assert all(command in output for command in disable), output
    enter(fourth, *disable)
    assert 'node4' not in enter(first, 'vcsctl node list')
    lab.run_on_all('! grep "node 4" /etc/vcs/fence.conf /etc/vcs/alpha.conf', founders)

    (change_key,), = guide('admin/security.rst', 'Rotating the cluster key')
    old_key = first.run('cat /etc/vcs/alpha.key')
    with assert_writes_continue(lab, 'vcsctl key rotate'):
        enter(first, change_key)
    keys = set(lab.run_on_all('cat /etc/vcs/alpha.key', founders).values())
    assert len(keys) == 1 and old_key not in keys
    assert SAME_CONFIGURATION in run_vcsctl_check(first)

    (set_address,), leave, rejoin = guide('admin/nodes.rst', "Changing a node's address")
    with assert_writes_continue(lab, 'vcsctl node set, and node 3 moves'):
        enter(first, set_address)
        enter(third, *leave)
        third.run('ip address del 10.77.0.3/24 dev eth0 && ip address add 10.77.0.33/24 dev eth0')
        lab.run_on_all('sed -i "s/^10.77.0.3 /10.77.0.33 /" /etc/hosts')
        enter(third, *rejoin)
    assert '10.77.0.33 ' in enter(first, 'vcsctl node list')
    assert third.run('cat /srv/fourth') == '4'

    kill_jobs(*writers)
    recreate_nodelist(lab, founders)
    assert not lab.events.find('^off', source='power')
    assert not lab.events.find('member-failed', source='kernel')


@pytest.mark.lab(upgrades=True)
def test_package_and_kernel_upgrade_on_one_node_does_not_interrupt_the_others(lab):
    """Upgrade node 3. Nodes 1 and 2 write throughout; node 3 writes while it has GFS2 mounted."""
    def start_writer(nodeid):
        return lab.hosts[nodeid].spawn(f'exec /usr/local/bin/lines /srv/of{nodeid} line 500',
                                       'writer')

    def wait_writes(*nodeids):
        since = lab.cursor()
        for nodeid in nodeids:
            lab.wait_for('^synced ', nodeid, 'writer', since, timeout=60)

    host = lab.hosts[3]
    debian.prepare(lab)
    # DKMS builds only for Debian's kernels.
    if lab.kernel.debug:
        debian.reboot(host, kernel.get('stock'))
    debian.create_gfs2(lab)
    *_, writer = map(start_writer, lab.nodeids)

    # The packages are upgraded while the node writes.
    old_version = host.run('cat /sys/module/vcs/version')
    upgrade, reload_modules = guide('admin/maintenance.rst', 'Upgrading VCS')
    host.run('sed -i s,/opt/vcs,/opt/next, /etc/apt/sources.list.d/vcs.list')
    assert 'vcs-dkms: building modules for' in enter(host, *upgrade, timeout=1200)
    wait_writes(1, 2, 3)
    assert host.run('cat /sys/module/vcs/version') == old_version
    output = run_vcsctl_check(host)
    assert f'version {old_version} is loaded, but' in output
    assert re.findall(r'the running (\S+) .* not the installed build', output) == ['vcsctl']

    # The node leaves the cluster to load the new modules.
    kill_jobs(writer)
    enter(host, *reload_modules)
    assert host.run('cat /sys/module/vcs/version') != old_version
    output = run_vcsctl_check(host)
    assert re.search(r'^OK +module ', output, re.M) and 'not the installed build' not in output
    writer = start_writer(3)
    wait_writes(1, 2, 3)

    # A failed build of the VCS modules must not keep apt from installing a new kernel.
    release, = set(host.run(f'ls {PREBUILT_MODULES}').split()) - {host.run('uname -r')}
    host.run(f'mv {PREBUILT_MODULES}/{release} /opt/later')
    install_headers = f'apt-get install linux-headers-{release}'
    assert install_headers in enter(host, f'apt-get install linux-image-{release}', timeout=1200)
    assert 'the build failed' in enter(host, install_headers, timeout=1200)
    assert re.search(f'^FAIL +module .* not installed for kernel {re.escape(release)}: '
                     'the build failed', run_vcsctl_check(host), re.M)
    rebuild, rebuild_dlm = guide('admin/maintenance.rst', 'Rebuilding the modules manually')
    assert f'vcs-dkms: no modules for {release}' in enter(host, *rebuild, timeout=1200)
    wait_writes(1, 2, 3)

    # After booting the new kernel, the node stays out of the cluster until the modules are built.
    kill_jobs(writer)
    debian.reboot(host, kernel.DebianKernel(f'debian-{release}', None, release))
    wait_writes(1, 2)
    assert 'the build failed' in enter(host, '! vcsctl status')
    host.run(f'mv /opt/later {PREBUILT_MODULES}/{release}')
    commands, = guide('admin/maintenance.rst', 'Building missing modules after a reboot')
    enter(host, *commands, timeout=1200)
    wait_filesystem_active(host)
    assert re.search(r'^OK +module ', run_vcsctl_check(host), re.M)
    assert not any(enter(host, command, timeout=1200) for command in rebuild + rebuild_dlm)
    assert enter(host, 'uname -r') == release
    start_writer(3)
    wait_writes(1, 2, 3)
    assert not lab.events.find('^off', source='power')


def start_libvirt(lab, *nodeids):
    lab.run_on_all('echo $NODEID >/run/host; mkdir -p /run/serial; '
                   'systemctl enable --now libvirtd libvirt-guests', nodeids, NESTED_QEMU_TIMEOUT)


def wait_until_host_accepts_guests(host):
    host.run(f'until vcsctl guest list | grep -q "node{host.nodeid} has .* available"; '
             'do sleep 5; done', NESTED_QEMU_TIMEOUT)


def wait_until_guest_runs(lab, observer, boots):
    """Wait until the guest runs and has booted this many times. Return its host."""
    def find_running_guest_host():
        guest, = json.loads(lab.hosts[observer].run('vcsctl guest list -j', 120))['guests']
        running = guest['state'] == 'running' and lab.hosts[guest['host']].state != 'off'
        return running and lab.hosts[guest['host']]

    host = lab.poll(find_running_guest_host, NESTED_QEMU_TIMEOUT, 'the guest to run')
    lines = host.run('tail -F -n 0 /run/serial/web 2>/dev/null | head -n 2', NESTED_QEMU_TIMEOUT)
    nodeid, boot, _, _, ran_twice = (int(field, 16) for field in lines.splitlines()[-1].split())
    assert (nodeid, boot, ran_twice) == (host.nodeid, boots, 0)
    assert re.search(f'^web +running +running +{host.name} ',
                     enter(lab.hosts[observer], 'vcsctl guest list'), re.M)
    return host


@pytest.mark.lab(memory=1024)
def test_guest_survives_maintenance_and_restarts_after_a_host_failure(lab):
    def reboot(host):
        debian.reboot(host, timeout=NESTED_QEMU_TIMEOUT)
        start_libvirt(lab, host.nodeid)
        wait_until_host_accepts_guests(host)

    first = lab.hosts[1]
    debian.prepare(lab)
    debian.create_gfs2(lab)
    start_libvirt(lab, *lab.nodeids)
    install, (try_ssh,), add = guide('admin/guests.rst', 'Adding the first guest')
    enter_on_all(lab, install)
    enter(first, try_ssh)
    for host in lab.hosts.values():
        wait_until_host_accepts_guests(host)

    disk = '/srv/web.img'
    first.put(disk, (process.BUILD / 'counter.img').read_bytes().ljust(4096, b'\0'), 0o600)
    first.put('/root/web.xml', libvirt.DOMAIN.format(name='web', mib=16, disk=disk), 0o600)
    first.run('virsh define /root/web.xml && virsh start web', NESTED_QEMU_TIMEOUT)
    enter(first, *add)
    host = wait_until_guest_runs(lab, observer=2, boots=1)

    enter(host, 'apt-get install --reinstall vcs-guestd', timeout=NESTED_QEMU_TIMEOUT)
    assert wait_until_guest_runs(lab, observer=2, boots=1) is host

    # Reboot the guest's current host twice. Run the drain command only before the first reboot.
    (drain,), = guide('admin/guests.rst', 'Draining a host')
    enter(host, drain, timeout=NESTED_QEMU_TIMEOUT)
    for _ in range(2):
        reboot(host)
        host = wait_until_guest_runs(lab, observer=1, boots=1)
    assert not lab.events.find('^off', source='power')

    host.kill()
    survivor = wait_until_guest_runs(lab, observer=host.nodeid % 3 + 1, boots=2)
    assert 'power-fenced' in enter(survivor, f'vcsctl log --node {host.name}')

    add_drop_in, = guide('admin/guests.rst', 'Unmanaged guests')
    assert 'srv.mount' in enter(survivor, *add_drop_in, 'systemctl show -p After libvirt-guests')


def check_volume_grows(lab):
    first, second, _ = lab.hosts.values()
    extend, refresh, (get_size,), grow = guide('admin/lvm.rst', 'Extending a logical volume')

    def gfs2_size():
        return int(second.run('df --output=size /srv | tail -n 1'))

    old_volume_size, old_gfs2_size = int(second.run(get_size)), gfs2_size()
    enter(first, *extend)
    assert int(enter(second, *refresh, get_size)) > old_volume_size
    enter(first, *grow, 'df -h /srv')
    lab.poll(lambda: gfs2_size() > old_gfs2_size, 120, 'the filesystem to grow')


def check_volume_activation_without_lvmlockd(host):
    stop_lockspace, = guide('admin/lvm.rst', 'Leaving the cluster')
    activate, lock = guide('admin/lvm.rst', 'Confirming a fence while a volume is inactive')
    assert 'lvm_pool' not in enter(host, *stop_lockspace, 'vcsctl listener list')
    enter(host, *activate, 'test -b /dev/pool/data')
    assert 'LK LV sh' in enter(host, *lock, 'lvmlockctl --info')


def write_md_block(host):
    host.run(f'uname -n | dd of=/dev/md0 bs=4k seek={host.nodeid} conv=sync,fsync oflag=direct', 120)


@pytest.mark.lab(disk_size=12 << 10)
def test_lvmlockd_ocfs2_and_md_share_the_dlm_with_gfs2(lab):
    first, second, third = lab.hosts.values()
    # One file on GFS2 and one on OCFS2.
    files = '/srv/file', '/mnt/file'
    debian.prepare(lab)
    # Simulate a host that ran another cluster stack: the dlm module is loaded before the VCS
    # packages install their udev rules.
    first.run('modprobe dlm && udevadm settle && ! [ -e /dev/misc/dlm-control ]', 120)
    debian.create_cluster(lab)
    # The manual uses further disks; here they are logical volumes on the first disk.
    lab.run_on_all('ln -s /dev/pool/more /dev/pool/left /dev/pool/right /dev/san')

    install, create_group, activate = guide('admin/lvm.rst', 'Creating a shared volume group')
    mkfs_gfs2, mount_gfs2 = guide('admin/lvm.rst', 'Using GFS2 on a logical volume')
    load_ocfs2, mkfs_ocfs2, mount_ocfs2, write_ocfs2, read_ocfs2 = guide(
        'admin/ocfs2-md.rst', 'Creating an OCFS2 filesystem')
    install_md, name_cluster, create_md, assemble_md, stop_md = guide(
        'admin/ocfs2-md.rst', 'Creating a clustered MD array')
    enter_on_all(lab, [*install, 'grep "use_lvmlockd = 1" /etc/lvm/lvm.conf'])
    enter(first, *create_group)
    for name, size in ('more', '300M'), ('left', '16M'), ('right', '16M'):
        first.run(f'lvcreate -an -L {size} -n {name} pool', 120)
    enter_on_all(lab, ['\n'.join(activate), *load_ocfs2])
    status, output = second.try_run('lvchange -aey pool/data')
    assert status and 'locked by other host' in output
    enter(first, 'lvs -o lv_name,vg_name,lv_size,lv_active pool', *mkfs_gfs2, *mkfs_ocfs2)
    enter_on_all(lab, mount_gfs2)
    assert 'dlm:data' in enter(first, 'vcsctl listener list')
    enter_on_all(lab, mount_ocfs2 + write_ocfs2)
    assert enter(first, *read_ocfs2).split() == ['node1', 'node2', 'node3']
    for file in files:
        append_node_ids_to_file(lab, lab.nodeids, file)
    enter_on_all(lab, install_md + name_cluster)
    enter(first, *create_md, 'mdadm --wait /dev/md0 || true')
    enter_on_all(lab, assemble_md, [2, 3])
    enter(third, 'lvcreate -aey -L 4M -n alone pool')
    assert 'locked by other host' in enter(first, '! lvchange -aey pool/alone')

    since = lab.cursor()
    third.run('sync')
    write_md_block(third)
    third.kill()
    for file in files:
        append_node_ids_to_file(lab, [1, 2], file)
    for file in files:
        assert second.run(f'cat {file}').split() == ['1', '2', '3', '1', '2'], file

    enter(first, 'lvchange -aey pool/alone', 'lvremove pool/alone')
    lab.wait_for('md-cluster: .* Node 3/.* down', 1, 'kernel', since)
    write_md_block(first)
    blocks = second.run('dd if=/dev/md0 bs=4k count=4 iflag=direct status=none | tr -d "\\0"', 120)
    assert blocks.split() == ['node1', 'node3']
    enter_on_all(lab, ['mdadm --wait /dev/md0; grep -F [UU] /proc/mdstat', *stop_md], [1, 2])
    # Keep udev from assembling the array at the next boot.
    enter(first, 'mdadm --zero-superblock /dev/san/left /dev/san/right')

    check_volume_grows(lab)

    # Node 2 shuts down while a program has a file open. The cluster will lose quorum when node 2
    # leaves, so node 2 first waits up to two minutes for node 1 to unmount.
    since = lab.cursor()
    second.run('umount /mnt', 120)
    second.run('systemd-run -p RequiresMountsFor=/srv sh -c "exec sleep 3600 </srv/file"')
    debian.start_poweroff(second)
    lab.wait_for('member-left, node 2', 1, 'kernel', since, timeout=400)
    second.wait_exit(120)
    debian.boot(lab, 2, 3)
    lab.run_on_all('cat /srv/file', timeout=120)
    assert not lab.events.find('^off 2', source='power')

    check_volume_activation_without_lvmlockd(third)


@pytest.mark.lab(hosts=1, dlm=False)
def test_pathd_and_watchdogd_start_when_vcs_reserve_loads(lab):
    host = lab.hosts[1]
    debian.prepare(lab)
    enter(host, *debian.tutorial(debian.THREE_NODES).install, timeout=600)
    host.run('vcsctl cluster join lab -o nodeid=1,peers=1@10.77.0.1,auth=none,disks=naa.1', 120)
    # This message proves that both daemons run: vcs-pathd sends the message only after
    # vcs-watchdogd has replied.
    reserve.wait_unfence([host], '^pending: naa.1: disk not found on this host', 120)
    enter(host, 'vcsctl status || true', 'vcsctl cluster leave lab --yes',
          'systemctl stop vcs-pathd vcs-watchdogd', 'modprobe -r vcs_reserve')
