# Prometheus alerting rules for conditions that etcd's own rules miss or detect later. As with
# those, the name of the scrape job must contain "etcd". docs/reference/metrics.md explains each metric.
groups:
  - name: kvtool
    rules:
      - alert: KvtoolDown
        expr: up{job=~".*etcd.*"} == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Prometheus cannot scrape {{ $labels.instance }}."
      - alert: KvtoolRefusesConnections
        expr: increase(kvtool_connections_refused_total[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is at its connection limit. Raise its limit on open files."
      - alert: KvtoolNoLeader
        expr: etcd_server_has_leader == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot reach a quorum or FoundationDB."
      - alert: KvtoolClusterSize
        expr: kvtool_cluster_size != kvtool_cluster_size_desired
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The cluster does not have its desired size. The leader's log says why."
      - alert: KvtoolRestored
        expr: kvtool_archive_restores_total * (time() - process_start_time_seconds < bool 3600) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has restored the backup, so the last writes are lost."
      - alert: KvtoolNeedsOperator
        expr: kvtool_cluster_incomplete + kvtool_restore_from_failing + kvtool_replaced_stores > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "A member, the archive or a replaced store needs attention. Run kvtool status on {{ $labels.instance }}."
      - alert: KvtoolMemberDiskSlow
        expr: kvtool_disk_slow == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} is slow or has stalled. The other members hide that, so a cluster of three has no reserve."
      - alert: KvtoolAlarm
        expr: kvtool_alarm == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} reports the {{ $labels.alarm }} alarm."
      - alert: KvtoolTenantAlarm
        expr: kvtool_instance_alarm == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The tenant {{ $labels.instance_name }} has an alarm. Run kvtool instance list."
      - alert: KvtoolCertificateExpires
        expr: kvtool_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: "A certificate of the {{ $labels.port }} port of {{ $labels.instance }} expires within 14 days."
      - alert: KvtoolQuotaFills
        # The quota applies to the space in use. Without a quota, the disk's capacity is reported.
        expr: etcd_mvcc_db_total_size_in_use_in_bytes / etcd_server_quota_backend_bytes > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses over 80% of its quota."
      - alert: KvtoolDiskFills
        expr: kvtool_disk_available_bytes < 1e9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has less than 1 GB of disk space left."
      - alert: KvtoolDisksFull
        expr: kvtool_disks_full == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} rejects writes that add data, because disks are full."
      - alert: KvtoolDataCorrupt
        expr: kvtool_data_corrupt == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has a corrupt file in its data directory."
      - alert: KvtoolDataRepaired
        # A repair at the start precedes the first scrape, so the counter may never be seen to rise.
        # The alert ends when the member restarts.
        expr: kvtool_repairs_total > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has repaired corrupt data. Check its disk."
      - alert: KvtoolMemoryLimit
        expr: increase(kvtool_memory_rejected_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} rejects requests at its memory limit."
      - alert: KvtoolAuditLogDrops
        expr: increase(kvtool_audit_log_dropped_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} drops lines of its audit log."
      - alert: KvtoolStandbyLags
        expr: kvtool_standby * kvtool_standby_lag_seconds > 60
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The standby {{ $labels.instance }} is over a minute behind its source."
      - alert: KvtoolStandbyStopped
        expr: kvtool_standby_stopped == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The standby {{ $labels.instance }} has stopped copying: {{ $labels.reason }}."
      - alert: KvtoolStandbyErrors
        expr: kvtool_standby_errors > 0 unless ignoring (reason) kvtool_standby_stopped == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has a problem with its source. See `kvtool status`."
      - alert: KvtoolSlowCommits
        expr: histogram_quantile(0.99, rate(kvtool_commit_duration_seconds_bucket[5m])) > 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Over 1% of the commits of {{ $labels.instance }} take more than 500 ms."
      - alert: KvtoolUnknownOutcomes
        expr: rate(etcd_server_proposals_failed_total[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Writes on {{ $labels.instance }} keep ending with an unknown outcome."
      - alert: KvtoolFoundationDbUnavailable
        expr: kvtool_fdb_available == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "FoundationDB does not respond to {{ $labels.instance }}. Run `status` in fdbcli."
      - alert: KvtoolFoundationDbFull
        expr: last_over_time(kvtool_fdb_free_bytes[10m]) < 2 ^ 28
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The FoundationDB of {{ $labels.instance }} has less than 256 MiB left. See `kvtool doctor`."
      - alert: KvtoolFoundationDbThrottles
        expr: kvtool_fdb_throttling == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "FoundationDB limits the transactions of {{ $labels.instance }}. See `kvtool doctor`."
