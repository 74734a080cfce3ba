# SPDX-License-Identifier: GPL-2.0-only
"""vcs-upgrade and the packages' scripts, on the files of earlier releases (tests/stored)."""

import re
import shutil

import pytest

import support

pytestmark = pytest.mark.quick

STORED = support.TOP / 'tests/stored'
UPGRADE = 'vcs-upgrade root'
CONF, FENCE_CONF = 'etc/vcs/lab.conf', 'etc/vcs/fence.conf'
NODELIST, TABLE = 'etc/vcs/lab.nodelist', 'etc/vcs/lab.table'
BOOTSTRAPPED, COMPLETE = 'var/lib/vcs/lab.bootstrapped', 'var/lib/vcs/lab.complete'
VERSION = 'var/lib/vcs/version'


def read_files(root):
    return {str(path.relative_to(root)): path.read_bytes()
            for top in ('etc', 'var') for path in (root / top).rglob('*') if path.is_file()}


OLD, RC1 = read_files(STORED / '0.5.0'), read_files(STORED / '1.0.0-rc1')


@pytest.fixture
def root(tmp_path):
    return tmp_path / 'root'


def install(root, files):
    shutil.rmtree(root, ignore_errors=True)
    (root / 'var/lib').mkdir(parents=True)
    for name, data in files.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_bytes(data)


def test_files_of_0_5_0_become_those_that_rc1_wrote(shell, root):
    install(root, OLD)
    (root / CONF).chmod(0o640)
    shell(UPGRADE)
    files = read_files(root)

    # Lines 2 and 3 are the comment of "vcsctl cluster create", whose wording has changed.
    old, rc1 = (release[CONF].splitlines(keepends=True) for release in (OLD, RC1))
    # Node 4 has been removed, and would make the join fail if the record still had it.
    assert OLD[COMPLETE].endswith(b'\n4 10.77.0.4\n')
    expected = {name: data for name, data in RC1.items() if not name.endswith('.off')} | {
        CONF: b''.join(rc1[:1] + old[1:3] + rc1[3:]), VERSION: b'1\n',
        BOOTSTRAPPED: OLD[COMPLETE].removesuffix(b'4 10.77.0.4\n')}
    originals = {f'{name}.orig': OLD[name] for name in (CONF, FENCE_CONF, TABLE, COMPLETE)}
    assert files == expected | originals
    assert (root / CONF).stat().st_mode & 0o777 == 0o640
    assert not any((root / name).stat().st_mode & 0o077 for name in (NODELIST, *originals))

    assert shell(UPGRADE) == ''
    assert read_files(root) == files


def test_files_of_rc1_stay_unchanged(shell, root):
    install(root, RC1)
    assert shell(UPGRADE) == ''
    assert read_files(root) == RC1 | {VERSION: b'1\n'}


KILL_AT_SYNC = r'''
#include <stdlib.h>
#include <unistd.h>
int fsync(int fd) { static int nr; if (++nr == atoi(getenv("KILL_AT"))) _exit(9); return 0; }
'''


def test_interrupted_run_is_completed_by_the_next_one(shell, write, root):
    write('kill.c', KILL_AT_SYNC)
    shell('cc -shared -fPIC -o kill.so kill.c')
    install(root, OLD)
    shell(UPGRADE)
    expected = read_files(root)
    for step in range(1, 100):
        install(root, OLD)
        if shell(f'KILL_AT={step} LD_PRELOAD=./kill.so {UPGRADE} >/dev/null; echo $?') == '0\n':
            break
        assert (root / CONF).read_bytes() in (OLD[CONF], expected[CONF])
        shell(UPGRADE)
        assert read_files(root) == expected, f'killed at sync {step}'
    assert 10 < step < 99


def test_files_that_rc1_has_ignored_are_not_revived(shell, root):
    """The other nodes run without the nodelist of 0.5.0, and would reject a node that used it."""
    files = {name: data for name, data in RC1.items() if name != NODELIST}
    install(root, files | {name: OLD[name] for name in (TABLE, COMPLETE)})
    shell(UPGRADE)
    assert read_files(root) == files | {VERSION: b'1\n'} | {
        f'{name}.orig': OLD[name] for name in (TABLE, COMPLETE)}


@pytest.mark.parametrize('record', [
    b'', OLD[COMPLETE][:-20], OLD[COMPLETE].replace(b'10.77.0.2', b'10.77.0.9')])
def test_bootstrap_record_that_0_5_0_ignored_is_not_converted(shell, root, record):
    install(root, OLD | {COMPLETE: record})
    shell(UPGRADE)
    assert not (root / BOOTSTRAPPED).exists()


def test_damaged_nodelist_stays_damaged(shell, root):
    damaged = OLD[TABLE].replace(b'plug = 2', b'plug = 3')
    install(root, OLD | {TABLE: damaged})
    shell(UPGRADE)
    assert (root / NODELIST).read_bytes() == damaged


@pytest.mark.parametrize('name, text', [
    (CONF, b'[cluster]\nprovider = other\ndead = 3\n'),
    (CONF, b'[cluster]\n;stall = 1\ndeadline = 3\non_eviction = freezer\n'),
    (FENCE_CONF, b'[node 1]\noption.cuts = 1\npdu.secret.cuts = 2\ncuts.plug = cuts = 3\n'),
])
def test_similar_keys_are_not_renamed(shell, root, name, text):
    install(root, {name: text})
    shell(UPGRADE)
    assert read_files(root) == {name: text, VERSION: b'1\n'}


def test_ambiguous_values_keep_their_meaning_but_only_at_the_upgrade(shell, root):
    unchanged = b'[node 1]\nplug = 1 ; left\noption.a = #1\noption.b =\noption.c=;x\n'
    before = unchanged + (b'secret.password = "a b" ; quoted\npdu.option.x:a #b \r\n'
                          b'pdu.plug = \xe2\x80\x9c7')
    install(root, {FENCE_CONF: before})
    shell(UPGRADE)
    assert re.sub(rb'(?m)^# .* Check it.\n', b'', (root / FENCE_CONF).read_bytes()) == unchanged + (
        b'; quoted\nsecret.password (literal) = "a b"\npdu.option.x (literal) = a #b\n'
        b'pdu.plug (literal) = \xe2\x80\x9c7\n')
    (root / FENCE_CONF).write_bytes(before)
    assert shell(UPGRADE) == ''


def test_each_different_original_is_kept(shell, root):
    install(root, OLD)
    shell(UPGRADE)
    restored = OLD[CONF] + b'# from a backup\n'
    (root / CONF).write_bytes(restored)
    shell(UPGRADE)
    files = read_files(root)
    assert (files[f'{CONF}.orig'], files[f'{CONF}.orig-1']) == (OLD[CONF], restored)


@pytest.mark.parametrize('version, message',
                         [(b'2\n', 'has format version 2'), (b'', 'is damaged')])
def test_unknown_version_is_refused(shell, root, version, message):
    install(root, OLD | {VERSION: version})
    assert message in shell(UPGRADE, status=1)
    assert read_files(root) == OLD | {VERSION: version}


def test_package_and_make_install_run_the_conversion(shell, tools, root):
    install(root, OLD | {'usr/sbin/other': b''})
    (root / 'usr/sbin/vcs-upgrade').symlink_to(tools / 'vcs-upgrade')
    # Stop before the part that acts on the running system.
    shell(f"sed '/^#DEBHELPER#/q' {support.TOP}/debian/vcs-tools.postinst | "
          'DPKG_ROOT=$PWD/root sh -s configure 0.5.0')
    assert (root / NODELIST).read_bytes() == RC1[NODELIST]

    make = f'make -n -C {support.TOP}/tools install'
    for command in '\n/usr/sbin/vcs-upgrade\n', 'vcs-tools.preinst upgrade\n':
        assert command in shell(make)
        assert command not in shell(f'{make} DESTDIR=/staging')


@pytest.mark.parametrize('package',
                         ['dkms', 'dlm-dkms', 'gfs2-dkms', 'tools', 'dlmd', 'guestd', 'corosyncd'])
@pytest.mark.parametrize('directories, in_use', [
    ('kernel/dlm cluster/alpha/listeners/dlm:checked', None),
    ('kernel/dlm/of-dlm_controld', None),
    ('kernel/dlm/data cluster/alpha/listeners/dlm:data module/vcs_dlm', None),
    ('kernel/dlm/data cluster/alpha/listeners/dlm:data', 'data'),
    ('cluster/alpha/listeners/direct-io', 'vcs-guestd')])
def test_upgrade_is_refused_while_the_daemons_of_rc1_are_in_use(shell, package, directories,
                                                                in_use):
    shell(f'mkdir sys; cd sys; mkdir -p {directories}')
    for action in 'install', 'upgrade 1.0.0~rc1':
        output = shell(f'DPKG_ROOT=$PWD sh {support.TOP}/debian/vcs-{package}.preinst {action}',
                       status=int(bool(in_use)))
        assert f'in use: {in_use}\n' in output if in_use else not output
