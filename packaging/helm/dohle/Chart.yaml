apiVersion: v2
name: dohle
description: A Kafka-compatible cluster, with optional Connect, Schema Registry, REST proxy and web console
type: application
version: 2.0.0
appVersion: 2.0.0
kubeVersion: ">=1.25.0-0"
keywords: [kafka, kraft, streaming]
