# SPDX-License-Identifier: GPL-2.0-only
"""The shared disk, which each host sees as /dev/shared.

One server (programs/nbdlog) serves all hosts and logs their requests in the
order in which the requests took effect. The log also contains the lab's marks.
"""

import socket
import struct

from . import nbdlog, process
from .errors import LabError

NBD_GREETING_BYTES, NBD_EXPORT_INFO_BYTES = 18, 10
NBD_FIXED_NEWSTYLE_NO_ZEROES, NBD_OPT_EXPORT_NAME = 3, 1


class UnloggedDisk:
    """A shared disk in a plain file, for User-mode Linux: faster, but without log or faults."""

    def __init__(self, lab, size):
        self.path = lab.directory / 'disk.img'
        self.size = size
        with open(self.path, 'wb') as image:
            image.truncate(size)

    def read(self, offset, length):
        with open(self.path, 'rb') as image:
            image.seek(offset)
            return image.read(length)

    def connect(self, nodeid):
        return None

    def mark(self, text):
        pass

    def mark_after_last_request(self, nodeid, text):
        pass

    def close(self):
        pass


class Disk(UnloggedDisk):
    """A shared disk served by nbdlog. path is the image file; log_path is the request log."""

    def __init__(self, lab, size):
        super().__init__(lab, size)
        self.log_path = lab.directory / 'disk.log'
        self.socket_path = lab.directory / 'disk.sock'
        self._lab = lab
        self._control_path = str(lab.directory / 'disk.control')
        with socket.socket(socket.AF_UNIX) as listener, \
                open(lab.directory / 'disk.server', 'wb') as output:
            listener.bind(self._control_path)
            listener.listen(64)
            self._process = process.start(
                process.which('nbdkit'), '--foreground', '--unix', self.socket_path,
                process.BUILD / 'nbdlog.so', f'disk={self.path}', f'size={size}',
                f'log={self.log_path}', f'control={listener.fileno()}',
                f'reorder={lab.mode == "qemu" and lab.needs.reorder}',
                pass_fds=[listener.fileno()], stdout=output, stderr=output)
        self.mark('start')

    def records(self):
        """Return the log so far, as nbdlog.Record objects."""
        return list(nbdlog.read(self.log_path))

    def mark(self, text):
        """Add a line of text to the log."""
        self._command('mark', text)

    def reset(self):
        """Zero the whole disk."""
        self._command('reset')

    # Faults

    def hold(self, nodeid, offset=0, length=0):
        """Delay a host's writes (all, or those to a byte range) until release().

        The writes wait in the disk server, as they would in a slow storage network, and take effect
        even if the host dies meanwhile. User-mode Linux sends only the first delayed write to the
        server. In real time with one CPU, that write also blocks all other I/O of the host.
        """
        self.hold_file_path(nodeid).write_bytes(struct.pack('=QQ', offset, length))
        self._command('hold', nodeid, *([offset, length] if length else []))

    def held_writes(self, nodeid):
        """Return the number of this host's writes that hold() is currently delaying."""
        return int(self._command('waiting', nodeid))

    def release(self, nodeid):
        self._command('release', nodeid)
        self.hold_file_path(nodeid).unlink(missing_ok=True)
        self._lab.loop.notify()

    def block(self, nodeid):
        """Make a host's writes fail, as a storage fence does."""
        self._command('block', nodeid)

    def unblock(self, nodeid):
        self._command('allow', nodeid)

    # Used by the lab, not by tests

    def hold_file_path(self, nodeid):
        return self._lab.directory / f'node{nodeid}.hold'

    def connect(self, nodeid):
        """Return a connection to the server on which the NBD handshake is complete."""
        name = f'node{nodeid}'.encode()
        sock = socket.socket(socket.AF_UNIX)
        sock.connect(str(self.socket_path))
        sock.recv(NBD_GREETING_BYTES, socket.MSG_WAITALL)
        sock.sendall(struct.pack('>I8sII', NBD_FIXED_NEWSTYLE_NO_ZEROES, b'IHAVEOPT',
                                 NBD_OPT_EXPORT_NAME, len(name)) + name)
        sock.recv(NBD_EXPORT_INFO_BYTES, socket.MSG_WAITALL)
        return sock

    def mark_after_last_request(self, nodeid, text):
        """Wait until the last request of a killed host has taken effect, then add a mark."""
        while self.hold_file_path(nodeid).exists() and int(self._command('connections', nodeid)):
            self._lab.loop.sleep(0.01)
        self._command('drained', nodeid, text)

    def close(self):
        process.kill(self._process)

    def _command(self, *words):
        with socket.socket(socket.AF_UNIX) as sock:
            try:
                sock.connect(self._control_path)
                sock.sendall(' '.join(map(str, words)).encode() + b'\n')
                reply = sock.makefile().readline().strip()
            except OSError as error:
                reply = str(error)
        if reply.split()[:1] != ['ok']:
            raise LabError(f'disk server: {reply or "it has exited"}')
        return reply[3:]
