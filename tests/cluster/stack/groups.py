# SPDX-License-Identifier: GPL-2.0-only
"""User-space members of a group (guest/netlink/member.c)."""


class Member:
    """A running "member" program. previous lists the group's members before the program joined."""

    def __init__(self, node, group='g'):
        self.node = node
        self._source = f'member-{group}'
        self._fifo = fifo = f'/run/{self._source}'
        since = node.lab.cursor()
        # Descriptor 3 keeps the FIFO open for writing.
        self.job = node.host.spawn(f'[ -p {fifo} ] || mkfifo {fifo}; exec 3<>{fifo}; '
                                   f'exec member {node.cluster.name} {group} <{fifo}',
                                   self._source)
        self.previous = self.wait_for('^before', since).text

    def command(self, line):
        """Send a command, and wait until the program has executed it."""
        since = self.node.lab.cursor()
        self.node.host.put(self._fifo, f'{line}\n')
        self.wait_for(f'^{line}: ', since)

    def wait_for(self, pattern, since, timeout=30):
        return self.node.lab.wait_for(pattern, self.node.nodeid, self._source, since, timeout)

    def find(self, pattern='', since=0):
        """Return the program's output lines that match the pattern."""
        return [event.text for event in self.node.lab.events.find(
            pattern, self.node.nodeid, self._source, since)]

    def wait_recovery(self, pattern, since):
        """Wait for the end of a recovery whose "start" line matches the pattern."""
        def is_finished():
            return any(self.find(f'^finish {line.split()[1]}$', since)
                       for line in self.find(f'^start .*{pattern}', since))
        self.node.lab.wait_until(is_finished, 30, f'node {self.node.nodeid} to finish a recovery '
                                                  f'that matches /{pattern}/')

    def kill(self):
        self.job.kill()
        self.job.wait()


def form_group(cluster, manual=()):
    """Start a member on each node. Members in "manual" acknowledge callbacks only on command."""
    since = cluster.lab.cursor()
    members = {node.nodeid: Member(node) for node in cluster}
    for member in members.values():
        member.wait_recovery(f'members {",".join(map(str, members))} ', since)
    for nodeid in manual:
        members[nodeid].command('hand')
    return members
