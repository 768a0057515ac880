# Prometheus alerts for the gateways and nodes of a sharded service. Give each service a job of its
# own. A node checks only its own group, so without a gateway, KvtoolDown reports one that is down.
groups:
  - name: kvtool-shard
    rules:
      - alert: KvtoolShardGroupUnhealthy
        # The `max` keeps the alert pending while the kind of problem changes.
        expr: max by (job, group) (kvtool_shard_group_problem) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Group {{ $labels.group }} cannot serve its partitions. `kvtool shard list` says why."
      - alert: KvtoolShardMasterUnhealthy
        expr: min by (job) (kvtool_shard_master_healthy) == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The shard master is down or has lost its data. No gateway can start, and no partition can move."
      - alert: KvtoolShardChangeStuck
        # Each attempt to take the change over looks like progress for a moment.
        expr: max by (job) (avg_over_time(kvtool_shard_change_stuck[5m])) > 0.5
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "A change of partitions is stuck. Run `kvtool shard resume` or `kvtool shard cancel`."
      - alert: KvtoolShardGroupsUneven
        # The largest and the smallest group differ by more than half the mean, and by over 1 MiB.
        expr: >-
          max by (job) (kvtool_shard_group_bytes) - min by (job) (kvtool_shard_group_bytes)
          > clamp_min(avg by (job) (avg by (job, group) (kvtool_shard_group_bytes)) / 2, 2^20)
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The groups are far from even. Run `kvtool shard balance`, or see why `--follow` does not help."
