# SPDX-License-Identifier: GPL-2.0-only
"""The kernel patches that let a recovery survive failed allocations."""

import pytest

from stack import gfs2
from stack.cluster import Cluster
from stack.gfs2 import MOUNT_POINT

pytestmark = [pytest.mark.release,
              pytest.mark.lab(**gfs2.NEEDS, providers=['cman'], portable=False)]

# Types of the DLM's recovery messages.
RCOM_LOOKUP, RCOM_LOCK = 3, 4


def install_patched_module(lab, name, patch):
    for host in lab.hosts.values():
        host.use_kernel_patch(name, patch)


def set_dlm_fault_parameters(lab, *nodeids, **parameters):
    for nodeid in nodeids:
        lab.hosts[nodeid].run('; '.join(f'echo {value} >/sys/module/dlm/parameters/fault_{name}'
                                        for name, value in parameters.items()))


def create_locks_mastered_by(filesystem, master):
    """Make this node the master of locks that node 1 holds. Node 2 shares some of the locks."""
    hosts = filesystem.lab.hosts
    hosts[master].run(f'cd {MOUNT_POINT}; for i in $(seq 40); do echo $i >a$i; echo $i >b$i; done')
    hosts[1].run(f'cat {MOUNT_POINT}/[ab]*')
    hosts[2].run(f'cat {MOUNT_POINT}/a*')
    filesystem.create_file_only_in_journal(master)


def start_with_faulty_dlm(lab, master, *others, patch='recovery-without-memory'):
    install_patched_module(lab, 'dlm', patch)
    filesystem = gfs2.Gfs2(Cluster(lab)).start(master, *others, journals=1 + len(others))
    create_locks_mastered_by(filesystem, master)
    return filesystem


def assert_locks_recovered(filesystem, since):
    def count_locks(direction):
        pattern = rf'dlm_recover_locks \d+ {direction}$'
        return sum(int(event.text.split()[-2]) for nodeid in (1, 2)
                   for event in cluster[nodeid].find_kernel_messages(pattern, since))

    cluster = filesystem.cluster
    for nodeid in 1, 2:
        cluster[nodeid].wait_kernel_message(r'recover generation \d+ done', since, 300)
    assert count_locks('in') >= count_locks('out') > 0, 'a new master has lost a lock'
    assert_files_coherent(filesystem)


def assert_files_coherent(filesystem):
    hosts = filesystem.lab.hosts
    assert filesystem.verify_synced_writes(1) == 1
    for writer, reader in (1, 2), (2, 1):
        hosts[writer].run(f'cd {MOUNT_POINT}; for file in a*; do echo by{writer} >$file; done')
        assert hosts[reader].run(f'cat {MOUNT_POINT}/a*').split() == [f'by{writer}'] * 40


@pytest.mark.lab(fix='survive-allocation-failures')
def test_recovery_survives_a_failed_allocation_in_each_step(lab):
    install_patched_module(lab, 'dlm', 'recovery-without-memory')
    filesystem = gfs2.Gfs2(Cluster(lab)).start(3, 1)
    set_dlm_fault_parameters(lab, 1, 2, 3, round=1)
    filesystem.start_mount(2).result(300)
    create_locks_mastered_by(filesystem, 3)

    set_dlm_fault_parameters(lab, 1, 2, round=2)
    since = lab.cursor()
    lab.hosts[3].kill()
    assert_locks_recovered(filesystem, since)
    # Messages 1 to 4 are the DLM's status, names, lookup and lock requests.
    for place in (*(f'step {step}' for step in range(9)), *(f'message {n}' for n in range(1, 5))):
        assert lab.events.find(f'fault in .*, {place}$', since=since), f'no fault in {place}'
    filesystem.finish(1, 2)


def test_recovery_ignores_duplicate_replies(lab):
    filesystem = start_with_faulty_dlm(lab, 3, 1, 2, patch='duplicate-recovery-requests')
    since = lab.cursor()
    lab.hosts[3].kill()
    assert_locks_recovered(filesystem, since)
    for message in 'second reply for a lock', 'dlm_recover_master_reply no id':
        assert lab.events.find(message, since=since)
    filesystem.finish(1, 2)


@pytest.mark.lab(hosts=5)
@pytest.mark.parametrize('place, number, function', [
    ('step', 2, 'dlm_recover_directory'),
    ('step', 4, 'dlm_recover_masters'),
    ('step', 5, 'dlm_recover_locks'),
    ('step', 7, 'dlm_recover_rsbs'),
    ('message', RCOM_LOOKUP, 'dlm_recover_masters'),
    ('message', RCOM_LOCK, 'dlm_recover_locks'),
])
def test_second_node_failure_aborts_a_recovery_that_waits_for_memory(lab, place, number, function):
    filesystem = start_with_faulty_dlm(lab, 4, 1, 2, 3)
    cluster = filesystem.cluster
    set_dlm_fault_parameters(lab, 1, 2, **{place: number}, round=-1)
    since = lab.cursor()
    lab.hosts[4].kill()
    lab.wait_for('gfs: recovery is waiting for memory', since=since, timeout=120)
    if place == 'message':
        # A request from node 3 can fail before the other nodes have reached this step.
        for nodeid in 1, 2:
            cluster[nodeid].wait_kernel_message(f'gfs: {function}', since)

    lab.hosts[3].kill()
    for nodeid in 1, 2:
        cluster[nodeid].wait_kernel_message('remove member 3', since)
    assert lab.events.find(f'{function} error -4', since=since)
    assert not lab.events.find(r'recover generation \d+ done', since=since)

    set_dlm_fault_parameters(lab, 1, 2, round=0)
    for nodeid in 1, 2:
        cluster[nodeid].wait_kernel_message(r'recover generation \d+ done', since, 300)
    assert_files_coherent(filesystem)
    filesystem.finish(1, 2)


@pytest.mark.lab(fix='journal-for-lack-of-memory')
def test_journal_is_replayed_although_allocations_failed_when_its_node_joined(lab):
    install_patched_module(lab, 'gfs2', 'journal-arrays-without-memory')
    filesystem = gfs2.Gfs2(Cluster(lab)).start(1, 2)
    filesystem.create_file_only_in_journal(2)
    since = lab.cursor()
    lab.hosts[2].kill()
    filesystem.cluster[1].wait_kernel_message('jid=1: Replayed', since, 120)
    assert filesystem.verify_synced_writes(1) == 1
    filesystem.finish(1)


def test_recovery_that_waits_for_memory_is_reported_and_can_be_aborted(lab):
    install_patched_module(lab, 'dlm', 'recovery-without-memory')
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start(1, 2)
    set_dlm_fault_parameters(lab, 1, round=-1)
    since, began = lab.cursor(), lab.now()
    filesystem.start_mount(3)
    cluster[1].wait_kernel_message('gfs: recovery is waiting for memory', since)
    cluster[1].wait_kernel_message('listener dlm:gfs has been starting for more than', since, 300)
    for node in cluster:
        gfs2.wait_reported(node, 'status', r'waiting for +start\b')
    assert len(cluster[1].find_kernel_messages('fault in', since)) < 20 * (lab.now() - began), \
        'the DLM retries the allocation in a busy loop'

    lab.hosts[3].kill()
    cluster[1].wait_kernel_message('remove member 3', since)
    set_dlm_fault_parameters(lab, 1, round=0)
    filesystem.write_on_all([1, 2])
    filesystem.finish(1, 2)
