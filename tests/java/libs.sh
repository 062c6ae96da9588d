#!/bin/sh
# Prints a folder with Apache Kafka's jars, which Maven fills the first time, and again when its pom has changed:
#   libs.sh          broker, clients and tools of 4.4.0: DOHLE_KAFKA_LIBS, or build/java/libs
#   libs.sh tools    the same with the metadata shell, MirrorMaker and the file connectors: DOHLE_KAFKA_TOOLS, or build/java/tools
#   libs.sh tools-golden  those of 4.3.1, which made the tools' recordings: DOHLE_KAFKA_TOOLS_GOLDEN, or build/java/tools-golden
#   libs.sh streams  Kafka Streams 4.3.1 with its clients: DOHLE_KAFKA_STREAMS, or build/java/streams
#   libs.sh streams-test  the same with its test driver: DOHLE_KAFKA_STREAMS_TEST, or build/java/streams-test
#   libs.sh streams-avro  the same with Apache Avro: DOHLE_KAFKA_STREAMS_AVRO, or build/java/streams-avro
#   libs.sh streams-newest  Kafka Streams 4.4.0 with its clients: DOHLE_KAFKA_STREAMS_NEWEST, or build/java/streams-newest
#   libs.sh connect  Debezium's connector for PostgreSQL: DOHLE_DEBEZIUM, or build/java/connect
#   libs.sh jdbc-sink  Debezium's JDBC sink: DOHLE_DEBEZIUM_JDBC, or build/java/jdbc-sink
#   libs.sh binlog   Debezium's connectors for MySQL and MariaDB: DOHLE_DEBEZIUM_BINLOG, or build/java/binlog
#   libs.sh debezium-golden  Debezium 3.3, which makes the golden records: DOHLE_DEBEZIUM_GOLDEN, or build/java/debezium-golden
#   libs.sh strimzi  Strimzi's OAuth handlers: DOHLE_STRIMZI, or build/java/strimzi
#   libs.sh tiered   Aiven's plug-in for tiered storage: DOHLE_TIERED_PLUGIN, or build/java/tiered
#   libs.sh h2       the database H2: DOHLE_H2, or build/java/h2
#   libs.sh junit    JUnit 6: DOHLE_JUNIT, or build/java/junit
#   libs.sh logging  the simple binding of SLF4J: DOHLE_SLF4J, or build/java/logging
#   libs.sh testcontainers  the Kafka module of Testcontainers: DOHLE_TESTCONTAINERS, or build/java/testcontainers
#   libs.sh opensearch  a node of OpenSearch 3.10: DOHLE_OPENSEARCH, or build/java/opensearch
#   libs.sh elasticsearch  the zip file of Elasticsearch 8.19: DOHLE_ELASTICSEARCH, or build/java/elasticsearch
#   libs.sh keycloak  the archive of Keycloak 26.7: DOHLE_KEYCLOAK, or build/java/keycloak
#   libs.sh server-tests  Kafka 4.4.0's tests of its server and tools: in a folder of that name below DOHLE_KAFKA_TESTS, or build/java/server-tests
#   libs.sh client-tests  Kafka 4.3.1's tests of its clients and Streams, likewise
#   libs.sh flink, spark or spring  that framework with its Kafka connector: in a folder of that name below DOHLE_FRAMEWORKS, or in build/java
#   libs.sh 3.9.1    the broker of that release: in a folder of that name below DOHLE_KAFKA_RELEASES, or build/java/3.9.1
# Exit status 77 and a line SKIPPED: why when this machine has no Java, no Maven, or no way to the jars.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
case ${1:-libs} in
  libs) variable=DOHLE_KAFKA_LIBS given=${DOHLE_KAFKA_LIBS:-} pom=$here/pom.xml ;;
  tools) variable=DOHLE_KAFKA_TOOLS given=${DOHLE_KAFKA_TOOLS:-} pom=$here/tools.pom.xml ;;
  tools-golden) variable=DOHLE_KAFKA_TOOLS_GOLDEN given=${DOHLE_KAFKA_TOOLS_GOLDEN:-} pom=$here/tools.pom.xml ;;
  streams) variable=DOHLE_KAFKA_STREAMS given=${DOHLE_KAFKA_STREAMS:-} pom=$here/streams.pom.xml ;;
  streams-test) variable=DOHLE_KAFKA_STREAMS_TEST given=${DOHLE_KAFKA_STREAMS_TEST:-} pom=$here/streams_test.pom.xml ;;
  streams-avro) variable=DOHLE_KAFKA_STREAMS_AVRO given=${DOHLE_KAFKA_STREAMS_AVRO:-} pom=$here/streams_avro.pom.xml ;;
  streams-newest) variable=DOHLE_KAFKA_STREAMS_NEWEST given=${DOHLE_KAFKA_STREAMS_NEWEST:-} pom=$here/streams.pom.xml ;;
  connect) variable=DOHLE_DEBEZIUM given=${DOHLE_DEBEZIUM:-} pom=$here/connect.pom.xml ;;
  jdbc-sink) variable=DOHLE_DEBEZIUM_JDBC given=${DOHLE_DEBEZIUM_JDBC:-} pom=$here/jdbc_sink.pom.xml ;;
  binlog) variable=DOHLE_DEBEZIUM_BINLOG given=${DOHLE_DEBEZIUM_BINLOG:-} pom=$here/binlog.pom.xml ;;
  debezium-golden) variable=DOHLE_DEBEZIUM_GOLDEN given=${DOHLE_DEBEZIUM_GOLDEN:-} pom=$here/debezium_golden.pom.xml ;;
  strimzi) variable=DOHLE_STRIMZI given=${DOHLE_STRIMZI:-} pom=$here/strimzi.pom.xml ;;
  tiered) variable=DOHLE_TIERED_PLUGIN given=${DOHLE_TIERED_PLUGIN:-} pom=$here/tiered.pom.xml ;;
  h2) variable=DOHLE_H2 given=${DOHLE_H2:-} pom=$here/h2.pom.xml ;;
  junit) variable=DOHLE_JUNIT given=${DOHLE_JUNIT:-} pom=$here/junit.pom.xml ;;
  logging) variable=DOHLE_SLF4J given=${DOHLE_SLF4J:-} pom=$here/logging.pom.xml ;;
  testcontainers) variable=DOHLE_TESTCONTAINERS given=${DOHLE_TESTCONTAINERS:-} pom=$here/testcontainers.pom.xml ;;
  opensearch) variable=DOHLE_OPENSEARCH given=${DOHLE_OPENSEARCH:-} pom=$here/opensearch.pom.xml ;;
  elasticsearch) variable=DOHLE_ELASTICSEARCH given=${DOHLE_ELASTICSEARCH:-} pom=$here/elasticsearch.pom.xml ;;
  keycloak) variable=DOHLE_KEYCLOAK given=${DOHLE_KEYCLOAK:-} pom=$here/keycloak.pom.xml ;;
  server-tests | client-tests) variable=DOHLE_KAFKA_TESTS given=${DOHLE_KAFKA_TESTS:+$DOHLE_KAFKA_TESTS/$1} pom=$here/kafka_tests.pom.xml ;;
  flink | spark | spring) variable=DOHLE_FRAMEWORKS given=${DOHLE_FRAMEWORKS:+$DOHLE_FRAMEWORKS/$1} pom=$here/frameworks.pom.xml ;;
  *) variable=DOHLE_KAFKA_RELEASES given=${DOHLE_KAFKA_RELEASES:+$DOHLE_KAFKA_RELEASES/$1} pom=$here/release.pom.xml ;;
esac
libs=$here/../../build/java/${1:-libs}
skip() {
  echo "SKIPPED: $*"
  exit 77
}
command -v java >/dev/null || skip "no java on this machine"
if [ -n "$given" ]; then
  echo "$given"
  exit 0
fi
mkdir -p "$libs"
# Several ask at once; one fetches.
exec 9>"$libs/lock"
flock 9
if ! cmp -s "$pom" "$libs/complete"; then
  command -v mvn >/dev/null || skip "no mvn on this machine; $variable may name a folder with the jars"
  # Maven would leave the old versions on the class path. The lock stays, because other processes may be waiting for it.
  rm -f "$libs/complete"
  find "$libs/" -mindepth 1 ! -name lock -delete
  # The class archives of cluster/old_releases are valid only for jars with unchanged modification times.
  rm -f "$libs"/../*.jsa
  # For so short a run, the optimizing compiler would double the CPU time.
  export MAVEN_OPTS="-XX:TieredStopAtLevel=1 ${MAVEN_OPTS:-}"
  # All folders share Maven's local repository, which is not safe for concurrent downloads.
  flock "$libs/../maven.lock" timeout 240 mvn -q -B -f "$pom" dependency:copy-dependencies -Dkafka.release="${1:-}" \
    -DoutputDirectory="$libs" >"$libs/mvn.log" 2>&1 ||
    skip "mvn could not fetch the jars: $(grep -m1 ERROR "$libs/mvn.log" | cut -c1-150)"
  cp "$pom" "$libs/complete"
fi
cd "$libs" && pwd
