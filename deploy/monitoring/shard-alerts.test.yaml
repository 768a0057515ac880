# Run these tests with `promtool test rules`. Each step lists all alerts that fire at its time.
rule_files: [shard-alerts.yaml]
tests:
  - name: Short outages are ignored, and lasting ones are reported
    interval: 1m
    input_series:
      - {series: 'kvtool_shard_group_problem{group="a",problem="down"}', values: 0 1 0+0x7 1+0x20}
      - {series: 'kvtool_shard_group_problem{group="a",problem="full"}', values: 0+0x30}
      - {series: 'kvtool_shard_master_healthy', values: 1 0 0 1+0x6 0+0x20}
      - {series: 'kvtool_shard_change_stuck', values: 0 0 1 0+0x6 1+0x7 0 1+0x11}
    promql_expr_test:
      - expr: &firing count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples: []
      - expr: *firing
        eval_time: 9m
        exp_samples: []
      - expr: *firing
        eval_time: 18m
        exp_samples:
          - {labels: '{alertname="KvtoolShardGroupUnhealthy"}', value: 1}
          - {labels: '{alertname="KvtoolShardMasterUnhealthy"}', value: 1}
          - {labels: '{alertname="KvtoolShardChangeStuck"}', value: 1}
  - name: Only a large and lasting difference between groups is reported
    interval: 1m
    input_series:
      - {series: 'kvtool_shard_group_bytes{job="uneven",group="a"}', values: 9000000+0x70}
      - {series: 'kvtool_shard_group_bytes{job="uneven",group="b"}', values: 5000000+0x70}
      - {series: 'kvtool_shard_group_bytes{job="even",group="a"}', values: 9000000+0x70}
      - {series: 'kvtool_shard_group_bytes{job="even",group="b"}', values: 6000000+0x70}
      - {series: 'kvtool_shard_group_bytes{job="small",group="a"}', values: 900000+0x70}
      - {series: 'kvtool_shard_group_bytes{job="small",group="b"}', values: 0+0x70}
    promql_expr_test:
      - expr: *firing
        eval_time: 50m
        exp_samples: []
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 65m
        exp_samples:
          - {labels: '{alertname="KvtoolShardGroupsUneven",job="uneven"}', value: 1}
