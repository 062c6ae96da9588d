# Sourced by the run programs below tests/: a node as a process, and counting of cases.
#   start_dev [dohle dev options]     a fresh node; sets BOOTSTRAP (host:port) and NODE (process id)
#   start_server PROPERTIES [options] a node from a formatted directory; NODE; wait_for HOST PORT
#   write_properties [property=value]... $WORK/server.properties of a single node on free ports, data in $WORK/data; sets BOOTSTRAP
#   format_node [property=value]...   the same, and a formatted directory
#   start_node                        that node, again and again on the same data; NODE
#   stop_node                         SIGTERM, and fails unless it ends within 60 s
#   kill_node                         SIGKILL
#   eventually COMMAND...             until it succeeds; gives up after a minute and 100 attempts
#   with_retries COMMAND...           five attempts, for a reader that ends at a --timeout-ms and may end too early on a busy machine
#   at_exit COMMANDS                  replaces the clean-up, which is end_of_tests at first; use it instead of an EXIT trap
#   case_is NAME COMMAND...           runs a case; says why it failed
#   count_cases COMMAND...            a program with cases of its own: a line each, `ok NAME`, `FAILED NAME` or `SKIPPED: why`
#   finish                            the count, and the exit status
# DOHLE is the binary and DOHLE_SHARDS the number of shards, both set by tests/run.
set -uo pipefail
DOHLE=${DOHLE:?the dohle binary}
DOHLE_SHARDS=${DOHLE_SHARDS:-1}
WORK=$(mktemp -d)
NODE=
BOOTSTRAP=
PASSED=0
FAILED=0
SKIPPED=0

# A background job that gets a signal between fork and exec runs the script's EXIT trap, which would kill the script's servers.
# In that state bash reports a wrong status for the first simple command, so the condition must be [[ ]] and not [ ].
at_exit() {
  EXIT_COMMANDS=$1
  trap 'if [[ $BASHPID == "$$" ]]; then eval "$EXIT_COMMANDS"; fi' EXIT
}

end_of_tests() {
  [ -z "$NODE" ] || { kill -KILL "$NODE"; wait "$NODE"; } 2>/dev/null
  rm -rf "$WORK"
}
at_exit end_of_tests

skip_all() {
  echo "SKIPPED: $*"
  exit 77
}

export DOHLE_PROFILE= # a command without an address must not reach the developer's cluster

start_dev() {
  [ -x "$DOHLE" ] || skip_all "there is no binary $DOHLE"
  : >"$WORK/address"
  "$DOHLE" dev --port 0 --shards "$DOHLE_SHARDS" "$@" >"$WORK/address" 2>"$WORK/node.log" &
  NODE=$!
  for _ in $(seq 600); do
    BOOTSTRAP=$(head -1 "$WORK/address")
    [ -n "$BOOTSTRAP" ] && return 0
    kill -0 "$NODE" 2>/dev/null || break
    sleep 0.1
  done
  echo "The node did not start:"
  tail -20 "$WORK/node.log"
  return 1
}

start_server() {
  local properties=$1
  shift
  "$DOHLE" server "$properties" --override "shards=$DOHLE_SHARDS" "$@" >"$WORK/node.log" 2>&1 &
  NODE=$!
}

wait_for() {
  for _ in $(seq 600); do
    (exec 3<>"/dev/tcp/$1/$2") 2>/dev/null && return 0
    kill -0 "$NODE" 2>/dev/null || break
    sleep 0.1
  done
  echo "Nobody listens on $1:$2:"
  tail -20 "$WORK/node.log"
  return 1
}

# Two free ports, or as many as asked for.
# Below those that the kernel gives to clients: a node that comes back to its port must not find somebody's connection there.
# None is given again before all were: its node may not listen yet when the next ones are asked for.
free_ports() {
  touch "$WORK/given_ports"
  python3 -c '
import os, random, socket, sys
first, count = map(int, os.environ.get("DOHLE_PORTS", "10000 22000").split())
with open(sys.argv[2], "r+") as given:
    left = set(range(first, first + count)) - set(map(int, given.read().split()))
    sockets = []
    while len(sockets) < int(sys.argv[1]):
        left = left or set(range(first, first + count))
        port = random.choice(sorted(left))
        left.remove(port)
        try:
            sockets.append(socket.create_server(("127.0.0.1", port)))
        except OSError:
            continue
        print(port, file=given)
ports = [s.getsockname()[1] for s in sockets]
for s in sockets:  # whoever reads the line may listen at once
    s.close()
print(*ports)' "${1:-2}" "$WORK/given_ports"
}

write_properties() {
  local port controller
  read -r port controller < <(free_ports)
  BOOTSTRAP=localhost:$port
  cat >"$WORK/server.properties" <<END
process.roles=broker,controller
node.id=1
controller.quorum.bootstrap.servers=localhost:$controller
controller.listener.names=CONTROLLER
listeners=PLAINTEXT://localhost:$port,CONTROLLER://localhost:$controller
listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT
log.dirs=$WORK/data
offsets.topic.replication.factor=1
offsets.topic.num.partitions=4
transaction.state.log.replication.factor=1
transaction.state.log.min.isr=1
share.coordinator.state.topic.replication.factor=1
share.coordinator.state.topic.min.isr=1
group.initial.rebalance.delay.ms=0
END
  [ $# = 0 ] || printf '%s\n' "$@" >>"$WORK/server.properties"
}

format_node() {
  [ -x "$DOHLE" ] || skip_all "there is no binary $DOHLE"
  write_properties "$@"
  "$DOHLE" storage format --standalone -t "$("$DOHLE" storage random-uuid)" -c "$WORK/server.properties" >"$WORK/node.log" 2>&1 && return 0
  echo "The directory could not be formatted:"
  tail -20 "$WORK/node.log"
  return 1
}

start_node() {
  start_server "$WORK/server.properties" && wait_for localhost "${BOOTSTRAP#*:}"
}

# A node listens before it has opened its directories, and reports the condition `starting` until then.
start_fully() { start_node && eventually grep -q 'Kafka Server started' "$WORK/node.log"; }

kill_node() {
  kill -KILL "$NODE"
  wait "$NODE" 2>/dev/null
  NODE=
}

eventually() {
  local attempts_left=100 give_up_at=$((SECONDS + 60))
  while ((attempts_left-- > 0 || SECONDS < give_up_at)); do
    "$@" && return 0
    sleep 0.2
  done
  echo "Timed out waiting for: $*"
  return 1
}

with_retries() {
  for _ in 1 2 3 4 5; do "$@" && return 0; done
  return 1
}

stop_node() {
  local seconds=60  # a stop syncs all that was written, and a sanitizer looks for leaks in all memory
  kill -TERM "$NODE" || return 1
  for _ in $(seq $((seconds * 10))); do
    kill -0 "$NODE" 2>/dev/null || { wait "$NODE"; local status=$?; NODE=; return "$status"; }
    sleep 0.1
  done
  echo "The node is still there $seconds s after SIGTERM"
  return 1
}

case_is() {
  local name=$1
  shift
  if "$@" >"$WORK/case.log" 2>&1; then
    PASSED=$((PASSED + 1))
    echo "ok      $name"
  else
    FAILED=$((FAILED + 1))
    echo "FAILED  $name"
    # What went wrong stands where it began, or at the end.
    if [ "$(wc -l <"$WORK/case.log")" -le 40 ]; then cat "$WORK/case.log"; else head -15 "$WORK/case.log"; echo ...; tail -25 "$WORK/case.log"; fi |
      sed 's/^/        /'
    [ ! -s "$WORK/node.log" ] || { echo "        the node's log:"; tail -10 "$WORK/node.log" | sed 's/^/        /'; }
  fi
}

count_cases() {
  "$@" 2>"$WORK/cases.err" | tee "$WORK/cases.log"
  local status=${PIPESTATUS[0]}
  PASSED=$((PASSED + $(grep -c '^ok ' "$WORK/cases.log")))
  FAILED=$((FAILED + $(grep -c '^FAILED ' "$WORK/cases.log")))
  SKIPPED=$((SKIPPED + $(grep -c '^SKIPPED:' "$WORK/cases.log")))
  [ "$status" = 0 ] && [ -s "$WORK/cases.log" ] && return
  FAILED=$((FAILED + 1))
  echo "FAILED  $1 ended with $status:"
  tail -20 "$WORK/cases.err" | sed 's/^/        /'
}

skip_case() {
  SKIPPED=$((SKIPPED + 1))
  echo "SKIPPED: $*"
}

finish() {
  echo "$PASSED passed, $FAILED failed, $SKIPPED skipped"
  [ "$FAILED" = 0 ]
  exit
}
