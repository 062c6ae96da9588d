#!/bin/sh
# schema-registry-start.sh [-daemon] [schema-registry.properties] [--override key=value]*
# A daemon writes to LOG_DIR/schema-registry.out.
exec "$(dirname "$(readlink -f "$0")")/dohle-start.sh" schema-registry schema-registry "$@"
