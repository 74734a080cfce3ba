# SPDX-License-Identifier: GPL-2.0-only
"""A host fails, and vcs-guestd restarts its guest on another host."""

import time

from lab.lab import Lab, Needs
from stack import configuration, libvirt
from stack.providers import CmanNode


def main():
    def print_headline(text):
        print(f'\n-- {text} ({time.monotonic() - start:.0f} s) --', flush=True)

    def run_and_print(nodeid, command):
        output = hosts.run(nodeid, f'COLUMNS=80 {command}').strip()
        print(f'node{nodeid}# {command}\n{output}', flush=True)

    def print_guest_counter(nodeids=None):
        line = hosts.wait_count('web', nodeids)
        print(f'web: on node{line.host}, boot {line.run}, count {line.count}', flush=True)
        return line

    start = time.monotonic()
    print("Three User-mode Linux hosts share a GFS2 and run Debian's libvirt and QEMU.\n"
          'Their guest is a boot sector that increments a counter on its disk.', flush=True)
    with Lab(Needs(**libvirt.NEEDS), provider=CmanNode) as lab:
        hosts = libvirt.Hypervisors(lab)
        configuration.write_node_names_conf(lab)
        print_headline('the hosts are up; node3 starts a guest')
        hosts.define(3, 'web')
        run_and_print(3, 'virsh start web')
        run_and_print(3, 'vcsctl guest add web')
        for _ in range(3):
            print_guest_counter()

        print_headline('node3 loses power')
        since, failure = lab.cursor(), lab.now()
        lab.hosts[3].kill()
        first, *_ = [print_guest_counter([1, 2]) for _ in range(3)]
        fence = hosts.cluster.wait_fenced(3, since)
        print(f'\nTime since the failure:\n  {fence.time - failure:6.2f} s  node3 is fenced\n'
              f'  {first.time - failure:6.2f} s  web has booted on node{first.host} '
              'and writes to its disk\n')
        run_and_print(2, 'vcsctl guest list')
        run_and_print(2, 'vcsctl status')
        print(f'\nVerified {hosts.verify_guest_writes()} writes of the guest: '
              'none repeated, none lost.')
        lab.check_kernel_logs()
    print(f'\ndemo: finished in {time.monotonic() - start:.0f} s')
