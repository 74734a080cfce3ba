# SPDX-License-Identifier: GPL-2.0-only
"""GFS2 under the load of standard programs."""

import pytest

from lab import initramfs, process
from stack import gfs2
from stack.cluster import Cluster
from stack.gfs2 import MOUNT_POINT

pytestmark = pytest.mark.lab(**gfs2.NEEDS)

FIO = ('fio --name=check --bs=4k --size=1m --rw=write --verify=crc32c --fsync=32 '
       f'--filename={MOUNT_POINT}/fio')
# The command for one pass of each program. The flock and sqlite3 commands each print a counter, and
# no value may appear twice.
PROGRAMS = {
    'fio': f'{FIO}$NODEID',
    'dbench': f'dbench -t 2 -c /usr/share/dbench/client.txt -D {MOUNT_POINT}/$NODEID 1',
    # Set --cache-level, or stress-ng would allocate memory to match the build machine's L3 cache.
    'stress-ng': f'stress-ng --temp-path {MOUNT_POINT}/$NODEID --verify --timeout 2 --dir 1 '
                 '--hdd 1 --hdd-bytes 1m --link 1 --rename 1 --seek 1 --seek-size 1m '
                 '--cache-level 1',
    'flock': f'cd {MOUNT_POINT} && flock lock sh -c '
             '"echo $NODEID >>lines && sync lines && wc -l <lines"',
    'sqlite3': f'sqlite3 -bail -cmd ".timeout 60000" {MOUNT_POINT}/db '
               '"BEGIN IMMEDIATE; UPDATE t SET n = n + 1; SELECT n FROM t; COMMIT"',
}
REPEAT = '''
NODEID={nodeid}
until [ -e /tmp/stop ]; do
    output=$({command} 2>&1) || {{ echo "$output"; exit 1; }}
    echo "passed $(echo "$output" | tail -n 1)"
done
'''


def add_workload_programs(archive):
    initramfs.packaged_programs('programs', 'fio', 'dbench', 'stress-ng', 'sqlite3')(archive)
    archive.copy_tree('usr/share/dbench', initramfs.package_root('programs') / 'usr/share/dbench')
    archive.add_program(process.which('flock'))


def wait_for_program_runs(lab, jobs, count):
    """Wait until each job has run its program count more times. Fail if a job exits."""
    goals = {job: job.text().count('passed') + count for job in jobs}

    def all_runs_completed():
        for job in jobs:
            assert job.running, f'{job.source} failed: {job.text()}'
        return all(job.text().count('passed') >= goal for job, goal in goals.items())
    lab.wait_until(all_runs_completed, 600, f'{count} passes of each program')


@pytest.mark.release
# dbench and stress-ng keep the CPU busy until a deadline, so this test cannot use virtual time.
# The initramfs takes 160 MiB, and must fit into memory twice while the kernel unpacks it.
@pytest.mark.lab(mode='realtime', memory=640, software=[add_workload_programs])
def test_standard_programs_survive_a_node_failure(lab):
    filesystem = gfs2.Gfs2(Cluster(lab)).start()
    lab.hosts[1].run(f'cd {MOUNT_POINT} && mkdir 1 2 3 && '
                     'sqlite3 db "CREATE TABLE t (n); INSERT INTO t VALUES (0)"')
    jobs = {nodeid: [host.spawn(REPEAT.format(nodeid=nodeid, command=command), name)
                     for name, command in PROGRAMS.items()] for nodeid, host in lab.hosts.items()}
    survivors = jobs[1] + jobs[2]
    wait_for_program_runs(lab, survivors + jobs[3], 1)

    lab.hosts[3].kill()
    # Wait for two passes, so that at least one has begun after the failure.
    wait_for_program_runs(lab, survivors, 2)
    lab.run_on_all('touch /tmp/stop')
    for job in survivors:
        job.result(300)

    for name in 'flock', 'sqlite3':
        values = [event.text for event in lab.events.find(r'^passed \d+$', source=name)]
        assert len(set(values)) == len(values), f'{name}: two nodes held the lock at once'
    for reader, writer in (1, 2), (2, 1):
        lab.hosts[reader].run(f'{FIO}{writer} --verify_only')
    assert lab.hosts[2].run(f'sqlite3 {MOUNT_POINT}/db "PRAGMA integrity_check"') == 'ok'
    filesystem.finish(1, 2)
