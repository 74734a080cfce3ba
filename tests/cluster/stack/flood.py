# SPDX-License-Identifier: GPL-2.0-only
"""The rate and latency of agreed messages (guest/netlink/flood.c)."""

# The most messages that a listener may have in flight.
WINDOW = 64
# For each message size: how many messages all nodes send together to measure the rate.
TOTALS = {64: 2400, 900: 720}


def seconds_per_message(lab, count, size, window=WINDOW, sender=0, program='flood'):
    """Let each node, or only sender, send count messages. Return the slowest node's average."""
    nodes = len(lab.running_hosts())
    outputs = lab.run_on_all(f'exec {program} {nodes} {count + 1} {size} {window} {sender}',
                             timeout=120)
    rows = [[int(word) for word in text.split()] for text in outputs.values()]
    assert all(row[2:] == rows[0][2:] for row in rows), 'the nodes saw different orders'
    return max(row[1] - row[0] for row in rows) / 1e9 / count / (1 if sender else nodes)


def rate(lab, total, size, program='flood'):
    """Return the messages per second while all nodes together send total messages."""
    return 1 / seconds_per_message(lab, total // len(lab.running_hosts()), size, program=program)


def latency(lab, size, program='flood'):
    """Return the seconds until node 2, which is not the leader, receives its own message."""
    return seconds_per_message(lab, 30, size, 1, 2, program)
