# SPDX-License-Identifier: GPL-2.0-only
"""What earlier releases leave behind (tests/stored), and restarts of vcs-guestd."""

import pytest

import support
from lab import initramfs
from stack import configuration, gfs2, systemd
from stack.cluster import Cluster
from test_systemd import NEEDS_ALL_DAEMONS, move_daemons_to_systemd

pytestmark = [pytest.mark.slow, pytest.mark.lab(providers=['cman'], portable=False)]

# It stops as slowly as libvirtd does during a migration.
LIBVIRTD = '''\
[Service]
ExecStart=/bin/sleep 100000
ExecStop=/bin/sleep 45
'''


@pytest.mark.lab(software=[initramfs.project_programs('vcs-upgrade')])
@pytest.mark.parametrize('release', ['0.5.0', '1.0.0-rc1'])
def test_cluster_forms_with_the_files_of_an_earlier_release(lab, release):
    """Two nodes are enough only with the bootstrap record, and with the nodelist's votes."""
    root = support.TOP / 'tests/stored' / release
    cluster = Cluster(lab)
    for node in cluster[1], cluster[2]:
        node.prepare()
        for path in *root.glob('etc/**/*'), *root.glob('var/**/*'):
            if path.is_file():
                node.host.run(f'mkdir -p /{path.parent.relative_to(root)}')
                node.host.put(f'/{path.relative_to(root)}', path.read_bytes(), 0o600)
        node.host.run(f'echo votes = 5 >>{configuration.CONF} && exec vcs-upgrade')
        configuration.start_unit(node.host)
    host = lab.hosts[1]
    lab.hosts[3].expect_exit()
    configuration.wait_output(host, 'status', 'member, quorate', timeout=200)
    assert host.run(f'grep -c "vcsctl.* add" {configuration.CONF}').strip() == '1'


@pytest.mark.lab(hosts=1)
def test_state_directory_of_a_later_release_is_refused(lab):
    host = lab.hosts[1]
    host.put(configuration.CONF, '[node 1]\naddress = 10.77.0.1\n')
    host.run('mkdir -p /var/lib/vcs && echo 2 >/var/lib/vcs/version')
    for command in 'up lab', 'join lab -o nodeid=1':
        assert 'has format version 2' in host.run(f'! vcsctl cluster {command}')
    assert host.run('ls /var/lib/vcs').split() == ['version']


@pytest.mark.lab(**NEEDS_ALL_DAEMONS)
def test_guestd_restarts_without_libvirtd_but_stops_before_it(lab):
    cluster = Cluster(lab)
    cluster.form()
    gfs2.start_dlmd(cluster, 1, 2)
    host = cluster[3].host
    host.run('mkdir -p /etc/systemd/system')
    host.put('/etc/systemd/system/libvirtd.service', LIBVIRTD)
    move_daemons_to_systemd(cluster[3])
    lab.sleep(5)

    first = host.run('pidof vcs-guestd')
    systemd.systemctl(host, 'restart --no-block libvirtd vcs-guestd@lab')
    lab.sleep(60)
    assert host.run('pidof vcs-guestd') != first
    assert systemd.systemctl(host, 'is-active libvirtd')[0] == 0

    # The drain at a shutdown needs libvirtd.
    host.run('mkdir /etc/systemd/system/vcs-guestd@.service.d')
    host.put('/etc/systemd/system/vcs-guestd@.service.d/slow.conf',
             '[Service]\nExecStop=/bin/sleep 20\n')
    systemd.systemctl(host, 'daemon-reload')
    systemd.systemctl(host, 'poweroff')
    lab.sleep(10)
    assert systemd.systemctl(host, 'is-active libvirtd')[0] == 0
    assert 'deactivating' in systemd.systemctl(host, 'is-active vcs-guestd@lab')[1]
