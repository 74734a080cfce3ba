# SPDX-License-Identifier: GPL-2.0-only
"""Hosts with an installed Debian, set up with the commands from the documentation."""

import re
import types

import support
from lab import process

from . import gfs2

THREE_NODES = 'installation/three-nodes.rst'
TWO_NODES = 'installation/two-nodes.rst'

# A script that acts as the editor with which the administrator writes fence.conf.
EDITOR = '''#!/bin/sh
cat >"$1" <<END
[default]
agent = /usr/sbin/fence_lab
END
'''

# An administrator's firewall, to which the tutorials add their rules.
FIREWALL = '''flush ruleset
table inet filter {{
    chain input {{
        type filter hook input priority filter; policy drop;
        iif lo accept
        ct state established,related accept
        {input_rules}
    }}
    chain forward {{
        type filter hook forward priority filter; policy drop;
        {forward_rules}
    }}
}}
'''


def wait_systemd_booted(lab, *nodeids):
    """Wait until systemd has finished booting these hosts (default: all). Tolerate failed units."""
    lab.run_on_all('systemctl is-system-running --wait || systemctl --failed',
                   nodeids or lab.nodeids, timeout=300)


def prepare(lab):
    """Add the lab's editor and the program "lines" to all hosts."""
    for host in lab.hosts.values():
        host.allow(gfs2.HARMLESS_WARNING)
        host.put('/usr/local/bin/editor', EDITOR, 0o755)
        host.put('/usr/local/bin/lines', (process.BUILD / 'guest/lines').read_bytes(), 0o755)
    wait_systemd_booted(lab)


def boot(lab, *nodeids):
    lab.boot(*nodeids)
    wait_systemd_booted(lab, *nodeids)


def start_poweroff(host):
    host.expect_exit()
    host.start('systemctl poweroff')


def reboot(host, kernel=None, timeout=120):
    start_poweroff(host)
    host.wait_exit(timeout)
    host.kernel = kernel or host.kernel
    boot(host.lab, host.nodeid)


def _start_logged(host, command):
    host.lab.events.add(host.nodeid, 'lab', f'entered: {command}')
    return host.spawn(f'yes 2>/dev/null | {{ {command}\n}}', 'output')


def enter(host, *commands, timeout=300):
    """Run commands, answering yes to every question. Return the output of the last command.

    The commands and their output go to the event log. The manual's examples are copied from there.
    """
    for command in commands:
        output = _start_logged(host, command).result(timeout)
    return output


def enter_on_all(lab, commands, nodeids=None, timeout=600):
    """Like enter(), with each command running concurrently on these hosts."""
    hosts = [lab.hosts[nodeid] for nodeid in nodeids] if nodeids else lab.running_hosts()
    for command in commands:
        for job in [_start_logged(host, command) for host in hosts]:
            job.result(timeout)


def create_cluster(lab, nodeids=None, page=THREE_NODES):
    """Follow a tutorial until the cluster runs. Return the tutorial's mkfs and mount commands."""
    steps = tutorial(page)
    enter_on_all(lab, steps.install)
    enter(lab.hosts[1], *steps.configure)
    enter_on_all(lab, steps.start, nodeids)
    return steps.mkfs, steps.mount


def create_gfs2(lab, nodeids=None, page=THREE_NODES):
    """Follow a tutorial until GFS2 is mounted on /srv. Returns the commands to mount."""
    mkfs, mount = create_cluster(lab, nodeids, page)
    enter(lab.hosts[1], mkfs)
    enter_on_all(lab, mount, nodeids)
    return mount


def tutorial(page):
    """Return the commands of a tutorial.

    Omits what the lab's hosts already have: host names, SSH keys, kernel headers, the built
    packages and a fence agent.
    """
    install, load = guide(page, 'Installing the packages')
    create, = guide(page, 'Creating the cluster')
    _, edit, copy, query_devices = guide(page, 'Configuring fencing')
    enable, list_nodes = guide(page, 'Starting the cluster')
    (mkfs,), (add_to_fstab, mount) = guide(page, 'Creating the filesystem')
    write, (read,), (status,), _ = guide(page, 'Verifying the cluster')
    return types.SimpleNamespace(
        install=install + load, configure=create + edit + copy,
        start=query_devices + enable + list_nodes, mkfs=mkfs, mount=[add_to_fstab, mount],
        write=write, read=read, status=status)


def load_firewall(lab, input_rules, forward_rules=()):
    """Install a persistent firewall that drops all traffic that these rules do not accept."""
    for host in lab.running_hosts():
        host.put('/etc/nftables.conf', FIREWALL.format(input_rules='; '.join(input_rules),
                                                       forward_rules='; '.join(forward_rules)))
    enter_on_all(lab, ['systemctl enable --now nftables', 'systemctl reload nftables'])


def firewall_rules(document, heading):
    """Return the nftables rules in a section of the manual, as one list per code block."""
    blocks = _guide_section(document, heading).split('.. code-block::')[1:]
    return [re.findall(r'^ +(.+ accept)$', block, re.M) for block in blocks]


def readme(heading):
    """Return the commands in a section of README.md, as one list per code block."""
    section = _section('README.md', rf'## {re.escape(heading)}\n', '## ')
    return [[line.strip() for line in block.splitlines()]
            for block in re.findall(r'(?:^    .+\n)+', section, re.M)]


def guide(document, heading):
    """Return the commands in a section of a file in Documentation, as one list per code block."""
    # Skip directives such as ".. warning::", which end in two colons but start no literal block.
    blocks = re.split(r'^(?! *\.\. ).*::\n', _guide_section(document, heading), flags=re.M)[1:]
    return [re.findall(r'^\t(.+)$', block, re.M) for block in blocks]


def _guide_section(document, heading):
    return _section(f'Documentation/{document}', rf'{re.escape(heading)}\n=+\n', r'[^\n]+\n=+\n')


def _section(path, heading, next_heading):
    text = (support.TOP / path).read_text().replace('192.0.2.', '10.77.0.')
    match = re.search(rf'^{heading}(.*?)(?=^{next_heading}|\Z)', text, re.M | re.S)
    if not match:
        raise LookupError(f'{path} has no heading that matches {heading}')
    return match[1]
