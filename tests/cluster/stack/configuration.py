# SPDX-License-Identifier: GPL-2.0-only
"""The cluster "lab" as an administrator sets it up: with files and "vcsctl cluster up"."""

import json

from .cluster import Cluster

CONF, KEY, FENCE_CONF = '/etc/vcs/lab.conf', '/etc/vcs/lab.key', '/etc/vcs/fence.conf'

# The hosts have no ssh. This substitute runs the remote command through nc, and returns the
# command's exit status but not its output.
SSH = '''#!/bin/sh
shift $(($# - 2))
exit $(echo "($2) </dev/null >/dev/null; echo \\$?; exit" | nc $1 22 || echo 255)
'''
SSHD = 'exec nc -ll -p 22 -e sh'


def create_command(lab, nodeids=None):
    return 'vcsctl cluster create lab ' + ' '.join(
        f'node{nodeid}={",".join(lab.hosts[nodeid].addresses)}'
        for nodeid in nodeids or lab.nodeids)


def create(lab, nodeids=None, setting=None):
    """Create the configuration files on host 1, and return {path: contents}.

    setting is a line to add to [cluster].
    """
    host = lab.hosts[1]
    host.run(create_command(lab, nodeids))
    if setting:
        host.run(add_setting_command(setting))
    return {path: host.read_bytes(path) for path in (CONF, KEY)}


def write_node_names_conf(lab):
    """Write a minimal lab.conf, so that vcsctl shows node names after a "cluster join"."""
    text = '[cluster]\n' + ''.join(
        f'[node {host.nodeid}]\nname = {host.name}\naddress = {host.address}\n'
        for host in lab.hosts.values())
    for host in lab.hosts.values():
        host.put(CONF, text)


def add_setting_command(setting, path=CONF):
    return f"sed -i 's/^.cluster.$/&\\n{setting}/' {path}"


def install(host, files):
    for path, data in files.items():
        host.put(path, data, 0o600)


def fence_conf(*plugs):
    """Return a fence.conf with these plugs for nodes 1, 2 and so on."""
    return '[default]\nagent = /usr/sbin/fence_lab\nretries = 0\n' + ''.join(
        f'[node {nodeid}]\nplug = {plug}\n' for nodeid, plug in enumerate(plugs, 1))


def make_fence_device_unreachable(host):
    """Configure a fence agent that always fails.

    vcsctl uses the new agent at once; a running vcs-fenced uses it only after a reload.
    """
    host.put(FENCE_CONF, '[default]\nagent = /bin/false\n', 0o600)


def start_unit(host):
    """Run the same command as vcs@lab.service, and return its job."""
    return host.spawn('exec vcsctl cluster up --foreground lab', 'unit')


def wait_members(host, members):
    def has_expected_members():
        status, text = host.try_run('exec vcsctl node list -j lab')
        return not status and [node['nodeid'] for node in json.loads(text)
                               if node['in_view']] == members
    host.lab.poll(has_expected_members, 90, f'{host.name} to see the members {members}')


def wait_output(host, command, text, timeout=60):
    """Repeat a vcsctl command until its output contains the given text."""
    host.lab.poll(lambda: text in host.try_run(f'exec vcsctl {command}', 120)[1], timeout,
                  f'"{text}" from "vcsctl {command}" on {host.name}')


def start_cluster(lab, setting=None):
    """Start the cluster as an administrator does. setting is a further line for [cluster]."""
    cluster = Cluster(lab)
    files = create(lab, setting='profile = real')
    for node in cluster:
        install(node.host, files)
        if setting:
            node.host.run(add_setting_command(setting))
        if lab.needs.persistent:
            node.host.run('exec sync')
        node.prepare()
        start_unit(node.host)
    for node in cluster:
        wait_output(node.host, 'status', 'member, quorate')
    return cluster
