#!/bin/sh
# kafka-server-start.sh [-daemon] server.properties [--override key=value]*
# A daemon writes to LOG_DIR/kafkaServer.out; as with Kafka, EXTRA_ARGS may hold `-daemon` and `-name OTHER`.
here=$(cd "$(dirname "$(readlink -f "$0")")" && pwd)
daemon= name=kafkaServer before=
for word in ${EXTRA_ARGS:-}; do
  case $before,$word in
    -name,*) name=$word ;;
    *,-daemon) daemon=yes ;;
  esac
  before=$word
done
if [ "${1:-}" = -daemon ]; then
  daemon=yes
  shift
fi
exec "$here/dohle-start.sh" "$name" server ${daemon:+-daemon} "$@"
