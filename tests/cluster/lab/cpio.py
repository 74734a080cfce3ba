# SPDX-License-Identifier: GPL-2.0-only
"""Initramfs archives in cpio's "newc" format."""

import functools
import os
import pathlib
import stat
import subprocess

from .errors import LabError

MERGED_DIRECTORIES = ('bin', 'sbin', 'lib', 'lib64')


class Archive:
    """An archive in memory.

    Adding a path again replaces the earlier entry. /bin, /sbin and /lib are links into /usr.
    """

    def __init__(self):
        self._entries = {}
        for name in MERGED_DIRECTORIES:
            self.add_directory(f'usr/{name}')
            self._entries[name] = stat.S_IFLNK | 0o777, f'usr/{name}'.encode(), (0, 0)

    def _add(self, path, mode, data=b'', device=(0, 0)):
        path = str(path).strip('/')
        if path.split('/')[0] in MERGED_DIRECTORIES:
            path = f'usr/{path}'
        parent = os.path.dirname(path)
        if parent and parent not in self._entries:
            self.add_directory(parent)
        self._entries[path] = mode, data, device

    def add_directory(self, path):
        self._add(path, stat.S_IFDIR | 0o755)

    def add_file(self, path, data, mode=0o644):
        self._add(path, stat.S_IFREG | mode, data.encode() if isinstance(data, str) else data)

    def add_link(self, path, target):
        self._add(path, stat.S_IFLNK | 0o777, target.encode())

    def add_device(self, path, major, minor):
        self._add(path, stat.S_IFCHR | 0o600, device=(major, minor))

    def copy(self, path, source):
        """Add a file of the build machine, with its permissions."""
        source = pathlib.Path(source)
        self.add_file(path, source.read_bytes(), source.stat().st_mode & 0o755)

    def copy_tree(self, path, source):
        for file in sorted(pathlib.Path(source).rglob('*')):
            if file.is_file():
                self.copy(pathlib.Path(path) / file.relative_to(source), file)

    def add_program(self, source, path=None, root=''):
        """Add a program, by default in /usr/sbin, with its shared libraries.

        For a program from an unpacked package, root is the result of initramfs.package_root().
        """
        self.copy(path or f'usr/sbin/{os.path.basename(source)}', source)
        for library in _list_shared_libraries(str(source), str(root)):
            self.copy(library.removeprefix(str(root)), library)

    def to_bytes(self):
        # Parents were added before their children, as the kernel requires.
        entries = [*self._entries.items(), ('TRAILER!!!', (0, b'', (0, 0)))]
        parts = []
        for inode, (path, (mode, data, device)) in enumerate(entries, 1):
            name = path.encode() + b'\0'
            fields = (inode, mode, 0, 0, 2 if stat.S_ISDIR(mode) else 1, 0, len(data),
                      0, 0, *device, len(name), 0)
            header = b'070701' + b''.join(b'%08x' % field for field in fields) + name
            parts += [header, bytes(-len(header) % 4), data, bytes(-len(data) % 4)]
        return b''.join(parts)


@functools.cache
def _list_shared_libraries(program, root):
    # The hosts have no ld.so.cache. So prefer Debian's libraries to those that only the cache
    # finds, such as the libgcc_s of a compiler in /opt.
    path = '/lib/x86_64-linux-gnu'
    if root:
        usr = f'{root}/usr/lib/x86_64-linux-gnu'
        path = f'{usr}:{root}{path}:{usr}/systemd:{usr}/ceph:{root}/lib:{root}/usr/lib:{path}'
    lines = subprocess.run(['ldd', program], capture_output=True, text=True, check=False,
                           env=os.environ | {'LD_LIBRARY_PATH': path}).stdout.splitlines()
    for line in lines:
        if 'not found' in line:
            raise LabError(f'{program} needs {line.strip()}: run "scripts/deps lab"')
    return [word for line in lines for word in line.split() if word.startswith('/')]
