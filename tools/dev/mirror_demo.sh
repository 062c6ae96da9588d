#!/bin/bash
# What `make mirror-demo` does once there is a binary: two clusters, a mirror between them, and a consumer group that continues on the second.
set -euo pipefail
cd "$(dirname "$0")/../.."
work=$(mktemp -d)
processes=()
trap 'kill -9 "${processes[@]}" 2>/dev/null || true; wait 2>/dev/null; rm -rf "$work"' EXIT

# await TEXT FILE
await() {
  for _ in $(seq 1200); do
    ! grep -qs "$1" "$2" || return 0
    sleep 0.1
  done
  echo "Waited two minutes for '$1':" >&2
  cat "$work"/*.log >&2
  return 1
}

consume() {
  printf '\n$ bin/kafka-console-consumer.sh --bootstrap-server %s --topic orders --group shop --max-messages %s\n' "$1" "$2"
  bin/kafka-console-consumer.sh --bootstrap-server "$1" --topic orders --group shop --from-beginning --max-messages "$2" --timeout-ms 60000 2>/dev/null >"$work/read"
  echo "The group read the orders $(head -1 "$work/read") to $(tail -1 "$work/read")."
  cat "$work/read" >>"$work/all"
}

for cluster in first second; do
  TMPDIR=$work bin/dohle.sh dev --port 0 >"$work/$cluster" 2>"$work/$cluster.log" &
  processes+=($!)
  await localhost "$work/$cluster"
done
first=$(cat "$work/first") second=$(cat "$work/second")
echo "Two clusters run at $first and $second. The first gets 10,000 orders."
bin/kafka-topics.sh --bootstrap-server "$first" --create --topic orders
seq 10000 | bin/kafka-console-producer.sh --bootstrap-server "$first" --topic orders
consume "$first" 3456

printf '\n$ bin/dohle.sh mirror --from %s --to %s\n' "$first" "$second"
bin/dohle.sh mirror --from "$first" --to "$second" >"$work/mirror.log" 2>&1 &
processes+=($!)
await 'safe to switch' "$work/mirror.log"
cat "$work/mirror.log"

printf '\n$ bin/dohle.sh mirror --from %s --to %s --verify\n' "$first" "$second"
bin/dohle.sh mirror --from "$first" --to "$second" --verify

printf '\nThe first cluster is killed:\n\n$ kill -9 %s\n' "${processes[0]}"
{ kill -9 "${processes[0]}" && wait "${processes[0]}"; } 2>/dev/null || true
consume "$second" 6544
seq 10000 | cmp - "$work/all"
printf '\nEach order was read exactly once.\n'
