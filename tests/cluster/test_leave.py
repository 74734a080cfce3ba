# SPDX-License-Identifier: GPL-2.0-only
"""A node leaves or reboots; it is fenced only if its consumer was still mounted."""

import pytest

from stack.cluster import Cluster


def test_clean_startup_and_shutdown_replay_no_journal(lab):
    cluster = Cluster(lab).start()
    assert len({(node.sysfs('uuid'), node.sysfs('generation'), tuple(node.members()))
                for node in cluster}) == 1
    for node in cluster:
        assert node.sysfs('state') == 'member'
        assert node.sysfs('quorate') == '1'
        assert node.sysfs('local_node') == str(node.nodeid)
        assert node.sysfs('listeners/minigfs:*/phase') == 'running'
        assert node.minigfs_state('phase') == 'running'

    verdict = cluster.finish()
    assert set(verdict.committed) == {1, 2, 3}, verdict.report()
    assert not verdict.recovered, verdict.report()


@pytest.mark.also(release=['userbridge'])
def test_clean_leave_requires_an_unmount_and_causes_no_fence(lab):
    cluster = Cluster(lab).start()

    since = lab.cursor()
    cluster[3].vcsctl_must_fail('cluster leave lab', 'in use; unmount or stop its users')
    assert cluster[3].sysfs('state') == 'member'
    cluster.wait_commits(3, count=5)

    cluster.unmount(3)
    cluster.leave(3)
    assert cluster[1].wait_event('node-left', since, nodeid=3).match['reason'] == 'clean'
    cluster.wait_members([1, 2])
    cluster.wait_commits(1, 2)
    assert not lab.events.find('off 3', source='power', since=since)
    assert cluster[1].query('fence list') == []

    # Rejoin without a reboot, to check that the first incarnation has left no state behind.
    cluster.join(3)
    cluster.mount(3)
    cluster.wait_commits(3, count=10)
    verdict = cluster.finish()
    assert not verdict.recovered, verdict.report()


@pytest.mark.also(release=['userbridge'])
def test_forced_leave_while_mounted_is_fenced(lab):
    """The first fence method always fails, so the second one is used."""
    cluster = Cluster(lab, options='fence=template+upcall').start()

    since = lab.cursor()
    status, output = cluster[3].leave(force=True)
    assert status == 0, output
    assert cluster.wait_recovered(3, since) == 1
    assert cluster[1].wait_event('node-failed', since, nodeid=3).match['reason'] == 'failed'
    assert lab.hosts[3].state == 'off'
    cluster.wait_commits(1, 2)
    # The method's module was loaded on demand.
    assert 'fence_template' in lab.hosts[1].read('/proc/modules')
    assert any('does not implement' in entry['text'] for entry in cluster[1].query('log'))
    cluster.finish()


def reboot_host(host):
    """Reboot a host while its real-time lab agent is busy, which must not delay the shutdown."""
    since, console_size = host.lab.cursor(), host.console.stat().st_size
    host.expect_exit()
    host.start('while usleep 1000; do echo "going down" >/dev/kmsg; done')
    host.lab.wait_for('going down', source='kernel', since=since)
    host.start('exec busybox reboot -f')
    host.wait_exit()
    _, found, shutdown = host.console.read_bytes()[console_size:].partition(b'going down')
    assert found and b'RT throttling' not in shutdown


# Only cman: with corosync, a clean leave depends only on the order in which the daemons stop.
@pytest.mark.lab(providers=['cman'])
def test_reboot_is_a_clean_leave_unless_mounted(lab):
    cluster = Cluster(lab)
    cluster.mkfs()
    cluster.form()

    since = lab.cursor()
    reboot_host(lab.hosts[3])
    assert cluster[1].wait_event('node-left', since, nodeid=3).match['reason'] == 'clean'
    cluster.wait_members([1, 2])
    assert not lab.events.find('off 3', source='power', since=since)

    cluster.rejoin(3, mount=False)
    cluster.mount()
    cluster.wait_commits(3, count=5)
    since = lab.cursor()
    reboot_host(lab.hosts[3])
    assert cluster.wait_recovered(3, since) == 1
    cluster.wait_commits(1, 2)
    cluster.finish()
