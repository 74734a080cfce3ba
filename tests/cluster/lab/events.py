# SPDX-License-Identifier: GPL-2.0-only
"""The log of everything that happens in a lab, which tests wait on.

An event's source is "kernel" (a host's kernel log), "lab" (boots, kills and
faults), "power" (the power switch), or the name of a spawned command.
"""

import re
import typing


class Event(typing.NamedTuple):
    """One line of the event log. nodeid is 0 for the lab itself; time is lab time."""

    time: float
    nodeid: int
    source: str
    text: str
    match: typing.Any = None

    def __str__(self):
        origin = f'node{self.nodeid}' if self.nodeid else 'lab'
        return f'{self.time:.6f} {origin} {self.source}: {self.text}'


class EventLog:
    """The lab's event log. A cursor is an index into self.events; see Lab.cursor()."""

    def __init__(self, loop, path):
        self.events = []
        self.listeners = []
        self._loop = loop
        self._file = open(path, 'w', encoding='utf-8')

    def add(self, nodeid, source, text, time=None):
        event = Event(self._loop.now() if time is None else time, nodeid, source, text)
        self.events.append(event)
        print(event, file=self._file)
        for listener in self.listeners:
            listener(event)
        self._loop.notify()
        return event

    def select(self, matcher, nodeid=None, source=None, since=0):
        """Return each event for which matcher(event.text) is true."""
        return [event._replace(match=match) for event in self.events[since:]
                if nodeid in (None, event.nodeid) and source in (None, event.source)
                and (match := matcher(event.text))]

    def find(self, pattern, nodeid=None, source=None, since=0):
        """Return the events that match a regular expression."""
        return self.select(re.compile(pattern).search, nodeid, source, since)

    def wait(self, matcher, what, nodeid=None, source=None, since=0, timeout=30, count=1):
        """Wait until count events match, and return the count-th. Filters are as in select()."""
        found = []

        def search_new_events():
            nonlocal since
            found.extend(self.select(matcher, nodeid, source, since))
            since = len(self.events)
            return len(found) >= count

        what += f' from {source}' if source else ''
        what += f' on node{nodeid}' if nodeid else ''
        self._loop.wait_until(search_new_events, timeout, what)
        return found[count - 1]

    def tail(self, nodeid, lines=6, sources=8):
        """Return the last few lines from each of the most recently active event sources."""
        by_source = {}
        for event in reversed(self.find('', nodeid)):
            by_source.setdefault(event.source, []).append(event)
        recent = [event for events in list(by_source.values())[:sources]
                  for event in events[:lines]]
        return '\n'.join(str(event)[:200] for event in sorted(recent, key=lambda e: e.time))

    def flush(self):
        self._file.flush()

    def close(self):
        self._file.close()
