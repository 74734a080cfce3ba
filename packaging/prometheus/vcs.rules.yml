# SPDX-License-Identifier: GPL-2.0-only
#
# Alerts for Prometheus, on the numbers of "vcsctl metrics". Each names the command that helps, to be
# typed on the machine that it is about. Copy it to /etc/prometheus, and name it in rule_files.
groups:
  - name: vcs
    rules:
      - alert: VcsNodeNotFenced
        expr: vcs_fence_pending_seconds > 60
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cluster }}: node {{ $labels.nodeid }} is not fenced, and its files are locked"
          command: "vcsctl log {{ $labels.cluster }} -n {{ $labels.nodeid }}"
      - alert: VcsNotQuorate
        expr: vcs_quorate == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cluster }} has no quorum, and filesystems wait"
          command: "vcsctl check {{ $labels.cluster }}"
      - alert: VcsNotMember
        expr: vcs_member == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is not in the cluster {{ $labels.cluster }}"
          command: "vcsctl status {{ $labels.cluster }}"
      - alert: VcsRecoveryStalled
        expr: vcs_waiting_seconds > 60
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.listener }} on {{ $labels.instance }} waits for {{ $labels.waiting_for }}"
          command: "vcsctl listeners {{ $labels.cluster }}"
      - alert: VcsFenceDeviceFailed
        expr: vcs_fence_test_failed == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} could not have a node fenced now"
          command: "systemctl start vcs-fence-test || vcs-fenced -t"
      - alert: VcsNodeSuspect
        expr: vcs_node_suspect == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} hears nothing of node {{ $labels.nodeid }}"
          command: "vcsctl log {{ $labels.cluster }} -n {{ $labels.nodeid }}"
      - alert: VcsQuorumAtRisk
        expr: vcs_votes == vcs_votes_needed and vcs_votes < vcs_votes_expected and vcs_votes_needed > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }} loses its quorum with the next node"
          command: "vcsctl status {{ $labels.cluster }}"
      - alert: VcsMembershipFlapping
        expr: changes(vcs_generation[1h]) > 6 and changes(vcs_votes[1h]) > 2
        labels: {severity: warning}
        annotations:
          summary: "nodes of {{ $labels.cluster }} come and go"
          command: "vcsctl log {{ $labels.cluster }}"
      - alert: VcsVersionMismatch
        expr: count(count by (version) (vcs_version)) > 1
        for: 1d
        labels: {severity: warning}
        annotations:
          summary: "the machines have different versions"
          command: "vcsctl --version"
      - alert: VcsMetricsStale
        expr: time() - node_textfile_mtime_seconds{file=~".*vcs.prom"} > 300 or absent(vcs_version)
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} writes no numbers of its clusters any more"
          command: "systemctl status vcs-metrics"
