# SPDX-License-Identifier: GPL-2.0-only
"""The formatting tool of the sample filesystem."""

import pytest

import support

pytestmark = pytest.mark.quick


def test_interrupted_format_leaves_no_superblock(shell, tmp_path):
    def has_superblock():
        return any((tmp_path / 'disk').read_bytes()[:512])

    support.make('samples/gfslike')
    shell('touch disk; mkfs.minigfs disk')
    assert has_superblock()
    # Writes beyond the file size limit fail, even within the existing file.
    shell('trap "" XFSZ; ulimit -f 16; mkfs.minigfs disk', status=1)
    assert not has_superblock()
