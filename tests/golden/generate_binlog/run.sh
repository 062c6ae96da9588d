#!/bin/bash
# usage: run.sh FLAVOR NAME...
# Makes tests/golden/binlog/FLAVOR-NAME.txt: the records that Debezium makes of before.sql and after.sql with the settings in NAME.properties.
# FLAVOR is mysql or mariadb. With RAW set to a folder, the unnormalized records are kept there, with offsets and headers.
here=$(cd "$(dirname "$0")" && pwd)
export DOHLE=-
. "$here/../../node_process.sh"
. "$here/../../binlog_process.sh"
at_exit 'end_binlog_servers; end_of_tests'
flavor=$1
class=io.debezium.connector.mariadb.MariaDbConnector
[ "$flavor" = mariadb ] || { class=io.debezium.connector.mysql.MySqlConnector && find_mysql; } || exit 1
debezium=$("$here/../../java/libs.sh" debezium-golden) || exit 1
javac -cp "$debezium/*" -d "$WORK/classes" "$here/../generate_debezium/CaptureDebezium.java" || exit 1
read -r PORT < <(free_ports 1)
make_binlog_server "$flavor" "$PORT" || exit 1
for name in "${@:2}"; do
  binlog_sql "$PORT" <<<"select concat('kill ', id, ';') from information_schema.processlist where command like 'Binlog Dump%'" | binlog_sql "$PORT" --force
  binlog_sql "$PORT" <"$here/before.sql" || exit 1
  {
    printf '%s=%s\n' connector.class "$class" task.id 0 database.hostname 127.0.0.1 database.port "$PORT" database.user dohle database.password secret \
      database.server.id 77 schema.history.internal io.debezium.relational.history.MemorySchemaHistory
    cat "$here/$name.properties"
  } >"$WORK/$name.properties"
  java -Xmx500m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Duser.timezone=UTC -cp "$WORK/classes:$debezium/*" CaptureDebezium "$WORK/$name.properties" \
    >"$WORK/records" 2>"$WORK/log" &
  until is_dumping "$PORT"; do kill -0 $! || { tail -n 30 "$WORK/log"; exit 1; }; sleep 0.5; done
  { binlog_sql "$PORT" <"$here/after.sql" && wait $!; } || { tail -n 30 "$WORK/log"; exit 1; }
  python3 "$here/../generate_debezium/compare_form.py" <"$WORK/records" >"$here/../binlog/$flavor-$name.txt" || exit 1
  [ -z "${RAW:-}" ] || cp "$WORK/records" "$RAW/$flavor-$name.txt"
  echo "$name: $(wc -l <"$WORK/records") records"
done
