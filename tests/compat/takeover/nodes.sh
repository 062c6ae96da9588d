# Sourced by the programs that have Apache Kafka 4.4 and Dohle take over each other's directory, after tests/node_process.sh.
#   kafka_formats, dohle_formats [property=value]...   a fresh directory, $WORK/data
#   kafka_starts, dohle_starts                         either node on it; `runs` says which
#   recovers_for NODE                                  after a kill: Kafka cannot start, and changes nothing, until `dohle recover`
#   run_java ARGUMENTS...                              with Kafka's jars
command -v kcat >/dev/null || skip_all "no kcat on this machine"
libs=$("$(dirname "${BASH_SOURCE[0]}")/../../java/libs.sh") || { echo "$libs"; exit 77; }
run_java() { java -Xmx512m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp "$libs/*" "$@"; }
kafka_formats() {
  rm -rf "$WORK/data" "$WORK/delete.json" && singles=0
  write_properties "$@"
  run_java kafka.tools.StorageTool format --standalone -t 5L6g3nShT-eMCtK--X86sw -c "$WORK/server.properties"
}
dohle_formats() { rm -rf "$WORK/data" "$WORK/delete.json" && singles=0 && format_node "$@"; }
dohle_starts() { runs=dohle && start_node; }
kafka_starts() {
  runs=kafka
  # Not run_java: NODE has to be the process itself.
  java -Xmx512m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp "$libs/*" kafka.Kafka "$WORK/server.properties" >"$WORK/node.log" 2>&1 &
  NODE=$!
  wait_longer_for localhost "${BOOTSTRAP#*:}" && eventually serves
}
checksums() { find "$WORK/data" -type f -print0 | sort -z | xargs -0 cksum; }
kafka_is_kept_out() {
  local before
  before=$(checksums)
  ! timeout 200 java -Xmx512m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp "$libs/*" kafka.Kafka "$WORK/server.properties" >"$WORK/node.log" 2>&1 &&
    [ "$(checksums)" = "$before" ]
}
recovers_for() {
  if [ "$1" = dohle ] || [ "$runs" = kafka ]; then return 0; fi
  kafka_is_kept_out && "$DOHLE" recover --config "$WORK/server.properties"
}
wait_longer_for() { for _ in $(seq 8); do wait_for "$@" >/dev/null && return 0; done; wait_for "$@"; }
serves() { kcat -b "$BOOTSTRAP" -L -m 2 2>/dev/null | grep -q 'broker 1 at'; }
