#!/bin/bash
# `make run`: the node of config/server.properties and a first round trip, and then the whole platform. SAMPLE=0 leaves out the sample shop.
# The broker is built first, and serves while the rest is compiled.
set -euo pipefail
cd "$(dirname "$0")/../.."
config=config/server.properties
dev=(bin/dohle.sh dev --config "$config")
unsupported_config=4 # an exit status of `dohle dev`
platform=(--all)
[ "${SAMPLE:-1}" = 0 ] || platform+=(--sample)
server=
builder=
addresses=$(mktemp)

end_process() { [ -z "$1" ] || { kill "$1" 2>/dev/null || true; wait "$1" || true; }; }
stop() {
  trap - INT TERM EXIT
  end_process "$builder"
  end_process "$server"
  rm -f "$addresses"
}
trap stop EXIT
trap 'stop; exit 0' INT TERM

# Shows a command as a person would type it, and runs it.
show() {
  printf '\n$ %s\n' "$*"
  "$@"
}

exit_with_server() {
  local status=0
  wait "$server" || status=$?
  server=
  exit "$status"
}

# start [OPTION...]: fails if the servers end before they are all ready.
start() {
  printf '\n$ %s\n' "${dev[*]}${*:+ $*}"
  : >"$addresses"
  "${dev[@]}" "$@" --json >"$addresses" &
  server=$!
  until [ -s "$addresses" ]; do
    kill -0 "$server" 2>/dev/null || return 1
    sleep 0.1
  done
}
address() { sed "s/.*\"$1\":\"\([^\"]*\)\".*/\1/" "$addresses"; }

# Returns only if `dohle dev` serves. A node with only secured listeners runs without the round trip.
start_broker() {
  local status=0
  start && return
  wait "$server" || status=$?
  server=
  [ "$status" = "$unsupported_config" ] || exit "$status"
  echo "Starting only the broker, with kafka-server-start.sh."
  # Another log.dirs may be formatted already. If it is not, the start fails.
  [ -e data/meta.properties ] || show bin/kafka-storage.sh format --standalone -t "$(bin/kafka-storage.sh random-uuid)" -c "$config" || true
  bin/kafka-server-start.sh "$config" &
  server=$!
  exit_with_server
}

start_platform() {
  DOHLE_BINARY=$PWD/build/release/dohle
  start "${platform[@]}" && return
  start_broker
  echo "The other servers did not start, so the broker runs alone." >&2
}

# Waits three seconds at most. A dry run of Ninja cannot show that nothing is left, because some steps always run.
build_ends_soon() {
  [ -e build/release/dohle ] || return 1
  for _ in {1..30}; do
    sleep 0.1
    kill -0 "$builder" 2>/dev/null || return 0
  done
  return 1
}

finish_build() {
  local status=0
  wait "$builder" || status=$?
  builder=
  [ "$status" = 0 ] || echo "The build failed for the other servers, so there is only the broker; 'make build' tries again." >&2
  return "$status"
}

echo "Building the broker. It starts as soon as it is built; later runs compile only what has changed."
tools/dev/build.py dohle_node
export DOHLE_BINARY=$PWD/build/release/dohle-node
nice tools/dev/build.py dohle &
builder=$!
if build_ends_soon && finish_build; then start_platform; else start_broker; fi
broker=$(address bootstrap_servers)

show bin/kafka-topics.sh --bootstrap-server "$broker" --create --if-not-exists --topic hello
printf '\n$ printf "one\\ntwo\\nthree\\n" | bin/kafka-console-producer.sh --bootstrap-server %s --topic hello\n' "$broker"
printf 'one\ntwo\nthree\n' | bin/kafka-console-producer.sh --bootstrap-server "$broker" --topic hello
show bin/kafka-console-consumer.sh --bootstrap-server "$broker" --topic hello --from-beginning --max-messages 3

printf '\nServing on %s. The commands above work from another terminal. Ctrl-C stops the broker, and keeps its data.\n' "$broker"

if [ -n "$builder" ]; then
  printf '\nMeanwhile, building the other tools, Connect, the Schema Registry, the REST proxy and the console.\n'
  echo "When they are built, the broker restarts once, and keeps its data."
  if finish_build && kill -0 "$server" 2>/dev/null; then
    # The broker-only program cannot validate schemas.
    echo "Everything is built. The broker restarts with the other servers; clients reconnect by themselves."
    end_process "$server"
    start_platform
  fi
fi
if grep -q '"console_url":"' "$addresses"; then
  printf '%s: %s\n' Broker "$(address bootstrap_servers)" 'Schema Registry' "$(address registry_url)" 'REST proxy' "$(address rest_url)" \
    Connect "$(address connect_url)" Console "$(address console_url)"
  echo "Open the console, or continue with docs/GETTING-STARTED.md. Ctrl-C stops everything."
fi
exit_with_server
