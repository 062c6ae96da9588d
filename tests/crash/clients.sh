# Sourced by the crash tests after tests/node_process.sh: the clients of workload.cc around a node that dies.
#   need_workload           ends the run with a skip when the program was not built, as without librdkafka
#   start_workload ACKS     idempotent or 1; topic `t` with 6 partitions, group `g`, history in $HISTORY
#   has_acked COUNT         whether so many records are acknowledged
#   end_workload            lets the clients finish against the running node
#   judge [options]         reads everything back and asks verify.py
#   in_rounds SECONDS CASE  repeats a case for that long, each time with an empty history and a duration in $ROUND_SECONDS
crash_here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
HISTORY=$WORK/history
WORKLOAD=
CLIENTS=$(dirname "$DOHLE")/tests/crash_workload

need_workload() {
  [ -x "$CLIENTS" ] || skip_all "$CLIENTS is not built: librdkafka-dev was not there"
}

create_topic() {
  "$DOHLE" topics --bootstrap-server "$BOOTSTRAP" --create --topic t --partitions 6 --config segment.bytes=1048576
}

start_workload() {
  "$CLIENTS" run "$BOOTSTRAP" t g "$1" "$HISTORY" 2>"$WORK/workload.log" &
  WORKLOAD=$!
}

has_acked() { [ "$(grep -c ^acked "$HISTORY")" -ge "$1" ]; }

end_workload() {
  kill -TERM "$WORKLOAD"
  for _ in $(seq 1500); do
    kill -0 "$WORKLOAD" 2>/dev/null || { wait "$WORKLOAD"; return; }
    sleep 0.1
  done
  echo "The clients did not come to an end within 150 s"
  kill -KILL "$WORKLOAD"
  return 1
}

judge() {
  timeout 100 "$CLIENTS" check "$BOOTSTRAP" t g "$HISTORY" || { echo "not everything could be read"; return 1; }
  python3 "$crash_here/verify.py" "$HISTORY" "$@"
}

# verify.py holds a whole history in memory, and an hour has about 17 million records.
in_rounds() {
  local end=$((SECONDS + $1)) rounds=0
  ROUND_SECONDS=$(($1 < 120 ? $1 : 120))
  while :; do
    rm -f "$HISTORY"
    "${@:2}" || return 1
    rounds=$((rounds + 1))
    # A short run has one round, even if that ends early.
    [ "$ROUND_SECONDS" -lt "$1" ] && [ "$SECONDS" -lt "$end" ] || break
  done
  echo "rounds: $rounds"
}

# A random number of milliseconds below $1, as seconds.
random_below_ms() {
  local ms=$((SRANDOM % $1))
  printf '%d.%03d' $((ms / 1000)) $((ms % 1000))
}
