# SPDX-License-Identifier: GPL-2.0-only
"""vcs-fenced -t validates fence.conf and queries every fence device."""

import pytest

import support

pytestmark = pytest.mark.quick

CHECK = 'vcs-fenced -t -c $PWD/fence.conf'
FAILING = 'echo the wire is cut; exit 1'


@pytest.fixture
def configure(write):
    """Write fence.conf and an agent, whose script finds the action in $action."""
    def write_agent_and_conf(script, fence_conf='[node 3]\nagent={agent}\n'):
        agent = write('agent', f'#!/bin/sh\naction=$(sed -n s/^action=//p)\n{script}\n')
        write('fence.conf', fence_conf.format(agent=agent))
        return agent
    return write_agent_and_conf


def test_missing_fence_conf_is_reported(shell):
    assert 'No such file or directory; see vcs-fence.conf(5)' in shell(CHECK, status=1)


def test_unknown_key_is_reported_with_its_line(shell, configure, tmp_path):
    configure('exit 0', '[node 3]\nagent={agent}\nverify=0\nshape=round\n')
    assert f'{tmp_path}/fence.conf:4: unknown key "shape"' in shell(CHECK, status=1)


@pytest.mark.parametrize('script, status, message', [
    ('exit 0', 0, 'node 3'),
    # An interpreter that cannot find its script exits with 2, the agents' status for "off".
    ('echo no script; exit 2', 1, 'exit 2: no script'),
    ('[ $action != status ] || exit 2', 0, 'the node is OFF'),
    ('[ $action = monitor ]', 0, 'cannot report the power status'),
    (FAILING, 1, 'exit 1: the wire is cut'),
])
def test_agent_exit_status_determines_the_result(shell, configure, script, status, message):
    configure(script)
    assert message in shell(CHECK, status)


def test_agent_exit_status_is_read_with_sigchld_ignored(shell, configure):
    configure('[ $action != status ] || exit 2')
    assert 'the node is OFF' in shell(f'env --ignore-signal=CHLD {CHECK}')


def test_every_fencing_level_is_queried(shell, configure):
    agent = configure(FAILING, '[device board]\nagent={agent}\n[device left]\nagent={agent}\n'
                      '[node 3]\nlevel=board\nlevel=left\n')
    assert f'node 3: level 2: left: {agent}: exit 1: the wire is cut' in shell(CHECK, status=1)


def test_default_agent_is_queried_for_the_nodes_of_a_cluster_file(shell, configure):
    agent = configure(FAILING, '[default]\nagent={agent}\n')
    assert 'no devices were tested' in shell(CHECK, status=1)
    shell('vcsctl cluster create $PWD/alpha.conf '
          'a=198.51.100.1 $(uname -n)=198.51.100.2 2001:db8::3')
    assert f'node 3: {agent}: exit 1: the wire is cut' in shell(CHECK, status=1)


def test_syntax_error_in_a_cluster_file_is_reported(shell, configure, write):
    configure('exit 0', '[default]\nagent={agent}\n')
    write('alpha.conf', '[node 1]\n[node 2\n')
    assert 'alpha.conf:2: missing ]' in shell(CHECK, status=1)


def test_nodes_without_a_plug_are_reported_as_unfenceable(shell, configure):
    configure('exit 0', '[default]\nagent={agent}\n[node 3]\nplug=7\n')
    shell('vcsctl cluster create $PWD/alpha.conf '
          'a=198.51.100.1 $(uname -n)=198.51.100.2 2001:db8::3')
    assert 'other nodes: cannot be fenced' in shell(CHECK)


def test_nodes_are_shown_and_selected_by_name(shell, configure, write):
    agent = configure('exit 0', '[default]\nagent={agent}\n[node 1]\nplug=7\n[node 2]\nplug=7\n'
                      '[node 3]\nplug=9\n')
    write('alpha.conf', '[node 1]\nname = ant\naddress = 192.0.2.1\n[node 2]\naddress = 192.0.2.2\n'
                        '[node 3]\nname = cat.example.org\naddress = 192.0.2.3\n')
    assert f'node 2: {agent}: WRONG: [node 1] (ant) has the same' in shell(CHECK, status=1)
    for node in 'Cat', '3':
        assert shell(f'{CHECK} {node}').strip() == \
            f'cat.example.org (ID 3): {agent}: ok, the node is on'
    assert 'has no device for node "ca"' in shell(f'{CHECK} ca', status=1)
    # [node 3] in fence.conf could now refer to either cluster, so no name is shown.
    write('beta.conf', '[node 3]\nname = cow\naddress = 192.0.2.3\n')
    assert shell(f'{CHECK} 3').startswith('node 3: ')


def test_only_the_sections_of_other_files_matter(shell, configure, write):
    configure('exit 0', '[default]\nagent={agent}\n')
    write('alpha.conf', '[node 4]\n')
    write('unrelated.conf', '[colors]\nsky = blue\n')
    assert 'node 4: ' in shell(f'chmod g+w alpha.conf; {CHECK}')


def test_querying_and_validating_exclude_each_other(shell, configure):
    configure('exit 0', '[node 1]\nagent={agent}\n')
    assert 'cannot be combined' in shell(f'{CHECK} -n', status=2)


def test_overlapping_lists_of_plugs_are_reported(shell, configure):
    configure('exit 0', '[default]\nagent={agent}\n[node 1]\nplug=7,8\n[node 2]\nplug=9, 8\n'
                        '[node 3]\nplug=78\n')
    assert shell(CHECK, status=1).count('has the same fence device') == 2


@pytest.mark.parametrize('first, second, same', [
    ('plug=7\noption.delay=5', 'plug=07', True),
    ('plug=7\noption.ip=pdu', 'plug=1:7', True),
    ('option.ip=bmc\noption.cipher=3', 'option.ipaddr=BMC', True),
    ('option.key=a1', 'option.key=0xA1', True),
    ('plug=2', 'option.delay=5', True),
    ('option.delay=5', 'option.delay=5', False),
    ('plug=7\noption.rack=1', 'plug=7\noption.rack=2', False),
    ('option.ipport=623', 'option.ipport=624', False),
])
def test_only_the_address_tells_two_machines_apart(shell, configure, first, second, same):
    configure('exit 0', '[default]\nagent={agent}\noption.ip=pdu\n'
                        f'[node 1]\n{first}\n[node 2]\n{second}\n')
    assert shell(CHECK, status=int(same)).count('has the same fence device') == 2 * same


@pytest.mark.parametrize('head, line, message', [
    ('[node 1]\n', 'option.x{n}=1\n', 'more than 64 options'),
    ('[node 1]\n', 'd{n}.option.x=1\n', 'more than 64 devices'),
    ('[node 1]\n', 'level=d{n}\n', 'more than 64 levels'),
    ('', '[node {n}]\noption.x={n}\n', 'more than 1024 sections'),
    ('', '[device d{n}]\noption.x=1\n', 'more than 1024 sections'),
])
def test_no_list_is_long_enough_to_slow_the_parser(shell, write, head, line, message):
    write('fence.conf', head + ''.join(line.format(n=n) for n in range(1, 16001)))
    assert message in shell(CHECK, status=1)


def test_valid_file_with_16000_options_loads_within_a_cpu_limit(shell, configure):
    configure('exit 0', '[default]\nagent={agent}\n' + ''.join(
        f'[node {n}]\n' + ''.join(f'option.x{i}={n}\n' for i in range(16)) for n in range(1, 1001)))
    assert 'node 1000: ' in shell(f'ulimit -t 1; {CHECK} 1000')


METADATA = ('echo \'<resource-agent name="pdu"><parameter name="plug"/><action name="off"/>'
            '</resource-agent>\'')


@pytest.mark.parametrize('nodes, in_cluster, message', [
    ('[node 1]\nplug=1\n', True, ''),
    ('[node 1]\n', False, ''),
    ('[node 1]\n', True, 'needs a plug'),
    ('[node 1]\nplug=7,8\n[node 2]\nplug=8\n', True, 'has the same fence device'),
    ('[node 1]\nplugg=1\n', True, 'unknown key'),
])
def test_package_upgrade_fails_if_a_member_can_no_longer_fence(shell, configure, write, nodes,
                                                               in_cluster, message):
    """The device is unreachable, which must not hold up an upgrade."""
    configure(f'[ $action = metadata ] || exit 1\n{METADATA}', '[default]\nagent={agent}\n' + nodes)
    script = (support.TOP / 'debian/vcs-tools.postinst').read_text().split('\n\n')[-1]
    for path, local in (('/run/systemd/system', '.'), ('/etc/vcs/', ''),
                        ('/sys/cluster', 'cluster'), ('--validate', '--validate -c fence.conf')):
        script = script.replace(path, local)
    write('postinst', script)
    shell('mkdir -p cluster' + '/alpha' * in_cluster)
    output = shell('sh -e postinst configure 1.0.0~rc1', status=int(bool(message)))
    assert message in output and ('CANNOT FENCE' in output) == bool(message)
