#!/bin/sh
# `make run` in a container: builds the image, starts all servers on loopback, and makes a first round trip: run_container.sh [REASON]
# This script also runs on macOS, so it uses only POSIX tools.
set -eu
cd "$(dirname "$0")/../.."
reason="${1:+$1, so }Dohle runs in a container"
broker=localhost:9092

engine=
advice="install Docker or Podman"
for candidate in docker podman; do
  command -v $candidate >/dev/null || continue
  if ! $candidate info >/dev/null 2>&1; then
    advice="start $candidate or get access to it (\`$candidate info\` fails)"
  elif [ $candidate = docker ] && ! docker buildx version >/dev/null 2>&1; then
    advice="install Docker's buildx plug-in"  # the Dockerfile needs BuildKit
  else
    engine=$candidate
    break
  fi
done
if [ -z "$engine" ]; then
  echo "$reason: $advice, and run this command again." >&2
  exit 1
fi

echo "$reason, with $engine. The first build of the image compiles the whole program."
DOCKER_BUILDKIT=1 "$engine" build ${JOBS:+--build-arg "JOBS=$JOBS"} --tag dohle .
sample=--sample
[ "${SAMPLE:-1}" != 0 ] || sample=
config=/opt/kafka/config/server.properties
# The ports are published only to this machine, so the console needs no login.
set --
for port in 9092 8081 8082 8083 9000; do set -- "$@" --publish "127.0.0.1:$port:$port"; done
container=$("$engine" create "$@" --env CONSOLE_ALLOW_REMOTE_ACCESS_WITHOUT_LOGIN=true --volume dohle-data:/var/lib/kafka/data dohle \
  bash -c "/etc/kafka/docker/configure && dohle container format $config && exec dohle dev --config $config --host 0.0.0.0 --all $sample")
container=$(printf %.12s "$container")
trap '"$engine" stop -t 60 "$container" >/dev/null || true; "$engine" rm "$container" >/dev/null' EXIT
trap 'exit 0' INT TERM HUP
"$engine" start "$container" >/dev/null
"$engine" logs --follow "$container" &
logs=$!

until "$engine" exec "$container" kafka-broker-api-versions.sh --bootstrap-server $broker >/dev/null 2>&1; do
  [ "$("$engine" inspect --format '{{.State.Running}}' "$container")" = true ] || { wait "$logs"; exit 1; }
  sleep 1
done

# Shows a tool's command as a person would type it, and runs it.
tool() {
  set -- "$engine" exec "$@" --bootstrap-server $broker --topic hello
  printf '\n$ %s\n' "$*"
  "$@"
}
tool "$container" kafka-topics.sh --create --if-not-exists
printf 'one\ntwo\nthree\n' | tool -i "$container" kafka-console-producer.sh
tool "$container" kafka-console-consumer.sh --from-beginning --max-messages 3

printf '\nServing on %s, with the console on http://localhost:9000; the data is in the volume dohle-data. Ctrl-C stops the broker.\n' $broker
wait "$logs" || true
exit "$("$engine" wait "$container")"
