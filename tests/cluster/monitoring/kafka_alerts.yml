# Alerts as a Kafka operator has them, each in both namings.
groups:
  - name: kafka
    rules:
      - alert: KafkaTaskFailed
        expr: kafka_connect_worker_connector_failed_task_count >= 1 or kafka_connect_connect_worker_metrics_connector_failed_task_count >= 1
        for: 10m
      - alert: KafkaConnectorFailed
        expr: kafka_connect_connector_status{status="failed"} or kafka_connect_connector_metrics{status="failed"}
        for: 10m
      - alert: KafkaGroupBehind
        expr: kafka_consumergroup_lag_sum >= 60
        for: 2m
      - alert: KafkaBelowMinIsr
        expr: kafka_cluster_partition_underminisr == 1
      - alert: KafkaReplicaMissing
        expr: kafka_topic_partition_under_replicated_partition == 1
      - alert: KafkaNoLeader
        expr: kafka_topic_partition_leader == -1
