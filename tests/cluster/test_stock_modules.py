# SPDX-License-Identifier: GPL-2.0-only
"""The kernel's own dlm.ko and gfs2.ko lose data, so they cannot mount (safety.rst, D5)."""

import re

import pytest

from stack import gfs2
from stack.cluster import Cluster

pytestmark = pytest.mark.lab(**gfs2.NEEDS, portable=False)


def assert_refused_and_reported(filesystem, node, *modules):
    lab, module = filesystem.lab, modules[0]
    for options in None, 'spectator':
        since = lab.cursor()
        assert filesystem.start_mount(node.nodeid, options).wait(), f'the stock {module} mounted'
        lab.wait_for(f'gfs: cannot mount: the loaded {module} module .*install vcs-dlm-dkms',
                     node.nodeid, 'kernel', since)
        assert not lab.events.find('dlm: gfs: dlm_recover', source='kernel', since=since)
    assert f'UNSAFE: the loaded {" and ".join(modules)} can' in node.vcsctl('status')[1]
    node.host.put('/tmp/lab.conf',
                  f'[cluster]\n[node {node.nodeid}]\naddress = {node.host.address}\n')
    report = node.vcsctl('check /tmp/lab.conf')[1]
    assert re.search(f'^FAIL +{module.upper()} +the loaded module', report, re.M), report
    status = node.query('status')
    assert status['unfixed_modules'] == list(modules)
    assert status['direct_io'] == {'safe': False, 'claimed': False,
                                   'nodes_without_fix': [node.nodeid]}
    assert 'vcs_direct_io_safe{cluster="lab"} 0\n' in node.vcsctl('metrics')[1]


def test_node_with_a_stock_module_cannot_mount(lab):
    # The fixed GFS2 does not load with the stock DLM.
    lab.hosts[2].use_stock_modules('dlm', 'gfs2')
    lab.hosts[3].use_stock_modules('gfs2')
    cluster = Cluster(lab)
    filesystem = gfs2.Gfs2(cluster).start(1)
    filesystem.write_on_all([1])

    assert_refused_and_reported(filesystem, cluster[2], 'dlm', 'gfs2')
    assert_refused_and_reported(filesystem, cluster[3], 'gfs2')

    assert 'UNSAFE' not in cluster[1].vcsctl('status')[1]
    assert 'vcs_direct_io_safe{cluster="lab"} 1\n' in cluster[1].vcsctl('metrics')[1]
    filesystem.write_on_all([1])
    filesystem.finish(1)
