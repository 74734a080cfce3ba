# SPDX-License-Identifier: GPL-2.0-only
"""Hosts with GFS2 on a SAN and no power switch, in virtual time. The target's log is the judge."""

import contextlib
import random

from vmlib.errors import TestFailure
from lab import Lab
from san import CLUSTER_NET, NAME, PATHS, San, wwid
from soak import Soak

# Seconds.
WRITES_AFTER_VIEW = 1
OFF_AFTER_CUT = 10
FIFTY_DISKS = 0.2
WATCHDOG = 7
RESET = 8.5			# of a host that hangs, at the latest
FRAME = 0.0001			# on its way
OUTAGE = 90
PATH_DIES = 16			# iSCSI has given it up by then

OFFLINE = 'for path in /sys/class/scsi_disk/{}; do echo offline >$path/device/state; done'
TRUST_LIO = 'echo {} >/sys/module/vcs_reserve/parameters/trust_lio'


def expect(condition, text):
    if not condition:
        raise TestFailure(text)


@contextlib.contextmanager
def network(hosts=3, virtual=True, **disks):
    with Lab(hosts, 200, virtual=virtual, more=1) as lab:
        yield lab, San(lab, **disks)
        lab.check()


def cut_of(victim):
    return f'fence-settled {victim} cut off'


def off_of(victim):
    return f'fence-settled {victim} it can no longer write'


def expect_silence(san, victim, since):
    """No write of it has landed after the target's last answer, and no node went on before."""
    preempted = san.preempted(victim, since)
    expect(len(preempted) == san.count, f'{len(preempted)} of {san.count} disks were preempted')
    cut = san.decided(min(set(san.lab.hosts()) - {victim}), cut_of(victim), since)
    expect(cut and cut >= max(preempted), f'node {victim} was called cut before the target said so')
    late = san.landed(victim, max(preempted))
    expect(not late, f'{len(late)} writes of node {victim} have landed after its fence')
    return cut


def expect_off(san, reader, victim, cut, since):
    off = san.await_decided(reader, off_of(victim), since)
    expect(RESET < off - cut <= OFF_AFTER_CUT, f'off {off - cut:.2f} s after the cut')
    return off


class Faults:
    """Random rounds. In each one host is lost while it writes, and comes back."""

    def __init__(self, lab, san, seed):
        self.lab, self.san = lab, san
        self.rng = random.Random(seed)
        self.soak = Soak(lab, seed, san, pause_ms=500, lines=2000)

    def is_cut_off(self, victim):
        self.lab.drop(victim, CLUSTER_NET)

    def is_cut_off_from_all(self, victim):
        self.lab.drop(victim, CLUSTER_NET, *PATHS)

    def hangs(self, victim):
        """softdog hangs, too: the lab resets it, as hardware would."""
        self.lab.freeze(victim)
        self.lab.sleep(WATCHDOG)
        self.lab.end(victim)

    def is_stopped_for_a_minute(self, victim):
        self.lab.freeze(victim)
        self.lab.sleep(60)
        self.lab.thaw(victim)

    def loses_its_paths(self, victim):
        self.lab.drop(victim, self.rng.choice(PATHS))
        self.lab.sleep(PATH_DIES)
        self.san.await_lines(self.lab.numbers, len(self.lab.said))
        self.lab.drop(victim, *PATHS)

    KINDS = is_cut_off, hangs, is_stopped_for_a_minute, loses_its_paths, is_cut_off_from_all

    def round(self, kind):
        """Seconds from the view to the last first write, and from the cut to "off"."""
        lab, san = self.lab, self.san
        victim = self.rng.choice(lab.numbers)
        survivors = sorted(set(lab.numbers) - {victim})
        san.scribble(victim)
        lab.sleep(self.rng.uniform(0.1, 1.1))
        since = lab.now() - 0.1
        lab.doom(victim)
        kind(self, victim)
        ended = lab.await_end(victim, 60)
        san.await_decided(survivors[0], off_of(victim), since)
        cut = expect_silence(san, victim, since)
        off = expect_off(san, survivors[0], victim, cut, since)
        expect(san.landed(victim, since), 'the target has seen no write of the victim at all')
        view = san.decided(survivors[0], f'member-failed {victim}', since)
        written = san.await_lines_after(survivors, max(view, cut)) - view
        expect(written <= WRITES_AFTER_VIEW, f'the others wrote {written:.2f} s after the view')
        expect(ended < off or kind is Faults.is_stopped_for_a_minute,
               f'node {victim} was called off {ended - off:.2f} s before it was')
        print(f'reserve: node {victim} {kind.__name__.replace("_", " ")}: cut {cut - view:+.3f} s and '
              f'written {written:+.3f} s after the view, off {off - cut:.2f} s after the cut',
              flush=True)
        self.soak.come(victim)


def faults(seed, rounds):
    """Each kind once, and then any."""
    with network() as (lab, san):
        life = Faults(lab, san, seed)
        life.soak.come(*lab.numbers)
        kinds = life.rng.sample(Faults.KINDS, len(Faults.KINDS))
        for kind in (kinds + life.rng.choices(kinds, k=rounds))[:rounds]:
            life.round(kind)
        print(f'reserve: seed {seed}: {rounds} rounds; all {life.soak.check()} safe lines are there',
              flush=True)


def writing(san, *numbers):
    san.mount(*numbers)
    san.prepare_writers(numbers, '$((NODE * 1000))', 1000, 500, shared=True)
    san.go(*numbers)
    san.await_lines(numbers, len(san.lab.said))


def armed(lab, san, **how):
    san.join(*lab.numbers, **how)
    san.await_arming(lab.numbers, f'is armed.* by {2 * san.count} paths')


def join_with_one_path(lab, san, **how):
    """Node 3 does."""
    san.boot(1, 2)
    san.boot(3, paths=PATHS[:1])
    san.configure(lab.numbers)
    san.up(*lab.numbers, **how)
    san.start_dlmd(lab.numbers)


def isolate(lab, victim, *more):
    lab.doom(victim)
    lab.drop(victim, CLUSTER_NET, *more)
    return lab.now()


def hold_a_write(lab, san, seconds):
    """Of node 3, which is cut off, for so long. Returns when that began."""
    writing(san, *lab.numbers)
    san.scribble(3)
    since = lab.now()
    san.hold(3)
    lab.sleep(0.1)
    isolate(lab, 3)
    lab.sleep(seconds)
    expect(san.log(f'holds {NAME}:3', since), 'no write was held')
    expect(san.log('preempts .*', since), 'no fence has begun')
    expect(not san.decided(1, 'fence-settled 3', since), 'the fence has overtaken a write')
    san.hold(0)
    lab.sleep(0.1)
    expect(san.landed(3, since + seconds), 'the held write has not landed')
    return since


def a_held_write_holds_the_fence():
    with network() as (lab, san):
        armed(lab, san)
        # As after work on the SAN: to the target these are new sessions.
        for net in PATHS:
            san.log_in_again(3, net)
            san.await_arming([3], 'by 4 paths$')
        since = hold_a_write(lab, san, 4)
        san.await_lines([1, 2], len(lab.said))
        expect_silence(san, 3, since)


def a_lost_answer_proves_nothing():
    """The write is held until the survivor gives up the path on which it has preempted."""
    with network() as (lab, san):
        armed(lab, san)
        since = hold_a_write(lab, san, 2 * PATH_DIES)
        san.await_decided(1, 'fence-result 3 .*so nothing proves', since)
        lab.sleep(10)
        expect(not san.decided(1, 'fence-settled 3', since), 'node 3 was called cut')
        san.reinstate(1, 2)
        lab.run([1], 'vcsctl confirm lab 3 --yes')
        san.await_lines([1, 2], len(lab.said))


def fifty_disks_at_once():
    with network(count=50, mounted=1) as (lab, san):
        armed(lab, san)
        san.mount(*lab.numbers)
        since = isolate(lab, 3)
        san.await_decided(1, cut_of(3), since)
        cut = expect_silence(san, 3, since)
        took = max(san.preempted(3, since)) - min(san.log('preempts .*', since))
        after = cut - san.decided(1, 'member-failed 3', since)
        print(f'reserve: 50 disks: {took * 1000:.1f} ms in the target; cut {after * 1000:.1f} ms '
              'after the view')
        expect(after <= FIFTY_DISKS, f'fifty disks took {after:.3f} s')


def fifty_disks_in_real_time():
    """A measurement, by the clock of the target alone."""
    with network(virtual=False, count=50, mounted=1) as (lab, san):
        armed(lab, san)
        san.mount(*lab.numbers)
        isolate(lab, 3)
        san.await_decided(1, cut_of(3), 0)
        preempted = san.preempted(3, 0)
        expect(len(preempted) == san.count, f'{len(preempted)} disks were preempted')
        took = max(preempted) - min(san.log('preempts .*', 0))
        after = san.decided(1, cut_of(3), 0) - san.decided(1, 'member-failed 3', 0)
        print(f'reserve: 50 disks in real time: {took * 1000:.0f} ms in the target; cut '
              f'{after * 1000:.0f} ms after the view')


def an_outage_restarts_nobody():
    with network() as (lab, san):
        armed(lab, san)
        writing(san, *lab.numbers)
        since = lab.now()
        for nets in (CLUSTER_NET,), PATHS:
            for number in lab.numbers:
                lab.drop(number, *nets)
            lab.sleep(OUTAGE)
            for number in lab.numbers:
                lab.drop(number)
            san.reinstate(*lab.numbers)
            lab.sleep(40)
            san.await_lines(lab.numbers, len(lab.said))
        expect(not san.decided(1, 'fence-request', since), 'a node was to be fenced')


def of_two_hosts_one_goes_on():
    with network(2) as (lab, san):
        armed(lab, san, words='two_node = 1')
        writing(san, 1, 2)
        # The second time the node with the head start has lost its disks, but not the power switch.
        for winner, loser, more in (1, 2, ()), (2, 1, PATHS):
            lab.run([loser], 'vcs-fenced -f -c /etc/vcs/switch.conf 2>/dev/null &')
            san.scribble(loser)
            since = isolate(lab, loser, *more)
            ended = lab.await_end(loser, 10)
            off = san.await_decided(winner, off_of(loser), since)
            cut = expect_silence(san, loser, since)
            asked = san.decided(winner, 'provider .*fenced', since)
            written = san.await_lines_after([winner], cut) - asked
            print(f'reserve: node {winner} of two writes {written:.3f} s after it has missed the other')
            expect(written <= WRITES_AFTER_VIEW, f'node {winner} wrote after {written:.2f} s')
            expect(ended < off <= cut + OFF_AFTER_CUT, f'ended {ended}, cut {cut}, off {off}')
            san.join(loser, words='two_node = 1')
            writing(san, loser)


def without_a_watchdog_it_stays_cut():
    with network() as (lab, san):
        armed(lab, san, watchdog=False)
        san.await_arming([3], 'without a watchdog')
        writing(san, *lab.numbers)
        since = isolate(lab, 3, *PATHS)
        san.await_decided(1, 'fence-result 3 .*it has no watchdog', since)
        san.await_lines([1, 2], len(lab.said))
        lab.sleep(30)
        expect(not san.decided(1, off_of(3), since), 'node 3 was called off')
        expect(3 in lab.nodes, 'node 3 has restarted, and had promised nothing')

        # It still runs, so the others leave the reservation behind.
        lab.run([1, 2], 'killall writers; until umount -a -t gfs2; do usleep 100000; done')
        lab.run([1, 2], 'vcsctl down lab </dev/null')
        san.scribble(3)
        lab.drop(3, CLUSTER_NET)
        lab.await_end(3, 30)
        expect(san.keys(), 'no key is left, and so no reservation')
        expect(not san.landed(3, since + 2), 'node 3 has written again')


def the_watchdog_starves():
    """This one has 2 s, so it comes before the kernel's own restart."""
    with network() as (lab, san):
        san.boot(*lab.numbers)
        san.configure(lab.numbers)
        lab.run([3], 'timeout 1 watchdog -F -T 2 /dev/watchdog0; exec 3>/dev/watchdog0;'
                     'echo 3 >/sys/module/vcs_reserve/parameters/watchdog')
        san.up(*lab.numbers)
        san.await_arming(lab.numbers, 'by 4 paths$')
        lab.sleep(WATCHDOG)
        since = isolate(lab, 3, *PATHS)
        took = lab.await_end(3, 10) - since
        expect(took <= RESET - WATCHDOG + 2, f'node 3 was reset after {took:.2f} s')


def a_late_answer_is_an_old_one():
    """The target stands still for 4 s. Node 3 gets its answers, and can ask nothing more."""
    with network(count=1, mounted=1) as (lab, san):
        armed(lab, san)
        lab.drop(1, CLUSTER_NET)
        lab.drop(2, CLUSTER_NET)
        since = isolate(lab, 3)
        lab.freeze(san.target, keeps_frames=True)
        lab.sleep(4)
        lab.run([3], 'grep "does not answer" /sys/cluster/lab/arming')
        lab.thaw(san.target)
        lab.sleep(FRAME)
        isolate(lab, 3, *PATHS)
        lab.sleep(0.6)
        lab.run([3], '! grep "does not answer" /sys/cluster/lab/arming')
        took = lab.await_end(3, 10) - since
        expect(took <= RESET + 0.5, f'node 3 has restarted after {took:.2f} s')


def paths_come_late():
    with network() as (lab, san):
        san.boot(1, 2)
        san.boot(3, paths=PATHS[:1])
        lab.drop(2, PATHS[0])
        lab.sleep(PATH_DIES)
        san.configure(lab.numbers)
        san.up(*lab.numbers)
        san.start_dlmd(lab.numbers)
        san.await_arming([2], 'is armed.* by 2 paths; but not yet by')
        writing(san, *lab.numbers)
        # A write by a path without the key would fail, and GFS2 would withdraw.
        san.log_in([3], PATHS[1])
        lab.drop(2)
        san.reinstate(2)
        san.await_arming(lab.numbers, 'is armed.* by 4 paths$')
        lab.drop(2, PATHS[1])
        lab.drop(3, PATHS[0])
        lab.sleep(PATH_DIES)
        san.await_lines(lab.numbers, len(lab.said))


def join_with_a_silent_path(lab, san):
    """Node 3 does."""
    san.boot(*lab.numbers)
    san.configure(lab.numbers)
    lab.sleep(WATCHDOG)
    lab.drop(3, PATHS[1])
    san.up(*lab.numbers)
    san.await_arming([3], 'not armed.*one of its paths does not answer')


def the_key_promises_before_the_node_is_armed():
    with network() as (lab, san):
        join_with_a_silent_path(lab, san)
        since = isolate(lab, 3, *PATHS)
        took = lab.await_end(3, 10) - since
        expect(took <= RESET, f'node 3 has restarted after {took:.2f} s')


def a_path_dies_in_the_join():
    with network() as (lab, san):
        join_with_a_silent_path(lab, san)
        lab.run([3], OFFLINE.format('1:*'))
        san.await_arming([3], 'is armed.* by 2 paths')


def one_disk_of_two_is_lost():
    with network() as (lab, san):
        armed(lab, san)
        writing(san, *lab.numbers)
        since = lab.now()
        lab.doom(3)
        lab.run([3], OFFLINE.format('*:1'))
        san.await_arming([3], f'but {wwid(2)} does not answer')
        lab.run([3], 'vcsctl check lab | grep "^BAD.*can fence nobody"')
        lab.await_end(3, 40)
        san.await_lines([1, 2], len(lab.said))
        expect_silence(san, 3, since)


def a_late_path_is_the_only_one():
    with network() as (lab, san):
        join_with_one_path(lab, san)
        writing(san, *lab.numbers)
        lab.drop(3, PATHS[0])
        lab.sleep(PATH_DIES)
        san.log_in([3], PATHS[1])
        san.await_lines(lab.numbers, len(lab.said))


def an_address_waits_until_off():
    """Node 3 gives itself up, and its program lets go. The others do not know that."""
    with network() as (lab, san):
        armed(lab, san)
        for number in 3, 1:
            lab.start(number, 'exec vcsctl run --group g -- sh -c "agent runs; sleep 1000"')
            lab.sleep(1)
        since, cursor = lab.now(), len(lab.said)
        lab.doom(3)
        lab.start(3, 'vcsctl leave lab --force --yes')
        lab.hear('runs', [1], cursor)
        expect(3 in lab.ended, 'node 3 still runs')
        expect_off(san, 1, 3, expect_silence(san, 3, since), since)


def two_die_and_one_returns():
    """Node 1 has no majority: node 3 has to be off before a view without it."""
    with network() as (lab, san):
        armed(lab, san)
        since = lab.now()
        for number in 2, 3:
            lab.kill(number)
        san.boot(2)
        san.configure([2])
        lab.start(2, 'vcsctl up lab')
        off = san.await_decided(1, 'fence-result 3 this node has fenced it', since)
        expect(off - max(san.preempted(3, since)) > RESET, 'node 3 was called off too early')


def no_key_without_quorum():
    with network() as (lab, san):
        san.boot(1, 2)
        san.boot(3, paths=())
        # R4 needs one order of the disks, whatever the file has.
        san.configure(lab.numbers, disks=[2, 1])
        san.up(*lab.numbers)
        san.await_arming([3], f'{wwid(1)}: this machine has no such disk')
        lab.drop(3, CLUSTER_NET)
        lab.sleep(2)
        san.log_in([3], *PATHS)
        san.await_arming([3], 'waits for quorum')
        expect(len(san.keys()) == 4, 'node 3 has registered')


def the_table_changes():
    with network() as (lab, san):
        san.boot(*lab.numbers)
        san.configure(lab.numbers)
        for number in lab.numbers:
            lab.start(number, 'exec vcsctl up --stay lab')
        san.await_arming(lab.numbers, 'is armed')
        lab.run([1], 'vcsctl set lab 3 votes=0 && grep -c ^disk /etc/vcs/lab.conf | grep -x 2')
        lab.run([san.target], 'grep Activated /sys/kernel/config/target/core/*/disk1/pr/res_aptpl_active')


def a_leave_ends_the_lease():
    with network() as (lab, san):
        armed(lab, san)
        lab.run([3], 'vcsctl down lab </dev/null && VCS_TEST_ANY_WATCHDOG=1 vcsctl up lab')
        san.await_arming([3], 'by 4 paths$')
        # Nobody hears this one.
        for number in lab.numbers:
            lab.drop(number, CLUSTER_NET)
        lab.run(lab.numbers, 'vcsctl down lab </dev/null; rmmod vcs_reserve')
        lab.drop(3, CLUSTER_NET, *PATHS)
        lab.sleep(2 * WATCHDOG)
        expect(len(san.keys()) == 6, 'a node has given up the key by which it may be fenced')


def a_new_path_gives_nothing_back():
    """Node 3 is fenced while its only path is silent. Then it gets another one."""
    with network() as (lab, san):
        join_with_one_path(lab, san)
        san.mount(*lab.numbers)
        since = isolate(lab, 3, PATHS[0])
        san.await_decided(1, cut_of(3), since)
        lab.start(3, 'exec scribble /dev/sdc /dev/sdd')
        lab.start(3, san.log_in_command(PATHS[1]))
        lab.await_end(3, 2)
        expect_silence(san, 3, since)


def fence_by_hand(lab, san):
    """Node 2 leaves, takes the key of node 3 away, and registers it itself. So a new path of node 3
    reads what it would have read just before the fence. Returns that key, and the time."""
    join_with_one_path(lab, san, watchdog=False)
    san.await_arming(lab.numbers, 'is armed')
    key = max(key for key in san.keys() if key >> 32 & 0xffff == 3)
    lab.run([2], 'killall vcs-dlmd; vcsctl down lab </dev/null')
    since = isolate(lab, 3, PATHS[0])
    lab.run([2], f'''set -e; for disk in /dev/sda /dev/sdb; do
                     for action in '-I -S 1' '-A -T 7 -K 1 -S {key:x}' '-I -S {key:x}'; do
                         sg_persist -n -o $action $disk; done; done''')
    return key, since


def a_late_register_gives_nothing_back():
    """The path has the key when it is first asked."""
    with network() as (lab, san):
        key, since = fence_by_hand(lab, san)
        lab.run([3], TRUST_LIO.format(0))
        lab.run([3], san.log_in_command(PATHS[1]))
        lab.run([3], f'sg_persist -n -o -I -S {key:x} /dev/sdc && {TRUST_LIO.format(1)}')
        lab.sleep(1)
        lab.start(3, 'exec scribble /dev/sdc')
        lab.sleep(2)
        expect(not san.landed(3, since), 'node 3 has written after its fence')


def a_key_from_after_the_fence_is_not_used():
    with network() as (lab, san):
        key, since = fence_by_hand(lab, san)
        lab.run([3], san.log_in_command(PATHS[1]))
        lab.sleep(1)
        expect(san.keys().count(key) == 2, 'the new path has not registered')
        lab.start(3, 'scribble /dev/sdc /dev/sdd')
        lab.sleep(5)
        # The same path is removed, and found again.
        lab.run([3], 'killall scribble; for path in /sys/class/scsi_disk/1:*; do '
                     'echo 1 >$path/device/delete; done')
        lab.start(3, 'exec scribble /dev/sdc')
        lab.start(3, 'echo - - - >/sys/class/scsi_host/host1/scan')
        lab.sleep(1)
        expect(not san.landed(3, since), 'node 3 has written after its fence')
        lab.run([3], 'killall scribble; dmesg | grep "a new path to .* waits"')
        lab.drop(3, CLUSTER_NET)
        lab.await_end(3, 30)
        expect(not san.landed(3, since), 'node 3 has written after its fence')


def a_path_refuses_commands():
    """Only a path with the key can reserve, as only that can write."""
    reserve = ('sg_persist -n -o -R -T 7 -K $(grep -o "0x[0-9a-f]*" /sys/cluster/lab/arming) '
               '/dev/sdc')
    with network() as (lab, san):
        san.boot(*lab.numbers)
        san.configure(lab.numbers)
        san.refuse(PATHS[1], True)
        san.up(*lab.numbers)
        san.await_arming([3], 'is armed.* by 3 paths; but not yet by')
        lab.run([3], f'! {reserve}', 5)
        lab.sleep(0.1)
        san.refuse(PATHS[1], False)
        lab.run([3], reserve, 5)


def a_later_path_is_judged_too():
    with network() as (lab, san):
        join_with_one_path(lab, san)
        san.await_arming([3], 'is armed')
        lab.run([3], TRUST_LIO.format(0))
        san.log_in([3], PATHS[1])
        lab.sleep(2)
        san.await_arming([3], 'by 2 paths; but not yet by')
        # With another key the path refuses to register. No program hangs on it.
        lab.run([3], f'sg_persist -n -o -I -S 1 /dev/sdc && {TRUST_LIO.format(1)}')
        san.await_arming([3], 'by 3 paths; but not yet by')
        lab.sleep(1)
        lab.run([3], 'sg_persist -n -o -I -S 0 /dev/sdc', 5)
        san.await_arming([3], 'by 4 paths$')


def the_lease_outlives_the_host_that_has_fenced():
    with network(5, count=1, mounted=1) as (lab, san):
        armed(lab, san)
        san.mount(*lab.numbers)
        since = isolate(lab, 3)
        san.await_decided(2, 'fence-result 3 node 1 .*preempted', since)
        lab.kill(1)
        expect_off(san, 2, 3, expect_silence(san, 3, since), since)


def the_disks_of_others_are_refused():
    persist = 'sg_persist -n -o {} /dev/$(ls /sys/class/scsi_disk/*:1/device/block | grep ^sd | head -n 1)'
    with network() as (lab, san):
        armed(lab, san)
        own = max(key for key in san.keys() if key >> 32 & 0xffff == 3)
        lab.run(lab.numbers, 'vcsctl down lab </dev/null')
        expect(not san.keys(), 'a clean leave has left a key')
        for key, why in ((0xa1, 'another cluster has its key 0xa1'),
                         (own ^ 0x1000, 'another machine is node 3 of lab'),
                         (own ^ 4 << 32, 'node 7 of another cluster lab')):
            lab.run([1], persist.format(f'-I -S {key:x}'))
            lab.run([1, 2], 'vcsctl join lab -K /etc/vcs/key --no-wait -o nodeid=$NODE,profile=real,'
                    'peers=1@10.77.0.1+2@10.77.0.2+3@10.77.0.3,wait_for_all=1')
            san.up(3)
            san.await_arming([3], f'not armed: {wwid(2)}: {why}')
            lab.run([3], f'! vcsctl check lab >/run/said && grep "^BAD.*{wwid(2)}: {why}" /run/said')
            lab.run([3], '! timeout 3 vcsctl run --group g -- touch /run/ran; [ ! -e /run/ran ]')
            lab.run([1], persist.format('-I -S 0'))
            # Nodes 1 and 2 have no keys, and came no earlier.
            san.await_arming([3], 'is armed')
            lab.run(lab.numbers, 'vcsctl down lab </dev/null')


def a_wrong_list_loses_nothing():
    with network() as (lab, san):
        san.boot(*lab.numbers)
        san.configure([1], disks=[1])
        san.configure([2, 3])
        san.up(*lab.numbers)
        san.start_dlmd(lab.numbers)
        san.mount(2, 3)
        lab.run([1], f'''! mount -t gfs2 /dev/mapper/disk2 /mnt &&
                         grep 'write "disk = {wwid(2)}"' /tmp/node1.dlmd''')
        # Node 1 cannot cut node 3 off from both, and leaves the keys for node 2.
        since = isolate(lab, 3)
        san.await_decided(1, 'fence-result 3 node 1 .*it has 2 disks', since)
        san.await_decided(1, cut_of(3), since)
        expect_silence(san, 3, since)


def a_member_without_a_key_is_spared():
    with network() as (lab, san):
        armed(lab, san)
        lab.run([1, 2], 'vcsctl down lab </dev/null')
        lab.run([1], 'sed -i /^disk/d /etc/vcs/lab.conf; vcsctl up lab')
        lab.run([1], f'''! mount -t gfs2 /dev/mapper/disk1 /mnt &&
                         grep 'write "disk = {wwid(1)}"' /tmp/node1.dlmd''')
        lab.run([3], 'vcsctl down lab </dev/null')
        san.up(2)
        san.await_arming([2], 'not armed.*node 1 has no key')
        lab.run([1], 'dd if=/dev/zero of=/dev/mapper/disk1 bs=4k count=2 oflag=direct')


def all_restart_and_one_is_missing():
    with network() as (lab, san):
        armed(lab, san)
        writing(san, *lab.numbers)
        for number in 1, 2:
            lab.kill(number)
        lab.drop(3, CLUSTER_NET)
        lab.doom(3)
        san.scribble(3)
        since = lab.now()
        san.join(1, 2, words='wait_for_all = 0')
        writing(san, 1, 2)
        expect_silence(san, 3, since)
        san.await_decided(1, off_of(3), since)
        expect(len(san.keys()) == 4, f'old keys are left: {san.keys()}')


CASES = {case.__name__: case for case in (
    a_held_write_holds_the_fence, a_lost_answer_proves_nothing, fifty_disks_at_once,
    fifty_disks_in_real_time, an_outage_restarts_nobody,
    of_two_hosts_one_goes_on, without_a_watchdog_it_stays_cut, the_watchdog_starves,
    a_late_answer_is_an_old_one, the_key_promises_before_the_node_is_armed,
    paths_come_late, a_path_dies_in_the_join, one_disk_of_two_is_lost, a_late_path_is_the_only_one,
    an_address_waits_until_off, two_die_and_one_returns, no_key_without_quorum, the_table_changes,
    a_leave_ends_the_lease, a_new_path_gives_nothing_back, the_disks_of_others_are_refused,
    a_key_from_after_the_fence_is_not_used, a_path_refuses_commands, a_later_path_is_judged_too,
    a_late_register_gives_nothing_back, the_lease_outlives_the_host_that_has_fenced,
    a_wrong_list_loses_nothing, a_member_without_a_key_is_spared, all_restart_and_one_is_missing)}

# What "make check" has the time for.
CHECK = [case.__name__ for case in (
    a_held_write_holds_the_fence, of_two_hosts_one_goes_on, an_address_waits_until_off,
    the_table_changes, a_new_path_gives_nothing_back, the_disks_of_others_are_refused,
    a_key_from_after_the_fence_is_not_used, a_wrong_list_loses_nothing, the_watchdog_starves,
    a_late_answer_is_an_old_one)]
