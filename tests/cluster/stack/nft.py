# SPDX-License-Identifier: GPL-2.0-only
"""nftables in the hosts, with the rules that the project's packages load."""

import support
from lab import initramfs

DLM_RULES = '/etc/vcs-dlm.nft'


def add_dlm_rules(archive):
    archive.copy(DLM_RULES, support.TOP / 'packaging/nftables/dlm.nft')


# For the lab marker.
SOFTWARE = [initramfs.packaged_programs('nft', 'nft'), add_dlm_rules]


def load_dlm_rules(lab):
    """Protect the DLM's port on all running hosts."""
    lab.run_on_all(f'exec nft -f {DLM_RULES}')


def add_firewall(host, hook, *rules):
    """Load rules for a hook such as "input"; they take effect atomically."""
    host.put('/tmp/firewall.nft', '\n'.join([
        'table inet firewall {', f'chain rules {{ type filter hook {hook} priority filter;',
        *rules, '}', '}', '']))
    host.run('exec nft -f /tmp/firewall.nft')


def remove_firewall(host):
    host.run('exec nft delete table inet firewall')
