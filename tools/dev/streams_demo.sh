#!/bin/bash
# What `make streams-demo` does once the binary and the libraries are built: a broker and two instances of the word count, one of which is killed.
set -euo pipefail
cd "$(dirname "$0")/../.."
build=${DOHLE_BUILD:-build/release}
dohle=$build/dohle
work=$(mktemp -d)
pids=()
stop() {
  [ ${#pids[@]} = 0 ] || { kill -KILL "${pids[@]}" || true; wait || true; } 2>/dev/null
  rm -rf "$work"
}
trap stop EXIT

echo "Installing the library, and building examples/streams/word_count.cc against it ..."
for component in library streams; do cmake --install "$build" --prefix "$work/usr" --component $component >/dev/null; done
cmake -S "$work/usr/share/doc/dohle/examples/streams" -B "$work/examples" -G Ninja -DCMAKE_PREFIX_PATH="$work/usr" -DCMAKE_CXX_COMPILER=clang++-22 >/dev/null
cmake --build "$work/examples" --target word_count >/dev/null

overrides=()
for setting in {min.,}session.timeout.ms=6000 {min.,}heartbeat.interval.ms=1000; do overrides+=(--override "group.streams.$setting"); done
TMPDIR=$work "$dohle" dev --port "${DEMO_PORT:-0}" "${overrides[@]}" >"$work/address" 2>"$work/broker.log" &
pids+=($!)
until [ -s "$work/address" ]; do kill -0 "${pids[0]}"; sleep 0.1; done
broker=(--bootstrap-server "$(head -n 1 "$work/address")")
for topic in streams-plaintext-input streams-wordcount-output; do "$dohle" topics "${broker[@]}" --create --topic $topic --partitions 4; done
echo "The broker waits 6 s (group.streams.session.timeout.ms; by default 45 s) before it moves the tasks of an instance that has died."

for instance in 1 2; do
  "$work/examples/word_count" "${broker[1]}" "state.dir=$work/state$instance" 2>"$work/$instance.log" &
  pids+=($!)
done
until grep -qs RUNNING "$work/1.log" && grep -qs RUNNING "$work/2.log"; do kill -0 "${pids[@]}"; sleep 0.2; done
echo "Two instances are running."

for part in $(seq 20); do
  seq 5000 | sed 's/.*/&\tTo be or not to be/' | "$dohle" console-producer "${broker[@]}" --topic streams-plaintext-input --reader-property parse.key=true
  [ "$part" = 10 ] || continue
  { kill -KILL "${pids[1]}"; wait "${pids[1]}" || true; } 2>/dev/null
  unset 'pids[1]'
  echo "Instance 1 is killed after 50,000 of 100,000 lines of 'To be or not to be'."
done

for _ in $(seq 60); do
  counts=$({ "$dohle" console-consumer "${broker[@]}" --topic streams-wordcount-output --from-beginning --isolation-level read_committed --timeout-ms 3000 \
    --formatter-property print.key=true --value-deserializer org.apache.kafka.common.serialization.LongDeserializer 2>/dev/null || true; } |
    awk '{ count[$1] = $2 } END { for (word in count) print word "=" count[word] }' | sort | xargs)
  [ "$counts" = "${shown:-}" ] || echo "Committed counts: $counts"
  shown=$counts
  [ "$counts" != "be=200000 not=100000 or=100000 to=200000" ] || { echo "Instance 2 has taken over, and every count is exact."; exit 0; }
done
echo "The counts did not become exact:" >&2
tail "$work/2.log" >&2
exit 1
