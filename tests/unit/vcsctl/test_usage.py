# SPDX-License-Identifier: GPL-2.0-only
"""vcsctl: argument errors, help, JSON errors and metrics."""

import json
import re

import pytest

import support

pytestmark = pytest.mark.quick

PACKAGING = support.TOP / 'packaging'
JSON_COMMANDS = ['check', 'status', 'monitor', 'log', 'report', 'cluster up', 'cluster down',
                 'cluster join', 'cluster leave', 'node list', 'fence list', 'fence node',
                 'fence test', 'fence confirm', 'guest list', 'guest add', 'guest set',
                 'guest remove', 'lock list', 'listener list', 'provider list']


@pytest.mark.parametrize('arguments, message', [
    ('', 'usage: vcsctl COMMAND'),
    ('frob', 'unknown command "frob"'),
    ('frob -j', '"unknown command'),
    ('log -n', "vcsctl log: option requires an argument -- 'n'"),
    ('metrics a b', 'unexpected argument "b"'),
    ('status a b', 'unexpected argument'),
    ('cluster create', 'specify a cluster name'),
    ('cluster up nonexistent', '/etc/vcs/nonexistent.conf does not exist'),
    ('cluster up fence', 'is reserved for vcs-fenced'),
    ('cluster join', 'specify exactly one cluster'),
    ('cluster join a b', 'specify exactly one cluster'),
    ('cluster join a --wait x', 'is not a valid number of seconds'),
    ('cluster join a -o x=$(printf %04100d 0)', 'exceed 4095'),
    ('cluster join a -K /nonexistent --no-wait', 'No such file'),
    ('cluster join a -K /nonexistent --no-wait -j',
     '{"error":{"code":2,"message":"key file /nonexistent: No such file'),
    ('cluster leave a --wait -1', 'is not a valid number of seconds'),
    ('cluster leave --all a', 'does not take a cluster'),
    ('fence node', 'missing argument'),
    ('fence node a 3 x', 'unexpected argument'),
    ('fence list -r x', "vcsctl fence list: invalid option -- 'r'"),
    ('fence node a 3 --test', 'unrecognized option'),
    ('fence node a 3', 'requires a terminal'),
    ('fence test a 3', 'requires a terminal'),
    ('fence confirm a 3', 'requires a terminal'),
    ('guest add', 'specify exactly one guest'),
    ('guest set web', 'specify --prefer NODE'),
    ('guest remove web --prefer 1', 'unrecognized option'),
])
def test_invalid_arguments_give_a_usage_error(shell, arguments, message):
    assert message in shell(f'vcsctl {arguments}', status=2)


@pytest.mark.parametrize('arguments', ['log a -n 4294967296', 'fence node a x -y',
                                       'fence test a 0 -y', 'fence confirm a "" -y'])
def test_unknown_node_exits_with_status_3(shell, arguments):
    assert 'a has no node "' in shell(f'vcsctl {arguments}', status=3)


def test_option_before_command_gets_a_hint_without_usage(shell):
    output = shell('vcsctl -j status', status=2)
    assert '"-j" must follow the command' in output
    assert 'usage:' not in output


def test_help_shows_usage_and_examples(shell):
    assert 'usage: vcsctl COMMAND' in shell('vcsctl -h')
    assert 'Join a cluster using' in shell('vcsctl cluster join -h')
    assert 'peers=1@192.0.2.1' in shell('vcsctl cluster join -h')


@pytest.mark.parametrize('command', JSON_COMMANDS)
def test_usage_error_is_printed_as_json_with_json_option(shell, command):
    for arguments in '--frob', 'a b c d':
        output = shell(f'vcsctl {command} -j {arguments} 2>/dev/null', status=2)
        assert re.fullmatch(r'{"error":{"code":2,"message":".+"}}\n', output)
        assert json.loads(output)['error']['message']


def test_version_option_prints_the_version(shell):
    header = (support.TOP / 'include/vcs_version.h').read_text()
    version = re.search(r'VCS_VERSION "(.*)"', header)[1]
    assert f'vcsctl {version}' in shell('vcsctl --version')


def test_down_without_a_cluster_succeeds(shell):
    assert 'this node is not in any cluster' in shell('vcsctl cluster down')


def test_stdout_write_error_is_reported(shell):
    assert 'cannot write' in shell('vcsctl -h >/dev/full', status=1)


@pytest.mark.parametrize('hypervisor, options, message', [
    ('kvm', '', 'profile=virtual: this host is a virtual machine (kvm)'),
    ('none', '', 'profile=real: this host is not a virtual machine'),
    ('kvm', '-o profile=real', 'vcsctl: key file'),
])
def test_join_selects_the_timing_profile(shell, write, hypervisor, options, message):
    write('systemd-detect-virt', f'#!/bin/sh\necho {hypervisor}\n')
    assert message in shell(f'vcsctl cluster join a -K /nonexistent --no-wait {options}', status=2)


def test_metrics_file_is_replaced_without_following_symlinks(shell, write, tmp_path):
    other = write('other', 'kept\n')
    (tmp_path / 'vcs.prom.part').symlink_to(other)
    shell(f'vcsctl metrics {tmp_path}/vcs.prom')
    assert (tmp_path / 'vcs.prom').read_text().endswith('\n# EOF\n')
    assert other.read_text() == 'kept\n'
    assert not (tmp_path / 'vcs.prom.part').exists()


def test_alert_rules_use_existing_metrics_and_commands(shell):
    rules = (PACKAGING / 'prometheus/vcs.rules.yml').read_text()
    assert rules.count('alert:') == rules.count('command:') > 0
    metrics = shell('vcsctl metrics vcs.prom && cat vcs.prom')
    for name in re.findall(r'vcs_[a-z_]*', ' '.join(re.findall('expr:(.*)', rules))):
        assert f'# TYPE {name} gauge' in metrics
    for command in set(re.findall(r'command: "vcsctl ([a-z ]*)', rules)):
        shell(f'vcsctl {command} -h')
