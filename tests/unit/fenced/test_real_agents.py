# SPDX-License-Identifier: GPL-2.0-only
"""The fence agents of Debian 12 and 13, against mock_devices.py and a real hypervisor."""

import contextlib
import os
import pathlib
import re
import subprocess
import sys
import textwrap

import pytest

import support

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason='the mocks need namespaces')
slow = pytest.mark.slow
HERE = pathlib.Path(__file__).parent

# The binary fence_kdump of Debian 13 does not run on Debian 12, so that of this machine is used.
PACKAGES = {'bookworm': ['fence-agents'], 'trixie': [
    f'fence-agents-{name}' for name in
    ('common apc-snmp azure-arm crosslink drac5 heuristics-ping ipmilan lpar mpath openstack '
     'redfish scsi virsh').split()]}
SECRET = 'Tr0ub4dor'
PDU = '[default]\nagent = /usr/sbin/fence_apc_snmp\noption.ip = 192.0.2.201\nretries = 0\n'
BMC = ('[default]\nagent = /usr/sbin/fence_ipmilan\nretries = 0\noption.username = fence\n'
       'option.password = secret\noption.lanplus = 1\noption.power_wait = 0\n')
SCSI = '[default]\nagent = /usr/sbin/fence_scsi\noption.devices = /dev/null\n'

VIRSH = ('[default]\nagent = /usr/sbin/fence_virsh\nretries = 0\noption.ip = 192.0.2.200\n'
         'option.username = root\noption.identity_file = /root/.ssh/fence\n')

PROGRAMS = {'hmc-ssh': '''#!/bin/sh
PS1='[EXPECT]#' TERM=dumb exec bash --noprofile --norc
''', 'lssyscfg': '''#!/bin/sh
echo "name=node3,state=$(cat $MOCK_STATE/guest-state),"
''', 'chsysstate': '''#!/bin/sh
echo Not Activated >$MOCK_STATE/guest-state
''', 'ping': '#!/bin/sh\necho 10 transmitted, 10 received\n'}


class Devices:
    def __init__(self, state, pid):
        self.state, self._pid, self.env = state, pid, {}

    def reset(self):
        for path in *(self.state / 'off').iterdir(), self.state / 'soft-off':
            path.unlink(missing_ok=True)
        for name in 'switched', 'syslog':
            (self.state / name).write_text('')
        self.write('id', '')

    def write(self, name, text, mode=0o600):
        (self.state / name).write_text(text)
        (self.state / name).chmod(mode)
        return self.state / name

    def _start(self, *command, **env):
        return subprocess.Popen(
            ['nsenter', '-t', str(self._pid), '--net', '--mount', *command], text=True,
            env={'PATH': '/usr/sbin:/usr/bin', 'MOCK_STATE': str(self.state),
                 'PYTHONPYCACHEPREFIX': str(self.state / 'pycache'), **self.env, **env},
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    def _run(self, *command):
        with self._start('timeout', '300', *command) as process:
            output = process.stdout.read()
        return subprocess.CompletedProcess(command, process.returncode, output)

    def _write_conf(self, conf):
        return self.write('fence.conf', conf.replace('/root/.ssh/fence', f'{self.state}/id'))

    def query(self, conf, status, mode='-t'):
        result = self._run(support.BUILD / 'tools/vcs-fenced', mode, '-c', self._write_conf(conf))
        assert result.returncode == status, result.stdout
        return result.stdout

    def fence(self, conf, result, nodeid=3):
        output = self._run(support.BUILD / 'unit/fenced/fence_node',
                           self._write_conf(conf), str(nodeid)).stdout
        assert f'result: {result}:' in output, output
        return output

    def syslog(self):
        self._run('sh', '-c', 'logger -u /dev/log end of log; '
                  'until grep -q "end of log" $MOCK_STATE/syslog; do sleep 0.02; done')
        return (self.state / 'syslog').read_text()

    def switched(self):
        return (self.state / 'switched').read_text().splitlines()


class Hypervisor(Devices):
    """See hypervisor.sh."""

    def shell(self, script):
        result = self._run('sh', '-ec', script)
        assert not result.returncode, result.stdout
        return result.stdout.strip()

    @contextlib.contextmanager
    def _daemon(self, command, ready):
        with self._start('sh', '-c', f'exec {command} >>/run/log 2>&1',
                         LIBVIRT_DRIVER_DIR='/run/no-drivers') as daemon:
            try:
                self.shell(f'for _ in $(seq 300); do {ready} && exit; sleep 0.1; done; '
                           'cat /run/log; exit 1')
                yield
            finally:
                daemon.kill()

    @contextlib.contextmanager
    def running(self):
        self.shell(str(HERE / 'hypervisor.sh'))
        define = ''.join(f'define /run/vm-node{n}.xml; ' for n in (1, 2, 3, 4))
        with (self._daemon('/usr/sbin/sshd -D -e', '[ -e /run/sshd.pid ]'),
              self._daemon('libvirtd', '[ -e /run/libvirt/libvirt-sock ]'),
              self._daemon(f'virsh "{define} start vm(4); event --loop --event lifecycle"',
                           'grep -q "vm(4). started" /run/log')):
            yield self

    def reset(self):
        self.env = {}
        # virsh continues after an error, and exits with the status of the last command.
        self.shell('virsh "destroy vm-node3; start vm-node1; start vm-node2; start vm-node3"')
        self._ids = self._read_ids()

    def _read_ids(self):
        return {name: number for number, name in
                re.findall(r'^ (\S+) +(vm\S+)', self.shell('virsh list --all'), re.M)}

    def switched(self):
        """A guest gets a new ID whenever it starts, and has the ID "-" while it is off."""
        return [f'{name} {state}' for name, number in self._read_ids().items()
                if number != self._ids[name]
                for state in (['off'] if number == '-' else ['off', 'on'])]


@pytest.fixture(scope='module', params=['bookworm', pytest.param('trixie', marks=slow)])
def layers(request, tools, tmp_path_factory):
    """Return the directories that make up /usr for the agents of one Debian release."""
    support.make('tests/unit', support.BUILD / 'unit/fenced/fence_node')
    agents = tmp_path_factory.mktemp('agents')
    for name in PACKAGES[request.param]:
        for package in support.run(support.SCRIPTS / 'suite-package', request.param, name).split():
            support.run('dpkg-deb', '-x', package, agents)
    (agents / 'usr/bin').mkdir(exist_ok=True)
    root = support.run(support.SCRIPTS / 'guest-root', 'fence').strip()
    # Without a cipher suite, each ipmitool waits 10 s for a list that ipmi_sim does not send.
    ipmitool = f'#!/bin/sh\nexec {root}/usr/bin/ipmitool -C 3 "$@"\n'
    for name, text in (PROGRAMS | {'ipmitool': ipmitool}).items():
        (agents / 'usr/bin' / name).write_text(text)
        (agents / 'usr/bin' / name).chmod(0o755)
    return [agents / 'usr', '/usr', f'{root}/usr']


@contextlib.contextmanager
def start_mocks(state, layers):
    with subprocess.Popen(
            ['unshare', '--net', '--mount', '--pid', '--fork', '--kill-child', sys.executable,
             HERE / 'mock_devices.py', state, *layers],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as mocks:
        assert mocks.stdout.readline() == 'ready\n'
        yield state, mocks.pid


@pytest.fixture(scope='module')
def namespace(layers, tmp_path_factory):
    with start_mocks(tmp_path_factory.mktemp('devices'), layers) as mocks:
        yield Devices(*mocks)


@pytest.fixture(scope='module')
def hypervisor_namespace(layers, tmp_path_factory):
    root = support.run(support.SCRIPTS / 'guest-root', 'hypervisor')
    # Some packages of Debian 12 install their libraries in /lib, and layers must not overlap.
    libs = tmp_path_factory.mktemp('libs')
    if os.path.isdir(f'{root}/lib'):
        support.run('cp', '-a', f'{root}/lib', libs)
    with (start_mocks(tmp_path_factory.mktemp('host'), [*layers, f'{root}/usr', libs]) as mocks,
          Hypervisor(*mocks).running() as host):
        yield host


@pytest.fixture
def hypervisor(hypervisor_namespace):
    hypervisor_namespace.reset()
    return hypervisor_namespace


@pytest.fixture
def devices(namespace):
    namespace.reset()
    return namespace


def test_each_outlet_of_a_plug_list_is_off_before_any_is_on(devices):
    devices.fence(PDU + 'action = reboot\n[node 3]\nplug = 7, 8\n', 'power')
    assert devices.switched() == [f'192.0.2.201:{outlet} {state}'
                                  for state in ('off', 'on') for outlet in (7, 8)]


def test_outlet_that_does_not_exist_is_no_fence(devices):
    conf = PDU + '[node 3]\nplug = 17\n'
    assert 'has no plug "17"' in devices.query(conf, 1)
    assert 'has no plug "17"' in devices.fence(conf, 'none')
    devices.write('off/192.0.2.201:7', '')
    devices.fence(PDU + '[node 3]\nplug = 7\n', 'power')


@slow
def test_outlet_of_a_chain_is_looked_up(devices):
    assert 'has no plug "1:17"' in devices.fence(PDU + '[node 3]\nplug = 1:17\n', 'none')
    devices.write('off/192.0.2.201:7', '')
    devices.fence(PDU + '[node 3]\nplug = 1:7\n', 'power')


def pdu_without_list(devices, reply):
    agent = devices.write('no-list', '#!/bin/sh\nPATH=/usr/sbin:/usr/bin\n'
                          f'case $(head -1 /proc/self/fd/0) in {reply} ;; esac\n'
                          'exec fence_apc_snmp\n', 0o700)
    return PDU.replace('/usr/sbin/fence_apc_snmp', str(agent))


@slow
@pytest.mark.parametrize('status', [1, 0])
def test_without_a_list_only_an_outlet_that_was_on_counts(devices, status):
    conf = pdu_without_list(devices, f'*=list) exit {status}')
    devices.fence(conf + '[node 3]\nplug = 17\n', 'none')
    devices.fence(conf + '[node 3]\nplug = 7\n', 'power')


@slow
def test_retry_needs_no_list_for_an_outlet_that_it_has_switched_off(devices):
    conf = pdu_without_list(
        devices, f'*=list) exit 1 ;; *=status) mkdir {devices.state}/failed-once && exit 1')
    assert 'Already OFF' in devices.fence(
        conf + '[node 3]\nplug = 7\nretries = 1\nretry_delay = 0\n', 'power')


@slow
def test_option_of_another_agent_is_not_inherited(devices):
    devices.fence(BMC + '[node 3]\nagent = /usr/sbin/fence_apc_snmp\noption.ip = 192.0.2.201\n'
                  'plug = 7\n', 'power')
    assert devices.switched() == ['192.0.2.201:7 off']


@slow
@pytest.mark.parametrize('agent, shared, own, message', [
    ('drac5', '', 'option.ip = 192.0.2.103', ''),
    ('drac5', 'option.ip = 192.0.2.103', '', 'one host for all nodes'),
    ('openstack', '', 'option.uuid = 3', ''),
    ('openstack', '', '', 'needs a plug'),
    ('openstack', 'option.uuid = 1', 'plug = 3', 'ignores the plug'),
    ('ipmilan', 'option.ip = 192.0.2.101', 'option.login_timeout = 10', 'one host for all nodes'),
    ('mpath', 'type = storage', 'option.key = a3', 'multipathd, which can undo a fence'),
    ('crosslink', '', 'plug = node3\noption.crosscableip = 192.0.2.77', 'does not answer a ping'),
])
def test_device_needs_to_identify_and_stop_its_node(devices, agent, shared, own, message):
    conf = f'[default]\nagent = /usr/sbin/fence_{agent}\n{shared}\n[node 3]\n{own}\n'
    assert message in devices.query(conf, int(bool(message)), '--validate')


@slow
@pytest.mark.parametrize('account, terminal', [
    ('option.username = root', None), ('option.username = root', 'xterm'),
    ('option.username = dash', None), ('option.username = dash', 'vt100'),
    ('option.username = admin\noption.use_sudo = 1', None)])
def test_guest_is_rebooted(hypervisor, account, terminal):
    """vcs-fenced has no terminal type, whereas vcsctl passes on that of the administrator."""
    hypervisor.env = {'TERM': terminal} if terminal else {}
    hypervisor.fence(VIRSH + f'[node 3]\nplug = vm-node3\naction = reboot\n{account}\n', 'power')
    assert hypervisor.switched() == ['vm-node3 off', 'vm-node3 on']


@slow
def test_hypervisor_replies_in_german(hypervisor):
    """Otherwise, the other tests would not show that a translation is harmless."""
    assert 'laufend' in hypervisor.shell(
        'ssh -o StrictHostKeyChecking=accept-new -i $MOCK_STATE/id 192.0.2.200 '
        'virsh domstate vm-node3')


@slow
def test_guest_is_destroyed_by_uuid_after_a_login_with_a_password(hypervisor):
    hypervisor.fence(VIRSH.replace('identity_file = /root/.ssh/fence', 'password = secret') +
                     '[node 3]\nplug = 33333333-3333-3333-3333-333333333333\n', 'power')
    assert hypervisor.switched() == ['vm-node3 off']


@slow
@pytest.mark.parametrize('command, status, message', [
    ('suspend', 'on', 'Powered OFF'), ('destroy', 'OFF', 'Already OFF')])
def test_paused_or_stopped_guest_is_fenced(hypervisor, command, status, message):
    conf = VIRSH + '[node 3]\nplug = vm-node3\n'
    hypervisor.shell(f'virsh {command} vm-node3')
    assert f'the node is {status}' in hypervisor.query(conf, 0)
    assert message in hypervisor.fence(conf, 'power')
    assert hypervisor.switched() == ['vm-node3 off']


@slow
@pytest.mark.parametrize('guest', ['in-shutdown', 'crashed', 'pmsuspended'])
def test_guest_in_any_state_but_shut_off_is_not_off(hypervisor, guest):
    assert 'Timed out waiting to power OFF' in hypervisor.fence(
        VIRSH + f'[node 3]\nplug = {guest}\noption.ip = 192.0.2.199\noption.power_timeout = 2\n',
        'none')


@slow
@pytest.mark.parametrize('settings', [
    'plug = vm-typo', 'plug = vm-typo\noption.missing_as_off = 1',
    'plug = vm-node3\noption.username = nosudo\noption.use_sudo = 1'])
def test_unknown_guest_or_refusal_by_sudo_is_no_fence(hypervisor, settings):
    assert re.search('existing name|has no plug',
                     hypervisor.query(VIRSH + f'[node 3]\n{settings}\n', 1))
    hypervisor.fence(VIRSH + f'[node 3]\n{settings}\n', 'none')
    assert not hypervisor.switched()


@slow
def test_stopped_guest_is_fenced_with_missing_as_off(hypervisor):
    hypervisor.shell('virsh destroy vm-node3')
    hypervisor.fence(VIRSH + 'option.missing_as_off = 1\n[node 3]\nplug = vm-node3\n', 'power')


@slow
def test_name_that_the_shell_would_interpret_is_refused(hypervisor):
    assert 'UUID' in hypervisor.fence(VIRSH + '[node 3]\nplug = vm(4)\n', 'none')


@slow
def test_number_that_virsh_would_take_for_an_id_is_refused(hypervisor):
    number = hypervisor.shell('virsh domid vm-node3')
    output = hypervisor.fence(VIRSH + f'[node 3]\nplug = {number}\n', 'none')
    assert not hypervisor.switched()
    assert 'UUID' in output


@slow
def test_prompt_in_the_login_banner_is_no_fence(hypervisor):
    """An early match of the prompt makes the agent miss each reply: fence-agents, report 307."""
    ssh = hypervisor.write('ssh', '#!/bin/sh\necho "[EXPECT]#"\n'
                           'exec ssh -o StrictHostKeyChecking=accept-new "$@"\n', 0o700)
    assert 'Already OFF' in hypervisor.fence(
        VIRSH + f'option.ssh_path = {ssh}\n[node 3]\nplug = vm-node3\n', 'none')


@slow
def test_node_that_is_already_off_is_rebooted_despite_method_cycle(devices):
    """A BMC refuses to cycle the power of such a node: fence-agents, report 596."""
    devices.write('off/192.0.2.103', '')
    devices.fence(BMC + 'action = reboot\noption.method = cycle\n[node 3]\n'
                  'option.ip = 192.0.2.103\n', 'power')
    assert devices.switched() == ['192.0.2.103 on']


@slow
@pytest.mark.parametrize('state, result, message', [
    ('Migrating - Running', 'none', 'switched nothing'), ('Running', 'power', 'Powered OFF')])
def test_partition_counts_only_if_the_agent_has_stopped_it(devices, state, result, message):
    devices.write('guest-state', state + '\n')
    assert message in devices.fence(
        VIRSH.replace('fence_virsh', 'fence_lpar') + 'option.managed = frame\n'
        'option.ssh_path = /usr/bin/hmc-ssh\n'
        'option.command_prompt = EXPECT]#\n[node 3]\nplug = node3\n', result)


def test_plug_is_not_guessed(devices):
    assert 'needs a plug' in devices.fence(PDU + '[node 3]\n', 'none')
    assert not devices.switched()


def test_second_device_with_the_same_agent_is_checked_too(devices):
    conf = ''.join(f'[device {name}]\nagent = /usr/sbin/fence_apc_snmp\n'
                   f'option.ip = 192.0.2.{host}\n' for name, host in (('a', 201), ('b', 202)))
    assert 'needs a plug' in devices.fence(
        conf + '[node 3]\nretries = 0\nlevel = a b\na.plug = 7\n', 'none')
    assert not devices.switched()


def test_address_of_the_node_overrides_an_inherited_alias(devices):
    devices.fence(BMC + 'option.ipaddr = 192.0.2.101\n[node 3]\noption.ip = 192.0.2.103\n', 'power')
    assert devices.switched() == ['192.0.2.103 off']


@pytest.mark.parametrize('conf, message', [
    (PDU + 'option.pcmk_host_map = node3:7\n[node 3]\nplug = 7\n', "Pacemaker's pcmk_host_map"),
    (PDU + '[node 3]\nplug = 7\noption.swich = 2\n', 'has no option "swich"'),
    (PDU + '[node 3]\nplug = 7,\n', 'empty entry'),
    (BMC + '[node 3]\noption.ip = 192.0.2.103\noption.ipaddr = 192.0.2.101\n', 'the same option'),
    (BMC + 'option.ip = 192.0.2.101\n[node 3]\n', 'one host for all nodes'),
    (BMC + 'option.ip = 192.0.2.101\n[node 3]\nplug = 3\n', 'ignores the plug'),
    (BMC + '[node 3]\noption.ip = 192.0.2.103\noption.use_sudo = maybe\n', 'expects 0 or 1'),
    ('[node 3]\nagent = /usr/sbin/fence_sbd\nplug = node3\noption.devices = /dev/null\n',
     'no sbd daemon'),
    ('[node 3]\nagent = /usr/sbin/fence_heuristics_ping\noption.ping_targets = 127.0.0.1\n',
     'a heuristic fences nothing'),
    (SCSI + 'type = power\n[node 3]\noption.key = a3\n', 'set type = storage'),
    (SCSI + 'type = storage\n[node 3]\noption.key = a3\n', 'needs option.aptpl'),
    (SCSI + 'type = storage\noption.aptpl = 1\n[node 3]\n', 'needs option.key'),
], ids=lambda value: '' if '\n' in value else value)
def test_device_that_might_not_fence_its_node_is_refused(devices, conf, message):
    assert message in devices.query(conf, 1)
    assert message in devices.fence(conf + 'retry_delay = 0\n', 'none')
    assert not devices.switched()


def test_heuristic_does_not_make_a_storage_level_a_power_level(devices):
    agent = devices.write('switch', '#!/bin/sh\n', 0o700)
    devices.fence('[device ping]\nagent = /usr/sbin/fence_heuristics_ping\n'
                  f'option.ping_targets = 127.0.0.1\n[device disk]\nagent = {agent}\n'
                  'type = storage\n[node 3]\nlevel = ping disk\n', 'storage')


def test_off_is_confirmed_by_a_separate_status_query(devices):
    agent = devices.write('liar', '#!/bin/sh\ngrep -q ^action=off /proc/self/fd/0 || '
                          'exec fence_apc_snmp\n', 0o700)
    conf = PDU.replace('/usr/sbin/fence_apc_snmp', str(agent)) + '[node 3]\nplug = 7\n'
    assert 'is still on' in devices.fence(conf, 'none')


def test_agent_that_crashes_is_not_taken_for_one_without_metadata(devices):
    agent = devices.write('short-of-memory', '#!/bin/sh\ngrep -q ^action=metadata /proc/self/fd/0 '
                          '&& exec python3 -c "raise MemoryError"\nexec fence_apc_snmp\n', 0o700)
    devices.fence(PDU.replace('/usr/sbin/fence_apc_snmp', str(agent)) + '[node 3]\n', 'none')
    assert not devices.switched()


@pytest.mark.parametrize('fault', ['option.snmpwalk_path = /nonexistent',
                                   'option.snmpwalk_path = /bin/false\noption.verbose = 1'])
@pytest.mark.parametrize('from_script', [False, True])
def test_password_reaches_no_log(devices, fault, from_script):
    script = devices.write('password', f'#!/bin/sh\necho {SECRET}\n', 0o700)
    password = f'password_script = {script}' if from_script else f'password = {SECRET}'
    output = devices.fence(PDU + 'option.snmp_version = 3\noption.username = fence\n'
                           f'option.{password}\n{fault}\n'
                           '[node 3]\nplug = 7\nretries = 1\nretry_delay = 0\n', 'none')
    syslog = devices.syslog()
    assert 'attempt 2' in output and 'attempt 1' in syslog and SECRET not in syslog + output


def test_agent_removes_one_pair_of_double_quotes(devices):
    """vcs-fence.conf(5) describes this. A password must be redacted in either form."""
    snmpwalk = devices.write('snmpwalk', '#!/bin/sh\nwhile [ "$1" != -A ]; do shift; done\n'
                             f'echo "$2" >{devices.state}/received\n'
                             'echo "Error $2"; exit 1\n', 0o700)
    for written, received in (f'"{SECRET}"', SECRET), (f'""{SECRET}""', f'"{SECRET}"'):
        output = devices.fence(
            PDU + f'option.snmp_version = 3\noption.snmpwalk_path = {snmpwalk}\n'
            f'option.password (literal) = {written}\n[node 3]\nplug = 7\n', 'none')
        assert (devices.state / 'received').read_text() == received + '\n'
        assert 'Error' in output and SECRET not in output


def test_default_timeout_outlasts_the_agents_own(devices):
    output = devices.fence('[node 3]\nagent = /usr/sbin/fence_azure_arm\nretries = 0\n', 'none')
    # Three runs, each of which may poll for the agent's default power_timeout of 150 s.
    assert int(re.search(r'longest attempt: (\d+)', output)[1]) > 3 * 150


@slow
def test_bmc_that_only_presses_the_power_button_is_no_fence(devices):
    devices.write('soft-off', '')
    assert 'Timed out waiting to power OFF' in devices.fence(
        BMC + '[node 3]\noption.ip = 192.0.2.103\noption.power_timeout = 4\n', 'none')
    assert devices.switched() == ['192.0.2.103 off']


@slow
def test_redfish(devices):
    devices.fence('[node 3]\nagent = /usr/sbin/fence_redfish\naction = reboot\n'
                  'option.ip = 192.0.2.103\noption.login = fence\noption.passwd = secret\n'
                  'option.ssl-insecure = 1\n', 'power')
    assert devices.switched() == ['192.0.2.103 off', '192.0.2.103 on']


@slow
@pytest.mark.parametrize('level', ['here there', 'there here'])
def test_level_of_hypervisors_finds_the_guest_on_either(hypervisor, level):
    conf = ''.join(f'[device {name}]\nagent = /usr/sbin/fence_virsh\noption.ip = {address}\n'
                   'option.username = root\noption.identity_file = /root/.ssh/fence\n'
                   'option.missing_as_off = 1\noption.power_timeout = 2\noption.retry_on = 0\n'
                   for name, address in (('here', '192.0.2.200'), ('there', '192.0.2.199')))
    conf += (f'[node 3]\naction = reboot\nlevel = {level}\n'
             'here.plug = vm-node3\nthere.plug = vm-node3\n')
    assert hypervisor.query(conf, 0).count('ok, the node is on') == 2
    assert 'has no plug' in hypervisor.query(conf.replace('vm-node3', 'vm-typo'), 1)
    hypervisor.fence(conf, 'power')
    assert hypervisor.switched() == ['vm-node3 off', 'vm-node3 on']


def manual_examples():
    """Yield each block of the manual that assigns a fence agent to a node."""
    yield pytest.param((support.TOP / 'packaging/fence.conf.example').read_text(), id='template')
    for page in sorted((support.TOP / 'Documentation').rglob('*.rst')):
        blocks = re.finditer(r'^([ \t]+)\[(?:default|device \S+)\]\n(?:\1.*\n|\n)+',
                             page.read_text(), re.M)
        for number, block in enumerate(blocks):
            if 'agent = /usr/sbin/' in block[0] and '[node ' in block[0]:
                yield pytest.param(textwrap.dedent(block[0]), id=f'{page.stem}-{number}')


@slow
@pytest.mark.parametrize('conf', manual_examples())
def test_example_in_the_manual(namespace, hypervisor_namespace, conf):
    devices = hypervisor_namespace if 'fence_virsh' in conf else namespace
    devices.reset()
    if 'type = storage' in conf:
        # The disks are examined only once the settings are accepted; see also test_fence_scsi.py.
        assert 'is not a block device' in devices.query(conf, 1)
        return
    devices.query(conf, 0)
    assert not devices.switched()
    devices.fence(conf, 'power', re.search(r'\[node (\d)', conf)[1])
    states = [line.split()[1] for line in devices.switched()]
    assert states in (['off', 'on'], ['off', 'off', 'on', 'on'])
