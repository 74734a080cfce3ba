# SPDX-License-Identifier: GPL-2.0-only
"""The baseline: the older version that this tree must be compatible with (compatibility.rst)."""

import functools
import pathlib
import tempfile

import pytest

import support

# The commit of the latest release.
COMMIT = '7275805d383119ac9d37c1c50989a7946ef47f87'


@functools.cache
def tree():
    """Return a copy of the baseline's sources, with its libvcs and tools built."""
    path = support.BUILD / f'baseline-{COMMIT[:12]}'
    with support.locked(support.BUILD / 'locks/baseline'):
        if not path.exists():
            _extract(path)
    # Disable warnings, because the compiler may be newer than the baseline.
    support.make(path / 'tools', 'CFLAGS=-O2 -g -w')
    return path


def _extract(path):
    with tempfile.TemporaryDirectory(dir=support.BUILD) as temp:
        archive, sources = pathlib.Path(temp, 'sources.tar'), pathlib.Path(temp, 'sources')
        try:
            support.run('git', 'archive', '--prefix=sources/', '-o', archive, COMMIT)
        except support.CommandFailed as error:
            pytest.fail(f'cannot read the baseline commit {COMMIT}; run this test in a git clone '
                        f'with the full history\n{error.output}', pytrace=False)
        support.run('tar', '-xf', archive, cwd=temp)
        sources.rename(path)
