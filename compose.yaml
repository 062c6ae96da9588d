# A cluster of three nodes, each a broker and a controller, for clients on this machine: docker compose up
# Its brokers are localhost:9092, localhost:9093 and localhost:9094; containers that join the network take kafka-1:19092. Beside them are a Connect worker
# (localhost:8083), a Schema Registry (localhost:8081), a REST proxy (localhost:8082) and the console (http://localhost:9000). docs/DOCKER.md says more.

x-node: &node
  image: dohle
  pull_policy: never
  healthcheck:
    test: kafka-broker-api-versions --bootstrap-server localhost:19092
    interval: 5s
    start_period: 30s

x-settings: &settings
  CLUSTER_ID_FILE: /var/lib/kafka/cluster/id
  KAFKA_PROCESS_ROLES: broker,controller
  KAFKA_CONTROLLER_QUORUM_VOTERS: 1@kafka-1:19093,2@kafka-2:19093,3@kafka-3:19093
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_INTER_BROKER_LISTENER_NAME: INTERNAL
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: CONTROLLER:PLAINTEXT,INTERNAL:PLAINTEXT,EXTERNAL:PLAINTEXT
  KAFKA_CONFLUENT_SCHEMA_REGISTRY_URL: &registry http://schema-registry:8081
  KAFKA_METRICS_LISTENER: 0.0.0.0:9404
  # What is acknowledged outlives the loss of a node.
  KAFKA_DEFAULT_REPLICATION_FACTOR: 3
  KAFKA_MIN_INSYNC_REPLICAS: 2
  KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 3
  KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR: 3
  KAFKA_TRANSACTION_STATE_LOG_MIN_ISR: 2
  KAFKA_SHARE_COORDINATOR_STATE_TOPIC_REPLICATION_FACTOR: 3
  KAFKA_SHARE_COORDINATOR_STATE_TOPIC_MIN_ISR: 2

x-companion: &companion
  image: dohle
  pull_policy: never
  depends_on:
    kafka-1: {condition: service_healthy}
    kafka-2: {condition: service_healthy}
    kafka-3: {condition: service_healthy}

services:
  kafka-1:
    <<: *node
    build: .
    ports: ["127.0.0.1:9092:9092"]
    volumes: ["kafka-1:/var/lib/kafka/data", "cluster:/var/lib/kafka/cluster"]
    environment:
      <<: *settings
      KAFKA_NODE_ID: 1
      KAFKA_LISTENERS: EXTERNAL://:9092,INTERNAL://:19092,CONTROLLER://:19093
      KAFKA_ADVERTISED_LISTENERS: EXTERNAL://localhost:9092,INTERNAL://kafka-1:19092
  kafka-2:
    <<: *node
    ports: ["127.0.0.1:9093:9093"]
    volumes: ["kafka-2:/var/lib/kafka/data", "cluster:/var/lib/kafka/cluster"]
    environment:
      <<: *settings
      KAFKA_NODE_ID: 2
      KAFKA_LISTENERS: EXTERNAL://:9093,INTERNAL://:19092,CONTROLLER://:19093
      KAFKA_ADVERTISED_LISTENERS: EXTERNAL://localhost:9093,INTERNAL://kafka-2:19092
  kafka-3:
    <<: *node
    ports: ["127.0.0.1:9094:9094"]
    volumes: ["kafka-3:/var/lib/kafka/data", "cluster:/var/lib/kafka/cluster"]
    environment:
      <<: *settings
      KAFKA_NODE_ID: 3
      KAFKA_LISTENERS: EXTERNAL://:9094,INTERNAL://:19092,CONTROLLER://:19093
      KAFKA_ADVERTISED_LISTENERS: EXTERNAL://localhost:9094,INTERNAL://kafka-3:19092
  connect:
    <<: *companion
    ports: ["127.0.0.1:8083:8083"]
    environment:
      CONNECT_BOOTSTRAP_SERVERS: kafka-1:19092,kafka-2:19092,kafka-3:19092
      CONNECT_REST_ADVERTISED_HOST_NAME: connect
      CONNECT_DEFAULT_SCHEMA_REGISTRY_URL: *registry
  schema-registry:
    <<: *companion
    ports: ["127.0.0.1:8081:8081"]
    environment:
      SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS: kafka-1:19092,kafka-2:19092,kafka-3:19092
      SCHEMA_REGISTRY_KAFKASTORE_TOPIC_REPLICATION_FACTOR_STRICT: "true"
  rest-proxy:
    <<: *companion
    ports: ["127.0.0.1:8082:8082"]
    environment:
      KAFKA_REST_BOOTSTRAP_SERVERS: kafka-1:19092,kafka-2:19092,kafka-3:19092
      KAFKA_REST_SCHEMA_REGISTRY_URL: *registry
  console:
    <<: *companion
    ports: ["127.0.0.1:9000:9000"]
    environment:
      CONSOLE_BOOTSTRAP_SERVERS: kafka-1:19092,kafka-2:19092,kafka-3:19092
      CONSOLE_CONNECT_URL: http://connect:8083
      CONSOLE_SCHEMA_REGISTRY_URL: *registry
      CONSOLE_METRICS_URL_1: http://kafka-1:9404
      CONSOLE_METRICS_URL_2: http://kafka-2:9404
      CONSOLE_METRICS_URL_3: http://kafka-3:9404
      # The port is published to this machine only.
      CONSOLE_ALLOW_REMOTE_ACCESS_WITHOUT_LOGIN: "true"

volumes:
  cluster:
  kafka-1:
  kafka-2:
  kafka-3:
