# SPDX-License-Identifier: GPL-2.0-only
"""Kernel messages that report a bug."""

import re

PATTERN = re.compile('|'.join((
    r'Kernel panic',
    r'\bOops\b',
    r'^(\[[ .\d]*\] *)?BUG:',
    r'kernel BUG at',
    r'WARNING: (?!suspicious RCU usage)',
    r'INFO: task .* blocked for more than',
    r'INFO: rcu_\w+ .*stall',
    r'rcu: INFO: ',
    r'INFO: possible ',
    # Match the source location that follows "suspicious RCU usage". Exclude lib/maple_tree.c:
    # User-mode Linux 6.1 triggers the warning there by walking the mappings of a new process
    # without holding their lock.
    r'^(\[[ .\d]*\] *)?(?!lib/maple_tree)\S+\.[ch]:\d+ .*(RCU|rcu).*!$',
    r'INFO: trying to register non-static key',
    r'general protection fault',
    r'unable to handle',
    r'soft lockup',
    r'hard LOCKUP',
    r'refcount_t: ',
    r'sleeping function called from invalid context',
    r'scheduling while atomic',
    r'unregister_netdevice: waiting for',
    r'kmemleak: \d+ new suspected',
    r'UBSAN: ',
    r'list_(add|del) corruption',
    r'slab .* Objects remaining',
    r'DEBUG_LOCKS_WARN_ON',
    r'Out of memory: Killed',
)))
