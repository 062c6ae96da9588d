# Sourced by the programs of tests/cluster after tests/node_process.sh and tests/crash/clients.sh: three nodes that form one cluster.
#   format_cluster [property=value]...  settings and formatted directories of nodes 1 to 3; sets BOOTSTRAP and CLUSTER_ID
#   start_one ID                      starts a node; its process id is in NODES[ID], its log in $WORK/nodeID.log
#   is_up ID                          whether it serves since it was last started
#   stop_one ID, kill_one ID          SIGTERM or SIGKILL, and its end within 60 s, or within the seconds that follow the ID of stop_one
#   start_cluster                     all of them, until each partition of the topic `t` (6, 3 replicas) has all replicas in sync
#   leader_of PARTITION               the node that leads this partition of `t`
#   another_leads PARTITION ID        whether a node leads it, and not this one
#   active_controller                 the node that leads the quorum; waits for an election to end
#   on_each_broker COMMAND...         whether it succeeds with BOOTSTRAP set to each running node; only a tool's first request is sure to go there
#   lists_topic NAME                  whether the topic exists, in one request
#   lists_brokers ID...               whether exactly these brokers are unfenced, in one request
#   all_in_sync                       whether each partition of each topic has three replicas in sync
#   acked_everywhere SINCE            whether each partition of `t` has acknowledged a record after that instant (Unix time in ms)
#   disturbed WHAT                    notes the instant for standstill.py
#   finish_clients [options]          ends the clients, judges the history (options of verify.py), stops all nodes and compares their replicas
#   case_of_cluster NAME COMMAND...   case_is, with the ends of all nodes' logs after a failure; DOHLE_KEEP names a folder that gets everything then
cluster_here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
IDS=(1 2 3)
NODES=(0 0 0 0 0)
PORTS=()
HOSTS=()  # by node id, where it is not localhost
ENTER=()  # by node id: the command that runs another one where the node is to live, as in a network of its own
CLUSTER_ID=
SECOND_DISK=  # not empty: nodes have two log directories, and the quorum's files are in the first
# When a leader refuses a request, librdkafka takes what it says of the next ones for a lost sequence, and sends all its partitions' records
# again under a new epoch: some are there twice then (librdkafka's issue 4953).
export DOHLE_IN_FLIGHT=${DOHLE_IN_FLIGHT:-1}
DISTURBED=$WORK/disturbed  # a line for each disturbance: Unix time in ms, and what it was

# Those of a case that failed, too.
end_processes() {
  local id
  [ -z "$WORKLOAD" ] || { kill -KILL "$WORKLOAD"; wait "$WORKLOAD"; }
  WORKLOAD=
  for id in "${!NODES[@]}"; do
    [ "${NODES[id]}" = 0 ] || { kill -KILL "${NODES[id]}"; wait "${NODES[id]}"; }
    NODES[id]=0
  done
} 2>/dev/null

end_of_cluster() {
  end_processes
  end_of_tests
}
at_exit end_of_cluster

now_ms() { date +%s%3N; }

host_of() { echo "${HOSTS[$1]:-localhost}"; }
port_of() { echo "${PORTS[$1 * 2 - 2]}"; }
controller_of() { echo "$(host_of "$1"):${PORTS[$1 * 2 - 1]}"; }

# Settings of node $1; the rest are more settings.
write_node() {
  local id=$1
  shift
  cat >"$WORK/node$id.properties" <<END
process.roles=broker,controller
node.id=$id
listeners=PLAINTEXT://$(host_of "$id"):$(port_of "$id"),CONTROLLER://$(controller_of "$id")
controller.listener.names=CONTROLLER
controller.quorum.bootstrap.servers=$(controller_of 1),$(controller_of 2),$(controller_of 3)
log.dirs=$WORK/data$id/main${SECOND_DISK:+,$WORK/data$id/second}
metadata.log.dir=$WORK/data$id/main
default.replication.factor=3
min.insync.replicas=2
offsets.topic.replication.factor=3
offsets.topic.num.partitions=4
group.initial.rebalance.delay.ms=0
auto.create.topics.enable=false
shards=$DOHLE_SHARDS
END
  [ $# = 0 ] || printf '%s\n' "$@" >>"$WORK/node$id.properties"
}

format_cluster() {
  local id voters=
  [ -x "$DOHLE" ] || skip_all "there is no binary $DOHLE"
  end_processes
  read -ra PORTS < <(free_ports 8)
  CLUSTER_ID=$("$DOHLE" storage random-uuid)
  BOOTSTRAP=$(host_of 1):$(port_of 1),$(host_of 2):$(port_of 2),$(host_of 3):$(port_of 3)
  : >"$DISTURBED"
  for id in "${IDS[@]}"; do voters+=${voters:+,}$id@$(controller_of "$id"):$("$DOHLE" storage random-uuid); done
  for id in "${IDS[@]}"; do
    rm -rf "$WORK/data$id" "$WORK/node$id.log"
    write_node "$id" "$@"
    "$DOHLE" storage format --cluster-id "$CLUSTER_ID" --initial-controllers "$voters" --config "$WORK/node$id.properties" >"$WORK/format.log" 2>&1 ||
      { cat "$WORK/format.log"; return 1; }
  done
}

start_one() {
  echo "start of node $1" >>"$WORK/node$1.log"
  # shellcheck disable=SC2086
  ${ENTER[$1]:-} "$DOHLE" server "$WORK/node$1.properties" >>"$WORK/node$1.log" 2>&1 &
  NODES[$1]=$!
}

is_up() { grep -E '^start of node|Kafka Server started$' "$WORK/node$1.log" | tail -n 1 | grep -q started; }

# Its exit status.
await_end_of() {
  local id=$1 seconds=${2:-60} status
  for _ in $(seq $((seconds * 20))); do
    kill -0 "${NODES[id]}" 2>/dev/null || { wait "${NODES[id]}"; status=$?; NODES[id]=0; return $status; }
    sleep 0.05
  done
  echo "node $id is still there after $seconds s"
  return 1
}

# Fails also when the node had ended by itself.
kill_one() {
  kill -KILL "${NODES[$1]}" || return 1
  await_end_of "$1" 2>/dev/null
  [ "${NODES[$1]}" = 0 ]
}

stop_one() { kill -TERM "${NODES[$1]}" && await_end_of "$@"; }

# "PARTITION LEADER REPLICAS IN_SYNC" a line, of topic $1 or of all.
partitions() {
  timeout 10 "$DOHLE" topics --bootstrap-server "$BOOTSTRAP" --describe ${1:+--topic "$1"} 2>/dev/null |
    sed -n 's/.*Partition: \([0-9]*\).*Leader: \([^[:space:]]*\).*Replicas: \([0-9,]*\).*Isr: \([0-9,]*\).*/\1 \2 \3 \4/p'
}

another_leads() {
  local leader
  leader=$(leader_of "$1")
  [[ $leader =~ ^[1-3]$ ]] && [ "$leader" != "$2" ]
}

leader_of() { partitions t | awk -v partition="$1" '$1 == partition { print $2 }'; }

all_in_sync() { partitions | awk 'split($4, in_sync, ",") != 3 { missing = 1 } END { exit missing || NR < 6 }'; }

# A node of Apache Kafka can take more than a minute to start while other tiers run.
await_in_sync() {
  eventually all_in_sync >/dev/null || eventually all_in_sync >/dev/null || eventually all_in_sync && return
  partitions
  return 1
}

# Each node's file says whom it follows; the newest epoch counts.
newest_quorum_leader() {
  sed 's/.*"leaderId":\(-\{0,1\}[0-9]*\).*"leaderEpoch":\([0-9]*\).*/\2 \1\n/' "$WORK"/data[0-9]/main/__cluster_metadata-0/quorum-state | sort -n | tail -1 | cut -d' ' -f2
}
print_elected_leader() { grep -x '[1-9]' <<<"$(newest_quorum_leader)"; }
active_controller() { eventually print_elected_leader; }

# A tool picks any broker, and that one may not have applied the change that the previous command made or saw.
on_each_broker() {
  local id BOOTSTRAP
  for id in "${!NODES[@]}"; do
    [ "${NODES[id]}" != 0 ] || continue
    BOOTSTRAP=$(host_of "$id"):$(port_of "$id")
    "$@" || return 1
  done
}
lists_topic() { grep -qxF "$1" <<<"$("$DOHLE" topics --bootstrap-server "$BOOTSTRAP" --list)"; }
lists_brokers() { [ "$("$DOHLE" cluster list-endpoints --bootstrap-server "$BOOTSTRAP" | awk '$1 ~ /^[0-9]+$/ { print $1 }' | sort | xargs)" = "$*" ]; }

create_replicated_topic() {
  "$DOHLE" topics --bootstrap-server "$BOOTSTRAP" --create --if-not-exists --topic t --partitions 6 --replication-factor 3 --config segment.bytes=1048576
}

start_cluster() {
  local id
  for id in "${IDS[@]}"; do start_one "$id"; done
  eventually create_replicated_topic && await_in_sync
}

acked_everywhere() {
  [ -e "$HISTORY" ] && tail -n 5000 "$HISTORY" | awk -v since="$1" '$1 == "acked" && $6 > since { seen[$4] = 1 } END { exit length(seen) < 6 }'
}

disturbed() { echo "$(now_ms) $*" >>"$DISTURBED"; }

replicas_equal() {
  python3 "$cluster_here/replicas.py" "$WORK"/data[0-9]
}

stop_cluster() {
  local id status=0
  for id in "${!NODES[@]}"; do [ "${NODES[id]}" = 0 ] || kill -TERM "${NODES[id]}"; done
  for id in "${!NODES[@]}"; do [ "${NODES[id]}" = 0 ] || await_end_of "$id" || status=1; done
  return $status
}

# A fault can be over before a busy machine has acknowledged what the test asks for.
finish_clients() {
  [ "${1:-}" != --at-least ] || eventually has_acked "$2" || return 1
  end_workload || return 1
  WORKLOAD=
  await_in_sync && judge --once --all-read "$@" && stop_cluster && replicas_equal
}

with_logs() {
  local id
  "$@" && return
  grep -s '^Consumer error' "$WORK/workload.log" | tail -10
  for id in "${!NODES[@]}"; do
    [ -s "$WORK/node$id.log" ] && echo "node $id said last:" && tail -5 "$WORK/node$id.log"
  done
  [ -z "${DOHLE_KEEP:-}" ] || { mkdir -p "$DOHLE_KEEP" && cp -r "$WORK/." "$DOHLE_KEEP"; }
  return 1
}

case_of_cluster() {
  local name=$1
  shift
  case_is "$name" with_logs "$@"
}
