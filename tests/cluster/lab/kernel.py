# SPDX-License-Identifier: GPL-2.0-only
"""The kernels that hosts run, and the project's modules for them.

A kernel is named by a file in tests/kernels, by a Debian suite such as "sid", by "newest" for the
newest in Debian, or by "stock" for that of the build machine's Debian release. Debian's kernels are
unpacked in the cache, with only the modules listed in guest/modules.
"""

import functools
import gzip
import hashlib
import lzma
import pathlib
import shutil
import struct
import subprocess
import tempfile

import support

from . import process
from .errors import LabError

MODULE_LISTS = ('modules.builtin', 'modules.builtin.modinfo', 'modules.order')


def _run_script(name, *args, **options):
    return support.run(support.SCRIPTS / name, *args, **options)


@functools.cache
def get(name):
    """Return the named kernel. Raises support.CommandFailed if the Debian mirror lacks it."""
    if (support.TOP / f'tests/kernels/{name}.kernel').exists():
        return SelfBuiltKernel(name, _run_script('kernel-build', name, stderr=None))
    if name == 'stock':
        return DebianKernel(name, _run_script('kernel-headers', '-d'))
    if name == 'newest':
        return get(_run_script('newest-suite'))
    return DebianKernel(f'debian-{name}', _run_script('newer-headers', name), suite=name)


def read_stripped_modules(built):
    modules = {}
    with tempfile.NamedTemporaryFile() as stripped:
        for path in sorted(built.rglob('*.ko')):
            if path.relative_to(built).parts[0] != 'tests':
                support.run('strip', '-g', '-o', stripped.name, path)
                modules[path.name] = pathlib.Path(stripped.name).read_bytes()
    return modules


class Kernel:
    """A host kernel. image is its ELF file; tree is the directory to build modules against."""

    def __init__(self, flavour, tree, release=None):
        self.flavour = flavour
        self.debug = flavour.endswith('-debug')
        self.tree = tree and pathlib.Path(tree)
        # Read the release from utsrelease.h: Debian's kernel.release differs from the modules'
        # vermagic.
        self.release = release or (
            self.tree / 'include/generated/utsrelease.h').read_text().split('"')[1]

    def module_directory(self):
        """Return the directory that is installed as /lib/modules/RELEASE on a host."""
        raise NotImplementedError

    def source(self):
        """Return a source tree with at least the parts that patches/linux applies to."""
        raise NotImplementedError

    def _build_modules(self, patch):
        return _run_script('module-build', *(['-p', patch] if patch else []), self.flavour,
                           self.tree)

    @functools.cache
    def project_modules(self, patch=None):
        """Build the project's modules, and return {file name: stripped contents}."""
        if not self.tree:
            return {}
        return read_stripped_modules(pathlib.Path(self._build_modules(patch)))

    @functools.cache
    def symbol_versions(self):
        """Build the project's modules, and return the path of their Module.symvers."""
        return pathlib.Path(self._build_modules(None), 'Module.symvers')

    @functools.cache
    def external_modules(self, source):
        """Like project_modules(), but build a copy of the out-of-tree directory `source`."""
        symbols = self.symbol_versions()
        uml = 'CONFIG_UML=y' in (self.tree / '.config').read_text().splitlines()
        with tempfile.TemporaryDirectory() as temp:
            shutil.copytree(source, temp, dirs_exist_ok=True,
                            ignore=shutil.ignore_patterns('*.o', '*.ko', '*.mod*', '.*'))
            support.run('make', '-C', self.tree, f'M={temp}', f'VCS_DIR={support.TOP}',
                        f'KBUILD_EXTRA_SYMBOLS={symbols}', *(['ARCH=um'] if uml else []))
            return read_stripped_modules(pathlib.Path(temp))

    @functools.cache
    def debian_image(self, upgrades):
        """Return a disk image with Debian, this kernel and the project's packages."""
        image = process.BUILD / f'debian-{self.flavour}{"-upgrades" if upgrades else ""}.ext4'
        _run_script('guest-disk', *(['-u'] if upgrades else []), self.release, image, stderr=None)
        return image


class SelfBuiltKernel(Kernel):
    """A kernel from tests/kernels. Everything is built in, except the DLM and GFS2."""

    def __init__(self, name, tree):
        super().__init__(name, tree)
        self.image = self.tree / 'vmlinux'

    def module_directory(self):
        directory = process.BUILD / f'modules-{self.tree.name}'
        with support.locked(process.BUILD / 'modules.lock'):
            if not directory.exists():
                with tempfile.TemporaryDirectory(dir=process.BUILD) as temp:
                    self._install_modules(pathlib.Path(temp, 'result'))
                    pathlib.Path(temp, 'result').rename(directory)
        return directory

    def source(self):
        return (self.tree / 'source').resolve()

    def _install_modules(self, directory):
        """Copy the stripped modules, and the lists of built-in modules that modprobe needs."""
        for name in (self.tree / 'modules.order').read_text().split():
            # The list names NAME.ko before Linux 6.2, and NAME.o since then.
            module = pathlib.Path(name).with_suffix('.ko')
            (directory / module).parent.mkdir(parents=True, exist_ok=True)
            support.run('strip', '-g', '-o', directory / module, self.tree / module)
        for name in MODULE_LISTS:
            shutil.copy(self.tree / name, directory)


class DebianKernel(Kernel):
    """A kernel from a Debian package.

    If tree is None, release is required, and the project's modules are not built.
    """

    def __init__(self, flavour, tree, release=None, suite=None):
        super().__init__(flavour, tree, release)
        wanted = [line for line in (process.SOURCE / 'guest/modules').read_text().splitlines()
                  if line and not line.startswith('#')]
        key = hashlib.sha256(repr(wanted).encode()).hexdigest()[:12]
        self._directory = support.cache_dir() / f'image-{self.release}-{key}'
        self._suite = suite
        self.image = self._directory / 'vmlinux'
        with support.locked(support.cache_dir() / 'image.lock'):
            if not self._directory.exists():
                with tempfile.TemporaryDirectory(dir=support.cache_dir()) as temp:
                    self._download_and_unpack(pathlib.Path(temp), wanted)

    def module_directory(self):
        return self._directory / 'modules'

    def source(self):
        """Return the kernel source whose version matches the headers.

        Debian updates the source and header packages separately, so the newest source may not
        match.
        """
        if not self._suite:
            return pathlib.Path(_run_script('kernel-source', '-k', self.tree))
        source = pathlib.Path(_run_script('suite-source', self._suite))
        version = source.name.removeprefix(f'source-{self._suite}-').replace('~', '_')
        if f'/headers-{version}-gcc' not in str(self.tree):
            raise LabError(f'{source} is not the source of the kernel in {self.tree}: try again '
                           'when the mirror offers the same version of both')
        return source

    def _build_modules(self, patch):
        if self._suite and not patch:
            _run_script('newer-modules', self._suite)
            return support.BUILD / self.flavour
        return super()._build_modules(patch)

    def _download_packages(self, directory):
        package = f'linux-image-{self.release}'
        if self._suite:
            return _run_script('suite-package', self._suite, package).splitlines()
        errors = ''
        for name in package, f'{package}-unsigned':
            try:
                support.run('apt-get', '-q', 'download', name, cwd=directory)
                return list(directory.glob('*.deb'))
            except support.CommandFailed as error:
                errors += error.output
        raise LabError(f'cannot download {package}, the kernel of the installed headers: run '
                       f'"apt-get update" and upgrade linux-headers-amd64\n{errors}')

    def _download_and_unpack(self, temp, wanted):
        root, result = temp / 'root', temp / 'result'
        for package in self._download_packages(temp):
            support.run('dpkg', '-x', package, root)
        if not (root / 'lib').exists():
            (root / 'lib').symlink_to('usr/lib')
        modules = root / 'lib/modules' / self.release
        support.run(process.which('depmod'), '-b', root, self.release)
        _copy_modules(modules, result / 'modules', wanted)
        image = next(path for path in (root / f'boot/vmlinuz-{self.release}', modules / 'vmlinuz')
                     if path.exists())
        (result / 'vmlinux').write_bytes(_extract_vmlinux(image.read_bytes()))
        result.rename(self._directory)


def _copy_modules(source, target, wanted):
    """Copy modules and their dependencies, uncompressed. Unknown modules are skipped."""
    files = {}
    for line in (source / 'modules.dep').read_text().splitlines():
        paths = line.replace(':', '').split()
        files[pathlib.Path(paths[0]).name.split('.ko')[0].replace('-', '_')] = paths
    for name in wanted:
        for path in files.get(name.replace('-', '_'), ()):
            data = (source / path).read_bytes()
            if path.endswith('.xz'):
                path, data = path.removesuffix('.xz'), lzma.decompress(data)
            (target / path).parent.mkdir(parents=True, exist_ok=True)
            (target / path).write_bytes(data)
    for name in MODULE_LISTS:
        shutil.copy(source / name, target)


def _extract_vmlinux(image):
    """Return the ELF file in a bzImage; see the kernel's x86 boot protocol."""
    if image[0x202:0x206] != b'HdrS':
        raise LabError('the kernel image is not a bzImage')
    offset, length = struct.unpack_from('<II', image, 0x248)
    start = ((image[0x1f1] or 4) + 1) * 512 + offset
    # The last four bytes are the uncompressed size.
    payload = image[start:start + length - 4]
    if payload.startswith(b'\xfd7zXZ'):
        return lzma.LZMADecompressor().decompress(payload)
    if payload.startswith(b'\x1f\x8b'):
        return gzip.decompress(payload)
    if payload.startswith(b'\x28\xb5\x2f\xfd'):
        return subprocess.run([process.which('zstd'), '-dcq'], input=payload,
                              capture_output=True, check=False).stdout
    raise LabError(f'unknown compression of the kernel image: {payload[:4].hex()}')
