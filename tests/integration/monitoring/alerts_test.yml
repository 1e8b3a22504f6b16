# SPDX-License-Identifier: BSD-3-Clause
# `promtool test rules`: the example alerts about durable groups. Two nodes export each replica.
rule_files: [../../../apps/coronet/serve/alerts.yml]
evaluation_interval: 1m
tests:
  - name: an absent group raises one kind of alert, and only beside quorum
    interval: 1m
    input_series:
      - {series: 'coronet_quorate{instance="a"}', values: 1x20}
      - {series: 'coronet_quorate{instance="b"}', values: 0x20}
      - {series: 'coronet_group_absent{instance="a",group="g"}', values: 1x20}
      - {series: 'coronet_group_absent{instance="b",group="g"}', values: 1x20}
      - {series: 'coronet_group_refuses_writes{instance="a",group="g"}', values: 1x20}
      - {series: 'coronet_group_copies{instance="a",group="g"}', values: 0x20}
      - {series: 'coronet_group_unknown_replicas{instance="a",group="g"}', values: 0x20}
      - {series: 'coronet_group_replicas{instance="a",group="g"}', values: 3x20}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{group="g",alertstate="firing"})
        eval_time: 10m
        exp_samples: [{labels: '{alertname="CoronetGroupAbsent",instance="a"}', value: 1}]

  - name: one slow apply() among millions, and slow commits and syncs at one replica
    interval: 1m
    input_series:
      - series: coronet_replica_apply_duration_seconds_bucket{group="g",node="1",le="0.5"}
        values: 0+1000000x20
      - series: coronet_replica_apply_duration_seconds_bucket{group="g",node="1",le="+Inf"}
        values: 0+1000000x15 16000001+1000000x4
      - series: coronet_replica_apply_duration_seconds_bucket{group="g",node="2",le="0.5"}
        values: 0+1000000x20
      - series: coronet_replica_apply_duration_seconds_bucket{group="g",node="2",le="+Inf"}
        values: 0+1000000x20
      - series: coronet_replica_commit_duration_seconds_bucket{group="g",node="2",le="0.1"}
        values: 0+900x20
      - series: coronet_replica_commit_duration_seconds_bucket{group="g",node="2",le="0.2"}
        values: 0+1000x20
      - series: coronet_replica_commit_duration_seconds_bucket{group="g",node="2",le="+Inf"}
        values: 0+1000x20
      - series: coronet_replica_sync_duration_seconds_bucket{group="g",node="2",le="0.1"}
        values: 0+1000x20
      - series: coronet_replica_sync_duration_seconds_bucket{group="g",node="2",le="+Inf"}
        values: 0+1000x20
      - series: coronet_replica_sync_duration_seconds_bucket{group="g",node="3",le="0.1"}
        values: 0x20
      - series: coronet_replica_sync_duration_seconds_bucket{group="g",node="3",le="0.2"}
        values: 0+100x20
      - series: coronet_replica_sync_duration_seconds_bucket{group="g",node="3",le="+Inf"}
        values: 0+100x20
    promql_expr_test:
      - expr: count by (alertname, node) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="CoronetApplySlow",node="1"}', value: 1}
          - {labels: '{alertname="CoronetCommitsSlow",node="2"}', value: 1}
          - {labels: '{alertname="CoronetSyncsSlow",node="3"}', value: 1}

  - name: elections add up over replicas and not over exporters, and planned ones do not count
    interval: 1m
    input_series:
      - series: coronet_replica_elections_total{instance="a",group="g",node="1",cause="timeout"}
        values: 0x12 3x8
      - series: coronet_replica_elections_total{instance="a",group="g",node="2",cause="timeout"}
        values: 0x12 3x8
      - series: coronet_replica_elections_total{instance="a",group="h",node="1",cause="timeout"}
        values: 0x12 3x8
      - series: coronet_replica_elections_total{instance="b",group="h",node="1",cause="timeout"}
        values: 0x12 3x8
      - series: coronet_replica_elections_total{instance="a",group="h",node="1",cause="join"}
        values: 0+5x20
    promql_expr_test:
      - expr: count by (alertname, group, cause) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="CoronetElectionsFrequent",group="g",cause="timeout"}', value: 1}

  - name: a certificate that is due alerts once, and a short-lived one that is not due does not
    interval: 1m
    input_series:
      - series: coronet_replica_certificate_expiry_timestamp_seconds{instance="a",node="1"}
        values: 1728000x20
      - series: coronet_replica_warning{instance="a",node="1"}
        values: 1x20
      - series: coronet_replica_certificate_expiry_timestamp_seconds{instance="b",node="1"}
        values: 1728000x20
      - series: coronet_replica_warning{instance="b",node="1"}
        values: 1x20
      - series: coronet_replica_certificate_expiry_timestamp_seconds{instance="a",node="2"}
        values: 86400x20
      - series: coronet_replica_warning{instance="a",node="2"}
        values: 0x20
      - series: coronet_replica_certificate_expiry_timestamp_seconds{instance="a",node="3"}
        values: 25920000x20
      - series: coronet_replica_warning{instance="a",node="3"}
        values: 1x20
      - series: coronet_replica_certificate_expiry_timestamp_seconds{instance="a",node="4"}
        values: 1x20
      - series: coronet_replica_warning{instance="a",node="4"}
        values: 1x20
    promql_expr_test:
      - expr: count by (node) (ALERTS{alertname="CoronetCertificateExpires",alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - {labels: '{node="1"}', value: 1}
          - {labels: '{node="4"}', value: 1}
