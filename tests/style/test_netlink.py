# SPDX-License-Identifier: GPL-2.0-only
"""The netlink specifications are valid, and the code generated from them is current."""

import pathlib
import shutil
import sys
import tempfile

import pytest
import yaml

import support
from style.files import assert_no_findings, kernel_source, read, run_checkers, tracked_files
from support import TOP

pytestmark = pytest.mark.slow

SPECS = 'Documentation/netlink/specs/*.yaml'


def find_or_fetch_ynl():
    """Return a kernel tree with tools/net/ynl: the installed one, or Debian 13's."""
    for source in kernel_source(), support.cache_dir() / 'ynl-6.12':
        if (source / 'tools/net/ynl').exists():
            return source
    try:
        package = support.run(support.SCRIPTS / 'suite-package', 'trixie', 'linux-source-6.12')
    except support.CommandFailed as error:
        if error.status == support.EXIT_UNAVAILABLE:
            pytest.skip(error.output.splitlines()[-1])
        raise
    work = tempfile.mkdtemp(dir=support.cache_dir())
    support.run('sh', '-c', f"""
        dpkg --fsys-tarfile {package} | tar -xO --wildcards '*/linux-source-*.tar.xz' |
        tar -xJ --strip-components=1 --wildcards '*/tools/net/ynl' '*/Documentation/netlink'
        """, cwd=work)
    return pathlib.Path(work).rename(source)


def test_only_get_commands_are_unprivileged(tree=TOP):
    assert_no_findings(f'{name}: {operation["name"]} is not a get, but lacks admin-perm'
                       for name in tracked_files(tree, SPECS)
                       for operation in yaml.safe_load(read(tree, name))['operations']['list']
                       if 'do' in operation and not operation['name'].startswith('get') and
                       'admin-perm' not in operation.get('flags', []))


def test_generated_code_is_current(tree=TOP):
    assert_no_findings(run_checkers(
        tree, [sys.executable, 'scripts/netlink-generate', '--check', find_or_fetch_ynl()]))


def test_generated_client_compiles(tmp_path, tree=TOP):
    """The C client from the kernel's YNL generator compiles against the project's UAPI header."""
    source = find_or_fetch_ynl()
    # The generator looks for its schemas and MAINTAINERS in a specification's parent directories.
    (tmp_path / 'MAINTAINERS').touch()
    shutil.copytree(source / 'Documentation/netlink', tmp_path / 'Documentation/netlink')
    for name in tracked_files(tree, SPECS):
        spec = shutil.copy(tree / name, tmp_path / name)
        assert_no_findings(run_checkers(tmp_path, *(
            [sys.executable, source / 'tools/net/ynl/ynl-gen-c.py', '--spec', spec,
             '--mode', 'user', part, '-o', output]
            for part, output in [('--header', 'client.h'), ('--source', 'client.c')])))
        assert_no_findings(run_checkers(tmp_path, [
            'gcc', '-fsyntax-only', '-Wall', '-Werror', f'-I{tree}/include/uapi',
            f'-I{source}/tools/net/ynl/lib', 'client.c']))
