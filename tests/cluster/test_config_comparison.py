# SPDX-License-Identifier: GPL-2.0-only
"""The comparison of the nodes' configuration files by "vcsctl check"."""

import re
import signal

import pytest

from stack import configuration
from stack.cluster import Cluster
from stack.configuration import CONF, FENCE_CONF, KEY, fence_conf

SAME = 'OK    config    same configuration and VCS version on '
# The lines that the comparison prints.
COMPARISON = re.compile(r'^(?:\w+ +config .*|.*(?: has .*different | is missing or invalid).*)$',
                        re.M)


def fence_conf_with_password(password, plugs=(1, 2, 3)):
    return fence_conf(*plugs).replace('retries', f'option.password = {password}\nretries')


def assert_check_prints(hosts, *beginnings):
    """Assert that on each host, the comparison prints one line for each prefix in beginnings."""
    for host, job in [(host, host.start('exec vcsctl check lab')) for host in hosts]:
        job.wait(60)
        report = job.text()
        host.lab.note(f'vcsctl check on {host.name}:\n{report}')
        lines = COMPARISON.findall(report)
        assert len(lines) == len(beginnings), report
        assert all(map(str.startswith, lines, beginnings)), report
        assert job.status == bool(re.search('^FAIL ', report, re.M)), report


def install_config_files(lab):
    """Configure the cluster on all hosts without starting it, and return its files."""
    files = configuration.create(lab) | {FENCE_CONF: fence_conf_with_password('secret')}
    for host in lab.hosts.values():
        configuration.install(host, files)
    return files


def start_units(lab):
    units = {nodeid: configuration.start_unit(host) for nodeid, host in lab.hosts.items()}
    for nodeid in lab.nodeids:
        lab.wait_for('lab: member, quorate', nodeid, 'unit', timeout=60)
    return units


@pytest.mark.lab(providers=['cman'])
def test_check_on_any_node_reports_a_config_file_edited_after_the_join(lab):
    files = install_config_files(lab)
    first, second, _ = hosts = list(lab.hosts.values())
    start_units(lab)
    second.run(f"sed -i '1i# Comments do not count.' {CONF} {FENCE_CONF}")
    assert_check_prints(hosts, SAME + 'node1, node2, node3')

    second.put(FENCE_CONF, fence_conf_with_password('secret', (3, 2, 1)), 0o600)
    assert_check_prints(hosts, f'FAIL  node2     {FENCE_CONF} has different fence devices or '
                        'settings than the copy on node1, node3; copy it from node1 to node2')
    second.put(FENCE_CONF, fence_conf_with_password('other'), 0o600)
    assert_check_prints([first], f'WARN  node2     {FENCE_CONF} has different passwords')
    configuration.install(second, files)

    first.run(configuration.add_setting_command('fence_timeout = 77000'))
    assert_check_prints(hosts, f'FAIL  node1     {CONF} has different [cluster] options '
                        'than the copy on node2, node3; copy it from node2 to node1')
    configuration.install(first, files)

    # Give node 2's lab.conf a wrong address for node 1. Node 2 must still reply to node 1's check.
    second.run(f"sed -i 's/{first.address}$/10.77.0.9/' {CONF}")
    second.put(KEY, 'a1' * 32, 0o600)
    assert_check_prints([first], f'FAIL  node2     {CONF} has different [node] sections',
                        f'FAIL  node2     {KEY} has a different key')
    configuration.install(second, files)
    second.run(f'echo "[" >>{CONF}; rm {FENCE_CONF}')
    assert_check_prints([first],
                        f'FAIL  node2     {CONF} is missing or invalid; copy it from node1',
                        f'FAIL  node2     {FENCE_CONF} is missing or invalid; copy it from node1')


@pytest.mark.slow
@pytest.mark.lab(providers=['cman'])
def test_check_only_warns_about_a_node_that_does_not_reply(lab):
    files = install_config_files(lab)
    first, second, third = lab.hosts.values()
    silent = 'WARN  config    could not compare with '
    assert_check_prints([first], silent + 'node2, node3: no reply')

    # Node 2 replies to the check even while its join is pending. With only two copies of fence.conf
    # to compare, there is no majority to show which one is correct.
    second.run('exec modprobe vcs')
    unit = configuration.start_unit(second)
    configuration.wait_output(second, 'status lab', 'joining')
    first.put(FENCE_CONF, fence_conf(1, 3, 2), 0o600)
    assert_check_prints([first], f'FAIL  node2     {FENCE_CONF} has different fence devices or '
                        'settings than the copy on node1; decide which file is correct',
                        silent + 'node3:')
    configuration.install(first, files)

    for host in first, third:
        configuration.start_unit(host)
    for nodeid in lab.nodeids:
        lab.wait_for('lab: member, quorate', nodeid, 'unit', timeout=60)
    unit.kill(signal.SIGSTOP)
    assert_check_prints([first], SAME + 'node1, node3', silent + 'node2:')
    configuration.wait_members(first, [1, 2, 3])
    second.run('exec vcsctl cluster leave lab')
    configuration.wait_members(first, [1, 3])
    second.unload('vcs_cman')
    second.unload('vcs')


@pytest.mark.slow
@pytest.mark.lab(providers=['userbridge'])
def test_check_compares_member_configs_without_a_nodelist_or_key(lab):
    first, second, _ = hosts = list(lab.hosts.values())
    for host in hosts:
        configuration.install(host, {CONF: '[cluster]\nprovider = userbridge\n',
                                     FENCE_CONF: fence_conf_with_password(host.name)})
    assert_check_prints([first], 'WARN  config    not compared with the other nodes, because they')
    Cluster(lab).prepare()
    start_units(lab)
    assert_check_prints([first], SAME + 'node1, node2, node3; without a cluster key')
    second.put(FENCE_CONF, fence_conf(3, 2, 1), 0o600)
    assert_check_prints(hosts, f'FAIL  node2     {FENCE_CONF} has different fence devices')
