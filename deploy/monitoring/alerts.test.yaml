# Run these tests with `promtool test rules`. Each step lists all alerts that fire at its time.
rule_files: [alerts.yaml]
tests:
  - name: A small quota raises an alert only when it is nearly used up
    interval: 1m
    input_series:
      - {series: 'etcd_server_quota_backend_bytes', values: 5e8+0x20}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes', values: 1e6+0x9 4.5e8+0x10}
      - {series: 'etcd_mvcc_db_total_size_in_bytes', values: 6e8+0x20}
      - {series: 'kvtool_disk_available_bytes', values: 5e10+0x20}
    promql_expr_test:
      - expr: &firing count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 14m
        exp_samples: []
      - expr: *firing
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="KvtoolQuotaFills"}', value: 1}

  - name: A disk that fills raises an alert in spite of a large quota
    interval: 1m
    input_series:
      - {series: 'etcd_server_quota_backend_bytes', values: 8e9+0x20}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes', values: 1e8+0x20}
      - {series: 'etcd_mvcc_db_total_size_in_bytes', values: 1e8+0x20}
      - {series: 'kvtool_disk_available_bytes', values: 5e10+0x9 5e8+0x10}
    promql_expr_test:
      - expr: *firing
        eval_time: 14m
        exp_samples: []
      - expr: *firing
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="KvtoolDiskFills"}', value: 1}

  - name: A standby that lags raises an alert until it is promoted
    interval: 1m
    input_series:
      - {series: 'kvtool_standby', values: 1 1 1 1 1 0}
      - {series: 'kvtool_standby_lag_seconds', values: 0 70 1 61 121 121}
    promql_expr_test:
      - expr: *firing
        eval_time: 1m
        exp_samples: []
      - expr: *firing
        eval_time: 4m
        exp_samples:
          - {labels: '{alertname="KvtoolStandbyLags"}', value: 1}
      - expr: *firing
        eval_time: 5m
        exp_samples: []

  - name: A stopped standby raises one alert, and another error raises the other
    interval: 1m
    input_series:
      - {series: 'kvtool_standby_stopped{reason="restored"}', values: 1 1 1 1 0 0 0 0}
      - {series: 'kvtool_standby_errors', values: 1 1 1 1 1 1 1 1}
    promql_expr_test:
      - expr: *firing
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="KvtoolStandbyStopped"}', value: 1}
      - expr: *firing
        eval_time: 7m
        exp_samples:
          - {labels: '{alertname="KvtoolStandbyErrors"}', value: 1}

  - name: Each fault raises its alert
    interval: 1m
    input_series:
      - {series: 'up{job="etcd"}', values: 1+0x9 0+0x30}
      - {series: 'up{job="other"}', values: 1+0x9 0+0x30}
      - {series: 'etcd_server_has_leader', values: 1+0x9 0+0x30}
      - {series: 'kvtool_alarm', values: 0+0x9 1+0x30}
      - {series: 'kvtool_disks_full', values: 0+0x9 1+0x30}
      - {series: 'kvtool_data_corrupt', values: 0+0x9 1+0x30}
      - {series: 'kvtool_repairs_total', values: 0+0x9 1+0x30}
      - {series: 'kvtool_memory_rejected_total', values: 0+0x9 1+1x30}
      - {series: 'kvtool_audit_log_dropped_total', values: 0+0x9 1+1x30}
      - {series: 'etcd_server_proposals_failed_total', values: 0+0x9 1+1x30}
      - {series: 'kvtool_commit_duration_seconds_bucket{le="0.5"}', values: 0+1x9 9+0x30}
      - {series: 'kvtool_commit_duration_seconds_bucket{le="1"}', values: 0+1x40}
      - {series: 'kvtool_commit_duration_seconds_bucket{le="+Inf"}', values: 0+1x40}
    promql_expr_test:
      - expr: *firing
        eval_time: 9m
        exp_samples: []
      - expr: *firing
        eval_time: 25m
        exp_samples:
          - {labels: '{alertname="KvtoolDown"}', value: 1}
          - {labels: '{alertname="KvtoolNoLeader"}', value: 1}
          - {labels: '{alertname="KvtoolAlarm"}', value: 1}
          - {labels: '{alertname="KvtoolDisksFull"}', value: 1}
          - {labels: '{alertname="KvtoolDataCorrupt"}', value: 1}
          - {labels: '{alertname="KvtoolDataRepaired"}', value: 1}
          - {labels: '{alertname="KvtoolMemoryLimit"}', value: 1}
          - {labels: '{alertname="KvtoolAuditLogDrops"}', value: 1}
          - {labels: '{alertname="KvtoolUnknownOutcomes"}', value: 1}
          - {labels: '{alertname="KvtoolSlowCommits"}', value: 1}

  - name: A restore raises an alert for an hour, and a missing member after a while
    interval: 1m
    input_series:
      - {series: 'kvtool_archive_restores_total', values: 1+0x70}
      - {series: 'process_start_time_seconds', values: 0+0x70}
      - {series: 'kvtool_cluster_size', values: 2+0x70}
      - {series: 'kvtool_cluster_size_desired', values: 3+0x70}
    promql_expr_test:
      - expr: *firing
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="KvtoolRestored"}', value: 1}
      - expr: *firing
        eval_time: 65m
        exp_samples:
          - {labels: '{alertname="KvtoolClusterSize"}', value: 1}

  - name: An archive that would not restore the cluster raises an alert
    interval: 1m
    input_series:
      - {series: 'kvtool_cluster_incomplete', values: 0+0x20}
      - {series: 'kvtool_restore_from_failing', values: 1+0x20}
      - {series: 'kvtool_replaced_stores', values: 0+0x20}
    promql_expr_test:
      - expr: *firing
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="KvtoolNeedsOperator"}', value: 1}

  - name: A slow disk raises an alert only if it stays slow
    interval: 1m
    input_series:
      - {series: 'kvtool_disk_slow', values: 0 1 0 1+0x5}
    promql_expr_test:
      - expr: *firing
        eval_time: 3m
        exp_samples: []
      - expr: *firing
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="KvtoolMemberDiskSlow"}', value: 1}

  - name: A certificate raises an alert two weeks before it expires
    interval: 1m
    input_series:
      - {series: 'kvtool_certificate_expiry_timestamp_seconds', values: 1209900+0x10}
    promql_expr_test:
      - expr: *firing
        eval_time: 4m
        exp_samples: []
      - expr: *firing
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="KvtoolCertificateExpires"}', value: 1}

  - name: FoundationDB fills up, stops reporting its free space, and then stops responding
    interval: 1m
    input_series:
      - {series: 'kvtool_fdb_available', values: 1+0x29 0+0x10}
      - {series: 'kvtool_fdb_throttling', values: 0+0x9 1+0x19 stale}
      - {series: 'kvtool_fdb_free_bytes', values: 5e10+0x9 0 stale}
    promql_expr_test:
      - expr: *firing
        eval_time: 9m
        exp_samples: []
      - expr: *firing
        eval_time: 16m
        exp_samples:
          - {labels: '{alertname="KvtoolFoundationDbFull"}', value: 1}
          - {labels: '{alertname="KvtoolFoundationDbThrottles"}', value: 1}
      - expr: *firing
        eval_time: 35m
        exp_samples:
          - {labels: '{alertname="KvtoolFoundationDbUnavailable"}', value: 1}
