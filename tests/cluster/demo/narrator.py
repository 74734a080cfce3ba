# SPDX-License-Identifier: GPL-2.0-only
"""Prints the important events of a lab as they happen."""

import json
import re

# Print events in sorted batches at this interval, because events from different hosts arrive
# slightly out of order.
REORDER_SECONDS = 0.1

TOKEN_LOST = r'\[TOTEM \] A processor failed, .*: (.*)\.'
NEW_RING = r'\[QUORUM\] Members\[\d+\]: (\d+ .*)'

# For each event source: (pattern, text to print, which may use the pattern's groups).
MESSAGES = {
    'kernel': (
        (r'minigfs: node \d+ has mounted', 'mounts the shared disk'),
        (r'minigfs: node \d+ now owns data slots (\d+) to (\d+)', 'now owns slots {1} to {2}'),
        (r'minigfs: node \d+ replayed the journal of node (\d+): (.*)',
         'replayed the journal of node{1}: {2}'),
        (r'minigfs: node \d+ has adopted the data slots of node (\d+)',
         'adopts the slots of node{1}'),
        (r'gfs2: fsid=\S+: first mount done', 'is the first to mount GFS2'),
        (r'jid=(\d): Replaying journal', 'replays GFS2 journal {1}'),
        (r'dlm: \S+: dlm_recover \d+ generation \d+ done', 'has completed DLM lock recovery'),
    ),
    'power': (
        (r'^off (\d+) requested', 'sends a power-off request for node{1}'),
        (r'^off (\d+) replied ok', 'fence device: node{1} is powered off'),
        (r'^off (\d+) replied (.*)', 'fence device: {2}'),
    ),
    'corosync': (
        (r'Corosync Cluster Engine (\S+) starting up', 'starts corosync {1}'),
        (TOKEN_LOST, 'corosync: {1}'),
        (NEW_RING, 'corosync: the members have the IDs {1}'),
    ),
    'corosyncd': (
        (r'serving cluster (\S+)', 'starts vcs-corosyncd'),
        (r'joining as node (\d+) \((\d+) nodes\)', 'joins with node ID {1}, as one of {2} nodes'),
    ),
}


class Narrator:
    def __init__(self, lab):
        self.lab = lab
        self.start = lab.now()
        self._position = 0
        lab.loop.spawn(self._flush_periodically)

    def print_headline(self, text):
        self.flush()
        print(f'\n-- {text} --', flush=True)

    def report(self, who, text, time=None):
        self.flush()
        self._print(self.lab.now() if time is None else time, who, text)

    def flush(self):
        events, self._position = self.lab.events.events[self._position:], self.lab.cursor()
        for event in sorted(events, key=lambda event: event.time):
            if text := describe_event(event):
                self._print(event.time, f'node{event.nodeid}', text)

    def _print(self, time, who, text):
        print(f'{time - self.start:7.2f} s  {who:8}{text}', flush=True)

    def _flush_periodically(self):
        while True:
            self.lab.sleep(REORDER_SECONDS)
            self.flush()


def describe_event(event):
    """Return the text for an event, or None if it is not shown."""
    if event.source == 'monitor' and event.text.startswith('{'):
        return _describe_monitor_event(json.loads(event.text))
    for pattern, text in MESSAGES.get(event.source, ()):
        if match := re.search(pattern, event.text):
            return text.format(match[0], *match.groups())
    return None


def _describe_monitor_event(fields):
    name, nodeid = fields.get('event'), fields.get('nodeid')
    if name == 'view':
        return f'new membership: {fields["nr_members"]} nodes online'
    if name == 'quorum':
        reason = fields.get('quorum_reason', '')
        return 'is quorate' if fields['quorate'] else f'is NOT quorate: {reason}'
    if name == 'suspect' and fields.get('node_state') == 'suspect':
        return f'suspects node{nodeid}: {fields.get("text", "")}'.rstrip(': ')
    if name == 'node-failed':
        return f'declares node{nodeid} failed'
    if name == 'fence' and fields.get('fence_state') == 'fenced':
        return f'node{nodeid} is fenced: recovery can start'
    return None
