# SPDX-License-Identifier: GPL-2.0-only
"""One cluster node, with the commands that an administrator would run on it."""

import json

from lab.errors import CheckFailed

MINIGFS_STATE = '/sys/module/minigfs/state'

FENCE_CONF = '''\
[daemon]
clusters = {name}

[default]
agent = /usr/sbin/fence_lab
timeout = {timeout}
retries = {retries}
retry_delay = 1
'''

NETLINK_GENERIC = '16'


def event_matcher(name, fields):
    """Return a matcher for EventLog that selects lines of "vcsctl monitor -j"."""
    wanted = {'event': name, **fields}.items()

    def matches(text):
        event = json.loads(text) if text.startswith('{') and text.endswith('}') else {}
        return all(event.get(key) == value for key, value in wanted) and event
    return matches


class Node:
    """The base class of a node. providers.py has a subclass for each membership provider."""

    PROVIDER = None
    MODULE = None
    # What this provider adds to the hosts' initramfs; see lab.Needs.software.
    SOFTWARE = ()

    def __init__(self, cluster, nodeid):
        self.cluster = cluster
        self.lab = cluster.lab
        self.nodeid = nodeid
        self.host = cluster.lab.hosts[nodeid]
        self.fenced = None

    # Before the join

    def prepare(self):
        """Load the modules and start the daemons. Call this after each boot."""
        self.load_modules()
        self.start_monitor()
        self.start_fenced()
        self.start_provider()

    def load_modules(self):
        self.host.run(f'exec modprobe -a vcs {self.MODULE}')

    def unload_modules(self):
        """Undo prepare(), after the node has left the cluster."""
        self.host.run('exec killall vcs-fenced vcsctl')
        self.fenced.wait()
        self.stop_provider()
        self.host.run(f'rmmod {self.MODULE} && rmmod vcs')

    def start_provider(self):
        raise NotImplementedError

    def stop_provider(self):
        """Stop the provider's daemons, if it has any."""

    def wait_reachable(self, peer, since):
        """Wait until this node's messages can reach a peer."""

    def join_arguments(self):
        """Return the arguments of "vcsctl cluster join" that follow the cluster name."""
        raise NotImplementedError

    def start_monitor(self, options='-j'):
        """Start a job that logs the events of vcs.ko with the source "monitor", and return it."""
        def is_subscribed():
            sockets = map(str.split, self.host.read('/proc/net/netlink').splitlines())
            return any(fields[1] == NETLINK_GENERIC and int(fields[3], 16) for fields in sockets)

        job = self.host.spawn(f'exec vcsctl monitor {options}', 'monitor')
        self.lab.poll(is_subscribed, 60, f'the monitor of {self.host.name} to subscribe')
        return job

    def start_fenced(self):
        cluster, since = self.cluster, self.lab.cursor()
        self.host.put('/etc/vcs/fence.conf', FENCE_CONF.format(
            name=cluster.name, timeout=cluster.agent_timeout, retries=cluster.agent_retries),
            0o600)
        self.fenced = self.host.spawn('exec vcs-fenced -f', 'fenced')
        self.lab.wait_for('listening for fence requests', self.nodeid, 'fenced', since)

    # Membership

    def vcsctl(self, arguments, timeout=60):
        """Run vcsctl, and return (exit status, output)."""
        return self.host.try_run(f'vcsctl {arguments}', timeout)

    def vcsctl_must_fail(self, arguments, message):
        """Run vcsctl, verify that it fails with this message, and return its output."""
        status, output = self.vcsctl(arguments)
        if status == 0 or message.lower() not in output.lower():
            raise CheckFailed(f'{self.host.name}: "vcsctl {arguments}" should have failed with '
                              f'"{message}"; exit status {status}: {output}')
        return output

    def query(self, command):
        """Return the parsed output of "vcsctl COMMAND -j CLUSTER"."""
        return json.loads(self.host.run(f'exec vcsctl {command} -j {self.cluster.name}'))

    def join_command(self):
        return f'vcsctl cluster join {self.cluster.name} {self.join_arguments()}'

    def join(self):
        self.host.run(f'exec {self.join_command()} --no-wait')

    def leave(self, force=False):
        """Run "vcsctl cluster leave", and return (exit status, output)."""
        return self.vcsctl(f'cluster leave {"--force " if force else ""}{self.cluster.name}')

    def view(self):
        """Return the entries of "vcsctl node list" for the members."""
        return [entry for entry in self.query('node list') if entry['in_view']]

    def members(self):
        return [entry['nodeid'] for entry in self.view()]

    def poll_members(self):
        """Like members(), but from sysfs, which needs no process and is updated a moment later."""
        paths = self.host.glob(f'/sys/cluster/{self.cluster.name}/nodes/*')
        return sorted(int(path.rpartition('/')[2]) for path in paths)

    def sysfs(self, name):
        return self.host.read(f'/sys/cluster/{self.cluster.name}/{name}').strip()

    def wait_event(self, name, since, timeout=30, **fields):
        """Wait for a monitor event with these fields. Return it, with all its fields in .match."""
        return self.lab.events.wait(event_matcher(name, fields), f'the event {name} {fields}',
                                    self.nodeid, 'monitor', since, timeout)

    def find_events(self, name, since=0, **fields):
        """Return the fields of all monitor events so far that match."""
        return [event.match for event in self.lab.events.select(
            event_matcher(name, fields), self.nodeid, 'monitor', since)]

    def wait_kernel_message(self, pattern, since=0, timeout=60):
        """Return the first kernel message that matches."""
        return self.lab.wait_for(pattern, self.nodeid, 'kernel', since, timeout)

    def find_kernel_messages(self, pattern, since=0):
        return self.lab.events.find(pattern, self.nodeid, 'kernel', since)

    # minigfs, the sample consumer (samples/gfslike)

    def mount(self, **parameters):
        words = ' '.join(f'{key}={value}' for key, value in parameters.items())
        self.host.run(f'exec modprobe minigfs cluster={self.cluster.name} '
                      f'device=/dev/shared {words}')

    def unmount(self):
        self.host.unload('minigfs')

    def minigfs_state(self, name):
        return self.host.read(f'{MINIGFS_STATE}/{name}').strip()

    def minigfs_counter(self, name):
        return int(self.minigfs_state(name))

    def waiting_for(self):
        """Return the wait cause of minigfs's recovery, such as "fence:3"."""
        return self.sysfs('listeners/minigfs:*/waiting_for')

    def wait_commits(self, count, timeout=60):
        """Wait until the node has committed count more transactions."""
        goal = self.minigfs_counter('committed') + count
        self.lab.poll(lambda: self.minigfs_counter('committed') >= goal, timeout,
                      f'{count} commits on {self.host.name}')

    def wait_unapplied_transactions(self, count, timeout=60):
        """Wait until count transactions are in the node's journal but not yet in the slot table."""
        self.host.run(f'cd {MINIGFS_STATE}; '
                      'until read -r committed <committed; read -r applied <applied; '
                      f'[ $((committed - applied)) -ge {count} ]; do usleep 5000; done', timeout)
