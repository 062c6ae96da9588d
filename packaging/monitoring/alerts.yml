# Prometheus alert rules for Dohle: docs/MONITORING.md. They assume one scrape job for the nodes of each cluster, and "dohle" in the name of every job.
groups:
  - name: dohle-cluster
    rules:
      - alert: DohleTargetDown
        expr: up{job=~".*dohle.*"} == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.job }} does not respond"
          description: The process is down or unreachable. Check its log.
      # The other rules need a node that responds, and on Kubernetes a pod without an address is not even a target.
      - alert: DohleAllTargetsDown
        expr: group by (job) (last_over_time(up{job=~".*dohle.*"}[60m])) unless on (job) up == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "No process of {{ $labels.job }} responds"
          description: If its targets have disappeared, this alert ends an hour later.
      - alert: DohleNoActiveController
        expr: sum by (job) (kafka_controller_kafkacontroller_activecontrollercount) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} has no active controller"
          description: Leaders cannot fail over and topics cannot change. Bring a majority of the controllers back.
      - alert: DohleVoterMissing
        expr: max by (job) (kafka_server_raft_metrics_number_of_voters) - count by (job) (kafka_server_raft_metrics_current_state_info{state=~"leader|follower"}) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} voters of the controller quorum of {{ $labels.job }} are missing"
          description: A controller is down, is not scraped (such as one that still runs Apache Kafka), or has a new disk and does not vote yet. kafka-metadata-quorum.sh describe --replication shows which.
      - alert: DohleBrokerFenced
        expr: max by (job) (kafka_controller_kafkacontroller_fencedbrokercount) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} brokers of {{ $labels.job }} are fenced"
          description: Start them, or unregister those that were removed for good. kafka-cluster.sh list-endpoints --include-fenced-brokers lists them.
      - alert: DohleOfflinePartitions
        expr: max by (job) (kafka_controller_kafkacontroller_offlinepartitionscount) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} partitions of {{ $labels.job }} have no leader"
          description: They can be neither read nor written. kafka-topics.sh --describe --unavailable-partitions lists them.
      - alert: DohleUnderMinIsrPartitions
        expr: sum by (job) (kafka_server_replicamanager_underminisrpartitioncount) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} partitions of {{ $labels.job }} are below min.insync.replicas"
          description: They reject writes with acks=all. kafka-topics.sh --describe --under-min-isr-partitions lists them.
      - alert: DohleUnderReplicatedPartitions
        expr: sum by (job) (kafka_server_replicamanager_underreplicatedpartitions) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} partitions of {{ $labels.job }} are under-replicated"
          description: A broker is down, slow or catching up. kafka-topics.sh --describe --under-replicated-partitions lists them.
      - alert: DohleStuckMoves
        expr: max by (job) (dohle_balancer_stuck_moves) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} partition moves of {{ $labels.job }} are stuck"
          description: dohle balance lists them, each with its cause.
      - alert: DohleUncleanLeaderElection
        # increase() misses an election between the start of a node and its first scrape, as after an outage of the whole cluster.
        expr: |
          max by (job) (
            increase(kafka_controller_controllerstats_uncleanleaderelections_total[15m]) > 0
            or
            (kafka_controller_controllerstats_uncleanleaderelections_total > 0 and on (job, instance) time() - process_start_time_seconds < 900)
          )
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} elected a leader that was not in sync"
          description: Acknowledged records may have been lost. The log of the active controller names the partitions.

  - name: dohle-node
    rules:
      - alert: DohleLogDirectoryOffline
        expr: kafka_log_logmanager_logdirectoryoffline == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.logdirectory }} on {{ $labels.instance }} is offline"
          description: Repair or replace the disk, and restart the node.
      - alert: DohleDiskSpaceLow
        expr: dohle_log_directory_free_bytes / dohle_log_directory_total_bytes < 0.15
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.logdirectory }} on {{ $labels.instance }} has {{ $value | humanizePercentage }} free"
          description: Lower the retention of a large topic, move partitions, or enlarge the disk.
      - alert: DohleDiskFull
        expr: dohle_log_directory_full == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.logdirectory }} on {{ $labels.instance }} is full"
          description: Its replicas take no writes until there is space. Lower the retention of a large topic; do not delete segment files.
      - alert: DohleNodeCannotWrite
        expr: dohle_node_problem{condition=~"disk_stalled|disk_unknown|disk_full|shard_blocked"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot write: {{ $labels.condition }}"
          description: Other nodes take over where they can. Check its disks, and stop no other node meanwhile.
      - alert: DohleBrokerDegraded
        expr: max by (job, broker, cause) (dohle_broker_degraded) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Broker {{ $labels.broker }} is demoted; the cause is: {{ $labels.cause }}"
          description: Other brokers lead its partitions where they can, with one replica fewer in sync. Run dohle doctor --bootstrap-server, and follow "Slow and silent brokers" in OPERATIONS.md.
      - alert: DohleSlowFollower
        expr: dohle_follower_excluded == 1 and on (job, instance) dohle_node_problem{condition="slow_follower"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Broker {{ $labels.follower }} does not keep up with {{ $labels.instance }}"
          description: That leader keeps it out of the ISRs. Check the link between them, and follow "Slow and silent brokers" in OPERATIONS.md.
      - alert: DohleFlushesSlow
        expr: dohle_node_problem{condition="flushes_slow"} == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Most flushes on {{ $labels.instance }} take 100 ms or more"
          description: Commits wait for them. Compare the volume's limits on throughput and IOPS with its load.
      - alert: DohleListenerClosed
        expr: dohle_node_problem{condition="listener_closed"} == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has closed a listener, because its security settings cannot be applied"
          description: The node's log names the setting. Correct or remove it with kafka-configs.sh, through another listener or node.
      - alert: DohleNodeNotReady
        expr: dohle_node_ready == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is not ready"
          description: /health/ready on its metrics listener gives the reason.
      - alert: DohleLogCorruption
        expr: dohle_replicas_damaged > 0 or increase(dohle_replica_lost_offsets_total[15m]) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has corrupt records that it has not repaired from other replicas"
          description: The node's log names the partitions and offsets. Check the disk.
      - alert: DohleCommittedRecordsTruncated
        expr: dohle_log_truncated_committed_files > 0 or increase(dohle_log_truncated_unsaved_offsets_total[1h]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has truncated committed records that a new leader lacks"
          description: They are saved in {{ $labels.logdirectory }} for a limited time. Restore them with dohle restore-records, or delete the .truncated files.
      - alert: DohleShareRecordsStuck
        expr: increase(dohle_share_deliveries_beyond_limit_total[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} keeps redelivering records that a share group neither accepts nor rejects"
          description: The group stops when its record locks are used up. The node's log names the group, the partition and the offset. Fix the consumer, or give the group a dead letter topic.
      - alert: DohleDeadLettersBlocked
        expr: increase(kafka_server_sharegroupmetrics_deadletterqueuefailedproducerequests_total[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot write the dead letters of a share group"
          description: The group stops when its record locks are used up. The node's log names the group, the topic and the cause.
      - alert: DohleRemoteUploadsFailing
        expr: >-
          increase(kafka_server_brokertopicmetrics_remotecopyerrors_total[10m]) > 0 or dohle_remote_upload_blocked_partitions > 0
          or dohle_remote_metadata_unavailable_partitions > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot upload segments to remote storage"
          description: They stay on its disk until total retention. The console and dohle doctor --tiered-storage name the cause.
      # A lag that remote.copy.lag.* allows grows only until the first upload.
      - alert: DohleRemoteUploadLagGrowing
        expr: >-
          kafka_server_brokertopicmetrics_remotecopylagsegments > 10 + 1.1 * kafka_server_brokertopicmetrics_remotecopylagsegments offset 15m
          and increase(kafka_server_brokertopicmetrics_remotecopybytes_total[15m]) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uploads {{ $labels.topic }} more slowly than it is written"
          description: Its disk fills up. Check remote.log.manager.copy.max.bytes.per.second and the network to the store.
      - alert: DohleRemoteDeletionsFailing
        expr: increase(kafka_server_brokertopicmetrics_remotedeleteerrors_total[10m]) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot delete remote segments of {{ $labels.topic }}"
          description: Expired records stay in the store. The node's log names the cause, such as a missing s3:DeleteObject permission.
      - alert: DohleRemoteReadsFailing
        expr: increase(kafka_server_brokertopicmetrics_remotefetcherrors_total[5m]) > 0 or dohle_remote_missing_offsets > 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot read remote records of {{ $labels.topic }}"
          description: The store is unavailable, or an object or its metadata is missing or corrupt. The node's log names the cause.
      - alert: DohleSlowProduceRequests
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(dohle_request_duration_seconds_bucket{request="Produce"}[5m]))) > 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "1 % of Produce requests on {{ $labels.instance }} take longer than {{ $value | humanizeDuration }}"
          description: With acks=all they wait for the disks of the whole ISR. Look for slow syncs, lagging followers and memory pressure.
      - alert: DohleShardSaturated
        expr: >-
          rate(dohle_shard_busy_seconds_total[5m]) > 0.9
          or label_replace(
            sum without (shard) (rate(dohle_shard_busy_seconds_total[5m])) / max_over_time(dohle_shard_threads[5m]) > 0.9 and dohle_shards > 1,
            "shard", "threads", "", "")
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Shard {{ $labels.shard }} of {{ $labels.instance }} is busy {{ $value | humanizePercentage }} of the time"
          description: Its requests wait for the CPU. Follow "A shard is saturated or stalls" in RUNBOOKS.md.
      - alert: DohleShardStalls
        expr: >-
          increase(dohle_shard_turn_duration_seconds_bucket{le="+Inf"}[10m])
          - ignoring (le) increase(dohle_shard_turn_duration_seconds_bucket{le="0.25"}[10m]) > 3
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Shard {{ $labels.shard }} of {{ $labels.instance }} repeatedly serves no connection for more than 250 ms"
          description: The node's log names the request and its client. Follow "A shard is saturated or stalls" in RUNBOOKS.md.
      - alert: DohleUncleanablePartitions
        expr: kafka_log_logcleanermanager_uncleanable_partitions_count > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} partitions on {{ $labels.instance }} are no longer compacted"
          description: They grow without bound. The node's log has the cause.
      - alert: DohleMemoryPressure
        expr: rate(dohle_buffer_waits_total[5m]) + rate(dohle_request_frame_waits_total[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} delays requests for lack of memory"
          description: Raise memory.limit, or the memory limit of the container.
      - alert: DohleFileDescriptorsLow
        expr: (process_open_fds / process_max_fds > 0.8) and on (job, instance) dohle_shards
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its file descriptors"
          description: Raise the limit, or look for a client that leaks connections.
      - alert: DohleCertificateExpiring
        expr: dohle_tls_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: "A certificate in the {{ $labels.store }} of {{ $labels.listener }} on {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          description: Renew it. A node reloads a store file by itself, but needs a restart for a certificate from a config provider, as in the Helm chart without tls.combinedPem.
      - alert: DohleRenewalOverdue
        expr: time() > dohle_expiry_warning_timestamp_seconds
        labels: {severity: warning}
        annotations:
          summary: "The {{ $labels.kind }} of {{ $labels.source }} on {{ $labels.instance }} is about to expire, or has expired"
          description: Renew it, or repair the server that it is loaded from. The log of the process has the date.
      - alert: DohleAuthenticationFailures
        expr: rate(kafka_server_socket_server_metrics_failed_authentication_total[5m]) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Clients keep failing to authenticate on {{ $labels.listener }} of {{ $labels.instance }}"
          description: The node's log has their addresses and the cause.

  - name: dohle-clients
    rules:
      # The group has not reached the high watermark of five minutes ago, and its lag has not shrunk since then.
      # A lag of 1 is tolerated, because some clients never commit past a transaction marker.
      - alert: DohleConsumerGroupBehind
        expr: |
          count by (job, consumergroup, topic) (
            (
              max by (job, consumergroup, topic, partition) (kafka_consumergroup_current_offset) + 1
                < on (job, topic, partition) group_left ()
              max by (job, topic, partition) (kafka_topic_partition_current_offset offset 5m)
            ) and (
              max by (job, consumergroup, topic, partition) (delta(kafka_consumergroup_current_offset[5m]))
                <= on (job, topic, partition) group_left ()
              max by (job, topic, partition) (delta(kafka_topic_partition_current_offset[5m]))
            )
          )
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Group {{ $labels.consumergroup }} is more than 5 minutes behind on {{ $value }} partitions of {{ $labels.topic }}"
          description: It has stopped or is not catching up. Delete a group that is no longer used.
      - alert: DohleLongTransaction
        expr: max by (job) (dohle_oldest_open_transaction_seconds > 600)
        labels: {severity: warning}
        annotations:
          summary: "A transaction in {{ $labels.job }} has been open for {{ $value | humanizeDuration }}"
          description: It blocks read_committed consumers. kafka-transactions.sh list shows the producer.

  - name: dohle-connect
    rules:
      - alert: DohleConnectTaskFailed
        # The range bridges the automatic restarts of a task that keeps failing.
        expr: max by (job, connector, task) (max_over_time(dohle_connect_task_failed[2m])) == 1
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: "Task {{ $labels.task }} of {{ $labels.connector }} has failed"
          description: "GET /connectors/{{ $labels.connector }}/status has the cause. Fix it, and restart the task."
      - alert: DohleConnectTaskWaiting
        expr: max by (job, connector, task) (dohle_connect_task_waiting) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Task {{ $labels.task }} of {{ $labels.connector }} is waiting for another system"
          description: The field waits_for in the task's status has the cause. The task continues by itself.
      - alert: DohleConnectTaskStalled
        expr: max by (job, connector, task) (dohle_connect_task_health{health="STALLED"}) == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Task {{ $labels.task }} of {{ $labels.connector }} has work, but makes no progress"
          description: "GET /connectors/{{ $labels.connector }}/status has health_reason, stalled_since_ms and the lag."
      - alert: DohleConnectTaskHealthUnknown
        expr: max by (job, connector, task) (dohle_connect_task_health{health="UNKNOWN"}) == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "It is unknown whether task {{ $labels.task }} of {{ $labels.connector }} follows its source"
          description: The field health_reason in the task's status says which evidence is missing.
      - alert: DohleConnectRowsMissed
        expr: max by (job, connector, table) (dohle_connect_task_missed_rows) > 0
        labels: {severity: critical}
        annotations:
          summary: "Connector {{ $labels.connector }} has missed rows of {{ $labels.table }}"
          description: The task's status says which, and how to read them again.
      - alert: DohleConnectRecordsSkipped
        expr: sum by (job, connector) (increase(dohle_connect_task_errors_total[15m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "Connector {{ $labels.connector }} skips records"
          description: errors.tolerance=all let them pass. Check the dead letter queue or the worker's log.

  - name: dohle-registry
    rules:
      - alert: DohleRegistryKafkaUnreachable
        expr: dohle_registry_kafka_reachable == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The Schema Registry {{ $labels.instance }} cannot read its topic"
          description: It serves the schemas that it knows, and cannot register new ones.
      - alert: DohleRegistryServerErrors
        expr: sum by (job, instance) (increase(dohle_registry_responses_total{status=~"5.."}[15m])) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The Schema Registry {{ $labels.instance }} has failed requests"
          description: Its log has the cause.

  - name: dohle-backup
    rules:
      - alert: DohleBackupTooOld
        expr: time() - dohle_backup_consistent_point_timestamp_seconds > 2 * dohle_backup_interval_seconds
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: "The backup {{ $labels.instance }} has no recent consistent restore point"
          description: Its output has the failure or the doubts. A first run also raises this until it has finished.
      - alert: DohleBackupSourceLostData
        expr: dohle_backup_pruning_suspended == 1
        labels: {severity: critical}
        annotations:
          summary: "The source of the backup {{ $labels.instance }} has lost most of its data"
          description: dohle backup --list names the last point before the loss. Nothing is pruned until dohle backup --accept-loss.
      - alert: DohleBackupTopicLost
        expr: increase(dohle_backup_lost_topics_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "A topic of the backup {{ $labels.instance }} vanished, was replaced or was rewound"
          description: dohle backup --list names it, and the last point with its records. Unless it was intended, restore it before that point is pruned.
      - alert: DohleBackupMissedRecords
        expr: increase(dohle_backup_missed_offsets_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "Records were deleted before the backup {{ $labels.instance }} had copied them"
          description: dohle backup --list names the partitions. Back up more often, or keep their records longer.
