# SPDX-License-Identifier: GPL-2.0-only
"""Guests with Debian, and with the packages of the project: what the README and the guides tell
to type there."""

import re

from vmlib.paths import TOP

# What an administrator would type there.
EDITOR = """#!/bin/sh
cat >"$1" <<END
[default]
agent = /usr/sbin/fence_lab
END
"""
PLACES = {'192.0.2.': '10.77.0.'}


def prepare(lab, *nodes):
    """Returns when all has been started; some unit of Debian's may have failed."""
    for node in nodes or lab.nodes:
        lab.guests[node].put('/usr/local/bin/editor', EDITOR, 0o755)
    lab.each('systemctl is-system-running --wait || systemctl --failed', nodes, timeout=300)


def typed(guest, command, timeout=300):
    """Its output. Whatever it asks is answered with yes."""
    guest.lab.events.add(guest.node, 'lab', f'typed: {command}')
    return guest.run(f'yes | {{ {command}\n}}', timeout)


def typed_on_each(lab, commands, nodes=(), timeout=600):
    """At the same time on all."""
    for command in commands:
        lab.say(f'typed on each: {command}')
        lab.each(f'yes | {{ {command}\n}}', nodes, timeout)


def join(lab, nodes=()):
    """From bare machines to a cluster, by the README. Returns its commands that make and mount a
    GFS2."""
    install, create, fence, enable, make, mount = readme('GFS2 on three machines')
    typed_on_each(lab, install)
    for command in create:
        typed(lab.guests[1], command)
    typed_on_each(lab, fence + enable, nodes)
    return make, mount


def readme(heading):
    """The commands below a heading of the README: a list for each block."""
    section = _section('README.md', rf'## {re.escape(heading)}\n', '## ')
    return [[line.strip() for line in block.splitlines()]
            for block in re.findall(r'(?:^    .+\n)+', section, re.M)]


def guide(document, heading):
    """The same of a file in Documentation."""
    section = _section(f'Documentation/{document}', rf'{re.escape(heading)}\n=+\n',
                       r'[^\n]+\n=+\n')
    return [re.findall(r'^\t(.+)$', block, re.M) for block in section.split('::\n')[1:]]


def _section(path, heading, following):
    text = (TOP / path).read_text()
    for theirs, ours in PLACES.items():
        text = text.replace(theirs, ours)
    return re.search(rf'^{heading}(.*?)(?=^{following}|\Z)', text, re.M | re.S)[1]
