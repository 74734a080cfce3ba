# SPDX-License-Identifier: GPL-2.0-only
"""Rounds of storage faults and node failures for a cluster that fences with vcs_reserve.

test_reserve_soak.py lists what each round checks. Times are in seconds.
"""

import collections
import dataclasses
import re
import signal
import typing

from lab import nbdlog

from . import multipath, nvmet, reserve
from .reserve import PATH_TIMEOUT, WATCHDOG, WRITES_AFTER_VIEW, ReserveCluster
from .san import CLUSTER_NETWORK, DISK_MIB, PATHS

BATCH = 20
NODEIDS = 1, 2, 3
# A writer is stalled if it has synced no line for this long: five seconds plus its normal pause.
STALL = 5.5
# An iSCSI session survives if the target is unresponsive for less than this time.
SESSION_TIMEOUT = 9
# The time until a path works again after an outage that exceeds SESSION_TIMEOUT. iscsid may have to
# wait for a login to time out (15 s) and then pause before it retries (3 s). multipathd detects the
# path at its next check (5 s).
PATH_RETURN = 23


@dataclasses.dataclass(frozen=True)
class Round:
    """The plan for one round: a storage fault, a node failure, or both.

    fault is the storage fault, and seconds is its duration. A path fault affects one path of the
    node nodeid. failure is applied to the node victim, delay seconds after the storage fault
    begins. delay may be negative.
    """

    fault: typing.Callable = None
    seconds: float = 0
    nodeid: int = 1
    path: int = PATHS[0]
    failure: typing.Callable = None
    victim: int = None
    delay: float = 0

    def __str__(self):
        parts = []
        if self.fault:
            where = {PATH_FAULTS: f' on path {self.path} of node {self.nodeid}',
                     PORT_FAULTS: f' on path {self.path}', ARRAY_FAULTS: ''}
            place = next(text for faults, text in where.items() if self.fault in faults)
            parts.append(f'{self.fault.__name__} for {self.seconds:.2f} s{place}')
        if self.failure:
            parts.append(f'{self.failure.__name__} of node {self.victim} at {self.delay:.2f} s')
        return ', '.join(parts)

    def blocked_seconds(self):
        """Return how long the storage fault itself may block the survivors' I/O."""
        if self.fault is array_stalls and self.seconds < SESSION_TIMEOUT:
            return self.seconds
        if self.fault in ARRAY_FAULTS:
            return self.seconds + PATH_RETURN
        if self.fault is portal_lost or (self.fault is path_silent and self.nodeid != self.victim):
            return PATH_TIMEOUT
        return 0


# Storage faults. Each is a generator that injects the fault, yields, and repairs the fault.


def path_silent(soak, plan):
    yield from soak.disconnected(plan.nodeid, plan.path)


def path_logged_out(soak, plan):
    soak.run_on_node(plan.nodeid, soak.san.logout_command(plan.path))
    yield
    soak.run_on_node(plan.nodeid, soak.san.login_command(plan.path))


def path_deleted(soak, plan):
    soak.run_on_node(plan.nodeid, soak.san.set_attribute_command(plan.path, 'delete', 1))
    yield
    soak.run_on_node(plan.nodeid, soak.san.rescan_command(plan.path))


def path_offline(soak, plan):
    soak.run_on_node(plan.nodeid, soak.san.set_attribute_command(plan.path, 'state', 'offline'))
    yield
    soak.run_on_node(plan.nodeid, soak.san.set_attribute_command(plan.path, 'state', 'running'))


def portal_lost(soak, plan):
    yield from soak.disconnected(soak.target.nodeid, plan.path)


def lun_unmapped(soak, plan):
    """Unmap a LUN on one portal, with the writers of the healthy nodes paused.

    Without the pause, LIO would fail a write in flight; see "Limits" in reservations.rst.
    """
    healthy = [nodeid for nodeid in NODEIDS if nodeid != plan.victim]
    soak.cluster.signal_writers(signal.SIGSTOP, *healthy)
    soak.lab.sleep(0.1)
    soak.san.set_lun_mapped(plan.path, False)
    soak.cluster.signal_writers(signal.SIGCONT, *healthy)
    yield
    soak.san.set_lun_mapped(plan.path, True)


def port_standby(soak, _):
    soak.san.set_alua_state('standby')
    yield
    soak.san.set_alua_state('active')


def port_unavailable(soak, _):
    soak.san.set_alua_state('unavailable')
    yield
    soak.san.set_alua_state('active')


def controller_reset(soak, plan):
    soak.run_on_node(plan.nodeid, nvmet.controller_reset_command(plan.path))
    yield


def port_disabled(soak, plan):
    soak.cluster.set_port_exported(plan.path, False)
    yield
    soak.cluster.set_port_exported(plan.path, True)


def port_inaccessible(soak, plan):
    soak.cluster.set_ana_state(plan.path, 'inaccessible')
    yield
    soak.cluster.set_ana_state(plan.path, 'optimized')


def array_stalls(soak, _):
    """Pause the target. Its clock keeps running, so that the times in its log stay valid."""
    soak.target.pause(clock_runs=True, keep_frames=True)
    yield
    soak.target.resume()


def array_unreachable(soak, _):
    yield from soak.disconnected(soak.target.nodeid, *PATHS)


SCSI_PATH_FAULTS = path_silent, path_logged_out, path_deleted, path_offline
SCSI_PORT_FAULTS = portal_lost, lun_unmapped, port_standby, port_unavailable
PATH_FAULTS = *SCSI_PATH_FAULTS, controller_reset
PORT_FAULTS = *SCSI_PORT_FAULTS, port_disabled, port_inaccessible
ARRAY_FAULTS = array_stalls, array_unreachable
STORAGE_FAULTS = {
    'lio': SCSI_PATH_FAULTS + SCSI_PORT_FAULTS + ARRAY_FAULTS,
    # Omit lun_unmapped: both portals form one target port, so the unmap would erase all keys.
    'lio-one-group': (*SCSI_PATH_FAULTS, portal_lost, *ARRAY_FAULTS),
    'nvmet': (path_silent, controller_reset, portal_lost, port_disabled, port_inaccessible,
              *ARRAY_FAULTS),
}
# Ranges of fault durations, chosen to fall on both sides of each threshold: the age up to which a
# lease is fresh, the lease period, the iSCSI timeouts, and the time after which a node without
# disks is fenced.
DURATIONS = (0.1, 1.5), (1.5, 7), (7, 18), (18, 35)
DURATION_WEIGHTS = 4, 4, 3, 1
# The minimum time for which a LUN stays unmapped. A shorter unmap could erase a path's key between
# two probes, unnoticed, and a write would then fail; see "Limits" in reservations.rst.
MIN_UNMAPPED = 1.5


# Node failures


def partition(soak, victim):
    soak.disconnect(victim, CLUSTER_NETWORK)


def total_disconnection(soak, victim):
    soak.disconnect(victim, CLUSTER_NETWORK, *PATHS)


def disk_loss(soak, victim):
    soak.disconnect(victim, *PATHS)


def hang(soak, victim):
    """Hang the host, then reset it as a hardware watchdog would. softdog hangs with the host."""
    soak.lab.hosts[victim].pause(clock_runs=True)
    soak.lab.sleep(WATCHDOG)
    soak.lab.hosts[victim].kill()


def long_pause(soak, victim):
    """Pause the host and its watchdog, and resume them after the node has been declared off."""
    # User-mode Linux cannot stop its clock in real time.
    soak.lab.hosts[victim].pause(clock_runs=soak.lab.mode == 'realtime')
    soak.lab.sleep(2 * reserve.OFF_AFTER_FENCE)
    soak.lab.hosts[victim].resume()


FAILURES = partition, total_disconnection, disk_loss, hang, long_pause


def plan_batch(rng, faults):
    """Return BATCH rounds that cover each kind of storage fault and node failure.

    Most rounds have no node failure, and so need no reboot.
    """
    # One round has a node failure without a storage fault. The other node failures are each
    # combined with a storage fault.
    faults = [*faults, *rng.choices(faults, k=BATCH - 1 - len(faults))]
    rng.shuffle(faults)
    failures = rng.sample(FAILURES, len(FAILURES))
    plans = []
    for fault in None, *faults:
        seconds = rng.uniform(*rng.choices(DURATIONS, DURATION_WEIGHTS)[0]) if fault else 0
        plan = Round(fault, max(seconds, MIN_UNMAPPED) if fault is lun_unmapped else seconds,
                     rng.choice(NODEIDS),
                     PATHS[1] if fault in (port_standby, port_unavailable) else rng.choice(PATHS))
        if failures:
            # The fence comes a second after the failure. Time the failure so that the fence falls
            # near the start of the storage fault, near its end, or within it.
            delay = rng.choice((0, seconds, rng.uniform(0, seconds))) - rng.uniform(0, 2)
            plan = dataclasses.replace(plan, failure=failures.pop(), delay=delay if fault else 0,
                                       victim=rng.choice((plan.nodeid, *NODEIDS)))
        plans.append(plan)
    return rng.sample(plans, len(plans))


class StallObserver:
    """Checks in the background that "vcsctl status" names a cause for each stalled writer.

    causes counts how often each cause was reported. unexplained describes each stall for which no
    cause was reported.
    """

    def __init__(self, lab):
        self.lab = lab
        self.causes = collections.Counter()
        self.unexplained = []
        # {node ID: {filesystem: time of the last synced line}}
        self._last_lines = {nodeid: {} for nodeid in NODEIDS}
        lab.events.listeners.append(self._track_writer_event)
        for nodeid in NODEIDS:
            lab.loop.spawn(lambda nodeid=nodeid: self._watch_for_stalls(nodeid))

    def forget(self, nodeid):
        """Stop tracking a node's writers, because they have exited or cannot run."""
        self._last_lines[nodeid].clear()

    def _track_writer_event(self, event):
        if event.source == 'writers' and event.text.startswith('synced '):
            self._last_lines[event.nodeid][event.text.split()[1]] = event.time
        elif event.nodeid in NODEIDS and event.source in ('writers', 'lab'):
            self.forget(event.nodeid)

    def _oldest_sync_time(self, nodeid):
        running = self.lab.hosts[nodeid].state == 'up'
        return min(self._last_lines[nodeid].values() if running else (), default=self.lab.now())

    def _watch_for_stalls(self, nodeid):
        while True:
            last_line = self._oldest_sync_time(nodeid)
            if (remaining := last_line + STALL - self.lab.now()) > 0:
                self.lab.sleep(remaining)
                continue
            job = self.lab.hosts[nodeid].start('exec vcsctl status lab')
            self.lab.wait_until(lambda job=job: not job.running, 60, 'vcsctl status')
            answered = self.lab.now()
            # After a wait cause has cleared, writers may need a moment more to get their locks.
            # Check the status output only if the same stall persists WRITES_AFTER_VIEW seconds
            # later.
            self.lab.sleep(WRITES_AFTER_VIEW)
            if self._oldest_sync_time(nodeid) == last_line:
                self._record_wait_cause(nodeid, answered, last_line, job.text())
            self.lab.sleep(1)

    def _record_wait_cause(self, nodeid, time, last_line, status):
        cause = re.search(r'^  waiting for +(\w+)', status, re.M)
        if cause and cause[1] != 'nothing':
            self.causes[cause[1]] += 1
            return
        text = f'{time:.1f} s: node {nodeid} has stalled for {time - last_line:.1f} s'
        print(f'{text} without a cause')
        self.unexplained.append(f'{text}:\n{status}')


class Soak:
    """The base class of a soak test in which three nodes write. An unplanned reboot fails the test.

    A subclass implements _scribble_until(), _check_failure() and _wait_for_all_paths() for its kind
    of storage target.
    """

    def __init__(self, lab, cluster, target):
        self.lab = lab
        self.cluster = cluster
        self.target = target
        self.observer = StallObserver(lab)
        self.victim = None
        self._lost_networks = collections.defaultdict(list)
        self.cluster.start()
        self._mount_and_write(*NODEIDS)

    def _mount_and_write(self, *nodeids):
        """Mount the filesystems and start writers.

        Omit the shared file: it would double the CPU time, and the directory lock is contended
        anyway.
        """
        self.cluster.mount(*nodeids)
        self.cluster.start_writers(*nodeids, lines=10000, shared=False)

    # Helpers for the fault functions

    def disconnect(self, nodeid, *networks):
        self._lost_networks[nodeid] += networks
        self.lab.network.disconnect(nodeid, *set(self._lost_networks[nodeid]))

    def disconnected(self, nodeid, *networks):
        self.disconnect(nodeid, *networks)
        yield
        for network in networks:
            self._lost_networks[nodeid].remove(network)
        self.disconnect(nodeid)

    def run_on_node(self, nodeid, command):
        """Run a command on a node. Do not wait for it on the victim, which may fail at any time."""
        host = self.lab.hosts[nodeid]
        if nodeid != self.victim:
            host.run(command)
        elif host.state == 'up':
            host.start(command)

    # Running a round

    def _inject_fault(self, plan, begin):
        self.lab.sleep(begin - self.lab.now())
        for _ in plan.fault(self, plan) if plan.fault else ():
            self.lab.sleep(plan.seconds)

    def _inject_failure(self, plan, begin):
        if not plan.failure:
            return
        self._scribble_until(plan.victim, begin + plan.delay)
        self.cluster.expect_failure(plan.victim)
        plan.failure(self, plan.victim)
        self.lab.hosts[plan.victim].wait_exit(120)

    def run_round(self, plan):
        """Inject the faults of a round, repair the storage, and check the consequences."""
        lab, start = self.lab, self.lab.now()
        lab.note(str(plan))
        print(f'{start:.1f} s: {plan}')
        self.victim = plan.victim
        # Randomize the start of the fault relative to the periodic probes and writes.
        begin = start + lab.rng.uniform(0.1, 1.1) - min(plan.delay, 0)
        lab.loop.parallel([lambda: self._inject_fault(plan, begin),
                           lambda: self._inject_failure(plan, begin)])
        if plan.failure:
            self._check_failure(plan, start, begin)
        healthy = [nodeid for nodeid in NODEIDS if nodeid != plan.victim]
        self.cluster.wait_lines(healthy)

    def rejoin_victim_and_wait_for_paths(self):
        """Bring back the failed node, and wait until all nodes use all paths."""
        if self.victim:
            self._lost_networks[self.victim].clear()
            self.disconnect(self.victim)
            self.cluster.join(self.victim)
            self._mount_and_write(self.victim)
        for nodeid in NODEIDS:
            self._wait_for_all_paths(nodeid)
        self.cluster.wait_lines(NODEIDS)

    def finish(self):
        print(f'causes of stalls: {dict(self.observer.causes)}')
        self.cluster.stop_writers()
        for nodeid in NODEIDS:
            self.observer.forget(nodeid)
        self.cluster.verify_synced_writes(
            next(nodeid for nodeid in NODEIDS if nodeid != self.victim))
        # An unexplained stall does not disturb later rounds, so it is reported only at the end.
        stalls = self.observer.unexplained
        assert not stalls, f'no wait cause in {len(stalls)} status reports; first at {stalls[0]}'

    def run_rounds(self, plans):
        for plan in plans:
            self.run_round(plan)
            # Do not reboot the victim of the last round: a reboot costs as much as several rounds.
            if not (plan.failure and plan is plans[-1]):
                self.rejoin_victim_and_wait_for_paths()
        self.finish()


class IscsiSoak(Soak):
    """A soak test with two filesystems on LIO, which logs the time of each write and preemption."""

    def __init__(self, lab, kind):
        cluster = ReserveCluster(lab, filesystems=2, target=kind)
        self.san = cluster.san
        if port_standby in STORAGE_FAULTS[kind]:
            self.san.separate_alua_group()
        super().__init__(lab, cluster, self.san.target)

    def run_round(self, plan):
        start = self.lab.now()
        super().run_round(plan)
        for nodeid in set(NODEIDS) - {plan.victim}:
            assert not self.san.preemption_times(nodeid, start), f'node {nodeid} was fenced'

    def _scribble_until(self, victim, time):
        self.lab.sleep(time - 0.1 - self.lab.now())
        self.cluster.scribble(victim)
        self.lab.sleep(0.1)

    def _check_failure(self, plan, start, begin):
        """Check the fence, the survivors' write stall and the lease expiry (reserve.rst, R6).

        start is the time at which the round began, and begin the time of its storage fault.
        """
        cluster, victim = self.cluster, plan.victim
        survivors = [nodeid for nodeid in NODEIDS if nodeid != victim]
        fenced, off = cluster.check_declared_off(survivors[0], victim, start)
        assert self.san.write_times(victim, start - 1), 'the target logged no write of the victim'
        assert self.lab.hosts[victim].exit_time < off or plan.failure is long_pause
        view = cluster.find_log_time(survivors[0], f'member-failed {victim}', start)
        written = cluster.wait_lines_after(survivors, max(view, fenced))
        print(f'    time since the new view: victim fenced {fenced - view:.2f} s, '
              f'survivors writing {written - view:.2f} s, victim declared off {off - view:.2f} s')
        blocked = begin < view + WRITES_AFTER_VIEW and plan.blocked_seconds()
        unblocked = max(view, begin + blocked) if blocked else view
        assert self.lab.meets_time_limit(written - unblocked, WRITES_AFTER_VIEW)
        # A path fault must not delay the fence, because one working path is enough.
        earliest = unblocked if plan.fault in ARRAY_FAULTS else view
        assert self.lab.meets_time_limit(fenced - earliest, WRITES_AFTER_VIEW)

    def _wait_for_all_paths(self, nodeid):
        cluster, host = self.cluster, self.lab.hosts[nodeid]
        for _ in range(60):
            detail = host.read(reserve.UNFENCE_DETAIL)
            if detail.endswith('through 4 paths') and len(multipath.active_paths(host)) == 4:
                return
            if 'rejoin to use it' in detail and self.san.kind == 'lio-one-group':
                print(f'    node {nodeid} rejoins to use a new path')
                cluster.stop_writers(nodeid)
                self.observer.forget(nodeid)
                cluster.unmount(nodeid)
                cluster.down(nodeid)
                cluster.up(nodeid)
                self._mount_and_write(nodeid)
            self.lab.sleep(1)
        raise AssertionError(f'node {nodeid} has not resumed using all paths: {detail}')


class NvmeSoak(Soak):
    """A soak test with one filesystem on nvmet. It checks the order of events, not timing.

    The test runs in real time. nvmet logs no writes, but the lab's disk server behind nvmet does.
    Only a failing node writes to the last block, and the server's log gets a mark as soon as a
    survivor reports the fence.
    """

    LAST_BLOCK = (DISK_MIB << 20) - 4096

    def __init__(self, lab):
        cluster = nvmet.NvmeFilesystem(lab)
        self._since = None
        self._log_position = 0
        lab.events.listeners.append(self._mark_fence_in_disk_log)
        super().__init__(lab, cluster, cluster.target)

    def _mark_fence_in_disk_log(self, event):
        if event.source == 'kernel' and (match := re.search(r'node (\d): storage-fenced',
                                                            event.text)):
            self.lab.disk.mark(f'fenced {match[1]}')

    def _read_new_records(self):
        records = list(nbdlog.read(self.lab.disk.log_path, self._log_position))
        self._log_position += sum(nbdlog.HEADER.size + len(record.data) for record in records)
        return records

    def _last_block_write_seqs(self, records):
        return [record.seq for record in records
                if (record.type, record.offset) == (nbdlog.WRITE, self.LAST_BLOCK)]

    def run_round(self, plan):
        """Start the victim's raw writes before the round, because programs start slowly in QEMU."""
        self._since = self.lab.cursor()
        self._read_new_records()
        if plan.failure:
            self.cluster.scribble(plan.victim)
            self.lab.poll(lambda: self._last_block_write_seqs(self._read_new_records()), 60,
                          'a write of the victim')
        super().run_round(plan)

    def _scribble_until(self, _victim, time):
        self.lab.sleep(time - self.lab.now())

    def _check_failure(self, plan, _start, _begin):
        lab, victim = self.lab, plan.victim
        off = lab.wait_for(f'node {victim}: fenced .lease.', None, 'kernel', self._since, 120)
        assert lab.hosts[victim].exit_time < off.time or plan.failure is long_pause
        records = self._read_new_records()
        fence = next(record.seq for record in records if record.text == f'fenced {victim}')
        writes = self._last_block_write_seqs(records)
        assert max(writes, default=0) < fence, f'node {victim} wrote to the disk after its fence'
        print(f'    {len(writes)} writes before the fence, none after it')

    def _wait_for_all_paths(self, nodeid):
        self.cluster.wait_all_paths(nodeid)
