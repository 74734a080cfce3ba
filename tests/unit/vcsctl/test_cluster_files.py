# SPDX-License-Identifier: GPL-2.0-only
"""vcsctl cluster create writes a cluster's files; vcsctl check finds errors in them."""

import os
import re
import subprocess

import pytest

import support

pytestmark = pytest.mark.quick

NODE_2 = '[node 2]\nagent = /bin/true\n'


def fence_conf_with_ips(first, second):
    return ('[default]\nagent = /bin/true\n'
            f'[node 1]\noption.ip = {first}\n[node 2]\noption.ip = {second}\n')


@pytest.fixture
def check(shell, write):
    """Create a cluster. Return a function that writes fence.conf and runs "vcsctl check"."""
    shell('vcsctl cluster create $PWD/alpha.conf $(uname -n)=198.51.100.1 127.0.0.2')

    def run_vcsctl_check(fence_conf=None):
        if fence_conf:
            write('fence.conf', fence_conf)
        return shell('vcsctl check $PWD/alpha.conf', status=None)
    return run_vcsctl_check


def test_create_writes_a_cluster_file_and_refuses_to_overwrite_it(shell):
    assert 'systemctl enable --now vcs@alpha vcs-dlmd@alpha' in shell(
        'vcsctl cluster create $PWD/alpha.conf '
        'here=198.51.100.1 $(uname -n)=198.51.100.2 2001:db8::3')
    assert 'File exists' in shell('vcsctl cluster create $PWD/alpha.conf a=198.51.100.1', status=1)
    assert 'alpha.conf:16: unknown key "colour" in [node 3]' in shell(
        'echo "colour = red" >>alpha.conf; vcsctl check $PWD/alpha.conf', status=2)


def check_with_options(shell, write, *lines):
    """Run "vcsctl check" on a one-node cluster whose [cluster] section has these lines."""
    write('alpha.conf', '\n'.join(['[cluster]', *lines, '[node 1]', 'address = 198.51.100.1',
                                   f'name = {os.uname().nodename}\n']))
    output = shell('vcsctl check $PWD/alpha.conf', status=None)
    assert 'alpha.conf: 1 node' in output
    return output


def test_check_reports_unknown_cluster_options(shell, write):
    output = check_with_options(shell, write, 'heart = 100', 'failure_timeout = 9000')
    assert re.search(r'FAIL  files .*alpha.conf:2: unknown option "heart" in \[cluster\]', output)
    assert re.search(r'alpha.conf:3: unknown option "failure_timeout".*vcsctl cluster set', output)
    assert 'unknown option' not in check_with_options(shell, write, 'provider = other', 'heart = 1')


def test_check_accepts_every_option_of_the_core_and_of_cman(shell, write):
    sources = ''.join((support.TOP / directory / 'options.c').read_text()
                      for directory in ('vcs/core', 'cman_plugin'))
    keys = set(re.findall(r'"(\w+)=(?:"\)\) \{|%s" \})', sources))
    assert {'fence', 'heartbeat'} <= keys
    # These options are not allowed in the file.
    keys -= {'bind', 'disks', 'machine_id', 'nodeid', 'peers'}
    assert 'unknown option' not in check_with_options(shell, write, *(f'{key} = 1' for key in keys))


@pytest.mark.parametrize('node, status, message', [
    ('a b', 2, 'expected HOST, ADDRESS or HOST=ADDRESS'),
    ('a=x', 2, '"x" is not a valid IP address'),
    ('localhost', 1, 'use localhost=ADDRESS'),
])
def test_create_rejects_an_invalid_node(shell, tmp_path, node, status, message):
    assert message in shell(f'vcsctl cluster create $PWD/beta.conf "{node}"', status)
    assert not (tmp_path / 'beta.key').exists()


@pytest.mark.parametrize('create', ['mkfifo', 'mkdir'])
def test_cluster_file_must_be_a_regular_file(shell, create):
    assert 'beta.conf: not a regular file' in shell(
        f'{create} beta.conf; vcsctl check $PWD/beta.conf', status=2)


def test_check_describes_a_valid_cluster(check):
    output = check(NODE_2)
    assert f'2 nodes, this host is {os.uname().nodename} (ID 1)' in output
    assert ('WARN  node 2    fence device: ok, the node is on; '
            'never tested, run "vcsctl fence test 2"') in output
    assert 'WARN  fencing   vcs-fenced is not running' in output
    assert ('WARN  config    could not compare with node 2: no reply' in output or
            'WARN  config    not compared with the other nodes' in output)
    assert 'GFS2 is not checked; see "df -t gfs2"' in output or 'FAIL  disk' in output


@pytest.mark.parametrize('fence_conf, message', [
    (None, 'WARN  fencing   {}/fence.conf does not exist'),
    (fence_conf_with_ips('a', 'a'), 'FAIL  node 2    fence device: '
     f'WRONG: [node 1] ({os.uname().nodename}) has the same fence device'),
    ('[node 1]\nagent = /bin/true\n',
     'FAIL  node 2    {}/fence.conf has no section [node 2], so that node has no fence device'),
    ('[node 2]\nagent = /nonexistent\n',
     'FAIL  node 2    cannot execute fence agent /nonexistent'),
    ('[node 2]\nagent = true\n', 'fence.conf:2'),
    ('[daemon]\nclusters = beta\n' + NODE_2, 'clusters= in [daemon] does not list'),
], ids=['missing', 'shared-device', 'no-agent', 'agent-not-found', 'relative-path',
        'other-cluster'])
def test_check_reports_a_fence_conf_error(check, tmp_path, fence_conf, message):
    assert message.format(tmp_path) in check(fence_conf)


def test_check_refuses_a_witness_with_reservations(check, shell):
    shell("sed -i 's/^.cluster.$/&\\ndisk = naa.6001405f3c1a7/' alpha.conf")
    assert 'FAIL  node 2    a cluster that fences with reservations cannot have a witness' in \
        check('[node 2]\nwitness = 1\n')


def test_check_shows_the_error_of_an_agent(check, write):
    agent = write('agent', '#!/bin/sh\necho "ERROR: password invalid"\nexit 1\n')
    assert 'FAIL  node 2    fence device: exit 1: ERROR: password invalid;' in check(
        f'[node 2]\nagent = {agent}\noption.password = x\n')


def test_check_reports_a_world_readable_fence_conf(check, write):
    write('fence.conf', NODE_2).chmod(0o644)
    assert 'chmod 600 it' in check()


def test_check_warns_about_a_second_cluster(check, write):
    write('beta.conf', '')
    assert 'WARN  fencing   several clusters are configured on this host' in check(NODE_2)


def test_check_reads_fence_conf_with_the_userbridge_provider(check, write, tmp_path):
    write('alpha.conf', '[cluster]\nprovider = userbridge\n')
    assert f'OK    fencing   {tmp_path}/fence.conf is valid' in check(NODE_2)


def test_check_reports_a_world_readable_or_missing_key(check, tmp_path):
    key = tmp_path / 'alpha.key'
    key.chmod(0o644)
    assert f'FAIL  key       key file {key}: accessible by other users' in check()
    key.unlink()
    assert 'No such file' in check()


def test_check_reports_a_daemon_that_is_not_the_installed_build(check, shell, tmp_path):
    shell('cp /bin/sleep vcs-corosyncd')
    with subprocess.Popen([tmp_path / 'vcs-corosyncd', 'infinity']) as daemon:
        try:
            warning = f'the running vcs-corosyncd (PID {daemon.pid}) is not the installed build'
            shell('cp --remove-destination /bin/sleep vcs-corosyncd')
            assert warning not in check()
            shell('echo >>vcs-corosyncd')
            assert warning in check()
        finally:
            daemon.kill()
