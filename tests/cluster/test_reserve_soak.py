# SPDX-License-Identifier: GPL-2.0-only
"""Random node, path, port and array faults in a cluster that fences with vcs_reserve.

A round has a storage fault, a node failure, or both at once. In every round:

- no write of the failed node reaches a disk after its fence;
- no other node reboots, withdraws or gets a write error;
- "vcsctl status" names a cause whenever a writer has stalled for five seconds;
- the survivors write within a second of the new view, unless the storage fault still
  blocks them, and the failed node is declared off within ten seconds of its fence.

Only QEMU can run nvmet, so the last point is not checked there.
ROUNDS is the number of rounds for each target. Times are in seconds.
"""

import os
import random

import pytest

from stack import nvmet, reserve
from stack import reserve_soak as soak
from stack.reserve import PATH_TIMEOUT
from stack.reserve_soak import BATCH, IscsiSoak, NvmeSoak, Round
from stack.san import PATHS

pytestmark = pytest.mark.lab(**reserve.NEEDS)

ROUNDS = int(os.environ.get('ROUNDS') or 5)

SAMPLE_ROUNDS = {
    'lio': [Round(soak.path_deleted, 1, nodeid=2),
            Round(soak.port_standby, 2, path=PATHS[1], failure=soak.partition, victim=3)],
    'lio-one-group': [Round(soak.array_stalls, 7, failure=soak.hang, victim=1, delay=3)],
}


def plan_batch(lab, target, first):
    """Return the batch of rounds that begins at round first. The seed determines the faults."""
    rng = random.Random(f'{lab.seed} {target} {first}')
    return soak.plan_batch(rng, soak.STORAGE_FAULTS[target])[:ROUNDS - first]


@pytest.mark.slow
@pytest.mark.parametrize('target', SAMPLE_ROUNDS)
def test_node_is_fenced_in_time_during_a_storage_fault(lab, target):
    IscsiSoak(lab, target).run_rounds(SAMPLE_ROUNDS[target])


@pytest.mark.release
def test_status_reports_a_wait_cause_while_multipath_queues_io(lab):
    IscsiSoak(lab, 'lio').run_rounds([Round(soak.array_unreachable, 2 * PATH_TIMEOUT)] * 2)


@pytest.mark.release
@pytest.mark.lab(**nvmet.NEEDS)
def test_status_reports_a_wait_cause_while_nvme_queues_io(lab):
    NvmeSoak(lab).run_rounds([Round(soak.array_unreachable, 20)])


@pytest.mark.release
@pytest.mark.parametrize('first', range(0, ROUNDS, BATCH))
@pytest.mark.parametrize('target', SAMPLE_ROUNDS)
def test_soak_fencing_survives_random_iscsi_faults(lab, target, first):
    """One batch of rounds, on a new cluster."""
    IscsiSoak(lab, target).run_rounds(plan_batch(lab, target, first))


@pytest.mark.release
@pytest.mark.lab(**nvmet.NEEDS)
@pytest.mark.parametrize('first', range(0, ROUNDS, BATCH))
def test_nvme_soak_fencing_survives_random_faults(lab, first):
    NvmeSoak(lab).run_rounds(plan_batch(lab, 'nvmet', first))
