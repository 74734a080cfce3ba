# SPDX-License-Identifier: GPL-2.0-only
"""What vcs-guestd promises, on real libvirt: cases, random rounds, and the demo."""

import random
import time

from hosts import SRV, cluster, expect


def others(hosts, number):
    return sorted(set(hosts.lab.numbers) - {number})


def forget(hosts, *names):
    """So that the next case has the processors."""
    for name in names:
        host = hosts.table(1)[name]['host']
        hosts.type(host, f'vcsctl guest remove {name} && {{ virsh destroy {name}; virsh undefine {name}; }}')


def crash(hosts, number, name):
    hosts.type(number, f'kill -9 $(cat /run/libvirt/qemu/{name}.pid)')


def reboot(hosts, number):
    hosts.kill(number)
    hosts.come(number)


def a_host_dies(hosts):
    """After a migration: it changes how QEMU writes to the disk."""
    hosts.add(1, 'web', options='--prefer 2')
    hosts.migrate('web', 1, 3)
    for _ in range(4):
        hosts.await_count('web', [3])
    hosts.kill(3)
    count = hosts.await_count('web', [2])
    hosts.check()
    print(f'guests: web executes {count.time - hosts.fenced[3]:.2f} s after the fence')
    expect(hosts.await_state('web', 'running')['why'] == 'node 3 has failed; preferred', hosts.show(1))
    hosts.come(3)
    hosts.until(lambda: 'web' not in hosts.type(3, 'virsh list --all'), 'node 3 forgets web')
    forget(hosts, 'web')


def virsh_is_followed(hosts):
    hosts.add(1, 'db')
    hosts.type(1, 'virsh shutdown db')
    expect(hosts.await_state('db', 'stopped')['wanted'] == 'stopped', 'db is still wanted')
    hosts.until(lambda: 'wanted=stopped' in hosts.type(2, f'cat {SRV}/vcs-guests/db.xml'), 'its file')
    hosts.refused(1, 'virsh migrate --offline --persistent --undefinesource db '
                     'qemu+tcp://10.77.0.2/system', 'only while it runs')
    hosts.type(1, 'virsh start db')
    hosts.await_state('db', 'running')
    hosts.refused(2, 'virsh create /tmp/db.xml', 'db belongs to node 1: start it there')
    hosts.migrate('db', 1, 2)
    hosts.migrate('db', 2, 3, '--persistent --undefinesource')
    hosts.type(3, 'virsh reset db')
    hosts.await_count('db', [3])
    expect(hosts.await_state('db', 'running')['host'] == 3, 'a reset has moved db')
    hosts.type(3, 'virsh destroy db; virsh undefine db')
    hosts.until(lambda: 'db' not in hosts.table(1), 'db is no longer listed')


def a_guest_crashes(hosts):
    hosts.add(2, 'frail')
    for run in 2, 3, 4:
        crash(hosts, 2, 'frail')
        hosts.until(lambda run=run: hosts.counts['frail'][-1].run == run, f'run {run} of frail')
        hosts.await_state('frail', 'running')
    crash(hosts, 2, 'frail')
    hosts.await_state('frail', 'crashed', 'has crashed 4 times')
    expect('BAD   guests    frail: has crashed 4 times' in hosts.examine(1), hosts.examine(1))
    hosts.type(2, 'virsh start frail')
    hosts.await_state('frail', 'running')
    forget(hosts, 'frail')


def mistakes_are_refused(hosts):
    hosts.define(1, 'local', folder='/run')
    hosts.refused(1, 'vcsctl guest add local', '/run/local.img is not on a GFS2')
    hosts.refused(2, 'vcsctl guest add local', 'libvirt of this host has no such guest')
    hosts.refused(2, 'vcsctl guest remove local', 'no such guest is listed')
    hosts.refused(2, 'vcsctl guest add ../x', 'no slash')
    hosts.type(1, 'virsh start local; virsh destroy local; virsh undefine local')
    hosts.define(1, 'direct')
    hosts.type(1, '''sed "s/<driver /&cache='none' /" /etc/libvirt/qemu/direct.xml >/run/xml &&
                     virsh define /run/xml''')
    hosts.refused(1, 'vcsctl guest add direct', 'its disk hda bypasses the page cache')
    hosts.add(1, 'twice')
    hosts.refused(1, 'vcsctl guest set twice --prefer 9', 'takes a node whose vcs-guestd runs')
    hosts.type(1, f'echo broken >{SRV}/vcs-guests/direct.xml')
    hosts.refused(1, 'virsh start direct', 'not in its table')
    hosts.until(lambda: 'direct.xml: its first line is broken' in hosts.show(2), 'a complaint', pause=1)
    hosts.type(1, f'rm {SRV}/vcs-guests/direct.xml; virsh undefine direct')
    hosts.refused(1, 'vcsctl guest add twice', 'listed already')
    hosts.type(1, 'truncate -s 1M /run/more; virsh attach-disk --config twice /run/more hdb')
    hosts.await_state('twice', 'running', '/run/more is not on a GFS2')
    hosts.migrate('twice', 1, 2)
    crash(hosts, 2, 'twice')
    hosts.await_state('twice', 'waiting', '/run/more is not on a GFS2')
    # Each host tries it once.
    hosts.lab.sleep(3)
    hosts.type(hosts.table(1)['twice']['host'], 'virsh detach-disk --config twice hdb')
    hosts.await_state('twice', 'running', '^$')
    forget(hosts, 'twice')


def a_missing_hook_is_noticed(hosts):
    def restart():
        hosts.type(3, 'killall libvirtd; while pidof libvirtd; do usleep 100000; done')
        hosts.start_libvirtd(3)

    hosts.type(3, 'mv /etc/libvirt/hooks /run')
    restart()
    hosts.until(lambda: 'node 3 takes no guests: libvirt does not call' in hosts.show(1), 'a complaint')
    expect('node 3 takes no guests' in hosts.examine(1), hosts.examine(1))
    hosts.type(3, 'mv /run/hooks /etc/libvirt')
    restart()
    hosts.await_open(3)


def an_overlay_is_not_lost(hosts):
    """As a backup program makes one. The guest would count again from the snapshot."""
    hosts.add(3, 'backed')
    hosts.type(3, 'virsh snapshot-create-as backed --disk-only --no-metadata')
    for _ in range(3):
        hosts.await_count('backed', [3])
    hosts.kill(3)
    hosts.await_count('backed', [1, 2])
    hosts.check()
    hosts.come(3)
    forget(hosts, 'backed')


def the_disks_of_its_qemu_count(hosts):
    """The file is older than the snapshot."""
    hosts.add(1, 'unseen')
    hosts.end_daemon(*hosts.lab.numbers, signal='INT')
    hosts.type(1, 'virsh snapshot-create-as unseen --disk-only --no-metadata')
    hosts.start_daemon(*hosts.lab.numbers)
    hosts.await_state('unseen', 'running')
    for _ in range(3):
        hosts.await_count('unseen')
    crash(hosts, 1, 'unseen')
    hosts.until(lambda: hosts.counts['unseen'][-1].run == 2, 'its second run')
    hosts.check()
    forget(hosts, 'unseen')


def daemons_restart(hosts):
    hosts.add(3, 'calm')
    hosts.add(2, 'asleep')
    hosts.type(2, 'virsh managedsave asleep')
    hosts.until(lambda: 'wanted=stopped' in hosts.type(1, f'cat {SRV}/vcs-guests/asleep.xml'), 'its file')
    for numbers in [3], [1], hosts.lab.numbers:
        hosts.start_daemon(*numbers, signal='KILL')
        expect(hosts.await_state('calm', 'running')['host'] == 3, 'calm has moved')
        expect(hosts.await_state('asleep', 'stopped')['host'] == 2, 'asleep has moved')
    expect(hosts.await_count('calm').run == 1, 'calm has booted again')
    hosts.type(2, 'killall -HUP vcs-guestd; virsh start asleep')
    expect(hosts.await_count('asleep').run == 1, 'asleep has lost its saved memory')
    hosts.lab.doom(3)
    hosts.type(3, 'killall -KILL vcs-guestd')
    hosts.await_count('calm', [1, 2])
    expect(3 in hosts.lab.ended, 'node 3 still runs')
    hosts.come(3)
    forget(hosts, 'calm', 'asleep')


def each_host_reboots(hosts):
    names = 'one', 'two'
    for number, name in enumerate(names, 1):
        hosts.add(number, name)
    for number in hosts.lab.numbers:
        print(hosts.type(number, 'vcsctl drain'), end='')
        expect(not hosts.type(number, 'virsh -q list --all').strip(), 'a definition has stayed')
        reboot(hosts, number)
    for name in names:
        expect(hosts.await_count(name).run == 1, f'{name} has booted again')
    forget(hosts, *names)


def a_drain_without_migration(hosts):
    hosts.add(1, 'fixed')
    hosts.start_daemon(1, scheme='qemu+tls', signal='INT')
    hosts.await_state('fixed', 'running')
    hosts.refused(1, 'vcsctl drain', 'guests cannot migrate to qemu.tls://10.77.0.[23]/')
    hosts.add(1, 'large', mib=2000)
    hosts.refused(1, 'vcsctl drain', 'no other host takes large')
    print(hosts.type(1, 'vcsctl drain --force'), end='')
    expect(hosts.await_count('fixed', [2, 3]).run == 2, 'fixed has not booted again')
    reboot(hosts, 1)
    hosts.await_state('large', 'waiting', 'waits for a host with 2000 MiB')
    forget(hosts, 'fixed', 'large')


CASES = {case.__name__: case for case in (
    a_host_dies, virsh_is_followed, a_guest_crashes, mistakes_are_refused, a_missing_hook_is_noticed,
    an_overlay_is_not_lost, the_disks_of_its_qemu_count, daemons_restart, each_host_reboots,
    a_drain_without_migration)}

# What "make check" has the time for.
CHECK = [case.__name__ for case in (
    virsh_is_followed, an_overlay_is_not_lost, the_disks_of_its_qemu_count)]


def cases(names):
    """One after the other, on the same hosts."""
    with cluster() as hosts:
        for name in names:
            print(f'guests: {name.replace("_", " ")}', flush=True)
            CASES[name](hosts)


class Faults:
    """Random rounds with three guests. Each happens to the host of one of them."""

    def __init__(self, hosts, seed):
        self.hosts, self.rng = hosts, random.Random(seed)
        self.wanted = {}
        for number in hosts.lab.numbers:
            hosts.add(number, f'guest{number}')
            self.wanted[f'guest{number}'] = True

    def _returns(self, number):
        self.hosts.fenced.pop(number, None)
        self.hosts.until(lambda: number in self.hosts.fenced, 'the fence')
        self.hosts.come(number)

    def _begin_migration(self, name, number):
        target = self.rng.choice(others(self.hosts, number))
        self.hosts.lab.start(number, f'virsh -q migrate --live {name} '
                                     f'qemu+tcp://10.77.0.{target}/system tcp://10.77.0.{target}')
        self.hosts.lab.sleep(self.rng.uniform(0.2, 2.5))
        return target

    def dies(self, _, number):
        self.hosts.kill(number)
        self._returns(number)

    def is_cut_off(self, _, number):
        self.hosts.lab.doom(number)
        self.hosts.lab.drop(number, 77)
        self._returns(number)

    def dies_in_a_migration(self, name, number):
        self.dies(name, self.rng.choice((number, self._begin_migration(name, number))))

    def loses_its_daemon_in_a_migration(self, name, number):
        numbers = number, self._begin_migration(name, number)
        self.hosts.start_daemon(*self.rng.sample(numbers, self.rng.choice((1, 2))), signal='KILL')

    def migrates(self, name, number):
        if self.wanted[name]:
            self.hosts.migrate(name, number, self.rng.choice(others(self.hosts, number)))

    def restarts_all_daemons(self, *_):
        self.hosts.start_daemon(*self.hosts.lab.numbers, signal='INT')

    def is_told_by_virsh(self, name, number):
        verb = self.rng.choice(('shutdown', 'destroy')) if self.wanted[name] else 'start'
        self.hosts.type(number, f'virsh {verb} {name}')
        self.wanted[name] = verb == 'start'

    def drains(self, _, number):
        self.hosts.type(number, 'vcsctl drain')
        reboot(self.hosts, number)

    KINDS = (dies, is_cut_off, dies_in_a_migration, loses_its_daemon_in_a_migration, migrates,
             restarts_all_daemons, is_told_by_virsh, drains)

    def _settle(self):
        for number in self.hosts.lab.numbers:
            self.hosts.type(number, 'while pidof virsh; do usleep 100000; done')
        for name, wanted in self.wanted.items():
            entry = self.hosts.await_state(name, 'running' if wanted else 'stopped', '^$')
            if wanted:
                self.hosts.await_count(name, [entry['host']])

    def round(self, kind):
        name = self.rng.choice(sorted(self.wanted))
        number = self.hosts.table(1)[name]['host']
        print(f'guests: node {number} with {name} {kind.__name__.replace("_", " ")}', flush=True)
        kind(self, name, number)
        self._settle()


def faults(seed, rounds):
    """Each kind once, and then any."""
    with cluster() as hosts:
        life = Faults(hosts, seed)
        kinds = life.rng.sample(Faults.KINDS, len(Faults.KINDS))
        for kind in (kinds + life.rng.choices(kinds, k=rounds))[:rounds]:
            life.round(kind)
        print(f'guests: seed {seed}: {rounds} rounds; {hosts.check()} counts, and none came twice')


def demo():
    def headline(text):
        print(f'\n-- {text} ({time.monotonic() - begin:.0f} s) --', flush=True)

    def show(number, command):
        print(f'node{number}# {command}\n{hosts.type(number, command).strip()}', flush=True)

    def tell(count):
        print(f'web says: on node {count.host}, boot {count.run}, count {count.count}', flush=True)

    begin = time.monotonic()
    print('Three hosts in User-mode Linux, with GFS2 on a shared disk, and with Debian\'s libvirt and '
          'QEMU.\nTheir guest is a boot sector that counts on its disk.', flush=True)
    with cluster() as hosts:
        headline('the hosts are up; node 3 gets a guest')
        hosts.define(3, 'web')
        show(3, 'virsh start web')
        show(3, 'vcsctl guest add web')
        for _ in range(3):
            tell(hosts.await_count('web'))
        headline('node 3 loses power')
        died = hosts.kill(3)
        first = hosts.await_count('web', [1, 2])
        tell(first)
        for _ in range(2):
            tell(hosts.await_count('web'))
        print(f'\nFrom the death of node 3:\n  {hosts.fenced[3] - died:6.2f} s  fenced\n'
              f'  {first.time - died:6.2f} s  web has booted on node {first.host}, and writes to its disk\n')
        show(2, 'vcsctl guest')
        print(f'\nIts disk has had {hosts.check()} counts: none came twice, and none was lost.')
    print(f'\ndemo: all of it happened, in {time.monotonic() - begin:.0f} s')
