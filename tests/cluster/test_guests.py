# SPDX-License-Identifier: GPL-2.0-only
"""vcs-guestd with the real libvirt and QEMU.

The hosts are slow to start, so each test runs several cases on the same hosts. A case removes its
guests, to free the CPUs for the next case.
"""

import os

import pytest

from lab import initramfs, process
from stack import configuration, filesystems, gfs2, libvirt, uefi_guest
from stack.libvirt import SHARED, Hypervisors
from stack.san import CLUSTER_NETWORK

# Use one provider, because these tests are slow. They need /host, which only User-mode Linux has.
pytestmark = pytest.mark.lab(**libvirt.NEEDS, providers=['cman'], portable=False)


def run_cases(lab, tally, *cases):
    hosts = Hypervisors(lab)
    for case in cases:
        lab.note(case.__name__)
        case(lab, hosts)
        hosts.verify_guest_writes()
        tally.add_cases({f'guests: {case.__name__}': 'passed'})


def kill_guest_qemu(hosts, nodeid, name):
    hosts.run(nodeid, f'kill -9 $(cat /run/libvirt/qemu/{name}.pid)')


def force_guest_file_rewrite(hosts, nodeid, name):
    """Change the guest's description, and wait until vcs-guestd has rewritten the guest file.

    This shows that vcs-guestd has seen the guest's current state.
    """
    hosts.run(nodeid, f'virsh desc {name} --config saved-again')
    hosts.wait_output(nodeid, f'cat {SHARED}/vcs-guests/{name}.xml', 'saved-again')


def wait_failover(hosts, name, failed):
    """Wait until another host runs the guest or fails to start it. Return the status message."""
    def find_failover_result():
        entry = hosts.guests(1)[name]
        return (entry['host'] != failed and (entry['has_error'] or entry['state'] == 'running') and
                entry)
    return hosts.lab.poll(find_failover_result, libvirt.TIMEOUT, f'guest "{name}" to fail over',
                          max_interval=0.1)['message']


def run_vcsctl_check_for_guests(hosts, nodeid):
    """Return the lines of "vcsctl check" about guests.

    All other checks fail, because the nodes joined without a configuration file.
    """
    hosts.lab.hosts[nodeid].put('/etc/vcs/lab.conf',
                                f'[node {nodeid}]\naddress = 10.77.0.{nodeid}\n')
    return hosts.run(nodeid, 'vcsctl check lab | grep guests')


def set_cache_none(hosts, nodeid, name):
    hosts.run(nodeid, f'''sed "s/<driver /&cache='none' /" /etc/libvirt/qemu/{name}.xml >/run/xml &&
                          virsh define /run/xml''')


def guest_restarts_on_its_preferred_host(lab, hosts):
    """Migrate the guest, and kill its new host. The migration changes how QEMU writes the disk."""
    hosts.add(1, 'web', options='--prefer 2')
    hosts.migrate('web', 1, 3)
    hosts.wait_count('web', [3], count=4)
    lab.hosts[3].kill()
    hosts.wait_count('web', [2])
    assert hosts.wait_state('web', 'running')['placement_reason'] == 'node 3 failed; preferred'
    hosts.join(3)
    lab.poll(lambda: 'web' not in hosts.run(3, 'virsh list --all'), 60,
             'node 3 to undefine guest "web"')
    hosts.remove('web')


def guest_destroyed_after_a_failover_stays_stopped(lab, hosts):
    """Destroy the guest as soon as it runs on its new host.

    libvirt reports a failed start if QEMU is destroyed while it is still starting.
    """
    hosts.add(3, 'brief', options='--prefer 1')
    hosts.wait_state('brief', 'running')
    lab.hosts[3].kill()
    hosts.run(1, '''
        until vcsctl guest list | grep 'brief *running *running *node 1 '; do usleep 50000; done
        virsh destroy brief''')
    lab.poll(lambda: hosts.guests(1)['brief']['state'] == 'stopped' or
             hosts.guests(1)['brief']['has_error'], libvirt.TIMEOUT, 'guest "brief" to stop')
    entry = hosts.guests(1)['brief']
    assert entry['target_state'] == 'stopped', f'guest "brief" would be restarted: {entry}'
    assert entry['placement_reason'] == 'defined on node 1; preferred'


def guest_destroyed_while_starting_stays_stopped(lab, hosts):
    """Slow QEMU down with SIGSTOP, and destroy the guest while libvirt is still configuring it."""
    hosts.add(1, 'early')
    hosts.wait_state('early', 'running')
    hosts.run(1, 'killall libvirtd; while pidof libvirtd >/dev/null; do usleep 10000; done')
    lab.hosts[1].spawn('LIBVIRT_LOG_FILTERS=2:qemu.qemu_monitor '
                       'LIBVIRT_LOG_OUTPUTS=2:file:/run/monitor.log exec libvirtd --listen',
                       'libvirtd')
    hosts.wait_output(1, 'virsh domstate early', 'running')
    hosts.wait_accepting_guests(1)
    hosts.run(1, '''
        pidfile=/run/libvirt/qemu/early.pid
        old=$(cat $pidfile)
        : >/run/monitor.log
        kill -9 $old
        until read pid 2>/dev/null <$pidfile; [ -n "$pid" ] && [ $pid != $old ]; do
            usleep 2000
        done
        until kill -STOP $pid && grep -q query-chardev /run/monitor.log; do
            kill -CONT $pid; usleep 2000
        done
        vcsctl guest list | grep 'early *running *starting' || exit 1
        (until grep -q '^ShdPnd:.*4000$' /proc/$pid/status; do usleep 10000; done
         kill -CONT $pid) &
        virsh destroy early''')
    lab.poll(lambda: hosts.guests(1)['early']['state'] != 'starting', libvirt.TIMEOUT,
             'guest "early" to leave the state "starting"')
    entry = hosts.guests(1)['early']
    assert entry['target_state'] == 'stopped', f'guest "early" would be restarted: {entry}'
    assert not hosts.wait_state('early', 'stopped')['has_error']
    lab.note(hosts.run(1, 'virsh domstate --reason early'))


def guest_commands_use_node_names(lab, hosts):
    """Verify that the guest commands accept and show node names.

    Only node 1 knows the names, so the hosts' outputs differ and wait_state() cannot be used.
    """
    lab.hosts[1].put(configuration.CONF, ''.join(
        f'[node {n}]\nname = node{n}\naddress = 10.77.0.{n}\n' for n in (1, 2, 3)), 0o600)
    hosts.add(1, 'named', options='--prefer node2')
    hosts.wait_output(1, 'vcsctl guest list', 'running  node1  node2')
    hosts.run(1, 'vcsctl guest set named --prefer 10.77.0.3')
    hosts.must_fail(1, 'vcsctl guest set named --prefer node9', 'lab has no node "node9"')
    hosts.wait_output(1, 'vcsctl guest list', 'running  node1  node3')
    assert hosts.guests(1)['named']['host_name'] == 'node1'
    assert hosts.guests(1)['named']['placement_reason'] == 'defined on node1'
    assert hosts.guests(2)['named']['placement_reason'] == 'defined on node 1'
    hosts.remove('named')
    hosts.run(1, f'rm {configuration.CONF}')


def failover_keeps_a_snapshot_overlay(lab, hosts):
    """Give the guest a snapshot overlay, as backup programs do, and then kill its host.

    Before the failure, restore the pre-snapshot domain XML and hot-plug another disk. If the
    failover lost the overlay, the guest's counter would go backwards.
    """
    hosts.add(3, 'backup')
    hosts.run(3, '''set -e
        virsh dumpxml --inactive backup >/run/old.xml
        virsh snapshot-create-as backup overlay --disk-only --no-metadata
        virsh define /run/old.xml''')
    hosts.wait_output(3, 'virsh domblklist --inactive backup', 'backup.overlay')
    hosts.run(3, f'truncate -s 1M {SHARED}/more && virsh attach-disk backup {SHARED}/more vdb')
    hosts.wait_output(1, f'cat {SHARED}/vcs-guests/backup.xml', f'{SHARED}/more')
    hosts.wait_count('backup', [3], count=3)
    lab.hosts[3].kill()
    host = hosts.wait_count('backup', [1, 2]).host
    assert f'{SHARED}/more' in hosts.run(host, 'virsh domblklist backup')
    hosts.join(3)
    hosts.remove('backup')


def unrecorded_snapshot_blocks_the_restart(lab, hosts):
    """Take a snapshot in another directory, and kill the host before vcs-guestd records it."""
    hosts.add(3, 'late')
    hosts.filesystems.expect_failure(3)
    hosts.stop_guestd(3, signal='INT')
    hosts.run(3, f'mkdir {SHARED}/snapshots && virsh snapshot-create-as late --disk-only '
                 f'--no-metadata --diskspec hda,file={SHARED}/snapshots/late.overlay')
    hosts.wait_count('late', [3], count=3)
    lab.hosts[3].kill()
    hosts.wait_state('late', 'waiting', 'late.overlay is a newer overlay')
    assert 'FAIL  guests    late: ' in run_vcsctl_check_for_guests(hosts, 1)
    # Wait until each host has tried once to start the guest.
    lab.sleep(3)
    host = hosts.guests(1)['late']['host']
    hosts.must_fail(host, 'virsh start late', 'late.overlay is a newer overlay')
    hosts.run(host, '''
        virsh dumpxml late |
            sed "s,late.img,snapshots/late.overlay,; s/'raw'/'qcow2'/" >/run/xml &&
        virsh define /run/xml''')
    hosts.wait_count('late', run=2)
    hosts.join(3)
    hosts.remove('late')


def unrecorded_switch_to_local_images_blocks_the_restart(lab, hosts):
    """Switch guests to local images while vcs-guestd is down, and then kill their host.

    The new images are not on GFS2. The failed host's image locks are the only evidence that the
    guests had stopped using their old images.
    """
    for name in 'snap', 'pivot', 'same':
        hosts.add(3, name)
        hosts.wait_state(name, 'running')
    hosts.filesystems.expect_failure(3)
    hosts.stop_guestd(3, signal='INT')
    hosts.run(3, '''set -e
        virsh snapshot-create-as snap --disk-only --no-metadata --diskspec hda,file=/run/overlay
        virsh blockcopy pivot hda /run/copy --transient-job --pivot''')
    lab.hosts[3].kill()
    hosts.wait_count('same', [1, 2])
    for name in 'snap', 'pivot':
        assert 'did not save' in wait_failover(hosts, name, 3), \
            f'guest "{name}" was restarted from its old image'
        hosts.run(1, f'vcsctl guest remove {name}')
    hosts.join(3)
    hosts.remove('same')


def paused_guest_fails_over(lab, hosts):
    """Migrate a guest and leave it paused, and then kill its new host.

    QEMU does not lock that guest's image until the guest resumes. A second guest is resumed and
    switched to a local overlay while vcs-guestd is stopped. That second guest must not be
    restarted.
    """
    hosts.add(3, 'resumed')
    hosts.run(3, 'virsh suspend resumed')
    hosts.add(1, 'moved')
    hosts.run(1, libvirt.migrate_command('moved', 3, '--suspend'))
    assert hosts.wait_state('moved', 'running')['host'] == 3
    for name in 'moved', 'resumed':
        force_guest_file_rewrite(hosts, 3, name)
    hosts.run(3, '''set -e
        killall -STOP vcs-guestd
        virsh resume resumed
        virsh snapshot-create-as resumed --disk-only --no-metadata --diskspec hda,file=/run/new''')
    lab.hosts[3].kill()
    assert not wait_failover(hosts, 'moved', 3), 'guest "moved" did not fail over'
    hosts.wait_count('moved', [1, 2], run=2)
    assert 'did not save' in wait_failover(hosts, 'resumed', 3), \
        'guest "resumed" was restarted from its old image'


def unfinished_block_job_blocks_the_restart(lab, hosts):
    """Kill the host during a block copy, when QEMU may switch to the new image at any time."""
    hosts.add(3, 'copied')
    hosts.run(3, f'virsh blockcopy copied hda {SHARED}/first --transient-job --pivot')
    hosts.wait_output(1, f'grep -c mirror {SHARED}/vcs-guests/copied.xml', '0')
    hosts.run(3, f'virsh blockcopy copied hda {SHARED}/second --transient-job --wait')
    hosts.wait_output(1, f'cat {SHARED}/vcs-guests/copied.xml', f'{SHARED}/second')
    lab.hosts[3].kill()
    hosts.wait_state('copied', 'waiting',
                     f'a block job may have switched the guest to {SHARED}/second')
    hosts.run(1, 'vcsctl guest remove copied')
    hosts.join(3)


def restart_uses_the_disks_of_the_running_guest(lab, hosts):
    """Take a snapshot while vcs-guestd is down, so that the stored definition is outdated."""
    hosts.add(1, 'unseen')
    hosts.stop_guestd(*lab.nodeids, signal='INT')
    hosts.run(1, 'virsh snapshot-create-as unseen --disk-only --no-metadata')
    hosts.start_guestd(*lab.nodeids)
    hosts.wait_state('unseen', 'running')
    hosts.wait_count('unseen', count=3)
    kill_guest_qemu(hosts, 1, 'unseen')
    hosts.wait_count('unseen', run=2)
    hosts.remove('unseen')


def guestd_tracks_virsh_commands(lab, hosts):
    hosts.add(1, 'db')
    hosts.run(1, 'virsh shutdown db')
    assert hosts.wait_state('db', 'stopped')['target_state'] == 'stopped'
    hosts.wait_output(2, f'cat {SHARED}/vcs-guests/db.xml', 'wanted=stopped')
    hosts.must_fail(1, 'virsh migrate --offline --persistent --undefinesource db '
                       'qemu+tcp://10.77.0.2/system', 'only while it is running')
    hosts.run(1, 'virsh start db')
    hosts.wait_state('db', 'running')
    hosts.must_fail(2, 'virsh create /host/db.xml', 'db belongs to node')
    hosts.migrate('db', 1, 2)
    hosts.migrate('db', 2, 3, '--persistent --undefinesource')
    hosts.run(3, 'virsh reset db')
    hosts.wait_count('db', [3])
    assert hosts.wait_state('db', 'running')['host'] == 3
    hosts.run(3, 'virsh destroy db; virsh undefine db')
    lab.poll(lambda: 'db' not in hosts.guests(1), 60, 'guest "db" to be removed')


def crashed_guest_is_restarted_three_times(_, hosts):
    hosts.add(2, 'frail')
    for run in 2, 3, 4:
        kill_guest_qemu(hosts, 2, 'frail')
        hosts.wait_count('frail', run=run)
        hosts.wait_state('frail', 'running')
    kill_guest_qemu(hosts, 2, 'frail')
    hosts.wait_state('frail', 'crashed', 'crashed 4 times')
    assert 'FAIL  guests    frail: crashed 4 times' in run_vcsctl_check_for_guests(hosts, 1)
    hosts.run(2, 'virsh start frail')
    hosts.wait_state('frail', 'running')
    hosts.remove('frail')


def unsafe_definitions_are_refused(lab, hosts):
    hosts.define(1, 'local', directory='/run')
    hosts.must_fail(1, 'vcsctl guest add local', '/run/local.img is not on a GFS2')
    hosts.must_fail(2, 'vcsctl guest add local', 'no such domain on this host')
    hosts.must_fail(2, 'vcsctl guest remove local', 'does not manage a guest')
    hosts.must_fail(2, 'vcsctl guest add ../x', 'no slash')
    hosts.run(1, 'virsh start local; virsh destroy local; virsh undefine local')
    hosts.define(1, 'broken')
    hosts.add(1, 'twice')
    hosts.must_fail(1, 'vcsctl guest set twice --prefer 9',
                    'requires a node that is running vcs-guestd')
    hosts.run(1, f'echo broken >{SHARED}/vcs-guests/broken.xml')
    hosts.must_fail(1, 'virsh start broken', 'not in the guest list')
    hosts.wait_output(2, 'vcsctl guest list', 'broken.xml: invalid header line')
    hosts.run(1, f'rm {SHARED}/vcs-guests/broken.xml; virsh undefine broken')
    hosts.must_fail(1, 'vcsctl guest add twice', 'already managed')
    hosts.run(1, 'truncate -s 1M /run/more; virsh attach-disk --config twice /run/more hdb')
    hosts.wait_state('twice', 'running', '/run/more is not on a GFS2')
    hosts.migrate('twice', 1, 2)
    kill_guest_qemu(hosts, 2, 'twice')
    hosts.wait_state('twice', 'waiting', '/run/more is not on a GFS2')
    # Wait until each host has tried once to start the guest.
    lab.sleep(3)
    hosts.run(hosts.guests(1)['twice']['host'], 'virsh detach-disk --config twice hdb')
    hosts.wait_state('twice', 'running', '^$')
    hosts.remove('twice')


def host_without_the_hook_accepts_no_guests(_, hosts):
    def restart_libvirtd():
        hosts.run(3, 'killall libvirtd; while pidof libvirtd; do usleep 100000; done')
        hosts.start_libvirtd(3)

    hosts.run(3, 'mv /etc/libvirt/hooks /run')
    restart_libvirtd()
    hosts.wait_output(1, 'vcsctl guest list', 'node 3 cannot host guests: libvirt does not call')
    assert 'node 3 cannot host guests' in run_vcsctl_check_for_guests(hosts, 1)
    hosts.run(3, 'mv /run/hooks /etc/libvirt')
    restart_libvirtd()
    hosts.wait_accepting_guests(3)


def daemon_may_restart_but_not_stay_down(lab, hosts):
    hosts.add(3, 'steady')
    hosts.add(2, 'saved')
    hosts.run(2, 'virsh managedsave saved')
    hosts.wait_output(1, f'cat {SHARED}/vcs-guests/saved.xml', 'wanted=stopped')
    for nodeids in [3], [1], lab.nodeids:
        hosts.restart_guestd(*nodeids, signal='KILL')
        assert hosts.wait_state('steady', 'running')['host'] == 3
        assert hosts.wait_state('saved', 'stopped')['host'] == 2
    assert hosts.wait_count('steady').run == 1
    hosts.run(2, 'killall -HUP vcs-guestd; virsh start saved')
    assert hosts.wait_count('saved').run == 1, 'the saved memory was lost'
    hosts.filesystems.expect_failure(3)
    hosts.run(3, 'killall -KILL vcs-guestd')
    hosts.wait_count('steady', [1, 2])
    assert lab.hosts[3].state == 'off'
    hosts.join(3)
    hosts.remove('steady', 'saved')


def guests_survive_a_rolling_reboot(lab, hosts):
    names = 'one', 'two'
    for nodeid, name in enumerate(names, 1):
        hosts.add(nodeid, name)
    for nodeid in lab.nodeids:
        hosts.run(nodeid, 'vcsctl node drain')
        assert not hosts.run(nodeid, 'virsh -q list --all').strip()
        hosts.reboot(nodeid)
    for name in names:
        assert hosts.wait_count(name).run == 1
    hosts.remove(*names)


def drain_without_migration_needs_force(_, hosts):
    hosts.add(1, 'fixed')
    hosts.restart_guestd(1, signal='INT', scheme='qemu+tls')
    hosts.wait_state('fixed', 'running')
    hosts.add(1, 'large', mib=2000)
    hosts.must_fail(1, 'vcsctl node drain', r'fixed: cannot migrate to node [23]: .*certificate.*\n'
                                       r'large: no other host has enough free memory')
    hosts.run(1, 'vcsctl node drain --force')
    assert hosts.wait_count('fixed', [2, 3]).run == 2
    hosts.reboot(1)
    hosts.wait_state('large', 'waiting', 'waiting for a host with 2000 MiB')
    hosts.remove('fixed', 'large')


def add_script_utility(archive):
    archive.add_program(process.which('script'))


def run_drain_with_answers(hosts, nodeid, *answers):
    """Return the status and output of "vcsctl node drain" on a terminal."""
    return hosts.lab.hosts[nodeid].try_run(
        f'printf "%s\\n" {" ".join(answers)} | script -qec "vcsctl node drain" /dev/null',
        libvirt.TIMEOUT)


def drain_asks_before_it_shuts_a_guest_down(lab, hosts):
    """Drain a host with two guests that cannot migrate.

    The drain's dry run finds the snapshot of "snap". Only the real migration of "mobile" finds that
    the targets lack /run/host.
    """
    for name in 'mobile', 'snap':
        hosts.add(1, name)
    hosts.run(1, 'virsh snapshot-create-as snap --disk-only')
    hosts.must_fail(1, 'vcsctl node drain', r'^snap: cannot migrate .*1 snapshots\n.*--force')
    assert run_drain_with_answers(hosts, 1, 'no')[0]
    assert not hosts.status(1)['draining']

    lab.run_on_all('mv /run/host /run/hidden', [2, 3])
    status, output = run_drain_with_answers(hosts, 1, 'yes', 'no')
    assert status and 'mobile: cannot migrate to node' in output, output
    assert hosts.wait_count('mobile', [1]).run == 1
    lab.run_on_all('mv /run/hidden /run/host', [2, 3])
    assert hosts.wait_count('snap', [2, 3]).run == 2
    hosts.run(1, 'vcsctl node drain')
    assert hosts.wait_count('mobile', [2, 3]).run == 1


def test_failover_keeps_snapshot_overlay_and_commands_use_node_names(lab, tally):
    run_cases(lab, tally, guest_commands_use_node_names, failover_keeps_a_snapshot_overlay)


@pytest.mark.slow
def test_guestd_tracks_changes_made_with_virsh(lab, tally):
    run_cases(lab, tally, guestd_tracks_virsh_commands, restart_uses_the_disks_of_the_running_guest)


@pytest.mark.release
def test_guests_are_restarted_and_unsafe_setups_are_refused(lab, tally):
    run_cases(lab, tally, guest_restarts_on_its_preferred_host,
              crashed_guest_is_restarted_three_times, unsafe_definitions_are_refused,
              host_without_the_hook_accepts_no_guests)


@pytest.mark.release
def test_guest_destroyed_after_failover_is_not_restarted(lab, tally):
    run_cases(lab, tally, guest_destroyed_after_a_failover_stays_stopped)


@pytest.mark.release
def test_guest_destroyed_while_starting_is_not_restarted(lab, tally):
    run_cases(lab, tally, guest_destroyed_while_starting_stays_stopped)


@pytest.mark.release
def test_guests_survive_daemon_restarts_and_host_drains(lab, tally):
    run_cases(lab, tally, daemon_may_restart_but_not_stay_down,
              guests_survive_a_rolling_reboot, drain_without_migration_needs_force)


@pytest.mark.release
def test_guest_is_not_restarted_if_its_current_disk_image_is_unknown(lab, tally):
    run_cases(lab, tally, unrecorded_snapshot_blocks_the_restart,
              unrecorded_switch_to_local_images_blocks_the_restart,
              unfinished_block_job_blocks_the_restart)


@pytest.mark.release
def test_paused_guest_is_restarted_on_another_host(lab, tally):
    run_cases(lab, tally, paused_guest_fails_over)


@pytest.mark.release
@pytest.mark.lab(software=(libvirt.add_libvirt, add_script_utility))
def test_drain_prompts_before_shutting_down_a_guest(lab, tally):
    run_cases(lab, tally, drain_asks_before_it_shuts_a_guest_down)


def assert_opened_with_o_direct(hosts, nodeid, name):
    flags = hosts.run(nodeid, f'''cd /proc/$(cat /run/libvirt/qemu/{name}.pid)
        for fd in $(ls fd); do
            [ "$(readlink fd/$fd)" != {SHARED}/{name}.img ] || grep ^flags: fdinfo/$fd
        done''').split()[1::2]
    assert flags and all(int(value, 8) & os.O_DIRECT for value in flags), flags


def direct_io_guest_migrates_and_fails_over(lab, hosts):
    hosts.define(1, 'fast')
    set_cache_none(hosts, 1, 'fast')
    hosts.run(1, 'vcsctl guest add fast')
    hosts.wait_state('fast', 'stopped', '^$')
    hosts.run(1, 'virsh start fast')
    assert_opened_with_o_direct(hosts, 1, 'fast')
    hosts.migrate('fast', 1, 3)
    assert_opened_with_o_direct(hosts, 3, 'fast')
    lab.hosts[3].kill()
    assert_opened_with_o_direct(hosts, hosts.wait_count('fast', [1, 2], run=2).host, 'fast')


@pytest.mark.slow
def test_guest_with_direct_io_migrates_and_fails_over(lab, tally):
    run_cases(lab, tally, direct_io_guest_migrates_and_fails_over)


class MappedFilesystem(filesystems.Filesystems):
    """GFS2 on a device-mapper device, which can fail like a multipath device without paths."""

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.partition, self.device = f'{self.device}1', '/dev/mapper/san'
        self.sectors = self.size << 11

    def add_partitions(self, *nodeids):
        super().add_partitions(*nodeids)
        self.lab.run_on_all(f'dmsetup --noudevsync create san1 --table '
                            f'"0 {self.sectors} linear {self.partition} 0" && dmsetup mknodes',
                            nodeids)

    def fail_all_paths(self, nodeid):
        self.lab.hosts[nodeid].run(
            f'dmsetup --noudevsync reload san1 --table "0 {self.sectors} error" && '
            'dmsetup --noudevsync --noflush --nolockfs resume san1')


@pytest.mark.release
@pytest.mark.lab(software=(libvirt.add_libvirt, initramfs.packaged_programs('iscsi', 'dmsetup')))
def test_guest_fails_over_when_its_host_loses_storage(lab):
    hosts = Hypervisors(lab, MappedFilesystem)
    hosts.add(3, 'web')
    hosts.wait_state('web', 'running')
    assert 'FAIL' not in run_vcsctl_check_for_guests(hosts, 1)
    gfs2.expect_panic(lab.hosts[3])
    hosts.filesystems.expect_failure(3)
    hosts.filesystems.fail_all_paths(3)
    hosts.wait_count('web', [1, 2], run=2)
    assert hosts.wait_state('web', 'running', '^$')['host'] != 3
    assert ('FAIL  guests    node 3 cannot host guests' in
            lab.hosts[1].try_run('vcsctl check lab')[1] or lab.hosts[3].state != 'up')
    assert hosts.wait_count('web', count=8).run == 2
    hosts.verify_guest_writes()


@pytest.mark.release
@pytest.mark.lab(**uefi_guest.NEEDS)
def test_uefi_variables_and_tpm_state_survive_migration_and_failover(lab):
    def wait_until_nvram_and_tpm_replicated(nodeid):
        hosts.run(nodeid, f'''
            until cmp /var/lib/libvirt/qemu/nvram/real_VARS.fd {SHARED}/vcs-guests/*.nvram &&
                  cmp /var/lib/libvirt/swtpm/*/tpm2/*.permall {SHARED}/vcs-guests/*.tpm; do
                usleep 200000
            done''')

    hosts = Hypervisors(lab)
    guest = uefi_guest.UefiGuest(hosts, 1, 'real')
    assert guest.wait_next_counter_line() == 'boot: disk=0 uefi=0 tpm=0'
    hosts.run(1, 'vcsctl guest add real --prefer 2')
    assert guest.increment(1) == 'step: disk=1 uefi=1 tpm=1'

    hosts.run(1, 'vcsctl node drain')
    assert guest.increment(2) == 'step: disk=2 uefi=2 tpm=2'
    hosts.reboot(1)
    hosts.run(2, 'vcsctl guest set real --prefer 3')
    wait_until_nvram_and_tpm_replicated(2)

    lab.hosts[2].kill()
    assert guest.wait_next_counter_line() == 'boot: disk=2 uefi=2 tpm=2'
    assert hosts.wait_state('real', 'running', '^$')['host'] == 3


class Faults:
    """The faults of the soak test. Each method takes a guest's name and its host's node ID.

    wanted maps each guest's name to whether the guest should be running.
    """

    def __init__(self, lab):
        self.lab, self.hosts = lab, Hypervisors(lab)
        self.wanted = {}
        for nodeid in lab.nodeids:
            self.hosts.add(nodeid, f'guest{nodeid}')
            self.wanted[f'guest{nodeid}'] = True

    def _pick_other_host(self, nodeid):
        return self.lab.rng.choice([other for other in self.lab.nodeids if other != nodeid])

    def _rejoin_after_fence(self, nodeid):
        self.hosts.cluster.wait_fenced(nodeid, self.lab.cursor())
        self.hosts.join(nodeid)

    def _start_migration(self, name, nodeid):
        target = self._pick_other_host(nodeid)
        self.lab.hosts[nodeid].start(libvirt.migrate_command(name, target))
        self.lab.sleep(self.lab.rng.uniform(0.2, 2.5))
        return nodeid, target

    def kill(self, _, nodeid):
        self.lab.hosts[nodeid].kill()
        self._rejoin_after_fence(nodeid)

    def partition(self, _, nodeid):
        self.hosts.filesystems.expect_failure(nodeid)
        self.lab.network.disconnect(nodeid, CLUSTER_NETWORK)
        self._rejoin_after_fence(nodeid)

    def kill_during_migration(self, name, nodeid):
        self.kill(name, self.lab.rng.choice(self._start_migration(name, nodeid)))

    def kill_daemons_during_migration(self, name, nodeid):
        nodeids = self.lab.rng.sample(self._start_migration(name, nodeid),
                                      self.lab.rng.choice((1, 2)))
        self.hosts.restart_guestd(*nodeids, signal='KILL')

    def migrate(self, name, nodeid):
        if self.wanted[name]:
            self.hosts.migrate(name, nodeid, self._pick_other_host(nodeid))

    def restart_all_daemons(self, *_):
        self.hosts.restart_guestd(*self.lab.nodeids, signal='INT')

    def start_or_stop(self, name, nodeid):
        verb = self.lab.rng.choice(('shutdown', 'destroy')) if self.wanted[name] else 'start'
        self.hosts.run(nodeid, f'virsh {verb} {name}')
        self.wanted[name] = verb == 'start'

    def drain(self, _, nodeid):
        self.hosts.run(nodeid, 'vcsctl node drain')
        self.hosts.reboot(nodeid)

    KINDS = (kill, partition, kill_during_migration, kill_daemons_during_migration, migrate,
             restart_all_daemons, start_or_stop, drain)

    def inject(self, kind):
        name = self.lab.rng.choice(sorted(self.wanted))
        nodeid = self.hosts.guests(1)[name]['host']
        self.lab.note(f'{kind.__name__}: {name} on node {nodeid}')
        kind(self, name, nodeid)
        self.lab.run_on_all('while pidof virsh; do usleep 100000; done', timeout=120)
        for name, wanted in self.wanted.items():
            entry = self.hosts.wait_state(name, 'running' if wanted else 'stopped', '^$')
            if wanted:
                self.hosts.wait_count(name, [entry['host']])


@pytest.mark.release
@pytest.mark.parametrize('batch', range(0, int(os.environ.get('ROUNDS') or 10), 10))
def test_soak_random_faults_never_run_a_guest_twice(lab, batch):
    """Run ROUNDS random faults. Each batch of ten uses new hosts and includes every fault type."""
    lab.rng.seed(lab.seed + batch)
    faults = Faults(lab)
    kinds = lab.rng.sample(Faults.KINDS, len(Faults.KINDS))
    for kind in kinds + lab.rng.choices(kinds, k=10 - len(kinds)):
        faults.inject(kind)
    faults.hosts.verify_guest_writes()
