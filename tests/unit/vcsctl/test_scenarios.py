# SPDX-License-Identifier: GPL-2.0-only
"""Run vcsctl in the scenarios of scenarios/*.txt, and compare its output.

With UPDATE=1, the expected output in the files is replaced instead. Review the difference.

A file has cases. A case describes a host, and runs commands on it:

    case NAME [BASE]        begins with the last state of the case BASE, from any file
    $ vcsctl ARGUMENTS      is followed by its indented output, and "[exit N]" unless N is 0

A command may be followed by "<<< INPUT", "| grep [-v] REGEX" and "| json [KEY...]", which prints
a line for each key or element. A request that changes the cluster prints a line with ">".

The other lines add to the state, or change the line of the same kind and first word. Their
KEY=VALUE pairs are netlink attributes, as JSON shows them; KINDS has the defaults. "no KIND [WORD]"
removes lines, and the value "-" removes a key. "ago=SECONDS" sets time_ns. In "member 1..9",
"{}" in a value stands for each number.

    cluster NAME, member ID, fence ID, method NAME, listener NAME, group NAME/ID, log CODE,
    provider NAME, unattached LISTENER, nodelist, node ID [links=ADDRESS/STATE,...]
    refuse REQUEST errno=EPERM [text=...]   "group" makes a group reject this node, and "events"
                                breaks the socket for events
    after REQUEST [count=N]     the next lines take effect once the next command has sent that
    file PATH [ago=SECONDS]     is followed by its indented text; "link PATH to=..." is a symlink
    guestd [errno=EACCES]       is followed by the indented reply of vcs-guestd, if it has one
           [delay=SECONDS]      of real time
    peer ADDRESS [mtu=BYTES] [udp=PORT] [drops_tcp=1]       answers ping
         [off=PATH] [down=FROM-UNTIL]   except while that file exists, or between these seconds
    dm NAME table=... [errno=EACCES]    is a device of the device mapper
    ip ARGUMENTS                configures the network
    host [name=...] [uid=N] [terminal=1] [columns=N] [no_module=1] [unsynchronized=1]
         [uptime=SECONDS] [clock_offset=SECONDS from the real time] [stdout_fails=1]
         [program=extra_rule]
"""

import copy
import errno
import json
import os
import pathlib
import re
import shlex
import subprocess

import pytest

import support

pytestmark = pytest.mark.quick

FILES = sorted((pathlib.Path(__file__).parent / 'scenarios').glob('*.txt'))
NOW = 1800014400  # as in scenario.c
VERSION = re.search(r'VCS_VERSION "(.*)"', (support.TOP / 'include/vcs_version.h').read_text())[1]

# For each kind of line, the keys that its first word sets, and the defaults.
KINDS = {
    'cluster': ('cluster', 'provider=cman state=member ago=3600 reason= quorate=1 quorum_reason= '
                'local_node=1 incarnation=11 error=0 waiting_for= callback_timeout_ms=60000 '
                'failure_timeout_ms=3000'),
    'member': ('nodeid', 'incarnation=1{} votes=1 joined_generation=1 node_state=member '
               'address=192.0.2.{}'),
    'fence': ('nodeid', 'incarnation=1{} fence_state=pending actor=0 method= reason=failed '
              'attempts=1 since_ms=125000 request=0 time_left_ms=0 prequorum=0'),
    'method': ('method', 'priority=0 registered=1 unfence_state=none text='),
    'listener': ('listener', 'level=fs phase=running waiting_for= since_ms=125000 recovery_seq=0'),
    'unattached': ('listener', 'level=fs phase=blocked since_ms=125000 recovery_seq=0'),
    'group': ('listener nodeid', 'recovery_seq=0 incarnation=1{} group_phase=running level=fs'),
    'log': ('log_code', 'ago=60 nodeid=0 generation=1 text='),
    'provider': ('provider', 'features=7 owner=vcs_{} in_use=1'),
    'nodelist': ('', 'config_version=0 local_node=1 nr_keys=1'),
    'node': ('nodeid', 'address=192.0.2.{} links=192.0.2.{}/up votes=1 nodelist_state=active'),
    'refuse': ('request', ''),
    'after': ('request', 'count=1'),
    'file': ('path', 'ago=86400'),
    'link': ('path', ''),
    'guestd': ('', ''),
    'peer': ('address', ''),
    'dm': ('name', ''),
    'host': ('', 'name=node1'),
}
LINKS = {'bin/sh': '/host/bin/sh', 'lib64': '/host/lib64',
         'lib/x86_64-linux-gnu': '/host/lib/x86_64-linux-gnu'}


def read_entries(path):
    """Return the first line and the indented lines of each entry."""
    return [(head, re.sub(r'^\t', '', body, flags=re.M)) for head, body in
            re.findall(r'^(?!\t)(.*)\n((?:\n*\t.*\n)*)', path.read_text(), re.M)]


def read_cases():
    """Return {name: (file, base, entries)}."""
    cases = {}
    for path in FILES:
        for head, body in read_entries(path):
            if head.startswith('case '):
                _, name, base = (head.split() + [None])[:3]
                assert name not in cases, f'two cases are called {name}'
                cases[name] = path, base, (entries := [])
            elif head and not head.startswith('#'):
                entries.append((head, body))
    return cases


CASES = read_cases()


def apply_line(state, head, body):
    """The state maps (kind, first word) to the line's values."""
    kind, *words = shlex.split(head)
    if kind == 'ip':
        state[kind, ' '.join(words)] = {}
        return
    if kind == 'no':
        doomed = [key for key in state if list(key[:len(words)]) == words]
        assert doomed, f'{head}: there is no such line'
        for key in doomed:
            del state[key]
        return
    keys, defaults = KINDS[kind]
    first = words.pop(0) if keys else ''
    span = re.fullmatch(r'(.*?)(\d+)\.\.(\d+)', first)
    names = [span[1] + str(n) for n in range(int(span[2]), int(span[3]) + 1)] if span else [first]
    for name in names:
        parts = name.rsplit('/', len(keys.split()) - 1) if keys else ['']
        key = kind, f'{name}#{sum(k == "log" for k, _ in state)}' if kind == 'log' else name
        pairs = words if key in state else defaults.split() + words
        values = state.setdefault(key, dict(zip(keys.split(), parts)))
        values.update(pair.replace('{}', parts[-1]).split('=', 1) for pair in pairs)
        if body or kind == 'file':
            values['reply' if kind == 'guestd' else 'text'] = body.replace('$VERSION', VERSION)


def kernel_lines(state):
    members = [values for (kind, _), values in state.items() if kind == 'member']
    expected = sum(int(values['votes']) for (kind, _), values in state.items() if kind == 'node')
    view = {'uuid': '0123456789abcdef' * 2, 'generation': 5, 'nr_members': len(members),
            'total_votes': sum(int(member['votes']) for member in members),
            'expected_votes': expected, 'quorum': expected // 2 + 1} if members else {}
    for (kind, name), values in state.items():
        if kind in ('file', 'link', 'ip'):
            continue
        values = {**view, **values} if kind == 'cluster' else dict(values)
        if kind == 'log':
            values.setdefault('log_seq', int(name.split('#')[1]) + 1)
            values.setdefault('incarnation', '0' if values['nodeid'] == '0' else
                              f'1{values["nodeid"]}')
        if 'ago' in values:
            values['time_ns'] = (NOW - int(values.pop('ago'))) * 10**9
        if 'errno' in values:
            values['errno'] = getattr(errno, values['errno'])
        yield '\t'.join([kind, *(f'{key}={value}'.replace('\n', ' ').replace('\t', ' ')
                                 for key, value in values.items() if value != '-')]) + '\n'


def write_host(root, stages):
    for directory in 'host', 'dev', 'bin', 'lib', 'run', 'tmp', 'var/lib':
        (root / directory).mkdir(parents=True)
    (root / 'dev/null').touch()
    for path, target in LINKS.items():
        (root / path).symlink_to(target)
    for (kind, name), values in stages[0].items():
        if kind in ('file', 'link'):
            path = root / name.lstrip('/')
            path.parent.mkdir(parents=True, exist_ok=True)
            if kind == 'link':
                path.symlink_to(values['to'])
                continue
            path.write_text(values['text'])
            path.chmod(int(values.get('mode', '700' if values['text'][:2] == '#!' else '600'), 8))
            os.utime(path, (NOW - int(values['ago']),) * 2)
    (root / 'network').write_text(
        'link set lo up\n' + ''.join(f'{name}\n' for kind, name in stages[0] if kind == 'ip'))
    (root / 'state').write_text(''.join(line for stage in stages for line in kernel_lines(stage)))


def filter_output(output, name, *arguments):
    if name == 'grep':
        return ''.join(line for line in output.splitlines(True)
                       if bool(re.search(arguments[-1], line)) != ('-v' in arguments))
    assert name == 'json'
    value = json.loads(output)
    if isinstance(value, list):
        return ''.join(json.dumps({key: item[key] for key in arguments or item if key in item}) +
                       '\n' for item in value)
    return ''.join(f'{key}: {json.dumps(value.get(key))}\n' for key in arguments or value)


def run_command(programs, root, stages, command):
    pipeline = [[]]
    for word in shlex.split(command):
        if word == '|':
            pipeline.append([])
        else:
            pipeline[-1].append(word)
    _, _, *arguments = pipeline[0]
    typed = ''
    if '<<<' in arguments:
        *arguments, _, typed = arguments
    write_host(root, stages)
    program = programs / stages[0]['host', ''].get('program', 'scenario')
    result = subprocess.run(
        ['unshare', '--map-root-user', '--mount', '--net', '--uts', program, root, *arguments],
        input=typed and f'{typed}\n', stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
        env={'PATH': os.defpath, 'TZ': 'UTC0', 'COLUMNS': stages[0]['host', ''].get('columns', '')},
        timeout=60, check=False)
    assert 0 <= result.returncode < 99, f'{command}\n{result.stdout}'
    output = result.stdout.replace(VERSION, '$VERSION')
    for words in pipeline[1:]:
        output = filter_output(output, *words)
    output = re.sub(r' +$', '', output, flags=re.M).strip('\n')
    return (output and f'{output}\n') + (f'[exit {result.returncode}]\n' * bool(result.returncode))


def walk_case(name, state):
    """Apply a case to `state`. Yield each command, its expected output, and its stages."""
    _, base, entries = CASES[name]
    if base:
        list(walk_case(base, state))
    else:
        apply_line(state, 'host', '')
    stages = []
    for head, body in entries:
        if head.startswith('$ '):
            yield head, body, [*stages, state]
            stages = []
        elif head.startswith('after '):
            stages.append(copy.deepcopy(state))
            apply_line(stages[-1], head, body)
        else:
            apply_line(state, head, body)


def update_case(name, outputs):
    path, text, current = CASES[name][0], '', None
    with support.locked(support.BUILD / 'locks' / 'scenarios'):
        for head, body in read_entries(path):
            current = head.split()[1] if head.startswith('case ') else current
            if current == name and head.startswith('$ '):
                body = outputs.pop(0)
            text += f'{head}\n' + re.sub(r'^(?=.)', '\t', body, flags=re.M)
        path.write_text(text)


@pytest.fixture(scope='session')
def programs():
    support.make('tests/unit', 'vcsctl/scenario')
    return support.BUILD / 'unit/vcsctl'


@pytest.mark.parametrize('name', [name for name, (_, _, entries) in CASES.items()
                                  if any(head.startswith('$ ') for head, _ in entries)])
def test_scenario(name, programs, tmp_path):
    results = [(command, expected, run_command(programs, tmp_path / str(index), stages, command))
               for index, (command, expected, stages) in enumerate(walk_case(name, {}))]
    if os.environ.get('UPDATE'):
        update_case(name, [output for _, _, output in results])
        return
    for command, expected, output in results:
        assert output == expected, command
