# Prometheus alerts for `kvtool backup run --listen-metrics`. Give each archive a job of its own.
groups:
  - name: kvtool-backup
    rules:
      - alert: KvtoolBackupStale
        # Kubernetes compacts after five minutes, and the archive then gets a gap.
        expr: min by (job) (kvtool_backup_age_seconds) > 60 or absent(kvtool_backup_age_seconds)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The backup is over a minute behind, or none is running."
      - alert: KvtoolBackupErrors
        expr: increase(kvtool_backup_errors_total[5m]) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The backup on {{ $labels.instance }} keeps failing. Read its log."
      - alert: KvtoolBackupDamaged
        expr: kvtool_backup_problems > 0
        labels: {severity: critical}
        annotations:
          summary: "Objects of the archive are lost. `kvtool backup verify` names them."
      - alert: KvtoolBackupGap
        expr: >-
          max by (job) (kvtool_backup_timeline)
          > min by (job) (min_over_time(kvtool_backup_timeline[6h]))
        labels: {severity: warning}
        annotations:
          summary: "The backup has started a new timeline. `kvtool backup list` shows why."
