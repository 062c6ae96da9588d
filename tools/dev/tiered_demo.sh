#!/bin/bash
# What `make tiered-demo` does once there is a binary: a cluster with tiered storage in a directory, a topic that outgrows its disk, and a new broker.
# DEMO_PORTS names the three ports of the controller and the brokers.
set -euo pipefail
cd "$(dirname "$0")/../.."
work=$(mktemp -d)
processes=()
trap 'kill -9 "${processes[@]}" 2>/dev/null || true; wait 2>/dev/null; rm -rf "$work"' EXIT
read -r controller_port first_port second_port <<<"${DEMO_PORTS:-$(python3 -c '
import socket
sockets = [socket.create_server(("127.0.0.1", 0)) for _ in range(3)]
print(*(each.getsockname()[1] for each in sockets))')}"
cluster=(--bootstrap-server "localhost:$first_port")
cluster_id=$(bin/kafka-storage.sh random-uuid)
records=50000

await() {
  for _ in $(seq 600); do
    ! "$@" >/dev/null 2>&1 || return 0
    sleep 0.2
  done
  echo "Waited two minutes for: $*" >&2
  cat "$work"/*.log >&2
  return 1
}

# start_node ID ROLES LISTENERS FORMAT_OPTION...
start_node() {
  cat >"$work/$1.properties" <<END
node.id=$1
process.roles=$2
listeners=$3
controller.listener.names=CONTROLLER
controller.quorum.bootstrap.servers=localhost:$controller_port
log.dirs=$work/broker$1
offsets.topic.replication.factor=1
remote.log.storage.url=file://$work/store
# The rest only makes the demo quick.
rlmm.config.remote.log.metadata.topic.num.partitions=1
remote.log.manager.task.interval.ms=300
log.retention.check.interval.ms=500
log.segment.delete.delay.ms=0
log.segment.reuse.max.ms=0
END
  bin/kafka-storage.sh format --cluster-id "$cluster_id" --config "$work/$1.properties" "${@:4}" >/dev/null
  bin/kafka-server-start.sh "$work/$1.properties" >"$work/$1.log" 2>&1 &
  processes+=($!)
  await grep -q 'Kafka Server started' "$work/$1.log"
}

mebibytes() { du -sm --apparent-size "$1" | cut -f1; }
is_small() { [ "$(mebibytes "$1")" -le 5 ]; }
knows_second_broker() { bin/kafka-broker-api-versions.sh "${cluster[@]}" | grep -F '(id: 2 '; }
has_moved() { bin/kafka-topics.sh "${cluster[@]}" --describe --topic events | grep -E 'Leader: 2\s+Replicas: 2\s'; }
events() { seq -f "%08.0f$(printf '%0992d' 0)" $records; }

mkdir "$work/store"
echo "One broker starts with remote.log.storage.url=file://$work/store."
start_node 1 broker,controller "PLAINTEXT://localhost:$first_port,CONTROLLER://localhost:$controller_port" --standalone

settings=(--config remote.storage.enable=true --config local.retention.bytes=2000000 --config segment.bytes=1048576)
printf '\n$ bin/kafka-topics.sh --create --topic events %s\n' "${settings[*]}"
bin/kafka-topics.sh "${cluster[@]}" --create --topic events "${settings[@]}"
events | bin/kafka-console-producer.sh "${cluster[@]}" --topic events
await is_small "$work/broker1/events-0"
echo "After $records events, the broker's disk has $(mebibytes "$work/broker1/events-0") MiB of them, and the store $(mebibytes "$work/store") MiB."

printf '\nA second broker starts, and the partition moves to it.\n'
start_node 2 broker "PLAINTEXT://localhost:$second_port"
await knows_second_broker
echo '{"version": 1, "partitions": [{"topic": "events", "partition": 0, "replicas": [2]}]}' >"$work/move.json"
bin/kafka-reassign-partitions.sh "${cluster[@]}" --execute --reassignment-json-file "$work/move.json" >/dev/null
await has_moved
grep -o 'events-0: continuing at.*' "$work/2.log"
is_small "$work/broker2/events-0"
echo "It has copied $(mebibytes "$work/broker2/events-0") MiB."

printf '\n$ bin/kafka-console-consumer.sh --topic events --partition 0 --offset earliest --max-messages %s\n' $records
bin/kafka-console-consumer.sh "${cluster[@]}" --topic events --partition 0 --offset earliest --max-messages $records --timeout-ms 60000 2>/dev/null | cmp - <(events)
echo "The second broker has served all $records events, unchanged and in order."
