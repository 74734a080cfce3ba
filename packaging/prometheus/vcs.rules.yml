# SPDX-License-Identifier: GPL-2.0-only
#
# Prometheus alerts for "vcsctl metrics". Copy this file to /etc/prometheus and add it to
# rule_files. Each alert names a diagnostic command to run on the affected node.
groups:
  - name: vcs
    rules:
      - alert: VcsNodeNotFenced
        expr: vcs_fence_pending_seconds > 60
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cluster }}: node {{ $labels.nodeid }} has not been fenced; its locks are still held"
          command: "vcsctl log {{ $labels.cluster }} -n {{ $labels.nodeid }}"
      - alert: VcsNotQuorate
        expr: vcs_quorate == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cluster }} has lost quorum; filesystems are blocked"
          command: "vcsctl check {{ $labels.cluster }}"
      - alert: VcsNotMember
        expr: vcs_member == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is not a member of {{ $labels.cluster }}"
          command: "vcsctl status {{ $labels.cluster }}"
      - alert: VcsRecoveryStalled
        expr: vcs_waiting_seconds > 60
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.listener }} on {{ $labels.instance }} is waiting for {{ $labels.waiting_for }}"
          command: "vcsctl listener list {{ $labels.cluster }}"
      - alert: VcsFenceDeviceFailed
        expr: vcs_fence_test_failed == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} failed its fence device test"
          command: "systemctl start vcs-fence-test || vcs-fenced -t"
      - alert: VcsNodeSuspect
        expr: vcs_node_suspect == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is not receiving heartbeats from node {{ $labels.nodeid }}"
          command: "vcsctl log {{ $labels.cluster }} -n {{ $labels.nodeid }}"
      - alert: VcsLinkDown
        expr: vcs_link_up == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: link {{ $labels.link_number }} from node {{ $labels.nodeid }} is down or losing packets"
          command: "vcsctl link list {{ $labels.cluster }}"
      - alert: VcsLinkBlocked
        expr: vcs_link_blocked == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: link {{ $labels.link_number }} to node {{ $labels.nodeid }} carries heartbeats but no locks"
          command: "vcsctl check {{ $labels.cluster }}"
      - alert: VcsDlmdMissing
        expr: vcs_nodes_without_dlmd > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }}: a node with GFS2 runs no vcs-dlmd, so its stalls are not diagnosed"
          command: "vcsctl status {{ $labels.cluster }}"
      - alert: VcsQuorumAtRisk
        expr: vcs_votes <= vcs_votes_needed and vcs_votes < vcs_votes_expected and vcs_votes_needed > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }} can lose quorum if another node fails"
          command: "vcsctl status {{ $labels.cluster }}"
      - alert: VcsMembershipFlapping
        expr: changes(vcs_generation[1h]) > 6 and changes(vcs_votes[1h]) > 2
        labels: {severity: warning}
        annotations:
          summary: "nodes are repeatedly joining and leaving {{ $labels.cluster }}"
          command: "vcsctl log {{ $labels.cluster }}"
      - alert: VcsVersionMismatch
        expr: count(count by (version) (vcs_version)) > 1
        for: 1d
        labels: {severity: warning}
        annotations:
          summary: "nodes are running different VCS versions"
          command: "vcsctl --version"
      - alert: VcsMetricsStale
        expr: time() - node_textfile_mtime_seconds{file=~".*vcs.prom"} > 300 or absent(vcs_version)
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has stopped updating its cluster metrics"
          command: "systemctl status vcs-metrics"
