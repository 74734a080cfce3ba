# SPDX-License-Identifier: GPL-2.0-only
"""The failover demo, with GFS2 or with the sample consumer minigfs."""

import itertools

import support
from checker import layout
from lab import nbdlog, process, qemu
from lab.errors import CheckFailed
from stack import configuration, gfs2
from stack.cluster import CLOCK_SKEW, Cluster

from . import narrator
from .picture import Picture

VICTIM = 3
SURVIVORS = (1, 2)

DECIDED_BY = {'cman': 'vcs_cman, in each kernel',
              'userbridge': 'corosync and vcs-corosyncd, on each host'}

# Prints the checksum of minigfs.ko, if its build ID is that of the loaded module.
CONSUMER_CHECKSUM = '''
file=$(modinfo -F filename minigfs) &&
id=$(xxd -p -c 64 /sys/module/minigfs/notes/.note.gnu.build-id) &&
xxd -p "$file" | tr -d '\\n' | grep -q "$id" && sha256sum "$file" | cut -d' ' -f1
'''


class FailoverDemo:
    """The base class of the failover demos. Each subclass adds a filesystem."""

    NEEDS = {}

    def __init__(self, lab):
        self.lab = lab
        self.cluster = Cluster(lab, detection='default')
        self.narrator = narrator.Narrator(lab)
        self.failure_time = None
        # The recovery steps as (description, time). They must be in chronological order.
        self.steps = []

    def start_writing(self):
        raise NotImplementedError

    def wait_recovery(self, since):
        """Wait until the survivors write again, and append the recovery steps to self.steps."""
        raise NotImplementedError

    def verify_synced_writes(self, keep):
        """Raise CheckFailed if a synced write was lost."""
        raise NotImplementedError

    def run(self, keep=False):
        lab, provider = self.lab, self.lab.provider.PROVIDER
        print(f'Three {"virtual" if qemu.has_kvm() else "emulated"} hosts run the kernel '
              f'{lab.kernel.release} and share a disk.\n'
              f'Membership is decided by {DECIDED_BY[provider]}.\n'
              'Times are seconds since the start.')
        self.narrator.print_headline('three hosts boot')
        lab.boot()
        # Use Debian's console log level, because each line on the serial console takes
        # milliseconds.
        lab.run_on_all('echo 4 >/proc/sys/kernel/printk')
        self.narrator.print_headline('the cluster forms')
        configuration.write_node_names_conf(lab)
        self.cluster.form()
        if self.run_and_require_same_output('ls /sys/cluster/providers') != provider or \
                self.cluster[1].sysfs('provider') != provider:
            raise CheckFailed(f'{provider} is not the only membership provider loaded')
        self.narrator.report('all', f'the only membership provider loaded: {provider}')
        self.start_writing()
        self._run_and_print('vcsctl status')
        since = self._kill_victim()
        self.wait_recovery(since)
        self.cluster.wait_members(SURVIVORS)
        self._print_timeline(since)
        self.verify_synced_writes(keep)
        lab.check_kernel_logs()
        print(f'\ndemo: passed in {lab.now() - self.narrator.start:.0f} s')

    def run_and_require_same_output(self, command):
        outputs = set(self.lab.run_on_all(command).values())
        if len(outputs) != 1:
            raise CheckFailed(f'the output of "{command}" differs between nodes: {outputs}')
        return outputs.pop()

    def _kill_victim(self):
        since = self.lab.cursor()
        self.lab.hosts[VICTIM].kill()
        self.failure_time = self.lab.hosts[VICTIM].exit_time
        self.narrator.print_headline(f'node{VICTIM} fails')
        self.narrator.report(f'node{VICTIM}', 'loses power while it is writing',
                             self.failure_time)
        self.after_victim_killed()
        self.steps += [
            ('suspect', self.cluster.wait_event('suspect', since, nodeid=VICTIM,
                                                  node_state='suspect').time),
            ('declared failed',
             self.cluster.wait_event('node-failed', since, nodeid=VICTIM).time),
            ('fenced', self.cluster.wait_fenced(VICTIM, since).time)]
        return since

    def after_victim_killed(self):
        """React to the victim's failure. This is called right after the victim is killed."""

    def _print_timeline(self, since):
        self.narrator.flush()
        for (previous, earlier), (step, time) in itertools.pairwise(self.steps):
            if time < earlier - CLOCK_SKEW:
                raise CheckFailed(f'"{step}" came {earlier - time:.3f} s before "{previous}"')
        corosync_steps = [
            (step, event.time)
            for step, pattern in (('corosync loses the token', narrator.TOKEN_LOST),
                                  ('corosync forms a new ring', narrator.NEW_RING))
            for event in self.lab.events.find(pattern, source='corosync', since=since)[:1]]
        print(f'\nTime since node{VICTIM} failed:')
        for step, time in sorted(self.steps + corosync_steps, key=lambda step: step[1]):
            print(f'  {time - self.failure_time:6.2f} s  {step}')
        print('From the new membership to the fence request: '
              f'{self._view_to_fence_request_ms():.0f} ms')
        print('\nThe survivors show what happened:')
        self._run_and_print(f'vcsctl log --node node{VICTIM}')
        self._run_and_print('vcsctl status')

    def _run_and_print(self, command):
        host = self.lab.hosts[SURVIVORS[0]]
        self.narrator.flush()
        output = host.run(f'COLUMNS=80 exec {command}')
        print(f'\n{host.name}# {command}\n{output}', flush=True)

    def _view_to_fence_request_ms(self):
        for node in self.cluster.select(SURVIVORS):
            log = node.query('log')
            for entry in log:
                if 'fence daemon accepted' in entry['text'] and entry.get('nodeid') == VICTIM:
                    view_ns = max(view['time_ns'] for view in log if view['log_code'] == 'view'
                                  and view['time_ns'] <= entry['time_ns'])
                    return (entry['time_ns'] - view_ns) / 1e6
        raise CheckFailed('no fence daemon received the request')


class Gfs2Demo(FailoverDemo):
    """Each node appends synced lines to a file of its own."""

    NEEDS = gfs2.NEEDS

    def __init__(self, lab):
        super().__init__(lab)
        self.filesystem = gfs2.Gfs2(self.cluster, 'data')

    def prepare_dlm(self):
        gfs2.start_dlmd(self.cluster)

    def start_writing(self):
        self.narrator.print_headline('each node mounts GFS2 and writes')
        self.prepare_dlm()
        self.filesystem.mkfs()
        self.filesystem.mount()
        for nodeid in self.cluster.nodeids:
            self.filesystem.start_writer(nodeid, f'node{nodeid}', f'file{nodeid}')
        for nodeid in self.cluster.nodeids:
            self.filesystem.wait_writes(f'node{nodeid}', 20)
            count = len(self.filesystem.synced_writes(f'node{nodeid}'))
            self.narrator.report(f'node{nodeid}', f'has synced {count} writes')

    def after_victim_killed(self):
        self.filesystem.start_writer(SURVIVORS[0], 'successor', f'file{VICTIM}', count=20)

    def wait_recovery(self, since):
        for step, pattern in (('locks recovered', r'dlm_recover \d+ generation \d+ done'),
                              ('journal replayed', r'jid=\d: Done|Journal replayed')):
            self.steps.append((step, self.lab.wait_for(pattern, None, 'kernel', since).time))
        self.steps.append((f'node{SURVIVORS[0]} writes to the file of node{VICTIM}',
                           self.filesystem.wait_writes('successor', 1, since).time))
        self.filesystem.wait_writes('successor', 20, since)
        for nodeid in SURVIVORS:
            self.filesystem.wait_writes(f'node{nodeid}', 20)

    def verify_synced_writes(self, keep):
        self.narrator.print_headline('verifying the synced writes')
        count = self.filesystem.verify_synced_writes(SURVIVORS[1])
        print(f'verified {count} synced writes from {len(self.lab.nodeids)} nodes: none lost')
        picture = Picture(self.failure_time, -0.5, self.steps[-1][1] - self.failure_time + 0.5)
        for nodeid in self.cluster.nodeids:
            picture.add_lane(f'node{nodeid}', [
                event.time for event in self.filesystem.synced_writes(f'node{nodeid}')],
                self.failure_time if nodeid == VICTIM else None)
        path = process.BUILD / 'recovery.svg'
        picture.write(path, f'node{VICTIM} fails. Each stroke is a synced write; times are '
                      'seconds since the failure.', self.steps)
        print(f'timeline: {path.relative_to(support.TOP)}')


class KernelDlmDemo(Gfs2Demo):
    """The GFS2 demo without the advisory daemon."""

    def prepare_dlm(self):
        self.cluster.parallel(lambda node: gfs2.load_modules(node.host))

    def start_writing(self):
        super().start_writing()
        self._check_no_daemon()

    def wait_recovery(self, since):
        super().wait_recovery(since)
        self._check_no_daemon()

    def _check_no_daemon(self):
        command = 'pidof vcs-dlmd dlm_controld; cat /sys/module/vcs_dlm/initstate'
        if self.run_and_require_same_output(command) != 'live':
            raise CheckFailed('vcs-dlmd or dlm_controld is running, or vcs_dlm is not loaded')
        self.narrator.report('all', 'vcs_dlm.ko manages the DLM; no vcs-dlmd is running')


class MinigfsDemo(FailoverDemo):
    """The demo with minigfs, in which the checker verifies every write in the disk's log."""

    def start_writing(self):
        self.narrator.print_headline('each node writes to the shared disk')
        self.cluster.mkfs()
        self.cluster.mount(batch=32)
        self.narrator.report('all', 'the filesystem is minigfs.ko, SHA-256\n'
                             f'{"":19}{self.run_and_require_same_output(CONSUMER_CHECKSUM)}')
        self.cluster.wait_commits(count=30)
        for node in self.cluster:
            self.narrator.report(f'node{node.nodeid}',
                                 f'has committed {node.minigfs_counter("committed")} transactions')
        self.cluster[VICTIM].wait_unapplied_transactions(8)

    def wait_recovery(self, since):
        replay, recoverer, transactions = self.cluster.wait_replay(VICTIM, since)
        if not transactions:
            raise CheckFailed('the failed node left no transaction to replay')
        self.steps += [('journal replayed', replay.time),
                       ('slots adopted', self.cluster.wait_slots_adopted(VICTIM, since).time)]
        self.cluster.wait_commits(*SURVIVORS, count=50)
        self.steps.append((f'node{recoverer} writes to the adopted slots',
                           self._first_adopted_slot_write_time(recoverer)))
        self.narrator.print_headline('the survivors continue')
        for node in self.cluster.select(SURVIVORS):
            self.narrator.report(f'node{node.nodeid}',
                                 f'has committed {node.minigfs_counter("committed")} transactions '
                                 f'and writes {node.minigfs_state("slots")} slots')

    def _first_adopted_slot_write_time(self, recoverer):
        slots = range((VICTIM - 1) * Cluster.SLOTS, VICTIM * Cluster.SLOTS)
        for record in self.lab.disk.records():
            if record.type != nbdlog.WRITE or record.time < self.failure_time:
                continue
            try:
                if layout.decode(record.data, layout.RECORD, recoverer - 1).slot in slots:
                    return record.time
            except layout.BadBlock:
                continue
        raise CheckFailed('no survivor has written to the slots of the failed node')

    def verify_synced_writes(self, keep):
        self.narrator.print_headline("the checker reads the disk's log")
        if not keep:
            self.cluster.unmount(*SURVIVORS)
        verdict = self.cluster.check_disk_log(at_rest=not keep)
        print(verdict.report())
        if not verdict.passed or [nodeid for nodeid, _ in verdict.recovered] != [VICTIM]:
            raise CheckFailed('the checker has found a violation')


CONSUMERS = {'gfs2': Gfs2Demo, 'kernel-dlm': KernelDlmDemo, 'minigfs': MinigfsDemo}
