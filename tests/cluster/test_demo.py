# SPDX-License-Identifier: GPL-2.0-only
"""The variants of "make demo"."""

import hashlib

import pytest

from demo import failover


@pytest.mark.lab(**failover.Gfs2Demo.NEEDS)
@pytest.mark.also(slow=['qemu'])
def test_gfs2_demo_loses_no_synced_write(lab, capsys):
    failover.Gfs2Demo(lab).run()
    output = capsys.readouterr().out
    print(output)
    assert 'none lost' in output and 'node3 (fenced)' in output


@pytest.mark.release
@pytest.mark.lab(**failover.KernelDlmDemo.NEEDS)
def test_kernel_dlm_demo_recovers_without_vcs_dlmd(lab, capsys):
    failover.KernelDlmDemo(lab).run()
    output = capsys.readouterr().out
    print(output)
    assert 'none lost' in output and 'no vcs-dlmd is running' in output
    assert 'NOT running' not in output and 'vcs-dlm-dkms' not in output


@pytest.mark.slow
@pytest.mark.also(slow=['userbridge'])
@pytest.mark.lab(mode='realtime')
def test_minigfs_demo_loads_the_same_consumer_with_each_provider(lab, capsys):
    failover.MinigfsDemo(lab).run()
    module = lab.kernel.project_modules()['minigfs.ko']
    assert hashlib.sha256(module).hexdigest() in capsys.readouterr().out
