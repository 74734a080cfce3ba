# SPDX-License-Identifier: GPL-2.0-only
"""GFS2 and the DLM from the source that vcs-dlm-dkms bundles, on a kernel of another version."""

import pytest

import support
from lab import kernel
from stack import gfs2
from stack.cluster import Cluster

# The backports have an older Linux 6.12 than trixie, whose source the package bundles.
pytestmark = [pytest.mark.release, pytest.mark.lab(
    **gfs2.NEEDS, mode='qemu', kernel='bookworm-backports', providers=['cman'], portable=False)]


@pytest.fixture(autouse=True)
def bundled_source(monkeypatch, tmp_path):
    versions = support.run(support.SCRIPTS / 'bundle-sources', tmp_path)
    monkeypatch.setattr(kernel.DebianKernel, 'source', lambda _: tmp_path / '6.12')
    return versions


def test_gfs2_from_the_bundled_source_survives_a_node_failure(lab, bundled_source):
    assert f'(= {lab.kernel.release.partition("+")[0]}-' not in bundled_source
    filesystem = gfs2.Gfs2(Cluster(lab, detection='slow')).start()
    filesystem.start_per_node_writers()
    filesystem.create_file_only_in_journal(3)
    lab.hosts[3].kill()
    filesystem.start_takeover_writer(1, 'own3').result(300)
    filesystem.write_on_all([1, 2])
    filesystem.stop_writers(1, 2)
    assert filesystem.verify_synced_writes(2)
