# SPDX-License-Identifier: GPL-2.0-only
"""The conformance test for membership providers; "make conformance" runs test_provider*."""

import re

import pytest

import support
from lab.errors import CheckFailed
from stack import conformance, gfs2
from stack.providers import CmanNode, external_provider

pytestmark = pytest.mark.slow

# Maps each value of the "fault" module parameter in broken-provider.patch to the scenario that must
# fail and to a pattern for its error message.
FAULTS = {
    'duplicate': (conformance.messages_have_one_order, 'delivered a message twice'),
    'drop': (conformance.messages_have_one_order, 'lost or reordered|in a different order'),
    'swap': (conformance.messages_have_one_order, 'in a different order on two members'),
    'skip-generation': (conformance.node_leaves_cleanly_and_unloads_the_module,
                        'view: generation skipped'),
    'no-address': (conformance.nodes_have_addresses_and_one_incarnation, 'report the address'),
    'always-clean': (conformance.any_node_may_fail_while_messages_are_sent,
                     'not report a failure as a clean leave'),
    'always-quorate': (conformance.isolated_node_loses_quorum_and_is_evicted,
                       'report the loss of quorum'),
    'always-admit': (conformance.node_is_not_admitted_while_its_fence_is_pending,
                     'not admit a node'),
    'hide-absent': (conformance.majority_forms_and_fences_the_absent_node, 'VCS_LEAVE_ABSENT'),
    'deliver-alone': (conformance.any_node_may_fail_while_messages_are_sent,
                      'what a failed node has delivered'),
    'never-wait': (conformance.cluster_forms_with_all_nodes_and_a_new_uuid, 'wait_for_all=1'),
    'wait-silently': (conformance.cluster_forms_with_all_nodes_and_a_new_uuid,
                      'vcs_report_waiting'),
    'fixed-uuid': (conformance.cluster_forms_with_all_nodes_and_a_new_uuid, 'a random UUID'),
    'no-local-node': (conformance.nodes_have_addresses_and_one_incarnation, 'vcs_set_local_node'),
    'slow-leave': (conformance.node_leaves_cleanly_and_unloads_the_module, 'within 2 s'),
}


@pytest.mark.parametrize('scenario', conformance.SCENARIOS, ids=lambda scenario: scenario.__name__)
def test_provider_passes_conformance_scenario(lab, scenario):
    scenario(lab)


@pytest.mark.lab(**gfs2.NEEDS)
def test_provider_supports_gfs2_recovery(lab):
    conformance.gfs2_survives_a_failure(lab)


def assert_scenario_fails(lab, scenario, message):
    with pytest.raises(CheckFailed, match=message):
        scenario(lab)
    # The other nodes may have logged the same provider fault. Any other kernel warning is a bug.
    expected = f'{conformance.ORDER_VIOLATION}|{conformance.REJECTED_CALL}'
    try:
        lab.check_kernel_logs()
    except CheckFailed as failure:
        if not all(re.search(expected, line) for line in str(failure).splitlines()):
            raise
    for host in lab.hosts.values():
        host.allow(expected)


@pytest.mark.lab(providers=['cman'], portable=False)
@pytest.mark.parametrize('fault', FAULTS)
def test_broken_provider_fails(lab, fault):
    class BrokenNode(CmanNode):
        def prepare(self):
            self.host.use_patched_modules('tests/cluster/patches/broken-provider.patch')
            super().prepare()
            self.host.put('/sys/module/vcs_cman/parameters/fault', fault)

    lab.provider = BrokenNode
    assert_scenario_fails(lab, *FAULTS[fault])
    if fault == 'swap':
        # The nodes have diverged, so every node must report the order violation.
        for nodeid in lab.nodeids:
            lab.wait_for(conformance.ORDER_VIOLATION, nodeid, 'kernel', timeout=5)
    elif fault == 'duplicate':
        # Only node 3 is evicted. The other nodes remain consistent, and fence it.
        lab.wait_for('off 3 replied ok', source='power', timeout=5)
        events = lab.events.find(conformance.ORDER_VIOLATION, source='kernel')
        assert {event.nodeid for event in events} == {3}


@pytest.mark.lab(providers=[], portable=False)
def test_external_provider_is_built_and_loaded(lab):
    """The template provider supports only one node, so forming a cluster of three must fail."""
    lab.provider = external_provider('template', support.TOP / 'samples/template', '')
    with pytest.raises(CheckFailed, match='ended: the template supports only one node'):
        conformance.form_cluster(lab)
