# SPDX-License-Identifier: GPL-2.0-only
"""The lab's power switch, which guest/fence_lab controls.

"off" succeeds only when the target is dead, its last write has reached the
disk, and the disk's log has the mark "off 3 by 1". A write of node 3 after that
mark proves that the "off" reply was false.

Each action is logged as two events with the source "power", on the requesting
node: "off 3 requested" and "off 3 replied ok". Status queries, which vcs-fenced
makes at any time, have the source "power status".
"""

from .errors import LabError

MODES = {
    'normal': 'works',
    'unexpected': 'fails the test if the target is running',
    'lying': 'reports success and marks the log, but does nothing',
    'storage': 'cuts the target off from the disk and leaves it running',
    'failing': 'reports an error',
    'hanging': 'never replies',
    'garbage': 'makes the agent print random bytes',
    'crash': 'makes the agent die of a signal',
}

# The first status query within this time confirms an "off", even if the host runs: the switch may
# be lying, or a test may have booted the host again, faster than anyone could.
CONFIRMATION_SECONDS = 2


class PowerSwitch:
    def __init__(self, lab):
        self._lab = lab
        self._modes = {None: 'normal'}
        # {(requester, target): the time until which a status query confirms the last "off"}
        self._unconfirmed = {}

    def set_mode(self, mode, target=None):
        """Choose how off, on and reboot behave for one target, or for all."""
        if mode not in MODES:
            raise LabError(f'unknown power switch mode "{mode}": use one of {list(MODES)}')
        if target is None:
            self._modes.clear()
        self._modes[target] = mode

    def serve(self, requester, request, send_reply):
        action, target = request.split()
        source = 'power status' if action in ('status', 'monitor', 'list') else 'power'
        self._lab.events.add(requester, source, f'{request} requested')
        reply = self._execute(requester, action, int(target))
        if reply:
            self._lab.events.add(requester, source, f'{request} replied {reply}')
            send_reply(reply)

    def _execute(self, requester, action, target):
        if action == 'monitor':
            return 'ok'
        if action == 'list':
            return f'ok list {" ".join(map(str, self._lab.nodeids))}'
        if target not in self._lab.hosts:
            return f'error there is no node {target}'
        host = self._lab.hosts[target]
        mark = f'off {target} by {requester}'
        if action != 'status':
            self._unconfirmed.pop((requester, target), None)
            reply = self._apply_power_action(host, action, mark)
            if action == 'off' and reply == 'ok':
                self._unconfirmed[requester, target] = self._lab.now() + CONFIRMATION_SECONDS
            return reply
        if self._lab.now() < self._unconfirmed.pop((requester, target), 0):
            return 'ok off'
        if host.state != 'off':
            return 'ok on'
        # The requesting node may treat the status "off" as a completed fence, so call kill() to add
        # the "off" mark to the disk's log. Omit the mark in "hanging" mode, in which no fence is
        # allowed to complete.
        if self._mode(host) != 'hanging':
            host.kill(mark)
        return 'ok off'

    def _mode(self, host):
        return self._modes.get(host.nodeid, self._modes[None])

    def _apply_power_action(self, host, action, mark):
        mode = self._mode(host)
        if mode == 'failing':
            return 'error the power switch is broken'
        if mode == 'hanging':
            return None
        if mode in ('garbage', 'crash'):
            return mode
        if mode == 'unexpected' and host.state != 'off':
            self._lab.loop.fail(f'{host.name} is running and must not be fenced ({mark})')
        elif mode == 'lying':
            if action != 'on':
                self._lab.disk.mark(mark)
        elif mode == 'storage':
            if action != 'on':
                self._lab.disk.block(host.nodeid)
                self._lab.disk.mark(f'unmounted {host.nodeid}')
        else:
            if action != 'on':
                host.kill(mark)
            if action != 'off' and host.state == 'off':
                host.boot()
        return 'ok'
