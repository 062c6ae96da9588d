apiVersion: v2
name: dohle
description: A Kafka-compatible cluster, with optional Connect, Schema Registry, REST proxy and web console
type: application
version: 1.3.0
appVersion: 1.3.0
kubeVersion: ">=1.25.0-0"
keywords: [kafka, kraft, streaming]
