# SPDX-License-Identifier: GPL-2.0-only
"""A lab: hosts, the network between them, their shared disk and power switch.

    with Lab(Needs(hosts=3)) as lab:
        lab.boot()
        lab.network.partition([1], [2, 3])
        print(lab.hosts[1].run('uname -r'))
"""

import contextlib
import dataclasses
import random
import re
import shutil

from . import initramfs, kernel, patched, process, rundir
from .disk import Disk, UnloggedDisk
from .errors import LabError, TimedOut
from .events import EventLog
from .loop import Loop
from .network import Network
from .power import PowerSwitch
from .qemu import QemuHost
from .uml import UmlHost

FIRST_POLL_SECONDS, MAX_POLL_SECONDS = 0.02, 1
DEBUG_MEMORY_FACTOR = 3
DEBUG_PATIENCE = 3


@dataclasses.dataclass(frozen=True)
class Needs:
    """What a test needs from its lab.

    mode        "virtual" and "realtime" are User-mode Linux in virtual or real
                time; "qemu" is QEMU
    kernel      a name for kernel.get(); by default "uml-plain" or "stock"
    links       network cards of each host, 1 or 2; each link has its own switch
    memory      MiB for each host
    disk_size   MiB of the shared disk
    disk_log    False is faster, but disables the disk's log and faults; ignored in QEMU
    software    functions that add files to the initramfs, a cpio.Archive
    persistent  /etc and /var/lib are on a local disk and survive a reboot
    kmemleak    enable kmemleak, if the kernel has it; this makes hosts slow
    reorder     the disk completes concurrent writes in a random order; needs disk_log
    dlm         the hosts have the fixed DLM and GFS2, and vcs_dlm
    reverted    a patch that these modules lack, as a name for patched.find_fix()
    patched     modules of patched.SAN_MODULES to rebuild with patches/linux
    patched_on  the hosts that have those modules; by default all
    cpus        for each host; only with QEMU or the kernel "uml-smp-debug"
    vmgenid     a host notices when it is restored from a snapshot; QEMU only
    debian      hosts boot an installed Debian (scripts/guest-disk); QEMU only
    upgrades    the Debian image also offers a newer version of the project's packages
    """

    hosts: int = 3
    mode: str = 'virtual'
    kernel: str = None
    links: int = 1
    memory: int = 320
    disk_size: int = 64
    disk_log: bool = True
    software: tuple = ()
    persistent: bool = False
    kmemleak: bool = False
    reorder: bool = True
    dlm: bool = False
    reverted: str = None
    patched: tuple = ()
    patched_on: tuple = None
    cpus: int = 1
    vmgenid: bool = False
    debian: bool = False
    upgrades: bool = False


class Lab:
    """A running lab, with the attributes hosts (by node ID), network, disk, power, events and rng.

    provider is the subclass of stack.node.Node that a Cluster in this lab uses by default.
    """

    def __init__(self, needs, seed=0, provider=None):
        if needs.mode != 'qemu' and (needs.vmgenid or needs.debian):
            raise LabError(f'vmgenid and debian require mode="qemu": {needs}')
        if needs.mode != 'qemu' and needs.cpus > 1 and needs.kernel != 'uml-smp-debug':
            raise LabError(f'cpus > 1 requires mode="qemu" or kernel="uml-smp-debug": {needs}')
        self.needs = needs
        self.mode = needs.mode
        self.nodeids = list(range(1, needs.hosts + 1))
        self.seed = seed
        self.rng = random.Random(seed)
        self.provider = provider
        self.software = (*needs.software, *(provider.SOFTWARE if provider else ()))
        process.build_programs()
        self.kernel = kernel.get(needs.kernel or ('stock' if self.mode == 'qemu' else 'uml-plain'))
        if needs.dlm:
            self.software += (patched.dlm_software(self.kernel, needs.reverted),)
        self.memory = needs.memory * (DEBUG_MEMORY_FACTOR if self.kernel.debug else 1)
        self.kernel_arguments = ['quiet', 'loglevel=5', 'panic=-1', 'printk.devkmsg=on',
                                 # This is Debian's default. vcs-dlmd needs it for disk heartbeats.
                                 'bdev_allow_write_mounted=1',
                                 # On an installed Debian, vcs-tools sets this.
                                 *([] if needs.debian else ['oops=panic']),
                                 'log_buf_len=4M', *([] if needs.kmemleak else ['kmemleak=off'])]
        # Compile now, before _set_up() binds this process to one CPU or raises its priority.
        initramfs.build(self.kernel, self.software)
        for name in needs.patched:
            patched.san_module(self.kernel, name)
        self.debian_image = self.kernel.debian_image(needs.upgrades) if needs.debian else None
        with contextlib.ExitStack() as stack:
            self._set_up(stack)
            self._cleanup = stack.pop_all()

    def _set_up(self, stack):
        def closing(resource):
            return stack.enter_context(contextlib.closing(resource))

        needs, virtual = self.needs, self.mode == 'virtual'
        stack.enter_context(process.single_cpu() if virtual else process.raised_priority())
        self.directory = stack.enter_context(rundir.create())
        self.loop = closing(Loop(DEBUG_PATIENCE if self.kernel.debug and not virtual else 1))
        self.events = closing(EventLog(self.loop, self.directory / 'events'))
        self.network = closing(Network(self))
        self.loop.virtual_clock = self.network if virtual else None
        logged = needs.disk_log or self.mode == 'qemu'
        self.disk = closing((Disk if logged else UnloggedDisk)(self, needs.disk_size << 20))
        self.power = PowerSwitch(self)
        self.hosts = {nodeid: (QemuHost if self.mode == 'qemu' else UmlHost)(self, nodeid)
                      for nodeid in self.nodeids}
        for host in self.hosts.values():
            stack.callback(host.stop_machine)
            if self.mode == 'qemu' and not (needs.debian or needs.persistent):
                host.use_template()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self._cleanup.close()

    # Hosts

    def boot(self, *nodeids):
        """Boot these hosts (default: all) if they are off, and wait until they are up."""
        hosts = [self.hosts[nodeid] for nodeid in nodeids or self.nodeids]
        for host in hosts:
            if host.state == 'off':
                host.boot()
        for host in hosts:
            host.wait_up()

    def running_hosts(self):
        return [host for host in self.hosts.values() if host.state == 'up']

    def run_on_all(self, command, nodeids=None, timeout=60):
        """Run a command concurrently on these hosts, or on all that are up.

        The command must succeed. $NODEID is set to the host's number. Returns the outputs by node
        ID.
        """
        if nodeids is None:
            nodeids = [host.nodeid for host in self.running_hosts()]
        jobs = {nodeid: self.hosts[nodeid].start(f'NODEID={nodeid}; {command}')
                for nodeid in nodeids}
        return {nodeid: job.result(timeout) for nodeid, job in jobs.items()}

    # Time and events. Every wait fails as soon as a kernel warns or a host dies.

    def now(self):
        """Return the lab's time in seconds, which all events use."""
        return self.loop.now()

    def meets_time_limit(self, seconds, limit):
        """Return whether seconds is at most limit. Outside virtual time, always return True.

        Real-time durations depend on the load of the build machine, so they are not checked.
        """
        return self.mode != 'virtual' or seconds <= limit

    def sleep(self, seconds):
        """Let time pass. Use this only to prolong a fault or to verify that nothing happens."""
        self.loop.sleep(seconds)

    def note(self, text):
        self.events.add(0, 'lab', text)

    def cursor(self):
        """Return the current position in the event log, for since=."""
        return len(self.events.events)

    def wait_for(self, pattern, nodeid=None, source=None, since=0, timeout=30, count=1):
        """Wait for the first (or count-th) matching event after the cursor since, and return it."""
        return self.events.wait(re.compile(pattern).search, f'/{pattern}/', nodeid, source,
                                since, timeout, count)

    def wait_until(self, condition, timeout=30, what='a condition'):
        """Wait until condition() is true; return its result. condition() must not query a host."""
        return self.loop.wait_until(condition, timeout, what)

    def poll(self, condition, timeout=30, what='a condition', max_interval=MAX_POLL_SECONDS):
        """Like wait_until(), for a condition that queries a host."""
        timeout *= self.loop.patience
        deadline, interval = self.now() + timeout, FIRST_POLL_SECONDS
        while not (result := condition()):
            if self.now() >= deadline:
                raise TimedOut(f'timed out after {timeout} s waiting for {what}')
            self.sleep(interval)
            interval = min(interval * 1.5, max_interval)
        return result

    # Checks and cleanup at the end of a test

    def check_kernel_logs(self):
        """Fail if a kernel has logged a warning that the test did not allow."""
        for host in self.hosts.values():
            host.check_console()
        self.loop.raise_failures()

    def save_logs(self, target):
        self.events.flush()
        shutil.rmtree(target, ignore_errors=True)
        target.mkdir(parents=True)
        for path in self.directory.iterdir():
            if path.is_file() and path.suffix != '.img':
                shutil.copy(path, target)
