#!/bin/bash
# What `make connect-demo` does once there is a binary: a broker, a Connect worker and two PostgreSQL servers on free ports, a table that grows, and two
# requests that have its rows arrive in the other server. All of it is gone after Ctrl-C, or after SECONDS_TO_SHOW.
# DEMO_PORTS names the three ports of the servers and the worker.
set -euo pipefail
cd "$(dirname "$0")/../.."
postgres=$(ls -d /usr/lib/postgresql/*/bin 2>/dev/null | tail -n 1)
if [ ! -x "$postgres/initdb" ]; then
  echo "PostgreSQL is missing: apt install postgresql." >&2
  exit 1
fi
work=$(mktemp -d)
pids=()
databases=()
as_owner() { if [ "$(id -u)" = 0 ]; then setpriv --reuid=postgres --regid=postgres --clear-groups env HOME="$work" "$@"; else "$@"; fi; }
stop() {
  trap - INT TERM EXIT
  [ ${#pids[@]} = 0 ] || kill -TERM "${pids[@]}" 2>/dev/null || true
  for port in "${databases[@]}"; do as_owner "$postgres/pg_ctl" -D "$work/$port" -m immediate stop >/dev/null 2>&1 || true; done
  wait 2>/dev/null || true
  rm -rf "$work"
}
trap stop EXIT
trap 'stop; exit 0' INT TERM
sql() { psql -h 127.0.0.1 -p "$1" -U demo -d postgres -v ON_ERROR_STOP=1 -qAt "${@:2}"; }

read -r from to rest <<<"${DEMO_PORTS:-$(python3 -c '
import socket
sockets = [socket.create_server(("127.0.0.1", 0)) for _ in range(3)]
ports = [s.getsockname()[1] for s in sockets]
for s in sockets:  # whoever reads the line may listen at once
    s.close()
print(*ports)')}"
echo "Starting two PostgreSQL servers, a broker and a worker ..."
[ "$(id -u)" != 0 ] || chmod 711 "$work"
for port in "$from" "$to"; do
  install -d "$work/$port"
  [ "$(id -u)" != 0 ] || chown postgres: "$work/$port"
  as_owner "$postgres/initdb" -D "$work/$port" -U demo --auth trust --no-sync >/dev/null
  databases+=("$port")
  as_owner "$postgres/pg_ctl" -D "$work/$port" -l "$work/$port/log" -w -o "-p $port -c listen_addresses=127.0.0.1 -c unix_socket_directories=" start >/dev/null
done
CONNECT_LISTENERS=http://127.0.0.1:$rest TMPDIR=$work bin/dohle.sh dev --host 127.0.0.1 --port 0 --connect --json >"$work/addresses" 2>"$work/dev.log" &
pids+=($!)
until [ -s "$work/addresses" ]; do kill -0 "${pids[0]}" 2>/dev/null || { cat "$work/dev.log" >&2; exit 1; }; sleep 0.1; done

sql "$from" -c 'create table items (id serial primary key, name text, price numeric(8, 2))'
request() {
  printf '\n$ curl -H "Content-Type: application/json" http://127.0.0.1:%s/connectors -d '"'%s'"'\n' "$rest" "$1"
  curl -sS --fail-with-body -H 'Content-Type: application/json' "http://127.0.0.1:$rest/connectors" -d "$1"
  echo
}
request '{"name": "source", "config": {
  "connector.class": "io.confluent.connect.jdbc.JdbcSourceConnector", "connection.url": "jdbc:postgresql://127.0.0.1:'"$from"'/postgres?user=demo",
  "mode": "incrementing", "table.whitelist": "items", "topic.prefix": "shop-", "poll.interval.ms": "500"}}'
request '{"name": "sink", "config": {
  "connector.class": "io.confluent.connect.jdbc.JdbcSinkConnector", "connection.url": "jdbc:postgresql://127.0.0.1:'"$to"'/postgres?user=demo",
  "topics": "shop-items", "table.name.format": "copied", "insert.mode": "upsert", "pk.mode": "record_value", "pk.fields": "id", "auto.create": "true"}}'

printf '\nA row a second goes into the first database; these arrive in the second. Ctrl-C ends it.\n'
seen=0
end=$((SECONDS + ${SECONDS_TO_SHOW:-1000000}))
while [ $SECONDS -lt $end ]; do
  sql "$from" -c "insert into items (name, price) select 'item ' || to_char(clock_timestamp(), 'HH24:MI:SS'), round((random() * 100)::numeric, 2)"
  sleep 1
  if [ -n "$(sql "$to" -c "select to_regclass('copied')")" ]; then
    rows=$(sql "$to" -c "select * from copied where id > $seen order by id")
    [ -z "$rows" ] || { echo "$rows"; seen=$(tail -n 1 <<<"$rows" | cut -d '|' -f 1); }
  fi
done
