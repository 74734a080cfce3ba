# SPDX-License-Identifier: GPL-2.0-only
"""Two nodes with GFS2 and a witness, which has a vote but no fence device."""

import pathlib

import pytest

import baseline
import support
from lab import initramfs, kernel
from stack import configuration, gfs2
from stack.cluster import Cluster

pytestmark = pytest.mark.lab(**gfs2.NEEDS, persistent=True, providers=['cman'], portable=False)

STORAGE_NODES = 1, 2
WITNESS = 3


def start_with_witness(lab):
    """Add the witness to a running two-node cluster, as the manual describes."""
    cluster = Cluster(lab)
    first = lab.hosts[1]
    cluster.prepare()
    files = configuration.create(lab, STORAGE_NODES, 'profile = real')
    for node in cluster.select(STORAGE_NODES):
        configuration.install(node.host, files)
        configuration.start_unit(node.host)
    configuration.wait_members(first, list(STORAGE_NODES))
    gfs2.start_dlmd(cluster, *STORAGE_NODES)
    filesystem = gfs2.Gfs2(cluster)
    filesystem.mkfs(2)
    filesystem.mount(*STORAGE_NODES)

    first.run(f"printf '[node {WITNESS}]\\nwitness = 1\\n' >>{configuration.FENCE_CONF}")
    output = first.run(f'exec vcsctl node add lab node3={lab.hosts[WITNESS].address}', 120)
    assert 'node3 is a witness' in output
    assert not [word for word in ('journal', 'vcs-dlmd', 'fence test') if word in output]
    paths = first.run(f'ls /etc/vcs/lab.* {configuration.FENCE_CONF}').split()
    configuration.install(lab.hosts[WITNESS], {path: first.read_bytes(path) for path in paths})
    configuration.start_unit(lab.hosts[WITNESS])
    cluster.wait_members(lab.nodeids)
    configuration.wait_output(first, 'log', 'is recorded as a witness')
    # Let the nodes complete that change of the nodelist.
    lab.sleep(2)
    lab.run_on_all('exec sync')
    return cluster, filesystem


def boot_and_start_unit(cluster, *nodeids):
    """Boot these nodes, with the fence.conf that they have stored."""
    cluster.lab.boot(*nodeids)
    for node in cluster.select(nodeids):
        fence_conf = node.host.read_bytes(configuration.FENCE_CONF)
        node.prepare()
        configuration.install(node.host, {configuration.FENCE_CONF: fence_conf})
        configuration.start_unit(node.host)


def bring_witness_back(cluster, partitioned, since):
    lab = cluster.lab
    if partitioned:
        lab.network.heal()
        # systemd restarts the unit of an evicted node.
        lab.wait_for('no longer a member', WITNESS, 'unit', since)
        configuration.start_unit(lab.hosts[WITNESS])
    else:
        boot_and_start_unit(cluster, WITNESS)
    configuration.wait_members(lab.hosts[1], lab.nodeids)


def fence_attempts(lab, nodeid):
    return lab.events.find(rf'^off {nodeid}\b', source='power')


@pytest.mark.slow
def test_cluster_survives_a_failure_of_the_witness_or_of_a_storage_node(lab):
    cluster, filesystem = start_with_witness(lab)
    for node in cluster:
        assert 'is a witness, and needs no fence device' in node.vcsctl('check', 120)[1]

    lab.hosts[WITNESS].kill()
    cluster.wait_members(STORAGE_NODES)
    filesystem.write_on_all(STORAGE_NODES)
    # Mount again to verify that no fence is pending: a pending fence would block the mount.
    filesystem.unmount(*STORAGE_NODES)
    filesystem.mount(*STORAGE_NODES)
    boot_and_start_unit(cluster, WITNESS)
    cluster.wait_members(lab.nodeids)

    # Isolate node 1. Without the witness, node 1 would win the fence race because of its lower ID.
    filesystem.create_file_only_in_journal(1)
    since = lab.cursor()
    lab.network.partition([1], [2, WITNESS])
    cluster.wait_fenced(1, since)
    filesystem.write_on_all([2])
    filesystem.verify_synced_writes(2)
    assert not fence_attempts(lab, 2) and not fence_attempts(lab, WITNESS)


@pytest.mark.slow
@pytest.mark.lab(software=[initramfs.project_programs('vcs-guestd')])
def test_check_does_not_expect_the_witness_to_host_guests(lab):
    cluster, _ = start_with_witness(lab)
    lab.hosts[1].spawn('exec vcs-guestd -f lab', 'guestd')
    configuration.wait_output(lab.hosts[1], 'guest list', 'node3 cannot host guests')
    report = cluster[1].vcsctl('check', 120)[1]
    assert 'node2 cannot host guests' in report and 'node3 cannot host guests' not in report


def test_witness_cannot_use_shared_resources(lab):
    """The members do not fence a witness that has rebooted, so it must never write."""
    cluster, filesystem = start_with_witness(lab)
    filesystem.unmount(2)
    gfs2.start_dlmd(cluster, WITNESS)
    assert lab.hosts[WITNESS].try_run('mkdir /tmp/mnt && mount -t gfs2 /dev/shared /tmp/mnt')[0], \
        'the witness has mounted GFS2'
    lab.wait_for('this node joined as a witness', WITNESS)
    filesystem.write_on_all([1])


def declare_a_writer_a_witness(lab):
    cluster = configuration.start_cluster(lab)
    gfs2.start_dlmd(cluster)
    filesystem = gfs2.Gfs2(cluster)
    filesystem.mkfs()
    filesystem.mount(1, WITNESS)
    fence_conf = configuration.fence_conf(*STORAGE_NODES) + f'[node {WITNESS}]\nwitness = 1\n'
    for host in lab.hosts.values():
        configuration.install(host, {configuration.FENCE_CONF: fence_conf})
    lab.run_on_all('exec sync')
    return cluster, filesystem


@pytest.mark.slow
def test_node_that_is_declared_a_witness_while_it_writes_is_never_assumed_to_be_off(lab):
    cluster, filesystem = declare_a_writer_a_witness(lab)
    cluster[1].vcsctl_must_fail('check', 'is a witness, but is a member of group dlm')
    cluster[1].vcsctl_must_fail('node set lab node3 fence', 'node3 cannot become a witness')

    filesystem.write_on_all([WITNESS])
    lab.run_on_all('exec sync')
    lab.hosts[WITNESS].kill()
    writer = filesystem.start_writer(1, 'survivor', 'shared', count=3)
    boot_and_start_unit(cluster, WITNESS)
    lab.sleep(10)
    assert 'a witness cannot be fenced' in cluster[1].vcsctl('status')[1]
    assert not filesystem.synced_writes('survivor')
    lab.hosts[WITNESS].kill()
    lab.poll(lambda: not cluster[1].vcsctl('fence confirm lab node3 --yes', 120)[0],
             what='the confirmation to be accepted')
    writer.result()
    filesystem.verify_synced_writes(1)
    assert not fence_attempts(lab, WITNESS)


@pytest.mark.slow
@pytest.mark.parametrize('booted', [[WITNESS], [WITNESS, 2]], ids=['alone', 'with-node-2'])
def test_cluster_resumes_if_the_witness_restarts_while_a_storage_node_is_down(lab, booted):
    cluster, filesystem = start_with_witness(lab)
    since = lab.cursor()
    lab.hosts[2].kill()
    cluster.wait_fenced(2, since)
    filesystem.write_on_all([1])
    lab.hosts[WITNESS].kill()
    configuration.wait_output(lab.hosts[1], 'status', 'NOT quorate')
    boot_and_start_unit(cluster, *booted)
    configuration.wait_output(lab.hosts[1], 'status', 'member, quorate')
    filesystem.write_on_all([1])
    assert not fence_attempts(lab, WITNESS)


def power_cycle_storage_nodes(cluster):
    for nodeid in STORAGE_NODES:
        cluster.lab.hosts[nodeid].kill()
    boot_and_start_unit(cluster, *STORAGE_NODES)


@pytest.mark.parametrize('witness', ['off', pytest.param('partitioned', marks=pytest.mark.slow)])
def test_storage_nodes_start_without_the_witness(lab, witness):
    cluster, filesystem = start_with_witness(lab)
    filesystem.create_file_only_in_journal(2)
    since = lab.cursor()
    if witness == 'off':
        lab.hosts[WITNESS].kill()
    else:
        lab.network.partition(STORAGE_NODES, [WITNESS])
    power_cycle_storage_nodes(cluster)
    lab.sleep(20)
    status = cluster[1].vcsctl('status')[1]
    assert 'member, quorate' in status and 'fence confirm' not in status, \
        f'the storage nodes wait for the witness: {status}'
    gfs2.start_dlmd(cluster, *STORAGE_NODES)
    filesystem.mount(*STORAGE_NODES)
    filesystem.verify_synced_writes(1)

    # The new cluster, which has never heard the witness, survives the loss of its majority.
    lab.hosts[2].kill()
    configuration.wait_output(lab.hosts[1], 'status', 'NOT quorate')
    boot_and_start_unit(cluster, 2)
    cluster.wait_fenced(2, since)
    boot_and_start_unit(cluster, 2)
    configuration.wait_members(lab.hosts[2], list(STORAGE_NODES))
    filesystem.write_on_all([1])

    bring_witness_back(cluster, witness == 'partitioned', since)
    filesystem.write_on_all([1])
    assert not fence_attempts(lab, 1) and not fence_attempts(lab, WITNESS)


@pytest.mark.slow
def test_new_cluster_waits_for_a_declared_witness_that_still_writes(lab):
    cluster, filesystem = declare_a_writer_a_witness(lab)
    lab.network.partition(STORAGE_NODES, [WITNESS])
    power_cycle_storage_nodes(cluster)
    lab.sleep(90)
    assert 'a witness cannot be fenced' in cluster[1].vcsctl('status')[1]
    lab.hosts[WITNESS].kill()
    lab.hosts[1].run('exec vcsctl fence confirm lab node3 --yes', 120)
    gfs2.start_dlmd(cluster, *STORAGE_NODES)
    filesystem.mount(*STORAGE_NODES)
    filesystem.write_on_all(STORAGE_NODES)


@pytest.mark.slow
def test_witness_outlasts_a_shutdown_of_the_storage_nodes_but_cannot_become_one(lab):
    cluster, filesystem = start_with_witness(lab)
    witness, since = lab.hosts[WITNESS], lab.cursor()
    filesystem.unmount(*STORAGE_NODES)
    for nodeid in STORAGE_NODES:
        lab.hosts[nodeid].run('exec vcsctl cluster down lab', 120)
    lab.wait_for('no longer a member', WITNESS, 'unit', since)
    assert 'the last storage node has left' in cluster[WITNESS].vcsctl('log')[1]

    fence_conf = witness.read_bytes(configuration.FENCE_CONF)
    configuration.install(witness, {configuration.FENCE_CONF: configuration.fence_conf(1, 2, 3)})
    status, output = witness.try_run('exec vcsctl cluster up lab', 120)
    assert status == 2 and 'add it with a new ID' in output, output

    configuration.install(witness, {configuration.FENCE_CONF: fence_conf})
    for host in lab.hosts.values():
        configuration.start_unit(host)
    configuration.wait_members(witness, lab.nodeids)
    assert not lab.events.find('^off', source='power')


@pytest.mark.slow
@pytest.mark.parametrize('failure', ['before', 'together', 'partitioned'])
def test_storage_nodes_resume_while_the_witness_stays_down(lab, failure):
    """The witness fails before node 2 or with it, or is only cut off (safety.rst, P11)."""
    cluster, filesystem = start_with_witness(lab)
    filesystem.create_file_only_in_journal(2)
    since = lab.cursor()
    if failure == 'partitioned':
        lab.network.partition(STORAGE_NODES, [WITNESS])
    else:
        lab.hosts[WITNESS].kill()
    if failure == 'before':
        cluster.wait_members(STORAGE_NODES)
    lab.hosts[2].kill()
    configuration.wait_output(lab.hosts[1], 'status', 'NOT quorate')
    boot_and_start_unit(cluster, 2)
    # Node 2 has rebooted, but must still be fenced.
    cluster.wait_fenced(2, since)
    boot_and_start_unit(cluster, 2)
    configuration.wait_members(lab.hosts[2], list(STORAGE_NODES))
    filesystem.write_on_all([1])
    filesystem.verify_synced_writes(1)

    bring_witness_back(cluster, failure == 'partitioned', since)
    filesystem.write_on_all([1])
    assert not fence_attempts(lab, 1) and not fence_attempts(lab, WITNESS)


@pytest.mark.slow
def test_cluster_recovers_after_the_witness_and_a_storage_node_fail_together(lab):
    cluster, filesystem = start_with_witness(lab)
    since = lab.cursor()
    for nodeid in 2, WITNESS:
        lab.hosts[nodeid].kill()
    boot_and_start_unit(cluster, 2, WITNESS)
    # Node 2 has rebooted, but must still be fenced.
    cluster.wait_fenced(2, since)
    boot_and_start_unit(cluster, 2)
    configuration.wait_members(lab.hosts[2], lab.nodeids)
    filesystem.write_on_all([1])
    assert not fence_attempts(lab, WITNESS)


@pytest.mark.slow
def test_witness_refuses_quorum_and_fencing_overrides(lab):
    """Every lab host has the shared disk. Refusals must cite the witness role, not that disk."""
    cluster, filesystem = start_with_witness(lab)
    lab.hosts[WITNESS].kill()
    lab.network.partition(STORAGE_NODES, [WITNESS])
    lab.power.set_mode('failing')
    boot_and_start_unit(cluster, WITNESS)
    configuration.wait_output(lab.hosts[WITNESS], 'status', 'joining')
    for command in ('quorum force lab node1 node2', 'node remove lab node1 node2 --powered-off',
                    'fence confirm lab node1'):
        cluster[WITNESS].vcsctl_must_fail(f'{command} --yes', 'this node is a witness')
    filesystem.write_on_all(STORAGE_NODES)


@pytest.mark.slow
def test_witness_does_not_fence_the_last_storage_node(lab):
    cluster, filesystem = start_with_witness(lab)
    filesystem.unmount(2)
    lab.hosts[1].run('exec vcsctl node remove lab node2 --yes', 120)
    cluster[1].vcsctl_must_fail('check', 'is a voting witness in a two-node cluster')

    since = lab.cursor()
    lab.network.partition([1], [WITNESS])
    cluster[1].wait_event('quorum', since, quorate=False)
    # Wait longer than the fence delay.
    lab.sleep(15)
    assert not fence_attempts(lab, 1)
    lab.network.heal()
    cluster[1].wait_event('quorum', since, quorate=True)
    cluster[1].wait_kernel_message('node 3: no longer suspected', since)
    lab.hosts[1].run('exec vcsctl node set lab node3 votes=0', 120)
    lab.hosts[WITNESS].kill()
    cluster.wait_members([1])
    filesystem.write_on_all([1])


@pytest.mark.lab(hosts=2)
@pytest.mark.slow
def test_witness_does_not_fence_its_peer_in_two_node_mode(lab):
    """A new cluster of two nodes uses two_node, even if one of them is declared a witness."""
    cluster = configuration.start_cluster(lab)
    lab.run_on_all(f"printf '[node 2]\\nwitness = 1\\n' >>{configuration.FENCE_CONF}")
    lab.network.partition([1], [2])
    configuration.wait_output(lab.hosts[2], 'status', 'a witness must not fence in a two-node')
    assert not fence_attempts(lab, 1)
    cluster[1].vcsctl_must_fail('check', 'is a voting witness in a two-node cluster')


@pytest.mark.release
@pytest.mark.lab(dlm=False)
@pytest.mark.parametrize('old', [[WITNESS], STORAGE_NODES, [2]],
                         ids=['old-witness', 'old-members', 'one-old-member'])
def test_witness_joins_during_a_rolling_upgrade(lab, old):
    """These nodes have this tree's tools, but still the modules of the previous release."""
    for host in (lab.hosts[nodeid] for nodeid in old):
        built = support.run(baseline.tree() / 'scripts/module-build', host.kernel.flavour,
                            host.kernel.tree)
        host.install_modules(kernel.read_stripped_modules(pathlib.Path(built)))
    Cluster(lab).prepare()
    files = configuration.create(lab, setting='profile = real')
    files[configuration.FENCE_CONF] = (configuration.fence_conf(*STORAGE_NODES) +
                                       f'[node {WITNESS}]\nwitness = 1\n')
    for host in lab.hosts.values():
        configuration.install(host, files)
        configuration.start_unit(host)
    for host in lab.hosts.values():
        configuration.wait_members(host, lab.nodeids)
    lab.hosts[WITNESS].run('exec vcsctl cluster up lab')
    # The previous release cannot read a nodelist that records a witness.
    lab.sleep(5)
    lab.run_on_all('[ ! -e /etc/vcs/lab.nodelist ] && vcsctl status | grep "member, quorate"')


@pytest.mark.lab(**gfs2.NEEDS, persistent=True)
def test_recorded_witness_cannot_mount_after_a_join_by_modprobe(lab):
    """The module parameter knows nothing of its role, and other nodes would never fence it."""
    def join_by_modprobe(node):
        node.host.put('/lib/firmware/vcs/lab.key', cluster.key, 0o600)
        node.host.run(f'exec modprobe vcs_cman join=lab,{node.join_options()}')
        gfs2.load_modules(node.host)

    cluster, filesystem = start_with_witness(lab)
    filesystem.unmount(*STORAGE_NODES)
    lab.run_on_all('exec sync')
    for host in lab.hosts.values():
        host.kill()
    lab.boot(*lab.nodeids)
    cluster.parallel(join_by_modprobe)
    since = lab.cursor()
    assert filesystem.start_mount(WITNESS).wait(60)
    lab.wait_for('joined without its stored nodelist', WITNESS, 'kernel', since)
