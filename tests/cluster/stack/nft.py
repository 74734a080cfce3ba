# SPDX-License-Identifier: GPL-2.0-only
"""nftables in the hosts."""

from lab import initramfs

# For the lab marker.
SOFTWARE = [initramfs.packaged_programs('nft', 'nft')]


def add_firewall(host, hook, *rules):
    """Load rules for a hook such as "input"; they take effect atomically."""
    host.put('/tmp/firewall.nft', '\n'.join([
        'table inet firewall {', f'chain rules {{ type filter hook {hook} priority filter;',
        *rules, '}', '}', '']))
    host.run('exec nft -f /tmp/firewall.nft')


def remove_firewall(host):
    host.run('exec nft delete table inet firewall')
