#!/bin/bash
# `make run`: the node of config/server.properties and a first round trip, and then the whole platform. SAMPLE=0 leaves out the sample shop.
# The broker is built first, and serves while the rest is compiled.
set -euo pipefail
cd "$(dirname "$0")/../.."
dev=(bin/dohle.sh dev --config config/server.properties)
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

echo "Building the broker. It starts as soon as it is built; later runs compile only what has changed."
tools/dev/build.py dohle_node
export DOHLE_BINARY=$PWD/build/release/dohle-node
start || exit_with_server
broker=$(address bootstrap_servers)

show bin/kafka-topics.sh --bootstrap-server "$broker" --create --if-not-exists --topic hello
printf '\n$ printf "one\\ntwo\\nthree\\n" | bin/kafka-console-producer.sh --bootstrap-server %s --topic hello\n' "$broker"
printf 'one\ntwo\nthree\n' | bin/kafka-console-producer.sh --bootstrap-server "$broker" --topic hello
show bin/kafka-console-consumer.sh --bootstrap-server "$broker" --topic hello --from-beginning --max-messages 3

printf '\nServing on %s. The commands above work from another terminal. Ctrl-C stops the broker, and keeps its data.\n' "$broker"

printf '\nMeanwhile, building the other tools, Connect, the Schema Registry, the REST proxy and the console.\n'
nice tools/dev/build.py dohle &
builder=$!
wait "$builder" && status=0 || status=$?
builder=
if [ "$status" != 0 ]; then
  echo "That build failed, so there is no console. The broker keeps running; 'make build' tries again." >&2
elif kill -0 "$server" 2>/dev/null; then
  # The broker-only program cannot validate schemas.
  echo "Everything is built. The broker restarts with the other servers; clients reconnect by themselves."
  end_process "$server"
  DOHLE_BINARY=$PWD/build/release/dohle
  if start "${platform[@]}"; then
    printf '%s: %s\n' Broker "$(address bootstrap_servers)" 'Schema Registry' "$(address registry_url)" 'REST proxy' "$(address rest_url)" \
      Connect "$(address connect_url)" Console "$(address console_url)"
    echo "Open the console, or continue with docs/GETTING-STARTED.md. Ctrl-C stops everything."
  else
    echo "The other servers did not start, so the broker runs alone." >&2
    start || exit_with_server
  fi
fi
exit_with_server
