# SPDX-License-Identifier: GPL-2.0-only
"""Real-time load on a node whose daemons run under systemd."""

# Options for guest/hog.c. Keep this order, because the second load disables real-time throttling
# until the next boot.
LOADS = {'default throttling': '-t', 'no throttling': ''}
OUTCOMES = 'stays', 'daemon killed', 'evicted'
# The time that systemd needs to kill a daemon whose service watchdog has expired.
SETTLE_SECONDS = 2
DAEMONS = 'vcs-fenced vcs-dlmd vcs-guestd vcs-corosyncd'
WRITE_PAUSE_MS = 250
# On an installed Debian, the lab's programs are in /usr/local/bin.
WITH_PATH = 'PATH=$PATH:/usr/local/bin; exec'


def apply_load(lab, victim, peer, path, load, seconds):
    """Occupy all CPUs of the victim host while it shares a file with a peer.

    Both hosts take POSIX locks on the file, so the peer depends on the victim. Returns one of
    OUTCOMES.
    """
    def read_daemon_pids():
        """Return the daemons' PIDs.

        Omit their children, because vcs-fenced may fork at any time to query a fence device.
        """
        output = victim.try_run(f'for pid in $(pidof {DAEMONS}); do '
                                'cut -d" " -f1,4 /proc/$pid/stat 2>/dev/null; done')[1]
        parents = dict(line.split() for line in output.splitlines() if line)
        return {pid for pid, parent in parents.items() if parent not in parents}

    def wait_writes(since):
        for host in writers:
            lab.wait_for('^synced ', host.nodeid, 'load writer', since, timeout=120, count=2)

    def victim_has_failed():
        return victim.state != 'up' or lab.events.find('member-failed', None, 'kernel', since)

    since, before = lab.cursor(), read_daemon_pids()
    assert before
    writers = {host: host.spawn(f'{WITH_PATH} lines -p {path} {host.name} {WRITE_PAUSE_MS}',
                                'load writer') for host in (victim, peer)}
    wait_writes(since)
    victim.expect_exit()
    hog = victim.start(f'{WITH_PATH} hog {LOADS[load]} {seconds}')
    lab.wait_until(lambda: not hog.running, seconds + 120, 'the end of the load')
    lab.sleep(SETTLE_SECONDS)
    if victim_has_failed():
        return 'evicted'
    assert float(hog.result()) >= seconds
    if read_daemon_pids() != before:
        return 'daemon killed'
    wait_writes(lab.cursor())
    for writer in writers.values():
        writer.kill()
        writer.wait()
    return 'evicted' if victim_has_failed() else 'stays'
