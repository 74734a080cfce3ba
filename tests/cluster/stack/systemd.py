# SPDX-License-Identifier: GPL-2.0-only
"""systemd on a lab host, as process 1 of a PID namespace next to the agent."""

import tempfile

import support
from lab import initramfs

HOME = 'usr/lib/systemd'


def add_systemd(archive):
    """Add systemd, its targets and the units from "make install". Pass this to software=."""
    root = initramfs.package_root('systemd')
    home = next(path for path in (root / 'lib/systemd', root / HOME) if (path / 'systemd').exists())
    for program in 'systemd', 'systemd-executor', 'systemd-shutdown':
        if (home / program).exists():
            archive.add_program(home / program, f'{HOME}/{program}', root)
    archive.add_program(home.parent.parent / 'bin/systemctl', 'usr/bin/systemctl', root)
    for path in *sorted(home.glob('system/*.target')), home / 'system/systemd-poweroff.service':
        archive.copy(f'{HOME}/system/{path.name}', path)
    with tempfile.TemporaryDirectory() as target:
        support.make('tools', 'install', f'DESTDIR={target}')
        archive.copy_tree(f'{HOME}/system', f'{target}/lib/systemd/system')


def boot(host):
    """Start systemd, which starts the enabled units. Return its job without waiting."""
    return host.spawn('exec env container=lab unshare --fork --pid --mount --mount-proc '
                      f'/{HOME}/systemd --show-status=no --unit=multi-user.target', 'systemd')


def systemctl(host, arguments):
    """Run systemctl in systemd's namespaces, and return (exit status, output)."""
    return host.try_run('exec nsenter --target "$(pidof systemd)" --pid --mount '
                        f'systemctl {arguments}')
