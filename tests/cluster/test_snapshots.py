# SPDX-License-Identifier: GPL-2.0-only
"""Virtual machines that are cloned, or restored from a snapshot of their memory."""

import pytest

from stack.cluster import Cluster

# Test only cman. vcs.ko detects a restore in the same way with any provider, and corosync itself
# rejects clones.
pytestmark = pytest.mark.lab(providers=['cman'])


def assert_reboots_when_restored(host, snapshot):
    """Restore the host from a snapshot, and assert that it reboots.

    The host is isolated, so that no peer can tell it that it has been removed.
    """
    host.lab.network.partition([1, 2], [3])
    host.boot(snapshot)
    host.expect_exit()
    host.wait_exit(20)
    assert 'rebooting: this VM was restored from a snapshot or cloned' in host.console_tail(80)


@pytest.mark.lab(hosts=4)
def test_clone_of_a_running_member_cannot_join(lab):
    """The clone has the key, the address and the machine ID of node 3."""
    cluster = Cluster(lab, [1, 2, 3], options='reboot_fences=1').start()
    original, clone = lab.hosts[3], lab.hosts[4]
    clone.run(f'ip address flush dev eth0 && ip address add {original.address}/24 dev eth0')
    clone.put('/etc/machine-id', original.read_bytes('/etc/machine-id'))
    clone.put('/etc/vcs/key', cluster.key, 0o600)
    clone.run('exec modprobe -a vcs vcs_cman')
    status, output = clone.try_run('exec vcsctl cluster join lab --wait 10 '
                                   f'{cluster[3].join_arguments()}')
    assert status, output
    cluster.wait_commits(1, 2)
    verdict = cluster.check_disk_log()
    assert verdict.passed, verdict.report()


@pytest.mark.slow
@pytest.mark.lab(mode='qemu', vmgenid=True)
def test_fenced_member_reboots_when_it_is_restored(lab):
    cluster = Cluster(lab).start()
    host, snapshot = lab.hosts[3], lab.directory / 'snapshot.img'
    since = lab.cursor()
    host.save(snapshot)
    host.kill()
    cluster.wait_recovered(3, since)
    cluster.wait_commits(1, 2)
    assert_reboots_when_restored(host, snapshot)

    lab.network.heal()
    cluster.rejoin(3)
    cluster.wait_commits()


@pytest.mark.slow
@pytest.mark.lab(mode='qemu', vmgenid=True)
def test_evicted_node_with_a_mount_reboots_when_it_is_restored(lab):
    """The evicted node is no longer a member, but it could still write from its caches."""
    cluster = Cluster(lab).start()
    host, snapshot = lab.hosts[3], lab.directory / 'snapshot.img'
    since = lab.cursor()
    lab.power.set_mode('failing', target=3)
    lab.network.partition([3], [1, 2])
    cluster.wait_members([1, 2])
    lab.network.heal()
    lab.poll(lambda: cluster[3].minigfs_state('phase') == 'evicted', what='the eviction')
    host.save(snapshot)
    host.kill()
    lab.power.set_mode('normal')
    cluster.wait_recovered(3, since)
    assert_reboots_when_restored(host, snapshot)


@pytest.mark.release
@pytest.mark.lab(hosts=4, mode='qemu')
def test_clone_from_a_pre_join_snapshot_cannot_join_until_the_original_is_fenced(lab):
    """Node 3 is cut off with a write in flight and cannot be fenced; its clone joins."""
    original, clone = lab.hosts[3], lab.hosts[4]
    snapshot = lab.directory / 'snapshot.img'
    clone.kill()
    original.run('exec modprobe -a vcs vcs_cman')
    original.save(snapshot)
    original.kill()
    original.boot(snapshot)
    original.wait_up()
    cluster = Cluster(lab, [1, 2, 3], agent_retries=0).start()

    since = lab.cursor()
    lab.power.set_mode('failing', target=3)
    lab.disk.hold(3)
    lab.poll(lambda: lab.disk.held_writes(3), what='a write in flight')
    lab.network.partition([3], [1, 2, 4])
    cluster.wait_members([1, 2])

    clone.boot(snapshot)
    clone.wait_up()
    # Reseed the clone's random number generator. Otherwise the clone might pick the same
    # incarnation as the original, and be refused for that reason.
    clone.agent.submit('seed', 32, lab.rng.randbytes(32)).result()
    clone.run(f'ip link set eth0 down && ip link set eth0 address {clone.mac} up')
    clone.put('/etc/vcs/key', cluster.key, 0o600)
    clone.run(f'exec vcsctl cluster join lab --no-wait {cluster[3].join_arguments()}')
    lab.wait_for('node 3 cannot join yet', source='kernel', since=since)
    assert not lab.events.find('replayed the journal', source='kernel', since=since)
    lab.disk.release(3)
    verdict = cluster.check_disk_log()
    assert verdict.passed, verdict.report()
