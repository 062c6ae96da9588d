#!/bin/sh
# kafka-rest-start.sh [-daemon] [kafka-rest.properties] [--override key=value]*
# A daemon writes to LOG_DIR/kafka-rest.out.
exec "$(dirname "$(readlink -f "$0")")/dohle-start.sh" kafka-rest rest-proxy "$@"
