# SPDX-License-Identifier: GPL-2.0-only
"""Tests of the lab itself: injected faults take effect, and kernel errors are detected."""

import contextlib
import signal
import subprocess
import types

import pytest

import support
from checker.answers import Answers
from lab import agent, nbdlog
from lab.errors import CheckFailed, TimedOut
from lab.loop import Loop

pytestmark = [pytest.mark.lab(providers=[]), pytest.mark.also(release=['realtime'])]

# Exit status of "timeout": that of busybox, or that of coreutils.
TIMED_OUT = (143, 124)


def can_ping(lab, sender, receiver):
    return not lab.hosts[sender].try_run(f'exec ping -c 1 -W 1 node{receiver}')[0]


def write_block(host, block, text):
    return host.start(f'echo {text} | dd of=/dev/shared bs=4096 seek={block} '
                      'conv=sync,notrunc,fsync')


def run_fence_agent(host, action, plug, seconds=60):
    """Run the fence agent, and return (exit status, output)."""
    return host.try_run(f'printf "action={action}\\nplug={plug}\\n" | timeout {seconds} fence_lab')


def last_matching_log_seq(lab, condition):
    return max(record.seq for record in lab.disk.records() if condition(record))


def test_injected_network_faults_take_effect(lab):
    network = lab.network
    for sender in lab.nodeids:
        for receiver in lab.nodeids:
            assert can_ping(lab, sender, receiver)

    network.partition([1], [2, 3])
    assert not can_ping(lab, 1, 2) and not can_ping(lab, 3, 1)
    assert can_ping(lab, 2, 3)
    network.heal()
    assert can_ping(lab, 1, 2)

    # With a one-way cut, the ping reaches node 2, but the reply is lost.
    network.cut(2, 1)
    passed, _ = network.count(1, 2)
    assert not can_ping(lab, 1, 2)
    assert network.count(1, 2)[0] > passed
    network.heal()

    def connection_is_refused(port):
        return 'refused' in lab.hosts[1].try_run(f'exec nc -w 2 node2 {port}')[1]
    assert connection_is_refused(7)
    network.block_port(7, (2, 1))
    assert not connection_is_refused(7) and connection_is_refused(8)
    network.heal()
    assert connection_is_refused(7)

    network.disconnect(3, 78)
    assert can_ping(lab, 1, 3)
    network.disconnect(3, 77)
    assert not can_ping(lab, 1, 3) and not can_ping(lab, 3, 2)
    network.heal()

    lab.hosts[3].run('exec ip link set eth0 down')
    assert not can_ping(lab, 1, 3)
    lab.hosts[3].run('exec ip link set eth0 up')
    lab.poll(lambda: can_ping(lab, 1, 3), what='the link to work again')

    before = network.count(2, 3)
    network.set_loss({(2, 3): 0.25})
    lab.hosts[2].try_run('exec ping -q -c 400 -i 0.002 -W 1 10.77.0.255')
    passed, dropped = (new - old for new, old in zip(network.count(2, 3), before))
    assert passed + dropped >= 400 and 50 < dropped < 150


@pytest.mark.also(release=['realtime', 'qemu'])
def test_disk_is_shared_and_logged(lab):
    one, two, three = lab.hosts.values()
    write_block(one, 0, 'first').result()
    write_block(two, 1, 'second').result()
    records = lab.disk.records()
    writes = [record for record in records if record.type == nbdlog.WRITE]
    assert [(write.guest, write.offset, write.data.rstrip(b'\n\0')) for write in writes] == [
        (1, 0, b'first'), (2, 4096, b'second')]
    for write in writes:
        assert any(record.type == nbdlog.FLUSH and record.guest == write.guest
                   and record.seq > write.seq for record in records)
    assert lab.disk.read(4096, 6) == b'second'
    assert three.run('head -c 5 /dev/shared') == 'first'
    answers = Answers(lab.disk.records())
    assert answers.reads and not answers.faults, answers.report()

    two.allow('I/O error')
    lab.disk.block(2)
    assert write_block(two, 6, 'blocked').wait() != 0
    lab.disk.unblock(2)
    assert write_block(two, 6, 'allowed').wait() == 0
    assert any(record.type == nbdlog.REFUSED for record in lab.disk.records())

    # The hosts' random numbers must differ, although QEMU restores all hosts from one snapshot.
    assert len(set(lab.run_on_all('head -c 16 /dev/urandom | xxd -p').values())) == 3


@pytest.mark.lab(hosts=2)
def test_power_switch_behaves_as_each_mode_specifies(lab):
    one, two = lab.hosts.values()
    lab.power.set_mode('failing', target=2)
    status, output = run_fence_agent(one, 'off', 2)
    assert status == 1 and 'broken' in output
    lab.power.set_mode('crash', target=2)
    assert run_fence_agent(one, 'off', 2)[0] == 128 + signal.SIGSEGV
    lab.power.set_mode('garbage', target=2)
    assert run_fence_agent(one, 'off', 2)[0] == 77
    lab.power.set_mode('hanging', target=2)
    assert run_fence_agent(one, 'off', 2, seconds=1)[0] in TIMED_OUT
    assert run_fence_agent(one, 'off', 9)[0] == 1

    def off_mark_seq():
        return last_matching_log_seq(lab, lambda record: record.text == 'off 2 by 1')

    lab.power.set_mode('lying', target=2)
    assert run_fence_agent(one, 'off', 2)[0] == 0
    assert two.state == 'up'
    write_block(two, 0, 'ghost').result()
    assert last_matching_log_seq(
        lab, lambda record: (record.type, record.guest) == (nbdlog.WRITE, 2)) > off_mark_seq()

    lab.power.set_mode('normal')
    assert run_fence_agent(one, 'off', 2)[0] == 0
    assert two.state == 'off'
    assert run_fence_agent(one, 'status', 'node2')[0] == 2
    last = [record for record in lab.disk.records() if record.guest == 2][-1]
    marks = [record.seq for record in lab.disk.records() if record.text == 'off 2 by 1']
    assert last.type == nbdlog.CLOSE and last.seq < marks[1]
    assert run_fence_agent(one, 'on', 2)[0] == 0
    two.wait_up()
    assert can_ping(lab, 1, 2)


def test_delayed_write_reaches_the_disk_before_the_fence_completes(lab):
    one, two, three = lab.hosts.values()
    lab.disk.hold(2)
    job = write_block(two, 4, 'delayed')
    lab.poll(lambda: lab.disk.held_writes(2), what='a write in flight')
    lab.sleep(1)
    assert job.running and lab.disk.read(4 * 4096, 7) == bytes(7)
    lab.disk.release(2)
    job.result()
    assert sum(record.data.startswith(b'delayed') for record in lab.disk.records()) == 1

    lab.disk.hold(3)
    write_block(three, 5, 'late')
    lab.poll(lambda: lab.disk.held_writes(3), what='a write in flight')
    assert run_fence_agent(one, 'off', 3, seconds=2)[0] in TIMED_OUT
    lab.wait_for('off 3 requested', source='power')
    # While the write is delayed, a status query must not report the node as off either.
    assert run_fence_agent(two, 'status', 3)[0] == 0
    lab.disk.release(3)
    lab.wait_for('off 3 replied ok', source='power')
    assert last_matching_log_seq(lab, lambda record: record.data.startswith(b'late')) < \
        last_matching_log_seq(lab, lambda record: record.text == 'off 3 by 1')

    # The late "ok" is the reply to the fence agent that timed out. The next agent must not receive
    # that reply.
    lab.power.set_mode('failing', target=3)
    assert run_fence_agent(one, 'off', 3)[0] == 1


@pytest.mark.lab(hosts=2)
def test_paused_host_does_not_respond_and_its_later_events_have_correct_times(lab):
    host = lab.hosts[2]
    # The kernel log of User-mode Linux has a resolution of one tick, 4 ms.
    error = 0.005 if lab.mode == 'realtime' else 0.001

    def clock_lag():
        uptime = float(host.read('/proc/uptime').split()[0])
        return lab.now() - uptime

    for clock_runs in [True] if lab.mode == 'realtime' else [False, True]:
        lag = clock_lag()
        host.pause(clock_runs)
        assert not can_ping(lab, 1, 2)
        lab.sleep(1)
        host.resume()
        assert can_ping(lab, 1, 2)
        assert (clock_lag() - lag < 1) == clock_runs

        since, before = lab.cursor(), lab.now()
        host.run('echo tick >/dev/kmsg')
        after = lab.now()
        assert before - error < lab.wait_for('^tick$', since=since).time < after + error


@pytest.mark.lab(hosts=1)
def test_commands_run_and_their_output_becomes_events(lab):
    host = lab.hosts[1]
    job = host.spawn('mkfifo /run/go; echo one; cat /run/go &', 'echo')
    lab.wait_for('^one$', source='echo')
    assert job.wait() == 0
    host.run('echo two >/run/go')
    lab.wait_for('^two$', source='echo')

    # Send more input than a tty can buffer, both in one command and in several at once.
    jobs = [host.start(f': {"x" * size}; echo {size}') for size in (10000, 2000, 2000, 2000)]
    assert [job.result() for job in jobs] == ['10000', '2000', '2000', '2000']
    assert host.run('echo responsive') == 'responsive'

    job = host.spawn('while :; do echo beat; sleep 0.1; done', 'beat')
    lab.wait_for('beat', 1, 'beat', count=2)
    job.kill()
    assert job.wait() == 128 + signal.SIGKILL
    with pytest.raises(TimedOut, match='never logged'):
        lab.wait_for('never logged', timeout=0.2)


@pytest.mark.lab(hosts=1)
def test_warning_or_crash_of_a_kernel_fails_the_test(lab):
    host = lab.hosts[1]
    host.start('echo "BUG: only a test" >/dev/kmsg')
    with pytest.raises(CheckFailed, match='only a test'):
        lab.wait_for('never logged', timeout=5)
    host.allow('only a test')
    host.run('echo "BUG: only a test, again" >/dev/kmsg')
    lab.wait_for('a test, again', source='kernel')
    lab.check_kernel_logs()

    host.allow('Kernel panic|sysrq')
    host.start('echo c >/proc/sysrq-trigger')
    with pytest.raises(CheckFailed, match='went down by itself'):
        lab.wait_for('never logged', timeout=20)
    host.wait_exit()
    lab.boot()
    host.expect_exit()
    host.start('reboot -f')
    host.wait_exit()


@pytest.mark.lab(hosts=1, persistent=True)
def test_persistent_files_survive_a_power_failure(lab):
    host = lab.hosts[1]
    host.run('for d in /etc/vcs /var/lib /root; do echo $d >$d/file; done; exec sync')
    host.kill()
    lab.boot()
    assert host.read('/etc/vcs/file') == '/etc/vcs'
    assert host.read('/var/lib/file') == '/var/lib'
    assert host.try_run('[ -e /root/file ]')[0] == 1


def test_agent_connection_skips_a_partial_message_from_a_restored_host():
    host = types.SimpleNamespace(name='node1', AGENT_WINDOW=4096, wake=lambda: None)
    lab_end, host_end = agent.create_socket_pair()
    with lab_end, host_end, contextlib.closing(Loop()) as loop:
        job = agent.Agent(host, loop, lab_end).submit('now')
        host_end.sendall(f'the body of a message\nexit {job.number} 5 0\n'.encode())
        assert job.wait() == 0


def test_guest_disk_is_not_rebuilt_after_waiting_for_another_build(tmp_path):
    """A rebuild would corrupt the disks of running hosts, which use the image as backing file."""
    image = tmp_path / 'image'
    with support.locked(tmp_path / 'image.lock'):
        # debootstrap is not in this PATH, so an attempt to build the image would fail at once.
        script = subprocess.Popen([support.SCRIPTS / 'guest-disk', 'none', image], text=True,
                                  stderr=subprocess.PIPE, env={'PATH': '/usr/bin:/bin'})
        message = script.stderr.readline()
        image.touch()
    message += script.communicate()[1]
    assert script.returncode == 0, message
