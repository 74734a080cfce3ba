# SPDX-License-Identifier: GPL-2.0-only
"""The initramfs, which is a host's whole system.

It has busybox, a few programs of the build machine, the project's modules and
tools, and the programs from guest/. A test adds more with software=, a list of
functions that take a cpio.Archive.
"""

import functools
import hashlib
import os
import pathlib
import shutil
import tempfile
import time

import support

from . import process
from .cpio import Archive

PAGE_SIZE = 4096
UNUSED_SECONDS = 24 * 3600

# Programs from the build machine. The ip applet of busybox supports neither namespaces nor veth.
# dash is needed because the busybox shell would run that applet instead of the real ip.
PROGRAMS = ('dash', 'ip', 'tc', 'bridge', 'chrt', 'taskset')

FILES = {
    'etc/passwd': 'root:x:0:0:root:/root:/bin/sh\nnobody:x:65534:65534:nobody:/:/bin/false\n',
    'etc/group': 'root:x:0:\nnogroup:x:65534:\n',
    'etc/fstab': '''\
proc /proc proc defaults
sys /sys sysfs defaults
pts /dev/pts devpts defaults
shm /dev/shm tmpfs defaults
run /run tmpfs defaults
debug /sys/kernel/debug debugfs defaults
trace /sys/kernel/tracing tracefs defaults
''',
}


@functools.cache
def package_root(name):
    """Return the directory in which scripts/guest-root unpacked some packages."""
    return pathlib.Path(support.run(support.SCRIPTS / 'guest-root', name))


def packaged_programs(name, *programs):
    """Return a function for software= that adds programs from package_root()."""
    def add_programs(archive):
        root = package_root(name)
        for program in programs:
            source = next(path for directory in ('usr/sbin', 'usr/bin', 'sbin', 'bin')
                          if (path := root / directory / program).is_file()
                          and not path.is_symlink())
            archive.add_program(source, root=root)
    return add_programs


def project_programs(*programs):
    """Return a function for software= that adds these programs from build/tools."""
    def add_programs(archive):
        for program in programs:
            archive.add_program(process.TOOLS / program)
    return add_programs


@functools.cache
def build(kernel, software):
    """Return the path of the initramfs for a kernel."""
    archive = Archive()
    _add_base_system(archive)
    _add_project(archive)
    _add_modules(archive, kernel)
    for add_software in software:
        add_software(archive)
    data = archive.to_bytes()
    # Pad to a whole page. QEMU loads the initramfs directly below the ACPI tables, and a partial
    # last page would overwrite them.
    data += bytes(-len(data) % PAGE_SIZE)
    path = process.BUILD / f'initramfs-{hashlib.sha1(data).hexdigest()[:16]}.cpio'
    with support.locked(process.BUILD / 'initramfs.lock'):
        if not path.exists():
            remove_unused('initramfs-*.cpio')
            path.with_suffix('.part').write_bytes(data)
            path.with_suffix('.part').rename(path)
    return path


def remove_unused(pattern):
    """Remove large files of earlier runs. Keep recent ones, which a concurrent lab may be using."""
    for path in process.BUILD.glob(pattern):
        if path.stat().st_mtime < time.time() - UNUSED_SECONDS:
            path.unlink()


def _add_base_system(archive):
    for name in ('dev', 'proc', 'sys', 'run', 'tmp', 'root', 'mnt', 'host', 'local',
                 'etc/vcs', 'var/lib', 'usr/lib/firmware/vcs'):
        archive.add_directory(name)
    archive.add_link('var/run', '/run')
    archive.add_device('dev/console', 5, 1)
    for path, text in FILES.items():
        archive.add_file(path, text)
    busybox = process.which('busybox')
    for applet in support.run(busybox, '--list').split():
        archive.add_link(f'usr/bin/{applet}', 'busybox')
    archive.add_program(busybox, 'usr/bin/busybox')
    archive.add_link('usr/bin/sh', '../sbin/dash')
    archive.add_link('usr/sbin/modprobe', '../bin/busybox')
    for program in PROGRAMS:
        archive.add_program(process.which(program))


def _add_project(archive):
    guest = process.SOURCE / 'guest'
    archive.copy('init', guest / 'init')
    archive.copy('usr/lib/lab/identity', guest / 'identity')
    archive.copy('usr/sbin/fence_lab', guest / 'fence_lab')
    archive.copy('usr/lib/lab/agent', process.BUILD / 'agent')
    for name in 'vcsctl', 'vcs-fenced', 'vcs-dlmd', 'mkfs.minigfs':
        archive.add_program(process.TOOLS / name)
    for program in sorted((process.BUILD / 'guest').iterdir()):
        archive.add_program(program)


@functools.cache
def module_files(kernel):
    """Return {path: contents} of /lib/modules, indexed for modprobe."""
    with tempfile.TemporaryDirectory() as top:
        directory = pathlib.Path(top, 'lib/modules', kernel.release)
        shutil.copytree(kernel.module_directory(), directory)
        (directory / 'updates').mkdir()
        for name, data in kernel.project_modules().items():
            (directory / 'updates' / name).write_bytes(data)
        support.run(process.which('depmod'), '-b', top, kernel.release)
        return {os.path.relpath(path, top): path.read_bytes()
                for path in sorted(directory.rglob('*')) if path.is_file()}


def _add_modules(archive, kernel):
    for path, data in module_files(kernel).items():
        archive.add_file(path, data)
