# For `promtool test rules`: the shipped rules with their real durations.
rule_files: [../../../packaging/monitoring/alerts.yml]
evaluation_interval: 1m
tests:
  - name: all pods of a cluster disappear, and one of another cluster is down
    interval: 1m
    input_series:
      - {series: 'up{job="dohle-gone", instance="a"}', values: 1x10 stale}
      - {series: 'up{job="dohle-degraded", instance="a"}', values: 1x80}
      - {series: 'up{job="dohle-degraded", instance="b"}', values: 0x80}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{severity="critical"}', exp_samples: []}
      - {eval_time: 15m, expr: 'count by (job) (ALERTS{alertname="DohleAllTargetsDown", alertstate="firing"})', exp_samples: [{labels: '{job="dohle-gone"}', value: 1}]}
      - {eval_time: 75m, expr: 'ALERTS{severity="critical"}', exp_samples: []}

  - name: an unclean election comes before the first scrape after an outage of half an hour
    interval: 1m
    input_series:
      - {series: 'kafka_controller_controllerstats_uncleanleaderelections_total{job="dohle", instance="a"}', values: 0x10 _x29 1x30}
      - {series: 'process_start_time_seconds{job="dohle", instance="a"}', values: 0x10 _x29 2390x30}
    promql_expr_test:
      - {eval_time: 10m, expr: ALERTS, exp_samples: []}
      - {eval_time: 41m, expr: 'count by (alertname) (ALERTS{alertstate="firing"})', exp_samples: [{labels: '{alertname="DohleUncleanLeaderElection"}', value: 1}]}
      - {eval_time: 60m, expr: ALERTS, exp_samples: []}

  - name: records exceed the delivery limit in a short outage, and later one does for twenty minutes
    interval: 1m
    input_series:
      - {series: 'dohle_share_deliveries_beyond_limit_total{job="dohle", instance="a"}', values: 0x4 900x14 901+1x20 921x20}
    promql_expr_test:
      - {eval_time: 18m, expr: ALERTS, exp_samples: []}
      - {eval_time: 35m, expr: 'count by (alertname) (ALERTS{alertstate="firing"})', exp_samples: [{labels: '{alertname="DohleShareRecordsStuck"}', value: 1}]}
      - {eval_time: 55m, expr: ALERTS, exp_samples: []}

  - name: writes of dead letters fail once, and later for twenty minutes
    interval: 1m
    input_series:
      - {series: 'kafka_server_sharegroupmetrics_deadletterqueuefailedproducerequests_total{job="dohle", instance="a"}', values: 0x4 3x14 9+6x20 129x20}
    promql_expr_test:
      - {eval_time: 18m, expr: ALERTS, exp_samples: []}
      - {eval_time: 35m, expr: 'count by (alertname) (ALERTS{alertstate="firing"})', exp_samples: [{labels: '{alertname="DohleDeadLettersBlocked"}', value: 1}]}
      - {eval_time: 55m, expr: ALERTS, exp_samples: []}

  - name: one in fifty Produce requests becomes slow on one node
    interval: 1m
    input_series:
      - {series: 'dohle_request_duration_seconds_bucket{job="dohle", instance="a", request="Produce", le="1"}', values: 0+1000x20 20980+980x30}
      - {series: 'dohle_request_duration_seconds_bucket{job="dohle", instance="a", request="Produce", le="2.5"}', values: 0+1000x51}
      - {series: 'dohle_request_duration_seconds_bucket{job="dohle", instance="a", request="Produce", le="+Inf"}', values: 0+1000x51}
    promql_expr_test:
      - {eval_time: 20m, expr: ALERTS, exp_samples: []}
      - {eval_time: 45m, expr: 'count by (alertname) (ALERTS{alertstate="firing"})', exp_samples: [{labels: '{alertname="DohleSlowProduceRequests"}', value: 1}]}

  - name: one of two shards is saturated, which their average would hide
    interval: 1m
    input_series:
      - {series: 'dohle_shard_busy_seconds_total{job="dohle", instance="a", shard="0"}', values: 0+10x50}
      - {series: 'dohle_shard_busy_seconds_total{job="dohle", instance="a", shard="1"}', values: 0+59x30 1780+10x19}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertstate="firing"}', exp_samples: []}
      - {eval_time: 25m, expr: 'count by (alertname, shard) (ALERTS)', exp_samples: [{labels: '{alertname="DohleShardSaturated", shard="1"}', value: 1}]}
      - {eval_time: 40m, expr: ALERTS, exp_samples: []}

  - name: two shards saturate the thread that they share
    interval: 1m
    input_series:
      - {series: 'dohle_shard_busy_seconds_total{job="dohle", instance="a", shard="0"}', values: 0+29x30}
      - {series: 'dohle_shard_busy_seconds_total{job="dohle", instance="a", shard="1"}', values: 0+29x30}
      - {series: 'dohle_shards{job="dohle", instance="a"}', values: 2x30}
      - {series: 'dohle_shard_threads{job="dohle", instance="a"}', values: 1x25 2x4}
    promql_expr_test:
      - {eval_time: 24m, expr: 'count by (alertname, shard) (ALERTS{alertstate="firing"})', exp_samples: [{labels: '{alertname="DohleShardSaturated", shard="threads"}', value: 1}]}
      - {eval_time: 30m, expr: ALERTS, exp_samples: []}

  - name: one shard stalls once, and another every minute for half an hour
    interval: 1m
    input_series:
      - {series: 'dohle_shard_turn_duration_seconds_bucket{job="dohle", instance="a", shard="0", le="0.25"}', values: 0+1000x50}
      - {series: 'dohle_shard_turn_duration_seconds_bucket{job="dohle", instance="a", shard="0", le="+Inf"}', values: 0+1000x19 20001+1000x30}
      - {series: 'dohle_shard_turn_duration_seconds_bucket{job="dohle", instance="a", shard="1", le="0.25"}', values: 0+1000x50}
      - {series: 'dohle_shard_turn_duration_seconds_bucket{job="dohle", instance="a", shard="1", le="+Inf"}', values: 0+1001x30 31030+1000x19}
    promql_expr_test:
      - {eval_time: 25m, expr: 'count by (alertname, alertstate, shard) (ALERTS)', exp_samples: [{labels: '{alertname="DohleShardStalls", alertstate="firing", shard="1"}', value: 1}]}
      - {eval_time: 45m, expr: ALERTS, exp_samples: []}

  - name: a move is stuck for a quarter of an hour
    interval: 1m
    input_series:
      - {series: 'dohle_balancer_stuck_moves{job="dohle", instance="a"}', values: 0x5 2x15 0x5}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertstate="firing"}', exp_samples: []}
      - {eval_time: 20m, expr: 'count by (alertname) (ALERTS{alertstate="firing"})', exp_samples: [{labels: '{alertname="DohleStuckMoves"}', value: 1}]}
      - {eval_time: 25m, expr: ALERTS, exp_samples: []}

  - name: a broker is demoted for its slow disk
    interval: 1m
    input_series:
      - {series: 'dohle_broker_degraded{job="dohle", instance="a", broker="1", cause="disk"}', values: 1x15 stale}
      - {series: 'dohle_broker_degraded{job="dohle", instance="b", broker="1", cause="disk"}', values: 1x15 stale}
      - {series: 'dohle_node_problem{job="dohle", instance="a", condition="flushes_slow"}', values: 1x15 0x5}
    promql_expr_test:
      - eval_time: 13m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: [{labels: '{alertname="DohleBrokerDegraded"}', value: 1}, {labels: '{alertname="DohleFlushesSlow"}', value: 1}]
      - {eval_time: 20m, expr: ALERTS, exp_samples: []}

  - name: one leader excludes a follower
    interval: 1m
    input_series:
      - {series: 'dohle_follower_excluded{job="dohle", instance="a", follower="2"}', values: 1x10 stale}
      - {series: 'dohle_node_problem{job="dohle", instance="a", condition="slow_follower"}', values: 1x10 0x5}
    promql_expr_test:
      - {eval_time: 8m, expr: 'count by (alertname, follower) (ALERTS{alertstate="firing"})', exp_samples: [{labels: '{alertname="DohleSlowFollower", follower="2"}', value: 1}]}
      - {eval_time: 15m, expr: ALERTS, exp_samples: []}

  - name: a listener is closed for five minutes
    interval: 1m
    input_series:
      - {series: 'dohle_node_problem{job="dohle", instance="a", condition="listener_closed"}', values: 0x5 1x5 0x5}
    promql_expr_test:
      - {eval_time: 8m, expr: 'count by (alertname) (ALERTS{alertstate="firing"})', exp_samples: [{labels: '{alertname="DohleListenerClosed"}', value: 1}]}
      - {eval_time: 15m, expr: ALERTS, exp_samples: []}

  - name: one task stalls, one misses rows, and the health of another is unknown
    interval: 1m
    input_series:
      - {series: 'dohle_connect_task_health{job="dohle-connect", connector="a", task="0", health="STALLED"}', values: 1x20 stale}
      - {series: 'dohle_connect_task_health{job="dohle-connect", connector="b", task="0", health="UNKNOWN"}', values: 1x20 stale}
      - {series: 'dohle_connect_task_health{job="dohle-connect", connector="c", task="0", health="HEALTHY"}', values: 1x30}
      - {series: 'dohle_connect_task_missed_rows{job="dohle-connect", connector="d", task="0", table="t"}', values: 2x20 0x10}
    promql_expr_test:
      - eval_time: 18m
        expr: count by (alertname, connector) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="DohleConnectTaskStalled", connector="a"}', value: 1}
          - {labels: '{alertname="DohleConnectTaskHealthUnknown", connector="b"}', value: 1}
          - {labels: '{alertname="DohleConnectRowsMissed", connector="d"}', value: 1}
      - {eval_time: 25m, expr: ALERTS, exp_samples: []}

  - name: a CRL is due after ten minutes, and is replaced after twenty
    interval: 1m
    input_series:
      - {series: 'dohle_expiry_warning_timestamp_seconds{job="dohle", instance="a", kind="CRL", source="ca.crl"}', values: 600x20 90000x10}
    promql_expr_test:
      - {eval_time: 5m, expr: ALERTS, exp_samples: []}
      - {eval_time: 15m, expr: 'count by (alertname) (ALERTS{alertstate="firing"})', exp_samples: [{labels: '{alertname="DohleRenewalOverdue"}', value: 1}]}
      - {eval_time: 25m, expr: ALERTS, exp_samples: []}

  - name: uploads to the object store fail for half an hour, and then reads do
    interval: 1m
    input_series:
      - {series: 'kafka_server_brokertopicmetrics_remotecopyerrors_total{job="dohle", instance="a", topic="t"}', values: 0x5 2+2x30 62x55}
      - {series: 'kafka_server_brokertopicmetrics_remotefetcherrors_total{job="dohle", instance="a", topic="t"}', values: 0x50 5+5x20 105x20}
    promql_expr_test:
      - {eval_time: 30m, expr: 'count by (alertname) (ALERTS{alertstate="firing"})', exp_samples: [{labels: '{alertname="DohleRemoteUploadsFailing"}', value: 1}]}
      - {eval_time: 65m, expr: 'count by (alertname) (ALERTS{alertstate="firing"})', exp_samples: [{labels: '{alertname="DohleRemoteReadsFailing"}', value: 1}]}
      - {eval_time: 85m, expr: ALERTS, exp_samples: []}

  - name: uploads stand still without an error, fall behind, or keep a steady lag; deletions fail
    interval: 1m
    input_series:
      - {series: 'dohle_remote_upload_blocked_partitions{job="dohle", instance="a", topic="still"}', values: 1x60 0x30}
      - {series: 'kafka_server_brokertopicmetrics_remotecopylagsegments{job="dohle", instance="a", topic="slow"}', values: 0+2x60 0x30}
      - {series: 'kafka_server_brokertopicmetrics_remotecopybytes_total{job="dohle", instance="a", topic="slow"}', values: 0+1000x90}
      - {series: 'kafka_server_brokertopicmetrics_remotecopylagsegments{job="dohle", instance="a", topic="delayed"}', values: 0+2x55 110x35}
      - {series: 'kafka_server_brokertopicmetrics_remotecopybytes_total{job="dohle", instance="a", topic="delayed"}', values: 0x55 0+1000x35}
      - {series: 'kafka_server_brokertopicmetrics_remotedeleteerrors_total{job="dohle", instance="a", topic="old"}', values: 0+2x60 120x30}
    promql_expr_test:
      - eval_time: 50m
        expr: count by (alertname, topic) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="DohleRemoteUploadsFailing", topic="still"}', value: 1}
          - {labels: '{alertname="DohleRemoteUploadLagGrowing", topic="slow"}', value: 1}
          - {labels: '{alertname="DohleRemoteDeletionsFailing", topic="old"}', value: 1}
      - {eval_time: 90m, expr: ALERTS, exp_samples: []}

  - name: the source of a backup loses its topics, which is accepted after 90 minutes
    interval: 1m
    input_series:
      - {series: 'dohle_backup_lost_topics_total{job="dohle-backup", instance="a"}', values: 0x10 3x110}
      - {series: 'dohle_backup_pruning_suspended{job="dohle-backup", instance="a"}', values: 0x10 1x90 0x20}
    promql_expr_test:
      - {eval_time: 5m, expr: ALERTS, exp_samples: []}
      - eval_time: 20m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="DohleBackupSourceLostData"}', value: 1}
          - {labels: '{alertname="DohleBackupTopicLost"}', value: 1}
      - {eval_time: 115m, expr: ALERTS, exp_samples: []}

  - name: a backup every five minutes fails for half an hour, and then finds a gap
    interval: 1m
    input_series:
      - {series: 'dohle_backup_consistent_point_timestamp_seconds{job="dohle-backup", instance="a"}', values: 0+60x20 1200x30 3120+60x80}
      - {series: 'dohle_backup_interval_seconds{job="dohle-backup", instance="a"}', values: 300x130}
      - {series: 'dohle_backup_missed_offsets_total{job="dohle-backup", instance="a"}', values: 0x51 70x80}
    promql_expr_test:
      - {eval_time: 25m, expr: ALERTS, exp_samples: []}
      - {eval_time: 50m, expr: 'count by (alertname) (ALERTS{alertstate="firing"})', exp_samples: [{labels: '{alertname="DohleBackupTooOld"}', value: 1}]}
      - {eval_time: 60m, expr: 'count by (alertname) (ALERTS{alertstate="firing"})', exp_samples: [{labels: '{alertname="DohleBackupMissedRecords"}', value: 1}]}
      - {eval_time: 125m, expr: ALERTS, exp_samples: []}
