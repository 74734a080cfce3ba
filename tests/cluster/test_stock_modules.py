# SPDX-License-Identifier: GPL-2.0-only
"""The kernel's own dlm.ko and gfs2.ko lose data, so they cannot mount (safety.rst, D5)."""

import re

import pytest

from stack import gfs2
from stack.cluster import Cluster

pytestmark = pytest.mark.lab(**gfs2.NEEDS, portable=False)


def assert_refused_and_reported(filesystem, node, message, *modules):
    lab, module = filesystem.lab, modules[0]
    for options in None, 'spectator':
        since = lab.cursor()
        assert filesystem.start_mount(node.nodeid, options).wait(), f'the stock {module} mounted'
        lab.wait_for(message, node.nodeid, 'kernel', since)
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
    # The fixed GFS2 and vcs_dlm do not load with the stock DLM.
    lab.hosts[2].use_stock_modules('dlm', 'gfs2')
    lab.hosts[3].use_stock_modules('gfs2')
    cluster = Cluster(lab)
    cluster.form()
    gfs2.start_dlmd(cluster, 1, 3)
    filesystem = gfs2.Gfs2(cluster)
    filesystem.mkfs()
    filesystem.mount(1)
    filesystem.write_on_all([1])

    gfs2.load_modules(lab.hosts[2], manager='')
    assert lab.hosts[2].try_run('exec modprobe vcs_dlm')[0]
    assert 'modprobe vcs_dlm' in lab.hosts[2].try_run('exec vcs-dlmd -f lab')[1]
    assert_refused_and_reported(filesystem, cluster[2], 'dlm.*(no local IP|daemon not avail)',
                                'dlm', 'gfs2')
    assert_refused_and_reported(
        filesystem, cluster[3], 'gfs: cannot mount: the loaded gfs2 module .*install vcs-dlm-dkms',
        'gfs2')

    assert 'UNSAFE' not in cluster[1].vcsctl('status')[1]
    assert 'vcs_direct_io_safe{cluster="lab"} 1\n' in cluster[1].vcsctl('metrics')[1]
    filesystem.write_on_all([1])
    filesystem.finish(1)


@pytest.mark.lab(hosts=1, providers=['cman'])
def test_check_fails_without_vcs_dlm(lab):
    host = lab.hosts[1]
    gfs2.load_modules(host, manager='')
    host.run('rm /lib/modules/*/updates/vcs_dlm.ko')
    host.put('/tmp/lab.conf', f'[cluster]\n[node 1]\naddress = {host.address}\n')
    report = host.try_run('exec vcsctl check /tmp/lab.conf')[1]
    assert re.search('^FAIL +DLM +vcs_dlm does not load', report, re.M), report
