# An example configuration of Prometheus for one cluster: docs/MONITORING.md.
global:
  scrape_interval: 15s
  evaluation_interval: 15s
rule_files: [alerts.yml]
scrape_configs:
  # metrics.listener of every broker and controller. Each cluster needs a job of its own.
  - job_name: dohle
    static_configs:
      - targets: ["kafka-1:9404", "kafka-2:9404", "kafka-3:9404"]
  - job_name: dohle-connect
    static_configs:
      - targets: ["connect:8083"]
  - job_name: dohle-registry
    static_configs:
      - targets: ["registry:8081"]
