#!/bin/sh
# connect-distributed.sh [-daemon] worker.properties
exec "$(dirname "$(readlink -f "$0")")/dohle-start.sh" connectDistributed connect-distributed "$@"
