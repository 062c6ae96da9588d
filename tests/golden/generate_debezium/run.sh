#!/bin/bash
# usage: run.sh [NAME...]
# Makes tests/golden/debezium/NAME.txt anew: what Debezium tells of before.sql and after.sql with the settings in NAME.properties.
here=$(cd "$(dirname "$0")" && pwd)
DOHLE=-
. "$here/../../node_process.sh"
. "$here/../../postgres_process.sh"
at_exit 'end_databases; end_of_tests'
debezium=$("$here/../../java/libs.sh" debezium-golden) || exit 1
javac -cp "$debezium/*" -d "$WORK/classes" "$here/CaptureDebezium.java" || exit 1
[ $# -gt 0 ] || set -- $(cd "$here" && ls ./*.properties | sed 's/^..//; s/\.properties$//')
is_followed() { [ "$(sql "$PORT" <<<'select active from pg_replication_slots')" = t ]; }
for name; do
  read -r PORT < <(free_ports 1)
  make_database "$PORT" wal_level=logical && sql "$PORT" <"$here/before.sql" || exit 1
  {
    printf '%s=%s\n' connector.class io.debezium.connector.postgresql.PostgresConnector plugin.name pgoutput task.id 0 \
      database.hostname 127.0.0.1 database.port "$PORT" database.user dohle database.password secret database.dbname postgres
    cat "$here/$name.properties"
  } >"$WORK/$name.properties"
  java -Xmx500m -cp "$WORK/classes:$debezium/*" CaptureDebezium "$WORK/$name.properties" >"$WORK/records" 2>"$WORK/log" &
  until is_followed; do kill -0 $! || { tail "$WORK/log"; exit 1; }; sleep 0.5; done
  sql "$PORT" <"$here/after.sql" >/dev/null && wait $! && python3 "$here/compare_form.py" <"$WORK/records" >"$here/../debezium/$name.txt" || exit 1
  echo "$name: $(wc -l <"$WORK/records") records"
done
