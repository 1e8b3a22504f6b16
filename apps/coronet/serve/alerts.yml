# SPDX-License-Identifier: BSD-3-Clause
# Example alert rules for the metrics of `coronet serve`. They expect the scrape job "coronet".
groups:
  - name: coronet
    rules:
      - alert: CoronetNotScraped
        expr: up{job="coronet"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not answer. Check the host and coronet-serve."

      - alert: CoronetDaemonDown
        expr: coronet_up == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "coronetd on {{ $labels.instance }} is stopped or hangs. Read its log."

      - alert: CoronetNoQuorum
        expr: coronet_quorate == 0
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has no quorum. Run coronet diagnose there."

      - alert: CoronetQuorumAtRisk
        expr: coronet_quorum_at_risk == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} can lose quorum with the next failure. Restore the votes."

      - alert: CoronetNodeMissing
        # One alert for a node, not one from each node that misses it.
        expr: count by (job, peer, peer_name) (coronet_peer_member == 0)
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.peer_name }} is missing from the ring at {{ $value }} nodes."

      - alert: CoronetPathFault
        expr: coronet_peer_path_fault == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Check the network from {{ $labels.peer_name }} to {{ $labels.instance }}."

      - alert: CoronetLinkDown
        expr: coronet_link_up == 0 and ignoring(link, address) coronet_peer_member == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: >-
            Link {{ $labels.link }} from {{ $labels.instance }} to {{ $labels.peer_name }} is down.

      - alert: CoronetRingUnstable
        expr: increase(coronet_membership_changes_total[10m]) > 10
        labels: {severity: warning}
        annotations:
          summary: "The ring of {{ $labels.instance }} keeps changing. Run coronet diagnose there."

      - alert: CoronetDeliverySlow
        expr: histogram_quantile(0.99, rate(coronet_delivery_latency_seconds_bucket[5m])) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "1 % of the messages of {{ $labels.instance }} take more than 100 ms."

      - alert: CoronetSlowReader
        expr: coronet_slow_readers > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "A reader slows the group {{ $labels.group }}. coronet diagnose names it."

      - alert: CoronetRingHeldUp
        expr: coronet_findings{kind=~"stalled|loss|delay"} > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "A node or a link slows the ring of {{ $labels.instance }}. Run coronet diagnose."

      - alert: CoronetDiskFailing
        expr: coronet_findings{kind="disk"} > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "coronetd on {{ $labels.instance }} cannot write a file. Check its disk."

      - alert: CoronetGroupAbsent
        expr: coronet_group_absent == 1 and on(instance) coronet_quorate == 1
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: >-
            No replica of {{ $labels.group }} runs. Start them, or run coronet replica retire.

      - alert: CoronetGroupRefusesWrites
        expr: >-
          coronet_group_refuses_writes == 1 and on(instance) coronet_quorate == 1
          unless coronet_group_absent == 1
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "The group {{ $labels.group }} refuses writes. coronet groups says why."

      - alert: CoronetGroupLacksCopies
        expr: >-
          coronet_group_copies + coronet_group_unknown_replicas < coronet_group_replicas
          unless coronet_group_absent == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The group {{ $labels.group }} lacks a copy. coronet groups says which."

      - alert: CoronetGroupRolledBack
        expr: coronet_group_rollbacks > 0
        labels: {severity: critical}
        annotations:
          summary: "The group {{ $labels.group }} may have lost writes. Check its data."

      - alert: CoronetReplicaWarns
        expr: coronet_replica_warning == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: >-
            The replica of {{ $labels.group }} on node {{ $labels.node }} warns of its disk, its
            program, its state, its clock, its TLS or a second history. Run coronet diagnose.

      - alert: CoronetCertificateExpires
        # A short-lived certificate always ends within 30 days. Its replica knows when it is late.
        expr: >-
          max by (job, group, node) (
            coronet_replica_certificate_expiry_timestamp_seconds - time() < 30 * 86400
            and coronet_replica_warning == 1)
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: >-
            A certificate or CA of {{ $labels.group }} on node {{ $labels.node }} expires within
            30 days, or has expired. coronet diagnose names it.

      - alert: CoronetReplicaDiskLow
        expr: coronet_replica_disk_free_bytes < coronet_replica_disk_bytes
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            The replica of {{ $labels.group }} on node {{ $labels.node }} may have no room for its
            next snapshot. Free some space.

      # Every node exports every replica's series, so the rules below take each replica once.
      - alert: CoronetCommitsSlow
        expr: >-
          max by (job, group, node) (histogram_quantile(0.99,
            rate(coronet_replica_commit_duration_seconds_bucket[5m]))) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: >-
            1 % of the writes to {{ $labels.group }} on node {{ $labels.node }} take more than
            100 ms. Compare the times of sync and apply.

      - alert: CoronetSyncsSlow
        expr: >-
          max by (job, group, node) (histogram_quantile(0.99,
            rate(coronet_replica_sync_duration_seconds_bucket[5m]))) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: >-
            1 % of the syncs of {{ $labels.group }} on node {{ $labels.node }} take more than
            100 ms. Check that disk.

      - alert: CoronetApplySlow
        # A count, since a quantile would hide one slow call among millions.
        expr: >-
          max by (job, group, node) (
            increase(coronet_replica_apply_duration_seconds_bucket{le="+Inf"}[10m]) - ignoring(le)
            increase(coronet_replica_apply_duration_seconds_bucket{le="0.5"}[10m])) > 0.5
        labels: {severity: warning}
        annotations:
          summary: >-
            A call of apply() of {{ $labels.group }} on node {{ $labels.node }} took more than
            500 ms, and held up all writes there.

      - alert: CoronetElectionsFrequent
        expr: >-
          sum by (job, group, cause) (max without (instance) (increase(
            coronet_replica_elections_total{cause=~"timeout|suspicion|resign|disk"}[10m]))) > 5
        labels: {severity: warning}
        annotations:
          summary: >-
            The group {{ $labels.group }} keeps holding elections, with the cause
            {{ $labels.cause }}. Run coronet groups.
