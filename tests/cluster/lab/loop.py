# SPDX-License-Identifier: GPL-2.0-only
"""The event loop that drives a lab, in real or in virtual time.

Everything runs in one thread. Concurrent activities are greenlets that yield
only in wait_until(), so the lab needs no locks. Virtual time advances only
while all greenlets wait.
"""

import math
import selectors
import time

import greenlet

from .errors import CheckFailed, TimedOut


class Task(greenlet.greenlet):
    """A background function, which runs whenever the test itself is waiting."""

    def __init__(self, function, parent):
        super().__init__(parent=parent)
        self.function = function
        self.deadline = 0
        self.result = None

    def run(self):
        self.result = self.function()


class Loop:
    """The event loop. All timeouts are multiplied by `patience`, to allow for slow kernels."""

    def __init__(self, patience=1):
        self.patience = patience
        self.selector = selectors.EpollSelector()
        self.virtual_clock = None
        self._root = greenlet.getcurrent()
        self._tasks = []
        self._failures = []
        self._changed = False

    def now(self):
        """Return the lab's time in seconds."""
        return self.virtual_clock.now() if self.virtual_clock else time.monotonic()

    def watch(self, file, callback):
        """Call callback() whenever the file is readable. The callback must not wait."""
        self.selector.register(file, selectors.EVENT_READ, callback)

    def unwatch(self, file):
        if file in self.selector.get_map():
            self.selector.unregister(file)

    def notify(self):
        """Have all waiters evaluate their conditions again."""
        self._changed = True

    def fail(self, message):
        """Make the test fail at its current or next wait."""
        self._failures.append(message)
        self.notify()

    def raise_failures(self):
        failures, self._failures = self._failures, []
        if failures:
            raise CheckFailed('\n'.join(failures))

    def spawn(self, function):
        """Run function() in the background. Its exceptions propagate to the test."""
        task = Task(function, self._root)
        self._tasks.append(task)
        self.notify()
        return task

    def parallel(self, functions):
        """Run the functions concurrently and return their results."""
        tasks = [self.spawn(function) for function in functions]
        try:
            self.wait_until(lambda: all(task.dead for task in tasks), math.inf, '')
        finally:
            self._tasks = [task for task in self._tasks if task not in tasks]
        return [task.result for task in tasks]

    def wait_until(self, condition, timeout, what):
        """Return the first true result of condition(), or raise TimedOut.

        The condition is evaluated again after every event. what describes the condition in the
        error message; it is a string, or a function that returns one.
        """
        timeout *= self.patience
        result = self._wait(condition, self.now() + timeout)
        if not result:
            raise TimedOut(f'timed out after {timeout} s waiting for '
                           f'{what() if callable(what) else what}')
        return result

    def sleep(self, seconds):
        self._wait(lambda: False, self.now() + seconds)

    def close(self):
        self._tasks.clear()
        self.selector.close()

    def _wait(self, condition, deadline):
        current = greenlet.getcurrent()
        while True:
            if current is self._root:
                self.raise_failures()
            result = condition()
            if result or self.now() >= deadline:
                return result
            if current is self._root:
                self._run_once(deadline)
            else:
                current.deadline = deadline
                self._root.switch()

    def _run_once(self, deadline):
        deadline = min([deadline, self.now() + 3600,
                        *(task.deadline for task in self._tasks)])
        changed, self._changed = self._changed, False
        if changed:
            ready = self.selector.select(0)
        elif self.virtual_clock:
            self.virtual_clock.run_until(deadline)
            ready = self.selector.select(0)
        else:
            ready = self.selector.select(deadline - self.now())
        for key, _ in ready:
            if self.selector.get_map().get(key.fd) is key:
                key.data()
        for task in list(self._tasks):
            try:
                task.switch()
            finally:
                if task.dead and task in self._tasks:
                    self._tasks.remove(task)
                    self.notify()
