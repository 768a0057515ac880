# Run these tests with `promtool test rules`. Each step lists all alerts that fire at its time.
rule_files: [backup-alerts.yaml]
tests:
  - name: A backup falls behind, fails and starts a new timeline
    interval: 1m
    input_series:
      - {series: 'kvtool_backup_age_seconds', values: 1+0x9 61+60x30}
      - {series: 'kvtool_backup_errors_total', values: 0+0x9 1+1x30}
      - {series: 'kvtool_backup_timeline', values: 1+0x9 2+0x30}
    promql_expr_test:
      - expr: &firing count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 9m
        exp_samples: []
      - expr: *firing
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="KvtoolBackupStale"}', value: 1}
          - {labels: '{alertname="KvtoolBackupErrors"}', value: 1}
          - {labels: '{alertname="KvtoolBackupGap"}', value: 1}

  - name: A backup stops reporting
    interval: 1m
    input_series:
      - {series: 'kvtool_backup_age_seconds', values: 1 1 stale}
    promql_expr_test:
      - expr: *firing
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="KvtoolBackupStale"}', value: 1}
