# SPDX-License-Identifier: GPL-2.0-only
"""NAME.conf, NAME.key and fence.conf as people type and save them."""

import os
import re

import pytest

pytestmark = pytest.mark.quick

CHECK = 'vcsctl check $PWD/alpha.conf'
TEST_DEVICES = 'vcs-fenced -t -c $PWD/fence.conf'
HOST = os.uname().nodename


def each_setting(replacement):
    return lambda text: re.sub(r'(?m)^([\w.]+) = (.*)$', replacement, text).encode()


SAVED = {
    'crlf': lambda text: text.replace('\n', '\r\n').encode(),
    'cr': lambda text: text.replace('\n', '\r').encode(),
    'bom': lambda text: text.encode('utf-8-sig'),
    'utf-16': lambda text: text.replace('\n', '\r\n').encode('utf-16'),
    'utf-16-be': lambda text: f'\ufeff{text}'.encode('utf-16-be'),
    'no-final-newline': lambda text: text.rstrip().encode(),
    'indented': lambda text: re.sub(r'(?m)^', ' \t', text).encode(),
}
TYPED = {
    **SAVED,
    'long-latin-1-comment': lambda text: b'# ' + b'\xe9' * 500 + b'\n' + text.encode(),
    'capitals': lambda text: re.sub(r'(?m)^\[?[a-z]+', lambda word: word[0].upper(), text).encode(),
    'headers': lambda text: re.sub(r'\[node (\d)\]', r'[ Node  0\1 ] # rack = 2', text).encode(),
    'semicolon-comments': each_setting(r'\1=\2\t; note'),
}


@pytest.fixture
def save(write):
    def save_file(name, text):
        write(name, '').write_bytes(text if isinstance(text, bytes) else text.encode())
    return save_file


@pytest.fixture
def fence(shell, write, save, tmp_path):
    """Return a function that gives the agent's input for a fence.conf, or the error message."""
    agent = write('agent', '#!/bin/sh\ncat >"$(dirname "$0")/input"\n')
    received = tmp_path / 'input'

    def read_fence_conf(lines, form=str.encode):
        received.unlink(missing_ok=True)
        save('fence.conf', form(f'[node 1]\nagent = {agent}\n{lines}\n'))
        output = shell(TEST_DEVICES, status=None)
        return received.read_text().splitlines() if received.exists() else output
    return read_fence_conf


def cluster_file(*options, node='address = 127.0.0.1'):
    return '\n'.join(['[cluster]', *options, '[node 1]', f'name = {HOST}', node, ''])


def file_findings(shell):
    return re.findall(r'(?m)^(?:\w+ +(?:files|key) |vcsctl: (?!the host name)).*',
                      shell(CHECK, status=None))


@pytest.mark.parametrize('form', TYPED)
def test_agent_gets_the_same_input_from_every_form_of_fence_conf(fence, form):
    lines = 'plug = 5\noption.Password = pä#s;s"\ntimeout = 9'
    clean = fence(lines)
    assert 'Password=pä#s;s"' in clean
    assert fence(lines, TYPED[form]) == clean


@pytest.mark.parametrize('form', SAVED)
def test_every_form_of_the_key_file_is_accepted(shell, save, tmp_path, form):
    save('alpha.conf', cluster_file())
    save('alpha.key', SAVED[form]('0123456789abcdef' * 4 + '\n'))
    assert file_findings(shell) == [
        f'OK    files     {tmp_path}/alpha.conf: 1 node, this host is {HOST} (ID 1)']


PASSWORDS = [';x9', '; x9', 'x9 #y', 'x9  # BMC', '# x9', '"x9"', "'x9'", '"x9 ;y"', '“x9”',
             'x9\u00a0']


@pytest.mark.parametrize('password', PASSWORDS)
def test_ambiguous_password_is_refused_unprinted_and_can_be_written_literally(fence, password):
    message = fence(f'option.password = {password}')
    assert re.search(r'fence.conf:3: the value .*\(literal\)', message)
    assert 'x9' not in message.partition('fence.conf:3')[2]
    assert f'password={password}' in fence(f'option.password (literal) = {password}')


@pytest.mark.parametrize('line, password', [
    ('=;x9', ';x9'), ('= #x9', '#x9'), ('= x#9', 'x#9'), ('= "x9', '"x9'), ('= "x"9', '"x"9'),
    ('= x9 ;y # z', 'x9'), (': a=b\\', 'a=b\\'), ('=', ''),
])
def test_unambiguous_password_is_read_as_in_the_last_release(fence, line, password):
    assert f'password={password}' in fence(f'option.password {line}')


@pytest.mark.parametrize('line', ['plug = 5  # left PSU', 'option.ip = "192.0.2.1"',
                                  'pdu.Plug = 5 # left', 'pdu.Secret.x = ;y'])
def test_other_arbitrary_text_is_as_ambiguous_as_a_password(fence, line):
    assert 'fence.conf:3: the value' in fence(line)


def test_quotes_and_comment_are_removed_from_a_value_of_a_fixed_form(fence):
    assert fence('timeout = "9" # seconds\nverify = 0 # off') == fence('timeout = 9')


@pytest.mark.parametrize('line', ['HunTer=', '[HunTer]', 'Hun.Ter: x'])
def test_misplaced_password_is_not_printed_in_lower_case(fence, line):
    message = fence(line).partition('fence.conf:3: ')[2]
    assert message and 'hun' not in message.lower()


@pytest.mark.parametrize('form', [*TYPED, 'hash-comments'])
def test_check_reads_every_form_of_a_cluster_file(shell, save, form):
    """The finding shows that the options, the name and the address were all read."""
    text = cluster_file('heartbeat = 5000', 'stall_timeout = 1000',
                        node='address = ::ffff:127.0.0.1/64')
    save('alpha.conf', TYPED.get(form, each_setting(r'\1 = \2 # note'))(text))
    findings = '\n'.join(file_findings(shell))
    assert f'[node 1] ({HOST}) cannot use ::ffff:127.0.0.1;' in findings
    assert 'stall_timeout must be at least heartbeat, 5000' in findings


@pytest.mark.parametrize('text, message', [
    ('[node1]\n', '1: unknown section [node1]'),
    ('[node 1]\nLink0 = 192.0.2.1\n', '2: unknown key "Link0"'),
    ('[node 1] address = 192.0.2.1\n', '1: a setting follows the section name'),
    ('[node 2147483648]\n', 'the node ID must be a number from 1 to 2147483647'),
    ('[node 1]\naddress\u00a0= 192.0.2.1\n', '2: the key has a no-break space'),
    ('[node 1]\naddress = 192.0.2.0/24\n', '2: address: "192.0.2.0/24" is a network'),
    ('[node 1]\naddress = 192.0.2.1/33\n', '2: address: "192.0.2.1/33" has an invalid prefix'),
    ('[node 1]\naddress = 192.0.2.1:5440\n', 'set a port with "port ="'),
    ('[node 1]\naddress = 192.0.2.001\n', 'without leading zeros'),
    ('[node 1]\nname = "a"\n', '2: the value is in quotes; remove them'),
    ('[node 1]\nvotes = 1\0\n', '2: a NUL byte'),
    ('[node 1]\n'.encode('utf-16-le'), 'save the file as UTF-8'),
    ('[node 1]\n#'.encode('utf-16')[:-1], '2: a NUL byte or a damaged character'),
    ('[cluster]\nmotto = "a"\nprovider = other\n', '2: the value has quotes'),
])
def test_error_names_the_line_and_the_cause(shell, save, text, message):
    save('alpha.conf', text)
    assert message in shell(CHECK, status=2)


@pytest.mark.parametrize('text, message', [
    ('#\n' * (1 << 19) + '#', 'the file is larger than 1 MiB'),
    ('[cluster]\n' + ''.join(f'o{i} = 1\n' for i in range(16000)), 'options exceed 4095'),
    ('[cluster]\n' + ''.join(f'disk = naa.{i}\n' for i in range(16000)), ':129: too many disks'),
    (''.join(f'[node {i + 1}]\n' for i in range(16000)), ':1025: too many nodes'),
    ('[node 1]\nname = "' + '" ' * 400000, ':2: the line is longer than'),
], ids=['size', 'options', 'disks', 'nodes', 'line'])
def test_input_past_a_limit_is_refused(shell, save, text, message):
    save('alpha.conf', text)
    assert message in shell(CHECK, status=2)


@pytest.mark.parametrize('text, message', [
    (cluster_file('wait_for_all = yes'), '2: wait_for_all: expected a number from 0 to 1'),
    (cluster_file('on_eviction = Stop'), '2: on_eviction: expected stop|reboot|panic'),
    (cluster_file('fence = upcall manual'), '2: fence: expected up to 4'),
    (cluster_file('grace = 5'), '2: unknown option "grace" in [cluster]; it belongs to another'),
    (cluster_file('provider = userbridge', 'grace = 0'), '3: grace: expected a number from 1'),
    (cluster_file('provider = other', 'fence_timeout = 0'), '3: fence_timeout: expected'),
    (cluster_file('two_node = 1'), '2: two_node requires two nodes'),
    (cluster_file('disk = naa.1@registering'), ' every disk has a state'),
    (cluster_file(*(f'disk = naa.{i:032}' for i in range(120))), ' the options and disks exceed'),
    (cluster_file() + 'votes = 0\n', '2: no node has a vote'),
    (cluster_file() + 'link1 = ::\n', f'2: [node 1] ({HOST}) cannot use ::;'),
    (cluster_file() + '[node 2]\naddress = 127.0.0.2\nlink1 = 127.0.0.1\nport = 5440\n',
     '5: [node 2] has the same address and port as [node 1]'),
    (cluster_file() + ''.join(f'[node {i}]\naddress = 127.0.0.{i}\n' for i in range(2, 66)),
     '131: too many nodes; the limit is 64'),
], ids=lambda value: value[:24] if value[0] != '[' else '')
def test_check_fails_where_the_join_would(shell, save, tmp_path, text, message):
    save('alpha.conf', text)
    assert f'FAIL  files     {tmp_path}/alpha.conf:{message}' in shell(CHECK, status=1)


@pytest.mark.parametrize('name', ['my cluster', 'büro', 'a\nb', '$(id)', 'providers', '-a', '.a'])
def test_create_refuses_an_odd_cluster_name(shell, tmp_path, name):
    assert 'invalid name' in shell(f"vcsctl cluster create $PWD/'{name}.conf' a=192.0.2.1", 2)
    assert not list(tmp_path.iterdir())


def test_check_tells_how_to_repair_a_cluster_name_that_could_never_join(shell, save):
    save('my cluster.conf', cluster_file())
    assert 'rename this file' in shell('vcsctl check "$PWD/my cluster.conf"', status=1)


@pytest.mark.parametrize('nodes, message', [
    ('a=192.0.2.1 b=192.0.2.1', 'has the same address as'),
    ('a=224.0.0.1', 'cannot use 224.0.0.1'),
    ("'$(id)=192.0.2.1'", 'HOST has only letters'),
])
def test_create_writes_no_file_that_cannot_join(shell, tmp_path, nodes, message):
    assert message in shell(f'vcsctl cluster create $PWD/alpha.conf {nodes}', status=2)
    assert not list(tmp_path.iterdir())


def test_create_takes_addresses_as_ip_prints_them(shell, tmp_path):
    shell('vcsctl cluster create $PWD/alpha.conf a=192.0.2.1/24,2001:DB8::1/64')
    assert 'address = 192.0.2.1\nlink1 = 2001:db8::1\n' in (tmp_path / 'alpha.conf').read_text()
